//! Opens the stores in a data directory.

use std::path::Path;
use std::sync::Arc;

use inquisitor_os::file::sync_dir;

use crate::cluster::identity::{Identity, Layout};
use crate::cluster::rejoin;
use crate::error::{ConductorError, Remedy, Result, chain};
use crate::log::RaftLog;
use crate::state::head::has_applied;
use crate::state::machine::StateMachine;
use crate::state::snapshot;
use crate::state::store::StateStore;
use crate::storage::blobs::Blobs;
use crate::storage::format::{marked, repair_marker};
use crate::storage::vault::{Vault, read_key_file};

/// The stores that were opened in the data directory.
pub(super) struct Opened {
    pub(super) log_store: RaftLog,
    pub(super) state: Arc<StateStore>,
    pub(super) machine: StateMachine,
    pub(super) identity: Identity,
    pub(super) blobs: Blobs,
    pub(super) files: Layout,
    /// How often the stores were replaced because of damage.
    pub(super) repairs: u64,
}

/// Fails if the directory on which the host has just run is gone. Blocking.
pub(super) fn check_present(data_dir: &Path) -> Result<()> {
    repair_marker(data_dir)?;
    if marked(data_dir)?.is_none() {
        let problem = "it was moved or deleted while the host ran; put it back, or restore a backup there";
        return Err(ConductorError::NotOurs { dir: data_dir.to_owned(), problem: problem.to_owned() });
    }
    Ok(())
}

/// Opens the stores. If they are damaged beyond repair, a member that has peers begins with new ones. Blocking.
pub(super) fn open(data_dir: &Path, node_name: &str, vault: Arc<Vault>, has_peers: bool) -> Result<Opened> {
    let layout = Layout::prepare(data_dir)?;
    rejoin::clear_if_marked(&layout)?;
    if !has_peers && layout.damaged.exists() {
        let problem = "its files were moved to the folder `damaged`, and no other member is listed";
        return Err(ConductorError::damaged(data_dir.display().to_string(), problem));
    }
    let has_blobs = layout.blobs.read_dir().is_ok_and(|mut folders| folders.next().is_some());
    if !has_peers && has_blobs && layout.state.metadata().map_or(true, |about| about.len() == 0) {
        let problem = "it is missing or empty, and the folder `blobs` is not";
        return Err(ConductorError::damaged(layout.state.display().to_string(), problem));
    }
    match open_stores(&layout, node_name, vault.clone()) {
        Err(ConductorError::Damaged { what, problem, .. }) if has_peers => {
            tracing::error!(
                what,
                problem,
                "data are damaged, so this member copies them from the others; check the disk"
            );
            rejoin::set_aside(&layout)?;
            let opened = open_stores(&layout, node_name, vault)?;
            Ok(Opened { repairs: 1, ..opened })
        }
        opened => opened,
    }
}

fn open_stores(layout: &Layout, node_name: &str, vault: Arc<Vault>) -> Result<Opened> {
    // Open the log first. While the log is open, no other host can start on the directory.
    let mut log_store = RaftLog::open(&layout.log).map_err(|error| error.with_remedy(Remedy::BackUpState))?;
    layout.upgrade(&layout.dir)?;
    let mut state = StateStore::open(&layout.state)?;
    let mut vault = Arc::unwrap_or_clone(vault);
    vault.of_file = read_key_file(&layout.dir)?;
    state.vault = Arc::new(vault);
    let state = Arc::new(state);
    // Sync the directory, because redb syncs the content of its files but not the directory entries of new
    // files.
    sync_dir(&layout.dir).map_err(ConductorError::io("sync", &layout.dir))?;
    check_together(layout, &log_store, &state)?;
    let identity = Identity::load(state.file(), node_name)?;
    snapshot::resume_install(&state, &layout.snapshots, log_store.purged())?;
    // Compact at startup, because compacting a large state takes long and blocks all reads.
    if let Err(error) = state.compact_if_wasteful() {
        tracing::warn!(error = chain(&error), "free space of the state could not be given back");
    }
    let machine = StateMachine::new(state.clone(), layout.snapshots.clone())?;
    // The marker may have come from a spare copy that is older than the last switch.
    state.mark_directory(*machine.published().format.borrow())?;
    log_store.follow_format(machine.published().format.subscribe());
    let blobs = Blobs::open(layout.blobs.clone())?;
    Ok(Opened { log_store, state, machine, identity, blobs, files: layout.clone(), repairs: 0 })
}

/// Checks that the log file and the state file belong together, and fails if only one of them was lost. With
/// a new state file, the member would get a new id that is not among the voters, and would wait for ever.
/// With a new log, it would forget its votes.
fn check_together(layout: &Layout, log: &RaftLog, state: &StateStore) -> Result<()> {
    let has_identity = Identity::read(state.file())?.is_some();
    if !log.is_new() && !has_identity {
        return Err(ConductorError::damaged(
            layout.state.display().to_string(),
            "it is missing or empty, and the log beside it is not",
        ));
    }
    if log.is_new() && has_applied(state)? {
        return Err(ConductorError::damaged(
            layout.log.display().to_string(),
            "it is missing or empty, and the state beside it is not",
        )
        .with_remedy(Remedy::BackUpState));
    }
    Ok(())
}
