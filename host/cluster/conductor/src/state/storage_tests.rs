//! Runs openraft's conformance suite against both stores, and tests the cases that the suite does not cover.

use std::sync::Arc;

use bytes::Bytes;
use inquisitor_journal::{Applied, Refusal};
use inquisitor_policy::{Access, DEFAULT_TENANT, Policy, Role};
use inquisitor_values::{DataFormat, Digest, Timestamp};
use openraft::storage::{RaftLogStorage, RaftLogStorageExt, RaftStateMachine};
use openraft::testing::{StoreBuilder, Suite};
use openraft::{CommittedLeaderId, EntryPayload, RaftLogReader, RaftSnapshotBuilder, StorageHelper};
use tempfile::TempDir;

use crate::cluster::identity::Layout;
use crate::command::change::{Change, Proposal};
use crate::command::facts::{PlanFacts, TenantFacts};
use crate::command::key::{KeyFacts, KeyLimits};
use crate::command::parts::OriginRow;
use crate::log::RaftLog;
use crate::raft::{Batch, COMMAND_FORMAT, Entry, LogId, SnapshotData, StorageError, TypeConfig, Vote};
use crate::state::list::{self, InquiryFilter, Summary};
use crate::state::machine::StateMachine;
use crate::state::rows::{ReadRows as _, View};
use crate::state::store::StateStore;
use crate::state::table::Table;
use crate::state::{read, snapshot};
use crate::storage::database::LARGE;
use crate::storage::format::LOG_ENTRY;

struct Disk;

impl StoreBuilder<TypeConfig, RaftLog, StateMachine, TempDir> for Disk {
    async fn build(&self) -> Result<(TempDir, RaftLog, StateMachine), StorageError> {
        let dir = tempfile::tempdir().unwrap();
        let (log, machine, _) = open(&dir);
        Ok((dir, log, machine))
    }
}

pub(crate) fn open(dir: &TempDir) -> (RaftLog, StateMachine, Arc<StateStore>) {
    let layout = Layout::prepare(&dir.path().join("data")).unwrap();
    let log = RaftLog::open(&layout.log).unwrap();
    let store = Arc::new(StateStore::open(&layout.state).unwrap());
    snapshot::resume_install(&store, &layout.snapshots, log.purged()).unwrap();
    let machine = StateMachine::new(store.clone(), layout.snapshots).unwrap();
    (log, machine, store)
}

fn id(term: u64, index: u64) -> LogId {
    LogId::new(CommittedLeaderId::new(term, 7), index)
}

fn submission(inquiry: &str) -> Bytes {
    let change = Change::Submit {
        inquiry: inquiry.into(),
        plan: Bytes::from_static(b"{}"),
        facts: Box::new(PlanFacts {
            manifest_id: "m".into(),
            manifest_digest: "cd".into(),
            name: "n".into(),
            tenant: DEFAULT_TENANT.into(),
            kind: None,
            tags: vec![],
            steps: 1,
            rounds: None,
            plugins: vec![[1; 32]],
            plan: [2; 32],
            content: [3; 32],
            idempotency: None,
        }),
        manifest: Digest::from_hex("ab".repeat(32)),
        base_dir: None,
        bounds: Bytes::from_static(b"{}"),
        origin: OriginRow::Local,
        at: Timestamp::from_nanos(1),
        additions: Default::default(),
    };
    Proposal::Plain(change).encode().unwrap()
}

pub(crate) fn new_tenant(name: &str) -> Bytes {
    let tenant = TenantFacts {
        name: name.into(),
        description: String::new(),
        policy: serde_json::to_vec(&Policy::default()).unwrap().into(),
        limit: None,
        created: Timestamp::from_nanos(1),
    };
    Proposal::Plain(Change::CreateTenant { tenant, at: Timestamp::from_nanos(1) }).encode().unwrap()
}

fn all(store: &StateStore) -> Vec<Summary> {
    list::list(store, &InquiryFilter::default(), None, 100).unwrap().items
}

pub(crate) fn entry(term: u64, index: u64, changes: Vec<Bytes>) -> Entry {
    Entry {
        log_id: id(term, index),
        payload: EntryPayload::Normal(Batch { format: COMMAND_FORMAT, changes }),
    }
}

fn bytes_of(snapshot: SnapshotData) -> Vec<u8> {
    let SnapshotData::Rows(write) = snapshot else { panic!("it has no rows") };
    let mut bytes = Vec::new();
    write(&mut bytes).unwrap();
    bytes
}

fn snapshot_of(bytes: Vec<u8>) -> Box<SnapshotData> {
    Box::new(SnapshotData::Rows(Box::new(move |out| {
        out.write_all(&bytes).unwrap();
        Ok(())
    })))
}

#[test]
fn the_stores_pass_openrafts_suite() {
    Suite::test_all(Disk).unwrap();
}

#[tokio::test]
async fn a_reopened_log_is_the_log_that_was_closed() {
    let dir = tempfile::tempdir().unwrap();
    let (mut log, _, _) = open(&dir);
    log.save_vote(&Vote::new_committed(3, 7)).await.unwrap();
    let entries: Vec<Entry> =
        (0..5000).map(|index| entry(3, index, vec![submission(&format!("q{index}"))])).collect();
    for part in entries.chunks(500) {
        log.blocking_append(part.to_vec()).await.unwrap();
    }
    log.save_committed(Some(id(3, 4000))).await.unwrap();
    log.truncate(id(3, 4990)).await.unwrap();
    log.purge(id(3, 99)).await.unwrap();
    log.shared().close().unwrap();
    drop(log);

    let (mut log, _, _) = open(&dir);
    let state = log.get_log_state().await.unwrap();
    assert_eq!((state.last_purged_log_id, state.last_log_id), (Some(id(3, 99)), Some(id(3, 4989))));
    assert_eq!(log.read_vote().await.unwrap(), Some(Vote::new_committed(3, 7)));
    assert_eq!(log.read_committed().await.unwrap(), Some(id(3, 4000)));
    let read = log.try_get_log_entries(0..u64::MAX).await.unwrap();
    assert_eq!(read, entries[100..4990]);
    // A read returns entries from memory and from the file as one sequence.
    log.blocking_append([entry(4, 4990, vec![])]).await.unwrap();
    let read = log.get_log_reader().await.try_get_log_entries(4988..4991).await.unwrap();
    assert_eq!(
        read.iter().map(|entry| entry.log_id).collect::<Vec<_>>(),
        [id(3, 4988), id(3, 4989), id(4, 4990)]
    );
}

#[tokio::test]
async fn truncation_below_what_is_in_memory_finds_the_last_entry_in_the_file() {
    let dir = tempfile::tempdir().unwrap();
    let (mut log, _, _) = open(&dir);
    let entries: Vec<Entry> = (0..3000).map(|index| entry(1, index, vec![])).collect();
    log.blocking_append(entries).await.unwrap();
    log.truncate(id(1, 10)).await.unwrap();
    assert_eq!(log.get_log_state().await.unwrap().last_log_id, Some(id(1, 9)));
    assert_eq!(log.try_get_log_entries(..).await.unwrap().len(), 10);
    log.blocking_append([entry(2, 10, vec![])]).await.unwrap();
    assert_eq!(log.try_get_log_entries(9..).await.unwrap().last().map(|entry| entry.log_id), Some(id(2, 10)));
}

#[tokio::test]
async fn a_read_for_replication_is_bounded_and_never_empty() {
    let dir = tempfile::tempdir().unwrap();
    let (mut log, _, _) = open(&dir);
    let large = Bytes::from(vec![0_u8; 3 << 20]);
    log.blocking_append((0..3).map(|index| entry(1, index, vec![large.clone()]))).await.unwrap();
    let read = log.get_log_reader().await.limited_get_log_entries(0, 3).await.unwrap();
    assert_eq!(read.len(), 1);
}

#[tokio::test]
async fn a_snapshot_carries_everything_and_damage_is_refused_whole() {
    let from = tempfile::tempdir().unwrap();
    let to = tempfile::tempdir().unwrap();
    let (_log, mut source, source_store) = open(&from);
    let mut changes: Vec<Bytes> = (0..50).map(|inquiry| submission(&format!("q{inquiry}"))).collect();
    changes.push(new_tenant("pharma"));
    source.apply([entry(1, 0, changes)]).await.unwrap();
    let snapshot = source.get_snapshot_builder().await.build_snapshot().await.unwrap();
    let bytes = bytes_of(*snapshot.snapshot);

    let (_log, mut target, target_store) = open(&to);
    target.apply([entry(1, 0, vec![submission("other")])]).await.unwrap();
    let before = read::head(&target_store).unwrap();
    for at in [3, 9, bytes.len() / 2, bytes.len() - 1] {
        let mut damaged = bytes.clone();
        damaged[at] ^= 1;
        assert!(target.install_snapshot(&snapshot.meta, snapshot_of(damaged)).await.is_err(), "byte {at}");
        assert_eq!(read::head(&target_store).unwrap(), before);
    }
    target.install_snapshot(&snapshot.meta, snapshot_of(bytes)).await.unwrap();

    assert_eq!(read::head(&target_store).unwrap(), read::head(&source_store).unwrap());
    let published = target.published();
    assert_eq!(*published.ledger.borrow(), 51);
    assert!(published.registry.borrow().tenant("pharma").is_some());
    assert_eq!(all(&target_store), all(&source_store));
    assert_eq!(target.get_current_snapshot().await.unwrap().unwrap().meta, snapshot.meta);
    // Both machines must stay identical after a further entry.
    for machine in [&mut source, &mut target] {
        machine.apply([entry(1, 1, vec![submission("next")])]).await.unwrap();
    }
    assert_eq!(read::head(&target_store).unwrap(), read::head(&source_store).unwrap());
    assert_eq!(read::checkpoint(&target_store).unwrap().size, 52);
}

/// The stages of installing a snapshot on a follower's disk. openraft purges the log while the state is still
/// being written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Installed {
    Nothing,
    Kept,
    LogPurged,
    StateReplaced,
    All,
}

#[tokio::test]
async fn a_member_comes_back_wherever_the_installing_of_a_snapshot_broke_off() {
    let entries: Vec<Entry> =
        (0..10).map(|index| entry(1, index, vec![submission(&format!("q{index}"))])).collect();
    let from = tempfile::tempdir().unwrap();
    let (_log, mut source, source_store) = open(&from);
    source.apply(entries.clone()).await.unwrap();
    source.get_snapshot_builder().await.build_snapshot().await.unwrap();

    use Installed::{All, Kept, LogPurged, Nothing, StateReplaced};
    for crash_after in [Nothing, Kept, LogPurged, StateReplaced, All] {
        let to = tempfile::tempdir().unwrap();
        let snapshots = Layout::prepare(&to.path().join("data")).unwrap().snapshots;
        let (mut log, mut target, store) = open(&to);
        log.blocking_append(entries[..4].to_vec()).await.unwrap();
        target.apply(entries[..4].to_vec()).await.unwrap();
        store.flush().unwrap();

        let sent = source.get_current_snapshot().await.unwrap().unwrap();
        let bytes = bytes_of(*sent.snapshot);
        if crash_after >= Kept {
            let draft = snapshot::draft(&snapshots).unwrap();
            std::fs::write(&draft, &bytes).unwrap();
            snapshot::keep_received(&snapshots, draft, &sent.meta).unwrap();
        }
        if crash_after >= LogPurged {
            log.purge(id(1, 9)).await.unwrap();
        }
        if crash_after >= StateReplaced {
            snapshot::install_received(&store, &snapshots).unwrap();
        }
        if crash_after == StateReplaced {
            std::fs::write(snapshots.join("received.snap"), &bytes).unwrap();
        }
        log.shared().close().unwrap();
        drop((log, target, store));

        let (mut log, mut target, store) = open(&to);
        let state = StorageHelper::new(&mut log, &mut target).get_initial_state().await.unwrap();
        let came_back_at = if crash_after < LogPurged { 3 } else { 9 };
        assert_eq!(state.committed, Some(id(1, came_back_at)), "{crash_after:?}");
        if crash_after >= LogPurged {
            assert_eq!(read::head(&store).unwrap(), read::head(&source_store).unwrap(), "{crash_after:?}");
            assert_eq!(target.get_current_snapshot().await.unwrap().unwrap().meta, sent.meta);
        }
        assert!(!snapshots.join("received.snap").exists(), "{crash_after:?}");
        target.apply(entries[came_back_at as usize + 1..].to_vec()).await.unwrap();
        assert_eq!(read::head(&store).unwrap(), read::head(&source_store).unwrap(), "{crash_after:?}");
    }
}

#[tokio::test]
async fn a_snapshot_holds_only_what_a_crash_would_leave() {
    let dir = tempfile::tempdir().unwrap();
    let (_log, mut machine, _) = open(&dir);
    machine.apply([entry(1, 0, vec![submission("a")])]).await.unwrap();
    assert!(machine.get_current_snapshot().await.unwrap().is_none());
    machine.get_snapshot_builder().await.build_snapshot().await.unwrap();
    machine.apply([entry(1, 1, vec![submission("b")])]).await.unwrap();
    assert_eq!(machine.get_current_snapshot().await.unwrap().unwrap().meta.last_log_id, Some(id(1, 0)));
}

#[tokio::test]
async fn a_command_of_a_newer_format_stops_the_member_and_changes_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let (_log, mut machine, store) = open(&dir);
    let newest = LOG_ENTRY.number(DataFormat::NEWEST);
    let mut newer = entry(1, 0, vec![submission("q")]);
    if let EntryPayload::Normal(batch) = &mut newer.payload {
        batch.format = newest + 1;
    }
    let error = machine.apply([newer]).await.unwrap_err().to_string();
    let told = format!("entry 0 has format {}, this program reads up to format {newest}", newest + 1);
    assert!(error.contains(&told), "{error}");
    assert_eq!(read::head(&store).unwrap().applied, None);
}

#[tokio::test]
async fn an_old_entry_that_is_applied_again_keeps_what_a_revoked_key_did() {
    let key = KeyFacts {
        id: "k".into(),
        name: "n".into(),
        secret_hash: "ab".repeat(32),
        role: Role::Admin,
        tenant: None,
        created: Timestamp::from_nanos(1),
        expires: None,
        revoked: None,
    };
    let access = Access {
        action: "inquiry.submit".into(),
        resource: "q".into(),
        tenant: None,
        key: Some("k".into()),
        role: Some(Role::Admin),
        request: "r".into(),
        allowed: true,
        reason: None,
        count: 1,
        at: Timestamp::from_nanos(3),
    };
    let Ok(Proposal::Plain(submit)) = Proposal::decode(&submission("q")) else { unreachable!() };
    let proposals = [
        Proposal::Plain(Change::CreateKey {
            key,
            at: Timestamp::from_nanos(1),
            limits: KeyLimits::default(),
        }),
        Proposal::Plain(Change::RevokeKey { id: "k".into(), at: Timestamp::from_nanos(2) }),
        Proposal::Authorized(access, submit),
    ];
    let refused = Applied::Refused(Refusal::KeyRevoked { id: "k".into() });
    for (format, expected) in [(2, Applied::Done), (COMMAND_FORMAT, refused)] {
        let dir = tempfile::tempdir().unwrap();
        let (_log, mut machine, _) = open(&dir);
        let changes = proposals.iter().map(|proposal| proposal.encode().unwrap()).collect();
        let entry = Entry { log_id: id(1, 0), payload: EntryPayload::Normal(Batch { format, changes }) };
        assert_eq!(machine.apply([entry]).await.unwrap()[0].0[2], expected, "format {format}");
    }
}

#[tokio::test]
async fn the_state_hash_tells_histories_apart_that_end_alike() {
    let dirs = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let mut hashes = Vec::new();
    for (position, dir) in dirs.iter().enumerate() {
        let (_log, mut machine, store) = open(dir);
        let order = if position == 2 { ["b", "a"] } else { ["a", "b"] };
        // The state's hash is the same, no matter how entries are grouped into transactions.
        let entries: Vec<Entry> =
            order.iter().zip(0..).map(|(name, index)| entry(1, index, vec![submission(name)])).collect();
        if position == 0 {
            machine.apply(entries).await.unwrap();
        } else {
            for entry in entries {
                machine.apply([entry]).await.unwrap();
            }
        }
        hashes.push(read::head(&store).unwrap().state_hash);
    }
    assert_eq!(hashes[0], hashes[1]);
    assert_ne!(hashes[1], hashes[2]);
}

#[tokio::test]
async fn a_purge_gives_back_what_a_large_log_no_longer_needs() {
    let dir = tempfile::tempdir().unwrap();
    let (mut log, _machine, _store) = open(&dir);
    let shared = log.shared();
    let large = Bytes::from(vec![7; 1 << 20]);
    for index in 0..80 {
        log.blocking_append([entry(1, index, vec![large.clone()])]).await.unwrap();
    }
    assert!(shared.store.size().unwrap() > LARGE);
    log.purge(id(1, 76)).await.unwrap();
    shared.store.compact_if_wasteful(3 << 20).unwrap();
    assert!(shared.store.size().unwrap() < 20 << 20);
    let left = log.get_log_reader().await.try_get_log_entries(77..80).await.unwrap();
    assert_eq!(left, [77, 78, 79].map(|index| entry(1, index, vec![large.clone()])));
    log.blocking_append([entry(2, 80, vec![large])]).await.unwrap();
}

#[test]
fn a_start_gives_back_what_a_large_state_no_longer_needs() {
    let dir = tempfile::tempdir().unwrap();
    let store = StateStore::open(&dir.path().join("state.redb")).unwrap();
    let rows = |keys: std::ops::Range<u8>, keep: bool| {
        let written = store.write(|rows| {
            for key in keys {
                match keep {
                    true => rows.put_quietly(Table::Pushed, &[key], &[key; 1 << 20])?,
                    false => rows.delete(Table::Pushed, &[key])?,
                }
            }
            Ok(())
        });
        written.and_then(|()| store.flush()).unwrap();
    };
    rows(0..80, true);
    rows(0..78, false);
    let state = store.file();
    assert!(state.size().unwrap() > LARGE);
    assert_eq!(store.row_bytes().unwrap().all, 2 * (1 + (1 << 20)));
    drop(View::new(&store));
    store.compact_if_wasteful().unwrap();
    assert!(state.size().unwrap() < 16 << 20, "{}", state.size().unwrap());
    let view = View::new(&store).unwrap();
    assert_eq!(view.count(Table::Pushed).unwrap(), 2);
    assert_eq!(view.get(Table::Pushed, &[79]).unwrap().unwrap(), [79; 1 << 20]);
}
