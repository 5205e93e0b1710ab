//! The request that a source receives, and the host's resources that the source may use for it.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use inquisitor_attempts::{AttemptStore, InboxEnd, InboxRows, Inquiry};
use inquisitor_folder::confine::substrate_file;
use inquisitor_manifest::spec::{Parameters, Substrate};
use inquisitor_net::secrets::Resolver;
use inquisitor_net::{Egress, Encryption, Grants, Stream, Trust};
use inquisitor_policy::Origin;
use inquisitor_resources::memory::MemoryPool;
use inquisitor_resources::shares::{Share, Shares};
use inquisitor_resources::threads::Threads;
use inquisitor_substrate::table::{Format, unfinished};
use inquisitor_values::{Failure, TenantName};

use crate::disk_slot::DiskSlot;
use crate::failure::{ReadError, file_failure, invalid, redact_losses, unavailable};
use crate::recent::RecentMessages;

/// The timeout for connecting to a server, and for its first answer.
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The parts of the host that sources use.
pub struct Host {
    /// The store with the files that came with a submission, and with pushed rows.
    pub store: Arc<dyn AttemptStore>,
    /// Access to servers and secrets.
    pub egress: Egress,
    /// The threads for parsing, and for any work whose duration a remote server controls.
    pub threads: Threads,
    /// The memory that sources share with instruments.
    pub memory: MemoryPool,
    /// The open files and connections that sources share with instruments.
    pub descriptors: Shares,
    /// The base folder for file sources of inquiries that were submitted with a key. If `None`, the folder
    /// that was recorded with the inquiry is used.
    pub substrate_root: Option<PathBuf>,
}

/// A request for the data that one attempt of a step needs.
#[derive(Clone, Copy)]
pub struct Request<'a> {
    /// The inquiry.
    pub inquiry: &'a Inquiry,
    /// The source as the manifest declares it, with references to secrets.
    pub source: &'a Substrate,
    /// The name of the step.
    pub step: &'a str,
    /// Whether the attempt needs the rows, or only a check that the source can be read.
    pub wanted: Wanted,
    /// The time limit for a server to deliver all rows.
    pub timeout: Duration,
    /// The limit on processor time for converting a table that is not text.
    pub convert_timeout: Duration,
    /// A source that takes rows from an inbox notes here how far it has read, even if it fails on them.
    pub inbox_end: &'a OnceLock<InboxEnd>,
}

impl Request<'_> {
    /// Returns whether the data come from a server. Such data are fetched within `timeout`, before the
    /// attempt takes a slot for calling its instrument.
    pub fn is_remote(&self) -> bool {
        self.source.url().is_some()
    }

    /// Notes that the request has taken these rows, and returns their batches.
    pub(crate) fn take(&self, rows: InboxRows) -> Vec<Vec<u8>> {
        if let Some(end) = rows.end {
            self.inbox_end.get_or_init(|| end);
        }
        rows.batches
    }
}

/// Whether an attempt needs rows from a source, or only an access check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Wanted {
    /// The rows for this round.
    Rows(u32),
    /// Only a check that the source can be read. This does not wait for a broker's messages.
    Access,
}

/// Why a host stops reading the sources of an inquiry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Leaving {
    /// The inquiry will continue, either on this host after a restart or on another member.
    ToNextDriver,
    /// An edit has replaced the inquiry. Its subscriptions stay open for the successor.
    ToSuccessor,
    /// The inquiry ends.
    ForGood,
}

/// The resources that all sources share.
pub(crate) struct Pools {
    /// Slots for writing rows to the disk.
    pub(crate) disk: Shares,
    /// The memory in which connections to brokers read their messages, counted in KiB.
    pub(crate) connections: Shares,
    /// The memory for the messages of brokers that are not committed yet, counted in KiB.
    pub(crate) messages: Shares,
    pub(crate) recent_messages: Arc<RecentMessages>,
}

/// The state of one request while a source works on it.
pub(crate) struct Context<'a> {
    pub(crate) host: &'a Host,
    pub(crate) pools: &'a Pools,
    pub(crate) request: Request<'a>,
    /// Resolves references to secrets, and remembers each resolved secret so that it can be redacted.
    pub(crate) secrets: Resolver<'a>,
    /// The disk slot. It is held for as long as the rows are being read, because they occupy disk space.
    pub(crate) disk_slot: DiskSlot,
    /// Whether the server has begun to send rows. See [`Context::answer_begins`].
    pub(crate) has_begun: AtomicBool,
}

impl<'a> Context<'a> {
    pub(crate) fn tenant(&self) -> &'a TenantName {
        &self.request.inquiry.bounds.tenant
    }

    /// Returns the server's URL as written in the manifest. The URL contains no secret, so messages may show
    /// it.
    pub(crate) fn url(&self) -> &'a str {
        self.request.source.url().unwrap_or_default()
    }

    /// The server's `host:port`.
    pub(crate) fn authority(&self) -> String {
        self.request.source.authority().unwrap_or_default()
    }

    /// Returns the source's parameters with their secrets resolved.
    pub(crate) fn parameters(&mut self) -> Result<Parameters, Failure> {
        self.secrets.parameters(self.request.source.parameters()).map_err(invalid)
    }

    /// Records that the server has begun to send rows. From now on, any failure to get the remaining rows
    /// counts as a loss, including a timeout.
    pub(crate) fn answer_begins(&self) {
        self.has_begun.store(true, Ordering::Relaxed);
    }

    /// Redacts secrets from the error. If the server had begun to send rows, the error also reports the rows
    /// that did not arrive as a loss.
    pub(crate) fn explain(&self, mut error: ReadError) -> ReadError {
        let redactor = self.secrets.redactor();
        redactor.redact_failure(&mut error.failure);
        redact_losses(&mut error.losses, &redactor);
        if self.has_begun.load(Ordering::Relaxed) { ReadError::cut_short(error.failure) } else { error }
    }

    /// Waits until this many MiB of memory are available, and reserves them.
    pub(crate) async fn reserve_memory(&self, mib: usize) -> Share {
        self.host.memory.wait(Some(self.tenant()), mib).await
    }

    /// Connects to the source's server. `certificates` and `identity` are as in [`Trust::new`].
    pub(crate) async fn connect(
        &self,
        encryption: Encryption,
        certificates: Option<&str>,
        identity: Option<&str>,
    ) -> Result<Box<dyn Stream>, Failure> {
        let grants = self.grants(certificates, identity)?;
        inquisitor_net::connect(grants, &self.authority(), encryption, CONNECT_TIMEOUT).await
    }

    /// Returns the network grants that [`Context::connect`] uses to reach the source's server.
    pub(crate) fn grants(
        &self,
        certificates: Option<&str>,
        identity: Option<&str>,
    ) -> Result<Grants, Failure> {
        let authority = self.authority();
        let inquiry = self.request.inquiry;
        let mut grants =
            self.host.egress.grants(&inquiry.plan, &inquiry.bounds, authority.clone()).map_err(invalid)?;
        if certificates.or(identity).is_some() {
            let trust = Trust::new(authority, certificates.unwrap_or_default(), identity);
            grants.trust = vec![trust.map_err(invalid)?];
        }
        Ok(grants)
    }
}

impl Host {
    /// Returns the folder from which an inquiry reads its files. `base_dir` is a path on the member that
    /// accepted the inquiry, which may be another machine. For an inquiry that was submitted with a key, this
    /// host therefore prefers its own `substrate_root`.
    pub fn base_dir<'a>(&'a self, origin: &Origin, base_dir: Option<&'a Path>) -> Option<&'a Path> {
        match origin {
            Origin::Local | Origin::Declared { .. } => base_dir,
            Origin::Key { .. } => self.substrate_root.as_deref().or(base_dir),
        }
    }

    /// Opens the file that the manifest names. Unless the user runs the inquiry locally, the file must be
    /// inside the inquiry's folder, and the tenant must be allowed to read it.
    pub(crate) fn open_file(
        &self,
        inquiry: &Inquiry,
        path: &str,
        format: Option<Format>,
    ) -> Result<File, Failure> {
        let base = inquiry.base_dir.as_ref().map(Path::new);
        let base = self.base_dir(&inquiry.origin, base);
        let open = |path: &str, allowed| match inquiry.origin {
            Origin::Local => {
                inquisitor_substrate::find(path, base).map(|(file, _)| file).map_err(unavailable)
            }
            _ => substrate_file(path, base, allowed).map_err(|refusal| file_failure("substrate", refusal)),
        };
        let file = open(path, inquiry.bounds.substrate_files.as_ref())?;
        // Look for SQLite's log file without the tenant's restrictions. Whether such a file exists is not
        // confidential.
        if format == Some(Format::Sqlite)
            && let Some(why) = unfinished(path, |log| open(log, None).ok())
        {
            return Err(unavailable(why));
        }
        Ok(file)
    }
}
