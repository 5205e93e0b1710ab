//! Draws the finding of one period, and renders its reports.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::atomic::AtomicBool;

use inquisitor_findings::Carryover;
use inquisitor_findings::finding::Finding;
use inquisitor_findings::format::counted;
use inquisitor_findings::numbers::Numbers;
use inquisitor_findings::reading::Observed;
use inquisitor_journal::archive::Archive;
use inquisitor_journal::lineage::{Chunk, Period};
use inquisitor_journal::{BASIS, Failure};
use inquisitor_manifest::plan::Plan;
use inquisitor_report::{AlarmLog, ReportInput, StepOutcome};
use tokio::sync::mpsc;

use super::chunks::{problem, read_chunk};
use super::judge::{Judged, judge, lead_from, lead_in_of, plan_of};
use super::remarks;
use super::spans::Span;
use crate::basis::{EarlierPeriod, PeriodBasis};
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
    pub(super) open: Range<i64>,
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

/// Draws the finding, and sends the wanted reports to `rendered`. `id` is any inquiry of the lineage.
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
    let times = span.from..span.until;
    let (steps, plan) = (outcomes(&inquiry), plan_of(&span.inquiry.plan, &times));
    drop(inquiry);
    for chunk in chunks {
        readings.extend(read_chunk(journal, chunk).await?);
    }
    let (lead, earlier) = earlier_readings(concluder, id, &plan, &times).await?;
    let log = concluder.alarm_log(id, Some(span.name.clone()), span.from, span.until).await?;
    let takeovers = remarks::takeovers(journal.lineages()?, &span).await?;
    let (checkpoint, signer) = (journal.checkpoint().await?, journal.verifier_key());
    let work = move |stop: &AtomicBool| {
        // Held until the thread is done, also if nobody waits for it any more.
        let _held = held;
        let own = readings.filtered(|time| times.contains(&time));
        let (steps, unread) = (steps_of(steps, &own), unread_in(unread, &span, &plan, &own));
        let Judged { mut finding, own } = judge(&plan, &times, own, &readings, lead, &unread, stop)
            .ok_or_else(|| problem("its finding takes too long"))?;
        let own_remarks = [remark, remarks::carried(&finding, &span), remarks::strays(&readings, &open)];
        let remarks: Vec<String> = takeovers.into_iter().chain(own_remarks.into_iter().flatten()).collect();
        finding.remarks.splice(0..0, remarks.clone());
        let input = ReportInput {
            inquiry: &span.inquiry.id,
            plan: &plan,
            finding: &finding,
            submitted: span.inquiry.submitted,
            checkpoint: Some((checkpoint.size, checkpoint.root.as_str())),
            signer: signer.as_deref(),
            steps: &steps,
            log: Some(&log),
        };
        reports::render(&input, &Numbers::new(&plan, &own, stop), &is_wanted, &rendered)?;
        if is_wanted(BASIS) {
            let basis =
                PeriodBasis { from: span.from, until: span.until, earlier, unread: unread.into(), remarks };
            reports::send_basis(&basis, &rendered)?;
        }
        Ok(DrawnPeriod { period: summary(&span, &plan, &finding, &own, &log), finding, readings })
    };
    concluder.draw(work, std::future::pending()).await?
}

/// The lead-in from closed periods, as far as they are kept and fit into memory, and those periods.
async fn earlier_readings(
    concluder: &Concluder,
    id: &str,
    plan: &Plan,
    span: &Range<i64>,
) -> Result<(Archive, Vec<EarlierPeriod>), EngineError> {
    let (store, mut lead, mut earlier) = (concluder.journal.lineages()?, Archive::default(), Vec::new());
    for Period { until, .. } in
        store.periods(id, lead_from(plan, span) + 1..span.start + 1, MAX_LEAD_IN_PERIODS).await?
    {
        let Some(chunk) = store.period_readings(id, until).await? else { break };
        earlier.push(EarlierPeriod { until, readings: chunk.digest() });
        lead.extend(lead_in_of(plan, span, until, &read_chunk(concluder.journal.as_ref(), chunk).await?));
        if lead.readings() as u64 > max_readings(concluder) / 2 {
            break;
        }
    }
    Ok((lead, earlier))
}

/// The unread data that concern the span. Rows that a round failed on have no times, so they count where rounds failed.
fn unread_in(mut unread: Carryover, span: &Span, plan: &Plan, own: &Archive) -> Carryover {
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
