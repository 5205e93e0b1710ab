//! Writes reports to the folders and object stores that the manifest names. The journal keeps its own copies
//! of the reports.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use futures::future::join_all;
use http::{Request, StatusCode};
use inquisitor_folder::Folder;
use inquisitor_folder::confine::{Refusal, destination_folder};
use inquisitor_journal::{AttemptStore, BASIS, Inquiry};
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::{Destination, Parameters};
use inquisitor_net::Egress;
use inquisitor_net::http::{error_text, retry_after};
use inquisitor_net::redact::Redactor;
use inquisitor_resources::bulkhead::Bulkhead;
use inquisitor_resources::memory::{LITTLE, MemoryPool};
use inquisitor_sources::Host;
use inquisitor_sources::s3::{Keys, signed_put};
use inquisitor_values::TenantName;
use md5::{Digest as _, Md5};
use url::Url;

use super::reports::KeptReports;
use crate::error::EngineError;

/// The total time that delivering all reports to their destinations may take.
const DELIVERY: Duration = Duration::from_secs(120);
/// The number of attempts to upload a report. [`TIMEOUT`] applies to each part of an attempt.
const ATTEMPTS: u64 = 4;
const TIMEOUT: Duration = Duration::from_secs(15);
/// The longest `Retry-After` delay that is honoured. If the store asks for a longer delay, the upload fails.
const MAX_WAIT: Duration = Duration::from_secs(30);

/// A folder on a dead network share blocks each thread that touches it.
static FOLDERS: Bulkhead = Bulkhead::new(32);

/// Delivers the reports of all inquiries.
pub(crate) struct Destinations {
    store: Arc<dyn AttemptStore>,
    egress: Egress,
    memory: MemoryPool,
    pub(super) artifact_root: Option<PathBuf>,
}

impl Destinations {
    pub(super) fn new(host: &Host, artifact_root: Option<PathBuf>) -> Self {
        Self {
            store: host.store.clone(),
            egress: host.egress.clone(),
            memory: host.memory.clone(),
            artifact_root,
        }
    }

    /// Writes the reports to every destination, inside `subfolder`. That name must be unique to the finding, because
    /// other inquiries have the same destinations. An inquiry that runs once also writes them to the destination itself,
    /// where a script finds the latest ones. A failure of one destination does not affect the others.
    ///
    /// # Errors
    /// The error of the first destination that cannot be written to. It shows the path as written in the
    /// manifest, because the resolved path may contain a secret.
    pub(crate) async fn deliver(
        &self,
        inquiry: &Inquiry,
        reports: &KeptReports,
        subfolder: &str,
    ) -> Result<(), EngineError> {
        let of_all =
            |message| EngineError::Destination { path: "reporting.destinations".to_owned(), message };
        let mut places = inquiry.plan.reporting.destinations.clone();
        for Destination::File { path, .. } | Destination::S3 { path, .. } in &mut places {
            *path = format!("{}/{subfolder}", path.trim_end_matches('/'));
        }
        if !inquiry.plan.is_continuous() {
            places.extend_from_slice(&inquiry.plan.reporting.destinations);
        }
        let mut destinations: Vec<(usize, &Destination)> = places.iter().enumerate().collect();
        let mut all = Ok(());
        let mut left = DELIVERY;
        for (name, digest) in reports.artifacts.iter().filter(|(name, _)| name != BASIS) {
            if destinations.is_empty() {
                break;
            }
            let bytes = match reports.inline.get(digest) {
                Some(text) => text.clone().into_bytes(),
                None => self.store.blob(digest).await.map_err(|error| of_all(error.to_string()))?,
            };
            let bytes = Bytes::from(bytes);
            // Reserve memory for one copy of the report per destination, because each connection may hold
            // one.
            let weight = (bytes.len() * destinations.len()) >> 20;
            let mut _room = None;
            if weight > 0 {
                // A destination may hang, so it must not hold the memory for small tasks, with which alarms are judged.
                let amount = weight.min(self.memory.whole() / 2).max(LITTLE + 1);
                _room = Some(self.memory.wait(Some(&inquiry.bounds.tenant), amount).await);
            }
            let sent = destinations.iter().map(|to| self.deliver_to(inquiry, *to, name, &bytes));
            let began = Instant::now();
            let sent = tokio::time::timeout(left, join_all(sent))
                .await
                .map_err(|_| of_all(format!("not all reports were taken within {} s", DELIVERY.as_secs())))?;
            left = left.saturating_sub(began.elapsed());
            let mut sent = sent.into_iter();
            destinations.retain(|_| match sent.next() {
                Some(Err(error)) => {
                    all = std::mem::replace(&mut all, Ok(())).and(Err(error));
                    false
                }
                _ => true,
            });
        }
        all
    }

    async fn deliver_to(
        &self,
        inquiry: &Inquiry,
        (number, destination): (usize, &Destination),
        name: &str,
        report: &Bytes,
    ) -> Result<(), EngineError> {
        let mut resolver = self.egress.resolver(&inquiry.bounds);
        let (Destination::File { path, .. } | Destination::S3 { path, .. }) = destination;
        let written = async {
            match destination {
                Destination::File { .. } => {
                    // Include the destination's number in the temporary name, because two destinations may be
                    // the same folder.
                    let partial = format!(".{name}.{}.{number}.partial", inquiry.id);
                    self.write(
                        inquiry,
                        resolver.text(path).map_err(|error| error.to_string())?,
                        (name.to_owned(), partial),
                        report.clone(),
                    )
                    .await
                }
                Destination::S3 { parameters, .. } => {
                    let keys = resolver.parameters(parameters).map_err(|error| error.to_string())?;
                    let redactor = resolver.redactor();
                    self.upload(inquiry, destination, &keys, &redactor, name, report).await
                }
            }
        };
        written.await.map_err(|mut message| {
            resolver.redactor().redact(&mut message);
            EngineError::Destination { path: path.clone(), message }
        })
    }

    /// Uploads a report to an object store. The upload is retried if the store fails or is busy.
    async fn upload(
        &self,
        inquiry: &Inquiry,
        store: &Destination,
        keys: &Parameters,
        redactor: &Redactor,
        name: &str,
        report: &Bytes,
    ) -> Result<(), String> {
        let keys = Keys::new(keys, "/parameters").map_err(|problems| ParameterProblem::list(&problems))?;
        let folder = store.url().unwrap_or_default();
        let folder =
            Url::parse(&format!("{}/", folder.trim_end_matches('/'))).map_err(|error| error.to_string())?;
        let grants = self
            .egress
            .grants(&inquiry.plan, &inquiry.bounds, store.authority().unwrap_or_default())
            .map_err(|error| error.to_string())?;
        let place = folder.join(name).map_err(|error| error.to_string())?;
        // A bucket with Object Lock refuses an upload without a checksum. Every store supports MD5.
        let checksum = BASE64_STANDARD.encode(Md5::digest(report));
        let mut attempts = 0;
        loop {
            attempts += 1;
            let request = Request::put(signed_put(place.clone(), &keys, &checksum).as_str())
                .header("content-md5", &checksum)
                .header(http::header::CONTENT_TYPE, inquisitor_report::media_type(name))
                .body(report.clone())
                .map_err(|error| error.to_string())?;
            let mut wait = Duration::from_secs(attempts);
            let why = match self.egress.send(grants.clone(), request, TIMEOUT).await {
                // A store names each object that it has taken. A proxy's block page may have the status 200 too.
                Ok(answer)
                    if answer.head.status().is_success()
                        && answer.head.headers().contains_key(http::header::ETAG) =>
                {
                    return Ok(());
                }
                Ok(mut answer) if answer.head.status().is_success() => {
                    let text = error_text(&mut answer, redactor).await;
                    return Err(format!(
                        "{name}: the answer has no ETag, so it is not the store's; check for a proxy in between: {text}"
                    ));
                }
                Ok(mut answer) => {
                    let status = answer.head.status();
                    wait = wait.max(retry_after(answer.head.headers()).unwrap_or_default());
                    let text = error_text(&mut answer, redactor).await;
                    if !status.is_server_error() && status != StatusCode::TOO_MANY_REQUESTS {
                        return Err(format!("{name}: the store answered {text}"));
                    }
                    format!("the store answered {text}")
                }
                Err(failure) if failure.is_transient() => failure.to_string(),
                Err(failure) => return Err(format!("{name}: {failure}")),
            };
            if attempts == ATTEMPTS || wait > MAX_WAIT {
                return Err(format!("{name}: {why}"));
            }
            tokio::time::sleep(wait).await;
        }
    }

    async fn write(
        &self,
        inquiry: &Inquiry,
        path: String,
        (name, partial): (String, String),
        report: Bytes,
    ) -> Result<(), String> {
        let root = self.artifact_root.clone();
        let tenant = inquiry.bounds.tenant.clone();
        let base_dir = inquiry.base_dir.clone().map(PathBuf::from);
        let write = move || {
            let folder = folder(root.as_deref(), &path, &tenant, base_dir.as_deref())
                .map_err(|error| error.to_string())?;
            folder.replace(&name, &partial, &report).map_err(|error| format!("{name} {error}"))
        };
        FOLDERS.run(DELIVERY, write).await.map_err(|error| format!("the folder does not answer: {error}"))?
    }
}

/// Opens the folder of a destination, and creates it if it is missing. Secrets in `path` must already be
/// resolved. Blocking.
fn folder(
    root: Option<&Path>,
    path: &str,
    tenant: &TenantName,
    base_dir: Option<&Path>,
) -> Result<Folder, Refusal> {
    if let Some(root) = root {
        return destination_folder(root, tenant, path, Folder::make);
    }
    let folder = base_dir.map_or_else(|| path.into(), |base| base.join(path));
    std::fs::create_dir_all(&folder)
        .map_err(|error| Refusal::Unavailable(format!("cannot make the folder: {error}")))?;
    Folder::open(&folder).map_err(|error| Refusal::of(path, &error))
}
