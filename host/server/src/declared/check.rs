//! Checks a declared file: what it wants, or what is wrong with it.

use inquisitor_conductor::Registry;
use inquisitor_engine::gating::DEFAULT_TENANT;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::{Diagnostic, Diagnostics, Style, compile, parse_bytes, render};

use super::plan::Wanted;
use crate::app::App;

/// Diagnostics that are kept of a file; the rest are counted.
const KEPT_DIAGNOSTICS: usize = 20;
/// Bytes of the rendered diagnostics that go to the log.
const MAX_RENDERED: usize = 16 << 10;

/// What was found in a file.
#[derive(Debug, Clone)]
pub(super) struct Checked {
    /// SHA-256 of the text; `None` if it could not be read.
    pub(super) digest: Option<String>,
    /// The tenant, if the manifest could be parsed.
    pub(super) tenant: Option<String>,
    /// The manifest's id, if the manifest could be parsed.
    pub(super) manifest_id: Option<String>,
    /// Version of the registry that the file was checked against. `None` forces another check.
    pub(super) registry: Option<u64>,
    /// What it wants, or why it cannot be used.
    pub(super) wanted: Result<Wanted, String>,
    pub(super) diagnostics: Vec<Diagnostic>,
    pub(super) errors: usize,
    pub(super) warnings: usize,
    /// The diagnostics as text for people.
    pub(super) rendered: String,
}

impl Checked {
    /// A file that cannot even be read.
    pub(super) fn unreadable(message: String) -> Self {
        Self {
            digest: None,
            tenant: None,
            manifest_id: None,
            registry: None,
            wanted: Err(message),
            diagnostics: Vec::new(),
            errors: 0,
            warnings: 0,
            rendered: String::new(),
        }
    }
}

/// Parse and compile a file with the plugins of the tenant that it names. The plan is `None` if the file cannot be run.
pub(super) fn check(name: &str, bytes: &[u8], registry: &Registry, app: &App) -> (Checked, Option<Plan>) {
    let parsed = parse_bytes(name, bytes);
    let tenant = parsed
        .manifest
        .as_ref()
        .map(|manifest| manifest.tenant.clone().unwrap_or_else(|| DEFAULT_TENANT.to_owned()));
    let unknown = tenant.as_deref().filter(|tenant| registry.tenant(tenant).is_none());
    let viewer = tenant.as_deref().unwrap_or(DEFAULT_TENANT);
    let parsed = parsed.with_files(|folder| app.readable_files(viewer, folder));
    let view = app.catalogue.visible_to(viewer);
    let (plan, found) = compile(&parsed, &view);
    let diagnostics = parsed.diagnostics.clone().merged(found);
    let wanted = match (&plan, unknown) {
        (_, Some(unknown)) => Err(format!("there is no tenant `{unknown}`; create it, or name another one")),
        (None, None) => Err(format!("the manifest has mistakes: {}", diagnostics.summary())),
        (Some(plan), None) => Ok(Wanted {
            tenant: tenant.clone().unwrap_or_else(|| DEFAULT_TENANT.to_owned()),
            manifest_id: plan.manifest_id.clone(),
            digest: plan.manifest_digest.clone(),
            continuous: plan.is_continuous(),
        }),
    };
    let plan = plan.filter(|_| wanted.is_ok());
    let manifest_id =
        parsed.manifest.as_ref().map(|manifest| manifest.id.clone()).filter(|id| !id.is_empty());
    let checked = Checked {
        digest: Some(parsed.digest.clone()),
        tenant,
        manifest_id,
        registry: Some(registry.version),
        wanted,
        errors: diagnostics.errors(),
        warnings: diagnostics.warnings(),
        rendered: rendered(&parsed, &diagnostics),
        diagnostics: diagnostics.iter().take(KEPT_DIAGNOSTICS).cloned().collect(),
    };
    (checked, plan)
}

fn rendered(parsed: &inquisitor_manifest::Parsed, diagnostics: &Diagnostics) -> String {
    if diagnostics.is_empty() {
        return String::new();
    }
    let mut text = render(parsed, diagnostics, Style::Plain);
    if text.len() > MAX_RENDERED {
        text.truncate(text.floor_char_boundary(MAX_RENDERED));
        text.push_str("\n…");
    }
    text
}
