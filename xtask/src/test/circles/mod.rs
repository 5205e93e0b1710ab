//! Refuses import circles between the top-level modules of a crate.
//!
//! The lint covers the libraries and binaries of the main workspace. Test code does not count.
//!
//! `syntax` recognizes attributes and paths in tokens, `sources` collects the paths in a crate's files, and `graph`
//! turns those paths into imports between modules and finds the shortest circle.

mod graph;
mod sources;
mod syntax;
#[cfg(test)]
mod tests;

use std::path::Path;

use anyhow::ensure;

use self::graph::{Graph, Import};
use self::sources::Sources;
use super::members::{self, Member};

/// The folders whose crates are checked.
const COVERED: [&str; 4] = ["host", "plugins", "sdk", "xtask"];

/// Check every covered crate.
///
/// # Errors
/// If a crate has a circle, or its sources cannot be read.
pub(super) fn check(repository: &Path) -> anyhow::Result<()> {
    let mut members = members::all(repository)?;
    members.retain(|member| is_covered(member, repository));
    ensure!(!members.is_empty(), "cargo names no crate below {}", repository.display());
    let mut circles = Vec::new();
    for member in &members {
        for root in &member.roots {
            circles.extend(describe_circle(repository, &member.package, root)?);
        }
    }
    ensure!(
        circles.is_empty(),
        "{}\n\nMove the imported item to a module that both sides may use, or pass only the values that are needed.",
        circles.join("\n\n")
    );
    Ok(())
}

fn is_covered(member: &Member, repository: &Path) -> bool {
    COVERED.iter().any(|folder| member.folder.starts_with(repository.join(folder)))
}

/// Describe the shortest circle of the crate whose root file is `root`. Returns `None` if the crate has no circle.
fn describe_circle(repository: &Path, package: &str, root: &Path) -> anyhow::Result<Option<String>> {
    let graph = Graph::of(&Sources::read(root)?);
    let Some(circle) = graph.shortest_circle() else { return Ok(None) };
    let mut text = format!("the modules of `{package}` import each other in a circle: {}", circle[0].from);
    for import in &circle {
        text.push_str(&format!(" -> {}", import.to));
    }
    for Import { from, to, file, name } in circle {
        let file = file.strip_prefix(repository).unwrap_or(file);
        text.push_str(&format!("\n  {from} -> {to}: {} imports `{name}`", file.display()));
    }
    Ok(Some(text))
}
