//! Turns the text of a manifest into a plan, or into a list of its mistakes.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Principal, find_tenant, signers};
use inquisitor_api_types::inquiries::BroughtFile;
use inquisitor_executor::catalogue::VersionChoice;
use inquisitor_folder::confine::readable_files;
use inquisitor_manifest::{Code, Parsed, Validated, validate_parsed};
use inquisitor_substrate::layout::Layouts;
use inquisitor_values::TenantName;

use super::draft::Draft;
use super::edit;
use crate::plugins::LOAD_TIMEOUT;
use crate::queries::layouts;
use crate::queries::plugins::withdrawn;
use crate::state::{App, off_thread};
use crate::written_secrets::{self, Secrets};

/// Manifests above this size in bytes are compiled on a thread that may block. Compiling a manifest of this
/// size takes about a millisecond.
const LARGE_MANIFEST: usize = 16 << 10;

/// A manifest that was parsed and compiled. It has a plan unless it has mistakes.
pub struct Validation {
    /// The tenant that its inquiry would belong to.
    pub tenant: TenantName,
    /// The manifest, its diagnostics and its plan.
    pub validated: Validated,
    /// For each file that came with the manifest: the bytes to store, and the file's description for the
    /// client.
    pub files: Vec<(Vec<u8>, BroughtFile)>,
    /// The text that the plan was compiled from, if that may differ from the parsed one.
    pub(super) stored_text: Option<String>,
    /// The secrets that a submission saves.
    pub(crate) secrets: Secrets,
}

impl Validation {
    fn new(tenant: TenantName, validated: Validated, files: Vec<(Vec<u8>, BroughtFile)>) -> Self {
        Self { tenant, validated, files, stored_text: None, secrets: Secrets::new() }
    }

    /// Returns the name of an input for which the plan has no value. Only `Inputs::Unknown` leads to such a
    /// plan.
    pub(crate) fn missing_input(&self) -> Option<&str> {
        let plan = self.validated.plan.as_ref()?;
        let mut declared =
            self.validated.parsed.manifest.as_ref()?.inputs.iter().map(|(name, _)| name.as_str());
        declared.find(|name| plan.inputs.iter().all(|input| input.name != *name))
    }

    /// Returns the size of the manifest and its files, which counts against the tenant's quota immediately.
    pub(super) fn bytes(&self) -> usize {
        self.validated.parsed.text().len() + self.files.iter().map(|(blob, _)| blob.len()).sum::<usize>()
    }
}

/// Compiles a manifest with the plugins that its tenant sees, and checks its scripts. The plan has a reference in place
/// of each secret that is written out.
///
/// # Errors
/// Mistakes in the manifest are diagnostics, not errors. It is an error if the principal does not see the tenant, if
/// this member cannot use one of the plugins yet, or if a file was sent that the manifest does not name.
pub fn validate<'a>(
    app: &'a Arc<App>,
    principal: &'a Principal,
    mut draft: Draft,
) -> BoxFuture<'a, Result<Validation>> {
    Box::pin(async move {
        if !draft.files.is_empty() {
            draft = app.in_turn(principal, move || draft.with_targets()).await??;
        }
        let parsed = parse(app, principal, &draft).await?;
        if let Some(manifest) = &parsed.manifest {
            edit::inherit(app, principal, &mut draft, manifest).await?;
        }
        let written = validate_text(app, principal, draft.clone(), parsed).await?;
        let mut validation = without_secrets(app, principal, draft, written).await?;
        let Validation { tenant, validated, secrets, .. } = &mut validation;
        if let Some(plan) = &validated.plan {
            let inherited = written_secrets::of_predecessor(app, tenant, plan, secrets).await?;
            secrets.extend(inherited);
        }
        Ok(validation)
    })
}

/// Compiles a manifest again with references in place of its secrets, if it has any.
async fn without_secrets(
    app: &Arc<App>,
    principal: &Principal,
    draft: Draft,
    written: Validation,
) -> Result<Validation> {
    // The diagnostics of a client refer to the client's own text. Those of a declared file are logged and shown to
    // others, so they must quote no secret.
    let is_declared = draft.declared.is_some();
    let Validation { tenant, validated: Validated { parsed, plan, .. }, .. } = &written;
    if plan.is_none() && !is_declared {
        return Ok(written);
    }
    let Some(replaced) = written_secrets::replaced(app, tenant, parsed).await? else { return Ok(written) };
    let is_stored = match plan {
        Some(plan) => written_secrets::is_stored(app, tenant, plan, is_declared).await?,
        None => false,
    };
    let draft = Draft { text: replaced.text.clone().into(), ..draft };
    let without = parse(app, principal, &draft).await?;
    let mut validation = validate_text(app, principal, draft, without).await?;
    if is_stored {
        validation.stored_text = Some(parsed.text().to_owned());
        validation.validated.plan = written.validated.plan;
    } else if let Some(plan) = &validation.validated.plan {
        validation.secrets = written_secrets::to_save(&replaced, plan);
        // A declared file must become the same text for as long as it stays.
        validation.secrets.values_mut().for_each(|secret| secret.lasts |= is_declared);
        written_secrets::add_earlier_uses(app, tenant, &mut validation.secrets)?;
        validation.stored_text = Some(replaced.text);
    }
    if !is_declared && validation.validated.plan.is_some() {
        validation.validated.parsed = written.validated.parsed;
        validation.validated.diagnostics = written.validated.diagnostics;
    }
    Ok(validation)
}

async fn parse(app: &App, principal: &Principal, draft: &Draft) -> Result<Parsed> {
    if !may_be_slow(app, principal, draft) {
        return Ok(draft.parse());
    }
    let draft = draft.clone();
    app.in_turn(principal, move || draft.parse()).await
}

/// Like [`validate`], with the text as it is. `parsed` is that text.
fn validate_text<'a>(
    app: &'a Arc<App>,
    principal: &'a Principal,
    draft: Draft,
    parsed: Parsed,
) -> BoxFuture<'a, Result<Validation>> {
    Box::pin(async move {
        // Do not wait for the plugins of a declared file to be compiled, because that would hold up the other files of
        // the directory.
        let timeout = if draft.declared.is_some() { Duration::ZERO } else { LOAD_TIMEOUT };
        let draft = Arc::new(draft);
        let (mut tenant, mut validated) = if may_be_slow(app, principal, &draft) {
            compile_in_turn(app, principal, &draft, parsed).await?
        } else {
            compile(app, principal, &draft, parsed)?
        };
        // `plugin install` may have added or replaced a script interpreter since the host started, so look
        // for one again if the manifest may need it.
        let catalogue = &app.plugins.catalogue;
        let may_be_new =
            validated.plan.is_none() || !validated.parsed.scripts(&catalogue.visible_to(&tenant)).is_empty();
        if (may_be_new && catalogue.find_large()) || validated.diagnostics.has(Code::PluginNotLoaded) {
            app.plugins.load_on_demand(|name| validated.names_plugin(name), timeout).await?;
            let parsed = parse(app, principal, &draft).await?;
            (tenant, validated) = compile_in_turn(app, principal, &draft, parsed).await?;
        }
        if let Some(name) = not_loaded_yet(app, &tenant, &validated) {
            let detail = format!("the plugin `{name}` was uploaded, and this member still loads it");
            return Err(AppError::loading(detail, 1));
        }
        if let Some(detail) = failed_to_load(app, &validated) {
            return Err(AppError::Unavailable { detail, retry_after_seconds: None });
        }
        let mut validated =
            app.plugins.catalogue.check_scripts(&app.plugins.runtime, &tenant, validated).await;
        if draft.files.is_empty() {
            return Ok(Validation::new(tenant, validated, Vec::new()));
        }
        off_thread(move || {
            let files =
                validated.plan.as_mut().map(|plan| draft.files.clone().attach(plan, &tenant)).transpose()?;
            Ok(Validation::new(tenant, validated, files.unwrap_or_default()))
        })
        .await?
    })
}

/// Returns whether compiling the manifest may block a thread. Regular expressions can be slow, including
/// those in the schemas of uploaded plugins. A file pattern or a certificate may also need the disk. No client waits for a
/// declared file, so it always counts as slow.
fn may_be_slow(app: &App, principal: &Principal, draft: &Draft) -> bool {
    let text = &draft.text;
    let sees = |owner: Option<&TenantName>| owner.is_none_or(|owner| principal.sees_tenant(owner));
    draft.declared.is_some()
        || text.len() > LARGE_MANIFEST
        || text.windows(7).any(|word| word == b"matches" || word == b"pattern" || word == b"targets")
        || text.windows(11).any(|word| word == b"calibration")
        || text.iter().any(|byte| b"*?".contains(byte))
        || app.conductor.registry().plugins().any(|plugin| sees(plugin.tenant.as_ref()))
}

async fn compile_in_turn(
    app: &Arc<App>,
    principal: &Principal,
    draft: &Arc<Draft>,
    parsed: Parsed,
) -> Result<(TenantName, Validated)> {
    let shared = app.clone();
    let own = principal.clone();
    let draft = draft.clone();
    app.in_turn(principal, move || compile(&shared, &own, &draft, parsed)).await?
}

/// Compiles the manifest with the plugins that its tenant can see. Returns the tenant's name and the result.
///
/// If the client sent files from the folder of a file pattern, the pattern is matched against these files.
/// Otherwise it is matched against the files on the host that the tenant may read.
fn compile(
    app: &App,
    principal: &Principal,
    draft: &Draft,
    parsed: Parsed,
) -> Result<(TenantName, Validated)> {
    let parsed = draft.inputs.give_to(parsed);
    let named = parsed.manifest.as_ref().and_then(|manifest| manifest.tenant.as_deref());
    let name = app.gate.tenant_of(principal, named)?;
    let registry = app.conductor.registry();
    let tenant = find_tenant(&registry, &name)?;
    let allowed = &tenant.policy.substrate_files;
    let parsed = parsed.with_files(|folder| match draft.files.names_in(folder) {
        none if none.is_empty() => readable_files(folder, app.config.base_dir(), allowed),
        names => names,
    });
    let parsed = parsed.with_certificates(|path| match draft.certificates.get(path) {
        Some(known) => Ok(known.clone()),
        None => draft.files.certificate(path, app.config.base_dir(), allowed),
    });
    let layouts = if parsed.names_layout() { layouts::usable(app, &name)? } else { Layouts::default() };
    let parsed =
        parsed.with_layouts(|name| draft.layouts.get(name).cloned().or_else(|| layouts.parameter(name)));
    let parsed = parsed.with_serial_ports(app.execution.executor.serial_ports().settings());
    let versions =
        VersionChoice { preferred: draft.preferred.clone(), withdrawn: withdrawn(app, Some(&name))? };
    let mut validated = validate_parsed(parsed, &app.plugins.loaded()?.visible_to(&name).choosing(versions));
    validated.plan.iter_mut().for_each(|plan| signers::name_in(plan, &registry, tenant));
    Ok((name, validated))
}

/// Returns the name of a plugin that the manifest needs but that this member has not loaded yet, because the
/// plugin was uploaded through another member.
fn not_loaded_yet(app: &App, tenant: &TenantName, validated: &Validated) -> Option<String> {
    let lacks = [Code::PluginNotInstalled, Code::PluginVersionNotInstalled];
    if !lacks.into_iter().any(|code| validated.diagnostics.has(code)) {
        return None;
    }
    let registry = app.conductor.registry();
    let installed = app.plugins.catalogue.installed();
    let mut lacking = registry.plugins().filter(|record| {
        record.tenant.as_ref().is_none_or(|owner| owner == tenant)
            && validated.names_plugin(&record.name)
            && !installed.iter().any(|one| one.plugin.digest() == record.digest.as_str())
    });
    lacking.next().map(|record| record.name.clone())
}

/// If the manifest needs a shipped plugin that this member failed to load, returns a message that explains
/// the failure.
fn failed_to_load(app: &App, validated: &Validated) -> Option<String> {
    if !validated.diagnostics.has(Code::PluginNotInstalled) {
        return None;
    }
    app.plugins.catalogue.broken().iter().filter(|broken| broken.of_host).find_map(|broken| {
        let name = broken.source.path().map_or(Some(broken.name.as_str()), |path| path.file_stem()?.to_str())?;
        validated.names_plugin(name).then(|| {
            format!(
                "this host could not load its plugin `{name}`: {}. Its operator can compile it ahead, as `inquisitor plugin compile \
                 --help` shows, and start the host again",
                broken.message
            )
        })
    })
}
