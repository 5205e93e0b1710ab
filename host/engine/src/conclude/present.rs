//! Computes the finding of a running inquiry on request. This host caches the history of rounds that it read
//! for the finding, so the next request reads only the new rounds.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use bytes::Bytes;
use inquisitor_journal::{Inquiry, Status};
use inquisitor_resources::shares::Shares;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::concluder::Concluder;
use crate::commit::load;
use crate::error::EngineError;
use crate::history::load::{behind, catch_up, keep_history, read_history, readings_memory};
use crate::history::{History, HistoryLocation, Occasion};

/// The minimum time for which a computed finding is reused. A finding that was slow to compute is reused for
/// longer: the duration of its computation multiplied by [`REUSE`].
const FRESH: TimeSpan = TimeSpan::SECOND;
const REUSE: u64 = 10;
/// A cache entry is dropped if it was not requested for this long. The time is longer than Prometheus's
/// default scrape interval of one minute, so entries survive between scrapes.
const IDLE: Duration = Duration::from_secs(90);

/// The finding of a running inquiry.
#[derive(Clone)]
pub struct Present {
    /// The finding as JSON.
    pub json: Bytes,
    /// When the finding was computed.
    pub at: Timestamp,
}

/// The cache entry of one inquiry. It is locked while its finding is computed, so that other requests wait
/// for that result.
type Entry = Arc<tokio::sync::Mutex<Followed>>;

#[derive(Default)]
struct Followed {
    /// The last computed finding, and the time until which it is reused.
    drawn: Option<(Present, Timestamp)>,
    kept: Option<(Arc<Inquiry>, Box<History>)>,
}

pub(crate) struct Presents {
    /// The cache entries by inquiry, each with the time of its last request.
    entries: Arc<Mutex<HashMap<String, (Instant, Entry)>>>,
    /// The memory budget for the cached histories, in KiB.
    memory: Shares,
}

impl Presents {
    pub(crate) fn new(concluder: &Concluder) -> Self {
        Self {
            entries: Arc::default(),
            memory: Shares::new(concluder.executor.retained_memory().whole() / 2),
        }
    }

    pub(crate) async fn get(
        &self,
        concluder: &Concluder,
        id: &InquiryId,
        stored: Timestamp,
    ) -> Result<Option<Present>, EngineError> {
        let journal = concluder.journal.as_ref();
        if concluder.clock.now().abs_diff(stored) < FRESH {
            return Ok(None);
        }
        let mut followed = self.entry(id).lock_owned().await;
        if let Some((drawn, until)) = &followed.drawn
            && (drawn.at..*until).contains(&concluder.clock.now())
        {
            return Ok((drawn.at > stored).then(|| drawn.clone()));
        }
        let Some(tenant) = journal.outline(id).await?.map(|outline| outline.tenant) else { return Ok(None) };
        let slot = concluder.slots.wait(Some(&tenant), 1).await;
        let memory = &concluder.executor.host().memory;
        let (room, inquiry, mut history) = match followed.kept.take() {
            Some((inquiry, history)) => {
                (memory.wait(Some(&tenant), history.weight()).await, inquiry, history)
            }
            None => {
                let mut inquiry = load(journal, id).await?;
                let room = memory.wait(Some(&tenant), readings_memory(&inquiry) >> 20).await;
                let history = read_history(journal, &inquiry, true, &concluder.clock).await?;
                (inquiry.steps, inquiry.interim) = Default::default();
                (room, Arc::new(inquiry), Box::new(history))
            }
        };
        if inquiry.status != Status::Running {
            return Ok(None);
        }
        // Check which steps still have unread rows before reading the rounds. In the opposite order, a step
        // could catch up in between, and the history would lack that round.
        let occasion = concluder
            .occasion(&inquiry, behind(journal, concluder.executor.sources(), &inquiry, false).await?)
            .await?;
        catch_up(journal, &inquiry, &mut history).await?;
        let at = concluder.clock.now();
        let own = inquiry.clone();
        let draw = move |stop: &AtomicBool| {
            let _held = (slot, room);
            let finding = history.conclude(&own.plan, Occasion { now: at, instant: None, ..occasion }, stop);
            (history, finding.and_then(|finding| serde_json::to_vec(&finding).ok()))
        };
        let (history, json) = concluder.draw(draw, std::future::pending()).await?;
        if let HistoryLocation::Here(history) = keep_history(&self.memory, &tenant, history) {
            followed.kept = Some((inquiry, history));
        }
        let drawn = json.map(|json| Present { json: json.into(), at });
        followed.drawn =
            drawn.clone().map(|drawn| (drawn, at + FRESH.max(REUSE * concluder.clock.now().since(at))));
        Ok(drawn)
    }

    fn entry(&self, id: &InquiryId) -> Entry {
        let mut entries = self.entries.lock();
        if entries.is_empty() {
            let entries = Arc::downgrade(&self.entries);
            tokio::spawn(async move {
                let has_any = || {
                    let entries = entries.upgrade()?;
                    let mut entries = entries.lock();
                    entries.retain(|_, (asked, _)| asked.elapsed() < IDLE);
                    Some(!entries.is_empty())
                };
                while has_any() == Some(true) {
                    tokio::time::sleep(IDLE / 3).await;
                }
            });
        }
        let (asked, entry) =
            entries.entry(id.to_string()).or_insert_with(|| (Instant::now(), Entry::default()));
        *asked = Instant::now();
        entry.clone()
    }
}
