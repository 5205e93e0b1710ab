//! Settings that would settle an undecided requirement.

use inquisitor_values::{Setting, TimeSpan, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::subject_reason::Side;

/// A line that could be added to the manifest to make an undecided requirement decidable.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Advice {
    /// Name of the field, such as `max_gap`.
    pub field: String,
    /// Its value in YAML, such as `2h`.
    pub value: String,
    /// The condition under which it is correct to add the line. The text begins with "if".
    pub condition: String,
}

/// A change that would settle an undecided requirement. Times are nanoseconds since the Unix epoch, and durations are nanoseconds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum Remedy {
    /// State the accuracy of the instruments.
    StateAccuracy {
        /// The widest accuracy that decides, in the unit of the readings; `None` if that cannot be told.
        widest: Option<f64>,
    },
    /// Take the readings as shown, without a guard band.
    SimpleAcceptance,
    /// Let the duration of an allowance hold for each excursion.
    AllowPerExcursion {
        /// The duration.
        duration: TimeSpan,
    },
    /// Let the duration of an allowance hold for all excursions together.
    AllowInTotal {
        /// The duration.
        duration: TimeSpan,
    },
    /// Tolerate a loss of data.
    AcceptLoss {
        /// A `max_loss` that tolerates it.
        max_loss: TimeSpan,
    },
    /// Tolerate unreadable rows or messages.
    AcceptUnreadableRows {
        /// A `max_loss` that tolerates them.
        max_loss: TimeSpan,
    },
    /// Take the texts of unreadable cells as missing readings.
    DeclareNullValues {
        /// The texts.
        values: Vec<String>,
    },
    /// Tolerate a time without a reading.
    AcceptGap {
        /// The longest such time.
        gap: TimeSpan,
        /// A round `max_gap` that tolerates it.
        max_gap: TimeSpan,
    },
    /// Say that the sensor writes a row only when its value changes.
    OnChange,
    /// Name the time zone of a clock that follows summer time.
    StateTimeZone,
    /// Begin the period when all records have begun.
    BeginLater {
        /// The new start.
        from: Timestamp,
    },
    /// End the period with the first record that ends.
    EndEarlier {
        /// The new end.
        until: Timestamp,
    },
    /// Begin a period that has no readings with the record.
    BeginWithRecord {
        /// The new start.
        from: Timestamp,
    },
    /// End a period that has no readings with the record.
    EndWithRecord {
        /// The new end.
        until: Timestamp,
    },
    /// Limit the requirement to the instruments that have readings.
    ListInstruments {
        /// Their ids.
        instruments: Vec<String>,
    },
    /// Judge each instrument by itself, and not their consensus.
    JudgeEachInstrument,
    /// Let more instruments of a consensus be wrong.
    TolerateFaulty {
        /// How many.
        max_faulty: usize,
    },
    /// Read the rows without their times.
    IgnoreTimes,
    /// Select the rows of one logger from a file that holds several.
    SelectRows,
    /// Let a `frozen` axiom permit one value for longer.
    LengthenFrozen {
        /// The new duration.
        frozen: TimeSpan,
    },
    /// Add a bounds axiom that refutes an excluded reading.
    AddBounds {
        /// Name of the quantity.
        quantity: String,
        /// UCUM code of the bound.
        unit: String,
        /// Which bound.
        side: Side,
        /// The bound.
        bound: f64,
    },
    /// Advice that was stored only as text. This variant is never written.
    #[serde(skip)]
    Sentence {
        /// The advice as it was stored.
        advice: Advice,
        /// Its line; `None` if this program does not know the field.
        setting: Option<Setting>,
        /// Its condition without the place in a manifest where the line goes.
        condition: String,
    },
}
