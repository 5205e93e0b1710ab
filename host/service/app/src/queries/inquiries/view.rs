//! Converts the conductor's records of an inquiry to the types that clients see.

use std::collections::BTreeMap;

use inquisitor_api_types::inquiries::{
    HeldDevice, InquiryDetails, InquiryInstrument, InquiryOrigin, InquiryStatus, InquirySummary,
    InterimFinding, PlanStep, PlanSummary, Question, RequirementState, StepDetails, StepKind, StepUsage,
};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_conductor::{Removed, Summary, SummaryStage};
use inquisitor_engine::{Engine, next_attempt, outcomes};
use inquisitor_executor::Work;
use inquisitor_executor::catalogue::View;
use inquisitor_journal::{Inquiry, Status, StepRecord, StepResult, StepState, open_questions};
use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_manifest::spec::Calendar;
use inquisitor_report::certificate;
use inquisitor_values::{TenantName, TimeSpan, Timestamp};
use semver::Version;

/// Converts a stored summary to the form that lists show. The inquiry's current state is not filled in.
pub fn summary(summary: Summary) -> InquirySummary {
    let (status, verdict, reason, ended) = match summary.stage {
        SummaryStage::Running => (InquiryStatus::Running, None, None, None),
        SummaryStage::Concluded { verdict, at } => (InquiryStatus::Concluded, Some(verdict), None, Some(at)),
        SummaryStage::Aborted { reason, at } => (InquiryStatus::Aborted, None, Some(reason), Some(at)),
    };
    InquirySummary {
        id: summary.id.to_string(),
        manifest_id: summary.manifest_id,
        name: summary.name,
        manifest_digest: summary.manifest_digest,
        tenant: summary.tenant.into(),
        kind: summary.kind,
        tags: summary.tags,
        inputs: summary.inputs,
        origin: summary.origin,
        submitted: Rfc3339(summary.submitted),
        status,
        verdict,
        state: None,
        reason,
        ended: ended.map(Rfc3339),
        steps: summary.steps,
        recorded: summary.recorded,
        continuous: summary.continuous,
        cancel_requested: summary.cancel_requested.is_some(),
        missed: summary.missed,
        queued: summary.queued,
    }
}

/// The summary of an inquiry that is being submitted. The caller fills in its id and time.
pub(crate) fn new_inquiry(plan: &Plan, tenant: &TenantName, origin: InquiryOrigin) -> InquirySummary {
    InquirySummary {
        id: String::new(),
        manifest_id: plan.manifest_id.clone(),
        name: plan.name.clone(),
        manifest_digest: plan.manifest_digest.clone(),
        tenant: tenant.to_string(),
        kind: plan.kind.clone(),
        tags: plan.tags.clone(),
        inputs: plan.inputs.iter().map(|input| (input.name.clone(), input.text())).collect(),
        origin,
        submitted: Rfc3339(Timestamp::now()),
        status: InquiryStatus::Running,
        verdict: None,
        state: None,
        reason: None,
        ended: None,
        steps: u32::try_from(plan.steps.len()).unwrap_or(u32::MAX),
        recorded: 0,
        continuous: plan.is_continuous(),
        cancel_requested: false,
        missed: 0,
        queued: true,
    }
}

/// What an inquiry that has not begun is waiting for.
pub(super) struct Queue {
    /// The number of inquiries ahead of it in the queue.
    pub(super) before: Option<usize>,
    pub(super) waits_for: Option<HeldDevice>,
}

impl Queue {
    fn reason(&self) -> String {
        match (&self.waits_for, self.before) {
            (Some(HeldDevice { device, inquiry: Some(holder) }), _) => {
                format!("it waits for {device}, which inquiry {holder} holds")
            }
            (Some(HeldDevice { device, inquiry: None }), _) => {
                format!("it waits for {device}, which an inquiry of another tenant holds")
            }
            (None, None | Some(0)) => "it waits for its turn to run".to_owned(),
            (None, Some(1)) => "it waits for its turn to run, behind 1 other of its tenant".to_owned(),
            (None, Some(count)) => {
                format!("it waits for its turn to run, behind {count} others of its tenant")
            }
        }
    }
}

/// Builds the details of an inquiry: its steps, its finding, and the reasons that `engine` gives for waiting
/// steps.
///
/// `inquiry` was read after `summary`, so the inquiry may have ended in between. If its readings were
/// removed, `removed` gives the reason.
pub(super) fn details(
    engine: &Engine,
    mut summary: InquirySummary,
    inquiry: Inquiry,
    removed: Option<&Removed>,
    queue: Queue,
    of_cluster: Option<&'static str>,
) -> InquiryDetails {
    let obstacle = if inquiry.status == Status::Running {
        obstacle(engine, of_cluster, Work::of(&inquiry))
    } else {
        None
    };
    let step_details = steps(engine, &inquiry, obstacle, Timestamp::now());
    let mut instruments = instruments(&inquiry.plan);
    if inquiry.status == Status::Running {
        let installed = engine.executor().catalogue().visible_to(&inquiry.bounds.tenant);
        instruments.values_mut().for_each(|one| one.newer_version = newer_version(&installed, one));
    }
    let states = inquiry.interim.iter().flat_map(|interim| interim.finding.states());
    let states: Vec<RequirementState> = states.map(Into::into).collect();
    summary.state = states.iter().map(|one| one.state).max();
    let questions = questions(&inquiry);
    let interim =
        inquiry.interim.map(|interim| InterimFinding { finding: interim.finding, at: Rfc3339(interim.at) });
    let mut details = InquiryDetails {
        labels: inquisitor_model::watch_labels::WatchLabels::of(&inquiry.plan).of_watch().0.clone(),
        failed_cleanups: Vec::new(),
        inquiry: summary.clone(),
        message: obstacle.map(str::to_owned),
        queued_before: None,
        waits_for: None,
        questions,
        certificate_refusals: Vec::new(),
        finding: None,
        interim,
        states,
        has_alarms: inquiry.plan.has_alarms(),
        period: inquiry
            .plan
            .calendar()
            .map(|Calendar { length, time_zone }| format!("{length:?}, ").to_lowercase() + time_zone),
        predecessor: None,
        successor: None,
        artifacts: Vec::new(),
        instruments,
        step_details,
    };
    match inquiry.status {
        Status::Running if inquiry.steps.is_empty() => {
            let reason = obstacle.map_or_else(|| queue.reason(), str::to_owned);
            details.message = Some(format!("no step has begun: {reason}"));
            details.queued_before = queue.before;
            details.waits_for = queue.waits_for;
        }
        Status::Running | Status::Ended { .. } => {}
        Status::Concluded { finding, artifacts, at } => {
            summary.status = InquiryStatus::Concluded;
            summary.verdict = Some(finding.verdict);
            summary.ended = Some(Rfc3339(at));
            details.finding = Some(*finding);
            details.interim = None;
            details.artifacts = artifacts.into_iter().map(|(name, _)| name).collect();
        }
        Status::Aborted { reason, at } => {
            summary.status = InquiryStatus::Aborted;
            summary.reason.get_or_insert_with(|| reason.name().to_owned());
            summary.ended = Some(Rfc3339(at));
            details.message = Some(reason.to_string());
        }
    }
    if let Some(removed) = removed {
        details.message.get_or_insert_with(|| no_readings(removed));
        // A step that has an executor has run. If it still appears as `not run`, its record must have been
        // removed.
        for step in &mut details.step_details {
            if step.outcome == "not run" && step.executor.is_some() {
                "removed".clone_into(&mut step.outcome);
            }
        }
    }
    details.inquiry = summary;
    if inquiry.plan.has_cleanup() {
        details.failed_cleanups = inquisitor_report::failed_cleanups(&details.step_outcomes());
    }
    // The steps that a certificate rests on are unknown once their records have been removed.
    if let Some(finding) = &details.finding
        && removed.is_none()
        && inquiry.plan.uses_certificates()
    {
        details.certificate_refusals =
            certificate::refusals(&inquiry.plan, finding, &details.step_outcomes());
    }
    details
}

fn questions(inquiry: &Inquiry) -> Vec<Question> {
    let open = open_questions(inquiry).into_iter().map(|open| Question {
        step: open.step.to_owned(),
        question: open.question.to_owned(),
        answer: open.answer.cloned(),
        since: Rfc3339(open.since),
    });
    open.collect()
}

/// Returns the message that explains why an inquiry's readings and logs are gone.
pub(super) fn no_readings(removed: &Removed) -> String {
    let at = Rfc3339(removed.at);
    format!("its readings and logs were removed at {at} ({}); the ledger keeps their digests", removed.rule)
}

pub(crate) fn plan_summary(plan: &Plan, tenant: TenantName) -> PlanSummary {
    PlanSummary {
        manifest_id: plan.manifest_id.clone(),
        name: plan.name.clone(),
        manifest_digest: plan.manifest_digest.clone(),
        tenant: tenant.into(),
        kind: plan.kind.clone(),
        tags: plan.tags.clone(),
        continuous: plan.is_continuous(),
        instruments: instruments(plan),
        steps: (0..plan.steps.len()).filter_map(|position| plan_step(plan, position)).collect(),
    }
}

fn instruments(plan: &Plan) -> BTreeMap<String, InquiryInstrument> {
    plan.instruments
        .iter()
        .map(|(id, instrument)| {
            let view = InquiryInstrument {
                labels: plan.instrument_labels.get(id.as_str()).cloned().unwrap_or_default().0,
                plugin: instrument.plugin.clone(),
                version: instrument.version.clone(),
                newer_version: None,
                digest: instrument.digest.to_string(),
                probe_interval_seconds: instrument.probe_interval.map(seconds),
            };
            (id.to_string(), view)
        })
        .collect()
}

fn newer_version(installed: &View, instrument: &InquiryInstrument) -> Option<String> {
    let own = Version::parse(&instrument.version).ok()?;
    let named = installed.installed().filter(|one| one.info.name == instrument.plugin);
    let newest = named.filter_map(|one| Version::parse(&one.info.version).ok()).max()?;
    if newest > own { Some(newest.to_string()) } else { None }
}

fn seconds(span: TimeSpan) -> f64 {
    std::time::Duration::from(span).as_secs_f64()
}

fn plan_step(plan: &Plan, position: usize) -> Option<PlanStep> {
    let step = plan.steps.get(position)?;
    let action = match &step.action {
        Action::SelfTest { .. } => StepKind::SelfTest,
        Action::Observe { .. } if step.is_cleanup => StepKind::Cleanup,
        Action::Observe { .. } => StepKind::Observe,
        Action::Ask { .. } => StepKind::Ask,
        Action::Analyze => StepKind::Analyze,
        Action::Report => StepKind::Report,
        Action::Close => StepKind::Close,
    };
    Some(PlanStep {
        position,
        name: step.name.clone(),
        phase: step.phase.clone(),
        action,
        instrument: step.action.instrument().map(str::to_owned),
        after: step.after.clone(),
    })
}

/// Returns the reason why no step can run now, if there is one. `of_cluster` is a reason that holds for all hosts.
fn obstacle(engine: &Engine, of_cluster: Option<&'static str>, work: Work) -> Option<&'static str> {
    if engine.executor().disk().is_full(work) {
        return Some("instruments wait, because the disk of this host is almost full");
    }
    of_cluster
}

/// Returns the state of the steps at `now`. `of_host` is set if a problem of the whole host keeps every step
/// from running.
fn steps(engine: &Engine, inquiry: &Inquiry, of_host: Option<&str>, now: Timestamp) -> Vec<StepDetails> {
    let outcomes = outcomes(inquiry);
    let steps = outcomes.into_iter().enumerate().filter_map(|(position, outcome)| {
        let step = plan_step(&inquiry.plan, position)?;
        let state = inquiry.steps.get(&position);
        let last = state.and_then(last_record);
        let current = state.filter(|state| state.record.is_none() && inquiry.status == Status::Running);
        let next_attempt =
            current.and_then(|state| next_attempt(&inquiry.plan, state)).filter(|next| *next > now);
        // A running attempt has a start time but no end time. A step that waits for a retry shows the times
        // of its previous attempt.
        let runs_since = if next_attempt.is_none() { current.map(|state| state.leased) } else { None };
        let instrument = current.and_then(|_| inquiry.plan.steps[position].action.instrument());
        let open_breaker = || engine.executor().open_breaker(inquiry, instrument?);
        let obstacle = current.and(of_host).map(str::to_owned).or_else(open_breaker);
        let last_failure = current.and_then(|state| failure(state.earlier.last()?));
        Some(StepDetails {
            step,
            outcome: match (current, next_attempt) {
                (None, _) => outcome.outcome.to_string(),
                (Some(_), None) => "running".to_owned(),
                (Some(_), Some(_)) => "waiting".to_owned(),
            },
            message: outcome.message.or(obstacle).or(last_failure),
            warning: last.and_then(|record| record.shortage).map(|shortage| shortage.to_string()),
            next_attempt: next_attempt.map(Rfc3339),
            attempts: outcome.attempts,
            round: state.map_or(0, |state| state.round),
            missed: state.map_or(0, |state| state.missed),
            history: state.map_or(0, |state| state.history.len() + state.counted.rounds),
            executor: state.map(|state| state.executor.clone()),
            readings: outcome.readings,
            files: outcome.files,
            started: runs_since.unwrap_or(last.map(|record| record.started)).map(Rfc3339),
            ended: if runs_since.is_none() { last.map(|record| Rfc3339(record.ended)) } else { None },
            usage: last.filter(|record| record.transcript.is_some()).map(usage),
            denials: last.map(|record| record.denials.clone()).unwrap_or_default(),
            transcript: last
                .and_then(|record| record.transcript.as_ref())
                .map(|transcript| transcript.digest().into()),
        })
    });
    steps.collect()
}

/// Returns the reason why an attempt failed or was skipped.
pub(super) fn failure(record: &StepRecord) -> Option<String> {
    match &record.result {
        StepResult::Failed(failure) => Some(failure.to_string()),
        StepResult::Skipped { reason } => Some(reason.to_string()),
        _ => None,
    }
}

/// The record of the last attempt that was recorded.
fn last_record(state: &StepState) -> Option<&StepRecord> {
    state.record.as_ref().or(state.earlier.last()).or(state.history.last().map(|(_, record)| record))
}

fn usage(record: &StepRecord) -> StepUsage {
    StepUsage {
        wall_seconds: seconds(record.usage.wall),
        fuel: record.usage.fuel,
        peak_memory: record.usage.peak_memory,
        host_calls: record.usage.host_calls,
        rows: record.usage.rows,
        dropped_log_lines: record.usage.dropped_log_lines,
    }
}

/// Returns the name of an attempt's outcome.
pub(crate) fn outcome(record: &StepRecord) -> &'static str {
    match &record.result {
        StepResult::Inline(_) | StepResult::Blob { .. } => "completed",
        StepResult::Failed(failure) => failure.name(),
        StepResult::Skipped { .. } => "skipped",
    }
}
