//! Finds the imports, exports and sizes that keep an inspected component from being loaded.

use std::collections::HashSet;

use crate::error::{LoadError, UnknownImport};
use crate::inspect::Inspection;
use crate::{wasi, world_v1};

/// The maximum number of unknown imports that are reported. Each is reported with the similar name that was
/// probably meant.
const MAX_UNKNOWN: usize = 20;

impl Inspection {
    /// Returns all problems that keep the component from being loaded, the most informative first.
    pub(crate) fn problems(&self, max_memory: u64, max_table_elements: u64) -> Vec<LoadError> {
        let mut problems = Vec::new();
        if let Some(import) = self.imports.iter().find(|name| wasi::is_wasi_03(name)) {
            problems.push(LoadError::Wasi03 { import: import.clone() });
        }
        // An upload may have thousands of long names.
        let type_imports: HashSet<&String> = self.type_imports.iter().collect();
        let unknown: Vec<_> = self
            .imports
            .iter()
            .filter(|name| !wasi::is_wasi_03(name) && !wasi::provides(name) && !world_v1::provides(name))
            .filter(|name| !type_imports.contains(name))
            .take(MAX_UNKNOWN)
            .map(|name| UnknownImport { name: name.clone(), nearest: nearest(name) })
            .collect();
        if !unknown.is_empty() {
            problems.push(LoadError::UnknownImport { imports: unknown });
        }
        let missing = world_v1::missing_exports(&self.exports);
        if !missing.is_empty() {
            problems.push(LoadError::MissingExport { names: missing });
        }
        if self.minimum_memory > max_memory {
            problems.push(LoadError::MemoryTooLarge { needed: self.minimum_memory, allowed: max_memory });
        }
        if self.minimum_table_elements > max_table_elements {
            problems.push(LoadError::TableTooLarge {
                needed: self.minimum_table_elements,
                allowed: max_table_elements,
            });
        }
        problems
    }
}

/// Returns the name of the host interface that is most similar to `name`, if any is similar enough to
/// suggest.
fn nearest(name: &str) -> Option<String> {
    // A name that is much longer than any interface name cannot be a typo. Skip it, because the cost of the
    // edit distance is the product of both lengths.
    if name.len() > 100 {
        return None;
    }
    wasi::interfaces()
        .chain(world_v1::interfaces())
        .map(|known| (strsim::damerau_levenshtein(&known, name), known))
        .filter(|(distance, _)| *distance <= 5)
        .min()
        .map(|(_, known)| known)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inspect::inspect;

    #[test]
    fn problems_are_named_with_a_hint() {
        let bytes = wat::parse_str(
            r#"(component
                (import "inquisitor:instrument/contxt@1.0.0" (instance))
                (import "acme:bus/can@0.1.0" (instance))
                (import "wasi:cli/environment@0.3.0" (instance)))"#,
        )
        .unwrap();
        let problems = inspect(&bytes).unwrap().problems(1 << 30, 1000);
        assert_eq!(problems[0], LoadError::Wasi03 { import: "wasi:cli/environment@0.3.0".to_owned() });
        assert_eq!(
            problems[1],
            LoadError::UnknownImport {
                imports: vec![
                    UnknownImport {
                        name: "inquisitor:instrument/contxt@1.0.0".to_owned(),
                        nearest: Some("inquisitor:instrument/context@1.0.0".to_owned()),
                    },
                    UnknownImport { name: "acme:bus/can@0.1.0".to_owned(), nearest: None },
                ]
            }
        );
        assert!(matches!(&problems[2], LoadError::MissingExport { names } if names.len() == 2));
    }
}
