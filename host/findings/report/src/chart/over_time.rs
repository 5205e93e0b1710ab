//! The chart of values over time, with their requirements.

use std::collections::BTreeSet;

use inquisitor_model::finding::{Estimate, Moment, RequirementFinding};
use inquisitor_model::format::counted;
use inquisitor_statistics::coverage::factor;
use inquisitor_values::{TimeSpan, Timestamp};

use super::axis::{Axis, TimeAxis, padded, range};
use super::data::{Records, Selection, Series};
use super::frame::{Frame, Key, LABEL, nothing};
use super::limits::{Limits, draw_levels};
use super::reduced::{Reading, Reduced};
use crate::drawing::{Drawing, Ink, Pen, Point};
use crate::key_figures;
use crate::times::Times;

/// The diameters of the dots for a usable reading (`DOT`) and for an excluded reading (`EXCLUDED_DOT`).
const DOT: f64 = 4.5;
const EXCLUDED_DOT: f64 = 3.0;
/// A grey line with fewer points than this also gets a dot for each reading.
const MAX_DOTS: usize = 20;

/// How the readings of an instrument are drawn.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mark {
    Lines,
    Dots,
}

pub(super) fn draw(
    title: &str,
    y_name: &str,
    selection: &Selection<'_, '_>,
    mark: Mark,
    times: &Times,
) -> Drawing {
    let records = selection.records();
    let limits = Limits::all(selection);
    let has_times = selection.has_times();
    let mark = if has_times { mark } else { Mark::Dots };
    let estimate = selection
        .common_estimate()
        .filter(|_| mark == Mark::Lines)
        .map(|estimate| Course::of(estimate, selection));
    let usable = || records.series.iter().flat_map(|series| &series.usable.kept);
    let all = || usable().chain(records.series.iter().flat_map(|series| &series.excluded.kept));
    let Some(recorded) = all().map(|one| one.time).min().zip(all().map(|one| one.time).max()) else {
        return nothing(title, &format!("there are no readings of {} to draw", selection.quantity));
    };
    // A requirement on a waveform has no period, and its extremes have no times.
    let timed: Vec<&Limits<'_>> =
        limits.iter().filter(|one| has_times && key_figures::has_times(one.asked)).collect();
    let (first, last) = timed.iter().fold(recorded, |ends, one| with_period(ends, one.asked, selection));
    // Limit how far the chart extends around the period, so that the period keeps at least a third of the
    // width.
    let reach = first.abs_diff(last);
    let near = first - reach..=last + reach;
    let outside = || {
        records
            .series
            .iter()
            .flat_map(|series| &series.outside)
            .flat_map(|part| &part.kept)
            .filter(|one| near.contains(&one.time))
    };
    let (first, last) =
        outside().fold((first, last), |(first, last), one| (first.min(one.time), last.max(one.time)));

    // Excluded readings do not affect the scale. They may be such extreme outliers that the other readings
    // would appear as a flat line.
    let levels: Vec<_> = limits.iter().flat_map(Limits::levels).collect();
    let of_estimate = estimate.iter().flat_map(|course| course.upper.kept.iter().chain(&course.lower.kept));
    let values = usable()
        .chain(outside())
        .chain(of_estimate)
        .map(|one| one.value)
        .chain(levels.iter().map(|level| level.value));
    let values = range(values).or_else(|| range(all().map(|one| one.value))).unwrap_or_default();
    let in_margin = limits.iter().filter(|one| one.times.is_none()).flat_map(Limits::levels);
    let margin = in_margin.map(|level| LABEL.bold().width(&level.label) + 10.0).fold(0.0, f64::max);
    let mut frame = Frame::new(title, y_name, padded(values), margin.min(200.0));
    // Pad the axis for readings without times, so that the first and the last do not lie on the frame.
    let (first, last) =
        if has_times { (first, last) } else { (Timestamp::EPOCH, last + TimeSpan::NANOSECOND) };
    let x = TimeAxis::new(first, last, frame.left, frame.right);

    let key = |ink: Ink| if mark == Mark::Lines { Key::Line(Pen::new(ink, 2.0)) } else { Key::Dot(ink, 6.0) };
    frame.explain_records(&records, &selection.unit, key);
    let lines: Vec<_> =
        records.series.iter().map(|one| lines_of(one, selection, mark, &x, &frame.y)).collect();
    for one in &limits {
        if has_times {
            one.draw_stretches(&mut frame, &x);
        }
        one.draw_guard_bands(&mut frame, &x);
        if mark == Mark::Lines {
            one.draw_excess(&mut frame, &x, &records, &lines);
        }
    }
    draw_excluded(&mut frame, &x, &records);
    draw_outside(&mut frame, &x, &records);
    // Draw the series in reverse order, so that the first series, which needs the most attention, lies on
    // top.
    for (series, lines) in records.series.iter().zip(lines).rev() {
        let (dots, lines): (Vec<_>, Vec<_>) = lines.into_iter().partition(|line| line.len() == 1);
        let is_thin = series.ink == Ink::Quiet || series.usable.kept.len() > 1000;
        frame.drawing.lines(lines, Pen::new(series.ink, if is_thin { 0.8 } else { 1.4 }));
        frame.drawing.dots(dots.concat(), if is_thin { DOT / 2.0 } else { DOT }, series.ink);
    }
    estimate.iter().for_each(|course| course.draw(&mut frame, &x));
    draw_levels(
        &mut frame,
        limits.iter().filter(|one| one.times.is_none()).flat_map(Limits::levels).collect(),
    );
    let mut labelled = Vec::new();
    for part in limits.iter().filter(|one| one.times.is_some()) {
        part.draw_part(&mut frame, &x, &labelled);
        labelled = part.levels();
    }
    if has_times {
        if !selection.shows_outside {
            draw_period(&mut frame, &x, &timed);
        }
        for (position, one) in timed.iter().enumerate() {
            if position == 0 || one.times.is_some() {
                one.draw_extremes(&mut frame, &x);
            }
        }
        let (ticks, caption) = x.labels(times);
        frame.x_axis(&ticks, &caption);
    } else {
        frame.x_axis(
            &Axis::new(0.0, last.as_nanos() as f64, frame.left, frame.right).whole_numbers(),
            "reading",
        );
    }
    if records.series.iter().any(|series| series.usable.is_reduced()) {
        frame.explain(Key::None, "reduced to the least and greatest reading of each short stretch");
    }
    if let Some(since) = selection.shown_since() {
        frame.explain(Key::None, format!("readings before {} are not shown", times.at(since)));
    }
    frame.finish()
}

/// Extends the time range to the period of a requirement, so that time without readings is visible at both
/// ends. If only the latest readings of a watch are shown, the range starts at the first of them.
fn with_period(
    (first, last): (Timestamp, Timestamp),
    asked: &RequirementFinding,
    selection: &Selection<'_, '_>,
) -> (Timestamp, Timestamp) {
    (if selection.shown_since().is_some() { first } else { first.min(asked.from) }, last.max(asked.until))
}

/// Fades the time that no requirement covers.
fn draw_period(frame: &mut Frame, x: &TimeAxis, limits: &[&Limits<'_>]) {
    let periods = limits.iter().map(|one| (one.asked.from, one.asked.until));
    let Some((from, until)) = periods.reduce(|a, b| (a.0.min(b.0), a.1.max(b.1))) else { return };
    for (left, right) in [(x.first, from), (until, x.last)].into_iter().filter(|(left, right)| left < right) {
        frame.drawing.area((x.at(left), frame.top), (x.at(right), frame.bottom), Ink::Paper, 0.7);
        frame.explain(Key::None, "faded: outside the period");
    }
}

/// Converts the readings of `series` to lines of points in the drawing. A new line starts after each gap.
fn lines_of(
    series: &Series<'_>,
    selection: &Selection<'_, '_>,
    mark: Mark,
    x: &TimeAxis,
    y: &Axis,
) -> Vec<Vec<Point>> {
    let at = |reading: &Reading| (x.at(reading.time), y.at(reading.value));
    if mark == Mark::Dots {
        return series.usable.kept.iter().map(|reading| vec![at(reading)]).collect();
    }
    let holds = selection.holds(series);
    let line = |part: &[Reading]| {
        let mut line: Vec<Point> = Vec::new();
        for moment in part.chunk_by(|a, b| a.time == b.time) {
            // Several readings at one moment are drawn as a vertical stroke, which the line meets at their
            // mean.
            let mean = moment.iter().map(|one| one.value).sum::<f64>() / moment.len() as f64;
            let middle = at(&Reading { value: mean, ..moment[0] });
            line.extend(line.last().filter(|_| holds).map(|before| (middle.0, before.1)));
            line.push(middle);
            if moment.len() > 1 {
                line.extend(moment.iter().map(at).chain([middle]));
            }
        }
        line
    };
    selection.parts(series).map(line).collect()
}

/// Draws the readings before and after the period as grey lines.
fn draw_outside(frame: &mut Frame, x: &TimeAxis, records: &Records<'_>) {
    const PEN: Pen = Pen::new(Ink::Quiet, 1.4);
    let sides = || records.series.iter().flat_map(|series| &series.outside);
    let is_drawn = |one: &&Reading| (x.first..=x.last).contains(&one.time);
    for part in sides().flat_map(|side| side.parts(None)) {
        let line: Vec<Point> =
            part.iter().filter(is_drawn).map(|one| (x.at(one.time), frame.y.at(one.value))).collect();
        if line.len() < MAX_DOTS {
            frame.drawing.dots(line.clone(), EXCLUDED_DOT, Ink::Quiet);
        }
        frame.drawing.lines(vec![line], PEN);
    }
    if let count @ 1.. = sides().map(|side| side.count).sum() {
        let is_cut = !sides().flat_map(|side| &side.kept).all(|one| is_drawn(&one));
        let cut = if is_cut { " (the nearest are drawn)" } else { "" };
        frame.explain(Key::Line(PEN), format!("{} outside the period{cut}", counted(count, "reading")));
    }
}

/// Draws excluded readings as small grey dots. Readings beyond the scale are drawn on its edge.
fn draw_excluded(frame: &mut Frame, x: &TimeAxis, records: &Records<'_>) {
    let readings = || records.series.iter().flat_map(|series| &series.excluded.kept);
    let mut cells = BTreeSet::new();
    let points = readings().map(|one| (x.at(one.time), frame.y.at(one.value).clamp(frame.top, frame.bottom)));
    let is_apart = |(x, y): &Point| cells.insert([x, y].map(|at| (at / (1.5 * EXCLUDED_DOT)) as i64));
    let points: Vec<Point> = points.filter(is_apart).collect();
    frame.drawing.dots(points, EXCLUDED_DOT, Ink::Quiet);
    let excluded: usize = records.series.iter().map(|series| series.excluded.count).sum();
    if excluded > 0 {
        let is_cut = readings().any(|one| !(frame.top..=frame.bottom).contains(&frame.y.at(one.value)));
        let edge = if is_cut { " (on the edge if beyond the scale)" } else { "" };
        let label = counted(excluded, "excluded reading") + edge;
        frame.explain(Key::Dot(Ink::Quiet, EXCLUDED_DOT + 1.0), label);
    }
}

/// An estimate over time, with its expanded uncertainty.
struct Course<'a> {
    estimate: &'a Estimate,
    middle: Reduced,
    upper: Reduced,
    lower: Reduced,
}

impl<'a> Course<'a> {
    fn of(estimate: &'a Estimate, selection: &Selection<'_, '_>) -> Self {
        let convert = selection.converter(&estimate.unit);
        let shifted = |sign: f64| {
            let reading = |moment: &Moment| {
                let expanded =
                    factor(moment.degrees_of_freedom.unwrap_or(f64::INFINITY)) * moment.standard_uncertainty;
                Reading { time: moment.time, value: convert(moment.value + sign * expanded) }
            };
            estimate.course.iter().map(reading).filter(|reading| reading.value.is_finite()).collect()
        };
        Self { estimate, middle: shifted(0.0), upper: shifted(1.0), lower: shifted(-1.0) }
    }

    fn draw(&self, frame: &mut Frame, x: &TimeAxis) {
        const PEN: Pen = Pen::new(Ink::Text, 1.2);
        let y = frame.y;
        let at = |reading: &Reading| (x.at(reading.time), y.at(reading.value));
        let band = |part: &[Reading]| {
            let is_within = |one: &&Reading| (part[0].time..=part[part.len() - 1].time).contains(&one.time);
            let edges = self.upper.kept.iter().chain(self.lower.kept.iter().rev());
            edges.filter(is_within).map(at).collect()
        };
        let parts = || self.middle.parts(None).filter(|part| part.len() > 1);
        if parts().next().is_none() {
            return;
        }
        frame.drawing.areas(parts().map(band).collect(), Ink::Text, 0.1);
        // With a single instrument, the estimate is that instrument's line, so it is not drawn again.
        if self.estimate.contributions.len() > 1 {
            frame.drawing.lines(parts().map(|part| part.iter().map(at).collect()).collect(), PEN);
            frame.explain(Key::Line(PEN), format!("estimate ({})", self.estimate.method));
        }
        frame.explain(Key::Area(Ink::Text, 0.12), "expanded uncertainty (95 %)");
    }
}
