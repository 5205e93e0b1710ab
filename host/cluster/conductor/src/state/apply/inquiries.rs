//! Reads and writes the row of an inquiry.

use inquisitor_values::InquiryId;

use crate::error::Result;
use crate::state::record::InquiryRow;
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;

pub(super) fn inquiry_row(rows: &impl ReadRows, inquiry: &InquiryId) -> Result<Option<InquiryRow>> {
    rows.row(Table::Inquiries, inquiry.as_bytes())
}

pub(super) fn put_inquiry(rows: &mut RowWriter, inquiry: &InquiryId, row: &InquiryRow) -> Result<()> {
    rows.put_row(Table::Inquiries, inquiry.as_bytes(), row)
}
