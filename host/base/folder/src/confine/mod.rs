//! The rules for which files of the host a tenant's inquiry may read and write. They do not apply to inquiries from the host's own
//! command line.
//!
//! - A source's file must lie beneath the inquiry's folder. A tenant's policy may narrow this to some folders and files.
//! - If the host has an artifact root, a destination must lie beneath `<root>/<tenant>`, and relative paths start there. An absolute
//!   path below `<root>` is moved into that folder: for the tenant `default`, `<root>/reports` means `<root>/default/reports`. So
//!   manifests for a host with one tenant still work, and no tenant writes into the folder of another.
//! - A granted folder must lie beneath a folder that the operator made grantable, and no symbolic link may
//!   lead to it. Policies identify folders by path, so a path must never lead to a different folder.
//!
//! Each function opens the file or folder and returns its descriptor. No path is checked first and opened later.

mod sensors;

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Component, Path};

use inquisitor_manifest::spec::FileGrant;
use inquisitor_os::path::{canonical, with_slashes};

pub use self::sensors::{is_sensor, is_sensor_folder};
use crate::folder::{Error, Folder, plain};

/// A directory that a plugin can access. It is held open, because a user-supplied path could resolve to
/// another directory later.
#[derive(Debug, Clone)]
pub struct FolderGrant {
    /// The path under which the plugin sees the directory.
    pub path: String,
    /// The directory.
    pub folder: Folder,
    /// Whether the folder is granted for reading only.
    pub read_only: bool,
}

/// Who can permit a denied access, and the command-line option that does so.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AllowedBy {
    /// Nobody can allow this access. The manifest must be changed.
    Nobody,
    /// An administrator can allow this access. The fields are the option of `inquisitor tenant set` and its
    /// value.
    Administrator(&'static str, String),
    /// The operator of the host can allow this access. The fields are the option of `inquisitor serve` and
    /// its value.
    Operator(&'static str, String),
}

/// Why a file or folder was not opened.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    /// The path does not exist, or the operating system refuses to open it. A later attempt may succeed.
    #[error("{0}")]
    Unavailable(String),
    /// The inquiry is not allowed to use the path.
    #[error("{0}")]
    Denied(String, AllowedBy),
}

impl Refusal {
    /// Converts an error into a refusal. The message names only the path as it was given.
    pub fn of(path: &str, error: &Error) -> Self {
        let message = format!("`{path}` {error}");
        match error {
            Error::Outside | Error::Link(_) | Error::Reserved(_) => Self::Denied(message, AllowedBy::Nobody),
            Error::NotFound | Error::Backslash { .. } | Error::NotAFile(_) | Error::Io(_) => {
                Self::Unavailable(message)
            }
        }
    }
}

/// Opens a granted folder beneath one of the `roots` that contains the folder and allows the requested
/// access.
///
/// A root is opened by its path, following links, because the operator or the user of this machine chose it.
/// The rest of the path is opened without following links.
///
/// For the local user's own inquiries, the grants themselves are the roots. If one grant lies inside another,
/// the outer grant serves as the root. So a plugin that may write to the outer folder cannot redirect the
/// inner grant with a link.
///
/// # Errors
/// Fails if no root contains the folder, if the path from the root passes through a symbolic link, or if the
/// folder cannot be opened.
pub fn open_grant(grant: &FileGrant, roots: &[FileGrant]) -> Result<FolderGrant, Refusal> {
    let FileGrant { path, read_only } = grant;
    // Outside Windows, a path with a drive would begin in the current folder.
    if !Path::new(path).has_root() {
        return Err(Refusal::Denied(
            format!("`{path}` is not an absolute path on this system"),
            AllowedBy::Nobody,
        ));
    }
    let below = |root: &FileGrant| Path::new(path).strip_prefix(&root.path).ok().map(Path::to_owned);
    let allowing = roots.iter().filter(|root| *read_only || !root.read_only);
    // Use the outermost root. No plugin can write to its parent folder, so no plugin can have replaced it
    // with a link.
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
    let folder = if *read_only && is_sensor(Path::new(path)) {
        Folder::open(Path::new(path))
    } else {
        Folder::open(Path::new(&root.path)).and_then(|root| root.enter(&rest))
    };
    let folder = folder.map_err(|error| Refusal::of(path, &error))?;
    Ok(FolderGrant { path: path.clone(), folder, read_only: *read_only })
}

/// Lists the files in `folder` that a tenant may read, so that a manifest's file patterns can be matched
/// against them. `allowed` is the tenant's `substrate_files` setting. The result never reveals any other
/// file.
pub fn readable_files(folder: &str, base_dir: Option<&Path>, allowed: &BTreeSet<String>) -> Vec<String> {
    let Some(base) = base_dir else { return Vec::new() };
    let listed =
        Folder::open(base).and_then(|root| root.within(&relative_to(base, Path::new(folder)))?.names());
    let mut names = listed.unwrap_or_default();
    names.retain(|name| substrate_file(&format!("{folder}{name}"), base_dir, Some(allowed)).is_ok());
    names
}

/// Opens the file of a source. The file must lie beneath `base_dir`, and also beneath one of the paths in
/// `allowed`.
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
    let refused = |error: Error| Refusal::of(path, &error.for_path(path));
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
            AllowedBy::Administrator("--substrate-files", with_slashes(&relative.to_string_lossy())),
        ));
    };
    // An allowed path may itself be a link to a sibling, as in a mounted ConfigMap. Links inside the allowed
    // path must not lead out of it.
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

/// Converts an absolute path below `folder` into a relative path. The path may begin with the folder as
/// written or with its links resolved. Other paths are returned unchanged.
fn relative_to(folder: &Path, path: &Path) -> std::path::PathBuf {
    let real = || path.strip_prefix(canonical(folder).ok()?).ok();
    path.strip_prefix(folder).ok().or_else(real).unwrap_or(path).to_owned()
}

/// Opens the folder of a tenant's destination. Pass [`Folder::make`] as `open` to create missing folders, or
/// [`Folder::within`] to open only existing ones.
///
/// # Errors
/// Fails if the path leaves the tenant's folder or cannot be opened.
pub fn destination_folder(
    root: &Path,
    tenant: &str,
    path: &str,
    open: fn(&Folder, &Path) -> Result<Folder, Error>,
) -> Result<Folder, Refusal> {
    // Tenant names are plain words, but do not rely on that: check that the name is a single path component.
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
    // Check the path before opening anything, so that a path that escapes the folder is refused even if its
    // target does not exist.
    let opened =
        plain(relative).and_then(|relative| open(&open(&Folder::open(root)?, Path::new(tenant))?, &relative));
    opened.map_err(|error| Refusal::of(path, &error))
}

#[cfg(test)]
mod tests;
