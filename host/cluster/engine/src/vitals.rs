//! Keeps track of whether each watch that this host drives is being judged.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use inquisitor_values::{Failure, InquiryId};
use parking_lot::Mutex;
use tokio::time::Instant;

/// How long a watch may fail or be overdue before it counts as stalled.
pub const STALLED_AFTER: Duration = Duration::from_secs(60);
/// A driver that has run this long counts as working, even if no round was due yet.
const SETTLED_AFTER: Duration = Duration::from_secs(30);

/// How a watch is doing on this host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Health {
    /// No driver runs it.
    Undriven,
    /// Its driver has just begun, or has just failed.
    Uncertain,
    /// It is being judged.
    Working {
        /// The instruments whose health is known from their rounds.
        instruments: BTreeMap<String, InstrumentHealth>,
    },
    /// It has not been judged for too long.
    Stalled {
        /// The error of its driver, if it had one.
        problem: Option<String>,
    },
}

/// Whether the host calls an instrument. A device that fails is not the host's trouble, and raises an alarm instead.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum InstrumentHealth {
    /// The host has called it in its last round.
    Called,
    /// The crash guard has held its last round back.
    HeldBack,
    /// The host has failed in all its rounds for too long, for example because the plugin is damaged.
    HostFails {
        /// The latest error.
        problem: String,
    },
}

#[derive(Default)]
struct Vital {
    /// When the present driver began.
    began: Option<Instant>,
    /// When the next judgement is due at the latest. `None` while the inquiry ends.
    due: Option<Instant>,
    is_judged: bool,
    /// Since when drivers have failed without a judgement in between, and the latest error.
    failure: Option<(Instant, String)>,
    instruments: BTreeMap<String, InstrumentHealth>,
    /// Since when the host has failed in each round of an instrument.
    host_fails_since: HashMap<String, Instant>,
    /// See [`Vitals::note_unread_file`].
    unread_file: Option<(String, InstrumentHealth)>,
}

/// The health of the watches that this host drives.
#[derive(Default)]
pub struct Vitals(Mutex<HashMap<InquiryId, Vital>>);

/// Marks a watch as driven until it is dropped.
pub(crate) struct Driven<'a>(&'a Vitals, InquiryId);

impl Vitals {
    /// Returns how a watch is doing.
    pub fn health(&self, id: &InquiryId) -> Health {
        let all = self.0.lock();
        let Some(vital) = all.get(id) else { return Health::Undriven };
        match &vital.failure {
            Some((since, problem)) if since.elapsed() >= STALLED_AFTER => {
                Health::Stalled { problem: Some(problem.clone()) }
            }
            Some(_) => Health::Uncertain,
            None if vital.due.is_some_and(|due| due.elapsed() >= STALLED_AFTER) => {
                Health::Stalled { problem: None }
            }
            None if vital.is_judged || vital.began.is_some_and(|began| began.elapsed() >= SETTLED_AFTER) => {
                let mut instruments = vital.instruments.clone();
                instruments.extend(vital.unread_file.clone());
                Health::Working { instruments }
            }
            None => Health::Uncertain,
        }
    }

    /// Notes the path of a file that a pattern of the watch matches, and why the host cannot add it to the watch. The
    /// file then counts as an instrument that the host fails to read. `None` says that there is no such file.
    pub fn note_unread_file(&self, id: &InquiryId, unread: Option<(String, String)>) {
        self.change(id, |vital| {
            vital.unread_file = unread.map(|(path, problem)| (path, InstrumentHealth::HostFails { problem }));
        });
    }

    pub(crate) fn begin(&self, id: &InquiryId) -> Driven<'_> {
        let mut all = self.0.lock();
        let failure = all.remove(id).and_then(|vital| vital.failure);
        let now = Some(Instant::now());
        all.insert(id.clone(), Vital { began: now, due: now, failure, ..Vital::default() });
        Driven(self, id.clone())
    }

    /// Notes when the next judgement is due at the latest, or that none is.
    pub(crate) fn expect(&self, id: &InquiryId, due: Option<Instant>) {
        self.change(id, |vital| vital.due = due);
    }

    pub(crate) fn note_judged(&self, id: &InquiryId) {
        self.change(id, |vital| {
            vital.is_judged = true;
            vital.failure = None;
        });
    }

    pub(crate) fn note_round(&self, id: &InquiryId, instrument: &str, failure: Option<&Failure>) {
        self.change(id, |vital| {
            let health = match failure {
                Some(Failure::Host { message }) => {
                    let since =
                        vital.host_fails_since.entry(instrument.to_owned()).or_insert_with(Instant::now);
                    if since.elapsed() < STALLED_AFTER {
                        return;
                    }
                    InstrumentHealth::HostFails { problem: message.clone() }
                }
                Some(Failure::HostDied { .. }) => InstrumentHealth::HeldBack,
                _ => {
                    vital.host_fails_since.remove(instrument);
                    InstrumentHealth::Called
                }
            };
            if vital.instruments.get(instrument) != Some(&health) {
                vital.instruments.insert(instrument.to_owned(), health);
            }
        });
    }

    pub(crate) fn note_failure(&self, id: &InquiryId, problem: String) {
        let mut all = self.0.lock();
        let failure = &mut all.entry(id.clone()).or_default().failure;
        *failure = Some((failure.take().map_or_else(Instant::now, |(since, _)| since), problem));
    }

    pub(crate) fn has_failed(&self, id: &InquiryId) -> bool {
        self.0.lock().get(id).is_some_and(|vital| vital.failure.is_some())
    }

    /// Forgets the failures of one watch, or of all watches.
    pub(crate) fn forget(&self, id: Option<&InquiryId>) {
        match id {
            Some(id) => drop(self.0.lock().remove(id)),
            None => self.0.lock().clear(),
        }
    }

    fn change(&self, id: &InquiryId, change: impl FnOnce(&mut Vital)) {
        if let Some(vital) = self.0.lock().get_mut(id) {
            change(vital);
        }
    }
}

impl Drop for Driven<'_> {
    fn drop(&mut self) {
        // A failure outlives its driver, so that drivers that fail again and again add up to a stall.
        if !self.0.has_failed(&self.1) {
            self.0.forget(Some(&self.1));
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn drivers_that_keep_failing_are_a_stall_until_one_judges() {
        let vitals = Vitals::default();
        let id = InquiryId::new("watch");
        for _ in 0..6 {
            drop(vitals.begin(&id));
            vitals.note_failure(&id, "no thread".to_owned());
            assert_eq!(vitals.health(&id), Health::Uncertain);
            advance(Duration::from_secs(10)).await;
        }
        let _driven = vitals.begin(&id);
        assert_eq!(vitals.health(&id), Health::Stalled { problem: Some("no thread".to_owned()) });
        vitals.note_judged(&id);
        assert_eq!(vitals.health(&id), Health::Working { instruments: BTreeMap::new() });
    }

    #[tokio::test(start_paused = true)]
    async fn only_lasting_failures_of_the_host_keep_an_instrument_from_being_read() {
        let vitals = Vitals::default();
        let id = InquiryId::new("watch");
        let _driven = vitals.begin(&id);
        vitals.expect(&id, None);
        vitals.note_judged(&id);
        let of_host = Failure::Host { message: "no plugin".to_owned() };
        for (failure, health) in [
            (&Failure::Cancelled, InstrumentHealth::Called),
            (&of_host, InstrumentHealth::Called),
            (&of_host, InstrumentHealth::HostFails { problem: "no plugin".to_owned() }),
            (&Failure::Cancelled, InstrumentHealth::Called),
            (&of_host, InstrumentHealth::Called),
        ] {
            vitals.note_round(&id, "shelf", Some(failure));
            assert_eq!(
                vitals.health(&id),
                Health::Working { instruments: [("shelf".to_owned(), health)].into() }
            );
            advance(STALLED_AFTER).await;
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_file_that_cannot_be_added_is_an_instrument_that_is_not_read() {
        let vitals = Vitals::default();
        let id = InquiryId::new("watch");
        let _driven = vitals.begin(&id);
        vitals.note_judged(&id);
        vitals.note_unread_file(&id, Some(("b.csv".to_owned(), "too many".to_owned())));
        let health = InstrumentHealth::HostFails { problem: "too many".to_owned() };
        assert_eq!(
            vitals.health(&id),
            Health::Working { instruments: [("b.csv".to_owned(), health)].into() }
        );
        vitals.note_unread_file(&id, None);
        assert_eq!(vitals.health(&id), Health::Working { instruments: BTreeMap::new() });
    }

    #[tokio::test(start_paused = true)]
    async fn a_driver_that_hangs_is_a_stall() {
        let vitals = Vitals::default();
        let id = InquiryId::new("watch");
        let _driven = vitals.begin(&id);
        vitals.expect(&id, Some(Instant::now() + STALLED_AFTER));
        advance(STALLED_AFTER).await;
        assert_eq!(vitals.health(&id), Health::Working { instruments: BTreeMap::new() });
        advance(STALLED_AFTER).await;
        assert_eq!(vitals.health(&id), Health::Stalled { problem: None });
    }
}
