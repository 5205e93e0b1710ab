//! Remarks: facts that need attention whatever the verdict is.

use inquisitor_values::{TimeSpan, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::exclusion::OverdueCalibration;
use crate::loss::Loss;

/// One remark. Times are nanoseconds since the Unix epoch, and durations are nanoseconds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum Remark {
    /// The clock of an instrument is ahead of the host's.
    ClockAhead {
        /// Id of the instrument.
        instrument: String,
        /// By how much.
        ahead: TimeSpan,
    },
    /// An instrument lost data, or has not read them yet.
    DataLost {
        /// Id of the instrument.
        instrument: String,
        /// Its latest loss.
        latest: Loss,
        /// Whether it had earlier losses.
        has_earlier: bool,
    },
    /// An instrument could not read some rows or messages.
    UnreadableRows {
        /// Id of the instrument.
        instrument: String,
        /// How many.
        rows: u64,
        /// The first of them.
        first: Loss,
        /// Whether the rows have times. If not, the time of `first` means nothing.
        has_times: bool,
    },
    /// Two instruments read the same data, so they count as one witness.
    SameData {
        /// Id of the second instrument.
        instrument: String,
        /// Id of the first.
        original: String,
    },
    /// An instrument was read after its calibration was due.
    CalibrationOverdue(OverdueCalibration),
    /// Some readings lie outside the period of a requirement, and are not judged.
    OutsidePeriod {
        /// Position in `requirements`, from 0.
        requirement: usize,
        /// How many.
        readings: usize,
        /// The least of them, in the requirement's unit.
        least: f64,
        /// The greatest of them.
        greatest: f64,
    },
    /// A quantity looks like a difference of temperatures, but its limits are written as temperatures.
    MayBeDifference {
        /// Name of the quantity.
        quantity: String,
        /// UCUM code of its readings.
        unit: String,
    },
    /// The least reading is a number that many loggers write for a missing probe.
    ErrorCode {
        /// The subject that read it.
        subject: String,
        /// The number.
        value: f64,
    },
    /// No record covers a time between the records.
    Uncovered {
        /// The start of the longest such time.
        from: Timestamp,
        /// Its end.
        until: Timestamp,
    },
    /// A record starts late or ends early.
    ShortRecord {
        /// The subject that it belongs to.
        subject: String,
        /// Its start, if that is late.
        start: Option<RecordEnd>,
        /// Its end, if that is early.
        end: Option<RecordEnd>,
    },
    /// An instrument showed one value for a long time.
    UnchangedValue {
        /// Id of the instrument.
        instrument: String,
        /// Name of the quantity.
        quantity: String,
        /// The time of the first equal reading.
        from: Timestamp,
        /// How long the value stayed.
        duration: TimeSpan,
        /// A duration with which a `frozen` axiom excludes these readings.
        frozen: TimeSpan,
    },
    /// An instrument has different readings for one moment.
    RepeatedMoments {
        /// Id of the instrument.
        instrument: String,
        /// The number of such moments.
        moments: usize,
        /// The first of them.
        first: Timestamp,
    },
    /// Two records are equal, although their values change.
    SameReadings {
        /// Id of the second instrument.
        instrument: String,
        /// Id of the first.
        original: String,
    },
    /// Readings are missing, but `max_gap` accepts the gap.
    AcceptedGap {
        /// Id of the instrument.
        instrument: String,
        /// The start of the longest such gap.
        from: Timestamp,
        /// Its length.
        duration: TimeSpan,
        /// The instrument's usual interval.
        interval: TimeSpan,
    },
    /// Only one instrument measured a quantity, so `max_faulty` does not protect the estimate.
    SingleInstrument {
        /// Name of the quantity.
        quantity: String,
        /// Id of the instrument.
        instrument: String,
    },
    /// The period has not ended.
    PeriodOpen,
    /// The period was closed early, because it has too many readings.
    PeriodFull {
        /// The most readings of a period.
        max_readings: u64,
    },
    /// The inquiry ended before the period did.
    InquiryEnded,
    /// The record covers only a part of the range that was asked for.
    RangePartlyCovered {
        /// The start of that part.
        from: Timestamp,
        /// Its end.
        until: Timestamp,
    },
    /// An excursion began before the period.
    ExcursionCarriedOver,
    /// Some readings belong to no open period, and could not be judged.
    StrayReadings {
        /// How many.
        readings: usize,
        /// The time of the first.
        from: Timestamp,
        /// The time of the last.
        until: Timestamp,
    },
    /// The period begins where a manifest was replaced.
    PeriodBeginsWithEdit {
        /// Id of the inquiry whose manifest was replaced.
        predecessor: String,
        /// Who replaced it.
        editor: Editor,
        /// The changes, as the ledger lists them.
        changes: Vec<String>,
    },
    /// The manifest was edited within the period.
    Edit {
        /// The number of the edit within the period, from 1.
        number: usize,
        /// When, to the second.
        at: Timestamp,
        /// Who edited it.
        editor: Editor,
        /// The changes, as the ledger lists them.
        changes: Vec<String>,
    },
    /// The period ends early, because another inquiry took over.
    TakenOver {
        /// Id of that inquiry.
        successor: String,
    },
    /// A remark that was stored only as a sentence. This variant is never written.
    #[serde(skip)]
    Sentence {
        /// The sentence.
        text: String,
    },
}

/// One end of a record that is shorter than its requirement's period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecordEnd {
    /// Nanoseconds since the Unix epoch.
    pub at: Timestamp,
    /// Nanoseconds between this end and the same end of the period.
    pub missing: TimeSpan,
}

/// Who edited a manifest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum Editor {
    /// The holder of an API key.
    Key {
        /// Id of the key.
        key: String,
        /// Its name, if that is known.
        name: Option<String>,
    },
    /// The manifest is declared in a file, which changed.
    File {
        /// Name of the file.
        file: String,
    },
    /// A user of the host.
    LocalUser,
}
