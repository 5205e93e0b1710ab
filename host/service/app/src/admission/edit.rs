//! An edit changes only what it names. So its draft gets everything that the running watch has taken from elsewhere: the
//! versions of its plugins, the values of its inputs, its layouts and its certificates.

use std::collections::BTreeMap;

use bytes::Bytes;
use futures::future::BoxFuture;
use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_journal::{AttemptStore as _, Inquiry, LineageStore as _};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Input, InputKind, Manifest};
use inquisitor_manifest::{Edition, digest, parse_stored};
use inquisitor_values::{InquiryId, WatchId};

use super::inputs::Inputs;
use super::validate::Draft;
use crate::state::App;

/// Makes the draft an edit of the running watch that has its manifest's id. Without such a watch, the draft stays as it is.
pub fn of_running<'a>(app: &'a App, principal: &'a Principal, draft: Draft) -> BoxFuture<'a, Result<Draft>> {
    Box::pin(async move {
        // The validation reports a manifest that cannot be read, and a tenant that the principal does not see.
        let Some(manifest) = parse(app, principal, draft.text.clone()).await? else { return Ok(draft) };
        let Ok(tenant) = app.gate.tenant_of(principal, manifest.tenant.as_deref()) else { return Ok(draft) };
        let watch = WatchId::new(&tenant, &manifest.id);
        if !principal.sees_manifest(&watch) {
            return Ok(draft);
        }
        if draft.declared.is_none() {
            // Another member may have accepted the last edit a moment ago.
            app.conductor.linearize().await?;
        }
        match app.conductor.running_of(&watch)? {
            Some(running) => inherit(app, principal, draft, &manifest, &running).await,
            None => Ok(draft),
        }
    })
}

/// Makes the draft an edit of the inquiry `before`, which the principal may read.
pub fn of<'a>(
    app: &'a App,
    principal: &'a Principal,
    draft: Draft,
    before: &'a InquiryId,
) -> BoxFuture<'a, Result<Draft>> {
    Box::pin(async move {
        match parse(app, principal, draft.text.clone()).await? {
            Some(manifest) => inherit(app, principal, draft, &manifest, before).await,
            None => Ok(draft),
        }
    })
}

async fn parse(app: &App, principal: &Principal, text: Bytes) -> Result<Option<Manifest>> {
    app.in_turn(principal, move || parse_stored("manifest", &text, Edition::First).manifest).await
}

async fn inherit(
    app: &App,
    principal: &Principal,
    mut draft: Draft,
    manifest: &Manifest,
    before: &InquiryId,
) -> Result<Draft> {
    let Some(before) = app.conductor.definition(before).await? else { return Ok(draft) };
    if !before.plan.is_continuous() {
        return Ok(draft);
    }
    draft.preferred = before.plan.unnamed_components(manifest);
    // The same text again can only be meant to read the layouts and the certificates anew.
    if digest(&draft.text) != before.plan.manifest_digest {
        draft.layouts = before.plan.layouts();
        keep_certificates(&mut draft, &before.plan);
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
    Ok(draft)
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
    if let Some(manifest) = parse(app, principal, text.into()).await? {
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
