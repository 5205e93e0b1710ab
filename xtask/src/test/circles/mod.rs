//! Refuses import circles between the groups of the host's crates, and between the modules of a crate.
//!
//! The lint covers the libraries and binaries of the main workspace. Test code does not count.
//!
//! Modules with the same parent must not import each other in a circle, at any depth:
//!
//! - A module includes all modules below it. If `a::x` uses `b::y`, then `a` imports `b`.
//! - A parent and its children are one unit, and may use each other. So a child may hold an `impl` block for a type of
//!   its parent.
//! - A name that the parent only imports from a child belongs to that child, so a re-export hides no circle.
//!
//! Only paths count. A call of a method names no module, so it is no import.
//!
//! `groups` checks the dependencies between crates. `graph` turns the paths in a crate's [`Sources`] into imports between
//! modules, and finds the shortest circle.

mod graph;
mod groups;
#[cfg(test)]
mod tests;

use std::path::Path;

use anyhow::ensure;

use self::graph::{Graph, Import};
use super::sources::{Crate, Sources};

/// Check every crate.
///
/// # Errors
/// If a crate depends on a higher group, or has a circle.
pub(super) fn check(repository: &Path, crates: &[Crate]) -> anyhow::Result<()> {
    groups::check(repository)?;
    let mut circles = Vec::new();
    for Crate { package, sources, .. } in crates {
        circles.extend(describe_circle(repository, package, sources));
    }
    ensure!(
        circles.is_empty(),
        "{}\n\nMove the imported item to a module that both sides may use, or pass only the values that are needed.",
        circles.join("\n\n")
    );
    Ok(())
}

/// Describe the shortest circle of a crate. Returns `None` if the crate has no circle.
fn describe_circle(repository: &Path, package: &str, sources: &Sources) -> Option<String> {
    let graph = Graph::of(sources);
    let circle = graph.shortest_circle()?;
    let mut text = format!("the modules of `{package}` import each other in a circle: {}", circle[0].from);
    for import in &circle {
        text.push_str(&format!(" -> {}", import.to));
    }
    for Import { from, to, file, name } in circle {
        let file = file.strip_prefix(repository).unwrap_or(file);
        text.push_str(&format!("\n  {from} -> {to}: {} imports `{name}`", file.display()));
    }
    Some(text)
}
