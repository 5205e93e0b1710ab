//! Finds other programs, whose names and folders differ between operating systems.

use std::env::consts::EXE_SUFFIX;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The usual names of Python. The `python3` of macOS is too old, and a newer one may have only a name with its version.
const PYTHON_NAMES: &[&str] = if cfg!(windows) {
    &["python", "py", "python3"]
} else {
    &["python3", "python", "python3.15", "python3.14", "python3.13", "python3.12", "python3.11"]
};

/// The path of a program in a folder.
pub(crate) fn in_folder(folder: &Path, name: &str) -> PathBuf {
    folder.join(format!("{name}{EXE_SUFFIX}"))
}

/// The first of these programs that is on the `PATH`. Unlike [`Command`], this also finds scripts such as `npm.cmd`.
pub(crate) fn on_path(names: &[&str]) -> Option<PathBuf> {
    names.iter().find_map(|name| which::which(name).ok())
}

/// The interpreter of a virtual environment.
pub(crate) fn python_of(venv: &Path) -> PathBuf {
    in_folder(&venv.join(if cfg!(windows) { "Scripts" } else { "bin" }), "python")
}

/// A Python that can build components. If pip has installed this program, the Python of that installation comes first.
pub(crate) fn python() -> Option<PathBuf> {
    // pipx and uv put only a link to this program on the PATH.
    let own_file = std::env::current_exe().and_then(dunce::canonicalize);
    let mut candidates = own_file.map(|file| pythons_beside(&file)).unwrap_or_default();
    for name in PYTHON_NAMES {
        candidates.extend(which::which_all(name).into_iter().flatten());
    }
    candidates.into_iter().find(|python| is_suitable(python))
}

fn pythons_beside(program: &Path) -> Vec<PathBuf> {
    let Some(prefix) = program.parent().and_then(Path::parent) else { return Vec::new() };
    let mut pythons = vec![python_of(prefix)];
    if program.starts_with(prefix.join("Scripts")) {
        // Outside a virtual environment, Windows has the interpreter above the folder of scripts.
        pythons.push(in_folder(prefix, "python"));
    }
    pythons.retain(|python| python.parent().is_some_and(|folder| program.starts_with(folder)));
    pythons
}

/// Only a trial can tell: Windows has a `python` that merely refers to its store, and Debian packs `ensurepip` separately.
fn is_suitable(python: &Path) -> bool {
    let trial = "import ensurepip, sys, venv; print(sys.version_info >= (3, 11))";
    let output = Command::new(python).args(["-I", "-c", trial]).output();
    output.is_ok_and(|output| output.stdout.trim_ascii().ends_with(b"True"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_python_that_installed_the_program_is_a_candidate() {
        let python = python_of(Path::new("lab/.venv"));
        assert_eq!(pythons_beside(&python.with_file_name("inquisitor"))[0], python);
        let above = in_folder(Path::new("Python312"), "python");
        assert!(pythons_beside(Path::new("Python312/Scripts/inquisitor.exe")).contains(&above));
    }

    #[test]
    fn a_python_in_an_unrelated_folder_is_no_candidate() {
        assert!(pythons_beside(Path::new("shared/downloads/inquisitor")).is_empty());
    }

    #[test]
    fn a_program_that_runs_no_python_is_not_suitable() {
        assert!(!is_suitable(&std::env::current_exe().unwrap()));
        assert!(!is_suitable(Path::new("missing/python")));
    }
}
