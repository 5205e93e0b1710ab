//! What the judge remembers of one subject, and how new values change that.

use std::collections::BTreeMap;

use inquisitor_decision::requirements::{CourseEnd, Limits, Sample, SideLimits, SubjectCourse};
use inquisitor_decision::{INTERVALS_SEEN, freshness};
use inquisitor_manifest::spec;
use inquisitor_model::alarm::{AlarmCause, Standing, Transition};
use inquisitor_model::finding::{Present, State};
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::context::{Context, Purpose, Viewpoint};
use super::excursions::Excursions;
use super::limit::Limit;
use super::news::News;
use super::overload::Overload;
use super::severity::Severity;
use super::status::SubjectStatus;
use super::topic::TopicAlarms;
use super::totals::Totals;
use super::window::Novelty;
use super::{kinetic, silence};

#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Subject {
    /// The value with the latest time.
    latest: Option<Sample>,
    /// Since when the subject has been watched, as long as it has had no value. An edit does not restart its silence.
    #[serde(skip_serializing_if = "Option::is_none")]
    watched_since: Option<Timestamp>,
    #[serde(skip_serializing_if = "Excursions::is_empty")]
    above: Excursions,
    #[serde(skip_serializing_if = "Excursions::is_empty")]
    below: Excursions,
    #[serde(skip_serializing_if = "Option::is_none")]
    overload: Option<Overload>,
    #[serde(skip_serializing_if = "Totals::is_empty")]
    totals: Totals,
    /// The last value that arrived, if no fresh value came with it or after it.
    #[serde(skip_serializing_if = "Option::is_none")]
    stale: Option<Stale>,
    /// Whether the sender has sent all rows that it had from before the period. Any later row with such a date comes
    /// from a clock that was set back.
    has_caught_up: bool,
    /// Whether its device dates a value by its last change, so that an old value may still be the present one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_standing_values: bool,
    /// Whether an edit has changed the limits since the judge's last call.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_new_limits: bool,
    /// Whether `latest` was judged only before an edit that has kept the limits.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_inherited_value: bool,
    /// How bad the excursion of each open alarm is.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    severities: BTreeMap<AlarmCause, Severity>,
    /// The calendar time of each topic's last transition.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    transitions: BTreeMap<AlarmCause, Timestamp>,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Stale {
    sample: Sample,
    arrived: Timestamp,
    /// When the first of the stale values arrived.
    since: Timestamp,
    /// The age that the values reach before the next ones arrive.
    age: TimeSpan,
}

/// The result of judging one subject.
#[derive(Default)]
pub(super) struct Judged {
    pub(super) transitions: Vec<Transition>,
    /// The state and the value to show, if the subject's course lacks that value.
    shown: Option<(Present, Sample)>,
    /// When the present overload began, if the latest reading is one.
    overloaded_since: Option<Timestamp>,
    /// The calendar time at which each open alarm was raised.
    open: BTreeMap<AlarmCause, Timestamp>,
    /// How old the subject's values get, if values arrive but none is fresh.
    pub(super) age: Option<TimeSpan>,
    pub(super) has_running_delay: bool,
    pub(super) has_late_values: bool,
}

fn cause_of(side: &SideLimits) -> AlarmCause {
    if side.is_upper { AlarmCause::Above } else { AlarmCause::Below }
}

impl Subject {
    /// Continues from the summary of a subject's course. The judge has no memory of its own after an edit of the
    /// requirement's start, or if an earlier release has watched the subject.
    pub(super) fn after(end: Option<CourseEnd>, context: &Context<'_>) -> Self {
        let mut subject = Self::default();
        let Some(CourseEnd { last, episodes }) = end else { return subject };
        subject.latest = Some(last);
        subject.has_caught_up = context.asked.from.is_none_or(|from| from <= last.time);
        for (side, episode) in context.limits().iter().flat_map(|limits| &limits.sides).zip(episodes) {
            if let Some(episode) = episode {
                *subject.excursions(side) = Excursions::during(episode, last);
            }
        }
        subject
    }

    pub(super) fn note_new_limits(&mut self) {
        self.has_new_limits = true;
    }

    pub(super) fn note_same_limits(&mut self) {
        self.has_inherited_value = true;
    }

    fn excursions(&mut self, side: &SideLimits) -> &mut Excursions {
        if side.is_upper { &mut self.above } else { &mut self.below }
    }

    /// Judges the new values in `course`. A subject that could not be judged has none, and counts as silent.
    pub(super) fn judge(&mut self, context: &Context<'_>, course: &SubjectCourse) -> Judged {
        let name = &course.name;
        let news = self.news(context, course);
        let delay = context.delay();
        let has_late_values = news.in_order().len() < news.samples.len();
        let mut judged = Judged { has_late_values, ..Judged::default() };

        let mut alarms = self.alarms(context, name, AlarmCause::NoData);
        let last_overload = self.overload.map(|overload| overload.last);
        let overloads = Vec::from_iter(last_overload.iter().chain(&news.overloads).map(|sample| sample.time));
        if !alarms.is_of_link() {
            silence::judge(&news, &overloads, delay.unwrap_or(TimeSpan::ZERO).max(news.max_age), &mut alarms);
        } else if context.viewpoint == Viewpoint::Centre {
            silence::end_outage(&news, &mut alarms);
        }
        self.record(AlarmCause::NoData, alarms, &mut judged);
        if let Some(limits) = context.limits() {
            for side in &limits.sides {
                let mut alarms = self.alarms(context, name, cause_of(side));
                let limit = Limit { limits, side, delay };
                if self.has_new_limits {
                    self.excursions(side).apply_new_limit(&news, &limit, context.timeline.since);
                }
                judged.has_running_delay |= self.excursions(side).judge(&news, &limit, &mut alarms);
                let before = self.severities.remove(&cause_of(side));
                if let Some(severity) = Severity::follow(before, &news, &limit, &mut alarms) {
                    judged.has_running_delay |= severity.has_running_delay();
                    self.severities.insert(cause_of(side), severity);
                }
                self.record(cause_of(side), alarms, &mut judged);
            }
            self.judge_overloads(context, name, &news, &mut judged);
            self.judge_usage(context, limits, course, &news, &mut judged);
        }

        self.has_new_limits &= context.limits().is_none();
        self.has_inherited_value = false;
        self.latest = news.latest();
        if news.is_fresh() && !news.in_order().is_empty() {
            self.stale = None;
        } else if let Some(&sample) = news.samples.last() {
            let replaced = news.previous.filter(|_| self.stale.is_some() && news.is_in_order(&sample));
            self.stale = Some(Stale {
                sample,
                arrived: news.now,
                since: self.stale.map_or(news.now, |stale| stale.since),
                age: news.now.since(replaced.unwrap_or(sample).time),
            });
        }
        if !news.is_fresh() {
            judged.age = self.stale.map(|stale| stale.age);
        }
        judged.shown = self.bad_news(context, &news).or_else(|| from_before_edit(context, course, &news));
        judged
    }

    fn judge_overloads(&mut self, context: &Context<'_>, name: &str, news: &News<'_>, judged: &mut Judged) {
        let mut alarms = self.alarms(context, name, AlarmCause::Overload);
        self.overload = Overload::follow(self.overload, context, news, &mut alarms);
        if let Some(overload) = self.overload
            && overload.end(news).is_none()
        {
            judged.has_running_delay |= news.follows_clock && !alarms.is_open();
            if news.now.since(overload.last.time) <= news.max_age {
                judged.overloaded_since = Some(overload.since);
            }
        }
        self.record(AlarmCause::Overload, alarms, judged);
    }

    /// Judges what no single value shows. Most requirements have neither totals nor means, and skip this.
    fn judge_usage(
        &mut self,
        context: &Context<'_>,
        limits: &Limits,
        course: &SubjectCourse,
        news: &News<'_>,
        judged: &mut Judged,
    ) {
        let SubjectCourse { name, usage, .. } = course;
        if usage.totals.is_empty() {
            self.totals = Totals::default();
        } else {
            let has_excursion_alarm =
                limits.sides.iter().any(|side| judged.open.contains_key(&cause_of(side)));
            let mut alarms = self.alarms(context, name, AlarmCause::AllowanceUsedUp);
            self.totals.judge(&usage.totals, has_excursion_alarm, context, news, &mut alarms);
            self.record(AlarmCause::AllowanceUsedUp, alarms, judged);
        }
        if !usage.kinetic.is_empty() {
            let mut alarms = self.alarms(context, name, AlarmCause::MeanKineticTemperature);
            kinetic::judge(&usage.kinetic, limits, news, &mut alarms);
            self.record(AlarmCause::MeanKineticTemperature, alarms, judged);
        }
        if context.asked.of == Some(spec::Subject::Consensus) {
            // Only a finding opens this alarm.
            let mut alarms = self.alarms(context, name, AlarmCause::InstrumentsFail);
            alarms.close_if_back(news);
            self.record(AlarmCause::InstrumentsFail, alarms, judged);
        }
    }

    fn news<'a>(&mut self, context: &Context<'a>, course: &'a SubjectCourse) -> News<'a> {
        let SubjectCourse { name, values, .. } = course;
        let interval = freshness::probe_interval(context.plan, name);
        // A site needs about as long to get a new watch as a reading needs to come from it.
        let is_on_its_way = context.viewpoint == Viewpoint::Centre || self.latest.is_none();
        let transit = if is_on_its_way { context.plan.transit() } else { TimeSpan::ZERO };
        let mut news = News {
            values,
            window: context.window,
            samples: Vec::new(),
            overloads: Vec::new(),
            previous: self.latest,
            inherited: self.latest.filter(|_| self.has_inherited_value),
            stale: self.stale.map(|stale| stale.sample),
            standing: if self.has_standing_values {
                self.stale.map(|stale| stale.sample).or(self.latest)
            } else {
                None
            },
            began: context.timeline.began,
            from: context.courses.from,
            expected_since: Timestamp::MIN,
            now: context.timeline.now,
            follows_clock: context.is_watched() && context.purpose == Purpose::Update,
            max_age: freshness::max_age(values.max_gap, interval) + transit,
        };
        if self.latest.is_some() {
            self.watched_since = None;
        } else {
            if context.plan.is_channel(name) {
                news.expected_since = *self.watched_since.get_or_insert(news.now);
            }
            if context.asked.from.is_none() {
                news.from = news.from.min(*self.watched_since.get_or_insert(news.from));
            }
        }
        // An edit does not begin the watch anew, so rows from just before it are still in order.
        if let Some(previous) = self.latest
            && context.asked.from.is_none()
        {
            news.from = news.from.min(previous.time);
        }
        // Nor does a stop, so rows from it are news although they lie before this inquiry.
        let stopped = context.timeline.stopped.filter(|_| context.asked.from.is_none());
        let mut answers_from = stopped.map_or(news.from, |stopped| stopped.min(news.from));
        // Nor does a swap, so the late rows of the earlier probe are no first backlog.
        let was_swapped =
            values.instruments.iter().any(|id| context.timeline.swaps.contains_key(id.as_str()));
        // The pattern that has matched a new file has asked for its rows since the watch began.
        let is_new_file = values.instruments.iter().any(|id| context.joined.contains_key(id));
        if (was_swapped || is_new_file) && context.asked.from.is_none() {
            answers_from = answers_from.min(news.began);
        }
        let is_new = |sample: &&Sample| match context.window.novelty(&values.instruments, sample.time) {
            Some(Novelty::New | Novelty::Standing) => true,
            Some(Novelty::FirstDelivery) if news.previous.is_none() => sample.time >= answers_from,
            Some(Novelty::FirstDelivery) => news.is_in_order(sample),
            // Until a reading has settled, an axiom may still accept it.
            None => news.is_in_order(sample) && Some(sample.time) > context.settled,
        };
        let is_new_overload = |sample: &&Sample| {
            // A first backlog from before the watch raises no alarm.
            let is_backlog = !self.has_caught_up && sample.time < answers_from;
            match context.window.novelty(&values.instruments, sample.time) {
                _ if context.asked.until.is_some_and(|until| until < sample.time) => false,
                Some(Novelty::Standing) => true,
                Some(Novelty::New) => !is_backlog,
                Some(Novelty::FirstDelivery) => !is_backlog && is_new(sample),
                None => false,
            }
        };
        let overloads = values.overloads.iter().filter(is_new_overload).copied().collect();
        news.samples = values.samples.iter().filter(is_new).copied().collect();
        news.overloads = overloads;
        let stands = news.samples.iter().any(|sample| {
            context.window.novelty(&values.instruments, sample.time) == Some(Novelty::Standing)
        });
        self.has_standing_values |= stands;
        if !self.has_caught_up {
            let has_current = !news.in_order().is_empty();
            let backlog = news.samples.partition_point(|sample| sample.time < answers_from);
            self.has_caught_up = has_current && backlog == 0 && self.latest.is_some();
            // A first backlog raises no alarm, unless such dates keep arriving as the newest.
            let has_just_begun = self.stale.is_none() && news.now < news.from + interval * INTERVALS_SEEN;
            if has_current || (has_just_begun && !stands) || news.now < news.from {
                news.samples.drain(..backlog);
            } else if backlog > 0 {
                self.has_caught_up = true;
            }
        }
        news
    }

    fn alarms<'a>(&self, context: &'a Context<'a>, name: &str, cause: AlarmCause) -> TopicAlarms<'a> {
        TopicAlarms::new(context, name, cause, self.transitions.get(&cause).copied())
    }

    fn record(&mut self, cause: AlarmCause, alarms: TopicAlarms<'_>, judged: &mut Judged) {
        let stays_unknown = alarms.stays_unknown();
        let (transitions, Standing { is_open, at }) = alarms.end();
        judged.transitions.extend(transitions);
        if at > Timestamp::MIN && !stays_unknown {
            self.transitions.insert(cause, at);
        }
        if is_open {
            judged.open.insert(cause, at);
        }
    }

    /// Returns the state of a stale value that has just arrived or still stands, if it is beyond a limit.
    fn bad_news(&mut self, context: &Context<'_>, news: &News<'_>) -> Option<(Present, Sample)> {
        let stale = self
            .stale
            .filter(|stale| self.has_standing_values || news.now.since(stale.arrived) <= news.max_age)?;
        let side = context.limits()?.beyond(stale.sample.value)?;
        let is_told = self.excursions(side).is_told_at(stale.sample)?;
        let state = if is_told { State::Alarm } else { State::Warning };
        Some((Present { state, since: stale.since }, Sample { time: stale.arrived, ..stale.sample }))
    }
}

/// Returns the state of a fresh value that is dated before the last edit, if the course only begins with that edit.
fn from_before_edit(
    context: &Context<'_>,
    course: &SubjectCourse,
    news: &News<'_>,
) -> Option<(Present, Sample)> {
    let latest = news.latest()?;
    let is_in_course = course.latest.is_some_and(|known| known.time >= latest.time);
    if is_in_course || latest.time >= context.courses.from || !news.is_fresh() {
        return None;
    }
    Some((Present { state: context.limits()?.state_of(latest.value), since: latest.time }, latest))
}

impl Judged {
    /// Completes the state that a subject has according to its course, and converts its times to the calendar.
    pub(super) fn status(&self, course: &SubjectCourse, context: &Context<'_>) -> SubjectStatus {
        let (mut present, latest) = match (self.overloaded_since, self.shown) {
            // The last usable value does not show the present.
            (Some(since), _) => {
                let is_told = self.open.contains_key(&AlarmCause::Overload);
                (Present { state: if is_told { State::Alarm } else { State::Warning }, since }, None)
            }
            (None, Some((present, sample))) => (present, Some(sample)),
            (None, None) => (course.present, course.latest),
        };
        let skew = context.timeline.skew;
        present.since = skew.to_calendar(present.since);

        // The allowance counts only the time between readings, and a gap restarts it. Neither must calm the state while
        // the alarm is open. An alarm with a delay of its own opens independently of the allowance, so it does not
        // affect the state.
        if present.state == State::Warning
            && context.delay().is_none()
            && let Some(side) = latest.and_then(|latest| context.limits()?.beyond(latest.value))
            && let Some(raised) = self.open.get(&cause_of(side))
        {
            present = Present { state: State::Alarm, since: *raised };
        }
        // A mean may be too high although each value is within the limits.
        if matches!(present.state, State::Ok | State::Warning)
            && let Some(raised) = self.open.get(&AlarmCause::MeanKineticTemperature)
        {
            present = Present { state: State::Alarm, since: *raised };
        }
        SubjectStatus {
            name: course.name.clone(),
            decision: course.decision,
            present,
            latest: latest.map(|latest| Sample { time: skew.to_calendar(latest.time), ..latest }),
        }
    }
}
