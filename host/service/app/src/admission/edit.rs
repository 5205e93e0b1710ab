//! An edit changes only what it names. So its draft gets everything that the running watch has taken from elsewhere: the
//! versions of its plugins, the values of its inputs, its layouts and its certificates.

use std::collections::BTreeMap;

use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_journal::{AttemptStore as _, Inquiry};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Input, InputKind, Manifest};
use inquisitor_manifest::{Edition, digest, parse_stored};
use inquisitor_values::{InquiryId, WatchId};

use super::draft::{Draft, Edited};
use super::inputs::Inputs;
use crate::state::App;

/// If the draft is an edit, gives it what the watch has taken from elsewhere. `manifest` is the draft's text.
pub(super) async fn inherit(
    app: &App,
    principal: &Principal,
    draft: &mut Draft,
    manifest: &Manifest,
) -> Result<()> {
    let before = match &draft.edits {
        None => None,
        Some(Edited::Running) => running(app, principal, draft, manifest).await?,
        Some(Edited::Inquiry(id)) => Some(id.clone()),
    };
    let Some(before) = before else { return Ok(()) };
    let Some(before) = app.conductor.definition(&before).await? else { return Ok(()) };
    if !before.plan.is_continuous() {
        return Ok(());
    }
    draft.preferred = before.plan.unnamed_components(manifest);
    // The same text again can only be meant to read the layouts and the certificates anew.
    if digest(&draft.text) != before.plan.manifest_digest {
        draft.layouts = before.plan.layouts();
        keep_certificates(draft, &before.plan);
    }
    if draft.declared.is_none() {
        let mut given = given_inputs(app, principal, &before).await?;
        given.retain(|name, _| manifest.inputs.iter().any(|(declared, _)| declared == name));
        match &mut draft.inputs {
            Inputs::Given(own) => {
                given.append(own);
                *own = given;
            }
            Inputs::Unknown if given.is_empty() => {}
            Inputs::Unknown => draft.inputs = Inputs::Given(given),
        }
    }
    Ok(())
}

/// Returns the running watch that has the manifest's id.
async fn running(
    app: &App,
    principal: &Principal,
    draft: &Draft,
    manifest: &Manifest,
) -> Result<Option<InquiryId>> {
    // The validation reports a tenant that the principal does not see.
    let Ok(tenant) = app.gate.tenant_of(principal, manifest.tenant.as_deref()) else { return Ok(None) };
    let watch = WatchId::new(&tenant, &manifest.id);
    if !principal.sees_manifest(&watch) {
        return Ok(None);
    }
    if draft.declared.is_none() {
        // Another member may have accepted the last edit a moment ago.
        app.conductor.linearize().await?;
    }
    Ok(app.conductor.running_of(&watch)?)
}

/// A certificate that comes with the edit is part of it. So is one in the directory of declared manifests.
fn keep_certificates(draft: &mut Draft, before: &Plan) {
    if draft.declared.is_some() {
        return;
    }
    for (path, calibration) in before.calibrations_from_files() {
        if !draft.files.0.contains_key(path) {
            draft.certificates.insert(path.to_owned(), calibration.clone());
        }
    }
}

/// Returns the values of the inputs that differ from their defaults, so that an edit can change a default.
async fn given_inputs(
    app: &App,
    principal: &Principal,
    before: &Inquiry,
) -> Result<BTreeMap<String, String>> {
    let mut given: BTreeMap<String, String> =
        before.plan.inputs.iter().map(|input| (input.name.clone(), input.text())).collect();
    if given.is_empty() {
        return Ok(given);
    }
    let text = app.conductor.blob(&before.manifest).await?;
    let parse = move || parse_stored("manifest", &text, Edition::First).manifest;
    if let Some(manifest) = app.in_turn(principal, parse).await? {
        for (name, input) in &manifest.inputs {
            if given.get(name).is_some_and(|value| is_default(input, value)) {
                given.remove(name);
            }
        }
    }
    Ok(given)
}

fn is_default(input: &Input, value: &str) -> bool {
    let Some(default) = &input.default else { return false };
    match input.kind {
        InputKind::Number | InputKind::Integer => default.parse::<f64>() == value.parse::<f64>(),
        InputKind::String | InputKind::Boolean => default == value,
    }
}
