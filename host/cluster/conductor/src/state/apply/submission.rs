//! Accepting a submitted inquiry.

use inquisitor_journal::lineage::Succession;
use inquisitor_journal::{Applied, Refusal};
use inquisitor_ledger::Hash;
use inquisitor_manifest::plan::memory_of;
use inquisitor_policy::DEFAULT_TENANT;
use inquisitor_values::{InquiryId, TenantName};

use super::effect::{Effect, already_done, refused};
use super::inquiries::{inquiry_row, put_inquiry};
use super::lineages;
use super::progress::Progress;
use crate::command::additions::Additions;
use crate::command::change::{Change, Proposal};
use crate::command::entry::Note;
use crate::command::facts::PlanFacts;
use crate::command::parts::{OriginRow, digest};
use crate::error::{ConductorError, Result};
use crate::legacy::WEIGHS_PLANS;
use crate::state::keys::{numbered_key, plugin_use_key, prefix_end, text_key};
use crate::state::record::{InquiryRow, InquiryStage, MadeRow, PlanRow, TenantUseRow, UnfinishedRow};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::{decode, encode};

/// Returns the inquiry that a proposal submits, with its plan's facts. Returns `None` if the proposal is not
/// a submission.
pub(super) fn of(proposal: &Proposal) -> Option<(&InquiryId, &PlanFacts)> {
    match proposal {
        Proposal::Plain(Change::Submit { inquiry, facts, .. })
        | Proposal::Authorized(_, Change::Submit { inquiry, facts, .. }) => Some((inquiry, facts)),
        _ => None,
    }
}

/// Returns whether a submission with the same id and content was accepted before.
pub(super) fn is_there(rows: &impl ReadRows, inquiry: &InquiryId, facts: &PlanFacts) -> Result<bool> {
    Ok(inquiry_row(rows, inquiry)?.is_some_and(|there| there.content == facts.content))
}

pub(super) fn submit(rows: &mut RowWriter, progress: &mut Progress, change: &Change) -> Result<Effect> {
    let Change::Submit { inquiry: id, plan, facts, manifest, base_dir, bounds, origin, at, additions } =
        change
    else {
        return Err(ConductorError::damaged("a command in the log", "it is no submission"));
    };
    let Additions { succession, inputs } = additions;
    if let Some(there) = inquiry_row(rows, id)? {
        // Compare only the content hash, because a repeated submission may have a later time.
        return if there.content == facts.content { already_done() } else { refused(Refusal::IdTaken) };
    }
    let Some(mut tenant) = tenant_use(rows, &facts.tenant)? else {
        return refused(Refusal::NoSuchTenant { tenant: facts.tenant.clone() });
    };
    if let Some(answer) = made_before(rows, facts)? {
        return Ok(answer);
    }
    let predecessor = succession.as_ref().and_then(Succession::replaced);
    if let Some(predecessor) = predecessor
        && !lineages::may_take_over(rows, predecessor, &facts.tenant)?
    {
        return refused(Refusal::CannotTakeOver { inquiry: predecessor.clone() });
    }
    let manifest_prefix = text_key(&[&facts.tenant, &facts.manifest_id]);
    let manifest_end = prefix_end(&manifest_prefix);
    // Check for a conflict with a running inquiry that has the same manifest id. It is enough to check the
    // newest such inquiry, because that one was checked against the one before it when it was submitted.
    if let Some((_, running)) =
        rows.range(Table::ManifestUse, &manifest_prefix, &manifest_end, 1, true)?.pop()
    {
        let running: MadeRow = decode("a manifest that is in use", &running)?;
        // The same manifest may run several times at once. A different manifest with the same id may not,
        // unless it takes over.
        if running.manifest_digest != facts.manifest_digest && predecessor != Some(&running.inquiry) {
            let id = facts.manifest_id.clone();
            return refused(Refusal::ManifestIdInUse { id, inquiry: running.inquiry });
        }
    }
    let mut note = Note::None;
    if let Some(Succession::Resumption(earlier)) = succession
        && !lineages::may_resume(rows, &earlier.predecessor, facts)?
    {
        note = Note::NotResumed;
    }
    if let Some(limit) = tenant.limit
        && tenant.unfinished >= u64::from(limit) + u64::from(predecessor.is_some())
    {
        let what = format!("inquiries of the tenant `{}` that have not ended", facts.tenant);
        return refused(Refusal::TooMany { what, limit: limit as usize });
    }

    let row = InquiryRow {
        sequence: progress.next_sequence,
        submitted: *at,
        manifest: manifest.clone(),
        manifest_digest: facts.manifest_digest.clone(),
        content: facts.content,
        steps: facts.steps,
        recorded: 0,
        missed: 0,
        manifest_id: facts.manifest_id.clone(),
        name: facts.name.clone(),
        tenant: facts.tenant.clone(),
        kind: facts.kind.clone(),
        tags: facts.tags.clone(),
        origin: origin.clone(),
        rounds: facts.rounds.clone(),
        cancel_requested: None,
        stage: InquiryStage::Running,
        plan_memory: (progress.format >= WEIGHS_PLANS || !inputs.is_empty()).then(|| memory_of(plan)),
        inputs: inputs.clone(),
    };
    progress.next_sequence += 1;
    let sequence = row.sequence.to_be_bytes();
    put_inquiry(rows, id, &row)?;
    count_manifest(rows, manifest, |count| count.saturating_add(1))?;
    let plan = PlanRow {
        plugins: facts.plugins.clone(),
        base_dir: base_dir.clone(),
        bounds: bounds.clone(),
        plan: plan.clone(),
    };
    rows.put_row(Table::Plans, id.as_bytes(), &plan)?;
    rows.put_quietly(Table::Order, &sequence, id.as_bytes())?;
    rows.put_quietly(Table::TenantOrder, &numbered_key(&[&row.tenant], row.sequence), id.as_bytes())?;
    let unfinished = UnfinishedRow {
        inquiry: id.clone(),
        declared: matches!(origin, OriginRow::Declared(_)),
        plugins: facts.plugins.clone(),
    };
    rows.put_row(Table::Unfinished, &sequence, &unfinished)?;

    let made = MadeRow { manifest_digest: facts.manifest_digest.clone(), inquiry: id.clone() };
    let made = encode(&made)?;
    rows.put(Table::ManifestUse, &manifest_use_key(&row), &made)?;
    for plugin in &facts.plugins {
        rows.put(Table::PluginUse, &plugin_use_key(plugin, &row.tenant, row.sequence), id.as_bytes())?;
    }
    if let Some(key) = &facts.idempotency {
        rows.put(Table::Idempotency, key, &made)?;
        rows.put(Table::Idempotency, id.as_bytes(), key)?;
    }
    if let Some(succession) = succession
        && note != Note::NotResumed
    {
        lineages::append(rows, id, succession)?;
    }
    tenant.unfinished += 1;
    rows.put_row(Table::TenantUse, row.tenant.as_bytes(), &tenant)?;
    Ok(Effect { applied: Applied::Done, changed: true, note })
}

/// Stores a manifest's text, one copy for all inquiries with this manifest. The text is removed with the last
/// of these inquiries.
pub(super) fn keep_manifest(rows: &mut RowWriter, text: &[u8]) -> Result<()> {
    let digest = Hash::digest(text).0;
    if rows.has(Table::Manifests, &digest)? {
        return Ok(());
    }
    rows.put(Table::ManifestInquiries, &digest, &1_u32.to_be_bytes())?;
    rows.put(Table::Manifests, &digest, text)
}

/// Updates the count of inquiries that use this manifest. Removes the manifest's text when the count reaches
/// zero.
pub(super) fn count_manifest(
    rows: &mut RowWriter,
    manifest: &str,
    change: impl FnOnce(u32) -> u32,
) -> Result<()> {
    let manifest = digest(manifest)?;
    let Some(count) = rows.get(Table::ManifestInquiries, &manifest)? else { return Ok(()) };
    let count = <[u8; 4]>::try_from(count.as_slice())
        .map_err(|error| ConductorError::damaged("the number of inquiries of a manifest", error))?;
    match change(u32::from_be_bytes(count)) {
        0 => {
            rows.delete(Table::ManifestInquiries, &manifest)?;
            rows.delete(Table::Manifests, &manifest)
        }
        left => rows.put(Table::ManifestInquiries, &manifest, &left.to_be_bytes()),
    }
}

/// Returns the effect of a submission whose idempotency key was used before. Returns `None` if the submission
/// has no key, or if its key is new.
fn made_before(rows: &impl ReadRows, facts: &PlanFacts) -> Result<Option<Effect>> {
    let Some(key) = &facts.idempotency else { return Ok(None) };
    let Some(made) = rows.row::<MadeRow>(Table::Idempotency, key)? else { return Ok(None) };
    if made.manifest_digest == facts.manifest_digest {
        return Ok(Some(Applied::Earlier(made.inquiry).into()));
    }
    refused(Refusal::IdempotencyKeyReused { inquiry: made.inquiry }).map(Some)
}

/// Releases the resources that an inquiry holds until it ends: the manifest id, the plugins, and its slot in
/// the tenant's limit.
pub(super) fn release(rows: &mut RowWriter, row: &InquiryRow) -> Result<()> {
    let sequence = row.sequence.to_be_bytes();
    let unfinished: UnfinishedRow = rows
        .row(Table::Unfinished, &sequence)?
        .ok_or_else(|| ConductorError::damaged("the state", "an inquiry runs and is not listed as such"))?;
    rows.delete(Table::Unfinished, &sequence)?;
    rows.delete(Table::ManifestUse, &manifest_use_key(row))?;
    for plugin in &unfinished.plugins {
        rows.delete(Table::PluginUse, &plugin_use_key(plugin, &row.tenant, row.sequence))?;
    }
    // The row cannot be missing: a tenant with an unfinished inquiry is not removed.
    let mut tenant = tenant_use(rows, &row.tenant)?.unwrap_or_default();
    tenant.unfinished = tenant.unfinished.saturating_sub(1);
    rows.put_row(Table::TenantUse, row.tenant.as_bytes(), &tenant)
}

fn manifest_use_key(row: &InquiryRow) -> Vec<u8> {
    numbered_key(&[&row.tenant, &row.manifest_id], row.sequence)
}

/// Returns the number of a tenant's unfinished inquiries and the limit on that number. Returns `None` if
/// there is no such tenant.
pub(super) fn tenant_use(rows: &impl ReadRows, tenant: &TenantName) -> Result<Option<TenantUseRow>> {
    let row = rows.row(Table::TenantUse, tenant.as_bytes())?;
    Ok(row.or_else(|| (tenant == DEFAULT_TENANT).then(TenantUseRow::default)))
}
