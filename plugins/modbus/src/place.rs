//! Where a number is in a device, and how it is held there.

use std::fmt;

use inquisitor_sdk::{Held, Raw};
use serde::de::DeserializeOwned;
use serde::de::value::{Error as NameError, StrDeserializer};

use crate::parameters::{Kind, Order, Table};

/// The place of a value, or of one of its neighbours.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Place {
    pub(crate) table: Table,
    pub(crate) at: u16,
    pub(crate) kind: Kind,
    pub(crate) word_order: Order,
    pub(crate) byte_order: Order,
    pub(crate) bit: Option<u8>,
}

/// What is wrong with a place.
pub(crate) struct Mistake {
    /// The parameter of a register that causes it.
    pub(crate) field: &'static str,
    pub(crate) problem: &'static str,
}

impl Place {
    /// How many registers or bits it takes.
    pub(crate) fn words(self) -> u16 {
        if self.table.is_of_bits() { 1 } else { self.kind.words() }
    }

    /// `max_registers` is the device's own limit for one request.
    pub(crate) fn check(self, max_registers: Option<u16>) -> Result<(), Mistake> {
        let mistake = |field, problem| Err(Mistake { field, problem });
        if self.at.checked_add(self.words() - 1).is_none() {
            return mistake("at", "leaves no room for the value: 65535 is the last register");
        }
        if max_registers.is_some_and(|most| self.words() > most) {
            return mistake("type", "takes more registers than `max_registers` allows in one request");
        }
        if self.table.is_of_bits() && (self.kind != Kind::default() || self.bit.is_some()) {
            return mistake("table", "holds single bits, which have neither `type` nor `bit`");
        }
        if self.bit.is_some_and(|bit| u16::from(bit) >= 16 * self.words()) {
            return mistake("bit", "lies outside the number: one register has the bits 0 to 15");
        }
        Ok(())
    }

    /// Parses the address of a neighbour, such as `input 7 uint32 bit 3`. A number with a sign counts from this place.
    /// `kind` is the type if the address names none.
    pub(crate) fn neighbour(
        self,
        address: &str,
        kind: Kind,
        max_registers: Option<u16>,
    ) -> Result<Self, String> {
        let place = self.parse(address, kind).ok_or_else(|| {
            format!(
                "`{address:.60}` is no address of a register; write it as `holding 7`, `input 7 uint32`, \
                 `holding 7 bit 3`, or `+1` for the next register"
            )
        })?;
        place.check(max_registers).map_err(|mistake| format!("`{address}` {}", mistake.problem))?;
        Ok(place)
    }

    fn parse(self, address: &str, kind: Kind) -> Option<Self> {
        let words = Vec::from_iter(address.split_whitespace());
        let (table, words) = match named(words.first()?) {
            Some(table) => (table, &words[1..]),
            None => (self.table, &words[..]),
        };
        let (bit, words) = match words {
            [before @ .., "bit", bit] => (Some(bit.parse().ok()?), before),
            _ => (None, words),
        };
        let (number, kind) = match words {
            [number] => (number, kind),
            [number, kind] => (number, named(kind)?),
            _ => return None,
        };
        let at = if number.starts_with(['+', '-']) {
            self.at.checked_add_signed(number.parse().ok()?)?
        } else {
            number.parse().ok()?
        };
        Some(Self { table, at, kind, bit, ..self })
    }

    /// The bits of the number, in the answer to a request that began at `first`.
    pub(crate) fn bits_in(self, data: &[u8], first: u16) -> Option<u64> {
        let at = usize::from(self.at.checked_sub(first)?);
        if self.table.is_of_bits() {
            return Some(u64::from(data.get(at / 8)? >> (at % 8) & 1));
        }
        let mut bytes = data.get(2 * at..2 * (at + usize::from(self.words())))?.to_vec();
        self.reorder(&mut bytes);
        Some(bytes.into_iter().fold(0, |bits, byte| bits << 8 | u64::from(byte)))
    }

    /// Converts the bytes of the number from the device's order to the one with the highest byte first, or back.
    pub(crate) fn reorder(self, bytes: &mut [u8]) {
        let (registers, _) = bytes.as_chunks_mut::<2>();
        if self.word_order == Order::Little {
            registers.reverse();
        }
        if self.byte_order == Order::Little {
            registers.iter_mut().for_each(|register| register.reverse());
        }
    }

    /// The whole number, without regard to `bit`.
    fn number(self, bits: u64) -> Raw {
        match self.kind {
            _ if self.table.is_of_bits() => Raw::Boolean(bits == 1),
            Kind::Uint16 => Raw::integer(bits as u16, 0, u16::MAX),
            Kind::Uint32 => Raw::integer(bits as u32, 0, u32::MAX),
            Kind::Uint64 => Raw::integer(bits, 0, u64::MAX),
            Kind::Int16 => Raw::integer(bits as i16, i16::MIN, i16::MAX),
            Kind::Int32 => Raw::integer(bits as i32, i32::MIN, i32::MAX),
            Kind::Int64 => Raw::integer(bits as i64, i64::MIN, i64::MAX),
            Kind::Float32 => Raw::Single(f32::from_bits(bits as u32)),
            Kind::Float64 => Raw::Double(f64::from_bits(bits)),
        }
    }

    pub(crate) fn raw(self, bits: u64) -> Raw {
        match self.bit {
            Some(bit) => Raw::whole((bits >> bit & 1) as f64),
            None => self.number(bits),
        }
    }

    /// Like [`Self::raw`], but an id of 64 bits keeps all its digits.
    pub(crate) fn held(self, bits: u64) -> Held {
        match (self.kind, self.bit) {
            (Kind::Uint64, None) => bits.into(),
            (Kind::Int64, None) => (bits as i64).into(),
            _ => self.raw(bits).into(),
        }
    }
}

/// Reads a word as the parameters spell it.
fn named<T: DeserializeOwned>(word: &str) -> Option<T> {
    T::deserialize(StrDeserializer::<NameError>::new(word)).ok()
}

impl fmt::Display for Place {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let table = match self.table {
            Table::Holding => "holding",
            Table::Input => "input",
            Table::Coil => "coil",
            Table::Discrete => "discrete",
        };
        write!(formatter, "{table} {}", self.at)?;
        match self.bit {
            Some(bit) => write!(formatter, " bit {bit}"),
            None => Ok(()),
        }
    }
}
