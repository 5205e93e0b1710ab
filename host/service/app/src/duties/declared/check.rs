//! Validates a declared file, and keeps the parts of the result that the reconciler needs.

use std::sync::Arc;

use bytes::Bytes;
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_declared::{DECLARED, Wanted};
use inquisitor_journal::saved::SavedSecret;
use inquisitor_manifest::written_secrets::WrittenSecrets;
use inquisitor_manifest::{
    Code, Diagnostic, Diagnostics, Parsed, Severity, Style, Validated, parse_bytes, render,
};
use inquisitor_policy::{DEFAULT_TENANT, Role};
use inquisitor_values::{TenantName, WatchId};

use crate::admission::{self, Draft, Edited, Inputs, Validation};
use crate::procedure::{Procedure, Source};
use crate::state::{App, off_thread};

/// The number of diagnostics that are kept for a file. Further ones are only counted.
const KEPT_DIAGNOSTICS: usize = 20;
/// The maximum number of bytes of rendered diagnostics that are logged.
const MAX_RENDERED: usize = 16 << 10;

/// Returns the principal that acts on behalf of the directory of declared manifests, with a new request id.
pub(super) fn principal() -> Principal {
    let request = format!("{DECLARED}-{}", uuid::Uuid::now_v7());
    Principal::new(DECLARED, Role::Operator, &request)
}

/// How far the validation of a file got.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Progress {
    /// The file cannot be read, or its tenant does not exist.
    Stopped,
    /// This member cannot use one of the file's plugins yet.
    Waiting,
    /// The manifest was validated, and may have mistakes.
    Validated,
}

/// The result of checking a file.
#[derive(Debug, Clone)]
pub(super) struct Checked {
    /// SHA-256 of the text with references in place of its secrets; `None` if it could not be read.
    pub(super) digest: Option<String>,
    /// SHA-256 of the file. It is never shown, because it would let a reader test guesses of a password.
    pub(super) file_digest: Option<String>,
    /// The tenant, if the manifest could be parsed.
    pub(super) tenant: Option<TenantName>,
    /// The manifest's id, if the manifest could be parsed.
    pub(super) manifest_id: Option<String>,
    /// Version of the registry that the file was checked against. `None` forces another check.
    pub(super) registry: Option<u64>,
    /// The inquiry that the file declares, or the reason why the file cannot be used.
    pub(super) wanted: Result<Wanted, String>,
    /// The procedure that operators can start, if the file declares a valid one.
    pub(super) procedure: Option<Arc<Procedure>>,
    pub(super) progress: Progress,
    pub(super) diagnostics: Vec<Diagnostic>,
    pub(super) errors: usize,
    pub(super) warnings: usize,
    /// The diagnostics as text for people.
    pub(super) rendered: String,
}

impl Checked {
    /// Returns the result for a file that cannot be read.
    pub(super) fn unreadable(message: String) -> Self {
        Self {
            digest: None,
            file_digest: None,
            tenant: None,
            manifest_id: None,
            registry: None,
            wanted: Err(message),
            procedure: None,
            progress: Progress::Stopped,
            diagnostics: Vec::new(),
            errors: 0,
            warnings: 0,
            rendered: String::new(),
        }
    }
}

pub(super) async fn validate(
    app: &Arc<App>,
    principal: &Principal,
    file: &str,
    text: Bytes,
) -> Result<Validation> {
    let certificates = app.uplink.certificates.read().get(file).cloned().unwrap_or_default();
    let mut draft =
        Draft { declared: Some(file.to_owned()), inputs: Inputs::Unknown, certificates, ..Draft::new(text) };
    // The centre of a site has already decided what an edit keeps.
    if app.config.site.is_none() {
        draft.edits = Some(Edited::Running);
    }
    admission::validate(app, principal, draft).await
}

pub(super) async fn check(app: &Arc<App>, file: &str, text: Bytes) -> Result<Checked> {
    let registry = app.conductor.registry().version;
    let validation = validate(app, &principal(), file, text.clone()).await;
    // Another member may save a new secret under another name, and that changes the digest.
    let is_settled = validation.iter().all(|Validation { tenant, secrets, .. }| {
        secrets.keys().all(|name| matches!(app.conductor.saved::<SavedSecret>(tenant, name), Ok(Some(_))))
    });
    let file = file.to_owned();
    let mut checked = off_thread(move || summarize(&file, &text, registry, validation)).await?;
    if !is_settled {
        checked.registry = None;
    }
    Ok(checked)
}

fn summarize(file: &str, text: &Bytes, registry: u64, validation: Result<Validation>) -> Checked {
    let procedure = validation.as_ref().ok().and_then(|validation| procedure(file, text, validation));
    let missing_input = validation.as_ref().ok().and_then(Validation::missing_input).map(str::to_owned);
    let (parsed, diagnostics, wanted, progress) = match validation {
        Ok(Validation { tenant, validated: Validated { parsed, plan, diagnostics }, .. }) => {
            let wanted = plan.map(|plan| Wanted {
                continuous: plan.is_continuous(),
                takes_over: plan.monitoring.is_some() || plan.is_continuous(),
                needs_operator: missing_input.is_some(),
                watch: WatchId { tenant, id: plan.manifest_id },
                digest: plan.manifest_digest,
            });
            match missing_plugin(&diagnostics) {
                Some(message) => (parsed, diagnostics, Err(message), Progress::Waiting),
                None => {
                    let wanted = match (wanted, missing_input) {
                        (None, _) => Err(format!("the manifest has mistakes: {}", diagnostics.summary())),
                        (Some(wanted), Some(name)) if wanted.continuous => Err(format!(
                            "the input `{name}` has no value; a continuous inquiry starts by itself, so give the input a `default`"
                        )),
                        (Some(wanted), _) => Ok(wanted),
                    };
                    (parsed, diagnostics, wanted, Progress::Validated)
                }
            }
        }
        Err(error) => {
            let (message, progress) = match error {
                // Validation looks up only the tenant, so `NotFound` means that the tenant does not exist.
                AppError::NotFound(detail) => {
                    (format!("{detail}; create it, or name another one"), Progress::Stopped)
                }
                other => (other.to_string(), Progress::Waiting),
            };
            // Parse the manifest anyway, so that its tenant and id can be shown.
            let mut parsed = parse_bytes(file, text);
            let secrets = WrittenSecrets::find(&parsed, None);
            if !secrets.is_empty() {
                parsed = parse_bytes(file, secrets.masked().text.as_bytes());
            }
            let diagnostics = parsed.diagnostics.clone();
            (parsed, diagnostics, Err(message), progress)
        }
    };
    let manifest = parsed.manifest.as_ref();
    Checked {
        digest: Some(parsed.digest.clone()),
        file_digest: Some(inquisitor_manifest::digest(text)),
        tenant: manifest.map(|manifest| manifest.tenant.as_deref().unwrap_or(DEFAULT_TENANT).into()),
        manifest_id: manifest.map(|manifest| manifest.id.clone()).filter(|id| !id.is_empty()),
        registry: Some(registry),
        wanted,
        procedure: procedure.map(Arc::new),
        progress,
        errors: diagnostics.errors(),
        warnings: diagnostics.warnings(),
        rendered: rendered(&parsed, &diagnostics),
        diagnostics: diagnostics.iter().take(KEPT_DIAGNOSTICS).cloned().collect(),
    }
}

fn procedure(file: &str, text: &Bytes, validation: &Validation) -> Option<Procedure> {
    let plan = validation.validated.plan.as_ref()?;
    if plan.is_continuous() || !(plan.is_procedure() || validation.missing_input().is_some()) {
        return None;
    }
    let source = Source::Declared { file: file.to_owned() };
    Some(Procedure::new(
        &validation.tenant,
        validation.validated.parsed.manifest.as_ref()?,
        text.clone(),
        source,
    ))
}

/// If all errors are about plugins that are not installed, returns the message of the first error.
fn missing_plugin(diagnostics: &Diagnostics) -> Option<String> {
    let errors = || diagnostics.iter().filter(|one| one.severity == Severity::Error);
    let is_missing =
        |one: &Diagnostic| matches!(one.code, Code::PluginNotInstalled | Code::PluginVersionNotInstalled);
    if errors().all(is_missing) { errors().next().map(|first| first.message.clone()) } else { None }
}

fn rendered(parsed: &Parsed, diagnostics: &Diagnostics) -> String {
    if diagnostics.is_empty() {
        return String::new();
    }
    // A text that cannot be parsed cannot be searched for secrets, so none of its lines is quoted.
    if parsed.manifest.is_none() {
        let line = |found: &Diagnostic| {
            format!("{}:{}:{}: {}\n", found.file, found.line, found.column, found.message)
        };
        return diagnostics.iter().take(KEPT_DIAGNOSTICS).map(line).collect();
    }
    let mut text = render(parsed, diagnostics, Style::Plain);
    if text.len() > MAX_RENDERED {
        text.truncate(text.floor_char_boundary(MAX_RENDERED));
        text.push_str("\n…");
    }
    text
}
