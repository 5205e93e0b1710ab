//! Draws the finding of one period, and renders its reports.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicBool;

use inquisitor_findings::finding::Finding;
use inquisitor_findings::format::counted;
use inquisitor_findings::numbers::Numbers;
use inquisitor_findings::reading::Observed;
use inquisitor_findings::{Memory, conclude_period, lead_in};
use inquisitor_journal::Failure;
use inquisitor_journal::archive::Archive;
use inquisitor_journal::thread::{Chunk, Period};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Artifact, ArtifactFormat, ArtifactKind};
use inquisitor_report::{AlarmLog, ReportInput, StepOutcome};
use tokio::sync::mpsc;

use super::chunks::{problem, read_chunk};
use super::remarks;
use super::spans::Span;
use crate::commit::load;
use crate::conclude::reports::{self, Report};
use crate::conclude::{Concluder, outcomes, readings_memory};
use crate::error::EngineError;
use crate::history::load::{behind, read_history};

/// The most readings of a period. With more, it closes early, and another part of it begins.
const MAX_READINGS: u64 = 3_000_000;
/// Bytes of memory that a reading takes while its period is drawn, with its share of the lead-in.
const READING_BYTES: u64 = 512;
/// The most earlier periods from which the lead-in is read.
const MAX_LEAD_IN_PERIODS: usize = 400;

/// The most readings of a period on this host.
pub(super) fn max_readings(concluder: &Concluder) -> u64 {
    MAX_READINGS.min(((concluder.executor.host().memory.whole() as u64) << 20) / READING_BYTES)
}

/// A period that is to be drawn.
pub(super) struct Drawing {
    pub(super) span: Span,
    /// The readings that are in no closed period: those of `chunks`, and `unarchived`.
    pub(super) chunks: Vec<Chunk>,
    pub(super) unarchived: Archive,
    /// Readings outside this range belong to no period that is open. They are late, or from a clock that is far ahead.
    pub(super) open: std::ops::Range<i64>,
    /// A remark for the finding, if the span is not the whole period.
    pub(super) remark: Option<String>,
}

/// A period that was drawn.
pub(super) struct DrawnPeriod {
    /// Without sizes, and without the digests of its reports.
    pub(super) period: Period,
    pub(super) finding: Finding,
    /// All readings that are in no closed period.
    pub(super) readings: Archive,
}

/// Draws the finding, and sends the wanted reports to `rendered`. `id` is any inquiry of the thread.
pub(super) async fn draw(
    concluder: &Concluder,
    id: &str,
    drawing: Drawing,
    is_wanted: impl Fn(&str) -> bool + Send + 'static,
    rendered: mpsc::Sender<Report>,
) -> Result<DrawnPeriod, EngineError> {
    let Drawing { span, chunks, unarchived: mut readings, open, remark } = drawing;
    let (journal, executor) = (concluder.journal.as_ref(), &concluder.executor);
    let (tenant, memory) = (span.inquiry.bounds.tenant.as_str(), &executor.host().memory);
    let slot = concluder.slots.wait(Some(tenant), 1).await;
    let inquiry = load(journal, &span.inquiry.id).await?;
    let bytes = chunks.iter().map(|chunk| chunk.readings).sum::<u64>() * READING_BYTES;
    let weight = (usize::try_from(bytes).unwrap_or(usize::MAX).max(readings_memory(&inquiry)) >> 20)
        .min(memory.whole());
    let room = memory.wait(Some(tenant), weight).await;
    let guard = executor.crash_guard().begin(tenant, &["period", id], 0).await;
    let held = (slot, room, guard.map_err(|times| problem(Failure::HostDied { times }))?);

    let behind = behind(journal, executor.sources(), &inquiry, false).await?;
    let unread = read_history(journal, &inquiry, true).await?.unread(&inquiry.plan, &behind);
    let (steps, plan) = (outcomes(&inquiry), plan_of(&span));
    drop(inquiry);
    for chunk in chunks {
        readings.extend(read_chunk(journal, chunk).await?);
    }
    let lead_from = span.from.saturating_sub_unsigned(lead_in(&plan));
    let lead = earlier_readings(concluder, id, lead_from, span.from).await?;
    let log = concluder.alarm_log(id, Some(span.name.clone()), span.from, span.until).await?;
    let takeovers = remarks::takeovers(journal.threads()?, &span).await?;
    let checkpoint = journal.checkpoint().await?;
    let work = move |stop: &AtomicBool| {
        // Held until the thread is done, also if nobody waits for it any more.
        let _held = held;
        let own = readings.filtered(|time| (span.from..span.until).contains(&time));
        let mut longer = lead;
        longer.extend(readings.filtered(|time| (lead_from..span.until).contains(&time)));
        let (steps, unread) = (steps_of(steps, &own), unread_in(unread, &span, &plan, &own));
        let (own, longer) = (observed(own, &plan), observed(longer.filtered(|_| true), &plan));
        let mut finding = conclude_period(stop, &plan, &own, &longer, &unread)
            .ok_or_else(|| problem("its finding takes too long"))?;
        let own_remarks = [remark, remarks::carried(&finding, &span), remarks::strays(&readings, &open)];
        finding.remarks.splice(0..0, takeovers.into_iter().chain(own_remarks.into_iter().flatten()));
        let input = ReportInput {
            inquiry: &span.inquiry.id,
            plan: &plan,
            finding: &finding,
            submitted: span.inquiry.submitted,
            checkpoint: Some((checkpoint.size, checkpoint.root.as_str())),
            steps: &steps,
            log: Some(&log),
        };
        reports::render(&input, &Numbers::new(&plan, &own, stop), is_wanted, &rendered)?;
        Ok(DrawnPeriod { period: summary(&span, &plan, &finding, &own, &log), finding, readings })
    };
    concluder.draw(work, std::future::pending()).await?
}

/// The plan whose requirements cover the span. Their `until` is inclusive, so it is a nanosecond before the next period.
fn plan_of(span: &Span) -> Plan {
    let mut plan = span.inquiry.plan.clone();
    for asked in &mut plan.requirements {
        asked.from = asked.from.max(Some(span.from));
        asked.until = Some(asked.until.unwrap_or(i64::MAX).min(span.until - 1));
    }
    plan.requirements.retain(|asked| asked.from <= asked.until);
    if plan.reporting.artifacts.is_empty() {
        let (kind, format) = (ArtifactKind::ComplianceReport, ArtifactFormat::Pdf);
        plan.reporting.artifacts.push(Artifact { kind, format, parameters: Default::default() });
    }
    plan
}

/// The readings of closed periods from `from` on, as far as they are kept and fit into memory.
async fn earlier_readings(
    concluder: &Concluder,
    id: &str,
    from: i64,
    until: i64,
) -> Result<Archive, EngineError> {
    let (store, mut lead) = (concluder.journal.threads()?, Archive::default());
    for period in store.periods(id, from + 1..until + 1, MAX_LEAD_IN_PERIODS).await? {
        let Some(chunk) = store.period_readings(id, period.until).await? else { break };
        let kept = read_chunk(concluder.journal.as_ref(), chunk).await?;
        lead.extend(kept.filtered(|time| (from..period.until).contains(&time)));
        if lead.readings() as u64 > max_readings(concluder) / 2 {
            break;
        }
    }
    Ok(lead)
}

/// A predecessor or a successor may have other instruments.
fn observed(archive: Archive, plan: &Plan) -> Vec<Observed> {
    archive.into_observed().into_iter().filter(|one| plan.instruments.contains_key(&one.instrument)).collect()
}

/// The unread data that concern the span. Rows that a round failed on have no times, so they count where rounds failed.
fn unread_in(mut unread: Memory, span: &Span, plan: &Plan, own: &Archive) -> Memory {
    let failed: BTreeSet<&str> = own.failures().map(|(step, ..)| step).collect();
    let steps = plan.steps.iter().filter(|step| failed.contains(step.name.as_str()));
    let failed: BTreeSet<&str> = steps.filter_map(|step| step.action.instrument()).collect();
    unread.lost.retain(|id| failed.contains(id.as_str()));
    unread.behind.retain(|id| failed.contains(id.as_str()));
    unread.losses.retain_between(span.from, span.until - 1);
    unread
}

/// The steps that had readings or failures in the period.
fn steps_of(steps: Vec<StepOutcome>, own: &Archive) -> Vec<StepOutcome> {
    let mut readings: BTreeMap<&str, usize> = BTreeMap::new();
    own.entries().for_each(|entry| *readings.entry(&entry.shape.step).or_default() += 1);
    let failures: BTreeMap<&str, String> = own
        .failures()
        .map(|(step, rounds, last)| {
            (step, format!("{} brought no readings; the last: {last}", counted(rounds as u64, "round")))
        })
        .collect();
    let in_period = |step: StepOutcome| {
        let (readings, message) = (readings.get(step.step.as_str()), failures.get(step.step.as_str()));
        let outcome = readings.map(|_| "completed").or(message.map(|_| "failed"))?.to_owned();
        Some(StepOutcome {
            outcome,
            message: message.cloned(),
            readings: readings.copied().unwrap_or(0),
            files: Vec::new(),
            ..step
        })
    };
    steps.into_iter().filter_map(in_period).collect()
}

fn summary(span: &Span, plan: &Plan, finding: &Finding, own: &[Observed], log: &AlarmLog) -> Period {
    Period {
        name: span.name.clone(),
        inquiry: span.inquiry.id.clone(),
        from: span.from,
        until: span.until,
        verdict: finding.verdict,
        readings: own.iter().map(|one| one.observation.len() as u64).sum(),
        alarms: log.alarms.len() as u64,
        readings_bytes: None,
        report_bytes: 0,
        artifacts: reports::names(plan).into_iter().map(|name| (name, String::new())).collect(),
    }
}
