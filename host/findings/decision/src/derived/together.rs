//! The moments at which all quantities of a formula were read.
//!
//! Quantities may have gaps at different times. Their means then cover different periods and must not be
//! combined. For example, if one of two temperatures is missing while both are low, the difference of their
//! means would be larger than the real difference ever was. A formula over time series is therefore
//! calculated only at the moments that all of them share.

use inquisitor_model::finding::{Moment, NoResult};
use inquisitor_values::{TimeSpan, Timestamp};

use super::correlation::{Measured, at_the_moments_of};
use crate::estimate::MIN_COURSE;
use crate::over_time::{mean_over_time, timed};
use crate::trace::{self, INTERVALS_SEEN, LONGEST_GAP};

/// The moments that several time series have in common.
pub(super) struct Together {
    /// The times of the common moments, in ascending order.
    pub(super) times: Vec<Timestamp>,
    /// The values of all quantities at each moment.
    pub(super) rows: Vec<Vec<f64>>,
    /// For each quantity, its mean at these moments minus its mean over its whole course.
    pub(super) apart: Vec<f64>,
    /// The time from the first to the last reading of any quantity.
    pub(super) whole: TimeSpan,
    /// The part of `whole` in which at least one quantity was read, but not all of them.
    pub(super) missed: TimeSpan,
}

impl Together {
    /// Finds the common moments of the quantities. Returns `None` if a quantity has no time series. That
    /// quantity's estimate then applies to the whole record.
    ///
    /// # Errors
    /// If the quantities were read at different times that are not within [`LONGEST_GAP`] of each other.
    pub(super) fn of(used: &[&Measured<'_>]) -> Result<Option<Self>, NoResult> {
        let courses: Option<Vec<&[Moment]>> = used.iter().map(|one| one.course()).collect();
        let Some(courses) = courses else { return Ok(None) };
        let Some(fewest) = courses.iter().min_by_key(|course| course.len()) else { return Ok(None) };
        let columns: Vec<Vec<Option<f64>>> =
            courses.iter().map(|course| at_the_moments_of(fewest, course)).collect();
        let row = |(i, moment): (usize, &Moment)| {
            let values = columns.iter().map(|column| column[i]).collect::<Option<Vec<f64>>>();
            Some((moment.time, values?))
        };
        let (times, rows): (Vec<Timestamp>, Vec<Vec<f64>>) =
            fewest.iter().enumerate().filter_map(row).unzip();
        let first = courses.iter().filter_map(|course| course.first()).map(|moment| moment.time).min();
        let last = courses.iter().filter_map(|course| course.last()).map(|moment| moment.time).max();
        let first = first.unwrap_or_default();
        let last = last.unwrap_or_default();
        let whole = first.abs_diff(last);
        if times.len() < MIN_COURSE {
            if whole <= LONGEST_GAP {
                return Ok(None);
            }
            let quantities = used.iter().map(|one| one.estimate.quantity.clone()).collect();
            return Err(NoResult::NotReadTogether { quantities });
        }
        let apart = |(i, course): (usize, &&[Moment])| {
            let here: Vec<f64> = rows.iter().map(|row| row[i]).collect();
            let (at, all): (Vec<Timestamp>, Vec<f64>) =
                course.iter().map(|one| (one.time, one.value)).unzip();
            mean_over_time(timed(&times, &here), LONGEST_GAP) - mean_over_time(timed(&at, &all), LONGEST_GAP)
        };
        let apart = courses.iter().enumerate().map(apart).collect();
        let missed = missed(&times, &courses, (first, last));
        Ok(Some(Self { times, rows, apart, whole, missed }))
    }
}

/// Returns the total time of the gaps between common moments in which at least one quantity was read. A gap
/// in which no quantity was read does not count, because the instruments merely read less often there.
fn missed(times: &[Timestamp], courses: &[&[Moment]], (first, last): (Timestamp, Timestamp)) -> TimeSpan {
    let interval = trace::interval(times.iter().copied()).unwrap_or(TimeSpan::ZERO);
    let was_read = |from: Timestamp, until: Timestamp| {
        courses.iter().any(|course| {
            let next = course.partition_point(|moment| moment.time <= from);
            course.get(next).is_some_and(|moment| moment.time < until)
        })
    };
    // Allow a margin, because instruments do not read at exactly the same time.
    let margin = interval / 2;
    let is_missed = |from: Timestamp, until: Timestamp| {
        from.abs_diff(until) > INTERVALS_SEEN * interval && was_read(from + margin, until - margin)
    };
    let ends = [times.first().map(|start| (first, *start)), times.last().map(|end| (*end, last))];
    // The gaps at the ends need no `was_read` check, because the record begins and ends with a reading of
    // some quantity.
    let at_ends = ends.into_iter().flatten().map(|(from, until)| from.abs_diff(until));
    let at_ends = at_ends.filter(|gap| *gap > INTERVALS_SEEN * interval);
    let between =
        times.windows(2).map(|pair| (pair[0], pair[1])).filter(|(from, until)| is_missed(*from, *until));
    at_ends.chain(between.map(|(from, until)| from.abs_diff(until))).sum()
}
