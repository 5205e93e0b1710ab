//! Compiled code that ships with the host. It is generated when the host's image is built, so that no host
//! has to compile an interpreter.
//!
//! Compiled code is machine code, so a host otherwise runs only code that it compiled itself (`aot`). This
//! folder is trusted like the host's own binary, for the same reason: root put both there, and the host can
//! write to neither. The permissions are checked at each load.

use std::path::{Path, PathBuf};

use inquisitor_os::private::check_roots_alone;
use sha2::{Digest, Sha256};
use wasmtime::Engine;
use wasmtime::component::Component;

use crate::aot::EXTENSION;
use crate::deserialize::{self, Verified};
use crate::engine;

/// Loads the precompiled code for the component with this digest from `folder`. Returns `None` if there is no
/// such code, or if it cannot be trusted or used. The host then compiles the component itself.
pub(crate) fn load(folder: &Path, engine: &Engine, component: &[u8; 32]) -> Option<Component> {
    let path = folder.join(name(component));
    if !path.is_file() {
        return None;
    }
    if let Err(reason) = check_roots_alone(&path) {
        tracing::warn!(file = %path.display(), reason, "compiled code that came with the host is not used");
        return None;
    }
    let mapped = deserialize::map(engine, &Verified::by_owner(&path));
    mapped
        .inspect_err(|error| {
            tracing::warn!(file = %path.display(), %error, "compiled code that came with the host does not fit it");
        })
        .ok()
}

/// Why ahead-of-time compilation of a component failed. Each variant holds wasmtime's message.
#[derive(Debug, thiserror::Error)]
pub enum CompileError {
    /// The compiler could not be set up for this architecture.
    #[error("{0}")]
    Engine(String),
    /// The compiler refused the component.
    #[error("{0}")]
    Component(String),
}

/// Compiles a component for a folder of shipped code. The code runs on any processor of this architecture.
/// Returns the file's name and its content.
///
/// # Errors
/// If the compiler cannot be set up, or rejects the component.
pub fn compile_ahead(component: &[u8]) -> Result<(PathBuf, Vec<u8>), CompileError> {
    let engine = engine::for_any_processor().map_err(|error| CompileError::Engine(format!("{error:#}")))?;
    let code = engine
        .precompile_component(component)
        .map_err(|error| CompileError::Component(format!("{error:#}")))?;
    Ok((name(&Sha256::digest(component).into()), code))
}

fn name(component: &[u8; 32]) -> PathBuf {
    Path::new(&hex::encode(component)).with_extension(EXTENSION)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn code_that_this_process_could_have_written_is_not_loaded() {
        let folder = tempfile::tempdir().unwrap();
        let component = wat::parse_str("(component)").unwrap();
        let (name, code) = compile_ahead(&component).unwrap();
        let path = folder.path().join(name);
        fs::write(&path, code).unwrap();
        assert!(check_roots_alone(&path).is_err());
        let digest = Sha256::digest(&component).into();
        assert!(load(folder.path(), &engine::for_compiling().unwrap(), &digest).is_none());
    }

    #[test]
    fn code_for_any_processor_runs_in_the_hosts_engine() {
        let folder = tempfile::tempdir().unwrap();
        let (name, code) =
            compile_ahead(&wat::parse_str("(component (core module (func)))").unwrap()).unwrap();
        let path = folder.path().join(name);
        fs::write(&path, code).unwrap();
        // Root does not own this file, so the test skips the ownership check and marks the file as verified.
        deserialize::map(&engine::for_compiling().unwrap(), &Verified::by_owner(&path)).unwrap();
    }
}
