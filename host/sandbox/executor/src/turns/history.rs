//! Remembers who has used a device last, and which units behind it do not answer.

use std::collections::HashMap;
use std::time::Duration;

use inquisitor_values::{InquiryId, InstrumentId};
use tokio::time::Instant;

use super::user::User;

/// How long a unit counts as being in use after its last call.
const MEMORY: Duration = Duration::from_secs(600);

/// What answers or stays silent as a whole.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Unit {
    Named(String),
    /// The protocol has no units, so each instrument stands for itself.
    Instrument(InquiryId, InstrumentId),
}

impl Unit {
    pub(super) fn asked_by(user: &User) -> Self {
        match &user.unit {
            Some(unit) => Self::Named(unit.clone()),
            None => Self::Instrument(user.inquiry.clone(), user.instrument.clone()),
        }
    }
}

struct LastPoll {
    ended: Instant,
    was_answered: bool,
}

/// The recent calls of one tenant at one device.
pub(super) struct History {
    last_user: Option<(InquiryId, InstrumentId)>,
    last_used: Instant,
    pub(super) was_last_answered: bool,
    units: HashMap<Unit, LastPoll>,
    /// No silent unit is asked before this time.
    pub(super) silent_units_wait_until: Instant,
}

impl History {
    pub(super) fn new() -> Self {
        let now = Instant::now();
        Self {
            last_user: None,
            last_used: now,
            was_last_answered: true,
            units: HashMap::new(),
            silent_units_wait_until: now,
        }
    }

    pub(super) fn is_outdated(&self) -> bool {
        self.last_used.elapsed() > MEMORY
    }

    pub(super) fn is_silent(&self, unit: &Unit) -> bool {
        self.units.get(unit).is_some_and(|last| !last.was_answered)
    }

    /// Notes the start of a turn. Returns whether the previous one was another instrument's.
    pub(super) fn change_user(&mut self, user: &User) -> bool {
        let own = (user.inquiry.clone(), user.instrument.clone());
        self.last_used = Instant::now();
        self.last_user.replace(own.clone()).is_some_and(|last| last != own)
    }

    /// Notes a poll that has kept the device for the time `took`.
    pub(super) fn note_poll(&mut self, unit: Unit, was_answered: bool, took: Duration) {
        let ended = Instant::now();
        self.units.retain(|_, last| ended - last.ended <= MEMORY);
        self.units.insert(unit, LastPoll { ended, was_answered });
        // All silent units together get at most half of the time, unless nobody else needs it.
        if !was_answered && self.units.values().any(|last| last.was_answered) {
            self.silent_units_wait_until = ended + took;
        }
    }
}
