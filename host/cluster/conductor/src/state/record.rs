//! The row types of the applied state that are not plain JSON. They are small, and are encoded with postcard.

use std::collections::BTreeMap;

use bytes::Bytes;
use inquisitor_journal::InlineReports;
use inquisitor_journal::lineage::Chunk;
use inquisitor_journal::lineage::Delivery;
use inquisitor_journal::log::Position;
use inquisitor_model::alarm::{Standing, Topic};
use inquisitor_policy::{PluginRecord, Pulled};
use inquisitor_values::{Digest, InquiryId, TenantName, Timestamp, WatchId, default_at_end};
use serde::{Deserialize, Serialize};

use crate::command::parts::{OriginRow, RawDigest, RepeatedSteps};
use crate::command::traces::SessionRole;

/// The fields of an inquiry that change over time, and the fields that lists show.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct InquiryRow {
    /// Position in the order of submission.
    pub(crate) sequence: u64,
    pub(crate) submitted: Timestamp,
    /// Digest under which the manifest's text is stored.
    pub(crate) manifest: Digest,
    /// The SHA-256 of the manifest's text, as recorded in the plan.
    pub(crate) manifest_digest: String,
    /// The SHA-256 of the whole submission, excluding its time.
    pub(crate) content: RawDigest,
    pub(crate) steps: u32,
    /// How many steps have the final record of their first round.
    pub(crate) recorded: u32,
    /// The number of missed rounds, summed over all steps. A missed round is one that was never leased.
    pub(crate) missed: u64,
    pub(crate) manifest_id: String,
    pub(crate) name: String,
    pub(crate) tenant: TenantName,
    pub(crate) kind: Option<String>,
    pub(crate) tags: Vec<String>,
    pub(crate) origin: OriginRow,
    /// `None` unless the inquiry is continuous.
    pub(crate) rounds: Option<RepeatedSteps>,
    pub(crate) cancel_requested: Option<Timestamp>,
    pub(crate) stage: InquiryStage,
    /// The approximate memory that the inquiry's plan takes, in bytes. `None` if an older version submitted
    /// the inquiry.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "default_at_end")]
    pub(crate) plan_memory: Option<usize>,
    /// The text of each input's value, by name. This field exists since data format 10. A row with inputs
    /// must have a `plan_memory`, because only the last fields can be left out.
    #[serde(skip_serializing_if = "BTreeMap::is_empty", deserialize_with = "default_at_end")]
    pub(crate) inputs: BTreeMap<String, String>,
}

impl InquiryRow {
    /// Returns the identity of the watch that the inquiry belongs to.
    pub(crate) fn watch(&self) -> WatchId {
        WatchId::new(&self.tenant, &self.manifest_id)
    }
}

/// The record of a removed inquiry, or of an inquiry's removed readings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Removed {
    /// The tenant that owned the inquiry.
    pub tenant: TenantName,
    /// The rule that caused the removal, or the party on whose behalf it was done.
    pub rule: String,
    /// The time of the removal.
    pub at: Timestamp,
}

/// The parts of a submission that are needed only to run the inquiry. They never change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PlanRow {
    /// The digests of the blobs that the plan refers to, in ascending order. These are its components and any
    /// file that was submitted with it.
    pub(crate) plugins: Vec<RawDigest>,
    pub(crate) base_dir: Option<String>,
    /// JSON of the bounds.
    pub(crate) bounds: Bytes,
    /// JSON of the plan.
    pub(crate) plan: Bytes,
}

/// An unfinished inquiry, with the resources that it releases when it ends.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UnfinishedRow {
    pub(crate) inquiry: InquiryId,
    /// Whether the inquiry was started from a file in the host's manifest directory.
    pub(crate) declared: bool,
    /// The digests of the blobs that the plan refers to, in ascending order. These are its components and any
    /// file that was submitted with it.
    pub(crate) plugins: Vec<RawDigest>,
}

/// A reference to the inquiry that currently uses a manifest id or an idempotency key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct MadeRow {
    /// The SHA-256 of the manifest's text, as recorded in the plan.
    pub(crate) manifest_digest: String,
    pub(crate) inquiry: InquiryId,
}

/// The number of a tenant's unfinished inquiries, and its limit. Every tenant has this row, except the
/// default tenant before its first inquiry.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct TenantUseRow {
    pub(crate) unfinished: u64,
    /// The most unfinished inquiries that the tenant may have.
    pub(crate) limit: Option<u32>,
}

/// A row of the table of tenants. The tenant's name is the row's key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TenantRow {
    pub(crate) created: Timestamp,
    pub(crate) description: String,
    /// JSON of the policy.
    pub(crate) policy: Bytes,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum InquiryStage {
    Running,
    Concluded { verdict: String, at: Timestamp },
    Aborted { reason: String, at: Timestamp },
}

/// The result of an ended inquiry, or the interim finding of a running one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum EndRow {
    Concluded {
        /// JSON of the finding.
        finding: Bytes,
        artifacts: Vec<(String, Digest)>,
        #[serde(deserialize_with = "default_at_end", skip_serializing_if = "InlineReports::is_empty")]
        inline: InlineReports,
    },
    Aborted {
        /// JSON of the reason.
        reason: Bytes,
    },
    /// The current finding of a continuous inquiry that has not ended.
    Interim {
        /// JSON of the finding.
        finding: Bytes,
        at: Timestamp,
    },
}

/// The last lease of a step.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct StepRow {
    pub(crate) term: u64,
    pub(crate) attempt: u32,
    pub(crate) executor: String,
    /// The round that was leased.
    pub(crate) round: u32,
    /// The number of the attempt whose record is final for this round, or `None` while the round has no final
    /// record.
    pub(crate) final_attempt: Option<u32>,
    /// The number of rounds that were never leased.
    pub(crate) missed: u64,
    /// The number of rounds whose final record is still stored.
    pub(crate) kept: u32,
    /// The time at which the lease was granted.
    #[serde(deserialize_with = "default_at_end")]
    pub(crate) leased: Option<Timestamp>,
    /// The last round whose records were removed. The search for the oldest stored round begins after this
    /// round. This field exists since data format 9.
    #[serde(deserialize_with = "default_at_end", skip_serializing_if = "Option::is_none")]
    pub(crate) pruned: Option<u32>,
}

/// The read positions in the rows that were pushed to an inquiry. Each push has a number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PushCursorRow {
    /// Number of the next push.
    pub(crate) next: u64,
    /// The total size in bytes of the pushed rows that are still stored.
    pub(crate) unread: u64,
    /// One entry for each step that reads pushed rows: the step's index, the number of its first unread push,
    /// and the exclusive end of the pushes that its current round reads. Empty once these entries have
    /// [rows of their own](crate::state::cursors).
    pub(crate) steps: Vec<(u32, u64, u64)>,
    /// The backlog of each step that failed to read pushed rows, by step index.
    #[serde(deserialize_with = "default_at_end", skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) behind: BTreeMap<u32, Backlog>,
}

/// The pushes that a step failed to read.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct Backlog {
    /// The push number that the step must reach to have caught up.
    pub(crate) due: u64,
    /// The number of pushes that the step's next round reads, at least 1.
    pub(crate) part: u64,
    /// Whether the step has skipped a push that its instrument rejected. If so, the step permanently counts
    /// as behind.
    pub(crate) has_skipped: bool,
}

/// The bookkeeping for an inquiry's gathered entries, which describe its rounds after the first and are
/// numbered from 0. It tracks which of them the ledger already covers.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct GatheredRow {
    /// The number of the oldest gathered entry that is still stored.
    pub(crate) oldest: u64,
    /// The number of the first gathered entry that the latest `rounds-recorded` ledger entry covers.
    pub(crate) before: u64,
    /// The number of the first gathered entry that the ledger does not cover yet.
    pub(crate) first: u64,
    /// Number of the next entry.
    pub(crate) next: u64,
    /// The Merkle tree over the entries that the ledger does not cover yet, stored as the root hashes of its
    /// complete subtrees.
    pub(crate) peaks: Vec<RawDigest>,
    /// The last verdict that got its own ledger entry. `verdict_at` is the time at which it was computed.
    pub(crate) verdict: String,
    pub(crate) verdict_at: Timestamp,
}

/// The latest alarm of a topic, which is a combination of requirement, subject and cause.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TopicRow {
    pub(crate) topic: Topic,
    pub(crate) standing: Standing,
    pub(crate) alarm: u64,
}

/// The delivery state of an alarm's notices for each receiver, by the digest of the receiver's address.
pub(crate) type OutboxRow = BTreeMap<String, Delivery>;

/// How an attempt ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RecordRow {
    /// The term of the lease. Together with the attempt number, it forms the token under which the record was
    /// made.
    pub(crate) term: u64,
    pub(crate) is_final: bool,
    /// The blobs that the record refers to.
    pub(crate) blobs: Vec<RawDigest>,
    pub(crate) content: RecordContent,
}

/// A record, or its place. All variants are stored as bytes, and no JSON begins with the first byte of another.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "Bytes", try_from = "Bytes")]
pub(crate) enum RecordContent {
    Json(Bytes),
    /// This variant exists since data format 12.
    InBlock(BlockPlace),
    /// The copy of a trace, with the block that has its readings. This variant exists since data format 13.
    WithBlock {
        json: Bytes,
        block: Bytes,
        index: usize,
    },
}

/// The place of a record in [`Table::Blocks`](crate::state::table::Table::Blocks).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BlockPlace {
    pub(crate) block: u64,
    /// The position among the block's rounds.
    pub(crate) index: usize,
    /// This is known without reading the block.
    pub(crate) session: SessionRole,
    /// The number of readings, if the call has completed. This field exists since data format 13.
    #[serde(deserialize_with = "default_at_end", skip_serializing_if = "Option::is_none")]
    pub(crate) readings: Option<u64>,
}

const IN_BLOCK: u8 = 0;
const WITH_BLOCK: u8 = 1;

impl From<RecordContent> for Bytes {
    fn from(content: RecordContent) -> Self {
        match content {
            RecordContent::Json(json) => json,
            // Encoding numbers into a vector cannot fail.
            RecordContent::InBlock(place) => {
                postcard::to_stdvec(&(IN_BLOCK, place)).unwrap_or_default().into()
            }
            RecordContent::WithBlock { json, block, index } => {
                postcard::to_stdvec(&(WITH_BLOCK, json, block, index)).unwrap_or_default().into()
            }
        }
    }
}

impl TryFrom<Bytes> for RecordContent {
    type Error = postcard::Error;

    fn try_from(bytes: Bytes) -> Result<Self, Self::Error> {
        match bytes.split_first() {
            Some((&IN_BLOCK, place)) => postcard::from_bytes(place).map(Self::InBlock),
            Some((&WITH_BLOCK, all)) => {
                postcard::from_bytes(all).map(|(json, block, index)| Self::WithBlock { json, block, index })
            }
            _ => Ok(Self::Json(bytes)),
        }
    }
}

/// A block of a watch's log.
#[derive(Serialize, Deserialize)]
pub(crate) struct LogRow {
    pub(crate) block: Chunk,
    /// The number of the block's traces, if they need its readings. The row is then removed with them.
    pub(crate) traces: Option<u64>,
    /// Set if the block was copied from a site.
    pub(crate) copy: Option<CopyFacts>,
}

/// What the readers of a [copied block](inquisitor_journal::log::CopiedBlock) need beside its rounds.
#[derive(Serialize, Deserialize)]
pub(crate) struct CopyFacts {
    pub(crate) arrived: Timestamp,
    pub(crate) is_before_edit: bool,
    /// Whether older blocks of the site were still missing.
    pub(crate) has_gap: bool,
}

/// What keeps the traces of a block.
#[derive(Serialize, Deserialize)]
pub(crate) struct BlockUseRow {
    pub(crate) uses: usize,
    /// The position of the block in the log, if the traces need its readings. This field exists since data format 13.
    #[serde(deserialize_with = "default_at_end", skip_serializing_if = "Option::is_none")]
    pub(crate) position: Option<Position>,
}

/// A copy of a row of the table of records. It holds the record itself, because it may outlast the record's block.
#[derive(Serialize, Deserialize)]
pub(crate) struct KeptAttempt {
    pub(crate) key: Vec<u8>,
    pub(crate) row: RecordRow,
}

/// A row of the table of plugins. The first bytes of the encoded row also decode as a [`PluginRecord`].
#[derive(Serialize, Deserialize)]
pub(crate) struct PluginRow {
    pub(crate) plugin: PluginRecord,
    /// The details of the pull, if the plugin came from a registry. This field exists since data format 9.
    #[serde(deserialize_with = "default_at_end", skip_serializing_if = "Option::is_none")]
    pub(crate) pulled: Option<Pulled>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::encoding::{decode, encode};

    /// State files and snapshots contain these bytes. If they change, the formats of both must change too.
    #[test]
    fn the_encoding_is_that_of_format_1() {
        let row = InquiryRow {
            plan_memory: None,
            inputs: BTreeMap::new(),
            sequence: 1,
            submitted: Timestamp::from_nanos(2),
            manifest: "ab".into(),
            manifest_digest: "cd".into(),
            content: [7; 32],
            steps: 3,
            recorded: 1,
            missed: 5,
            manifest_id: "m".into(),
            name: "n".into(),
            tenant: "t".into(),
            kind: None,
            tags: vec!["g".into()],
            origin: OriginRow::Key("k".into()),
            rounds: Some(RepeatedSteps::new(9, [1])),
            cancel_requested: Some(Timestamp::from_nanos(8)),
            stage: InquiryStage::Concluded { verdict: "VERIFIED".into(), at: Timestamp::from_nanos(9) },
        };
        let bytes = Bytes::from_static;
        let plan = PlanRow {
            plugins: vec![[1; 32]],
            base_dir: Some("/d".into()),
            bounds: bytes(b"{}"),
            plan: bytes(b"[]"),
        };
        let unfinished = UnfinishedRow { inquiry: "q".into(), declared: true, plugins: vec![] };
        let step = StepRow {
            pruned: None,
            term: 1,
            attempt: 2,
            executor: "e".into(),
            round: 3,
            final_attempt: Some(2),
            missed: 4,
            kept: 2,
            leased: Some(Timestamp::from_nanos(5)),
        };
        let new = encode(&step).unwrap();
        let old = encode(&StepRow { leased: None, ..step.clone() }).unwrap();
        assert_eq!(decode::<StepRow>("a step", &new).unwrap(), step);
        assert_eq!(
            decode::<StepRow>("a step", &old[..old.len() - 1]).unwrap().leased,
            None,
            "of an older version"
        );
        let content = RecordContent::Json(bytes(b"{}"));
        let record = RecordRow { term: 1, is_final: true, blobs: vec![[2; 32]], content };
        let ends = [
            EndRow::Concluded {
                finding: bytes(b"1"),
                artifacts: vec![("a".into(), "b".into())],
                inline: InlineReports::new(),
            },
            EndRow::Aborted { reason: bytes(b"2") },
            EndRow::Interim { finding: bytes(b"3"), at: Timestamp::from_nanos(1) },
        ];
        let mut encoded = vec![
            encode(&row).unwrap(),
            encode(&plan).unwrap(),
            encode(&unfinished).unwrap(),
            encode(&MadeRow { manifest_digest: "d".into(), inquiry: "q".into() }).unwrap(),
            encode(&TenantUseRow { unfinished: 1, limit: Some(2) }).unwrap(),
            encode(&TenantRow {
                created: Timestamp::from_nanos(1),
                description: "x".into(),
                policy: bytes(b"{}"),
            })
            .unwrap(),
            encode(&step).unwrap(),
            encode(&record).unwrap(),
            encode(&PushCursorRow { next: 3, unread: 70, steps: vec![(1, 0, 2)], behind: BTreeMap::new() })
                .unwrap(),
            encode(&GatheredRow {
                oldest: 1,
                before: 2,
                first: 3,
                next: 4,
                peaks: vec![[5; 32]],
                verdict: "v".into(),
                verdict_at: Timestamp::from_nanos(5),
            })
            .unwrap(),
        ];
        encoded.extend(ends.iter().map(|end| encode(end).unwrap()));
        let text: Vec<String> = encoded.iter().map(hex::encode).collect();
        insta::assert_snapshot!(text.join("\n"));
    }
}
