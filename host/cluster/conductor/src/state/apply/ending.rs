//! Findings, and how inquiries end.

use bytes::Bytes;
use inquisitor_journal::Refusal;
use inquisitor_values::{InquiryId, Timestamp};

use super::effect::{Effect, already_done, done, no_such_inquiry, refused};
use super::inquiries::{inquiry_row, put_inquiry};
use super::pushed;
use super::submission::release;
use crate::command::change::Change;
use crate::error::{ConductorError, Result};
use crate::state::keys::{inquiry_prefix, step_key};
use crate::state::record::{EndRow, InquiryStage, StepRow};
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::{decode, encode};

/// Replaces the finding of an inquiry that has not ended.
pub(super) fn update(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    finding: &Bytes,
    at: Timestamp,
) -> Result<Effect> {
    let Some(row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    if row.stage != InquiryStage::Running {
        return refused(Refusal::Ended);
    }
    let interim = encode(&EndRow::Interim { finding: finding.clone(), at })?;
    if rows.get(Table::Ends, inquiry.as_bytes())?.as_ref() == Some(&interim) {
        return already_done();
    }
    rows.put(Table::Ends, inquiry.as_bytes(), &interim)?;
    done()
}

/// Records a request to cancel the inquiry.
pub(super) fn cancel(rows: &mut RowWriter, inquiry: &InquiryId, at: Timestamp) -> Result<Effect> {
    let Some(mut row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    if row.stage != InquiryStage::Running {
        return refused(Refusal::Ended);
    }
    if row.cancel_requested.is_some() {
        return already_done();
    }
    row.cancel_requested = Some(at);
    put_inquiry(rows, inquiry, &row)?;
    done()
}

/// Ends an inquiry by applying a `Conclude` or `Abort` change.
pub(super) fn end(rows: &mut RowWriter, change: &Change) -> Result<Effect> {
    let (inquiry, end, stage) = match change {
        Change::Conclude { inquiry, finding, verdict, artifacts, inline, at } => (
            inquiry,
            EndRow::Concluded {
                finding: finding.clone(),
                artifacts: artifacts.clone(),
                inline: inline.clone(),
            },
            InquiryStage::Concluded { verdict: verdict.clone(), at: *at },
        ),
        Change::Abort { inquiry, reason, name, at } => (
            inquiry,
            EndRow::Aborted { reason: reason.clone() },
            InquiryStage::Aborted { reason: name.clone(), at: *at },
        ),
        _ => return Err(ConductorError::damaged("a command in the log", "it ends nothing")),
    };
    let Some(mut row) = inquiry_row(rows, inquiry)? else { return no_such_inquiry(inquiry) };
    let end = encode(&end)?;
    if row.stage != InquiryStage::Running {
        let same = rows.get(Table::Ends, inquiry.as_bytes())?.as_ref() == Some(&end);
        return if same { already_done() } else { refused(Refusal::Ended) };
    }
    if matches!(stage, InquiryStage::Concluded { .. }) && row.recorded < row.steps {
        let step = first_missing(rows, inquiry)?;
        return refused(Refusal::StepsMissing { step: step as usize });
    }
    row.stage = stage;
    put_inquiry(rows, inquiry, &row)?;
    rows.put(Table::Ends, inquiry.as_bytes(), &end)?;
    release(rows, &row)?;
    pushed::forget(rows, inquiry)?;
    done()
}

/// Returns the position of the first step without a final record. The caller must know that such a step
/// exists.
fn first_missing(rows: &impl ReadRows, inquiry: &InquiryId) -> Result<u32> {
    let mut expected = 0;
    for (key, value) in rows.starting_with(Table::Steps, &inquiry_prefix(inquiry), usize::MAX)? {
        let there: StepRow = decode("a step", &value)?;
        // A step that is in a later round already has the record of its first round.
        let is_recorded = there.round > 0 || there.final_attempt.is_some();
        if key != step_key(inquiry, expected) || !is_recorded {
            break;
        }
        expected += 1;
    }
    Ok(expected)
}
