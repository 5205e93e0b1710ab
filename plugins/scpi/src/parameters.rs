//! The parameters: what to ask the device.

pub(crate) mod waveform;

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::time::Duration;

use inquisitor_sdk::{DeviceValue, Error, tcp};
use schemars::JsonSchema;
use serde::Deserialize;

use self::waveform::Waveform;

/// Parameters of the instrument.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("x-inquisitor-cleanup" = true, "x-inquisitor-procedure" = true))]
pub(crate) struct Parameters {
    /// Where the device is, as `address: "10.0.0.7:5025"`. 5025 is the usual port. Or the name of a serial port, as `address: meter`.
    #[schemars(regex(pattern = tcp::ADDRESS_PATTERN))]
    #[schemars(extend("x-inquisitor-turns" = "device"))]
    pub(crate) address: String,
    /// What to ask in each step, as `queries: [{ ask: "MEAS:VOLT:DC?", quantity: voltage, unit: V }]`.
    #[serde(default)]
    #[schemars(extend("x-inquisitor-turns" = "request"))]
    pub(crate) queries: Vec<Query>,
    /// Commands that are sent after connecting and in each step of a procedure, as `setup: ["CONF:VOLT:DC 10"]`.
    #[serde(default)]
    #[schemars(extend("x-inquisitor-turns" = "setup"))]
    pub(crate) setup: Vec<String>,
    /// A part of the device's answer to `*IDN?`, such as its serial number: another device at this address gives no readings.
    pub(crate) identification: Option<String>,
    /// Seconds that the device may take to connect, and for each answer.
    #[serde(default = "five")]
    #[schemars(range(min = 0.01, max = 3600.0))]
    #[schemars(extend("x-inquisitor-turns" = "request"))]
    pub(crate) timeout: f64,
    /// The query that takes an error from the device's queue; empty for a device that has none.
    #[serde(default = "next_error")]
    pub(crate) error_query: String,
    /// What ends each command: `lf`, `cr` or `crlf`. With `cr` and `crlf`, answers may end with any of them.
    #[serde(default)]
    pub(crate) line_ending: LineEnding,
    /// UCUM codes for units that the device spells in its own way, as `units: { NADC: A }`.
    #[serde(default)]
    #[schemars(extend("x-inquisitor-turns" = "request"))]
    pub(crate) units: BTreeMap<String, String>,
    /// The host sets this for a cleanup step, because the schema has `x-inquisitor-cleanup`.
    #[serde(default, rename = "inquisitor:cleanup")]
    #[schemars(skip)]
    pub(crate) is_cleanup: bool,
    /// The host sets this for the other steps of a procedure, because the schema has `x-inquisitor-procedure`.
    #[serde(default, rename = "inquisitor:procedure")]
    #[schemars(skip)]
    pub(crate) is_procedure: bool,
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
#[schemars(extend(
    "if" = { "anyOf": [{ "required": ["unit_at"] }, { "required": ["text"], "properties": { "text": { "const": true } } }] },
    "else" = { "required": ["unit"] }
))]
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
    /// Whether the value is a text, such as a version. A text has no unit.
    #[serde(default)]
    pub(crate) text: bool,
    /// The end of the range that the device measures in, as `range: 10`. An overload then breaks any limit within it.
    #[schemars(extend("exclusiveMinimum" = 0))]
    pub(crate) range: Option<f64>,
    #[serde(flatten)]
    pub(crate) value: DeviceValue,
}

impl Query {
    pub(crate) fn quantity(&self) -> &str {
        &self.value.meaning().quantity
    }

    pub(crate) fn range_of_accuracy(&self) -> Option<f64> {
        self.value.meaning().accuracy?.range()
    }

    fn is_scaled(&self) -> bool {
        let meaning = self.value.meaning();
        meaning.scale != 1.0 || meaning.offset != 0.0 || !meaning.invalid.is_empty()
    }

    fn check_text(&self, pointer: &str) -> Result<(), Error> {
        let meaning = self.value.meaning();
        let describes_number = self.all
            || self.waveform.is_some()
            || self.range.is_some()
            || self.is_scaled()
            || meaning.unit.is_some()
            || meaning.accuracy.is_some()
            || self.value.unit_at().is_some()
            || self.value.exponent_at().is_some();
        if describes_number {
            let message =
                "reads no number, so its query takes only `ask`, `quantity`, `field`, `where` and `status`";
            return Err(Error::invalid(format!("{pointer}/text"), message));
        }
        self.value.check(pointer)
    }

    /// Names the value that the query reads, as in `READ? #2`.
    pub(crate) fn name(&self) -> String {
        match self.field {
            Some(field) => self.value.name(format!("{} #{field}", self.ask)),
            None => self.value.name(&self.ask),
        }
    }
}

/// The address of a neighbour, such as `UNIT:TEMP?`, `STAT? #2` or `#2`.
pub(crate) struct Address<'a> {
    /// Empty for the answer that has the value.
    pub(crate) ask: &'a str,
    pub(crate) field: Option<NonZeroUsize>,
}

impl<'a> Address<'a> {
    pub(crate) fn parse(text: &'a str) -> Option<Self> {
        let (ask, field) = match text.rsplit_once('#') {
            Some((ask, field)) => (ask.trim(), Some(field.parse().ok()?)),
            None => (text, None),
        };
        if ask.contains('?') || (ask.is_empty() && field.is_some()) {
            Some(Self { ask, field })
        } else {
            None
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
        let pointer = format!("/queries/{index}");
        if query.text {
            query.check_text(&pointer)?;
        } else {
            query.value.check_with_unit(&pointer)?;
        }
        if query.value.meaning().full_range
            && query.waveform.as_ref().is_none_or(|own| own.clipped_at.is_some())
        {
            let message = "applies only to a `waveform` without `clipped_at`; leave it out";
            return Err(Error::invalid(format!("{pointer}/full_range"), message));
        }
        if query.range.is_some() && query.range_of_accuracy().is_some() {
            return Err(Error::invalid(
                format!("{pointer}/range"),
                "is stated in `accuracy` too; leave it out here",
            ));
        }
        if let Some(address) = query.value.neighbours().find(|address| Address::parse(address).is_none()) {
            let message = format!(
                "`{address}` is no address; write a query, or `#2` for a field of the value's own answer"
            );
            return Err(Error::invalid(pointer, message));
        }
        if let Some(waveform) = &query.waveform {
            let pointer = format!("/queries/{index}/waveform");
            if query.all || query.field.is_some() {
                return Err(Error::invalid(pointer, "reads all samples; leave out `all` and `field`"));
            }
            if query.is_scaled() || query.value.neighbours().next().is_some() {
                let message = "has its own `scale` and `offset`, so its query takes only `quantity`, `unit`, `accuracy`, `range` and `full_range`";
                return Err(Error::invalid(pointer, message));
            }
            waveform.check(&pointer)?;
        }
    }
    Ok(())
}
