//! The finding: the answer to an inquiry, with its uncertainty and its reasons.
//!
//! Each field that holds sentences has a typed counterpart whose name ends in `_detail` or `_details`. This
//! crate fills in only the typed fields. The `report` crate turns them into sentences. The `code` of a detail
//! is a stable interface.

mod advice;
mod belief;
mod check;
mod derived;
mod estimate;
mod exclusion;
pub mod legacy;
mod point;
mod reason;
mod remark;
mod requirement;
pub mod rise_time;
mod state;
mod statistics;
mod subject_reason;
mod unjudged;

use inquisitor_manifest::spec::InputValue;
use inquisitor_values::{TimeSpan, Timestamp, impl_json};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub use self::advice::*;
pub use self::belief::*;
pub use self::check::*;
pub use self::derived::*;
pub use self::estimate::*;
pub use self::exclusion::*;
pub use self::point::*;
pub use self::reason::*;
pub use self::remark::*;
pub use self::requirement::{
    ACTIVATION_ENERGY, AllowanceUse, Combination, Decision, Excursion, Extreme, Gap, MAX_STRETCHES, Mean,
    PairedBy, Permitted, RecordFinding, RequirementFinding, SubjectFinding,
};
pub use self::state::{Present, State, SubjectState};
pub use self::statistics::*;
pub use self::subject_reason::*;
pub use self::unjudged::*;
use crate::detail::Detail;
use crate::loss::InstrumentLoss;

/// The answer to an inquiry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
// `remote = "Self"` makes serde derive plain functions instead of its traits. `legacy::findings` implements
// the traits by wrapping those functions, so that every deserialized finding has details.
#[serde(remote = "Self")]
pub struct Finding {
    /// The overall result of the inquiry.
    pub verdict: Verdict,
    /// The reasons for the verdict as sentences, most important first. Never empty.
    pub reasons: Vec<String>,
    /// Each item of `reasons` in machine-readable form. Empty in findings from earlier releases.
    #[serde(default, deserialize_with = "crate::detail::or_default", skip_serializing_if = "lacks_reasons")]
    #[schema(value_type = Vec<Detail>)]
    pub reasons_details: Vec<Reason>,
    /// Remarks that need attention regardless of the verdict: losses, overdue calibrations, and instruments
    /// that read the same data.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remarks: Vec<String>,
    /// Each item of `remarks` in machine-readable form. Empty in findings from earlier releases.
    #[serde(default, deserialize_with = "crate::detail::or_default", skip_serializing_if = "lacks_remarks")]
    #[schema(value_type = Vec<Detail>)]
    pub remarks_details: Vec<Remark>,
    /// An estimate for each quantity that could be estimated, in the order in which the quantities first
    /// appear.
    pub estimates: Vec<Estimate>,
    /// Quantities that have readings but no estimate, with the reason.
    pub undetermined: Vec<Undetermined>,
    /// The values of the manifest's inputs, such as the serial number of the unit under test.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>)]
    pub inputs: Vec<InputValue>,
    /// The results at each point of the manifest's sweeps.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub points: Vec<PointFinding>,
    /// The decisions on the `expect` of each step, in the order of the steps.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checks: Vec<CheckFinding>,
    /// The answers to the manifest's requirements, in its order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub requirements: Vec<RequirementFinding>,
    /// Quantities that were calculated from others, in the manifest's order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub derived: Vec<DerivedFinding>,
    /// Instruments of a running inquiry that have been silent for too long.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub silent: Vec<Silence>,
    /// Up to 100 data losses, whether or not they affect the verdict. The list has the first unreadable rows
    /// of each instrument, and the latest losses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>)]
    pub losses: Vec<InstrumentLoss>,
    /// Readings that violated an axiom; at most [`MAX_LISTED_EXCLUSIONS`], in order of instrument, step and position.
    pub exclusions: Vec<Exclusion>,
    /// The number of readings that each axiom excluded, per instrument. The counts are complete even if
    /// `exclusions` is truncated.
    pub exclusion_counts: Vec<ExclusionCount>,
    /// The probabilities of the states over time. `None` if the manifest has no belief, or if its belief is
    /// invalid.
    pub belief: Option<BeliefFinding>,
    /// Results of the statistical tests, in the manifest's order.
    pub tests: Vec<TestResult>,
    /// What each instrument contributed, in the manifest's order.
    pub instruments: Vec<InstrumentSummary>,
    /// Summaries of the readings that are not numbers, such as presence events and texts. Each summary gives
    /// the number of readings and the most frequent values.
    pub observations: Vec<Categorical>,
    /// The version of the rules that computed the finding. Findings of early releases have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rules: Option<u32>,
}

/// Returns whether serialization should skip a list of reasons. That is the case if the list contains only
/// plain sentences, and so has no typed details.
pub fn lacks_reasons(reasons: &[Reason]) -> bool {
    reasons.iter().all(|reason| matches!(reason, Reason::Sentence { .. }))
}

/// Returns whether a list of remarks is left out of serialization, because it is empty or contains a plain
/// sentence. A list mixes plain sentences and typed remarks when a period from an earlier release is
/// recomputed.
pub fn lacks_remarks(remarks: &[Remark]) -> bool {
    remarks.is_empty() || remarks.iter().any(|remark| matches!(remark, Remark::Sentence { .. }))
}

/// The version of this program's evaluation rules. Increase it whenever a change makes the same manifest and
/// files give a different result: a different plan, different rows, or a different number, typed detail or
/// decision in the finding. A change in the wording of a sentence does not count.
pub const RULES: u32 = 10;

/// The oldest version of the rules that gives the same plans, rows, numbers and decisions as [`RULES`].
/// Version 10 passes no reading that was made up, merged or left unread.
pub const SAME_FIGURES_SINCE: u32 = 10;

impl Finding {
    /// Returns the ids of the instruments whose readings were made up.
    pub fn simulated_instruments(&self) -> &[String] {
        for remark in &self.remarks_details {
            if let Remark::Simulated { instruments } = remark {
                return instruments;
            }
        }
        &[]
    }
}

impl_json!(Finding);

impl Finding {
    /// Returns the current state of each subject (such as an instrument) under each requirement. Empty unless
    /// the inquiry is running.
    pub fn states(&self) -> impl Iterator<Item = SubjectState> {
        self.requirements.iter().flat_map(RequirementFinding::states)
    }
}

/// Returns whether the rows of an instrument have timestamps, as far as the requirements' results show.
/// Without timestamps, the time of a loss is meaningless.
pub fn has_times(requirements: &[RequirementFinding], instrument: &str) -> bool {
    let mut records = requirements.iter().flat_map(|asked| &asked.records);
    !records.any(|record| record.subject == instrument && record.max_gap.is_none())
}

/// The maximum number of excluded readings that a finding lists individually. Further exclusions are only
/// counted.
pub const MAX_LISTED_EXCLUSIONS: usize = 1000;

/// The overall result of an inquiry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum Verdict {
    /// Every requirement is met. If the manifest has a belief, its asserted state held too.
    Verified,
    /// The manifest has nothing to verify, so the finding only reports what was measured.
    Measured,
    /// A requirement or the belief is undecided, or there is no result.
    Inconclusive,
    /// A requirement is not met, or the belief decided on a state other than the asserted one.
    Falsified,
}

impl Verdict {
    /// Returns a number that is the higher, the more the verdict needs a person.
    pub fn severity(self) -> u8 {
        match self {
            Self::Measured => 0,
            Self::Verified => 1,
            Self::Inconclusive => 2,
            Self::Falsified => 3,
        }
    }

    /// Returns whether a question was answered with no, or not at all.
    pub fn is_exception(self) -> bool {
        matches!(self, Self::Inconclusive | Self::Falsified)
    }
}

/// Displays the same word as the JSON form, such as `VERIFIED`. The ledger stores this text, so it must not
/// change.
impl std::fmt::Display for Verdict {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.pad(match self {
            Self::Verified => "VERIFIED",
            Self::Measured => "MEASURED",
            Self::Inconclusive => "INCONCLUSIVE",
            Self::Falsified => "FALSIFIED",
        })
    }
}

/// An instrument that has been silent for too long.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Silence {
    /// Id of the instrument.
    pub instrument: String,
    /// The time of the instrument's last reading, in nanoseconds since the Unix epoch. `None` if the
    /// instrument gave no reading.
    pub since: Option<Timestamp>,
}

/// What one instrument contributed to the inquiry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct InstrumentSummary {
    /// Id of the instrument.
    pub instrument: String,
    /// The number of readings that the instrument gave.
    pub readings: usize,
    /// The number of the instrument's readings that were excluded.
    pub excluded: usize,
    /// The instrument's last numeric reading of each quantity. The quantities are in the order of their first
    /// readings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub latest: Vec<LatestReading>,
    /// In a running inquiry, the nanoseconds by which the instrument's clock is ahead of the host's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clock_ahead: Option<TimeSpan>,
}

/// The last reading of a quantity that an instrument gave.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct LatestReading {
    /// Name of the quantity.
    pub quantity: String,
    /// The UCUM code of the unit of `last` and `usable`.
    pub unit: String,
    /// The last reading, even if it was excluded.
    pub last: Spot,
    /// The last reading that was not excluded, or `None` if all readings were excluded.
    pub usable: Option<Spot>,
}

impl LatestReading {
    /// Returns the last value, if it was excluded.
    pub fn excluded(&self) -> Option<f64> {
        if self.usable == Some(self.last) { None } else { Some(self.last.value) }
    }
}

/// A summary of one instrument's non-numeric readings of one quantity.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(as = FindingCategorical)]
pub struct Categorical {
    /// Id of the instrument.
    pub instrument: String,
    /// Name of the quantity.
    pub quantity: String,
    /// The number of non-numeric readings.
    pub readings: usize,
    /// Up to ten of the most frequent values, each as text with its count. The most frequent value comes
    /// first.
    pub values: Vec<(String, usize)>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_verdict_is_displayed_as_it_is_serialized() {
        for verdict in [Verdict::Verified, Verdict::Measured, Verdict::Inconclusive, Verdict::Falsified] {
            assert_eq!(serde_json::to_value(verdict).unwrap(), verdict.to_string());
        }
    }
}
