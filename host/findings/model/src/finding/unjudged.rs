//! Data that were not judged, either because they were dropped or because they could not be used. They matter
//! because they might show a violation that the judged data do not show.

use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

/// Why data were not judged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Unjudged {
    /// Data reached the host and were dropped before they were judged.
    Dropped {
        /// Id of the instrument.
        instrument: String,
    },
    /// A round failed to read some rows, and these rows are still waiting to be read.
    RowsWaiting {
        /// Id of the instrument.
        instrument: String,
    },
    /// The latest readings of an instrument are dated in the future.
    ClockAhead {
        /// Id of the instrument.
        instrument: String,
        /// Nanoseconds by which its clock is ahead.
        ahead: TimeSpan,
        /// How far a clock is allowed to be ahead, in nanoseconds.
        tolerance: TimeSpan,
    },
    /// A measuring step failed.
    StepFailed {
        /// Name of the step.
        step: String,
    },
    /// A step that sets a device failed or was skipped, so later readings may be those of another state.
    SettingFailed {
        /// Name of the step.
        step: String,
    },
    /// A step completed without a reading that it should have given.
    NotMeasured {
        /// Name of the step.
        step: String,
        /// Name of the quantity.
        quantity: String,
    },
    /// The readings of a step give no peak-to-peak value, RMS or rise time.
    NoWaveformFigure {
        /// Name of the step.
        step: String,
        /// The figure as the formula writes it, such as `rise_time(voltage)`.
        term: String,
    },
    /// Nothing tells which readings belong together.
    NotPaired,
    /// The formula is undefined for some readings.
    NoFormulaResult,
    /// The requirement has a field about time, but its readings are not judged over time.
    NoPeriod,
    /// A reading is not a number, or its unit cannot be converted.
    IncomparableReading {
        /// Id of the instrument.
        instrument: String,
        /// Name of the quantity.
        quantity: String,
    },
    /// Some channels of an instrument never gave a reading, or exceed the limits on channels.
    MissingChannels {
        /// Id of the instrument.
        instrument: String,
        /// The number of channels that were judged.
        judged: usize,
        /// The number of channels that the instrument has at least.
        channels: usize,
        /// Whether a channel was left out because of the limits.
        exceeds_limits: bool,
    },
    /// The rows have no times, so `max_gap` cannot be checked.
    NoTimesForGaps,
    /// The rows have no times, so a formula cannot tell which values belong together.
    NoTimesForFormula,
    /// Readings near or beyond the limits arrived after the interval that they belong to had already been
    /// judged.
    LateReadings {
        /// The number of moments with such readings.
        moments: usize,
    },
    /// A reading near or beyond the limits arrived earlier than its own timestamp.
    EarlyReading {
        /// Its time, in nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// A new reading near or beyond the limits is dated before the start of the inquiry.
    BackdatedReading {
        /// Its time, in nanoseconds since the Unix epoch.
        at: Timestamp,
    },
}
