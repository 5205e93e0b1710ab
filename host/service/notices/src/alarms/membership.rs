//! What a recipient knows of the outage that an alarm belongs to. This module does no I/O.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use inquisitor_conductor::Unsettled;
use inquisitor_model::alarm::AlarmCause;
use inquisitor_values::SubjectName;

use super::deliveries;
use crate::outages::OutagePart;
use crate::recipient::Recipient;
use crate::route_key::RouteKey;

/// The part of an outage that an alarm belongs to, as one recipient sees it.
#[derive(Clone)]
pub(crate) struct Membership {
    pub(crate) part: Arc<OutagePart>,
    /// The number of the part's sensors that earlier messages have named.
    pub(crate) named: usize,
    /// The subjects of the watch's open silences. A sensor that was back may have fallen silent again.
    pub(crate) silent_now: Arc<BTreeSet<SubjectName>>,
}

/// Computes each [`Membership`] in one watch once, because an outage may have many alarms.
pub(crate) struct Memberships<'a> {
    alarms: &'a [Unsettled],
    silent_now: Arc<BTreeSet<SubjectName>>,
    named: HashMap<(i64, RouteKey), usize>,
}

impl<'a> Memberships<'a> {
    pub(crate) fn new(alarms: &'a [Unsettled]) -> Self {
        let mut silent_now = BTreeSet::new();
        for alarm in alarms.iter().map(|one| &one.stored.alarm) {
            if alarm.closing.is_none() && alarm.incident.topic.cause == AlarmCause::NoData {
                silent_now.insert(alarm.incident.topic.subject.clone());
            }
        }
        Self { alarms, silent_now: Arc::new(silent_now), named: HashMap::new() }
    }

    pub(crate) fn of(&mut self, part: &Arc<OutagePart>, to: &Recipient) -> Membership {
        let find =
            || deliveries::named(self.alarms.iter(), &to.key, part.id).map_or(0, |named| named.sensors);
        let named = *self.named.entry((part.id, to.key.clone())).or_insert_with(find);
        Membership { part: part.clone(), named, silent_now: self.silent_now.clone() }
    }
}
