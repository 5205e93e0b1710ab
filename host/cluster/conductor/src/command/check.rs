//! Checks commands before they are proposed, since applying one must never fail.

use inquisitor_journal::saved::MAX_SAVED_BYTES;
use inquisitor_journal::site_log::SiteLogChange;
use inquisitor_ledger::{Hash, MAX_ENTRY_BYTES, MAX_SAFE_INTEGER};
use inquisitor_policy::{MAX_RECORD_BYTES, PluginRecord};
use serde::Serialize;

use crate::command::change::{Change, Proposal};
use crate::command::entry::{Note, access_entry};
use crate::command::facts::{RecordFacts, TenantFacts};
use crate::command::key::{KeyFacts, KeyLimits};
use crate::error::{ConductorError, Result};
use crate::storage::encoding::encode;

/// The most bytes of an inquiry's id, which is part of every storage key.
pub const MAX_INQUIRY_ID_BYTES: usize = 64;
/// The maximum number of artifacts of one inquiry: its reports, and one more for the basis of its finding.
/// They are all listed in one ledger entry.
pub const MAX_ARTIFACTS: usize = inquisitor_manifest::MAX_REPORTS + 1;
/// The most bytes of rows in one push. The rows become part of the log and are sent to every member.
pub const MAX_PUSH_BYTES: usize = 1 << 20;
/// The maximum length of a tenant's name in bytes.
const MAX_TENANT_BYTES: usize = 63;
/// The most bytes of a name that is part of a storage key: a plugin's name or version, or an API key's id.
const MAX_NAME_BYTES: usize = 255;
/// A generous upper bound for the fixed parts of a ledger entry, in bytes: field names, numbers, two digests
/// and the time. Texts of arbitrary length are not included.
const LEDGER_ENTRY_FRAME_BYTES: usize = 1024;

fn refuse<T>(problem: String) -> Result<T> {
    Err(ConductorError::Command(problem))
}

impl Proposal {
    /// Refuses a proposal that could not be applied, or that would exceed a size limit.
    pub(crate) fn check(&self) -> Result<()> {
        let (access, change) = match self {
            Self::Plain(change) | Self::Round { record: change, .. } => (None, Some(change)),
            Self::Authorized(access, change) => (Some(access), Some(change)),
            Self::Decided(access) => (Some(access), None),
            Self::Advance { with, .. } => (None, with.as_ref()),
            Self::SetClusterId(_)
            | Self::Append { .. }
            | Self::Receive { .. }
            | Self::Subscriptions { .. }
            | Self::Copy { .. }
            | Self::SiteLog(_) => (None, None),
        };
        if let Some(change) = change {
            change.check()?;
        }
        let blobs = match self {
            Self::Append { block: Some(block), .. } => Vec::from_iter(block.blob()),
            Self::Advance { checkpoint, .. } => checkpoint.blobs().collect(),
            Self::Copy { block: Some(copied), .. } => Vec::from_iter(copied.block.blob()),
            Self::SiteLog(SiteLogChange::Replace { added: (_, entry), .. }) => Vec::from_iter(entry.blob()),
            _ => Vec::new(),
        };
        for blob in blobs {
            check_digest("a blob's digest", blob)?;
        }
        // Fast path: the encoded size of the proposal is usually enough to prove that its ledger entries fit
        // the size limit. The encoding includes every text of those entries, and JSON needs at most six bytes
        // for one byte of text.
        let size = postcard::experimental::serialized_size(self)
            .map_err(|error| ConductorError::Command(error.to_string()))?;
        if (size - change.map_or(0, Change::opaque_bytes)) * 6 <= MAX_ENTRY_BYTES - LEDGER_ENTRY_FRAME_BYTES {
            return Ok(());
        }
        // Measure the ledger entries with the longest number that they could contain.
        const LONGEST: u64 = MAX_SAFE_INTEGER;
        if let Some(change) = change {
            fits(change.ledger_entry(LONGEST, LONGEST, &Note::Pruned(u32::MAX)).to_bytes())?;
        }
        if let Some(access) = access {
            let inquiry = change.and_then(Change::inquiry);
            fits(access_entry(access, inquiry, LONGEST).to_bytes())?;
        }
        Ok(())
    }
}

fn fits(entry: Result<Vec<u8>, inquisitor_ledger::LedgerError>) -> Result<()> {
    entry.map(drop).map_err(|error| ConductorError::Command(format!("its ledger entry: {error}")))
}

impl Change {
    fn check(&self) -> Result<()> {
        if let Some(id) = self.inquiry()
            && (id.is_empty() || id.len() > MAX_INQUIRY_ID_BYTES || id.chars().any(char::is_control))
        {
            return refuse(format!(
                "an inquiry's id has 1 to {MAX_INQUIRY_ID_BYTES} bytes and no control characters"
            ));
        }
        match self {
            Self::Submit { facts, .. } if facts.manifest_id.chars().any(char::is_control) => {
                refuse("the manifest's id has a control character".into())?;
            }
            Self::Conclude { artifacts, .. } if artifacts.len() > MAX_ARTIFACTS => {
                let count = artifacts.len();
                refuse(format!("{count} reports; an inquiry has at most {MAX_ARTIFACTS}"))?;
            }
            Self::Record { facts: RecordFacts { readings: Some((_, count)), .. }, .. }
                if *count > MAX_SAFE_INTEGER =>
            {
                refuse(format!("{count} readings are more than the ledger can count"))?;
            }
            Self::CreateTenant { tenant, .. } | Self::UpdateTenant { tenant, .. } => check_tenant(tenant)?,
            Self::CreateKey { key, limits, .. } => check_key(key, limits)?,
            Self::Lineage { change, .. } => {
                change.blobs().into_iter().try_for_each(|blob| check_digest("a blob's digest", blob))?;
            }
            Self::Save { json: Some(json), kind, .. } if json.len() > MAX_SAVED_BYTES => {
                refuse(format!("{} take at most {MAX_SAVED_BYTES} bytes each", kind.name()))?;
            }
            Self::Save { name, .. } => check_name("a name", name)?,
            Self::InstallPlugin { plugin, .. } | Self::ReplacePlugin { plugin, .. } => check_plugin(plugin)?,
            Self::Push { rows, .. } if rows.is_empty() || rows.len() > MAX_PUSH_BYTES => {
                refuse(format!("{} bytes of rows; 1 to {MAX_PUSH_BYTES} are pushed at once", rows.len()))?;
            }
            _ => {}
        }
        Ok(())
    }

    /// Returns the size of the payloads that are only stored and appear in no ledger entry.
    fn opaque_bytes(&self) -> usize {
        match self {
            Self::Submit { plan, bounds, .. } => plan.len() + bounds.len(),
            Self::Record { record: json, .. }
            | Self::Update { finding: json, .. }
            | Self::Conclude { finding: json, .. }
            | Self::Abort { reason: json, .. } => json.len(),
            Self::Push { rows, routes, .. } => rows.len() + encode(routes).map_or(0, |routes| routes.len()),
            Self::Save { json: Some(json), .. } => json.len(),
            Self::Block { block, .. } => block.rounds.len(),
            _ => 0,
        }
    }
}

fn check_tenant(tenant: &TenantFacts) -> Result<()> {
    let of_name = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    let length = tenant.name.len();
    if length == 0 || length > MAX_TENANT_BYTES || !tenant.name.chars().all(of_name) {
        return refuse(format!(
            "a tenant's name has 1 to {MAX_TENANT_BYTES} lower-case letters, digits and hyphens"
        ));
    }
    bounded("the tenant", tenant.description.len() + tenant.policy.len())
}

fn check_key(key: &KeyFacts, limits: &KeyLimits) -> Result<()> {
    check_name("a key's id", &key.id)?;
    check_digest("the hash of the key's secret", &key.secret_hash)?;
    if !limits.is_empty() && key.tenant.is_none() {
        return refuse("a key that is limited to a manifest needs that manifest's tenant".into());
    }
    bounded("the key", json_bytes(key)? + json_bytes(limits)?)
}

fn check_plugin(plugin: &PluginRecord) -> Result<()> {
    check_name("a plugin's name", &plugin.name)?;
    check_name("a plugin's version", &plugin.version)?;
    check_digest("the plugin's digest", &plugin.digest)?;
    if plugin.size > MAX_SAFE_INTEGER {
        return refuse(format!("{} bytes are more than the ledger can count", plugin.size));
    }
    bounded("the plugin", json_bytes(plugin)?)
}

fn check_name(what: &str, name: &str) -> Result<()> {
    if name.is_empty() || name.len() > MAX_NAME_BYTES || name.chars().any(char::is_control) {
        return refuse(format!("{what} has 1 to {MAX_NAME_BYTES} bytes and no control characters"));
    }
    Ok(())
}

fn check_digest(what: &str, text: &str) -> Result<()> {
    match text.parse::<Hash>() {
        Ok(_) => Ok(()),
        // The error does not show the text, because the caller may have passed the secret instead of its
        // hash.
        Err(_) => refuse(format!("{what} is not 64 lower-case hexadecimal digits")),
    }
}

fn json_bytes<T: Serialize>(value: &T) -> Result<usize> {
    let json = serde_json::to_vec(value).map_err(|error| ConductorError::Command(error.to_string()))?;
    Ok(json.len())
}

fn bounded(what: &str, bytes: usize) -> Result<()> {
    if bytes > MAX_RECORD_BYTES {
        return refuse(format!("{what} has {bytes} bytes; at most {MAX_RECORD_BYTES} are allowed"));
    }
    Ok(())
}
