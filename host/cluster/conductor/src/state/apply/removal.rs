//! Removes the data of ended inquiries. Their ledger entries stay, so that every proof still verifies. A
//! small row records which tenant each inquiry belonged to.

use inquisitor_journal::Refusal;
use inquisitor_values::{InquiryId, Timestamp};

use super::effect::{Effect, already_done, done, no_such_inquiry, refused};
use super::inquiries::inquiry_row;
use super::submission::count_manifest;
use super::{gathered, lineages};
use crate::error::Result;
use crate::state::keys::{inquiry_prefix, numbered_key};
use crate::state::record::{InquiryStage, Removed};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;

pub(super) fn remove(rows: &mut RowWriter, inquiry: &InquiryId, rule: &str, at: Timestamp) -> Result<Effect> {
    let Some(row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    if row.stage == InquiryStage::Running {
        return refused(Refusal::NotEnded { inquiry: inquiry.to_owned() });
    }
    let id = inquiry.as_bytes();
    rows.delete_starting_with(Table::Steps, &inquiry_prefix(inquiry))?;
    remove_records(rows, inquiry)?;
    lineages::remove(rows, inquiry)?;
    for table in [Table::Inquiries, Table::Plans, Table::Ends] {
        rows.delete(table, id)?;
    }
    for table in [Table::RemovedReadings, Table::Subscriptions] {
        if rows.has(table, id)? {
            rows.delete(table, id)?;
        }
    }
    rows.delete(Table::Order, &row.sequence.to_be_bytes())?;
    rows.delete(Table::TenantOrder, &numbered_key(&[&row.tenant], row.sequence))?;
    count_manifest(rows, &row.manifest, |count| count.saturating_sub(1))?;
    // The removed inquiry's idempotency key may be used again.
    if let Some(key) = rows.get(Table::Idempotency, id)? {
        rows.delete(Table::Idempotency, &key)?;
        rows.delete(Table::Idempotency, id)?;
    }
    let removed = Removed { tenant: row.tenant, rule: rule.to_owned(), at };
    rows.put_row(Table::RemovedInquiries, id, &removed)?;
    done()
}

/// Removes the records of an ended inquiry's steps: readings, logs and transcripts.
pub(super) fn remove_readings(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    rule: &str,
    at: Timestamp,
) -> Result<Effect> {
    let Some(row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    if row.stage == InquiryStage::Running {
        return refused(Refusal::NotEnded { inquiry: inquiry.to_owned() });
    }
    if rows.has(Table::RemovedReadings, inquiry.as_bytes())? {
        return already_done();
    }
    remove_records(rows, inquiry)?;
    lineages::remove_readings(rows, inquiry)?;
    let removed = Removed { tenant: row.tenant, rule: rule.to_owned(), at };
    rows.put_row(Table::RemovedReadings, inquiry.as_bytes(), &removed)?;
    done()
}

fn remove_records(rows: &mut RowWriter, inquiry: &InquiryId) -> Result<()> {
    for table in
        [Table::Records, Table::KeptRounds, Table::Blocks, Table::BlockUse, Table::Log, Table::LogReaders]
    {
        rows.delete_starting_with(table, &inquiry_prefix(inquiry))?;
    }
    gathered::remove(rows, inquiry)
}
