//! Keeps the archived readings of inquiries without periods.

use inquisitor_journal::lineage::{Chunk, SeriesChunk};
use inquisitor_values::{TenantName, Timestamp};

use crate::error::Result;
use crate::state::apply::effect::{Effect, already_done, done};
use crate::state::keys::{numbered_key, text_key};
use crate::state::lineages;
use crate::state::rows::{ReadRows as _, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::decode;

/// Adds a chunk. An imported chunk is never merged with others.
pub(super) fn append(
    rows: &mut RowWriter,
    id: &str,
    tenant: &TenantName,
    chunk: &Chunk,
    archived: Timestamp,
    imported_for: Option<&str>,
) -> Result<()> {
    let mut lineage = lineages::lineage(rows, id)?;
    let row = SeriesChunk {
        number: lineage.next_chunk,
        tenant: tenant.clone(),
        archived,
        is_sealed: imported_for.is_some(),
        chunk: chunk.clone(),
        imported_for: imported_for.map(str::to_owned),
    };
    lineage.next_chunk += 1;
    rows.put_row(Table::Series, &numbered_key(&[id], row.number), &row)?;
    rows.put_row(Table::Lineages, id.as_bytes(), &lineage)
}

/// Replaces the chunks listed in `numbers` with the merged `chunk`. The merged chunk is marked as sealed, and
/// is stored under the last of the numbers.
pub(super) fn seal(rows: &mut RowWriter, id: &str, numbers: &[u64], chunk: &Chunk) -> Result<Effect> {
    let mut last = None;
    for number in numbers {
        last = rows
            .row::<SeriesChunk>(Table::Series, &numbered_key(&[id], *number))?
            .filter(|row| !row.is_sealed);
        if last.is_none() {
            break;
        }
    }
    let Some(last) = last else { return already_done() };
    numbers.iter().try_for_each(|number| rows.delete(Table::Series, &numbered_key(&[id], *number)))?;
    rows.put_row(
        Table::Series,
        &numbered_key(&[id], last.number),
        &SeriesChunk { is_sealed: true, chunk: chunk.clone(), ..last },
    )?;
    done()
}

pub(super) fn expire(rows: &mut RowWriter, id: &str, before: Timestamp) -> Result<Effect> {
    let mut outcome = already_done();
    while let Some((key, row)) = rows.starting_with(Table::Series, &text_key(&[id]), 1)?.pop()
        && decode::<SeriesChunk>("a chunk", &row)?.archived < before
    {
        rows.delete(Table::Series, &key)?;
        outcome = done();
    }
    outcome
}
