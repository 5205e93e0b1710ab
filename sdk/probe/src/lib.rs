//! A scalar probe: the common part of instruments for one continuous quantity, such as a temperature.
//!
//! A probe reads the true values from a column of the substrate, or simulates them if there is none. It answers as a
//! real sensor would: with an offset, a gain, noise and a finite resolution. It is not an instrument by itself: an
//! instrument's crate defines its [`Kind`] and forwards its calls to the probe.
//!
//! # Uncertainty
//! Each reading `y = gain · x + offset + noise`, rounded to `precision`, has the combined standard uncertainty of the
//! GUM (JCGM 100:2008, 5.1.2), of independent contributions:
//!
//! | contribution | distribution | standard uncertainty | GUM |
//! |---|---|---|---|
//! | `noise`, a standard deviation | normal | noise | 4.2 |
//! | `accuracy` a, the true value lies within ± a | rectangular | a / √3 | 4.3.7 |
//! | `precision` d, the step of the display | rectangular, ± d/2 | d / √12 | F.2.2.1 |
//!
//! An accuracy with a percentage gives each reading its own a. A reading that the accuracy does not cover has no uncertainty.
//!
//! If none of the three is given, the uncertainty of a reading from the substrate is unknown, and the reading has
//! none. A simulated reading estimates the mean of the simulation. It differs from that mean by `deviation`, which is
//! a further contribution.
//!
//! Where to start reading: [`Parameters`], then [`Probe`].

#![deny(missing_docs, unsafe_code)]

mod parameters;
mod response;

use std::collections::BTreeMap;

use inquisitor_columns::substrate::{measuring, named, unit_or};
use inquisitor_labels::{Labels, Marks, Meaning, Reader};
use inquisitor_sdk::{
    Accuracy, Calibration, Change, ColumnInfo, ColumnType, Context, Error, Observation, Reading, Selection,
    Series, SeriesBuilder, Value, log,
};

pub use parameters::{Parameters, Source, Step};
use response::Response;

/// Rows that are requested at a time.
const BATCH_ROWS: u32 = 16_384;
/// The most faults of a sensor that one call reports as losses. The readings of further ones still count only as bad news.
const MAX_FAULTS: usize = 1000;
/// Highest confidence of a simulated reading, because it says nothing about the real world.
pub const SIMULATED_CONFIDENCE: f64 = 0.5;

/// What a probe measures, and which values it simulates.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Kind {
    /// The quantity; also the default name of the column.
    pub quantity: &'static str,
    /// UCUM code of the unit, used if the column has none.
    pub unit: &'static str,
    /// Mean of the simulated values.
    pub baseline: f64,
    /// Standard deviation of the simulated values.
    pub deviation: f64,
    /// Lower and upper limit of the simulated values.
    pub range: (f64, f64),
}

/// An open probe.
#[derive(Debug)]
pub struct Probe {
    kind: Kind,
    parameters: Parameters<Accuracy>,
    response: Response,
}

/// Where the true values come from.
enum Origin {
    /// A column with its unit, the column of its times, and the column that names the sensor of each row.
    Column { name: String, unit: String, time: Option<String>, sensor: Option<String> },
    /// The values are simulated.
    Simulation,
}

/// What a probe has made of the rows.
struct Measured {
    /// The readings without a channel and without marks. Also counts the rows without a value.
    series: SeriesBuilder,
    /// The other readings, by their channel and their marks.
    labelled: BTreeMap<(Option<String>, Marks), SeriesBuilder>,
    /// Has the losses.
    observation: Observation,
}

impl Measured {
    fn series_of(
        &mut self,
        meaning: &Meaning<'_>,
        time: Option<i64>,
        template: &Series,
    ) -> &mut SeriesBuilder {
        let marks = meaning.marks(time);
        if meaning.channel.is_none() && marks == Marks::default() {
            return &mut self.series;
        }
        self.labelled.entry((meaning.channel.as_deref().map(str::to_owned), marks)).or_insert_with(|| {
            let mut template = meaning.of_channel(template);
            template.attributes.extend(marks.attributes());
            SeriesBuilder::like(template)
        })
    }
}

impl Probe {
    /// Open a probe.
    ///
    /// # Errors
    /// Points to the parameter whose value is out of range.
    pub fn open(kind: Kind, parameters: Parameters) -> Result<Self, Error> {
        Self::open_with_accuracy(kind, parameters.into())
    }

    /// As [`Self::open`], for an accuracy that may be a percentage.
    ///
    /// # Errors
    /// Points to the parameter whose value is out of range.
    pub fn open_with_accuracy(kind: Kind, parameters: Parameters<Accuracy>) -> Result<Self, Error> {
        parameters.check()?;
        let response = Response::new(&parameters);
        Ok(Self { kind, parameters, response })
    }

    /// Test that there is something to measure, and record the calibration.
    ///
    /// # Errors
    /// Points to the parameter that does not fit the substrate.
    pub fn calibrate(&self, context: &Context) -> Result<Calibration, Error> {
        self.origin(context)?;
        let mut calibration = Calibration::default()
            .attribute("offset", self.parameters.offset)
            .attribute("gain", self.parameters.gain);
        if let Some(uncertainty) = self.response.uncertainty() {
            calibration = calibration.attribute("standard_uncertainty", uncertainty);
        }
        Ok(calibration)
    }

    /// Measure: every row of the substrate, or one simulated value.
    ///
    /// # Errors
    /// Points to the parameter that does not fit the substrate; errors of the substrate.
    pub fn observe(&self, context: &Context) -> Result<Observation, Error> {
        self.observe_step(Step::default(), context)
    }

    /// Like [`Probe::observe`], but a round of a watch may be without a row of this probe.
    ///
    /// # Errors
    /// Points to the parameter that does not fit the substrate; errors of the substrate.
    pub fn observe_step(&self, step: Step, context: &Context) -> Result<Observation, Error> {
        match self.origin(context)? {
            Origin::Column { name, unit, time, sensor } => {
                self.measure(&name, &unit, time.as_deref(), sensor.as_deref(), step, context)
            }
            Origin::Simulation => self.simulate(context),
        }
    }

    fn origin(&self, context: &Context) -> Result<Origin, Error> {
        let parameters = &self.parameters;
        if parameters.source == Some(Source::Simulated) {
            return Ok(Origin::Simulation);
        }
        let Some(columns) = context.substrate().columns_if_any()? else {
            return match parameters.source {
                Some(_) => Err(Error::invalid(
                    "/source",
                    "the inquiry has no substrate; write `simulated` to simulate",
                )),
                None => Ok(Origin::Simulation),
            };
        };
        let column = match &parameters.column {
            Some(name) => named(&columns, name, "/column")?,
            None => measuring(&columns, self.kind.quantity, self.kind.unit, "/column")?,
        };
        if !matches!(column.kind, ColumnType::Number | ColumnType::Integer) {
            return Err(Error::invalid("/column", not_of(column, "numbers")));
        }
        let time = match &parameters.time {
            Some(time) => {
                let column = named(&columns, time, "/time")?;
                if column.kind != ColumnType::Timestamp {
                    return Err(Error::invalid("/time", not_of(column, "timestamps")));
                }
                Some(column.name.clone())
            }
            None => ColumnInfo::of_times(&columns)?.map(str::to_owned),
        };
        let sensor =
            parameters.sensor.as_ref().map(|_| named(&columns, parameters.sensor_column(), "/sensor"));
        let sensor = sensor.transpose()?.map(|column| column.name.clone());
        let unit = unit_or(column, parameters.unit.as_deref())?.unwrap_or(self.kind.unit);
        Ok(Origin::Column { name: column.name.clone(), unit: unit.to_owned(), time, sensor })
    }

    fn measure(
        &self,
        name: &str,
        unit: &str,
        time: Option<&str>,
        sensor_column: Option<&str>,
        step: Step,
        context: &Context,
    ) -> Result<Observation, Error> {
        let mut reader = Reader {
            values: vec![(name, self.kind.quantity)],
            time,
            conditions_at: "/sensor",
            is_record: time.is_some() || step.is_round,
            ..Reader::default()
        };
        if let Some((column, sensor)) = sensor_column.zip(self.parameters.sensor.as_ref()) {
            Self::each_row_names_its_sensor(name, column, context)?;
            reader.conditions.push((column, sensor.as_str().into()));
        }
        let columns = context.substrate().columns()?;
        let mut template =
            Series::of(self.kind.quantity, Vec::new()).unit(unit).confidence(self.parameters.confidence);
        if let Some(uncertainty) = self.response.uncertainty() {
            template = template.uncertainty(uncertainty);
        }
        if let Some(sensor) = &self.parameters.sensor {
            template = template.attribute("sensor", sensor.as_str());
        }
        let template = self.response.declared_in(template);
        let Measured { series, labelled, mut observation } =
            Labels::read(reader, &columns, context, |labels| {
                self.read_rows(name, time, &template, labels, context)
            })?;
        let absent = series.skipped();
        if absent > 0 {
            log::warn!(rows = absent; "{absent} rows have no {name}; they are left out");
        }
        if series.is_empty() && labelled.is_empty() {
            // A round often has only the rows of other sensors. After a failure, those would count as unread.
            if step.is_round {
                return Ok(context.observation());
            }
            return Err(Error::failed(match &self.parameters.sensor {
                Some(sensor) => format!("the substrate has no {name} of the sensor `{sensor}`"),
                None => format!("the substrate has no {name}"),
            }));
        }
        for series in labelled.into_values().chain([series]) {
            series.finish(&mut observation)?;
        }
        Ok(observation)
    }

    fn read_rows(
        &self,
        name: &str,
        time: Option<&str>,
        template: &Series,
        labels: &mut Labels<'_>,
        context: &Context,
    ) -> Result<Measured, Error> {
        let mut random = context.random();
        let mut measured = Measured {
            series: SeriesBuilder::like(template.clone()),
            labelled: BTreeMap::new(),
            observation: context.observation(),
        };
        for batch in context.substrate().rows(&labels.selection())?.batch_rows(BATCH_ROWS) {
            if context.cancelled() {
                return Err(Error::failed("the inquiry was cancelled"));
            }
            let batch = batch?;
            let cells = batch.f64_column(name)?;
            let moments = time.map(|time| batch.time_column(time)).transpose()?;
            let runs = labels.runs(&batch)?;
            for rows in runs.rows() {
                let meaning = labels.note(0, &runs, rows.clone())?;
                for row in rows {
                    let time = moments.as_ref().and_then(|moments| moments.get(row).copied());
                    let Some(value) = cells.get(row).filter(|value| value.is_finite()) else {
                        measured.series.skip(time);
                        continue;
                    };
                    if moments.is_some() && time.is_none() {
                        return Err(Error::failed(format!(
                            "a {name} of {value} has no time, so nobody knows when it was so; mend the row, or leave it out"
                        )));
                    }
                    self.note_fault(&meaning, time, context, &mut measured.observation)?;
                    let reading = self.response.of(*value, &mut random);
                    let series = measured.series_of(&meaning, time, template);
                    series.push(reading, time, self.response.own_uncertainty(reading));
                }
            }
            SeriesBuilder::check_limit(measured.labelled.values().chain([&measured.series]))?;
        }
        Ok(measured)
    }

    /// The true value of a faulty sensor is lost. Its reading stays, because it still counts as bad news.
    fn note_fault(
        &self,
        meaning: &Meaning<'_>,
        time: Option<i64>,
        context: &Context,
        observation: &mut Observation,
    ) -> Result<(), Error> {
        if let Some(status) = meaning.fault.as_ref().filter(|_| observation.losses().len() < MAX_FAULTS) {
            let time = time.unwrap_or_else(|| context.now());
            observation.note_loss(
                self.kind.quantity,
                time,
                time,
                &format!("a row has the status {status:?}"),
            )?;
        }
        Ok(())
    }

    /// Tables for people often name a sensor only in the first row of its block. Which rows below are its own would be a guess.
    fn each_row_names_its_sensor(name: &str, sensor: &str, context: &Context) -> Result<(), Error> {
        let mut row = 0;
        for batch in context.substrate().rows(&Selection::columns([name, sensor]))?.batch_rows(BATCH_ROWS) {
            let batch = batch?;
            let cells = batch.f64_column(name)?;
            for at in 0..batch.rows() {
                row += 1;
                let names_none = |value: Option<Value>| match value {
                    None => true,
                    Some(Value::Text(text)) => text.trim().is_empty(),
                    _ => false,
                };
                if cells.get(at).is_some_and(|value| value.is_finite())
                    && names_none(batch.value(sensor, at)?)
                {
                    return Err(Error::failed(format!(
                        "row {row} has a {name} and no `{sensor}`: write in each row whose it is"
                    )));
                }
            }
        }
        Ok(())
    }

    fn simulate(&self, context: &Context) -> Result<Observation, Error> {
        log::warn!("this {} is simulated: it says nothing of the world", self.kind.quantity);
        let mut random = context.random();
        let mean = self.parameters.baseline.unwrap_or(self.kind.baseline);
        let deviation = self.parameters.deviation.unwrap_or(self.kind.deviation);
        let truth = random.normal(mean, deviation).clamp(self.kind.range.0, self.kind.range.1);
        let value = self.response.of(truth, &mut random);
        let mut reading = Reading::of(self.kind.quantity, value)
            .unit(self.parameters.unit.as_deref().unwrap_or(self.kind.unit))
            .confidence(self.parameters.confidence.min(SIMULATED_CONFIDENCE))
            .at(context.now())
            .changed(Change::Simulated);
        let stated = self.response.own_uncertainty(value).or(self.response.uncertainty());
        reading.uncertainty = Some(stated.unwrap_or(0.0).hypot(deviation));
        let mut observation = context.observation();
        observation.push(reading)?;
        Ok(observation)
    }
}

fn not_of(column: &ColumnInfo, wanted: &str) -> String {
    format!("column `{}` holds {} values where {wanted} are needed", column.name, column.kind.name())
}

#[cfg(test)]
mod tests;
