//! Commands as the log stores them, and their conversion from the engine's commands.
//!
//! The member that proposes a command encodes its plans, records, findings and policies as JSON, once. All
//! members store that JSON byte for byte, without parsing it. So the digests are the same on every member,
//! whatever version it runs. The values that members need in order to apply a command are stored beside the
//! JSON, as typed fields in postcard.
//!
//! JSON is used because plans and the other types contain tagged enums and free-form parameters, which need a
//! self-describing format. On a plan of a thousand steps, CBOR was 27 % smaller but took 1.7 times as long to
//! write and read back. JSON cannot represent readings that are not finite, so a command with such a reading
//! is refused before it is proposed.
//!
//! A change of the types in this module needs a new data format, and an arm in [`Command::format`] for the
//! commands that use it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use bytes::Bytes;
use inquisitor_journal::lineage::{Chunk, LineageChange};
use inquisitor_journal::log::{CopiedBlock, Position, Reader, ReaderCheckpoint};
use inquisitor_journal::saved::{ReceiverChange, SavedKind};
use inquisitor_journal::site_log::SiteLogChange;
use inquisitor_journal::{Command, InlineReports, Route};
use inquisitor_ledger::Hash;
use inquisitor_policy::{Access, PluginRecord, Pulled, Role};
use inquisitor_values::{Digest, InquiryId, TenantName, Timestamp, default_at_end};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::command::additions::Additions;
use crate::command::facts::{
    PlanFacts, RecordFacts, TenantFacts, idempotency, number, record_json, rounds, to_json,
};
use crate::command::key::{KeyFacts, KeyLimits, KeyRow};
use crate::command::parts::{OriginRow, digest};
use crate::command::traces::Traces;
use crate::error::{ConductorError, Result};
use crate::storage::encoding::encode;
use crate::storage::volume::SpaceNeed;

/// The maximum size of one encoded command in bytes. A plan of ten thousand steps takes about 4 MB. The limit
/// exists because a log entry is held in memory and sent to every member as a whole.
pub const MAX_COMMAND_BYTES: usize = 32 << 20;

/// A proposal for the log: a change, an access decision, or both. A change and its decision are recorded
/// together or not at all.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) enum Proposal {
    /// A change that needed no authorization.
    Plain(Change),
    /// A change together with the access decision that allowed it.
    Authorized(Access, Change),
    /// An access decision without a change.
    Decided(Access),
    /// Sets the cluster's id, unless the cluster already has one. This gets no ledger entry, because the
    /// ledger is about inquiries and not about hosts.
    SetClusterId(Uuid),
    /// A [`Change::Record`] for one round of a continuous inquiry, which also renews the step's lease. Since data format
    /// 12, [`Change::Block`] takes its place.
    Round {
        executor: String,
        started: Timestamp,
        record: Change,
    },
    /// This variant and those after it exist since data format 13.
    Append {
        inquiry: InquiryId,
        block: Option<Chunk>,
        traces: Traces,
    },
    Advance {
        inquiry: InquiryId,
        reader: Reader,
        checkpoint: ReaderCheckpoint,
        with: Option<Change>,
    },
    Receive {
        inquiry: InquiryId,
        step: u32,
        rows: String,
    },
    Subscriptions {
        inquiry: InquiryId,
        names: BTreeMap<usize, String>,
    },
    Copy {
        inquiry: InquiryId,
        name: String,
        positions: Range<Position>,
        block: Option<CopiedBlock>,
        at: Timestamp,
    },
    SiteLog(SiteLogChange),
}

/// A command as the log stores it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) enum Change {
    Submit {
        inquiry: InquiryId,
        /// JSON of the plan.
        plan: Bytes,
        facts: Box<PlanFacts>,
        manifest: Digest,
        base_dir: Option<String>,
        /// JSON of the bounds.
        bounds: Bytes,
        origin: OriginRow,
        at: Timestamp,
        #[serde(skip_serializing_if = "Additions::is_empty")]
        additions: Additions,
    },
    Lease {
        inquiry: InquiryId,
        step: u32,
        round: u32,
        attempt: u32,
        executor: String,
        at: Timestamp,
    },
    Record {
        inquiry: InquiryId,
        step: u32,
        round: u32,
        term: u64,
        attempt: u32,
        /// JSON of the record.
        record: Bytes,
        facts: RecordFacts,
        is_final: bool,
    },
    Update {
        inquiry: InquiryId,
        /// JSON of the finding.
        finding: Bytes,
        verdict: String,
        at: Timestamp,
    },
    Cancel {
        inquiry: InquiryId,
        at: Timestamp,
    },
    Conclude {
        inquiry: InquiryId,
        /// JSON of the finding.
        finding: Bytes,
        verdict: String,
        artifacts: Vec<(String, Digest)>,
        at: Timestamp,
        #[serde(deserialize_with = "default_at_end", skip_serializing_if = "InlineReports::is_empty")]
        inline: InlineReports,
    },
    Abort {
        inquiry: InquiryId,
        /// JSON of the reason.
        reason: Bytes,
        /// A one-word name for the reason.
        name: String,
        at: Timestamp,
    },
    CreateTenant {
        tenant: TenantFacts,
        at: Timestamp,
    },
    UpdateTenant {
        tenant: TenantFacts,
        at: Timestamp,
    },
    RemoveTenant {
        tenant: TenantName,
        at: Timestamp,
    },
    CreateKey {
        key: KeyFacts,
        at: Timestamp,
        #[serde(skip_serializing_if = "KeyLimits::is_empty")]
        limits: KeyLimits,
    },
    RevokeKey {
        id: String,
        at: Timestamp,
    },
    InstallPlugin {
        plugin: PluginRecord,
        at: Timestamp,
        /// Where the plugin was pulled from, if it came from a registry. This field exists since data format
        /// 9.
        #[serde(deserialize_with = "default_at_end", skip_serializing_if = "Option::is_none")]
        pulled: Option<Pulled>,
    },
    RemovePlugin {
        digest: Digest,
        tenant: Option<TenantName>,
        at: Timestamp,
    },
    Push {
        inquiry: InquiryId,
        /// The pushed rows, in JSON Lines format.
        rows: Bytes,
        count: u64,
        at: Timestamp,
        /// This field exists since data format 10.
        #[serde(deserialize_with = "default_at_end", skip_serializing_if = "Option::is_none")]
        routes: Option<Vec<Route>>,
        /// The number of a site's delivery, which always has routes. Only data format 12 sets this field.
        #[serde(deserialize_with = "default_at_end", skip_serializing_if = "Option::is_none")]
        delivery: Option<u64>,
    },
    RemoveInquiry {
        inquiry: InquiryId,
        rule: String,
        at: Timestamp,
    },
    RemoveReadings {
        inquiry: InquiryId,
        rule: String,
        at: Timestamp,
    },
    CloseRounds {
        inquiry: InquiryId,
        at: Timestamp,
    },
    #[serde(rename = "Thread")]
    Lineage {
        inquiry: InquiryId,
        change: LineageChange,
        at: Timestamp,
    },
    Save {
        tenant: TenantName,
        kind: SavedKind,
        name: String,
        json: Option<String>,
        at: Timestamp,
        /// This field exists since data format 10.
        #[serde(deserialize_with = "default_at_end", skip_serializing_if = "Option::is_none")]
        told: Option<ReceiverChange>,
    },
    UpdateKey {
        id: String,
        name: String,
        role: Role,
        watches: BTreeSet<String>,
        at: Timestamp,
    },
    /// This variant exists since data format 11.
    ReplacePlugin {
        replaced: Digest,
        plugin: PluginRecord,
        pulled: Option<Pulled>,
        at: Timestamp,
    },
    /// Only data format 12 has this variant. Its records hold the readings.
    Block {
        inquiry: InquiryId,
        block: Traces,
    },
    /// This variant exists since data format 12.
    KeepRounds {
        inquiry: InquiryId,
        /// Pairs of a step and a round.
        rounds: Vec<(u32, u32)>,
        at: Timestamp,
    },
}

impl Proposal {
    pub(crate) fn from_command(command: Command) -> Result<Self> {
        Ok(match command {
            Command::Authorized { access, change } => {
                Self::Authorized(*access, Change::from_command(*change)?)
            }
            Command::Decide { access } => Self::Decided(*access),
            Command::Append { inquiry, block, calls } => {
                Self::Append { inquiry, traces: Traces::encode(calls, block.as_ref())?, block }
            }
            Command::Advance { inquiry, reader, checkpoint, with } => {
                let with = with.map(|command| Change::from_command(*command)).transpose()?;
                Self::Advance { inquiry, reader, checkpoint, with }
            }
            Command::Receive { inquiry, step, rows } => {
                Self::Receive { inquiry, step: number("step", step)?, rows }
            }
            Command::Subscriptions { inquiry, names } => Self::Subscriptions { inquiry, names },
            Command::Copy { inquiry, name, positions, block, at } => {
                Self::Copy { inquiry, name, positions, block, at }
            }
            Command::SiteLog { change } => Self::SiteLog(change),
            plain => Self::Plain(Change::from_command(plain)?),
        })
    }

    /// Returns how much of the volume's reserve this proposal may use.
    pub(crate) fn space_need(&self) -> SpaceNeed {
        let change = match self {
            Self::Plain(change) | Self::Authorized(_, change) => change,
            Self::Receive { .. } | Self::Copy { .. } => return SpaceNeed::Readings,
            _ => return SpaceNeed::Any,
        };
        match change {
            Change::Submit { .. } | Change::InstallPlugin { .. } | Change::ReplacePlugin { .. } => {
                SpaceNeed::NewWork
            }
            Change::Push { .. } => SpaceNeed::Readings,
            _ => SpaceNeed::Any,
        }
    }

    pub(crate) fn encode(&self) -> Result<Bytes> {
        let bytes = postcard::to_stdvec(self).map_err(|error| ConductorError::Command(error.to_string()))?;
        if bytes.len() > MAX_COMMAND_BYTES {
            return Err(ConductorError::Command(format!(
                "{} bytes; at most {MAX_COMMAND_BYTES} are allowed",
                bytes.len()
            )));
        }
        Ok(bytes.into())
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self> {
        postcard::from_bytes(bytes).map_err(|error| ConductorError::damaged("a command in the log", error))
    }
}

impl Change {
    pub(super) fn from_command(command: Command) -> Result<Self> {
        Ok(match command {
            Command::Authorized { .. }
            | Command::Decide { .. }
            | Command::Append { .. }
            | Command::Advance { .. }
            | Command::Receive { .. }
            | Command::Subscriptions { .. }
            | Command::Copy { .. }
            | Command::SiteLog { .. } => {
                let problem = "a decision stands for one change, not for another decision";
                return Err(ConductorError::Command(problem.into()));
            }
            Command::Submit {
                inquiry,
                plan,
                manifest,
                base_dir,
                bounds,
                origin,
                idempotency_key,
                succession,
                at,
                ..
            } => {
                let plan = *plan;
                let plan_json = to_json("the plan", &plan)?;
                let (bounds, tenant) = (to_json("the bounds", &*bounds)?, bounds.tenant);
                let origin = OriginRow::from(origin);
                let key = idempotency_key.map(|key| idempotency(&tenant, &key)).transpose()?;
                let plan_digest = Hash::digest(&plan_json).0;
                let content = encode(&(plan_digest, &manifest, &base_dir, &bounds, &origin, key))?;
                let inputs = plan.inputs.iter().map(|input| (input.name.clone(), input.text())).collect();
                let facts = Box::new(PlanFacts {
                    plugins: plan.blobs().into_iter().map(|blob| digest(blob)).collect::<Result<_>>()?,
                    steps: number("steps", plan.steps.len())?,
                    rounds: rounds(&plan),
                    manifest_id: plan.manifest_id,
                    manifest_digest: plan.manifest_digest,
                    name: plan.name,
                    tenant,
                    kind: plan.kind,
                    tags: plan.tags,
                    plan: plan_digest,
                    content: Hash::digest(&content).0,
                    idempotency: key,
                });
                Self::Submit {
                    inquiry,
                    plan: plan_json,
                    facts,
                    manifest,
                    base_dir,
                    bounds,
                    origin,
                    at,
                    additions: Additions { succession, inputs },
                }
            }
            Command::Lease { inquiry, step, round, attempt, executor, at } => {
                Self::Lease { inquiry, step: number("step", step)?, round, attempt, executor, at }
            }
            Command::Record { inquiry, step, round, token, record, is_final } => Self::Record {
                inquiry,
                step: number("step", step)?,
                round,
                term: token.term,
                attempt: token.attempt,
                record: record_json(&record)?,
                facts: RecordFacts::of(&record)?,
                is_final,
            },
            Command::KeepRounds { inquiry, rounds, at } => {
                let rounds = rounds.into_iter().map(|(step, round)| Ok((number("step", step)?, round)));
                Self::KeepRounds { inquiry, rounds: rounds.collect::<Result<_>>()?, at }
            }
            Command::Update { inquiry, finding, at } => {
                let (finding, verdict) = (to_json("the finding", &*finding)?, finding.verdict.to_string());
                Self::Update { inquiry, finding, verdict, at }
            }
            Command::Cancel { inquiry, at } => Self::Cancel { inquiry, at },
            Command::Conclude { inquiry, finding, artifacts, inline, at } => {
                let (finding, verdict) = (to_json("the finding", &*finding)?, finding.verdict.to_string());
                Self::Conclude { inquiry, finding, verdict, artifacts, inline, at }
            }
            Command::Abort { inquiry, reason, at } => {
                let name = reason.name().to_owned();
                Self::Abort { inquiry, reason: to_json("the reason", &reason)?, name, at }
            }
            Command::CreateTenant { tenant, at } => {
                Self::CreateTenant { tenant: TenantFacts::of(*tenant)?, at }
            }
            Command::UpdateTenant { tenant, at } => {
                Self::UpdateTenant { tenant: TenantFacts::of(*tenant)?, at }
            }
            Command::RemoveTenant { tenant, at } => Self::RemoveTenant { tenant, at },
            Command::CreateKey { key, at } => {
                let KeyRow { key, limits } = KeyRow::from(*key);
                Self::CreateKey { key, at, limits }
            }
            Command::UpdateKey { id, name, role, watches, at } => {
                Self::UpdateKey { id, name, role, watches, at }
            }
            Command::RevokeKey { id, at } => Self::RevokeKey { id, at },
            Command::InstallPlugin { mut plugin, at } => {
                Self::InstallPlugin { pulled: plugin.pulled.take(), plugin: *plugin, at }
            }
            Command::ReplacePlugin { replaced, mut plugin, at } => {
                Self::ReplacePlugin { replaced, pulled: plugin.pulled.take(), plugin: *plugin, at }
            }
            Command::RemovePlugin { digest, tenant, at } => Self::RemovePlugin { digest, tenant, at },
            Command::Push { inquiry, rows, routes, at } => Self::Push {
                inquiry,
                count: rows.lines().count() as u64,
                rows: rows.into(),
                at,
                routes,
                delivery: None,
            },
            Command::RemoveInquiry { inquiry, rule, at } => Self::RemoveInquiry { inquiry, rule, at },
            Command::RemoveReadings { inquiry, rule, at } => Self::RemoveReadings { inquiry, rule, at },
            Command::Save { tenant, kind, name, json, at, told } => {
                Self::Save { tenant, kind, name, json, at, told }
            }
            Command::CloseRounds { inquiry, at } => Self::CloseRounds { inquiry, at },
            Command::Lineage { inquiry, change, at } => Self::Lineage { inquiry, change, at },
        })
    }

    /// Returns the time of the change, as stated by the member that proposed it.
    pub(crate) fn at(&self) -> Timestamp {
        match self {
            Self::Record { facts, .. } => facts.ended,
            Self::Block { block, .. } => block.ended,
            Self::Submit { at, .. }
            | Self::Lease { at, .. }
            | Self::KeepRounds { at, .. }
            | Self::Update { at, .. }
            | Self::CloseRounds { at, .. }
            | Self::Cancel { at, .. }
            | Self::Conclude { at, .. }
            | Self::Abort { at, .. }
            | Self::CreateTenant { at, .. }
            | Self::UpdateTenant { at, .. }
            | Self::RemoveTenant { at, .. }
            | Self::CreateKey { at, .. }
            | Self::UpdateKey { at, .. }
            | Self::RevokeKey { at, .. }
            | Self::InstallPlugin { at, .. }
            | Self::ReplacePlugin { at, .. }
            | Self::RemovePlugin { at, .. }
            | Self::Push { at, .. }
            | Self::Save { at, .. }
            | Self::Lineage { at, .. }
            | Self::RemoveInquiry { at, .. }
            | Self::RemoveReadings { at, .. } => *at,
        }
    }

    /// Returns the inquiry that the change concerns, if any.
    pub(crate) fn inquiry(&self) -> Option<&InquiryId> {
        match self {
            Self::Submit { inquiry, .. }
            | Self::Lease { inquiry, .. }
            | Self::Record { inquiry, .. }
            | Self::Block { inquiry, .. }
            | Self::KeepRounds { inquiry, .. }
            | Self::Update { inquiry, .. }
            | Self::Cancel { inquiry, .. }
            | Self::Conclude { inquiry, .. }
            | Self::Abort { inquiry, .. }
            | Self::Push { inquiry, .. }
            | Self::Lineage { inquiry, .. }
            | Self::CloseRounds { inquiry, .. }
            | Self::RemoveInquiry { inquiry, .. }
            | Self::RemoveReadings { inquiry, .. } => Some(inquiry),
            Self::CreateTenant { .. }
            | Self::UpdateTenant { .. }
            | Self::RemoveTenant { .. }
            | Self::CreateKey { .. }
            | Self::UpdateKey { .. }
            | Self::RevokeKey { .. }
            | Self::Save { .. }
            | Self::InstallPlugin { .. }
            | Self::ReplacePlugin { .. }
            | Self::RemovePlugin { .. } => None,
        }
    }
}

/// Takes the manifest's text out of a submission, and returns the text with its digest. Returns `None` if the
/// command carries no manifest text.
pub(crate) fn take_text(command: &mut Command) -> Option<(Digest, String)> {
    match command {
        Command::Submit { manifest, text, .. } => Some((manifest.clone(), text.take()?)),
        Command::Authorized { change, .. } => take_text(change),
        _ => None,
    }
}

/// Returns the blobs that a command refers to. These blobs must be stored before the command is proposed.
pub(crate) fn blobs(command: &Command) -> Vec<&Digest> {
    match command {
        Command::Submit { manifest, text, plan, .. } => {
            let mut named: Vec<_> = plan.blobs().into_iter().collect();
            if text.is_none() {
                named.push(manifest);
            }
            named
        }
        Command::Record { record, .. } => record.blobs().collect(),
        Command::Append { block, calls, .. } => calls
            .iter()
            .flat_map(|call| call.answer.blobs())
            .chain(block.as_ref().and_then(Chunk::blob))
            .collect(),
        Command::Conclude { artifacts, inline, .. } => artifacts
            .iter()
            .map(|(_, digest)| digest)
            .filter(|digest| !inline.contains_key(*digest))
            .collect(),
        Command::InstallPlugin { plugin, .. } | Command::ReplacePlugin { plugin, .. } => vec![&plugin.digest],
        Command::Lineage { change, .. } => change.blobs(),
        Command::Copy { block, .. } => block.iter().filter_map(|copied| copied.block.blob()).collect(),
        Command::SiteLog { change: SiteLogChange::Replace { added: (_, entry), .. } } => {
            Vec::from_iter(entry.blob())
        }
        Command::Authorized { change, .. } => blobs(change),
        Command::Advance { checkpoint, with, .. } => {
            checkpoint.blobs().chain(with.iter().flat_map(|with| blobs(with))).collect()
        }
        Command::Lease { .. }
        | Command::Receive { .. }
        | Command::Subscriptions { .. }
        | Command::KeepRounds { .. }
        | Command::Update { .. }
        | Command::CloseRounds { .. }
        | Command::Cancel { .. }
        | Command::Abort { .. }
        | Command::Decide { .. }
        | Command::CreateTenant { .. }
        | Command::UpdateTenant { .. }
        | Command::RemoveTenant { .. }
        | Command::CreateKey { .. }
        | Command::UpdateKey { .. }
        | Command::RevokeKey { .. }
        | Command::Save { .. }
        | Command::RemovePlugin { .. }
        | Command::RemoveInquiry { .. }
        | Command::RemoveReadings { .. }
        | Command::SiteLog { change: SiteLogChange::Keep(_) }
        | Command::Push { .. } => Vec::new(),
    }
}

#[cfg(test)]
mod tests;
