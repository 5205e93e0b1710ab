//! Remarks about suspicious features of a record. They are shown with the verdict, and never change it.

use std::collections::BTreeMap;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Requirement;
use inquisitor_model::finding::{MAX_OF_ONE_KIND, RecordEnd, Remark, RequirementFinding};
use inquisitor_model::subject::{Instruments as _, Subject};
use inquisitor_model::units::Converter;
use inquisitor_values::{TimeSpan, Timestamp};

use super::record::{Kind, Record};
use super::tally::Period;
use crate::duplicates::hash_of;
use crate::error_codes::{ERROR_CODES, is_end_of_range};
use crate::points::Point;

/// The minimum number of equal readings that counts as suspicious. Shorter runs often occur by chance.
const MIN_EQUAL: usize = 20;

/// What the remarks need to know about one record, after its readings have been dropped.
pub(super) struct RecordNotes {
    subject: String,
    unchanged: Option<Remark>,
    repeated: Option<Remark>,
    fingerprint: Option<u64>,
    accepted_gap: Option<AcceptedGap>,
}

/// A gap in which readings are missing, but which `max_gap` accepts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct AcceptedGap {
    duration: TimeSpan,
    from: Timestamp,
    interval: TimeSpan,
}

impl RecordNotes {
    /// `has_peers` says whether there are other records, of which this one may be a copy.
    pub(super) fn of(record: &Record<'_, '_>, period: Period, has_peers: bool) -> Self {
        Self {
            subject: record.subject.to_owned(),
            unchanged: unchanged(record, period),
            repeated: repeated(record, period),
            fingerprint: if has_peers { fingerprint(record) } else { None },
            accepted_gap: accepted_gap(record, period),
        }
    }
}

/// Remarks on a requirement and on its records.
pub(super) fn of(
    plan: &Plan,
    asked: &Requirement,
    finding: &RequirementFinding,
    records: &[RecordNotes],
) -> Vec<Remark> {
    let mut remarks = Vec::new();
    remarks.extend(differences(asked, finding));
    remarks.extend(error_code(finding));
    remarks.extend(uncovered(finding));
    remarks.extend(short_records(plan, finding).take(MAX_OF_ONE_KIND));
    let unchanged = records.iter().filter_map(|record| record.unchanged.clone());
    let repeated = records.iter().filter_map(|record| record.repeated.clone());
    remarks.extend(
        unchanged.chain(repeated).chain(copies(records)).chain(missed(records)).take(MAX_OF_ONE_KIND),
    );
    remarks
}

/// Whether two requirements made the same remark.
pub(super) fn is_same(one: &Remark, other: &Remark) -> bool {
    let figures = |remark: &Remark| match *remark {
        Remark::OutsidePeriod { readings, least, greatest, .. } => Some((readings, least, greatest)),
        _ => None,
    };
    one == other || (figures(one).is_some() && figures(one) == figures(other))
}

/// Returns a remark about the readings that lie outside the requirement's `from` and `until`, so that the
/// reader does not overlook them.
pub(super) fn outside(
    requirement: usize,
    asked: &Requirement,
    records: &[&Record<'_, '_>],
) -> Option<Remark> {
    if asked.from.is_none() && asked.until.is_none() {
        return None;
    }
    let period = asked.from.unwrap_or(Timestamp::MIN)..=asked.until.unwrap_or(Timestamp::MAX);
    let points = records.iter().flat_map(|record| record.points().iter());
    let values = points.filter(|point| !period.contains(&point.time)).map(|point| point.value);
    Some(Remark::OutsidePeriod {
        requirement,
        least: values.clone().reduce(f64::min)?,
        greatest: values.clone().reduce(f64::max)?,
        readings: values.count(),
    })
}

/// Returns a remark about moments at which one column has several different readings. A logger's minimum and
/// maximum for one logging interval do not trigger it, because they are in separate columns.
fn repeated(record: &Record<'_, '_>, period: Period) -> Option<Remark> {
    if record.points().is_strict() {
        return None;
    }
    let column = |point: Point| record.table.attributes(point.row).get("column");
    let differ = |pair: [Point; 2]| pair[0].value != pair[1].value && column(pair[0]) == column(pair[1]);
    let mut moments = record
        .moments(record.within(period))
        .filter(|moment| record.kind == Kind::Rows && moment.pairs().any(differ));
    let first = moments.next()?.at(0).time;
    Some(Remark::RepeatedMoments {
        instrument: record.subject.to_owned(),
        moments: 1 + moments.count(),
        first,
    })
}

/// Returns a remark if an extreme of a subject looks like the fault of a probe.
fn error_code(finding: &RequirementFinding) -> Option<Remark> {
    let is_fault = |value: &f64| {
        let limits = finding.min.into_iter().chain(finding.max);
        ERROR_CODES.contains(value)
            || (finding.expression.is_none() && is_end_of_range(*value, limits, &finding.unit))
    };
    finding.subjects.iter().find_map(|subject| {
        let value =
            subject.least.into_iter().chain(subject.greatest).map(|extreme| extreme.value).find(is_fault)?;
        Some(Remark::ErrorCode { subject: subject.subject.clone(), value })
    })
}

/// Returns a remark if the value stays the same for at least a tenth of the record.
fn unchanged(record: &Record<'_, '_>, period: Period) -> Option<Remark> {
    let points = record.within(period);
    let run = points.chunk_by(|a, b| a.value == b.value).max_by_key(|run| run.len())?;
    let from = run.first()?.time;
    let duration = from.abs_diff(run.last()?.time);
    if record.kind != Kind::Rows || run.len() < MIN_EQUAL.max(points.len() / 10) || duration.is_zero() {
        return None;
    }
    Some(Remark::UnchangedValue {
        instrument: record.subject.to_owned(),
        quantity: record.table.quantities[record.of.1 as usize].to_owned(),
        from,
        duration,
        // Suggest a duration that is no longer than this run of equal values, so that a `frozen` axiom
        // excludes the run even if it is short.
        frozen: duration.min(TimeSpan::HOUR),
    })
}

fn accepted_gap(record: &Record<'_, '_>, period: Period) -> Option<AcceptedGap> {
    if record.kind != Kind::Rows || record.holds {
        return None;
    }
    let pauses =
        record.within(period).pairs().map(|pair| (pair[0].time.abs_diff(pair[1].time), pair[0].time));
    let (duration, from) = pauses.max()?;
    let interval = record.interval?;
    // A missed reading doubles the interval. The factor is 1.9 rather than 2, to allow for an inexact clock.
    if duration / 19 >= interval / 10 && duration > interval && duration <= record.max_gap {
        return Some(AcceptedGap { duration, from, interval });
    }
    None
}

/// Returns a remark about the longest accepted gap.
fn missed(records: &[RecordNotes]) -> Option<Remark> {
    let gaps = records.iter().filter_map(|record| Some((record.accepted_gap?, &record.subject)));
    let (AcceptedGap { duration, from, interval }, subject) = gaps.max()?;
    Some(Remark::AcceptedGap { instrument: subject.clone(), from, duration, interval })
}

/// Returns a hash of a record's times and values, unless the values rarely change.
fn fingerprint(record: &Record<'_, '_>) -> Option<u64> {
    record.points().pairs().filter(|pair| pair[0].value != pair[1].value).nth(MIN_EQUAL)?;
    // Adding zero turns -0.0 into 0.0.
    let hash = |(position, point): (u64, Point)| {
        hash_of([position, point.time.as_nanos().cast_unsigned(), (point.value + 0.0).to_bits()])
    };
    Some((0..).zip(record.points().iter()).map(hash).fold(0, u64::wrapping_add))
}

/// Returns a remark for each record whose readings equal those of an earlier record.
fn copies(records: &[RecordNotes]) -> impl Iterator<Item = Remark> {
    records.iter().enumerate().filter_map(|(position, record)| {
        let fingerprint = record.fingerprint?;
        let first = records[..position].iter().find(|other| other.fingerprint == Some(fingerprint))?;
        Some(Remark::SameReadings { instrument: record.subject.clone(), original: first.subject.clone() })
    })
}

/// Returns a remark if a temperature and a temperature difference may have been confused. One case is limits
/// in °C or °F with readings in kelvin that are too low to be real temperatures. The other is the reverse,
/// with the limits in kelvin.
fn differences(asked: &Requirement, finding: &RequirementFinding) -> Option<Remark> {
    const DEEP_COLD: f64 = 273.15 / 2.0;
    let written = asked.unit.as_deref()?;
    let kelvin = Converter::between(&finding.unit, "K").ok()?;
    let reading = kelvin.value(finding.subjects.iter().find_map(|subject| subject.latest)?);
    let limit = kelvin.value(finding.max.or(finding.min)?);
    let has_other_zero = Converter::between(written, &finding.unit).ok()?.value(0.0) != 0.0;
    if has_other_zero && reading.min(limit) < DEEP_COLD && (reading - limit).abs() > DEEP_COLD {
        return Some(Remark::MayBeDifference {
            quantity: asked.quantity.clone(),
            unit: finding.unit.clone(),
        });
    }
    None
}

/// Returns a remark for each subject whose record starts late or ends early.
fn short_records<'a>(plan: &'a Plan, asked: &'a RequirementFinding) -> impl Iterator<Item = Remark> {
    let record_end =
        |own: Timestamp, of_period: Timestamp| RecordEnd { at: own, missing: own.abs_diff(of_period) };
    // The record of an instrument has several parts if it was calibrated anew, or if readings were imported. A part without
    // a start or an end of its own has that of the period.
    let mut ends: BTreeMap<Subject<'_>, (Timestamp, Timestamp)> = BTreeMap::new();
    for part in &asked.subjects {
        let (first, last) =
            ends.entry(sensor_of(plan, &part.subject)).or_insert((Timestamp::MAX, Timestamp::MIN));
        *first = part.from.unwrap_or(Timestamp::MIN).min(*first);
        *last = part.until.unwrap_or(Timestamp::MAX).max(*last);
    }
    asked.subjects.iter().filter_map(move |subject| {
        let (first, last) = ends[&sensor_of(plan, &subject.subject)];
        let from = subject.from.filter(|own| *own == first);
        let until = subject.until.filter(|own| *own == last);
        from.or(until)?;
        Some(Remark::ShortRecord {
            subject: subject.subject.clone(),
            start: from.map(|own| record_end(own, asked.from)),
            end: until.map(|own| record_end(own, asked.until)),
        })
    })
}

/// Returns the id and the channel of a subject, which are the same before and after an edit.
fn sensor_of<'s>(plan: &'s Plan, subject: &'s str) -> Subject<'s> {
    let subject = plan.subject(subject);
    Subject { instrument: plan.earlier.instrument(subject.instrument), ..subject }
}

/// Returns a remark about the longest time between the subjects' records that none of them covers.
fn uncovered(asked: &RequirementFinding) -> Option<Remark> {
    let own =
        asked.subjects.iter().map(|one| (one.from.unwrap_or(asked.from), one.until.unwrap_or(asked.until)));
    let mut periods: Vec<(Timestamp, Timestamp)> = own.collect();
    periods.sort_unstable();
    let mut covered = periods.first()?.1;
    let mut gaps = Vec::new();
    for (from, until) in periods {
        if from > covered + TimeSpan::NANOSECOND {
            gaps.push((covered, from));
        }
        covered = covered.max(until);
    }
    let (from, until) = gaps.into_iter().max_by_key(|(from, until)| from.abs_diff(*until))?;
    Some(Remark::Uncovered { from, until })
}
