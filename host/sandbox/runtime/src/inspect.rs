//! Inspects a file without compiling it. This determines whether it is a component, its imports and exports,
//! and its initial memory size. Only the outer structure is parsed. The compiler validates the rest in a
//! separate process.

use std::sync::Arc;

use wasmparser::{
    ComponentAlias, ComponentExternalKind, ComponentOuterAliasKind, ComponentType, ComponentTypeRef,
    Encoding, InstanceTypeDeclaration, Parser, Payload, TypeBounds,
};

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
    /// The imports that only name types, so that a host need not have them. componentize-py leaves some in its components.
    pub(crate) type_imports: Vec<String>,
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
    // For each type of the outermost component, whether it is that of an interface with only types.
    let mut has_only_types = Vec::new();
    for payload in Parser::new(0).parse_all(bytes) {
        match payload.map_err(malformed)? {
            Payload::Version { encoding, .. } => {
                if depth == 0 && encoding == Encoding::Module {
                    return Err(LoadError::CoreModule);
                }
                depth += 1;
            }
            Payload::End(_) => depth = depth.saturating_sub(1),
            Payload::ComponentTypeSection(section) if depth == 1 => {
                for declared in section {
                    has_only_types.push(is_interface_of_types(&declared.map_err(malformed)?));
                }
            }
            Payload::ComponentAliasSection(section) if depth == 1 => {
                for alias in section {
                    if let ComponentAlias::InstanceExport { kind: ComponentExternalKind::Type, .. }
                    | ComponentAlias::Outer { kind: ComponentOuterAliasKind::Type, .. } =
                        alias.map_err(malformed)?
                    {
                        has_only_types.push(false);
                    }
                }
            }
            Payload::ComponentImportSection(section) if depth == 1 => {
                for import in section {
                    let import = import.map_err(malformed)?;
                    let only_names_types = match import.ty {
                        ComponentTypeRef::Instance(index) => {
                            has_only_types.get(index as usize) == Some(&true)
                        }
                        ComponentTypeRef::Type(bounds) => {
                            has_only_types.push(false);
                            matches!(bounds, TypeBounds::Eq(_))
                        }
                        _ => false,
                    };
                    if only_names_types {
                        found.type_imports.push(import.name.name.to_owned());
                    }
                    found.imports.push(import.name.name.to_owned());
                    count(&mut items)?;
                }
            }
            Payload::ComponentExportSection(section) if depth == 1 => {
                for export in section {
                    let export = export.map_err(malformed)?;
                    if export.kind == ComponentExternalKind::Type {
                        has_only_types.push(false);
                    }
                    found.exports.push(export.name.name.to_owned());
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

/// Returns whether an interface has types, and neither functions nor resources.
fn is_interface_of_types(declared: &ComponentType<'_>) -> bool {
    let ComponentType::Instance(declarations) = declared else { return false };
    let mut has_types = false;
    for declaration in declarations {
        match declaration {
            InstanceTypeDeclaration::Export { ty: ComponentTypeRef::Type(TypeBounds::Eq(_)), .. } => {
                has_types = true;
            }
            InstanceTypeDeclaration::Export { .. } => return false,
            _ => {}
        }
    }
    has_types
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

    #[test]
    fn only_an_import_without_functions_and_resources_needs_nothing() {
        let bytes = wat::parse_str(
            r#"(component
                (import "a:b/types" (instance $types (type $byte u8) (export "byte" (type (eq $byte)))))
                (alias export $types "byte" (type $byte))
                (import "byte" (type (eq $byte)))
                (import "a:b/calls" (instance (type $byte u8) (export "byte" (type (eq $byte))) (export "f" (func))))
                (import "a:b/handles" (instance (export "handle" (type (sub resource)))))
                (import "a:b/more" (instance (type $flag bool) (export "flag" (type (eq $flag))))))"#,
        )
        .unwrap();
        assert_eq!(inspect(&bytes).unwrap().type_imports, ["a:b/types", "byte", "a:b/more"]);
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
