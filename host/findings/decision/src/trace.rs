//! Traces: the readings of one instrument and quantity over time, and the gaps between them.
//!
//! Two readings are bridged (joined by a straight line), unless they are more than `max_gap` apart. A single
//! excluded reading is treated as a spike, and bridged. Two or more in a row are a gap. A single excluded
//! reading is also a gap in these cases, where it probably shows a real event:
//! - The previous excluded reading is within `max_gap`.
//! - A run of excluded readings of another instrument began within `max_gap`.
//! - The record has many single excluded readings.
//!
//! These rules apply to estimates and the belief. Requirements use only the points, and have a simpler rule
//! for gaps.
//!
//! [`Aligned`] puts several traces on common moments, to compare and combine instruments that sample at
//! different times.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use inquisitor_statistics::arithmetic::{Spread, Squared, mean};
use inquisitor_statistics::column::Column;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::display;
use crate::exclusions::Judged;
use crate::points::{Point, PointList, Points};
use crate::table::{Row, Table};

/// The longest gap between readings that is bridged by default: one hour.
pub(crate) const LONGEST_GAP: TimeSpan = TimeSpan::HOUR;
/// By default, a time of up to this many sampling intervals between readings does not count as a gap.
pub const INTERVALS_SEEN: u64 = 3;
/// Readings belong to one moment if they are at most one twentieth of a sampling interval apart.
pub(crate) const SAME_MOMENT: u64 = 20;
/// If the readings of one call to an instrument span at most this time, they count as one sample when the
/// sampling interval is determined.
pub(crate) const LONGEST_SAMPLE: TimeSpan = TimeSpan::from_secs(10);
/// The limit on the share of spikes. Single excluded readings are normally bridged as spikes. If more than 1
/// in `SPIKES` readings would be bridged, they are all treated as gaps instead.
const SPIKES: usize = 100;
/// The limit on the number of moments times the number of instruments. Above it, readings within half a
/// sampling interval are merged into one moment, to reduce the number of moments.
const MAX_CELLS: usize = 20_000_000;
/// The same limit for each reading, if the cost must follow the readings. Up to this many instruments never reach it.
const MAX_CELLS_OF_A_READING: usize = 16;

/// One instrument's readings of one quantity.
#[derive(Debug, Clone)]
pub(crate) struct Trace<'t> {
    /// The index of the instrument in the table's list of instruments.
    pub(crate) instrument: u32,
    pub(crate) list: PointList<'t>,
    /// The rows that always have a gap before them, however close the previous point is.
    cut_off: BTreeSet<Row>,
    /// Times of excluded readings, in order.
    pub(crate) lost: Vec<Timestamp>,
    /// The longest time between two points that is bridged.
    pub(crate) max_gap: TimeSpan,
    /// The times of the first and the last reading, including excluded readings.
    pub(crate) span: (Timestamp, Timestamp),
    /// The median interval between successive distinct times, including those of excluded readings. `None` if
    /// there is only one time.
    pub(crate) between_readings: Option<TimeSpan>,
    /// The median time between samples. All readings of a short call (see [`LONGEST_SAMPLE`]) count as one
    /// sample. `None` if there is only one sample.
    pub(crate) sampling_interval: Option<TimeSpan>,
}

/// The traces of a quantity, one for each instrument that gave a reading of it, in order of the instruments.
pub(crate) fn traces<'t>(table: &'t Table<'_>, judged: &Judged, quantity: u32) -> Vec<Trace<'t>> {
    traces_by(table, table.runs(), judged, quantity, |_| Some(()))
        .into_iter()
        .map(|((), trace)| trace)
        .collect()
}

/// Like [`traces`], but only for these runs, and an instrument has a trace for each key of its rows. Rows without a key are left out.
pub(crate) fn traces_by<'t, K: Ord>(
    table: &'t Table<'_>,
    runs: impl Iterator<Item = Range<Row>>,
    judged: &Judged,
    quantity: u32,
    key: impl Fn(Row) -> Option<K>,
) -> Vec<(K, Trace<'t>)> {
    let mut of_instruments: BTreeMap<(u32, K), Vec<Range<Row>>> = BTreeMap::new();
    for run in runs {
        if table.numeric[run.start as usize]
            && table.quantity[run.start as usize] == quantity
            && let Some(key) = key(run.start)
        {
            of_instruments.entry((table.instrument(run.start), key)).or_default().push(run);
        }
    }
    let lists =
        Vec::from_iter(of_instruments.values().map(|runs| PointList::new(&table.time, &table.value, runs)));
    let by_instrument = || lists.iter().map(PointList::all);
    let has_excluded = judged.excluded().next().is_some();
    let spacings: Vec<Option<TimeSpan>> =
        by_instrument().map(|rows| sampling_interval(table, rows)).collect();
    let densest = spacings.iter().flatten().min().copied();
    // Allow a margin, because clocks are not exact and an hourly logger may be a little late.
    let longest = LONGEST_GAP + LONGEST_GAP / SAME_MOMENT;
    let by_default = densest.map_or(LONGEST_GAP, |interval| (INTERVALS_SEEN * interval).min(longest));
    // The time and the instrument of the first reading in each run of excluded readings.
    let mut lost: Vec<(Timestamp, u32)> = by_instrument()
        .filter(|_| has_excluded)
        .flat_map(|rows| rows.chunk_by(|a, b| judged.survives(a.row) == judged.survives(b.row)))
        .filter_map(|run| run.first().filter(|point| !judged.survives(point.row)))
        .map(|point| (point.time, table.instrument(point.row)))
        .collect();
    lost.sort_unstable();
    lists
        .into_iter()
        .zip(&spacings)
        .zip(of_instruments.into_keys())
        .filter_map(|((list, spacing), (instrument, key))| {
            let rows = list.all();
            let of_record = spacing.filter(|_| table.reads_record[instrument as usize]);
            let between_readings = of_record.or_else(|| interval(rows.iter().map(|point| point.time)));
            let of_record = of_record.map(|interval| INTERVALS_SEEN * interval);
            let max_gap = of_record.unwrap_or(by_default);
            let mut excluded: Vec<Timestamp> = Vec::new();
            let mut usable = Vec::new();
            let mut cut_off = BTreeSet::new();
            // The number of excluded readings since the last usable point, and the time of the latest
            // excluded reading.
            let mut between: Option<(usize, Timestamp)> = None;
            let mut lost_before: Option<Timestamp> = None;
            let mut bridged = Vec::new();
            for Point { time, row, .. } in rows.iter().take_while(|_| has_excluded) {
                if !judged.survives(row) {
                    between = Some((between.map_or(1, |(lost, _)| lost + 1), time));
                    excluded.push(time);
                    continue;
                }
                if let Some((lost_now, at)) = between.take() {
                    let comes_again =
                        lost_before.replace(at).is_some_and(|last| last.abs_diff(at) <= max_gap);
                    if lost_now > 1 || comes_again || another_lost(&lost, at, instrument, max_gap) {
                        cut_off.insert(row);
                    } else {
                        bridged.push(row);
                    }
                }
                usable.push(row);
            }
            if bridged.len() > (rows.len() / SPIKES).max(1) {
                cut_off.extend(bridged);
            }
            let mut first = rows.first()?.time;
            let mut last = rows.last()?.time;
            if let Some((from, until)) = table.records.get(&(instrument, quantity)) {
                // Rows without a value are still part of the record. The time that they span is checked
                // against `max_gap`.
                (first, last) = (first.min(*from), last.max(*until));
            }
            let trace = Trace {
                instrument,
                list: if excluded.is_empty() { list } else { list.with_rows(usable) },
                cut_off,
                lost: excluded,
                max_gap,
                span: (first, last),
                between_readings,
                sampling_interval: *spacing,
            };
            Some((key, trace))
        })
        .collect()
}

/// Returns the sampling interval of one instrument's rows. If a call measured for at most [`LONGEST_SAMPLE`],
/// only its first row counts.
fn sampling_interval(table: &Table<'_>, rows: Points<'_>) -> Option<TimeSpan> {
    if table.reads_record[table.instrument(rows.first()?.row) as usize] {
        return interval(rows.iter().map(|point| point.time));
    }
    let calls = rows.chunk_by(|a, b| table.source[a.row as usize] == table.source[b.row as usize]);
    let sampled = calls.flat_map(|call| {
        let is_short = call.at(0).time.abs_diff(call.at(call.len() - 1).time) <= LONGEST_SAMPLE;
        call.iter().take(if is_short { 1 } else { call.len() })
    });
    interval(sampled.map(|point| point.time))
}

/// Returns whether a run of excluded readings of another instrument began at most `together` before or after
/// the time `at`.
fn another_lost(lost: &[(Timestamp, u32)], at: Timestamp, instrument: u32, together: TimeSpan) -> bool {
    let from = lost.partition_point(|(time, _)| *time < at - together);
    lost[from..].iter().take_while(|(time, _)| *time <= at + together).any(|(_, other)| *other != instrument)
}

/// Returns the median interval between successive distinct times, or `None` if there is only one time.
/// `times` must be sorted.
pub(crate) fn interval(times: impl Iterator<Item = Timestamp> + Clone) -> Option<TimeSpan> {
    let mut last = None;
    let gaps = times
        .filter_map(move |time| last.replace(time).map(|last: Timestamp| time.abs_diff(last)))
        .filter(|gap| *gap > TimeSpan::ZERO);
    // In most records, more than half of the intervals are equal. That interval is then the median, and can
    // be found without building a list.
    let first = gaps.clone().next()?;
    let (equal, all) =
        gaps.clone().fold((0, 0), |(equal, all), gap| (equal + usize::from(gap == first), all + 1));
    if 2 * equal > all {
        return Some(first);
    }
    let mut sorted = Vec::with_capacity(all);
    sorted.extend(gaps);
    Some(*sorted.select_nth_unstable((all - 1) / 2).1)
}

/// The values of several traces, aligned to the same list of times.
#[derive(Debug)]
pub(crate) struct Aligned<'t> {
    /// The common times, in ascending order.
    pub(crate) times: Column<'t, Timestamp>,
    /// For each trace, its value at each moment. NaN where the trace has a gap.
    pub(crate) values: Vec<Column<'t, f64>>,
}

impl<'t> Aligned<'t> {
    pub(crate) fn of(traces: &[Trace<'t>]) -> Self {
        // If there is only one trace and its times are distinct, each of its points is a moment.
        if let [only] = traces
            && (only.points().is_strict() || only.points().pairs().all(|[a, b]| a.time < b.time))
        {
            let (times, values) = only.list.columns();
            return Self { times, values: vec![values] };
        }
        Self::at(traces, moments(traces, false, MAX_CELLS))
    }

    /// Like [`Self::of`], but the cost follows the number of readings, even if many instruments each read at a time
    /// of their own.
    pub(crate) fn in_proportion(traces: &[Trace<'t>]) -> Self {
        if traces.len() <= MAX_CELLS_OF_A_READING {
            return Self::of(traces);
        }
        let readings: usize = traces.iter().map(|trace| trace.points().len()).sum();
        Self::at(traces, moments(traces, false, MAX_CELLS.min(readings * MAX_CELLS_OF_A_READING)))
    }

    /// Like [`Self::of`], but also includes the times of excluded readings as moments. If the readings of all
    /// instruments at a moment were excluded, the value at that moment is unknown.
    pub(crate) fn with_lost(traces: &[Trace<'_>]) -> Self {
        Self::at(traces, moments(traces, true, MAX_CELLS))
    }

    /// Whether all instruments are linked by shared moments, either directly or through other instruments.
    pub(crate) fn is_connected(&self) -> bool {
        let mut reached = vec![false; self.values.len()];
        reached.iter_mut().take(1).for_each(|first| *first = true);
        // Each pass either reaches a new instrument or ends the search, so n instruments need at most n - 1
        // passes.
        for _ in 1..self.values.len() {
            let before = reached.clone();
            for i in 0..self.times.len() {
                let sees = |values: &Column<'_, f64>| !values[i].is_nan();
                let is_reached = self.values.iter().zip(&reached).any(|(values, is)| *is && sees(values));
                if is_reached {
                    self.values.iter().zip(&mut reached).for_each(|(values, is)| *is |= sees(values));
                }
            }
            if reached.iter().all(|is| *is) || reached == before {
                break;
            }
        }
        reached.into_iter().all(|is| is)
    }

    /// Returns the values at the given moments.
    pub(crate) fn at(traces: &[Trace<'_>], times: Vec<Timestamp>) -> Self {
        let times = Column::from_iter(times);
        let values = traces.iter().map(|trace| trace.at(&times, |point| point.value)).collect();
        Self { times, values }
    }
}

/// The moments of several traces. Times of different instruments that nearly coincide are one moment.
fn moments(traces: &[Trace<'_>], with_lost: bool, max_cells: usize) -> Vec<Timestamp> {
    let all = traces.iter().flat_map(|trace| {
        let lost = trace.lost.iter().copied().filter(|_| with_lost);
        let read = trace.points().iter().map(|point| point.time);
        read.chain(lost).map(|time| (time, trace.instrument))
    });
    let most = traces.iter().map(|trace| trace.points().len() + trace.lost.len()).sum();
    if traces.len() < 2 {
        return distinct(all.map(|(time, _)| time), most);
    }
    let times = distinct(all, most);
    let interval = traces.iter().filter_map(|trace| trace.between_readings).min().unwrap_or(TimeSpan::ZERO);
    let close = |within: TimeSpan, once_each: bool| -> Vec<Timestamp> {
        let mut kept: Vec<Timestamp> = Vec::with_capacity(times.len());
        let mut of_moment: Vec<u32> = Vec::new();
        for (time, instrument) in &times {
            // Two readings of the same instrument are separate moments, however close they are. Merging them
            // could hide an alarm.
            let is_same = kept.last().is_some_and(|last| time.abs_diff(*last) <= within)
                && !(once_each && kept.last() != Some(time) && of_moment.contains(instrument));
            if !is_same {
                kept.push(*time);
                of_moment.clear();
            }
            of_moment.push(*instrument);
        }
        kept
    };
    let moments = close(interval / SAME_MOMENT, true);
    if moments.len().saturating_mul(traces.len()) > max_cells { close(interval / 2, false) } else { moments }
}

/// Returns the distinct items, sorted. `most` is an upper bound on the number of items, and is used to
/// reserve memory.
fn distinct<T: Ord>(items: impl Iterator<Item = T>, most: usize) -> Vec<T> {
    let mut all = Vec::with_capacity(most);
    all.extend(items);
    all.sort_unstable();
    all.dedup();
    all
}

impl Trace<'_> {
    pub(crate) fn points(&self) -> Points<'_> {
        self.list.all()
    }

    /// Extracts a number from each point with `figure`, and returns these numbers interpolated at each of
    /// `times`, which must be in order. The result is NaN in a gap. A time up to `max_gap` before the first
    /// point or after the last point gets that point's number.
    pub(crate) fn at(
        &self,
        times: &Column<'_, Timestamp>,
        figure: impl Fn(Point) -> f64,
    ) -> Column<'static, f64> {
        let near = self.between_readings.unwrap_or(TimeSpan::ZERO) / SAME_MOMENT;
        let mut next = 0;
        times
            .iter()
            .map(|time| {
                while self.points().get(next).is_some_and(|point| point.time < time) {
                    next += 1;
                }
                let before = next.checked_sub(1).map(|i| self.points().at(i));
                let after = self.points().get(next);
                if let Some(exact) = after.filter(|point| point.time.abs_diff(time) <= near) {
                    let same =
                        self.points().split_at(next).1.iter().take_while(|point| point.time == exact.time);
                    return average(same.map(&figure));
                }
                match (before, after) {
                    (Some(a), Some(b)) if self.bridges(a, b) => {
                        let share =
                            a.time.abs_diff(time).as_nanos_f64() / a.time.abs_diff(b.time).as_nanos_f64();
                        figure(a) + share * (figure(b) - figure(a))
                    }
                    (None, Some(only)) | (Some(only), None)
                        if only.time.abs_diff(time) <= self.max_gap && !self.lost_beyond(only) =>
                    {
                        figure(only)
                    }
                    _ => f64::NAN,
                }
            })
            .collect()
    }

    /// Returns whether readings were excluded beyond this end of the trace: before `end` if it is the first
    /// point, or after `end` if it is the last point.
    fn lost_beyond(&self, end: Point) -> bool {
        let is_first = self.points().first().is_some_and(|first| first.time == end.time);
        let is_last = self.points().last().is_some_and(|last| last.time == end.time);
        (is_first && self.lost.first().is_some_and(|lost| *lost < end.time))
            || (is_last && self.lost.last().is_some_and(|lost| *lost > end.time))
    }

    /// Returns the standard uncertainty caused by the display's resolution, or zero if the readings show no
    /// resolution step. The rounding error may be anything up to half a step (GUM F.2.2.1).
    pub(crate) fn rounding(&self, table: &Table<'_>) -> f64 {
        // Use the raw values, because a display rounds in its own unit and before any correction.
        let shown: Vec<f64> = self.points().iter().map(|point| table.raw[point.row as usize]).collect();
        let by_shown = |a: &(f64, f64), b: &(f64, f64)| a.0.total_cmp(&b.0);
        let both = || shown.iter().copied().zip(self.points().iter().map(|point| point.value));
        let (Some(least), Some(greatest)) = (both().min_by(by_shown), both().max_by(by_shown)) else {
            return 0.0;
        };
        let step = display::step(&shown);
        if step == 0.0 {
            return 0.0;
        }
        let scale = ((greatest.1 - least.1) / (greatest.0 - least.0)).abs();
        scale * step / 12.0_f64.sqrt()
    }

    /// Returns the part of [`Self::rounding`] that remains in the mean of all readings. It can be smaller,
    /// because readings that scatter or change over several steps are rounded up as often as down. For normal
    /// scatter σ and a step d, the mean is off by at most d/π exp(-2 π² (σ/d)²) (B. Widrow and others 1996,
    /// "Statistical theory of quantization", IEEE Trans. Instrum. Meas. 45, 353–361).
    fn rounding_of_mean(&self, rounding: f64) -> f64 {
        if rounding == 0.0 {
            return 0.0;
        }
        // Clamp the lowest and the highest tenth of the values (winsorizing), so that a few spikes do not
        // count as scatter.
        let mut values: Vec<f64> = self.points().iter().map(|point| point.value).collect();
        values.sort_unstable_by(f64::total_cmp);
        let low = values[values.len() / 10];
        let high = values[values.len() - 1 - values.len() / 10];
        values.iter_mut().for_each(|value| *value = value.clamp(low, high));
        let variance = Spread::of(&values).and_then(|spread| spread.variance()).unwrap_or(0.0);
        let step = rounding.squared() * 12.0;
        // If the true value lies between two steps of the display, the readings alternate between them even
        // without real scatter. Subtract the variance that this causes.
        let scatter = (variance / step - 0.25).max(0.0);
        rounding * libm::exp(-2.0 * std::f64::consts::PI.squared() * scatter)
    }

    /// Returns whether the time from one point to the next is bridged, and so is not a gap.
    pub(crate) fn bridges(&self, from: Point, to: Point) -> bool {
        !self.cut_off.contains(&to.row) && from.time.abs_diff(to.time) <= self.max_gap
    }
}

/// Returns the rounding uncertainty of the mean of several displays. If all displays round, the mean has at
/// least the rounding uncertainty of the finest display.
pub(crate) fn rounding_of_all(table: &Table<'_>, traces: &[Trace<'_>]) -> f64 {
    traces.iter().map(|trace| trace.rounding(table)).reduce(f64::min).unwrap_or(0.0)
}

/// Returns the part of [`rounding_of_all`] that remains in a mean over the record. If an instrument's value
/// never changes, its display step cannot be detected. If that value is a multiple of another instrument's
/// step, the instrument is assumed to have the same step.
pub(crate) fn rounding_of_means(table: &Table<'_>, traces: &[Trace<'_>]) -> f64 {
    let (steady, changing): (Vec<&Trace<'_>>, Vec<&Trace<'_>>) = traces.iter().partition(|trace| {
        let first = trace.points().first().map(|point| point.value);
        trace.points().iter().all(|point| Some(point.value) == first)
    });
    let roundings = changing.iter().map(|trace| {
        let rounding = trace.rounding(table);
        (trace.rounding_of_mean(rounding), rounding)
    });
    let Some((of_mean, rounding)) = roundings.reduce(|a, b| if b.0 < a.0 { b } else { a }) else {
        return 0.0;
    };
    let step = rounding * 12.0_f64.sqrt();
    let fits = |trace: &&Trace<'_>| {
        trace
            .points()
            .first()
            .is_none_or(|point| (point.value / step - (point.value / step).round()).abs() < 1e-3)
    };
    if steady.iter().all(fits) { of_mean } else { 0.0 }
}

/// Raises a standard uncertainty to at least the rounding uncertainty. An uncertainty of zero means an exact
/// value, and stays zero.
pub(crate) fn rounded(standard: f64, rounding: f64) -> f64 {
    if standard > 0.0 { standard.max(rounding) } else { standard }
}

/// Returns the mean. A single value is returned unchanged, to the last bit.
fn average(mut values: impl Iterator<Item = f64> + Clone) -> f64 {
    let all = values.clone();
    match (values.next(), values.next()) {
        (Some(only), None) => only,
        _ => mean(&all.collect::<Vec<_>>()).unwrap_or(f64::NAN),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trace(points: &[(Timestamp, f64, bool)], max_gap: TimeSpan) -> Trace<'static> {
        let times = Box::leak(Box::new(points.iter().map(|point| point.0).collect()));
        let values = Box::leak(Box::new(points.iter().map(|point| point.1).collect()));
        let rows = 0..points.len() as Row;
        let interval = interval(points.iter().map(|point| point.0));
        Trace {
            instrument: 0,
            span: (Timestamp::EPOCH, Timestamp::EPOCH),
            list: PointList::new(times, values, std::slice::from_ref(&rows)),
            cut_off: rows.filter(|row| points[*row as usize].2).collect(),
            lost: Vec::new(),
            max_gap,
            between_readings: interval,
            sampling_interval: interval,
        }
    }

    #[test]
    fn a_course_is_straight_between_readings_and_unknown_in_gaps() {
        let trace = trace(
            &[
                (Timestamp::EPOCH, 1.0, false),
                (Timestamp::from_nanos(10), 2.0, false),
                (Timestamp::from_nanos(40), 5.0, false),
                (Timestamp::from_nanos(50), 6.0, true),
            ],
            TimeSpan::from_nanos(15),
        );
        let values = trace.at(
            &Column::from_iter([-20, -10, 0, 5, 10, 20, 40, 45, 50, 60, 70].map(Timestamp::from_nanos)),
            |point| point.value,
        );
        let seen: Vec<Option<f64>> = values.iter().map(|v| Some(v).filter(|v| !v.is_nan())).collect();
        let expected = [
            None,
            Some(1.0),
            Some(1.0),
            Some(1.5),
            Some(2.0),
            None,
            Some(5.0),
            None,
            Some(6.0),
            Some(6.0),
            None,
        ];
        assert_eq!(seen, expected);
    }

    #[test]
    fn many_instruments_with_times_of_their_own_need_few_moments() {
        let traces = Vec::from_iter((0..100).map(|instrument| {
            let time = |round: i64| Timestamp::from_secs(round * 100 + i64::from(instrument));
            let points = Vec::from_iter((0..5).map(|round| (time(round), 1.0, false)));
            Trace { instrument, ..trace(&points, TimeSpan::from_secs(300)) }
        }));
        assert!(Aligned::of(&traces).times.len() > 5 * MAX_CELLS_OF_A_READING);
        assert_eq!(Aligned::in_proportion(&traces).times.len(), 10);
    }

    #[test]
    fn instruments_that_sample_at_different_moments_are_compared_at_all_of_them() {
        let aligned = Aligned::of(&[
            trace(
                &[(Timestamp::EPOCH, 0.0, false), (Timestamp::from_nanos(300), 3.0, false)],
                TimeSpan::from_nanos(900),
            ),
            trace(
                &[(Timestamp::from_nanos(100), 1.0, false), (Timestamp::from_nanos(400), 4.0, false)],
                TimeSpan::from_nanos(900),
            ),
        ]);
        assert_eq!(Vec::from_iter(aligned.times.iter().map(Timestamp::as_nanos)), [0, 100, 300, 400]);
        assert_eq!(
            [0, 1].map(|at| Vec::from_iter(aligned.values[at].iter())),
            [vec![0.0, 1.0, 3.0, 3.0], vec![1.0, 1.0, 3.0, 4.0]]
        );
    }

    #[test]
    fn times_that_nearly_coincide_are_one_moment() {
        let late = trace(
            &[(Timestamp::from_nanos(7), 1.0, false), (Timestamp::from_nanos(307), 4.0, false)],
            TimeSpan::from_nanos(900),
        );
        let aligned = Aligned::of(&[
            trace(
                &[(Timestamp::EPOCH, 0.0, false), (Timestamp::from_nanos(300), 3.0, false)],
                TimeSpan::from_nanos(900),
            ),
            Trace { instrument: 1, ..late },
        ]);
        assert_eq!(Vec::from_iter(aligned.times.iter().map(Timestamp::as_nanos)), [0, 300]);
        assert_eq!(Vec::from_iter(aligned.values[1].iter()), [1.0, 4.0]);
    }
}
