//! The options of a check. The command line and the form of the host's page both parse them with these rules.

use clap::{Args, ValueEnum};
use inquisitor_report::Audience;
use inquisitor_substrate::layout::Layouts;
use inquisitor_units::{Place, code_of};
use inquisitor_values::TimeSpan;
use serde_json::Value;
use wildmatch::WildMatch;

use crate::named::NamedLimits;
use crate::question::Choice;

// The doc comments of the fields are the help text of `inquisitor check`. The type has no doc comment,
// because clap would show it instead of the command's description.
#[allow(missing_docs)]
#[derive(Debug, Clone, Default, Args)]
pub struct Options {
    /// The lowest value that conforms.
    #[arg(long, allow_negative_numbers = true, value_parser = finite, value_name = "NUMBER")]
    pub min: Option<f64>,

    /// The highest value that conforms.
    #[arg(long, allow_negative_numbers = true, value_parser = finite, value_name = "NUMBER")]
    pub max: Option<f64>,

    /// Use the standard limits of a storage condition from USP <659>. The output shows their values.
    #[arg(long, value_name = "NAME", conflicts_with_all = ["min", "max"])]
    pub limits: Option<NamedLimits>,

    /// The highest mean kinetic temperature that conforms, computed over the whole period.
    #[arg(long, allow_negative_numbers = true, value_parser = finite, value_name = "NUMBER")]
    pub max_mkt: Option<f64>,

    /// The unit of the limits and the accuracy: °C, C, °F, %RH or a UCUM code. Readings are converted from
    /// the unit that their file states. A file that states no unit is assumed to use this one. [default: the
    /// unit that the files state]
    #[arg(long, value_parser = unit)]
    pub unit: Option<Unit>,

    /// The logger's accuracy, which is the ± value in its data sheet. Without it, readings are judged at face
    /// value (simple acceptance).
    #[arg(long, value_parser = accuracy, value_name = "NUMBER")]
    pub accuracy: Option<f64>,

    /// The lowest relative humidity that conforms, in percent.
    #[arg(long, value_parser = finite, value_name = "NUMBER", help_heading = HUMIDITY)]
    pub humidity_min: Option<f64>,

    /// The highest relative humidity that conforms, in percent.
    #[arg(long, value_parser = finite, value_name = "NUMBER", help_heading = HUMIDITY)]
    pub humidity_max: Option<f64>,

    /// The logger's accuracy for humidity, which is the ± value in its data sheet.
    #[arg(long, value_parser = accuracy, value_name = "NUMBER", help_heading = HUMIDITY)]
    pub humidity_accuracy: Option<f64>,

    /// A humidity column to read, given in the same way as --column. Repeatable.
    #[arg(long, value_name = "NAME", help_heading = HUMIDITY)]
    pub humidity_column: Vec<String>,

    /// Permit excursions that each last at most this long, such as `30min`. Use this for an alarm delay or a
    /// defrost cycle.
    #[arg(long, value_parser = duration, value_name = "DURATION", help_heading = ALLOWANCE)]
    pub allow_per_excursion: Option<TimeSpan>,

    /// Permit excursions that together last at most this long, such as `2h`. Use this for a stability budget.
    #[arg(long, value_parser = duration, value_name = "DURATION", help_heading = ALLOWANCE)]
    pub allow_in_total: Option<TimeSpan>,

    /// Permit excursions above --max up to this value. [default: if a duration is permitted without
    /// --allow-up-to or --allow-down-to, excursions may reach any value in either direction]
    #[arg(long, allow_negative_numbers = true, value_parser = finite, value_name = "NUMBER", help_heading = ALLOWANCE)]
    pub allow_up_to: Option<f64>,

    /// Permit excursions below --min down to this value.
    #[arg(long, allow_negative_numbers = true, value_parser = finite, value_name = "NUMBER", help_heading = ALLOWANCE)]
    pub allow_down_to: Option<f64>,

    /// The start of the period, such as `2026-03-02 08:00`. A time without an offset is in the files' time
    /// zone. A date means the start of that day. [default: each logger's first reading]
    #[arg(long, value_name = "TIME", help_heading = PERIOD)]
    pub from: Option<String>,

    /// The end of the period, written like --from. [default: each logger's last reading]
    #[arg(long, value_name = "TIME", help_heading = PERIOD)]
    pub until: Option<String>,

    /// The time that each logger must cover where --from or --until is missing. [default: the time that it has
    /// recorded, but a logger that lacks much of another one's time is a question]
    #[arg(long, value_name = "WHICH", help_heading = PERIOD)]
    pub period: Option<Period>,

    /// The longest time between two readings that does not count as a gap, such as `30min`. [default: three
    /// times the logger's interval]
    #[arg(long, value_parser = duration, value_name = "DURATION", help_heading = PERIOD)]
    pub max_gap: Option<TimeSpan>,

    /// Accept each unreadable row whose neighbours are at most this far apart, such as `20min`, or whose own
    /// time is readable, unless it could hold a number beyond a limit. [default: an unreadable row prevents VERIFIED]
    #[arg(long, value_parser = duration, value_name = "DURATION", help_heading = PERIOD)]
    pub max_loss: Option<TimeSpan>,

    /// Whether the files come from one logger or from separate loggers. [default: files with the same serial
    /// number come from one logger]
    #[arg(long, value_name = "WHICH", help_heading = LOGGERS)]
    pub loggers: Option<Loggers>,

    /// Judge only this logger or sensor. Give its name in the output, its label, its serial number or a
    /// pattern. Repeatable.
    #[arg(long, value_name = "NAME", help_heading = LOGGERS)]
    pub sensor: Vec<String>,

    /// A correction that is added to each reading, in the unit of the limits. With NAME=, it applies only to
    /// that file or sensor. Repeatable.
    #[arg(long, value_parser = |text: &str| Each::parse(text, finite), allow_hyphen_values = true, value_name = "[NAME=]NUMBER", help_heading = LOGGERS)]
    pub offset: Vec<Each<f64>>,

    /// The date of the calibration, for the report. Repeatable, like --offset. [default: the date that the file states]
    #[arg(long, value_parser = |text: &str| Each::parse(text, date), value_name = "[NAME=]DATE", help_heading = LOGGERS)]
    pub calibrated: Vec<Each<jiff::civil::Date>>,

    /// Treat a value as missing if it does not change for this long, such as `2h`.
    #[arg(long, value_parser = duration, value_name = "DURATION", conflicts_with = "on_change", help_heading = LOGGERS)]
    pub stuck: Option<TimeSpan>,

    /// The sensors write a row only when their value changes, so each value holds until the next row.
    #[arg(long, help_heading = LOGGERS)]
    pub on_change: bool,

    /// The loggers measure the same thing, so judge their combined value. By default each logger must conform.
    #[arg(long, help_heading = LOGGERS)]
    pub consensus: bool,

    /// With --consensus, how many loggers may be wrong or silent. [default: 0]
    #[arg(long, requires = "consensus", value_name = "COUNT", help_heading = LOGGERS)]
    pub max_faulty: Option<u32>,

    #[command(flatten)]
    pub reading: Reading,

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

    /// A note for the first page of the report.
    #[arg(long, value_parser = line::<1000>, value_name = "TEXT", help_heading = REPORT)]
    pub note: Option<String>,

    /// Whether the user typed the options or filled in the form. Messages and the report name the options accordingly.
    #[arg(skip = Audience::Flags)]
    pub audience: Audience,
}

// How to read the files. `inquisitor import` has these options too.
#[allow(missing_docs)]
#[derive(Debug, Clone, Default, Args)]
pub struct Reading {
    /// The layout by which all files must be read, or `none`. [default: the layout that recognizes a file]
    #[arg(long, value_name = "NAME", help_heading = READING)]
    pub layout: Option<String>,

    /// The layouts that may recognize a file.
    #[arg(skip)]
    pub layouts: Layouts,

    /// A column to read: its name, its number from 1, or a pattern such as 'Probe *'. Repeatable.
    #[arg(long, value_name = "NAME", help_heading = READING)]
    pub column: Vec<String>,

    /// A column to ignore because it holds neither readings nor the rows' times, given in the same way as
    /// --column. Repeatable.
    #[arg(long, value_name = "NAME", help_heading = READING)]
    pub ignore_column: Vec<String>,

    /// The unit of the readings in files that state no unit. With NAME=, it applies to that file and
    /// overrides the file's own unit. Repeatable.
    #[arg(long, value_parser = |text: &str| Each::parse(text, unit), value_name = "[NAME=]UNIT", help_heading = READING)]
    pub file_unit: Vec<Each<Unit>>,

    /// The name of the column with the time of each row.
    #[arg(long, value_name = "NAME", help_heading = READING)]
    pub time_column: Option<String>,

    /// How the times are written: a pattern such as '%d.%m.%Y %H:%M', or the unit of numeric times, such as
    /// `minutes`.
    #[arg(long, value_name = "FORMAT", help_heading = READING)]
    pub time_format: Option<String>,

    /// The time zone of the loggers' clocks, such as `Europe/Berlin` or `+02:00`. [default: the zone that the
    /// file states, or else the times are taken as written]
    #[arg(long, value_name = "ZONE", allow_hyphen_values = true, help_heading = READING)]
    pub time_zone: Option<String>,

    /// The order of day, month and year in dates such as 03/02/26.
    #[arg(long, value_name = "ORDER", value_parser = ["dmy", "mdy", "ymd"], help_heading = READING)]
    pub date_order: Option<String>,

    /// The date of the first row, for files whose times have no date or no year. [default: the date above the table]
    #[arg(long, value_parser = date, value_name = "DATE", help_heading = READING)]
    pub date: Option<jiff::civil::Date>,

    /// A text or number that marks a missing reading, such as ERR or -127. It sets `null_values` in the
    /// manifest. Repeatable.
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true, help_heading = READING)]
    pub null_value: Vec<String>,

    /// The sheet of a workbook to read, or the attachment of a PDF.
    #[arg(long, value_name = "NAME", help_heading = READING)]
    pub sheet: Vec<String>,

    /// A file to leave out, by its name or a pattern. The report lists the file as not read. Repeatable.
    #[arg(long, value_name = "NAME", help_heading = READING)]
    pub skip: Vec<String>,

    /// Any other parameter of a file source, such as `decimal=comma` or `skip_rows=3`. Repeatable.
    #[arg(long, value_parser = parameter, value_name = "NAME=VALUE", help_heading = READING)]
    pub read: Vec<(String, Value)>,
}

impl Options {
    /// Returns the name by which the user knows an option: a flag such as `--min`, or the label of a form
    /// field. Pass `option` without the leading dashes.
    pub(crate) fn name(&self, option: &str) -> String {
        self.audience.option(option)
    }

    /// Returns these options with the answer to a question added. Returns `None` if the answer is not valid.
    pub fn with(&self, answer: &Choice) -> Option<Self> {
        let mut options = self.clone();
        for value in answer.values.iter().cloned() {
            let reading = &mut options.reading;
            match answer.option.as_str() {
                "column" => reading.column.push(value),
                "humidity-column" => options.humidity_column.push(value),
                "ignore-column" => reading.ignore_column.push(value),
                "file-unit" => reading.file_unit.push(Each::parse(&value, unit).ok()?),
                "time-column" => reading.time_column = Some(value),
                "time-format" => reading.time_format = Some(value),
                "time-zone" => reading.time_zone = Some(value),
                "date-order" => reading.date_order = Some(value),
                "date" => reading.date = Some(date(&value).ok()?),
                "sheet" => reading.sheet.push(value),
                "skip" => reading.skip.push(value),
                "sensor" => options.sensor.push(value),
                "loggers" => options.loggers = Some(Loggers::from_str(&value, false).ok()?),
                "period" => options.period = Some(Period::from_str(&value, false).ok()?),
                "null-value" => reading.null_value.push(value),
                "read" => reading.read.push(parameter(&value).ok()?),
                "min" => options.min = Some(finite(&value).ok()?),
                "max" => options.max = Some(finite(&value).ok()?),
                "humidity-min" => options.humidity_min = Some(finite(&value).ok()?),
                "humidity-max" => options.humidity_max = Some(finite(&value).ok()?),
                _ => return None,
            }
        }
        Some(options)
    }

    /// Returns whether the options set any limit.
    pub fn has_limits(&self) -> bool {
        self.has_main_limits() || self.humidity_min.or(self.humidity_max).is_some()
    }

    pub(crate) fn has_main_limits(&self) -> bool {
        self.limits.is_some() || self.min.or(self.max).or(self.max_mkt).is_some()
    }
}

/// How the manifest will be used.
#[derive(Debug, Clone, Copy)]
pub struct Purpose {
    /// The `format` of the compliance report, if one is wanted.
    pub report: Option<&'static str>,
    /// Whether the manifest is saved for the user. A saved manifest states every option that was detected.
    pub is_saved: bool,
    /// A tag for the manifest.
    pub tag: Option<&'static str>,
    /// Whether the user wants a verdict. Otherwise the readings themselves are kept, so every guess matters.
    pub wants_verdict: bool,
}

/// Whether several files come from one logger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Loggers {
    /// The files form one record. Gaps between them count, and permitted excursions apply to the whole
    /// record.
    One,
    /// Each file is judged by itself.
    Separate,
}

/// The time that each logger must cover.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Period {
    /// The time from the first reading of any logger to the last of any.
    Whole,
    /// The time from its own first reading to its own last.
    Recorded,
}

/// An option's value, which applies either to all loggers or to the loggers that a name or a pattern selects.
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

    /// Returns the entry that applies to a logger with these names. An entry that names the logger takes
    /// precedence over an entry for all loggers.
    pub(crate) fn find<'e>(all: &'e [Self], names: &[&str]) -> Option<&'e Self> {
        let named = all.iter().rfind(|one| one.name.as_deref().is_some_and(|name| selects(name, names)));
        named.or_else(|| all.iter().rfind(|one| one.name.is_none()))
    }
}

/// Returns whether `wanted`, a name or a pattern from an option, matches any of `names`.
pub(crate) fn selects(wanted: &str, names: &[&str]) -> bool {
    let pattern = WildMatch::new_case_insensitive(&wanted.trim().replace('\\', "/"));
    names.iter().any(|name| pattern.matches(&name.replace('\\', "/")))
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
    /// Whether the user wrote the unit as a relative humidity, such as `%RH`. The code cannot show this,
    /// because UCUM has only `%`.
    pub(crate) is_humidity: bool,
}

impl Unit {
    /// Parses a unit as a user types it.
    ///
    /// # Errors
    /// Returns how to write a unit.
    pub fn parse(text: &str) -> Result<Self, String> {
        unit(text)
    }

    /// Returns the unit in which a quantity is measured. `code` is its UCUM code.
    pub fn of(quantity: &str, code: &str) -> Self {
        Self { code: code.to_owned(), is_humidity: code == "%" && quantity.contains("humidity") }
    }
}

fn unit(text: &str) -> Result<Unit, String> {
    let code = inquisitor_substrate::ucum_of(text).ok_or_else(|| {
        match code_of(&text.to_lowercase(), Place::Advice) {
            Some(code) => format!("write the UCUM code {code}"),
            None => "write °C, C, °F, %RH, or a UCUM code such as kPa or mg".to_owned(),
        }
    })?;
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

/// Parses `NAME=VALUE`. The value is parsed as YAML, as it would be in a manifest.
fn parameter(text: &str) -> Result<(String, Value), String> {
    let (name, value) = text.split_once('=').ok_or("write a name and a value, as decimal=comma")?;
    let parsed = serde_saphyr::from_str(value).ok().filter(|parsed: &Value| !parsed.is_null());
    Ok((name.trim().to_owned(), parsed.unwrap_or_else(|| value.into())))
}

fn finite(text: &str) -> Result<f64, String> {
    let number = text.trim().replace('−', "-").parse().ok().filter(|number: &f64| number.is_finite());
    number.ok_or_else(|| "write a number with a decimal point and no unit, as 2.5".to_owned())
}

/// Parses the ± value of a data sheet.
///
/// # Errors
/// If the text is not a number of at least zero.
pub fn accuracy(text: &str) -> Result<f64, String> {
    let accuracy = finite(text.trim_start_matches('±'))?;
    if accuracy < 0.0 { Err("write the ± without its sign, as 0.5".to_owned()) } else { Ok(accuracy) }
}

/// Parses a duration, such as `30min`.
fn duration(text: &str) -> Result<TimeSpan, String> {
    inquisitor_manifest::duration(text).ok_or_else(|| {
        format!("`{text}` is no length of time; write it with a unit, as `30min` or `1h30min`")
    })
}
