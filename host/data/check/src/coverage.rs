//! Finds a logger that recorded only a part of the time of another one.
//!
//! By default, a check judges each logger from its own first reading to its own last, so that files of different trips
//! can be checked together. A logger that has died on the way would pass like that. Its file looks just like that of a
//! shorter trip, so only the user can tell.

use std::collections::BTreeMap;

use inquisitor_decision::INTERVALS_SEEN;
use inquisitor_model::format::elapsed;
use inquisitor_substrate::batch::SourceError;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::cells::Sensor;
use crate::export::Export;
use crate::instruments::Named;
use crate::options::Options;
use crate::question::{Choice, Question};
use crate::{loggers, reader};

/// People start and stop loggers one after another. That may take this long, and at most a quarter of the record.
const HANDLING_TIME: TimeSpan = TimeSpan::HOUR;
/// Times that count from an unknown start lie this near to the epoch. They cannot be compared between two files.
const LATEST_ELAPSED_START: TimeSpan = TimeSpan::from_days(365);

/// The first and the last time of some rows, and their number.
#[derive(Clone, Copy)]
struct Span {
    from: Timestamp,
    until: Timestamp,
    rows: u64,
}

impl Span {
    fn join(self, other: Self) -> Self {
        Self {
            from: self.from.min(other.from),
            until: self.until.max(other.until),
            rows: self.rows + other.rows,
        }
    }

    fn length(self) -> TimeSpan {
        self.until.since(self.from)
    }

    fn interval(self) -> TimeSpan {
        self.length() / self.rows.saturating_sub(1).max(1)
    }
}

/// The span of each sensor, by the name of its file and its labels. It is `None` if the rows have no times.
type Spans<'a> = BTreeMap<(&'a str, &'a Sensor), Option<Span>>;

/// The time that one logger has recorded.
struct Coverage<'a> {
    logger: &'a Named<'a>,
    span: Span,
}

/// Asks about the period if one logger lacks much of the time that another one has recorded beside it.
pub(crate) fn check(exports: &[Export], options: &Options) -> Result<(), Question> {
    let is_period_given = options.period.is_some() || (options.from.is_some() && options.until.is_some());
    let has_same_rows =
        matches!(exports, [only] if only.records.iter().all(|record| record.sensor.is_empty()));
    if is_period_given || has_same_rows {
        return Ok(());
    }
    let (chosen, _) = Named::all(loggers::all(exports, options), exports, options)
        .map_err(|error| Question::new(error.to_string()))?;
    if chosen.len() < 2 {
        return Ok(());
    }
    let mut spans = Spans::new();
    let mut all = Vec::new();
    for logger in &chosen {
        let mut own = Vec::new();
        for (export, record) in &logger.logger.0 {
            let key = (export.input.name.as_str(), &record.sensor);
            if !spans.contains_key(&key) {
                add_spans(&mut spans, export, &record.sensor)?;
            }
            own.extend(spans.get(&key).copied().flatten());
        }
        all.extend(own.into_iter().reduce(Span::join).map(|span| Coverage { logger, span }));
    }
    // The question then names the shortest record, and compares it with the longest.
    all.sort_by_key(|coverage| coverage.span.length());
    for short in &all {
        if let Some(shortfall) = all.iter().rev().find_map(|long| short.shortfall(long, options)) {
            let text = format!(
                "{shortfall}. Must each logger cover the whole period, as in one shipment or room? Or does only the time \
                 count that each has recorded, as for different trips?"
            );
            let answers = ["whole", "recorded"].map(|period| Choice::new("period", [period]));
            return Err(Question::guess(text, answers.into()));
        }
    }
    Ok(())
}

/// Reads a file once, and adds the spans of all sensors that the same columns identify as they identify `sensor`.
fn add_spans<'a>(spans: &mut Spans<'a>, export: &'a Export, sensor: &'a Sensor) -> Result<(), Question> {
    let file = export.input.name.as_str();
    if sensor.is_empty() {
        let read = export.read_through()?;
        let span = read.period.map(|(from, until)| Span {
            from: Timestamp::from_nanos(from),
            until: Timestamp::from_nanos(until),
            rows: read.rows,
        });
        spans.insert((file, sensor), span);
        return Ok(());
    }
    let mut by_labels = BTreeMap::<Vec<String>, (&Sensor, Option<Span>)>::new();
    for record in export.records.iter().filter(|record| record.sensor.keys().eq(sensor.keys())) {
        by_labels.insert(record.sensor.values().cloned().collect(), (&record.sensor, None));
    }
    // A spelling that is no sensor of its own belongs to the sensor whose labels differ from it only in case.
    let lower = |labels: &[String]| labels.join("\n").to_lowercase();
    let spellings = BTreeMap::from_iter(by_labels.keys().map(|labels| (lower(labels), labels.clone())));
    let columns = Vec::from_iter(sensor.keys().map(String::as_str));
    let read = export.each_time(&columns, |time, labels| {
        let own =
            if by_labels.contains_key(&labels) { Some(&labels) } else { spellings.get(&lower(&labels)) };
        if let Some((_, span)) = own.and_then(|own| by_labels.get_mut(own)) {
            let row = Span { from: time, until: time, rows: 1 };
            *span = Some(span.map_or(row, |span| span.join(row)));
        }
    });
    spans.extend(by_labels.into_values().map(|(sensor, span)| ((file, sensor), span)));
    match read {
        // The run reports the rest of a malformed file as a loss.
        Ok(()) | Err(SourceError::Malformed(_)) => Ok(()),
        Err(error) => Err(reader::unreadable(&export.shown, error, export.audience)),
    }
}

impl Coverage<'_> {
    fn first_file(&self) -> &Export {
        self.logger.logger.0[0].0
    }

    /// Says which end of `long` this record lacks, if both may be of one trip and the difference matters.
    fn shortfall(&self, long: &Self, options: &Options) -> Option<String> {
        let max_gap = options.max_gap.unwrap_or(INTERVALS_SEEN * self.span.interval());
        let tolerance = max_gap.max(HANDLING_TIME.min(long.span.length() / 4));
        if !self.is_beside(long, tolerance) {
            return None;
        }
        // The decision rule itself judges an end that the user has given.
        let starts =
            if options.from.is_none() { [self.span.from, long.span.from] } else { [long.span.from; 2] };
        let ends =
            if options.until.is_none() { [self.span.until, long.span.until] } else { [long.span.until; 2] };
        let late = starts[0].since(starts[1]);
        let early = ends[1].since(ends[0]);
        // Records that are equally long and only shifted are different trips, or exports of consecutive weeks.
        let surplus = starts[1].since(starts[0]) + ends[0].since(ends[1]);
        if late.max(early) <= tolerance + surplus {
            return None;
        }
        let own = &self.logger.id;
        let other = &long.logger.id;
        Some(if early >= late {
            format!("the record of {own} ends {} before that of {other}", elapsed(early))
        } else {
            format!("the record of {own} starts {} after that of {other}", elapsed(late))
        })
    }

    /// Returns whether most of this record lies within the time of `long`, which has the same quantity.
    fn is_beside(&self, long: &Self, tolerance: TimeSpan) -> bool {
        let files = [self.first_file(), long.first_file()];
        let is_elapsed = self.span.from.abs_diff(Timestamp::EPOCH) < LATEST_ELAPSED_START;
        if self.logger.record().asked != long.logger.record().asked
            || (is_elapsed && !std::ptr::eq(files[0], files[1]))
        {
            return false;
        }
        // A logger may die before the next one is started. Without serial numbers, that looks like the previous file
        // of the same logger.
        let has_serials = files.iter().all(|file| file.description.logger.serial.is_some());
        let earliest = if has_serials { long.span.from - tolerance } else { long.span.from };
        (earliest..=long.span.until).contains(&(self.span.from + self.span.length() / 2))
    }
}
