//! The imports between the top-level modules of one crate.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::PathBuf;

use crate::test::sources::Sources;
use crate::test::syntax::GLOB;

/// One place at which a top-level module uses another.
pub(super) struct Import {
    pub(super) from: String,
    pub(super) to: String,
    pub(super) file: PathBuf,
    /// The imported path, from the crate's root.
    pub(super) name: String,
}

/// The imports of each module, with one import for each module that it uses.
pub(super) struct Graph(BTreeMap<String, Vec<Import>>);

impl Graph {
    pub(super) fn of(sources: &Sources) -> Self {
        let mut graph: BTreeMap<String, Vec<Import>> = BTreeMap::new();
        for mention in &sources.mentions {
            let imports = graph.entry(mention.from.clone()).or_default();
            for to in modules_of(sources, &mention.path) {
                if *to != mention.from && imports.iter().all(|import| import.to != *to) {
                    imports.push(Import {
                        from: mention.from.clone(),
                        to: to.clone(),
                        file: mention.file.clone(),
                        name: format!("crate::{}", mention.path.join("::")),
                    });
                }
            }
        }
        Self(graph)
    }

    /// The steps of the shortest circle, if there is any circle.
    pub(super) fn shortest_circle(&self) -> Option<Vec<&Import>> {
        self.0.keys().filter_map(|start| self.shortest_circle_through(start)).min_by_key(Vec::len)
    }

    /// Search breadth first, so that the first chain of imports that returns to `start` is a shortest one.
    fn shortest_circle_through(&self, start: &str) -> Option<Vec<&Import>> {
        let mut reached = BTreeSet::new();
        let mut chains: VecDeque<Vec<&Import>> = VecDeque::from([Vec::new()]);
        while let Some(chain) = chains.pop_front() {
            let end = chain.last().map_or(start, |import| &import.to);
            for import in self.0.get(end).into_iter().flatten() {
                let mut longer = chain.clone();
                longer.push(import);
                if import.to == start {
                    return Some(longer);
                }
                if reached.insert(&import.to) {
                    chains.push_back(longer);
                }
            }
        }
        None
    }
}

/// The top-level modules that a path from the crate's root leads to. An item of the root itself has none.
fn modules_of<'a>(sources: &'a Sources, path: &[String]) -> Vec<&'a String> {
    let Some(name) = path.first() else { return Vec::new() };
    if name == GLOB {
        return sources.modules.iter().collect();
    }
    let mut modules = Vec::from_iter(sources.modules.get(name));
    // A function may have the name of a module. Only a path that goes on certainly means the module.
    if !modules.is_empty() && path.len() > 1 {
        return modules;
    }
    for reexport in &sources.reexports {
        // An item of the root hides an item of the same name that a glob would bring.
        let is_in_glob = reexport.name == GLOB
            && !sources.declares(None, name)
            && sources.declares(Some(&reexport.module), name);
        if reexport.name == *name || is_in_glob {
            modules.extend(sources.modules.get(&reexport.module));
        }
    }
    modules
}
