//! Draws a scatter plot of one quantity against another. Each point pairs two readings that the same
//! instrument took at the same time.

use std::collections::{BTreeSet, HashMap};

use inquisitor_findings::numbers::Number;
use inquisitor_values::Timestamp;

use super::axis::{Axis, padded, range};
use super::data::Selection;
use super::frame::{Frame, Key, nothing, with_unit};
use crate::drawing::{Drawing, Point};

/// Diameter of a dot.
const DOT: f64 = 4.5;

pub(super) fn draw(title: &str, of_x: &Selection<'_, '_>, of_y: &Selection<'_, '_>) -> Drawing {
    let is_usable = |one: &Number<'_>| !one.is_excluded && one.value.is_finite();
    let xs: HashMap<(&str, Timestamp), f64> =
        of_x.readings().filter(is_usable).map(|one| ((one.instrument, one.time), one.value)).collect();
    let pairs = || {
        of_y.readings()
            .filter(is_usable)
            .filter_map(|y| Some((y.instrument, *xs.get(&(y.instrument, y.time))?, y.value)))
    };
    let Some((x_range, y_range)) = range(pairs().map(|pair| pair.1)).zip(range(pairs().map(|pair| pair.2)))
    else {
        return nothing(
            title,
            &format!("no instrument read {} and {} at the same moment", of_x.quantity, of_y.quantity),
        );
    };
    let mut frame = Frame::new(title, &with_unit(&of_y.quantity, &of_y.unit), padded(y_range), 0.0);
    let (low, high) = padded(x_range);
    let x = Axis::new(low, high, frame.left, frame.right);
    // Skip a dot that another dot of the same instrument would cover.
    let (mut cells, mut dots) = (BTreeSet::new(), HashMap::<&str, Vec<Point>>::new());
    for (instrument, x_value, y_value) in pairs() {
        let at = (x.at(x_value), frame.y.at(y_value));
        if cells.insert((instrument, [at.0, at.1].map(|at| (2.0 * at / DOT) as i64))) {
            dots.entry(instrument).or_default().push(at);
        }
    }
    let mut records = of_y.records();
    records.series.retain(|series| dots.contains_key(series.name));
    for series in records.series.iter().rev() {
        frame.drawing.dots(dots.remove(series.name).unwrap_or_default(), DOT, series.ink);
    }
    frame.x_axis(&x.numbers(), &with_unit(&of_x.quantity, &of_x.unit));
    frame.explain_records(&records, &of_y.unit, |ink| Key::Dot(ink, 6.0));
    frame.finish()
}
