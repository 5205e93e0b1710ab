//! Computes the finding of one period or range, and renders its reports.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_codec::archive::Archive;
use inquisitor_decision::numbers::Numbers;
use inquisitor_decision::revisions::Combined;
use inquisitor_decision::{Carryover, Division, Observations};
use inquisitor_journal::BASIS;
use inquisitor_journal::lineage::Period;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::{AlarmCause, mark_pauses};
use inquisitor_model::finding::{Finding, Remark};
use inquisitor_model::reading::CLOCK_TOLERANCE;
use inquisitor_report::{AlarmLog, ReportInput, StepOutcome, word};
use inquisitor_values::{Digest, Failure, InquiryId, InstrumentId, TimeSpan, Timestamp};
use tokio::sync::mpsc;

use super::census::Census;
use super::judge::{Judged, judge, judge_in_parts, lead_from, lead_in_of, question, too_slow};
use super::load::{Loaded, Loader, Readings, max_at_once, max_readings};
use super::{narrow, remarks};
use crate::basis::{EarlierPeriod, Edit, PeriodBasis};
use crate::commit::load;
use crate::conclude::reports::{self, Report};
use crate::conclude::{Concluder, outcomes};
use crate::error::EngineError;
use crate::judge::{Judge, behind};
use crate::series::chunks::{problem, read_chunk};
use crate::series::spans::Span;
use crate::series::{DamagedChunk, SeriesReader};

/// The maximum number of earlier periods from which the lead-in (the readings just before a span) is read.
const MAX_LEAD_IN_PERIODS: usize = 400;

/// A period or range whose finding is to be computed.
pub(super) struct Drawing {
    pub(super) span: Span,
    pub(super) reader: SeriesReader,
    pub(super) extent: Extent,
    /// Whether the span ends at the current time. If so, readings with future timestamps belong to the span,
    /// but cannot be judged.
    pub(super) reaches_now: bool,
    /// A remark for the finding, if the span covers a different time than its name suggests.
    pub(super) remark: Option<Remark>,
}

/// Which readings the reader of a [`Drawing`] provides.
pub(super) enum Extent {
    /// The reader provides all readings that are not in a closed period. Readings outside `open` arrived
    /// late, or come from a clock that is far ahead.
    Period { open: Range<Timestamp> },
    /// The reader provides the readings of the span and of its lead-in (the readings just before it). For a
    /// chart the losses of rounds are skipped, because reading them is slow. A proof needs all readings at once.
    Range {
        instrument: Option<String>,
        is_chart: bool,
        is_proof: bool,
        needs_estimates: bool,
        has_all_charts: bool,
    },
}

impl Extent {
    fn question(&self, combined: Combined, times: &Range<Timestamp>) -> Combined {
        let mut question = question(combined, times);
        if let Self::Range { has_all_charts, .. } = self {
            narrow::to_range(&mut question, *has_all_charts);
        }
        question
    }
}

/// A period or a range with its computed finding.
pub struct DrawnPeriod {
    /// The summary of the period. Its sizes and the digests of its reports are not filled in.
    pub period: Period,
    /// The finding of the period.
    pub finding: Finding,
    /// The plan that the readings were evaluated against.
    pub plan: Plan,
    /// The readings that were judged.
    pub observed: Observations,
    /// All readings that were loaded to compute the finding. Empty for a range that was judged in parts.
    pub readings: Archive,
    /// The chunks that could not be loaded.
    pub damaged: Vec<DamagedChunk>,
}

/// Computes the finding, and sends the wanted reports to `rendered`. `id` may be any inquiry of the lineage,
/// which is the chain of inquiries that edits of one manifest created.
pub(super) async fn draw(
    concluder: &Concluder,
    id: &InquiryId,
    drawing: Drawing,
    is_wanted: impl Fn(&str) -> bool + Send + 'static,
    rendered: mpsc::Sender<Report>,
) -> Result<DrawnPeriod, EngineError> {
    let Drawing { span, reader, extent, reaches_now, remark } = drawing;
    let now = concluder.clock.now();
    let journal = concluder.journal.as_ref();
    let executor = &concluder.executor;
    let inquiry = span.revisions.newest.clone();
    let tenant = &inquiry.bounds.tenant;
    let times = span.from..span.until;
    let replaced = span.revisions.replaced();
    let mut question = extent.question(Combined::of(&inquiry.plan, &replaced), &times);
    let (wanted, most) = match extent {
        Extent::Period { .. } => (Timestamp::MIN..Timestamp::MAX, u64::MAX),
        Extent::Range { .. } => (
            lead_from(&question.plan, &times)..if reaches_now { Timestamp::MAX } else { times.end },
            max_readings(concluder),
        ),
    };
    let began = span.revisions.at(Timestamp::MIN).submitted;
    let with_import = |instruments: &BTreeSet<&str>| {
        extent.question(Combined::with_import(&inquiry.plan, &replaced, instruments, began), &times)
    };
    let max_at_once = max_at_once(concluder, matches!(extent, Extent::Range { needs_estimates: true, .. }));
    let mut division = None;
    if matches!(extent, Extent::Range { instrument: None, is_proof: false, .. })
        && reader.at_most(&wanted) > max_at_once
    {
        // The division must hold whichever sensors turn out to have imports.
        let finest = if span.from < began {
            Division::of(&with_import(&inquiry.plan.instruments.keys().map(InstrumentId::as_str).collect()))
        } else {
            Division::of(&question)
        };
        if finest.parts().len() > 1 {
            division = Some(finest);
        }
    }
    let slots = if division.is_some() { &concluder.long_ranges } else { &concluder.slots };
    let slot = slots.wait(Some(tenant), 1).await;
    let mut stops = Carryover::default();
    stops.losses = span.revisions.stops();
    let (steps, mut unread) = match extent {
        Extent::Range { is_chart: true, .. } => (Vec::new(), stops),
        _ => of_rounds(concluder, &span, stops).await?,
    };
    let mut log = concluder.alarm_log(id, Some(span.name.clone()), span.from, span.until).await?;
    // The stored summary of a watch may be older than its latest channel.
    // An alarm that is listed only for a late note says nothing about the channels of this time.
    let own_alarms = log.alarms.iter().filter(|alarm| alarm.concerns(span.from, span.until));
    for incident in own_alarms.map(|alarm| &alarm.incident) {
        if incident.topic.cause == AlarmCause::NoData {
            unread.expect_channel(
                &question.plan,
                &incident.quantity,
                &incident.topic.subject,
                incident.raised,
            );
        }
    }
    let loader = Loader { concluder, tenant, span: times.clone(), wanted, most };
    let mut guard = None;
    let Loaded { readings, census, damaged, room } = if let Some(division) = division {
        loader.in_parts(reader, division, max_at_once).await?
    } else {
        let room = loader.reserve(0, reader.at_most(&loader.wanted)).await;
        // Only a period needs the crash guard, because only a period is recomputed automatically after a crash.
        if matches!(extent, Extent::Period { .. }) {
            let begun = executor.crash_guard().begin(tenant, &["period", id], 0).await;
            guard = Some(begun.map_err(|times| problem(Failure::HostDied { times }))?);
        }
        loader.at_once(reader, room).await?
    };
    let held = (slot, room, guard);
    let mut imported = BTreeSet::from_iter(census.imported.iter().map(String::as_str));
    imported.extend(damaged.iter().filter_map(|one| one.imported_for.as_deref()));
    if span.from < began && !imported.is_empty() {
        question = with_import(&imported);
    }
    unread.losses.merge(&census.losses);
    for chunk in &damaged {
        chunk.add_losses(&question, &times, &mut unread.losses);
    }
    let (open, (lead, earlier)) = match extent {
        Extent::Period { open } => {
            (Some(open), earlier_readings(concluder, id, &question.plan, &times).await?)
        }
        Extent::Range { instrument, .. } => {
            if let Some(id) = instrument {
                let complete = if damaged.is_empty() { Some(&census) } else { None };
                narrow::to_instrument(&mut question, &mut log, &id, complete);
            }
            unread.losses.retain_instruments(|id| question.plan.instruments.contains_key(id));
            Default::default()
        }
    };
    let edits = remarks::edits(journal, &span, &question.plan);
    // The finding of an arbitrary range is not in the ledger, so it gets no checkpoint and no signer.
    let checkpoint = journal.checkpoint().await?;
    let signer = journal.verifier_key().filter(|_| open.is_some());
    let checkpoint = open.is_some().then_some(checkpoint);
    let work = move |stop: &AtomicBool| {
        // Hold the slot, the memory and the crash guard until the thread is done, even if the caller has
        // stopped waiting.
        let _held = held;
        let steps = Vec::from_iter(steps.into_iter().filter_map(|step| census.outcome(step)));
        let mut unread = unread_in(unread, &span, &question.plan, &census);
        for (instrument, latest) in &census.latest {
            if reaches_now && *latest > now + CLOCK_TOLERANCE {
                unread.clocks_ahead.insert(instrument.clone(), latest.abs_diff(now));
            }
        }
        let (mut draft, observed, readings) = match readings {
            Readings::Unpacked(readings) => {
                let own = readings.filtered(|time| times.contains(&time));
                let Judged { draft, own } =
                    judge(&question, &times, own, &readings, lead, &unread, stop).ok_or_else(too_slow)?;
                (draft, Observations::Whole(own), readings)
            }
            Readings::Packed(packed, division) => {
                let (draft, own) = judge_in_parts(&question, &times, packed, &division, &unread, stop)
                    .ok_or_else(too_slow)?;
                (draft, Observations::Divided(own), Archive::default())
            }
        };
        let own_remarks = [
            remark,
            census.remark_on_imports(),
            remarks::carried(&draft, &span),
            open.and_then(|open| remarks::strays(&readings, &open)),
        ];
        let remarks: Vec<Remark> = own_remarks.into_iter().flatten().chain(edits).collect();
        draft.prepend_remarks(remarks.clone());
        let mut finding = word(draft);
        mark_pauses(&mut finding, &log.pauses);
        let plan = question.plan;
        let input = ReportInput {
            inquiry: &span.revisions.newest.id,
            plan: &plan,
            edits: &question.edits,
            finding: &finding,
            submitted: span.revisions.newest.submitted,
            checkpoint: checkpoint.as_ref().map(|one| (one.size, one.root.as_str())),
            signer: signer.as_deref(),
            steps: &steps,
            log: Some(&log),
        };
        reports::render(&input, &Numbers::of_observations(&plan, &observed, stop), &is_wanted, &rendered)?;
        if stop.load(Ordering::Relaxed) {
            // A report may lack readings.
            return Err(too_slow());
        }
        if is_wanted(BASIS) {
            let edits = span
                .revisions
                .earlier
                .iter()
                .zip(replaced)
                .map(|(one, replaced)| Edit { predecessor: one.id.clone(), at: replaced.until })
                .collect();
            let basis = PeriodBasis {
                from: span.from,
                until: span.until,
                earlier,
                unread: unread.into(),
                remarks: finding.remarks[..remarks.len()].to_vec(),
                remarks_details: remarks,
                edits,
                pauses: log.pauses.clone(),
            };
            reports::send_basis(&basis, &rendered)?;
        }
        Ok(DrawnPeriod {
            period: summary(&span, &plan, &finding, &census, &log),
            finding,
            plan,
            observed,
            readings,
            damaged,
        })
    };
    concluder.draw(work, std::future::pending()).await?
}

/// Returns the step outcomes of the span's inquiries, and `unread` with the data that these inquiries did not
/// read.
async fn of_rounds(
    concluder: &Concluder,
    span: &Span,
    mut unread: Carryover,
) -> Result<(Vec<StepOutcome>, Carryover), EngineError> {
    let journal = concluder.journal.as_ref();
    let executor = &concluder.executor;
    let mut steps = Vec::<StepOutcome>::new();
    for revision in span.revisions.iter().rev() {
        let inquiry = load(journal, &revision.id).await?;
        let behind = behind(journal, executor.sources(), &inquiry, false).await?;
        let judge = Box::pin(Judge::load(journal, &inquiry, &concluder.clock)).await?;
        let own = judge.unread(&inquiry.plan, &behind);
        unread.expect_channels_of(judge.channels(), span.until);
        unread.losses.merge(&own.recoverable);
        unread.losses.merge(&own.losses);
        unread.lost.extend(own.lost);
        unread.behind.extend(own.behind);
        unread.clock_steps.splice(0..0, own.clock_steps);
        let known: BTreeSet<String> = steps.iter().map(|one| one.step.clone()).collect();
        steps.extend(outcomes(&inquiry).into_iter().filter(|one| !known.contains(&one.step)));
    }
    // A site's backlog goes to the inquiry that runs when it arrives.
    let mut last = span.revisions.newest.id.clone();
    while span.revisions.newest.plan.site.is_some()
        && let Some(successor) = journal.lineage(&last).await?.0.successor
        && let Some(later) = journal.definition(&successor).await?
    {
        let judge = Box::pin(Judge::load(journal, &later, &concluder.clock)).await?;
        unread.losses.merge(&judge.unread(&later.plan, &[]).losses);
        last = successor;
    }
    Ok((steps, unread))
}

/// Reads the lead-in (the readings just before the span) from closed periods, as far as their readings are
/// still stored, are sound and fit into memory. Also returns the periods that were read.
async fn earlier_readings(
    concluder: &Concluder,
    id: &InquiryId,
    plan: &Plan,
    span: &Range<Timestamp>,
) -> Result<(Archive, Vec<EarlierPeriod>), EngineError> {
    let store = concluder.journal.as_ref();
    let mut lead = Archive::default();
    let mut earlier = Vec::new();
    for Period { until, .. } in store
        .periods(
            id,
            lead_from(plan, span) + TimeSpan::NANOSECOND..span.start + TimeSpan::NANOSECOND,
            MAX_LEAD_IN_PERIODS,
        )
        .await?
    {
        let Some(chunk) = store.period_readings(id, until).await? else { break };
        let Some(readings) = read_chunk(store, &chunk, None).await? else { break };
        earlier.push(EarlierPeriod { until, readings: chunk.digest() });
        lead.extend(lead_in_of(plan, span, until, &readings));
        if lead.readings() as u64 > max_readings(concluder) / 2 {
            break;
        }
    }
    Ok((lead, earlier))
}

/// Narrows the summary of unread data to the span. Rows that made a round fail have no timestamps, so they
/// count only for instruments with failed rounds in the span.
fn unread_in(mut unread: Carryover, span: &Span, plan: &Plan, census: &Census) -> Carryover {
    let steps = plan.steps.iter().filter(|step| census.failures.contains_key(&step.name));
    let failed: BTreeSet<&str> = steps.filter_map(|step| step.action.instrument()).collect();
    unread.lost.retain(|id| failed.contains(id.as_str()));
    unread.behind.retain(|id| failed.contains(id.as_str()));
    unread.losses.retain_between(span.from, span.until - TimeSpan::NANOSECOND);
    unread
        .clock_steps
        .retain(|set| [set.from, set.to].iter().any(|time| (span.from..span.until).contains(time)));
    unread
}

fn summary(span: &Span, plan: &Plan, finding: &Finding, census: &Census, log: &AlarmLog) -> Period {
    Period {
        name: span.name.clone(),
        inquiry: span.revisions.newest.id.clone(),
        from: span.from,
        until: span.until,
        verdict: finding.verdict,
        readings: plan.instruments.keys().filter_map(|id| census.of_instruments.get(id.as_str())).sum(),
        alarms: log.alarms.len() as u64,
        readings_bytes: None,
        report_bytes: 0,
        artifacts: reports::names(plan).into_iter().map(|name| (name, Digest::default())).collect(),
    }
}
