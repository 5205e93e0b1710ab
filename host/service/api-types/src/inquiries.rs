//! Inquiries, their steps, findings, logs and reports.

use std::collections::BTreeMap;

pub use inquisitor_journal::Checkpoint as LedgerCheckpoint;
use inquisitor_journal::lineage::{Succession, Takeover};
use inquisitor_manifest::Diagnostic;
use inquisitor_manifest::spec::Input;
pub use inquisitor_model::call::LogLine as LogItem;
use inquisitor_model::finding::{Finding, State, SubjectState, Verdict};
pub use inquisitor_policy::Origin as InquiryOrigin;
use inquisitor_report::{StepOutcome, StepStatus};
use inquisitor_values::json::embedded;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::{IntoParams, ToSchema};

use crate::time::Rfc3339;
use crate::violation::{Remedy, Violation};

/// An inquiry as it appears in the list of inquiries.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct InquirySummary {
    /// Identifier.
    #[schema(example = "0190b2f0-0000-7000-8000-000000000000")]
    pub id: String,
    /// The manifest's id.
    pub manifest_id: String,
    /// The manifest's name.
    pub name: String,
    /// SHA-256 of the manifest's text, lower-case hex.
    pub manifest_digest: String,
    /// The tenant.
    pub tenant: String,
    /// The type of inquiry, if one is named.
    pub kind: Option<String>,
    /// The manifest's tags.
    pub tags: Vec<String>,
    /// The values of the manifest's inputs as text, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = InputValues)]
    pub inputs: BTreeMap<String, String>,
    /// The origin of the submission.
    pub origin: InquiryOrigin,
    /// When it was submitted (RFC 3339).
    #[schema(value_type = String)]
    pub submitted: Rfc3339,
    /// Its state.
    pub status: InquiryStatus,
    /// The verdict, once the inquiry is concluded: `VERIFIED`, `FALSIFIED`, `INCONCLUSIVE` or `MEASURED`.
    #[schema(value_type = Option<String>, example = "VERIFIED")]
    pub verdict: Option<Verdict>,
    /// The worst current state of a running continuous inquiry: `ok`, `warning`, `no_data` or `alarm`. This
    /// field appears only in the list of inquiries and in an inquiry's details.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "ok")]
    pub state: Option<State>,
    /// Why the inquiry was aborted, if it was: `cancelled`, `timed-out`, `interrupted`, `preflight`,
    /// `broken` or `no-finding`.
    pub reason: Option<String>,
    /// When it ended (RFC 3339).
    #[schema(value_type = Option<String>)]
    pub ended: Option<Rfc3339>,
    /// Number of steps in the plan.
    pub steps: u32,
    /// Number of steps that have a final record. In a continuous inquiry, a step is counted once its first
    /// round has a final record.
    pub recorded: u32,
    /// Whether the inquiry repeats its observations until it is cancelled.
    pub continuous: bool,
    /// Whether cancellation of the inquiry was requested.
    pub cancel_requested: bool,
    /// Total number of rounds that the steps have missed.
    pub missed: u64,
    /// Whether the inquiry is waiting in the queue. A queued inquiry has the status `running`, but none of
    /// its steps has begun.
    pub queued: bool,
}

/// The values of a manifest's inputs as text, by name.
// The schema needs a name, because client generators cannot merge an unnamed object into `SubmittedInquiry`.
#[derive(ToSchema)]
#[schema(example = json!({"serial": "SN13"}))]
pub struct InputValues(pub BTreeMap<String, String>);

/// The values of labels, by name.
#[derive(ToSchema)]
#[schema(example = json!({"region": "north"}))]
pub struct LabelValues(pub BTreeMap<String, String>);

/// An inquiry that the host has just accepted.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SubmittedInquiry {
    /// The inquiry.
    #[serde(flatten)]
    pub inquiry: InquirySummary,
    /// What the request has done.
    #[serde(default)]
    pub outcome: Outcome,
    /// The inquiry that the new inquiry took over from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub predecessor: Option<Predecessor>,
    /// Warnings about the manifest.
    pub warnings: Vec<Diagnostic>,
    /// Every file that came with the manifest, as it arrived, sorted by path.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<BroughtFile>,
    /// The first of `files`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<BroughtFile>,
}

/// What a submission does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema, strum::Display)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
#[schema(as = SubmissionOutcome)]
pub enum Outcome {
    /// It starts an inquiry that takes over from no running one.
    #[default]
    Created,
    /// It starts an inquiry that takes over from the running watch.
    Replaced,
    /// It does nothing, because the watch already runs this manifest.
    Unchanged,
}

/// The inquiry that another one took over from.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Predecessor {
    /// Its id.
    pub id: String,
    /// One line for each difference between the predecessor and its successor, as recorded in the ledger.
    #[schema(example = json!(["requirements.storage.max: 8 → 7"]))]
    pub changes: Vec<String>,
    /// Whether the predecessor had already ended, so that the watch was not running for a while.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub resumed: bool,
    /// Whether the verdict goes on. Otherwise the successor starts a new one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_verdict: bool,
}

impl From<Succession> for Predecessor {
    fn from(succession: Succession) -> Self {
        let Takeover { predecessor, changes } = succession.earlier().clone();
        let keeps_verdict = matches!(succession, Succession::Continuation(_));
        Self { id: predecessor.to_string(), changes, resumed: succession.is_resumption(), keeps_verdict }
    }
}

/// A file that came with a manifest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BroughtFile {
    /// Its path, as written in the manifest.
    pub path: String,
    /// SHA-256 of its content, lower-case hex.
    pub sha256: String,
    /// Size of the file in bytes.
    pub size: usize,
}

/// The result of validating a manifest.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ValidationReport {
    /// Whether the manifest would be accepted: it has no errors, and everything in it is allowed.
    pub valid: bool,
    /// Number of errors.
    pub errors: usize,
    /// Number of warnings.
    pub warnings: usize,
    /// Number of diagnostics that were left out, because only the first 1000 are listed.
    pub omitted: usize,
    /// The errors and warnings, in the order in which they occur in the manifest.
    pub diagnostics: Vec<Diagnostic>,
    /// One entry for each thing in the manifest that the tenant's policy or the host's configuration forbids.
    pub violations: Vec<Violation>,
    /// The commands that would make the manifest allowed: at most one for the tenant's policy and one for the
    /// host's configuration.
    pub remedies: Vec<Remedy>,
    /// The plan that would run; `null` if there are errors.
    pub plan: Option<PlanSummary>,
    /// In a dry run, what the submission would do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outcome: Option<Outcome>,
    /// In a dry run, the inquiry that would be replaced, and what would change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub predecessor: Option<Predecessor>,
}

/// The plan that a manifest is compiled to.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PlanSummary {
    /// The manifest's id.
    pub manifest_id: String,
    /// The manifest's name.
    pub name: String,
    /// SHA-256 of the manifest's text, lower-case hex.
    pub manifest_digest: String,
    /// The tenant that it would belong to.
    pub tenant: String,
    /// The type of inquiry, if one is named.
    pub kind: Option<String>,
    /// Tags for search.
    pub tags: Vec<String>,
    /// Whether the inquiry would repeat its observations until it is cancelled.
    pub continuous: bool,
    /// Instruments by id.
    pub instruments: BTreeMap<String, InquiryInstrument>,
    /// The steps. Each step is listed after the steps that it waits for.
    pub steps: Vec<PlanStep>,
}

/// An instrument of an inquiry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct InquiryInstrument {
    /// The instrument's own labels. It also has those of its inquiry.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// The plugin's own name.
    pub plugin: String,
    /// The plugin's version.
    pub version: String,
    /// The newest installed version of the plugin, if that is newer and the inquiry still runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub newer_version: Option<String>,
    /// SHA-256 of the component, lower-case hex.
    pub digest: String,
    /// Seconds between two observations in a continuous inquiry.
    pub probe_interval_seconds: Option<f64>,
}

/// A step of a plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PlanStep {
    /// Position in the plan, from 0. URL paths identify the step by this position.
    pub position: usize,
    /// Name, unique in the plan.
    pub name: String,
    /// The phase it belongs to.
    pub phase: String,
    /// What it does: `self_test`, `observe`, `ask`, `cleanup`, `analyze`, `report` or `close`.
    #[schema(value_type = String)]
    pub action: StepKind,
    /// Id of its instrument, if it has one.
    pub instrument: Option<String>,
    /// Positions of the steps that it waits for.
    pub after: Vec<usize>,
}

/// What a step does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum StepKind {
    /// It runs an instrument's self-test.
    SelfTest,
    /// It takes readings.
    Observe,
    /// It asks the operator.
    Ask,
    /// It leaves a device in a safe state.
    Cleanup,
    /// It stands for the analysis.
    Analyze,
    /// It stands for the reports.
    Report,
    /// It closes the instruments.
    Close,
    /// A kind that only a later release knows.
    #[serde(other)]
    Unknown,
}

/// An inquiry with its instruments, steps and finding.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct InquiryDetails {
    /// A sentence for each cleanup step that has failed. A device may still be on, whatever the verdict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failed_cleanups: Vec<String>,
    /// The same fields as in the list of inquiries.
    #[serde(flatten)]
    pub inquiry: InquirySummary,
    /// A sentence that explains why the inquiry was aborted, or what it is waiting for.
    pub message: Option<String>,
    /// For a queued inquiry, the number of its tenant's inquiries that are ahead of it. The host examines at
    /// most 1,000 inquiries for this count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub queued_before: Option<usize>,
    /// The device that the inquiry waits for, because another inquiry holds it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waits_for: Option<HeldDevice>,
    /// The questions that wait for an operator's answer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub questions: Vec<Question>,
    /// The reasons why a calibration certificate that the manifest asks for was not issued.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub certificate_refusals: Vec<String>,
    /// The manifest's labels, and the name of its site.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = LabelValues)]
    pub labels: BTreeMap<String, String>,
    /// The finding, once it is concluded.
    #[serde(default, deserialize_with = "embedded")]
    pub finding: Option<Finding>,
    /// The last finding of a continuous inquiry that has not ended.
    pub interim: Option<InterimFinding>,
    /// The present state of each requirement and subject, while a continuous inquiry runs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub states: Vec<RequirementState>,
    /// Whether the inquiry can open alarms.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_alarms: bool,
    /// The length and the time zone of its periods, such as `day, Europe/Berlin`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<String>,
    /// The inquiry that it took over from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub predecessor: Option<Predecessor>,
    /// Id of the inquiry that took over from it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub successor: Option<String>,
    /// Names of its reports.
    pub artifacts: Vec<String>,
    /// Instruments by id.
    pub instruments: BTreeMap<String, InquiryInstrument>,
    /// The steps, in the plan's order. The field `steps` holds their number.
    pub step_details: Vec<StepDetails>,
}

/// A device that another inquiry holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HeldDevice {
    /// The device, in words.
    #[schema(example = "the device `10.0.0.5:5025`")]
    pub device: String,
    /// Id of the inquiry that holds the device; `null` if that inquiry belongs to another tenant.
    pub inquiry: Option<String>,
}

/// A step that waits for an operator.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Question {
    /// Name of the step.
    pub step: String,
    /// What the operator is asked to do.
    pub question: String,
    /// The value that is asked for, with the fields of an input, such as `type`, `min`, `max` and `unit`. It is
    /// absent if a confirmation is enough.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<BTreeMap<String, serde_json::Value>>)]
    pub answer: Option<Input>,
    /// When the question was asked (RFC 3339).
    #[schema(value_type = String)]
    pub since: Rfc3339,
}

/// An operator's answer to a question.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAnswer {
    /// Name of the step that asks. It keeps a late answer from confirming the next question.
    pub step: String,
    /// Whether the operator did what was asked. If not, the inquiry is cancelled and cleans up.
    pub done: bool,
    /// The string, number or boolean for a question that has `answer`. "No" is `false` here, with `done: true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<serde_json::Value>,
}

/// The latest finding of a continuous inquiry that is still running.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct InterimFinding {
    /// The finding.
    #[serde(deserialize_with = "embedded")]
    pub finding: Finding,
    /// When the finding was computed (RFC 3339).
    #[schema(value_type = String)]
    pub at: Rfc3339,
}

/// A step with its results.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct StepDetails {
    /// The same fields as the step has in the plan.
    #[serde(flatten)]
    pub step: PlanStep,
    /// The step's status: `not run`, `running`, `waiting` (for another attempt), `completed`, `skipped`,
    /// `removed` (the step's records have been deleted), or the name of a failure, such as `memory-limit`.
    pub outcome: String,
    /// The error message, if there is one. If the step will be retried, this is the error of the last
    /// attempt.
    pub message: Option<String>,
    /// Set if the host had no room to keep the instrument connected after its last attempt. The text says what helps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
    /// When the next attempt begins, if the step is waiting for a retry (RFC 3339).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub next_attempt: Option<Rfc3339>,
    /// Attempts made, over all rounds.
    pub attempts: u32,
    /// The current round, from 0; more than 0 only in continuous inquiries.
    pub round: u32,
    /// Number of rounds that were missed because their scheduled time had already passed.
    pub missed: u64,
    /// Number of earlier rounds whose records are kept.
    pub history: usize,
    /// The member that holds or held the last lease.
    pub executor: Option<String>,
    /// Number of readings in the current round.
    pub readings: usize,
    /// How the step read each file of its source: columns, units, rows, period, time zone and skipped lines.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>)]
    pub files: Vec<inquisitor_model::files::FileRead>,
    /// When the running attempt began, or the last attempt if none is running (RFC 3339).
    #[schema(value_type = Option<String>)]
    pub started: Option<Rfc3339>,
    /// When the attempt ended (RFC 3339); `null` while it runs.
    #[schema(value_type = Option<String>)]
    pub ended: Option<Rfc3339>,
    /// The resources that the attempt used.
    pub usage: Option<StepUsage>,
    /// The instrument's requests that the host denied.
    pub denials: Vec<String>,
    /// SHA-256 of the attempt's transcript, lower-case hex, as recorded in the ledger.
    pub transcript: Option<String>,
}

impl InquiryDetails {
    /// Returns the outcome of each step, for a summary. Until the inquiry ends, steps that have not run are
    /// left out, such as the last phases of a continuous inquiry.
    pub fn step_outcomes(&self) -> Vec<StepOutcome> {
        let steps =
            self.step_details.iter().filter(|step| self.inquiry.ended.is_some() || step.outcome != "not run");
        let outcome = |step: &StepDetails| StepOutcome {
            step: step.step.name.clone(),
            phase: step.step.phase.clone(),
            instrument: step.step.instrument.clone(),
            attempts: step.attempts,
            outcome: StepStatus::from_name(&step.outcome),
            message: step.message.clone(),
            readings: step.readings,
            files: step.files.clone(),
            is_cleanup: step.step.action == StepKind::Cleanup,
        };
        steps.map(outcome).collect()
    }
}

/// The resources that an attempt used.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct StepUsage {
    /// Wall-clock time spent in calls to the plugin, in seconds.
    pub wall_seconds: f64,
    /// Fuel consumed, if the manifest limits fuel.
    pub fuel: Option<u64>,
    /// Peak size of the plugin's linear memory, in bytes.
    pub peak_memory: u64,
    /// Calls to the host.
    pub host_calls: u64,
    /// Number of rows read from the data source.
    pub rows: u64,
    /// Number of log lines that were dropped because they exceeded the limit.
    pub dropped_log_lines: u64,
}

/// A finding, with the information needed to verify it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct FindingDocument {
    /// Id of the inquiry.
    pub inquiry: String,
    /// Whether the inquiry is still running, so that a later finding will replace this one.
    pub interim: bool,
    /// When the finding was computed (RFC 3339).
    #[schema(value_type = String)]
    pub at: Rfc3339,
    /// The finding.
    #[serde(deserialize_with = "embedded")]
    pub finding: Finding,
    /// Where the ledger records the finding.
    pub provenance: Provenance,
}

/// A [`FindingDocument`] that passes the finding on as the JSON that is stored, without parsing it.
#[derive(Serialize)]
pub struct StoredFindingDocument {
    /// Id of the inquiry.
    pub inquiry: String,
    /// Whether the finding will be replaced.
    pub interim: bool,
    /// When the finding was computed.
    pub at: Rfc3339,
    /// The finding.
    pub finding: Box<RawValue>,
    /// Where the ledger records the finding.
    pub provenance: Provenance,
}

/// The location of a finding in the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Provenance {
    /// Index of the ledger entry that committed the finding. `GET /v1/ledger/proofs/inclusion` proves that
    /// the entry is in the ledger. `null` for an interim finding that equals the previous finding.
    pub index: Option<u64>,
    /// SHA-256 of the finding, lower-case hex, as recorded in the ledger entry at `index`.
    pub finding_digest: Option<String>,
    /// SHA-256 of the manifest's text, lower-case hex.
    pub manifest_digest: String,
    /// Size and root hash of the ledger at the time of this response.
    pub checkpoint: LedgerCheckpoint,
}

/// What the instrument of a step logged.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct StepLogs {
    /// Position of the step.
    pub position: usize,
    /// Name of the step.
    pub step: String,
    /// The last 20 recorded attempts, oldest first.
    pub attempts: Vec<AttemptLogs>,
}

/// What was logged in one attempt.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AttemptLogs {
    /// The round, from 0.
    pub round: u32,
    /// When the attempt began (RFC 3339).
    #[schema(value_type = String)]
    pub started: Rfc3339,
    /// `completed`, `skipped`, or the name of a failure.
    pub outcome: String,
    /// Why the attempt failed or was skipped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// The lines in their order.
    pub lines: Vec<LogItem>,
}

/// The reports of an inquiry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Artifacts {
    /// All reports, in the manifest's order.
    pub items: Vec<Artifact>,
}

/// A report.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Artifact {
    /// Name of the file.
    #[schema(example = "detailed_report.html")]
    pub name: String,
    /// SHA-256 of its bytes, lower-case hex, as in the ledger.
    pub digest: String,
    /// Media type.
    #[schema(example = "text/html; charset=utf-8")]
    pub media_type: String,
}

/// The present state of one subject under one requirement. It is also the data of the live event `state`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RequirementState {
    /// Id of the requirement.
    pub requirement: String,
    /// Id of the instrument, `consensus`, or the name of a derived quantity.
    pub subject: String,
    /// `ok`, `warning`, `alarm` or `no_data`.
    #[schema(value_type = String, example = "ok")]
    pub state: State,
    /// When this state began (RFC 3339).
    #[schema(value_type = String)]
    pub since: Rfc3339,
    /// The latest value; `null` without data.
    pub value: Option<f64>,
    /// UCUM code of the value.
    pub unit: String,
}

impl From<SubjectState> for RequirementState {
    fn from(SubjectState { requirement, subject, present, value, unit }: SubjectState) -> Self {
        Self {
            requirement,
            subject: subject.into(),
            state: present.state,
            since: Rfc3339(present.since),
            value,
            unit,
        }
    }
}

/// The query parameters for listing inquiries.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ListQuery {
    /// Lists only inquiries in this state.
    #[param(inline)]
    pub state: Option<InquiryStatus>,
    /// Lists only inquiries with this verdict.
    #[param(value_type = Option<String>, example = "VERIFIED")]
    pub verdict: Option<Verdict>,
    /// Lists only inquiries with this tag.
    pub tag: Option<String>,
    /// Lists only inquiries with an instrument whose labels meet this selector, in the syntax of Kubernetes.
    #[param(example = "region=north,floor in (1,2)")]
    pub labels: Option<String>,
    /// Lists only inquiries of this tenant.
    #[param(max_length = 63)]
    pub tenant: Option<String>,
    /// Lists only inquiries whose manifest has this id.
    pub manifest: Option<String>,
    /// Lists only inquiries of this type.
    pub kind: Option<String>,
    /// Lists only inquiries that have this value for any of their inputs.
    pub any_input: Option<String>,
    /// Maximum number of items on the page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub limit: Option<usize>,
    /// The `next` value of the previous page.
    pub cursor: Option<String>,
    /// Lists only inquiries whose inputs have these values. The query has them as `input.NAME=VALUE`.
    #[serde(skip)]
    pub inputs: BTreeMap<String, String>,
}

/// The start of the name of a query parameter that holds the value of an input, as in `input.serial=SN13`.
pub const INPUT_PREFIX: &str = "input.";

/// The status of an inquiry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum InquiryStatus {
    /// The inquiry's steps are running or waiting.
    Running,
    /// Ended with a finding.
    Concluded,
    /// Ended without a finding.
    Aborted,
}
