//! Compiles the manifest of a running watch with other components. Everything else comes from the watch's plan, so a move
//! reads no file, layout or certificate again.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{find_tenant, signers};
use inquisitor_engine::Submission;
use inquisitor_executor::catalogue::{Catalogue, VersionChoice};
use inquisitor_journal::lineage::Succession;
use inquisitor_journal::{AttemptStore as _, Inquiry};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Manifest, Substrate};
use inquisitor_manifest::{Diagnostics, Selector, parse_as_planned, validate_parsed};
use inquisitor_policy::Origin;
use inquisitor_runtime::Plugin;
use inquisitor_values::{Digest, InstrumentId};

use crate::admission::submit::invalid;
use crate::state::{App, off_thread};

/// The component that each of some instruments should get.
pub(in crate::admission) type Components = BTreeMap<InstrumentId, Digest>;

/// What should be different in the new plan.
#[derive(Default)]
pub(in crate::admission) struct Change {
    /// An instrument keeps its own component if the manifest names that one.
    pub(in crate::admission) components: Components,
    /// The paths of further files that the manifest's patterns match.
    pub(in crate::admission) new_paths: BTreeSet<String>,
    /// The text that replaces the manifest.
    pub(in crate::admission) text: Option<String>,
}

impl Change {
    pub(super) fn of_components(components: &Components) -> Self {
        Self { components: components.clone(), ..Self::default() }
    }
}

/// Returns the plan of `inquiry` with the change, and its warnings.
pub(in crate::admission) async fn recompile(
    app: &App,
    inquiry: &Inquiry,
    change: Change,
) -> Result<(Plan, Diagnostics)> {
    let Change { components, new_paths, text } = change;
    let text = match text {
        Some(text) => text.into_bytes(),
        None => app.conductor.blob(&inquiry.manifest).await?,
    };
    let name = match &inquiry.origin {
        Origin::Declared { file } => file.clone(),
        Origin::Local | Origin::Key { .. } => "manifest".to_owned(),
    };
    let before = inquiry.plan.clone();
    let ports = app.execution.executor.serial_ports().settings();
    let parsed =
        off_thread(move || parse_as_planned(&name, &text, &before, &new_paths).with_serial_ports(ports))
            .await?;
    let (catalogue, preferred) = catalogue(app, &inquiry.plan, parsed.manifest.as_ref(), &components).await?;
    let view = catalogue.everything().choosing(VersionChoice { preferred, ..VersionChoice::default() });
    let validated = off_thread(move || validate_parsed(parsed, &view)).await?;
    let tenant = &inquiry.bounds.tenant;
    let validated = catalogue.check_scripts(&app.plugins.runtime, tenant, validated).await;
    let Some(mut plan) = validated.plan else { return Err(invalid(&validated.diagnostics)) };
    let registry = app.conductor.registry();
    signers::name_in(&mut plan, &registry, find_tenant(&registry, tenant)?);
    keep_sent_files(&mut plan, &inquiry.plan);
    Ok((plan, validated.diagnostics))
}

/// Returns whether each of the instruments has its `wanted` component in the plan.
pub(super) fn has_all(plan: &Plan, wanted: &Components) -> bool {
    wanted
        .iter()
        .all(|(id, digest)| plan.instruments.get(id).is_some_and(|planned| planned.digest == *digest))
}

/// Returns a submission of `plan`, with the manifest, the bounds and the origin of `inquiry`.
pub(in crate::admission) async fn submission(
    app: &App,
    inquiry: &Inquiry,
    plan: Plan,
    succession: Succession,
) -> Result<Submission> {
    let manifest = String::from_utf8_lossy(&app.conductor.blob(&inquiry.manifest).await?).into_owned();
    Ok(Submission {
        bounds: inquiry.bounds.clone(),
        origin: inquiry.origin.clone(),
        succession: Some(succession),
        ..Submission::local(plan, manifest, inquiry.base_dir.clone().map(PathBuf::from))
    })
}

/// Returns a catalogue of just the components of the new plan, and those of them that the manifest does not name.
async fn catalogue(
    app: &App,
    before: &Plan,
    manifest: Option<&Manifest>,
    wanted: &Components,
) -> Result<(Catalogue, BTreeSet<Digest>)> {
    let named = manifest.map(Manifest::named_versions).unwrap_or_default();
    let mut plugins = Vec::new();
    let mut unnamed = BTreeSet::new();
    for (id, instrument) in &before.instruments {
        let digest = wanted.get(id).unwrap_or(&instrument.digest);
        let mut plugin = load(app, digest).await?;
        match named.get(id.as_str()) {
            Some(Selector::Version(version)) if *version == plugin.description().version => {}
            Some(_) => plugin = load(app, &instrument.digest).await?,
            None => {
                unnamed.insert(digest.clone());
            }
        }
        plugins.push((plugin, PathBuf::new()));
    }
    Ok((Catalogue::of_all(plugins), unnamed))
}

pub(super) async fn load(app: &App, digest: &Digest) -> Result<Plugin> {
    app.execution.executor.plugin(digest).await.map_err(AppError::conflict)
}

/// Lets the plan read the stored files that came with the manifest.
fn keep_sent_files(plan: &mut Plan, before: &Plan) {
    let sent = before.sent_files();
    for source in plan.sources_mut() {
        let mut files = source.files();
        if files.iter().any(|file| sent.contains_key(&file.path)) {
            for file in &mut files {
                file.sent = sent.get(&file.path).cloned();
            }
            *source = Substrate::of_files(files, source.parameters().clone());
        }
    }
}
