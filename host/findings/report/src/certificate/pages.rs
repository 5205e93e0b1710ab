//! The pages of a certificate, with the items that ISO/IEC 17025:2017 lists in 7.8.2 and 7.8.4.

use inquisitor_manifest::spec::CalibrationPoint;
use inquisitor_model::format::{self, counted, whole_second};
use inquisitor_model::units::convert;
use inquisitor_statistics::coverage::Uncertainty;
use inquisitor_values::InquiryId;

use super::content::Certificate;
use super::data;
use super::options::SERIAL;
use super::point::Compared;
use crate::SOFTWARE;
use crate::document::{Block, Cell, Document, Table};
use crate::text::{column_name, sentence};
use crate::times;
use crate::wording::{self, difference_unit};

/// The maximum number of reasons that are listed if no certificate is issued.
const MAX_REASONS: usize = 20;

/// The fraction of the range of the reference's certificate by which a point may miss an end of that range
/// without a remark.
const END_MARGIN: f64 = 0.01;

impl Certificate<'_> {
    pub(super) fn document(&self) -> Document {
        let particulars = &self.options.particulars;
        let sections = [
            vec![Block::Facts(self.particulars())],
            self.results(),
            self.merged_corrections(),
            self.traceability(),
            self.budget(),
            self.remarks(),
            self.authorization(),
        ];
        let mut reference = format!("No. {}", self.number);
        if particulars.number.is_some() {
            // A laboratory might use a number twice, but the id of an inquiry is unique.
            reference += &format!(" · Inquiry {}", self.input.inquiry);
        }
        Document {
            kind: "",
            title: "Calibration certificate".to_owned(),
            reference,
            blocks: sections.concat(),
        }
    }

    fn particulars(&self) -> Vec<(String, String)> {
        let particulars = &self.options.particulars;
        let resolution = self.difference(format::plain(self.options.resolution));
        let mut facts = vec![
            fact("Certificate number", &self.number),
            fact("Laboratory", &particulars.laboratory),
            fact("Customer", &particulars.customer),
            fact("Item", &particulars.item),
            fact("Serial number", &particulars.serial),
        ];
        facts.extend(particulars.received.iter().map(|received| fact("Received", received)));
        facts.extend([
            fact("Quantity", format!("{}, with a resolution of {resolution}", self.options.quantity)),
            fact("Method", &particulars.method),
            fact("Conditions", &particulars.conditions),
            fact("Location", particulars.location.as_deref().unwrap_or("The laboratory")),
            fact("Date of calibration", self.times.span(whole_second(self.from), whole_second(self.until))),
            fact("Date of issue", times::day(&self.times.zoned(self.issued))),
        ]);
        facts
    }

    /// Adds the unit of differences to a number.
    fn difference(&self, number: impl AsRef<str>) -> String {
        format::with_unit(number.as_ref(), difference_unit(&self.options.unit))
    }

    fn results(&self) -> Vec<Block> {
        let unit = self.options.unit.as_str();
        let header = [
            "Point".to_owned(),
            "Setting".to_owned(),
            column_name("Reference", unit),
            column_name("Indication", unit),
            column_name("Error", difference_unit(unit)),
            column_name("Uncertainty U", difference_unit(unit)),
            "k".to_owned(),
        ];
        let row = |point: &Compared| {
            let expanded = point.uncertainty().expanded();
            let (error, uncertainty) = format::with_uncertainty(point.error(), expanded);
            vec![
                point.number.to_string(),
                setting(point),
                format::with_uncertainty(point.reference, expanded).0,
                format::with_uncertainty(point.indication, expanded).0,
                signed(error),
                uncertainty,
                format!("{:.2}", point.coverage_factor()),
            ]
        };
        let (found, left) = self.comparison.points.split_at(self.comparison.as_found);
        let mut blocks = Vec::new();
        for phase in found.chunk_by(|a, b| a.phase == b.phase) {
            blocks.push(heading(&format!("Results as found (phase {})", phase[0].phase)));
            blocks.push(table(&header, 2, phase.iter().map(row)));
        }
        if !found.is_empty() {
            blocks.push(Block::Paragraph("These results were measured before the last adjustment. Correct readings only by the results as left.".to_owned()));
        }
        blocks.extend([
            heading(if found.is_empty() { "Results" } else { "Results as left" }),
            table(&header, 2, left.iter().map(row)),
            Block::Paragraph(
                "The error is the indication minus the reference value. To correct a reading, subtract the error. The \
                 expanded uncertainty U of the error is its standard uncertainty times the coverage factor k, for a \
                 coverage probability of 95 % (JCGM 100:2008)."
                    .to_owned(),
            ),
            Block::Paragraph(
                "The results relate only to the item calibrated, at the time and under the conditions stated. This \
                 certificate makes no statement of conformity."
                    .to_owned(),
            ),
        ]);
        blocks
    }

    /// Lists the corrections if they differ from the negated errors.
    fn merged_corrections(&self) -> Vec<Block> {
        if self.corrections.len() == self.comparison.as_left().len() {
            return Vec::new();
        }
        let unit = self.options.unit.as_str();
        let header = [
            column_name("Indication", unit),
            column_name("Correction to add", difference_unit(unit)),
            column_name("Uncertainty U", difference_unit(unit)),
            "k".to_owned(),
        ];
        let row = |one: &CalibrationPoint| {
            let (correction, uncertainty) =
                format::with_uncertainty(one.correction, one.expanded_uncertainty);
            let at = format::with_uncertainty(one.at, one.expanded_uncertainty).0;
            vec![at, signed(correction), uncertainty, format!("{:.2}", one.coverage_factor)]
        };
        let note = "Points at the same value share one correction, which lies midway between theirs. Its uncertainty \
                    includes their spread as a rectangular distribution.";
        vec![
            heading("Corrections"),
            table(&header, 0, self.corrections.iter().map(row)),
            Block::Note(note.to_owned()),
        ]
    }

    fn traceability(&self) -> Vec<Block> {
        let calibration = self.comparison.reference;
        let mut blocks = vec![heading("Traceability")];
        for (position, standard) in self.references.iter().enumerate() {
            let mut facts =
                vec![fact(if position == 0 { "Reference" } else { "Its reference" }, &standard.name)];
            facts.extend(standard.serial.iter().map(|serial| fact("Serial number", serial)));
            let mut certificate = format!("{} of {}", standard.certificate, standard.date);
            certificate.extend(standard.laboratory.iter().map(|name| format!(", issued by {name}")));
            if position == 0 {
                certificate.extend(calibration.due.map(|due| format!(", due {}", format::date(due))));
            }
            facts.push(fact("Certificate", certificate));
            facts.extend(standard.sha256.iter().map(|digest| fact("SHA-256", digest)));
            blocks.push(Block::Facts(facts));
        }
        if !calibration.points.is_empty() || calibration.offset.is_some() {
            blocks.push(Block::Paragraph(
                "The readings of the reference were corrected by its calibration.".to_owned(),
            ));
        }
        blocks.extend(self.options.particulars.traceability.clone().map(Block::Paragraph));
        blocks
    }

    fn budget(&self) -> Vec<Block> {
        let options = self.options;
        let header = [
            "Point",
            "Readings",
            "Reference",
            "Scatter of reference",
            "Repeatability",
            "Resolution",
            "Others",
            "Combined",
            "Degrees of freedom",
        ];
        let standards = self.comparison.points.iter().map(|point| point.uncertainty().standard);
        let smallest = standards.fold(f64::INFINITY, f64::min);
        let row = |point: &Compared| {
            let combined = point.uncertainty();
            // All rows have the same decimal places, unless their uncertainties differ by more than a factor of ten.
            let scale = smallest.max(combined.standard / 10.0) / 10.0;
            let figure = |part: Uncertainty| {
                if part == Uncertainty::NONE {
                    "–".to_owned()
                } else {
                    format::with_uncertainty(part.standard, scale).0
                }
            };
            let budget = point.budget;
            vec![
                point.number.to_string(),
                point.readings.to_string(),
                figure(budget.reference),
                figure(budget.scatter_of_reference),
                figure(budget.repeatability),
                figure(budget.resolution),
                figure(budget.others),
                figure(combined),
                degrees_of_freedom(combined.degrees_of_freedom),
            ]
        };
        let mut repeatability =
            "Type A. The standard deviation of the mean of the item's readings.".to_owned();
        if let Some(stated) = options.repeatability {
            let stated = self.difference(format::plain(stated));
            repeatability +=
                &format!(" The standard deviation of one reading is taken as at least {stated}.");
        }
        let others = options.contributions.iter();
        let others: Vec<String> = others
            .map(|(name, standard)| format!("{name}: {}.", self.difference(format::plain(*standard))))
            .collect();
        let others = if others.is_empty() {
            "None stated.".to_owned()
        } else {
            format!("Type B. {}", others.join(" "))
        };
        let legend = vec![
            fact(
                "Reference",
                "Type B. Its certificate, and its drift, resolution and accuracy as far as they are stated.",
            ),
            fact(
                "Scatter of reference",
                "Type A. The standard deviation of the mean of its readings, if there are several.",
            ),
            fact("Repeatability", repeatability),
            fact("Resolution", "Type B. The item's resolution, as a rectangular distribution."),
            fact("Others", others),
        ];
        let unit = format::unit(difference_unit(&options.unit));
        let unit = if unit.is_empty() { unit } else { format!(" in {unit}") };
        let note = format!(
            "The figures are standard uncertainties{unit}, which are independent and each have the sensitivity 1. The \
             factor k is Student's t for the effective degrees of freedom (Welch–Satterthwaite)."
        );
        vec![
            heading("Uncertainty budget"),
            table(&header.map(str::to_owned), 1, self.comparison.points.iter().map(row)),
            Block::Note(note),
            Block::Facts(legend),
        ]
    }

    fn remarks(&self) -> Vec<Block> {
        let mut remarks = Vec::from_iter(self.options.particulars.note.clone());
        remarks.extend(self.extrapolation());
        remarks.extend(self.changes.iter().cloned());
        if remarks.is_empty() { Vec::new() } else { vec![heading("Remarks"), Block::List(remarks)] }
    }

    /// Returns a sentence about the points that lie outside the range of the reference's certificate.
    fn extrapolation(&self) -> Option<String> {
        let calibration = self.comparison.reference;
        let corrected = |one: &CalibrationPoint| {
            let value = one.at + one.correction + calibration.offset.unwrap_or(0.0);
            convert(value, &self.unit_of_reference, &self.options.unit).ok()
        };
        let lowest = corrected(calibration.points.first()?)?;
        let highest = corrected(calibration.points.last()?)?;
        let is_outside = |point: &&Compared| {
            let margin = point.budget.reference.expanded().max(END_MARGIN * (highest - lowest));
            point.reference < lowest - margin || point.reference > highest + margin
        };
        let outside = self.comparison.points.iter().filter(is_outside).count();
        if outside == 0 {
            return None;
        }
        let range = format!("{} to {}", format::significant(lowest, 6), format::significant(highest, 6));
        Some(format!(
            "At {}, the reference was outside the range of its certificate, {}. Its uncertainty there includes an \
             allowance that grows with the distance.",
            counted(outside, "point"),
            format::with_unit(&range, &self.options.unit)
        ))
    }

    fn authorization(&self) -> Vec<Block> {
        let plan = self.input.plan;
        let mut record = vec![fact("Inquiry", self.input.inquiry.as_str())];
        let inputs = plan.inputs.iter().filter(|input| input.name != SERIAL && !input.text().is_empty());
        let inputs: Vec<String> = inputs.map(wording::input::assignment).collect();
        if !inputs.is_empty() {
            record.push(fact("Inputs", inputs.join("; ")));
        }
        record.extend([
            fact(
                "Instrument ids",
                format!("{} (item), {} (reference)", self.options.instrument, self.options.reference),
            ),
            fact("Manifest", format!("SHA-256 {}", plan.manifest_digest)),
            fact("Software", SOFTWARE),
            fact("Attachment", format!("{}, with all results in full precision", data::NAME)),
        ]);
        let authorized = format!(
            "Authorized by {}. This certificate may be reproduced only in full, unless the laboratory approves otherwise.",
            self.options.particulars.authorized_by
        );
        vec![
            heading("Record"),
            Block::Facts(record),
            heading("Authorization"),
            Block::Paragraph(authorized),
            Block::Signatures(&["Authorized by"]),
            Block::Note("End of the certificate".to_owned()),
        ]
    }
}

/// Returns the document that takes the place of a certificate that cannot be issued.
pub(super) fn not_issued(reasons: &[String], inquiry: &InquiryId) -> Document {
    let mut listed: Vec<String> = reasons.iter().take(MAX_REASONS).map(|reason| sentence(reason)).collect();
    if reasons.len() > MAX_REASONS {
        listed.push(format!("And {}.", counted(reasons.len() - MAX_REASONS, "more reason")));
    }
    let explanation = "This document is not a calibration certificate. The inquiry could not issue one:";
    Document {
        kind: "",
        title: "No certificate was issued".to_owned(),
        reference: format!("Inquiry {inquiry}"),
        blocks: vec![Block::Paragraph(explanation.to_owned()), Block::List(listed)],
    }
}

fn setting(point: &Compared) -> String {
    let mut values = Vec::from_iter(point.texts.iter().map(|one| (&one.name, one.text())));
    for one in &point.variables {
        values.push((&one.name, format::with_unit(&format::plain(one.value), &one.unit)));
    }
    if let [(_, only)] = values.as_slice() {
        return only.clone();
    }
    Vec::from_iter(values.iter().map(|(name, value)| format!("{name} {value}"))).join(", ")
}

/// Gives a number its plus sign, unless it was rounded to zero.
fn signed(number: String) -> String {
    let is_zero = number.trim_start_matches(['0', '.']).is_empty();
    if is_zero || number.starts_with('-') { number } else { format!("+{number}") }
}

fn degrees_of_freedom(degrees: f64) -> String {
    if degrees > 1000.0 { "> 1000".to_owned() } else { format::significant(degrees, 3) }
}

/// Returns a table whose first `text_columns` columns are aligned to the left.
fn table(header: &[String], text_columns: usize, rows: impl Iterator<Item = Vec<String>>) -> Block {
    Block::Table(Table {
        header: header
            .iter()
            .enumerate()
            .map(|(index, name)| (name.clone(), index >= text_columns))
            .collect(),
        rows: rows.map(|row| row.into_iter().map(Cell::from).collect()).collect(),
    })
}

fn heading(text: &str) -> Block {
    Block::Heading(2, text.to_owned())
}

fn fact(name: &str, value: impl Into<String>) -> (String, String) {
    (name.to_owned(), value.into())
}
