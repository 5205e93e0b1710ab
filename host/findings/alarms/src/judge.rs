//! The judge's summary, and one call of the judge.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_decision::requirements::{Carryover, Clock, ClockSet};
use inquisitor_decision::revisions::{name_after_edit, reads_alike};
use inquisitor_decision::{Followed, follow};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::{Transition, Watch};
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{SubjectName, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::context::{Context, Purpose, Viewpoint};
use super::disagreement::Disagreement;
use super::pauses::BegunPauses;
use super::rounds::{Cursors, RoundsByStep};
use super::status::Status;
use super::subject::Subject;
use super::timeline::{Skew, Timeline};
use super::unwatched;
use super::window::{Window, is_each_reading_final};

/// All that the judge remembers between its calls. It is a part of the judge's checkpoint in the log.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Summary {
    timeline: Timeline,
    cursors: Cursors,
    /// The subjects' courses in the watch's time. They determine the states.
    courses: Carryover,
    /// By requirement, and then by subject.
    subjects: BTreeMap<String, BTreeMap<SubjectName, Subject>>,
    /// By requirement, and then by instrument.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    disagreements: BTreeMap<String, BTreeMap<SubjectName, Disagreement>>,
    #[serde(default, skip_serializing_if = "BegunPauses::is_empty")]
    pauses: BegunPauses,
}

/// The inputs of one call of the judge, beside the rounds.
#[derive(Clone, Copy)]
pub struct Conditions<'a> {
    /// The host's calendar.
    pub now: Timestamp,
    /// The time since the call that made the summary, by a clock that is never set. `None` if it is not
    /// known, as after a restart.
    pub elapsed: Option<TimeSpan>,
    /// The alarms and pauses, or `None` if the inquiry has no alarms.
    pub watch: Option<&'a Watch>,
    /// The summary of the verdict. The judge reads only its losses, and which instruments have joined.
    pub unread: &'a Carryover,
    /// From where the rounds are seen.
    pub viewpoint: Viewpoint,
}

/// The result of one call of the judge.
#[derive(Default)]
pub struct Outcome {
    /// The present states.
    pub status: Status,
    /// The changes of the alarms. Those of one topic are adjacent, and in their order.
    pub transitions: Vec<Transition>,
    /// The step, if the host's clock was set since the last call.
    pub clock_set: Option<ClockSet>,
    /// Whether a delay is running. The judge must then be called again soon, even if no round follows.
    pub has_running_delay: bool,
    /// Whether a value has arrived after a later one. It may change the verdict although `status` is the same.
    pub has_late_values: bool,
}

impl Summary {
    /// Returns the summary of an inquiry that began at `since`. `carryover` is the summary of its verdict. It is
    /// empty, unless an earlier release has driven the inquiry.
    pub fn new(since: Timestamp, carryover: &Carryover) -> Self {
        Self {
            timeline: Timeline::new(since),
            cursors: Cursors::default(),
            courses: carryover.clone(),
            subjects: BTreeMap::new(),
            disagreements: BTreeMap::new(),
            pauses: BegunPauses::default(),
        }
    }

    /// Returns the summary of an inquiry that resumes, at `since`, a watch that had stopped at `stopped`. Rows from
    /// the time between are news, and no backlog from before the watch.
    pub fn resuming(stopped: Timestamp, since: Timestamp, carryover: &Carryover) -> Self {
        let mut summary = Self::new(since, carryover);
        summary.timeline.began = stopped.min(since);
        summary.timeline.stopped = Some(stopped);
        summary
    }

    /// Returns the calendar time at which the summary was made.
    pub fn time(&self) -> Timestamp {
        self.timeline.skew.to_calendar(self.timeline.now)
    }

    /// Returns the courses of the subjects. Their times are those of the calendar, unless [the clock was set](Self::has_skew).
    pub fn courses(&self) -> &Carryover {
        &self.courses
    }

    /// Returns whether the watch's time differs from the host's calendar.
    pub fn has_skew(&self) -> bool {
        self.timeline.skew != Skew::default()
    }

    /// Returns whether this summary was made after `other`.
    pub fn is_later_than(&self, other: &Self) -> bool {
        self.timeline.now > other.timeline.now
    }

    /// Judges the rounds that are new since the summary was made. `rounds` also has the latest judged ones.
    /// The summary then assumes that the transitions are committed. If `stop` interrupts the work, the summary stays
    /// as it was, and the result is `None`.
    pub fn advance(
        &mut self,
        plan: &Plan,
        rounds: &RoundsByStep<'_>,
        conditions: Conditions<'_>,
        stop: &AtomicBool,
    ) -> Option<Outcome> {
        // Only axioms and combined values can take long.
        if is_each_reading_final(plan) {
            return Some(self.judge(plan, rounds, conditions, Purpose::Update, &AtomicBool::new(false)));
        }
        let mut next = self.clone();
        let outcome = next.judge(plan, rounds, conditions, Purpose::Update, stop);
        if stop.load(Ordering::Relaxed) {
            return None;
        }
        *self = next;
        Some(outcome)
    }

    /// Returns the summary for the inquiry with the plan `after`, which takes over at the calendar time `at`.
    #[must_use]
    pub fn handed_over(
        &self,
        (before, after): (&Plan, &Plan),
        at: Timestamp,
        rounds: &RoundsByStep<'_>,
        conditions: Conditions<'_>,
    ) -> Self {
        let mut next = self.clone();
        next.judge(before, rounds, conditions, Purpose::Handover, &AtomicBool::new(false));
        next.timeline = next.timeline.handed_over(before, after, at);
        next.courses = next.courses.handed_over(before, after);
        next.subjects.retain(|id, subjects| {
            *subjects = going_on(before, after, std::mem::take(subjects));
            let [Some(old), Some(new)] =
                [before, after].map(|plan| plan.requirements.iter().find(|asked| asked.id == *id))
            else {
                return false;
            };
            if (&old.unit, old.min, old.max) == (&new.unit, new.min, new.max) {
                subjects.values_mut().for_each(Subject::note_same_limits);
            } else {
                subjects.values_mut().for_each(Subject::note_new_limits);
            }
            (&old.quantity, old.from) == (&new.quantity, new.from) && before.derived == after.derived
        });
        next.cursors.hand_over(before, after);
        next.disagreements.retain(|id, instruments| {
            *instruments = going_on(before, after, std::mem::take(instruments));
            after.requirements.iter().any(|asked| asked.id == *id && asked.agree_within().is_some())
        });
        next
    }

    fn judge(
        &mut self,
        plan: &Plan,
        rounds: &RoundsByStep<'_>,
        conditions: Conditions<'_>,
        purpose: Purpose,
        stop: &AtomicBool,
    ) -> Outcome {
        let interval = plan.longest_interval();
        let clock_set =
            self.timeline.advance(conditions.now, conditions.elapsed, interval, rounds, &self.cursors);
        let Timeline { since, now, skew, .. } = self.timeline;
        let settled = self.courses.settled();
        let window = Window::new(plan, rounds, &self.cursors, &self.timeline, settled);
        self.cursors.advance(rounds);

        let plan = &*in_own_time(plan, skew);
        self.courses.take_unread(conditions.unread, |time| skew.to_own(time));
        // A successor cannot read these rounds, so the courses must summarize all of them.
        let ahead = if purpose == Purpose::Handover { plan.settling() } else { TimeSpan::ZERO };
        let clock = Clock { since, now: now + ahead, has_ended: false };
        let settling = if is_each_reading_final(plan) { TimeSpan::ZERO } else { plan.settling() };
        let Followed { courses, mut silent } =
            follow(stop, plan, &window.rounds, window.earliest_unseen(), clock, settling, &mut self.courses);
        for silence in &mut silent {
            silence.since = silence.since.map(|since| skew.to_calendar(since));
        }
        for (instrument, ahead) in &window.clocks {
            match ahead {
                Some(ahead) => self.courses.clocks_ahead.insert(instrument.clone(), *ahead),
                None => self.courses.clocks_ahead.remove(instrument),
            };
        }

        let status = Status { silent, clocks_ahead: self.courses.clocks_ahead.clone(), ..Status::default() };
        let mut outcome = Outcome { status, clock_set, ..Outcome::default() };
        let no_alarms = Watch::default();
        let watch = &*self.pauses.follow(conditions.watch.unwrap_or(&no_alarms), &self.timeline);
        let mut requirements = Vec::new();
        for (asked, courses) in plan.requirements.iter().zip(&courses) {
            let context = Context {
                plan,
                asked,
                courses,
                watch,
                window: &window,
                settled,
                timeline: &self.timeline,
                joined: &conditions.unread.joined,
                purpose,
                viewpoint: conditions.viewpoint,
            };
            judge_subjects(self.subjects.entry(asked.id.clone()).or_default(), &context, &mut outcome);
            for (instrument, comparisons) in &courses.comparisons {
                let known = self.disagreements.entry(asked.id.clone()).or_default();
                let disagreement = known.entry(instrument.clone()).or_default();
                outcome.transitions.extend(disagreement.judge(&context, instrument, comparisons, settling));
            }
            requirements.push(context);
        }
        outcome.transitions.extend(unwatched::close(plan, &requirements, watch, conditions.now));
        if conditions.watch.is_none() {
            outcome.transitions.clear();
        }
        outcome
    }
}

/// Updates the subjects of one requirement.
fn judge_subjects(
    subjects: &mut BTreeMap<SubjectName, Subject>,
    context: &Context<'_>,
    outcome: &mut Outcome,
) {
    let mut shown = Vec::new();
    for course in &context.courses.subjects {
        let subject = subjects
            .entry(course.name.clone())
            .or_insert_with(|| Subject::after(course.values.earlier, context));
        let judged = subject.judge(context, course);
        shown.push(judged.status(course, context));
        if let Some(age) = judged.age {
            outcome.status.stale.insert(course.name.clone(), age);
        }
        outcome.has_running_delay |= judged.has_running_delay;
        outcome.has_late_values |= judged.has_late_values;
        outcome.transitions.extend(judged.transitions);
    }
    outcome.status.requirements.push(shown);
}

/// Returns the states of the subjects that go on after an edit, by the names that they have then.
fn going_on<T>(before: &Plan, after: &Plan, states: BTreeMap<SubjectName, T>) -> BTreeMap<SubjectName, T> {
    let mut kept = BTreeMap::new();
    for (name, state) in states {
        let id = before.instrument_of(&name);
        if !before.has_instrument(id) || reads_alike(before, after, id) {
            kept.insert(name_after_edit(before, after, &name), state);
        }
    }
    kept
}

/// Returns the plan with the periods of its requirements in the watch's time.
fn in_own_time(plan: &Plan, skew: Skew) -> Cow<'_, Plan> {
    let has_times = plan.requirements.iter().any(|asked| asked.from.or(asked.until).is_some());
    if skew == Skew::default() || !has_times {
        return Cow::Borrowed(plan);
    }
    let mut own = plan.clone();
    for asked in &mut own.requirements {
        asked.from = asked.from.map(|time| skew.to_own(time));
        asked.until = asked.until.map(|time| skew.to_own(time));
    }
    Cow::Owned(own)
}
