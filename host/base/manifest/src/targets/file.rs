//! Writes the rows of a CSV file into the manifest that names the file as its `targets`.
//!
//! A host stores that text. So a digest, a bundle, an edit and a site all have the list, and none of them needs the file.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::row::ID;
use super::{entries_with_targets, placeholders};
use crate::diagnostic::{Diagnostics, list_all, quote};
use crate::document::Layout;
use crate::source::Source;
use crate::spec::{Instrument, MAX_INSTRUMENTS};
use crate::tree::{At, Document, Scalar, resolve};
use crate::yaml;

/// Returns the manifest with a list in place of each file of targets, or `None` if it names no such file. All lines keep their
/// numbers. `read` gets a path as the manifest has it, and returns the file's text.
///
/// # Errors
/// A message for the author, if a file cannot be read or is no table with the columns that the manifest uses.
pub fn inline_targets(
    manifest: &str,
    mut read: impl FnMut(&str) -> Result<String, String>,
) -> Result<Option<String>, String> {
    if !manifest.contains(Instrument::TARGETS.name()) {
        return Ok(None);
    }
    let source = Source::new("", manifest);
    // Parsing the manifest reports these mistakes.
    let Some(tree) = yaml::read(&source, &mut Diagnostics::default()) else { return Ok(None) };
    let root = Document { source: &source, tree: &tree }.root();
    let Some(body) = root.and_then(|root| Layout::of(root).body(root)) else { return Ok(None) };

    // By the position in the text. An alias has the position of its anchor.
    let mut files: BTreeMap<usize, (At<'_>, BTreeSet<&str>)> = BTreeMap::new();
    for (entry, targets) in entries_with_targets(body).filter(|(_, targets)| targets.text().is_some()) {
        let (_, used) = files.entry(targets.whole_span().start).or_insert((targets, BTreeSet::new()));
        if entry.get(Instrument::ID).is_none() {
            used.insert(ID);
        }
        used.extend(placeholders(entry).into_iter().map(|(_, name)| name));
    }
    if files.is_empty() {
        return Ok(None);
    }
    let is_input =
        |name: &str| body.get(crate::spec::Manifest::INPUTS).and_then(|inputs| inputs.entry(name)).is_some();
    let mut inlined = String::new();
    let mut copied = 0;
    for (start, (targets, used)) in files {
        let path = targets.text().unwrap_or_default();
        let list = read(path).and_then(|table| list_of(&table, &used, is_input)).map_err(|problem| {
            format!(
                "line {}: the targets in {} cannot be read: {problem}",
                source.position(start).line,
                quote(path)
            )
        })?;
        let end = targets.whole_span().end;
        inlined.push_str(&manifest[copied..start]);
        if let Some(anchor) =
            manifest[start..end].split_whitespace().next().filter(|word| word.starts_with('&'))
        {
            inlined.extend([anchor, " "]);
        }
        inlined.push_str(&list);
        copied = end;
        if inlined.len() > yaml::MAX_MANIFEST_BYTES {
            return Err(format!(
                "with its targets, the manifest has more than {} bytes",
                yaml::MAX_MANIFEST_BYTES
            ));
        }
    }
    Ok(Some(inlined + &manifest[copied..]))
}

/// Returns a reader of a CSV table whose columns are the names of placeholders.
pub fn table_reader(table: &str) -> csv::Reader<&[u8]> {
    // No placeholder can have one of these in its name, so the first one ends the first column.
    let separator =
        table.lines().next().and_then(|header| header.bytes().find(|byte| b",;\t".contains(byte)));
    csv::ReaderBuilder::new()
        .delimiter(separator.unwrap_or(b','))
        .trim(csv::Trim::All)
        .flexible(true)
        .from_reader(table.as_bytes())
}

/// Returns a table as a list on one line. It has only the `used` columns, because the others may hold anything.
fn list_of(table: &str, used: &BTreeSet<&str>, is_input: impl Fn(&str) -> bool) -> Result<String, String> {
    let mut reader = table_reader(table);
    let header = reader.headers().map_err(|error| error.to_string())?.clone();
    for name in used {
        match header.iter().filter(|own| own == name).count() {
            0 if *name == ID || !is_input(name) => {
                return Err(format!(
                    "it has no column {}; its first line has {}",
                    quote(name),
                    list_all(&header)
                ));
            }
            0 | 1 => {}
            _ => return Err(format!("it has the column {} twice", quote(name))),
        }
    }
    let mut rows = Vec::new();
    for record in reader.records() {
        let record = record.map_err(|error| error.to_string())?;
        if record.iter().all(str::is_empty) {
            continue;
        }
        if record.len() != header.len() {
            // The reader's position lies before any line ending that it has not taken yet.
            let start = record.position().map_or(0, |position| position.byte() as usize);
            let rest = table.get(start..).unwrap_or_default().trim_start_matches(['\r', '\n']);
            let line = 1 + table[..table.len() - rest.len()].matches('\n').count();
            return Err(format!(
                "its line {line} has {} cells, and its first line has {}",
                record.len(),
                header.len()
            ));
        }
        if rows.len() == MAX_INSTRUMENTS {
            return Err(format!(
                "it has more than {MAX_INSTRUMENTS} rows; divide them among several manifests"
            ));
        }
        let cells = header.iter().zip(&record).filter(|(name, _)| *name == ID || used.contains(name));
        let cells =
            Vec::from_iter(cells.map(|(name, cell)| format!("{}: {}", Value::from(name), scalar_of(cell))));
        rows.push(format!("{{{}}}", cells.join(", ")));
    }
    Ok(format!("[{}]", rows.join(", ")))
}

/// Returns a cell as YAML. A number keeps its spelling. `007` and `1E5` stay texts, because such cells are usually ids.
pub(super) fn scalar_of(cell: &str) -> String {
    let has_leading_zero = matches!(cell.as_bytes(), [b'0', b'0'..=b'9', ..]);
    let is_decimal = cell.bytes().all(|byte| byte.is_ascii_digit() || b"-.".contains(&byte));
    match resolve(cell) {
        Scalar::Boolean(_) => cell.to_owned(),
        Scalar::Integer(_) | Scalar::Number(_)
            if (is_decimal && !has_leading_zero) || cell.starts_with("0x") =>
        {
            cell.to_owned()
        }
        _ => Value::from(cell).to_string(),
    }
}
