//! Opens and closes the alarm about an allowance whose `in_total` is used up.
//!
//! The alarm opens when the total runs out, and ends with the excursion that is in progress then. From then on the
//! allowance covers nothing, so each further excursion opens the alarm again, unless it has an alarm of its own.

use inquisitor_decision::requirements::Total;
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::context::{Context, Purpose};
use super::news::News;
use super::topic::TopicAlarms;

/// What the judge remembers of the totals of one subject.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Totals {
    /// The calendar time at which the running period ends, if the watch has periods.
    period_end: Option<Timestamp>,
    /// The time that each allowance had used when that period began. Each period has its own total.
    before_period: Vec<TimeSpan>,
    /// The number of used-up allowances that an alarm has covered.
    told: usize,
}

impl Totals {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// `has_excursion_alarm` says whether an alarm about one of the subject's limits is open.
    pub(super) fn judge(
        &mut self,
        totals: &[Total],
        has_excursion_alarm: bool,
        context: &Context<'_>,
        news: &News<'_>,
        alarms: &mut TopicAlarms<'_>,
    ) {
        let (Some(limits), Some(latest)) = (context.limits(), news.latest()) else { return };
        let used_up = self.used_up(totals);
        self.told = self.told.min(used_up.len());
        let breach = news
            .samples
            .iter()
            .rfind(|sample| used_up.iter().any(|total| limits.counts_against(total.allowance, sample.value)));
        // A delay in the manifest applies to every excursion, whatever the allowances say.
        let is_further_excursion = breach.is_some_and(|sample| !alarms.is_paused(sample.time))
            && !has_excursion_alarm
            && context.delay().is_none();
        if (used_up.len() > self.told || is_further_excursion)
            && news.follows_clock
            && !alarms.is_paused(news.now)
        {
            let sample = breach.copied().unwrap_or(latest);
            if !alarms.is_open() && !alarms.was_judged(sample.time) {
                alarms.open(sample.time, sample.time, None, breach.map(|sample| sample.value));
            }
            self.told = used_up.len();
        }
        alarms.close_if_back(news);
        if context.purpose == Purpose::Update {
            self.follow_calendar(totals, context);
        }
    }

    fn used_up(&self, totals: &[Total]) -> Vec<Total> {
        let mut used_up = Vec::new();
        for (position, total) in totals.iter().enumerate() {
            let before = self.before_period.get(position).copied().unwrap_or(TimeSpan::ZERO);
            if total.used > before + total.permitted {
                used_up.push(*total);
            }
        }
        used_up
    }

    /// Lets the totals begin at zero with each period.
    fn follow_calendar(&mut self, totals: &[Total], context: &Context<'_>) {
        let Some(calendar) = context.plan.calendar().filter(|_| !totals.is_empty()) else {
            self.period_end = None;
            self.before_period.clear();
            return;
        };
        let now = context.timeline.skew.to_calendar(context.timeline.now);
        if self.period_end.is_none_or(|end| end <= now) {
            self.period_end = Some(calendar.period_at(now).1);
            self.before_period = totals.iter().map(|total| total.used).collect();
            self.told = 0;
        }
        // An edit that shortens an allowance also lowers the time that it has used.
        for (before, total) in self.before_period.iter_mut().zip(totals) {
            *before = total.used.min(*before);
        }
    }
}
