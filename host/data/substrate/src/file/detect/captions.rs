//! Reads a header of two lines. The columns keep the names from one line, because manifests refer to those. The text
//! of both lines is a column's caption, which tells what the column holds.

use std::collections::{BTreeMap, HashSet};

use crate::file::delimited::Layout;
use crate::file::record::{Delimiter, Record};
use crate::file::shape::Look;
use crate::units;

/// Returns the name and the caption of each numeric column whose caption says more than its name.
pub(super) fn of(names: &[String], layout: &Layout) -> Vec<(String, String)> {
    let Some(header) = &layout.header else { return Vec::new() };
    if let Some(captions) = of_namesakes(names, layout) {
        return captions;
    }
    let is_part = |line: &&Record| {
        let has_values =
            (0..line.len()).any(|field| matches!(Look::of(line.trimmed(field)), Look::Number | Look::Time));
        // A line such as `Site,Berlin` has a key in its first field, and one value.
        let texts =
            layout.shape.numeric().filter(|column| *column > 0 && !line.trimmed(*column).is_empty()).count();
        // Without delimiters, a blank cell shifts the cells after it.
        let is_aligned = layout.delimiter != Delimiter::Whitespace
            || (line.len() == header.len() && line.names_in_comment().is_none());
        let has_units = (0..line.len()).any(|field| units::spelled(&line.text(field)).is_some());
        is_aligned
            && !has_values
            && !has_units
            && !layout.has_row_names
            && (texts > 1 || line.trimmed(0).is_empty())
    };
    let above = layout.preamble.last().filter(|line| line.line + 1 == header.line).filter(is_part);
    let below = layout.unit_rows.first().filter(is_part);
    let mut captions = Vec::new();
    for (column, name) in layout.shape.numeric().filter_map(|column| Some((column, names.get(column)?))) {
        let text =
            |line: Option<&Record>| Some(line?.text(column).into_owned()).filter(|text| !text.is_empty());
        if text(above).or(text(below)).is_some() {
            let parts = [text(above), Some(layout.heading(column)), text(below)];
            captions.push((
                name.clone(),
                Vec::from_iter(parts.into_iter().flatten()).join(" ").trim().to_owned(),
            ));
        }
    }
    captions
}

/// Returns the name in the header for each column that shares it with another column.
pub(super) fn namesakes(names: &[String], layout: &Layout) -> BTreeMap<String, String> {
    let headings = Vec::from_iter((0..layout.width).map(|column| layout.heading(column)));
    let is_repeated = |heading: &String| {
        !heading.is_empty() && headings.iter().filter(|other| *other == heading).count() > 1
    };
    let pairs = names.iter().zip(&headings).filter(|(_, heading)| is_repeated(heading));
    pairs.map(|(name, heading)| (name.clone(), heading.clone())).collect()
}

/// If the header repeats names, returns captions from the nearest line that tells those columns apart. Recorders write
/// the channel in one line, and `Min` or `Max` in another.
fn of_namesakes(names: &[String], layout: &Layout) -> Option<Vec<(String, String)>> {
    /// The number of lines above the header that may belong to it.
    const LINES_ABOVE: usize = 8;
    let repeated = namesakes(names, layout);
    let columns = Vec::from_iter(
        layout.shape.numeric().filter(|at| names.get(*at).is_some_and(|name| repeated.contains_key(name))),
    );
    if columns.len() < 2 || layout.delimiter == Delimiter::Whitespace || layout.has_row_names {
        return None;
    }
    let below = layout.unit_rows.iter().map(|line| (line, false));
    let above = layout.preamble.iter().rev().take(LINES_ABOVE).map(|line| (line, true));
    below.chain(above).find_map(|(line, is_above)| {
        let mut captions = Vec::new();
        for &column in &columns {
            let text = line.text(column);
            if text.is_empty() || units::spelled(&text).is_some() {
                return None;
            }
            let heading = layout.heading(column);
            let caption = if is_above { format!("{text} {heading}") } else { format!("{heading} {text}") };
            captions.push((names[column].clone(), caption));
        }
        let distinct: HashSet<&String> = captions.iter().map(|(_, caption)| caption).collect();
        if distinct.len() == captions.len() { Some(captions) } else { None }
    })
}
