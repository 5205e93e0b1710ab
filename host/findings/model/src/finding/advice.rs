//! Settings that would make an undecided requirement decidable.

use inquisitor_values::{Setting, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::subject_reason::Side;

/// A line that could be added to the manifest to make an undecided requirement decidable.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = FindingAdvice)]
pub struct Advice {
    /// Name of the field, such as `max_gap`.
    pub field: String,
    /// The suggested value in YAML, such as `2h`.
    pub value: String,
    /// The condition under which it is correct to add the line. The text begins with "if".
    pub condition: String,
}

/// A change that would settle an undecided requirement. Times are nanoseconds since the Unix epoch, and durations are nanoseconds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Remedy {
    /// State the accuracy of the instruments.
    StateAccuracy {
        /// The widest accuracy with which the requirement can be decided, in the unit of the readings. `None`
        /// if it cannot be determined.
        widest: Option<f64>,
    },
    /// Compare the readings directly with the limits, without a guard band.
    SimpleAcceptance,
    /// Apply the allowed duration to each excursion separately.
    AllowPerExcursion {
        /// The allowed duration of each excursion.
        duration: TimeSpan,
    },
    /// Apply the allowed duration to the total of all excursions.
    AllowInTotal {
        /// The allowed total duration of all excursions.
        duration: TimeSpan,
    },
    /// Tolerate a loss of data.
    AcceptLoss {
        /// A `max_loss` that would tolerate the loss.
        max_loss: TimeSpan,
    },
    /// Tolerate unreadable rows or messages.
    AcceptUnreadableRows {
        /// A `max_loss` that would tolerate the unreadable rows or messages.
        max_loss: TimeSpan,
    },
    /// Treat the texts in the unreadable cells as markers for missing readings.
    DeclareNullValues {
        /// The texts in the unreadable cells.
        values: Vec<String>,
    },
    /// Tolerate a gap between readings.
    AcceptGap {
        /// The length of the longest gap.
        gap: TimeSpan,
        /// A round value for `max_gap` that would tolerate the gap.
        max_gap: TimeSpan,
    },
    /// Declare that the sensor writes a row only when its value changes.
    OnChange,
    /// Specify the time zone of a clock that observes daylight saving time.
    StateTimeZone,
    /// Start the period later, at a time when all records have started.
    BeginLater {
        /// The new start.
        from: Timestamp,
    },
    /// End the period earlier, when the first of the records ends.
    EndEarlier {
        /// The new end.
        until: Timestamp,
    },
    /// Move the start of the period to the start of the record. This is suggested when the period has no
    /// readings.
    BeginWithRecord {
        /// The new start.
        from: Timestamp,
    },
    /// Move the end of the period to the end of the record. This is suggested when the period has no
    /// readings.
    EndWithRecord {
        /// The new end.
        until: Timestamp,
    },
    /// Limit the requirement to the instruments that have readings.
    ListInstruments {
        /// The ids of the instruments that have readings.
        instruments: Vec<String>,
    },
    /// Judge each instrument separately instead of judging their consensus.
    JudgeEachInstrument,
    /// Tolerate more faulty instruments in a consensus.
    TolerateFaulty {
        /// The number of faulty instruments to tolerate.
        max_faulty: usize,
    },
    /// Read the rows without their times.
    IgnoreTimes,
    /// Select the rows of one logger from a file that holds several.
    SelectRows,
    /// Lengthen the time for which a `frozen` axiom allows a value to stay the same.
    LengthenFrozen {
        /// The new duration.
        frozen: TimeSpan,
    },
    /// Add a bounds axiom that shows an excluded reading to be impossible.
    AddBounds {
        /// Name of the quantity.
        quantity: String,
        /// UCUM code of the bound.
        unit: String,
        /// Whether the bound is the lower or the upper bound.
        side: Side,
        /// The bound.
        bound: f64,
    },
    /// Advice from a stored finding that has only the text and no machine-readable form. This variant is
    /// never serialized.
    #[serde(skip)]
    Sentence {
        /// The advice as it was stored.
        advice: Advice,
        /// The manifest setting that the advice suggests, or `None` if this program does not know the field.
        setting: Option<Setting>,
        /// The advice's condition, without the words that say where in the manifest the setting belongs.
        condition: String,
    },
}
