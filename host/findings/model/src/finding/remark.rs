//! Remarks: facts that need attention whatever the verdict is.

use inquisitor_values::{SubjectName, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::exclusion::OverdueCalibration;
use crate::loss::Loss;

/// One remark. Times are nanoseconds since the Unix epoch, and durations are nanoseconds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Remark {
    /// Readings were made up by a plugin or a generator.
    Simulated {
        /// The ids of the instruments that gave them.
        instruments: Vec<String>,
    },
    /// The clock of an instrument is ahead of the host's.
    ClockAhead {
        /// Id of the instrument.
        instrument: String,
        /// How far the instrument's clock is ahead, in nanoseconds.
        ahead: TimeSpan,
    },
    /// Values of a subject arrive, but they are too old to show the present.
    StaleReadings {
        /// The id of the instrument, `consensus`, or the name of a derived quantity.
        subject: SubjectName,
        /// How old the values get before the next ones arrive, in nanoseconds.
        age: TimeSpan,
    },
    /// The host's clock was set while the inquiry ran.
    ClockSet {
        /// The time that the clock would have shown.
        from: Timestamp,
        /// The time that it showed instead.
        to: Timestamp,
    },
    /// Readings of a range were imported from an earlier system.
    Imported {
        /// The number of imported readings.
        readings: usize,
        /// The time of the first of them.
        from: Timestamp,
        /// The time of the last of them.
        until: Timestamp,
    },
    /// An instrument lost data, or has not yet read some of its data.
    DataLost {
        /// Id of the instrument.
        instrument: String,
        /// Its latest loss.
        latest: Loss,
        /// Whether the instrument had earlier losses.
        has_earlier: bool,
    },
    /// An instrument could not read some rows or messages.
    UnreadableRows {
        /// Id of the instrument.
        instrument: String,
        /// The number of unreadable rows or messages.
        rows: u64,
        /// The loss that was recorded for the first unreadable row or message.
        first: Loss,
        /// Whether the rows have timestamps. If not, the time in `first` is meaningless.
        has_times: bool,
    },
    /// Two instruments read the same data, so they count as a single instrument.
    SameData {
        /// The id of the instrument that duplicates `original`.
        instrument: String,
        /// The id of the instrument whose data are duplicated.
        original: String,
    },
    /// An instrument was read after its calibration was due.
    CalibrationOverdue(OverdueCalibration),
    /// Some readings lie outside the period of a requirement, and are not judged.
    OutsidePeriod {
        /// Position in `requirements`, from 0.
        requirement: usize,
        /// The number of readings outside the period.
        readings: usize,
        /// The lowest reading outside the period, in the requirement's unit.
        least: f64,
        /// The highest reading outside the period, in the requirement's unit.
        greatest: f64,
    },
    /// A quantity looks like a difference of temperatures, but its limits are written as temperatures.
    MayBeDifference {
        /// Name of the quantity.
        quantity: String,
        /// UCUM code of its readings.
        unit: String,
    },
    /// The lowest reading is a value that many loggers write when the probe is missing.
    ErrorCode {
        /// The subject (an instrument, the consensus or a derived quantity) that reported the value.
        subject: SubjectName,
        /// The suspected error value.
        value: f64,
    },
    /// The instruments' records leave a gap: a time between them that none of them covers.
    Uncovered {
        /// The start of the longest gap that no record covers.
        from: Timestamp,
        /// The end of that gap.
        until: Timestamp,
    },
    /// A record starts late or ends early.
    ShortRecord {
        /// The subject that the record belongs to.
        subject: SubjectName,
        /// The start of the record, if it starts late.
        start: Option<RecordEnd>,
        /// The end of the record, if it ends early.
        end: Option<RecordEnd>,
    },
    /// An instrument showed one value for a long time.
    UnchangedValue {
        /// Id of the instrument.
        instrument: String,
        /// Name of the quantity.
        quantity: String,
        /// The time of the first reading in the run of equal values.
        from: Timestamp,
        /// How long the value stayed the same.
        duration: TimeSpan,
        /// A duration for a `frozen` axiom that would exclude these readings.
        frozen: TimeSpan,
    },
    /// An instrument has different readings with the same timestamp.
    RepeatedMoments {
        /// Id of the instrument.
        instrument: String,
        /// The number of timestamps with differing readings.
        moments: usize,
        /// The first timestamp with differing readings.
        first: Timestamp,
    },
    /// Two instruments have identical readings, although the values vary.
    SameReadings {
        /// The id of the instrument whose readings equal those of `original`.
        instrument: String,
        /// The id of the other instrument.
        original: String,
    },
    /// Readings are missing, but `max_gap` accepts the gap.
    AcceptedGap {
        /// Id of the instrument.
        instrument: String,
        /// The start of the instrument's longest accepted gap.
        from: Timestamp,
        /// The length of that gap.
        duration: TimeSpan,
        /// The instrument's usual interval between readings.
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
        /// The maximum number of readings in a period.
        max_readings: u64,
    },
    /// The inquiry ended before the period did.
    InquiryEnded,
    /// The record covers only a part of the range that was asked for.
    RangePartlyCovered {
        /// The start of the covered part.
        from: Timestamp,
        /// The end of the covered part.
        until: Timestamp,
    },
    /// An excursion was already in progress when the period began.
    ExcursionCarriedOver,
    /// Some readings could not be judged, because their times lie in no period that is still open.
    StrayReadings {
        /// The number of readings that could not be judged.
        readings: usize,
        /// The time of the first reading that could not be judged.
        from: Timestamp,
        /// The time of the last reading that could not be judged.
        until: Timestamp,
    },
    /// The period begins at the time when a manifest was replaced.
    PeriodBeginsWithEdit {
        /// Id of the inquiry whose manifest was replaced.
        predecessor: String,
        /// The editor who replaced the manifest.
        editor: Editor,
        /// The changes, as the ledger lists them.
        changes: Vec<String>,
    },
    /// The manifest was edited within the period.
    Edit {
        /// The number of the edit within the period, from 1.
        number: usize,
        /// The time of the edit, to the second.
        at: Timestamp,
        /// The editor who changed the manifest.
        editor: Editor,
        /// The changes, as the ledger lists them.
        changes: Vec<String>,
        /// Those of the changes that moved a limit.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        limits: Vec<MovedLimit>,
    },
    /// The period ends early, because another inquiry took over.
    TakenOver {
        /// The id of the inquiry that took over.
        successor: String,
    },
    /// A remark from a stored finding that has only the sentence and no typed detail. This variant is never
    /// serialized.
    #[serde(skip)]
    Sentence {
        /// The sentence.
        text: String,
    },
}

/// A limit that an edit has given another value.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MovedLimit {
    /// The id of the requirement.
    pub requirement: String,
    /// Whether the limit is `max`. Otherwise it is `min`.
    pub is_upper: bool,
    /// The value before the edit.
    pub from: f64,
    /// The value after the edit.
    pub to: f64,
    /// The UCUM code of both values.
    pub unit: String,
}

/// The start or the end of a record that is shorter than its requirement's period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordEnd {
    /// The time at which the record starts or ends, in nanoseconds since the Unix epoch.
    pub at: Timestamp,
    /// The time by which the record starts late or ends early, in nanoseconds.
    pub missing: TimeSpan,
}

/// The source of an edit to a manifest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Editor {
    /// The holder of an API key.
    Key {
        /// Id of the key.
        key: String,
        /// Its name, if that is known.
        name: Option<String>,
    },
    /// The edit came from a change to the file in which the manifest is declared.
    File {
        /// Name of the file.
        file: String,
    },
    /// A local user of the host made the edit.
    LocalUser,
}
