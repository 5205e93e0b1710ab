//! Writes reports to the folders and object stores that the manifest names. The journal has copies of its own.

use std::path::Path;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::future::join_all;
use http::Request;
use inquisitor_journal::{BlobDigest, InlineReports, Inquiry};
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::{Destination, Parameters};
use inquisitor_substrate::s3::Keys;
use rusty_s3::Method;
use url::Url;

use crate::Engine;
use crate::error::EngineError;
use crate::signed::signed;

/// How long all reports together may take to their destinations.
const DELIVERY: Duration = Duration::from_secs(120);
/// Attempts to upload a report, and the timeout of each part of an attempt.
const ATTEMPTS: u64 = 4;
const PATIENCE: Duration = Duration::from_secs(15);

/// The reports of an inquiry, as the journal keeps them.
#[derive(Default)]
pub(crate) struct KeptReports {
    /// File names and digests.
    pub(crate) artifacts: Vec<(String, BlobDigest)>,
    pub(crate) inline: InlineReports,
}

impl Engine {
    /// Write the reports to every destination. One that fails keeps them from no other.
    ///
    /// # Errors
    /// The first destination that cannot be written to. Its path is as in the manifest: the resolved one may hold a secret.
    pub(crate) async fn deliver(&self, inquiry: &Inquiry, reports: &KeptReports) -> Result<(), EngineError> {
        let of_all =
            |message| EngineError::Destination { path: "reporting.destinations".to_owned(), message };
        let mut destinations: Vec<(usize, &Destination)> =
            inquiry.plan.reporting.destinations.iter().enumerate().collect();
        let mut all = Ok(());
        let mut left = DELIVERY;
        for (name, digest) in &reports.artifacts {
            if destinations.is_empty() {
                break;
            }
            let bytes = match reports.inline.get(digest) {
                Some(text) => text.clone().into_bytes(),
                None => self.journal.blob(digest).await.map_err(|error| of_all(error.to_string()))?,
            };
            let bytes = Bytes::from(bytes);
            // Each connection may hold a copy.
            let weight = (bytes.len() * destinations.len()) >> 20;
            let memory = self.runtime.memory();
            let _room = memory.wait(Some(&inquiry.bounds.tenant), weight.min(memory.whole() / 2)).await;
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
        let mut resolver = self.resolver(inquiry);
        let (Destination::File { path, .. } | Destination::S3 { path, .. }) = destination;
        let written = async {
            match destination {
                Destination::File { .. } => {
                    // Two destinations may be the same folder.
                    let partial = format!(".{name}.{}.{number}.partial", inquiry.id);
                    self.write(inquiry, resolver.text(path)?, (name.to_owned(), partial), report.clone())
                        .await
                }
                Destination::S3 { parameters, .. } => {
                    let keys = resolver.parameters(parameters)?;
                    self.upload(inquiry, destination, &keys, name, report).await
                }
            }
        };
        written.await.map_err(|mut message| {
            resolver.used().strike(&mut message);
            EngineError::Destination { path: path.clone(), message }
        })
    }

    /// Put a report into an object store. An upload is retried if the store fails.
    async fn upload(
        &self,
        inquiry: &Inquiry,
        store: &Destination,
        keys: &Parameters,
        name: &str,
        report: &Bytes,
    ) -> Result<(), String> {
        let keys = Keys::new(keys, "/parameters").map_err(|problems| ParameterProblem::list(&problems))?;
        let folder = store.url().unwrap_or_default();
        let folder =
            Url::parse(&format!("{}/", folder.trim_end_matches('/'))).map_err(|error| error.to_string())?;
        let grants = self.grants_of_host(inquiry, store.authority().unwrap_or_default(), Vec::new())?;
        let place = folder.join(name).map_err(|error| error.to_string())?;
        let mut attempts = 0;
        loop {
            attempts += 1;
            let request = Request::put(signed(Method::Put, place.clone(), &keys).as_str())
                .header(http::header::CONTENT_TYPE, inquisitor_report::media_type(name))
                .body(report.clone())
                .map_err(|error| error.to_string())?;
            let why = match self.send(grants.clone(), request, PATIENCE).await {
                Ok(answer) if answer.head.status().is_success() => return Ok(()),
                Ok(answer) if answer.head.status().is_server_error() => answer.head.status().to_string(),
                Ok(answer) => return Err(format!("{name}: the store answered {}", answer.head.status())),
                Err(failure) if failure.is_transient() => failure.to_string(),
                Err(failure) => return Err(format!("{name}: {failure}")),
            };
            if attempts == ATTEMPTS {
                return Err(format!("{name}: {why}"));
            }
            tokio::time::sleep(Duration::from_secs(attempts)).await;
        }
    }

    async fn write(
        &self,
        inquiry: &Inquiry,
        path: String,
        (name, partial): (String, String),
        report: Bytes,
    ) -> Result<(), String> {
        let base = inquiry.base_dir.as_ref().map(Path::new);
        let folder =
            self.destination(&path, &inquiry.bounds.tenant, base).map_err(|error| error.to_string())?;
        tokio::task::spawn_blocking(move || {
            folder.replace(&name, &partial, &report).map_err(|error| format!("{name} {error}"))
        })
        .await
        .map_err(|error| error.to_string())?
    }
}
