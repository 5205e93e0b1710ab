//! Keeps archived readings, and closes periods.

use std::collections::BTreeMap;

use inquisitor_journal::lineage::{Chunk, ClosedPeriod, Link, Period};
use inquisitor_values::{InquiryId, Timestamp};

use crate::error::Result;
use crate::state::apply::effect::{Effect, already_done, done, done_without_entry};
use crate::state::keys::{numbered_key, text_key, timed_key};
use crate::state::lineages;
use crate::state::rows::{ReadRows as _, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::decode;

pub(super) fn archive(
    rows: &mut RowWriter,
    inquiry: &InquiryId,
    link: Link,
    batch: u64,
    archived: &BTreeMap<usize, u32>,
    chunk: Option<&Chunk>,
) -> Result<Effect> {
    if link.batches != batch {
        return already_done();
    }
    if let Some(chunk) = chunk {
        let mut lineage = lineages::lineage(rows, &link.lineage)?;
        rows.put_row(Table::Chunks, &numbered_key(&[&link.lineage], lineage.next_chunk), chunk)?;
        lineage.next_chunk += 1;
        lineage.open_readings += chunk.readings;
        rows.put_row(Table::Lineages, link.lineage.as_bytes(), &lineage)?;
    }
    rows.put_row(
        Table::Links,
        inquiry.as_bytes(),
        &Link { batches: batch + 1, archived: archived.clone(), ..link },
    )?;
    done_without_entry()
}

pub(super) fn close(rows: &mut RowWriter, id: &str, closed: &ClosedPeriod) -> Result<Effect> {
    let ClosedPeriod { period, finding, readings, chunks_until, rest } = closed;
    let mut lineage = lineages::lineage(rows, id)?;
    if lineage.closed.as_ref().is_some_and(|(_, until)| *until > period.from) {
        return already_done();
    }
    let first = text_key(&[id]);
    let end = numbered_key(&[id], *chunks_until);
    for (key, chunk) in rows.range(Table::Chunks, &first, &end, usize::MAX, false)? {
        lineage.open_readings =
            lineage.open_readings.saturating_sub(decode::<Chunk>("a chunk", &chunk)?.readings);
        rows.delete(Table::Chunks, &key)?;
    }
    // `rest` is the chunk of readings that are left over after the period was closed. Store it under the
    // highest chunk number that was just freed. Its readings are older than the chunks that were added
    // meanwhile, so it must sort before those chunks.
    if let Some(number) = chunks_until.checked_sub(1) {
        rows.put_row(Table::Chunks, &numbered_key(&[id], number), rest)?;
        lineage.open_readings += rest.readings;
    }
    let key = timed_key(id, period.until);
    rows.put_row(Table::Periods, &key, period)?;
    rows.put_row(Table::PeriodFindings, &key, finding)?;
    rows.put_row(Table::PeriodReadings, &key, readings)?;
    lineage.closed = Some((period.name.clone(), period.until));
    rows.put_row(Table::Lineages, id.as_bytes(), &lineage)?;
    done()
}

pub(super) fn delivered(rows: &mut RowWriter, id: &str, until: Timestamp) -> Result<Effect> {
    let mut lineage = lineages::lineage(rows, id)?;
    lineage.delivered = lineage.delivered.max(until);
    rows.put_row(Table::Lineages, id.as_bytes(), &lineage)?;
    done_without_entry()
}

/// Removes the periods of a lineage that pass the filter `passes`. If `only_readings` is set, removes only
/// their readings. Returns the number of periods that changed.
pub(super) fn remove(
    rows: &mut RowWriter,
    lineage: &str,
    only_readings: bool,
    passes: impl Fn(&Period) -> bool,
) -> Result<usize> {
    let mut periods: Vec<Period> = lineages::all(rows, Table::Periods, lineage)?;
    periods.retain(|period| passes(period) && (!only_readings || period.readings_bytes.is_some()));
    for period in &periods {
        let key = timed_key(lineage, period.until);
        rows.delete(Table::PeriodReadings, &key)?;
        if only_readings {
            rows.put_row(Table::Periods, &key, &Period { readings_bytes: None, ..period.clone() })?;
        } else {
            rows.delete(Table::Periods, &key)?;
            rows.delete(Table::PeriodFindings, &key)?;
        }
    }
    Ok(periods.len())
}
