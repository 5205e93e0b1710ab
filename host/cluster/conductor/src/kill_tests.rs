//! Tests that kill a process at each sync call of a compaction and of a restore. `strace` sends the signal.

use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::{Command, Stdio};

use inquisitor_testing::{Need, needs};
use inquisitor_values::Timestamp;

use crate::state::rows::{ReadRows as _, View};
use crate::state::store::StateStore;
use crate::state::table::Table;
use crate::storage::database::LARGE;
use crate::{Conductor, ConductorConfig, restore};

/// The environment variable that names the folder in which the killed process works. Only these tests set it.
const FOLDER: &str = "INQUISITOR_TEST_FOLDER";

/// The body of the child process that the other tests kill. Does nothing when run as an ordinary test.
#[test]
#[ignore = "child process: other tests start it"]
fn worker_process() {
    let Some(folder) = std::env::var_os(FOLDER) else { return };
    let folder = Path::new(&folder);
    match std::fs::File::open(folder.join("backup.tar")) {
        Ok(backup) => drop(restore(backup, &folder.join("restored"), None).unwrap()),
        Err(_) => StateStore::open(&folder.join("state.redb")).unwrap().compact_if_wasteful().unwrap(),
    }
}

/// Runs [`worker_process`], and kills it when it makes the system call `call` for the `nth` time. Returns whether the
/// worker was killed.
fn is_killed(folder: &Path, call: &str, nth: u32) -> bool {
    let status = Command::new(Need::Strace.program())
        .args(["-f", "-qq", "-o", "/dev/null", "-e", &format!("inject={call}:signal=KILL:when={nth}")])
        .arg(std::env::current_exe().unwrap())
        .args(["kill_tests::worker_process", "--ignored", "--exact"])
        .env(FOLDER, folder)
        .stdout(Stdio::null())
        .status()
        .unwrap();
    assert!(status.success() || status.signal() == Some(9), "{status}");
    !status.success()
}

#[test]
fn a_compaction_that_is_killed_at_any_sync_loses_no_row() {
    needs(&[Need::Strace]);
    let folder = tempfile::tempdir().unwrap();
    let wasteful = folder.path().join("wasteful.redb");
    let state = folder.path().join("state.redb");
    let store = StateStore::open(&wasteful).unwrap();
    store
        .write(|rows| (0..36).try_for_each(|key| rows.put_quietly(Table::Pushed, &[key], &[key; 1 << 20])))
        .unwrap();
    store.flush().unwrap();
    store.write(|rows| (1..35).try_for_each(|key| rows.delete(Table::Pushed, &[key]))).unwrap();
    store.close().unwrap();
    for nth in 1.. {
        crate::storage::database::Store::remove(&state).unwrap();
        assert!(std::fs::copy(&wasteful, &state).unwrap() >= LARGE);
        let is_killed = is_killed(folder.path(), "fdatasync", nth);
        let store = StateStore::open(&state).unwrap();
        let rows = View::new(&store).unwrap().starting_with(Table::Pushed, &[], 10).unwrap();
        assert!(rows == [0, 35].map(|key| (vec![key], vec![key; 1 << 20])), "sync {nth}");
        if !is_killed {
            assert!(nth > 3 && store.file().size().unwrap() < LARGE / 4, "{nth}");
            break;
        }
    }
}

#[tokio::test]
async fn a_restore_that_is_killed_at_any_sync_is_whole_or_refused() {
    needs(&[Need::Strace]);
    let folder = tempfile::tempdir().unwrap();
    let conductor = Conductor::open(ConductorConfig::new(folder.path().join("data"), "a")).await.unwrap();
    let mut backup = conductor.backup(Timestamp::from_nanos(1)).await.unwrap();
    let mut bytes = Vec::new();
    while let Some(piece) = backup.next().await.unwrap() {
        bytes.extend(piece);
    }
    std::fs::write(folder.path().join("backup.tar"), bytes).unwrap();
    let restored = folder.path().join("restored");
    for call in ["fdatasync", "fsync"] {
        // Skip the `fsync` calls in the middle, which sync the 256 blob folders.
        for nth in (1..).filter(|nth| call != "fsync" || !(4..258).contains(nth)) {
            let is_killed = is_killed(folder.path(), call, nth);
            if restored.join("inquisitor-data").exists() {
                let head = crate::state::read::head(&StateStore::open(&restored.join("state.redb")).unwrap());
                assert_eq!(head.unwrap().state_hash, backup.manifest().state_hash, "{call} {nth}");
                Conductor::open(ConductorConfig::new(&restored, "a")).await.unwrap().shutdown().await;
            } else {
                let refused = Conductor::open(ConductorConfig::new(&restored, "a")).await.is_err();
                assert!(is_killed && refused, "{call} {nth}");
            }
            std::fs::remove_dir_all(&restored).unwrap();
            if !is_killed {
                assert!(nth > 3, "{call} {nth}");
                break;
            }
        }
    }
}
