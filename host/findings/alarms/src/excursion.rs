//! One excursion beyond a limit, and when its delay runs out.

use inquisitor_decision::requirements::{Episode, Sample, SideLimits};
use inquisitor_model::alarm::TimeBeyond;
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::limit::Limit;
use super::news::News;
use super::topic::TopicAlarms;

/// The last value of an excursion that is beyond the limit.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct LastBeyond {
    sample: Sample,
    /// The value's age at its arrival. The next value is likely to be as late, so this time does not count towards the delay.
    age: TimeSpan,
    /// The value after it.
    next: Option<Sample>,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(super) struct Growth {
    /// Where the excursion began before it grew.
    since: Timestamp,
    /// Its last value before it grew.
    until: Timestamp,
    /// The number of values that have made it longer or worse.
    values: u32,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Excursion {
    pub(super) episode: Episode,
    /// The earliest time at which the excursion may have begun, if a broker has kept one of its values during an outage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) not_before: Option<Timestamp>,
    /// The time of the last value that was not back within the limit.
    pub(super) until: Timestamp,
    /// The time of the last value before the excursion, if one is known to be fine.
    pub(super) fine_before: Option<Timestamp>,
    /// The first value after the excursion, if one is known.
    pub(super) end: Option<Sample>,
    /// `None` in the summaries of data formats before 11.
    #[serde(default)]
    last_beyond: Option<LastBeyond>,
    /// Whether an alarm has covered the excursion.
    pub(super) is_told: bool,
    /// Whether a second alarm has covered it, or a part of it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_told_twice: bool,
    /// Whether its alarm is still open.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_open_alarm: bool,
    /// How it has grown since an alarm last covered it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) growth: Option<Growth>,
    /// Whether the values have dipped within the limit, and left it again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_dip: bool,
    /// The last of its values that are new in this call of the judge.
    #[serde(skip)]
    pub(super) news: Option<f64>,
    /// The first of those values at which the delay had expired, with the time of that event.
    #[serde(skip)]
    pub(super) raised: Option<Sample>,
}

impl Excursion {
    pub(super) fn new(episode: Episode, until: Timestamp, fine_before: Option<Timestamp>) -> Self {
        Self {
            episode,
            not_before: None,
            until,
            fine_before,
            end: None,
            last_beyond: None,
            is_told: false,
            is_told_twice: false,
            has_open_alarm: false,
            growth: None,
            has_dip: false,
            news: None,
            raised: None,
        }
    }

    /// Returns the time from which the delay counts. If the start is unknown, that is the earliest one, so that no alarm is missed.
    pub(super) fn start(&self) -> Timestamp {
        self.not_before.map_or(self.episode.since, |not_before| not_before.min(self.episode.since))
    }

    pub(super) fn includes(&self, sample: Sample) -> bool {
        (self.episode.since..=self.until).contains(&sample.time)
    }

    /// Returns whether the excursion has not ended, and includes this value.
    pub(super) fn lasts_at(&self, sample: Option<Sample>) -> bool {
        self.end.is_none() && sample.is_some_and(|one| self.includes(one))
    }

    /// Returns whether a value at `time` can belong to the excursion, or end it. That is so if no fine value is known
    /// between them, and they are at most `reach` apart. No gap ends the excursion that includes `follows`, which is the
    /// value before one that arrives in order.
    pub(super) fn reaches(&self, time: Timestamp, reach: TimeSpan, follows: Option<Sample>) -> bool {
        let is_near = self.episode.since <= time + reach && time <= self.until + reach;
        (is_near || self.lasts_at(follows))
            && self.fine_before.is_none_or(|before| before < time)
            && self.end.is_none_or(|end| time < end.time)
    }

    /// Narrows the excursion's bounds by a value that is back within the limit.
    pub(super) fn bound_by(&mut self, sample: Sample, reach: TimeSpan, follows: Option<Sample>) {
        let is_earlier_end = self.end.is_some_and(|end| sample.time < end.time);
        if sample.time < self.episode.since {
            self.fine_before = self.fine_before.max(Some(sample.time));
        } else if sample.time > self.until && (is_earlier_end || self.reaches(sample.time, reach, follows)) {
            self.end = Some(sample);
        }
    }

    /// Moves the start back to the crossing of the limit, if a late value has filled the gap before the first one.
    pub(super) fn begin_after(&mut self, fine: Sample, news: &News<'_>, limit: &Limit<'_>) {
        if let Some(first) = news.after(&fine)
            && first.time == self.episode.since
            && limit.is_beyond(&first)
            && news.start_of_line_to(&first) == Some(fine)
        {
            self.episode.since = limit.side.crossing(fine, first);
        }
    }

    pub(super) fn merge(mut self, other: &Self, side: &SideLimits) -> Self {
        if other.episode.since < self.episode.since {
            self.episode.since = other.episode.since;
            self.fine_before = other.fine_before.or(self.fine_before);
        }
        if other.until >= self.until {
            self.until = other.until;
            self.end = other.end.or(self.end);
        }
        self.episode.peak = side.worse(self.episode.peak, other.episode.peak);
        self.last_beyond =
            self.last_beyond.into_iter().chain(other.last_beyond).max_by_key(|last| last.sample.time);
        self.not_before = self.not_before.into_iter().chain(other.not_before).min();
        self.is_told_twice |= other.is_told_twice || (self.is_told && other.is_told);
        self.is_told |= other.is_told;
        self.has_open_alarm |= other.has_open_alarm;
        self.growth = self.growth.or(other.growth);
        self.has_dip |= other.has_dip;
        self.raised = self.raised.or(other.raised);
        self
    }

    /// Notes whether a new value has changed the excursion, which before had this episode and lasted until this time.
    pub(super) fn note_growth(&mut self, (episode, until): (Episode, Timestamp)) {
        if (episode, until) != (self.episode, self.until) {
            self.growth.get_or_insert(Growth { since: episode.since, until, values: 0 }).values += 1;
        }
    }

    /// Lets the excursion open another alarm, if late values have shown that the first one understates it. That waits until
    /// it has grown up to fine values, so that a buffer which arrives in many parts causes one further alarm. A single value
    /// has only swapped places with its neighbour.
    pub(super) fn raise_again_if_understated(
        &mut self,
        reach: TimeSpan,
        limit: &Limit<'_>,
        alarms: &TopicAlarms<'_>,
    ) {
        let (Some(growth), Some(before), Some(end)) = (self.growth, self.fine_before, self.end) else {
            return;
        };
        let may_begin_earlier = self.episode.since < growth.since && self.episode.since > before + reach;
        let may_end_later = self.until > growth.until && end.time > self.until + reach;
        let is_whole = !may_begin_earlier && !may_end_later;
        // The first alarm may have opened in a gap, which the late values show to be mostly fine.
        let has_lasted = alarms.due(self.start(), limit.delay_at(self.episode.peak)) <= self.until;
        if self.is_told && !self.is_told_twice && growth.values > 1 && is_whole && has_lasted {
            self.is_told = false;
            self.is_told_twice = true;
            self.news = Some(self.episode.peak);
            self.raised = Some(Sample { time: self.until, value: self.episode.peak, uncertainty: 0.0 });
        }
    }

    /// Notes a value that is beyond the limit, and its age at its arrival.
    pub(super) fn note_beyond(&mut self, sample: Sample, age: TimeSpan) {
        if self.last_beyond.is_none_or(|last| last.sample.time < sample.time) {
            self.last_beyond = Some(LastBeyond { sample, age, next: None });
        }
    }

    /// Notes that the delay has run out, if it has by the time `until`. `sample` is the value up to that time.
    pub(super) fn raise(
        &mut self,
        sample: Sample,
        until: Timestamp,
        limit: &Limit<'_>,
        alarms: &TopicAlarms<'_>,
    ) {
        let due = alarms.due(self.start(), limit.delay_at(sample.value));
        // A pause may have begun since then.
        let time = alarms.due(due.max(sample.time), TimeSpan::ZERO);
        if self.raised.is_none() && time <= until {
            self.raised = Some(Sample { time, ..sample });
            self.news.get_or_insert(sample.value);
        }
    }

    /// Counts the time from the last value beyond the limit to the next value, once that is known.
    pub(super) fn follow_to_next_value(
        &mut self,
        news: &News<'_>,
        limit: &Limit<'_>,
        alarms: &TopicAlarms<'_>,
    ) {
        let Some(last) = &mut self.last_beyond else { return };
        let Some(next) = news.after(&last.sample) else { return };
        if last.next.is_some_and(|known| known.time <= next.time) {
            return;
        }
        last.next = Some(next);
        let sample = last.sample;
        if !self.is_told
            && limit.is_beyond(&sample)
            && let Some(beyond) = self.time_beyond(news, limit)
        {
            // The latest value stands throughout a gap. A late one does not, because more of its buffer may follow.
            let was_latest = news.is_in_order(&sample) || news.previous == Some(sample);
            let until = if beyond.ends_in_gap && was_latest { next.time } else { beyond.until };
            self.raise(sample, until, limit, alarms);
        }
    }

    /// Lets the delay run by the clock, if no value has followed the last one beyond the limit. Returns whether it runs.
    pub(super) fn follow_clock(
        &mut self,
        news: &News<'_>,
        limit: &Limit<'_>,
        alarms: &TopicAlarms<'_>,
    ) -> bool {
        let Some(LastBeyond { sample, age, next }) = self.last_beyond else { return false };
        let standing = news.standing.filter(|standing| news.samples.is_empty() && limit.is_beyond(standing));
        let is_latest = news.latest().or(standing).is_some_and(|latest| latest.time <= sample.time);
        // Every value of a sender whose clock was reset is late.
        let has_arrived_last = !news.is_fresh()
            && !self.is_told
            && news.samples.last().or(news.stale.as_ref()) == Some(&sample)
            && next.is_none_or(|next| news.is_gap(&sample, &next));
        let stands = (is_latest || has_arrived_last) && self.end.is_none() && limit.is_beyond(&sample);
        if stands && !alarms.is_paused(news.now) {
            self.raise(sample, news.now - age, limit, alarms);
        }
        stands
    }

    /// Measures the excursion as a report does. Returns `None` if no value has followed it.
    pub(super) fn time_beyond(&self, news: &News<'_>, limit: &Limit<'_>) -> Option<TimeBeyond> {
        let LastBeyond { sample, next, .. } = self.last_beyond?;
        let next = next?;
        let ends_in_gap = news.is_gap(&sample, &next);
        let until = if ends_in_gap {
            sample.time
        } else if news.values.holds || limit.is_beyond(&next) {
            next.time
        } else {
            limit.side.crossing(sample, next)
        };
        Some(TimeBeyond { from: self.episode.since, until, ends_in_gap, is_interrupted: self.has_dip })
    }
}
