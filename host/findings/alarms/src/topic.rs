//! Turns the judge's decisions on one alarm topic into transitions. Its methods take the watch's time, and the
//! transitions have times of the calendar.

use inquisitor_decision::requirements::Sample;
use inquisitor_model::alarm::{
    AlarmCause, Closing, Incident, Pause, Progress, RenewalCause, Standing, TimeBeyond, Topic, Transition,
};
use inquisitor_values::{TimeSpan, Timestamp};

use super::context::{Context, Viewpoint};
use super::news::News;
use super::timeline::{Skew, Timeline};

/// The maximum number of alarms that one call of the judge opens for one topic. Any further incidents are merged
/// into the last of these alarms.
const MAX_AT_ONCE: usize = 10;

pub(super) struct TopicAlarms<'a> {
    context: &'a Context<'a>,
    topic: Topic,
    skew: Skew,
    standing: Standing,
    /// Set if the journal has transitions that the judge's summary does not know of, because the host stopped before
    /// it stored the summary. The readings up to this calendar time have been dealt with.
    judged_until: Option<Timestamp>,
    /// The latest and the peak value of the open alarm as stored in the journal, in the manifest's unit.
    stored: Option<Progress>,
    /// The latest and the peak value among the new readings, in the quantity's unit.
    seen: Option<Progress>,
    /// The pauses that apply, sorted by start time.
    pauses: Vec<&'a Pause>,
    transitions: Vec<Transition>,
}

impl<'a> TopicAlarms<'a> {
    /// `known` is the time of the topic's last transition according to the judge's summary.
    pub(super) fn new(
        context: &'a Context<'a>,
        subject: &str,
        cause: AlarmCause,
        known: Option<Timestamp>,
    ) -> Self {
        let Context { plan, asked, watch, .. } = *context;
        let Timeline { skew, now, .. } = *context.timeline;
        let topic = Topic { requirement: asked.id.clone(), subject: subject.into(), cause };
        let mut pauses: Vec<&Pause> =
            watch.pauses.iter().filter(|pause| pause.covers(&topic.subject, plan)).collect();
        pauses.sort_by_key(|pause| pause.from);
        let standing = watch.standings.get(&topic).copied();
        // A time in the future was written before the clock was set back, and says nothing about new readings.
        let present = match context.viewpoint {
            Viewpoint::Site { present } => present.max(skew.to_calendar(now)),
            Viewpoint::Own | Viewpoint::Centre => skew.to_calendar(now),
        };
        let judged_until = standing.map(|one| one.at).filter(|at| Some(*at) != known && *at <= present);
        Self {
            context,
            skew,
            standing: standing.unwrap_or(Standing { is_open: false, at: Timestamp::MIN }),
            judged_until,
            stored: watch.progress.get(&topic).copied(),
            seen: None,
            topic,
            pauses,
            transitions: Vec::new(),
        }
    }

    pub(super) fn is_open(&self) -> bool {
        self.standing.is_open
    }

    /// Returns whether the open alarm is a silence that only the centre of a site has seen.
    pub(super) fn is_of_link(&self) -> bool {
        self.context.viewpoint != Viewpoint::Own
            && self.topic.cause == AlarmCause::NoData
            && self.standing.is_open
            && self.judged_until == Some(self.standing.at)
    }

    /// Returns whether the journal's last transition is still unknown to the judge after this call. The judge of a site's
    /// rounds may not have come to its time yet.
    pub(super) fn stays_unknown(&self) -> bool {
        let is_ahead = self.judged_until > Some(self.skew.to_calendar(self.context.timeline.now));
        self.is_of_link() || (is_ahead && self.transitions.is_empty())
    }

    /// Returns whether the journal already reflects the readings at this time.
    pub(super) fn was_judged(&self, time: Timestamp) -> bool {
        Some(self.skew.to_calendar(time)) <= self.judged_until
    }

    /// Returns whether this time lies after the topic's last transition.
    pub(super) fn is_later(&self, time: Timestamp) -> bool {
        self.skew.to_calendar(time) > self.standing.at
    }

    pub(super) fn is_paused(&self, time: Timestamp) -> bool {
        self.pauses.iter().any(|pause| pause.lasts_at(self.skew.to_calendar(time)))
    }

    /// Returns the time at which a delay that starts at `since` expires. If a pause interrupts the delay, the
    /// delay restarts at the end of the pause.
    pub(super) fn due(&self, since: Timestamp, delay: TimeSpan) -> Timestamp {
        let restart = |start: Timestamp, pause: &&Pause| {
            let interrupts = pause.from < pause.until && pause.from <= start + delay;
            if interrupts { start.max(pause.until) } else { start }
        };
        self.skew.to_own(self.pauses.iter().fold(self.skew.to_calendar(since), restart) + delay)
    }

    /// Returns the calendar time of the next transition. The journal accepts a topic's transitions only in the order
    /// of their times, so a transition that lies before the last one gets the next possible time.
    fn next_time(&self, time: Timestamp) -> Timestamp {
        self.skew.to_calendar(time).max(self.standing.at + TimeSpan::NANOSECOND)
    }

    pub(super) fn open(
        &mut self,
        since: Timestamp,
        raised: Timestamp,
        limit: Option<f64>,
        value: Option<f64>,
    ) {
        let raised = self.next_time(raised);
        let value = value.map(|value| self.context.as_written(value));
        self.standing = Standing { is_open: true, at: raised };
        self.stored = value.map(|first| Progress { latest: first, peak: first });
        self.transitions.push(Transition::Open(Incident {
            topic: self.topic.clone(),
            quantity: self.context.asked.quantity.clone(),
            unit: self.unit(),
            limit: limit.map(|limit| self.context.as_written(limit)),
            value,
            since: self.skew.to_calendar(since),
            raised,
        }));
    }

    /// Returns whether this call of the judge has opened an alarm.
    pub(super) fn has_opened(&self) -> bool {
        self.transitions.iter().any(|one| matches!(one, Transition::Open(_)))
    }

    /// Renews the open alarm, unless this call of the judge has done that for the same cause.
    pub(super) fn renew(&mut self, cause: RenewalCause) {
        // The notice of the renewal must show the readings that have caused it.
        self.go_on();
        let renewal = Transition::Renew(self.topic.clone(), cause);
        if !self.transitions.contains(&renewal) {
            self.transitions.push(renewal);
        }
    }

    /// Renews the open alarm because a value has passed `bound`.
    pub(super) fn pass_bound(&mut self, bound: f64) {
        // The bound has a margin for rounding errors, which people must not see.
        let written = self.context.as_written(bound);
        let rounded = format!("{written:.6e}").parse().unwrap_or(written);
        self.renew(RenewalCause::PassedBound(rounded, self.unit()));
    }

    /// Notes new readings of the open alarm.
    pub(super) fn note(&mut self, readings: Progress) {
        self.seen = Some(self.seen.map_or(readings, |seen| seen.followed_by(readings, self.topic.cause)));
    }

    /// Notes how long the excursion of the open alarm has lasted.
    pub(super) fn measure(&mut self, beyond: TimeBeyond) {
        let from = self.skew.to_calendar(beyond.from);
        let until = self.skew.to_calendar(beyond.until);
        self.transitions.push(Transition::Measure(self.topic.clone(), TimeBeyond { from, until, ..beyond }));
    }

    pub(super) fn close(&mut self, sample: Sample) {
        self.go_on();
        let until = self.next_time(sample.time);
        self.standing = Standing { is_open: false, at: until };
        let closing = Closing { until, value: Some(self.context.as_written(sample.value)) };
        self.transitions.push(Transition::Close(self.topic.clone(), closing));
    }

    /// Closes the open alarm if a fresh value is back within all limits.
    pub(super) fn close_if_back(&mut self, news: &News<'_>) {
        let Some((limits, latest)) = self.context.limits().zip(news.latest()) else { return };
        if self.is_open() && news.is_fresh() && limits.sides.iter().all(|side| limits.is_back(side, &latest))
        {
            self.close(latest);
        }
    }

    /// Adds a transition that updates the latest and the peak value of the open alarm, unless the journal
    /// already has these values.
    fn go_on(&mut self) {
        let Some(Progress { latest, peak }) = self.seen.take() else { return };
        let seen = Progress { latest: self.context.as_written(latest), peak: self.context.as_written(peak) };
        let next = self.stored.map_or(seen, |stored| stored.followed_by(seen, self.topic.cause));
        if self.stored != Some(next) {
            self.transitions.push(Transition::GoOn(self.topic.clone(), seen, self.unit()));
        }
    }

    fn unit(&self) -> String {
        self.context.asked.unit.as_ref().unwrap_or(&self.context.courses.unit).clone()
    }

    /// Returns the transitions, and the topic's standing after them.
    pub(super) fn end(mut self) -> (Vec<Transition>, Standing) {
        self.go_on();
        let is_open = |(_, one): &(usize, &Transition)| matches!(one, Transition::Open(_));
        let last = self.transitions.iter().enumerate().filter(is_open).nth(MAX_AT_ONCE - 1);
        if let Some((last, _)) = last {
            let later = self.transitions.split_off(last + 1);
            let readings = later.iter().filter_map(|one| match one {
                Transition::Open(incident) => {
                    incident.limit.and(incident.value).map(|value| Progress { latest: value, peak: value })
                }
                Transition::GoOn(_, progress, _) => Some(*progress),
                Transition::Close(..) | Transition::Renew(..) | Transition::Measure(..) => None,
            });
            if let Some(all) = readings.reduce(|before, next| before.followed_by(next, self.topic.cause)) {
                self.transitions.push(Transition::GoOn(self.topic.clone(), all, self.unit()));
            }
            if !self.standing.is_open {
                self.transitions.extend(later.last().cloned());
            }
        }
        (self.transitions, self.standing)
    }
}
