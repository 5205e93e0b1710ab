//! The options of a check. The command line and the form of the host's page both parse them with these rules.

use clap::{Args, ValueEnum};
use inquisitor_report::Audience;
use inquisitor_values::TimeSpan;
use serde_json::Value;
use wildmatch::WildMatch;

use crate::named::NamedLimits;

// The comments of the fields are the help of `inquisitor check`. A comment on the type would replace that of the command.
#[allow(missing_docs)]
#[derive(Debug, Args)]
pub struct Options {
    /// The lowest value that conforms.
    #[arg(long, allow_negative_numbers = true, value_parser = finite, value_name = "NUMBER")]
    pub min: Option<f64>,

    /// The highest value that conforms.
    #[arg(long, allow_negative_numbers = true, value_parser = finite, value_name = "NUMBER")]
    pub max: Option<f64>,

    /// The usual limits of a storage condition, after USP <659>. The output prints their numbers.
    #[arg(long, value_name = "NAME", conflicts_with_all = ["min", "max"])]
    pub limits: Option<NamedLimits>,

    /// The highest mean kinetic temperature of the whole period that conforms.
    #[arg(long, allow_negative_numbers = true, value_parser = finite, value_name = "NUMBER")]
    pub max_mkt: Option<f64>,

    /// The unit of the limits and the accuracy: °C, C, °F, %RH or a UCUM code. Values are converted from the unit that their
    /// file states. A file that states none is taken to be in this unit. [default: the unit that the files state]
    #[arg(long, value_parser = unit)]
    pub unit: Option<Unit>,

    /// The ± of the logger's data sheet. Without it, readings are judged as shown (simple acceptance).
    #[arg(long, value_parser = accuracy, value_name = "NUMBER")]
    pub accuracy: Option<f64>,

    /// The lowest relative humidity that conforms, in percent.
    #[arg(long, value_parser = finite, value_name = "NUMBER", help_heading = HUMIDITY)]
    pub humidity_min: Option<f64>,

    /// The highest relative humidity that conforms, in percent.
    #[arg(long, value_parser = finite, value_name = "NUMBER", help_heading = HUMIDITY)]
    pub humidity_max: Option<f64>,

    /// The ± of the data sheet for the humidity.
    #[arg(long, value_parser = accuracy, value_name = "NUMBER", help_heading = HUMIDITY)]
    pub humidity_accuracy: Option<f64>,

    /// A column of humidity to read, named like --column. Repeatable.
    #[arg(long, value_name = "NAME", help_heading = HUMIDITY)]
    pub humidity_column: Vec<String>,

    /// Permit excursions that each last at most this long, as `30min`: an alarm delay or a defrost.
    #[arg(long, value_parser = duration, value_name = "DURATION", help_heading = ALLOWANCE)]
    pub allow_per_excursion: Option<TimeSpan>,

    /// Permit excursions that together last at most this long, as `2h`: a stability budget.
    #[arg(long, value_parser = duration, value_name = "DURATION", help_heading = ALLOWANCE)]
    pub allow_in_total: Option<TimeSpan>,

    /// Permit excursions above --max up to this value. [default: with a duration and neither bound, any value on both sides]
    #[arg(long, allow_negative_numbers = true, value_parser = finite, value_name = "NUMBER", help_heading = ALLOWANCE)]
    pub allow_up_to: Option<f64>,

    /// Permit excursions below --min down to this value.
    #[arg(long, allow_negative_numbers = true, value_parser = finite, value_name = "NUMBER", help_heading = ALLOWANCE)]
    pub allow_down_to: Option<f64>,

    /// The start of the period, as `2026-03-02 08:00` in the files' zone or with an offset. A date means the start of that day.
    /// [default: each logger's first reading]
    #[arg(long, value_name = "TIME", help_heading = PERIOD)]
    pub from: Option<String>,

    /// The end of the period, written like --from. [default: each logger's last reading]
    #[arg(long, value_name = "TIME", help_heading = PERIOD)]
    pub until: Option<String>,

    /// The longest time between two readings that counts as seen, as `30min`. [default: three times the logger's interval]
    #[arg(long, value_parser = duration, value_name = "DURATION", help_heading = PERIOD)]
    pub max_gap: Option<TimeSpan>,

    /// Accept rows that cannot be read, if each stands for at most this long, as `20min`. A row with a readable time stands for
    /// no length. [default: an unreadable row prevents VERIFIED]
    #[arg(long, value_parser = duration, value_name = "DURATION", help_heading = PERIOD)]
    pub max_loss: Option<TimeSpan>,

    /// Whether the files are exports of one logger, or of separate ones. [default: files with the same serial number are of one]
    #[arg(long, value_name = "WHICH", help_heading = LOGGERS)]
    pub loggers: Option<Loggers>,

    /// Judge only this logger or sensor: its name in the output, its label or its serial number. Patterns work. Repeatable.
    #[arg(long, value_name = "NAME", help_heading = LOGGERS)]
    pub sensor: Vec<String>,

    /// A correction that is added to each reading, in the unit of the limits. With NAME=, only for that file or sensor. Repeatable.
    #[arg(long, value_parser = |text: &str| Each::parse(text, finite), allow_hyphen_values = true, value_name = "[NAME=]NUMBER", help_heading = LOGGERS)]
    pub offset: Vec<Each<f64>>,

    /// The date of the calibration, for the report. Repeatable, like --offset. [default: the date that the file states]
    #[arg(long, value_parser = |text: &str| Each::parse(text, date), value_name = "[NAME=]DATE", help_heading = LOGGERS)]
    pub calibrated: Vec<Each<jiff::civil::Date>>,

    /// Treat a value that does not change for this long as missing, as `2h`.
    #[arg(long, value_parser = duration, value_name = "DURATION", conflicts_with = "on_change", help_heading = LOGGERS)]
    pub stuck: Option<TimeSpan>,

    /// The sensors write a row only when their value changes, so each value holds until the next row.
    #[arg(long, help_heading = LOGGERS)]
    pub on_change: bool,

    /// The loggers measure the same thing, so judge their combined value. By default each logger must conform.
    #[arg(long, help_heading = LOGGERS)]
    pub consensus: bool,

    /// How many loggers of a consensus may be wrong or silent. [default: 0]
    #[arg(long, requires = "consensus", value_name = "COUNT", help_heading = LOGGERS)]
    pub max_faulty: Option<u32>,

    /// A column to read: its name, its number from 1, or a pattern such as 'Probe *'. Repeatable.
    #[arg(long, value_name = "NAME", help_heading = READING)]
    pub column: Vec<String>,

    /// A column that holds neither readings nor the times of the rows, named like --column. Repeatable.
    #[arg(long, value_name = "NAME", help_heading = READING)]
    pub ignore_column: Vec<String>,

    /// The unit of the readings in files that state none. With NAME=, the unit of that file, whatever it states. Repeatable.
    #[arg(long, value_parser = |text: &str| Each::parse(text, unit), value_name = "[NAME=]UNIT", help_heading = READING)]
    pub file_unit: Vec<Each<Unit>>,

    /// The name of the column with the time of each row.
    #[arg(long, value_name = "NAME", help_heading = READING)]
    pub time_column: Option<String>,

    /// How the times are written: a pattern such as '%d.%m.%Y %H:%M', or what numbers count, such as `minutes`.
    #[arg(long, value_name = "FORMAT", help_heading = READING)]
    pub time_format: Option<String>,

    /// The zone of the loggers' clocks, as `Europe/Berlin` or `+02:00`. [default: the zone that the file states, or else the
    /// times are taken as written]
    #[arg(long, value_name = "ZONE", allow_hyphen_values = true, help_heading = READING)]
    pub time_zone: Option<String>,

    /// The order of day, month and year in dates such as 03/02/26.
    #[arg(long, value_name = "ORDER", value_parser = ["dmy", "mdy", "ymd"], help_heading = READING)]
    pub date_order: Option<String>,

    /// A text or number that stands for a missing reading, such as ERR or -127. It becomes `null_values`. Repeatable.
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true, help_heading = READING)]
    pub null_value: Vec<String>,

    /// The sheet of a workbook to read, or the attachment of a PDF.
    #[arg(long, value_name = "NAME", help_heading = READING)]
    pub sheet: Vec<String>,

    /// A file to leave out, by its name or a pattern. The report names it as not read. Repeatable.
    #[arg(long, value_name = "NAME", help_heading = READING)]
    pub skip: Vec<String>,

    /// Any other parameter of a file source, as `decimal=comma` or `skip_rows=3`. Repeatable.
    #[arg(long, value_parser = parameter, value_name = "NAME=VALUE", help_heading = READING)]
    pub read: Vec<(String, Value)>,

    /// Who did the check. The report and the saved manifest name this author.
    #[arg(long, value_parser = line::<120>, value_name = "NAME", help_heading = REPORT)]
    pub author: Option<String>,

    /// The shipment that was checked.
    #[arg(long, value_parser = line::<120>, value_name = "TEXT", help_heading = REPORT)]
    pub shipment: Option<String>,

    /// The room, fridge or freezer that was checked.
    #[arg(long, value_parser = line::<120>, value_name = "TEXT", help_heading = REPORT)]
    pub room: Option<String>,

    /// The product that the limits are for.
    #[arg(long, value_parser = line::<120>, value_name = "TEXT", help_heading = REPORT)]
    pub product: Option<String>,

    /// A note for the first page.
    #[arg(long, value_parser = line::<1000>, value_name = "TEXT", help_heading = REPORT)]
    pub note: Option<String>,

    /// Whether the user typed the options or filled in the form. Messages and the report name the options accordingly.
    #[arg(skip = Audience::Flags)]
    pub audience: Audience,
}

impl Options {
    /// An option as the user knows it: `--min`, or the label of its field. `option` has no dashes.
    pub(crate) fn name(&self, option: &str) -> String {
        self.audience.option(option)
    }

    /// Whether the options ask anything of the readings.
    pub fn has_limits(&self) -> bool {
        self.has_main_limits() || self.humidity_min.or(self.humidity_max).is_some()
    }

    pub(crate) fn has_main_limits(&self) -> bool {
        self.limits.is_some() || self.min.or(self.max).or(self.max_mkt).is_some()
    }
}

/// Whether several files are of one logger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Loggers {
    /// The files are one record: gaps between them count, and an allowance holds for the whole.
    One,
    /// Each file is judged by itself.
    Separate,
}

/// A value for all loggers, or for those that a name or a pattern selects.
#[derive(Debug, Clone)]
pub struct Each<T> {
    pub(crate) name: Option<String>,
    pub(crate) value: T,
}

impl<T> Each<T> {
    fn parse(text: &str, value: fn(&str) -> Result<T, String>) -> Result<Self, String> {
        let (name, text) =
            text.rsplit_once('=').map_or((None, text), |(name, text)| (Some(name.to_owned()), text));
        Ok(Self { name, value: value(text)? })
    }

    /// The entry for a logger with these names. One that names the logger comes before one for all.
    pub(crate) fn find<'e>(all: &'e [Self], names: &[&str]) -> Option<&'e Self> {
        let named = all.iter().rfind(|one| one.name.as_deref().is_some_and(|name| selects(name, names)));
        named.or_else(|| all.iter().rfind(|one| one.name.is_none()))
    }
}

/// Whether a name or a pattern from an option means something with one of these names.
pub(crate) fn selects(wanted: &str, names: &[&str]) -> bool {
    let pattern = WildMatch::new_case_insensitive(wanted.trim());
    names.iter().any(|name| pattern.matches(name))
}

const ALLOWANCE: &str = "Permitted excursions";
const HUMIDITY: &str = "Humidity beside the other limits";
const LOGGERS: &str = "Loggers";
const REPORT: &str = "The first page of the report";
const PERIOD: &str = "Period";
const READING: &str = "Where a file does not settle it";

/// The unit of the limits.
#[derive(Debug, Clone)]
pub struct Unit {
    /// Its UCUM code.
    pub(crate) code: String,
    /// Whether it was written as a relative humidity. UCUM has only `%` for that.
    pub(crate) is_humidity: bool,
}

fn unit(text: &str) -> Result<Unit, String> {
    let code = inquisitor_substrate::ucum_of(text)
        .ok_or("write °C, C, °F, %RH, or a UCUM code such as kPa or mg")?;
    Ok(Unit { is_humidity: code == "%" && text.trim() != "%", code })
}

fn line<const MAX_LETTERS: usize>(text: &str) -> Result<String, String> {
    let line = text.trim();
    let is_plain = inquisitor_report::printable(line) == line && !line.contains("${");
    if is_plain && (1..=MAX_LETTERS).contains(&line.chars().count()) {
        Ok(line.to_owned())
    } else {
        Err(format!("write 1 to {MAX_LETTERS} characters on one line, without `${{`"))
    }
}

fn date(text: &str) -> Result<jiff::civil::Date, String> {
    text.trim().parse().map_err(|_| "write the date as 2026-03-02".to_owned())
}

/// A value is written as in a manifest.
fn parameter(text: &str) -> Result<(String, Value), String> {
    let (name, value) = text.split_once('=').ok_or("write a name and a value, as decimal=comma")?;
    let parsed = serde_saphyr::from_str(value).ok().filter(|parsed: &Value| !parsed.is_null());
    Ok((name.trim().to_owned(), parsed.unwrap_or_else(|| value.into())))
}

fn finite(text: &str) -> Result<f64, String> {
    let number = text.trim().replace('−', "-").parse().ok().filter(|number: &f64| number.is_finite());
    number.ok_or_else(|| "write a number with a decimal point and no unit, as 2.5".to_owned())
}

fn accuracy(text: &str) -> Result<f64, String> {
    let accuracy = finite(text.trim_start_matches('±'))?;
    if accuracy < 0.0 { Err("write the ± without its sign, as 0.5".to_owned()) } else { Ok(accuracy) }
}

/// A length of time.
fn duration(text: &str) -> Result<TimeSpan, String> {
    inquisitor_manifest::duration(text).ok_or_else(|| {
        format!("`{text}` is no length of time; write it with a unit, as `30min` or `1h30min`")
    })
}
