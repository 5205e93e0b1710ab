//! The parameters: which registers to read, and how they encode numbers.

use std::time::Duration;

use inquisitor_sdk::{DeviceValue, Error, ProfileStep, tcp};
use schemars::JsonSchema;
use serde::Deserialize;

/// Parameters of the instrument.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("x-inquisitor-cleanup" = true, "x-inquisitor-writes" = true))]
pub(crate) struct Parameters {
    /// Where the device is, as `address: "10.0.0.5:502"`. 502 is the usual port. Or the name of a serial port, as `address: bus`.
    #[schemars(regex(pattern = tcp::ADDRESS_PATTERN))]
    #[schemars(extend("x-inquisitor-turns" = "device"))]
    pub(crate) address: String,
    /// The device behind the address (its unit identifier): 1 unless it is a gateway or a serial bus with several.
    #[serde(default = "first")]
    #[schemars(extend("x-inquisitor-turns" = "unit"))]
    pub(crate) device: u8,
    /// What to read, as `registers: [{ at: 0, type: float32, quantity: temperature, unit: Cel }]`.
    #[serde(default)]
    #[schemars(length(max = 1000))]
    #[schemars(extend("x-inquisitor-turns" = "request"))]
    pub(crate) registers: Vec<Register>,
    /// Seconds that the device may take to connect, and for each answer.
    #[serde(default = "five")]
    #[schemars(range(min = 0.01, max = 3600.0))]
    #[schemars(extend("x-inquisitor-turns" = "request"))]
    pub(crate) timeout: f64,
    /// `tcp` or `rtu`. The default is `rtu` for a serial port, and `tcp` otherwise.
    pub(crate) framing: Option<Framing>,
    /// Seconds to wait after connecting, for a device that ignores early requests.
    #[serde(default)]
    #[schemars(range(min = 0.0, max = 3600.0))]
    pub(crate) pause_after_connect: f64,
    /// Seconds to wait between an answer and the next request.
    #[serde(default)]
    #[schemars(range(min = 0.0, max = 3600.0))]
    #[schemars(extend("x-inquisitor-turns" = "request"))]
    pub(crate) pause_between_requests: f64,
    /// Most registers or bits in one request, for a device that takes fewer than the standard allows.
    #[schemars(range(min = 1, max = 2000))]
    #[schemars(extend("x-inquisitor-turns" = "request"))]
    pub(crate) max_registers: Option<u16>,
    /// Whether a request may also read the registers between the wanted ones. That is faster, but reading may clear an alarm.
    #[serde(default)]
    #[schemars(extend("x-inquisitor-turns" = "request"))]
    pub(crate) read_gaps: bool,
    /// The host sets this for a cleanup step, because the schema has `x-inquisitor-cleanup`.
    #[serde(default, rename = "inquisitor:cleanup")]
    #[schemars(skip)]
    pub(crate) is_cleanup: bool,
}

/// Parameters of a step.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Step {
    /// What a procedure writes before the registers are read, as `commands: [{ at: 300, type: int16, scale: 0.1, value: -20 }]`.
    #[serde(default)]
    #[schemars(length(max = 1000))]
    pub(crate) commands: Vec<Command>,
    #[serde(flatten)]
    pub(crate) listing: ProfileStep,
}

/// A value to write.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Command {
    /// Address of the first register, from 0: what a manual calls 40001 is `at: 0`.
    pub(crate) at: u16,
    /// `holding` or `coil`; `holding` unless this says otherwise.
    #[serde(default)]
    #[schemars(extend("enum" = ["holding", "coil"]))]
    pub(crate) table: Table,
    /// How the number is held, as `type: float32`; `uint16` unless this says otherwise. Coils have none.
    #[serde(default, rename = "type")]
    pub(crate) kind: Kind,
    /// Of numbers in several registers: `big` where the first register has the highest digits, else `little`.
    #[serde(default)]
    pub(crate) word_order: Order,
    /// Within each register: `big` where the first byte has the highest digits, as the standard says, else `little`.
    #[serde(default)]
    pub(crate) byte_order: Order,
    /// As for reading: the register gets (`value` − `offset`) / `scale`.
    pub(crate) scale: Option<f64>,
    /// Subtracted from the value before `scale`.
    pub(crate) offset: Option<f64>,
    /// A number, or `true` or `false`.
    pub(crate) value: Setting,
    /// Whether to write even one register with function 16, or a coil with function 15. Some devices have only those.
    #[serde(default)]
    pub(crate) multiple: bool,
}

#[derive(Debug, Clone, Copy, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "write a number, `true` or `false`")]
pub(crate) enum Setting {
    Number(f64),
    Boolean(bool),
}

/// How requests and answers are wrapped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Framing {
    Tcp,
    Rtu,
}

/// A value in one register or in several that follow one another.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("if" = { "required": ["unit_at"] }, "else" = { "required": ["unit"] }))]
pub(crate) struct Register {
    /// Address of the first register, from 0: what a manual calls 40001 or 30001 is `at: 0`.
    pub(crate) at: u16,
    /// `holding`, `input`, `coil` or `discrete`; `holding` unless this says otherwise.
    #[serde(default)]
    pub(crate) table: Table,
    /// How the number is held, as `type: float32`; `uint16` unless this says otherwise. Coils and discrete inputs have none.
    #[serde(default, rename = "type")]
    pub(crate) kind: Kind,
    /// Of numbers in several registers: `big` where the first register has the highest digits, else `little`.
    #[serde(default)]
    pub(crate) word_order: Order,
    /// Within each register: `big` where the first byte has the highest digits, as the standard says, else `little`.
    #[serde(default)]
    pub(crate) byte_order: Order,
    /// Reads only this bit of the number, as 0 or 1. The lowest bit is `bit: 0`.
    pub(crate) bit: Option<u8>,
    /// For a table of probes, as `rows: { count: 8, step: 4 }`. `at` is in the first row, and `where` selects the row.
    pub(crate) rows: Option<Rows>,
    #[serde(flatten)]
    pub(crate) value: DeviceValue,
}

/// A table whose rows follow one another.
#[derive(Debug, Clone, Copy, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Rows {
    /// The number of rows.
    pub(crate) count: u8,
    /// The number of registers from one row to the next.
    pub(crate) step: u16,
}

/// The four tables of the Modbus data model.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Table {
    #[default]
    Holding,
    Input,
    Coil,
    Discrete,
}

impl Table {
    pub(crate) fn is_of_bits(self) -> bool {
        matches!(self, Self::Coil | Self::Discrete)
    }
}

/// How a number is held.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Kind {
    #[default]
    Uint16,
    Int16,
    Uint32,
    Int32,
    Uint64,
    Int64,
    Float32,
    Float64,
}

/// Whether the part with the highest digits comes first (`big`) or last (`little`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Order {
    #[default]
    Big,
    Little,
}

impl Kind {
    pub(crate) fn words(self) -> u16 {
        match self {
            Self::Uint16 | Self::Int16 => 1,
            Self::Uint32 | Self::Int32 | Self::Float32 => 2,
            Self::Uint64 | Self::Int64 | Self::Float64 => 4,
        }
    }
}

fn first() -> u8 {
    1
}

fn five() -> f64 {
    5.0
}

impl Parameters {
    /// Checks that the schema cannot express.
    pub(crate) fn check(&self) -> Result<(), Error> {
        if self.framing() == Framing::Rtu && self.device == 0 {
            let message = "is the broadcast address of Modbus RTU, which no device answers; write the device's own address";
            return Err(Error::invalid("/device", message));
        }
        for (index, register) in self.registers.iter().enumerate() {
            if register.rows.is_some() && register.value.id_addresses().next().is_none() {
                let message = "needs an id that selects the row, as `where: { \"+1\": 4711 }`";
                return Err(Error::invalid(format!("/registers/{index}/rows"), message));
            }
        }
        Ok(())
    }

    pub(crate) fn framing(&self) -> Framing {
        self.framing.unwrap_or(if tcp::is_serial_port(&self.address) { Framing::Rtu } else { Framing::Tcp })
    }

    pub(crate) fn timeout(&self) -> Duration {
        Duration::try_from_secs_f64(self.timeout).unwrap_or(Duration::from_secs(5))
    }
}
