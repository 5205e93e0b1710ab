//! Decides when the readings of a step with `stable` have settled.

use std::collections::VecDeque;
use std::time::Duration;

use inquisitor_manifest::show_duration;
use inquisitor_manifest::spec::Stable;
use inquisitor_model::format::significant;
use inquisitor_model::reading::Observation;
use inquisitor_values::Failure;
use tokio::time::Instant;

/// The significant digits of a value in a message.
const DIGITS: u8 = 6;

/// The latest readings of a step, for as far back as they lie within the allowed distance of each other.
pub(super) struct Settling<'a> {
    stable: &'a Stable,
    deadline: Instant,
    /// The time and value of each reading, oldest first.
    calm: VecDeque<(Instant, f64)>,
}

/// What a step does after a reading.
#[derive(Debug, PartialEq)]
pub(super) enum Settled {
    /// The quantity is stable, so this reading is recorded.
    Yes,
    /// The step reads again. `fraction` is the share of the required time for which the quantity has been stable.
    NotYet { fraction: f64, message: String },
    /// The step fails.
    Never(Failure),
}

impl<'a> Settling<'a> {
    pub(super) fn new(stable: &'a Stable, now: Instant) -> Self {
        Self { stable, deadline: now + Duration::from(stable.timeout), calm: VecDeque::new() }
    }

    /// Returns the time until the next reading.
    pub(super) fn interval(&self) -> Duration {
        self.stable.interval().into()
    }

    /// Adds the readings of one call.
    pub(super) fn add(&mut self, observation: &Observation, now: Instant) -> Settled {
        let Stable { quantity, within, length, timeout, .. } = self.stable;
        let single = observation.readings.iter().filter(|reading| reading.quantity == *quantity);
        let series = observation.series.iter().filter(|series| series.quantity == *quantity);
        let mut values: Vec<f64> = single.filter_map(|reading| reading.value.as_f64()).collect();
        values.extend(series.flat_map(|series| &series.values));
        let Some(&last) = values.last() else {
            let message =
                format!("`stable` waits for `{quantity}`, but the step returned no number for that quantity");
            return Settled::Never(Failure::Failed { message });
        };
        self.calm.extend(values.into_iter().map(|value| (now, value)));
        self.forget_unsettled();

        let calm_for = self.calm.front().map_or(Duration::ZERO, |(since, _)| now - *since);
        if calm_for >= Duration::from(*length) {
            return Settled::Yes;
        }
        let last = significant(last, DIGITS);
        if now >= self.deadline {
            let message = format!(
                "`{quantity}` did not stay within {within} for {} before the timeout of {}; the last reading was {last}",
                show_duration(*length),
                show_duration(*timeout)
            );
            return Settled::Never(Failure::Failed { message });
        }
        let fraction = calm_for.as_secs_f64() / length.as_secs_f64();
        Settled::NotYet { fraction, message: format!("waiting until {quantity} is stable; it is {last}") }
    }

    /// Drops the oldest readings until the rest lie within the allowed distance of each other.
    fn forget_unsettled(&mut self) {
        let mut lowest = f64::INFINITY;
        let mut highest = f64::NEG_INFINITY;
        for (index, (_, value)) in self.calm.iter().enumerate().rev() {
            lowest = lowest.min(*value);
            highest = highest.max(*value);
            // The margin keeps rounding from rejecting a difference that is exactly as large as allowed.
            if highest - lowest > self.stable.within * (1.0 + 1e-9) {
                self.calm.drain(..=index);
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_model::reading::Series;
    use inquisitor_values::TimeSpan;

    use super::*;

    /// Takes one reading a second, and returns the second at which the step ends, with its result.
    fn end_of(values: &[f64]) -> Option<(u64, bool)> {
        let stable = Stable {
            quantity: "t".to_owned(),
            within: 0.1,
            length: TimeSpan::from_secs(2),
            timeout: TimeSpan::from_secs(5),
            every: None,
        };
        let start = Instant::now();
        let mut settling = Settling::new(&stable, start);
        for (second, value) in (0..).zip(values) {
            let series = Series {
                quantity: "t".to_owned(),
                unit: "Cel".to_owned(),
                times: Vec::new(),
                values: vec![*value],
                uncertainties: Vec::new(),
                confidence: 1.0,
                attributes: Default::default(),
            };
            let observation = Observation { readings: Vec::new(), series: vec![series] };
            match settling.add(&observation, start + Duration::from_secs(second)) {
                Settled::NotYet { .. } => {}
                settled => return Some((second, settled == Settled::Yes)),
            }
        }
        None
    }

    #[test]
    fn a_quantity_is_stable_once_it_has_stayed_in_a_band_for_long_enough() {
        assert_eq!(end_of(&[20.0, 24.0, 25.0, 25.1, 25.05]), Some((4, true)));
    }

    #[test]
    fn a_slow_drift_is_not_stable_although_each_change_is_small() {
        assert_eq!(end_of(&[25.0, 25.06, 25.12, 25.18, 25.24, 25.3]), Some((5, false)));
    }
}
