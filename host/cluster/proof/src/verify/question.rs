//! Loads the plugins of a bundle, and checks that the bundle's plan matches its manifest.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use inquisitor_executor::catalogue::{Catalogue, VersionChoice};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_manifest::{parse_as_planned, validate_parsed};
use inquisitor_runtime::{Plugin, Runtime};
use inquisitor_values::Digest;

use super::audit::{Audit, Result, parse};
use super::auditor::Auditor;
use super::compare::first_difference;
use super::describe;
use super::ledger::Stated;
use super::verification::Difference;
use crate::entries::Submitted;
use crate::layout::{self, MANIFEST, PLAN};

/// The plan of a bundle, with its plugins.
pub(super) struct Question {
    pub(super) plan: Plan,
    /// The loaded plugins, by digest.
    pub(super) plugins: BTreeMap<Digest, Plugin>,
    /// The first difference between the plan and the one that this program compiles from the manifest.
    pub(super) mismatch: Option<String>,
}

/// Loads the plan and its plugins, and compares the plan with the manifest. Returns `None` if this machine
/// cannot load one of the plugins.
pub(super) async fn check(
    audit: &mut Audit,
    auditor: &Auditor<'_>,
    runtime: &Runtime,
    submitted: &Stated<Submitted>,
) -> Result<Option<Question>> {
    let manifest = audit.pinned(MANIFEST, &submitted.said.manifest, &submitted.member)?;
    let plan: Plan = parse(PLAN, &audit.pinned(PLAN, &submitted.said.plan, &submitted.member)?)?;
    for (path, sent) in plan.sent_files() {
        audit.pinned_if_there(&layout::input(&sent.sha256, &path), &sent.sha256, PLAN);
    }
    describe::setup(&mut audit.found, &plan, "");
    let signed = BTreeSet::from_iter(
        plan.instruments.values().filter_map(|one| Some((&one.plugin, one.signer.as_ref()?))),
    );
    audit.found.not_proved.extend(signed.into_iter().map(|(plugin, signer)| {
        format!("That the plugin {plugin} was signed by {signer}. The host states that it checked this.")
    }));
    let mut plugins = BTreeMap::new();
    for digest in plan.instruments.values().map(|instrument| &instrument.digest) {
        if !plugins.contains_key(digest) {
            let path = layout::plugin(digest);
            let component = audit.pinned(&path, digest, PLAN)?;
            // Do not compile a component that was changed, because compiling may take minutes.
            if audit.found.differences.iter().any(|difference| difference.member == path) {
                return Err(Difference::new(path, "it was changed"));
            }
            if !(auditor.may_run)(digest) {
                audit.give_up(format!("No step was replayed, because your key may not run {path} on this host. `inquisitor verify` runs it on your own machine."));
                return Ok(None);
            }
            match runtime.load(&component).await {
                Ok(plugin) => plugins.insert(digest.clone(), plugin),
                Err(error) => {
                    audit.give_up(format!(
                        "No step was replayed, because this machine cannot load {path}: {error}."
                    ));
                    return Ok(None);
                }
            };
        }
    }
    let catalogue = Catalogue::of_all(
        plugins.iter().map(|(digest, plugin)| (plugin.clone(), PathBuf::from(layout::plugin(digest)))),
    );
    // The verification prints what the plan gives to the manifest here.
    let parsed = parse_as_planned(MANIFEST, &manifest, &plan, &BTreeSet::new());
    // An instrument that names no version may have kept an older one than another instrument names.
    let preferred = parsed.manifest.iter().flat_map(|written| plan.unnamed_components(written)).collect();
    let view = catalogue.everything().choosing(VersionChoice { preferred, ..VersionChoice::default() });
    let mismatch = match validate_parsed(parsed, &view).plan {
        Some(compiled) => first_difference(&unsent(plan.clone()), &unsent(compiled), "the manifest"),
        None => Some(format!("{MANIFEST} is not a valid manifest")),
    };
    Ok(Some(Question { plan, plugins, mismatch }))
}

/// Removes the parts of a plan that cannot be derived from its manifest. These are the digests of the files
/// that were sent with the submission, and the plugins' signers.
fn unsent(mut plan: Plan) -> Plan {
    plan.instruments.values_mut().for_each(|instrument| instrument.signer = None);
    for source in plan.sources_mut() {
        let mut files = source.files();
        if !files.is_empty() {
            files.iter_mut().for_each(|file| file.sent = None);
            *source = Substrate::of_files(files, source.parameters().clone());
        }
    }
    plan
}
