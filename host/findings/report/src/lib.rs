//! Presents findings to people: reports in Markdown, HTML, PDF and JSON, charts in SVG, and the summary that
//! a terminal shows.
//!
//! Everything here is a pure function of its arguments: the same finding gives the same bytes, with no clock
//! and no files. The one exception is a name with a character that the built-in font lacks, for which an
//! installed font is read. This crate makes no decisions. A report contains only information from the finding
//! and its readings. The engine stores the output of [`render`] and [`chart()`].
//!
//! Names, messages and values come from untrusted manifests and plugins. Text reaches a reader only through
//! the writers of `document` and `drawing`, which escape it, through [`csv`], which keeps formulas out
//! of a spreadsheet, or through [`printable`], which replaces control characters so that the text is safe for
//! a terminal.
//!
//! | module | does |
//! |---|---|
//! | `reports`, `json`, `console`, `overview` | say what each report, the terminal and a page contain |
//! | [`wording`] | puts the reasons, remarks and advice of a finding into sentences |
//! | `verdict`, `key_figures`, `files`, `times`, `elapsed`, `text` | the other wording that all of them share |
//! | [`sensors`] | the count, the exceptions and the rows of several sensors, for reports and pages |
//! | `scale` | formats values in the unit of a requirement |
//! | `checks`, `points`, `numbers`, `cleanup` | the tables of checks and of a sweep, their digits, and the warning about a failed cleanup |
//! | `results` | writes a run as CSV and as JUnit XML |
//! | `changes` | lists what changed, made or left out a value |
//! | [`certificate`] | writes a calibration certificate, and reads it back |
//! | `appendix` | attaches a bundle to a finished PDF |
//! | `audience` | puts advice into the reader's terms |
//! | `document`, `attachments` | write a report as Markdown, HTML or PDF, and the files within a PDF |
//! | `chart`, `drawing` | draw charts; the shapes that both SVG and PDF are made from |

pub mod appendix;
mod attachments;
mod audience;
pub mod certificate;
pub mod changes;
mod chart;
mod checks;
mod cleanup;
mod console;
pub mod csv;
mod document;
mod drawing;
mod elapsed;
mod files;
mod json;
mod key_figures;
mod losses;
pub mod many_watches;
mod numbers;
mod overview;
mod parameters;
mod points;
mod reports;
mod results;
mod scale;
pub mod sensor_form;
pub mod sensors;
pub mod signed_copy;
mod step_outcome;
mod text;
mod times;
mod verdict;
pub mod wording;

use inquisitor_alarms::AlarmNote;
use inquisitor_decision::numbers::Numbers;
use inquisitor_decision::revisions::Edits;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Artifact, ArtifactFormat, ArtifactKind, Belief, ChartKind};
use inquisitor_model::alarm::{Alarm, Pause};
use inquisitor_model::finding::Finding;
use inquisitor_values::{InquiryId, Timestamp};
use serde::Serialize;

use crate::attachments::Attachments;
pub use crate::audience::{Audience, as_option, label_of};
pub use crate::chart::{Chart, Line, Plot, chart, check_chart, point_chart};
pub use crate::checks::CheckTable;
pub use crate::cleanup::{cleanup_failed_again, cleanup_needs_person, failed_cleanup, failed_cleanups};
pub use crate::console::{console_summary, short_summary};
use crate::document::Properties;
pub use crate::files::{about_file, unselected_labels};
pub use crate::losses::cause as cause_in_words;
pub use crate::overview::{FileOverview, Overview, RequirementOverview, SubjectOverview, reading_in_words};
pub use crate::points::{PointColumn, PointRow, PointTable, is_judged_by_point};
use crate::reports::Report;
pub use crate::results::{Junit, write_checks, write_points, write_readings};
pub use crate::step_outcome::{StepOutcome, StepStatus};
pub use crate::text::{printable, shell_word};
pub use crate::times::Times;
pub use crate::wording::word;

/// The software and its version, as reports name it.
pub const SOFTWARE: &str = concat!("Inquisitor ", env!("CARGO_PKG_VERSION"));

/// The reason why a report or chart could not be written.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReportError {
    /// Parameters of the artifact or the chart are wrong. The list has all problems, and is never empty.
    #[error("wrong parameters: {}", ParameterProblem::list(.0))]
    Parameters(Vec<ParameterProblem>),
    /// The finding cannot be written as JSON.
    #[error("the report cannot be written as JSON: {0}")]
    Json(String),
    /// The report cannot be written as PDF.
    #[error("the report cannot be written as PDF: {0}")]
    Pdf(String),
}

/// The input of a report.
#[derive(Debug, Clone, Copy)]
pub struct ReportInput<'a> {
    /// Id of the inquiry.
    pub inquiry: &'a InquiryId,
    /// The plan that was run.
    pub plan: &'a Plan,
    /// The edits that were made to the manifest during the period or time range that the report covers.
    pub edits: &'a Edits,
    /// The finding to report.
    pub finding: &'a Finding,
    /// When the inquiry was submitted.
    pub submitted: Timestamp,
    /// The ledger's checkpoint, if there is one: the number of entries and the root hash in lower-case hex.
    pub checkpoint: Option<(u64, &'a str)>,
    /// The public key for verifying the ledger's signatures.
    pub signer: Option<&'a str>,
    /// How each step ended, in the plan's order.
    pub steps: &'a [StepOutcome],
    /// The alarms and pauses, if the inquiry has alarms.
    pub log: Option<&'a AlarmLog>,
}

/// The alarms and pauses of the time that a report covers.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct AlarmLog {
    /// The name of the period, if the report covers a period.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub period: Option<String>,
    /// The alarms, oldest first.
    pub alarms: Vec<Alarm>,
    /// The notes on those alarms.
    #[serde(rename = "alarm_notes", skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<AlarmNote>,
    /// The pauses.
    pub pauses: Vec<Pause>,
}

/// The input of the summary for a terminal.
#[derive(Debug, Clone, Copy)]
pub struct Summary<'a> {
    /// Id of the inquiry.
    pub inquiry: &'a InquiryId,
    /// The manifest's name.
    pub name: &'a str,
    /// The manifest's belief, if it is known. The summary shows its unit and threshold.
    pub belief: Option<&'a Belief>,
    /// The finding to summarize.
    pub finding: &'a Finding,
    /// The ledger's checkpoint, if there is one: the number of entries and the root hash in lower-case hex.
    pub checkpoint: Option<(u64, &'a str)>,
    /// How each step ended, in the plan's order.
    pub steps: &'a [StepOutcome],
}

impl<'a> ReportInput<'a> {
    /// Returns the part of this input that the summary for a terminal needs.
    pub fn summary(&self) -> Summary<'a> {
        Summary {
            inquiry: self.inquiry,
            name: &self.plan.name,
            belief: self.plan.belief.as_ref(),
            finding: self.finding,
            checkpoint: self.checkpoint,
            steps: self.steps,
        }
    }
}

/// Writes an artifact. Its charts and attachments are made from `numbers`.
///
/// # Errors
/// When a parameter of the artifact or of one of the plan's charts is wrong.
pub fn render(
    artifact: &Artifact,
    input: &ReportInput<'_>,
    numbers: &Numbers<'_>,
) -> Result<Vec<u8>, ReportError> {
    if artifact.kind == ArtifactKind::CalibrationCertificate {
        return certificate::render(artifact, input, numbers);
    }
    let options = parameters::artifact(&artifact.parameters).map_err(ReportError::Parameters)?;
    let title = options.title.as_deref().unwrap_or(&input.plan.name);
    let period = input.log.and_then(|log| log.period.as_deref());
    let title = &period.map_or_else(|| title.to_owned(), |period| format!("{title}, {period}"));
    let times = Times::of_report(input, options.time_zone.clone());
    let document =
        |attached| Report::new(input, numbers, &times, &options, attached).write(artifact.kind, title);
    match artifact.format {
        ArtifactFormat::Json => json::write(artifact.kind, title, input, &times),
        ArtifactFormat::Markdown => Ok(document(&[])?.markdown().into_bytes()),
        ArtifactFormat::Html => Ok(document(&[])?.html().into_bytes()),
        ArtifactFormat::Pdf => {
            let Attachments { files, described } = Attachments::of(input.finding, numbers, &times)?;
            let author = input.plan.author.as_deref();
            document(&described)?.pdf(&Properties { author, created: input.submitted, attachments: &files })
        }
    }
}

/// The number of bytes from the end of a file that [`is_report`] needs.
pub const REPORT_TAIL: usize = 1 << 20;

/// Returns whether a file that ends with the bytes `tail` is a report written by any release of Inquisitor.
/// Every report format names the software near its end.
pub fn is_report(tail: &[u8]) -> bool {
    let tail = String::from_utf8_lossy(tail);
    let signs = [
        "/Producer (Inquisitor ",
        appendix::DESCRIPTION,
        "\"software\": \"Inquisitor ",
        "Software</dt><dd>Inquisitor ",
        "\n- Software: Inquisitor ",
    ];
    signs.iter().any(|sign| tail.contains(sign))
}

/// Returns the problems with an artifact's parameters, if any. This allows validating them before an inquiry
/// runs.
pub fn check_artifact(artifact: &Artifact) -> Vec<ParameterProblem> {
    if artifact.kind == ArtifactKind::CalibrationCertificate {
        return certificate::check(artifact);
    }
    parameters::artifact(&artifact.parameters).err().unwrap_or_default()
}

/// Returns the file name of an artifact, such as `executive_summary.md`.
pub fn file_name(kind: ArtifactKind, format: ArtifactFormat) -> String {
    let ending = match format {
        ArtifactFormat::Markdown => "md",
        ArtifactFormat::Html => "html",
        ArtifactFormat::Json => "json",
        ArtifactFormat::Pdf => "pdf",
    };
    format!("{}.{ending}", kind_name(kind))
}

/// Name of a report's kind, as in the manifest.
pub(crate) fn kind_name(kind: ArtifactKind) -> &'static str {
    match kind {
        ArtifactKind::ExecutiveSummary => "executive_summary",
        ArtifactKind::DetailedReport => "detailed_report",
        ArtifactKind::ConsoleSummary => "console_summary",
        ArtifactKind::ComplianceReport => "compliance_report",
        ArtifactKind::CalibrationCertificate => "calibration_certificate",
    }
}

/// Returns the file name of a chart, such as `time_series.svg`.
pub fn chart_file_name(kind: ChartKind) -> String {
    let name = match kind {
        ChartKind::TimeSeries => "time_series",
        ChartKind::ScatterPlot => "scatter_plot",
        ChartKind::Histogram => "histogram",
        ChartKind::Equivalence => "equivalence",
    };
    format!("{name}.svg")
}

/// Returns the media type of a report or a chart, based on the extension of its file name.
pub fn media_type(name: &str) -> &'static str {
    match name.rsplit_once('.').map(|(_, ending)| ending) {
        Some("md") => "text/markdown; charset=utf-8",
        Some("html") => "text/html; charset=utf-8",
        Some("json") => "application/json",
        Some("pdf") => "application/pdf",
        Some("svg") => "image/svg+xml",
        _ => "application/octet-stream",
    }
}
