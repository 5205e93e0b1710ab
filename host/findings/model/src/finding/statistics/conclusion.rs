//! The conclusion of a statistical test.

use serde::{Deserialize, Serialize};

/// The conclusion of a statistical test.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum TestConclusion {
    /// The test was not run. Its `refused_detail` says why.
    NotRun,
    /// There is only one group, so there is no other mean to compare its mean with.
    Mean {
        /// Name of the group.
        group: String,
        /// Its mean.
        mean: f64,
    },
    /// The largest difference between the means of two groups.
    LargestDifference {
        /// Whether the confidence interval of the difference lies above zero.
        significant: bool,
        /// The group with the highest mean.
        highest: String,
        /// The group with the lowest mean.
        lowest: String,
        /// The difference of these means.
        difference: f64,
        /// The lower end of the confidence interval of the difference.
        lower: f64,
        /// The upper end of the confidence interval of the difference.
        upper: f64,
        /// The significance level, over all pairs of groups.
        alpha: f64,
    },
    /// The result of a t-test.
    TTest {
        /// Whether the mean is shown to differ from `mu`.
        significant: bool,
        /// Which mean was tested.
        of: TestedMean,
        /// The value that the mean was tested against.
        mu: f64,
        /// The t statistic.
        t: f64,
        /// Its degrees of freedom.
        df: f64,
        /// The p-value.
        p_value: f64,
        /// The significance level.
        alpha: f64,
    },
    /// The result of an analysis of variance.
    Anova {
        /// Whether the means are shown to differ.
        significant: bool,
        /// The F statistic.
        f: f64,
        /// Degrees of freedom between the groups.
        df_between: f64,
        /// Degrees of freedom within the groups.
        df_within: f64,
        /// The p-value.
        p_value: f64,
        /// The significance level.
        alpha: f64,
    },
    /// The result of Welch's analysis of variance, for readings that are correlated in time.
    WelchAnova {
        /// Whether the means are shown to differ.
        significant: bool,
        /// The F statistic.
        f: f64,
        /// Degrees of freedom between the groups.
        df_between: f64,
        /// Degrees of freedom within the groups.
        df_within: f64,
        /// The p-value.
        p_value: f64,
        /// The significance level.
        alpha: f64,
    },
    /// The result of a correlation.
    Correlation {
        /// Whether the test shows that the two variables are correlated.
        significant: bool,
        /// Pearson's coefficient.
        r: f64,
        /// Number of pairs.
        pairs: usize,
        /// The p-value.
        p_value: f64,
        /// The significance level.
        alpha: f64,
    },
    /// A fitted line, with a test of its slope.
    Line {
        /// Whether the slope is shown to differ from zero.
        significant: bool,
        /// The line.
        line: FittedLine,
        /// The p-value.
        p_value: f64,
        /// The significance level.
        alpha: f64,
    },
    /// A fitted line without an uncertainty. Its residuals are correlated over too long a time for the
    /// uncertainty to be determined.
    LineWithoutInterval {
        /// The line.
        line: FittedLine,
    },
    /// The result of a test of equivalence.
    Equivalence {
        /// The instrument that the other instruments were compared with, or `None` if they were compared with
        /// their consensus.
        reference: Option<String>,
        /// The instruments that do not agree with the reference.
        not_equivalent: Vec<String>,
    },
}

/// The mean that a t-test is about.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum TestedMean {
    /// The mean of one group.
    Group {
        /// Name of the group.
        group: String,
    },
    /// The mean of the first group minus that of the second.
    Difference {
        /// Name of the first group.
        first: String,
        /// Name of the second group.
        second: String,
    },
    /// The mean difference of pairs.
    Pairs,
}

/// The least-squares line y = intercept + slope · x.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FittedLine {
    /// The variable that is used as x.
    pub x: Regressor,
    /// The value of y where x is zero.
    pub intercept: f64,
    /// The change of y for each unit of x.
    pub slope: f64,
    /// The share of the variance of y that the line explains.
    pub r_squared: f64,
}

/// The x of a regression.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Regressor {
    /// Seconds since the first reading.
    Time {
        /// UCUM code of y. The slope is in this unit per second.
        y_unit: String,
    },
    /// The position of the reading, from 0.
    Position,
    /// An attribute of the reading.
    Attribute {
        /// Name of the attribute.
        name: String,
    },
    /// A variable of `for_each`, or a quantity that pairs with one or with a derived quantity.
    Quantity {
        /// Its name.
        name: String,
    },
    /// The readings of another quantity or another instrument.
    Readings {
        /// Name of their quantity.
        quantity: String,
        /// Id of their instrument.
        instrument: String,
    },
}
