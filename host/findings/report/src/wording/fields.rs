//! Returns the explanatory texts of a finding that may mention a parameter, such as why an estimate is
//! missing. Each text is worded for the reader from the matching `_detail` field. If that field is `None`,
//! the stored text is used.

use inquisitor_model::finding::{DerivedFinding, Estimate, Rule, Undetermined};

use super::figures;
use super::reader::Reader;

/// Why a quantity has no estimate.
pub(crate) fn undetermined(undetermined: &Undetermined, reader: Reader<'_>) -> String {
    match &undetermined.reason_detail {
        Some(detail) => figures::no_estimate(detail, reader),
        None => undetermined.reason.clone(),
    }
}

/// Why an estimate has no interval; `None` if it has one.
pub(crate) fn no_interval(estimate: &Estimate, reader: Reader<'_>) -> Option<String> {
    match estimate.no_interval_detail {
        Some(detail) => Some(figures::no_interval(Some(detail), reader)),
        None => estimate.no_interval.clone(),
    }
}

/// Why a derived quantity has no result.
pub(crate) fn refused(derived: &DerivedFinding, reader: Reader<'_>) -> String {
    match &derived.refused_detail {
        Some(detail) => figures::no_result(detail, reader),
        None => derived.refused.clone().unwrap_or_else(|| "there is no result".to_owned()),
    }
}

/// Describes the rule that excluded a reading. Falls back to the text `stored` if there is no `detail`.
pub(crate) fn rule(detail: Option<&Rule>, stored: &str, reader: Reader<'_>) -> String {
    match detail {
        Some(detail) => figures::rule(detail, reader),
        None => stored.to_owned(),
    }
}
