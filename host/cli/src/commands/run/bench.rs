//! The files through which the commands of one user share devices: a lock for each device, and a note for each
//! cleanup that is still due.
//!
//! The operating system releases a lock when its process dies. So a note that nobody has locked belongs to a run
//! that crashed, or whose cleanup failed.

use std::collections::BTreeMap;
use std::fs::{File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use inquisitor_executor::{Device, Devices};
use inquisitor_manifest::plan::Plan;
use inquisitor_net::serial::Ports;
use inquisitor_os::file::{self, Lock};
use inquisitor_os::private;
use inquisitor_report::printable;
use inquisitor_values::Digest;
use serde::{Deserialize, Serialize};

use super::job::Job;
use crate::print;

/// How often a command tries a lock that another command has.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const NOTE_EXTENSION: &str = "json";

/// How a command uses a device. A later variant excludes more other users.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Use {
    /// Any other command may use the device at the same time.
    Free,
    /// The device is exclusive, so the command waits while a procedure holds it.
    Shared,
    /// The command holds the device until it ends.
    Held,
}

/// The devices that a command uses, by their address or their path.
#[derive(Debug, Clone, Default)]
pub(super) struct UsedDevices(BTreeMap<String, Use>);

impl UsedDevices {
    /// Adds the devices of a plan.
    pub(super) fn add(&mut self, plan: &Plan, ports: &Ports) {
        for (device, is_exclusive) in Devices::of_plan(plan).iter() {
            // Each command chooses its own names for serial ports, so only the path identifies one.
            let name = match device {
                Device::Tcp(address) => address.clone(),
                Device::Serial(name) => ports.device_of(name).unwrap_or(name).to_owned(),
            };
            let usage = match (plan.holds_devices(), is_exclusive) {
                (true, _) => Use::Held,
                (false, true) => Use::Shared,
                (false, false) => Use::Free,
            };
            let known = self.0.entry(name).or_insert(usage);
            *known = usage.max(*known);
        }
    }

    fn holds_any(&self, devices: &[String]) -> bool {
        devices.iter().any(|device| self.0.get(device) == Some(&Use::Held))
    }

    fn uses_any(&self, devices: &[String]) -> bool {
        devices.iter().any(|device| self.0.contains_key(device))
    }
}

/// The content of a note.
#[derive(Serialize, Deserialize)]
struct Note {
    devices: Vec<String>,
    job: Job,
}

/// A cleanup that is due. This process has locked its note.
pub(super) struct DueCleanup {
    pub(super) job: Job,
    pub(super) path: PathBuf,
    devices: Vec<String>,
    _locked: File,
}

impl DueCleanup {
    /// Returns whether all devices of this cleanup's run are among `devices`.
    pub(super) fn is_within(&self, devices: &UsedDevices) -> bool {
        self.devices.iter().all(|device| devices.0.contains_key(device))
    }

    /// Removes the note, because the cleanup has succeeded.
    pub(super) fn done(self) {
        if let Err(error) = std::fs::remove_file(&self.path) {
            print::note(&format!("warning: cannot remove {}: {error}", self.path.display()));
        }
    }
}

/// The folder with the locks and the notes, and the locks that this process has.
pub(super) struct Bench {
    folder: PathBuf,
    locks: Vec<File>,
}

impl Bench {
    pub(super) fn new(folder: PathBuf) -> Self {
        Self { folder, locks: Vec::new() }
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    /// Waits for the devices and locks them. All commands lock in the same order, so they cannot deadlock.
    ///
    /// # Errors
    /// If the folder cannot be written.
    pub(super) async fn lock(&mut self, devices: &UsedDevices, job: &Job) -> io::Result<()> {
        for (device, usage) in devices.0.iter().filter(|(_, usage)| **usage != Use::Free) {
            private::create_folder(&self.folder)?;
            let path = self.folder.join(format!("{}.lock", Digest::of(device)));
            let mut file = File::options().read(true).write(true).create(true).truncate(false).open(&path)?;
            if !try_lock(&file, *usage)? {
                let holder = std::fs::read_to_string(&path).unwrap_or_default();
                print::note(&printable(&format!("waiting for the device {device}, which {holder} is using")));
                wait_for_lock(&file, *usage).await?;
            }
            file.set_len(0)?;
            file.write_all(
                format!("the run of {} in process {}", job.title(), std::process::id()).as_bytes(),
            )?;
            self.locks.push(file);
        }
        Ok(())
    }

    /// Returns the cleanups that earlier runs have left undone on any of the devices, oldest first.
    ///
    /// # Errors
    /// If a note cannot be read.
    pub(super) async fn due_cleanups(&self, devices: &UsedDevices) -> io::Result<Vec<DueCleanup>> {
        if devices.0.is_empty() || !self.folder.is_dir() {
            return Ok(Vec::new());
        }
        let mut paths = Vec::new();
        for entry in std::fs::read_dir(&self.folder)? {
            paths.push(entry?.path());
        }
        paths.retain(|path| path.extension().is_some_and(|extension| extension == NOTE_EXTENSION));
        paths.sort();
        let mut due = Vec::new();
        for path in paths {
            let file = match File::open(&path) {
                // Its run has ended in the meantime.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                opened => opened?,
            };
            let note: Note = serde_json::from_reader(io::BufReader::new(&file))
                .map_err(|error| io::Error::other(format!("{}: {error}", path.display())))?;
            if !devices.uses_any(&note.devices) {
                continue;
            }
            if !try_lock(&file, Use::Held)? {
                // Another command will send this cleanup. A procedure must not begin before that has happened.
                if !devices.holds_any(&note.devices) {
                    continue;
                }
                print::note(&printable(&format!("waiting for the cleanup of {}", note.job.title())));
                wait_for_lock(&file, Use::Held).await?;
            }
            if path.exists() {
                due.push(DueCleanup { job: note.job, devices: note.devices, path, _locked: file });
            }
        }
        Ok(due)
    }

    /// Notes that a job's cleanup is due from now on. The note is on the disk when this returns.
    ///
    /// # Errors
    /// If the folder cannot be written.
    pub(super) fn note_cleanup(&self, job: &Job, devices: &UsedDevices) -> io::Result<DueCleanup> {
        private::create_folder(&self.folder)?;
        let note = Note { devices: devices.0.keys().cloned().collect(), job: job.clone() };
        // Lock and fill the file before it gets its name, so that no other command mistakes it for a crash.
        let mut file = tempfile::NamedTempFile::new_in(&self.folder)?;
        file::try_lock(file.as_file(), Lock::Exclusive)?;
        file.write_all(&serde_json::to_vec(&note)?)?;
        file.as_file().sync_all()?;
        let name =
            format!("{}-{}.{NOTE_EXTENSION}", jiff::Timestamp::now().as_millisecond(), std::process::id());
        let path = self.folder.join(name);
        let file = file.persist(&path)?;
        file::sync_dir(&self.folder)?;
        Ok(DueCleanup { job: note.job, devices: note.devices, path, _locked: file })
    }
}

/// Returns whether the lock was free.
fn try_lock(file: &File, usage: Use) -> io::Result<bool> {
    match file::try_lock(file, if usage == Use::Held { Lock::Exclusive } else { Lock::Shared }) {
        Ok(()) => Ok(true),
        Err(TryLockError::WouldBlock) => Ok(false),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

async fn wait_for_lock(file: &File, usage: Use) -> io::Result<()> {
    while !try_lock(file, usage)? {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
