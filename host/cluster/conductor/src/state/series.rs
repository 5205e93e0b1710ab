//! Reads the chunks of a lineage, whether they belong to periods or not.

use std::collections::BTreeMap;

use inquisitor_journal::lineage::{Chunk, Chunks, SeriesChunk, StoredReadings};
use inquisitor_journal::log::Reader;
use inquisitor_values::{InquiryId, TenantName, Timestamp};

use crate::error::Result;
use crate::state::keys::{prefix_end, text_key};
use crate::state::lineages::{all, link, link_and_lineage};
use crate::state::list::decode_id;
use crate::state::log;
use crate::state::rows::{ReadRows as _, View};
use crate::state::table::Table;
use crate::storage::encoding::decode;

pub(crate) fn chunks(view: &View, inquiry: &InquiryId, wanted: &Chunks) -> Result<StoredReadings> {
    let (own, lineage) = link_and_lineage(view, inquiry)?;
    let mut chunks = Vec::new();
    let mut links = BTreeMap::new();
    let mut blocks = BTreeMap::new();
    let mut next = Some(inquiry.to_owned());
    while let Some(id) = next {
        let link = link(view, &id)?;
        next = link.takeover.as_ref().map(|takeover| takeover.predecessor.clone());
        let backlog = log::backlog(view, &id, Reader::Archiver)?;
        if backlog.checkpoint.is_some() {
            let mut own = Vec::from_iter(backlog.blocks.into_iter().map(|(_, block)| block));
            if let Chunks::Touching(times) = wanted {
                own.retain(|block| block.touches(times));
            }
            blocks.insert(id.clone(), own);
        }
        links.insert(id, link);
    }
    let Chunks::Touching(times) = wanted else {
        let chunks = all(view, Table::Chunks, &own.lineage)?;
        return Ok(StoredReadings { chunks, links, lineage, blocks, imports: BTreeMap::new() });
    };
    // Scan all chunks. Late readings are stored in later chunks, so the keys do not show where a time range
    // ends.
    let mut imports: BTreeMap<String, Vec<Chunk>> = BTreeMap::new();
    for table in [Table::PeriodReadings, Table::Series, Table::Chunks] {
        for row in view.iter(table, &text_key(&[&own.lineage]))? {
            let (chunk, imported_for): (Chunk, _) = match table {
                Table::Series => {
                    decode("a chunk", &row?.1).map(|row: SeriesChunk| (row.chunk, row.imported_for))?
                }
                _ => (decode("a chunk", &row?.1)?, None),
            };
            if chunk.touches(times) {
                match imported_for {
                    Some(instrument) => imports.entry(instrument).or_default().push(chunk),
                    None => chunks.push(chunk),
                }
            }
        }
    }
    Ok(StoredReadings { lineage, links, chunks, blocks, imports })
}

pub(crate) fn unsealed(view: &View, inquiry: &InquiryId) -> Result<Vec<SeriesChunk>> {
    let first = text_key(&[&link(view, inquiry)?.lineage]);
    let mut end = prefix_end(&first);
    let mut found = Vec::new();
    while let Some((key, row)) = view.range(Table::Series, &first, &end, 1, true)?.pop() {
        let row: SeriesChunk = decode("a chunk", &row)?;
        if !row.is_sealed {
            found.push(row);
        } else if row.imported_for.is_none() {
            break;
        }
        end = key;
    }
    found.reverse();
    Ok(found)
}

/// Returns each lineage that has chunks which belong to no period. Each item holds the lineage's id, its
/// tenant, and the time at which its oldest such chunk was archived.
pub(crate) fn oldest(view: &View) -> Result<Vec<(InquiryId, TenantName, Timestamp)>> {
    let mut from = Vec::new();
    let mut found = Vec::new();
    while let Some((key, row)) = view.range(Table::Series, &from, &prefix_end(&[]), 1, false)?.pop() {
        let id = decode_id(key.into_iter().take_while(|byte| *byte != 0).collect())?;
        let row = decode::<SeriesChunk>("a chunk", &row)?;
        from = prefix_end(&text_key(&[&id]));
        found.push((id, row.tenant, row.archived));
    }
    Ok(found)
}
