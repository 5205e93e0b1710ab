//! Parameters of a probe.

use inquisitor_sdk::{Accuracy, Error};
use schemars::JsonSchema;
use serde::Deserialize;

/// Where the true values come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    /// A column of the substrate.
    Substrate,
    /// A simulation.
    Simulated,
}

/// A step of a probe takes no parameters from the manifest.
#[derive(Debug, Clone, Copy, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("x-inquisitor-round" = true))]
pub struct Step {
    /// The host sets this for a round of a watch, because the schema has `x-inquisitor-round`.
    #[serde(default, rename = "inquisitor:round")]
    #[schemars(skip)]
    pub(crate) is_round: bool,
}

/// Parameters of a probe.
// `A` is the type of the accuracy: a plain number, or any [`Accuracy`].
#[derive(Debug, Clone, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default = "Parameters::<A>::unset")]
#[schemars(extend("x-inquisitor-columns" = {
    "parameters": {
        "column": { "type": "number", "default_is_quantity": true },
        "sensor_column": { "type": "text", "default": "sensor", "with": "sensor" },
        "time": { "type": "timestamp", "default": "time" }
    },
    "unless": { "source": "simulated" }
}))]
#[schemars(extend("x-inquisitor-simulates" = ["source", "baseline", "deviation"]))]
pub struct Parameters<A = f64> {
    /// `substrate` or `simulated`. By default the substrate where the inquiry has one, else a simulation.
    pub source: Option<Source>,
    /// The substrate's column to read. By default the one whose name or unit says that it holds the quantity.
    pub column: Option<String>,
    /// The substrate's column of times. By default `time` or `timestamp`, else the only one of
    /// timestamps.
    pub time: Option<String>,
    /// Read only the rows of this sensor.
    pub sensor: Option<String>,
    /// The substrate's column that names the sensor. By default `sensor`.
    pub sensor_column: Option<String>,
    /// UCUM code of the unit of the values, where it is not the column's or the usual one. Every other number here is
    /// in this unit.
    #[schemars(extend("format" = "ucum"))]
    pub unit: Option<String>,
    /// Added to each value after the gain.
    pub offset: f64,
    /// Each value is multiplied by this.
    pub gain: f64,
    /// Standard deviation of the noise that is added to each value.
    #[schemars(range(min = 0.0))]
    pub noise: f64,
    /// The step to which values are rounded; it contributes step/√12 to the uncertainty.
    pub precision: Option<f64>,
    /// The true value lies within ± this of the reading; it contributes accuracy/√3 to the uncertainty. Write `0.3`, or
    /// `{ percent_of_reading: 0.5, percent_of_range: 0.1, range: 100, absolute: 0.2 }`.
    pub accuracy: Option<A>,
    /// How far to trust the readings, 0 to 1. Simulated ones get at most 0.5.
    #[schemars(range(min = 0.0, max = 1.0))]
    pub confidence: f64,
    /// Mean of the simulated values.
    pub baseline: Option<f64>,
    /// Standard deviation of the simulated values.
    #[schemars(range(min = 0.0))]
    pub deviation: Option<f64>,
}

impl Default for Parameters {
    fn default() -> Self {
        Self::unset()
    }
}

impl From<Parameters> for Parameters<Accuracy> {
    fn from(plain: Parameters) -> Self {
        Self {
            source: plain.source,
            column: plain.column,
            time: plain.time,
            sensor: plain.sensor,
            sensor_column: plain.sensor_column,
            unit: plain.unit,
            offset: plain.offset,
            gain: plain.gain,
            noise: plain.noise,
            precision: plain.precision,
            accuracy: plain.accuracy.map(Accuracy::Absolute),
            confidence: plain.confidence,
            baseline: plain.baseline,
            deviation: plain.deviation,
        }
    }
}

impl<A> Parameters<A> {
    pub(crate) fn unset() -> Self {
        Self {
            source: None,
            column: None,
            time: None,
            sensor: None,
            sensor_column: None,
            unit: None,
            offset: 0.0,
            gain: 1.0,
            noise: 0.0,
            precision: None,
            accuracy: None,
            confidence: 1.0,
            baseline: None,
            deviation: None,
        }
    }
}

impl Parameters<Accuracy> {
    pub(crate) fn sensor_column(&self) -> &str {
        self.sensor_column.as_deref().unwrap_or("sensor")
    }

    /// Check everything that does not need the substrate.
    pub(crate) fn check(&self) -> Result<(), Error> {
        // A plain zero says that the values are exact.
        if let Some(accuracy) = self.accuracy.filter(|accuracy| *accuracy != Accuracy::Absolute(0.0)) {
            accuracy.check().map_err(|why| Error::invalid("/accuracy", why))?;
        }
        for (pointer, value) in [("/noise", Some(self.noise)), ("/deviation", self.deviation)] {
            if value.is_some_and(|value| !(value.is_finite() && value >= 0.0)) {
                return Err(Error::invalid(pointer, "must be zero or more"));
            }
        }
        if self.precision.is_some_and(|step| !(step.is_finite() && step > 0.0)) {
            return Err(Error::invalid("/precision", "must be more than zero; leave it out to not round"));
        }
        if !self.gain.is_finite() || self.gain == 0.0 {
            return Err(Error::invalid("/gain", "must not be zero: every reading would be the offset"));
        }
        if !(0.0..=1.0).contains(&self.confidence) {
            return Err(Error::invalid("/confidence", "must lie between 0 and 1"));
        }
        if self.unit.as_deref() == Some("") {
            return Err(Error::invalid("/unit", "must be a UCUM code"));
        }
        Ok(())
    }
}
