//! The readings of one quantity from one instrument or channel, in the form that the decision rule uses.

use inquisitor_manifest::spec::{Axiom, Requirement, Substrate};
use inquisitor_model::contact::ContactWords;
use inquisitor_model::reading::is_overload;
use inquisitor_model::reserved::Reserved;
use inquisitor_model::units::Converter;
use inquisitor_values::{TimeSpan, Timestamp};

use super::evidence::Evidence;
use super::limits::{CLEAR_MARGIN, Limits};
use super::sample::Sample;
use super::tally::Period;
use crate::combination::Value;
use crate::pairing::Unset;
use crate::points::{Point, PointList, Points};
use crate::table::{Place, Row, Table};
use crate::trace::{INTERVALS_SEEN, LONGEST_GAP, SAME_MOMENT, Trace, traces_by};

pub(super) struct Record<'t, 'a> {
    pub(super) table: &'t Table<'a>,
    /// The id of the instrument.
    pub(super) id: &'a str,
    /// The same as `id`, unless the record is that of a channel.
    pub(super) subject: &'t str,
    /// The indexes of the instrument and of the quantity in the table.
    pub(super) of: (u32, u32),
    /// The readings that no axiom excluded, in time order.
    list: PointList<'t>,
    /// The first and last time of the record, including excluded and missing readings.
    pub(super) span: (Timestamp, Timestamp),
    /// The longest time between two readings that does not count as a gap.
    pub(super) max_gap: TimeSpan,
    /// The median time between two readings.
    pub(super) interval: Option<TimeSpan>,
    pub(super) kind: Kind,
    /// Whether each reading stays valid until the next one, because the sensor reports only changes.
    pub(super) holds: bool,
    /// The calibration reference, if any. Instruments that were calibrated against the same reference share
    /// its error.
    pub(super) reference: Option<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Responses from a device. Readings with the same time are repeated measurements.
    Answers,
    /// Rows of a table. Each reading is judged separately, even if several readings have the same time.
    Rows,
    /// Rows that were pushed or published. Each reading is judged separately, as in a table.
    Messages,
    /// Rows without times. They have no gaps and no durations.
    Untimed,
}

impl Kind {
    /// Whether different readings with the same time are separate facts, which must not be averaged.
    fn keeps_readings_apart(self) -> bool {
        matches!(self, Self::Rows | Self::Messages)
    }
}

impl Value {
    pub(super) fn sample(&self) -> Sample {
        // `max` turns NaN into zero.
        Sample { time: self.time, value: self.value, uncertainty: self.uncertainty().max(0.0) }
    }

    /// Returns a reading of this moment that is clearly beyond a limit, or beyond all allowances, although the mean is not.
    pub(super) fn hidden_by_mean(&self, limits: &Limits) -> Option<Sample> {
        let [least, greatest] = self.extremes;
        if least >= greatest {
            return None;
        }
        let Some(side) = limits.beyond(self.value) else { return self.against(limits, self.value) };
        let worst = Sample { value: side.worse(least, greatest), ..self.sample() };
        let is_hidden = side.turned(self.value) <= side.ceiling && side.excess(&worst) > CLEAR_MARGIN;
        if is_hidden { Some(worst) } else { None }
    }

    /// Returns the lowest or the highest reading of this moment, if a limit separates it from `value`. The
    /// lowest reading is checked first. See [`Limits::separates`].
    pub(super) fn against(&self, limits: &Limits, value: f64) -> Option<Sample> {
        let readings = self.extremes.map(|value| Sample { value, ..self.sample() });
        readings.into_iter().find(|reading| limits.separates(reading, value))
    }
}

/// An excluded reading that lies beyond a limit.
#[derive(Debug, Clone, Copy)]
pub(super) struct Excluded {
    pub(super) row: Row,
    pub(super) time: Timestamp,
    pub(super) value: f64,
    /// Whether the reading may be a real value and not a sensor fault. If so, the decision on the subject
    /// cannot be "conforms".
    pub(super) may_be_true: bool,
}

impl Excluded {
    /// Describes a row that the axiom at the position `axiom` excluded. Returns `None` if the row lies within
    /// `limits`, or has no value.
    pub(super) fn of(
        evidence: &Evidence<'_, '_>,
        row: Row,
        axiom: Option<usize>,
        limits: Option<&Limits>,
    ) -> Option<Self> {
        let table = evidence.table;
        let unit = evidence.units[table.quantity[row as usize] as usize].unwrap_or("1");
        let value = Some(table.value[row as usize]).filter(|value| !value.is_nan())?;
        let side = limits.and_then(|limits| limits.beyond(value));
        // An overload may raise the mean kinetic temperature by any amount, also if there is no `max`.
        let may_be_too_warm = |limits: &Limits| limits.max_mkt.is_some() && value > 0.0 && is_overload(value);
        if side.is_none() && !limits.is_none_or(may_be_too_warm) {
            return None;
        }
        let is_refuted = match axiom.and_then(|axiom| evidence.plan.falsification.axioms.get(axiom)) {
            Some(Axiom::Rate { .. }) => true,
            Some(Axiom::Bounds { unit: written, min, max, .. }) => side.is_none_or(|side| {
                let written = written.as_deref().unwrap_or(table.units[table.unit[row as usize] as usize]);
                let convert = |bound: &f64| Some(Converter::between(written, unit).ok()?.value(*bound));
                [min, max]
                    .into_iter()
                    .flatten()
                    .filter_map(convert)
                    .any(|bound| side.turned(bound) > side.limit)
            }),
            _ => false,
        };
        Some(Self { row, time: table.time[row as usize], value, may_be_true: !is_refuted })
    }
}

impl<'t, 'a> Record<'t, 'a> {
    /// The records of a quantity, one for each instrument or channel that gave a reading of it. `needed` has the
    /// instruments that are judged. The others are left out if they cannot affect the period or a `max_gap`.
    pub(super) fn all(
        evidence: &Evidence<'t, 'a>,
        asked: &Requirement,
        quantity: &str,
        needed: &[&str],
    ) -> Vec<Self> {
        let Evidence { plan, table, channels, judged, clock, .. } = *evidence;
        let Some(quantity) = table.quantity_named(quantity) else { return Vec::new() };
        let is_repeated = clock.is_some() || plan.calendar().is_some();
        let probe_interval = |id: &str| plan.instruments.get(id)?.probe_interval.filter(|_| is_repeated);
        let has_period = clock.is_some() || asked.from.and(asked.until).is_some();
        let subject_of = |row| channels.subject_of(table, row);
        let traces = if has_period && needed.iter().all(|id| probe_interval(id).is_some()) {
            traces_by(table, needed.iter().flat_map(|id| table.runs_of(id)), judged, quantity, subject_of)
        } else {
            traces_by(table, table.runs(), judged, quantity, subject_of)
        };
        // The fallback for an instrument that was read only once, and so has no sampling interval of its own.
        let shortest = match evidence.part {
            Some(part) => part.shortest_intervals.get(table.quantities[quantity as usize]).copied(),
            None => traces.iter().filter_map(|(_, trace)| trace.sampling_interval).min(),
        };
        let record = |(subject, trace): (&'t str, Trace<'t>)| {
            let id = table.instruments[trace.instrument as usize];
            let is_table = |source: &Substrate| source.is_read_again() || !source.blobs().is_empty();
            let reserved = trace.points().first().map(|first| Reserved(table.attributes(first.row)));
            let reads_table =
                table.reads_record[trace.instrument as usize] && plan.source_of_id(id).is_some_and(is_table);
            let has_rows = reads_table || reserved.is_some_and(Reserved::is_imported);
            let is_untimed = clock.is_none()
                && asked.from.or(asked.until).is_none()
                && trace.between_readings.is_none()
                && (trace.points().len() > 1
                    || trace.points().iter().any(|point| !has_time(table, point.row)));
            let kind = match (has_rows, is_untimed) {
                (false, _) if plan.source_of_id(id).is_some_and(Substrate::is_read_once) => Kind::Messages,
                (false, _) => Kind::Answers,
                (true, false) => Kind::Rows,
                (true, true) => Kind::Untimed,
            };
            let interval = probe_interval(id).or(trace.sampling_interval).or(shortest);
            let by_default = interval.map_or(LONGEST_GAP, |interval| interval * INTERVALS_SEEN);
            let unit =
                trace.points().first().map(|point| table.units[table.unit[point.row as usize] as usize]);
            let is_contact = unit.and_then(ContactWords::of_unit).is_some();
            let holds = is_contact || reserved.is_some_and(Reserved::holds);
            // For a finished record that reports only changes, the longest silence in the record is the
            // default `max_gap`.
            let silences = || trace.points().pairs().map(|pair| pair[0].time.abs_diff(pair[1].time));
            let by_default = if holds && clock.is_none() {
                silences().fold(by_default, TimeSpan::max)
            } else {
                by_default
            };
            Self {
                table,
                holds,
                id,
                subject,
                of: (trace.instrument, quantity),
                list: trace.list,
                span: trace.span,
                max_gap: if kind == Kind::Untimed {
                    TimeSpan::MAX
                } else {
                    asked.max_gap.unwrap_or(by_default)
                },
                interval: trace.sampling_interval,
                kind,
                reference: evidence.estimator.calibrations.reference(trace.instrument, quantity),
            }
        };
        traces.into_iter().map(record).collect()
    }

    /// Gives rows without times the time `time`, so that the date of their file has no effect.
    pub(super) fn date_untimed_rows(&mut self, time: Timestamp) {
        if self.kind == Kind::Untimed {
            self.list.date = Some(time);
            self.span = (time, time);
        }
    }

    /// Drops the readings that may be those of another state, because a device was not set before them.
    pub(super) fn drop_unset(&mut self, unset: &Unset) {
        let rows = self.points().iter().map(|point| point.row);
        let kept = rows.filter(|row| unset.in_doubt(self.table.step(*row)).is_none()).collect();
        self.list = self.list.with_rows(kept);
    }

    /// Drops the readings for which `is_kept` returns false.
    pub(super) fn retain(&mut self, is_kept: impl Fn(&Point) -> bool) {
        let kept = self.points().iter().filter(is_kept).map(|point| point.row).collect();
        self.list = self.list.with_rows(kept);
    }

    /// Returns the readings of a moment that a broker has kept during an outage, each with the greatest age that it may have.
    pub(super) fn of_unknown_age(&self, moment: Points<'_>) -> Vec<(Sample, TimeSpan)> {
        if self.kind != Kind::Messages {
            return Vec::new();
        }
        let with_age = |point: Point| {
            let not_before = Reserved(self.table.attributes(point.row)).not_before()?;
            Some((self.value(point).sample(), point.time.since(not_before)))
        };
        moment.iter().filter_map(with_age).collect()
    }

    pub(super) fn points(&self) -> Points<'_> {
        self.list.all()
    }

    /// The readings of the period.
    pub(super) fn within(&self, period: Period) -> Points<'_> {
        self.points().within(period.from..=period.until)
    }

    #[inline]
    pub(super) fn value(&self, point: Point) -> Value {
        let row = point.row as usize;
        let own = self.table.uncertainty[row];
        let shared = self.table.shared.get(row).copied().unwrap_or(0.0);
        Value { time: point.time, value: point.value, extremes: [point.value; 2], own, shared }
    }

    /// Returns the standard uncertainty that all readings of the record share, or `None` if it is unknown or
    /// varies.
    pub(super) fn uncertainty(&self) -> Option<f64> {
        let first = self.value(self.points().first()?);
        let is_same = |value: Value| {
            (value.own - first.own).abs() + (value.shared - first.shared).abs()
                <= 1e-9 * (first.own + first.shared)
        };
        let is_constant = self.table.shared.is_empty() && self.table.uncertainty.constant().is_some();
        let compared = if is_constant { 1 } else { usize::MAX };
        self.points()
            .iter()
            .take(compared)
            .all(|point| is_same(self.value(point)))
            .then(|| first.sample().uncertainty)
    }

    /// The mean of one or more readings of one moment.
    #[inline]
    pub(super) fn mean(&self, points: Points<'_>) -> Value {
        let first = self.value(points.at(0));
        if points.len() == 1 {
            return first;
        }
        Value::mean_of(first, &points.iter().map(|point| self.value(point)))
    }

    /// Splits `points` into groups, one for each moment.
    pub(super) fn moments<'p>(&self, points: Points<'p>) -> impl Iterator<Item = Points<'p>> {
        points.chunk_by(|a, b| match self.kind {
            Kind::Answers | Kind::Messages => a.time == b.time,
            Kind::Rows => a.time == b.time && has_time(self.table, a.row),
            Kind::Untimed => false,
        })
    }

    /// For a sensor that reports only changes, returns the last reading before `time`, with its timestamp set
    /// to `time`. Returns `None` for other sensors, in a gap, and at the time of a reading. After the last reading, it
    /// returns that one only if `outlasts_record` is set.
    pub(super) fn held_at(&self, time: Timestamp, outlasts_record: bool) -> Option<Points<'_>> {
        let (before, after) = self.points().split_at_time(time);
        let last = before.split_at(before.len().checked_sub(1)?).1;
        let is_unchanged = after.first().map_or(outlasts_record, |next| time < next.time);
        (self.holds && is_unchanged && self.sees(time)).then(|| last.dated(time))
    }

    /// Returns the distinct readings among the rows of one moment, in ascending order. Returns an empty list
    /// if there are fewer than two distinct readings, so a row that was merely read twice gives an empty
    /// list.
    #[inline]
    pub(super) fn several(&self, moment: Points<'_>) -> Vec<Sample> {
        if moment.len() == 1
            || !self.kind.keeps_readings_apart()
            || moment.iter().all(|point| point.value == moment.at(0).value)
        {
            return Vec::new();
        }
        let mut samples: Vec<Sample> = moment.iter().map(|point| self.value(point).sample()).collect();
        samples.sort_by(|a, b| a.value.total_cmp(&b.value));
        samples.dedup_by(|a, b| a.value == b.value);
        samples
    }

    /// Returns whether the rows look like those of a sensor that reports only changes: consecutive values are
    /// rarely equal, and many intervals differ from the usual one.
    pub(super) fn shows_only_changes(&self) -> bool {
        let pairs = || self.points().pairs();
        let is_usual = |pair: &[Point; 2]| {
            self.interval.is_some_and(|usual| {
                usual.abs_diff(pair[0].time.abs_diff(pair[1].time)) <= usual / SAME_MOMENT
            })
        };
        self.kind == Kind::Rows
            && !self.holds
            && 10 * pairs().filter(|pair| pair[0].value == pair[1].value).count() <= pairs().count()
            && 3 * pairs().filter(is_usual).count() < 2 * pairs().count()
    }

    /// Returns the times for which the record has two different rows.
    pub(super) fn ambiguous(&self, period: Period) -> impl Iterator<Item = Timestamp> {
        let rows = self.within(period).pairs().take_while(|_| self.kind.keeps_readings_apart());
        let differ = |pair: &[Point; 2]| {
            pair[0].time == pair[1].time
                && pair[0].value != pair[1].value
                && has_time(self.table, pair[0].row)
        };
        rows.filter(differ).map(|pair| pair[0].time)
    }

    /// Whether the record covers `time`. It does if a reading has exactly that time, or if `time` lies
    /// between two readings that are at most `max_gap` apart. Before the first reading and after the last,
    /// the record covers up to `max_gap`.
    pub(super) fn sees(&self, time: Timestamp) -> bool {
        match self.points().around(time) {
            (_, Some(exact)) if exact.time == time => true,
            (Some(before), Some(after)) => before.time.abs_diff(after.time) <= self.max_gap,
            (Some(only), None) | (None, Some(only)) => only.time.abs_diff(time) <= self.max_gap,
            (None, None) => false,
        }
    }

    /// Returns the record's excluded readings, each with the index of the axiom that excluded it.
    pub(super) fn exclusions(
        &self,
        evidence: &Evidence<'t, 'a>,
    ) -> impl Iterator<Item = (Row, Option<usize>)> {
        let is_its = |row: Row| {
            (self.table.instrument(row), self.table.quantity[row as usize]) == self.of
                && evidence.channels.subject_of(self.table, row) == Some(self.subject)
        };
        evidence.judged.excluded().filter(move |(row, _)| is_its(*row))
    }

    /// Returns the record's excluded readings that lie beyond the limits, in time order. An input of a
    /// formula has no limits, so all of its excluded readings are returned.
    pub(super) fn excluded(&self, evidence: &Evidence<'t, 'a>, limits: Option<&Limits>) -> Vec<Excluded> {
        let excluded = |(row, axiom): (Row, Option<usize>)| {
            let one = Excluded::of(evidence, row, axiom, limits)?;
            Some(if self.kind == Kind::Untimed { Excluded { time: self.span.0, ..one } } else { one })
        };
        let mut excluded: Vec<Excluded> = self.exclusions(evidence).filter_map(excluded).collect();
        excluded.sort_by_key(|one| (one.time, one.row));
        excluded
    }
}

/// Whether a reading has its own time, instead of using the time of its step.
fn has_time(table: &Table<'_>, row: Row) -> bool {
    match table.place(row) {
        Place::Single(reading) => reading.time.is_some(),
        Place::Of(series) => !series.times.is_empty(),
    }
}
