//! Draws the latest values of a gauge as a small line chart.

use std::fmt::Write as _;

use inquisitor_model::finding::Spot;
use inquisitor_values::{TimeSpan, Timestamp};

/// The width of the drawing in SVG units. The page scales the drawing to fit the tile.
const WIDTH: f64 = 240.0;
const HEIGHT: f64 = 60.0;

/// The SVG path data for the values and for the limits.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Sparkline {
    pub(super) values: String,
    pub(super) limits: String,
}

impl Sparkline {
    /// Builds the sparkline. The vertical scale includes the limits, so that noise looks flat when the values
    /// are far from the limits. The line is broken at each gap in the data. It has steps if each value `holds` until the next.
    pub(super) fn of(
        course: &[Spot],
        limits: [Option<f64>; 2],
        max_gap: Option<TimeSpan>,
        holds: bool,
    ) -> Self {
        let all = || course.iter().map(|spot| spot.value).chain(limits.into_iter().flatten());
        let least = all().fold(f64::INFINITY, f64::min);
        let greatest = all().fold(f64::NEG_INFINITY, f64::max);
        let y = |value: f64| {
            HEIGHT * if greatest > least { (greatest - value) / (greatest - least) } else { 0.5 }
        };
        let first = course.first().map_or(Timestamp::EPOCH, |spot| spot.time);
        let last = course.last().map_or(Timestamp::EPOCH, |spot| spot.time);
        let x = |time: Timestamp| {
            WIDTH
                * if last > first {
                    time.abs_diff(first).as_nanos_f64() / last.abs_diff(first).as_nanos_f64()
                } else {
                    1.0
                }
        };
        let mut line = Self { values: String::new(), limits: String::new() };
        for part in course.chunk_by(|a, b| max_gap.is_none_or(|max_gap| a.time.abs_diff(b.time) <= max_gap)) {
            let point = |spot: &Spot| [x(spot.time), y(spot.value)].map(|number| number.round() as u8);
            // The first point is repeated, so that a segment with a single point is drawn as a dot.
            let [left, top] = point(&part[0]);
            let _ = write!(line.values, "M{left} {top}");
            for [left, top] in part.iter().map(point) {
                let _ = if holds {
                    write!(line.values, "H{left}V{top}")
                } else {
                    write!(line.values, " {left} {top}")
                };
            }
        }
        for limit in limits.into_iter().flatten() {
            let _ = write!(line.limits, "M0 {:.0}H{WIDTH}", y(limit));
        }
        line
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_lies_between_its_limits_and_has_a_hole_at_a_gap() {
        let course = [(0, 5.0), (1, 8.0), (4, 2.0)]
            .map(|(time, value)| Spot { time: Timestamp::from_nanos(time), value });
        let line = Sparkline::of(&course, [Some(2.0), Some(8.0)], Some(TimeSpan::from_nanos(2)), false);
        assert_eq!((&*line.values, &*line.limits), ("M0 30 0 30 60 0M240 60 240 60", "M0 60H240M0 0H240"));
        assert_eq!(Sparkline::of(&course, [None; 2], None, true).values, "M0 30H0V30H60V0H240V60");
    }

    #[test]
    fn one_value_is_a_dot_and_no_value_is_no_line() {
        assert_eq!(Sparkline::of(&[Spot::default()], [None; 2], None, false).values, "M240 30 240 30");
        assert_eq!(Sparkline::of(&[], [None; 2], None, false).values, "");
    }
}
