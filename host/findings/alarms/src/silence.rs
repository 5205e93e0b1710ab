//! Opens and closes the alarm about a subject's silence.

use inquisitor_decision::requirements::Sample;
use inquisitor_values::{TimeSpan, Timestamp};

use super::news::News;
use super::topic::TopicAlarms;

/// `delay` is how long a silence may last. `overloads` has the times of the latest overloads. An instrument that sends
/// them is not silent, and has another alarm.
pub(super) fn judge(news: &News<'_>, overloads: &[Timestamp], delay: TimeSpan, alarms: &mut TopicAlarms<'_>) {
    let in_order = news.in_order();
    if alarms.is_open() {
        let inherited = news.inherited.iter().filter(|sample| alarms.is_later(sample.time));
        let mut unjudged = inherited.chain(in_order).filter(|sample| !alarms.was_judged(sample.time));
        // The silence ended with the first value after its alarm was raised.
        let first = unjudged.clone().find(|sample| alarms.is_later(sample.time));
        if let Some(end) = first.or(unjudged.next_back())
            && let Some(latest) = news.latest()
            && news.is_fresh()
        {
            // People take the closing value for the present one, and a buffer may have brought later ones.
            alarms.close(Sample { time: end.time, ..latest });
        }
        return;
    }
    let mut previous = news.previous;
    for next in in_order.iter().copied().map(Some).chain([None]) {
        let last_value =
            previous.map_or(news.from.max(news.expected_since), |previous| previous.time.max(news.from));
        let before_next = overloads.iter().copied().filter(|time| next.is_none_or(|next| *time < next.time));
        let since = before_next.fold(last_value, Timestamp::max);
        let due = alarms.due(since, delay);
        let has_lasted = next.map_or(news.follows_clock && due < news.now, |next| due < next.time);
        if has_lasted && !alarms.was_judged(due) {
            alarms.open(since, due, None, previous.map(|previous| previous.value));
            if let Some(next) = next {
                alarms.close(next);
            }
        }
        previous = next;
    }
}

/// Closes the silence that a site's link has caused. It has lasted until the latest value, although the backlog fills it.
pub(super) fn end_outage(news: &News<'_>, alarms: &mut TopicAlarms<'_>) {
    if let Some(latest) = news.latest()
        && news.is_fresh()
    {
        alarms.close(latest);
    }
}
