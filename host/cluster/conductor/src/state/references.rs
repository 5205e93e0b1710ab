//! Finds the blobs that the rows of the state refer to.

use std::collections::HashSet;

use inquisitor_journal::lineage::{Chunk, PeriodFinding, SeriesChunk};
use inquisitor_journal::log::ReaderCheckpoint;
use inquisitor_journal::sign_off::SignOff;
use inquisitor_journal::site_log::SiteEntry;
use inquisitor_policy::PluginRecord;

use crate::command::parts::{RawDigest, digest};
use crate::error::Result;
use crate::state::record::{EndRow, InquiryRow, KeptAttempt, LogRow, PlanRow, RecordRow};
use crate::state::table::Table;
use crate::storage::encoding::decode;

/// Returns the blobs that one row refers to.
pub(crate) fn named_by(table: Table, row: &[u8]) -> Result<Vec<RawDigest>> {
    Ok(match table {
        Table::Inquiries => vec![digest(&decode::<InquiryRow>("an inquiry", row)?.manifest)?],
        Table::Plans => decode::<PlanRow>("a plan", row)?.plugins,
        Table::Ends => match decode("an inquiry's end", row)? {
            EndRow::Concluded { artifacts, inline, .. } => {
                let blobs = artifacts.iter().filter(|(_, report)| !inline.contains_key(report));
                blobs.map(|(_, report)| digest(report)).collect::<Result<_>>()?
            }
            EndRow::Aborted { .. } | EndRow::Interim { .. } => Vec::new(),
        },
        Table::Records => decode::<RecordRow>("a record", row)?.blobs,
        Table::KeptRounds => {
            let kept: Vec<KeptAttempt> = decode("a kept round", row)?;
            kept.into_iter().flat_map(|attempt| attempt.row.blobs).collect()
        }
        Table::Plugins => vec![digest(&decode::<PluginRecord>("a plugin", row)?.digest)?],
        Table::Chunks | Table::PeriodReadings => decode::<Chunk>("a chunk", row)?
            .blob()
            .into_iter()
            .map(|blob| digest(blob))
            .collect::<Result<_>>()?,
        Table::Series => Vec::from_iter(
            decode::<SeriesChunk>("a chunk", row)?.chunk.blob().map(|blob| digest(blob)).transpose()?,
        ),
        Table::PeriodFindings => {
            let finding: PeriodFinding = decode("the finding of a period", row)?;
            finding.blobs.iter().map(|blob| digest(blob)).collect::<Result<_>>()?
        }
        Table::Log => Vec::from_iter(
            decode::<LogRow>("a block", row)?.block.blob().map(|blob| digest(blob)).transpose()?,
        ),
        Table::SiteLog => Vec::from_iter(
            decode::<SiteEntry>("an entry of the site's log", row)?
                .blob()
                .map(|blob| digest(blob))
                .transpose()?,
        ),
        Table::LogReaders => {
            let checkpoint: ReaderCheckpoint = decode("a reader's checkpoint", row)?;
            checkpoint.blobs().map(|blob| digest(blob)).collect::<Result<_>>()?
        }
        Table::SignOffs => {
            let sign_off: SignOff = decode("a signature", row)?;
            Vec::from_iter(sign_off.report.blob().map(|blob| digest(blob)).transpose()?)
        }
        _ => Vec::new(),
    })
}

/// Extends the set `named` with the blobs that one row refers to. A manifest whose text is stored in the
/// state needs no blob, so a row of [`Table::Manifests`] removes its digest from the set. This works only if
/// the rows come in the order of [`Table::ALL`], in which the rows that refer to a manifest come before the
/// manifest.
pub(crate) fn mark_row(table: Table, key: &[u8], row: &[u8], named: &mut HashSet<RawDigest>) -> Result<()> {
    if table == Table::Manifests {
        named.remove(key);
    }
    named.extend(named_by(table, row)?);
    Ok(())
}
