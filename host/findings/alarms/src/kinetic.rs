//! Opens and closes the alarm about a mean kinetic temperature.

use inquisitor_decision::requirements::{KineticMean, Limits, Sample};
use inquisitor_model::alarm::Progress;

use super::news::News;
use super::topic::TopicAlarms;

/// The mean of values that lie exactly at its limit may be this much higher, because of rounding errors.
const ROUNDING: f64 = 1e-6;

/// Follows the mean that is highest relative to its limit. The alarm has no delay, because a mean has one by nature.
pub(super) fn judge(means: &[KineticMean], limits: &Limits, news: &News<'_>, alarms: &mut TopicAlarms<'_>) {
    let excess = |mean: &KineticMean| mean.value - mean.max - ROUNDING;
    let worst = means.iter().max_by(|a, b| excess(a).total_cmp(&excess(b)));
    let Some((worst, latest)) = worst.zip(news.in_order().last()) else { return };
    if alarms.was_judged(latest.time) {
        return;
    }
    if !alarms.is_open() {
        if excess(worst) > 0.0 && news.follows_clock && !alarms.is_paused(news.now) {
            alarms.open(latest.time, latest.time, Some(worst.max), Some(worst.value));
        }
    } else if news.is_fresh() && excess(worst) + limits.hysteresis_at(latest) <= 0.0 {
        alarms.close(Sample { value: worst.value, ..*latest });
    } else {
        alarms.note(Progress { latest: worst.value, peak: worst.value });
    }
}
