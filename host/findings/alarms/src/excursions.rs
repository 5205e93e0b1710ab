//! Follows the excursions beyond one limit, and opens and closes their alarm.
//!
//! Values may arrive in any order. So the judge remembers the latest excursions as stretches of time, and each new
//! value extends, ends or begins one of them. This covers late buffers, and senders whose clock was set back.

use inquisitor_decision::requirements::{Episode, Sample};
use inquisitor_model::alarm::{Progress, TimeBeyond};
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::excursion::Excursion;
use super::limit::Limit;
use super::news::News;
use super::topic::TopicAlarms;

/// The number of excursions that are remembered for each limit, beside the one that is in progress.
const MAX_REMEMBERED: usize = 8;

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
    /// value is within the new `limit`. If only the new limit excludes the latest value, a delay begins at the `edit`.
    pub(super) fn apply_new_limit(&mut self, news: &News<'_>, limit: &Limit<'_>, edit: Timestamp) {
        let last_values = [news.previous, news.stale].map(|last| last.filter(|last| !limit.is_back(last)));
        self.0.retain(|one| last_values.iter().any(|last| one.lasts_at(*last)));
        let present =
            if news.is_fresh() { news.previous } else { news.standing.filter(|_| news.samples.is_empty()) };
        if self.0.is_empty()
            && news.in_order().is_empty()
            && let Some(latest) = present
            && limit.is_beyond(&latest)
        {
            let time = edit.max(latest.time);
            let mut excursion = Excursion::new(Episode { since: time, peak: latest.value }, time, None);
            excursion.note_beyond(Sample { time, ..latest }, TimeSpan::ZERO);
            self.0.push(excursion);
        }
    }

    /// Returns whether a delay is running, so that an alarm may open without a further value.
    pub(super) fn judge(&mut self, news: &News<'_>, limit: &Limit<'_>, alarms: &mut TopicAlarms<'_>) -> bool {
        // The excursion does not know this value if it comes from an earlier release, or if the limit was moved.
        if let Some(previous) = news.previous.filter(|previous| limit.is_beyond(previous)) {
            for excursion in self.0.iter_mut().filter(|one| one.lasts_at(Some(previous))) {
                excursion.note_beyond(previous, TimeSpan::ZERO);
            }
        }
        self.add(news, limit, alarms);
        let mut has_running_delay = false;
        for excursion in &mut self.0 {
            excursion.has_open_alarm &= alarms.is_open();
            excursion.follow_to_next_value(news, limit, alarms);
            if news.follows_clock && !alarms.is_open() {
                has_running_delay |= excursion.follow_clock(news, limit, alarms);
            }
        }
        self.0.sort_by_key(|one| one.news.map(|_| one.until));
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
        has_running_delay && !alarms.is_open()
    }

    /// Adds the new values to the excursions.
    fn add(&mut self, news: &News<'_>, limit: &Limit<'_>, alarms: &TopicAlarms<'_>) {
        let reach = news.max_age;
        // Late values that are fine come first, so that no earlier value joins an excursion across them.
        for sample in news.samples.iter().filter(|one| !news.is_in_order(one) && limit.is_back(one)) {
            for excursion in &mut self.0 {
                excursion.bound_by(*sample, reach, None);
                excursion.begin_after(*sample, news, limit);
            }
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
                if is_in_order {
                    // An edit has begun such an excursion with an older value.
                    self.0.retain(|one| one.episode.since <= sample.time);
                }
                self.0.iter_mut().for_each(|one| one.bound_by(sample, reach, follows));
                let has_ended = |one: &mut Excursion| one.news.is_some() && one.end == Some(sample);
                ended.extend(self.0.extract_if(.., has_ended));
                continue;
            }
            // A fine value ends nothing if another one of the same time is not fine.
            for excursion in &mut self.0 {
                excursion.end.take_if(|end| end.time == sample.time);
            }
            let reached = self.0.extract_if(.., |one| one.reaches(sample.time, reach, follows));
            let known = reached.reduce(|one, other| one.merge(&other, limit.side));
            if known.is_none() && !limit.is_beyond(&sample) {
                continue;
            }
            // The value before the first one of a buffer has arrived earlier.
            let neighbour = before.or_else(|| news.just_before(&sample));
            let fine_before = neighbour.filter(|before| limit.is_back(before)).map(|before| before.time);
            let is_first =
                known.as_ref().is_none_or(|known| !is_in_order && sample.time < known.episode.since);
            let near = if is_first { news.start_of_line_to(&sample) } else { None };
            let episode = Episode::after(None, limit.limits, limit.side, near, sample)
                .unwrap_or(Episode { since: sample.time, peak: sample.value });
            let mut own = Excursion::new(episode, sample.time, fine_before);
            own.not_before = news.values.not_before.get(&sample.time).copied();
            let known_extent = known.as_ref().map(|known| (known.episode, known.until));
            let mut excursion = known.into_iter().fold(own, |own, known| known.merge(&own, limit.side));
            excursion.news = Some(sample.value);
            if let Some(extent) = known_extent {
                excursion.note_growth(extent);
            }
            if limit.is_beyond(&sample) {
                excursion.has_dip |= before.is_some_and(|before| {
                    !is_first && excursion.includes(before) && !limit.is_beyond(&before)
                });
                excursion.note_beyond(sample, news.age_at_arrival(&sample));
                excursion.raise(sample, excursion.until, limit, alarms);
            }
            self.0.push(excursion);
        }
        self.0.extend(ended);
    }

    /// Opens an alarm for each excursion that has new values and whose delay has expired, unless an alarm is open.
    fn tell(&mut self, news: &News<'_>, limit: &Limit<'_>, alarms: &mut TopicAlarms<'_>) {
        let written_limit = if limit.side.is_upper { limit.limits.max } else { limit.limits.min };
        for excursion in &mut self.0 {
            if !alarms.is_open() {
                excursion.raise_again_if_understated(news.max_age, limit, alarms);
            }
            let Some(latest) = excursion.news else { continue };
            let readings = Progress { latest, peak: excursion.episode.peak };
            if alarms.was_judged(excursion.until) {
                excursion.is_told |= excursion.raised.is_some();
                excursion.growth = None;
                excursion.has_open_alarm |=
                    alarms.is_open() && excursion.end.is_none_or(|end| alarms.is_later(end.time));
                continue;
            }
            if alarms.is_open() {
                alarms.note(readings);
                excursion.is_told = true;
                excursion.growth = None;
                excursion.has_open_alarm = true;
                continue;
            }
            let Some(raised) = excursion.raised else { continue };
            // More rows of an excursion that was told wait for its end, as long as fresh values show that it is over.
            if excursion.is_told && news.is_fresh() && !excursion.lasts_at(news.latest()) {
                continue;
            }
            // Dates before the watch began come from a wrong clock, so the alarm shows the times of arrival instead.
            let behind =
                if excursion.until < news.began { news.now.since(excursion.until) } else { TimeSpan::ZERO };
            alarms.open(excursion.start() + behind, raised.time + behind, written_limit, Some(raised.value));
            alarms.note(readings);
            // An excursion between two fine values has ended, however old they are.
            if let Some(end) = excursion.end
                && excursion.fine_before.is_some()
                && !excursion.is_told
            {
                measure([&*excursion], news, limit, alarms);
                alarms.close(end);
            }
            excursion.is_told = true;
            excursion.growth = None;
            excursion.has_open_alarm = alarms.is_open();
        }
    }

    /// Closes the open alarm if a fresh value is back within the limit, and no new value says otherwise.
    fn close(&self, news: &News<'_>, limit: &Limit<'_>, alarms: &mut TopicAlarms<'_>) {
        let goes_on = self.0.iter().any(|one| one.news.is_some() && one.end.is_none());
        if !alarms.is_open() || !news.is_fresh() || goes_on {
            return;
        }
        let end = self.0.iter().rfind(|one| one.is_told).and_then(|one| one.end);
        let inherited = news.inherited.iter().filter(|sample| end.is_some() && alarms.is_later(sample.time));
        let since_last_beyond =
            inherited.chain(news.in_order()).rev().take_while(|sample| !limit.is_beyond(sample));
        let returned =
            since_last_beyond.filter(|one| limit.is_back(one) && !alarms.was_judged(one.time)).last();
        let Some(returned) = returned else { return };
        // The summary may not know which excursion the alarm was opened for, as after an upgrade or a crash.
        let is_covered = |one: &&Excursion| {
            one.has_open_alarm || news.previous.is_some_and(|last| one.includes(last) && !alarms.has_opened())
        };
        measure(Vec::from_iter(self.0.iter().filter(is_covered)), news, limit, alarms);
        alarms.close(end.filter(|end| alarms.is_later(end.time)).unwrap_or(*returned));
    }
}

/// Gives the open alarm the length of its excursions, unless their dates come from a wrong clock or are unknown.
fn measure<'e>(
    excursions: impl IntoIterator<Item = &'e Excursion>,
    news: &News<'_>,
    limit: &Limit<'_>,
    alarms: &mut TopicAlarms<'_>,
) {
    let dated = excursions.into_iter().filter(|one| one.until >= news.began && one.not_before.is_none());
    if let Some(beyond) = dated.filter_map(|one| one.time_beyond(news, limit)).reduce(TimeBeyond::joined_with)
    {
        alarms.measure(beyond);
    }
}
