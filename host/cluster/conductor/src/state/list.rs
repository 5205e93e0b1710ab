//! Lists of inquiries.

use std::collections::BTreeMap;

use inquisitor_model::finding::Verdict;
use inquisitor_policy::Origin;
use inquisitor_values::{Digest, InquiryId, TenantName, Timestamp, WatchId};
use serde::{Deserialize, Serialize};

use crate::error::{ConductorError, Result};
use crate::state::keys::{number_of, prefix_end, text_key};
use crate::state::read::MAX_PAGE;
use crate::state::record::{InquiryRow, InquiryStage, MadeRow, UnfinishedRow};
use crate::state::rows::{ReadRows, View};
use crate::state::store::StateStore;
use crate::state::table::Table;
use crate::storage::encoding::decode;

/// The maximum number of inquiries that are scanned in one read, even if few of them match. This bounds the
/// time for which a very selective filter holds a thread.
pub const MAX_PAGE_SCAN: usize = 5_000;

/// The number of rows that are read in one batch.
const SLICE: usize = 250;

/// The summary of an inquiry, as lists show it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Summary {
    /// Identifier.
    pub id: InquiryId,
    /// The position in the order of submission, from 0. It also serves as the cursor for paging.
    pub sequence: u64,
    /// Digest under which the manifest's text is stored.
    pub manifest: Digest,
    /// The SHA-256 of the manifest's text as recorded in the plan, in lower-case hexadecimal.
    pub manifest_digest: String,
    /// The manifest's id.
    pub manifest_id: String,
    /// The manifest's name.
    pub name: String,
    /// The tenant that owns the inquiry.
    pub tenant: TenantName,
    /// The type of inquiry, if one is named.
    pub kind: Option<String>,
    /// The manifest's tags.
    pub tags: Vec<String>,
    /// The text of each input's value, by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub inputs: BTreeMap<String, String>,
    /// The submitter of the inquiry.
    pub origin: Origin,
    /// Whether the inquiry is continuous, so that some of its steps run in several rounds.
    pub continuous: bool,
    /// When it was submitted.
    pub submitted: Timestamp,
    /// The time at which cancellation was requested, if it was.
    pub cancel_requested: Option<Timestamp>,
    /// The number of steps in the plan.
    pub steps: u32,
    /// The number of steps that have a final record.
    pub recorded: u32,
    /// The number of missed rounds, summed over all steps. A round is missed if its time passed before it was
    /// leased.
    pub missed: u64,
    /// Whether the inquiry is still queued, which means that none of its steps has begun.
    pub queued: bool,
    /// Whether the inquiry is running, concluded or aborted.
    pub stage: SummaryStage,
}

impl Summary {
    /// Returns the identity of the watch that the inquiry belongs to.
    pub fn watch(&self) -> WatchId {
        WatchId::new(&self.tenant, &self.manifest_id)
    }
}

/// The stage of a listed inquiry, with details of how it ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "status", rename_all = "snake_case")]
pub enum SummaryStage {
    /// Steps are running or waiting to run.
    Running,
    /// Ended with a finding.
    Concluded {
        /// The verdict of the finding.
        verdict: Verdict,
        /// The time at which the inquiry concluded.
        at: Timestamp,
    },
    /// Ended without a finding.
    Aborted {
        /// A one-word reason: `cancelled`, `timed-out`, `interrupted`, `preflight`, `broken` or `no-finding`.
        reason: String,
        /// The time at which the inquiry was aborted.
        at: Timestamp,
    },
}

/// The stage of an inquiry, without details.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum InquiryState {
    /// Steps are running or waiting to run.
    Running,
    /// Ended with a finding.
    Concluded,
    /// Ended without a finding.
    Aborted,
}

/// A filter for lists of inquiries. An inquiry must match every field that is set.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct InquiryFilter {
    /// Matches only inquiries of this tenant.
    pub tenant: Option<TenantName>,
    /// Matches only inquiries in this state.
    pub state: Option<InquiryState>,
    /// Matches only inquiries with this tag.
    pub tag: Option<String>,
    /// Matches only inquiries of the manifest with this id.
    pub manifest: Option<String>,
    /// Matches only inquiries of this type.
    pub kind: Option<String>,
    /// Matches only inquiries that concluded with this verdict.
    pub verdict: Option<Verdict>,
    /// Matches only inquiries whose inputs have all of these values.
    pub inputs: BTreeMap<String, String>,
    /// Matches only inquiries that have this value for any of their inputs.
    pub any_input: Option<String>,
    /// Unless empty, only the inquiries with one of these manifest ids.
    pub manifests: std::collections::BTreeSet<String>,
}

impl InquiryFilter {
    pub(crate) fn takes(&self, summary: &Summary) -> bool {
        let (state, verdict) = match &summary.stage {
            SummaryStage::Running => (InquiryState::Running, None),
            SummaryStage::Concluded { verdict, .. } => (InquiryState::Concluded, Some(*verdict)),
            SummaryStage::Aborted { .. } => (InquiryState::Aborted, None),
        };
        self.tenant.as_ref().is_none_or(|wanted| *wanted == summary.tenant)
            && self.state.is_none_or(|wanted| wanted == state)
            && self.tag.as_ref().is_none_or(|wanted| summary.tags.contains(wanted))
            && self.manifest.as_ref().is_none_or(|wanted| *wanted == summary.manifest_id)
            && (self.manifests.is_empty() || self.manifests.contains(&summary.manifest_id))
            && self.kind.as_ref().is_none_or(|wanted| summary.kind.as_ref() == Some(wanted))
            && self.verdict.is_none_or(|wanted| verdict == Some(wanted))
            && self.inputs.iter().all(|(name, wanted)| summary.inputs.get(name) == Some(wanted))
            && self
                .any_input
                .as_ref()
                .is_none_or(|wanted| summary.inputs.values().any(|value| value == wanted))
    }

    /// Returns whether the filter may be selective, so that a page may have to scan many inquiries.
    pub(crate) fn is_narrow(&self) -> bool {
        let by_state =
            self.state.is_some_and(|state| state != InquiryState::Running || self.tenant.is_some());
        by_state
            || self.tag.is_some()
            || self.manifest.is_some()
            || !self.manifests.is_empty()
            || self.kind.is_some()
            || self.verdict.is_some()
            || !self.inputs.is_empty()
            || self.any_input.is_some()
    }

    /// Returns the index table to scan for this filter, and the key prefix to scan.
    fn index(&self) -> (Table, Vec<u8>) {
        match (&self.tenant, self.state) {
            (Some(tenant), _) => (Table::TenantOrder, text_key(&[tenant])),
            (None, Some(InquiryState::Running)) => (Table::Unfinished, Vec::new()),
            (None, _) => (Table::Order, Vec::new()),
        }
    }
}

/// One page of a list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Page<T> {
    /// The items on this page. A page may be empty if few items pass the filter.
    pub items: Vec<T>,
    /// The cursor for the next page, or `None` at the end of the list.
    pub next: Option<u64>,
}

/// Returns a page of inquiries, newest first. With `before`, only inquiries with a lower sequence number are
/// listed.
pub(crate) fn list(
    store: &StateStore,
    filter: &InquiryFilter,
    before: Option<u64>,
    limit: usize,
) -> Result<Page<Summary>> {
    let view = View::new(store)?;
    let limit = limit.clamp(1, MAX_PAGE);
    let (table, prefix) = filter.index();
    // Real sequence numbers never come near `u64::MAX`, so that value serves as "no upper bound".
    let mut next = before.unwrap_or(u64::MAX);
    let mut items = Vec::new();
    let mut looked_at = 0;
    while looked_at < MAX_PAGE_SCAN {
        let to = [prefix.as_slice(), &next.to_be_bytes()].concat();
        // Read one row more than needed, to find out whether there is a next page.
        let wanted = if filter.is_narrow() { SLICE } else { SLICE.min(limit - items.len() + 1) };
        let slice = view.range(table, &prefix, &to, wanted, true)?;
        let is_last = slice.len() < wanted;
        let mut rows = slice.into_iter().peekable();
        while let Some((key, value)) = rows.next() {
            next = number_of(&key)?;
            looked_at += 1;
            let id =
                if table == Table::Unfinished { unfinished_row(&value)?.inquiry } else { decode_id(value)? };
            let summary = listed(&view, id)?;
            if filter.takes(&summary) {
                items.push(summary);
            }
            if items.len() == limit {
                let is_end = is_last && rows.peek().is_none();
                return Ok(Page { items, next: (!is_end).then_some(next) });
            }
        }
        if is_last {
            return Ok(Page { items, next: None });
        }
    }
    Ok(Page { items, next: Some(next) })
}

/// Returns the summary that lists show for an inquiry, or `None` if the inquiry does not exist.
pub(crate) fn summary(store: &StateStore, id: &InquiryId) -> Result<Option<Summary>> {
    let view = View::new(store)?;
    view.get(Table::Inquiries, id.as_bytes())?.map(|row| summarise(&view, id.to_owned(), &row)).transpose()
}

fn listed(view: &View, id: InquiryId) -> Result<Summary> {
    match view.get(Table::Inquiries, id.as_bytes())? {
        Some(row) => summarise(view, id, &row),
        None => Err(ConductorError::damaged("the state", format!("inquiry {id} is listed and not there"))),
    }
}

fn summarise(view: &View, id: InquiryId, row: &[u8]) -> Result<Summary> {
    let row: InquiryRow = decode("an inquiry", row)?;
    let stage = match row.stage {
        InquiryStage::Running => SummaryStage::Running,
        InquiryStage::Concluded { verdict, at } => {
            let verdict = serde_json::from_value(serde_json::Value::String(verdict))
                .map_err(|error| ConductorError::damaged("a verdict", error))?;
            SummaryStage::Concluded { verdict, at }
        }
        InquiryStage::Aborted { reason, at } => SummaryStage::Aborted { reason, at },
    };
    Ok(Summary {
        queued: stage == SummaryStage::Running && !has_begun(view, &id)?,
        id,
        sequence: row.sequence,
        manifest: row.manifest,
        manifest_digest: row.manifest_digest,
        manifest_id: row.manifest_id,
        name: row.name,
        tenant: row.tenant,
        kind: row.kind,
        tags: row.tags,
        inputs: row.inputs,
        origin: row.origin.into(),
        continuous: row.rounds.is_some(),
        submitted: row.submitted,
        cancel_requested: row.cancel_requested,
        steps: row.steps,
        recorded: row.recorded,
        missed: row.missed,
        stage,
    })
}

/// Whether a step of the inquiry was ever leased.
fn has_begun(view: &View, id: &InquiryId) -> Result<bool> {
    Ok(!view.starting_with(Table::Steps, &text_key(&[id]), 1)?.is_empty())
}

/// Counts the inquiries of the same tenant that were submitted before this one and are still queued. Examines
/// at most [`MAX_PAGE`] unfinished inquiries.
pub(crate) fn queued_before(store: &StateStore, inquiry: &Summary) -> Result<usize> {
    let view = View::new(store)?;
    let mut before = 0;
    for (key, made) in view.starting_with(Table::ManifestUse, &text_key(&[&inquiry.tenant]), MAX_PAGE)? {
        let made: MadeRow = decode("an unfinished inquiry", &made)?;
        before += usize::from(number_of(&key)? < inquiry.sequence && !has_begun(&view, &made.inquiry)?);
    }
    Ok(before)
}

/// Ids of the unfinished inquiries, oldest first.
pub(crate) fn unfinished(store: &StateStore) -> Result<Vec<InquiryId>> {
    let rows = View::new(store)?.starting_with(Table::Unfinished, &[], usize::MAX)?;
    rows.into_iter().map(|(_, row)| Ok(unfinished_row(&row)?.inquiry)).collect()
}

/// Returns the unfinished inquiries that were started from files in the host's manifest directory, oldest
/// first.
pub(crate) fn declared(store: &StateStore) -> Result<Vec<Summary>> {
    let view = View::new(store)?;
    let mut found = Vec::new();
    for (_, row) in view.starting_with(Table::Unfinished, &[], usize::MAX)? {
        let row = unfinished_row(&row)?;
        if row.declared {
            found.push(listed(&view, row.inquiry)?);
        }
    }
    Ok(found)
}

/// Returns a tenant's `limit` most recent inquiries, together with the newest unfinished inquiry of each of its manifests.
/// The combined list is sorted newest first.
pub(crate) fn recent(store: &StateStore, tenant: &TenantName, limit: usize) -> Result<Vec<Summary>> {
    let view = View::new(store)?;
    let prefix = text_key(&[tenant]);
    let last = view.range(Table::TenantOrder, &prefix, &prefix_end(&prefix), limit, true)?;
    let mut ids = BTreeMap::new();
    for (key, id) in last {
        ids.insert(number_of(&key)?, decode_id(id)?);
    }
    let mut end = prefix_end(&prefix);
    while let Some((key, made)) = view.range(Table::ManifestUse, &prefix, &end, 1, true)?.pop() {
        let made: MadeRow = decode("an unfinished inquiry", &made)?;
        ids.insert(number_of(&key)?, made.inquiry);
        // Skips older inquiries of the same manifest.
        end = key[..key.len() - size_of::<u64>()].to_vec();
    }
    ids.into_values().rev().map(|id| listed(&view, id)).collect()
}

/// Returns a tenant's expired inquiries, at most `limit`, ordered by their end. An ended inquiry has expired
/// if it is not among the `keep` that ended last, or if it ended before `before`.
pub(crate) fn expired(
    store: &StateStore,
    tenant: &TenantName,
    keep: Option<usize>,
    before: Option<Timestamp>,
    limit: usize,
) -> Result<Vec<InquiryId>> {
    let view = View::new(store)?;
    // If the tenant has at most `keep` inquiries, none can expire by count, so ignore `keep`. This avoids
    // reading all of the tenant's inquiries.
    let all =
        |keep: usize| view.starting_with(Table::TenantOrder, &text_key(&[tenant]), keep.saturating_add(1));
    let keep = match keep {
        Some(keep) if all(keep)?.len() > keep => Some(keep),
        _ => None,
    };
    let mut ended = Vec::new();
    for one in each_of(&view, tenant)? {
        let one = one?;
        // All remaining inquiries were submitted after `before`, so none of them ended before it.
        if keep.is_none() && before.is_none_or(|before| one.submitted > before) {
            break;
        }
        ended.extend(ended_at(&one).map(|at| (at, one.sequence, one.id)));
    }
    ended.sort_unstable();
    let surplus = keep.map_or(0, |keep| ended.len().saturating_sub(keep));
    let old = before.map_or(0, |before| ended.partition_point(|(at, ..)| *at < before));
    Ok(ended.into_iter().take(surplus.max(old).min(limit)).map(|(_, _, id)| id).collect())
}

/// Returns at most `limit` inquiries of a tenant that ended before `before` and still have their readings, in
/// the order of submission.
pub(crate) fn with_old_readings(
    store: &StateStore,
    tenant: &TenantName,
    before: Timestamp,
    limit: usize,
) -> Result<Vec<InquiryId>> {
    let view = View::new(store)?;
    let mut found = Vec::new();
    for row in view.iter(Table::TenantOrder, &text_key(&[tenant]))? {
        let id = decode_id(row?.1)?;
        // Do this cheap check first. The readings of most inquiries were removed long ago, and this function
        // runs every few seconds.
        if view.has(Table::RemovedReadings, id.as_bytes())? {
            continue;
        }
        let one = listed(&view, id)?;
        if found.len() == limit || one.submitted > before {
            break;
        }
        if ended_at(&one).is_some_and(|ended| ended < before) {
            found.push(one.id);
        }
    }
    Ok(found)
}

/// The inquiries of a tenant in the order of their submission.
fn each_of<'v>(view: &'v View, tenant: &TenantName) -> Result<impl Iterator<Item = Result<Summary>> + 'v> {
    let rows = view.iter(Table::TenantOrder, &text_key(&[tenant]))?;
    Ok(rows.map(|row| listed(view, decode_id(row?.1)?)))
}

fn ended_at(inquiry: &Summary) -> Option<Timestamp> {
    match inquiry.stage {
        SummaryStage::Running => None,
        SummaryStage::Concluded { at, .. } | SummaryStage::Aborted { at, .. } => Some(at),
    }
}

/// The unfinished inquiries of a manifest, newest first.
pub(crate) fn running(store: &StateStore, watch: &WatchId, limit: usize) -> Result<Vec<InquiryId>> {
    let prefix = text_key(&[&watch.tenant, &watch.id]);
    let newest = View::new(store)?.range(Table::ManifestUse, &prefix, &prefix_end(&prefix), limit, true)?;
    newest.iter().map(|(_, made)| Ok(decode::<MadeRow>("an unfinished inquiry", made)?.inquiry)).collect()
}

pub(crate) fn unfinished_row(row: &[u8]) -> Result<UnfinishedRow> {
    decode("an unfinished inquiry", row)
}

pub(crate) fn decode_id(bytes: Vec<u8>) -> Result<InquiryId> {
    String::from_utf8(bytes)
        .map(InquiryId::new)
        .map_err(|error| ConductorError::damaged("an inquiry's id", error))
}
