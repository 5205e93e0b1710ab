//! The lines of a plugin's sources, which a custom section of its component may hold.
//!
//! `plugin build` derives them from DWARF. The host thus never parses DWARF, whose readers a hostile component could exhaust.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The name of the custom section.
pub const SECTION: &str = "inquisitor-lines";
/// A larger section is ignored, because a plugin keeps it in memory. This size holds about 70,000 lines.
pub(crate) const MAX_BYTES: usize = 1 << 20;

/// The content of the section, which is JSON.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Lines {
    /// The names of the source files.
    pub files: Vec<String>,
    /// The rows of each function in ascending order, by the function's index.
    pub functions: BTreeMap<u32, Vec<Row>>,
}

/// The offset in a function from which on its code belongs to this position in [`Lines::files`], and to this line.
/// Code that the compiler has merged from several lines has the line zero.
pub type Row = (usize, usize, u64);

impl Lines {
    /// Returns the file and the line of an instruction, as `probe.c:12`.
    pub(crate) fn place(&self, function: u32, offset: usize) -> Option<String> {
        let rows = self.functions.get(&function)?;
        let (_, file, line) = rows.iter().rfind(|(from, ..)| *from <= offset)?;
        let file = self.files.get(*file)?;
        Some(if *line == 0 { file.clone() } else { format!("{file}:{line}") })
    }
}
