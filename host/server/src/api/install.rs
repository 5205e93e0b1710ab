//! How an uploaded component is installed: written to a file and hashed, checked and compiled, stored as a blob, then
//! installed.
//!
//! If the same bytes are uploaded twice at once, they are compiled once. As soon as a component has arrived completely, it is
//! installed even if the client disconnects.

use std::io;
use std::path::Path;
use std::sync::Arc;

use axum::body::Body;
use futures::StreamExt as _;
use http::{HeaderMap, header};
use inquisitor_executor::catalogue::{Installed, Source};
use inquisitor_journal::policy::PluginRecord;
use inquisitor_journal::{Applied, AttemptStore as _, Command, Journal as _};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_resources::shares::Share;
use inquisitor_runtime::{CheckReport, Severity};
use sha2::{Digest as _, Sha256};
use tempfile::NamedTempFile;
use tokio::io::AsyncWriteExt as _;

use super::extract::{expect_type, too_large, unread};
use crate::admission::admit_bytes;
use crate::app::App;
use crate::clock::now;
use crate::gate::{Action, Permit, Principal};
use crate::problem::{Kind, Problem, Result};
use crate::queries::plugins::scope;

const COMPONENT_TYPES: [&str; 2] = ["application/wasm", "application/octet-stream"];

/// A component that has arrived completely. Dropping this deletes its file.
pub(super) struct Received {
    file: NamedTempFile,
    pub(super) digest: String,
    pub(super) size: u64,
}

/// Write a body to a file of its own while hashing it.
///
/// # Errors
/// 413 if it is larger than the host takes, 400 if it is empty or ends early.
async fn receive(incoming: &Path, limit: u64, headers: &HeaderMap, body: Body) -> Result<Received> {
    let said = headers.get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
    if said.is_some_and(|said| said > limit) {
        return Err(too_large(limit));
    }
    let failed = |error: io::Error| Problem::internal(&error);
    let folder = incoming.to_owned();
    let file = spawn_blocking(move || {
        let file = tempfile::Builder::new().prefix("upload-").suffix(".wasm").tempfile_in(folder)?;
        let handle = file.reopen()?;
        io::Result::Ok((file, handle))
    });
    let (file, handle) = file.await.map_err(|error| Problem::internal(&error))?.map_err(failed)?;
    let mut out = tokio::fs::File::from_std(handle);
    let mut hash = Sha256::new();
    let mut size = 0_u64;
    let mut parts = body.into_data_stream();
    while let Some(part) = parts.next().await {
        let part = part.map_err(|error| unread(&error, limit))?;
        size += part.len() as u64;
        if size > limit {
            return Err(too_large(limit));
        }
        hash.update(&part);
        out.write_all(&part).await.map_err(failed)?;
    }
    out.flush().await.map_err(failed)?;
    if size == 0 {
        return Err(Problem::bad_request("the body is empty; send the bytes of a component"));
    }
    Ok(Received { file, digest: hex::encode(hash.finalize()), size })
}

pub(crate) struct Installation {
    app: Arc<App>,
    pub(super) received: Received,
    /// The tenant that it is for; `None`: all tenants.
    pub(super) tenant: Option<String>,
    by: String,
    permit: Permit,
    /// Allows removing another one with the same owner, name and version.
    replace: Option<Permit>,
    /// Held until the end.
    slot: Share,
}

pub(crate) struct Outcome {
    pub(crate) plugin: Installed,
    /// `false` if the same bytes were installed before.
    pub(super) is_new: bool,
}

impl Installation {
    /// Check that the principal may upload a plugin for this tenant, and receive the component.
    pub(crate) async fn begin(
        app: &Arc<App>,
        principal: Principal,
        tenant: Option<&str>,
        replace: bool,
        headers: &HeaderMap,
        body: Body,
    ) -> Result<Self> {
        let tenant = scope(app, &principal, tenant)?;
        let permit = app.gate.permit(&principal, Action::PluginUpload, "", tenant.as_deref()).await?;
        let replace = match replace {
            true => Some(app.gate.permit(&principal, Action::PluginRemove, "", tenant.as_deref()).await?),
            false => None,
        };
        if let Some(tenant) = &tenant {
            // The size is not known yet. This only refuses a tenant that has reached its quota.
            admit_bytes(app, &principal, Action::PluginUpload, tenant, 0).await?;
        }
        expect_type(headers, &COMPONENT_TYPES)?;
        let slot = app.plugins.uploads.slot(principal.sees())?;
        let received =
            receive(&app.plugins.uploads.incoming, app.config.max_plugin_bytes, headers, body).await?;
        if let Some(tenant) = &tenant {
            app.quotas.add(tenant, 0, received.size);
        }
        Ok(Self { app: app.clone(), received, tenant, by: principal.key, permit, replace, slot })
    }

    /// Install it in a task of its own, so that a client that disconnects leaves nothing half done.
    pub(crate) async fn run(self) -> Result<Outcome> {
        match tokio::spawn(self.install()).await {
            Ok(result) => result,
            Err(error) => Err(Problem::internal(&error)),
        }
    }

    async fn install(self) -> Result<Outcome> {
        let Self { app, received, tenant, by, permit, replace, slot } = self;
        let digest = &received.digest;
        let _alone = app.plugins.uploads.alone(digest).await;
        if let Some(plugin) = there(&app, digest, tenant.as_deref()) {
            return Ok(Outcome { plugin, is_new: false });
        }
        let _turn = app.plugins.uploads.compiling.wait(tenant.as_deref(), 1).await;
        let file = received.file;
        // The file is deleted as soon as it is read.
        let bytes = spawn_blocking(move || std::fs::read(file.path())).await;
        let bytes =
            bytes.map_err(|error| Problem::internal(&error))?.map_err(|error| Problem::internal(&error))?;
        // How long the check takes must not tell a tenant whether others have this component. Keys above tenants see
        // everything anyway.
        let report = match &tenant {
            None => app.plugins.runtime.check(&bytes).await,
            Some(tenant) => app.plugins.runtime.check_anew(tenant, &bytes).await,
        };
        if !report.is_ok() {
            return Err(refused(&report));
        }
        // The check has compiled it, so this load comes from memory.
        let plugin = app.plugins.runtime.load(&bytes).await.map_err(|error| Problem::internal(&error))?;
        let description = plugin.description();
        let taken = app.plugins.loaded()?.installed().into_iter().find(|one| {
            let other = one.plugin.description();
            one.source.is_shipped() && other.name == description.name && other.version == description.version
        });
        if let Some(taken) = taken {
            return Err(Problem::conflict(format!(
                "{} {} comes with this host and is another component, {}; a new component needs a new version",
                description.name,
                description.version,
                taken.plugin.digest()
            )));
        }
        let now = now();
        let record = PluginRecord {
            digest: digest.clone(),
            name: description.name.clone(),
            version: description.version.clone(),
            size: received.size,
            tenant: tenant.clone(),
            uploaded_by: by,
            uploaded: now,
        };
        app.conductor.put_blob(bytes).await?;
        let replaced = match replace {
            Some(permit) => remove_namesake(&app, permit, &record).await?,
            None => None,
        };
        let command = Command::InstallPlugin { plugin: Box::new(record.clone()), at: now };
        let applied = match (app.gate.commit(permit, command).await, replaced) {
            (Err(problem), Some(old)) => {
                // Put the old one back: it is better than none.
                let again = Command::InstallPlugin { plugin: Box::new(old), at: now };
                if let Err(error) = app.conductor.propose(again).await {
                    tracing::error!(%error, plugin = record.name, "a plugin was removed, and neither it nor its successor is there");
                }
                return Err(problem);
            }
            (applied, _) => applied?,
        };
        app.plugins.catalogue.add_uploaded(plugin, &record);
        drop(slot);
        let plugin = there(&app, digest, tenant.as_deref()).ok_or_else(|| {
            // Another request removed it at this moment.
            Problem::conflict(format!(
                "{} {} was removed while it was installed",
                record.name, record.version
            ))
        })?;
        tracing::info!(plugin = record.name, version = record.version, digest, tenant, "plugin installed");
        Ok(Outcome { plugin, is_new: applied == Applied::Done })
    }
}

/// Remove the uploaded plugin with the same owner, name and version as `new`, and return its record.
///
/// # Errors
/// If an unfinished inquiry uses it.
async fn remove_namesake(app: &App, permit: Permit, new: &PluginRecord) -> Result<Option<PluginRecord>> {
    let registry = app.conductor.registry();
    let namesake = registry
        .plugins()
        .find(|old| (&old.tenant, &old.name, &old.version) == (&new.tenant, &new.name, &new.version));
    match namesake {
        Some(old) => uninstall(app, permit, old).await.map(|()| Some(old.clone())),
        None => Ok(None),
    }
}

/// Remove an uploaded plugin.
///
/// # Errors
/// If an unfinished inquiry uses it.
pub(super) async fn uninstall(app: &App, permit: Permit, plugin: &PluginRecord) -> Result<()> {
    let (digest, tenant) = (plugin.digest.clone(), plugin.tenant.clone());
    app.gate.commit(permit, Command::RemovePlugin { digest, tenant, at: now() }).await?;
    app.plugins.catalogue.remove_uploaded(&plugin.digest, plugin.tenant.as_deref());
    Ok(())
}

/// The plugin of this digest, if it belongs to the tenant or ships with the host.
fn there(app: &App, digest: &str, tenant: Option<&str>) -> Option<Installed> {
    app.plugins.catalogue.installed().into_iter().find(|one| {
        one.plugin.digest() == digest
            && match &one.source {
                Source::BuiltIn(_) | Source::File(_) => true,
                Source::Uploaded { tenant: owner, .. } => owner.as_deref() == tenant,
            }
    })
}

/// What is wrong with a component, as `plugin check` says it.
fn refused(report: &CheckReport) -> Problem {
    let errors = || report.findings.iter().filter(|finding| finding.severity == Severity::Error);
    // An error of the host's disk or compiler says nothing about the component.
    if let Some(own) = errors().find(|finding| finding.name == "io") {
        return Problem::internal(&io::Error::other(own.message.clone()));
    }
    let first = errors().next().map(|finding| finding.message.clone()).unwrap_or_default();
    let listed = report.findings.iter().filter_map(|finding| serde_json::to_value(finding).ok()).collect();
    Problem::new(Kind::InvalidPlugin, first).errors(listed)
}

#[cfg(test)]
mod tests {
    use futures::stream;

    use super::*;

    fn files(folder: &Path) -> usize {
        std::fs::read_dir(folder).unwrap().count()
    }

    #[tokio::test]
    async fn a_body_becomes_a_file_that_goes_with_its_owner() {
        let folder = tempfile::tempdir().unwrap();
        let received = receive(folder.path(), 3, &HeaderMap::new(), Body::from("abc")).await.unwrap();
        assert_eq!(received.digest, "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
        assert_eq!((received.size, files(folder.path())), (3, 1));
        drop(received);
        assert_eq!(files(folder.path()), 0);
    }

    #[tokio::test]
    async fn nothing_stays_of_a_body_that_is_too_large_or_breaks_off() {
        let folder = tempfile::tempdir().unwrap();
        let too_large = receive(folder.path(), 3, &HeaderMap::new(), Body::from("abcd")).await.err().unwrap();
        assert_eq!(too_large.status, 413);
        let headers = HeaderMap::from_iter([(header::CONTENT_LENGTH, 4.into())]);
        assert_eq!(receive(folder.path(), 3, &headers, Body::empty()).await.err().unwrap().status, 413);
        let broken = stream::iter([Ok("ab"), Err(io::Error::other("reset"))]);
        let broken =
            receive(folder.path(), 3, &HeaderMap::new(), Body::from_stream(broken)).await.err().unwrap();
        assert_eq!(broken.status, 400);
        let empty = receive(folder.path(), 3, &HeaderMap::new(), Body::empty()).await.err().unwrap();
        assert!(empty.detail.contains("empty"), "{empty:?}");
        assert_eq!(files(folder.path()), 0);
    }
}
