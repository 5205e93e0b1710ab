//! The data that are opened for one attempt, and the descriptions of their files that a step records.

mod description;
mod original;

use std::sync::Arc;

use bytes::Bytes;
use inquisitor_attempts::Inquiry;
use inquisitor_attempts::recording::MAX_KEPT_FILE_BYTES;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::files::FileRead;
use inquisitor_model::loss::Loss;
use inquisitor_model::reading::Observation;
use inquisitor_net::redact::Redactor;
use inquisitor_resources::shares::Share;
use inquisitor_resources::threads::StopOnDrop;
use inquisitor_substrate::batch::Source;
use inquisitor_substrate::table::{Format, Table};
use inquisitor_values::{Digest, TenantName, Timestamp};

pub use self::description::file_read;
pub(crate) use self::original::Original;
use crate::context::Host;
use crate::disk_slot::DiskSlot;

/// The maximum number of columns and labels that are recorded for all files of a step together. The limit is
/// needed because each step record is an entry of the Raft log.
const MAX_DETAILS: usize = 4096;

/// The opened data of a source. Dropping this value stops all readers.
pub struct Data {
    /// The table that the instrument reads.
    pub rows: Arc<dyn Source>,
    /// When the data were written, if they come from files.
    pub written: Option<Timestamp>,
    /// The size of the files that the rows are read from, or 0 for generated data. The resource limits of an
    /// instrument call grow with this size.
    pub bytes: u64,
    /// The files whose descriptions a step records.
    pub(crate) files: Vec<DataFile>,
    pub(crate) losses: Vec<Loss>,
    /// Held while the files are open.
    pub(crate) _descriptors: Vec<Share>,
    pub(crate) disk_slot: DiskSlot,
    pub(crate) stops: Vec<StopOnDrop>,
}

/// One of the files that a source's rows are read from.
#[derive(Clone)]
pub(crate) struct DataFile {
    /// The path as written in the manifest.
    pub(crate) path: String,
    pub(crate) rows: Arc<dyn Source>,
    /// The blob with the file's content, if the file came with the submission.
    pub(crate) blob: Option<Digest>,
    /// A reference for reading the file again. `None` unless the file is on the host's file system and can be
    /// read again.
    pub(crate) original: Option<Original>,
}

impl DataFile {
    /// Returns whether the file is known to contain none of the secrets. Only plain text can be searched, so
    /// the result is `false` for a file that contains NUL bytes. Compressed files, workbooks and UTF-16 text
    /// all contain NUL bytes.
    async fn is_free_of(&self, host: &Host, inquiry: &Inquiry, secrets: Redactor) -> bool {
        let content = match (&self.blob, &self.original) {
            (Some(blob), _) => host.store.blob(blob).await.ok().map(without_tenant),
            (None, Some(original)) => {
                original.read(host, inquiry, Vec::new()).await.map(|(_, all)| all.into())
            }
            (None, None) => None,
        };
        let search = move || content.is_some_and(|content| !content.contains(&0) && !secrets.is_in(&content));
        host.threads.spawn_blocking(search).await.unwrap_or(false)
    }
}

/// A copy of a file on the host's file system, to be stored as a
/// [`KeptFile`](inquisitor_attempts::recording::KeptFile).
pub struct FileCopy {
    /// The path as written in the manifest.
    pub path: String,
    /// SHA-256 of the content, lower-case hex.
    pub sha256: String,
    /// The bytes of the blob.
    pub blob: Vec<u8>,
}

/// Builds the blob that stores a tenant's file.
///
/// The blob begins with the tenant's name, so two tenants with the same file get different blobs. A tenant
/// therefore cannot tell from the duration of an upload that another tenant has the file. It also cannot read
/// the other tenant's file by the digest of its content.
pub fn blob_of_tenant(tenant: &TenantName, content: &[u8]) -> Vec<u8> {
    [tenant.as_bytes(), &[0], content].concat()
}

/// Returns the file's content from a blob that [`blob_of_tenant`] built, without the tenant's name.
pub fn without_tenant(blob: Vec<u8>) -> Bytes {
    let start = blob.iter().position(|byte| *byte == 0).map_or(0, |zero| zero + 1);
    Bytes::from(blob).slice(start..)
}

/// Returns whether a source reads a SQLite file. Its other tables and rows were not judged, so no bundle has the file.
pub fn reads_database(source: &Substrate) -> bool {
    source.files().iter().any(|file| {
        matches!(Table::of(&file.path, source.parameters()), Ok(Some(table)) if table.format == Format::Sqlite)
    })
}

impl Data {
    pub(crate) fn new(rows: Arc<dyn Source>) -> Self {
        Self {
            rows,
            written: None,
            bytes: 0,
            files: Vec::new(),
            losses: Vec::new(),
            _descriptors: Vec::new(),
            disk_slot: DiskSlot::default(),
            stops: Vec::new(),
        }
    }

    /// Returns the losses, which describe the data that the source could not read. Call this after the
    /// instrument has read its rows.
    pub fn losses(&self) -> Vec<Loss> {
        let markers = self.rows.lost(self.written.unwrap_or_else(Timestamp::now).as_nanos()).into_iter();
        self.losses.iter().cloned().chain(markers.map(Loss::from)).collect()
    }

    /// Returns whether a replay can get its rows from the files. For that, each file must have come with the
    /// submission or be copyable, and no file may be a database or contain a secret.
    pub async fn can_keep_files(&self, host: &Host, inquiry: &Inquiry, secrets: &Redactor) -> bool {
        let to_copy = self.files.iter().filter(|file| file.blob.is_none());
        let bytes: Option<u64> = to_copy.map(|file| file.original.as_ref().map(Original::bytes)).sum();
        let mut can =
            !self.files.is_empty() && bytes.is_some_and(|bytes| bytes <= MAX_KEPT_FILE_BYTES as u64);
        let is_own = |source: &&Substrate| source.files().iter().any(|file| file.path == self.files[0].path);
        can = can && !inquiry.plan.sources().filter(is_own).any(reads_database);
        for file in &self.files {
            can = can && (secrets.is_empty() || file.is_free_of(host, inquiry, secrets.clone()).await);
        }
        can
    }

    /// Copies the data files that are on the host's file system.
    ///
    /// # Errors
    /// Returns the path of a file that has changed since it was opened.
    pub async fn copy_files(&self, host: &Host, inquiry: &Inquiry) -> Result<Vec<FileCopy>, &str> {
        let mut copies = Vec::new();
        for file in &self.files {
            let Some(original) = &file.original else { continue };
            let copy = original.copy(host, inquiry, blob_of_tenant(&inquiry.bounds.tenant, &[])).await;
            let (sha256, blob) = copy.ok_or(file.path.as_str())?;
            copies.push(FileCopy { path: file.path.clone(), sha256, blob });
        }
        Ok(copies)
    }

    /// Returns a description of how each file was read. Files that the instrument did not read to the end are
    /// omitted.
    pub(crate) async fn files_read(
        &self,
        host: &Host,
        inquiry: &Inquiry,
        observation: &Observation,
    ) -> Vec<FileRead> {
        let series = observation.series.iter().map(|series| series.unit.as_str());
        let mut units = series.chain(observation.readings.iter().map(|reading| reading.unit.as_str()));
        let unit = units.next().filter(|first| *first != "1" && units.all(|other| other == *first));
        let details = MAX_DETAILS / self.files.len().max(1);
        let mut reads = Vec::new();
        for file in &self.files {
            let Some(description) = file.rows.description().filter(|description| description.rows > 0) else {
                continue;
            };
            let mut read = file_read(&file.path, description, unit, details);
            // Compute the digest only if the plan has reports, because only reports show it.
            if let Some(original) =
                file.original.as_ref().filter(|_| !inquiry.plan.reporting.artifacts.is_empty())
            {
                read.sha256 = original.digest(host, inquiry).await;
            }
            reads.push(read);
        }
        reads
    }
}
