//! The reader of the log that decides the alarms. It also follows the losses, and drops the checkpoints of the verdict
//! that a late reading has outdated.
//!
//! | module | job |
//! |---|---|
//! | this one | reads blocks, and calls the [judge](inquisitor_alarms) |
//! | `recent` | the few rounds that the judge compares new readings with |
//! | `checkpoint` | stores the reader's state, loads it, and hands it over at an edit |
//! | `of_site` | reads the rounds of a site, for which an edit counts only once their time has come to it |
//! | `before_log` | converts a watch from before data format 13 |

mod before_log;
mod checkpoint;
mod of_site;
mod recent;

use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;

use inquisitor_alarms::{Conditions, Outcome, Summary, Viewpoint};
use inquisitor_decision::Carryover;
use inquisitor_decision::requirements::ClockSet;
use inquisitor_journal::lineage::Chunk;
use inquisitor_journal::{Inquiry, Journal};
use inquisitor_log::{Latest, Position, Round, Unread};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::alarm::{Transition, Watch};
use inquisitor_model::reading::StepFailure;
use inquisitor_sources::{Sources, keeps_listening};
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use self::of_site::Edit;
use self::recent::RecentRounds;
use crate::clock::{Clock, ClockStep};
use crate::error::EngineError;
use crate::log::read_block;
use crate::records::counts;
use crate::verdict::Verdict;

/// The number of steps of the host's clock that the findings of one inquiry mention.
const MAX_CLOCK_STEPS: usize = 8;

/// How long after its end a pause is still taken into account. This matters only for readings that were taken during the
/// pause and arrive even later than this.
const PAUSES_MATTER: TimeSpan = TimeSpan::from_days(31);

/// The reader for one inquiry. Its checkpoint has all fields that are not skipped.
#[derive(Serialize, Deserialize)]
pub(crate) struct Judge {
    /// The position of the next block.
    #[serde(skip)]
    position: Position,
    summary: Summary,
    recent: RecentRounds,
    unread: Unread,
    clock_steps: Vec<ClockSet>,
    pub(crate) verdict: Verdict,
    /// The copy of the [present values](crate::present_values). It is only filled while the judge is stored or loaded.
    #[serde(default)]
    pub(crate) latest: Latest,
    /// The edits that `summary` and `recent` have not come to yet, oldest first. Only a watch with a site has any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    edits: Vec<Edit>,
    /// When this process last advanced the summary.
    #[serde(skip)]
    judged_at: Option<Instant>,
    #[serde(skip)]
    pub(crate) news: News,
}

/// What the reader has met. The caller resets each field when it has dealt with it.
#[derive(Default)]
pub(crate) struct News {
    pub(crate) rounds: usize,
    pub(crate) readings: usize,
    /// Whether the checkpoint must be stored now, because the next driver could not work out the same from the log alone.
    pub(crate) needs_checkpoint: bool,
    /// Whether the finding may have changed although the states have not.
    pub(crate) needs_finding: bool,
    /// The earliest date among the new readings that can change the verdict.
    pub(crate) earliest_date: Option<Timestamp>,
}

/// The moment of one call of the judge.
pub(crate) struct Moment {
    pub(crate) now: Timestamp,
    /// The same moment on the clock that is never set.
    instant: Instant,
    last_step: Option<ClockStep>,
    /// The alarms and pauses, or `None` if the inquiry has no alarms.
    pub(crate) watch: Option<Watch>,
    /// The positions of the steps that have not read all rows that reached the host.
    pub(crate) behind: Vec<usize>,
    pub(crate) viewpoint: Viewpoint,
    /// Whether [`Judge::look_ahead`] may open alarms.
    pub(crate) opens_silences: bool,
}

impl Moment {
    pub(crate) async fn of(
        journal: &dyn Journal,
        inquiry: &Inquiry,
        clock: &Clock,
        behind: Vec<usize>,
    ) -> Result<Self, EngineError> {
        let mut watch = None;
        if inquiry.plan.has_alarms() {
            watch = Some(journal.watch(&inquiry.id, clock.now() - PAUSES_MATTER).await?);
        }
        Ok(Self {
            now: clock.now(),
            instant: Instant::now(),
            last_step: clock.last_step(),
            watch,
            behind,
            viewpoint: Viewpoint::Own,
            opens_silences: true,
        })
    }

    /// Returns the conditions for a call of the judge at the time `now`.
    fn conditions<'a>(
        &'a self,
        now: Timestamp,
        elapsed: Option<TimeSpan>,
        unread: &'a Carryover,
    ) -> Conditions<'a> {
        Conditions { now, elapsed, watch: self.watch.as_ref(), unread, viewpoint: self.viewpoint }
    }

    /// Returns the time since the judge made `summary`, if the calendar does not tell it. `judged_at` is known if this
    /// process made the summary.
    fn elapsed_since(&self, summary: &Summary, judged_at: Option<Instant>) -> Option<TimeSpan> {
        if self.viewpoint != Viewpoint::Own {
            return Some(self.now.since(summary.time()));
        }
        if let Some(then) = judged_at {
            return Some(self.instant.duration_since(then).into());
        }
        let step = self.last_step?;
        // After a step back, the calendar shows some times twice. A summary of such a time may be from after the step.
        let may_be_later = (step.to..=self.now).contains(&summary.time());
        let is_since_summary = summary.time() <= step.from && !may_be_later;
        if is_since_summary { Some(step.from.since(summary.time()) + self.now.since(step.to)) } else { None }
    }
}

impl Judge {
    fn new(summary: Summary, verdict: Verdict) -> Self {
        Self {
            position: Position::default(),
            summary,
            recent: RecentRounds::default(),
            unread: Unread::default(),
            clock_steps: Vec::new(),
            verdict,
            latest: Latest::default(),
            edits: Vec::new(),
            judged_at: None,
            news: News::default(),
        }
    }

    /// Reads the blocks that were appended since the last call.
    pub(crate) async fn read(&mut self, journal: &dyn Journal, inquiry: &Inquiry) -> Result<(), EngineError> {
        let blocks = journal.blocks(&inquiry.id, self.position).await?;
        self.read_blocks(journal, &inquiry.plan, blocks, |_| ()).await?;
        self.load_neighbours(journal, inquiry).await
    }

    /// Loads the stored readings around the late ones that were read.
    pub(crate) async fn load_neighbours(
        &mut self,
        journal: &dyn Journal,
        inquiry: &Inquiry,
    ) -> Result<(), EngineError> {
        // Once the host's clock was set, a stored date does not tell when its reading counted. It could pass for fresh.
        if self.summary.has_skew() || !self.clock_steps.is_empty() {
            return Ok(());
        }
        self.recent.load_neighbours(journal, inquiry).await
    }

    async fn read_blocks(
        &mut self,
        journal: &dyn Journal,
        plan: &Plan,
        blocks: Vec<(Position, Chunk)>,
        mut also: impl FnMut(&Round),
    ) -> Result<(), EngineError> {
        let first_date = self.verdict.first_date(plan);
        for (position, block) in blocks {
            for round in read_block(journal, plan, block).await?.rounds {
                self.note(plan, &round, first_date);
                also(&round);
                if !round.observed.observation.is_empty() {
                    self.recent.add(round);
                }
            }
            self.position = position.next();
        }
        Ok(())
    }

    fn note(&mut self, plan: &Plan, round: &Round, first_date: Timestamp) {
        self.unread.add(round, plan.execution.history);
        self.news.rounds += 1;
        self.news.readings += round.observed.observation.len();
        // A recoverable loss without a length only says that a broker keeps its messages.
        let has_loss = round.losses.iter().any(|loss| !loss.is_recoverable || loss.length() > TimeSpan::ZERO);
        self.news.needs_finding |= has_loss || round.has_rejected_rows;

        if let Some(date) = round.observed.times().filter(|date| *date >= first_date).min() {
            self.news.needs_finding |= self.verdict.rewind(date);
            self.news.earliest_date = Some(self.news.earliest_date.map_or(date, |known| known.min(date)));
        }
    }

    /// Returns whether reading the blocks since the checkpoint again would cost much more than storing a new one. A new
    /// leader reads those of all watches at once.
    pub(crate) fn is_far_from_checkpoint(&self) -> bool {
        /// A small checkpoint costs a commit, whatever its size.
        const FEWEST: usize = 5_000;
        /// The next driver holds these readings in memory.
        const MOST: usize = 200_000;
        self.news.readings >= (10 * self.recent.readings()).clamp(FEWEST, MOST)
    }

    /// Returns whether [`Self::advance`] takes only a few milliseconds. Longer calls need a thread of their own. A new leader
    /// calls the judges of all watches at once, and its heartbeats would wait behind them.
    pub(crate) fn is_quick(&self, plan: &Plan) -> bool {
        const FEW_READINGS: usize = 2000;
        let has_formulas = !plan.derived.is_empty()
            || plan.falsification.axioms.iter().any(|axiom| axiom.quantity().is_none());
        let rules = (plan.requirements.len() + plan.falsification.axioms.len()).max(1);
        !has_formulas && self.recent.readings().saturating_mul(rules) <= FEW_READINGS
    }

    /// Judges the rounds that were read. The caller must commit the transitions before it stores the checkpoint. Also
    /// returns the step and the number of each round that opens an alarm. Returns `None` if `stop` was set.
    pub(crate) fn advance(
        &mut self,
        plan: &Plan,
        moment: &Moment,
        stop: &AtomicBool,
    ) -> Option<(Outcome, Vec<(usize, u32)>)> {
        let earlier = self.earlier_plan();
        let plan = earlier.as_deref().unwrap_or(plan);
        let unread = self.unread(plan, &moment.behind);
        let elapsed = moment.elapsed_since(&self.summary, self.judged_at);
        let conditions = moment.conditions(moment.now, elapsed, &unread);
        let mut outcome = self.summary.advance(plan, &self.recent.by_step(), conditions, stop)?;
        if earlier.is_some() {
            // The earlier plan lacks the subjects that an edit has added.
            outcome.transitions.retain(|transition| !of_site::ends_unwatched(transition));
        }
        self.judged_at = Some(moment.instant);

        let mut alarm_rounds = BTreeSet::new();
        for transition in &outcome.transitions {
            self.news.needs_checkpoint |= !matches!(transition, Transition::GoOn(..));
            if let Transition::Open(incident) = transition {
                alarm_rounds.extend(self.recent.rounds_that_raised(plan, incident));
            }
        }
        if let Some(set) = outcome.clock_set {
            self.clock_steps.push(set);
            self.clock_steps.drain(..self.clock_steps.len().saturating_sub(MAX_CLOCK_STEPS));
            self.news.needs_checkpoint = true;
            self.news.needs_finding = true;
        }
        self.news.needs_finding |= outcome.has_late_values;
        self.recent.drop_old(plan, moment.now);
        Some((outcome, Vec::from_iter(alarm_rounds)))
    }

    /// Returns a summary that describes only what was not read. `behind` is as in [`Moment`].
    pub(crate) fn unread(&self, plan: &Plan, behind: &[usize]) -> Carryover {
        let behind =
            behind.iter().filter_map(|position| plan.steps.get(*position)).filter(|step| counts(step));
        let behind = behind.filter_map(|step| step.action.instrument()).chain(self.unread.with_broken_file());
        let mut unread = Carryover::default();
        unread.behind = behind.map(str::to_owned).collect();
        unread.lost.clone_from(&self.unread.lost);
        unread.losses.clone_from(&self.unread.losses);
        unread.recoverable = self.unread.recoverable();
        unread.clock_steps.clone_from(&self.clock_steps);
        unread.joined.clone_from(&self.verdict.joined);
        unread
    }

    /// Returns a summary that has the channels which the judge has heard of.
    pub(crate) fn channels(&self) -> &Carryover {
        self.summary.courses()
    }

    /// Returns one failure for each step with a failed round in its history.
    pub(crate) fn failures(&self, plan: &Plan) -> Vec<StepFailure> {
        let mut failures = Vec::new();
        for step in &plan.steps {
            if let Some(instrument) = step.action.instrument()
                && let Some(message) = self.unread.failure(&step.name, plan.execution.history)
            {
                failures.push(StepFailure {
                    instrument: instrument.into(),
                    step: step.name.clone(),
                    message,
                });
            }
        }
        failures
    }
}

/// Returns the positions of the steps that have not read all rows that reached the host. An open subscription counts only
/// if `has_ended` is true.
pub(crate) async fn behind(
    journal: &dyn Journal,
    sources: &Sources,
    inquiry: &Inquiry,
    has_ended: bool,
) -> Result<Vec<usize>, EngineError> {
    let plan = &inquiry.plan;
    let mut behind = Vec::new();
    if plan.site.is_none() && plan.sources().any(Substrate::is_read_once) {
        behind = journal.behind(&inquiry.id).await?;
        // The journal tracks pushed rows for every step, including steps with a different source.
        behind.retain(|position| {
            let step = plan.steps.get(*position);
            step.is_some_and(|step| {
                keeps_listening(plan, step) || plan.source_of_step(step) == plan.pushed_source()
            })
        });
    }
    if has_ended {
        behind.extend(sources.behind(&inquiry.id));
    }
    Ok(behind)
}
