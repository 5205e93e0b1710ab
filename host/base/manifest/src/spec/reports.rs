//! Tests, charts and reports.

use serde::{Deserialize, Serialize};

use super::{DEFAULT_REGION, HTTP, MAX_DECLARATIONS, MAX_INSTRUMENTS, Parameters, authority};
use crate::declare::{Declared, TextRule, list, list_of};

/// Statistical tests and charts.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, Declared)]
pub struct Analysis {
    /// Tests.
    #[field(value = list(0..=MAX_DECLARATIONS), default)]
    pub statistical: Vec<StatisticalTest>,
    /// Charts.
    #[field(value = list(0..=MAX_DECLARATIONS), default)]
    pub visualizations: Vec<Visualization>,
}

/// A statistical test.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
#[object(name = "test")]
pub struct StatisticalTest {
    /// Which test.
    pub test: TestKind,
    /// The ids of the instruments to compare. The default is all instruments.
    ///
    /// An empty list means all instruments that have readings.
    #[field(value = list_of(TextRule::Name, 0..=MAX_INSTRUMENTS), default)]
    pub groups: Vec<String>,
    /// Parameters of the test, such as `quantity` and `alpha`.
    #[field(default)]
    pub parameters: Parameters,
}

/// Which statistical test.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Declared)]
#[words(what = "test")]
#[serde(rename_all = "snake_case")]
pub enum TestKind {
    /// Means of the groups with their confidence intervals.
    MeanComparison,
    /// Student's or Welch's t-test of two groups, or of one against a value.
    TTest,
    /// One-way analysis of variance.
    Anova,
    /// Pearson's correlation of two groups.
    Correlation,
    /// Least-squares line.
    Regression,
    /// Degrees of equivalence of instruments with their consensus or with a reference instrument.
    Equivalence,
}

/// A chart.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
#[object(name = "chart")]
pub struct Visualization {
    /// Which chart.
    #[field(name = "type")]
    #[serde(rename = "type")]
    pub kind: ChartKind,
    /// Parameters of the chart, such as `quantity` and `bins`.
    #[field(default)]
    pub parameters: Parameters,
}

/// Which chart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Declared)]
#[words(what = "visualization", unsupported)]
#[serde(rename_all = "snake_case")]
pub enum ChartKind {
    /// Values over time, one line for each instrument.
    TimeSeries,
    /// Values as points.
    ScatterPlot,
    /// Distribution of values.
    Histogram,
    /// Degree of equivalence of each instrument with its uncertainty.
    Equivalence,
}

/// Artifacts to write.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, Declared)]
pub struct Reporting {
    /// The reports to write.
    #[field(value = list(0..=MAX_DECLARATIONS), default)]
    pub artifacts: Vec<Artifact>,
    /// Where to write the reports, in addition to the artifact store.
    #[field(value = list(0..=MAX_DECLARATIONS), default)]
    pub destinations: Vec<Destination>,
}

/// A report to write.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
pub struct Artifact {
    /// Which report.
    #[field(name = "type")]
    #[serde(rename = "type")]
    pub kind: ArtifactKind,
    /// The format of the report. The default is `markdown`. A calibration certificate is always `pdf`.
    #[field(default = ArtifactFormat::Markdown)]
    pub format: ArtifactFormat,
    /// Parameters of the report, such as `title`.
    #[field(default)]
    pub parameters: Parameters,
}

/// Which report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Declared)]
#[words(what = "artifact type")]
#[serde(rename_all = "snake_case")]
pub enum ArtifactKind {
    /// A one-page summary for decision makers.
    ExecutiveSummary,
    /// A report of everything in the finding.
    DetailedReport,
    /// What `inquisitor run` prints.
    ConsoleSummary,
    /// The compliance question, its answer and the evidence.
    ComplianceReport,
    /// The errors of an instrument against a reference at each point of a sweep, as a PDF.
    CalibrationCertificate,
}

/// Format of a report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Declared)]
#[words(what = "artifact format")]
#[serde(rename_all = "snake_case")]
pub enum ArtifactFormat {
    /// CommonMark.
    Markdown,
    /// A self-contained HTML page.
    Html,
    /// JSON.
    Json,
    /// PDF, with the finding and the readings attached.
    Pdf,
}

/// Where to write artifacts.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
#[tagged(what = "destination type", about = "The type of destination.")]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Destination {
    /// A folder of the host.
    #[object(name = "file-destination")]
    File {
        /// Path, absolute or relative to the manifest's folder.
        #[field(value = TextRule::Location)]
        path: String,
        /// Parameters of the destination.
        #[field(default)]
        parameters: Parameters,
    },
    /// An S3-compatible object store.
    #[object(name = "s3-destination")]
    S3 {
        /// `s3://bucket/folder` for Amazon S3, or the URL of a folder in another store, such as
        /// `https://minio.example.com/bucket/folder`.
        #[field(value = TextRule::Store)]
        path: String,
        /// The store's `region`, and the credentials `access_key`, `secret_key` and `session_token`.
        #[field(default)]
        parameters: Parameters,
    },
}

impl Destination {
    /// Returns the URL of the folder in the object store, or `None` if the destination is not an object
    /// store.
    pub fn url(&self) -> Option<String> {
        let Self::S3 { path, parameters } = self else { return None };
        let Some(place) = path.strip_prefix("s3://") else { return Some(path.clone()) };
        let region = parameters.get("region").and_then(serde_json::Value::as_str).unwrap_or(DEFAULT_REGION);
        let (bucket, prefix) = place.split_once('/').unwrap_or((place, ""));
        // If the bucket's name contains a dot, put the name in the URL's path instead of in the host name.
        // The wildcard in Amazon's TLS certificate covers only one DNS label.
        if bucket.contains('.') {
            return Some(format!("https://s3.{region}.amazonaws.com/{bucket}/{prefix}"));
        }
        Some(format!("https://{bucket}.s3.{region}.amazonaws.com/{prefix}"))
    }

    /// Returns the `host:port` of the object store, or `None` if the destination is not an object store.
    pub fn authority(&self) -> Option<String> {
        authority(&self.url()?, HTTP)
    }

    /// Returns the destination's parameters.
    pub fn parameters(&self) -> &Parameters {
        match self {
            Self::File { parameters, .. } | Self::S3 { parameters, .. } => parameters,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bucket_with_a_dot_is_addressed_by_path() {
        let url = |path: &str| Destination::S3 { path: path.to_owned(), parameters: Parameters::new() }.url();
        assert_eq!(url("s3://lab/a").as_deref(), Some("https://lab.s3.us-east-1.amazonaws.com/a"));
        assert_eq!(url("s3://lab.eu/a").as_deref(), Some("https://s3.us-east-1.amazonaws.com/lab.eu/a"));
    }
}
