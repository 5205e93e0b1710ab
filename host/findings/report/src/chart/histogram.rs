//! Draws a histogram of the values, with the bars of the instruments stacked.

use super::axis::{Axis, range};
use super::data::Selection;
use super::frame::{Frame, Key, nothing, with_unit};
use crate::drawing::{Drawing, rectangle};

pub(super) fn draw(title: &str, selection: &Selection<'_, '_>, bins: Option<usize>) -> Drawing {
    let records = selection.records();
    let usable = || records.series.iter().map(|series| &series.usable);
    let Some((low, high)) = range(usable().flat_map(|usable| &usable.kept).map(|reading| reading.value))
    else {
        return nothing(title, &format!("there are no readings of {} to draw", selection.quantity));
    };
    let bins = bins.unwrap_or_else(|| sturges(usable().map(|usable| usable.count).sum()));
    let position = Axis::new(low, high, 0.0, bins as f64);
    let mut counts = vec![vec![0.0; bins]; records.series.len()];
    for reading in selection.readings().filter(|one| !one.is_excluded && one.value.is_finite()) {
        if let Some(series) = records.series.iter().position(|series| series.name == reading.instrument) {
            counts[series][(position.at(reading.value) as usize).min(bins - 1)] += 1.0;
        }
    }
    let highest = (0..bins).map(|bin| counts.iter().map(|counts| counts[bin]).sum()).fold(0.0, f64::max);
    // Make the axis reach at least 5, because its ticks would otherwise show fractions of a reading.
    let mut frame = Frame::new(title, "readings", (0.0, 1.05 * highest.max(5.0)), 0.0);
    let width = (frame.right - frame.left) / bins as f64;
    let mut below = vec![0.0; bins];
    for (series, counts) in records.series.iter().zip(&counts) {
        let bar = |(bin, count): (usize, &f64)| {
            let (left, bottom) = (frame.left + bin as f64 * width, frame.y.at(below[bin]));
            below[bin] += count;
            rectangle((left + 0.5, frame.y.at(below[bin])), (left + width - 0.5, bottom))
        };
        let bars = counts.iter().enumerate().filter(|(_, count)| **count > 0.0).map(bar).collect();
        frame.drawing.areas(bars, series.ink, 1.0);
    }
    let ticks = Axis::new(low, high, frame.left, frame.right).numbers();
    frame.x_axis(&ticks, &with_unit(&selection.quantity, &selection.unit));
    frame.explain_records(&records, &selection.unit, |ink| Key::Area(ink, 1.0));
    frame.finish()
}

/// Number of bars for this many readings (Sturges 1926).
fn sturges(readings: usize) -> usize {
    (readings.max(1).ilog2() as usize + 2).max(5)
}
