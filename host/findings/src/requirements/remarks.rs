//! Suspicions about a record. They stand beside the verdict, and never change it.

use inquisitor_manifest::show_duration;
use inquisitor_manifest::spec::Requirement;

use super::advice::HOUR;
use super::evidence::Evidence;
use super::record::{Kind, Record};
use super::tally::Period;
use crate::answer::{MAX_LISTED, Scale};
use crate::finding::RequirementFinding;
use crate::format::{counted, counted_as, elapsed, time};
use crate::points::Point;
use crate::units::Converter;

/// Fewer equal readings are common by chance.
const MIN_EQUAL: usize = 20;
/// Numbers that many loggers write for a broken or missing probe. -196.6 °F is -127 °C.
pub const ERROR_CODES: [f64; 6] = [-99.9, -127.0, -196.6, -999.0, -999.9, -9999.0];

/// Remarks on a requirement and its records.
pub(super) fn of(
    evidence: &Evidence<'_, '_>,
    asked: &Requirement,
    finding: &RequirementFinding,
    records: &[&Record<'_, '_>],
    period: Period,
) -> Vec<String> {
    let unchanged = records.iter().filter_map(|record| unchanged(record, period));
    let repeated = records.iter().filter_map(|record| repeated(record, period));
    let of_records =
        unchanged.chain(repeated).chain(copies(records)).chain(missed(records, period)).take(MAX_LISTED);
    let is_finished = evidence.clock.is_none() && evidence.plan.calendar().is_none();
    (is_finished.then(|| outside(asked, finding, records)).flatten())
        .into_iter()
        .chain(differences(asked, finding))
        .chain(error_code(finding))
        .chain(short_records(finding))
        .chain(of_records)
        .collect()
}

/// A sentence about the readings that `from` and `until` leave out, so that no reader overlooks them.
fn outside(asked: &Requirement, finding: &RequirementFinding, records: &[&Record<'_, '_>]) -> Option<String> {
    asked.from.or(asked.until).filter(|_| finding.expression.is_none())?;
    let period = asked.from.unwrap_or(i64::MIN)..=asked.until.unwrap_or(i64::MAX);
    let points = records.iter().flat_map(|record| record.points().iter());
    let values = points.filter(|point| !period.contains(&point.time)).map(|point| point.value);
    let (least, greatest) = (values.clone().reduce(f64::min)?, values.clone().reduce(f64::max)?);
    Some(format!(
        "{} outside the period and {} not judged: {}",
        counted_as(values.clone().count(), "reading lies", "readings lie"),
        if values.count() == 1 { "is" } else { "are" },
        Scale::of(finding).range(least, greatest)
    ))
}

/// A sentence about moments for which one column has different readings. The extremes of an interval are in columns of their own.
fn repeated(record: &Record<'_, '_>, period: Period) -> Option<String> {
    if record.points().is_strict() {
        return None;
    }
    let column = |point: Point| record.table.attributes(point.row).get("column");
    let differ = |pair: [Point; 2]| pair[0].value != pair[1].value && column(pair[0]) == column(pair[1]);
    let mut moments = record
        .moments(record.within(period))
        .filter(|moment| record.kind == Kind::Rows && moment.pairs().any(differ));
    let first = moments.next()?.at(0).time;
    Some(format!(
        "{} has different readings for {}, first at {}; all of them are judged",
        record.id,
        counted(1 + moments.count(), "moment"),
        time(first)
    ))
}

/// A sentence about a least reading that is a common code for a broken or missing probe.
fn error_code(finding: &RequirementFinding) -> Option<String> {
    finding.subjects.iter().find_map(|subject| {
        let code = subject.least.map(|least| least.value).filter(|least| ERROR_CODES.contains(least))?;
        Some(format!(
            "{} read {code}, which many loggers write for a missing probe; if this one does, write `null_values: [{code}]`",
            subject.subject
        ))
    })
}

/// A sentence about a value that does not change for a tenth of the record or longer.
fn unchanged(record: &Record<'_, '_>, period: Period) -> Option<String> {
    let points = record.within(period);
    let run = points.chunk_by(|a, b| a.value == b.value).max_by_key(|run| run.len())?;
    let (from, until) = (run.first()?.time, run.last()?.time);
    let is_long = record.kind == Kind::Rows && run.len() >= MIN_EQUAL.max(points.len() / 10) && from < until;
    // The axiom must exclude this run, even if that is short.
    let longest = from.abs_diff(until).min(HOUR);
    is_long.then(|| {
        format!(
            "{} showed one value for {} from {}; if only a broken sensor does that, write `falsification: {{ axioms: [{{ quantity: {}, \
             frozen: {} }}] }}`",
            record.id,
            elapsed(from.abs_diff(until)),
            time(from),
            record.table.quantities[record.of.1 as usize],
            show_duration(longest)
        )
    })
}

/// A sentence about the longest time without a reading, if `max_gap` accepts it although readings are missing.
fn missed(records: &[&Record<'_, '_>], period: Period) -> Option<String> {
    let longest =
        records.iter().filter(|record| record.kind == Kind::Rows && !record.holds).filter_map(|record| {
            let pauses =
                record.within(period).pairs().map(|pair| (pair[0].time.abs_diff(pair[1].time), pair[0].time));
            let ((length, from), usual) = (pauses.max()?, record.interval?);
            // Twice the usual interval, by a clock that is not exact.
            (length / 19 >= usual / 10 && length > usual && length <= record.max_gap)
                .then_some((length, from, usual, record.id))
        });
    let (length, from, usual, id) = longest.max()?;
    let (length, from, usual) = (elapsed(length), time(from), elapsed(usual));
    Some(format!(
        "{id} has no reading for {length} from {from}, which `max_gap` accepts; its usual interval is {usual}"
    ))
}

/// Sentences about records that are equal to an earlier one, although their values change.
fn copies(records: &[&Record<'_, '_>]) -> impl Iterator<Item = String> {
    let readings =
        |record: &Record<'_, '_>, at: usize| (record.points().at(at).time, record.points().at(at).value);
    records.iter().enumerate().filter_map(move |(position, record)| {
        let mut changes = record.points().pairs().filter(|pair| pair[0].value != pair[1].value);
        changes.nth(MIN_EQUAL)?;
        let is_equal = |other: &&&Record<'_, '_>| {
            other.points().len() == record.points().len()
                && (0..record.points().len()).all(|at| readings(record, at) == readings(other, at))
        };
        let first = records[..position].iter().find(is_equal)?;
        Some(format!(
            "{} has the same readings as {}; if they are one logger, name only one of them",
            record.id, first.id
        ))
    })
}

/// A sentence about limits in °C or °F for readings in kelvin that are too cold to be temperatures, or the other way round.
fn differences(asked: &Requirement, finding: &RequirementFinding) -> Option<String> {
    const DEEP_COLD: f64 = 273.15 / 2.0;
    let written = asked.unit.as_deref()?;
    let kelvin = Converter::between(&finding.unit, "K").ok()?;
    let reading = kelvin.value(finding.subjects.iter().find_map(|subject| subject.latest)?);
    let limit = kelvin.value(finding.max.or(finding.min)?);
    let has_other_zero = Converter::between(written, &finding.unit).ok()?.value(0.0) != 0.0;
    (has_other_zero && reading.min(limit) < DEEP_COLD && (reading - limit).abs() > DEEP_COLD).then(|| {
        format!(
            "if {} is a difference of temperatures, write its limits with `unit: {}`",
            asked.quantity, finding.unit
        )
    })
}

/// A sentence for each subject whose record starts late or ends early.
fn short_records(asked: &RequirementFinding) -> impl Iterator<Item = String> {
    let short = asked.subjects.iter().filter_map(|subject| {
        let late = subject
            .from
            .map(|own| format!("starts {} late, at {}", elapsed(own.abs_diff(asked.from)), time(own)));
        let early = subject
            .until
            .map(|own| format!("ends {} early, at {}", elapsed(own.abs_diff(asked.until)), time(own)));
        let ends = late.into_iter().chain(early).reduce(|a, b| format!("{a}, and {b}"))?;
        Some(format!("the record of {} {ends}", subject.subject))
    });
    uncovered(asked).into_iter().chain(short.take(MAX_LISTED))
}

/// A sentence about the longest time between the records that none of them covers.
fn uncovered(asked: &RequirementFinding) -> Option<String> {
    let own =
        asked.subjects.iter().map(|one| (one.from.unwrap_or(asked.from), one.until.unwrap_or(asked.until)));
    let mut periods: Vec<(i64, i64)> = own.collect();
    periods.sort_unstable();
    let mut covered = periods.first()?.1;
    let between = periods.into_iter().filter_map(|(from, until)| {
        let before = covered;
        covered = covered.max(until);
        (from > before.saturating_add(1)).then_some((before, from))
    });
    let (from, until) = between.max_by_key(|(from, until)| from.abs_diff(*until))?;
    Some(format!(
        "no record covers the {} from {} to {}",
        elapsed(from.abs_diff(until)),
        time(from),
        time(until)
    ))
}
