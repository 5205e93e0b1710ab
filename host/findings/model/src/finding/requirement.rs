//! The answer to one requirement, with every number that its rule uses.

use inquisitor_manifest::spec::Within;
use inquisitor_values::{SubjectName, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::detail::Detail;

use super::advice::{Advice, Remedy};
use super::estimate::{BudgetLine, Spot};
use super::state::{Present, State, SubjectState};
use super::subject_reason::SubjectReason;

/// The activation energy used for every mean kinetic temperature, in kJ/mol. USP <1079.2> uses this value for
/// all drug products.
pub const ACTIVATION_ENERGY: f64 = 83.144;

/// The result for one requirement: whether it was met, and the figures that led to this decision.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RequirementFinding {
    /// The requirement's id in the manifest.
    pub id: String,
    /// Name of the quantity.
    pub quantity: String,
    /// The instruments that the requirement lists. Empty if the requirement applies to all instruments that
    /// measure the quantity.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub instruments: Vec<String>,
    /// The UCUM code of the unit of all values in this result.
    pub unit: String,
    /// Smallest value that conforms.
    pub min: Option<f64>,
    /// Largest value that conforms.
    pub max: Option<f64>,
    /// The limits that depend on the point, as the manifest writes them. Each point has its own `min` and `max`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub within: Option<Within>,
    /// How the readings were paired. `None` if they were judged over time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paired_by: Option<PairedBy>,
    /// The upper limit for the mean kinetic temperature of the whole period.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_mkt: Option<f64>,
    /// Beginning of the period, nanoseconds since the Unix epoch.
    pub from: Timestamp,
    /// The end of the period, in nanoseconds since the Unix epoch.
    pub until: Timestamp,
    /// The maximum probability of a wrong decision. `None` for simple acceptance, which compares readings
    /// directly with the limits and does not limit that probability.
    pub risk: Option<f64>,
    /// The worst decision among `subjects`. Undecided if there are no subjects.
    pub decision: Decision,
    /// The answer for each instrument, or for the consensus.
    pub subjects: Vec<SubjectFinding>,
    /// UCUM code in which the manifest states the limits, if that differs from `unit`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub written_unit: Option<String>,
    /// The formula, if the quantity is derived.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expression: Option<String>,
    /// The excursions that are permitted, in the manifest's order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allowances: Vec<Permitted>,
    /// The longest loss of data that is tolerated, in nanoseconds. It is 0 if data were lost and the manifest tolerates no loss.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_loss: Option<TimeSpan>,
    /// The records that were judged. A record is one instrument's readings of one quantity.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub records: Vec<RecordFinding>,
    /// How the instruments are combined, or `None` if they are not combined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub combination: Option<Combination>,
    /// Lines that could be added to the manifest to make an undecided requirement decidable.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<Advice>,
    /// Each item of `advice` in machine-readable form. Empty in findings from earlier releases.
    #[serde(default, deserialize_with = "crate::detail::or_default", skip_serializing_if = "lacks_remedies")]
    #[schema(value_type = Vec<Detail>)]
    pub advice_details: Vec<Remedy>,
}

/// What tells which readings belong together, if their times do not.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PairedBy {
    /// The readings of one point of a sweep belong together.
    Point,
    /// A step's reading belongs to those of the latest earlier steps.
    Step,
    /// Each call gives one waveform, and the samples of two waveforms pair by their position.
    Call,
    /// The values of one row belong together.
    Row,
}

fn lacks_remedies(remedies: &[Remedy]) -> bool {
    remedies.iter().all(|remedy| matches!(remedy, Remedy::Sentence { .. }))
}

impl RequirementFinding {
    /// The present state of each subject. Empty unless the inquiry is running.
    pub fn states(&self) -> impl Iterator<Item = SubjectState> {
        self.subjects.iter().filter_map(|subject| {
            let present = subject.present?;
            Some(SubjectState {
                requirement: self.id.clone(),
                subject: subject.subject.clone(),
                present,
                value: subject.latest.filter(|_| present.state != State::NoData),
                unit: self.unit.clone(),
            })
        })
    }
}

/// The limits of an allowance, which permits certain excursions. Durations are in nanoseconds.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct Permitted {
    /// The value above which time counts against the allowance. It is the requirement's upper limit, or the
    /// `up_to` of the allowance that covers the next lower range of values.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub above: Option<f64>,
    /// The greatest value that the allowance covers. If `above` is set and this is `None`, the allowance has
    /// no upper bound.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub up_to: Option<f64>,
    /// The value below which time counts against the allowance. It is the counterpart of `above` for the
    /// lower limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub below: Option<f64>,
    /// The lowest value that the allowance covers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub down_to: Option<f64>,
    /// The longest permitted duration of each excursion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub per_excursion: Option<TimeSpan>,
    /// The longest permitted duration of all excursions together.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_total: Option<TimeSpan>,
    /// A permitted duration that the manifest gives with `for`. Such a duration does not specify whether it
    /// applies to each excursion or to their total.
    #[serde(rename = "for", skip_serializing_if = "Option::is_none")]
    pub either: Option<TimeSpan>,
    /// The highest permitted mean kinetic temperature, and the time window over which it is calculated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mean_kinetic_temperature: Option<(f64, TimeSpan)>,
}

/// A description of one record that was judged. A record is one instrument's readings of one quantity.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RecordFinding {
    /// The instrument, or the channel if the instrument has several.
    #[serde(rename = "instrument")]
    #[schema(value_type = String)]
    pub subject: SubjectName,
    /// Name of the quantity.
    pub quantity: String,
    /// The longest time between two readings that does not count as a gap, in nanoseconds. `None` for rows
    /// without times.
    pub max_gap: Option<TimeSpan>,
    /// Whether each reading holds until the next one, because the sensor reports only changes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub holds: bool,
    /// The standard uncertainty of the instrument's readings, in the unit of their quantity. Set only if all
    /// readings have the same uncertainty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standard_uncertainty: Option<f64>,
    /// The decision that this instrument's readings would give on their own. Set only if the instrument is
    /// part of a consensus.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alone: Option<Decision>,
}

/// How the instruments of a consensus are combined at each moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = FindingCombination)]
pub struct Combination {
    /// Whether the consensus is the median of the instruments. If false, it is their weighted mean.
    pub is_median: bool,
    /// How many instruments may be missing or wrong at one moment.
    pub max_faulty: usize,
}

/// An answer to a requirement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize, ToSchema)]
pub enum Decision {
    /// The requirement was met.
    #[serde(rename = "conforms")]
    Conforms,
    /// Neither conformity nor nonconformity can be shown within the allowed risk, or part of the period has
    /// no usable readings.
    #[default]
    #[serde(rename = "undecided")]
    Undecided,
    /// The requirement was not met.
    #[serde(rename = "does not conform")]
    DoesNotConform,
}

impl Decision {
    /// The name that the API uses.
    pub fn name(self) -> &'static str {
        match self {
            Self::Conforms => "conforms",
            Self::Undecided => "undecided",
            Self::DoesNotConform => "does not conform",
        }
    }
}

/// Whether one subject met a requirement. A subject is an instrument, the consensus of several instruments,
/// or a derived quantity.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, ToSchema)]
pub struct SubjectFinding {
    /// Id of the instrument, `consensus`, or the name of a derived quantity.
    #[schema(value_type = String)]
    pub subject: SubjectName,
    /// The decision on whether this subject met the requirement.
    pub decision: Decision,
    /// The subject's current state, while the inquiry is running. `decision` does not depend on it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub present: Option<Present>,
    /// Reasons for the answer. May be empty if the requirement was met.
    pub reasons: Vec<String>,
    /// Each item of `reasons` in machine-readable form. Empty in findings from earlier releases.
    #[serde(default, deserialize_with = "crate::detail::or_default", skip_serializing_if = "lacks_reasons")]
    #[schema(value_type = Vec<Detail>)]
    pub reasons_details: Vec<SubjectReason>,
    /// Start of the subject's own period, in nanoseconds since the Unix epoch, if its record starts late.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<Timestamp>,
    /// End of the subject's own period, if its record ends early.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Timestamp>,
    /// The probability that the value never left the limits during the time that readings cover. If
    /// excursions are permitted, the range of the widest one is used as the limits. `None` if there are no
    /// usable readings or the accuracy is unknown.
    pub probability: Option<f64>,
    /// The width of the guard band, which is the margin around each limit that accounts for the measurement
    /// uncertainty.
    pub guard_band: Option<f64>,
    /// The last value that was seen.
    #[serde(default)]
    pub latest: Option<f64>,
    /// The time of `latest`, in nanoseconds since the Unix epoch. Set only in a running inquiry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub latest_time: Option<Timestamp>,
    /// The least value that was seen.
    pub least: Option<Extreme>,
    /// The greatest value that was seen.
    pub greatest: Option<Extreme>,
    /// The time covered by usable readings, in nanoseconds.
    pub assessed: TimeSpan,
    /// The time not covered by usable readings, in nanoseconds.
    pub unassessed: TimeSpan,
    /// The time for which the measured values were beyond the limits, in nanoseconds.
    pub out_of_range: TimeSpan,
    /// The longest intervals without usable readings, at most [`MAX_STRETCHES`], in time order.
    pub gaps: Vec<Gap>,
    /// The latest intervals in which the subject's alarms were paused, at most [`MAX_STRETCHES`]. Pauses do
    /// not affect the decision.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub paused: Vec<Gap>,
    /// The total number of gaps, including those that `gaps` does not list.
    pub gap_count: usize,
    /// The excursions that went farthest beyond the limits, at most [`MAX_STRETCHES`], in time order.
    pub excursions: Vec<Excursion>,
    /// The total number of excursions, including those that `excursions` does not list.
    pub excursion_count: usize,
    /// The highest mean kinetic temperature over the window of a permitted excursion.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mean_kinetic_temperature: Option<f64>,
    /// The number of excluded readings that lie beyond the limits.
    pub contradicting: usize,
    /// The components of the uncertainty of the instrument's readings, largest first. Empty for the
    /// consensus, whose components are in the `budget` of its estimate.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub budget: Vec<BudgetLine>,
    /// The decisive fact in a few words, such as `6 h 17 min above 8 °C, peak 13.0 °C`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub summary: Option<String>,
    /// How many values were judged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub readings: Option<u64>,
    /// How many of the judged values lie beyond the limits. An isolated value has no duration, so it adds
    /// nothing to `out_of_range`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub readings_out_of_range: Option<u64>,
    /// The part of `out_of_range` above `max`. The rest is below `min`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_above: Option<TimeSpan>,
    /// The time-weighted mean over the period, and the mean kinetic temperature if the quantity is a
    /// temperature.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mean: Option<Mean>,
    /// For each allowance that has a duration, how much of that duration was used.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allowances: Vec<AllowanceUse>,
    /// The time series of a derived quantity, thinned for charts. It holds the lowest and the highest value
    /// of each of several equal time intervals.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub course: Vec<Spot>,
}

fn lacks_reasons(reasons: &[SubjectReason]) -> bool {
    reasons.iter().all(|reason| matches!(reason, SubjectReason::Sentence { .. }))
}

/// The arithmetic mean and the mean kinetic temperature of a record. Each value is weighted by the time
/// around it.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(as = FindingMean)]
pub struct Mean {
    /// The time-weighted mean.
    pub value: f64,
    /// Expanded uncertainty of the instrument, 95 %; `None` if the accuracy is unknown.
    pub expanded_uncertainty: Option<f64>,
    /// The mean kinetic temperature for [`ACTIVATION_ENERGY`], or `None` if the quantity is not a
    /// temperature.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kinetic_temperature: Option<f64>,
    /// The time from which the means are taken, in nanoseconds since the Unix epoch, if that is later than
    /// the start of the period. This happens if a continuous inquiry was started by a version of the host
    /// that did not keep the running sums for the means.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Timestamp>,
}

/// The time that counts against an allowance, in nanoseconds. Each duration is a pair of a lower and an upper
/// bound. The lower bound is the time in which the value exceeded the limit by more than the guard band. The
/// upper bound also includes the time in which the value was within the guard band.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AllowanceUse {
    /// Position in [`RequirementFinding::allowances`], from 0.
    pub allowance: usize,
    /// The duration of the longest excursion.
    pub longest: (TimeSpan, TimeSpan),
    /// The total duration of all excursions.
    pub total: (TimeSpan, TimeSpan),
}

/// The maximum number of gaps, and of excursions, that a finding lists for each subject. The rest are only
/// counted.
pub const MAX_STRETCHES: usize = 100;

/// A lowest or highest value, with its time and uncertainty.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(as = FindingExtreme)]
pub struct Extreme {
    /// The time of the value, in nanoseconds since the Unix epoch.
    pub time: Timestamp,
    /// The value.
    pub value: f64,
    /// Expanded uncertainty, 95 %; `None` if the accuracy is unknown.
    pub expanded_uncertainty: Option<f64>,
}

/// A time interval without usable readings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = FindingGap)]
pub struct Gap {
    /// The start of the gap, in nanoseconds since the Unix epoch.
    pub from: Timestamp,
    /// The end of the gap, in nanoseconds since the Unix epoch.
    pub until: Timestamp,
}

/// A time interval in which the value was beyond the limits.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Excursion {
    /// The start of the excursion, in nanoseconds since the Unix epoch.
    pub from: Timestamp,
    /// The end of the excursion, in nanoseconds since the Unix epoch.
    pub until: Timestamp,
    /// The value farthest beyond the limit.
    pub extreme: f64,
}
