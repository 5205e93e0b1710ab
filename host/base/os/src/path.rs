//! How paths are written.

use std::ffi::OsStr;
use std::io;
use std::path::{MAIN_SEPARATOR, Path, PathBuf};

use crate::windows_names;

/// The character between the paths of a list, as in `PATH`.
pub const LIST_SEPARATOR: char = if cfg!(windows) { ';' } else { ':' };

/// The folders through which the system exposes devices and processes, including this process's memory.
pub const SYSTEM_FOLDERS: &[&str] = if cfg!(windows) { &[] } else { &["/proc", "/sys", "/dev"] };

/// Returns the absolute path with all links resolved. Unlike [`Path::canonicalize`], it avoids the prefix `\\?\` on
/// Windows, which users do not write and many programs refuse.
///
/// # Errors
/// If nothing exists at the path.
pub fn canonical(path: impl AsRef<Path>) -> io::Result<PathBuf> {
    dunce::canonicalize(path)
}

/// Writes a path of this system with `/` between its names, as manifests do on every system.
pub fn with_slashes(path: &str) -> String {
    path.replace(MAIN_SEPARATOR, "/")
}

/// Returns whether the system would take this name for something other than an entry of its folder.
pub fn is_reserved(name: &OsStr) -> bool {
    cfg!(windows) && windows_names::is_reserved(&name.to_string_lossy())
}

/// Expands `*` and `?` in paths from the command line, on systems whose shells leave that to each program. A pattern that
/// matches nothing stays as it is.
pub fn expand_wildcards(paths: &mut Vec<PathBuf>) {
    if !cfg!(windows) {
        return;
    }
    for path in std::mem::take(paths) {
        let found = matching_paths(&path.to_string_lossy());
        if found.is_empty() {
            paths.push(path);
        }
        paths.extend(found);
    }
}

fn matching_paths(pattern: &str) -> Vec<PathBuf> {
    if !pattern.contains(['*', '?']) {
        return Vec::new();
    }
    let options = glob::MatchOptions {
        case_sensitive: false,
        require_literal_separator: true,
        require_literal_leading_dot: true,
    };
    // A bracket is an ordinary character to the shells of Windows.
    let Ok(found) = glob::glob_with(&pattern.replace('[', "[[]"), options) else { return Vec::new() };
    // An unreadable folder stays in the list, so that the command reports it.
    found.map(|path| path.unwrap_or_else(|error| error.path().to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_reserves_drives_streams_and_devices() {
        for name in
            ["C:", "C:a.csv", "a.csv:hidden", "nul", "NUL .txt", "com3.tar.gz", "LPT¹", "CONIN$", ".. ", "a."]
        {
            assert!(windows_names::is_reserved(name), "{name}");
        }
        for name in ["com", "COM10", "compressor.csv", "null.csv", "a.con", "..data", "Kühlraum 2.csv"] {
            assert!(!windows_names::is_reserved(name), "{name}");
        }
    }

    #[test]
    fn a_wildcard_ignores_case_and_hidden_files_and_a_bracket_is_text() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        for name in ["a [1].csv", "b.CSV", ".c.csv", "a 1.txt"] {
            std::fs::write(path(name), "").unwrap();
        }
        let found = |pattern| matching_paths(path(pattern).to_str().unwrap());
        assert_eq!(found("*.csv"), [path("a [1].csv"), path("b.CSV")]);
        assert_eq!(found("a [1].*"), [path("a [1].csv")]);
    }
}
