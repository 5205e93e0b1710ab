//! A length of time.

use std::iter::Sum;
use std::ops::{Add, AddAssign, Div, Mul, Sub};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A length of time. It is serialized as a number of nanoseconds.
///
/// Arithmetic saturates at zero and at [`TimeSpan::MAX`], because lengths come from manifests and devices, and no input may
/// cause a panic. Timers take a [`Duration`], and `From` converts in both directions.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, ToSchema,
)]
#[serde(transparent)]
#[schema(description = "A length of time in nanoseconds.")]
pub struct TimeSpan(u64);

impl TimeSpan {
    /// No time at all.
    pub const ZERO: Self = Self(0);
    /// The shortest length above zero.
    pub const NANOSECOND: Self = Self(1);
    /// A millisecond.
    pub const MILLISECOND: Self = Self(1_000_000);
    /// A second.
    pub const SECOND: Self = Self::from_millis(1000);
    /// A minute.
    pub const MINUTE: Self = Self::from_secs(60);
    /// An hour.
    pub const HOUR: Self = Self::from_mins(60);
    /// 24 hours. A day of the calendar can be longer or shorter.
    pub const DAY: Self = Self::from_hours(24);
    /// About 584 years.
    pub const MAX: Self = Self(u64::MAX);

    /// A number of nanoseconds.
    pub const fn from_nanos(nanoseconds: u64) -> Self {
        Self(nanoseconds)
    }

    /// A number of milliseconds.
    pub const fn from_millis(milliseconds: u64) -> Self {
        Self(Self::MILLISECOND.0.saturating_mul(milliseconds))
    }

    /// A number of seconds.
    pub const fn from_secs(seconds: u64) -> Self {
        Self(Self::SECOND.0.saturating_mul(seconds))
    }

    /// A number of minutes.
    pub const fn from_mins(minutes: u64) -> Self {
        Self(Self::MINUTE.0.saturating_mul(minutes))
    }

    /// A number of hours.
    pub const fn from_hours(hours: u64) -> Self {
        Self(Self::HOUR.0.saturating_mul(hours))
    }

    /// A number of days of 24 hours.
    pub const fn from_days(days: u64) -> Self {
        Self(Self::DAY.0.saturating_mul(days))
    }

    /// The length in nanoseconds.
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// The length in nanoseconds, for ratios and interpolation.
    pub const fn as_nanos_f64(self) -> f64 {
        self.0 as f64
    }

    /// The number of whole milliseconds.
    pub const fn as_millis(self) -> u64 {
        self.0 / Self::MILLISECOND.0
    }

    /// The number of whole seconds.
    pub const fn as_secs(self) -> u64 {
        self.0 / Self::SECOND.0
    }

    /// The length in seconds, with their fraction.
    pub const fn as_secs_f64(self) -> f64 {
        self.0 as f64 / 1e9
    }

    /// Whether the length is zero.
    pub const fn is_zero(self) -> bool {
        self.0 == 0
    }

    /// How much the two lengths differ.
    #[must_use]
    pub const fn abs_diff(self, other: Self) -> Self {
        Self(self.0.abs_diff(other.0))
    }

    /// The length times a factor, rounded towards zero.
    #[must_use]
    pub const fn mul_f64(self, factor: f64) -> Self {
        Self((self.0 as f64 * factor) as u64)
    }

    /// Rounds down to a multiple of `step`. A step of zero changes nothing.
    #[must_use]
    pub const fn round_down(self, step: Self) -> Self {
        if step.is_zero() { self } else { Self(self.0 - self.0 % step.0) }
    }

    /// Rounds up to a multiple of `step`. A step of zero changes nothing.
    #[must_use]
    pub const fn round_up(self, step: Self) -> Self {
        if step.is_zero() { self } else { Self(self.0.div_ceil(step.0).saturating_mul(step.0)) }
    }
}

/// Formats a duration in the syntax of manifests, using the largest unit that gives a whole number, such as
/// `90min`.
pub fn show_duration(span: TimeSpan) -> String {
    const UNITS: [(&str, TimeSpan); 6] = [
        ("d", TimeSpan::DAY),
        ("h", TimeSpan::HOUR),
        ("min", TimeSpan::MINUTE),
        ("s", TimeSpan::SECOND),
        ("ms", TimeSpan::MILLISECOND),
        ("us", TimeSpan::from_nanos(1000)),
    ];
    if span.is_zero() {
        return "0s".to_owned();
    }
    match UNITS.iter().find(|(_, unit)| span.0.is_multiple_of(unit.0)) {
        Some((name, unit)) => format!("{}{name}", span.0 / unit.0),
        None => format!("{}ns", span.0),
    }
}

impl Add for TimeSpan {
    type Output = Self;

    #[inline]
    fn add(self, other: Self) -> Self {
        Self(self.0.saturating_add(other.0))
    }
}

impl AddAssign for TimeSpan {
    #[inline]
    fn add_assign(&mut self, other: Self) {
        *self = *self + other;
    }
}

impl Sub for TimeSpan {
    type Output = Self;

    #[inline]
    fn sub(self, other: Self) -> Self {
        Self(self.0.saturating_sub(other.0))
    }
}

impl Mul<u64> for TimeSpan {
    type Output = Self;

    #[inline]
    fn mul(self, factor: u64) -> Self {
        Self(self.0.saturating_mul(factor))
    }
}

impl Mul<TimeSpan> for u64 {
    type Output = TimeSpan;

    #[inline]
    fn mul(self, span: TimeSpan) -> TimeSpan {
        span * self
    }
}

impl Div<u64> for TimeSpan {
    type Output = Self;

    /// Dividing by zero gives [`TimeSpan::MAX`].
    #[inline]
    fn div(self, divisor: u64) -> Self {
        self.0.checked_div(divisor).map_or(Self::MAX, Self)
    }
}

impl Sum for TimeSpan {
    fn sum<I: Iterator<Item = Self>>(spans: I) -> Self {
        spans.fold(Self::ZERO, Add::add)
    }
}

impl From<Duration> for TimeSpan {
    fn from(duration: Duration) -> Self {
        u64::try_from(duration.as_nanos()).map_or(Self::MAX, Self)
    }
}

impl From<TimeSpan> for Duration {
    fn from(span: TimeSpan) -> Self {
        Self::from_nanos(span.0)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_span_is_stored_like_its_nanoseconds(nanoseconds: u64) {
            let span = TimeSpan::from_nanos(nanoseconds);
            prop_assert_eq!(postcard::to_stdvec(&span).unwrap(), postcard::to_stdvec(&nanoseconds).unwrap());
            prop_assert_eq!(serde_json::to_string(&span).unwrap(), nanoseconds.to_string());
        }
    }

    #[test]
    fn arithmetic_saturates() {
        assert_eq!(TimeSpan::SECOND - TimeSpan::HOUR, TimeSpan::ZERO);
        assert_eq!(TimeSpan::MAX + TimeSpan::SECOND, TimeSpan::MAX);
        assert_eq!(TimeSpan::DAY * u64::MAX, TimeSpan::MAX);
        assert_eq!(TimeSpan::DAY / 0, TimeSpan::MAX);
        assert_eq!(TimeSpan::from(Duration::MAX), TimeSpan::MAX);
    }

    #[test]
    fn a_span_is_rounded_to_multiples_of_a_step() {
        let span = TimeSpan::from_secs(61);
        assert_eq!(span.round_down(TimeSpan::MINUTE), TimeSpan::MINUTE);
        assert_eq!(span.round_up(TimeSpan::MINUTE), TimeSpan::from_mins(2));
        assert_eq!(span.round_up(TimeSpan::SECOND), span);
        assert_eq!(span.round_up(TimeSpan::ZERO), span);
    }
}
