//! Follows the excursions beyond one limit, and opens and closes their alarm.
//!
//! Values may arrive in any order. So the judge remembers the latest excursions as stretches of time, and each new
//! value extends, ends or begins one of them. This covers late buffers, and senders whose clock was set back.

use inquisitor_decision::requirements::{Episode, Limits, Sample, SideLimits};
use inquisitor_model::alarm::Progress;
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::news::News;
use super::topic::TopicAlarms;

/// The number of excursions that are remembered for each limit, beside the one that is in progress.
const MAX_REMEMBERED: usize = 8;

/// One limit of a requirement, with the rule for its alarm.
pub(super) struct Limit<'l> {
    pub(super) limits: &'l Limits,
    pub(super) side: &'l SideLimits,
    /// The delay that the manifest states. Without one, the allowances determine it.
    pub(super) delay: Option<TimeSpan>,
}

impl Limit<'_> {
    fn is_beyond(&self, sample: &Sample) -> bool {
        self.side.turned(sample.value) > self.side.limit
    }

    fn is_back(&self, sample: &Sample) -> bool {
        self.limits.is_back(self.side, sample)
    }

    pub(super) fn delay_at(&self, value: f64) -> TimeSpan {
        self.delay.unwrap_or_else(|| self.limits.permitted_time(self.side, value))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Excursion {
    episode: Episode,
    /// The time of the last value that was not back within the limit.
    until: Timestamp,
    /// The time of the last value before the excursion, if one is known to be fine.
    fine_before: Option<Timestamp>,
    /// The first value after the excursion, if one is known.
    end: Option<Sample>,
    /// Whether an alarm has covered the excursion.
    is_told: bool,
    /// The last of its values that are new in this call of the judge.
    #[serde(skip)]
    news: Option<f64>,
    /// The first of those values at which the delay had expired, with the time of that event.
    #[serde(skip)]
    raised: Option<Sample>,
}

impl Excursion {
    fn new(episode: Episode, until: Timestamp, fine_before: Option<Timestamp>) -> Self {
        Self { episode, until, fine_before, end: None, is_told: false, news: None, raised: None }
    }

    fn includes(&self, sample: Sample) -> bool {
        (self.episode.since..=self.until).contains(&sample.time)
    }

    /// Returns whether the excursion has not ended, and includes this value.
    fn lasts_at(&self, sample: Option<Sample>) -> bool {
        self.end.is_none() && sample.is_some_and(|one| self.includes(one))
    }

    /// Returns whether a value at `time` can belong to the excursion, or end it. That is so if no fine value is known
    /// between them, and they are at most `reach` apart. No gap ends the excursion that includes `follows`, which is the
    /// value before one that arrives in order.
    fn reaches(&self, time: Timestamp, reach: TimeSpan, follows: Option<Sample>) -> bool {
        let is_near = self.episode.since <= time + reach && time <= self.until + reach;
        (is_near || self.lasts_at(follows))
            && self.fine_before.is_none_or(|before| before < time)
            && self.end.is_none_or(|end| time < end.time)
    }

    /// Narrows the excursion's bounds by a value that is back within the limit.
    fn bound_by(&mut self, sample: Sample, reach: TimeSpan, follows: Option<Sample>) {
        let is_earlier_end = self.end.is_some_and(|end| sample.time < end.time);
        if sample.time < self.episode.since {
            self.fine_before = self.fine_before.max(Some(sample.time));
        } else if sample.time > self.until && (is_earlier_end || self.reaches(sample.time, reach, follows)) {
            self.end = Some(sample);
        }
    }

    fn merge(mut self, other: &Self, side: &SideLimits) -> Self {
        if other.episode.since < self.episode.since {
            self.episode.since = other.episode.since;
            self.fine_before = other.fine_before.or(self.fine_before);
        }
        if other.until >= self.until {
            self.until = other.until;
            self.end = other.end.or(self.end);
        }
        self.episode.peak = side.worse(self.episode.peak, other.episode.peak);
        self.is_told |= other.is_told;
        self.raised = self.raised.or(other.raised);
        self
    }
}

/// The latest excursions beyond one limit. Those that changed last come last.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct Excursions(Vec<Excursion>);

impl Excursions {
    /// Begins with an excursion that is in progress at the value `last`.
    pub(super) fn during(episode: Episode, last: Sample) -> Self {
        Self(vec![Excursion::new(episode, last.time, None)])
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether an alarm has covered the excursion that includes this value. Returns `None` if there
    /// is no such excursion.
    pub(super) fn is_told_at(&self, sample: Sample) -> Option<bool> {
        self.0.iter().rfind(|one| one.includes(sample)).map(|one| one.is_told)
    }

    /// Forgets the excursions beyond a former limit. One that is in progress goes on, with its delay, unless its last
    /// value is within the new `limit`.
    pub(super) fn keep_unfinished(&mut self, news: &News, limit: &Limit<'_>) {
        let last_values = [news.previous, news.stale].map(|last| last.filter(|last| !limit.is_back(last)));
        self.0.retain(|one| last_values.iter().any(|last| one.lasts_at(*last)));
    }

    pub(super) fn judge(&mut self, news: &News, limit: &Limit<'_>, alarms: &mut TopicAlarms<'_>) {
        self.add(news, limit, alarms);
        self.tell(news, limit, alarms);
        self.close(news, limit, alarms);

        let mut surplus = self.0.len().saturating_sub(MAX_REMEMBERED);
        self.0.retain_mut(|one| {
            one.news = None;
            one.raised = None;
            let is_forgotten = surplus > 0 && !one.lasts_at(news.latest());
            surplus -= usize::from(is_forgotten);
            !is_forgotten
        });
    }

    /// Adds the new values to the excursions.
    fn add(&mut self, news: &News, limit: &Limit<'_>, alarms: &TopicAlarms<'_>) {
        let reach = news.max_age;
        // Late values that are fine come first, so that no earlier value joins an excursion across them.
        for sample in news.samples.iter().filter(|one| !news.is_in_order(one) && limit.is_back(one)) {
            self.0.iter_mut().for_each(|one| one.bound_by(*sample, reach, None));
        }
        // After a clock was set back, values go on from the last stale one, through a time that had other values before.
        // Those earlier values do not end the new excursion.
        if let Some((stale, first)) = news.stale.zip(news.samples.first())
            && (stale.time..=stale.time + reach).contains(&first.time)
            && !limit.is_back(first)
        {
            for excursion in self.0.iter_mut().filter(|one| one.includes(stale)) {
                excursion.end = None;
            }
        }
        // No later value can reach an excursion that has ended. Setting those aside keeps a large batch fast.
        let mut ended = Vec::new();
        let mut last_in_order = news.previous;
        let mut last_late = None;
        for moment in news.samples.chunk_by(|a, b| a.time == b.time) {
            let sample = if limit.side.is_upper { moment[moment.len() - 1] } else { moment[0] };
            let is_in_order = news.is_in_order(&sample);
            let before = if is_in_order { last_in_order.replace(sample) } else { last_late.replace(sample) };
            let follows = if is_in_order { before } else { None };
            if limit.is_back(&sample) {
                self.0.iter_mut().for_each(|one| one.bound_by(sample, reach, follows));
                let has_ended = |one: &mut Excursion| one.news.is_some() && one.end == Some(sample);
                ended.extend(self.0.extract_if(.., has_ended));
                continue;
            }
            let reached = self.0.extract_if(.., |one| one.reaches(sample.time, reach, follows));
            let known = reached.reduce(|one, other| one.merge(&other, limit.side));
            if known.is_none() && !limit.is_beyond(&sample) {
                continue;
            }
            let fine_before = before.filter(|before| limit.is_back(before)).map(|before| before.time);
            let near =
                before.filter(|before| known.is_none() && sample.time.since(before.time) <= news.max_gap);
            let episode = Episode::after(None, limit.limits, limit.side, near, sample)
                .unwrap_or(Episode { since: sample.time, peak: sample.value });
            let own = Excursion::new(episode, sample.time, fine_before);
            let mut excursion = known.into_iter().fold(own, |own, known| known.merge(&own, limit.side));
            excursion.news = Some(sample.value);
            if excursion.raised.is_none() && limit.is_beyond(&sample) {
                let time = alarms.due(excursion.episode.since, limit.delay_at(sample.value)).max(sample.time);
                if time <= excursion.until && !alarms.is_paused(time) {
                    excursion.raised = Some(Sample { time, ..sample });
                }
            }
            self.0.push(excursion);
        }
        self.0.extend(ended);
        self.0.sort_by_key(|one| one.news.map(|_| one.until));
    }

    /// Opens an alarm for each excursion that has new values and whose delay has expired, unless an alarm is open.
    fn tell(&mut self, news: &News, limit: &Limit<'_>, alarms: &mut TopicAlarms<'_>) {
        let written_limit = if limit.side.is_upper { limit.limits.max } else { limit.limits.min };
        for excursion in &mut self.0 {
            let Some(latest) = excursion.news else { continue };
            let readings = Progress { latest, peak: excursion.episode.peak };
            if alarms.was_judged(excursion.until) {
                excursion.is_told |= excursion.raised.is_some();
                continue;
            }
            if alarms.is_open() {
                alarms.note(readings);
                excursion.is_told = true;
                continue;
            }
            let Some(raised) = excursion.raised else { continue };
            // More rows of an excursion that was told are no news, as long as fresh values show that it is over.
            if excursion.is_told && news.is_fresh() && !excursion.lasts_at(news.latest()) {
                continue;
            }
            // Dates before the watch began come from a wrong clock, so the alarm shows the times of arrival instead.
            let behind =
                if excursion.until < news.began { news.now.since(excursion.until) } else { TimeSpan::ZERO };
            alarms.open(
                excursion.episode.since + behind,
                raised.time + behind,
                written_limit,
                Some(raised.value),
            );
            alarms.note(readings);
            // An excursion between two fine values has ended, however old they are.
            if let Some(end) = excursion.end
                && excursion.fine_before.is_some()
                && !excursion.is_told
            {
                alarms.close(end);
            }
            excursion.is_told = true;
        }
    }

    /// Closes the open alarm if a fresh value is back within the limit, and no new value says otherwise.
    fn close(&self, news: &News, limit: &Limit<'_>, alarms: &mut TopicAlarms<'_>) {
        let goes_on = self.0.iter().any(|one| one.news.is_some() && one.end.is_none());
        if !alarms.is_open() || !news.is_fresh() || goes_on {
            return;
        }
        let since_last_beyond = news.in_order().iter().rev().take_while(|sample| !limit.is_beyond(sample));
        let returned =
            since_last_beyond.filter(|one| limit.is_back(one) && !alarms.was_judged(one.time)).last();
        let Some(returned) = returned else { return };
        let end = self.0.iter().rfind(|one| one.is_told).and_then(|one| one.end);
        alarms.close(end.filter(|end| alarms.is_later(end.time)).unwrap_or(*returned));
    }
}
