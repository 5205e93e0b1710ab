//! Alarms, acknowledgements and pauses. `docs/reference/alarms.md` has the rules.
//!
//! The conductor stores these types in the postcard encoding, so any change of their fields needs a new data
//! format. All times are nanoseconds since the Unix epoch.

use std::collections::BTreeMap;

use inquisitor_values::{InquiryId, SubjectName, TimeSpan, Timestamp, default_at_end};
use serde::ser::SerializeStruct as _;
use serde::{Deserialize, Serialize, Serializer};

use crate::finding::{Finding, Gap, MAX_STRETCHES};
use crate::subject::Instruments;

/// How long an acknowledgement covers an open alarm, unless the person chooses another time.
pub const DEFAULT_COVER: TimeSpan = TimeSpan::HOUR;

/// The key in an acknowledgement that the host has made.
pub const HOST_KEY: &str = "host";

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
    /// An instrument's readings are far from those of the others.
    Disagrees,
    /// An instrument says that the value is beyond its measuring range.
    Overload,
    /// The excursions together have lasted longer than the `in_total` of an allowance.
    AllowanceUsedUp,
    /// A mean kinetic temperature is above its limit.
    MeanKineticTemperature,
    /// So many instruments of a consensus have failed, each at its own time, that the consensus fails.
    InstrumentsFail,
    /// The belief has decided on another state than the asserted one.
    Belief,
}

impl AlarmCause {
    /// The name that the API uses.
    pub fn name(self) -> &'static str {
        match self {
            Self::Above => "above",
            Self::Below => "below",
            Self::NoData => "no_data",
            Self::Disagrees => "disagrees",
            Self::Overload => "overload",
            Self::AllowanceUsedUp => "allowance_used_up",
            Self::MeanKineticTemperature => "mean_kinetic_temperature",
            Self::InstrumentsFail => "instruments_fail",
            Self::Belief => "belief",
        }
    }

    /// Returns whether the values break what the manifest asks for. The other causes are about the instruments.
    pub fn is_breach(self) -> bool {
        !matches!(self, Self::NoData | Self::Disagrees)
    }
}

/// The requirement, subject and cause that an alarm is about. A topic has at most one open alarm.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Topic {
    /// Id of the requirement, or `belief`.
    pub requirement: String,
    /// Id of the instrument, `consensus`, or the name of a derived quantity.
    pub subject: SubjectName,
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
    /// The limit that a reading or a mean kinetic temperature has crossed; `None` for the other causes.
    pub limit: Option<f64>,
    /// The reading or the mean kinetic temperature that raised the alarm, or the last reading before a silence.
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

/// The time that the values of an alarm were beyond the limit, as a report measures it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeBeyond {
    /// When the values first crossed the limit. Late readings may have shown that this was before [`Incident::since`].
    pub from: Timestamp,
    /// When they last crossed it again, or the time of the last reading before a gap.
    pub until: Timestamp,
    /// Whether a gap follows, so that the excursion may have lasted longer.
    pub ends_in_gap: bool,
    /// Whether the values were back within the limit in between, so that a report lists several excursions.
    pub is_interrupted: bool,
}

impl TimeBeyond {
    /// Returns the time from the start of the earlier excursion to the end of the later one.
    #[must_use]
    pub fn joined_with(self, other: Self) -> Self {
        let later = if self.until < other.until { other } else { self };
        Self { from: self.from.min(other.from), is_interrupted: true, ..later }
    }
}

/// Why an open alarm needs attention again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RenewalCause {
    /// A reading has passed this bound of an allowance. The string is the bound's unit.
    PassedBound(f64, String),
    /// The values were back within the limit, though not far enough to close the alarm, and have left it again.
    NewExcursion,
    /// The time that the acknowledgement covered is over.
    Expired,
    /// The values are far beyond the limit and all its allowances. Each step is twice as far from the limit as the
    /// one before, and this is the number of the step.
    Worsened(u8),
}

impl RenewalCause {
    /// The name that the API and the ledger use.
    pub fn name(&self) -> &'static str {
        match self {
            Self::PassedBound(..) => "passed_bound",
            Self::NewExcursion => "new_excursion",
            Self::Expired => "expired",
            Self::Worsened(_) => "worsened",
        }
    }
}

/// A moment at which an open alarm needed attention again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Renewal {
    /// When the host renewed the alarm.
    pub at: Timestamp,
    /// Why it did.
    pub cause: RenewalCause,
    /// The acknowledgement that ended then, if there was one.
    pub acknowledgement: Option<Signature>,
}

/// What has happened to an alarm beyond one acknowledgement for the default time.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct FollowUp {
    /// How long the present acknowledgement covers the alarm, if the person chose that.
    pub cover: Option<TimeSpan>,
    /// The renewals, oldest first.
    pub renewals: Vec<Renewal>,
}

/// A change of an alarm: it opens, gets new readings, is renewed, or closes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Transition {
    /// An alarm opens.
    Open(Incident),
    /// The open alarm of the topic closes.
    Close(Topic, Closing),
    /// The topic's open alarm has new readings. The string is their unit.
    GoOn(Topic, Progress, String),
    /// The topic's open alarm needs attention again.
    Renew(Topic, RenewalCause),
    /// The excursion of the topic's open alarm is over, and the alarm is about to close.
    Measure(Topic, TimeBeyond),
}

impl Transition {
    /// Returns the topic of the alarm that changes.
    pub fn topic(&self) -> &Topic {
        let (Self::Open(Incident { topic, .. })
        | Self::Close(topic, _)
        | Self::GoOn(topic, ..)
        | Self::Renew(topic, _)
        | Self::Measure(topic, _)) = self;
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
#[derive(Debug, Clone, PartialEq, Deserialize)]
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
    /// The acknowledgement, or `None` if nobody has acknowledged the alarm since it opened or was renewed.
    pub acknowledgement: Option<Signature>,
    /// The latest reading and the peak. `None` until a reading differs from the reading that raised the
    /// alarm.
    #[serde(default, deserialize_with = "default_at_end")]
    pub progress: Option<Progress>,
    /// This field exists since data format 10.
    #[serde(default, deserialize_with = "default_at_end")]
    pub follow_up: Option<FollowUp>,
    /// The length of the excursion, once it is over. This field exists since data format 11.
    #[serde(default, deserialize_with = "default_at_end")]
    pub beyond: Option<TimeBeyond>,
}

/// Leaves out the appended fields at the end that have no value, so that earlier formats get the same bytes.
impl Serialize for Alarm {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let has_beyond = self.beyond.is_some();
        let has_follow_up = has_beyond || self.follow_up.is_some();
        let has_progress = has_follow_up || self.progress.is_some();
        let count = 6 + usize::from(has_progress) + usize::from(has_follow_up) + usize::from(has_beyond);
        let mut fields = serializer.serialize_struct("Alarm", count)?;
        fields.serialize_field("id", &self.id)?;
        fields.serialize_field("inquiry", &self.inquiry)?;
        fields.serialize_field("opened", &self.opened)?;
        fields.serialize_field("incident", &self.incident)?;
        fields.serialize_field("closing", &self.closing)?;
        fields.serialize_field("acknowledgement", &self.acknowledgement)?;
        if has_progress {
            fields.serialize_field("progress", &self.progress)?;
        }
        if has_follow_up {
            fields.serialize_field("follow_up", &self.follow_up)?;
        }
        if has_beyond {
            fields.serialize_field("beyond", &self.beyond)?;
        }
        fields.end()
    }
}

impl Alarm {
    /// The renewals, oldest first.
    pub fn renewals(&self) -> &[Renewal] {
        self.follow_up.as_ref().map_or(&[], |follow_up| &follow_up.renewals)
    }

    /// All acknowledgements, oldest first. All but the present one have ended with a renewal.
    pub fn acknowledgements(&self) -> impl Iterator<Item = &Signature> {
        let earlier = self.renewals().iter().filter_map(|renewal| renewal.acknowledgement.as_ref());
        earlier.chain(&self.acknowledgement)
    }

    /// Returns whether a silence has got this acknowledgement without a request: from the host, or from its outage.
    pub fn is_automatic(&self, acknowledgement: &Signature) -> bool {
        self.incident.topic.cause == AlarmCause::NoData
            && (acknowledgement.key == HOST_KEY || acknowledgement.at < self.opened)
    }

    /// How long the present acknowledgement covers the alarm.
    pub fn cover(&self) -> TimeSpan {
        self.follow_up.as_ref().and_then(|follow_up| follow_up.cover).unwrap_or(DEFAULT_COVER)
    }

    /// Since when the alarm has waited for an acknowledgement.
    pub fn waiting_since(&self) -> Timestamp {
        let last_lapse = self.renewals().iter().rfind(|renewal| renewal.acknowledgement.is_some());
        last_lapse.map_or(self.opened, |renewal| renewal.at)
    }

    /// Ends the acknowledgement. An alarm without one is renewed only by a bound that it has not passed before,
    /// because people are still being told of it. Returns whether the alarm was renewed.
    pub fn renew(&mut self, cause: &RenewalCause, at: Timestamp) -> bool {
        let is_new = self.renewals().iter().all(|earlier| earlier.cause != *cause);
        let is_acknowledged = self.acknowledgement.is_some();
        let is_due = match cause {
            RenewalCause::PassedBound(..) => is_acknowledged || is_new,
            RenewalCause::Worsened(_) => is_acknowledged && is_new,
            RenewalCause::NewExcursion | RenewalCause::Expired => is_acknowledged,
        };
        if !is_due {
            return false;
        }
        let follow_up = self.follow_up.get_or_insert_default();
        follow_up.cover = None;
        follow_up.renewals.push(Renewal {
            at,
            cause: cause.clone(),
            acknowledgement: self.acknowledgement.take(),
        });
        true
    }

    /// The latest reading and the peak; `None` if the incident has no limit, as a silence has none.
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
        let acknowledged = self.acknowledgements().map(|signature| signature.at);
        lasted || acknowledged.chain([self.opened]).any(|at| (from..until).contains(&at))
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
    pub subjects: Vec<SubjectName>,
    /// Who planned it, and why.
    pub signature: Signature,
}

impl Pause {
    /// Whether the pause applies to a subject of an inquiry with these instruments.
    pub fn covers(&self, subject: &SubjectName, instruments: &(impl Instruments + ?Sized)) -> bool {
        self.subjects.is_empty() || self.subjects.iter().any(|own| instruments.is_part_of(subject, own))
    }

    /// Returns whether the pause is in effect at this time.
    pub fn lasts_at(&self, time: Timestamp) -> bool {
        (self.from..self.until).contains(&time)
    }
}

/// Adds to a finding the intervals in which the alarms of each subject were paused.
pub fn mark_pauses(finding: &mut Finding, pauses: &[Pause]) {
    let mut requirements = std::mem::take(&mut finding.requirements);
    for asked in &mut requirements {
        for subject in &mut asked.subjects {
            let concerns = |pause: &&Pause| {
                pause.covers(&subject.subject, &*finding)
                    && pause.from <= asked.until
                    && asked.from < pause.until
            };
            let latest = pauses.iter().rev().filter(concerns).take(MAX_STRETCHES);
            subject.paused = latest.map(|pause| Gap { from: pause.from, until: pause.until }).collect();
            subject.paused.sort_by_key(|paused| paused.from);
        }
    }
    finding.requirements = requirements;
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
