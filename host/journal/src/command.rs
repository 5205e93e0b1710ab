//! The commands that change the journal, and their results.

use inquisitor_codec::MAX_JSON_READINGS;
use inquisitor_findings::finding::Finding;
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::{Access, Bounds, KeyRecord, Origin, PluginRecord, Role, Tenant};
use inquisitor_values::{DataFormat, Digest, InquiryId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::inquiry::{Abort, Token};
use crate::lineage::{LineageChange, Takeover};
use crate::record::StepRecord;
use crate::reports::InlineReports;
use crate::saved::{Savable, SavedKind};

/// A change of state. Every wall-clock value is stamped by the proposer, so that applying is deterministic.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "command", rename_all = "snake_case")]
pub enum Command {
    /// Accept an inquiry.
    Submit {
        /// Identifier, drawn by the proposer.
        inquiry: InquiryId,
        /// The compiled plan.
        plan: Box<Plan>,
        /// SHA-256 of the manifest's text, under which it can be read as a blob.
        manifest: Digest,
        /// The text, if it is small enough to travel with the command. `None`: it is already stored as a blob.
        text: Option<String>,
        /// Folder that relative paths of the manifest are relative to; `None` if the inquiry may read no files.
        base_dir: Option<String>,
        /// The inquiry's tenant, and what it allowed when the inquiry was submitted.
        bounds: Box<Bounds>,
        /// Who asked for it.
        origin: Origin,
        /// The same manifest under the same key of the same tenant makes no second inquiry.
        idempotency_key: Option<String>,
        /// The running inquiry that ends with this submission, and whose lineage the new one continues.
        takeover: Option<Takeover>,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Give a step to an executor.
    Lease {
        /// The inquiry.
        inquiry: InquiryId,
        /// Position of the step in the plan.
        step: usize,
        /// Which observation of the step: 0 for the first. Only the observing steps of a continuous inquiry have more. A later
        /// round than the last one may be leased once that one is recorded; rounds in between count as missed.
        round: u32,
        /// Attempt, from 1, counted over all rounds; must be one more than the last.
        attempt: u32,
        /// Who runs it.
        executor: String,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Record the end of an attempt. Refused unless it comes from the holder of the lease.
    Record {
        /// The inquiry.
        inquiry: InquiryId,
        /// Position of the step in the plan.
        step: usize,
        /// The round that was leased.
        round: u32,
        /// The fencing token that the lease gave.
        token: Token,
        /// How the attempt ended.
        record: Box<StepRecord>,
        /// Whether the step gets no further attempt.
        is_final: bool,
    },
    /// Renew the lease of a step for its next attempt, and give that attempt's round its final record. Refused unless the lease
    /// is from the present leader's term.
    Round {
        /// The inquiry.
        inquiry: InquiryId,
        /// Position of the step in the plan.
        step: usize,
        /// As in [`Command::Lease`].
        round: u32,
        /// The term of the lease, and the number of this attempt.
        token: Token,
        /// Who ran it.
        executor: String,
        /// How the attempt ended.
        record: Box<StepRecord>,
    },
    /// Store the interim finding of a continuous inquiry. It replaces the one before; the ledger names both.
    Update {
        /// The inquiry.
        inquiry: InquiryId,
        /// The finding.
        finding: Box<Finding>,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Write one ledger entry for all later rounds of a continuous inquiry since the last such entry. Ending it does so too.
    CloseRounds {
        /// The inquiry.
        inquiry: InquiryId,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Ask for an inquiry to end: one that runs once is aborted, a continuous one concludes with what it has.
    Cancel {
        /// The inquiry.
        inquiry: InquiryId,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// End an inquiry with its finding.
    Conclude {
        /// The inquiry.
        inquiry: InquiryId,
        /// The finding.
        finding: Box<Finding>,
        /// The reports written, name and blob.
        artifacts: Vec<(String, Digest)>,
        /// The reports among them that are no blobs.
        inline: InlineReports,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// End an inquiry that failed or was cancelled, without a finding.
    Abort {
        /// The inquiry.
        inquiry: InquiryId,
        /// Why it ends.
        reason: Abort,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Make a change together with the decision that allowed it. Both are committed at once; if the change is refused, the
    /// decision is still recorded. Not nested.
    Authorized {
        /// The decision.
        access: Box<Access>,
        /// The change.
        change: Box<Command>,
    },
    /// Record a decision without a change, mostly a refusal.
    Decide {
        /// The decision.
        access: Box<Access>,
    },
    /// Add a tenant.
    CreateTenant {
        /// The tenant.
        tenant: Box<Tenant>,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Replace a tenant's description and policy. Inquiries that were submitted before keep their bounds.
    UpdateTenant {
        /// The tenant.
        tenant: Box<Tenant>,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Remove a tenant, its keys and its plugins; refused while it has inquiries that have not ended. Its ended inquiries
    /// stay readable for those who see all tenants.
    RemoveTenant {
        /// Its name.
        tenant: String,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Add a key.
    CreateKey {
        /// The key, without its secret.
        key: Box<KeyRecord>,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Revoke a key. It stays listed.
    RevokeKey {
        /// Its id.
        id: String,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Add a plugin whose component is a stored blob. Adding the same digest again changes nothing. Refused if the same tenant,
    /// or everybody, has another digest under this name and version.
    InstallPlugin {
        /// The plugin.
        plugin: Box<PluginRecord>,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Remove a plugin; refused while an inquiry that has not ended was planned with it.
    RemovePlugin {
        /// Its digest.
        digest: Digest,
        /// The tenant that it belongs to; `None` if everybody has it.
        tenant: Option<String>,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Remove an ended inquiry with all that is stored of it. Its ledger entries stay.
    RemoveInquiry {
        /// The inquiry.
        inquiry: InquiryId,
        /// By which rule, or on whose behalf, for the ledger.
        rule: String,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Remove the readings and log lines of an ended inquiry. Its finding, its reports and its ledger entries stay.
    RemoveReadings {
        /// The inquiry.
        inquiry: InquiryId,
        /// By which rule, for the ledger.
        rule: String,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Store rows that were pushed to an inquiry. Each step that is observed again and again reads them in its next round.
    Push {
        /// The inquiry.
        inquiry: InquiryId,
        /// JSON lines, an object for each row.
        rows: String,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Change the alarms, pauses or periods of an inquiry's lineage.
    #[serde(rename = "thread")]
    Lineage {
        /// The inquiry.
        inquiry: InquiryId,
        /// The change.
        change: LineageChange,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
    /// Save, replace or remove a [small value](crate::saved).
    Save {
        /// Its owner.
        tenant: String,
        /// What it is.
        kind: SavedKind,
        /// Its name.
        name: String,
        /// `None` removes it.
        json: Option<String>,
        /// Nanoseconds since the Unix epoch.
        at: Timestamp,
    },
}

impl Command {
    /// The command that saves a value now.
    pub fn save<T: Savable>(tenant: &str, name: &str, value: &T) -> Self {
        let json = Some(serde_json::json!(value).to_string());
        Self::Save {
            tenant: tenant.to_owned(),
            kind: T::KIND,
            name: name.to_owned(),
            json,
            at: Timestamp::now(),
        }
    }

    /// The command that removes a saved value.
    pub fn discard(kind: SavedKind, tenant: &str, name: &str) -> Self {
        Self::Save {
            tenant: tenant.to_owned(),
            kind,
            name: name.to_owned(),
            json: None,
            at: Timestamp::now(),
        }
    }

    /// The oldest format that can carry this command. A command needs a later format if an older member could not read it,
    /// or would act differently because it ignores a field.
    pub fn format(&self) -> DataFormat {
        match self {
            Self::Authorized { change, .. } => change.format(),
            Self::CreateKey { key, .. } if key.push_to.is_some() || key.role == Role::Responder => {
                DataFormat::V9
            }
            Self::InstallPlugin { plugin, .. } if plugin.pulled.is_some() => DataFormat::V9,
            Self::CreateTenant { tenant, .. } | Self::UpdateTenant { tenant, .. }
                if !tenant.policy.signers.is_empty() =>
            {
                DataFormat::V9
            }
            Self::Submit { plan, .. } if plan.needs_format_9() => DataFormat::V9,
            Self::CreateTenant { tenant, .. } | Self::UpdateTenant { tenant, .. }
                if !tenant.policy.recordings.is_whole() =>
            {
                DataFormat::V8
            }
            Self::Lineage { change, .. } => change.format(),
            Self::Round { .. } | Self::Save { .. } => DataFormat::V9,
            Self::Submit { takeover: Some(_), .. } => DataFormat::V7,
            Self::Submit { plan, .. } if plan.monitoring.is_some() => DataFormat::V7,
            Self::Submit { plan, .. } if plan.needs_format_6() => DataFormat::V6,
            Self::Submit { plan, .. } if plan.needs_format_5() => DataFormat::V5,
            Self::CreateTenant { tenant, .. } | Self::UpdateTenant { tenant, .. }
                if tenant.policy.capabilities.needs_format_5() =>
            {
                DataFormat::V5
            }
            Self::Submit { plan, .. } if plan.needs_format_4() => DataFormat::V4,
            Self::Submit { plan, .. } if plan.needs_format_3() => DataFormat::V3,
            Self::Record { record, .. } if record.result.readings() > MAX_JSON_READINGS => DataFormat::V3,
            _ => DataFormat::V2,
        }
    }
}

/// What became of a command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Applied {
    /// The change was made.
    Done,
    /// The change was made; this is the lease's token.
    Leased(Token),
    /// The change had been made before; nothing changed.
    AlreadyDone,
    /// The idempotency key was used before for the same manifest; nothing changed. This is the inquiry it made.
    Earlier(InquiryId),
    /// The change may not be made; nothing changed.
    Refused(Refusal),
}

/// Why a command changed nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(tag = "refusal", rename_all = "snake_case")]
pub enum Refusal {
    /// There is no such inquiry.
    #[error("there is no inquiry {inquiry}")]
    NoSuchInquiry {
        /// The id asked for.
        inquiry: InquiryId,
    },
    /// There is no such step.
    #[error("the plan has no step {step}")]
    NoSuchStep {
        /// The position asked for.
        step: usize,
    },
    /// The id is taken by another inquiry.
    #[error("the inquiry id is taken")]
    IdTaken,
    /// The idempotency key was used for another manifest.
    #[error("the idempotency key was used for another manifest, which became inquiry {inquiry}")]
    IdempotencyKeyReused {
        /// The inquiry that it made.
        inquiry: InquiryId,
    },
    /// Another manifest of the same id is running for this tenant.
    #[error(
        "another manifest with the id `{id}` is running as inquiry {inquiry}; cancel it first, choose another id, or take over from it with `inquisitor submit --replace`"
    )]
    ManifestIdInUse {
        /// The manifest's id.
        id: String,
        /// The inquiry that is running.
        inquiry: InquiryId,
    },
    /// There is no such tenant.
    #[error("there is no tenant `{tenant}`")]
    NoSuchTenant {
        /// The name asked for.
        tenant: String,
    },
    /// There is a tenant of this name.
    #[error("there is a tenant `{tenant}` already")]
    TenantExists {
        /// The name.
        tenant: String,
    },
    /// A removed tenant had this name. Nobody else gets it, because the ledger still names that tenant.
    #[error("the name `{tenant}` was that of a tenant that is removed and stays its own; take another")]
    TenantRemoved {
        /// The name.
        tenant: String,
    },
    /// The tenant has inquiries that have not ended, or is the one that always exists.
    #[error("the tenant `{tenant}` cannot be removed: {reason}")]
    TenantInUse {
        /// The name.
        tenant: String,
        /// What holds it.
        reason: String,
    },
    /// There is no such key.
    #[error("there is no key {id}")]
    NoSuchKey {
        /// The id asked for.
        id: String,
    },
    /// The caller's key was revoked in the meantime.
    #[error("the key {id} was revoked")]
    KeyRevoked {
        /// The key's id.
        id: String,
    },
    /// The key's id or secret is taken; draw another.
    #[error("the key is taken")]
    KeyTaken,
    /// There is no such plugin.
    #[error("there is no plugin {plugin}")]
    NoSuchPlugin {
        /// What was asked for.
        plugin: String,
    },
    /// Another component has this name and version.
    #[error(
        "{name} {version} exists already as another component, {digest}; a new component needs a new version, or `inquisitor plugin push --replace` while you write it"
    )]
    VersionTaken {
        /// The plugin's name.
        name: String,
        /// Its version.
        version: String,
        /// Digest of that component.
        digest: Digest,
    },
    /// An inquiry that has not ended was planned with the plugin.
    #[error("the plugin is in use by inquiry {inquiry}, which has not ended")]
    PluginInUse {
        /// One such inquiry.
        inquiry: InquiryId,
    },
    /// The limit is reached.
    #[error("there are {limit} {what} already, and no more are possible")]
    TooMany {
        /// What is counted.
        what: String,
        /// How many there may be.
        limit: usize,
    },
    /// Too many pushed rows wait to be read.
    #[error(
        "the instruments have not read what was pushed before, of which {limit} bytes are kept; send it again later"
    )]
    RowsUnread {
        /// How many bytes may wait.
        limit: u64,
    },
    /// Only the observing steps of a continuous inquiry have more than one round, and round numbers only grow.
    #[error("round {asked} of the step cannot follow round {last}")]
    RoundOutOfOrder {
        /// The round asked for.
        asked: u32,
        /// The last one.
        last: u32,
    },
    /// The inquiry has ended.
    #[error("the inquiry has ended")]
    Ended,
    /// The inquiry has not ended.
    #[error("the inquiry {inquiry} has not ended; cancel it first")]
    NotEnded {
        /// The inquiry.
        inquiry: InquiryId,
    },
    /// The step has its final record.
    #[error("the step has been recorded")]
    StepDone,
    /// The token is not the step's current lease.
    #[error("the lease was lost to another executor")]
    LeaseLost,
    /// The attempt number does not follow the last one.
    #[error("attempt {asked} does not follow attempt {last}")]
    AttemptOutOfOrder {
        /// The attempt asked for.
        asked: u32,
        /// The last attempt leased.
        last: u32,
    },
    /// A step is not recorded yet, so the inquiry cannot conclude.
    #[error("step {step} is not recorded yet")]
    StepsMissing {
        /// Position of the first one.
        step: usize,
    },
    /// Only a running continuous inquiry of the same tenant can be taken over from.
    #[error("nothing can take over from inquiry {inquiry}: it is not continuous, or it is already ending")]
    CannotTakeOver {
        /// The predecessor that was asked for.
        inquiry: InquiryId,
    },
    /// There is no such alarm.
    #[error("there is no alarm {alarm}")]
    NoSuchAlarm {
        /// The id asked for.
        alarm: u64,
    },
    /// An alarm is acknowledged once.
    #[error("{by} has already acknowledged alarm {alarm}")]
    Acknowledged {
        /// The alarm.
        alarm: u64,
        /// The name of the key that acknowledged it.
        by: String,
    },
    /// There is no such pause, or it is over.
    #[error("there is no pause {pause} that has not ended")]
    NoSuchPause {
        /// The id asked for.
        pause: u64,
    },
}
