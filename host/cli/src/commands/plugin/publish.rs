//! `inquisitor plugin publish`: puts a component into an OCI registry.

use std::process::ExitCode;

use anyhow::{Context as _, bail};
use inquisitor_registry::Publication;
use inquisitor_runtime::Description;
use serde_json::json;

use super::build;
use crate::args::Global;
use crate::args::plugin::PluginPublish;
use crate::settings::Settings;
use crate::{host, print, registry, shipped};

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    args: &PluginPublish,
) -> anyhow::Result<ExitCode> {
    let bytes = shipped::component(&build::if_project(&args.file)?).await?;
    let file = args.file.display().to_string();
    let runtime = host::runtime(args.cache_dir.as_deref(), settings)?;
    let report = host::compiling(&runtime, &file, runtime.check(&bytes)).await;
    let Description { name, version, summary, .. } =
        report.description.as_ref().filter(|_| report.is_ok()).with_context(|| {
            format!("{file} is no plugin that a host runs; `inquisitor plugin check` says why")
        })?;
    let tagged = args
        .reference
        .tag
        .as_deref()
        .and_then(|tag| semver::Version::parse(tag.trim_start_matches('v')).ok());
    if let Some(tagged) = tagged.filter(|tagged| !tagged.to_string().starts_with(version)) {
        bail!("{file} is version {version}, but the tag says {tagged}; build it again, or change the tag");
    }
    let plugin = Publication {
        component: bytes.into_owned().into(),
        name,
        version,
        summary,
        imports: &report.imports,
        exports: &report.exports,
    };
    let pinned = registry::client(args.reference.clone()).await?.publish(plugin).await?.to_string();
    print::note(&format!("published {name} {version} as {}", args.reference));
    let document = json!({ "name": name, "version": version, "digest": report.digest, "reference": pinned });
    print::result(global.output, &document, || Ok(pinned.trim_start_matches("oci://").to_owned()))?;
    Ok(ExitCode::SUCCESS)
}
