//! The parameters: which registers to read, and how they encode numbers.

use std::time::Duration;

use inquisitor_sdk::{Accuracy, Error, Meaning, Raw, tcp};
use schemars::JsonSchema;
use serde::Deserialize;

/// Parameters of the instrument.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Parameters {
    /// Where the device is, as `address: "10.0.0.5:502"`. 502 is the usual port. Or the name of a serial port, as `address: bus`.
    #[schemars(regex(pattern = tcp::ADDRESS_PATTERN))]
    pub(crate) address: String,
    /// The device behind the address (its unit identifier): 1 unless it is a gateway or a serial bus with several.
    #[serde(default = "first")]
    pub(crate) device: u8,
    /// What to read, as `registers: [{ at: 0, type: float32, quantity: temperature, unit: Cel }]`.
    #[schemars(length(min = 1, max = 1000))]
    pub(crate) registers: Vec<Register>,
    /// Seconds that the device may take to connect, and for each answer.
    #[serde(default = "five")]
    #[schemars(range(min = 0.01, max = 3600.0))]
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
    pub(crate) pause_between_requests: f64,
    /// Most registers or bits in one request, for a device that takes fewer than the standard allows.
    #[schemars(range(min = 1, max = 2000))]
    pub(crate) max_registers: Option<u16>,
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
    pub(crate) word_order: WordOrder,
    /// Numbers, as they stand in the registers, by which the device says that it has no value, as `invalid: [-32768]`.
    #[serde(default)]
    #[schemars(length(max = 16))]
    pub(crate) invalid: Vec<f64>,
    /// The number is multiplied by this, as `scale: 0.1`.
    #[serde(default = "one")]
    pub(crate) scale: f64,
    /// Added after `scale`.
    #[serde(default)]
    pub(crate) offset: f64,
    /// What the value is of, as `quantity: temperature`.
    #[schemars(regex(pattern = r"^[a-z][a-z0-9_]{0,63}$"))]
    pub(crate) quantity: String,
    /// UCUM code of the unit after scaling, as `unit: Cel`; `unit: "1"` where it has none.
    #[schemars(length(min = 1))]
    #[schemars(extend("format" = "ucum"))]
    pub(crate) unit: String,
    /// The accuracy in the data sheet, after scaling: `accuracy: 0.3`, or
    /// `accuracy: { percent_of_reading: 0.5, percent_of_range: 0.1, range: 100 }`. Without it nobody knows how uncertain the
    /// readings are.
    pub(crate) accuracy: Option<Accuracy>,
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

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum WordOrder {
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

    /// The number in the bytes of its registers.
    pub(crate) fn number(self, registers: &[u8], order: WordOrder) -> Raw {
        // Within a register, the highest byte always comes first. Only the order of the registers varies.
        let add = |bits: u64, register: &[u8]| {
            register.iter().fold(bits, |bits, &byte| bits << 8 | u64::from(byte))
        };
        let bits = match order {
            WordOrder::Big => registers.chunks(2).fold(0, add),
            WordOrder::Little => registers.chunks(2).rev().fold(0, add),
        };
        match self {
            Self::Uint16 | Self::Uint32 | Self::Uint64 => Raw::whole(bits as f64),
            Self::Int16 => Raw::whole(f64::from(bits as i16)),
            Self::Int32 => Raw::whole(f64::from(bits as i32)),
            Self::Int64 => Raw::whole((bits as i64) as f64),
            Self::Float32 => Raw::Single(f32::from_bits(bits as u32)),
            Self::Float64 => Raw::Double(f64::from_bits(bits)),
        }
    }
}

fn first() -> u8 {
    1
}

fn one() -> f64 {
    1.0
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
            let invalid = |field: &str, message: &str| {
                Err(Error::invalid(format!("/registers/{index}/{field}"), message))
            };
            if register.at.checked_add(register.words() - 1).is_none() {
                return invalid("at", "leaves no room for the value: 65535 is the last register");
            }
            if self.max_registers.is_some_and(|most| register.words() > most) {
                return invalid("type", "takes more registers than `max_registers` allows in one request");
            }
            if register.table.is_of_bits()
                && (register.kind != Kind::default() || register.accuracy.is_some())
            {
                return invalid("table", "holds single bits, which have neither `type` nor `accuracy`");
            }
            if let Some(Err(message)) = register.accuracy.map(|accuracy| accuracy.check()) {
                return invalid("accuracy", message);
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

impl Register {
    /// How many registers or bits it takes.
    pub(crate) fn words(&self) -> u16 {
        if self.table.is_of_bits() { 1 } else { self.kind.words() }
    }

    /// Names the register, as in `holding 7`.
    pub(crate) fn name(&self) -> String {
        let table = match self.table {
            Table::Holding => "holding",
            Table::Input => "input",
            Table::Coil => "coil",
            Table::Discrete => "discrete",
        };
        format!("{table} {}", self.at)
    }

    /// A register declares these fields itself, because its `unit` is required: Modbus has no units.
    pub(crate) fn meaning(&self) -> Meaning {
        Meaning {
            quantity: self.quantity.clone(),
            unit: Some(self.unit.clone()),
            scale: self.scale,
            offset: self.offset,
            invalid: self.invalid.clone(),
            accuracy: self.accuracy,
        }
    }
}
