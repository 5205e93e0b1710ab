//! Turns batches of rows into readings.

use std::collections::BTreeMap;

use inquisitor_labels::{Labels, Marks, Meaning, Reader, Runs};
use inquisitor_sdk::{
    Batch, Cells, ColumnInfo, ColumnType, Context, Error, Observation, Reading, Series, SeriesBuilder,
    SubstrateError, Value, log,
};

use crate::losses::{Losses, note_outages};
use crate::parameters::{Plan, Uncertainty, ValueColumn};

/// Rows that are requested at a time. The cost of a call is then negligible, and a batch of a few columns fits in a
/// second-level cache.
const BATCH_ROWS: u32 = 16_384;
/// Most readings outside of series. Each takes some hundred bytes on both sides of the sandbox.
const MAX_SINGLE_READINGS: usize = 100_000;
/// Characters of a text that a loss quotes.
const MAX_QUOTED: usize = 40;

/// Values with the same time that differ by more than this many typical steps come from different sensors.
const FAR: f64 = 3.0;
/// Whether a column holds several sensors is judged by its earliest rows. A copy of millions would not fit in memory.
const COMPARED_ROWS: usize = 1 << 17;
/// A column with at most this many rows is judged whole.
const COMPARED_WHOLE: usize = 1_000_000;

/// The attribute that holds [`Output::skipped_rows`].
const SKIPPED_ROWS: &str = "inquisitor:skipped-rows";

/// The results of one column.
struct Outputs<'p> {
    /// The position of the column in [`Plan::values`].
    position: usize,
    /// The rows that have no channel.
    whole: Output<'p>,
    channels: BTreeMap<String, Output<'p>>,
}

/// The result of one column and channel.
struct Output<'p> {
    column: &'p ValueColumn,
    /// What its readings have in common.
    template: Series,
    /// Also counts the rows that are left out because their value is missing or not finite.
    series: SeriesBuilder,
    /// The readings that are faulty or may be older than their time, by the attributes that say so.
    marked: BTreeMap<Marks, SeriesBuilder>,
    /// The readings of a column that does not become a series.
    singles: Vec<Reading>,
    /// The first and the last time of such a column's rows, with or without a value.
    span: Option<(i64, i64)>,
    /// Readings for which the accuracy states nothing.
    unspecified: u64,
    losses: Losses,
    /// The times of the rows without a value, if each value holds until the next row.
    outages: Vec<i64>,
    /// A digest of the numbers of the rows that are left out or change their place, if there are any. Without times, the
    /// host pairs two columns by position, which is right only if their digests are equal.
    skipped_rows: Option<i64>,
}

/// Whether the column becomes a series. Integers stay integers, unless they have an uncertainty and so are measured numbers.
fn is_series(column: &ValueColumn, plan: &Plan<'_>) -> bool {
    let is_measured = plan.uncertainty.is_some() || plan.accuracy.is_some() || plan.on_change;
    column.kind == ColumnType::Number || (column.kind == ColumnType::Integer && is_measured)
}

pub(crate) fn read(
    plan: &Plan<'_>,
    reader: Reader<'_>,
    columns: &[ColumnInfo],
    context: &Context,
) -> Result<Observation, Error> {
    let (outputs, rows) = Labels::read(reader, columns, context, |labels| read_rows(plan, labels, context))?;
    if rows == 0 {
        log::warn!("the substrate has no row that the parameters select");
    }
    let mut observation = context.observation();
    for Outputs { whole, channels, .. } in outputs {
        for output in [whole].into_iter().chain(channels.into_values()) {
            output.finish(plan, context, &mut observation)?;
        }
    }
    Ok(observation)
}

/// Returns the results of each column, and the number of rows.
fn read_rows<'p>(
    plan: &'p Plan<'_>,
    labels: &mut Labels<'_>,
    context: &Context,
) -> Result<(Vec<Outputs<'p>>, usize), Error> {
    let mut outputs: Vec<Outputs<'_>> =
        (0..plan.values.len()).map(|position| Outputs::new(position, plan)).collect();
    let (mut rows, mut singles) = (0, 0);
    for batch in context.substrate().rows(&labels.selection())?.batch_rows(BATCH_ROWS) {
        if context.cancelled() {
            return Err(Error::failed("the inquiry was cancelled"));
        }
        let batch = match batch {
            // The rows so far may hold an excursion.
            Err(SubstrateError::Malformed(why)) if rows > 0 => {
                let now = context.now();
                outputs.iter_mut().for_each(|outputs| outputs.whole.losses.add_rest(&why, now));
                break;
            }
            batch => batch?,
        };
        rows += batch.rows();
        let runs = labels.runs(&batch)?;
        for outputs in &mut outputs {
            outputs.extend(&runs, plan, labels, &mut singles)?;
        }
        let all = outputs.iter().flat_map(|outputs| outputs.channels.values().chain([&outputs.whole]));
        SeriesBuilder::check_limit(all.flat_map(|output| output.marked.values().chain([&output.series])))?;
    }
    Ok((outputs, rows))
}

/// One value of a batch, with all that its row says about it.
struct Cell<'b> {
    batch: &'b Batch,
    row: usize,
    /// `None` if the rows have no times, and `Some(None)` if this row lacks its time.
    time: Option<Option<i64>>,
    meaning: &'b Meaning<'b>,
}

impl<'p> Outputs<'p> {
    fn new(position: usize, plan: &'p Plan<'_>) -> Self {
        let column = &plan.values[position];
        let mut template = Series::of(column.quantity.as_str(), Vec::new())
            .unit(column.unit.as_str())
            .confidence(plan.confidence);
        if let Some(Uncertainty::Constant(uncertainty)) = &plan.uncertainty {
            template = template.uncertainty(*uncertainty);
        }
        if is_series(column, plan) && plan.values.len() > 1 {
            template = template.attribute("column", column.name.as_str());
        }
        if plan.on_change {
            template = template.attribute("inquisitor:holds", true);
        }
        Self { position, whole: Output::new(column, template), channels: BTreeMap::new() }
    }

    /// Adds the values of a batch. `singles` counts the single readings of all columns.
    fn extend(
        &mut self,
        runs: &Runs<'_>,
        plan: &Plan<'_>,
        labels: &mut Labels<'_>,
        singles: &mut usize,
    ) -> Result<(), Error> {
        let batch = runs.batch();
        let column = self.whole.column;
        let values = if is_series(column, plan) { Some(batch.f64_column(&column.name)?) } else { None };
        let times = plan.time.as_deref().map(|name| batch.time_column(name)).transpose()?;
        let uncertainties = match &plan.uncertainty {
            Some(Uncertainty::Column(name)) => Some(batch.f64_column(name)?),
            _ => None,
        };
        // In the usual case no value is missing, so a run is a copy of memory.
        let all_values = values.as_ref().and_then(Cells::all_present).filter(|all| {
            uncertainties.is_none() && plan.accuracy.is_none() && all.iter().all(|value| value.is_finite())
        });
        let complete = all_values.zip(times.as_ref().map_or(Some(&[][..]), Cells::all_present));
        for rows in runs.rows() {
            let meaning = labels.note(self.position, runs, rows.clone())?;
            let output = self.of_channel(&meaning);
            if let Some((values, times)) = complete.filter(|_| !meaning.has_marks()) {
                let times = times.get(rows.clone()).unwrap_or_default();
                output.series.extend(&values[rows], times);
                output.losses.pass_all(times);
                continue;
            }
            for row in rows {
                let time = times.as_ref().map(|times| times.get(row).copied());
                output.losses.pass_all(time.flatten().as_slice());
                let cell = Cell { batch, row, time, meaning: &meaning };
                if let Some(values) = &values {
                    let uncertainty = uncertainties
                        .as_ref()
                        .map(|column| column.get(row).copied().filter(|one| one.is_finite() && *one >= 0.0));
                    output.push_number(plan, &cell, values.get(row).copied(), uncertainty);
                } else {
                    output.push_single(plan, &cell, singles)?;
                }
            }
        }
        Ok(())
    }

    fn of_channel(&mut self, meaning: &Meaning<'_>) -> &mut Output<'p> {
        let Some(channel) = meaning.channel.as_deref() else { return &mut self.whole };
        let new = || Output::new(self.whole.column, meaning.of_channel(&self.whole.template));
        self.channels.entry(channel.to_owned()).or_insert_with(new)
    }
}

impl<'p> Output<'p> {
    fn new(column: &'p ValueColumn, template: Series) -> Self {
        Self {
            column,
            series: SeriesBuilder::like(template.clone()),
            template,
            marked: BTreeMap::new(),
            singles: Vec::new(),
            span: None,
            unspecified: 0,
            losses: Losses::default(),
            outages: Vec::new(),
            skipped_rows: None,
        }
    }

    fn note_skipped(&mut self, row: i64) {
        // This is the prime of the FNV hash.
        let before = self.skipped_rows.unwrap_or(1).wrapping_mul(0x100_0000_01b3);
        self.skipped_rows = Some(before ^ row);
    }

    /// Adds a value to the series. `uncertainty` is that of the row, if a column has one for each.
    fn push_number(
        &mut self,
        plan: &Plan<'_>,
        cell: &Cell<'_>,
        value: Option<f64>,
        uncertainty: Option<Option<f64>>,
    ) {
        let time = cell.time.flatten();
        let Some(value) = value.filter(|value| value.is_finite()) else {
            self.series.skip(time);
            self.note_skipped(position(cell));
            self.outages.extend(time.filter(|_| plan.on_change));
            return;
        };
        if cell.time == Some(None) {
            return self.lose(plan, cell, &value.into(), "no time");
        }
        if uncertainty == Some(None) {
            return self.lose(plan, cell, &value.into(), "no uncertainty");
        }
        self.note_fault(plan, cell, &value.into());
        let specified = plan.accuracy.map(|accuracy| accuracy.uncertainty(value));
        self.unspecified += u64::from(specified == Some(None));
        let marks = cell.meaning.marks(time);
        let is_marked = marks != Marks::default();
        if specified == Some(None) || is_marked {
            // Such a value moves to the end of the series, which differs from leaving it out.
            self.note_skipped(!position(cell));
        }
        let series = if is_marked {
            self.marked.entry(marks).or_insert_with(|| {
                let mut template = self.template.clone();
                template.attributes.extend(marks.attributes());
                SeriesBuilder::like(template)
            })
        } else {
            &mut self.series
        };
        series.push(value, time, uncertainty.or(specified).flatten());
    }

    /// Adds a value as a single reading. `count` counts those of all columns.
    fn push_single(&mut self, plan: &Plan<'_>, cell: &Cell<'_>, count: &mut usize) -> Result<(), Error> {
        if let Some(time) = cell.time.flatten() {
            let (first, last) = self.span.unwrap_or((time, time));
            self.span = Some((first.min(time), last.max(time)));
        }
        let Some(value) = cell.batch.value(&self.column.name, cell.row)? else {
            self.series.skip(None);
            self.note_skipped(position(cell));
            return Ok(());
        };
        if cell.time == Some(None) {
            self.lose(plan, cell, &value, "no time");
            return Ok(());
        }
        self.note_fault(plan, cell, &value);
        *count += 1;
        if *count > MAX_SINGLE_READINGS {
            return Err(Error::failed(format!(
                "there are more than {MAX_SINGLE_READINGS} readings of {} columns; select fewer with `where`",
                self.column.kind.name()
            )));
        }
        let mut reading = Reading::of(self.column.quantity.as_str(), value)
            .unit(self.column.unit.as_str())
            .confidence(plan.confidence);
        // With conditions, selected rows may have gaps between them, so their positions are unknown.
        if plan.conditions.is_empty() {
            reading = reading.attribute("row", position(cell));
        }
        reading.time = cell.time.flatten();
        reading.attributes.extend(self.template.attributes.iter().cloned());
        reading.attributes.extend(cell.meaning.marks(reading.time).attributes());
        self.singles.push(reading);
        Ok(())
    }

    /// A row with a value must also have its time and uncertainty. Leaving it out silently could hide the one reading beyond a limit.
    fn lose(&mut self, plan: &Plan<'_>, cell: &Cell<'_>, value: &Value, flaw: &str) {
        self.note_loss(plan, cell, value, flaw);
        if let Some(number) = value.as_f64() {
            self.losses.note_number(number);
        }
        self.series.skip(cell.time.flatten());
        self.note_skipped(position(cell));
    }

    /// The true value of a faulty sensor is lost. Its reading stays, because it still counts as bad news.
    fn note_fault(&mut self, plan: &Plan<'_>, cell: &Cell<'_>, value: &Value) {
        if let Some(status) = &cell.meaning.fault {
            self.note_loss(plan, cell, value, &format!("the status {status:?}"));
        }
    }

    fn note_loss(&mut self, plan: &Plan<'_>, cell: &Cell<'_>, value: &Value, flaw: &str) {
        let number = plan.conditions.is_empty().then(|| cell.batch.first_row() + cell.row as u64 + 1);
        let value = match value {
            Value::Number(number) => number.to_string(),
            Value::Integer(integer) => integer.to_string(),
            Value::Boolean(boolean) => boolean.to_string(),
            Value::Text(text) => format!("{:?}", text.chars().take(MAX_QUOTED).collect::<String>()),
            Value::Bytes(_) => "a value".to_owned(),
        };
        let value = format_args!("{value} in column {:?}", self.column.name);
        self.losses.add(number, cell.time.flatten(), value, flaw);
    }

    /// Whether the values come from several sensors: at least a third of them differ from another value with the same
    /// time. With `by_far`, the differences must also be large compared with the steps from one time to the next,
    /// because a fast logger may write several rows in a second.
    fn is_of_several(&self, by_far: bool) -> bool {
        if self.may_repeat() * 3 < self.series.len() {
            return false;
        }
        let rows = self.earliest();
        let moments = || rows.chunk_by(|a, b| a.0 == b.0);
        let apart = moments().flat_map(|moment| moment.iter().map(|row| (row.1 - moment[0].1).abs()));
        let mut apart: Vec<f64> = apart.filter(|apart| *apart > 0.0).collect();
        if apart.len() * 3 < rows.len().max(1) {
            return false;
        }
        let pairs = moments().zip(moments().skip(1));
        let mut steps: Vec<f64> = pairs.map(|(from, to)| (to[0].1 - from[0].1).abs()).collect();
        !by_far || median(&mut apart) > FAR * median(&mut steps)
    }

    /// How many rows may repeat an earlier time: those that are neither before nor after all earlier rows.
    fn may_repeat(&self) -> usize {
        let (mut first, mut last, mut within) = (i64::MAX, i64::MIN, 0);
        self.series.timed().for_each(|(time, _)| {
            within += usize::from((first..=last).contains(&time));
            (first, last) = (first.min(time), last.max(time));
        });
        within
    }

    /// Time and value of the rows to compare, by time, then in the order of the source.
    fn earliest(&self) -> Vec<(i64, f64)> {
        let most = if self.series.len() <= COMPARED_WHOLE { COMPARED_WHOLE } else { COMPARED_ROWS };
        let (mut all, mut rows) = (self.series.timed().peekable(), Vec::new());
        while all.peek().is_some() {
            rows.extend(all.by_ref().take(most));
            rows.sort_by_key(|row: &(i64, f64)| row.0);
            rows.truncate(most);
        }
        rows
    }

    /// Log what was left out, and add the readings to the observation.
    fn finish(
        mut self,
        plan: &Plan<'_>,
        context: &Context,
        observation: &mut Observation,
    ) -> Result<(), Error> {
        let column = self.column;
        let absent = self.series.skipped();
        if absent > 0 {
            log::warn!(rows = absent; "column `{}` has no value in {absent} rows; they are left out", column.name);
        }
        if let rows @ 1.. = self.unspecified {
            log::warn!(rows = rows; "`accuracy` does not cover {rows} values of `{}`; they have no uncertainty", column.name);
        }
        if let Some(digest) = self.skipped_rows
            && plan.time.is_none()
        {
            for series in self.marked.values_mut().chain([&mut self.series]) {
                series.set_attribute(SKIPPED_ROWS, digest);
            }
            for reading in &mut self.singles {
                reading.attributes.push((SKIPPED_ROWS.to_owned(), digest.into()));
            }
        }
        self.finish_singles(observation)?;
        std::mem::take(&mut self.losses).finish(
            &column.quantity,
            &column.unit,
            || context.now(),
            observation,
        )?;
        if self.series.is_empty() && self.marked.is_empty() {
            return Ok(());
        }
        let all = self.marked.values().chain([&self.series]);
        let readings = all.flat_map(SeriesBuilder::timed).map(|(time, _)| time);
        note_outages(&column.quantity, std::mem::take(&mut self.outages), readings, observation)?;
        if !plan.repeats && self.is_of_several(plan.label.is_none()) {
            let choose = match &plan.label {
                Some(label) => format!(
                    "tell them apart by a column, as `channel: {label}`, or choose one, as `where: {{ {label}: … }}`"
                ),
                None => "choose one with `where`, or leave one row for each time".to_owned(),
            };
            return Err(Error::invalid(
                "/where",
                format!(
                    "many times stand in several rows with different values of `{}`, as if they were of several sensors; {choose}. If the rows are separate items, write `time: false`; if they are of one sensor, `repeats: true`",
                    column.name
                ),
            ));
        }
        self.series.finish(observation)?;
        self.marked.into_values().try_for_each(|series| series.finish(observation))
    }

    /// Add the single readings. The last one states the span of the record if values are missing at one of its ends.
    fn finish_singles(&mut self, observation: &mut Observation) -> Result<(), Error> {
        let mut singles = std::mem::take(&mut self.singles);
        let is_read = |end: i64| singles.iter().any(|reading| reading.time == Some(end));
        if let Some((from, until)) = self.span.filter(|(from, until)| !(is_read(*from) && is_read(*until)))
            && let Some(last) = singles.pop()
        {
            singles.push(last.of_record(from, until));
        }
        Ok(singles.into_iter().try_for_each(|reading| observation.push(reading))?)
    }
}

/// The position of a cell's row among all rows, from 0.
fn position(cell: &Cell<'_>) -> i64 {
    (cell.batch.first_row() + cell.row as u64).cast_signed()
}

/// The median; zero for an empty list.
fn median(values: &mut [f64]) -> f64 {
    if values.is_empty() {
        return 0.0;
    }
    *values.select_nth_unstable_by(values.len() / 2, f64::total_cmp).1
}
