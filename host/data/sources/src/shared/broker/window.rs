//! Listens to a broker for the duration of the `window` parameter. If the connection breaks, the host
//! reconnects and reports the time without a connection as a loss.

use std::fs::File;
use std::time::Duration;

use inquisitor_model::legacy::losses::of_failure;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_values::{Failure, Timestamp};
use tokio::time::{Instant, sleep, timeout_at};

use super::decode::RowsSoFar;
use super::endpoint::Endpoint;
use super::heard::Heard;
use super::parameters::Topics;
use super::protocol::Protocol;
use super::subscription::{Received, Subscription};
use crate::disk_slot::DiskSlot;
use crate::failure::{failed, unavailable};
use crate::shared::spool::Spool;

/// The pause before each attempt to reconnect.
pub(super) const RECONNECT_AFTER: Duration = Duration::from_millis(250);

/// The maximum number of message bytes that are read after a window has ended.
const MAX_LAST_BYTES: usize = 1 << 20;

struct Window {
    asked: Topics,
    end: Instant,
    rows: Spool,
    /// The number of rows still needed for each entry of [`Topics::enough`].
    wanted: Vec<u64>,
    has_enough: bool,
    so_far: RowsSoFar,
    losses: Vec<Loss>,
}

/// Listens for one window. Returns a file with the rows, whether any message gave a row, and the losses.
pub(super) async fn listen<P: Protocol>(
    endpoint: &Endpoint,
    asked: &Topics,
    disk: DiskSlot,
) -> Result<(File, RowsSoFar, Vec<Loss>), Failure> {
    let mut subscription = Some(Subscription::<P>::open(endpoint, asked).await?);
    let end = Instant::now() + asked.window;
    let mut window = Window {
        asked: asked.clone(),
        end,
        rows: Spool::new(disk)?,
        wanted: asked.enough.clone(),
        has_enough: false,
        so_far: RowsSoFar::Silence,
        losses: Vec::new(),
    };
    while let Some(current) = subscription.take() {
        let broken;
        (window, broken) = endpoint.threads.run(window.fill(current)).await.map_err(unavailable)??;
        let Some(broken) = broken else { break };
        let reconnect = async {
            loop {
                sleep(RECONNECT_AFTER).await;
                if let Ok(subscription) = Subscription::<P>::open(endpoint, asked).await {
                    return subscription;
                }
            }
        };
        subscription = timeout_at(end, reconnect).await.ok();
        Loss { until: Timestamp::now(), ..broken }.append_to(&mut window.losses);
    }
    Ok((window.rows.finish().await?, window.so_far, window.losses))
}

impl Window {
    async fn take(&mut self, heard: Heard) -> Result<(), Failure> {
        self.so_far.note(&heard.rows, heard.delivery);
        self.has_enough = heard.rows.complete(&mut self.wanted);
        heard.losses.into_iter().for_each(|loss| loss.append_to(&mut self.losses));
        self.rows.push(heard.rows.lines.as_bytes()).await
    }

    /// Reads the messages that were still in transit when the window ended. The inner error is a failure of
    /// the connection.
    async fn finish<P: Protocol>(
        &mut self,
        subscription: &mut Subscription<P>,
    ) -> Result<Result<(), Failure>, Failure> {
        let mut last = Vec::new();
        let mut bytes = 0;
        let keep = |received: Received| {
            let mut heard = received.heard::<P>(&self.asked);
            bytes +=
                size_of::<Heard>() + heard.rows.lines.len() + heard.rows.hint.as_ref().map_or(0, String::len);
            for loss in &mut heard.losses {
                bytes += size_of::<Loss>() + loss.cause.texts().iter().map(|text| text.len()).sum::<usize>();
            }
            if bytes <= MAX_LAST_BYTES {
                last.push(heard);
            }
        };
        let ended = subscription.catch_up(keep).await.map(drop);
        for heard in last {
            if !self.has_enough {
                self.take(heard).await?;
            }
        }
        Ok(if bytes > MAX_LAST_BYTES {
            Err(failed("messages came faster than this host could read them"))
        } else {
            ended
        })
    }

    /// Collects messages until the window ends. If the connection breaks first, also returns a loss that
    /// starts at the break.
    async fn fill<P: Protocol>(
        mut self,
        mut subscription: Subscription<P>,
    ) -> Result<(Self, Option<Loss>), Failure> {
        let ended = loop {
            if self.has_enough {
                break Ok(());
            }
            // Check the time explicitly, because the timeout never fires while the broker always has another
            // message ready.
            let received = if Instant::now() < self.end {
                timeout_at(self.end, subscription.next()).await.ok()
            } else {
                None
            };
            match received.transpose() {
                Ok(None) => break self.finish(&mut subscription).await?,
                Ok(Some(mut received)) => match received.refusals.pop() {
                    Some((_, failure)) => break Err(failure),
                    None => self.take(received.heard::<P>(&self.asked)).await?,
                },
                Err(failure) => break Err(failure),
            }
        };
        let since = subscription.alive_at;
        Ok((self, ended.err().map(|failure| Loss::new(Part::Window, since, since, of_failure(&failure)))))
    }
}
