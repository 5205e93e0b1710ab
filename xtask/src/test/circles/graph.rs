//! The imports between the sibling modules of one crate, at every depth.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::PathBuf;

use crate::test::sources::{ModulePath, Sources};
use crate::test::syntax::GLOB;

/// One place at which a module, or a module below it, uses one of its siblings. Both are named by their paths.
pub(super) struct Import {
    pub(super) from: String,
    pub(super) to: String,
    pub(super) file: PathBuf,
    /// The imported path, from the crate's root.
    pub(super) name: String,
}

/// The imports of each module, with one import for each sibling that it uses.
pub(super) struct Graph(BTreeMap<String, Vec<Import>>);

impl Graph {
    pub(super) fn of(sources: &Sources) -> Self {
        let mut graph: BTreeMap<String, Vec<Import>> = BTreeMap::new();
        for mention in &sources.mentions {
            for sibling in siblings_used(sources, &mention.from, 0, &mention.path) {
                let from = mention.from[..sibling.len()].join("::");
                let to = sibling.join("::");
                let imports = graph.entry(from.clone()).or_default();
                if imports.iter().all(|import| import.to != to) {
                    let name = format!("crate::{}", mention.path.join("::"));
                    imports.push(Import { from, to, file: mention.file.clone(), name });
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

/// The modules that `path` leads into, among the siblings of `user` and of its ancestors. `user` and `path` share their
/// first `depth` segments.
fn siblings_used(sources: &Sources, user: &[String], depth: usize, path: &[String]) -> Vec<ModulePath> {
    let mut siblings = Vec::new();
    // The path leads into the module itself, or it names an ancestor, as in `pub(super)`.
    if depth == user.len() || user.starts_with(path) {
        return siblings;
    }
    for target in paths_into_children(sources, &user[..depth], &path[depth..]) {
        if target[depth] == user[depth] {
            siblings.extend(siblings_used(sources, user, depth + 1, &target));
        } else {
            siblings.push(target[..=depth].to_vec());
        }
    }
    siblings
}

/// Resolve a path that begins in `parent` to paths from the crate's root, each of which leads into a child of `parent`. An
/// item of `parent` itself has none.
fn paths_into_children(sources: &Sources, parent: &[String], path: &[String]) -> Vec<Vec<String>> {
    let Some((name, rest)) = path.split_first() else { return Vec::new() };
    let mut targets = Vec::new();
    if name == GLOB {
        for module in &sources.modules {
            if child_of(sources, parent, module) == Some(module.as_slice()) {
                targets.push(module.clone());
            }
        }
        return targets;
    }
    let written = [parent, path].concat();
    if child_of(sources, parent, &written).is_some() {
        targets.push(written);
        // A function may have the name of a module. Only a path that goes on certainly means the module.
        if !rest.is_empty() {
            return targets;
        }
    }
    for reexport in sources.reexports.get(parent).into_iter().flatten() {
        let Some(child) = child_of(sources, parent, &reexport.path) else { continue };
        if reexport.name == *name {
            targets.push([reexport.path.as_slice(), rest].concat());
        } else if reexport.name == GLOB && glob_brings(sources, parent, child, name) {
            let before_glob = &reexport.path[..reexport.path.len() - 1];
            targets.push([before_glob, path].concat());
        }
    }
    targets
}

/// The child module of `parent` with which a path from the crate's root begins.
fn child_of<'p>(sources: &Sources, parent: &[String], path: &'p [String]) -> Option<&'p [String]> {
    let child = path.get(..=parent.len())?;
    if child.starts_with(parent) && sources.modules.contains(child) { Some(child) } else { None }
}

/// Whether a glob from `child` may bring this name into `parent`. An item of `parent` itself hides the glob's item.
fn glob_brings(sources: &Sources, parent: &[String], child: &[String], name: &str) -> bool {
    let declaring = sources.declaring(name);
    declaring.iter().all(|module| module != parent)
        && declaring.iter().any(|module| module.starts_with(child))
}
