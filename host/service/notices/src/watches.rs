//! Keeps a short description of each running watch, so that no plan is read again and again.

use std::collections::HashMap;
use std::sync::Arc;

use inquisitor_conductor::Conductor;
use inquisitor_journal::{AttemptStore as _, Inquiry, Journal as _, JournalError, LineageStore as _};
use inquisitor_values::{InquiryId, InstrumentId, Timestamp, WatchId};
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use crate::lasting::Lasting;
use crate::recipient::Recipient;
use crate::saved::OutdatedWatch;

/// A continuous inquiry that has alarms.
pub(super) struct Watch {
    pub(super) id: InquiryId,
    /// The id of the lineage, which stays the same across edits.
    pub(super) lineage: InquiryId,
    predecessor: Option<InquiryId>,
    pub(super) identity: WatchId,
    pub(super) name: String,
    pub(super) instruments: Vec<InstrumentId>,
    pub(super) calibrations_due: Vec<(String, Timestamp)>,
    pub(super) outdated: Option<OutdatedWatch>,
    pub(super) undriven: Mutex<Lasting>,
    /// The whole plan is large, so it is kept only once a bulletin has needed its receivers.
    definition: OnceCell<Option<Arc<Inquiry>>>,
}

impl Watch {
    /// Returns the watch's recipients, with their hours of duty applied.
    pub(super) async fn recipients(
        &self,
        conductor: &Conductor,
        now: Timestamp,
    ) -> Result<Vec<Recipient>, JournalError> {
        let load = || async { Ok::<_, JournalError>(conductor.definition(&self.id).await?.map(Arc::new)) };
        let Some(inquiry) = self.definition.get_or_try_init(load).await? else { return Ok(Vec::new()) };
        Ok(Recipient::at(Recipient::of_alarms(conductor, inquiry)?, now))
    }
}

/// The running inquiries. Those that are no watches, or that an edit has replaced, have `None`.
#[derive(Default)]
pub(super) struct Watches(HashMap<InquiryId, Option<Watch>>);

impl Watches {
    /// Reads from this member's state which watches run. That needs no leader.
    pub(super) async fn refresh(&mut self, conductor: &Conductor) -> Result<(), JournalError> {
        let records = conductor.all_saved::<OutdatedWatch>(None)?.into_iter();
        let mut outdated: HashMap<_, _> = records.map(|record| (record.name, record.value)).collect();
        let mut running = HashMap::new();
        for id in conductor.unfinished().await? {
            let watch = match self.0.remove(&id) {
                Some(known) => known,
                None => describe(conductor, &id).await?,
            };
            running.insert(id, watch);
        }
        // An inquiry may take long to end after an edit. Its successor alone says how the watch is doing.
        let replaced = Vec::from_iter(running.values().flatten().filter_map(|one| one.predecessor.clone()));
        for id in replaced {
            running.entry(id).and_modify(|watch| *watch = None);
        }
        for watch in running.values_mut().flatten() {
            watch.outdated = outdated.remove(watch.lineage.as_str());
        }
        self.0 = running;
        Ok(())
    }

    pub(super) fn is_running(&self, inquiry: &InquiryId) -> bool {
        self.0.contains_key(inquiry)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Watch> {
        self.0.values().flatten()
    }
}

/// Returns `None` if the inquiry is no watch.
pub(super) async fn describe(conductor: &Conductor, id: &InquiryId) -> Result<Option<Watch>, JournalError> {
    if !conductor.outline(id).await?.is_some_and(|outline| outline.continuous) {
        return Ok(None);
    }
    let Some(inquiry) = conductor.definition(id).await?.filter(|inquiry| inquiry.plan.has_alarms()) else {
        return Ok(None);
    };
    let (link, _) = conductor.lineage(id).await?;
    let calibrations_due = inquiry.plan.calibrations_due().into_iter();
    Ok(Some(Watch {
        id: id.clone(),
        predecessor: link.replaced(),
        lineage: link.lineage,

        calibrations_due: calibrations_due
            .map(|(id, due)| (inquiry.plan.name_of(&id).to_owned(), due))
            .collect(),
        instruments: inquiry.plan.instruments.keys().cloned().collect(),
        identity: WatchId { tenant: inquiry.bounds.tenant, id: inquiry.plan.manifest_id },
        name: inquiry.plan.name,
        outdated: None,
        undriven: Mutex::new(Lasting::new()),
        definition: OnceCell::new(),
    }))
}
