//! The section that an inspector reads first: who ran the check, what was checked, and which loggers were
//! used.

use inquisitor_manifest::plan::PlannedInstrument;
use inquisitor_manifest::spec::Calibration;
use inquisitor_model::files::Logger;
use inquisitor_model::subject::Instruments as _;
use inquisitor_model::{format, units};

use super::instruments::{day, unit};
use super::{Report, fact};
use crate::document::Block;
use crate::sensors::SensorTable;
use crate::wording::Scale;

const HEADER: [(&str, bool); 6] = [
    ("Logger", false),
    ("Model", false),
    ("Serial number", false),
    ("Accuracy", false),
    ("Calibrated", false),
    ("Calibration due", false),
];

impl Report<'_, '_> {
    pub(super) fn subject(&mut self) {
        let plan = self.input.plan;
        let mut facts = self.stated_facts();
        let mut rows: Vec<Vec<String>> =
            plan.instruments.iter().map(|(id, planned)| self.logger_row(id, planned)).collect();
        if rows.iter().flat_map(|row| &row[1..]).all(String::is_empty) {
            rows.clear();
        }
        if rows.len() == 1 {
            let known = HEADER.iter().zip(rows.remove(0)).skip(1).filter(|(_, text)| !text.is_empty());
            facts.extend(known.map(|((name, _), text)| fact(name, text)));
        }
        self.blocks.extend((!facts.is_empty()).then_some(Block::Facts(facts)));
        let mut header = HEADER;
        if plan.is_procedure() {
            header[0].0 = "Instrument";
        }
        self.table(&header, rows);
    }

    /// Returns the texts that the report's parameters state, and the author.
    pub(super) fn stated_facts(&self) -> Vec<(String, String)> {
        let mut facts: Vec<_> = self.options.facts.iter().map(|(name, text)| fact(name, text)).collect();
        facts.extend(self.input.plan.author.iter().map(|author| fact("Checked by", author)));
        facts
    }

    /// Adds what is known about the loggers that have no row among the `sensors`.
    pub(super) fn other_loggers(&mut self, sensors: &SensorTable) {
        let with_rows = self.with_rows(sensors);
        let others = self.input.plan.instruments.iter().filter(|(id, _)| !with_rows.contains(id.as_str()));
        let mut rows = Vec::from_iter(others.map(|(id, planned)| self.logger_row(id, planned)));
        rows.retain(|row| row[1..].iter().any(|cell| !cell.is_empty()));
        self.table(&HEADER, rows);
    }

    /// Returns the logger details from each file that the instrument `id` read.
    pub(super) fn loggers(&self, id: &str) -> impl Iterator<Item = &Logger> {
        let steps = self.input.steps.iter().filter(move |step| step.instrument.as_deref() == Some(id));
        steps.flat_map(|step| &step.files).map(|file| &file.logger)
    }

    /// Returns what the files of an instrument state in one field. Empty if they state nothing.
    pub(super) fn of_files(&self, id: &str, field: fn(&Logger) -> &Option<String>) -> String {
        let mut texts: Vec<&str> = self.loggers(id).filter_map(|logger| field(logger).as_deref()).collect();
        texts.dedup();
        texts.join(", ")
    }

    /// Returns the table row of a logger. The manifest's calibration takes precedence over what the files
    /// state.
    fn logger_row(&self, id: &str, planned: &PlannedInstrument) -> Vec<String> {
        let of_files = |field: fn(&Logger) -> &Option<String>| self.of_files(id, field);
        let calibrations = || planned.calibrations.iter();
        vec![
            id.to_owned(),
            of_files(|logger| &logger.model),
            calibrations()
                .find_map(|one| one.serial.clone())
                .unwrap_or_else(|| of_files(|logger| &logger.serial)),
            self.accuracy(id, planned).unwrap_or_default(),
            calibrations()
                .find_map(|one| one.date)
                .map_or_else(|| of_files(|logger| &logger.calibrated), day),
            calibrations().find_map(|one| one.due).map_or_else(|| of_files(|logger| &logger.due), day),
        ]
    }

    /// Returns the instrument's accuracy in the unit of the limits, if it is given as a plain number.
    fn accuracy(&self, id: &str, planned: &PlannedInstrument) -> Option<String> {
        let mut requirements = self.finding.requirements.iter().filter(|asked| asked.expression.is_none());
        let scale = Scale::of_limits(requirements.find(|asked| {
            asked.records.iter().any(|record| self.input.plan.is_part_of(&record.subject, id))
        })?);
        self.accuracy_in(&scale, id, planned)
    }

    pub(super) fn accuracy_in(&self, scale: &Scale, id: &str, planned: &PlannedInstrument) -> Option<String> {
        /// The number of significant digits to show. More digits would only expose rounding errors from the
        /// unit conversion.
        const DIGITS: u8 = 6;
        let none = Calibration::default();
        let from = unit(self.numbers.observed(), id, &none);
        let accuracy = units::convert_uncertainty(
            0.0,
            planned.parameters.get("accuracy")?.as_f64()?,
            from,
            scale.unit(),
        )
        .ok()?;
        Some(format!("± {}", format::with_unit(&format::significant(accuracy, DIGITS), scale.unit())))
    }
}
