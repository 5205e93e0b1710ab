//! Reads the lines of a component's sources from its DWARF.

use std::collections::HashMap;
use std::ops::Range;

use gimli::{Dwarf, EndianSlice, LittleEndian};
use inquisitor_component_build::c::OWN_SOURCES;
use inquisitor_runtime::lines::Lines;
use wasmparser::{Parser, Payload, TypeRef};

/// The parts of the component's first core module, which is the linked program.
#[derive(Default)]
struct Module<'a> {
    imported_functions: usize,
    /// The addresses of each function's body. DWARF counts from the start of the section with the code.
    bodies: Vec<Range<u64>>,
    sections: HashMap<&'a str, &'a [u8]>,
}

impl<'a> Module<'a> {
    fn first_of(component: &'a [u8]) -> anyhow::Result<Self> {
        let mut module = Self::default();
        let mut code_start = 0;
        for payload in Parser::new(0).parse_all(component) {
            match payload? {
                Payload::ImportSection(section) => {
                    for import in section.into_imports() {
                        module.imported_functions += usize::from(matches!(import?.ty, TypeRef::Func(_)));
                    }
                }
                Payload::CodeSectionStart { range, .. } => code_start = range.start,
                Payload::CodeSectionEntry(body) => {
                    module.bodies.push(
                        (body.range().start - code_start) as u64..(body.range().end - code_start) as u64,
                    );
                }
                Payload::CustomSection(section) => {
                    module.sections.insert(section.name(), section.data());
                }
                Payload::End(_) => break,
                _ => {}
            }
        }
        Ok(module)
    }
}

pub(super) fn read(component: &[u8]) -> anyhow::Result<Lines> {
    let module = Module::first_of(component)?;
    let dwarf = Dwarf::load(|id| {
        anyhow::Ok(EndianSlice::new(
            module.sections.get(id.name()).copied().unwrap_or_default(),
            LittleEndian,
        ))
    })?;
    let mut lines = Lines::default();
    let mut units = dwarf.units();
    while let Some(header) = units.next()? {
        let unit = dwarf.unit(header)?;
        let is_own = unit.comp_dir.is_some_and(|folder| folder.slice() == OWN_SOURCES.as_bytes());
        let Some(program) = unit.line_program.clone().filter(|_| is_own) else { continue };
        let mut rows = program.rows();
        while let Some((header, row)) = rows.next_row()? {
            let position = module.bodies.partition_point(|body| body.end <= row.address());
            let body = module.bodies.get(position).filter(|body| body.contains(&row.address()));
            let (Some(body), Some(file)) = (body, row.file(header)) else { continue };
            let line = row.line().map_or(0, u64::from);
            let path = dwarf.attr_string(&unit, file.path_name())?.to_string_lossy();
            let name = path.rsplit(['/', '\\']).next().unwrap_or_default();
            let file = lines.files.iter().position(|known| known == name).unwrap_or_else(|| {
                lines.files.push(name.to_owned());
                lines.files.len() - 1
            });
            let own =
                lines.functions.entry(u32::try_from(module.imported_functions + position)?).or_default();
            if own.last().is_none_or(|(_, last_file, last_line)| (*last_file, *last_line) != (file, line)) {
                own.push((usize::try_from(row.address() - body.start)?, file, line));
            }
        }
    }
    Ok(lines)
}
