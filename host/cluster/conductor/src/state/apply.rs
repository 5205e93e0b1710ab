//! Applies commands to the state, with the same result on every member. This module reads and writes rows,
//! and knows neither Raft nor files.
//!
//! - this module: the order of operations, and the ledger.
//! - `submission`: accepting an inquiry; `steps`: leases and records; `ending`: findings, and ending an
//!   inquiry.
//! - `log`: the log of a watch; `block`: the traces beside it; `kept_rounds`: those that outlast the history;
//!   `sites`: the log of a site, and its copy.
//! - `gathered`: one ledger entry for many rounds; `removal`: removing data for retention.
//! - `gating`: tenants and their keys, plugins and saved values; `once`: commands that may arrive twice;
//!   `pushed`: rows that wait for instruments; `lineages`: alarms, pauses, periods and takeovers.

mod block;
mod effect;
mod ending;
mod gathered;
mod gating;
mod inquiries;
mod kept_rounds;
mod lineages;
mod log;
mod once;
pub(crate) mod progress;
mod pushed;
mod removal;
mod sites;
mod steps;
mod submission;

use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Applied, Refusal};
use inquisitor_ledger::{Entry, Frontier};
use inquisitor_values::{InquiryId, Timestamp};
use uuid::Uuid;

use self::effect::{Effect, already_done};
use self::gathered::Place;
use self::progress::{Gathered, Progress};
use crate::command::change::{Change, Proposal};
use crate::command::entry::{Note, access_entry};
use crate::command::logged::Logged;
use crate::error::Result;
use crate::legacy::{CHECKS_REVOCATION, GATHERS_ROUNDS};
use crate::state::head::CLUSTER;
use crate::state::keys::{LOWEST_STORED_LEVEL, node_key, numbered_key};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;

/// Applies one command. The result depends only on the rows, the command and the term of its log entry, so it is the same on
/// every member.
pub(crate) fn apply(rows: &mut RowWriter, progress: &mut Progress, logged: &Logged) -> Result<Applied> {
    if let Some(request) = &logged.request
        && let Some(answer) = once::answered(rows, request)?
    {
        return Ok(answer);
    }
    // Check whether a repeated submission was already applied. Accepted submissions are the most common
    // commands, so their answers are not stored under the request id. The existence of the inquiry shows that
    // the submission was applied.
    let submission = submission::of(&logged.proposal);
    if logged.request.is_some()
        && let Some((inquiry, facts)) = submission
        && submission::is_there(rows, inquiry, facts)?
    {
        return Ok(Applied::Done);
    }
    let is_submission = submission.is_some();
    let answer = apply_proposal(rows, progress, &logged.proposal)?;
    if let (Some(text), Applied::Done) = (&logged.text, &answer) {
        submission::keep_manifest(rows, text)?;
    }
    if let Some(request) = &logged.request
        && !(is_submission && answer == Applied::Done)
    {
        once::remember(rows, request, &answer, once::MAX_REMEMBERED)?;
    }
    Ok(answer)
}

fn apply_proposal(rows: &mut RowWriter, progress: &mut Progress, proposal: &Proposal) -> Result<Applied> {
    let checks_revocation = progress.format >= CHECKS_REVOCATION;
    let (access, change) = match proposal {
        Proposal::Plain(change) => (None, change),
        Proposal::Authorized(access, change) => (Some(access), change),
        Proposal::Decided(access) => {
            // This proposal only records an access decision. It is still refused if the key that allowed the
            // access has been revoked.
            if access.allowed
                && checks_revocation
                && let Some(id) = gating::revoked(rows, access)?
            {
                return Ok(Applied::Refused(Refusal::KeyRevoked { id: id.to_owned() }));
            }
            let index = progress.ledger.size();
            append_to_ledger(rows, &mut progress.ledger, &access_entry(access, None, index))?;
            return Ok(Applied::Done);
        }
        Proposal::Round { executor, started, record } => {
            steps::renew(rows, record, executor, progress.term, *started)?;
            (None, record)
        }
        Proposal::Append { inquiry, block, traces } => {
            let effect = block::append(rows, progress, inquiry, block.as_ref(), traces)?;
            close_if_full(rows, progress, traces.ended, inquiry)?;
            return Ok(effect.applied);
        }
        Proposal::Advance { inquiry, reader, checkpoint, with } => {
            if let Some(with) = with {
                let applied = apply_and_tell(rows, progress, with)?;
                if applied != Applied::Done {
                    return Ok(applied);
                }
            }
            return Ok(log::advance(rows, inquiry, *reader, checkpoint)?.applied);
        }
        Proposal::Receive { inquiry, step, rows: lines } => {
            return Ok(pushed::receive(rows, inquiry, *step, lines)?.applied);
        }
        Proposal::Subscriptions { inquiry, names } => {
            return Ok(pushed::name_subscriptions(rows, inquiry, names)?.applied);
        }
        Proposal::Copy { inquiry, name, positions, block, at } => {
            progress.copied.push(inquiry.clone());
            return Ok(sites::copy(rows, inquiry, (name, positions), block.as_ref(), *at)?.applied);
        }
        Proposal::SiteLog(change) => return Ok(sites::change(rows, change)?.applied),
        Proposal::SetClusterId(cluster) => return found(rows, cluster),
    };
    if let Some(access) = access {
        // The member that authorized the change may not have known that the key was revoked. The change is
        // refused if the revocation comes earlier in the log.
        if checks_revocation && let Some(id) = gating::revoked(rows, access)? {
            return Ok(Applied::Refused(Refusal::KeyRevoked { id: id.to_owned() }));
        }
        let index = progress.ledger.size();
        let entry = access_entry(access, change.inquiry(), index);
        append_to_ledger(rows, &mut progress.ledger, &entry)?;
    }
    apply_and_tell(rows, progress, change)
}

/// Applies a change and records it in the ledger or among the gathered entries. Does the same for the changes
/// that it entails, such as closing the alarms of an inquiry that ends.
fn apply_and_tell(rows: &mut RowWriter, progress: &mut Progress, change: &Change) -> Result<Applied> {
    // Close open alarms before the inquiry ends, because the end must be the inquiry's last ledger entry.
    if let Change::Conclude { inquiry, at, .. } | Change::Abort { inquiry, at, .. } = change {
        for transition in lineages::left_open(rows, inquiry, *at)? {
            let change = LineageChange::Alarm(transition);
            apply_and_tell(rows, progress, &Change::Lineage { inquiry: inquiry.clone(), change, at: *at })?;
        }
    }
    let effect = apply_change(rows, progress, change)?;
    if !effect.changed {
        return Ok(effect.applied);
    }
    if let Change::ReplacePlugin { replaced, plugin, at, .. } = change {
        let removal =
            Change::RemovePlugin { digest: replaced.clone(), tenant: plugin.tenant.clone(), at: *at };
        tell(rows, progress, &removal, &Note::None)?;
    }
    tell(rows, progress, change, &effect.note)?;
    if let Change::Submit { inquiry, additions, at, .. } = change
        && let Some(succession) = &additions.succession
        && let Some(replaced) = succession.replaced()
    {
        let cancel = Change::Cancel { inquiry: replaced.clone(), at: *at };
        apply_change(rows, progress, &cancel)?;
        let mut entry = cancel.ledger_entry(progress.ledger.size(), progress.term, &Note::None);
        entry.body.insert("successor".to_owned(), inquiry.as_str().into());
        append_to_ledger(rows, &mut progress.ledger, &entry)?;
    }
    Ok(effect.applied)
}

/// Records the effect of a change, either in the ledger or among its inquiry's gathered entries (see
/// [`gathered`]).
fn tell(rows: &mut RowWriter, progress: &mut Progress, change: &Change, note: &Note) -> Result<()> {
    if let Some(inquiry) = change.inquiry()
        && progress.format >= GATHERS_ROUNDS
    {
        match gathered::place(rows, change)? {
            Place::Ledger => {}
            Place::Record => return Ok(()),
            Place::Gathered => {
                let entry = gathered::add(rows, inquiry, change, progress.term, note)?;
                progress.gathered.push(Gathered { inquiry: inquiry.to_owned(), entry: entry.into() });
                return close_if_full(rows, progress, change.at(), inquiry);
            }
        }
        if matches!(change, Change::Conclude { .. } | Change::Abort { .. }) {
            close_before(rows, progress, change.at(), inquiry)?;
        }
    }
    let index = progress.ledger.size();
    append_to_ledger(rows, &mut progress.ledger, &change.ledger_entry(index, progress.term, note))
}

fn close_if_full(
    rows: &mut RowWriter,
    progress: &mut Progress,
    at: Timestamp,
    inquiry: &InquiryId,
) -> Result<()> {
    if gathered::is_full(rows, inquiry)? {
        close_before(rows, progress, at, inquiry)?;
    }
    Ok(())
}

/// Appends one ledger entry that summarizes the inquiry's pending gathered entries, if there are any.
fn close_before(
    rows: &mut RowWriter,
    progress: &mut Progress,
    at: Timestamp,
    inquiry: &InquiryId,
) -> Result<()> {
    let Some(note) = gathered::close(rows, inquiry)? else { return Ok(()) };
    let close = Change::CloseRounds { inquiry: inquiry.to_owned(), at };
    let index = progress.ledger.size();
    append_to_ledger(rows, &mut progress.ledger, &close.ledger_entry(index, progress.term, &note))
}

/// Stores the cluster's id, unless one is already stored. The first leader chooses the id.
fn found(rows: &mut RowWriter, cluster: &Uuid) -> Result<Applied> {
    if rows.has(Table::Meta, CLUSTER)? {
        return Ok(Applied::AlreadyDone);
    }
    rows.put(Table::Meta, CLUSTER, cluster.as_bytes())?;
    Ok(Applied::Done)
}

fn apply_change(rows: &mut RowWriter, progress: &mut Progress, change: &Change) -> Result<Effect> {
    match change {
        Change::Submit { .. } => submission::submit(rows, progress, change),
        Change::Lease { inquiry, step, round, attempt, executor, at } => {
            let step = *step;
            let round = *round;
            let attempt = *attempt;
            let asked = steps::Lease { step, round, attempt, term: progress.term, at: *at };
            steps::lease(rows, inquiry, &asked, executor)
        }
        Change::Record { .. } => steps::record(rows, change, progress.format),
        Change::Block { inquiry, block } => {
            let effect = block::append(rows, progress, inquiry, None, block)?;
            close_if_full(rows, progress, change.at(), inquiry)?;
            Ok(effect)
        }
        Change::KeepRounds { inquiry, rounds, .. } => kept_rounds::keep_for_alarms(rows, inquiry, rounds),
        Change::Update { inquiry, finding, at, .. } => ending::update(rows, inquiry, finding, *at),
        Change::CloseRounds { inquiry, .. } => close_rounds(rows, inquiry),
        Change::Cancel { inquiry, at } => ending::cancel(rows, inquiry, *at),
        Change::Conclude { .. } | Change::Abort { .. } => ending::end(rows, change),
        Change::CreateTenant { tenant, .. } => gating::create_tenant(rows, tenant),
        Change::UpdateTenant { tenant, .. } => gating::update_tenant(rows, tenant),
        Change::RemoveTenant { tenant, .. } => gating::remove_tenant(rows, tenant),
        Change::CreateKey { key, limits, .. } => gating::create_key(rows, key, limits),
        Change::UpdateKey { id, name, role, watches, .. } => {
            gating::change_key(rows, id, name, *role, watches)
        }
        Change::Save { tenant, kind, name, json, at, told } => {
            let saved = gating::save(rows, *kind, tenant, name, json.as_deref().map(|json| (*at, json)))?;
            Ok(Effect { changed: told.is_some() && saved.applied == Applied::Done, ..saved })
        }
        Change::RevokeKey { id, at } => gating::revoke_key(rows, id, *at),
        Change::InstallPlugin { plugin, pulled, .. } => gating::install_plugin(rows, plugin, pulled.clone()),
        Change::ReplacePlugin { replaced, plugin, pulled, .. } => {
            gating::replace_plugin(rows, replaced, plugin, pulled.clone())
        }
        Change::RemovePlugin { digest, tenant, .. } => gating::remove_plugin(rows, digest, tenant.as_ref()),
        Change::Push { inquiry, rows: lines, routes, delivery: Some(delivery), at, .. } => {
            pushed::once(rows, inquiry, (*delivery, *at), |rows| {
                pushed::push(rows, inquiry, lines, routes.as_deref(), progress.format)
            })
        }
        Change::Push { inquiry, rows: lines, routes, .. } => {
            pushed::push(rows, inquiry, lines, routes.as_deref(), progress.format)
        }
        Change::Lineage { inquiry, change, at } => {
            lineages::change(rows, inquiry, change, progress.ledger.size(), *at)
        }
        Change::RemoveInquiry { inquiry, rule, at } => removal::remove(rows, inquiry, rule, *at),
        Change::RemoveReadings { inquiry, rule, at } => removal::remove_readings(rows, inquiry, rule, *at),
    }
}

fn close_rounds(rows: &mut RowWriter, inquiry: &InquiryId) -> Result<Effect> {
    match gathered::close(rows, inquiry)? {
        Some(note) => Ok(Effect { applied: Applied::Done, changed: true, note }),
        None => already_done(),
    }
}

fn append_to_ledger(rows: &mut RowWriter, ledger: &mut Frontier, entry: &Entry) -> Result<()> {
    let index = ledger.size();
    let bytes = entry.to_bytes()?;
    rows.put(Table::Ledger, &index.to_be_bytes(), &bytes)?;
    if !entry.inquiry.is_empty() {
        rows.put_quietly(Table::Entries, &numbered_key(&[&entry.inquiry], index), &[])?;
    }
    // Skip the first node, which is the leaf. The leaf's hash need not be stored, because it can be
    // calculated from the entry.
    for node in ledger.append(&bytes).into_iter().skip(1) {
        let key = node_key(node.level, node.index);
        rows.hash(Table::Nodes, &key, &node.hash.0);
        if node.level >= LOWEST_STORED_LEVEL {
            rows.put_quietly(Table::Nodes, &key, &node.hash.0)?;
        }
    }
    Ok(())
}
