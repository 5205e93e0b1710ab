//! The rules for which files of the host a tenant's inquiry may read and write. They do not apply to inquiries from the host's own
//! command line.
//!
//! - A source's file must lie beneath the inquiry's folder. A tenant's policy may narrow this to some folders and files.
//! - If the host has an artifact root, a destination must lie beneath `<root>/<tenant>`, and relative paths start there. An absolute
//!   path below `<root>` is moved into that folder: for the tenant `default`, `<root>/reports` means `<root>/default/reports`. So
//!   manifests for a host with one tenant still work, and no tenant writes into the folder of another.
//! - A granted folder must lie beneath a folder that the operator made grantable, and no symbolic link may lead to it. Policies name
//!   folders, so a name must mean only that folder.
//!
//! Each function opens the file or folder and returns its descriptor. No path is checked first and opened later.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Component, Path};

use inquisitor_manifest::spec::FileGrant;

use crate::folder::{Error, Folder, plain};

/// A directory that the guest sees. It is already open, because a path that somebody gave could lead elsewhere later.
#[derive(Debug, Clone)]
pub struct FolderGrant {
    /// What the guest calls it.
    pub path: String,
    /// The directory.
    pub folder: Folder,
    /// Whether writing is refused.
    pub read_only: bool,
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
    /// The message names the path as it was given, and no other.
    pub fn of(path: &str, error: &Error) -> Self {
        let message = format!("`{path}` {error}");
        match error {
            Error::Outside | Error::Link(_) => Self::Denied(message, AllowedBy::Nobody),
            Error::NotFound | Error::NotAFile(_) | Error::Io(_) => Self::Unavailable(message),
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

/// Opens the file of a source. It must lie beneath `base_dir`, and there beneath a path that `allowed` names.
///
/// # Errors
/// If the file is not allowed or cannot be opened.
pub fn substrate_file(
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
    let relative = plain(&relative_to(base_dir, Path::new(path))).map_err(refused)?;
    let root = Folder::open(base_dir).map_err(refused)?;
    let Some(allowed) = allowed.filter(|allowed| !allowed.contains(".")) else {
        return root.file(&relative).map_err(refused);
    };
    let covering = allowed
        .iter()
        .filter_map(|allowed| plain(Path::new(allowed)).ok())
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
///
/// # Errors
/// If the path leaves the tenant's folder or cannot be opened.
pub fn destination_folder(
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
    let opened =
        plain(relative).and_then(|relative| open(&open(&Folder::open(root)?, Path::new(tenant))?, &relative));
    opened.map_err(|error| Refusal::of(path, &error))
}

#[cfg(test)]
mod tests;
