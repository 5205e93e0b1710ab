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
use inquisitor_manifest::pattern::{folder_of, name_of};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_manifest::{
    Diagnostics, Edition, Selector, Validated, differences, parse_as_planned, parse_stored, validate_parsed,
};
use inquisitor_policy::Origin;
use inquisitor_runtime::Plugin;
use inquisitor_values::{Digest, InstrumentId};

use crate::admission::submit::invalid;
use crate::state::{App, off_thread};

/// The component that each of some instruments should get.
pub(super) type Components = BTreeMap<InstrumentId, Digest>;

/// Returns the plan of `inquiry` with the `wanted` components, and its warnings. An instrument keeps its own component if the
/// manifest names that one.
pub(super) async fn recompile(
    app: &App,
    inquiry: &Inquiry,
    wanted: &Components,
) -> Result<(Plan, Diagnostics)> {
    recompile_with_files(app, inquiry, wanted, BTreeSet::new()).await
}

/// Like [`recompile`], but the manifest's patterns also match the files at these `paths`.
pub(in crate::admission) async fn recompile_with_files(
    app: &App,
    inquiry: &Inquiry,
    wanted: &BTreeMap<InstrumentId, Digest>,
    paths: BTreeSet<String>,
) -> Result<(Plan, Diagnostics)> {
    let text = app.conductor.blob(&inquiry.manifest).await?;
    compile(app, inquiry, text, wanted, paths).await
}

/// Like [`recompile`], with `text` in place of the inquiry's manifest.
pub(super) async fn recompile_text(
    app: &App,
    inquiry: &Inquiry,
    text: Vec<u8>,
    wanted: &Components,
) -> Result<(Plan, Diagnostics)> {
    compile(app, inquiry, text, wanted, BTreeSet::new()).await
}

async fn compile(
    app: &App,
    inquiry: &Inquiry,
    text: Vec<u8>,
    wanted: &Components,
    mut paths: BTreeSet<String>,
) -> Result<(Plan, Diagnostics)> {
    paths.extend(inquiry.plan.sources().flat_map(Substrate::files).map(|file| file.path));
    let names_in = move |folder: &str| {
        paths.iter().filter(|path| folder_of(path) == folder).map(|path| name_of(path).to_owned()).collect()
    };
    let name = match &inquiry.origin {
        Origin::Declared { file } => file.clone(),
        Origin::Local | Origin::Key { .. } => "manifest".to_owned(),
    };
    let (catalogue, preferred) = catalogue(app, &inquiry.plan, text.clone(), wanted).await?;
    let view = catalogue.everything().choosing(VersionChoice { preferred, ..VersionChoice::default() });
    let before = inquiry.plan.clone();
    let ports = app.execution.executor.serial_ports().settings();
    let compile = move || {
        in_own_edition(&before, |edition| {
            let parsed = parse_as_planned(&name, &text, edition, &before).with_serial_ports(ports.clone());
            validate_parsed(parsed.with_files(&names_in), &view)
        })
    };
    let validated = off_thread(compile).await?;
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
    text: Vec<u8>,
    wanted: &Components,
) -> Result<(Catalogue, BTreeSet<Digest>)> {
    let manifest = off_thread(move || parse_stored("manifest", &text, Edition::First).manifest).await?;
    let named = manifest.as_ref().map(|manifest| manifest.named_versions()).unwrap_or_default();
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

/// No inquiry stores the edition that has accepted its manifest. It is the edition that changes the least in the plan.
fn in_own_edition(before: &Plan, compile: impl Fn(Edition) -> Validated) -> Validated {
    let current = compile(Edition::Current);
    let first = compile(Edition::First);
    let distance = |validated: &Validated| {
        validated.plan.as_ref().map_or(usize::MAX, |plan| differences(before, plan).len())
    };
    if distance(&current) < distance(&first) { current } else { first }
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
