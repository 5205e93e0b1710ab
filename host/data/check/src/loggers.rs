//! Groups files by logger. The records of one logger become one instrument. A gap between two of its files
//! therefore counts as a gap, and readings that appear in several files count once.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_decision::INTERVALS_SEEN;
use inquisitor_model::format::elapsed;
use inquisitor_values::TimeSpan;

use crate::asked::Asked;
use crate::export::{Export, Record};
use crate::options::{Loggers, Options};
use crate::question::{Choice, Question};

/// The records of one sensor, each paired with the file that it comes from. The list is never empty.
pub(crate) struct Logger<'e>(pub(crate) Vec<(&'e Export, &'e Record)>);

/// The key by which the files of one logger are grouped.
#[derive(PartialEq, Eq, PartialOrd, Ord, Clone, Copy)]
enum Identity<'e> {
    All,
    Serial(&'e str),
    File(&'e str),
}

fn identity<'e>(export: &'e Export, options: &Options) -> Identity<'e> {
    match (options.loggers, &export.description.logger.serial) {
        (Some(Loggers::One), _) => Identity::All,
        (None, Some(serial)) => Identity::Serial(serial),
        _ => Identity::File(&export.input.name),
    }
}

/// Groups the records by logger. The loggers are ordered by the first file in which each appears.
pub(crate) fn all<'e>(exports: &'e [Export], options: &Options) -> Vec<Logger<'e>> {
    let mut loggers = Vec::<Logger<'e>>::new();
    let mut positions = BTreeMap::new();
    for (export, record) in
        exports.iter().flat_map(|export| export.records.iter().map(move |record| (export, record)))
    {
        let key = (identity(export, options), record.asked, &record.column, &record.sensor);
        let position = *positions.entry(key).or_insert(loggers.len());
        match loggers.get_mut(position) {
            Some(logger) => logger.0.push((export, record)),
            None => loggers.push(Logger(vec![(export, record)])),
        }
    }
    loggers
}

/// Asks the user if the files of one logger cannot be joined, or if it is unclear whether files come from the
/// same logger.
pub(crate) fn check(exports: &[Export], asked: &[Asked<'_>], options: &Options) -> Result<(), Question> {
    let mut by_identity: BTreeMap<Identity<'_>, Vec<&Export>> = BTreeMap::new();
    exports.iter().for_each(|export| by_identity.entry(identity(export, options)).or_default().push(export));
    for files in by_identity.values() {
        (0..asked.len()).try_for_each(|quantity| check_alike(files, quantity))?;
    }
    let has_serials = by_identity.keys().all(|identity| matches!(identity, Identity::Serial(_)));
    if options.loggers.is_some() || options.consensus || has_serials || by_identity.len() < 2 {
        return Ok(());
    }
    let mut spans = Vec::new();
    for export in exports {
        let read = export.read_through()?;
        spans.extend(read.period.map(|(from, until)| {
            (from, until, from.abs_diff(until) / read.rows.saturating_sub(1).max(1), export)
        }));
    }
    spans.sort_by_key(|(from, until, ..)| (*from, *until));
    // Whether the result can depend on joining the files. With these options, one joined record can get a
    // different verdict than the same files judged separately.
    let joins_files = !asked[0].allowances.is_empty()
        || asked[0].max_mkt.is_some()
        || options.from.is_some()
        || options.until.is_some();
    let Some(mut latest) = spans.first() else { return Ok(()) };
    for next in &spans[1..] {
        let ((_, until, interval, before), (from, _, _, after)) = (*latest, *next);
        let is_known = [before, after].iter().all(|export| export.description.logger.serial.is_some());
        let between = TimeSpan::from_nanos(from.abs_diff(until));
        let is_gap = between > options.max_gap.unwrap_or(INTERVALS_SEEN * TimeSpan::from_nanos(interval));
        if from >= until && !is_known && (is_gap || joins_files) {
            let text = format!(
                "{} begins {} after {} ends, and no serial numbers tell whether the files are of one logger. If they are, the time \
                 between them counts, and an allowance holds for all of them together",
                after.shown,
                elapsed(between),
                before.shown
            );
            let answers = ["one", "separate"].map(|which| Choice::new("loggers", [which]));
            return Err(Question { answers: answers.into(), ..Question::new(text) });
        }
        latest = if next.1 > until { next } else { latest };
    }
    Ok(())
}

/// Checks that all files of one logger hold a quantity in the same columns and units.
fn check_alike(files: &[&Export], quantity: usize) -> Result<(), Question> {
    fn columns(export: &Export, quantity: usize) -> BTreeSet<(&String, &Vec<String>, &Option<String>)> {
        let records = export.records.iter().filter(|record| record.asked == quantity);
        records.map(|record| (&record.column, &record.extremes, &record.unit)).collect()
    }
    let mut having = files.iter().filter(|export| !columns(export, quantity).is_empty());
    let Some(first) = having.next() else { return Ok(()) };
    let Some(other) = having.find(|other| columns(other, quantity) != columns(first, quantity)) else {
        return Ok(());
    };
    let text = format!(
        "{} and {} are of one logger, but their columns differ in name or unit. Export both in the same way, or judge each by itself",
        first.shown, other.shown
    );
    Err(Question { answers: vec![Choice::new("loggers", ["separate"])], ..Question::new(text) })
}
