//! Reads what a recipient has been told of an alarm.
//!
//! An alarm begins in round 0, and each renewal begins another round. Each round has delivery records of its own, so
//! notices and escalation start anew.

use inquisitor_conductor::Unsettled;
use inquisitor_journal::lineage::Delivery;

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
