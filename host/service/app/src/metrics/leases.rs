//! Counts the leases that this member grants as leader, labelled by the member that runs the attempt.

use std::collections::BTreeSet;

use inquisitor_journal::execution::is_worker;
use parking_lot::Mutex;
use prometheus::IntCounterVec;

use super::families::Families;
use super::labels::OTHER;

/// The maximum number of members that get their own time series, which equals the maximum length of a member
/// list. Further members are counted together.
const MAX_MEMBERS: usize = inquisitor_conductor::MAX_PEERS;

/// The label that all workers share, because their names change with every new pod.
const WORKERS: &str = "workers";

pub(super) struct Leases {
    given: IntCounterVec,
    lost: IntCounterVec,
    known: Mutex<BTreeSet<String>>,
}

impl Leases {
    pub(super) fn new(add: &Families<'_>) -> Result<Self, prometheus::Error> {
        Ok(Self {
            given: add.counters(
                "inquisitor_step_leases_total",
                "Attempts at steps that this member leased while it led, by the member that runs them.",
                &["member"],
            )?,
            lost: add.counters(
                "inquisitor_step_leases_lost_total",
                "Leased attempts that were lost with the member that ran them, and were leased anew.",
                &["member"],
            )?,
            known: Mutex::default(),
        })
    }

    pub(super) fn given(&self, member: &str) {
        self.given.with_label_values(&[self.label(member)]).inc();
    }

    pub(super) fn lost(&self, member: &str) {
        self.lost.with_label_values(&[self.label(member)]).inc();
    }

    /// Creates the time series of a member, with the value 0.
    pub(super) fn appear(&self, member: &str) {
        let label = self.label(member);
        self.given.with_label_values(&[label]);
        self.lost.with_label_values(&[label]);
    }

    fn label<'m>(&self, member: &'m str) -> &'m str {
        if is_worker(member) {
            return WORKERS;
        }
        let mut known = self.known.lock();
        if known.contains(member) {
            return member;
        }
        if known.len() >= MAX_MEMBERS {
            return OTHER;
        }
        known.insert(member.to_owned());
        member
    }
}
