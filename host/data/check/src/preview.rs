//! Computes the verdict that a check would give, without running an inquiry.
//!
//! A preview uses the check's own manifest, and the same reader and decision rule as a run. Only the plugin `table` is
//! left out, whose work is to copy columns. A preview is never the result of a check. It tells whether a guess matters.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use anyhow::Context as _;
use inquisitor_decision::{Carryover, conclude_unless};
use inquisitor_manifest::plan::{ANY_QUANTITY, Action};
use inquisitor_manifest::{Catalogue, PluginInfo, PluginReference, Quantity, ResolveError};
use inquisitor_model::cause::{Cause, RowFault};
use inquisitor_model::finding::Verdict;
use inquisitor_model::format;
use inquisitor_model::loss::Loss;
use inquisitor_model::reading::{Observation, Observed, RECORD_FROM, RECORD_UNTIL, Series, Value};
use inquisitor_model::reserved::HOLDS;
use inquisitor_substrate::batch::Source;
use inquisitor_substrate::layout::Layouts;
use inquisitor_substrate::lost::{Marker, Timeline};
use inquisitor_values::Timestamp;

use crate::cells::{Cell, each_cell};
use crate::export::Files;
use crate::instruments::Feed;
use crate::manifest::compose;
use crate::options::Purpose;
use crate::reader;

pub(crate) const PURPOSE: Purpose = Purpose { report: None, is_saved: false, tag: None, wants_verdict: true };

/// The number of readings beyond the limits that a preview lists.
const MAX_ROWS: usize = 3;

pub(crate) struct Preview {
    pub(crate) verdict: Verdict,
    /// The first readings that lie beyond the limits.
    pub(crate) rows: Vec<String>,
}

/// Returns the verdict that the check of these files would give.
///
/// # Errors
/// If the options contradict the files, or a file cannot be read to its end.
pub async fn preview(files: &Files) -> anyhow::Result<Verdict> {
    Ok(of(files).await?.verdict)
}

pub(crate) async fn of(files: &Files) -> anyhow::Result<Preview> {
    let (written, feeds) = compose(PURPOSE, files)?;
    let plan = inquisitor_manifest::validate("check", &written.text, &OnlyTable)
        .plan
        .context("no valid manifest")?;
    let mut observed = Vec::new();
    let mut unread = Carryover::default();
    let mut rows = Vec::new();
    let period = plan.requirements.first().map_or((None, None), |asked| (asked.from, asked.until));
    for feed in &feeds {
        let is_reading =
            |action: &Action| matches!(action, Action::Observe { instrument, .. } if *instrument == feed.id);
        let step = plan.steps.iter().find(|step| is_reading(&step.action));
        let mut parts = Vec::new();
        for input in &feed.inputs {
            parts.push((
                input.name.clone(),
                reader::parse(input, &feed.parameters, &Layouts::default()).await?,
            ));
        }
        let source = match &parts[..] {
            [(_, only)] => only.clone(),
            _ => inquisitor_substrate::concatenate(parts)?,
        };
        let mut read = Read { feed, period, rows: &mut rows, losses: Vec::new() };
        let series = feed.columns.iter().map(|column| read.series(source.as_ref(), column));
        let series: Vec<Series> = series.collect::<Result<_, _>>()?;
        let losses = read.losses.into_iter().chain(source.lost(0).into_iter().map(Loss::from));
        unread.losses.add_all(&feed.id, losses.collect());
        observed.push(Observed {
            instrument: feed.id.as_str().into(),
            step: step.context("an instrument has no step")?.name.clone(),
            time: Timestamp::EPOCH,
            observation: Observation {
                readings: Vec::new(),
                series: series.into_iter().filter(|one| !one.values.is_empty()).collect(),
            },
        });
    }
    let (finding, _) = conclude_unless(&AtomicBool::new(false), &plan, &observed, &[], None, &unread)
        .context("no finding")?;
    Ok(Preview { verdict: finding.verdict, rows })
}

/// Reads the columns of one instrument.
struct Read<'a> {
    feed: &'a Feed,
    /// The start and the end of the period that is judged.
    period: (Option<Timestamp>, Option<Timestamp>),
    rows: &'a mut Vec<String>,
    losses: Vec<Loss>,
}

impl Read<'_> {
    fn series(&mut self, source: &dyn Source, column: &str) -> anyhow::Result<Series> {
        let feed = self.feed;
        let mut series = Series {
            quantity: feed.quantity.clone(),
            unit: feed.unit.clone().unwrap_or_else(|| "1".to_owned()),
            times: Vec::new(),
            values: Vec::new(),
            // An accuracy is the bound of a rectangular distribution.
            uncertainties: Vec::from_iter(feed.accuracy.map(|accuracy| accuracy / 3_f64.sqrt())),
            confidence: 1.0,
            attributes: BTreeMap::new(),
        };
        let mut record: Option<(i64, i64)> = None;
        let mut timeline = Timeline::of_file();
        each_cell(source, feed.time.as_deref(), column, &feed.sensor, |cell| {
            if let Some(time) = cell.time {
                let (first, last) = record.unwrap_or((time, time));
                record = Some((first.min(time), last.max(time)));
                timeline.pass(time);
            }
            let lacks_time = feed.time.is_some() && cell.time.is_none();
            match cell.value {
                Some(value) if !lacks_time => {
                    series.values.push(value);
                    series.times.extend(cell.time.map(Timestamp::from_nanos));
                    self.note(column, cell, value);
                }
                None if !feed.holds => {}
                _ => timeline.add(incomplete_row(), cell.time.map(|time| (time, time))),
            }
            true
        })?;
        self.losses.extend(timeline.into_markers().into_iter().map(Loss::from));
        let times = || series.times.iter().map(|time| time.as_nanos());
        if let Some((first, last)) = record.filter(|record| times().min().zip(times().max()) != Some(*record))
        {
            series.attributes.insert(RECORD_FROM.to_owned(), Value::Integer(first));
            series.attributes.insert(RECORD_UNTIL.to_owned(), Value::Integer(last));
        }
        if feed.holds {
            series.attributes.insert(HOLDS.to_owned(), Value::Boolean(true));
        }
        if feed.columns.len() > 1 {
            series.attributes.insert("column".to_owned(), Value::Text(column.to_owned()));
        }
        Ok(series)
    }

    fn note(&mut self, column: &str, cell: Cell, value: f64) {
        let (min, max) = self.feed.limits;
        let is_beyond = min.is_some_and(|min| value < min) || max.is_some_and(|max| value > max);
        let (from, until) = self.period;
        let is_judged = cell.time.map(Timestamp::from_nanos).is_none_or(|time| {
            from.is_none_or(|from| from <= time) && until.is_none_or(|until| time <= until)
        });
        if is_beyond && is_judged && self.rows.len() < MAX_ROWS {
            let value = format::with_unit(&format::plain(value), self.feed.unit.as_deref().unwrap_or("1"));
            self.rows.push(format!(
                "{}, row {}: \"{column}\" is {value}",
                self.feed.inputs[0].name,
                cell.row + 1
            ));
        }
    }
}

/// Returns the marker of a row that the plugin would report as a loss.
fn incomplete_row() -> Marker {
    Marker::new(Cause::from(RowFault::Refused { message: "a row lacks its time or its value".to_owned() }))
}

/// The plugins that the manifest of a check needs.
struct OnlyTable;

impl Catalogue for OnlyTable {
    fn resolve(&self, reference: &PluginReference) -> Result<Arc<PluginInfo>, ResolveError> {
        let anything = Quantity { name: ANY_QUANTITY.to_owned(), unit: "1".to_owned() };
        Ok(Arc::new(PluginInfo::assumed(&reference.name, anything)))
    }

    fn check_unit(&self, code: &str) -> Result<(), String> {
        inquisitor_model::units::check_unit(code).map_err(|error| error.to_string())
    }

    fn check_expression(&self, _: &str) -> Result<(), String> {
        Err("a check has no expressions".to_owned())
    }
}
