//! Which files of this host an inquiry may read and write.
//!
//! Inquiries from this host's command line are the user's own: they read and write where their manifests say. For all others:
//!
//! - A file substrate must lie beneath the inquiry's folder (its `base_dir`). Without such a folder it is refused. A tenant's
//!   policy may narrow this to some folders and files.
//! - If the host has an artifact root, a file destination must lie beneath `<root>/<tenant>`. Relative paths start there. An
//!   absolute path that is below `<root>` but not in that folder is moved into it: for the tenant `default`, `<root>/reports`
//!   means `<root>/default/reports`. So manifests that were written for a host with one tenant still work, and no tenant
//!   writes into the folder of another.
//! - A granted folder must lie beneath one that the operator lets policies grant at all, and no symbolic link may lead to it:
//!   policies name folders, so a name must mean just that folder.
//!
//! Plugins can make symbolic links where they may write, so a path that was checked may lead elsewhere when it is opened later.
//! That is why everything is opened only once, beneath a folder that is held open, and then used by its descriptor (see
//! [`inquisitor_folder`]). [`Engine::check_files`] does the same at submission, so that authors learn of problems early.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Component, Path};

use inquisitor_folder::{Error, Folder};
use inquisitor_journal::Failure;
use inquisitor_journal::policy::{Bounds, Origin};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::secret;
use inquisitor_manifest::spec::{Destination, FileGrant, Substrate};
use inquisitor_runtime::request::FolderGrant;

use crate::Engine;

/// A file of a manifest that the inquiry may not use.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {message}")]
pub struct FileProblem {
    /// Where the manifest names it, as `substrate.source.path` or `reporting.destinations[0].path`.
    pub field: String,
    /// What is wrong, and what would be right.
    pub message: String,
    /// Who can allow it.
    pub allowed_by: AllowedBy,
}

/// Who can allow what an inquiry may not do, and how.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AllowedBy {
    /// Nobody: the manifest has to ask for something else.
    Nobody,
    /// An administrator, with this option of `inquisitor tenant set` and its value.
    Administrator(&'static str, String),
    /// The operator of the host, with this option of `inquisitor serve` and its value.
    Operator(&'static str, String),
}

/// Why a file or folder was not opened.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    /// Nothing is there, or the system refuses to open it. A later attempt may succeed.
    #[error("{0}")]
    Unavailable(String),
    /// The inquiry may not use it.
    #[error("{0}")]
    Denied(String, AllowedBy),
}

impl Refusal {
    /// The failure of a step that needed the file as `what`.
    pub(crate) fn into_failure(self, what: &str) -> Failure {
        match self {
            Self::Denied(message, _) => Failure::CapabilityDenied { asked: format!("{what}: {message}") },
            Self::Unavailable(message) => {
                Failure::Unavailable { message: format!("{what}: {message}"), retry_after: None }
            }
        }
    }
}

impl Refusal {
    /// The message names the path as it was given, and no other.
    fn of(path: &str, error: &Error) -> Self {
        let message = format!("`{path}` {error}");
        match error {
            Error::Outside | Error::Link(_) => Self::Denied(message, AllowedBy::Nobody),
            Error::NotFound | Error::NotAFile(_) | Error::Io(_) => Self::Unavailable(message),
        }
    }

    /// The problem to report at submission; `None` for a file that is only unavailable, as it may still come.
    fn now(self, field: String) -> Option<FileProblem> {
        match self {
            Self::Unavailable(_) => None,
            Self::Denied(message, allowed_by) => Some(FileProblem { field, message, allowed_by }),
        }
    }
}

impl Engine {
    /// Everything that is wrong with the files that a plan names, before it is submitted by `origin` within `bounds`.
    ///
    /// Looks things up in the file system; what does not exist yet is no problem. A path that refers to a secret is only checked
    /// at its use, when the secret is known.
    pub fn check_files(
        &self,
        plan: &Plan,
        origin: &Origin,
        bounds: &Bounds,
        base_dir: Option<&Path>,
    ) -> Vec<FileProblem> {
        let mut problems = Vec::new();
        let mut add = |field: String, refused: Option<Refusal>| {
            problems.extend(refused.and_then(|refusal| refusal.now(field)));
        };
        let own =
            plan.instruments.iter().map(|(id, one)| (format!("instruments[{id}]"), one.source.as_ref()));
        let sources = [("substrate".to_owned(), plan.substrate.as_ref())].into_iter().chain(own);
        for (owner, source) in sources.filter(|_| *origin != Origin::Local) {
            let of_host = source.into_iter().flat_map(Substrate::files).filter(|file| file.sent.is_none());
            for path in of_host.filter_map(|file| literal(&file.path)) {
                let base_dir = self.substrate_folder(origin, base_dir);
                let opened = substrate_file(&path, base_dir, bounds.substrate_files.as_ref());
                add(format!("{owner}.source.path"), opened.err());
            }
        }
        for (index, destination) in plan.reporting.destinations.iter().enumerate() {
            let Destination::File { path, .. } = destination else { continue };
            let (Some(root), Some(path)) = (&self.config.artifact_root, literal(path)) else { continue };
            let opened = destination_folder(root, &bounds.tenant, &path, Folder::within);
            add(format!("reporting.destinations[{index}].path"), opened.err());
        }
        for (index, grant) in plan.capabilities.files.iter().enumerate() {
            let opened = self.granted_folder(grant, origin, plan);
            add(format!("capabilities.files[{index}].path"), opened.err());
        }
        problems
    }

    /// The folder that an inquiry reads its files from. The recorded folder is that of the member that accepted the inquiry; this
    /// host uses its own instead, if it has one.
    pub(crate) fn substrate_folder<'a>(
        &'a self,
        origin: &Origin,
        base_dir: Option<&'a Path>,
    ) -> Option<&'a Path> {
        match origin {
            Origin::Local | Origin::Declared { .. } => base_dir,
            Origin::Key { .. } => self.config.substrate_root.as_deref().or(base_dir),
        }
    }

    /// The folder of a destination, created if it is missing. `path` has its secrets resolved.
    pub(crate) fn destination(
        &self,
        path: &str,
        tenant: &str,
        base_dir: Option<&Path>,
    ) -> Result<Folder, Refusal> {
        if let Some(root) = &self.config.artifact_root {
            return destination_folder(root, tenant, path, Folder::make);
        }
        let folder = base_dir.map_or_else(|| path.into(), |base| base.join(path));
        std::fs::create_dir_all(&folder)
            .map_err(|error| Refusal::Unavailable(format!("cannot make the folder: {error}")))?;
        Folder::open(&folder).map_err(|error| Refusal::of(path, &error))
    }

    pub(crate) fn granted_folders(&self, origin: &Origin, plan: &Plan) -> Result<Vec<FolderGrant>, Refusal> {
        plan.capabilities.files.iter().map(|grant| self.granted_folder(grant, origin, plan)).collect()
    }

    fn granted_folder(
        &self,
        grant: &FileGrant,
        origin: &Origin,
        plan: &Plan,
    ) -> Result<FolderGrant, Refusal> {
        match origin {
            Origin::Local => open_grant(grant, &plan.capabilities.files),
            Origin::Key { .. } | Origin::Declared { .. } => open_grant(grant, &self.config.grantable_folders),
        }
    }
}

/// Open a granted folder beneath one of `roots` that contains it and allows as much. Roots are opened by name: the operator or
/// the user of this machine chose them. For the user's own inquiries the roots are the grants themselves. So a grant inside
/// another one, where a plugin may write, is not reached through a link that the plugin made.
///
/// # Errors
/// When no root has it, a symbolic link is on the way from there, or it cannot be opened.
pub fn open_grant(grant: &FileGrant, roots: &[FileGrant]) -> Result<FolderGrant, Refusal> {
    let FileGrant { path, read_only } = grant;
    let below = |root: &FileGrant| Path::new(path).strip_prefix(&root.path).ok().map(Path::to_owned);
    let allowing = roots.iter().filter(|root| *read_only || !root.read_only);
    // The outermost root: no plugin can write to the folder that contains it.
    let found =
        allowing.filter_map(|root| Some((root, below(root)?))).min_by_key(|(root, _)| root.path.len());
    let Some((root, rest)) = found else {
        let (option, purpose) =
            if *read_only { ("--allow-read", "") } else { ("--allow-write", " to write") };
        return Err(Refusal::Denied(
            format!(
                "this host lets no policy grant `{path}`{purpose}; its operator allows it with `{option} {path}`"
            ),
            AllowedBy::Operator(option, path.clone()),
        ));
    };
    let folder = Folder::open(Path::new(&root.path)).and_then(|root| root.enter(&rest));
    let folder = folder.map_err(|error| Refusal::of(path, &error))?;
    Ok(FolderGrant { path: path.clone(), folder, read_only: *read_only })
}

/// The names of the files in `folder` that a tenant may read, for the patterns of a manifest. `allowed` is the tenant's
/// `substrate_files`. The result never reveals any other file.
pub fn readable_files(folder: &str, base_dir: Option<&Path>, allowed: &BTreeSet<String>) -> Vec<String> {
    let Some(base) = base_dir else { return Vec::new() };
    let listed =
        Folder::open(base).and_then(|root| root.within(&relative_to(base, Path::new(folder)))?.names());
    let mut names = listed.unwrap_or_default();
    names.retain(|name| substrate_file(&format!("{folder}{name}"), base_dir, Some(allowed)).is_ok());
    names
}

/// Open the file of a substrate. It must lie in `base_dir`, and there in what `allowed` names.
pub(crate) fn substrate_file(
    path: &str,
    base_dir: Option<&Path>,
    allowed: Option<&BTreeSet<String>>,
) -> Result<File, Refusal> {
    let Some(base_dir) = base_dir else {
        return Err(Refusal::Denied(
            format!(
                "the file `{path}` cannot be read: this host gives submitted inquiries no folder to read from; use a synthetic substrate, or ask the operator for a substrate folder"
            ),
            AllowedBy::Operator("--substrate-dir", "DIR".to_owned()),
        ));
    };
    let refused = |error| Refusal::of(path, &error);
    let relative = inquisitor_folder::plain(&relative_to(base_dir, Path::new(path))).map_err(refused)?;
    let root = Folder::open(base_dir).map_err(refused)?;
    let Some(allowed) = allowed.filter(|allowed| !allowed.contains(".")) else {
        return root.file(&relative).map_err(refused);
    };
    let covering = allowed
        .iter()
        .filter_map(|allowed| inquisitor_folder::plain(Path::new(allowed)).ok())
        .find(|allowed| relative.starts_with(allowed));
    let Some(covering) = covering else {
        return Err(Refusal::Denied(
            format!(
                "the tenant's policy does not allow reading `{path}`; an administrator adds it to `substrate_files`"
            ),
            AllowedBy::Administrator("--substrate-files", relative.to_string_lossy().into_owned()),
        ));
    };
    // An allowed path may itself be a link to something beside it, as in a mounted ConfigMap. Links in it must not lead out.
    let parent = root.enter(covering.parent().unwrap_or(Path::new(""))).map_err(refused)?;
    let name = Path::new(covering.file_name().unwrap_or_default());
    let rest = relative.strip_prefix(&covering).unwrap_or(Path::new(""));
    let opened = if rest.as_os_str().is_empty() {
        parent.file(name)
    } else {
        parent.within(name).and_then(|allowed| allowed.file(rest))
    };
    opened.map_err(refused)
}

/// Make an absolute path below the folder relative to it, whether it names the folder as written or with its links followed.
/// Other paths stay as they are.
fn relative_to(folder: &Path, path: &Path) -> std::path::PathBuf {
    let real = || path.strip_prefix(std::fs::canonicalize(folder).ok()?).ok();
    path.strip_prefix(folder).ok().or_else(real).unwrap_or(path).to_owned()
}

/// Open the folder of a tenant's destination. `open` decides whether missing folders are created.
fn destination_folder(
    root: &Path,
    tenant: &str,
    path: &str,
    open: fn(&Folder, &Path) -> Result<Folder, Error>,
) -> Result<Folder, Refusal> {
    // A tenant's name is a plain word, but this check does not rely on it.
    let mut components = Path::new(tenant).components();
    if !matches!((components.next(), components.next()), (Some(Component::Normal(_)), None)) {
        let message = format!("the tenant's name `{tenant}` is no name of a folder");
        return Err(Refusal::Denied(message, AllowedBy::Nobody));
    }
    let relative = relative_to(root, Path::new(path));
    if relative.is_absolute() {
        let message = format!(
            "`{path}` lies outside of {}, which reports are confined to; a relative path lies in the tenant's folder there",
            root.display()
        );
        return Err(Refusal::Denied(message, AllowedBy::Nobody));
    }
    // An absolute path may already include the tenant's own folder.
    let relative = match relative.strip_prefix(tenant) {
        Ok(rest) if Path::new(path).is_absolute() => rest,
        _ => &relative,
    };
    // Check the path before opening anything: one that leads out is refused even if nothing is there.
    let opened = inquisitor_folder::plain(relative)
        .and_then(|relative| open(&open(&Folder::open(root)?, Path::new(tenant))?, &relative));
    opened.map_err(|error| Refusal::of(path, &error))
}

/// The text; `None` if it refers to a secret.
fn literal(text: &str) -> Option<String> {
    secret::resolve_text(text, &mut |_| None).ok().map(|resolved| resolved.value)
}

#[cfg(test)]
mod tests;
