//! The rounds of a continuous inquiry: the instruments with a probe interval are observed at their
//! times, and the finding is drawn again as readings come.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use futures::StreamExt as _;
use inquisitor_findings::finding::Verdict;
use inquisitor_journal::events::Event;
use inquisitor_journal::rounds::{Due, Rounds, missed};
use inquisitor_journal::{Command, Inquiry, JournalError};
use inquisitor_manifest::plan::Plan;
use tokio_util::sync::CancellationToken;

use crate::Engine;
use crate::conclude::recorded;
use crate::error::EngineError;
use crate::history::{Added, History, HistoryLocation, Occasion};
use crate::notify::News;
use crate::run::{Run, Stop, past};
use crate::schedule::{Board, RunningSteps, broken, skip_reason};
use crate::standing::Standing;

/// The shortest time between two findings of one inquiry.
const MIN_UPDATE: Duration = Duration::from_secs(1);

/// A finding is drawn no sooner than this many times as long as the last one took, so that a long history does not keep a
/// processor and the log busy.
const UPDATE_SHARE: u32 = 20;

/// How long the ledger waits for what the rounds of an inquiry bring, so that it has one entry for all of it.
const LEDGER_INTERVAL: Duration = Duration::from_secs(60);

/// The longest sleep. The system's clock may be set while a timer runs, and then the next round is due at another time.
const MAX_SLEEP: Duration = Duration::from_secs(30);

type Drawing<'a> = Pin<Box<dyn Future<Output = Result<Result<Drawn, Stop>, EngineError>> + Send + 'a>>;

/// What became of a finding: the history that it was drawn from, where it is here, and the verdict with its time, where it was not given up.
type Drawn = (Option<Box<History>>, Option<(Verdict, i64)>);

impl Run<'_> {
    /// Observe round after round until something stops it. Later rounds do not wait for the `first_rounds` of other steps: an
    /// instrument that does not answer must not silence the others.
    pub(crate) async fn observe(
        &self,
        standing: &mut Standing,
        mut first_rounds: Board,
    ) -> Result<Stop, EngineError> {
        let mut running = RunningSteps::new();
        let plan = Arc::new(self.inquiry.plan.clone());
        let (mut waiting, mut busy): (BTreeMap<usize, Rounds>, BTreeMap<usize, Rounds>) =
            self.repeated().into_iter().partition(|(position, _)| standing.done.contains_key(position));
        let mut updates = Updates::new(&plan);
        // Whoever drove it before may have left something.
        let mut closes = Some(tokio::time::Instant::now());
        let stop = loop {
            let skipped = self.start_ready(&mut first_rounds, standing, &mut running).await?;
            waiting.extend(skipped.iter().filter_map(|position| busy.remove_entry(position)));
            updates.is_early &= !first_rounds.has_started_all();
            let mut wake = MAX_SLEEP;
            let now = self.engine.clock.now();
            for (position, due) in self.in_turn(&waiting, standing, now) {
                let round = match due {
                    Due::At(at) => {
                        wake = wake
                            .min(Duration::from_nanos(u64::try_from(at.saturating_sub(now)).unwrap_or(0)));
                        continue;
                    }
                    Due::Now(_) if running.len() >= self.workers() || updates.must_precede(position) => {
                        continue;
                    }
                    Due::Now(round) => round,
                };
                let Some(rounds) = waiting.remove(&position) else { continue };
                let step = &plan.steps[position];
                let turn = standing.turn(position);
                let (leased, _) = turn.leased;
                if leased > turn.round && round > leased {
                    // No round begins before the one before it has its record.
                    let reason = "the host was interrupted while this round ran, and its time is over";
                    let mut ran = self.skip(position, leased, turn, reason.to_owned()).await?;
                    standing.note(step, &mut ran);
                    updates.note(position);
                    waiting.insert(position, rounds);
                    wake = Duration::ZERO;
                    continue;
                }
                if let Some(missing) = standing.missing_need(step) {
                    if plan.probe_interval(&plan.steps[missing]).is_none() {
                        // What it needs will never have a result.
                        continue;
                    }
                    self.say_missed(position, turn.round, round);
                    let mut ran = self.skip(position, round, turn, skip_reason(&plan.steps, missing)).await?;
                    standing.note(step, &mut ran);
                    updates.note(position);
                    waiting.insert(position, rounds);
                    wake = Duration::ZERO;
                    continue;
                }
                self.say_missed(position, turn.round, round);
                busy.insert(position, rounds);
                let until = rounds.start(round.saturating_add(1));
                running.push(Box::pin(self.step(position, round, turn, standing.state(step), Some(until))));
            }
            if updates.is_due() {
                closes.get_or_insert_with(|| tokio::time::Instant::now() + LEDGER_INTERVAL);
            }
            updates.begin(self.engine, self.inquiry, &plan, standing);
            let possible = updates.possible();
            tokio::select! {
                biased;
                stop = self.signals.stopped() => break stop,
                Some(ran) = running.next() => {
                    // None: handed back while it waited for another attempt.
                    let Some(mut ran) = ran? else { continue };
                    let step = &plan.steps[ran.position];
                    if let Some(rounds) = busy.remove(&ran.position) {
                        waiting.insert(ran.position, rounds);
                    }
                    first_rounds.finish(ran.position);
                    updates.is_early &= ran.round == 0;
                    if !matches!(ran.added, Added::Nothing) {
                        updates.note(ran.position);
                    }
                    standing.note(step, &mut ran);
                    if let Some(broken) = broken(step, &ran.record) {
                        break broken;
                    }
                }
                drawn = updates.drawn(self, standing) => {
                    if let Some(stop) = drawn? {
                        break stop;
                    }
                }
                () = tokio::time::sleep(wake) => {}
                () = past(possible) => {}
                () = past(closes) => {
                    closes = None;
                    let (inquiry, at) = (self.inquiry.id.clone(), inquisitor_journal::now());
                    self.engine.accept("closing rounds", Command::CloseRounds { inquiry, at }).await?;
                }
            }
        };
        if stop == Stop::HandedBack {
            while let Some(ran) = running.next().await {
                if let Some(mut ran) = ran? {
                    standing.note(&plan.steps[ran.position], &mut ran);
                }
            }
        }
        drop(running);
        // The history is with the finding that is being drawn; what concludes the inquiry needs it.
        updates.stop.cancel();
        if stop != Stop::HandedBack && updates.drawing.is_some() {
            updates.drawn(self, standing).await?;
        }
        Ok(stop)
    }

    /// The rounds of every step that is observed again.
    fn repeated(&self) -> BTreeMap<usize, Rounds> {
        let plan = &self.inquiry.plan;
        let anchor = self.inquiry.submitted;
        let steps = plan.steps.iter().enumerate();
        steps
            .filter_map(|(position, step)| {
                Some((position, Rounds { anchor, interval: plan.probe_interval(step)? }))
            })
            .collect()
    }

    /// What is due of the steps that do not run, the one first that has waited longest: where there are too few workers, all
    /// have their turn.
    fn in_turn(&self, waiting: &BTreeMap<usize, Rounds>, standing: &Standing, now: i64) -> Vec<(usize, Due)> {
        let mut due: Vec<(i64, usize, Due)> = waiting
            .iter()
            .map(|(position, rounds)| {
                let turn = standing.turn(*position);
                (turn.ended, *position, rounds.due(turn.round, turn.ended, now))
            })
            .collect();
        due.sort_unstable_by_key(|(ended, position, _)| (*ended, *position));
        due.into_iter().map(|(_, position, due)| (position, due)).collect()
    }

    fn say_missed(&self, position: usize, last: u32, round: u32) {
        let rounds = missed(last, round);
        if rounds > 0 {
            self.say(Event::Missed { step: self.inquiry.plan.steps[position].name.clone(), rounds });
        }
    }
}

/// When the finding is drawn again.
struct Updates<'a> {
    /// Rounds of each step that no finding has seen.
    unseen: BTreeMap<usize, u32>,
    /// Rounds of a step that may wait for a finding: half of what the history keeps, so that each is weighed, and enters the
    /// summary of what is forgotten, before it is forgotten.
    max_unseen: u32,
    /// Whether a finding would only say that instruments are silent which nobody has asked yet.
    is_early: bool,
    drawing: Option<Drawing<'a>>,
    /// Cancelled when a finding that is being drawn is worth nothing more.
    stop: CancellationToken,
    begun: tokio::time::Instant,
    next: tokio::time::Instant,
}

impl<'a> Updates<'a> {
    fn new(plan: &Plan) -> Self {
        let now = tokio::time::Instant::now();
        Self {
            unseen: BTreeMap::new(),
            max_unseen: (plan.execution.history / 2).max(1),
            is_early: true,
            drawing: None,
            stop: CancellationToken::new(),
            begun: now,
            next: now + MIN_UPDATE,
        }
    }

    /// A round of this step was recorded.
    fn note(&mut self, position: usize) {
        *self.unseen.entry(position).or_default() += 1;
    }

    /// Whether something was recorded since the last finding.
    fn is_due(&self) -> bool {
        !self.unseen.is_empty()
    }

    /// Whether a finding must be drawn before this step is observed again.
    fn must_precede(&self, position: usize) -> bool {
        self.unseen.get(&position).is_some_and(|unseen| *unseen >= self.max_unseen)
    }

    /// Draw the finding, where it is time for it.
    fn begin(&mut self, engine: &'a Engine, inquiry: &'a Inquiry, plan: &Arc<Plan>, standing: &mut Standing) {
        let now = tokio::time::Instant::now();
        if self.possible().is_none_or(|possible| now < possible) {
            return;
        }
        let history = match std::mem::replace(&mut standing.history, HistoryLocation::Drawing(Vec::new())) {
            HistoryLocation::Here(history) => Some(history),
            HistoryLocation::Drawing(_) | HistoryLocation::Stored => None,
        };
        self.unseen.clear();
        self.begun = now;
        self.drawing = Some(Box::pin(engine.update(inquiry, plan.clone(), history, self.stop.clone())));
    }

    /// Waits until the finding that is being drawn is committed or given up, says so, and takes the history back. `Some` says why
    /// the inquiry has to end.
    async fn drawn(&mut self, run: &Run<'_>, standing: &mut Standing) -> Result<Option<Stop>, EngineError> {
        let Some(drawing) = &mut self.drawing else { return std::future::pending().await };
        let drawn = drawing.await;
        self.drawing = None;
        self.next = self.begun + MIN_UPDATE.max(self.begun.elapsed().saturating_mul(UPDATE_SHARE));
        let (history, verdict) = match drawn? {
            Ok(drawn) => drawn,
            Err(stop) => return Ok(Some(stop)),
        };
        if let Some((verdict, at)) = verdict {
            run.say(Event::Updated { verdict });
            run.engine.notify(run.inquiry, &run.told, &News { verdict, at, is_last: false }).detach_all();
        }
        let meanwhile = std::mem::replace(&mut standing.history, HistoryLocation::Stored);
        let Some(mut history) = history else { return Ok(None) };
        if let Some(memory) = history.news() {
            run.remember(memory);
        }
        if let HistoryLocation::Drawing(meanwhile) = meanwhile {
            history.catch_up(meanwhile);
            standing.history = run.engine.keep_history(&run.inquiry.bounds.tenant, history);
        }
        Ok(None)
    }

    /// When the finding may be drawn that is due: at once where so many rounds wait for it that the next ones soon could not.
    fn possible(&self) -> Option<tokio::time::Instant> {
        let is_urgent = self.unseen.values().any(|unseen| *unseen >= self.max_unseen.div_ceil(2));
        (self.is_due() && !self.is_early && self.drawing.is_none()).then_some(if is_urgent {
            self.begun
        } else {
            self.next
        })
    }
}

impl Engine {
    /// Draw the finding over the history, which is read where there is none, and keep it. Gives the history back, or says why
    /// the inquiry has to end.
    async fn update(
        &self,
        inquiry: &Inquiry,
        plan: Arc<Plan>,
        history: Option<Box<History>>,
        stop: CancellationToken,
    ) -> Result<Result<Drawn, Stop>, EngineError> {
        let tenant = &inquiry.bounds.tenant;
        // Before the wait: a step may catch up meanwhile, and this history would lack that round.
        let behind = self.behind(inquiry, false).await?;
        let waits = async {
            // Before the readings are loaded, where they are not here.
            let place = self.drawings.wait(Some(tenant), 1).await;
            // The driver's own copy is without the rounds.
            let stored = if history.is_none() { Some(self.load(&inquiry.id).await?) } else { None };
            let of_stored = || stored.as_ref().map_or(0, recorded) >> 20;
            let weight = history.as_ref().map_or_else(of_stored, |history| history.weight());
            let memory = self.runtime.memory().wait(Some(tenant), weight).await;
            let running = self.begin_drawing(tenant, &inquiry.id).await;
            Ok::<_, EngineError>((stored, running.map(|running| ([place, memory], running))))
        };
        let (stored, held) = tokio::select! {
            ready = waits => ready?,
            () = stop.cancelled() => return Ok(Ok((history, None))),
        };
        let held = match held {
            Ok(held) => held,
            Err(stop) => return Ok(Err(stop)),
        };
        let mut history = match history {
            Some(history) => history,
            None => Box::new(self.history(stored.as_ref().unwrap_or(inquiry), true).await?),
        };
        let occasion = Occasion { now: self.clock.now(), has_ended: false, behind };
        let draw = move |stop: &AtomicBool| {
            // Held until the thread is done, also if nobody waits for it any more: its memory is taken so long.
            let _held = held;
            let finding = history.conclude(&plan, occasion, stop);
            (history, finding)
        };
        let (history, finding) = self.draw(draw, stop.cancelled()).await?;
        let Some(finding) = finding else { return Ok(Ok((Some(history), None))) };
        let verdict = finding.verdict;
        let at = inquisitor_journal::now();
        let command = Command::Update { inquiry: inquiry.id.clone(), finding: Box::new(finding), at };
        match self.accept("keeping a finding", command).await {
            Err(EngineError::Journal(JournalError::Invalid(message))) => {
                return Ok(Err(Stop::NoFinding { message }));
            }
            accepted => accepted?,
        };
        Ok(Ok((Some(history), Some((verdict, at)))))
    }
}

#[cfg(test)]
mod tests;
