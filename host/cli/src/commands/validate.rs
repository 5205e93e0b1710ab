//! `inquisitor validate`: reports all mistakes in a manifest at once, each with its location.

use std::collections::BTreeMap;
use std::process::ExitCode;

use inquisitor_executor::catalogue::Catalogue;
use inquisitor_manifest::{Code, Diagnostic, Diagnostics, Parsed, Style, Validated, render, validate_parsed};
use inquisitor_policy::default_tenant_name;
use inquisitor_report::StepOutcome;
use inquisitor_runtime::Runtime;
use serde::Serialize;
use serde_json::json;

use crate::args::{Global, Output, Validate};
use crate::layouts::LayoutStore;
use crate::settings::Settings;
use crate::{exit, host, input, print};

/// The machine-readable result for one file.
#[derive(Serialize)]
pub(crate) struct Report<'a> {
    file: &'a str,
    valid: bool,
    errors: usize,
    warnings: usize,
    /// The number of diagnostics that were left out because there were too many.
    omitted: usize,
    diagnostics: &'a [Diagnostic],
}

impl<'a> Report<'a> {
    pub(crate) fn new(file: &'a str, diagnostics: &'a Diagnostics) -> Self {
        Self {
            file,
            valid: !diagnostics.has_errors(),
            errors: diagnostics.errors(),
            warnings: diagnostics.warnings(),
            omitted: diagnostics.omitted(),
            diagnostics: diagnostics.as_slice(),
        }
    }
}

pub(crate) async fn run(global: &Global, settings: &Settings, args: &Validate) -> anyhow::Result<ExitCode> {
    let runtime = host::runtime(args.sources.cache_dir.as_deref(), settings)?;
    let catalogue = host::catalogue(&runtime, &args.sources, settings).await?;
    let mut code = 0;
    let mut documents = Vec::new();
    for path in &args.manifests {
        let manifest = match input::manifest(path) {
            Ok(manifest) => manifest,
            Err(error) => {
                print::note(&format!("error: {error:#}"));
                documents.push(json!({
                    "file": path.display().to_string(),
                    "valid": false,
                    "error": format!("{error:#}"),
                }));
                code = exit::USAGE;
                continue;
            }
        };
        let validated = checked(&runtime, &catalogue, &manifest, None, settings).await?;
        let diagnostics = &validated.diagnostics;
        if diagnostics.has_errors() {
            code = code.max(exit::ERROR);
        }
        if global.output != Output::Text {
            documents.push(serde_json::to_value(Report::new(&manifest.name, diagnostics))?);
        } else if diagnostics.is_empty() {
            print::text(&format!("{}: valid", manifest.name))?;
        } else {
            print::text(&rendered(&validated, print::color_stdout(global)))?;
        }
    }
    if global.output != Output::Text {
        print::document(global.output, &documents)?;
    }
    Ok(ExitCode::from(code))
}

/// Validates a manifest against the plugins of this machine. `inputs` has the values of the manifest's inputs.
/// With `None`, an input needs no value, and the plan must not be run.
///
/// # Errors
/// If the manifest names a layout, and the folder of layouts cannot be read.
pub(crate) async fn checked(
    runtime: &Runtime,
    catalogue: &Catalogue,
    manifest: &input::Text,
    inputs: Option<&BTreeMap<String, String>>,
    settings: &Settings,
) -> anyhow::Result<Validated> {
    let mut parsed = match inputs {
        Some(inputs) => manifest.parsed().with_inputs(inputs.clone()),
        None => manifest.parsed().allow_missing_inputs(),
    };
    parsed = parsed.with_serial_ports(settings.serial_port.clone());
    if parsed.names_layout() {
        let layouts = LayoutStore::open(None, settings)?.all();
        parsed = parsed.with_layouts(|name| layouts.parameter(name));
    }
    let mut validated = validate_parsed(parsed, catalogue);
    if validated.diagnostics.has(Code::PluginNotLoaded) {
        host::load_used(catalogue, runtime, &validated).await;
        validated = validate_parsed(validated.parsed, catalogue);
    }
    Ok(catalogue.check_scripts(runtime, default_tenant_name(), validated).await)
}

/// Renders the diagnostics as readable text, with the relevant source underlined.
pub(crate) fn rendered(validated: &Validated, color: bool) -> String {
    let style = if color { Style::Coloured } else { Style::Plain };
    render(&validated.parsed, &validated.diagnostics, style)
}

/// The outcome name of a step whose instrument could not reach its device.
const UNAVAILABLE: &str = "unavailable";

/// Formats the runtime failures of the manifest's scripts, with their locations. Returns `None` if no script
/// failed.
pub(crate) fn failed_scripts(parsed: &Parsed, steps: &[StepOutcome], color: bool) -> Option<String> {
    let found = steps
        .iter()
        // Skip steps whose device was unavailable, because that is not a mistake in the manifest.
        .filter(|step| step.outcome.name() != UNAVAILABLE)
        .filter_map(|step| parsed.script_failure(step.instrument.as_deref()?, step.message.as_deref()?))
        .fold(Diagnostics::default(), Diagnostics::with);
    let style = if color { Style::Coloured } else { Style::Plain };
    (!found.is_empty()).then(|| render(parsed, &found, style))
}
