//! One bulletin, and who gets it.

use std::time::Duration;

use inquisitor_manifest::spec::{ExtraEvent, ReceiverKind};
use inquisitor_values::TimeSpan;

use crate::recipient::Recipient;
use crate::watches::Watch;

/// The longest quotation of a driver's error, in bytes.
pub(super) const MAX_PROBLEM: usize = 300;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Urgency {
    /// Readings are not being watched.
    Critical,
    /// Readings are watched, but will not be for long.
    Warning,
    /// A calibration is due. Nobody is paged, and no end is told.
    Note,
}

#[derive(Debug, Clone)]
pub(crate) struct Bulletin {
    /// Names the condition. The bulletins of its beginning and of its end have the same id.
    pub(crate) id: String,
    pub(crate) urgency: Urgency,
    pub(crate) is_over: bool,
    pub(crate) subject: String,
    /// What follows from the condition, and what helps. It may be empty.
    pub(crate) advice: String,
}

/// The state of a condition. One whose state is not known gets no bulletin.
pub(crate) struct Condition<'w> {
    pub(crate) bulletin: Bulletin,
    /// How long the condition has lasted since it was first due to be told.
    pub(crate) lasted: Duration,
    /// The watch whose recipients are told, or `None` for those of all watches.
    pub(crate) watch: Option<&'w Watch>,
}

impl Bulletin {
    pub(crate) fn begun(id: String, urgency: Urgency, subject: String, advice: impl Into<String>) -> Self {
        Self { id, urgency, is_over: false, subject, advice: advice.into() }
    }

    pub(crate) fn over(id: String, urgency: Urgency, subject: String) -> Self {
        Self { id, urgency, is_over: true, subject, advice: String::new() }
    }

    /// The name of the urgency in PagerDuty and Alertmanager.
    pub(crate) fn severity(&self) -> &'static str {
        if self.urgency == Urgency::Critical { "critical" } else { "warning" }
    }

    pub(crate) fn paragraph(&self) -> String {
        format!("{}\n{}", self.subject, self.advice).trim_end().to_owned()
    }
}

impl Condition<'_> {
    /// Returns whether a recipient is told that the condition has begun.
    pub(crate) fn concerns(&self, to: &Recipient) -> bool {
        let urgency = self.bulletin.urgency;
        let receiver = &to.receiver;
        let is_wanted = match receiver.kind {
            _ if receiver.is_person() || to.is_locked() => true,
            ReceiverKind::Webhook => match urgency {
                // Otherwise the program would take the lack of alarms for good news.
                Urgency::Critical => true,
                Urgency::Warning => receiver.events.contains(&ExtraEvent::Trouble),
                Urgency::Note => receiver.events.contains(&ExtraEvent::Calibration),
            },
            _ => urgency != Urgency::Note,
        };
        // Nobody can acknowledge a bulletin, so a critical one escalates for as long as it lasts.
        let is_its_turn =
            to.after.is_none_or(|after| urgency == Urgency::Critical && TimeSpan::from(self.lasted) >= after);
        is_wanted && is_its_turn && to.is_on_duty
    }
}
