//! Checks the scripts in manifests before anything runs. Opening a script's plugin compiles the script
//! without running it.

use std::time::Duration;

use inquisitor_manifest::spec::Parameters;
use inquisitor_manifest::{Diagnostic, Validated};
use inquisitor_runtime::request::{Facts, Limits, SessionRequest};
use inquisitor_runtime::{Plugin, Runtime};
use inquisitor_values::{Failure, TenantName};

use super::view::View;

/// The total time for checking all scripts of a manifest, including waits for memory. It is short because a
/// user is waiting for the result.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The bytes of memory that compiling a script may take, in addition to its plugin's initial memory.
const MEMORY: u64 = 64 << 20;

pub(super) async fn check(
    plugins: &View,
    runtime: &Runtime,
    tenant: &TenantName,
    mut validated: Validated,
) -> Validated {
    let end = tokio::time::Instant::now() + TIMEOUT;
    let mut found: Vec<Diagnostic> = Vec::new();
    let parsed = &validated.parsed;
    let scripts = parsed.scripts(plugins);
    for script in scripts {
        let Some(plugin) = plugins
            .installed()
            .find(|one| one.info.digest == script.plugin.digest)
            .map(|one| one.plugin.clone())
        else {
            continue;
        };
        let opening = open(runtime, tenant, &plugin, script.instrument.parameters.clone());
        found.extend(match tokio::time::timeout_at(end, opening).await {
            Ok(None) => None,
            Ok(Some(Failure::InvalidParameters { pointer, message })) => {
                Some(parsed.script_mistake(&script, &pointer, &message))
            }
            Ok(Some(failure)) => Some(parsed.script_not_checked(&script, &failure.to_string())),
            Err(_) => Some(parsed.script_not_checked(&script, "that took longer than a second")),
        });
    }
    for diagnostic in found {
        validated.diagnostics = validated.diagnostics.with(diagnostic);
    }
    if validated.diagnostics.has_errors() {
        validated.plan = None;
    }
    validated
}

/// Opens the plugin and closes it again. Returns the failure if the plugin did not open.
async fn open(
    runtime: &Runtime,
    tenant: &TenantName,
    plugin: &Plugin,
    parameters: Parameters,
) -> Option<Failure> {
    let memory = plugin.description().minimum_memory + MEMORY;
    let _memory =
        runtime.memory().wait(Some(tenant), usize::try_from(memory >> 20).unwrap_or(usize::MAX)).await;
    let request = SessionRequest {
        parameters,
        facts: Facts::default(),
        limits: Limits { memory, wall: TIMEOUT, ..Limits::default() },
        ..SessionRequest::default()
    };
    match plugin.open(request).await {
        Ok(session) => {
            session.finish().await;
            None
        }
        Err(report) => report.result.err(),
    }
}
