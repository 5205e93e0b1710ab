//! The parameters: what to ask the device.

pub(crate) mod waveform;

use std::collections::BTreeMap;
use std::time::Duration;

use inquisitor_sdk::{Accuracy, Error, tcp};
use schemars::JsonSchema;
use serde::Deserialize;

use self::waveform::Waveform;

/// Parameters of the instrument.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("x-inquisitor-cleanup" = true))]
pub(crate) struct Parameters {
    /// Where the device is, as `address: "10.0.0.7:5025"`. 5025 is the usual port. Or the name of a serial port, as `address: meter`.
    #[schemars(regex(pattern = tcp::ADDRESS_PATTERN))]
    pub(crate) address: String,
    /// What to ask in each step, as `queries: [{ ask: "MEAS:VOLT:DC?", quantity: voltage, unit: V }]`.
    #[serde(default)]
    pub(crate) queries: Vec<Query>,
    /// Commands that are sent once after connecting, as `setup: ["CONF:VOLT:DC 10"]`.
    #[serde(default)]
    pub(crate) setup: Vec<String>,
    /// A part of the device's answer to `*IDN?`, such as its serial number: another device at this address gives no readings.
    pub(crate) identification: Option<String>,
    /// Seconds that the device may take to connect, and for each answer.
    #[serde(default = "five")]
    #[schemars(range(min = 0.01, max = 3600.0))]
    pub(crate) timeout: f64,
    /// The query that takes an error from the device's queue; empty for a device that has none.
    #[serde(default = "next_error")]
    pub(crate) error_query: String,
    /// What ends each command: `lf`, `cr` or `crlf`. With `cr` and `crlf`, answers may end with any of them.
    #[serde(default)]
    pub(crate) line_ending: LineEnding,
    /// UCUM codes for units that the device spells in its own way, as `units: { NADC: A }`.
    #[serde(default)]
    pub(crate) units: BTreeMap<String, String>,
    /// The host sets this for a cleanup step, because the schema has `x-inquisitor-cleanup`.
    #[serde(default, rename = "inquisitor:cleanup")]
    #[schemars(skip)]
    pub(crate) is_cleanup: bool,
}

/// What ends a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum LineEnding {
    #[default]
    Lf,
    Cr,
    Crlf,
}

impl LineEnding {
    pub(crate) fn text(self) -> &'static str {
        match self {
            Self::Lf => "\n",
            Self::Cr => "\r",
            Self::Crlf => "\r\n",
        }
    }
}

/// Parameters of a step.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Step {
    /// Commands that are sent before the queries, as `commands: ["OUTP ON"]`. A step may have only commands.
    #[serde(default)]
    pub(crate) commands: Vec<String>,
    /// What to ask in this step, in place of the instrument's own queries.
    #[serde(default)]
    pub(crate) queries: Vec<Query>,
}

/// A question, and what its answer is.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Query {
    /// The query, as `ask: "MEAS:VOLT:DC?"`.
    pub(crate) ask: String,
    /// Which of the values that commas or semicolons separate in the answer, from 1: `field: 2` is the second.
    #[schemars(range(min = 1))]
    pub(crate) field: Option<usize>,
    /// Whether each value of the answer is a reading of this quantity, as of a meter that gives many samples at once.
    #[serde(default)]
    pub(crate) all: bool,
    /// How to read an answer that is a binary block of samples, as `waveform: { format: i16, sample_interval: ":WAV:XINC?" }`.
    pub(crate) waveform: Option<Waveform>,
    /// What the answer is a value of, as `quantity: voltage`.
    #[schemars(regex(pattern = r"^[a-z][a-z0-9_]{0,63}$"))]
    pub(crate) quantity: String,
    /// UCUM code of the answer's unit, as `unit: V`; `unit: "1"` where it has none.
    #[schemars(length(min = 1))]
    #[schemars(extend("format" = "ucum"))]
    pub(crate) unit: String,
    /// The accuracy in the data sheet: `accuracy: { percent_of_reading: 0.0035, percent_of_range: 0.0005, range: 10 }`, or
    /// `accuracy: 0.3` in the unit. Without it nobody knows how uncertain the readings are.
    pub(crate) accuracy: Option<Accuracy>,
}

impl Query {
    /// Names the value that the query reads, as in `READ? #2`.
    pub(crate) fn name(&self) -> String {
        match self.field {
            Some(field) => format!("{} #{field}", self.ask),
            None => self.ask.clone(),
        }
    }
}

fn five() -> f64 {
    5.0
}

fn next_error() -> String {
    "SYST:ERR?".to_owned()
}

impl Parameters {
    pub(crate) fn check(&self) -> Result<(), Error> {
        check_queries(&self.queries)
    }

    pub(crate) fn timeout(&self) -> Duration {
        Duration::try_from_secs_f64(self.timeout).unwrap_or(Duration::from_secs(5))
    }
}

/// Checks that the schema cannot express.
pub(crate) fn check_queries(queries: &[Query]) -> Result<(), Error> {
    for (index, query) in queries.iter().enumerate() {
        // Only queries get an answer. For a command, the instrument would wait in vain.
        if !query.ask.contains('?') {
            let message = format!("is no query, which has a question mark: write `ask: \"{}?\"`", query.ask);
            return Err(Error::invalid(format!("/queries/{index}/ask"), message));
        }
        if let Some(Err(message)) = query.accuracy.map(|accuracy| accuracy.check()) {
            return Err(Error::invalid(format!("/queries/{index}/accuracy"), message));
        }
        if let Some(waveform) = &query.waveform {
            let pointer = format!("/queries/{index}/waveform");
            if query.all || query.field.is_some() {
                return Err(Error::invalid(pointer, "reads all samples; leave out `all` and `field`"));
            }
            waveform.check(&pointer)?;
        }
    }
    Ok(())
}
