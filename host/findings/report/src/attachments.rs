//! The files that are attached to a PDF report: the finding as JSON, and the readings as CSV.

use std::collections::HashSet;
use std::io::{self, BufWriter, Write};

use flate2::Compression;
use flate2::write::ZlibEncoder;
use inquisitor_decision::numbers::Numbers;
use inquisitor_model::finding::Finding;
use inquisitor_model::format;
use inquisitor_model::units::Converter;
use inquisitor_values::Timestamp;
use jiff::fmt::StdIoWrite;
use jiff::fmt::temporal::DateTimePrinter;
use jiff::tz::Offset;

use crate::ReportError;
use crate::csv::cell;
use crate::document::Attachment;
use crate::times::Times;
use crate::wording::Scale;

/// The maximum number of readings that are attached. This is about twice the number of rows that a
/// spreadsheet can hold.
const MAX_READINGS: usize = 2_000_000;
/// Above this number of readings, a lower compression level is used, which is several times faster.
const FEW_READINGS: usize = 200_000;
/// The maximum size of the readings before compression. Together with the rest of the report, they stay below
/// the 256 MiB limit of an artifact.
const MAX_BYTES: u64 = 200 << 20;
/// The significant digits of a converted value. More digits would only show the rounding error of the
/// conversion.
const CONVERTED_DIGITS: u8 = 12;

/// The attachments, with the descriptions that the report prints for them.
pub(crate) struct Attachments {
    pub(crate) files: Vec<Attachment>,
    pub(crate) described: Vec<(String, String)>,
}

impl Attachments {
    pub(crate) fn of(finding: &Finding, numbers: &Numbers<'_>, times: &Times) -> Result<Self, ReportError> {
        let failed = |error: io::Error| ReportError::Pdf(error.to_string());
        let json = |to: &mut dyn Write| to.write_all(&serde_json::to_vec_pretty(finding)?);
        let finding_file =
            attachment("finding.json", "application/json", "The finding", Compression::default(), json)
                .map_err(failed)?;
        let count: usize = numbers.quantities().map(|(quantity, _)| numbers.of(quantity).count()).sum();
        let csv = |to: &mut dyn Write| write_readings(to, finding, numbers, times);
        let level = if count <= FEW_READINGS { Compression::default() } else { Compression::new(2) };
        let readings = match count {
            1..=MAX_READINGS => {
                attachment("readings.csv", "text/csv", "The readings", level, csv).map_err(failed)?
            }
            _ => None,
        };
        let clock = if times.is_as_written() {
            "as written"
        } else if times.is_elapsed(Timestamp::EPOCH) {
            "in UTC, with elapsed times counted from the Unix epoch"
        } else {
            "in UTC"
        };
        let history = match finding.estimates.iter().filter_map(|estimate| estimate.since).min() {
            Some(since) => {
                format!(" Readings before {} are only in the series of the watch.", times.at(since))
            }
            None => String::new(),
        };
        let counted = format::counted(count, "reading");
        let of_readings = match &readings {
            Some(_) => format!(
                "{counted}, corrected by their calibration, each with its standard uncertainty and whether it was excluded. The \
                 column \"time\" is {clock}.{history}"
            ),
            None if count == 0 => "Not attached: no reading is a number.".to_owned(),
            None => format!(
                "Not attached: {counted} are too many. A report carries up to {MAX_READINGS} readings and {} MiB.",
                MAX_BYTES >> 20
            ),
        };
        let of_finding = match &finding_file {
            Some(_) => "The finding, with every figure in full precision.",
            None => "Not attached: it is too large.",
        };
        Ok(Self {
            files: finding_file.into_iter().chain(readings).collect(),
            described: vec![
                ("finding.json".to_owned(), of_finding.to_owned()),
                ("readings.csv".to_owned(), of_readings),
            ],
        })
    }
}

/// Creates an attachment by compressing the output of `write`. Returns `None` if the attachment exceeds
/// [`MAX_BYTES`].
fn attachment(
    name: &'static str,
    media_type: &'static str,
    description: &'static str,
    level: Compression,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<Option<Attachment>> {
    let mut file = BufWriter::with_capacity(1 << 16, Bounded(ZlibEncoder::new(Vec::new(), level)));
    match write(&mut file).and_then(|()| Ok(file.into_inner()?)) {
        Ok(Bounded(encoder)) => {
            let size = encoder.total_in();
            Ok(Some(Attachment { name, media_type, description, size, deflated: encoder.finish()? }))
        }
        Err(error) if error.kind() == io::ErrorKind::FileTooLarge => Ok(None),
        Err(error) => Err(error),
    }
}

struct Bounded(ZlibEncoder<Vec<u8>>);

impl Write for Bounded {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.total_in() + bytes.len() as u64 > MAX_BYTES {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// Writes the readings as CSV, with one row per reading. If a quantity has a requirement, its values are
/// written in the unit of the requirement's limits.
fn write_readings(
    mut to: &mut dyn Write,
    finding: &Finding,
    numbers: &Numbers<'_>,
    times: &Times,
) -> io::Result<()> {
    // Separate the date and the time with a space, and write no zone, so that spreadsheets can parse the
    // time.
    const PRINTER: DateTimePrinter = DateTimePrinter::new().separator(b' ');
    let is_local = times.is_local();
    let local_time = if is_local { ",local_time" } else { "" };
    writeln!(to, "instrument,quantity,time,value,unit,standard_uncertainty,excluded{local_time}")?;
    let records = finding.requirements.iter().flat_map(|asked| &asked.records);
    let untimed: HashSet<(&str, &str)> = records
        .filter(|one| one.max_gap.is_none())
        .map(|one| (one.subject.as_str(), one.quantity.as_str()))
        .collect();
    for (quantity, own) in numbers.quantities() {
        let scale = finding.requirements.iter().find(|asked| asked.quantity == quantity).map(Scale::of);
        let written = scale.as_ref().map(Scale::unit).filter(|unit| *unit != own);
        let (unit, converter) =
            written.and_then(|unit| Some((unit, Converter::between(own, unit).ok()?))).unzip();
        let unit = cell(unit.unwrap_or(own));
        // The current instrument, the prefix of its rows, and whether its rows have times.
        let mut current = (None, String::new(), true);
        for number in numbers.of(quantity) {
            if current.0 != Some(number.subject) {
                let names = format!("{},{},", cell(number.subject), cell(quantity));
                current = (Some(number.subject), names, !untimed.contains(&(number.subject, quantity)));
            }
            to.write_all(current.1.as_bytes())?;
            if current.2 {
                let time = number.time.to_jiff();
                PRINTER
                    .print_datetime(&Offset::UTC.to_datetime(time), StdIoWrite(&mut to))
                    .map_err(io::Error::other)?;
            }
            let [value, uncertainty] = match &converter {
                None => [number.value, number.uncertainty].map(|one| finite(one, format::plain)),
                Some(converter) => {
                    [converter.value(number.value), converter.uncertainty(number.value, number.uncertainty)]
                        .map(|one| finite(one, |one| format::significant(one, CONVERTED_DIGITS)))
                }
            };
            write!(to, ",{value},{unit},{uncertainty},{}", number.is_excluded)?;
            if is_local {
                to.write_all(b",")?;
                if current.2 {
                    let local = times.zoned(number.time).datetime();
                    PRINTER.print_datetime(&local, StdIoWrite(&mut to)).map_err(io::Error::other)?;
                }
            }
            to.write_all(b"\n")?;
        }
    }
    Ok(())
}

/// Formats a number, or returns an empty cell if it is not finite.
fn finite(number: f64, write: impl Fn(f64) -> String) -> String {
    if number.is_finite() { write(number) } else { String::new() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_is_too_large_is_left_out() {
        let large = |to: &mut dyn Write| to.write_all(&vec![0; MAX_BYTES as usize + 1]);
        assert!(attachment("a", "text/csv", "", Compression::fast(), large).unwrap().is_none());
    }
}
