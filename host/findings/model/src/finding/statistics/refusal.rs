//! Why a statistical test was not run.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use thiserror::Error;

use super::conclusion::Regressor;

/// Why a statistical test was not run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum TestRefusal {
    /// A parameter is unknown or has a wrong value.
    InvalidParameter {
        /// What is wrong.
        error: TestParameterError,
    },
    /// The quantity that the test names has no usable numeric readings.
    NoNumbers {
        /// Name of the quantity.
        quantity: String,
        /// The quantities that have usable numeric readings.
        available: Vec<String>,
    },
    /// The test names no quantity, and no quantity is an obvious default.
    QuantityNeeded {
        /// The quantities that have usable numbers.
        available: Vec<String>,
    },
    /// An instrument has no usable reading of a quantity.
    NoReadings {
        /// Id of the instrument.
        instrument: String,
        /// Name of the quantity.
        quantity: String,
    },
    /// No group has readings.
    NoGroups,
    /// There are more groups than a test can compare.
    TooManyGroups {
        /// The number of groups with readings.
        groups: usize,
        /// The maximum number of groups.
        limit: usize,
    },
    /// A standard error needs at least two values.
    TooFewValues {
        /// The set of values that is too small.
        of: TestedValues,
        /// The number of values in the set.
        values: usize,
    },
    /// The values are autocorrelated over so long a time that too few of them are independent.
    Autocorrelated {
        /// The set of values that is autocorrelated.
        of: TestedValues,
    },
    /// The two groups have different numbers of readings. They cannot be paired, because readings without
    /// times are paired by position.
    UnequalCounts {
        /// The number of readings in the first group.
        first: usize,
        /// The number of readings in the second group.
        second: usize,
    },
    /// Nothing tells which readings belong together.
    NotPaired,
    /// The instruments of a test of equivalence agree where they were read, but a reading is missing.
    IncompleteComparison,
    /// The readings leave no degrees of freedom.
    NoDegreesOfFreedom,
    /// A number in the test's result is infinite or NaN.
    NotFinite,
    /// A t-test has the wrong number of groups. A paired test needs two groups, and any other t-test needs
    /// one or two.
    WrongGroupsForTTest {
        /// The number of groups with readings.
        groups: usize,
    },
    /// A t-test of one group lacks the parameter `mu`.
    MuNeeded,
    /// The parameter `equal_variance` was given, but does not apply to a paired t-test.
    EqualVarianceOfPairs,
    /// The parameter `equal_variance` was given, but does not apply to a t-test of one group.
    EqualVarianceOfOneGroup,
    /// The values of a t-test are all equal.
    NoScatter,
    /// An analysis of variance needs at least two groups.
    TooFewGroupsForAnova {
        /// The number of groups with readings.
        groups: usize,
    },
    /// A group has no readings.
    EmptyGroup {
        /// Name of the group.
        group: String,
    },
    /// No group of an analysis of variance has more than one reading.
    NoRepeatedReadings,
    /// Within each group, all readings are equal.
    NoScatterWithinGroups,
    /// A correlation without the parameter `with` needs two groups.
    WrongGroupsForCorrelation {
        /// The number of groups with readings.
        groups: usize,
    },
    /// The two groups of a correlation have no times, and differ in length.
    UnequalGroupsForCorrelation {
        /// The number of readings in the first group.
        first: usize,
        /// The number of readings in the second group.
        second: usize,
    },
    /// A correlation with the parameter `with` needs exactly one group.
    WithNeedsOneGroup,
    /// A correlation needs at least three pairs.
    TooFewPairs {
        /// The number of pairs.
        pairs: usize,
    },
    /// One of the two variables of a correlation is constant.
    ConstantSide,
    /// A regression needs exactly one group.
    WrongGroupsForRegression {
        /// The number of groups with readings.
        groups: usize,
    },
    /// The parameters of a regression name more than one independent variable (x).
    SeveralRegressors,
    /// The parameter `x` is neither `time` nor `position`.
    UnknownRegressor {
        /// Its value.
        x: String,
    },
    /// The parameter `x_instrument` names no instrument.
    UnknownInstrument {
        /// Its value.
        instrument: String,
    },
    /// A reading has no number in the attribute that `x_attribute` names.
    MissingAttribute {
        /// The step that gave the reading.
        step: String,
        /// Name of the attribute.
        attribute: String,
    },
    /// A regression needs at least three points.
    TooFewPoints {
        /// The number of points.
        points: usize,
    },
    /// The independent variable (x) of a regression has the same value at all points.
    ConstantRegressor {
        /// The variable that is used as x.
        x: Regressor,
    },
    /// A test of equivalence needs an estimate of the quantity.
    NoEstimate {
        /// Name of the quantity.
        quantity: String,
    },
    /// A test of equivalence needs at least two instruments.
    SingleInstrument,
    /// The instrument that `reference` names has no usable reading.
    ReferenceWithoutReadings {
        /// Id of the instrument.
        instrument: String,
    },
    /// An instrument in a test of equivalence states no accuracy.
    NoAccuracy {
        /// Id of the instrument.
        instrument: String,
    },
    /// A test of equivalence cannot determine the uncertainty of an instrument's difference from the
    /// reference or the consensus.
    NoUncertainty {
        /// Id of the instrument.
        instrument: String,
    },
}

impl From<TestParameterError> for TestRefusal {
    fn from(error: TestParameterError) -> Self {
        Self::InvalidParameter { error }
    }
}

/// Identifies the set of values from which a test estimates the scatter.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum TestedValues {
    /// The readings of a group.
    Group {
        /// Name of the group.
        group: String,
    },
    /// The differences between paired readings.
    Pairs,
    /// The residuals of a regression: the distances of the points from the fitted line.
    Residuals,
}

/// What is wrong with a parameter of a statistical test.
#[derive(Debug, Clone, PartialEq, Error, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum TestParameterError {
    /// The test has no such parameter.
    #[error("{test} has no parameter `{name}`; it knows {}", .known.join(", "))]
    Unknown {
        /// Name of the test.
        test: String,
        /// Name of the parameter.
        name: String,
        /// The parameters that the test has.
        known: Vec<String>,
    },
    /// The parameter must be a string.
    #[error("`{name}` must be a text, not {value}")]
    NotText {
        /// Name of the parameter.
        name: String,
        /// Its value.
        value: Value,
    },
    /// The parameter must be a number.
    #[error("`{name}` must be a number, not {value}")]
    NotNumber {
        /// Name of the parameter.
        name: String,
        /// Its value.
        value: Value,
    },
    /// The parameter must be true or false.
    #[error("`{name}` must be true or false, not {value}")]
    NotBoolean {
        /// Name of the parameter.
        name: String,
        /// Its value.
        value: Value,
    },
    /// The significance level does not lie between 0 and 1.
    #[error("`alpha` must lie between 0 and 1, and is {alpha}")]
    AlphaOutOfRange {
        /// Its value.
        alpha: f64,
    },
}
