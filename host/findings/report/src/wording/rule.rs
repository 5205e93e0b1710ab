//! Describes the decision rule of one requirement in sentences, with the actual numbers. These sentences and
//! the readings are enough to recompute the decision.

use std::collections::BTreeMap;

use inquisitor_manifest::spec::WaveformFigure;
use inquisitor_model::finding::{
    ACTIVATION_ENERGY, Combination, PairedBy, Permitted, RequirementFinding, SubjectFinding, rise_time,
};
use inquisitor_model::format::{elapsed_in_full, gap_limit, plain, significant, with_unit};
use inquisitor_statistics::coverage;
use inquisitor_values::TimeSpan;

use super::answer::{limits, names};
use crate::scale::{Scale, difference_unit};

const WHICH_READINGS: &str = "Readings of the period count, corrected by their calibration. A reading that an axiom excluded is missing.";
const UNCERTAINTY: &str = "Its standard uncertainty u combines the stated accuracy / √3, the certificate, drift, \
    resolution and the reading's own uncertainty.";
const DURATIONS: &str = "Durations are measured at the limit moved inwards by w to conform, and at the limit moved \
    outwards by w to fail.";
const STRAIGHT: &str = "The course between two readings is straight.";
const HELD: &str = "A sensor that reports only changes keeps each value until its next reading.";
const OTHER_DOUBTS: &str = "These facts also leave a record undecided: rows that could not be read, a failed step, \
    and an excluded reading beyond a limit, unless a consensus outvoted it, or a rate axiom or a bounds axiom wider \
    than the limits excluded it.";

/// Returns the decision rule as a list with one item for each step.
pub fn steps(finding: &RequirementFinding) -> Vec<String> {
    let scale = Scale::of(finding);
    if let Some(paired_by) = finding.paired_by {
        return paired(finding, paired_by, &scale);
    }
    let mut steps = vec![format!("The limits are {}. {WHICH_READINGS}", limits(finding))];
    steps.extend(finding.expression.iter().map(|expression| {
        format!(
            "{} = {expression} is calculated at each time at which an input has a reading. Its uncertainty is propagated from the \
             inputs, which are taken as independent unless their calibrations share a reference. Two different rows of an input for one \
             moment leave the record undecided.",
            finding.quantity
        )
    }));
    steps.push(guard_band(finding, &scale));
    steps.extend(decisions(!finding.allowances.is_empty()));
    steps.extend(finding.allowances.iter().map(|one| allowance(one, &scale)));
    if has_durations(finding) {
        steps.push(DURATIONS.to_owned());
    }
    steps.extend(finding.max_mkt.map(|max| kinetic_limit(&scale.limit(max))));
    steps.extend(gaps(finding));
    steps.extend(finding.combination.map(consensus));
    steps.extend(uncertainties(finding, &scale));
    steps.push(OTHER_DOUBTS.to_owned());
    steps
}

/// Returns the rule of several requirements without the numbers of each, which [`terms`] has.
pub(crate) fn shared_steps(all: &[RequirementFinding]) -> Vec<String> {
    let mut steps = vec![
        "The table states the limits and terms above the sensors that share them, and in the row of a sensor that differs."
            .to_owned(),
        WHICH_READINGS.to_owned(),
    ];
    if all.iter().any(|asked| asked.risk.is_some()) {
        steps.push(format!(
            "Each reading has a guard band w (JCGM 106). {UNCERTAINTY} The table has u and w at the extreme readings."
        ));
    }
    steps.extend(decisions(all.iter().any(|asked| !asked.allowances.is_empty())));
    if all.iter().any(has_durations) {
        steps.push(DURATIONS.to_owned());
    }
    if all.iter().any(|asked| asked.max_mkt.is_some()) {
        steps.push(kinetic_limit("its limit"));
    }
    let records = || all.iter().flat_map(|asked| &asked.records);
    if records().any(|record| record.max_gap.is_some()) {
        steps.push(unseen_time(" than the longest gap", STRAIGHT));
    }
    if records().any(|record| record.holds) {
        steps.push(HELD.to_owned());
    }
    if all.iter().any(|asked| asked.max_loss.is_some()) {
        steps.push(lost_time(", unless the table tolerates a loss of that length"));
    }
    steps.push(OTHER_DOUBTS.to_owned());
    steps
}

/// A number or a choice on which the decision at one subject depends.
#[derive(Debug, PartialEq)]
pub(crate) struct Term {
    pub(crate) text: String,
    /// Whether a reader assumes this if nothing else is stated.
    pub(crate) is_implied: bool,
}

impl Term {
    pub(crate) fn stated(text: impl Into<String>) -> Self {
        Self { text: text.into(), is_implied: false }
    }

    pub(crate) fn implied(text: &str) -> Self {
        Self { text: text.to_owned(), is_implied: true }
    }
}

/// Returns what [`shared_steps`] needs for one subject, besides the limits and the period.
pub(crate) fn terms(finding: &RequirementFinding, subject: &SubjectFinding) -> [Term; 5] {
    let scale = Scale::of_limits(finding);
    let band = match finding.risk {
        Some(risk) => {
            let at = finding.max.or(finding.min).unwrap_or_default();
            let width = subject.guard_band.map(|band| format!(" = {}", exactly(&scale, at, band)));
            Term::stated(format!("w = {} × u{}", factor(risk), width.unwrap_or_default()))
        }
        None => Term::stated("simple acceptance, w = 0"),
    };
    let is_direct = finding.expression.is_none() && finding.combination.is_none();
    let record = finding.records.iter().find(|record| is_direct && record.subject == subject.subject);
    let gap = match record.map(|record| record.max_gap) {
        Some(Some(max_gap)) => Term::stated(format!("longest gap {}", gap_limit(max_gap))),
        Some(None) => Term::stated("rows without times, judged one by one"),
        None => Term::stated(format!("see the decision rule of {}", finding.id)),
    };
    let course = match record {
        Some(record) if record.holds => Term::stated("reports only changes"),
        _ => Term::implied("straight between readings"),
    };
    let loss = match finding.max_loss {
        None | Some(TimeSpan::ZERO) => Term::implied("no loss tolerated"),
        Some(max_loss) => Term::stated(format!("a loss of {} tolerated", elapsed_in_full(max_loss))),
    };
    let allowances =
        Vec::from_iter(finding.allowances.iter().map(|one| format!("allowance {}", covered(one, &scale))));
    let allowances = if allowances.is_empty() {
        Term::implied("no allowance")
    } else {
        Term::stated(allowances.join("; "))
    };
    [band, gap, course, loss, allowances]
}

fn decisions(has_allowances: bool) -> [String; 2] {
    let unless = if has_allowances { ", and no allowance covers it" } else { "" };
    let or = if has_allowances { " or is covered by an allowance" } else { "" };
    [
        format!("The record does not conform if a reading lies beyond a limit by more than w{unless}."),
        format!(
            "The record conforms if every reading is inside the limits by at least w{or}, and all of the period was seen. Otherwise it is undecided."
        ),
    ]
}

fn has_durations(finding: &RequirementFinding) -> bool {
    finding.allowances.iter().any(|one| one.per_excursion.or(one.in_total).or(one.either).is_some())
}

fn kinetic_limit(limit: &str) -> String {
    format!(
        "The mean kinetic temperature (MKT) of the whole period, for {} kJ/mol, must be below {limit} by at least w. The record does not \
         conform if the MKT is above that by more than w, and all of the period was seen.",
        plain(ACTIVATION_ENERGY)
    )
}

fn unseen_time(than: &str, course: &str) -> String {
    format!(
        "Time is unseen where two readings are further apart{than}, or where an end of the period is further \
         from a reading. Unseen time ends an excursion. {course} If a moment has several readings, all are judged. The course then \
         passes through the mildest, and to conform, the worst counts for the whole time since the moment before."
    )
}

fn lost_time(unless: &str) -> String {
    format!(
        "All time between two readings is also unseen if data were lost in it{unless}. An unreadable row or message \
         prevents conformity in the same way, but does not end an excursion. A cell that could be a number beyond a limit \
         always prevents it."
    )
}

/// Formats the ratio of the guard band to the standard uncertainty.
fn factor(risk: f64) -> String {
    significant(coverage::quantile(1.0 - risk, f64::INFINITY), 5)
}

/// Returns the rule for readings that are not judged over time.
fn paired(finding: &RequirementFinding, paired_by: PairedBy, scale: &Scale) -> Vec<String> {
    let (place, pairing) = match paired_by {
        PairedBy::Point => {
            ("point", "Each point is judged with its own readings, and its variables count as exact.")
        }
        PairedBy::Step if finding.expression.is_none() => {
            ("step", "Each step is judged with its own readings, and the time between steps does not count.")
        }
        PairedBy::Step => ("step", "Each step's reading is judged with those of the latest earlier steps."),
        PairedBy::Call => ("waveform", "The samples of two waveforms pair by their position."),
        PairedBy::Row => ("row", "Each row is judged with its own values."),
    };
    let mut steps = vec![format!(
        "The limits are {}. {pairing} Readings are corrected by their calibration. A reading that an axiom excluded is missing.",
        limits(finding)
    )];
    if let Some(expression) = &finding.expression {
        steps.push(format!(
            "{} = {expression} is calculated for each {place}. Its uncertainty is propagated from the inputs, which are taken as \
             independent unless their calibrations share a reference.",
            finding.quantity
        ));
        steps.extend(waveform_figures(expression));
    }
    steps.push(guard_band(finding, scale));
    steps.push(format!(
        "A {place} does not conform if a value lies beyond a limit by more than w. It conforms if every value is inside the limits by \
         at least w. Otherwise, or if a value is missing, it is undecided. The worst {place} decides."
    ));
    steps.extend(finding.combination.map(consensus));
    steps.push(
        "These facts also leave the requirement undecided: an earlier step that failed to set a device, rows that could not be read, \
         and an excluded reading that may be true."
            .to_owned(),
    );
    steps
}

/// Describes how each figure of a waveform that a formula uses is calculated.
fn waveform_figures(expression: &str) -> Vec<String> {
    let mut steps = Vec::new();
    if WaveformFigure::PeakToPeak.is_called_in(expression) {
        steps.push(
            "The peak-to-peak value is the greatest sample minus the least one. Its u is the sum of their u."
                .to_owned(),
        );
    }
    if WaveformFigure::Rms.is_called_in(expression) {
        steps.push("The RMS includes the mean of the samples. Its u is the RMS of their u.".to_owned());
    }
    if WaveformFigure::RiseTime.is_called_in(expression) {
        steps.extend(rise_time_method());
    }
    steps
}

fn rise_time_method() -> [String; 2] {
    let percent = |share: f64| significant(100.0 * share, 2);
    let value = format!(
        "The rise time is that of the first whole rising edge, from 10 % to 90 % of the way from base to top. The range of the \
         samples is divided into {} bins. Base and top are the mean of the fullest bin of each half, if that bin holds more than \
         2 samples and at least 1 in {} of its half. Otherwise they are the extremes. The edge reaches to within {} % of base \
         and top. If it crosses a level several times, the middle of the first and the last crossing counts.",
        rise_time::BINS,
        rise_time::FLAT,
        percent(rise_time::SETTLED)
    );
    let uncertainty = format!(
        "The u of each crossing combines the sample interval / √12 with the samples' u and noise, divided by the slope. The \
         noise is 1.048 × the median difference of neighbouring samples. The slope is the flatter one over {} % of the amplitude \
         above or below the level.",
        percent(rise_time::NUDGE)
    );
    [value, uncertainty]
}

fn guard_band(finding: &RequirementFinding, scale: &Scale) -> String {
    let Some(risk) = finding.risk else {
        return "Simple acceptance: the readings are taken as shown, so the guard band w is 0.".to_owned();
    };
    let factor = factor(risk);
    let at = finding.max.or(finding.min).unwrap_or_default();
    let mut bands: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for subject in &finding.subjects {
        let Some(band) = subject.guard_band else { continue };
        bands.entry(exactly(scale, at, band)).or_default().push(&subject.subject);
    }
    let bands = by_value(&bands).map(|bands| format!(" At the extreme readings, w is {bands}."));
    format!(
        "The guard band of a reading is w = {factor} × u, for a risk of {} % (JCGM 106). {UNCERTAINTY}{}",
        significant(100.0 * risk, 6),
        bands.unwrap_or_default()
    )
}

/// Describes in one sentence which excursions an allowance permits.
pub fn allowance(one: &Permitted, scale: &Scale) -> String {
    format!("An allowance covers readings {}.", covered(one, scale))
}

fn covered(one: &Permitted, scale: &Scale) -> String {
    let side = |level: Option<f64>, bound: Option<f64>, direction: &str, reach: &str| {
        let bound = bound.map(|bound| format!(" and {reach} {}", scale.limit(bound)));
        Some(format!("{direction} {}{}", scale.limit(level?), bound.unwrap_or_default()))
    };
    let sides =
        [side(one.above, one.up_to, "above", "up to"), side(one.below, one.down_to, "below", "down to")];
    let duration =
        |limit: Option<TimeSpan>, what: &str| Some(format!("for {} {what}", elapsed_in_full(limit?)));
    let conditions = [
        duration(one.per_excursion, "per excursion"),
        duration(one.in_total, "in total"),
        duration(one.either, "(per excursion and in total must give the same answer)"),
        one.mean_kinetic_temperature.map(|(max, window)| {
            format!(
                "while the mean kinetic temperature ({} kJ/mol) over every {} is at most {}",
                plain(ACTIVATION_ENERGY),
                elapsed_in_full(window),
                scale.limit(max)
            )
        }),
    ];
    let conditions = conditions.into_iter().flatten().reduce(|a, b| format!("{a} and {b}"));
    let sides: Vec<String> = sides.into_iter().flatten().collect();
    format!("{}, {}", sides.join(", or "), conditions.as_deref().unwrap_or("for any time"))
}

fn gaps(finding: &RequirementFinding) -> Vec<String> {
    let mut gaps: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for record in &finding.records {
        let Some(max_gap) = record.max_gap else { continue };
        let ids = gaps.entry(gap_limit(max_gap)).or_default();
        if !ids.contains(&record.subject.as_str()) {
            ids.push(&record.subject);
        }
    }
    let course = if finding.records.iter().any(|record| record.holds) { HELD } else { STRAIGHT };
    let timed = by_value(&gaps).map(|gaps| format!("The longest gap is {gaps}. {}", unseen_time("", course)));
    let has_untimed = finding.records.iter().any(|record| record.max_gap.is_none());
    timed
        .into_iter()
        .chain(finding.max_loss.map(|max_loss| {
            let unless = match max_loss {
                TimeSpan::ZERO => String::new(),
                _ => format!(", unless the loss is no longer than {}", elapsed_in_full(max_loss)),
            };
            lost_time(&unless)
        }))
        .chain(has_untimed.then(|| "Rows without times are judged one by one.".to_owned()))
        .collect()
}

fn consensus(Combination { is_median, max_faulty }: Combination) -> String {
    let value = match (is_median, max_faulty) {
        (true, _) => "their median".to_owned(),
        (false, 0) => "their mean, weighted by 1/u²".to_owned(),
        (false, _) => format!(
            "their mean, weighted by 1/u², without the {max_faulty} greatest and the {max_faulty} least values (one fewer each for every \
             missing instrument)"
        ),
    };
    let but = if max_faulty == 0 { String::new() } else { format!(" but {max_faulty}") };
    let more = if max_faulty == 0 {
        "an instrument is".to_owned()
    } else {
        format!("more than {max_faulty} instruments are")
    };
    format!(
        "The consensus conforms if all instruments{but} conform alone, and it fails if all{but} fail alone. Otherwise the rule is applied \
         at each time at which an instrument has a reading, to {value}. A moment has no value, and the consensus cannot conform, if {more} missing, or on the other side \
         of a limit than that value, by more than 2 u."
    )
}

/// Describes the uncertainties by which the instruments of a consensus are weighted.
fn uncertainties(finding: &RequirementFinding, scale: &Scale) -> Option<String> {
    let at = finding.max.or(finding.min).unwrap_or_default();
    let mut values: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for record in finding.records.iter().filter(|record| record.alone.is_some()) {
        let value = record.standard_uncertainty.map(|uncertainty| exactly(scale, at, uncertainty));
        values
            .entry(value.unwrap_or_else(|| "that of each reading".to_owned()))
            .or_default()
            .push(&record.subject);
    }
    by_value(&values)
        .filter(|_| finding.risk.is_some() || values.len() > 1)
        .map(|values| format!("The instruments' u is {values}."))
}

/// Formats a guard band or an uncertainty with enough digits for a reader to recompute the decision.
pub(crate) fn exactly(scale: &Scale, at: f64, difference: f64) -> String {
    with_unit(&significant(scale.convert_difference(at, difference), 4), difference_unit(scale.unit()))
}

/// Formats the value if there is only one. Otherwise lists each value with the names that it applies to.
fn by_value(values: &BTreeMap<String, Vec<&str>>) -> Option<String> {
    let each = |(value, ids): (&String, &Vec<&str>)| match values.len() {
        1 => value.clone(),
        _ => format!("{value} for {}", names(ids.iter().copied(), usize::MAX)),
    };
    values.iter().map(each).reduce(|a, b| format!("{a}; {b}"))
}
