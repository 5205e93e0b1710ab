//! Reading the applied state: an inquiry, and the ledger.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::ops::RangeInclusive;

use bytes::Bytes;
use inquisitor_journal::{
    Attempted, BASIS, InlineReports, Inquiry, Interim, Outline, RoundCounts, Status, StepRecord, StepState,
    Token,
};
use inquisitor_ledger::{
    Checkpoint, Hash, LedgerError, NodeReader, consistency_proof, export_checkpoint_line, inclusion_proof,
    leaf_hash, node_hash, root_at,
};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::Finding;
use inquisitor_values::{Digest, InquiryId, Timestamp};

use crate::error::{ConductorError, Result};
use crate::state::blocks::{self, RecordReader};
use crate::state::cursors::{Cursor, Cursors, inboxes};
use crate::state::head::Head;
use crate::state::keys::{
    FOR_ALARM, LOWEST_STORED_LEVEL, inquiry_prefix, kept_rounds_prefix, node_key, number_at, number_of,
    numbered_key, prefix_end, record_key, round_key, step_key,
};
use crate::state::plans::Planned;
use crate::state::pushes;
use crate::state::record::{
    BlockPlace, EndRow, InquiryRow, InquiryStage, KeptAttempt, MadeRow, PlanRow, RecordContent, RecordRow,
    Removed, StepRow,
};
use crate::state::rows::{ReadRows, View};
use crate::state::store::StateStore;
use crate::state::table::Table;
use crate::storage::encoding::{decode, decode_json};

/// The maximum number of inquiries or ledger entries that one call returns. To get more, call again from the
/// position where the last call ended.
pub const MAX_PAGE: usize = 1000;

/// An inquiry with more steps than this is read on a blocking thread. Reading a smaller one takes well below
/// a millisecond.
const SMALL_STEPS: u32 = 8;
/// An inquiry whose finding has more bytes than this is read on a blocking thread. A finding can be large,
/// because it lists up to 100,000 moments.
const SMALL_END: usize = 64 << 10;
/// An inquiry whose plan needs more bytes of memory than this is read on a blocking thread.
const SMALL_PLAN: usize = 256 << 10;

/// An entry's index and canonical bytes.
type Entry = (u64, Vec<u8>);

pub(crate) fn inquiry(store: &StateStore, id: &InquiryId) -> Result<Option<Inquiry>> {
    let view = View::new(store)?;
    match view.row::<InquiryRow>(Table::Inquiries, id.as_bytes())? {
        Some(row) => whole(&view, id, row).map(Some),
        None => Ok(None),
    }
}

/// Returns the [`Outline`] of an inquiry. Reads only one row.
pub(crate) fn outline(store: &StateStore, id: &InquiryId) -> Result<Option<Outline>> {
    let view = View::new(store)?;
    let Some(row) = view.row::<InquiryRow>(Table::Inquiries, id.as_bytes())? else { return Ok(None) };
    Ok(Some(Outline {
        continuous: row.rounds.is_some(),
        running: row.stage == InquiryStage::Running,
        cancel_requested: row.cancel_requested.is_some(),
        plan_memory: row.plan_memory.unwrap_or(0),
        tenant: row.tenant,
    }))
}

/// The result of trying to read an inquiry without a blocking thread.
pub(crate) enum Small {
    /// The inquiry; `None` if it does not exist.
    Read(Option<Box<Inquiry>>),
    /// The inquiry is too large, and was not read.
    Large,
}

/// Reads an inquiry, unless it has more than [`SMALL_STEPS`] steps, is continuous, or has a large plan or finding.
pub(crate) fn small_inquiry(store: &StateStore, id: &InquiryId) -> Result<Small> {
    let view = View::new(store)?;
    let Some(row) = view.row::<InquiryRow>(Table::Inquiries, id.as_bytes())? else {
        return Ok(Small::Read(None));
    };
    let end = view.get(Table::Ends, id.as_bytes())?.map_or(0, |end| end.len());
    if row.steps > SMALL_STEPS
        || row.rounds.is_some()
        || end > SMALL_END
        || row.plan_memory > Some(SMALL_PLAN)
    {
        return Ok(Small::Large);
    }
    Ok(Small::Read(Some(Box::new(whole(&view, id, row)?))))
}

/// The inquiry without its steps and its finding.
pub(crate) fn definition(store: &StateStore, id: &InquiryId) -> Result<Option<Inquiry>> {
    let view = View::new(store)?;
    let Some(row) = view.row::<InquiryRow>(Table::Inquiries, id.as_bytes())? else { return Ok(None) };
    let status = match row.stage {
        InquiryStage::Running => Status::Running,
        InquiryStage::Concluded { at, .. } => Status::Ended { at },
        InquiryStage::Aborted { .. } => standing(&view, id, &row.stage)?.1,
    };
    defined(&view, id, row, status).map(Some)
}

fn whole(view: &View, id: &InquiryId, row: InquiryRow) -> Result<Inquiry> {
    let (interim, status) = standing(view, id, &row.stage)?;
    Ok(Inquiry { interim, steps: steps(view, id)?, ..defined(view, id, row, status)? })
}

fn defined(view: &View, id: &InquiryId, row: InquiryRow, status: Status) -> Result<Inquiry> {
    let Planned { plan, base_dir, bounds } = planned(view, id)?;
    let mut subscriptions = BTreeMap::new();
    if row.rounds.is_some() {
        subscriptions = view.row(Table::Subscriptions, id.as_bytes())?.unwrap_or_default();
    }
    Ok(Inquiry {
        id: id.to_owned(),
        plan,
        manifest: row.manifest,
        base_dir,
        bounds: super::saved::with_secrets(view, bounds)?,
        origin: row.origin.into(),
        submitted: row.submitted,
        cancel_requested: row.cancel_requested,
        interim: None,
        status,
        subscriptions,
        steps: BTreeMap::new(),
    })
}

fn planned(view: &View, id: &InquiryId) -> Result<Planned> {
    view.plans.get(id, || {
        let row = view.row(Table::Plans, id.as_bytes())?;
        row.ok_or_else(|| ConductorError::damaged("the state", format!("inquiry {id} has no plan")))
    })
}

pub(crate) fn plan(store: &StateStore, id: &InquiryId) -> Result<Option<Plan>> {
    let view = View::new(store)?;
    if !view.has(Table::Inquiries, id.as_bytes())? {
        return Ok(None);
    }
    Ok(Some(planned(&view, id)?.plan))
}

pub(crate) fn stored_plan(store: &StateStore, id: &InquiryId) -> Result<Option<Bytes>> {
    Ok(View::new(store)?.row::<PlanRow>(Table::Plans, id.as_bytes())?.map(|row| row.plan))
}

/// The record of an attempt, in exactly the bytes whose digest is in the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredRecord {
    /// The round, from 0.
    pub round: u32,
    /// The number of the attempt, from 1.
    pub attempt: u32,
    /// JSON of the [`StepRecord`].
    pub json: Bytes,
    /// The block of the log that has the readings, if the record names it.
    pub block: Option<Bytes>,
}

/// Returns the stored records of a step that follow the given round and attempt.
pub(crate) fn stored_records(
    store: &StateStore,
    id: &InquiryId,
    step: u32,
    (round, attempt): (u32, u32),
) -> Result<Vec<StoredRecord>> {
    let from = record_key(id, step, round, attempt.saturating_add(1));
    let to = prefix_end(&step_key(id, step));
    let round_at = inquiry_prefix(id).len() + 4;
    let view = View::new(store)?;
    let record = |(key, row): (Vec<u8>, Vec<u8>)| {
        let found = blocks::record(&view, id, decode::<RecordRow>("a record", &row)?.content)?;
        Ok(StoredRecord {
            round: number_at(&key, round_at)?,
            attempt: number_at(&key, round_at + 4)?,
            block: found.block(),
            json: found.bytes.json,
        })
    };
    view.range(Table::Records, &from, &to, MAX_PAGE, false)?.into_iter().map(record).collect()
}

/// Returns at most `limit` attempts at a step in these rounds. The oldest attempt comes first, or the newest
/// if `backwards` is set.
pub(crate) fn attempts(
    store: &StateStore,
    id: &InquiryId,
    step: u32,
    rounds: &RangeInclusive<u32>,
    limit: usize,
    backwards: bool,
) -> Result<Vec<Attempted>> {
    let from = round_key(id, step, *rounds.start());
    let to = prefix_end(&round_key(id, step, *rounds.end()));
    let view = View::new(store)?;
    let rows = view.range(Table::Records, &from, &to, limit, backwards)?;
    rows.iter().map(|(key, row)| attempted(&view, id, key, decode("a record", row)?)).collect()
}

/// Returns the attempts at a step that are kept beyond its history, oldest first.
pub(crate) fn kept_attempts(store: &StateStore, id: &InquiryId, step: u32) -> Result<Vec<Attempted>> {
    let mut all = BTreeMap::new();
    let view = View::new(store)?;
    for (_, row) in view.starting_with(Table::KeptRounds, &step_key(id, step), usize::MAX)? {
        for KeptAttempt { key, row } in decode::<Vec<KeptAttempt>>("a kept round", &row)? {
            all.insert(key, row);
        }
    }
    all.into_iter().map(|(key, row)| attempted(&view, id, &key, row)).collect()
}

/// Returns the latest round of a step that has opened an alarm.
pub(crate) fn alarm_round(store: &StateStore, id: &InquiryId, step: u32) -> Result<Option<Attempted>> {
    let view = View::new(store)?;
    let prefix = kept_rounds_prefix(id, step, FOR_ALARM);
    let Some((_, row)) = view.range(Table::KeptRounds, &prefix, &prefix_end(&prefix), 1, true)?.pop() else {
        return Ok(None);
    };
    let last = decode::<Vec<KeptAttempt>>("a kept round", &row)?.pop();
    last.map(|KeptAttempt { key, row }| attempted(&view, id, &key, row)).transpose()
}

fn attempted(view: &View, id: &InquiryId, key: &[u8], row: RecordRow) -> Result<Attempted> {
    let round_at = inquiry_prefix(id).len() + 4;
    Ok(Attempted {
        round: number_at(key, round_at)?,
        attempt: number_at(key, round_at + 4)?,
        is_final: row.is_final,
        record: blocks::record(view, id, row.content)?.decode()?,
    })
}

pub(crate) fn artifacts(store: &StateStore, id: &InquiryId) -> Result<Vec<(String, Digest)>> {
    Ok(match View::new(store)?.row(Table::Ends, id.as_bytes())? {
        Some(EndRow::Concluded { artifacts, .. }) => reports(artifacts),
        _ => Vec::new(),
    })
}

/// Filters an inquiry's artifacts down to its reports, by removing the artifact named [`BASIS`].
pub(crate) fn reports(mut artifacts: Vec<(String, Digest)>) -> Vec<(String, Digest)> {
    artifacts.retain(|(name, _)| name != BASIS);
    artifacts
}

pub(crate) fn inline_reports(store: &StateStore, id: &InquiryId) -> Result<InlineReports> {
    Ok(match View::new(store)?.row(Table::Ends, id.as_bytes())? {
        Some(EndRow::Concluded { inline, .. }) => inline,
        _ => InlineReports::new(),
    })
}

/// Returns the record of an attempt, or `None` if the record is not stored.
pub(crate) fn record(
    store: &StateStore,
    id: &InquiryId,
    (step, round, attempt): (u32, u32, u32),
) -> Result<Option<StepRecord>> {
    let key = record_key(id, step, round, attempt);
    let view = View::new(store)?;
    let row: Option<RecordRow> = view.row(Table::Records, &key)?;
    row.map(|row| blocks::record(&view, id, row.content)?.decode()).transpose()
}

/// Returns whether an inbox has rows that a step has not read.
pub(crate) fn has_unread_rows(store: &StateStore, inbox: &str, position: u32) -> Result<bool> {
    let view = View::new(store)?;
    let Some(cursors) = Cursors::read(&view, inbox)? else { return Ok(false) };
    let Cursor { from, end, .. } = cursors.get(&view, position)?;
    Ok(from < end)
}

/// Returns the rows of an inbox that a step reads next, and the number of the first push after them.
pub(crate) fn unread_rows(store: &StateStore, inbox: &str, position: u32) -> Result<(Vec<Vec<u8>>, u64)> {
    let view = View::new(store)?;
    let Some(cursors) = Cursors::read(&view, inbox)? else { return Ok((Vec::new(), 0)) };
    let cursor = cursors.get(&view, position)?;
    let end = cursors.next_end(position, cursor);
    let mut batches = Vec::new();
    for (_, stored) in view.numbered(Table::Pushed, inbox, cursor.from..end)? {
        batches.push(pushes::lines_for(position, stored)?);
    }
    Ok((batches, end))
}

/// Returns the indexes of the steps that have unread rows in an inbox.
pub(crate) fn steps_with_rows(store: &StateStore, id: &InquiryId) -> Result<BTreeSet<usize>> {
    let view = View::new(store)?;
    let mut steps = BTreeSet::new();
    for (inbox, _) in inboxes(&view, id)? {
        if let Some(cursors) = Cursors::read(&view, &inbox)? {
            steps.extend(cursors.steps_with_rows(&view)?);
        }
    }
    Ok(steps)
}

/// Returns the inquiry that was created with the idempotency key that has this hash.
pub(crate) fn made_by(store: &StateStore, key: &[u8]) -> Result<Option<MadeRow>> {
    View::new(store)?.row(Table::Idempotency, key)
}

/// Returns the indexes of the steps that failed to read the rows of an inbox and have not caught up since.
pub(crate) fn behind(store: &StateStore, id: &InquiryId) -> Result<Vec<usize>> {
    let heads = inboxes(&View::new(store)?, id)?.into_iter().map(|(_, head)| head);
    Ok(heads.flat_map(|head| head.behind.into_keys()).map(|step| step as usize).collect())
}

/// A finding as it is stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredFinding {
    /// The JSON of the finding, encoded when the finding was computed.
    pub json: Bytes,
    /// Whether this is an interim finding of an inquiry that is still running.
    pub interim: bool,
    /// When the finding was computed.
    pub at: Timestamp,
}

/// The last finding of an inquiry; `None` if there is none.
pub(crate) fn finding(store: &StateStore, id: &InquiryId) -> Result<Option<StoredFinding>> {
    let view = View::new(store)?;
    let Some(row) = view.row::<InquiryRow>(Table::Inquiries, id.as_bytes())? else { return Ok(None) };
    Ok(match (view.row(Table::Ends, id.as_bytes())?, row.stage) {
        (Some(EndRow::Interim { finding, at }), _) => {
            Some(StoredFinding { json: finding, interim: true, at })
        }
        (Some(EndRow::Concluded { finding, .. }), InquiryStage::Concluded { at, .. }) => {
            Some(StoredFinding { json: finding, interim: false, at })
        }
        _ => None,
    })
}

/// A manifest's text, if it is stored in the state.
pub(crate) fn manifest(store: &StateStore, digest: &Hash) -> Result<Option<Vec<u8>>> {
    View::new(store)?.get(Table::Manifests, &digest.0)
}

/// Returns the inquiry's removal record from [`Table::RemovedInquiries`] or [`Table::RemovedReadings`].
pub(crate) fn removed(store: &StateStore, table: Table, id: &InquiryId) -> Result<Option<Removed>> {
    View::new(store)?.row(table, id.as_bytes())
}

/// Returns whether the inquiry exists in this member's applied state.
pub(crate) fn has_inquiry(store: &StateStore, id: &InquiryId) -> Result<bool> {
    View::new(store)?.has(Table::Inquiries, id.as_bytes())
}

/// The status of an inquiry, and its interim finding if it has one.
fn standing(view: &View, id: &InquiryId, stage: &InquiryStage) -> Result<(Option<Interim>, Status)> {
    Ok(match (stage, view.row(Table::Ends, id.as_bytes())?) {
        (InquiryStage::Running, None) => (None, Status::Running),
        (InquiryStage::Running, Some(EndRow::Interim { finding, at })) => {
            (Some(Interim { finding: decode_json("a finding", &finding)?, at }), Status::Running)
        }
        (InquiryStage::Concluded { at, .. }, Some(EndRow::Concluded { finding, artifacts, .. })) => {
            let finding: Finding = decode_json("a finding", &finding)?;
            (None, Status::Concluded { finding: Box::new(finding), artifacts: reports(artifacts), at: *at })
        }
        (InquiryStage::Aborted { at, .. }, Some(EndRow::Aborted { reason })) => {
            (None, Status::Aborted { reason: decode_json("a reason", &reason)?, at: *at })
        }
        _ => {
            let problem = format!("how inquiry {id} ended is not how it stands");
            return Err(ConductorError::damaged("the state", problem));
        }
    })
}

fn steps(view: &View, id: &InquiryId) -> Result<BTreeMap<usize, StepState>> {
    let prefix = inquiry_prefix(id);
    let mut steps = BTreeMap::new();
    for (key, value) in view.starting_with(Table::Steps, &prefix, usize::MAX)? {
        let row: StepRow = decode("a step", &value)?;
        let state = StepState {
            token: Token { term: row.term, attempt: row.attempt },
            executor: row.executor,
            leased: row.leased,
            round: row.round,
            missed: row.missed,
            earlier: Vec::new(),
            record: None,
            history: Vec::new(),
            counted: RoundCounts::default(),
        };
        steps.insert(number_at(&key, prefix.len())? as usize, state);
    }
    let mut records = RecordReader::new(view, id);
    // The keys sort by step, round and attempt, so the latest record of each step comes first here.
    for (key, value) in view.starting_with(Table::Records, &prefix, usize::MAX)?.into_iter().rev() {
        let row: RecordRow = decode("a record", &value)?;
        let step = number_at(&key, prefix.len())? as usize;
        let round = number_at(&key, prefix.len() + 4)?;
        let state = steps.get_mut(&step).ok_or_else(|| {
            ConductorError::damaged("the state", format!("step {step} was recorded without a lease"))
        })?;
        match (round == state.round, row.is_final) {
            (true, true) => state.record = Some(records.take(row.content)?.decode()?),
            (true, false) => state.earlier.insert(0, records.take(row.content)?.decode()?),
            (false, true) => add_earlier_round(state, round, row.content, &mut records)?,
            (false, false) => {}
        }
    }
    Ok(steps)
}

/// Adds a round that is older than all that the step has so far. Most rounds are counted without reading their block.
fn add_earlier_round(
    state: &mut StepState,
    round: u32,
    content: RecordContent,
    records: &mut RecordReader<'_, View>,
) -> Result<()> {
    let oldest = state.history.first().map(|(_, record)| record).or(state.record.as_ref());
    let has_completed = oldest.is_some_and(|record| record.result.is_completed());
    if has_completed && let RecordContent::InBlock(BlockPlace { readings: Some(readings), .. }) = content {
        state.counted.add_completed(readings as usize);
        return Ok(());
    }
    let record = records.take(content)?.decode()?;
    if oldest.is_none() || (!has_completed && record.result.is_completed()) {
        state.history.insert(0, (round, record));
    } else {
        state.counted.add(&record);
    }
    Ok(())
}

pub(crate) fn head(store: &StateStore) -> Result<Head> {
    Head::read(&View::new(store)?)
}

pub(crate) fn checkpoint(store: &StateStore) -> Result<Checkpoint> {
    Ok(head(store)?.ledger()?.checkpoint())
}

/// Returns the index and canonical bytes of each ledger entry, starting at index `from`.
pub(crate) fn ledger_entries(store: &StateStore, from: u64, limit: usize) -> Result<Vec<Entry>> {
    let rows = View::new(store)?.range(
        Table::Ledger,
        &from.to_be_bytes(),
        &[u8::MAX; 9],
        limit.min(MAX_PAGE),
        false,
    )?;
    rows.into_iter().map(|(key, entry)| Ok((number_of(&key)?, entry))).collect()
}

/// Returns the index and canonical bytes of each ledger entry of an inquiry, starting at index `from`.
pub(crate) fn inquiry_entries(
    store: &StateStore,
    id: &InquiryId,
    from: u64,
    limit: usize,
) -> Result<Vec<Entry>> {
    let view = View::new(store)?;
    let end = prefix_end(&inquiry_prefix(id));
    let keys = view.range(Table::Entries, &numbered_key(&[id], from), &end, limit.min(MAX_PAGE), false)?;
    keys.into_iter().map(|(key, _)| entry_of(&view, &key)).collect()
}

/// Like [`inquiry_entries`], but returns the entries before index `before`, newest first.
pub(crate) fn last_entries(
    store: &StateStore,
    id: &InquiryId,
    before: u64,
    limit: usize,
) -> Result<Vec<Entry>> {
    let view = View::new(store)?;
    let from = inquiry_prefix(id);
    let to = numbered_key(&[id], before);
    let keys = view.range(Table::Entries, &from, &to, limit.min(MAX_PAGE), true)?;
    keys.into_iter().map(|(key, _)| entry_of(&view, &key)).collect()
}

/// Returns the ledger entry that a key of [`Table::Entries`] refers to.
fn entry_of(view: &View, key: &[u8]) -> Result<Entry> {
    let index = number_of(key)?;
    match view.get(Table::Ledger, &index.to_be_bytes())? {
        Some(entry) => Ok((index, entry)),
        None => Err(ConductorError::damaged("the ledger", format!("entry {index} is missing"))),
    }
}

/// Returns the canonical bytes of `count` gathered entries of an inquiry, starting at number `first`.
pub(crate) fn gathered_entries(
    store: &StateStore,
    id: &InquiryId,
    first: u64,
    count: u64,
) -> Result<Vec<Vec<u8>>> {
    let view = View::new(store)?;
    let numbers = first..first.saturating_add(count);
    let mut entries = BTreeMap::from_iter(blocks::entries(&view, id, numbers.clone())?);
    entries.extend(view.numbered(Table::Gathered, id, numbers)?);
    Ok(entries.into_values().collect())
}

impl NodeReader for View {
    type Error = ConductorError;

    fn node(&self, level: u8, index: u64) -> Result<Option<Hash>> {
        if level == 0 {
            return Ok(self.get(Table::Ledger, &index.to_be_bytes())?.map(|entry| leaf_hash(&entry)));
        }
        if level < LOWEST_STORED_LEVEL {
            let halves = self.node(level - 1, 2 * index)?.zip(self.node(level - 1, 2 * index + 1)?);
            return Ok(halves.map(|(left, right)| node_hash(&left, &right)));
        }
        let Some(bytes) = self.get(Table::Nodes, &node_key(level, index))? else { return Ok(None) };
        let hash = <[u8; 32]>::try_from(bytes).map_err(|_| {
            ConductorError::damaged("the ledger", format!("hash {index} at level {level} is cut"))
        })?;
        Ok(Some(Hash(hash)))
    }
}

/// Returns a view of the state, or an error if the ledger has fewer than `size` entries.
fn view_with(store: &StateStore, size: u64) -> Result<View> {
    let view = View::new(store)?;
    let now = Head::read(&view)?.ledger()?.size();
    if size > now {
        return Err(LedgerError::OutOfRange { position: size, size: now }.into());
    }
    Ok(view)
}

pub(crate) fn checkpoint_at(store: &StateStore, size: u64) -> Result<Checkpoint> {
    Ok(Checkpoint { size, root: root_at(&view_with(store, size)?, size)? })
}

pub(crate) fn inclusion(store: &StateStore, index: u64, size: u64) -> Result<Vec<Hash>> {
    Ok(inclusion_proof(&view_with(store, size)?, index, size)?)
}

pub(crate) fn consistency(store: &StateStore, from: u64, to: u64) -> Result<Vec<Hash>> {
    Ok(consistency_proof(&view_with(store, to)?, from, to)?)
}

/// Writes the current ledger as JSON lines, with the checkpoint last. The ledger is read in batches. This is
/// safe because the ledger is append-only, so existing entries do not change between batches.
pub(crate) fn export(store: &StateStore, out: &mut dyn Write) -> Result<Checkpoint> {
    let failed = || ConductorError::io("write", std::path::Path::new("the export"));
    let checkpoint = checkpoint(store)?;
    let mut next = 0;
    while next < checkpoint.size {
        let wanted = usize::try_from(checkpoint.size - next).unwrap_or(MAX_PAGE).min(MAX_PAGE);
        let entries = ledger_entries(store, next, wanted)?;
        if entries.is_empty() {
            return Err(ConductorError::damaged("the ledger", format!("entry {next} is missing")));
        }
        next += entries.len() as u64;
        for (_, entry) in entries {
            out.write_all(&entry).map_err(failed())?;
            out.write_all(b"\n").map_err(failed())?;
        }
    }
    out.write_all(&export_checkpoint_line(&checkpoint)?).map_err(failed())?;
    out.write_all(b"\n").map_err(failed())?;
    out.flush().map_err(failed())?;
    Ok(checkpoint)
}
