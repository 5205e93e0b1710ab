//! The periods and ranges of a continuous inquiry.

use inquisitor_journal::lineage;
use inquisitor_model::finding::{Finding, Verdict};
use inquisitor_values::json::embedded;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::time::Rfc3339;

/// A period of a continuous inquiry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Period {
    /// The period's date, such as `2026-03-29`, `2026-W13` or `2026-03`. If a period is split into parts, the
    /// later parts are named `2026-03-29.2` and so on.
    #[schema(example = "2026-03-29")]
    pub name: String,
    /// Id of the inquiry whose requirements were applied.
    pub inquiry: String,
    /// Its start (RFC 3339).
    #[schema(value_type = String)]
    pub from: Rfc3339,
    /// Its end, which is the start of the next one (RFC 3339).
    #[schema(value_type = String)]
    pub until: Rfc3339,
    /// The verdict of its finding.
    #[schema(value_type = String, example = "VERIFIED")]
    pub verdict: Verdict,
    /// How many readings it has.
    pub readings: u64,
    /// How many alarms its reports list.
    pub alarms: u64,
    /// Size of the period's compressed readings in bytes. `null` while the period is running, and after
    /// retention has removed the readings.
    pub readings_bytes: Option<u64>,
    /// Names of its reports.
    pub artifacts: Vec<String>,
}

impl From<lineage::Period> for Period {
    fn from(period: lineage::Period) -> Self {
        Self {
            name: period.name,
            inquiry: period.inquiry.to_string(),
            from: Rfc3339(period.from),
            until: Rfc3339(period.until),
            verdict: period.verdict,
            readings: period.readings,
            alarms: period.alarms,
            readings_bytes: period.readings_bytes,
            artifacts: period.artifacts.into_iter().map(|(name, _)| name).collect(),
        }
    }
}

/// A period with its finding.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PeriodDetails {
    /// The same fields as in the list of periods.
    #[serde(flatten)]
    pub period: Period,
    /// Its finding.
    #[serde(deserialize_with = "embedded")]
    pub finding: Finding,
    /// How many readings of a closed period's time arrived after it had closed. The period's finding does not have
    /// them, but the finding of a range does.
    #[serde(default)]
    pub late_readings: u64,
}

/// The query parameters for listing periods.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ListQuery {
    /// Maximum number of items on the page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub limit: Option<usize>,
    /// The `next` value of the previous page.
    pub cursor: Option<String>,
}

/// Builds the name of a time range: `from..until`, followed by `@instrument` unless `instrument` is empty. An
/// empty `from` or `until` leaves that end open.
pub fn range_name(from: &str, until: &str, instrument: &str) -> String {
    // Avoid the name `..`, which cannot be used as a path segment of a URL.
    let until = if from.is_empty() && until.is_empty() { "0s" } else { until };
    format!("{from}..{until}{}{instrument}", if instrument.is_empty() { "" } else { "@" })
}
