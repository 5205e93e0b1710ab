//! Data that exist or existed, and were not judged. They might refute whatever the other data confirm.

use inquisitor_values::{TimeSpan, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Why data were not judged. A *doubtful* reading is one near or beyond the limits.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum Unjudged {
    /// Data reached the host and were dropped before they were judged.
    Dropped {
        /// Id of the instrument.
        instrument: String,
    },
    /// A round failed to read some rows, which still wait.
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
        /// Nanoseconds by which a clock may be ahead.
        tolerance: TimeSpan,
    },
    /// A measuring step failed.
    StepFailed {
        /// Name of the step.
        step: String,
    },
    /// A reading is no number, or its unit does not convert.
    IncomparableReading {
        /// Id of the instrument.
        instrument: String,
        /// Name of the quantity.
        quantity: String,
    },
    /// The rows have no times, so `max_gap` cannot be checked.
    NoTimesForGaps,
    /// The rows have no times, so a formula cannot tell which values belong together.
    NoTimesForFormula,
    /// Doubtful readings arrived after their time had been judged.
    LateReadings {
        /// The number of moments with such readings.
        moments: usize,
    },
    /// A doubtful reading arrived before its time.
    EarlyReading {
        /// Its time, in nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// A new doubtful reading is dated before the inquiry.
    BackdatedReading {
        /// Its time, in nanoseconds since the Unix epoch.
        at: Timestamp,
    },
}
