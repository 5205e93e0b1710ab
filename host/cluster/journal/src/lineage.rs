//! Lineages. A lineage is the chain of inquiries of one watch, in which each has taken over from the one before or has
//! resumed it. Series, alarms, pauses and periods belong to the lineage.
//!
//! The conductor stores these types in postcard, so any change of their fields needs a new data format. All times are
//! nanoseconds since the Unix epoch.

use std::collections::BTreeMap;
use std::ops::Range;

pub use inquisitor_alarms::AlarmNote;
use inquisitor_codec::archive::Commitment;
use inquisitor_model::alarm::{Alarm, Pause, Signature, Transition};
use inquisitor_model::finding::Verdict;
use inquisitor_values::{
    AppendedField, Digest, InquiryId, InstrumentId, TenantName, TimeSpan, Timestamp, WatchId, default_at_end,
};
use serde::de::SeqAccess;
use serde::de::value::U32Deserializer;
use serde::{Deserialize, Serialize};

use crate::reports::InlineReports;
use crate::sign_off::SignOff;

/// The maximum number of pauses in a lineage that have not ended.
pub const MAX_PAUSES: usize = 100;
/// The maximum number of notes on one alarm. They share a row, and a report lists them all.
pub const MAX_ALARM_NOTES: usize = 20;

/// How a new inquiry continues a watch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Succession {
    /// It replaces a running inquiry, and inherits its alarms, delays, totals and connections.
    Takeover(Takeover),
    /// It follows an inquiry that has ended, and inherits only the record. If another inquiry has continued the watch
    /// in the meantime, the new one runs by itself.
    Resumption(Takeover),
    /// It takes over to undo a rollout. The plugins that go back get the state from before that rollout.
    Reversal(Takeover),
    /// It takes over with the same question, as for another version of a plugin, a new file or a label. It also inherits the verdict.
    Continuation(Takeover),
}

/// The variant of a [`Succession`], as links and commands store it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SuccessionKind {
    /// See [`Succession::Takeover`]. It is the only kind below data format 11.
    #[default]
    Takeover,
    /// See [`Succession::Resumption`].
    Resumption,
    /// See [`Succession::Reversal`].
    Reversal,
    /// See [`Succession::Continuation`].
    Continuation,
}

impl SuccessionKind {
    fn is_takeover(&self) -> bool {
        *self == Self::Takeover
    }
}

impl<'de> AppendedField<'de> for SuccessionKind {
    fn read_after<A: SeqAccess<'de>>(first_byte: u8, _: A) -> Result<Self, A::Error> {
        Self::deserialize(U32Deserializer::new(first_byte.into()))
    }
}

impl Succession {
    /// Joins the two fields in which links and commands store a succession.
    pub fn from_stored(earlier: Option<Takeover>, kind: SuccessionKind) -> Option<Self> {
        earlier.map(match kind {
            SuccessionKind::Takeover => Self::Takeover,
            SuccessionKind::Resumption => Self::Resumption,
            SuccessionKind::Reversal => Self::Reversal,
            SuccessionKind::Continuation => Self::Continuation,
        })
    }

    /// Returns the variant.
    pub fn kind(&self) -> SuccessionKind {
        match self {
            Self::Takeover(_) => SuccessionKind::Takeover,
            Self::Resumption(_) => SuccessionKind::Resumption,
            Self::Reversal(_) => SuccessionKind::Reversal,
            Self::Continuation(_) => SuccessionKind::Continuation,
        }
    }

    /// Returns the inquiry before the new one, and what has changed since.
    pub fn earlier(&self) -> &Takeover {
        let (Self::Takeover(from) | Self::Resumption(from) | Self::Reversal(from) | Self::Continuation(from)) =
            self;
        from
    }

    /// Returns whether the earlier inquiry had already ended.
    pub fn is_resumption(&self) -> bool {
        matches!(self, Self::Resumption(_))
    }

    /// Returns whether the new inquiry begins with an edit. Resuming a watch with the same settings is no edit.
    pub fn is_edit(&self) -> bool {
        !self.is_resumption() || !self.earlier().changes.is_empty()
    }

    /// Returns the earlier inquiry if it was still running, so that the new one has ended it.
    pub fn replaced(&self) -> Option<&InquiryId> {
        match self {
            Self::Takeover(earlier) | Self::Reversal(earlier) | Self::Continuation(earlier) => {
                Some(&earlier.predecessor)
            }
            Self::Resumption(_) => None,
        }
    }
}

/// The inquiry that a new one follows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Takeover {
    /// The earlier inquiry.
    pub predecessor: InquiryId,
    /// A line for each difference between the two plans.
    pub changes: Vec<String>,
}

/// The position of an inquiry in its lineage.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    /// The id of the lineage. It equals the id of the lineage's first inquiry.
    #[serde(rename = "thread")]
    pub lineage: InquiryId,
    /// The inquiry before this one, if there is one.
    pub takeover: Option<Takeover>,
    /// The inquiry after this one.
    pub successor: Option<InquiryId>,
    /// The number of batches in which rounds of this inquiry were archived.
    pub batches: u64,
    /// The last archived round of each step, keyed by the step's position in the plan. It counts only for an inquiry
    /// that has no [log](crate::log).
    pub archived: BTreeMap<usize, u32>,
    /// How this inquiry followed the one before. This field exists since data format 11.
    #[serde(
        default,
        deserialize_with = "default_at_end",
        skip_serializing_if = "SuccessionKind::is_takeover"
    )]
    pub kind: SuccessionKind,
}

impl Link {
    /// Returns how this inquiry has continued its watch, or `None` if it has begun it.
    pub fn succession(&self) -> Option<Succession> {
        Succession::from_stored(self.takeover.clone(), self.kind)
    }

    /// Returns the inquiry that this one has [replaced](Succession::replaced).
    pub fn replaced(&self) -> Option<InquiryId> {
        self.succession()?.replaced().cloned()
    }
}

/// The state of a lineage.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lineage {
    /// Its newest inquiry.
    pub newest: InquiryId,
    /// How many of its inquiries are stored.
    pub inquiries: u32,
    /// The number that the lineage's next chunk of archived readings will get.
    pub next_chunk: u64,
    /// The number of readings in chunks that do not belong to a closed period yet.
    pub open_readings: u64,
    /// The name and the end of the last closed period.
    pub closed: Option<(String, Timestamp)>,
    /// The end of the last period whose reports have reached their destinations.
    pub delivered: Timestamp,
}

/// A batch of archived readings in compressed form. See [`inquisitor_codec::archive`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chunk {
    /// How many readings it has.
    pub readings: u64,
    /// The size of the chunk, in bytes.
    pub bytes: u64,
    /// The chunk's bytes, or a reference to the blob that holds them.
    pub data: ChunkData,
}

/// How the bytes of a chunk are stored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChunkData {
    /// The bytes are stored directly in the conductor's state.
    Inline(Vec<u8>),
    /// The bytes are stored in the blob with this digest.
    Blob(Digest),
    /// Like `Inline`, with the times of the first and the last entry.
    DatedInline(Vec<u8>, (Timestamp, Timestamp)),
    /// Like `Blob`, with the times of the first and the last entry.
    DatedBlob(Digest, (Timestamp, Timestamp)),
}

impl Chunk {
    /// Returns the chunk's bytes if they are stored in the state.
    ///
    /// # Errors
    /// If the bytes are in a blob, returns the digest of that blob.
    pub fn inline(&self) -> Result<&[u8], &Digest> {
        match &self.data {
            ChunkData::Inline(bytes) | ChunkData::DatedInline(bytes, _) => Ok(bytes),
            ChunkData::Blob(digest) | ChunkData::DatedBlob(digest, _) => Err(digest),
        }
    }

    /// SHA-256 of its bytes, lower-case hex.
    pub fn digest(&self) -> Digest {
        self.inline().map_or_else(Clone::clone, Digest::of)
    }

    /// Returns the digest of the chunk's blob, or `None` if the chunk is stored inline.
    pub fn blob(&self) -> Option<&Digest> {
        self.inline().err()
    }

    /// Returns the times of the chunk's first and last entry, or `None` if the chunk does not record them.
    pub fn span(&self) -> Option<(Timestamp, Timestamp)> {
        match self.data {
            ChunkData::Inline(_) | ChunkData::Blob(_) => None,
            ChunkData::DatedInline(_, span) | ChunkData::DatedBlob(_, span) => Some(span),
        }
    }

    /// Whether the chunk may have an entry in the range `times`. Always true if the chunk does not record its
    /// times.
    pub fn touches(&self, times: &Range<Timestamp>) -> bool {
        self.span().is_none_or(|(first, last)| first < times.end && times.start <= last)
    }
}

/// A chunk of archived readings from an inquiry that is not divided into periods.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeriesChunk {
    /// Its position among the chunks of its lineage.
    pub number: u64,
    /// The tenant whose retention policy applies to the chunk.
    pub tenant: TenantName,
    /// When its latest readings were archived.
    pub archived: Timestamp,
    /// Whether the chunk is sealed. A sealed chunk was merged from smaller chunks, and its digest is in the
    /// ledger.
    pub is_sealed: bool,
    /// The readings.
    pub chunk: Chunk,
    /// The instrument that the readings were imported for, if they come from an earlier system. This field exists
    /// since data format 10.
    #[serde(deserialize_with = "default_at_end", skip_serializing_if = "Option::is_none")]
    pub imported_for: Option<String>,
}

/// Selects which chunks of a lineage to read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Chunks {
    /// The chunks that wait for their period to close.
    Open,
    /// All chunks that may have an entry in this time range.
    Touching(Range<Timestamp>),
}

/// A consistent snapshot of a lineage's state and of its selected chunks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredReadings {
    /// The lineage.
    pub lineage: Lineage,
    /// The links of the requested inquiry and of its predecessors. They show which rounds are not in the
    /// chunks yet.
    pub links: BTreeMap<InquiryId, Link>,
    /// The chunks of the watch's own readings.
    pub chunks: Vec<Chunk>,
    /// For each of those inquiries that has a log, the selected blocks that are not in the chunks yet.
    pub blocks: BTreeMap<InquiryId, Vec<Chunk>>,
    /// The chunks of imported readings, by their instrument.
    pub imports: BTreeMap<String, Vec<Chunk>>,
}

/// The summary of a closed period, for lists of periods.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Period {
    /// A name such as `2026-03-29`. If the day is split into several periods, the later ones are
    /// `2026-03-29.2` and so on.
    pub name: String,
    /// The inquiry whose requirements were applied.
    pub inquiry: InquiryId,
    /// The start of the period.
    pub from: Timestamp,
    /// The end of the period, exclusive.
    pub until: Timestamp,
    /// The verdict of its finding.
    pub verdict: Verdict,
    /// How many readings were judged.
    pub readings: u64,
    /// How many alarms its reports list.
    pub alarms: u64,
    /// The size of the period's stored readings in bytes, or `None` once retention has removed them.
    pub readings_bytes: Option<u64>,
    /// The total size of the period's finding and reports, in bytes.
    pub report_bytes: u64,
    /// The names and digests of its reports.
    pub artifacts: Vec<(String, Digest)>,
}

/// The finding of a period, together with the period's reports or references to them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeriodFinding {
    /// The finding as JSON.
    pub json: String,
    /// The reports that are stored inline and not as blobs.
    pub inline: InlineReports,
    /// The digests of the reports that are stored as blobs instead of inline.
    pub blobs: Vec<Digest>,
}

/// The data that are stored when a period closes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClosedPeriod {
    /// The period.
    pub period: Period,
    /// Its finding.
    pub finding: PeriodFinding,
    /// Its readings.
    pub readings: Chunk,
    /// The first chunk number that is kept. All chunks with a lower number are replaced by `readings` and
    /// `rest`.
    pub chunks_until: u64,
    /// The readings in the replaced chunks that belong to later periods.
    pub rest: Chunk,
}

/// An alarm, with the tenant, lineage and manifest that it belongs to.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StoredAlarm {
    /// The tenant.
    pub tenant: TenantName,
    /// The id of the lineage.
    #[serde(rename = "thread")]
    pub lineage: InquiryId,
    /// The id of the manifest.
    pub manifest_id: String,
    /// The alarm.
    pub alarm: Alarm,
}

impl StoredAlarm {
    /// Returns the identity of the watch that the alarm belongs to.
    pub fn watch(&self) -> WatchId {
        WatchId::new(&self.tenant, &self.manifest_id)
    }
}

/// The delivery state of one alarm's notices to one receiver.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delivery {
    /// The time at which the receiver accepted the opening notice or the latest reminder.
    pub last: Timestamp,
    /// Whether the receiver has accepted the closing notice.
    pub is_closed: bool,
}

/// The kind of a notice about an alarm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Notice {
    /// The alarm has opened.
    Opened,
    /// A reminder that nobody has acknowledged the alarm yet.
    Reminder,
    /// Somebody has acknowledged the alarm.
    Acknowledged,
    /// The alarm has closed.
    Closed,
}

impl Notice {
    /// The name that the API uses.
    pub fn name(self) -> &'static str {
        match self {
            Self::Opened => "opened",
            Self::Reminder => "reminder",
            Self::Acknowledged => "acknowledged",
            Self::Closed => "closed",
        }
    }
}

/// The record that a receiver has accepted a notice. It is kept for as long as the alarm is kept.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receipt {
    /// A description of the receiver, without secrets.
    pub receiver: String,
    /// The notice that the receiver accepted.
    pub notice: Notice,
    /// When the receiver accepted the notice.
    pub at: Timestamp,
}

/// A change of a lineage.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum LineageChange {
    /// Open or close an alarm. The transition is ignored unless it is later than the last transition with the
    /// same alarm topic.
    Alarm(Transition),
    /// Acknowledge an alarm.
    Acknowledge {
        /// Id of the alarm.
        alarm: u64,
        /// Who acknowledged the alarm, when, and why.
        signature: Signature,
    },
    /// Note that a receiver has accepted a notice.
    Notified {
        /// Id of the alarm.
        alarm: u64,
        /// A digest of the receiver's address.
        receiver: String,
        /// The notices that the receiver has accepted so far.
        delivery: Delivery,
    },
    /// Note that an alarm will send no more notices.
    Settled {
        /// Id of the alarm.
        alarm: u64,
    },
    /// Plan a pause. The conductor assigns its id.
    Pause(Pause),
    /// End a pause now, or call it off if it has not begun.
    EndPause {
        /// Id of the pause.
        pause: u64,
    },
    /// Archive the readings of finished rounds, without a ledger entry. Only earlier releases propose this.
    Archive {
        /// The expected value of [`Link::batches`] before this change. If the actual value differs, nothing
        /// changes.
        batch: u64,
        /// The new [`Link::archived`].
        archived: BTreeMap<usize, u32>,
        /// The readings, if the rounds had any.
        chunk: Option<Chunk>,
    },
    /// Close the next period.
    ClosePeriod(Box<ClosedPeriod>),
    /// Record that the reports of all periods up to `until` have reached their destinations.
    Delivered {
        /// The end of the last delivered period.
        until: Timestamp,
    },
    /// Remove the periods, alarms and pauses that ended before `before`. The newest period is always kept.
    Expire {
        /// The cutoff time.
        before: Timestamp,
        /// Whether to remove only the readings of the expired periods.
        only_readings: bool,
        /// The rule that caused the removal. This is written to the ledger.
        rule: String,
    },
    /// Like `CommitToSeries`, but without a ledger entry.
    Append {
        /// The expected value of [`Link::batches`] before this change, as in `Archive`.
        batch: u64,
        /// The new [`Link::archived`], as in `Archive`.
        archived: BTreeMap<usize, u32>,
        /// The readings.
        chunk: Chunk,
    },
    /// Replace appended chunks with one merged chunk, and record its digest. Nothing changes if one of the
    /// chunks is missing or already sealed.
    Seal {
        /// The numbers of the chunks to merge, in ascending order.
        numbers: Vec<u64>,
        /// The merged chunk, with the readings of all those chunks.
        chunk: Chunk,
    },
    /// Remove the chunks that belong to no period and were archived before `before`. The enclosing command
    /// holds the id of the lineage instead of the id of an inquiry, because the lineage's inquiries may have
    /// ended.
    ExpireSeries {
        /// The cutoff time.
        before: Timestamp,
        /// The rule that caused the removal. This is written to the ledger.
        rule: String,
    },
    /// Store a receipt. It replaces any earlier receipt for the same notice and receiver.
    Receipt {
        /// Id of the alarm.
        alarm: u64,
        /// The receipt.
        receipt: Receipt,
    },
    /// Like `Archive`, but also writes a ledger entry for the rounds that no entry covers yet. The new entry
    /// holds cryptographic commitments to the readings.
    Commit {
        /// The expected value of [`Link::batches`] before this change, as in `Archive`.
        batch: u64,
        /// The new [`Link::archived`], as in `Archive`.
        archived: BTreeMap<usize, u32>,
        /// The readings, if the rounds had any.
        chunk: Option<Chunk>,
        /// One commitment for each period in which the chunk has readings.
        commitments: Vec<Commitment>,
    },
    /// Adds readings from before the watch began. They belong to no period.
    Import {
        /// The instrument whose history the readings are.
        instrument: InstrumentId,
        /// The name of the file that they come from.
        file: String,
        /// The readings.
        chunk: Chunk,
    },
    /// Like `Acknowledge`, for a time that the person chose.
    AcknowledgeFor {
        /// Id of the alarm.
        alarm: u64,
        /// Who acknowledged the alarm, when, and why.
        signature: Signature,
        /// How long the acknowledgement covers the alarm.
        cover: TimeSpan,
    },
    /// Sign a report. The inquiry may have ended.
    SignOff(Box<SignOff>),
    /// Like `ClosePeriod`, if some chunks could not be read. They are not replaced, because a backup may still mend them.
    CloseDamagedPeriod {
        /// The period, without the readings of those chunks.
        closed: Box<ClosedPeriod>,
        /// The blobs of those chunks.
        damaged: Vec<Digest>,
    },
    /// Add a note to an alarm. The alarm may have closed, and the inquiry may have ended.
    NoteAlarm(AlarmNote),
    /// Like `Commit`, for an inquiry that is not divided into periods. This variant exists since data format 12.
    CommitToSeries {
        /// The expected value of [`Link::batches`] before this change, as in `Archive`.
        batch: u64,
        /// The new [`Link::archived`], as in `Archive`.
        archived: BTreeMap<usize, u32>,
        /// The readings.
        chunk: Chunk,
        /// The commitment to the readings, unless the chunk has only failures and losses.
        commitments: Vec<Commitment>,
    },
}

impl LineageChange {
    fn chunks(&self) -> Vec<&Chunk> {
        match self {
            Self::Archive { chunk: Some(chunk), .. }
            | Self::Commit { chunk: Some(chunk), .. }
            | Self::Append { chunk, .. }
            | Self::CommitToSeries { chunk, .. }
            | Self::Import { chunk, .. }
            | Self::Seal { chunk, .. } => vec![chunk],
            Self::ClosePeriod(closed) | Self::CloseDamagedPeriod { closed, .. } => {
                vec![&closed.readings, &closed.rest]
            }
            _ => Vec::new(),
        }
    }

    /// Returns the digests of the blobs that the change refers to.
    pub fn blobs(&self) -> Vec<&Digest> {
        let reports = match self {
            Self::ClosePeriod(closed) | Self::CloseDamagedPeriod { closed, .. } => {
                Vec::from_iter(&closed.finding.blobs)
            }
            Self::SignOff(sign_off) => Vec::from_iter(sign_off.report.blob()),
            _ => Vec::new(),
        };
        reports.into_iter().chain(self.chunks().into_iter().filter_map(Chunk::blob)).collect()
    }
}
