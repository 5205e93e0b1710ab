//! The instruments, their readings and their calibrations.

use std::collections::BTreeMap;

use inquisitor_manifest::spec::Calibration;
use inquisitor_model::finding::Decision;
use inquisitor_model::format;
use inquisitor_model::reading::Observed;
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::Timestamp;

use super::Report;
use crate::document::{Block, Cell};
use crate::sensors::SensorTable;
use crate::times::{self, Times};
use crate::wording::difference_unit;

impl Report<'_, '_> {
    /// Returns the worst status among each instrument's calibrations, or `None` for an instrument without one.
    pub(super) fn calibration_statuses(&self) -> BTreeMap<String, Option<Cell>> {
        let spans = spans(self.numbers.observed());
        let mut all = BTreeMap::new();
        for (id, planned) in &self.input.plan.instruments {
            let statuses =
                planned.calibrations.iter().filter_map(|one| status(one, spans.get(id.as_str()).copied()));
            let mut worst = statuses.max_by_key(|status| status.tone);
            let is_due_in_file = self.loggers(id).any(|logger| logger.due.is_some());
            let is_in_file = is_due_in_file || self.loggers(id).any(|logger| logger.calibrated.is_some());
            if worst.as_ref().map_or(is_in_file, |status| status.tone.is_none() && is_due_in_file) {
                worst = Some("stated in the file".to_owned().into());
            }
            all.insert(id.to_string(), worst);
        }
        all
    }

    /// Describes each instrument and its calibrations in a few words, for its row in the table of sensors. The manifest
    /// takes precedence over what the files state.
    pub(super) fn instrument_notes(&self) -> BTreeMap<String, Vec<String>> {
        let statuses = self.calibration_statuses();
        let none = [Calibration::default()];
        let mut all = BTreeMap::new();
        for (id, planned) in &self.input.plan.instruments {
            let mut notes = vec![self.of_files(id, |logger| &logger.model)];
            if let Some(Some(status)) = statuses.get(id.as_str())
                && status.tone > Some(Decision::Conforms)
            {
                notes.push(format!("calibration {}", status.text));
            }
            let calibrations =
                if planned.calibrations.is_empty() { &none[..] } else { &planned.calibrations[..] };
            for one in calibrations {
                let quantity = if calibrations.len() > 1 { one.quantity.clone() } else { None };
                let parts = [
                    ("for ", quantity.unwrap_or_default()),
                    (
                        "serial ",
                        one.serial.clone().unwrap_or_else(|| self.of_files(id, |logger| &logger.serial)),
                    ),
                    ("cert. ", one.certificate.clone().unwrap_or_default()),
                    ("cal. ", one.date.map_or_else(|| self.of_files(id, |logger| &logger.calibrated), day)),
                    ("due ", one.due.map_or_else(|| self.of_files(id, |logger| &logger.due), day)),
                    ("", uncertainty(one, unit(self.numbers.observed(), id, one)).unwrap_or_default()),
                ];
                let known = parts.iter().filter(|(_, text)| !text.is_empty());
                notes.push(Vec::from_iter(known.map(|(name, text)| format!("{name}{text}"))).join(", "));
            }
            notes.retain(|note| !note.is_empty());
            all.insert(id.to_string(), notes);
        }
        all
    }

    /// Adds the instruments, except those that the table of `sensors` describes in full.
    pub(super) fn instruments(&mut self, sensors: Option<&SensorTable>) {
        let finding = self.finding;
        let observed = self.numbers.observed();
        let mut statuses = self.calibration_statuses();
        let mut rows = Vec::new();
        let mut details = Vec::new();
        let with_rows = sensors.map(|table| self.with_rows(table)).unwrap_or_default();
        let mut judged_alone: BTreeMap<&str, Option<Decision>> = BTreeMap::new();
        for record in finding.requirements.iter().flat_map(|asked| &asked.records) {
            let worst = judged_alone.entry(self.input.plan.instrument_of(&record.subject)).or_default();
            *worst = record.alone.max(*worst);
        }
        for (id, planned) in &self.input.plan.instruments {
            let alone = judged_alone.get(id.as_str()).copied().flatten();
            if alone.is_none() && with_rows.contains(id.as_str()) {
                continue;
            }
            let summary = finding.instruments.iter().find(|summary| summary.instrument == *id);
            rows.push(vec![
                id.to_string().into(),
                self.input.plan.names.get(id.as_str()).cloned().unwrap_or_default().into(),
                statuses.remove(id.as_str()).flatten().unwrap_or_else(|| "none stated".to_owned().into()),
                alone.map_or_else(|| String::new().into(), Cell::from),
                summary.map_or(0, |summary| summary.readings).to_string().into(),
                summary.map_or(0, |summary| summary.excluded).to_string().into(),
            ]);
            details.extend(planned.calibrations.iter().map(|one| detail(id, one, unit(observed, id, one))));
        }
        let header = [
            ("Instrument", false),
            ("Now called", false),
            ("Calibration", false),
            ("Judged alone", false),
            ("Readings", true),
            ("Excluded", true),
        ];
        self.section::<Cell>("Instruments", &header, rows);
        details.retain(|row| row[2..].iter().any(|cell| !cell.is_empty()));
        if !details.is_empty() {
            self.blocks.push(Block::Heading(3, "What is stated about them".to_owned()));
        }
        let header = [
            ("Instrument", false),
            ("Quantity", false),
            ("Serial number", false),
            ("Certificate", false),
            ("Calibrated", false),
            ("Due", false),
            ("Uncertainty", false),
        ];
        self.table(&header, details);
    }
}

/// Returns a cell that states whether a calibration was valid from the first reading to the last. Returns
/// `None` if the calibration has no certificate, dates, points or offset, for example if it gives only a
/// resolution.
fn status(calibration: &Calibration, span: Option<(Timestamp, Timestamp)>) -> Option<Cell> {
    let Calibration { certificate, date, due, points, .. } = calibration;
    if certificate.is_none() && date.or(*due).is_none() && points.is_empty() {
        return calibration.offset.map(|_| "only an offset".to_owned().into());
    }
    let (text, tone) = match (span, due) {
        (Some((_, last)), Some(due)) if *due < last => ("OVERDUE", Some(Decision::DoesNotConform)),
        (Some((first, _)), _) if date.is_some_and(|date| first < date) => {
            ("dated after the first reading", Some(Decision::Undecided))
        }
        (Some(_), Some(_)) => ("valid", Some(Decision::Conforms)),
        (None, Some(_)) => ("stated", None),
        (_, None) => ("stated, without a due date", None),
    };
    Some(Cell { text: text.to_owned(), tone })
}

/// Returns the unit of a calibration's values. If the calibration states no unit, uses the unit of the
/// instrument's readings.
pub(super) fn unit<'a>(observed: &'a [Observed], id: &str, calibration: &'a Calibration) -> &'a str {
    let is_meant =
        |quantity: &String| calibration.quantity.as_ref().is_none_or(|calibrated| calibrated == quantity);
    let shown = || {
        observed.iter().filter(|one| one.instrument == id).find_map(|one| {
            let series = one.observation.series.iter().map(|series| (&series.quantity, &series.unit));
            let single = one.observation.readings.iter().map(|reading| (&reading.quantity, &reading.unit));
            series.chain(single).find(|(quantity, _)| is_meant(quantity)).map(|(_, unit)| unit.as_str())
        })
    };
    calibration.unit.as_deref().or_else(shown).unwrap_or("1")
}

/// Formats a date of a certificate. Such a date has no time zone, so it is not converted.
pub(super) fn day(date: Timestamp) -> String {
    times::day(&Times::utc().zoned(date))
}

fn uncertainty(calibration: &Calibration, unit: &str) -> Option<String> {
    let figure = |value: f64| format::with_unit(&format::significant(value, 3), difference_unit(unit));
    let worst =
        calibration.points.iter().max_by(|a, b| a.expanded_uncertainty.total_cmp(&b.expanded_uncertainty));
    let parts = [
        worst.map(|one| {
            format!("{} (k = {})", figure(one.expanded_uncertainty), format::plain(one.coverage_factor))
        }),
        calibration.drift_per_year.map(|drift| format!("drift {} a year", figure(drift))),
        calibration.resolution.map(|resolution| format!("resolution {}", figure(resolution))),
    ];
    parts.into_iter().flatten().reduce(|a, b| format!("{a}, {b}"))
}

fn detail(id: &str, calibration: &Calibration, unit: &str) -> Vec<String> {
    let cells = [
        Some(id.to_owned()),
        calibration.quantity.clone(),
        calibration.serial.clone(),
        calibration.certificate.clone(),
        calibration.date.map(day),
        calibration.due.map(day),
        uncertainty(calibration, unit),
    ];
    cells.map(Option::unwrap_or_default).to_vec()
}

/// Returns the times of the first and the last reading of each instrument.
fn spans(observed: &[Observed]) -> BTreeMap<&str, (Timestamp, Timestamp)> {
    let mut spans = BTreeMap::new();
    for one in observed.iter().filter(|one| !one.observation.is_empty()) {
        let readings = one.observation.readings.iter().map(|reading| reading.time.unwrap_or(one.time));
        let series = one.observation.series.iter();
        let series = series.flat_map(|series| {
            series.times.iter().copied().chain(series.times.is_empty().then_some(one.time))
        });
        let span = spans.entry(one.instrument.as_str()).or_insert((Timestamp::MAX, Timestamp::MIN));
        *span = readings.chain(series).fold(*span, |(first, last), time| (first.min(time), last.max(time)));
    }
    spans
}
