//! Opens a file once for the many instruments of a one-time inquiry that read it.

use std::collections::HashMap;
use std::sync::Arc;

use inquisitor_manifest::spec::Parameters;
use inquisitor_resources::threads::StopOnDrop;
use inquisitor_values::InquiryId;
use parking_lot::Mutex;

use crate::context::Request;
use crate::data::{Data, DataFile};
use crate::failure::ReadError;

/// Sharing costs about as much as this many instruments that read the file by themselves.
const MIN_INSTRUMENTS: usize = 6;
/// Each shared file may have its rows in a temporary file. Further files are opened for each instrument.
const MAX_FILES: usize = 16;

/// A file as it was opened. Nobody reads these rows, only their forks.
type Opened = Arc<tokio::sync::Mutex<Option<Data>>>;

/// The files by their inquiries, paths and parameters.
#[derive(Default)]
pub(super) struct SharedFiles(Mutex<HashMap<(InquiryId, String, Parameters), Opened>>);

impl SharedFiles {
    /// Returns the place of a file, unless it is not worth sharing or there is no room.
    pub(super) fn find(
        &self,
        request: &Request<'_>,
        path: &str,
        parameters: &Parameters,
    ) -> Option<SharedFile> {
        let plan = &request.inquiry.plan;
        if plan.is_continuous() {
            return None;
        }
        let sources = plan.instruments.values().filter_map(|instrument| plan.source_of(instrument));
        sources.filter(|source| *source == request.source).nth(MIN_INSTRUMENTS - 1)?;
        let key = (request.inquiry.id.clone(), path.to_owned(), parameters.clone());
        let mut files = self.0.lock();
        if files.len() >= MAX_FILES && !files.contains_key(&key) {
            return None;
        }
        Some(SharedFile(files.entry(key).or_default().clone()))
    }

    pub(super) fn forget(&self, inquiry: &InquiryId) {
        self.0.lock().retain(|(owner, ..), _| owner != inquiry);
    }
}

pub(super) struct SharedFile(Opened);

impl SharedFile {
    /// Returns the data for one instrument. `open` is called for the first one, and again when `is_current` fails.
    pub(super) async fn read(
        self,
        is_current: impl FnOnce(&DataFile) -> bool,
        open: impl Future<Output = Result<Data, ReadError>>,
    ) -> Result<Data, ReadError> {
        let mut opened = self.0.lock().await;
        let data = match opened.take().filter(|data| is_current(&data.files[0])) {
            Some(data) => data,
            None => open.await?,
        };
        let stop = StopOnDrop::default();
        let Some(rows) = data.rows.fork(stop.flag()) else { return Ok(data) };
        let file = DataFile { rows: rows.clone(), ..data.files[0].clone() };
        let own = Data {
            written: data.written,
            bytes: data.bytes,
            files: vec![file],
            stops: vec![stop],
            ..Data::new(rows)
        };
        *opened = Some(data);
        Ok(own)
    }
}
