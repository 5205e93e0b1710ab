//! Builds the instruments of a check: one instrument of the `table` plugin for each sensor of each logger.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Not;

use anyhow::bail;
use inquisitor_manifest::spec::Parameters;
use inquisitor_manifest::{pattern, secret};
use inquisitor_model::{format, units};
use serde::Serialize;
use serde_json::{Value, json};

use crate::asked::{self, Asked};
use crate::cells::Sensor;
use crate::columns::caption;
use crate::export::{Export, Record};
use crate::files::Input;
use crate::loggers::Logger;
use crate::options::{Each, Options, selects};
use crate::reader;

/// The maximum number of characters in an id that is built from the names of a file, a column and a sensor.
const MAX_ID: usize = 120;
/// The longest column name that is used in an id. A longer name would be truncated in the output, so the id
/// uses the column's number instead.
const MAX_COLUMN_IN_ID: usize = 24;
/// Significant digits of an accuracy after unit conversion. More digits would only show the conversion's
/// rounding error.
const ACCURACY_DIGITS: u8 = 12;

#[derive(Serialize)]
pub(crate) struct Instrument<'a> {
    pub(crate) id: String,
    r#type: &'static str,
    source: Source,
    parameters: Table<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    calibration: Option<Value>,
}

#[derive(Serialize)]
struct Source {
    r#type: &'static str,
    path: Value,
    parameters: Value,
}

/// Parameters of the plugin `table`.
#[derive(Serialize)]
struct Table<'a> {
    quantity: &'a str,
    value: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    extremes: Vec<String>,
    /// The name of the time column, or `false` if there is none.
    time: Value,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    r#where: BTreeMap<&'a str, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    unit: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    accuracy: Option<f64>,
    #[serde(skip_serializing_if = "Not::not")]
    repeats: bool,
    #[serde(skip_serializing_if = "Not::not")]
    on_change: bool,
}

/// What an instrument reads, for a preview.
pub(crate) struct Feed {
    pub(crate) id: String,
    pub(crate) inputs: Vec<Input>,
    /// The parameters of the reader.
    pub(crate) parameters: Parameters,
    pub(crate) time: Option<String>,
    /// The column of the readings, and those of their extremes.
    pub(crate) columns: Vec<String>,
    pub(crate) sensor: Sensor,
    pub(crate) quantity: String,
    pub(crate) unit: Option<String>,
    /// The accuracy and the limits are in `unit`.
    pub(crate) accuracy: Option<f64>,
    pub(crate) limits: (Option<f64>, Option<f64>),
    /// Whether each value holds until the next row.
    pub(crate) holds: bool,
}

/// A logger with the id of its instrument.
pub(crate) struct Named<'e> {
    pub(crate) id: String,
    pub(crate) logger: Logger<'e>,
}

impl<'e> Named<'e> {
    /// Returns the loggers that `--sensor` selects, and the ids of the other loggers.
    ///
    /// # Errors
    /// If an option names a logger that does not exist.
    pub(crate) fn all(
        loggers: Vec<Logger<'e>>,
        exports: &[Export],
        options: &Options,
    ) -> anyhow::Result<(Vec<Self>, Vec<String>)> {
        let mut ids = BTreeSet::from(["consensus".to_owned()]);
        let is_one_logger = loggers.iter().all(|logger| std::ptr::eq(logger.0[0].0, loggers[0].0[0].0));
        let name = |logger: Logger<'e>| Self {
            id: pattern::unique(&id(&logger, exports, is_one_logger), &mut ids),
            logger,
        };
        let all: Vec<Self> = loggers.into_iter().map(name).collect();
        let sensors = options.sensor.iter().map(|name| ("sensor", name));
        let offsets = options.offset.iter().filter_map(|one| Some(("offset", one.name.as_ref()?)));
        let dates = options.calibrated.iter().filter_map(|one| Some(("calibrated", one.name.as_ref()?)));
        if let Some((option, name)) = sensors
            .chain(offsets)
            .chain(dates)
            .find(|(_, name)| !all.iter().any(|one| selects(name, &one.names())))
        {
            bail!(
                "{} matched nothing: there is no logger {name}; the first is called {}",
                options.name(option),
                all[0].id
            );
        }
        let is_chosen = |one: &Self| options.sensor.iter().any(|name| selects(name, &one.names()));
        // If `--sensor` names no sensor of a quantity, all sensors of that quantity are kept.
        let narrowed: BTreeSet<usize> =
            all.iter().filter(|one| is_chosen(one)).map(|one| one.record().asked).collect();
        let (kept, others): (Vec<Self>, _) =
            all.into_iter().partition(|one| is_chosen(one) || !narrowed.contains(&one.record().asked));
        Ok((kept, others.into_iter().map(|one| one.id).collect()))
    }

    pub(crate) fn record(&self) -> &'e Record {
        self.logger.0[0].1
    }

    /// Returns the names by which an option may select this logger.
    fn names(&self) -> Vec<&str> {
        let of_files = self.logger.0.iter().flat_map(|(export, _)| {
            export.input.names().into_iter().chain(export.description.logger.serial.as_deref())
        });
        let own = [&self.id, &self.record().column].into_iter().chain(self.record().sensor.values());
        own.map(String::as_str).chain(of_files).collect()
    }

    /// Builds the manifest's instrument for this logger. `unit` is the unit of the limits. If `is_saved` is
    /// true, the manifest states every option that was detected.
    pub(crate) fn instrument(
        &self,
        asked: &Asked<'_>,
        (quantity, unit): (&'e str, Option<&'e str>),
        options: &Options,
        is_saved: bool,
    ) -> anyhow::Result<(Instrument<'e>, Feed)> {
        let (first, record) = self.logger.0[0];
        let own_unit = record.unit.as_deref().or(unit);
        let time = first.description.time_column.as_deref();
        if options.on_change && time.is_none() {
            bail!("{} needs times, and the rows of {} have none", options.name("on-change"), first.shown);
        }
        // Write the detected options only into a saved manifest. Otherwise the run detects them again, so
        // that the report can list its assumptions.
        let mut parameters = self.given();
        for (name, value) in first.description.parameters.iter().filter(|_| is_saved) {
            if self.logger.0.iter().all(|(export, _)| export.description.parameters.get(name) == Some(value))
            {
                parameters.insert(name.clone(), value.clone());
            }
        }
        // Pass on the units that the file does not state. The reader needs a column's unit to recognize
        // impossible values.
        for (column, unit) in
            self.logger.0.iter().flat_map(|(_, record)| &record.unstated).zip(own_unit.into_iter().cycle())
        {
            parameters.entry("units").or_insert(Value::Null)[column] = unit.into();
        }
        let paths: Vec<String> =
            self.logger.0.iter().map(|(export, _)| secret::escape(&export.input.path_in_manifest)).collect();
        let accuracy = asked.accuracy.map(|accuracy| converted(accuracy, unit, own_unit)).transpose()?;
        let in_own_unit = |limit: Option<f64>| Some(asked::converted(limit?, unit, own_unit));
        let feed = Feed {
            id: self.id.clone(),
            inputs: self.logger.0.iter().map(|(export, _)| export.input.clone()).collect(),
            parameters: parameters.clone(),
            time: time.map(str::to_owned),
            columns: [&record.column].into_iter().chain(&record.extremes).cloned().collect(),
            sensor: record.sensor.clone(),
            quantity: quantity.to_owned(),
            unit: own_unit.map(str::to_owned),
            accuracy,
            limits: (in_own_unit(asked.min), in_own_unit(asked.max)),
            holds: options.on_change,
        };
        let instrument = Instrument {
            id: self.id.clone(),
            r#type: "table",
            source: Source {
                r#type: "file",
                path: if let [only] = paths.as_slice() { json!(only) } else { json!(paths) },
                parameters: literals(parameters.into()),
            },
            parameters: Table {
                quantity,
                value: secret::escape(&record.column),
                extremes: record.extremes.iter().map(|column| secret::escape(column)).collect(),
                time: time.map_or(false.into(), |column| secret::escape(column).into()),
                r#where: record
                    .sensor
                    .iter()
                    .map(|(column, label)| (column.as_str(), secret::escape(label)))
                    .collect(),
                unit: own_unit,
                accuracy,
                repeats: time.is_some(),
                on_change: options.on_change,
            },
            calibration: self.calibration(asked, unit, options),
        };
        Ok((instrument, feed))
    }

    /// Returns the parameters that the options and layouts give to the files of this logger.
    fn given(&self) -> Parameters {
        let mut parameters = Parameters::new();
        for (export, _) in &self.logger.0 {
            reader::merge(&mut parameters, &export.given);
        }
        // One number cannot lead to headers in different lines, so the reader has to find them.
        if self
            .logger
            .0
            .iter()
            .any(|(export, _)| export.given.get("skip_rows") != parameters.get("skip_rows"))
        {
            parameters.remove("skip_rows");
        }
        parameters
    }

    fn calibration(&self, asked: &Asked<'_>, unit: Option<&str>, options: &Options) -> Option<Value> {
        let mut calibration = Value::Null;
        if let Some(offset) = Each::find(&options.offset, &self.names()).filter(|_| !asked.is_beside) {
            calibration["offset"] = offset.value.into();
            unit.inspect(|unit| calibration["unit"] = (*unit).into());
        }
        if let Some(date) = Each::find(&options.calibrated, &self.names()) {
            calibration["date"] = date.value.to_string().into();
        }
        Some(calibration).filter(|calibration| !calibration.is_null())
    }
}

/// Converts an accuracy to the unit of a file's readings.
fn converted(accuracy: f64, from: Option<&str>, to: Option<&str>) -> anyhow::Result<f64> {
    let Some((from, to)) = from.zip(to).filter(|(from, to)| from != to) else { return Ok(accuracy) };
    let converted = units::convert_uncertainty(0.0, accuracy, from, to)?;
    Ok(format::significant(converted, ACCURACY_DIGITS).parse().unwrap_or(converted))
}

/// Builds an id from the logger's name, column and sensor, using only the parts that distinguish it from the
/// other loggers. A logger with several files is named by its serial number.
fn id(logger: &Logger<'_>, all: &[Export], is_one_logger: bool) -> String {
    let (export, record) = logger.0[0];
    let stem =
        |export: &Export| pattern::id_of(&export.shown).unwrap_or_else(|| export.input.names()[2].to_owned());
    let mut parts: Vec<String> = record.sensor.values().cloned().collect();
    if export.records.iter().any(|other| other.asked == record.asked && other.column != record.column) {
        let position = export.columns.iter().position(|column| column.name == record.column);
        let too_long = position.filter(|_| record.column.chars().count() > MAX_COLUMN_IN_ID);
        parts.push(too_long.map_or_else(|| column_name(export, record), |at| format!("column {}", at + 1)));
    }
    let name = match &export.description.logger.serial {
        Some(serial) if logger.0.len() > 1 => serial.clone(),
        _ if all.iter().filter(|other| stem(other) == stem(export)).count() > 1 => export.shown.clone(),
        _ => stem(export),
    };
    let is_told_apart = !parts.is_empty();
    if !is_one_logger || !is_told_apart {
        parts.insert(0, name);
    }
    parts.extend((record.asked > 0 && !is_told_apart).then(|| "humidity".to_owned()));
    as_name(&parts.join("/"))
}

/// Returns the name of a record's column. A name that the header repeats says nothing, so such a record is named by the
/// words that the captions of its columns share.
fn column_name(export: &Export, record: &Record) -> String {
    let description = &export.description;
    if !description.hints.namesakes.contains_key(&record.column) {
        return record.column.clone();
    }
    let is_shared = |word: &&str| {
        record.extremes.iter().all(|one| caption(description, one).split(' ').any(|own| own == *word))
    };
    let shared = Vec::from_iter(caption(description, &record.column).split(' ').filter(is_shared));
    if shared.is_empty() { record.column.clone() } else { shared.join(" ") }
}

/// Converts a text to a name that a manifest accepts. A long text is shortened in the middle.
pub(crate) fn as_name(text: &str) -> String {
    let all: Vec<char> = inquisitor_report::printable(text).replace("${", "$ {").chars().collect();
    if all.len() <= MAX_ID {
        return all.into_iter().collect();
    }
    all[..MAX_ID / 2].iter().chain(&['…']).chain(&all[all.len() - MAX_ID / 2..]).collect()
}

fn literals(value: Value) -> Value {
    match value {
        Value::String(text) => secret::escape(&text).into(),
        Value::Array(items) => items.into_iter().map(literals).collect(),
        Value::Object(fields) => fields.into_iter().map(|(name, value)| (name, literals(value))).collect(),
        other => other,
    }
}
