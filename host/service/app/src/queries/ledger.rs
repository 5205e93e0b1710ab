//! Reads entries, checkpoints and proofs from the ledger.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::ledger::{ConsistencyProof, EntriesQuery, InclusionProof, LedgerItem, LedgerKeys};
use inquisitor_api_types::page::Page;
use inquisitor_conductor::Conductor;
use inquisitor_journal::JournalError;
use inquisitor_ledger::{Checkpoint, Hash, SignedCheckpoint, TlogProof, export_checkpoint_line, leaf_hash};
use inquisitor_values::{InquiryId, TenantName};
use serde::Deserialize;

use super::page;
use crate::state::App;

/// Returns the name of a member's ledger, and the keys that verify the ledger.
///
/// # Errors
/// Fails if the member's cluster has not formed yet.
pub fn keys_of(conductor: &Conductor) -> Result<LedgerKeys, JournalError> {
    Ok(LedgerKeys {
        origin: conductor.origin()?,
        keys: conductor.signer().verifier_keys().map(ToString::to_string).collect(),
    })
}

/// Like [`keys_of`], but first checks that the principal may read this host's ledger.
pub async fn keys(app: &App, principal: &Principal) -> Result<LedgerKeys> {
    app.gate.require(principal, Action::LedgerRead).await?;
    Ok(keys_of(&app.conductor)?)
}

/// Returns the checkpoint of the ledger at `size` entries, or the current checkpoint if `size` is `None`.
pub async fn checkpoint(app: &App, principal: &Principal, size: Option<u64>) -> Result<Checkpoint> {
    app.gate.require(principal, Action::LedgerRead).await?;
    at(app, size).await
}

async fn at(app: &App, size: Option<u64>) -> Result<Checkpoint> {
    let now = app.conductor.ledger_checkpoint()?;
    match size {
        None => Ok(now),
        Some(size) if size > now.size => {
            Err(AppError::not_found(format!("the ledger has {} entries and not yet {size}", now.size)))
        }
        Some(size) => Ok(app.conductor.checkpoint_at(size).await?),
    }
}

/// Returns a page of entries. For entries of other tenants and watches, only the hash is included.
pub async fn entries(app: &App, principal: &Principal, query: EntriesQuery) -> Result<Page<LedgerItem>> {
    app.gate.require(principal, Action::LedgerRead).await?;
    let limit = page::limit(query.limit)?;
    if query.from.is_some() && query.cursor.is_some() {
        return Err(AppError::invalid("`from` and `cursor` are the same; give one of them"));
    }
    let from = query.cursor.or(query.from).unwrap_or(0);
    let entries = app.conductor.ledger_entries(from, limit).await?;
    let mut owners = Owners::new(app, principal);
    let mut items = Vec::with_capacity(entries.len());
    for (index, bytes) in entries {
        items.push(owners.item(index, &bytes).await?);
    }
    let next =
        if items.len() == limit { items.last().map(|item| (item.index + 1).to_string()) } else { None };
    Ok(Page { items, next })
}

/// Determines which entries a principal may see.
pub(super) struct Owners<'a> {
    app: &'a App,
    principal: &'a Principal,
    /// A cache of whether the principal sees each inquiry. Most entries of a page belong to only a few inquiries.
    known: HashMap<String, bool>,
}

/// The fields that identify the owner of an entry.
#[derive(Deserialize)]
struct Whose {
    inquiry: String,
    body: WhoseBody,
}

#[derive(Deserialize)]
struct WhoseBody {
    tenant: Option<TenantName>,
}

impl<'a> Owners<'a> {
    pub(super) fn new(app: &'a App, principal: &'a Principal) -> Self {
        Self { app, principal, known: HashMap::new() }
    }

    async fn item(&mut self, index: u64, bytes: &[u8]) -> Result<LedgerItem> {
        let entry = if self.is_seen(bytes).await? {
            Some(serde_json::from_slice(bytes).map_err(|error| AppError::internal(&error))?)
        } else {
            None
        };
        Ok(LedgerItem { index, leaf_hash: leaf_hash(bytes).to_string(), entry })
    }

    pub(super) async fn is_seen(&mut self, bytes: &[u8]) -> Result<bool> {
        let principal = self.principal;
        let Some(own) = principal.sees() else { return Ok(true) };
        let whose: Whose = serde_json::from_slice(bytes).map_err(|error| AppError::internal(&error))?;
        // Use the tenant in the entry's body only if the entry is not about an inquiry. An entry about an
        // inquiry belongs to that inquiry's tenant, even if a key of another tenant caused it.
        if whose.inquiry.is_empty() {
            return Ok(!principal.is_limited() && whose.body.tenant.as_ref() == Some(own));
        }
        if let Some(known) = self.known.get(&whose.inquiry) {
            return Ok(*known);
        }
        let id = InquiryId::new(&whose.inquiry);
        let is_own = match self.app.conductor.summary(&id).await? {
            Some(summary) => principal.sees_manifest(&summary.watch()),
            None if principal.is_limited() => false,
            None => self.app.conductor.removed(&id).await?.is_some_and(|removed| removed.tenant == *own),
        };
        self.known.insert(whose.inquiry, is_own);
        Ok(is_own)
    }
}

/// Returns a proof that an entry is in the ledger of `size` entries, or in the current ledger if `size` is
/// `None`. The proof's `rounds` field is left empty.
pub async fn inclusion(
    app: &App,
    principal: &Principal,
    index: u64,
    size: Option<u64>,
) -> Result<InclusionProof> {
    let Proved { checkpoint, item, path, .. } = prove(app, principal, index, size).await?;
    Ok(InclusionProof {
        index,
        size: checkpoint.size,
        root: checkpoint.root.to_string(),
        leaf_hash: item.leaf_hash,
        entry: item.entry,
        proof: path.iter().map(ToString::to_string).collect(),
        rounds: Vec::new(),
    })
}

/// Like [`inclusion`], with a signed checkpoint.
pub async fn tlog_proof(
    app: &App,
    principal: &Principal,
    index: u64,
    size: Option<u64>,
) -> Result<TlogProof> {
    let Proved { checkpoint, item, bytes, path } = prove(app, principal, index, size).await?;
    Ok(TlogProof { extra: item.entry.map(|_| bytes), index, path, signed: app.conductor.sign(checkpoint)? })
}

struct Proved {
    checkpoint: Checkpoint,
    /// The parts of the entry that the principal may see.
    item: LedgerItem,
    bytes: Vec<u8>,
    path: Vec<Hash>,
}

async fn prove(app: &App, principal: &Principal, index: u64, size: Option<u64>) -> Result<Proved> {
    let checkpoint = checkpoint(app, principal, size).await?;
    let outside = || {
        let size = checkpoint.size;
        AppError::not_found(format!("a ledger of {size} entries has none at the position {index}"))
    };
    if index >= checkpoint.size {
        return Err(outside());
    }
    let found = app.conductor.ledger_entries(index, 1).await?;
    let (index, bytes) = found.into_iter().next().ok_or_else(outside)?;
    let item = Owners::new(app, principal).item(index, &bytes).await?;
    Ok(Proved { checkpoint, item, bytes, path: app.conductor.inclusion_proof(index, checkpoint.size).await? })
}

/// Returns the proof that the ledger of size `from` is a prefix of the ledger of size `to`. `to` defaults to
/// the current size.
pub async fn consistency(
    app: &App,
    principal: &Principal,
    from: u64,
    to: Option<u64>,
) -> Result<ConsistencyProof> {
    let to = checkpoint(app, principal, to).await?;
    if from > to.size {
        return Err(AppError::invalid(format!("`from` is {from} and lies after `to`, {}", to.size)));
    }
    let from = at(app, Some(from)).await?;
    let proof = app.conductor.consistency_proof(from.size, to.size).await?;
    Ok(ConsistencyProof {
        from: from.size,
        from_root: from.root.to_string(),
        to: to.size,
        to_root: to.root.to_string(),
        proof: proof.iter().map(ToString::to_string).collect(),
    })
}

/// Like [`checkpoint`], with the signature of this member.
pub async fn signed_checkpoint(
    app: &App,
    principal: &Principal,
    size: Option<u64>,
) -> Result<SignedCheckpoint> {
    Ok(app.conductor.sign(checkpoint(app, principal, size).await?)?)
}

/// Returns the index of the newest entry. A page follows the events after this entry.
pub fn last_index(app: &App) -> u64 {
    app.conductor.subscribe().borrow().saturating_sub(1)
}

/// Returns the gathered entries that one entry of the ledger stands for, or `None` if some are no longer stored.
/// The caller must have got that entry from [`inclusion`].
pub async fn gathered(
    app: &App,
    inquiry: &InquiryId,
    first: u64,
    count: u64,
) -> Result<Option<Vec<Vec<u8>>>> {
    let entries = app.conductor.gathered_entries(inquiry, first, count).await?;
    Ok(if entries.len() as u64 == count { Some(entries) } else { None })
}

/// The number of ledger entries that an export reads at a time.
const EXPORT_SLICE: usize = 500;

/// The state of a running export. It covers the entries that existed when the export began. The ledger is
/// append-only, so these entries cannot change.
pub struct Export {
    app: Arc<App>,
    principal: Principal,
    checkpoint: Checkpoint,
    next: u64,
    is_over: bool,
}

impl Export {
    /// Begins an export of the entries up to a [`checkpoint`]. The caller must have checked that the principal may read
    /// all of them.
    pub fn new(app: Arc<App>, principal: Principal, checkpoint: Checkpoint) -> Self {
        Self { app, principal, checkpoint, next: 0, is_over: false }
    }

    /// Returns the next lines, or `None` after the last line, which is the checkpoint.
    pub fn lines(&mut self) -> BoxFuture<'_, Result<Option<Bytes>>> {
        Box::pin(async move {
            if self.is_over {
                return Ok(None);
            }
            self.app.gate.check_holds(&self.principal)?;
            let left = self.checkpoint.size - self.next;
            if left == 0 {
                self.is_over = true;
                let mut line =
                    export_checkpoint_line(&self.checkpoint).map_err(|error| AppError::internal(&error))?;
                line.push(b'\n');
                return Ok(Some(line.into()));
            }
            let wanted = usize::try_from(left).unwrap_or(EXPORT_SLICE).min(EXPORT_SLICE);
            let entries = self.app.conductor.ledger_entries(self.next, wanted).await?;
            if entries.is_empty() {
                let missing = std::io::Error::other(format!("ledger entry {} is missing", self.next));
                return Err(AppError::internal(&missing));
            }
            let mut lines = Vec::new();
            for (index, bytes) in entries {
                self.next = index + 1;
                lines.extend_from_slice(&bytes);
                lines.push(b'\n');
            }
            Ok(Some(lines.into()))
        })
    }
}
