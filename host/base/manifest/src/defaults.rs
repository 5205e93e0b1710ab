//! The defaults that depend on other fields of the manifest. Every other default is written in its field's
//! declaration.

use std::collections::BTreeSet;

use crate::declare::{At, Declared, Key};
use crate::pattern::{self, unique};
use crate::spec::{
    Artifact, ArtifactFormat, ArtifactKind, Concurrency, Instrument, MAX_HISTORY, MAX_WORKERS, Manifest,
    Phase, ProtocolKind, Requirement, Substrate, WrittenExecution, WrittenMonitoring,
};

/// The number of hex digits of the text's digest that appear in a manifest's default id.
const ID_DIGITS: usize = 12;
/// The maximum number of instruments that a manifest's default name lists.
const NAMED_INSTRUMENTS: usize = 3;

/// Fills in the defaults of a manifest that was read from `body`. `digest` is the digest of the whole text.
pub(crate) fn fill(manifest: &mut Manifest, body: At<'_>, resource_name: Option<String>, digest: &str) {
    fill_instrument_ids(&mut manifest.instruments, body);
    fill_requirement_ids(&mut manifest.requirements, body);
    fill_id_and_name(manifest, body, resource_name, digest);
    fill_execution(manifest, body);
    fill_artifact_formats(&mut manifest.reporting.artifacts);
    if !asks_for_monitoring(body) {
        manifest.monitoring = None;
    }
}

/// Fills in the default phases of a Kubernetes resource that has no protocol. A resource gets more default
/// phases than a plain manifest does.
pub(crate) fn fill_resource_protocol(manifest: &mut Manifest, body: At<'_>) {
    if body.get(Manifest::PROTOCOL).is_some() {
        return;
    }
    let mut names = vec!["initialization", "execution"];
    if body.get(Manifest::ANALYSIS).is_some() {
        names.push("analysis");
    }
    if body.get(Manifest::REPORTING).is_some() {
        names.push("reporting");
    }
    manifest.protocol.phases = names.into_iter().map(|name| Phase::named(name.to_owned())).collect();
}

fn text(object: At<'_>, key: Key) -> Option<String> {
    object.get(key)?.text().map(str::to_owned)
}

fn fill_instrument_ids(instruments: &mut [Instrument], body: At<'_>) {
    let written = || body.items_of(Manifest::INSTRUMENTS);
    let mut taken: BTreeSet<String> = written().filter_map(|at| text(at, Instrument::ID)).collect();
    for (instrument, at) in instruments.iter_mut().zip(written()) {
        if text(at, Instrument::ID).is_none() {
            instrument.id = unique(&file_or_plugin_name(instrument), &mut taken);
        }
    }
}

fn file_or_plugin_name(instrument: &Instrument) -> String {
    if let Some(Substrate::File { path, .. }) = &instrument.source
        && !pattern::is_pattern(path)
        && let Some(name) = pattern::id_of(path)
    {
        return name;
    }
    instrument.plugin_name().to_owned()
}

fn fill_requirement_ids(requirements: &mut [Requirement], body: At<'_>) {
    let written = || body.items_of(Manifest::REQUIREMENTS);
    let mut taken: BTreeSet<String> = written().filter_map(|at| text(at, Requirement::ID)).collect();
    // Skip unreadable requirements, because the parsed manifest omits them.
    let readable = written().filter(|at| Requirement::read(*at).is_some());
    for (requirement, at) in requirements.iter_mut().zip(readable) {
        if text(at, Requirement::ID).is_none() {
            requirement.id = unique(&requirement.quantity, &mut taken);
        }
    }
}

/// A calibration certificate is a PDF, whereas any other artifact is Markdown by default.
fn fill_artifact_formats(artifacts: &mut [Artifact]) {
    for artifact in artifacts.iter_mut().filter(|one| one.kind == ArtifactKind::CalibrationCertificate) {
        artifact.format = ArtifactFormat::Pdf;
    }
}

fn fill_id_and_name(manifest: &mut Manifest, body: At<'_>, resource_name: Option<String>, digest: &str) {
    let id = text(body, Manifest::ID).or_else(|| resource_name.clone());
    if text(body, Manifest::NAME).is_none() {
        manifest.name = match resource_name.or_else(|| id.clone()) {
            Some(name) => name,
            None => name_from_instruments(&manifest.instruments),
        };
    }
    manifest.id = id.unwrap_or_else(|| default_id(digest));
}

fn name_from_instruments(instruments: &[Instrument]) -> String {
    let named: Vec<&str> = instruments.iter().take(NAMED_INSTRUMENTS).map(|one| one.id.as_str()).collect();
    match instruments.len() - named.len() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    }
}

fn fill_execution(manifest: &mut Manifest, body: At<'_>) {
    let concurrency = body.at(&[Manifest::EXECUTION, WrittenExecution::CONCURRENCY]);
    let max_workers = concurrency.and_then(Concurrency::read).and_then(|written| written.max_workers);
    // If the protocol runs steps concurrently and the manifest sets no limit on workers, default to the
    // maximum.
    if max_workers.is_none() && manifest.protocol.kind != ProtocolKind::Sequential {
        manifest.execution.max_workers = MAX_WORKERS;
    }
    if body.at(&[Manifest::EXECUTION, WrittenExecution::HISTORY]).is_none() {
        let needed = u32::try_from(manifest.history_needed()).unwrap_or(MAX_HISTORY).min(MAX_HISTORY);
        manifest.execution.history = manifest.execution.history.max(needed);
    }
}

/// Whether the manifest has any field about alarms or periods. Any such field turns monitoring on.
fn asks_for_monitoring(body: At<'_>) -> bool {
    body.get(WrittenMonitoring::ALARMS).is_some()
        || body.get(WrittenMonitoring::PERIOD).is_some()
        || body.items_of(Manifest::REQUIREMENTS).any(|at| at.get(Requirement::ALARM).is_some())
}

pub(crate) fn default_id(digest: &str) -> String {
    format!("inquiry-{}", digest.get(..ID_DIGITS).unwrap_or(digest))
}
