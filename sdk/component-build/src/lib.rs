//! Builds instruments to WebAssembly components with any suitable toolchain on this machine.
//!
//! It finds a toolchain ([`Toolchain::find`]), runs cargo once for any number of crates of one workspace, and returns
//! the component of each ([`build`]). The same sources and toolchain give the same bytes in every folder: paths are
//! remapped, and the user's compiler flags are ignored.
//!
//! It is not a package manager: if there is no suitable toolchain, the error says which commands to type. It does not
//! know the contract with instruments either: the host checks whether a component is an instrument.
//!
//! Where to start reading: [`build`], then the module `toolchain`; [`Python`], [`typescript`] and `c` for the other languages.

/// Makes pairs of a path and its text, for files in a folder that is relative to the calling file.
macro_rules! files {
    ($folder:literal: $($name:literal)+) => {
        &[$(($name, include_str!(concat!($folder, $name)))),+]
    };
}

#[cfg(feature = "c")]
pub mod c;
mod cargo;
mod encode;
mod error;
mod programs;
mod python;
mod rust;
mod templates;
mod toolchain;
pub mod typescript;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

pub use error::Error;
pub use python::{PLUGIN as PYTHON_PLUGIN, Python, SDK as PYTHON_SDK};
pub use rust::SDK as RUST_SDK;
pub use templates::template;
pub use toolchain::Toolchain;

/// What to build.
#[derive(Debug, Clone, Copy)]
pub struct Request<'a> {
    /// Folders of the crates, each with a `Cargo.toml`; all of one workspace. Each crate has a library of type
    /// `cdylib`.
    pub crates: &'a [PathBuf],
    /// Cargo's target folder. Each toolchain gets its own folder in it.
    pub target_dir: &'a Path,
    /// Cargo profile, such as `release`.
    pub profile: &'a str,
}

/// A component that was built.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Component {
    /// Folder of the crate, as in [`Request::crates`].
    pub crate_dir: PathBuf,
    /// The component.
    pub bytes: Vec<u8>,
}

/// Build crates to components with one run of cargo. The components are in the order of the crates. Cargo's messages
/// go to standard error.
///
/// # Errors
/// If the crates are not in one workspace, cargo fails, a crate has no `cdylib`, or the module does not describe a component.
pub fn build(toolchain: &Toolchain, request: &Request<'_>) -> Result<Vec<Component>, Error> {
    // Cargo runs in the crate's folder, where a relative path would mean another place.
    let target_dir = std::path::absolute(request.target_dir)
        .map_err(|source| Error::io("find", request.target_dir, source))?;
    let modules = cargo::run(toolchain, &Request { target_dir: &target_dir, ..*request })?;
    modules
        .into_iter()
        .map(|(crate_dir, path)| {
            let bytes = encode::component(&crate_dir, &path)?;
            Ok(Component { crate_dir, bytes })
        })
        .collect()
}

/// Build one crate and write its component to `output`, unless the file has the same bytes already. Returns the
/// component's bytes. `say` gets a line or two if the user should know something about the toolchain.
///
/// # Errors
/// As for [`build`], and if there is no suitable toolchain or the output cannot be written.
pub fn build_to_file(
    crate_dir: &Path,
    target_dir: &Path,
    profile: &str,
    output: &Path,
    say: &mut dyn FnMut(&str),
) -> Result<Vec<u8>, Error> {
    let toolchain = Toolchain::find(crate_dir, target_dir, say)?;
    let crates = [crate_dir.to_path_buf()];
    let components = build(&toolchain, &Request { crates: &crates, target_dir, profile })?;
    let bytes = components
        .into_iter()
        .next()
        .map(|component| component.bytes)
        .ok_or_else(|| Error::NoCdylib { crate_dir: crate_dir.to_path_buf() })?;
    write_if_changed(output, &bytes)?;
    Ok(bytes)
}

/// The files of a project that may change its component, in order. Those that tools and editors write are left out.
///
/// # Errors
/// If a folder cannot be read.
pub fn source_files(folder: &Path) -> Result<Vec<PathBuf>, Error> {
    const OTHERS: [&str; 6] = ["target", "tests", "__pycache__", "venv", "node_modules", "package-lock.json"];
    let mut files = Vec::new();
    for entry in folder.read_dir().map_err(|source| Error::io("read", folder, source))?.flatten() {
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
        let is_output = ["~", ".lock", ".log", ".out", ".wasm"].iter().any(|ending| name.ends_with(ending));
        if !(name.starts_with('.') || is_output || OTHERS.contains(&name.as_str())) {
            files.extend(if path.is_dir() {
                source_files(&path)?
            } else {
                Vec::from_iter(path.is_file().then_some(path))
            });
        }
    }
    files.sort();
    Ok(files)
}

/// All that a builder says goes to standard error.
fn run_builder(command: &mut Command) -> Result<(), Error> {
    let status = command.stdin(Stdio::null()).stdout(std::io::stderr()).status();
    let status = status
        .map_err(|source| Error::Run { program: command.get_program().display().to_string(), source })?;
    status.success().then_some(()).ok_or(Error::BuilderFailed)
}

/// Write bytes to a file and create its folder, unless the file has the same bytes already. Returns whether it wrote.
/// The file is replaced atomically, so a reader never sees half a component.
///
/// # Errors
/// If the folder or the file cannot be written.
pub fn write_if_changed(path: &Path, bytes: &[u8]) -> Result<bool, Error> {
    if std::fs::read(path).is_ok_and(|there| there == bytes) {
        return Ok(false);
    }
    let folder = path.parent().unwrap_or(Path::new("."));
    std::fs::create_dir_all(folder).map_err(|source| Error::io("make the folder", folder, source))?;
    let mut name = path.file_name().unwrap_or_default().to_os_string();
    name.push(format!(".{}.part", std::process::id()));
    let part = path.with_file_name(name);
    std::fs::write(&part, bytes).map_err(|source| Error::io("write", &part, source))?;
    if let Err(source) = std::fs::rename(&part, path) {
        // Windows refuses while another program has the file open.
        let _ = std::fs::remove_file(&part);
        return Err(Error::io("write", path, source));
    }
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_written_once_and_left_alone_when_it_holds_the_bytes() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a/b.wasm");
        assert!(write_if_changed(&path, b"one").unwrap());
        assert!(!write_if_changed(&path, b"one").unwrap());
        assert!(write_if_changed(&path, b"two").unwrap());
        assert_eq!(std::fs::read(&path).unwrap(), b"two");
        assert_eq!(std::fs::read_dir(path.parent().unwrap()).unwrap().count(), 1);
    }

    #[test]
    fn a_file_that_cannot_be_replaced_leaves_no_draft() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(folder.path().join("taken/inner")).unwrap();
        assert!(write_if_changed(&folder.path().join("taken"), b"one").is_err());
        assert_eq!(folder.path().read_dir().unwrap().count(), 1);
    }
}
