//! `inquisitor plugin build`: builds a component from an instrument's folder.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use inquisitor_authoring::project::{Built, Project};
use serde_json::json;

use crate::args::Global;
use crate::args::plugin::PluginBuild;
use crate::print;

pub(crate) fn run(global: &Global, args: &PluginBuild) -> anyhow::Result<ExitCode> {
    let Built { path, bytes } = Project::find(&args.dir)?.build(args.out.clone(), &mut print::note)?;
    let path = shown(&path);
    let digest = inquisitor_manifest::digest(&bytes);
    let document = json!({ "path": path.display().to_string(), "size": bytes.len(), "digest": digest });
    print::result(global.output, &document, || {
        Ok(format!("{} ({}, sha256:{digest})", path.display(), print::bytes(bytes.len() as u64)))
    })?;
    Ok(ExitCode::SUCCESS)
}

/// If `path` is a project folder, builds the project and returns the component's path. Returns any other path
/// unchanged.
pub(super) fn if_project(path: &Path) -> anyhow::Result<PathBuf> {
    if path.is_dir() {
        Ok(Project::find(path)?.build(None, &mut print::note)?.path)
    } else {
        Ok(path.to_owned())
    }
}

/// Returns the path for display, without the leading `./` that the default folder adds.
fn shown(path: &Path) -> PathBuf {
    path.strip_prefix(".").unwrap_or(path).to_owned()
}
