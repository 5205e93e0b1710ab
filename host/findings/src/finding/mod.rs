//! The finding: the answer to an inquiry, with how sure it is and why.

mod requirement;
mod state;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::loss::InstrumentLoss;

pub use self::requirement::{
    ACTIVATION_ENERGY, Advice, AllowanceUse, Combination, Decision, Excursion, Extreme, Gap, MAX_STRETCHES,
    Mean, Permitted, RecordFinding, RequirementFinding, SubjectFinding,
};
pub use self::state::{Present, State, SubjectState};
use crate::coverage::Uncertainty;
use crate::numeric::{self, Squared};

/// The answer to an inquiry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Finding {
    /// The answer in a word.
    pub verdict: Verdict,
    /// Why, in sentences; the most important first. Never empty.
    pub reasons: Vec<String>,
    /// What needs attention in any case: losses, overdue calibrations, and instruments that read the same data.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remarks: Vec<String>,
    /// One for each quantity that could be estimated, in the order of first appearance.
    pub estimates: Vec<Estimate>,
    /// Quantities that have readings but no estimate, with the reason.
    pub undetermined: Vec<Undetermined>,
    /// The answers to the manifest's requirements, in its order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub requirements: Vec<RequirementFinding>,
    /// Quantities that were calculated from others, in the manifest's order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub derived: Vec<DerivedFinding>,
    /// Instruments of a running inquiry that have been silent for too long.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub silent: Vec<Silence>,
    /// Up to 100 losses of data, whether or not they affect the verdict: the first unreadable rows of each instrument, and the latest losses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub losses: Vec<InstrumentLoss>,
    /// Readings that violated an axiom; at most [`MAX_LISTED_EXCLUSIONS`], in order of instrument, step and position.
    pub exclusions: Vec<Exclusion>,
    /// For each axiom and instrument, how many readings it excluded. Complete even if `exclusions` is cut.
    pub exclusion_counts: Vec<ExclusionCount>,
    /// The probabilities of the states over time; `None` if the manifest has no belief, or none that can be used.
    pub belief: Option<BeliefFinding>,
    /// Results of the statistical tests, in the manifest's order.
    pub tests: Vec<TestResult>,
    /// What each instrument contributed, in the manifest's order.
    pub instruments: Vec<InstrumentSummary>,
    /// Readings that are not numbers, such as presence events and texts: counts and last values.
    pub observations: Vec<Categorical>,
    /// The version of the rules that drew it. Findings of early releases have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rules: Option<u32>,
}

/// The version of the rules of this program. Raise it with every change after which the same manifest and the same files give another
/// plan, other rows or another figure or decision. The wording of a sentence does not count.
pub const RULES: u32 = 4;

impl Finding {
    /// The present state of each requirement and subject. Empty unless the inquiry is running.
    pub fn states(&self) -> impl Iterator<Item = SubjectState> {
        self.requirements.iter().flat_map(RequirementFinding::states)
    }
}

/// Whether the rows of an instrument have times, as far as the requirements tell. Otherwise the time of a loss says nothing.
pub fn has_times(requirements: &[RequirementFinding], instrument: &str) -> bool {
    let mut records = requirements.iter().flat_map(|asked| &asked.records);
    !records.any(|record| record.instrument == instrument && record.max_gap.is_none())
}

/// How many excluded readings a finding lists one by one; the rest are counted.
pub const MAX_LISTED_EXCLUSIONS: usize = 1000;

/// The answer in a word.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum Verdict {
    /// Everything that the inquiry asked was decided in favour.
    Verified,
    /// Nothing was asked. The finding says what was measured.
    Measured,
    /// Something that was asked is undecided, or there is no result.
    Inconclusive,
    /// Something that was asked was decided against.
    Falsified,
}

impl Verdict {
    /// The words with which reports, pages and the terminal lead. To a pharmacist, "falsified" means counterfeit.
    pub fn in_words(self) -> &'static str {
        match self {
            Self::Verified => "Within limits",
            Self::Measured => "Measured",
            Self::Inconclusive => "Cannot be decided",
            Self::Falsified => "Out of limits",
        }
    }
}

/// The same word as in JSON, such as `VERIFIED`. The ledger stores it, so it must not change.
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

/// The estimate of one quantity: its mean over the record. If a requirement speaks of the quantity, the estimate covers the
/// requirement's period, and changes over time add nothing to its uncertainty.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Estimate {
    /// Name of the quantity.
    pub quantity: String,
    /// UCUM code of every figure here.
    pub unit: String,
    /// The mean over the record, or over repeated readings.
    pub value: f64,
    /// Why no interval can be stated; then the uncertainties are `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub no_interval: Option<String>,
    /// Standard uncertainty (k = 1).
    pub standard_uncertainty: Option<f64>,
    /// Effective degrees of freedom; `None` if they are infinite, or if there is no uncertainty.
    #[serde(default)]
    pub degrees_of_freedom: Option<f64>,
    /// Coverage factor of the expanded uncertainty, for a level of confidence of 95 %.
    pub coverage_factor: Option<f64>,
    /// `coverage_factor · standard_uncertainty`.
    pub expanded_uncertainty: Option<f64>,
    /// Lower and upper end of the method's own interval. Only Marzullo and Brooks–Iyengar give one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub interval: Option<(f64, f64)>,
    /// Name of the method.
    pub method: String,
    /// Readings that were used.
    pub readings: usize,
    /// The latest value.
    #[serde(default)]
    pub latest: Spot,
    /// The least value; the first of equal ones.
    #[serde(default)]
    pub least: Spot,
    /// The greatest value; the first of equal ones.
    #[serde(default)]
    pub greatest: Spot,
    /// Whether every instrument with a weight above zero states an accuracy. If not, the uncertainty covers scatter
    /// only.
    #[serde(default)]
    pub accuracy_is_known: bool,
    /// What each instrument contributed, in the manifest's order.
    pub contributions: Vec<Contribution>,
    /// How well the instruments agree; `None` if only one contributed.
    pub heterogeneity: Option<Heterogeneity>,
    /// What the uncertainty is made of, the largest part first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub budget: Vec<BudgetLine>,
    /// The estimate over time, at most [`MAX_COURSE`](crate::estimate::MAX_COURSE) moments; empty if the readings show
    /// no course.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub course: Vec<Moment>,
    /// Set if a continuous inquiry has forgotten older readings: the figures here begin at this time, in nanoseconds since the
    /// Unix epoch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<i64>,
}

/// A value at a moment.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize, JsonSchema)]
pub struct Spot {
    /// Nanoseconds since the Unix epoch.
    pub time: i64,
    /// The value.
    pub value: f64,
}

/// One line of an uncertainty budget.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct BudgetLine {
    /// What causes the uncertainty.
    pub source: String,
    /// How it was evaluated.
    pub evaluation: Source,
    /// Its part of the result's standard uncertainty, in the result's unit.
    pub standard_uncertainty: f64,
    /// Degrees of freedom; `None` if they are infinite.
    pub degrees_of_freedom: Option<f64>,
    /// Its share of the result's variance. The shares sum to 1. A line with a negative share is subtracted from the variance.
    pub share: f64,
}

/// How a component of uncertainty was evaluated (GUM 2.3.2, 2.3.3).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Source {
    /// Type A: by the statistics of readings.
    #[serde(rename = "A")]
    Readings,
    /// Type B: by other means, such as a certificate or a data sheet.
    #[serde(rename = "B")]
    Other,
}

impl BudgetLine {
    pub(crate) fn new(source: String, evaluation: Source, part: Uncertainty) -> Self {
        Self {
            source,
            evaluation,
            standard_uncertainty: part.standard,
            degrees_of_freedom: Some(part.degrees_of_freedom).filter(|dof| dof.is_finite()),
            share: 0.0,
        }
    }

    /// The lines above zero with their shares, the largest first.
    pub(crate) fn with_shares(mut lines: Vec<Self>) -> Vec<Self> {
        lines.retain(|line| line.standard_uncertainty > 0.0);
        let largest = lines.iter().map(|line| line.standard_uncertainty).fold(0.0, f64::max);
        let square = |line: &Self| (line.standard_uncertainty / largest).squared();
        let total = numeric::sum(lines.iter().map(square));
        for line in &mut lines {
            line.share = square(line) / total;
        }
        lines.sort_by(|a, b| b.share.total_cmp(&a.share));
        lines
    }

    /// As [`Self::with_shares`], with one more line, named `rest`, if the lines do not combine to `total`.
    pub(crate) fn combining_to(total: f64, mut lines: Vec<Self>, rest: &str) -> Vec<Self> {
        lines.retain(|line| line.standard_uncertainty > 0.0);
        if total == 0.0 || !total.is_finite() {
            return Vec::new();
        }
        lines.iter_mut().for_each(|line| line.share = (line.standard_uncertainty / total).squared());
        let share = 1.0 - numeric::sum(lines.iter().map(|line| line.share));
        if share.abs() > 1e-6 {
            let source = if share < 0.0 { format!("{rest} (subtracted)") } else { rest.to_owned() };
            let part = Uncertainty::known(total * share.abs().sqrt());
            lines.push(Self { share, ..Self::new(source, Source::Other, part) });
        }
        lines.sort_by(|a, b| b.share.total_cmp(&a.share));
        lines
    }
}

/// The estimate at one moment.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Moment {
    /// Nanoseconds since the Unix epoch.
    pub time: i64,
    /// The estimate.
    pub value: f64,
    /// Standard uncertainty.
    pub standard_uncertainty: f64,
    /// Its degrees of freedom; `None` if they are infinite.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub degrees_of_freedom: Option<f64>,
    /// Number of instruments that contributed.
    pub instruments: usize,
}

impl Moment {
    pub(crate) fn uncertainty(&self) -> Uncertainty {
        Uncertainty {
            standard: self.standard_uncertainty,
            degrees_of_freedom: self.degrees_of_freedom.unwrap_or(f64::INFINITY),
        }
    }
}

/// What one instrument contributed to an estimate.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Contribution {
    /// Id of the instrument.
    pub instrument: String,
    /// The instrument's own value.
    pub value: f64,
    /// Its standard uncertainty; `None` if it is unknown.
    pub standard_uncertainty: Option<f64>,
    /// Its expanded uncertainty, 95 %.
    #[serde(default)]
    pub expanded_uncertainty: Option<f64>,
    /// Whether it states an accuracy. If not, its uncertainty covers scatter only.
    #[serde(default)]
    pub states_accuracy: bool,
    /// Its share of the estimate; the shares sum to 1. Zero if the instrument was set aside.
    pub weight: f64,
    /// Its readings that were used.
    pub readings: usize,
    /// Its value minus the estimate: its degree of equivalence.
    #[serde(default)]
    pub difference: f64,
    /// Expanded uncertainty of `difference`, 95 %; `None` if there is nothing to compare with.
    #[serde(default)]
    pub difference_uncertainty: Option<f64>,
    /// E_n: the magnitude of `difference` divided by `difference_uncertainty`. At most 1 if the instrument agrees.
    #[serde(default)]
    pub score: Option<f64>,
    /// Whether it agrees with the estimate.
    pub agrees: bool,
}

/// How well instruments agree.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Heterogeneity {
    /// Cochran's Q.
    pub q: f64,
    /// Degrees of freedom.
    pub degrees_of_freedom: usize,
    /// Probability of a Q as large or larger if the instruments agree.
    pub p_value: f64,
    /// Share of the variation that is between instruments, 0 to 1.
    pub i_squared: f64,
    /// Variance between instruments.
    pub tau_squared: f64,
    /// How `tau_squared` was estimated, and whether the weights use it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tau_squared_by: Option<String>,
    /// Birge ratio, √(Q / ν).
    pub birge_ratio: f64,
}

/// A quantity that was calculated from others.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct DerivedFinding {
    /// Its name.
    pub quantity: String,
    /// UCUM code of every figure here.
    pub unit: String,
    /// The formula.
    pub expression: String,
    /// Why there is no result; then `result` is `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
    /// The result.
    pub result: Option<DerivedResult>,
}

/// A derived quantity in figures.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct DerivedResult {
    /// The value.
    pub value: f64,
    /// Standard uncertainty (k = 1): by the law of propagation if Monte Carlo agrees with it, else by Monte Carlo.
    pub standard_uncertainty: f64,
    /// Effective degrees of freedom; `None` if they are infinite.
    pub degrees_of_freedom: Option<f64>,
    /// Coverage factor for 95 %.
    pub coverage_factor: f64,
    /// Expanded uncertainty.
    pub expanded_uncertainty: f64,
    /// The result by Monte Carlo.
    pub monte_carlo: MonteCarlo,
    /// What the uncertainty is made of, the largest part first.
    pub budget: Vec<BudgetLine>,
    /// Remarks on how units were treated, and on the time that the result covers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

/// Propagation of distributions (JCGM 101:2008).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct MonteCarlo {
    /// Trials made.
    pub trials: usize,
    /// Mean of the results.
    pub value: f64,
    /// Their median.
    #[serde(default)]
    pub median: f64,
    /// Their standard deviation.
    pub standard_uncertainty: f64,
    /// The interval of the middle 95 % of the results.
    pub interval: (f64, f64),
    /// Whether the formula is linear enough for the law of propagation, to two digits of the uncertainty (JCGM 101, 8).
    pub agrees: bool,
}

/// An instrument that has been silent for too long.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Silence {
    /// Id of the instrument.
    pub instrument: String,
    /// Time of its last reading, nanoseconds since the Unix epoch; `None` if it gave none.
    pub since: Option<i64>,
}

/// A quantity without an estimate.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Undetermined {
    /// Name of the quantity.
    pub quantity: String,
    /// Why there is no estimate.
    pub reason: String,
}

/// A reading that an axiom excluded.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Exclusion {
    /// Id of the instrument.
    pub instrument: String,
    /// Name of the step.
    pub step: String,
    /// Position of the reading in the step's observation: readings first, then the rows of each series.
    pub index: usize,
    /// Name of the quantity.
    pub quantity: String,
    /// The reading's value, in `unit`; `None` if it is not a number.
    pub value: Option<f64>,
    /// UCUM code of the reading's unit.
    pub unit: String,
    /// Nanoseconds since the Unix epoch.
    pub time: i64,
    /// Position of the axiom in the manifest, from 0; `None` for a rule of the host, such as `minimum_confidence`.
    pub axiom: Option<usize>,
    /// The rule in words, such as `temperature within [-273.15, 100] °C`.
    pub rule: String,
    /// How far beyond the rule the reading lies, in the axiom's unit; `None` if the rule has no distance.
    pub margin: Option<f64>,
}

/// How many readings of an instrument an axiom excluded.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ExclusionCount {
    /// Id of the instrument.
    pub instrument: String,
    /// Position of the axiom in the manifest, from 0; `None` for a rule of the host.
    pub axiom: Option<usize>,
    /// The rule in words.
    pub rule: String,
    /// Readings excluded.
    pub readings: usize,
}

/// The probabilities of the states over time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct BeliefFinding {
    /// The decided state; `None` if no state is decided.
    pub decision: Option<String>,
    /// The state that the inquiry asserts.
    pub asserted: String,
    /// Probability that the asserted state held at every moment of the record.
    pub held_throughout: f64,
    /// Probability of each state at the last moment, in the manifest's order.
    pub final_probabilities: Vec<(String, f64)>,
    /// Stretches of time in which a state other than the asserted one is decided.
    pub departures: Vec<Departure>,
    /// Moments that were used.
    pub moments: usize,
    /// Nanoseconds without usable readings. If there are any, the asserted state cannot be decided.
    #[serde(default)]
    pub unassessed: u64,
}

/// A stretch of time in another state than the asserted one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Departure {
    /// The state.
    pub state: String,
    /// First moment, nanoseconds since the Unix epoch.
    pub from: i64,
    /// Last moment.
    pub until: i64,
    /// Largest probability of the state in the stretch.
    pub probability: f64,
    /// The most extreme estimate in the stretch.
    pub extreme: f64,
}

/// Result of a statistical test.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct TestResult {
    /// Name of the test, as in the manifest.
    pub test: String,
    /// Name of the quantity.
    pub quantity: String,
    /// The groups compared.
    pub groups: Vec<String>,
    /// Figures by their usual names (`f`, `p_value`, `df_between`, …), in the order in which they are usually given.
    pub figures: Vec<(String, f64)>,
    /// Why the test could not be run; then `figures` is empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
    /// The result in a sentence.
    pub conclusion: String,
}

/// What one instrument contributed to the inquiry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct InstrumentSummary {
    /// Id of the instrument.
    pub instrument: String,
    /// Readings it gave.
    pub readings: usize,
    /// Readings excluded.
    pub excluded: usize,
    /// The last number that it gave of each quantity, in the order of their first readings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub latest: Vec<LatestReading>,
    /// In a running inquiry, the nanoseconds by which the instrument's clock is ahead of the host's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clock_ahead: Option<u64>,
}

/// The last reading of a quantity that an instrument gave.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LatestReading {
    /// Name of the quantity.
    pub quantity: String,
    /// UCUM code of both values.
    pub unit: String,
    /// The last reading, even if it was excluded.
    pub last: Spot,
    /// The last reading that was not excluded; `None` if all were.
    pub usable: Option<Spot>,
}

/// Readings that are not numbers.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Categorical {
    /// Id of the instrument.
    pub instrument: String,
    /// Name of the quantity.
    pub quantity: String,
    /// How many readings.
    pub readings: usize,
    /// The most frequent values as text with their counts, at most ten, the most frequent first.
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
