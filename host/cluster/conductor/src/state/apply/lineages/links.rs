//! Adds inquiries to a lineage, and removes a lineage's data when they expire or their inquiry is removed.

use inquisitor_journal::lineage::{Link, Succession};
use inquisitor_values::{InquiryId, TenantName, Timestamp};

use super::{alarms, periods};
use crate::command::facts::PlanFacts;
use crate::error::Result;
use crate::state::apply::effect::{Effect, already_done, done};
use crate::state::apply::inquiries::inquiry_row;
use crate::state::keys::{text_key, timed_key};
use crate::state::lineages;
use crate::state::record::InquiryStage;
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;

/// Returns the inquiry's link to its lineage, and stores the link if it is not stored yet. When the inquiry
/// is removed later, the stored link is needed to find its lineage.
pub(super) fn stored_link(rows: &mut RowWriter, inquiry: &InquiryId) -> Result<Link> {
    let link = lineages::link(rows, inquiry)?;
    if !rows.has(Table::Links, inquiry.as_bytes())? {
        rows.put_row(Table::Links, inquiry.as_bytes(), &link)?;
    }
    Ok(link)
}

/// Returns whether an inquiry of this tenant may take over from `predecessor`. A takeover cancels the
/// predecessor, so an inquiry has at most one successor.
pub(in crate::state::apply) fn may_take_over(
    rows: &impl ReadRows,
    predecessor: &InquiryId,
    tenant: &TenantName,
) -> Result<bool> {
    Ok(inquiry_row(rows, predecessor)?.is_some_and(|row| {
        row.tenant == *tenant
            && row.rounds.is_some()
            && row.stage == InquiryStage::Running
            && row.cancel_requested.is_none()
    }))
}

/// Returns whether a submission may resume `predecessor`, which must be the last inquiry of the same watch and
/// must have ended.
pub(in crate::state::apply) fn may_resume(
    rows: &impl ReadRows,
    predecessor: &InquiryId,
    facts: &PlanFacts,
) -> Result<bool> {
    let Some(row) = inquiry_row(rows, predecessor)? else { return Ok(false) };
    Ok(row.watch() == facts.watch()
        && row.stage != InquiryStage::Running
        && lineages::link(rows, predecessor)?.successor.is_none())
}

/// Makes `inquiry` the newest of its predecessor's lineage.
pub(in crate::state::apply) fn append(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    succession: &Succession,
) -> Result<()> {
    let takeover = succession.earlier();
    let (mut before, mut lineage) = lineages::link_and_lineage(rows, &takeover.predecessor)?;
    before.successor = Some(inquiry.to_owned());
    lineage.newest = inquiry.to_owned();
    lineage.inquiries += 1;
    let link = Link {
        lineage: before.lineage.clone(),
        takeover: Some(takeover.clone()),
        kind: succession.kind(),
        ..lineages::link(rows, inquiry)?
    };
    rows.put_row(Table::Links, takeover.predecessor.as_bytes(), &before)?;
    rows.put_row(Table::Links, inquiry.as_bytes(), &link)?;
    rows.put_row(Table::Lineages, link.lineage.as_bytes(), &lineage)
}

/// Removes the periods and closed alarms of an inquiry. The rest of the lineage is removed together with its
/// last inquiry.
pub(in crate::state::apply) fn remove(rows: &mut RowWriter, inquiry: &InquiryId) -> Result<()> {
    let Some(Link { lineage: id, .. }) = rows.row(Table::Links, inquiry.as_bytes())? else {
        rows.delete_starting_with(Table::SignOffs, &text_key(&[inquiry]))?;
        return Ok(());
    };
    let mut lineage = lineages::lineage(rows, &id)?;
    lineage.inquiries = lineage.inquiries.saturating_sub(1);
    let is_last = lineage.inquiries == 0;
    rows.delete(Table::Links, inquiry.as_bytes())?;
    periods::remove(rows, &id, false, |period| is_last || period.inquiry == *inquiry)?;
    alarms::remove(rows, &id, |alarm| is_last || (alarm.inquiry == *inquiry && !alarm.needs_attention()))?;
    if !is_last {
        return rows.put_row(Table::Lineages, id.as_bytes(), &lineage);
    }
    for table in [Table::Topics, Table::Pauses, Table::Chunks, Table::Series, Table::SignOffs] {
        rows.delete_starting_with(table, &text_key(&[&id]))?;
    }
    rows.delete(Table::Lineages, id.as_bytes())
}

/// Removes the readings of an inquiry's periods.
pub(in crate::state::apply) fn remove_readings(rows: &mut RowWriter, inquiry: &InquiryId) -> Result<()> {
    let Some(link) = rows.row::<Link>(Table::Links, inquiry.as_bytes())? else { return Ok(()) };
    periods::remove(rows, &link.lineage, true, |period| period.inquiry == *inquiry).map(drop)
}

pub(super) fn expire(
    rows: &mut RowWriter,
    id: &str,
    before: Timestamp,
    only_readings: bool,
) -> Result<Effect> {
    let before = lineages::expiry(&lineages::lineage(rows, id)?, before);
    let mut removed = periods::remove(rows, id, only_readings, |period| period.until < before)?;
    if !only_readings {
        removed += alarms::remove(rows, id, |alarm| lineages::has_expired(alarm, before))?;
        for (key, _) in
            rows.range(Table::Pauses, &text_key(&[id]), &timed_key(id, before), usize::MAX, false)?
        {
            rows.delete(Table::Pauses, &key)?;
            removed += 1;
        }
    }
    if removed > 0 { done() } else { already_done() }
}
