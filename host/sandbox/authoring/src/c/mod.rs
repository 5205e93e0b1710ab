//! Builds a project in C or C++. `description` reads its plugin.toml, and `lines` keeps the lines of its sources for stacks.

mod description;
mod lines;

use std::path::Path;

use anyhow::Context as _;
use inquisitor_component_build::c::{self, Request};
use inquisitor_runtime::lines::SECTION;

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
    append_section(&mut component, SECTION, &serde_json::to_vec(&lines)?);
    Ok(component)
}

fn append_section(component: &mut Vec<u8>, name: &str, data: &[u8]) {
    let content = [&leb128(name.len()), name.as_bytes(), data].concat();
    component.push(0);
    component.extend(leb128(content.len()));
    component.extend(content);
}

fn leb128(mut number: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
    bytes
}
