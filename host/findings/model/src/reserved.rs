//! The attributes of a reading whose names begin with `inquisitor:`. They carry what the plugin contract has no type
//! for yet, and only this module reads them. `docs/reference/contract.md` describes them for authors.

use std::collections::BTreeMap;

use inquisitor_values::{Failure, TimeSpan, Timestamp};

use crate::reading::Value;

/// Marks a reading as imported from an earlier system.
pub const IMPORTED: &str = "inquisitor:imported";
/// Marks a series whose sensor reports only changes.
pub const HOLDS: &str = "inquisitor:holds";
/// Names a reading's [channel](crate::subject).
pub const CHANNEL: &str = "inquisitor:channel";
/// Says how many channels of the quantity the instrument has at least.
pub const CHANNEL_COUNT: &str = "inquisitor:channels";
/// Marks a text as the reason why its channel has no value.
pub const MISSING: &str = "inquisitor:missing";

/// The reserved attributes of a reading or a series. An attribute of the wrong type counts as absent.
#[derive(Debug, Clone, Copy)]
pub struct Reserved<'a>(pub &'a BTreeMap<String, Value>);

/// How a plugin has generated or changed a value.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Change<'a> {
    /// Whether the value was not measured at all.
    pub is_simulated: bool,
    /// The factor by which the measured value was multiplied.
    pub gain: Option<f64>,
    /// The number that was added after that.
    pub offset: Option<f64>,
    /// Any other change, in the plugin's words.
    pub other: Option<&'a str>,
}

/// Data that a plugin could not read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReportedLoss {
    /// The earliest time that the data may be from.
    pub from: Timestamp,
    /// The latest time that the data may be from.
    pub until: Timestamp,
    /// Whether one row was lost, and not a stretch of time.
    pub is_row: bool,
}

/// A value that a device offers.
#[derive(Debug, Clone, PartialEq)]
pub struct Offered<'a> {
    /// The entry of the plugin's parameter `values` that reads the value.
    pub entry: serde_json::Map<String, serde_json::Value>,
    /// The present value, if the device has a good one.
    pub value: Option<f64>,
    /// The UCUM code of the device's unit, if it is known.
    pub unit: Option<&'a str>,
    /// Why there is no value, or else what is known about a unit without a code.
    pub note: Option<&'a str>,
    /// The instrument's further parameters without which the entry cannot be read.
    pub parameters: serde_json::Map<String, serde_json::Value>,
    /// Whether the device has more values than its list shows.
    pub is_list_cut: bool,
}

impl<'a> Reserved<'a> {
    /// Returns the name of the reading's channel.
    pub fn channel(self) -> Option<&'a str> {
        self.text(CHANNEL)
    }

    /// Returns the channel to which the instrument's earlier readings without a channel belong.
    pub fn first_channel(self) -> Option<&'a str> {
        self.text("inquisitor:first-channel")
    }

    /// Returns the earliest time that the reading may be from, if its own time is only that of its arrival.
    pub fn not_before(self) -> Option<Timestamp> {
        self.time("inquisitor:not-before")
    }

    /// Returns whether the sensor has reported a fault with the reading.
    pub fn is_faulty(self) -> bool {
        self.is_true("inquisitor:faulty")
    }

    /// Returns how many channels of the quantity the instrument has at least.
    pub fn channel_count(self) -> usize {
        self.number(CHANNEL_COUNT).map_or(0, |count| count as usize)
    }

    /// Returns whether the reading only says why its channel has no value.
    pub fn is_missing(self) -> bool {
        self.is_true(MISSING)
    }

    /// Returns the magnitude that an overloaded instrument could still have measured, in the reading's unit.
    pub fn range(self) -> Option<f64> {
        self.number("inquisitor:range").filter(|range| *range > 0.0)
    }

    /// Returns whether the sensor reports only changes.
    pub fn holds(self) -> bool {
        self.is_true(HOLDS)
    }

    /// Returns whether the quantity only counts up, apart from a reset.
    pub fn is_counter(self) -> bool {
        self.is_true("inquisitor:counter")
    }

    /// Returns whether an earlier system has taken the reading.
    pub fn is_imported(self) -> bool {
        self.is_true(IMPORTED)
    }

    /// Returns a mark of the rows of its table that a column lacks. It is equal for columns that lack the same rows.
    pub fn skipped_rows(self) -> Option<&'a Value> {
        self.0.get("inquisitor:skipped-rows")
    }

    /// Returns `None` if the plugin declares no change.
    pub fn change(self) -> Option<Change<'a>> {
        let change = Change {
            // This name is older than the prefix.
            is_simulated: self.is_true("simulated"),
            gain: self.number("inquisitor:gain"),
            offset: self.number("inquisitor:offset"),
            other: self.text("inquisitor:changed"),
        };
        if change == Change::default() { None } else { Some(change) }
    }

    /// Returns the loss that the reading reports.
    pub fn loss(self) -> Option<ReportedLoss> {
        let from = self.time("inquisitor:lost-from")?;
        let until = self.time("inquisitor:lost-until")?;
        let is_row = from == until || self.is_true("inquisitor:lost-row");
        Some(ReportedLoss { from: from.min(until), until: from.max(until), is_row })
    }

    /// Returns the number that went with the reported loss, and its unit.
    pub fn lost_value(self) -> Option<(f64, Option<&'a str>)> {
        Some((self.number("inquisitor:lost-value")?, self.text("inquisitor:lost-unit")))
    }

    /// Returns the error that the reading reports, after which its plugin took no more readings. `message` is the reading's text.
    pub fn failure(self, message: &str) -> Option<Failure> {
        let kind = self.text("inquisitor:error")?;
        let message = message.to_owned();
        Some(match kind {
            "unavailable" => {
                let wait = self.number("inquisitor:retry-after");
                Failure::Unavailable {
                    message,
                    retry_after: wait.map(|wait| TimeSpan::from_nanos(wait as u64)),
                }
            }
            "invalid-parameters" => {
                let pointer = self.text("inquisitor:pointer").unwrap_or_default().to_owned();
                Failure::InvalidParameters { pointer, message }
            }
            _ => Failure::Failed { message },
        })
    }

    /// Returns the value that the reading offers.
    pub fn offer(self) -> Option<Offered<'a>> {
        const VALUE: &str = "inquisitor:offer-value";
        Some(Offered {
            entry: serde_json::from_str(self.text("inquisitor:offer")?).ok()?,
            value: self.number(VALUE),
            unit: self.text("inquisitor:offer-unit"),
            note: self.text(VALUE).or(self.text("inquisitor:offer-note")),
            parameters: serde_json::from_str(self.text("inquisitor:offer-parameters").unwrap_or("{}"))
                .ok()?,
            is_list_cut: self.is_true("inquisitor:offer-cut"),
        })
    }

    fn is_true(self, name: &str) -> bool {
        self.0.get(name) == Some(&Value::Boolean(true))
    }

    fn number(self, name: &str) -> Option<f64> {
        self.0.get(name)?.as_f64()
    }

    fn text(self, name: &str) -> Option<&'a str> {
        match self.0.get(name)? {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    fn time(self, name: &str) -> Option<Timestamp> {
        match self.0.get(name)? {
            Value::Integer(nanoseconds) => Some(Timestamp::from_nanos(*nanoseconds)),
            _ => None,
        }
    }
}
