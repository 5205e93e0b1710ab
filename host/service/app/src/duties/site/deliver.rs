//! Sends what the centre lacks of a site's log, after each of the centre's answers. After an outage, the centre therefore knows
//! whom the site has told before it gets the readings.

use std::time::Duration;

use inquisitor_site::protocol::{Delivery, MAX_BODY, Receipt};
use inquisitor_site::{Connection, LinkError, LogError, Sealer};
use tokio::time::Instant;

use super::shared::{Shared, note};
use crate::state::App;

/// The pause of a watch whose pieces the centre has refused, as it does while a quota is full. The link may be metered.
const AFTER_REFUSAL: Duration = Duration::from_secs(60);

pub(super) async fn follow(app: &App, connection: &Connection, shared: &Shared) -> ! {
    let mut sender = Sender { app, connection, shared, size: BodySize::default() };
    loop {
        shared.answered.notified().await;
        if let Err(error) = Box::pin(sender.send_all()).await {
            sender.note_failure(format!("its log cannot be read: {error}"));
        }
    }
}

/// The most bytes that the next delivery has. A proxy or a firewall may refuse a large body in any way, and without a reason.
struct BodySize {
    limit: usize,
    /// The deliveries that have got through since the limit last changed.
    successes: u32,
}

impl Default for BodySize {
    fn default() -> Self {
        Self { limit: Self::LARGEST, successes: 0 }
    }
}

impl BodySize {
    /// This leaves room for the frame of a delivery.
    const LARGEST: usize = MAX_BODY - (4 << 10);
    const SMALLEST: usize = 512;
    /// The limit doubles after this many deliveries.
    const GROWS_AFTER: u32 = 8;

    /// Notes that a delivery of this size has failed. Returns whether a smaller one can be tried.
    fn shrink(&mut self, failed: usize) -> bool {
        let smaller = (failed / 2).max(Self::SMALLEST);
        if failed <= Self::SMALLEST || smaller >= self.limit {
            return false;
        }
        *self = Self { limit: smaller, successes: 0 };
        true
    }

    fn note_success(&mut self) {
        self.successes += 1;
        if self.successes >= Self::GROWS_AFTER {
            *self = Self { limit: (self.limit * 2).min(Self::LARGEST), successes: 0 };
        }
    }
}

struct Sender<'a> {
    app: &'a App,
    connection: &'a Connection,
    shared: &'a Shared,
    size: BodySize,
}

/// What has become of a delivery.
#[derive(PartialEq)]
enum Sent {
    /// The centre has more than before, or has refused a watch that now pauses.
    Progress,
    /// It did not get through, and a smaller one may.
    TooLarge,
    /// Nothing helps before the centre's next answer.
    Stuck,
}

impl Sender<'_> {
    async fn send_all(&mut self) -> Result<(), LogError> {
        let mark = loop {
            let mut log = self.shared.log.lock().await;
            log.follow().await?;
            let mark = log.mark();
            let (pieces, is_all) =
                log.pieces(&self.shared.holdings(), |watch| !self.is_paused(watch), self.size.limit).await?;
            drop(log);
            if pieces.is_empty() {
                break mark;
            }
            match self.send(Delivery { pieces, ..Delivery::default() }).await {
                Sent::Progress if is_all => break mark,
                Sent::Progress | Sent::TooLarge => {}
                Sent::Stuck => {
                    // The centre checks the mark for each watch, so it still counts for those that have got through.
                    self.shared.state.lock().mark = mark;
                    return Ok(());
                }
            }
        };
        let backlog = self.shared.log.lock().await.backlog(&self.shared.holdings());
        self.app.uplink.state.write().backlog_readings = backlog.readings;
        // Seals come before the mark, because a period may close as soon as it is complete.
        let has_sent_all = self.send_seals().await?;
        if has_sent_all {
            self.shared.state.lock().mark = mark;
        } else {
            self.shared.answered.notify_one();
        }
        Ok(())
    }

    fn is_paused(&self, watch: &str) -> bool {
        self.shared.state.lock().refusals.get(watch).is_some_and(|(at, _)| at.elapsed() < AFTER_REFUSAL)
    }

    /// Returns false if more are left. New readings must not wait for the seals of a long backlog.
    async fn send_seals(&mut self) -> Result<bool, LogError> {
        const AT_A_STRETCH: Duration = Duration::from_secs(2);
        let began = Instant::now();
        let signer = self.app.conductor.signer();
        let sealer = Sealer { site: self.connection.site(), signer: &signer };
        for watch in self.shared.holdings().into_keys() {
            loop {
                let holding = self.shared.state.lock().holdings.get(&watch).cloned().unwrap_or_default();
                if !holding.takes_more || self.is_paused(&watch) {
                    break;
                }
                let seals = self
                    .shared
                    .log
                    .lock()
                    .await
                    .seals(&watch, holding.seals, sealer, self.size.limit)
                    .await?;
                if seals.is_none()
                    || self.send(Delivery { seals, ..Delivery::default() }).await != Sent::Progress
                {
                    break;
                }
                if began.elapsed() > AT_A_STRETCH {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    async fn send(&mut self, mut delivery: Delivery) -> Sent {
        delivery.run = self.shared.log.lock().await.runs(1).first().map_or(0, |run| run.id);
        match self.connection.deliver(&mut delivery).await {
            Ok(receipt) => self.take(receipt),
            Err(error) => {
                self.note_failure(error.to_string());
                let is_busy = matches!(error, LinkError::Busy(_));
                if !is_busy && self.size.shrink(delivery.encode().map_or(0, |body| body.len())) {
                    Sent::TooLarge
                } else {
                    Sent::Stuck
                }
            }
        }
    }

    fn take(&mut self, Receipt { holdings, mut refusals, .. }: Receipt) -> Sent {
        self.size.note_success();
        let mut state = self.shared.state.lock();
        let mut has_changed = false;
        for (watch, holding) in holdings {
            match refusals.remove(&watch) {
                Some(why) => {
                    state.refusals.insert(watch.clone(), (Instant::now(), why));
                    has_changed = true;
                }
                None => drop(state.refusals.remove(&watch)),
            }
            has_changed |= state.holdings.insert(watch, holding.clone()) != Some(holding);
        }
        state.failing_since = None;
        let refusal = state
            .refusals
            .first_key_value()
            .map(|(watch, (_, why))| format!("the centre refuses those of {watch}: {why}"));
        note(&mut self.app.uplink.state.write().delivery_failure, refusal);
        if has_changed { Sent::Progress } else { Sent::Stuck }
    }

    fn note_failure(&self, failure: String) {
        self.shared.state.lock().failing_since.get_or_insert_with(Instant::now);
        note(&mut self.app.uplink.state.write().delivery_failure, Some(failure));
    }
}
