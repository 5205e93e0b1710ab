//! A point in time.

use std::ops::{Add, AddAssign, Sub, SubAssign};

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::time_span::TimeSpan;

/// A point in time. It is serialized as nanoseconds since the Unix epoch.
///
/// Arithmetic saturates at [`Timestamp::MIN`] and [`Timestamp::MAX`], because times come from files and devices, and no input
/// may cause a panic. For calendars and RFC 3339, convert with [`Timestamp::to_jiff`].
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, ToSchema,
)]
#[serde(transparent)]
#[schema(description = "Nanoseconds since the Unix epoch.")]
pub struct Timestamp(i64);

impl Timestamp {
    /// The earliest time, in the year 1677.
    pub const MIN: Self = Self(i64::MIN);
    /// The start of 1970 in UTC.
    pub const EPOCH: Self = Self(0);
    /// The latest time, in the year 2262.
    pub const MAX: Self = Self(i64::MAX);

    /// Returns the current time of the system clock. Pure crates take the time as an argument instead.
    pub fn now() -> Self {
        Self::from_jiff(jiff::Timestamp::now()).unwrap_or(Self::MAX)
    }

    /// The time that lies this many nanoseconds after the Unix epoch.
    pub const fn from_nanos(nanoseconds: i64) -> Self {
        Self(nanoseconds)
    }

    /// The time that lies this many seconds after the Unix epoch.
    pub const fn from_secs(seconds: i64) -> Self {
        Self(seconds.saturating_mul(1_000_000_000))
    }

    /// Nanoseconds since the Unix epoch.
    pub const fn as_nanos(self) -> i64 {
        self.0
    }

    /// Whole milliseconds since the Unix epoch, rounded down.
    pub const fn as_millis(self) -> i64 {
        self.0.div_euclid(1_000_000)
    }

    /// Whole seconds since the Unix epoch, rounded down.
    pub const fn as_secs(self) -> i64 {
        self.0.div_euclid(1_000_000_000)
    }

    /// Converts from a `jiff` timestamp. Returns `None` if the time is before [`Timestamp::MIN`] or after
    /// [`Timestamp::MAX`].
    pub fn from_jiff(time: jiff::Timestamp) -> Option<Self> {
        i64::try_from(time.as_nanosecond()).ok().map(Self)
    }

    /// Converts to a `jiff` timestamp, for calendar arithmetic and RFC 3339 formatting.
    pub fn to_jiff(self) -> jiff::Timestamp {
        // jiff's range is far wider than ours, so this cannot fail.
        jiff::Timestamp::from_nanosecond(self.0.into()).unwrap_or_default()
    }

    /// The time that has passed since `earlier`; zero if `earlier` is in fact later.
    pub const fn since(self, earlier: Self) -> TimeSpan {
        if self.0 > earlier.0 { self.abs_diff(earlier) } else { TimeSpan::ZERO }
    }

    /// Adds a signed number of nanoseconds, and saturates.
    #[must_use]
    pub const fn shifted(self, nanoseconds: i64) -> Self {
        Self::from_nanos(self.as_nanos().saturating_add(nanoseconds))
    }

    /// Returns the absolute difference between the two times.
    pub const fn abs_diff(self, other: Self) -> TimeSpan {
        TimeSpan::from_nanos(self.0.abs_diff(other.0))
    }

    /// The time halfway between the two.
    #[must_use]
    pub const fn midpoint(self, other: Self) -> Self {
        Self(self.0.midpoint(other.0))
    }

    /// Rounds down to a multiple of `step`, counted from the Unix epoch. A step of zero changes nothing.
    #[must_use]
    pub fn round_down(self, step: TimeSpan) -> Self {
        if step.is_zero() {
            return self;
        }
        let excess = i128::from(self.0).rem_euclid(step.as_nanos().into());
        self - TimeSpan::from_nanos(excess as u64)
    }
}

impl Add<TimeSpan> for Timestamp {
    type Output = Self;

    #[inline]
    fn add(self, span: TimeSpan) -> Self {
        Self(self.0.saturating_add_unsigned(span.as_nanos()))
    }
}

impl AddAssign<TimeSpan> for Timestamp {
    #[inline]
    fn add_assign(&mut self, span: TimeSpan) {
        *self = *self + span;
    }
}

impl Sub<TimeSpan> for Timestamp {
    type Output = Self;

    #[inline]
    fn sub(self, span: TimeSpan) -> Self {
        Self(self.0.saturating_sub_unsigned(span.as_nanos()))
    }
}

impl SubAssign<TimeSpan> for Timestamp {
    #[inline]
    fn sub_assign(&mut self, span: TimeSpan) {
        *self = *self - span;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_time_is_stored_like_its_nanoseconds(nanoseconds: i64) {
            let time = Timestamp::from_nanos(nanoseconds);
            prop_assert_eq!(postcard::to_stdvec(&time).unwrap(), postcard::to_stdvec(&nanoseconds).unwrap());
            prop_assert_eq!(serde_json::to_string(&time).unwrap(), nanoseconds.to_string());
            prop_assert_eq!(Timestamp::from_jiff(time.to_jiff()), Some(time));
        }

        #[test]
        fn the_span_since_an_earlier_time_leads_back_to_the_later_one(one: i64, other: i64) {
            let earlier = Timestamp::from_nanos(one.min(other));
            let later = Timestamp::from_nanos(one.max(other));
            prop_assert_eq!(earlier + later.since(earlier), later);
            prop_assert_eq!(later - later.since(earlier), earlier);
            prop_assert_eq!(earlier.since(later), TimeSpan::ZERO);
        }
    }

    #[test]
    fn arithmetic_saturates() {
        assert_eq!(Timestamp::MAX + TimeSpan::DAY, Timestamp::MAX);
        assert_eq!(Timestamp::EPOCH - TimeSpan::MAX, Timestamp::MIN);
    }

    #[test]
    fn a_time_before_the_epoch_is_rounded_down_too() {
        assert_eq!(Timestamp::from_secs(-1).round_down(TimeSpan::MINUTE), Timestamp::from_secs(-60));
        assert_eq!(Timestamp::from_nanos(-1).as_secs(), -1);
    }
}
