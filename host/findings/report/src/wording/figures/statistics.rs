//! The sentences about statistical tests. Only a manifest can request a test, so the wording is the same for
//! all readers.

use inquisitor_model::finding::{
    FittedLine, Regressor, TestConclusion, TestRefusal, TestedMean, TestedValues,
};
use inquisitor_model::format::{self, significant};

use super::estimate::EQUIVALENCE;

const CORRELATION_TAKES: &str = "a correlation takes two instruments, or one and another quantity as `with`";

/// Describes the conclusion of a statistical test.
pub(super) fn test_conclusion(conclusion: &TestConclusion) -> String {
    match conclusion {
        TestConclusion::NotRun => "the test was not run".to_owned(),
        TestConclusion::Mean { group, mean } => format!("the mean of {group} is {}", significant(*mean, 6)),
        TestConclusion::LargestDifference {
            significant: differ,
            highest,
            lowest,
            difference,
            lower,
            upper,
            alpha,
        } => format!(
            "{}: the largest difference, of {highest} and {lowest}, is {} with the interval [{}, {}] at \
             α = {alpha} over all pairs",
            means_differ(*differ),
            significant(*difference, 4),
            significant(*lower, 4),
            significant(*upper, 4)
        ),
        TestConclusion::TTest { significant: differs, of, mu, t, df, p_value, alpha } => format!(
            "{} {} {}: t({}) = {}, {}",
            tested_mean(of),
            is_not_or_may_be(*differs),
            significant(*mu, 6),
            significant(*df, 4),
            significant(*t, 4),
            p_at_alpha(*p_value, *alpha)
        ),
        TestConclusion::Anova { significant: differ, f, df_between, df_within, p_value, alpha } => format!(
            "{}: F({df_between}, {df_within}) = {}, {}",
            means_differ(*differ),
            significant(*f, 4),
            p_at_alpha(*p_value, *alpha)
        ),
        TestConclusion::WelchAnova { significant: differ, f, df_between, df_within, p_value, alpha } => {
            format!(
                "{}: Welch's F({df_between}, {}) = {}, {}, for readings that remember their past",
                means_differ(*differ),
                significant(*df_within, 3),
                significant(*f, 4),
                p_at_alpha(*p_value, *alpha)
            )
        }
        TestConclusion::Correlation { significant: correlated, r, pairs, p_value, alpha } => format!(
            "the two {}: r = {} over {pairs} pairs, {}",
            if *correlated { "are correlated" } else { "are not shown to be correlated" },
            significant(*r, 4),
            p_at_alpha(*p_value, *alpha)
        ),
        TestConclusion::Line { significant: has_slope, line, p_value, alpha } => format!(
            "{}, the slope {} zero: {}; x is {}",
            equation(line),
            is_not_or_may_be(*has_slope),
            p_at_alpha(*p_value, *alpha),
            regressor(&line.x)
        ),
        TestConclusion::LineWithoutInterval { line } => format!(
            "{}; x is {}; no interval: {}",
            equation(line),
            regressor(&line.x),
            autocorrelated(&TestedValues::Residuals)
        ),
        TestConclusion::Equivalence { reference, not_equivalent } => {
            let with = reference.as_deref().unwrap_or("the consensus");
            if not_equivalent.is_empty() {
                format!("all agree with {with} ({EQUIVALENCE})")
            } else {
                format!("not equivalent with {with}: {} ({EQUIVALENCE})", not_equivalent.join(", "))
            }
        }
    }
}

fn means_differ(is_significant: bool) -> &'static str {
    if is_significant { "the means differ" } else { "no difference of the means is shown" }
}

fn is_not_or_may_be(is_significant: bool) -> &'static str {
    if is_significant { "is not" } else { "may be" }
}

fn p_at_alpha(p_value: f64, alpha: f64) -> String {
    format!("{} at α = {alpha}", format::p_value(p_value))
}

fn tested_mean(mean: &TestedMean) -> String {
    match mean {
        TestedMean::Group { group } => format!("the mean of {group}"),
        TestedMean::Difference { first, second } => format!("the difference of {first} and {second}"),
        TestedMean::Pairs => "the mean difference of the pairs".to_owned(),
    }
}

fn equation(line: &FittedLine) -> String {
    format!(
        "y = {} + {} · x, r² = {}",
        significant(line.intercept, 6),
        significant(line.slope, 6),
        significant(line.r_squared, 6)
    )
}

fn regressor(x: &Regressor) -> String {
    match x {
        Regressor::Time { y_unit } => {
            format!("seconds since the first reading; the slope is in {y_unit} per second")
        }
        Regressor::Position => "position, from 0".to_owned(),
        Regressor::Attribute { name } => format!("attribute {name}"),
        Regressor::Quantity { name } => name.clone(),
        Regressor::Readings { quantity, instrument } => format!("{quantity} of {instrument}"),
    }
}

/// Why a test was not run.
pub(super) fn test_refusal(refusal: &TestRefusal) -> String {
    match refusal {
        TestRefusal::InvalidParameter { error } => error.to_string(),
        TestRefusal::NoNumbers { quantity, available } => {
            format!("no reading of {quantity} that is a number is left; {}", with_numbers(available))
        }
        TestRefusal::QuantityNeeded { available } => {
            format!("the parameter `quantity` must name one; {}", with_numbers(available))
        }
        TestRefusal::NoReadings { instrument, quantity } => {
            format!("instrument {instrument} has no reading of {quantity} that is left")
        }
        TestRefusal::NoGroups => "no group has readings".to_owned(),
        TestRefusal::TooManyGroups { groups, limit } => {
            format!("{groups} groups are more than {limit}; name some in `groups`")
        }
        TestRefusal::TooFewValues { of, values } => {
            format!("{}: it needs at least two values, and there are {values}", tested_values(of))
        }
        TestRefusal::Autocorrelated { of } => autocorrelated(of),
        TestRefusal::NotPaired => crate::wording::unjudged::NOT_PAIRED.to_owned(),
        TestRefusal::IncompleteComparison => {
            "the instruments agree where they were read, but a reading is missing at some point".to_owned()
        }
        TestRefusal::UnequalCounts { first, second } => unequal_counts(*first, *second),
        TestRefusal::NoDegreesOfFreedom => "the readings leave no degrees of freedom".to_owned(),
        TestRefusal::NotFinite => {
            "the figures are not finite: the values are equal, too few or too large".to_owned()
        }
        TestRefusal::WrongGroupsForTTest { groups } => {
            let advice = if *groups > 2 { "; name two in `groups`, or use `anova`" } else { "" };
            format!("a t-test compares two groups, or one with `mu`, and {groups} have readings{advice}")
        }
        TestRefusal::MuNeeded => {
            "a t-test of one group needs the parameter `mu`, the mean to test against".to_owned()
        }
        TestRefusal::EqualVarianceOfPairs => "`equal_variance` has no meaning for a paired test".to_owned(),
        TestRefusal::EqualVarianceOfOneGroup => {
            "`equal_variance` has no meaning for a single group".to_owned()
        }
        TestRefusal::NoScatter => {
            "the values are equal, so that there is no scatter to compare with".to_owned()
        }
        TestRefusal::TooFewGroupsForAnova { groups } => {
            format!("anova compares at least two groups, and {groups} have readings")
        }
        TestRefusal::EmptyGroup { group } => format!("{group} has no readings"),
        TestRefusal::NoRepeatedReadings => "anova needs a group with more than one reading".to_owned(),
        TestRefusal::NoScatterWithinGroups => {
            "the readings of each group are equal, so that there is no scatter to compare with".to_owned()
        }
        TestRefusal::WrongGroupsForCorrelation { groups } => {
            format!("pairs are formed of two groups, and there are {groups}; {CORRELATION_TAKES}")
        }
        TestRefusal::UnequalGroupsForCorrelation { first, second } => {
            format!("{}; {CORRELATION_TAKES}", unequal_counts(*first, *second))
        }
        TestRefusal::WithNeedsOneGroup => {
            "with another quantity as `with`, `groups` must name one instrument".to_owned()
        }
        TestRefusal::TooFewPairs { pairs } => {
            format!("a correlation needs at least three pairs, and there are {pairs}")
        }
        TestRefusal::ConstantSide => {
            "one side of the pairs does not vary, so that it cannot be correlated".to_owned()
        }
        TestRefusal::WrongGroupsForRegression { groups } => format!(
            "a regression takes the readings of one instrument as y, and {groups} have some; name one in \
             `groups`"
        ),
        TestRefusal::SeveralRegressors => {
            "give one of `x`, `x_attribute`, or `x_quantity` and `x_instrument`".to_owned()
        }
        TestRefusal::UnknownRegressor { x } => format!("`x` is `time` or `position`, not `{x}`"),
        TestRefusal::UnknownInstrument { instrument } => {
            format!("`x_instrument`: there is no instrument {instrument}")
        }
        TestRefusal::MissingAttribute { step, attribute } => {
            format!("a reading of step {step} has no number as attribute `{attribute}`")
        }
        TestRefusal::TooFewPoints { points } => {
            format!("a line with its uncertainty needs at least three points, and there are {points}")
        }
        TestRefusal::ConstantRegressor { x } => {
            format!("x ({}) does not vary, so that no line can be drawn", regressor(x))
        }
        TestRefusal::NoEstimate { quantity } => format!("{quantity} has no estimate to compare with"),
        TestRefusal::SingleInstrument => {
            "one instrument gave it, and there is nothing to compare it with".to_owned()
        }
        TestRefusal::ReferenceWithoutReadings { instrument } => {
            format!("`reference`: {instrument} gave no reading that is left")
        }
        TestRefusal::NoAccuracy { instrument } => format!(
            "{instrument} states no accuracy, so nothing tells whether it agrees: give it one, or a \
             `calibration`"
        ),
        TestRefusal::NoUncertainty { instrument } => format!("nothing tells how sure {instrument} is"),
    }
}

fn with_numbers(quantities: &[String]) -> String {
    if quantities.is_empty() {
        "of quantities with numbers there are none".to_owned()
    } else {
        format!("of quantities with numbers there are: {}", quantities.join(", "))
    }
}

fn tested_values(values: &TestedValues) -> &str {
    match values {
        TestedValues::Group { group } => group,
        TestedValues::Pairs => "the pairs",
        TestedValues::Residuals => "the residuals",
    }
}

fn autocorrelated(values: &TestedValues) -> String {
    format!(
        "the readings of {} follow their own past for so long that the record holds too few independent \
         ones; take a longer record",
        tested_values(values)
    )
}

fn unequal_counts(first: usize, second: usize) -> String {
    format!("the readings have no times to pair them by, and there are {first} and {second} of them")
}
