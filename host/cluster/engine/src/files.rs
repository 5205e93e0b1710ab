//! Checks at submission that an inquiry may use the files which it names. Each file is checked again when it is opened.

use std::path::Path;

use inquisitor_executor::LocalExecutor;
use inquisitor_folder::Folder;
use inquisitor_folder::confine::{AllowedBy, Refusal, destination_folder, substrate_file};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::secret;
use inquisitor_manifest::spec::{Destination, Substrate};
use inquisitor_policy::{Bounds, Origin};

/// A problem with a file that a manifest names but the inquiry may not use.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {message}")]
pub struct FileProblem {
    /// The manifest field that names the file, such as `substrate.source.path` or
    /// `reporting.destinations[0].path`.
    pub field: String,
    /// Describes the problem and how to correct it.
    pub message: String,
    /// The party that can allow the use of the file.
    pub allowed_by: AllowedBy,
}

pub(crate) fn check_files(
    executor: &LocalExecutor,
    artifact_root: Option<&Path>,
    plan: &Plan,
    origin: &Origin,
    bounds: &Bounds,
    base_dir: Option<&Path>,
) -> Vec<FileProblem> {
    let mut problems = Vec::new();
    let mut add = |field: String, refused: Option<Refusal>| {
        // A file that is merely unavailable is not reported, because it may appear later.
        if let Some(Refusal::Denied(message, allowed_by)) = refused {
            problems.push(FileProblem { field, message, allowed_by });
        }
    };
    let own = plan.instruments.iter().map(|(id, one)| (format!("instruments[{id}]"), one.source.as_ref()));
    let sources = [("substrate".to_owned(), plan.substrate.as_ref())].into_iter().chain(own);
    for (owner, source) in sources.filter(|_| *origin != Origin::Local) {
        let of_host = source.into_iter().flat_map(Substrate::files).filter(|file| file.sent.is_none());
        for path in of_host.filter_map(|file| literal(&file.path)) {
            let base_dir = executor.host().base_dir(origin, base_dir);
            let opened = substrate_file(&path, base_dir, bounds.substrate_files.as_ref());
            add(format!("{owner}.source.path"), opened.err());
        }
    }
    for (index, destination) in plan.reporting.destinations.iter().enumerate() {
        let Destination::File { path, .. } = destination else { continue };
        let (Some(root), Some(path)) = (artifact_root, literal(path)) else { continue };
        let opened = destination_folder(root, &bounds.tenant, &path, Folder::within);
        add(format!("reporting.destinations[{index}].path"), opened.err());
    }
    for (index, grant) in plan.capabilities.files.iter().enumerate() {
        let opened = executor.open_grant(grant, origin, plan);
        add(format!("capabilities.files[{index}].path"), opened.err());
    }
    problems
}

/// Returns the literal value of `text`, or `None` if the text refers to a secret.
fn literal(text: &str) -> Option<String> {
    secret::resolve_text(text, &mut |_| None).ok().map(|resolved| resolved.value)
}
