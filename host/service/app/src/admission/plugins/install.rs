//! Installs a component: checks its signer, compiles it, stores it as a blob, and records it.
//!
//! If the same bytes are uploaded twice at once, they are compiled once. As soon as a component has arrived completely, it is
//! installed even if the client disconnects.

use std::io::{self, Write as _};
use std::sync::Arc;

use futures::future::BoxFuture;
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Permit, Principal, signers};
use inquisitor_access::obstacle::Obstacles;
use inquisitor_executor::catalogue::{Installed, Source};
use inquisitor_journal::{Applied, AttemptStore as _, Command, Refusal};
use inquisitor_policy::{PluginRecord, Pulled};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_resources::shares::Share;
use inquisitor_runtime::{CheckReport, Severity, label};
use inquisitor_values::{Digest, TenantName, Timestamp};
use tempfile::NamedTempFile;

use crate::admission::authorize::admit_bytes;
use crate::queries::plugins::scope;
use crate::state::{App, off_thread};

/// A component that has been received completely. Dropping this value deletes the component's file.
pub struct Received {
    /// The temporary file that holds the component.
    pub file: NamedTempFile,
    /// SHA-256 of its bytes, lower-case hex.
    pub digest: Digest,
    /// Size of the component in bytes.
    pub size: u64,
    /// The component's origin in a registry; `None` for an upload.
    pub pulled: Option<Pulled>,
}

impl Received {
    /// Writes a component that was downloaded to a temporary file.
    pub(crate) async fn of(app: &App, bytes: Vec<u8>, pulled: Option<Pulled>) -> Result<Self> {
        let folder = app.plugins.uploads.incoming.clone();
        let written = off_thread(move || {
            let mut file = NamedTempFile::new_in(folder)?;
            file.write_all(&bytes)?;
            io::Result::Ok(Self { file, digest: Digest::of(&bytes), size: bytes.len() as u64, pulled })
        });
        written.await?.map_err(|error| AppError::internal(&error))
    }
}

/// A component that has been received and authorized, and is ready to be installed.
pub struct Installation {
    app: Arc<App>,
    /// The component.
    pub received: Received,
    /// The tenant that gets the plugin, or `None` for all tenants.
    pub tenant: Option<TenantName>,
    by: String,
    permit: Permit,
    /// Whether to replace an installed plugin that has the same owner, name and version as this component.
    replace: bool,
    /// The upload slot, which is held until the installation ends.
    slot: Share,
}

/// The result of an [`Installation`].
pub struct InstalledPlugin {
    /// The plugin's entry in the catalogue.
    pub plugin: Installed,
    /// `false` if the same bytes were installed before.
    pub is_new: bool,
}

impl Installation {
    /// Checks that the principal may upload a plugin for this tenant, and then receives the component.
    pub async fn begin<E: From<AppError>>(
        app: &Arc<App>,
        principal: &Principal,
        tenant: Option<&str>,
        replace: bool,
        receive: impl Future<Output = Result<Received, E>>,
    ) -> Result<Self, E> {
        let tenant = scope(app, principal, tenant)?;
        let permit = app.gate.permit(principal, Action::PluginUpload, "", tenant.as_ref()).await?;
        if replace {
            drop(app.gate.permit(principal, Action::PluginRemove, "", tenant.as_ref()).await?);
        }
        if let Some(tenant) = &tenant {
            // The component's size is not known yet, so pass 0 bytes. The call then only refuses a tenant
            // that has already reached its quota.
            admit_bytes(app, principal, Action::PluginUpload, tenant, 0).await?;
        }
        let slot = app.plugins.uploads.slot(principal.sees())?;
        let mut received = Box::pin(receive).await?;
        let registry = app.conductor.registry();
        if let Some((named, obstacle)) =
            signers::refusal(&registry, tenant.as_ref(), received.pulled.as_ref())
        {
            let detail = format!("the policy of the tenant `{named}` refuses it: {}", obstacle.message);
            let obstacles = Obstacles::of(named, vec![obstacle]);
            let digest = &received.digest;
            let refusal =
                app.gate.refuse(principal, Action::PluginUpload, digest, tenant.as_ref(), detail, obstacles);
            return Err(refusal.await.into());
        }
        if let Some(pulled) = &mut received.pulled {
            pulled.signers = signers::known(&registry, tenant.as_ref(), pulled);
        }
        if let Some(tenant) = &tenant {
            app.quotas.add(tenant, 0, received.size);
        }
        Ok(Self { app: app.clone(), received, tenant, by: principal.key.clone(), permit, replace, slot })
    }

    /// Installs the component in a separate task, so that the installation finishes even if the client
    /// disconnects.
    pub fn run(self) -> BoxFuture<'static, Result<InstalledPlugin>> {
        Box::pin(async move {
            match tokio::spawn(self.install()).await {
                Ok(result) => result,
                Err(error) => Err(AppError::internal(&error)),
            }
        })
    }

    async fn install(self) -> Result<InstalledPlugin> {
        let Self { app, received, tenant, by, permit, replace, slot } = self;
        let digest = &received.digest;
        let _alone = app.plugins.uploads.alone(digest).await;
        if let Some(plugin) = there(&app, digest, tenant.as_ref()) {
            let known = app
                .conductor
                .registry()
                .plugins()
                .find(|one| (&one.digest, &one.tenant) == (digest, &tenant))
                .cloned();
            if let Some((known, now_pulled)) = known.zip(received.pulled) {
                let plugin = Box::new(PluginRecord {
                    pulled: Some(joined(now_pulled, known.pulled)),
                    uploaded_by: by,
                    ..known
                });
                app.gate.commit(permit, Command::InstallPlugin { plugin, at: Timestamp::now() }).await?;
            }
            return Ok(InstalledPlugin { plugin, is_new: false });
        }
        let _turn = app.plugins.uploads.compiling.wait(tenant.as_deref(), 1).await;
        let file = received.file;
        // The file is deleted as soon as it is read.
        let bytes = spawn_blocking(move || std::fs::read(file.path())).await;
        let bytes =
            bytes.map_err(|error| AppError::internal(&error))?.map_err(|error| AppError::internal(&error))?;
        if !replace
            && let Some(named) = label::read(&bytes)
            && let Some(old) = namesake(&app, tenant.as_ref(), named).filter(|old| old.digest != *digest)
        {
            return Err(
                Refusal::VersionTaken { name: old.name, version: old.version, digest: old.digest }.into()
            );
        }
        // For a tenant's upload, check the component from scratch. A cached result would come back faster,
        // which would reveal that another tenant has the same component. An upload for all tenants may use
        // the cache, because a key without a tenant can see all plugins anyway.
        let report = match &tenant {
            None => app.plugins.runtime.check(&bytes).await,
            Some(tenant) => app.plugins.runtime.check_anew(tenant, &bytes).await,
        };
        if !report.is_ok() {
            return Err(refused(&report));
        }
        // The check above has already compiled the component, so this call loads it from memory.
        let plugin = app.plugins.runtime.load(&bytes).await.map_err(|error| AppError::internal(&error))?;
        let description = plugin.description();
        let taken = app.plugins.loaded()?.installed().into_iter().find(|one| {
            let other = one.plugin.description();
            one.source.is_shipped() && other.name == description.name && other.version == description.version
        });
        if let Some(taken) = taken {
            return Err(AppError::conflict(format!(
                "{} {} comes with this host and is another component, {}; a new component needs a new version",
                description.name,
                description.version,
                taken.plugin.digest()
            )));
        }
        let now = Timestamp::now();
        let record = PluginRecord {
            digest: digest.clone(),
            name: description.name.clone(),
            version: description.version.clone(),
            size: received.size,
            tenant: tenant.clone(),
            uploaded_by: by,
            uploaded: now,
            pulled: received.pulled,
        };
        app.conductor.put_blob(bytes).await?;
        let new = Box::new(record.clone());
        let applied = match namesake(&app, tenant.as_ref(), (&record.name, &record.version)) {
            Some(old) if replace => {
                let command = Command::ReplacePlugin { replaced: old.digest.clone(), plugin: new, at: now };
                let applied = app.gate.commit(permit, command).await?;
                app.plugins.catalogue.remove_uploaded(&old.digest, tenant.as_ref());
                applied
            }
            _ => app.gate.commit(permit, Command::InstallPlugin { plugin: new, at: now }).await?,
        };
        app.plugins.catalogue.add_uploaded(plugin, &record);
        drop(slot);
        let plugin = there(&app, digest, tenant.as_ref()).ok_or_else(|| {
            // A concurrent request has just removed the plugin.
            AppError::conflict(format!(
                "{} {} was removed while it was installed",
                record.name, record.version
            ))
        })?;
        tracing::info!(
            plugin = record.name,
            version = record.version,
            digest = digest.as_str(),
            tenant = tenant.as_deref(),
            "plugin installed"
        );
        Ok(InstalledPlugin { plugin, is_new: applied == Applied::Done })
    }
}

/// Merges the records of two pulls of the same component, perhaps from different mirrors. The earlier
/// signatures and the pinned tag are kept.
fn joined(mut new: Pulled, before: Option<Pulled>) -> Pulled {
    const MAX_KEPT: usize = 32;
    if let Some(mut before) = before {
        before.signatures.retain(|one| !new.signatures.contains(one));
        new.signatures.append(&mut before.signatures);
        new.signatures.truncate(MAX_KEPT);
        if before.manifest == new.manifest {
            new.reference = before.reference;
        }
    }
    new
}

fn namesake(app: &App, tenant: Option<&TenantName>, (name, version): (&str, &str)) -> Option<PluginRecord> {
    app.conductor
        .registry()
        .plugins()
        .find(|old| old.tenant.as_ref() == tenant && old.name == name && old.version == version)
        .cloned()
}

/// Returns the installed plugin with this digest, if it belongs to the tenant or ships with the host.
fn there(app: &App, digest: &str, tenant: Option<&TenantName>) -> Option<Installed> {
    app.plugins.catalogue.installed().into_iter().find(|one| {
        one.plugin.digest() == digest
            && match &one.source {
                Source::BuiltIn(_) | Source::File(_) => true,
                Source::Uploaded { tenant: owner, .. } => owner.as_ref() == tenant,
            }
    })
}

/// Converts the report of a failed component check to an error. The error lists the same findings as
/// `plugin check`.
fn refused(report: &CheckReport) -> AppError {
    let errors = || report.findings.iter().filter(|finding| finding.severity == Severity::Error);
    // An error of the host's disk or compiler is not the component's fault.
    if let Some(own) = errors().find(|finding| finding.name == "io") {
        return AppError::internal(&io::Error::other(own.message.clone()));
    }
    let first = errors().next().map(|finding| finding.message.clone()).unwrap_or_default();
    AppError::InvalidPlugin { detail: first, findings: report.findings.clone() }
}
