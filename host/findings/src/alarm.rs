//! Alarms, acknowledgements and pauses. `docs/reference/alarms.md` has the rules.
//!
//! The conductor stores these types in the postcard encoding, so any change of their fields needs a new data
//! format. All times are nanoseconds since the Unix epoch.

use std::collections::BTreeMap;

use inquisitor_values::{InquiryId, Timestamp, default_at_end};
use serde::{Deserialize, Serialize};

use crate::finding::{Finding, Gap, MAX_STRETCHES};

/// Why an alarm opens.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AlarmCause {
    /// Readings are above the upper limit.
    Above,
    /// Readings are below the lower limit.
    Below,
    /// There are no usable readings.
    NoData,
    /// An instrument's readings are far from those of the others. This variant needs data format 10.
    Disagrees,
}

impl AlarmCause {
    /// The name that the API uses.
    pub fn name(self) -> &'static str {
        match self {
            Self::Above => "above",
            Self::Below => "below",
            Self::NoData => "no_data",
            Self::Disagrees => "disagrees",
        }
    }
}

/// The requirement, subject and cause that an alarm is about. A topic has at most one open alarm.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Topic {
    /// Id of the requirement.
    pub requirement: String,
    /// Id of the instrument, `consensus`, or the name of a derived quantity.
    pub subject: String,
    /// Why the alarm opens.
    pub cause: AlarmCause,
}

/// An excursion or a silence that has lasted longer than the alarm delay.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Incident {
    /// The requirement, subject and cause of the incident.
    pub topic: Topic,
    /// Name of the quantity.
    pub quantity: String,
    /// UCUM code of the values.
    pub unit: String,
    /// The limit that was crossed; `None` for a silence or a disagreement.
    pub limit: Option<f64>,
    /// The reading that raised the alarm, or the last one before a silence.
    pub value: Option<f64>,
    /// When the excursion or the silence began.
    pub since: Timestamp,
    /// When the alarm delay expired.
    pub raised: Timestamp,
}

/// The latest reading and the peak reading of an alarm's excursion, in the unit given by [`Incident::unit`].
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Progress {
    /// The latest reading while the alarm was open.
    pub latest: f64,
    /// The reading that was farthest beyond the limit.
    pub peak: f64,
}

impl Progress {
    /// Merges these readings with the later ones in `next`, keeping the more extreme peak for this `cause`.
    #[must_use]
    pub fn followed_by(self, next: Self, cause: AlarmCause) -> Self {
        Self {
            peak: if cause == AlarmCause::Below {
                self.peak.min(next.peak)
            } else {
                self.peak.max(next.peak)
            },
            ..next
        }
    }
}

/// The end of an alarm.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Closing {
    /// When the alarm ended.
    pub until: Timestamp,
    /// The reading that closed the alarm. `None` means that the topic is no longer watched, so the incident
    /// may still be going on.
    pub value: Option<f64>,
}

/// A change of an alarm: it opens, gets new readings, or closes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Transition {
    /// An alarm opens.
    Open(Incident),
    /// The open alarm of the topic closes.
    Close(Topic, Closing),
    /// The topic's open alarm has new readings. The string is their unit. This variant needs data format 9.
    GoOn(Topic, Progress, String),
}

impl Transition {
    /// Returns the topic of the alarm that changes.
    pub fn topic(&self) -> &Topic {
        let (Self::Open(Incident { topic, .. }) | Self::Close(topic, _) | Self::GoOn(topic, ..)) = self;
        topic
    }
}

/// A record of who performed an action (identified by API key), when, and why. It is not a cryptographic
/// signature.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Signature {
    /// Id of the API key.
    pub key: String,
    /// Name of that key.
    pub name: String,
    /// The reason in the person's own words.
    pub reason: String,
    /// The time of the action.
    pub at: Timestamp,
}

/// An alarm, including its closing and acknowledgement if it has them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Alarm {
    /// The index of the ledger entry that opened the alarm.
    pub id: u64,
    /// The id of the inquiry that opened the alarm.
    pub inquiry: InquiryId,
    /// When the host opened the alarm. This is later than [`Incident::raised`] if the readings arrived late.
    pub opened: Timestamp,
    /// The excursion or silence that raised the alarm.
    pub incident: Incident,
    /// How the alarm ended, or `None` while it is open.
    pub closing: Option<Closing>,
    /// The acknowledgement, or `None` if nobody has acknowledged the alarm yet.
    pub acknowledgement: Option<Signature>,
    /// The latest reading and the peak. `None` until a reading differs from the reading that raised the
    /// alarm.
    #[serde(default, deserialize_with = "default_at_end", skip_serializing_if = "Option::is_none")]
    pub progress: Option<Progress>,
}

impl Alarm {
    /// The latest reading and the peak; `None` for a silence.
    pub fn readings(&self) -> Option<Progress> {
        let first = self.incident.limit.and(self.incident.value)?;
        Some(self.progress.unwrap_or(Progress { latest: first, peak: first }))
    }

    /// Returns whether the alarm is open or unacknowledged.
    pub fn needs_attention(&self) -> bool {
        self.closing.is_none() || self.acknowledgement.is_none()
    }

    /// Returns whether the alarm's incident was in progress, or the alarm was opened or acknowledged, between
    /// `from` and `until`. `until` is exclusive.
    pub fn concerns(&self, from: Timestamp, until: Timestamp) -> bool {
        let lasted = self.incident.since < until && self.closing.is_none_or(|closing| closing.until >= from);
        let acknowledged = self.acknowledgement.as_ref().map(|signature| signature.at);
        lasted || acknowledged.into_iter().chain([self.opened]).any(|at| (from..until).contains(&at))
    }
}

/// A planned time without alarms.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pause {
    /// The index of the ledger entry that scheduled the pause.
    pub id: u64,
    /// Its start.
    pub from: Timestamp,
    /// Its end, exclusive.
    pub until: Timestamp,
    /// The subjects that the pause covers. An empty list means all subjects.
    pub subjects: Vec<String>,
    /// Who planned it, and why.
    pub signature: Signature,
}

impl Pause {
    /// Whether the pause applies to a subject.
    pub fn covers(&self, subject: &str) -> bool {
        self.subjects.is_empty() || self.subjects.iter().any(|own| own == subject)
    }

    /// Returns whether the pause is in effect at this time.
    pub fn lasts_at(&self, time: Timestamp) -> bool {
        (self.from..self.until).contains(&time)
    }
}

/// Adds to a finding the intervals in which the alarms of each subject were paused.
pub fn mark_pauses(finding: &mut Finding, pauses: &[Pause]) {
    for asked in &mut finding.requirements {
        for subject in &mut asked.subjects {
            let concerns = |pause: &&Pause| {
                pause.covers(&subject.subject) && pause.from <= asked.until && asked.from < pause.until
            };
            let latest = pauses.iter().rev().filter(concerns).take(MAX_STRETCHES);
            subject.paused = latest.map(|pause| Gap { from: pause.from, until: pause.until }).collect();
            subject.paused.sort_by_key(|paused| paused.from);
        }
    }
}

/// The alarm status of a topic after its alarm last opened or closed. Readings from before that time cannot
/// open or close an alarm, so evaluating them again is harmless.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Standing {
    /// Whether the topic has an open alarm.
    pub is_open: bool,
    /// When the open alarm was raised. If no alarm is open, when the topic's last alarm ended.
    pub at: Timestamp,
}

/// The current state of an inquiry's alarms and pauses. Computing a finding needs it to determine which
/// alarms open and close.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Watch {
    /// The alarm status of each topic that has ever had an alarm.
    pub standings: BTreeMap<Topic, Standing>,
    /// The latest reading and the peak of each open excursion alarm.
    pub progress: BTreeMap<Topic, Progress>,
    /// The pauses that may affect alarms.
    pub pauses: Vec<Pause>,
}
