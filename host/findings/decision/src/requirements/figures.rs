//! Computes the numbers in a subject's finding.

use inquisitor_manifest::spec::Requirement;
use inquisitor_model::finding::{BudgetLine, Extreme, Mean, RecordFinding, SubjectFinding};
use inquisitor_statistics::coverage;
use inquisitor_values::TimeSpan;

use super::decision::{decide, used};
use super::evidence::Evidence;
use super::limits::{Limits, kinetic_temperature};
use super::record::Kind;
use super::sample::{MEASURED, Sample};
use super::subject::Judged;
use super::tally::Period;

/// The finding of a subject without its reasons. `whole` is the requirement's period.
pub(super) fn of(
    evidence: &Evidence<'_, '_>,
    judged: &Judged<'_, '_, '_>,
    limits: &Limits,
    unit: &str,
    whole: Period,
) -> SubjectFinding {
    let Judged { tally, period, .. } = judged;
    let is_known = tally.accuracy_is_known && tally.samples > 0;
    let expanded = |uncertainty: f64| is_known.then(|| coverage::factor(f64::INFINITY) * uncertainty);
    let extreme = |Sample { time, value, uncertainty }| Extreme {
        time,
        value,
        expanded_uncertainty: expanded(uncertainty),
    };
    let sides = || tally.sides.iter().zip(&limits.sides);
    let beyond =
        sides().filter_map(|(side, of)| Some(coverage::tail(-of.excess(&side.worst?), f64::INFINITY)));
    let farthest =
        limits.sides.iter().filter_map(|side| if side.is_upper { tally.greatest } else { tally.least });
    let widest = farthest.max_by(|a, b| a.uncertainty.total_cmp(&b.uncertainty));
    let mut excursions: Vec<_> = sides().flat_map(|(side, _)| side.excursions.listed()).collect();
    excursions.sort_by_key(|excursion| excursion.from);
    let windows = tally.kinetic.iter().zip(&limits.kinetic);
    let warmest = windows.filter_map(|(one, of)| Some(one.highest(of.window)?[MEASURED])).reduce(f64::max);
    let is_whole = tally.sums.samples == tally.samples;
    let mean = |([value, uncertainty, activity], (least, greatest)): ([f64; 3], (Sample, Sample))| Mean {
        value: value.clamp(least.value, greatest.value),
        expanded_uncertainty: expanded(uncertainty),
        kinetic_temperature: kinetic_temperature(activity, unit),
        since: tally.sums.since.filter(|_| !is_whole),
    };
    let max_gap = judged.records.iter().map(|record| record.max_gap).max().unwrap_or(TimeSpan::ZERO);
    SubjectFinding {
        subject: judged.name.as_str().into(),
        decision: decide(&judged.causes),
        present: if evidence.clock.is_some_and(|clock| !clock.has_ended) { tally.present } else { None },
        paused: Vec::new(),
        reasons: Vec::new(),
        reasons_details: Vec::new(),
        summary: None,
        from: Some(period.from).filter(|own| *own > whole.from + max_gap),
        until: Some(period.until).filter(|own| own.abs_diff(whole.until) > max_gap),
        probability: is_known.then(|| 1.0 - beyond.sum::<f64>().min(1.0)),
        guard_band: widest.filter(|_| is_known && limits.risk.is_some()).map(|sample| limits.band(&sample)),
        latest: tally.last.map(|last| last.value),
        latest_time: evidence.clock.filter(|clock| !clock.has_ended).and(tally.last).map(|last| last.time),
        least: tally.least.map(extreme),
        greatest: tally.greatest.map(extreme),
        mean: tally.sums.means().zip(tally.least.zip(tally.greatest)).map(mean),
        readings: Some(tally.samples),
        assessed: tally.assessed,
        unassessed: tally.unassessed,
        out_of_range: sides().map(|(side, _)| side.out).sum(),
        time_above: Some(sides().filter(|(_, of)| of.is_upper).map(|(side, _)| side.out).sum()),
        readings_out_of_range: is_whole.then(|| sides().map(|(side, _)| side.samples_out).sum()),
        gaps: tally.gaps.listed().collect(),
        gap_count: tally.gaps.count,
        excursions,
        excursion_count: sides().map(|(side, _)| side.excursions.count).sum(),
        allowances: used(limits, tally),
        mean_kinetic_temperature: warmest.and_then(|activity| kinetic_temperature(activity, unit)),
        contradicting: tally.contradicting,
        budget: widest.and_then(|sample| budget(evidence, judged, sample)).unwrap_or_default(),
        course: judged.course.clone(),
    }
}

/// Describes the records that a subject was judged on.
pub(super) fn of_records(judged: &Judged<'_, '_, '_>) -> Vec<RecordFinding> {
    let records = judged.records.iter().map(|record| RecordFinding {
        subject: record.subject.into(),
        quantity: record.table.quantities[record.of.1 as usize].to_owned(),
        max_gap: (record.kind != Kind::Untimed).then_some(record.max_gap),
        holds: record.holds,
        standard_uncertainty: record.uncertainty(),
        alone: judged.members.iter().find(|(id, _)| id == record.subject).map(|(_, alone)| *alone),
    });
    records.collect()
}

/// Describes the record of a subject that has given no reading yet.
pub(super) fn of_missing_record(subject: &str, quantity: &str, asked: &Requirement) -> RecordFinding {
    RecordFinding {
        subject: subject.into(),
        quantity: quantity.to_owned(),
        max_gap: asked.max_gap,
        holds: false,
        standard_uncertainty: None,
        alone: None,
    }
}

/// Returns the uncertainty budget of a single instrument's sample.
fn budget(
    evidence: &Evidence<'_, '_>,
    judged: &Judged<'_, '_, '_>,
    sample: Sample,
) -> Option<Vec<BudgetLine>> {
    let [record] = judged.records.as_slice() else { return None };
    let is_measured = judged.members.is_empty() && judged.course.is_empty();
    // A running inquiry may already have dropped the sample's reading, so fall back to a neighboring reading.
    let (before, after) = record.points().around(sample.time);
    let mut moment = record.points().within(sample.time..=sample.time).iter();
    let point = moment.find(|point| point.value == sample.value).or(after).or(before);
    let value = record.value(point.filter(|_| is_measured)?);
    Some(evidence.estimator.calibrations.budget(
        record.of,
        value.value,
        (value.own.max(0.0), value.shared),
        value.time,
    ))
}
