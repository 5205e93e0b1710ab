//! Reads what a recipient has been told of an alarm.
//!
//! An alarm begins in round 0, and each renewal begins another round. Each round has delivery records of its own, so
//! notices and escalation start anew.

use inquisitor_conductor::Unsettled;
use inquisitor_journal::lineage::Delivery;
use inquisitor_values::Timestamp;

use crate::route_key::RouteKey;

/// The latest notice that a recipient has accepted.
#[derive(Clone, Copy)]
pub(crate) struct Told {
    pub(crate) round: usize,
    pub(crate) delivery: Delivery,
}

/// Returns the round that an alarm is in.
pub(crate) fn round(one: &Unsettled) -> usize {
    one.stored.alarm.renewals().len()
}

/// Returns the key of a recipient's record for one round.
pub(crate) fn key(recipient: &RouteKey, round: usize) -> String {
    if round == 0 { recipient.to_string() } else { format!("{recipient}/{round}") }
}

/// Returns the key of the record that a pager knows of the acknowledgement.
pub(crate) fn acknowledgement_key(recipient: &RouteKey, round: usize) -> String {
    format!("{recipient}/{round}/acknowledged")
}

pub(crate) fn told(one: &Unsettled, recipient: &RouteKey) -> Option<Told> {
    let of_round = |round| Some(Told { round, delivery: *one.deliveries.get(&key(recipient, round))? });
    (0..=round(one)).rev().find_map(of_round)
}

/// The sensors in a part of an outage that messages have named to a recipient.
#[derive(Clone, Copy)]
pub(crate) struct Named {
    /// The number of sensors from the start of the part's list.
    pub(crate) sensors: usize,
    pub(crate) at: Timestamp,
}

fn naming_prefix(recipient: &RouteKey, part: i64) -> String {
    format!("{recipient}/named/{part}/")
}

/// Returns the key of the record that this many sensors of a part were named.
pub(crate) fn naming_key(recipient: &RouteKey, part: i64, sensors: usize) -> String {
    format!("{}{sensors}", naming_prefix(recipient, part))
}

/// Any alarm of a part may have the record.
pub(crate) fn named<'a>(
    alarms: impl Iterator<Item = &'a Unsettled>,
    recipient: &RouteKey,
    part: i64,
) -> Option<Named> {
    let prefix = naming_prefix(recipient, part);
    let read = |(key, delivery): (&String, &Delivery)| {
        Some(Named { sensors: key.strip_prefix(&prefix)?.parse().ok()?, at: delivery.last })
    };
    alarms.flat_map(|one| &one.deliveries).filter_map(read).max_by_key(|named| named.sensors)
}
