//! Reads a text in which each row is a block of lines such as `Date: 2026-03-14` and `Min T: +3.6, TS Min T: 04:10`.
//!
//! The text is rewritten as CSV, with each row on the line where its block begins. So messages name the right lines, and
//! the lines above the first block are still the preamble.

use std::io::Read as _;

use super::content::Content;
use super::lines::unreadable;
use super::record::decoded;
use crate::batch::SourceError;

/// The largest text with blocks. It is held in memory.
const MAX_BYTES: u64 = 16 << 20;

/// The rewritten text.
pub(super) struct Table {
    pub(super) text: String,
    /// The number of lines above its header.
    pub(super) skip_rows: u64,
}

/// Rewrites the blocks of a text. A block begins with the first of the `keys`, and each key becomes a column.
pub(super) fn read(content: &Content, keys: &[String]) -> Result<Table, SourceError> {
    let mut bytes = Vec::new();
    content.open().take(MAX_BYTES + 1).read_to_end(&mut bytes).map_err(|error| unreadable(&error))?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(SourceError::Malformed(
            format!("a file with `blocks` has at most {} MiB", MAX_BYTES >> 20).into(),
        ));
    }
    rewrite(&decoded(&bytes), keys)
        .ok_or_else(|| SourceError::Malformed(format!("no line begins a block with `{}:`", keys[0]).into()))
}

fn rewrite(text: &str, keys: &[String]) -> Option<Table> {
    let mut preamble: Vec<&str> = Vec::new();
    // For each line after the preamble, the cells of the block that begins there.
    let mut lines: Vec<Vec<&str>> = Vec::new();
    let mut block = None;
    for line in text.lines() {
        let pairs = Vec::from_iter(line.split(", ").filter_map(|pair| pair.split_once(':')));
        let value =
            |key: &String| pairs.iter().find(|(own, _)| own.trim() == key).map(|(_, value)| value.trim());
        if value(&keys[0]).is_some() {
            block = Some(lines.len());
        }
        let Some(block) = block else {
            preamble.push(line);
            continue;
        };
        lines.push(Vec::new());
        let cells = &mut lines[block];
        cells.resize(keys.len(), "");
        for (cell, key) in cells.iter_mut().zip(keys) {
            // A later section of the file may use the same key for something else.
            if cell.is_empty() {
                *cell = value(key).unwrap_or_default();
            }
        }
    }
    block?;
    // The header takes the place of the line above the first block.
    preamble.pop();
    let mut text = String::new();
    for line in &preamble {
        text += line;
        text += "\n";
    }
    text += &csv_line(keys.iter().map(String::as_str));
    for cells in lines {
        text += &csv_line(cells.into_iter());
    }
    Some(Table { text, skip_rows: preamble.len() as u64 })
}

fn csv_line<'a>(cells: impl Iterator<Item = &'a str>) -> String {
    let quoted = Vec::from_iter(cells.map(|cell| format!("\"{}\"", cell.replace('"', "\"\""))));
    quoted.join(",") + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_block_becomes_a_row_on_its_own_line() {
        let text = "Unit: C\n1:\n Date: 2026-03-14\n Min: 3.6, At: 04:10\n2:\n Date: 2026-03-13\n";
        let table = rewrite(text, &["Date".to_owned(), "Min".to_owned()]).unwrap();
        assert_eq!(table.text.replace('"', ""), "Unit: C\nDate,Min\n2026-03-14,3.6\n\n\n2026-03-13,\n");
        assert_eq!(table.skip_rows, 1);
        assert!(rewrite(text, &["Day".to_owned()]).is_none());
    }
}
