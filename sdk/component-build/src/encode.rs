//! From cargo's artifact to a component.

use std::path::Path;

use crate::Error;

/// The eight bytes that a core module starts with: magic number, version 1, layer 0.
const MODULE_HEADER: [u8; 8] = *b"\0asm\x01\0\0\0";
/// The eight bytes that a component starts with: magic number, version 13, layer 1.
const COMPONENT_HEADER: [u8; 8] = *b"\0asm\x0d\0\x01\0";

/// The component in cargo's artifact, or made from the description in it.
pub(crate) fn component(crate_dir: &Path, artifact: &Path) -> Result<Vec<u8>, Error> {
    let bytes = std::fs::read(artifact).map_err(|source| Error::io("read", artifact, source))?;
    let problem = |message: String| Error::NotAComponent { crate_dir: crate_dir.to_path_buf(), message };
    if bytes.starts_with(&COMPONENT_HEADER) {
        return Ok(bytes);
    }
    if !bytes.starts_with(&MODULE_HEADER) {
        return Err(problem(format!("{} is not WebAssembly", artifact.display())));
    }
    from_module(&bytes).map_err(problem)
}

#[cfg(feature = "core-modules")]
fn from_module(module: &[u8]) -> Result<Vec<u8>, String> {
    wit_component::ComponentEncoder::default()
        .module(module)
        .and_then(|encoder| encoder.validate(true).encode())
        .map_err(|error| format!("{error:#}"))
}

#[cfg(not(feature = "core-modules"))]
fn from_module(_: &[u8]) -> Result<Vec<u8>, String> {
    Err("it is a core module; run `rustup target add wasm32-wasip2`".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn try_bytes(bytes: &[u8]) -> Result<Vec<u8>, Error> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), bytes).unwrap();
        component(Path::new("some/crate"), file.path())
    }

    #[test]
    #[cfg(feature = "core-modules")]
    fn a_component_is_kept_and_a_bare_module_becomes_one() {
        let mut empty = COMPONENT_HEADER.to_vec();
        assert_eq!(try_bytes(&empty).unwrap(), empty);
        empty = MODULE_HEADER.to_vec();
        assert!(try_bytes(&empty).unwrap().starts_with(&COMPONENT_HEADER));
    }

    #[test]
    fn what_is_not_webassembly_is_refused_by_name() {
        let error = try_bytes(b"\x7fELF").unwrap_err().to_string();
        assert!(error.contains("some/crate") && error.contains("is not WebAssembly"), "{error}");
    }
}
