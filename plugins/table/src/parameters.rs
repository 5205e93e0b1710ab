//! The parameters, and how they match the substrate's columns.

use std::collections::BTreeMap;

use inquisitor_columns::notes;
use inquisitor_columns::substrate::{named, unit_or};
use inquisitor_labels::Reader;
use inquisitor_sdk::{Accuracy, ColumnInfo, ColumnType, Error, Value, is_quantity_name};
use schemars::JsonSchema;
use serde::Deserialize;

/// Most columns that one table may read.
const MAX_COLUMNS: usize = 64;

/// A column or a list of them.
#[derive(Debug, Clone, PartialEq, Deserialize, JsonSchema)]
#[serde(untagged)]
pub(crate) enum Names {
    /// One column.
    One(String),
    /// Several columns.
    Many(Vec<String>),
}

impl Names {
    /// Each name with its JSON Pointer below `pointer`.
    pub(crate) fn with_pointers(&self, pointer: &str) -> Vec<(&str, String)> {
        match self {
            Self::One(name) => vec![(name.as_str(), pointer.to_owned())],
            Self::Many(names) => names
                .iter()
                .enumerate()
                .map(|(index, name)| (name.as_str(), format!("{pointer}/{index}")))
                .collect(),
        }
    }
}

/// A standard uncertainty for all readings, or the column that holds one for each.
#[derive(Debug, Clone, PartialEq, Deserialize, JsonSchema)]
#[serde(untagged)]
pub(crate) enum Uncertainty {
    /// The same for each reading, in the unit of the value.
    Constant(f64),
    /// A number column.
    Column(String),
}

/// The column of times, or `false`.
#[derive(Debug, Clone, PartialEq, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "write the name of a column, or `false`")]
pub(crate) enum Time {
    /// A column of timestamps.
    Column(String),
    /// `false`: the rows have no times.
    Used(bool),
}

/// A value to select rows by.
#[derive(Debug, Clone, PartialEq, Deserialize, JsonSchema)]
#[serde(untagged)]
pub(crate) enum Wanted {
    /// True or false.
    Boolean(bool),
    /// An integer.
    Integer(i64),
    /// A number.
    Number(f64),
    /// A text.
    Text(String),
}

impl Wanted {
    pub(crate) fn value(&self) -> Value {
        match self {
            Self::Boolean(boolean) => (*boolean).into(),
            Self::Integer(integer) => (*integer).into(),
            Self::Number(number) => (*number).into(),
            Self::Text(text) => text.as_str().into(),
        }
    }
}

/// A step takes no parameters from the manifest.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("x-inquisitor-round" = true))]
pub(crate) struct Step {
    /// The host sets this for a round of a watch, because the schema has `x-inquisitor-round`.
    #[serde(default, rename = "inquisitor:round")]
    #[schemars(skip)]
    pub(crate) is_round: bool,
}

/// Parameters of the instrument.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("x-inquisitor-only-reads-rows" = true, "x-inquisitor-stays-open" = true))]
#[schemars(extend("x-inquisitor-columns" = {
    "parameters": {
        "value": { "type": "number" },
        "extremes": { "type": "number" },
        "uncertainty": { "type": "number" },
        "where": { "type": "text" },
        "channel": { "type": "text" },
        "time": { "type": "timestamp", "default": "time" }
    }
}))]
pub(crate) struct Parameters {
    /// The column that holds the values, or a list of columns.
    pub(crate) value: Names,
    /// Further columns of the same sensor, such as the minimum and the maximum of each interval. Only beside one column of
    /// numbers in `value`.
    #[serde(default)]
    pub(crate) extremes: Vec<String>,
    /// Whether rows with the same time are all of this sensor, however much they differ.
    #[serde(default)]
    pub(crate) repeats: bool,
    /// Whether the sensor writes a row only when its value changes. Each value then holds until the next row, and a row
    /// without a value begins a loss.
    #[serde(default)]
    pub(crate) on_change: bool,
    /// Name of the quantity that the values are of; by default the column's name, or the last part of a dotted path. Only
    /// where there is one column.
    pub(crate) quantity: Option<String>,
    /// UCUM code of the values' unit; by default that of the column, else `1`.
    #[schemars(extend("format" = "ucum"))]
    pub(crate) unit: Option<String>,
    /// The column that holds the time of each row. By default `time` or `timestamp`, else the only one
    /// of timestamps. `false` ignores the times, for rows that are separate items and no record over time.
    pub(crate) time: Option<Time>,
    /// Standard uncertainty (k = 1) of the values: a number in their unit, or the name of a column that holds one for
    /// each row.
    pub(crate) uncertainty: Option<Uncertainty>,
    /// In place of `uncertainty`, what a data sheet says: the true value lies within ± this of the reading, in its unit.
    /// Write `0.3`, or `{ percent_of_reading: 0.5, percent_of_range: 0.1, range: 10, absolute: 0.02 }`.
    pub(crate) accuracy: Option<Accuracy>,
    /// Only rows in which each of these columns equals the value.
    #[serde(default, rename = "where")]
    pub(crate) conditions: BTreeMap<String, Wanted>,
    /// The column that says which sensor a row is from. By default any column or field with a name such as `device`, if
    /// it shows several sensors. Each sensor is a channel.
    pub(crate) channel: Option<String>,
    /// Columns or fields that are mere labels, although they look like the id or the status of a sensor.
    #[serde(default)]
    pub(crate) ignore: Vec<String>,
    /// How far to trust the readings, 0 to 1.
    #[serde(default = "full_confidence")]
    #[schemars(range(min = 0.0, max = 1.0))]
    pub(crate) confidence: f64,
}

fn full_confidence() -> f64 {
    1.0
}

impl Parameters {
    /// Checks the parameters. An accuracy that is the same for all readings becomes their standard uncertainty.
    pub(crate) fn checked(mut self) -> Result<Self, Error> {
        match (self.accuracy, &self.uncertainty) {
            (None, _) => {}
            (Some(_), Some(_)) => {
                return Err(Error::invalid(
                    "/accuracy",
                    "says the same as `uncertainty`; give only one of them",
                ));
            }
            // A plain zero says that the values are exact.
            (Some(Accuracy::Absolute(0.0)), None) => {}
            (Some(accuracy), None) => accuracy.check().map_err(|why| Error::invalid("/accuracy", why))?,
        }
        if let Some(constant) = self.accuracy.and_then(|accuracy| accuracy.constant()) {
            (self.accuracy, self.uncertainty) = (None, Some(Uncertainty::Constant(constant)));
        }
        self.check()?;
        Ok(self)
    }

    /// Check everything that does not need the substrate.
    fn check(&self) -> Result<(), Error> {
        let names = self.value.with_pointers("/value");
        if names.is_empty() || names.len() > MAX_COLUMNS {
            return Err(Error::invalid("/value", format!("must name 1 to {MAX_COLUMNS} columns")));
        }
        if !self.extremes.is_empty() && (names.len() > 1 || self.extremes.len() >= MAX_COLUMNS) {
            let message = format!("takes fewer than {MAX_COLUMNS} columns, beside one column in `value`");
            return Err(Error::invalid("/extremes", message));
        }
        if let Some(quantity) = &self.quantity {
            if names.len() > 1 {
                return Err(Error::invalid(
                    "/quantity",
                    "is only for one column; of several, each has its own name",
                ));
            }
            if !is_quantity_name(quantity) {
                return Err(Error::invalid(
                    "/quantity",
                    "must be lower-case letters, digits and underscores, a letter first",
                ));
            }
        }
        if self.time == Some(Time::Used(true)) {
            return Err(Error::invalid(
                "/time",
                "must name a column, or be `false`; leave it out to find the column",
            ));
        }
        if self.unit.as_deref() == Some("") {
            return Err(Error::invalid(
                "/unit",
                "must be a UCUM code; `1` is that of a value without a unit",
            ));
        }
        if let Some(Uncertainty::Constant(uncertainty)) = self.uncertainty
            && !(uncertainty.is_finite() && uncertainty >= 0.0)
        {
            return Err(Error::invalid("/uncertainty", "must be zero or more"));
        }
        if !(0.0..=1.0).contains(&self.confidence) {
            return Err(Error::invalid("/confidence", "must lie between 0 and 1"));
        }
        Ok(())
    }
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct ValueColumn {
    pub(crate) name: String,
    pub(crate) kind: ColumnType,
    pub(crate) quantity: String,
    pub(crate) unit: String,
}

/// The parameters, matched with the substrate's columns.
#[derive(Debug)]
pub(crate) struct Plan<'a> {
    pub(crate) values: Vec<ValueColumn>,
    pub(crate) time: Option<String>,
    pub(crate) uncertainty: Option<Uncertainty>,
    /// In place of `uncertainty`, if it depends on the reading.
    pub(crate) accuracy: Option<Accuracy>,
    pub(crate) conditions: BTreeMap<String, &'a Wanted>,
    /// A column that may name the sensor of each row, although the parameters do not mention it.
    pub(crate) label: Option<String>,
    channel: Option<String>,
    ignored: &'a [String],
    /// Whether `time` is `false`.
    has_separate_items: bool,
    pub(crate) confidence: f64,
    pub(crate) repeats: bool,
    pub(crate) on_change: bool,
}

impl<'a> Plan<'a> {
    /// Match the parameters with the columns.
    ///
    /// # Errors
    /// Points to the parameter if its column does not exist, or has a type that cannot be used.
    pub(crate) fn new(parameters: &'a Parameters, columns: &[ColumnInfo]) -> Result<Self, Error> {
        let mut values = parameters
            .value
            .with_pointers("/value")
            .into_iter()
            .map(|(name, pointer)| value_column(parameters, columns, name, &pointer))
            .collect::<Result<Vec<_>, _>>()?;
        for (at, one) in values.iter().enumerate() {
            if let Some(other) =
                values[..at].iter().find(|other| other.quantity == one.quantity && other.name != one.name)
            {
                let message = format!(
                    "`{}` and `{}` would both be the quantity `{}`; give each an instrument of its own",
                    other.name, one.name, one.quantity
                );
                return Err(Error::invalid(format!("/value/{at}"), message));
            }
        }
        for (at, name) in parameters.extremes.iter().enumerate() {
            values.push(extreme_column(&values[0], columns, name, &format!("/extremes/{at}"))?);
        }
        let time = match &parameters.time {
            Some(Time::Used(_)) => None,
            Some(Time::Column(name)) => {
                let column = named(columns, name, "/time")?;
                if column.kind != ColumnType::Timestamp {
                    return Err(Error::invalid("/time", column.no_times()));
                }
                Some(column.name.clone())
            }
            None => ColumnInfo::of_times(columns)?.map(str::to_owned),
        };
        if parameters.on_change && (time.is_none() || !values.iter().all(|one| is_numeric(one.kind))) {
            return Err(Error::invalid("/on_change", "needs a column of times, and numbers in `value`"));
        }
        let mut uncertainty = parameters.uncertainty.clone();
        if let Some(Uncertainty::Column(name)) = &mut uncertainty {
            let column = named(columns, name, "/uncertainty")?;
            name.clone_from(&column.name);
            if !is_numeric(column.kind) {
                return Err(Error::invalid("/uncertainty", not_of(column, "numbers")));
            }
            if let Some(unit) = &column.unit
                && let Some(other) = values.iter().find(|value| value.unit != *unit)
            {
                let message =
                    format!("column `{name}` is in `{unit}`, and `{}` in `{}`", other.name, other.unit);
                return Err(Error::invalid("/uncertainty", message));
            }
        }
        if (parameters.uncertainty.is_some() || parameters.accuracy.is_some())
            && let Some(column) = values.iter().find(|column| !is_numeric(column.kind))
        {
            return Err(Error::invalid(
                if parameters.accuracy.is_some() { "/accuracy" } else { "/uncertainty" },
                format!(
                    "column `{}` holds {} values, which have no uncertainty",
                    column.name,
                    column.kind.name()
                ),
            ));
        }
        let mut conditions = BTreeMap::new();
        for (name, wanted) in &parameters.conditions {
            let pointer = format!("/where/{}", name.replace('~', "~0").replace('/', "~1"));
            if conditions.insert(named(columns, name, &pointer)?.name.clone(), wanted).is_some() {
                return Err(Error::invalid(pointer, "names the same column as another condition"));
            }
        }
        let is_label = |column: &&ColumnInfo| {
            let is_used = values.iter().any(|value| value.name == column.name);
            column.kind == ColumnType::Text
                && !is_used
                && !conditions.contains_key(&column.name)
                && column.name != notes::COLUMN
        };
        Ok(Self {
            channel: parameters.channel.as_ref().map(|name| channel_column(columns, name)).transpose()?,
            ignored: &parameters.ignore,
            has_separate_items: parameters.time == Some(Time::Used(false)),
            label: columns.iter().find(is_label).map(|column| column.name.clone()),
            values,
            time,
            uncertainty,
            accuracy: parameters.accuracy,
            conditions,
            confidence: parameters.confidence,
            repeats: parameters.repeats,
            on_change: parameters.on_change,
        })
    }

    /// Returns what the instrument reads. `is_round` is true in a watch, where rows without times form a record too.
    pub(crate) fn reader(&self, is_round: bool) -> Reader<'_> {
        Reader {
            values: self.values.iter().map(|value| (value.name.as_str(), value.quantity.as_str())).collect(),
            time: self.time.as_deref(),
            uncertainty: match &self.uncertainty {
                Some(Uncertainty::Column(name)) => Some(name),
                _ => None,
            },
            conditions: self
                .conditions
                .iter()
                .map(|(column, wanted)| (column.as_str(), wanted.value()))
                .collect(),
            conditions_at: "/where",
            channel: self.channel.as_deref(),
            ignored: self.ignored,
            is_record: self.time.is_some() || (is_round && !self.has_separate_items),
        }
    }
}

fn channel_column(columns: &[ColumnInfo], name: &str) -> Result<String, Error> {
    let column = named(columns, name, "/channel")?;
    if !matches!(column.kind, ColumnType::Text | ColumnType::Integer) {
        return Err(Error::invalid("/channel", not_of(column, "texts or integers")));
    }
    Ok(column.name.clone())
}

fn value_column(
    parameters: &Parameters,
    columns: &[ColumnInfo],
    name: &str,
    pointer: &str,
) -> Result<ValueColumn, Error> {
    let column = named(columns, name, pointer)?;
    if matches!(column.kind, ColumnType::Bytes | ColumnType::Timestamp) {
        return Err(Error::invalid(pointer, not_of(column, "numbers, integers, booleans or texts")));
    }
    // A text or a boolean has no unit, so the parameters probably name the wrong column.
    if let Some(unit) = &parameters.unit
        && unit != "1"
        && !is_numeric(column.kind)
    {
        return Err(Error::invalid(pointer, format!("{}, and `unit` is {unit}", not_of(column, "numbers"))));
    }
    let by_default =
        || name.rsplit_once('.').map_or_else(|| name.to_owned(), |(_, last)| last.to_lowercase());
    let quantity = parameters.quantity.clone().unwrap_or_else(by_default);
    if !is_quantity_name(&quantity) {
        return Err(Error::invalid(
            pointer,
            format!(
                "`{name}` is no name for a quantity (lower case, digits, underscores); give one with `quantity`"
            ),
        ));
    }
    let unit = unit_or(column, parameters.unit.as_deref())?.unwrap_or("1").to_owned();
    Ok(ValueColumn { name: column.name.clone(), kind: column.kind, quantity, unit })
}

/// A further column with the quantity and the unit of `main`.
fn extreme_column(
    main: &ValueColumn,
    columns: &[ColumnInfo],
    name: &str,
    pointer: &str,
) -> Result<ValueColumn, Error> {
    let column = named(columns, name, pointer)?;
    if !is_numeric(column.kind) || !is_numeric(main.kind) {
        return Err(Error::invalid(pointer, format!("`{name}` and `{}` must both hold numbers", main.name)));
    }
    if let Some(unit) = column.unit.as_ref().filter(|unit| **unit != main.unit) {
        let message = format!("column `{name}` is in `{unit}`, and `{}` in `{}`", main.name, main.unit);
        return Err(Error::invalid(pointer, message));
    }
    Ok(ValueColumn { name: column.name.clone(), kind: column.kind, ..main.clone() })
}

fn is_numeric(kind: ColumnType) -> bool {
    matches!(kind, ColumnType::Number | ColumnType::Integer)
}

fn not_of(column: &ColumnInfo, wanted: &str) -> String {
    format!("column `{}` holds {} values where {wanted} are needed", column.name, column.kind.name())
}
