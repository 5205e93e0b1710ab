//! The report on many watches for one range of time.

use inquisitor_model::finding::Verdict;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The watches with some labels, judged over one range of time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RangeReport {
    /// The selector of the watches.
    #[schema(example = "region=north")]
    pub labels: String,
    /// The worst verdict. A watch that could not be judged counts as `INCONCLUSIVE`.
    pub verdict: Verdict,
    /// The watches, the worst first.
    pub watches: Vec<WatchInRange>,
}

/// One watch in a range of time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WatchInRange {
    /// The id of its manifest.
    pub id: String,
    /// Its name.
    pub name: String,
    /// The site that reads it.
    pub site: Option<String>,
    /// The range, in the watch's time zone.
    pub range: String,
    /// The verdict of the range.
    pub verdict: Verdict,
    /// The short answer to its most important requirement.
    pub answer: String,
    /// Why the verdict is `FALSIFIED` or `INCONCLUSIVE`. Otherwise it is empty.
    pub reasons: Vec<String>,
    /// The number of its readings in the range.
    pub readings: u64,
    /// The number of its alarms in the range.
    pub alarms: u64,
}
