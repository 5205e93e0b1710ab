//! Inspects a file without compiling it. This determines whether it is a component, its imports and exports,
//! and its initial memory size. Only the outer structure is parsed. The compiler validates the rest in a
//! separate process.

use std::sync::Arc;

use wasmparser::{Encoding, Parser, Payload};

use crate::error::LoadError;
use crate::lines;

/// The maximum size of a component in bytes. It leaves room for a Python interpreter with its packages.
pub(crate) const MAX_COMPONENT_BYTES: usize = 64 << 20;

/// The maximum total number of imports, exports, memories and tables. A component with more is refused as
/// malformed. Real components have a few dozen.
const MAX_ITEMS: usize = 10_000;

/// The size of a page of linear memory.
const PAGE: u64 = 65_536;

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Inspection {
    /// The names that the outermost component imports. Nested components and modules are not included.
    pub(crate) imports: Vec<String>,
    /// The names that the outermost component exports.
    pub(crate) exports: Vec<String>,
    /// The initial size of all memories, in bytes.
    pub(crate) minimum_memory: u64,
    /// The initial number of elements in all tables.
    pub(crate) minimum_table_elements: u64,
    /// The section with the [`lines`] of the sources.
    pub(crate) lines: Option<Arc<[u8]>>,
}

/// Inspects the bytes of a component.
///
/// # Errors
/// Fails if the bytes are too many, are not WebAssembly, are a core module, or cannot be read as a component.
pub(crate) fn inspect(bytes: &[u8]) -> Result<Inspection, LoadError> {
    if bytes.len() > MAX_COMPONENT_BYTES {
        return Err(LoadError::TooLarge { bytes: bytes.len() as u64, allowed: MAX_COMPONENT_BYTES as u64 });
    }
    if !bytes.starts_with(b"\0asm") {
        return Err(LoadError::NotWasm);
    }
    if Parser::is_core_wasm(bytes) {
        return Err(LoadError::CoreModule);
    }
    let mut found = Inspection::default();
    let mut items = 0;
    // How deep the parser is in nested components and modules; the component's own imports and exports are at depth 1.
    let mut depth = 0_usize;
    for payload in Parser::new(0).parse_all(bytes) {
        match payload.map_err(malformed)? {
            Payload::Version { encoding, .. } => {
                if depth == 0 && encoding == Encoding::Module {
                    return Err(LoadError::CoreModule);
                }
                depth += 1;
            }
            Payload::End(_) => depth = depth.saturating_sub(1),
            Payload::ComponentImportSection(section) if depth == 1 => {
                for import in section {
                    found.imports.push(import.map_err(malformed)?.name.name.to_owned());
                    count(&mut items)?;
                }
            }
            Payload::ComponentExportSection(section) if depth == 1 => {
                for export in section {
                    found.exports.push(export.map_err(malformed)?.name.name.to_owned());
                    count(&mut items)?;
                }
            }
            // Reject a core module that defines several memories. The engine enables multiple memories only
            // for the adapters between components, and those adapters define no memory themselves.
            Payload::MemorySection(section) if section.count() > 1 => {
                return Err(LoadError::CompileFailed {
                    message: "a core module defines several memories, and may have only one".to_owned(),
                });
            }
            Payload::MemorySection(section) => {
                for memory in section {
                    let pages = memory.map_err(malformed)?.initial;
                    found.minimum_memory = found.minimum_memory.saturating_add(pages.saturating_mul(PAGE));
                    count(&mut items)?;
                }
            }
            Payload::TableSection(section) => {
                for table in section {
                    let elements = table.map_err(malformed)?.ty.initial;
                    found.minimum_table_elements = found.minimum_table_elements.saturating_add(elements);
                    count(&mut items)?;
                }
            }
            Payload::CustomSection(section)
                if section.name() == lines::SECTION && section.data().len() <= lines::MAX_BYTES =>
            {
                found.lines = Some(section.data().into());
            }
            _ => {}
        }
    }
    Ok(found)
}

#[allow(clippy::needless_pass_by_value)] // For `map_err`.
fn malformed(error: wasmparser::BinaryReaderError) -> LoadError {
    LoadError::Malformed { message: format!("{} (at offset {:#x})", error.message(), error.offset()) }
}

fn count(items: &mut usize) -> Result<(), LoadError> {
    *items += 1;
    if *items > MAX_ITEMS {
        return Err(LoadError::Malformed {
            message: format!("more than {MAX_ITEMS} imports, exports, memories and tables"),
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_no_component_is_named() {
        assert_eq!(inspect(b"hello"), Err(LoadError::NotWasm));
        assert_eq!(inspect(b""), Err(LoadError::NotWasm));
        assert_eq!(inspect(&wat::parse_str("(module)").unwrap()), Err(LoadError::CoreModule));
        let mut cut = wat::parse_str("(component (core module (memory 1)))").unwrap();
        cut.truncate(cut.len() - 3);
        assert!(matches!(inspect(&cut), Err(LoadError::Malformed { .. })));
    }

    #[test]
    fn memories_and_tables_of_nested_modules_count() {
        let bytes = wat::parse_str(
            "(component
                (core module (memory 3) (table 10 funcref))
                (component (core module (memory 1) (table 5 funcref))))",
        )
        .unwrap();
        let found = inspect(&bytes).unwrap();
        assert_eq!(found.minimum_memory, 4 * PAGE);
        assert_eq!(found.minimum_table_elements, 15);
    }

    proptest::proptest! {
        #[test]
        fn no_bytes_make_it_panic(bytes in proptest::collection::vec(proptest::num::u8::ANY, 0..200)) {
            let mut wasm = b"\0asm\x0d\0\x01\0".to_vec();
            wasm.extend(bytes);
            drop(inspect(&wasm));
        }
    }
}
