//! Builds a project in C or C++. `description` reads its plugin.toml, and `lines` keeps the lines of its sources for stacks.

mod description;
mod lines;

use std::path::Path;

use anyhow::Context as _;
use inquisitor_component_build::c::{self, Request};
use inquisitor_runtime::lines::SECTION;
use wasm_encoder::{ComponentSection as _, CustomSection};

use self::description::Description;

/// Returns the component of the project that has this plugin.toml. `work` is a folder for intermediate files.
pub(crate) fn build(file: &Path, work: &Path, note: &mut dyn FnMut(&str)) -> anyhow::Result<Vec<u8>> {
    let description = Description::read(file).with_context(|| format!("cannot use {}", file.display()))?;
    let request = Request {
        project: file.parent().unwrap_or(Path::new(".")),
        work,
        sources: &description.build.sources,
        include: &description.build.include,
        flags: &description.build.flags,
        about: &description.source(),
    };
    let linked = c::build(&request, note)?;
    let lines = lines::read(&linked.with_lines).context("the lines of the sources cannot be read")?;
    let mut component = linked.stripped;
    let section = CustomSection { name: SECTION.into(), data: serde_json::to_vec(&lines)?.into() };
    section.append_to_component(&mut component);
    Ok(component)
}
