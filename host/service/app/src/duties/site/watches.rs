//! Turns the watches that a site has got from its centre into declared manifests, and installs their plugins.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_api_types::manifests::State;
use inquisitor_journal::sites::SiteProblem;
use inquisitor_manifest::Severity;
use inquisitor_manifest::spec::ReceiverKind;
use inquisitor_notices::{NamedReceiver, OutdatedWatch};
use inquisitor_policy::{DEFAULT_TENANT, Role, default_tenant_name};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_site::protocol::{AssignedPlugin, Assignment};
use inquisitor_site::{Connection, Membership, write_whole};
use inquisitor_values::{Digest, InquiryId};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::sync::Notify;

use crate::admission::plugins::install::{Installation, Received};
use crate::state::App;

/// How often the manifests are written again, because the site's receivers may have changed.
const EVERY: Duration = Duration::from_secs(5);
/// A plugin that could not be installed is fetched again after this time. The link may be metered.
const REFETCH_AFTER: Duration = Duration::from_secs(600);

/// Returns the principal that acts for the centre. It cannot change the site's policy.
pub(super) fn principal() -> Principal {
    Principal::new("centre", Role::Operator, &format!("centre-{}", uuid::Uuid::now_v7()))
}

/// Returns the names of the site's receivers of alarms.
pub(super) fn receivers(app: &App) -> Result<Vec<String>> {
    let all = app.conductor.all_saved::<NamedReceiver>(Some(default_tenant_name()))?.into_iter();
    Ok(all.filter(|one| one.value.receiver.kind != ReceiverKind::Heartbeat).map(|one| one.name).collect())
}

pub(super) struct Watches {
    /// The file that keeps the assignments for a start without the link.
    file: PathBuf,
    /// `None` until the centre has answered for the first time.
    assigned: Mutex<Option<Arc<[Assignment]>>>,
    changed: Notify,
    /// Why a watch has no manifest of its present revision, by its id.
    obstacles: Mutex<BTreeMap<String, String>>,
}

impl Watches {
    pub(super) fn load(app: &App) -> Self {
        let file = Membership::folder(&app.quotas.data_dir).join("assignments.json");
        // Without the file, the manifests stay as they are until the centre answers.
        let kept: Option<Vec<Assignment>> =
            std::fs::read(&file).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let watches =
            Self { file, assigned: Mutex::new(None), changed: Notify::new(), obstacles: Mutex::default() };
        if let Some(kept) = kept {
            watches.set(app, kept);
        }
        watches
    }

    fn set(&self, app: &App, assignments: Vec<Assignment>) {
        *app.uplink.certificates.write() =
            assignments.iter().map(|one| (file_name(one), one.certificates.clone())).collect();
        *self.assigned.lock() = Some(assignments.into());
        self.changed.notify_one();
    }

    pub(super) async fn assign(&self, app: &App, assignments: Vec<Assignment>) -> io::Result<()> {
        let file = self.file.clone();
        let json = serde_json::to_vec(&assignments)?;
        spawn_blocking(move || write_whole(&file, &json)).await.map_err(io::Error::other)??;
        self.set(app, assignments);
        Ok(())
    }

    pub(super) fn revisions(&self) -> Option<Vec<InquiryId>> {
        Some(self.assigned.lock().as_ref()?.iter().map(|one| one.revision.clone()).collect())
    }

    pub(super) fn has(&self, watch: &str) -> bool {
        self.assigned.lock().iter().flat_map(|all| all.iter()).any(|one| one.watch == watch)
    }

    /// Returns the names of the receivers that the centre tells, by watch.
    pub(super) fn told_by_centre(&self) -> BTreeMap<String, BTreeSet<String>> {
        let mut all = BTreeMap::new();
        for Assignment { watch, manifest, .. } in self.assigned.lock().iter().flat_map(|all| all.iter()) {
            let routes = manifest["alarms"]["notify"].as_array().into_iter().flatten();
            let names = routes.filter_map(|route| route["receiver"].as_str()).map(str::to_owned);
            all.insert(watch.clone(), names.collect());
        }
        all
    }

    /// Returns why watches do not run as the centre has written them.
    pub(super) fn problems(&self, app: &App) -> Vec<SiteProblem> {
        let directory = app.declared.get();
        let mut messages = self.obstacles.lock().clone();
        for assignment in self.assigned.lock().iter().flat_map(|all| all.iter()) {
            let Some(declared) = directory.files.get(&file_name(assignment)) else { continue };
            let mistake = declared.diagnostics.iter().find(|one| one.severity == Severity::Error);
            let message = mistake.map(|mistake| &mistake.message).or(declared.message.as_ref());
            if let Some(message) =
                message.filter(|_| matches!(declared.state, State::Broken | State::Pending))
            {
                messages.entry(assignment.watch.clone()).or_insert_with(|| message.clone());
            }
        }
        for outdated in app.conductor.all_saved::<OutdatedWatch>(None).unwrap_or_default() {
            let message = format!("it {}", outdated.value.in_words());
            messages.entry(outdated.value.watch).or_insert(message);
        }
        messages.into_iter().map(|(watch, message)| SiteProblem { watch, message }).collect()
    }

    /// Keeps the folder of manifests up to date.
    pub(super) async fn follow(&self, app: &Arc<App>, connection: &Connection) {
        let mut plugins = Plugins { app, connection, failures: HashMap::new() };
        loop {
            let assigned = self.assigned.lock().clone();
            if let Some(assigned) = assigned {
                let obstacles = match write_all(app, &assigned, &mut plugins).await {
                    Ok(obstacles) => obstacles,
                    Err(error) => assigned.iter().map(|one| (one.watch.clone(), error.clone())).collect(),
                };
                *self.obstacles.lock() = obstacles;
            }
            let _ = tokio::time::timeout(EVERY, self.changed.notified()).await;
        }
    }
}

/// The id of a watch may have characters that a file name cannot have.
fn file_name(assignment: &Assignment) -> String {
    let plain = assignment.watch.chars().filter(|one| one.is_ascii_alphanumeric() || *one == '-').take(40);
    format!("{}-{}.json", String::from_iter(plain), &Digest::of(&assignment.watch)[..8])
}

/// Returns why watches lack their plugins. Those go on with their earlier manifests.
async fn write_all(
    app: &App,
    assigned: &[Assignment],
    plugins: &mut Plugins<'_>,
) -> Result<BTreeMap<String, String>, String> {
    let receivers = receivers(app).map_err(|error| error.to_string())?;
    let mut obstacles = BTreeMap::new();
    let mut files = BTreeMap::new();
    for assignment in assigned {
        let mut manifest = assignment.manifest.clone();
        tell(&mut manifest, &receivers);
        let text = match plugins.pin(&mut manifest, &assignment.plugins).await {
            Ok(()) => Some(manifest.to_string()),
            Err(obstacle) => {
                obstacles.insert(assignment.watch.clone(), obstacle);
                None
            }
        };
        files.insert(file_name(assignment), text);
    }
    let folder = Membership::watches(&app.quotas.data_dir);
    let written =
        spawn_blocking(move || update_folder(&folder, &files)).await.map_err(io::Error::other).flatten();
    written.map(|()| obstacles).map_err(|error| format!("the manifest cannot be written: {error}"))
}

/// Replaces the receivers of a watch with the site's. One that the watch names keeps its delay.
fn tell(manifest: &mut Value, receivers: &[String]) {
    let Some(alarms) = manifest.get_mut("alarms").and_then(Value::as_object_mut) else { return };
    let written = alarms.get("notify").and_then(Value::as_array).cloned().unwrap_or_default();
    let route = |name: &String| {
        let named = written.iter().find(|route| route["receiver"] == *name);
        named.cloned().unwrap_or_else(|| json!({ "receiver": name }))
    };
    alarms.insert("notify".to_owned(), receivers.iter().map(route).collect());
}

/// Leaves the folder with exactly these files. A file without a text stays as it is.
fn update_folder(folder: &Path, files: &BTreeMap<String, Option<String>>) -> io::Result<()> {
    for (name, text) in files {
        let path = folder.join(name);
        if let Some(text) = text
            && std::fs::read(&path).ok().as_deref() != Some(text.as_bytes())
        {
            write_whole(&path, text.as_bytes())?;
        }
    }
    for entry in std::fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_name().to_str().is_some_and(|name| name.ends_with(".json") && !files.contains_key(name))
        {
            std::fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

struct Plugins<'a> {
    app: &'a Arc<App>,
    connection: &'a Connection,
    /// When and why a fetched component could not be installed.
    failures: HashMap<Digest, (Instant, String)>,
}

impl Plugins<'_> {
    /// Gives each instrument the centre's component, unless its plugin comes with both hosts.
    async fn pin(&mut self, manifest: &mut Value, plugins: &[AssignedPlugin]) -> Result<(), String> {
        let catalogue = &self.app.plugins.catalogue;
        let mut shipped = catalogue.unloaded();
        shipped.extend(
            catalogue
                .installed()
                .iter()
                .filter(|one| one.source.is_shipped())
                .map(|one| one.info.name.clone()),
        );
        let instruments = manifest.get_mut("instruments").and_then(Value::as_array_mut).into_iter().flatten();
        for (instrument, AssignedPlugin { name, digest, is_shipped }) in instruments.zip(plugins) {
            if *is_shipped && shipped.contains(name) {
                continue;
            }
            self.provide(digest)
                .await
                .map_err(|why| format!("the plugin `{name}` is not installed: {why}"))?;
            if let Some(fields) = instrument.as_object_mut() {
                fields.insert("type".to_owned(), format!("{name}@sha256:{digest}").into());
            }
        }
        Ok(())
    }

    async fn provide(&mut self, digest: &Digest) -> Result<(), String> {
        let app = self.app;
        if app.plugins.catalogue.installed().iter().any(|one| one.plugin.digest() == digest.as_str()) {
            return Ok(());
        }
        if let Some((_, why)) = self.failures.get(digest).filter(|(at, _)| at.elapsed() < REFETCH_AFTER) {
            return Err(why.clone());
        }
        let component = self.connection.plugin(digest).await.map_err(|error| error.to_string())?;
        let received = Received::of(app, component, None);
        let install = async {
            Installation::begin::<AppError>(app, &principal(), Some(DEFAULT_TENANT), true, received)
                .await?
                .run()
                .await
        };
        let Err(error) = install.await else { return Ok(()) };
        self.failures.insert(digest.clone(), (Instant::now(), error.detail_with_remedies()));
        Err(error.detail_with_remedies())
    }
}
