//! Errors on the way from a crate to its component.

use std::io;
use std::path::{Path, PathBuf};

/// Debian packages with a linker and a toolchain that has the sources of its standard library.
const SYSTEM_PACKAGES: [&str; 4] = ["rustc-web", "cargo-web", "rust-web-src", "lld-19"];

/// Why no component could be built.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Rust is not installed.
    #[error("there is no `rustc` on the PATH; install Rust 1.87 or later, best with rustup")]
    NoRust,
    /// Rust is installed, but no toolchain can build components.
    #[error("{}", no_toolchain(.rustup_failure))]
    NoToolchain {
        /// What rustup said when it was asked for the target, if rustup is installed.
        rustup_failure: Option<String>,
    },
    /// There is no Python that could build a component.
    #[error(
        "building an instrument in Python takes Python 3.11 or later with venv and pip (Debian: apt-get install python3-venv), and \
         the network the first time: {message}"
    )]
    NoPython {
        /// What is missing, or the message of the failed step.
        message: String,
    },
    /// The builder for Python, TypeScript or C failed. The reason is on standard error.
    #[error("the component could not be built; the messages are above")]
    BuilderFailed,
    /// Node.js is not installed.
    #[error("building an instrument in TypeScript takes Node.js 26 or later, and npm")]
    NoNode,
    /// There is no compiler for C.
    #[error(
        "building an instrument in C takes wasi-sdk. This gets it:\n    {command}\nIf Rust is installed, `pipx install ziglang` is enough instead"
    )]
    NoCCompiler {
        /// The command that installs one.
        command: String,
    },
    /// The variable `WASI_SDK_PATH` names another folder than that of wasi-sdk.
    #[error("WASI_SDK_PATH is {}, which has no bin/clang", .folder.display())]
    NoWasiSdk {
        /// The folder.
        folder: PathBuf,
    },
    /// A file in the list of sources is neither C nor C++.
    #[error("`sources` has {}; list files that end in .c, .cc, .cpp or .cxx, and the folders of headers under `include`", .path.display())]
    NoSource {
        /// The file.
        path: PathBuf,
    },
    /// A program could not be run.
    #[error("cannot run `{program}`: {source}")]
    Run {
        /// The program.
        program: String,
        /// Why not.
        source: io::Error,
    },
    /// Cargo failed. The reason is on standard error.
    #[error("cargo could not build the crate; its messages are above")]
    CargoFailed,
    /// `cargo metadata` failed.
    #[error("cargo cannot read the crate in {}: {message}", .crate_dir.display())]
    Metadata {
        /// Folder of the crate.
        crate_dir: PathBuf,
        /// What cargo said.
        message: String,
    },
    /// The folder is not a crate in the workspace of the first crate.
    #[error("{} is not a crate of the workspace in {}", .crate_dir.display(), .workspace.display())]
    NotInWorkspace {
        /// The folder.
        crate_dir: PathBuf,
        /// Root of the workspace.
        workspace: PathBuf,
    },
    /// The crate has no library that could become a component.
    #[error(
        "the crate in {} has no library of type `cdylib`; add `[lib] crate-type = [\"cdylib\", \"rlib\"]` to its Cargo.toml",
        .crate_dir.display()
    )]
    NoCdylib {
        /// Folder of the crate.
        crate_dir: PathBuf,
    },
    /// The module has no description of a component, or one that does not match it.
    #[error("the crate in {} does not make a component: {message}", .crate_dir.display())]
    NotAComponent {
        /// Folder of the crate.
        crate_dir: PathBuf,
        /// What is missing or wrong.
        message: String,
    },
    /// A file could not be read or written.
    #[error("cannot {what} {}: {source}", .path.display())]
    Io {
        /// What was tried, as a verb.
        what: &'static str,
        /// The file.
        path: PathBuf,
        /// Why not.
        source: io::Error,
    },
}

impl Error {
    pub(crate) fn io(what: &'static str, path: &Path, source: io::Error) -> Self {
        Self::Io { what, path: path.to_path_buf(), source }
    }
}

fn no_toolchain(rustup_failure: &Option<String>) -> String {
    let mut text = String::from("no Rust toolchain here builds WebAssembly components.");
    if let Some(failure) = rustup_failure {
        text.push_str(&format!("\n`rustup target add wasm32-wasip2` failed: {failure}"));
    }
    text.push_str(&format!(
        "\nOne of these helps:\
         \n    rustup target add wasm32-wasip2\
         \n    rustup component add rust-src\
         \n    apt-get install --no-install-recommends {}    # on Debian",
        SYSTEM_PACKAGES.join(" ")
    ));
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_user_is_told_what_to_type_and_what_rustup_said() {
        let text = Error::NoToolchain { rustup_failure: Some("no network".into()) }.to_string();
        assert!(text.contains("failed: no network"), "{text}");
        assert!(text.contains("\n    rustup target add wasm32-wasip2\n"), "{text}");
        assert!(text.contains("apt-get install --no-install-recommends rustc-web cargo-web"), "{text}");
    }
}
