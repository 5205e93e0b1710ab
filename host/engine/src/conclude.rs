//! The end of an inquiry: from its records to a finding, from the finding to reports, and both into the journal.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_findings::files::FileRead;
use inquisitor_findings::finding::Finding;
use inquisitor_findings::numbers::Numbers;
use inquisitor_journal::{Command, Failure, Inquiry, JournalError, StepRecord, StepResult, StepState};
use inquisitor_manifest::plan::Plan;
use inquisitor_report::{ReportInput, StepOutcome};
use tokio::sync::mpsc;

use crate::Engine;
use crate::deaths::Running;
use crate::deliver::KeptReports;
use crate::error::EngineError;
use crate::history::{HistoryLocation, Occasion};
use crate::run::{Signals, Stop};

/// A report: file name and bytes.
type Report = (String, Vec<u8>);

/// Bytes of all reports of an inquiry that are kept with its finding. The others are blobs.
const MAX_INLINE_REPORT_BYTES: usize = 32 << 10;

impl Engine {
    /// Draw the finding from the records, write the reports, and conclude. `history` is what the driver kept of them; it is read
    /// from the journal where there is none. Returns what came between, where the inquiry did not conclude.
    pub(crate) async fn conclude(
        &self,
        (id, tenant): (&str, &str),
        history: HistoryLocation,
        is_continuous: bool,
        signals: &Signals,
    ) -> Result<Option<Stop>, EngineError> {
        // Before the readings are loaded: many inquiries may end at once.
        let place = tokio::select! {
            biased;
            stop = signals.stopped() => return Ok(Some(stop)),
            place = self.drawings.wait(Some(tenant), 1) => place,
        };
        let inquiry = self.load(id).await?;
        let weight = recorded(&inquiry) >> 20;
        let there_is = self.runtime.memory().whole();
        if weight > there_is {
            let message = format!(
                "to weigh its readings takes {weight} MiB of memory, and this host has {there_is}; observe for a shorter time or \
                 at a longer interval"
            );
            return Ok(Some(Stop::NoFinding { message }));
        }
        let room = tokio::select! {
            biased;
            stop = signals.stopped() => return Ok(Some(stop)),
            room = self.runtime.memory().wait(Some(tenant), weight) => [place, room],
        };
        let running = tokio::select! {
            biased;
            stop = signals.stopped() => return Ok(Some(stop)),
            running = self.begin_drawing(tenant, id) => running,
        };
        let running = match running {
            Ok(running) => Arc::new(running),
            Err(stop) => return Ok(Some(stop)),
        };
        let mut history = match history {
            HistoryLocation::Here(history) => history,
            HistoryLocation::Drawing(_) | HistoryLocation::Stored => {
                Box::new(self.history(&inquiry, is_continuous).await?)
            }
        };
        let behind = self.behind(&inquiry, true).await?;
        let occasion = Occasion { now: self.clock.now(), has_ended: true, behind };
        let checkpoint = self.journal.checkpoint().await?;
        let outcomes = outcomes(&inquiry);
        let (id, submitted, plan) = (inquiry.id.clone(), inquiry.submitted, inquiry.plan.clone());
        // One at a time: all reports together may be larger than the memory of this host.
        let (rendered, reports) = mpsc::channel::<Report>(1);
        let held = (room, running.clone());
        let draw = move |stop: &AtomicBool| {
            // Held until the thread is done, also where nobody waits for it any more: its memory is taken so long.
            let _held = held;
            let finding = history.conclude(&plan, occasion, stop)?;
            let input = ReportInput {
                inquiry: &id,
                plan: &plan,
                finding: &finding,
                submitted,
                checkpoint: Some((checkpoint.size, checkpoint.root.as_str())),
                steps: &outcomes,
            };
            let done = render(&input, &Numbers::new(&plan, history.observed(), stop), &rendered);
            (!stop.load(Ordering::Relaxed)).then(|| done.map(|()| finding))
        };
        let keep = async move {
            // Dropped when the journal fails, so that the thread does not wait for ever.
            let mut reports = reports;
            let (mut kept, mut room) = (KeptReports::default(), MAX_INLINE_REPORT_BYTES);
            while let Some((name, bytes)) = reports.recv().await {
                let digest = if bytes.len() <= room
                    && let Ok(text) = str::from_utf8(&bytes)
                {
                    room -= bytes.len();
                    let digest = inquisitor_manifest::digest(&bytes);
                    kept.inline.insert(digest.clone(), text.to_owned());
                    digest
                } else {
                    self.journal.put_blob(bytes).await?
                };
                kept.artifacts.push((name, digest));
            }
            Ok::<_, EngineError>(kept)
        };
        // Nobody waits until the thread has noticed: it has nothing that is needed.
        let (drawn, kept) = tokio::select! {
            biased;
            stop = signals.stopped() => return Ok(Some(stop)),
            both = async { tokio::join!(self.draw(draw, std::future::pending()), keep) } => both,
        };
        let kept = kept?;
        let Some(finding) = drawn? else { return Ok(Some(Stop::TimedOut)) };
        let finding = finding?;
        // Written first, so that a host that is killed in between writes them next time. A folder that cannot be written
        // holds back no finding: the reports are in the journal too, and the inquiry would never end.
        let written = tokio::select! {
            biased;
            stop = signals.stopped() => return Ok(Some(stop)),
            written = self.deliver(&inquiry, &kept) => written,
        };
        match self.commit(&inquiry.id, finding, kept).await {
            Err(EngineError::Journal(JournalError::Invalid(message))) => {
                Ok(Some(Stop::NoFinding { message }))
            }
            committed => committed.and(written).map(|()| None),
        }
    }

    /// Note that a finding is drawn from now on.
    ///
    /// # Errors
    /// Why none is drawn any more, if hosts died of it.
    pub(crate) async fn begin_drawing(&self, tenant: &str, id: &str) -> Result<Running, Stop> {
        self.deaths.begin(tenant, &["finding", id], 0).await.map_err(|times| {
            tracing::error!(times, "the host died while this finding was drawn");
            Stop::NoFinding { message: Failure::HostDied { times }.to_string() }
        })
    }

    async fn commit(
        &self,
        id: &str,
        finding: Finding,
        KeptReports { artifacts, inline }: KeptReports,
    ) -> Result<(), EngineError> {
        let command = Command::Conclude {
            inquiry: id.to_owned(),
            finding: Box::new(finding),
            artifacts,
            inline,
            at: inquisitor_journal::now(),
        };
        self.accept("concluding the inquiry", command).await.map(|_| ())
    }
}

/// Memory in bytes that the recorded readings of all steps take while a finding is drawn from them.
pub(crate) fn recorded(inquiry: &Inquiry) -> usize {
    let records = inquiry
        .steps
        .values()
        .flat_map(|state| state.history.iter().map(|(_, record)| record).chain(&state.record));
    records.map(|record| record.result.memory()).sum()
}

/// Every artifact and chart that the manifest asks for, in its order. Ends early when nobody takes them any more.
fn render(
    input: &ReportInput<'_>,
    numbers: &Numbers<'_>,
    to: &mpsc::Sender<Report>,
) -> Result<(), EngineError> {
    let plan: &Plan = input.plan;
    let mut names = Vec::new();
    let mut hand_over = |name: &str, bytes: Vec<u8>| {
        let name = unused(&names, name);
        names.push(name.clone());
        to.blocking_send((name, bytes)).is_ok()
    };
    for artifact in &plan.reporting.artifacts {
        let name = inquisitor_report::file_name(artifact.kind, artifact.format);
        let bytes = inquisitor_report::render(artifact, input, numbers)
            .map_err(|error| EngineError::Report { name: name.clone(), message: error.to_string() })?;
        if !hand_over(&name, bytes) {
            return Ok(());
        }
    }
    for visualization in &plan.analysis.visualizations {
        let name = inquisitor_report::chart_file_name(visualization.kind);
        let chart = inquisitor_report::chart(visualization, input, numbers)
            .map_err(|error| EngineError::Report { name: name.clone(), message: error.to_string() })?;
        if !hand_over(&name, chart.svg.into_bytes()) {
            return Ok(());
        }
    }
    Ok(())
}

/// The name, with `-2`, `-3`, … before its ending where an earlier artifact has it.
fn unused(taken: &[String], name: &str) -> String {
    let is_taken = |candidate: &str| taken.iter().any(|taken| taken == candidate);
    if !is_taken(name) {
        return name.to_owned();
    }
    let (stem, ending) =
        name.rsplit_once('.').map_or((name, String::new()), |(stem, end)| (stem, format!(".{end}")));
    let mut number = 2_usize;
    loop {
        let candidate = format!("{stem}-{number}{ending}");
        if !is_taken(&candidate) {
            return candidate;
        }
        number += 1;
    }
}

/// How each step ended, for reports and for whoever shows the inquiry. Of a step that was observed again and again, the
/// outcome is that of its last round, the attempts are those of all rounds, and the readings those of the rounds that are
/// kept; the message says how many rounds failed or were missed.
pub fn outcomes(inquiry: &Inquiry) -> Vec<StepOutcome> {
    let steps = inquiry.plan.steps.iter().enumerate();
    steps
        .map(|(position, step)| {
            let state = inquiry.steps.get(&position);
            let (outcome, message, readings) = state.map_or(("not run", None, 0), outcome);
            StepOutcome {
                step: step.name.clone(),
                phase: step.phase.clone(),
                instrument: step.action.instrument().map(str::to_owned),
                attempts: state.map_or(0, |state| state.token.attempt),
                outcome: outcome.to_owned(),
                message,
                readings,
                files: state.map(files_read).unwrap_or_default(),
            }
        })
        .collect()
}

fn outcome(state: &StepState) -> (&'static str, Option<String>, usize) {
    let rounds: Vec<&StepRecord> =
        state.history.iter().map(|(_, record)| record).chain(&state.record).collect();
    let Some(last) = rounds.last() else { return ("not run", None, 0) };
    let readings = rounds.iter().map(|record| record.result.readings()).sum();
    let (outcome, message) = match &last.result {
        StepResult::Inline(_) | StepResult::Blob { .. } => ("completed", None),
        StepResult::Failed(failure) => (failure.name(), Some(failure.to_string())),
        StepResult::Skipped { reason } => ("skipped", Some(reason.clone())),
    };
    if state.round == 0 && state.missed == 0 {
        return (outcome, message, readings);
    }
    let failed = rounds.iter().filter(|record| !is_completed(record)).count();
    let mut told = Vec::new();
    if failed > 0 {
        told.push(format!("{failed} of the last {} rounds brought no readings", rounds.len()));
    }
    if state.missed > 0 {
        told.push(match state.missed {
            1 => "1 round was missed".to_owned(),
            missed => format!("{missed} rounds were missed"),
        });
    }
    told.extend(message.map(|message| format!("the last: {message}")));
    let message = if told.is_empty() { None } else { Some(told.join("; ")) };
    (outcome, message, readings)
}

/// How the latest round of a step read its files.
fn files_read(state: &StepState) -> Vec<FileRead> {
    let latest = state.record.as_ref().or(state.history.last().map(|(_, record)| record));
    latest.map(|record| record.files.clone()).unwrap_or_default()
}

fn is_completed(record: &StepRecord) -> bool {
    matches!(record.result, StepResult::Inline(_) | StepResult::Blob { .. })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn artifacts_of_one_name_are_numbered() {
        let mut taken = Vec::new();
        for expected in ["report.md", "report-2.md", "report-3.md"] {
            let name = unused(&taken, "report.md");
            assert_eq!(name, expected);
            taken.push(name);
        }
    }
}
