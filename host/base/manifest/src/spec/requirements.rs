//! Requirements on quantities, and derived quantities, which are calculated from other quantities.

use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::MAX_INSTRUMENTS;
use super::monitoring::AlarmRule;
use super::targets::Targets;
use crate::declare::{
    Declared, TextRule, ValueKind, amount, converted, date, declared, duration, duration_at_least, list,
    list_of, not_negative, number_above,
};

/// The maximum number of requirements. The forms give each sensor a requirement of its own.
pub(super) const MAX_REQUIREMENTS: usize = super::MAX_INSTRUMENTS;
/// The maximum number of derived quantities.
pub(super) const MAX_DERIVED: usize = 64;
/// The maximum number of allowances of one requirement.
const MAX_ALLOWANCES: usize = 64;

/// The limits that a quantity must stay within over a period.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
#[object(one_of(min, max, within, max_mkt))]
pub struct Requirement {
    /// An id that is unique in the manifest. The default is the name of the quantity.
    ///
    /// `defaults.rs` fills in the default.
    #[field(value = TextRule::Name, default)]
    pub id: String,
    /// A list, or the path of a CSV file. The entry stands for one requirement for each row, which applies to the
    /// instrument with the row's `id`.
    #[field(default)]
    #[serde(skip)]
    pub targets: Targets,
    /// The quantity that the requirement applies to.
    #[field(value = TextRule::Name)]
    pub quantity: String,
    /// The unit of the limits, as a UCUM code. The default is the unit of the readings.
    #[field(value = TextRule::Unit)]
    pub unit: Option<String>,
    /// Smallest value that conforms.
    #[field(value = number_or_input())]
    pub min: Option<f64>,
    /// Largest value that conforms.
    #[field(value = number_or_input())]
    pub max: Option<f64>,
    /// Limits that depend on the point of a sweep.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub within: Option<Within>,
    /// The upper limit for the mean kinetic temperature of the whole period.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_mkt: Option<f64>,
    /// Inner limits, beyond which the present state of a continuous inquiry is `warning`.
    ///
    /// No verdict depends on these limits, so cluster members that run an older release may ignore them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<WarningLimits>,
    /// When the requirement's alarms open and close.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alarm: Option<AlarmRule>,
    /// Use `each_instrument` if the instruments are in different places, or `consensus` if they measure the
    /// same thing.
    ///
    /// `None` only if a single instrument measures the quantity.
    pub of: Option<Subject>,
    /// The ids of the instruments to check. The default is all instruments that measure the quantity.
    #[field(value = list_of(TextRule::Name, 0..=MAX_INSTRUMENTS), default)]
    pub instruments: Vec<String>,
    /// The start of the period. The default is the time of the first reading.
    #[field(value = date())]
    pub from: Option<Timestamp>,
    /// The end of the period. The default is the time of the last reading, or now.
    #[field(value = date())]
    pub until: Option<Timestamp>,
    /// Whether `from` or `until` was written with an offset from UTC, so that the times of files need a zone. The
    /// compiler sets this field.
    #[field(skip)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_offset: bool,
    /// How the period is chosen if `from` or `until` is missing. `whole` spans the readings of all
    /// instruments, and `recorded` judges each instrument from its own first reading to its own last.
    #[field(default)]
    #[serde(default, skip_serializing_if = "Extent::is_whole")]
    pub period: Extent,
    /// The longest time between two readings that does not count as a gap. The default is three times each
    /// instrument's usual interval.
    #[field(value = duration())]
    pub max_gap: Option<TimeSpan>,
    /// The longest loss of data that is tolerated. By default, any loss prevents VERIFIED.
    #[field(value = duration())]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_loss: Option<TimeSpan>,
    /// Excursions that are permitted.
    #[field(value = list(0..=MAX_ALLOWANCES), default)]
    pub allow: Vec<Allowance>,
    /// How measurement uncertainty enters the decision.
    #[field(value = converted(Decision::into_rule), default = DecisionRule::GuardBand { risk: DEFAULT_RISK })]
    pub decision: DecisionRule,
}

/// A placeholder reads as no value. The compiler puts the value of its input there.
fn number_or_input() -> impl ValueKind<Value = f64> {
    amount(declared()).and_then(|amount| amount.number())
}

impl Requirement {
    /// Returns a requirement without limits, which takes readings as exact.
    pub fn without_limits(quantity: &str) -> Self {
        Self {
            targets: Targets,
            id: quantity.to_owned(),
            quantity: quantity.to_owned(),
            unit: None,
            min: None,
            max: None,
            within: None,
            max_mkt: None,
            warning: None,
            alarm: None,
            of: None,
            instruments: Vec::new(),
            from: None,
            until: None,
            has_offset: false,
            period: Extent::Whole,
            max_gap: None,
            max_loss: None,
            allow: Vec::new(),
            decision: DecisionRule::SimpleAcceptance,
        }
    }

    /// Returns how far an instrument may be from the others without an alarm, if the manifest says so.
    pub fn agree_within(&self) -> Option<f64> {
        self.alarm?.agree_within
    }
}

/// Limits that depend on the point of a sweep: `around` ± (`percent` % of `of` + `plus`).
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, Declared)]
#[object(one_of(percent, plus))]
pub struct Within {
    /// The part of the tolerance that grows with a variable, in percent.
    #[field(value = not_negative())]
    pub percent: Option<f64>,
    /// The variable that `percent` refers to. The default is `around`.
    #[field(value = TextRule::Name)]
    pub of: Option<String>,
    /// The fixed part of the tolerance, in the requirement's unit.
    #[field(value = not_negative())]
    pub plus: Option<f64>,
    /// The variable whose value is the middle of the limits. By default, the middle is 0.
    #[field(value = TextRule::Name)]
    pub around: Option<String>,
}

impl Within {
    /// Returns the name of the variable that `percent` refers to.
    pub fn basis(&self) -> Option<&String> {
        self.of.as_ref().or(self.around.as_ref())
    }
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

/// How the period is chosen for a requirement that lacks `from` or `until`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, Declared)]
#[words(what = "period")]
#[serde(rename_all = "snake_case")]
pub enum Extent {
    /// From the first reading of any instrument to the last. Every instrument must cover all of it.
    #[default]
    Whole,
    /// From each instrument's own first reading to its own last. For a consensus, the time during which all
    /// instruments were recording.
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
    /// Each instrument separately, for instruments that are in different places.
    EachInstrument,
    /// The consensus of the instruments, for instruments that measure the same thing.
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
    /// A time limit that is read both as `per_excursion` and as `in_total`. It decides only if both give the
    /// same result.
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
    /// An upper limit for the mean kinetic temperature.
    #[field(name = "mean_kinetic_temperature")]
    pub kinetic: Option<KineticBound>,
}

/// An upper limit for the mean kinetic temperature over a moving window.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, Declared)]
pub struct KineticBound {
    /// Largest mean kinetic temperature.
    ///
    /// In the requirement's unit.
    pub max: f64,
    /// The length of the moving window. The minimum is 1 h.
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
        /// The highest acceptable probability of a wrong decision. It is above 0 and at most 0.5.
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
    /// The decision rule. The default is `guard_band`.
    #[field(default = DecisionRuleName::GuardBand)]
    rule: DecisionRuleName,
    /// The highest acceptable probability of a wrong decision under `guard_band`. The default is 0.05.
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
    pub(super) fn into_rule(self) -> DecisionRule {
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
    /// The name of the derived quantity.
    #[field(value = TextRule::Name)]
    pub quantity: String,
    /// UCUM code of the result.
    #[field(value = TextRule::Unit)]
    pub unit: String,
    /// A formula that uses the names of other quantities, such as `mass / volume`.
    #[field(value = TextRule::Expression)]
    pub expression: String,
}

impl Derived {
    /// Returns the words of the formula. Each name and each function is among them.
    pub(crate) fn words(&self) -> impl Iterator<Item = &str> {
        self.expression.split(|letter: char| !letter.is_alphanumeric() && letter != '_')
    }
}
