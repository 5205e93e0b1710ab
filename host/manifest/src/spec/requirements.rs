//! Requirements on quantities, and derived quantities, which are calculated from other quantities.

use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::MAX_INSTRUMENTS;
use super::monitoring::AlarmRule;
use crate::declare::{
    Declared, TextRule, converted, date, duration, duration_at_least, list, list_of, number_above,
};

/// The maximum number of requirements, and also of derived quantities. For each requirement, a continuous
/// inquiry keeps a summary that covers its entire run.
pub(super) const MAX_REQUIREMENTS: usize = 64;

/// What must hold of a quantity over a period.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
#[object(one_of(min, max, max_mkt))]
pub struct Requirement {
    /// Unique in the manifest; by default the name of the quantity.
    ///
    /// `defaults.rs` fills in the default.
    #[field(value = TextRule::Name, default)]
    pub id: String,
    /// The quantity it speaks of.
    #[field(value = TextRule::Name)]
    pub quantity: String,
    /// UCUM code; the reading's own where none is given.
    #[field(value = TextRule::Unit)]
    pub unit: Option<String>,
    /// Smallest value that conforms.
    pub min: Option<f64>,
    /// Largest value that conforms.
    pub max: Option<f64>,
    /// Largest mean kinetic temperature of the whole period that conforms.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_mkt: Option<f64>,
    /// Inner limits for the present state of a continuous inquiry.
    ///
    /// No verdict depends on them, so older members may ignore them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<WarningLimits>,
    /// When its alarms open and close.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alarm: Option<AlarmRule>,
    /// `each_instrument`: they stand at different places. `consensus`: they measure the same.
    ///
    /// `None` only if a single instrument measures the quantity.
    pub of: Option<Subject>,
    /// Ids of the instruments; all that measure the quantity.
    #[field(value = list_of(TextRule::Name, 0..=MAX_INSTRUMENTS), default)]
    pub instruments: Vec<String>,
    /// Beginning of the period; the first reading.
    #[field(value = date())]
    pub from: Option<Timestamp>,
    /// End of the period; the last reading, or now.
    #[field(value = date())]
    pub until: Option<Timestamp>,
    /// The period where `from` or `until` is missing. `whole`: from the first reading of any instrument to the last.
    /// `recorded`: each instrument is judged over its own record.
    #[field(default)]
    #[serde(default, skip_serializing_if = "Extent::is_whole")]
    pub period: Extent,
    /// Longest time between two readings that counts as seen; three times each instrument's usual interval.
    #[field(value = duration())]
    pub max_gap: Option<TimeSpan>,
    /// The longest loss of data that is tolerated. By default, any loss prevents VERIFIED.
    #[field(value = duration())]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_loss: Option<TimeSpan>,
    /// Excursions that are permitted.
    #[field(value = list(0..=MAX_REQUIREMENTS), default)]
    pub allow: Vec<Allowance>,
    /// How measurement uncertainty enters the decision.
    #[field(value = converted(Decision::into_rule), default = DecisionRule::GuardBand { risk: DEFAULT_RISK })]
    pub decision: DecisionRule,
}

/// Inner limits, beyond which the present state is a warning.
///
/// They are in the requirement's unit.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize, Declared)]
#[object(name = "warning", one_of(min, max))]
pub struct WarningLimits {
    /// Smallest value without a warning.
    pub min: Option<f64>,
    /// Largest value without a warning.
    pub max: Option<f64>,
}

/// The period of a requirement that states no `from` or `until`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, Declared)]
#[words(what = "period")]
#[serde(rename_all = "snake_case")]
pub enum Extent {
    /// From the first reading of any instrument to the last. Every instrument must cover all of it.
    #[default]
    Whole,
    /// Each instrument's own record. For a consensus, the time that all records have in common.
    Recorded,
}

impl Extent {
    /// Whether this is `Whole`, which is the default.
    pub fn is_whole(&self) -> bool {
        *self == Self::Whole
    }
}

/// What a requirement applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Declared)]
#[words(what = "subject of a requirement")]
#[serde(rename_all = "snake_case")]
pub enum Subject {
    /// Every single instrument: they stand at different places.
    EachInstrument,
    /// The consensus of the instruments: they measure the same.
    Consensus,
}

/// An excursion that is permitted.
///
/// Without `up_to` and `down_to`, it may reach any value beyond either limit.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, Declared)]
#[object(one_of(up_to, down_to, per_excursion, in_total))]
pub struct Allowance {
    /// Largest value during the excursion.
    pub up_to: Option<f64>,
    /// Smallest value during the excursion.
    pub down_to: Option<f64>,
    /// A duration that decides only if `per_excursion` and `in_total` would give the same answer.
    #[field(name = "for", value = duration(), after = in_total)]
    pub longest: Option<TimeSpan>,
    /// Longest duration of each excursion, such as an alarm delay or a defrost.
    #[field(value = duration())]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_excursion: Option<TimeSpan>,
    /// Longest duration of all excursions together, such as a stability budget.
    #[field(value = duration())]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_total: Option<TimeSpan>,
    /// Bound of the mean kinetic temperature.
    #[field(name = "mean_kinetic_temperature")]
    pub kinetic: Option<KineticBound>,
}

/// A bound of the mean kinetic temperature.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, Declared)]
pub struct KineticBound {
    /// Largest mean kinetic temperature.
    ///
    /// In the requirement's unit.
    pub max: f64,
    /// Over every period of this length; at least 1 h.
    #[field(value = duration_at_least(MIN_KINETIC_WINDOW))]
    pub window: TimeSpan,
}

/// The shortest window for a mean kinetic temperature. That temperature is computed from means over five
/// minutes, and a shorter window would contain too few of them.
const MIN_KINETIC_WINDOW: TimeSpan = TimeSpan::HOUR;

/// The rule for taking measurement uncertainty into account in a decision (JCGM 106:2012).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(tag = "rule", rename_all = "snake_case")]
pub enum DecisionRule {
    /// A requirement is declared met or violated only if the probability that this decision is wrong is at
    /// most `risk`.
    GuardBand {
        /// The highest acceptable probability of a wrong decision. It is above 0 and below 0.5.
        risk: f64,
    },
    /// Readings are taken as exact.
    SimpleAcceptance,
}

/// The default for the highest acceptable probability of a wrong decision on a requirement.
pub const DEFAULT_RISK: f64 = 0.05;

/// How measurement uncertainty enters the decision (JCGM 106).
#[derive(Declared)]
pub(crate) struct Decision {
    /// The rule; guard_band.
    #[field(default = DecisionRuleName::GuardBand)]
    rule: DecisionRuleName,
    /// Largest probability of a false statement, for the guard band; 0.05.
    #[field(value = number_above(0.0, 0.5), default = DEFAULT_RISK)]
    risk: f64,
}

#[derive(PartialEq, Declared)]
#[words(what = "decision rule")]
pub(crate) enum DecisionRuleName {
    GuardBand,
    SimpleAcceptance,
}

impl Decision {
    fn into_rule(self) -> DecisionRule {
        let Self { rule, risk } = self;
        match rule {
            DecisionRuleName::GuardBand => DecisionRule::GuardBand { risk },
            DecisionRuleName::SimpleAcceptance => DecisionRule::SimpleAcceptance,
        }
    }
}

/// A quantity that is calculated from others.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Declared)]
pub struct Derived {
    /// Its name.
    #[field(value = TextRule::Name)]
    pub quantity: String,
    /// UCUM code of the result.
    #[field(value = TextRule::Unit)]
    pub unit: String,
    /// Formula over the names of other quantities, as `mass / volume`.
    #[field(value = TextRule::Expression)]
    pub expression: String,
}
