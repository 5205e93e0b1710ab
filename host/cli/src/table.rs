//! Text tables with aligned columns and no borders. Cells may be untrusted, so they are made printable.

use std::io::IsTerminal as _;

use comfy_table::{CellAlignment, ContentArrangement, presets};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_report::printable;

use crate::print;

/// A text table with a header row.
pub(crate) struct Table {
    table: comfy_table::Table,
}

impl Table {
    /// A table with these headings. On a terminal, long cells are wrapped to fit the width; elsewhere each row is one line.
    pub(crate) fn new(headings: &[&str]) -> Self {
        Self::with_width(headings, std::io::stdout().is_terminal().then(print::terminal_width))
    }

    fn with_width(headings: &[&str], width: Option<u16>) -> Self {
        let mut table = comfy_table::Table::new();
        table.load_style(presets::NOTHING).set_header(headings.iter().map(|heading| heading.to_uppercase()));
        if let Some(width) = width {
            table.set_content_arrangement(ContentArrangement::Dynamic).set_width(width);
        }
        Self { table }
    }

    /// Align a column of numbers to the right.
    pub(crate) fn right(mut self, column: usize) -> Self {
        if let Some(column) = self.table.column_mut(column) {
            column.set_cell_alignment(CellAlignment::Right);
        }
        self
    }

    /// Adds a row. An empty cell is shown as a hyphen, so that scripts can still split the row into columns.
    pub(crate) fn row<I: IntoIterator<Item = S>, S: AsRef<str>>(&mut self, cells: I) {
        let shown = |cell: S| match printable(cell.as_ref()).trim() {
            "" => "-".to_owned(),
            text => text.to_owned(),
        };
        self.table.add_row(cells.into_iter().map(shown).collect::<Vec<_>>());
    }

    /// Returns the table as text. If the table has no rows, returns the argument `none` instead.
    pub(crate) fn text(&self, none: &str) -> String {
        if self.table.is_empty() {
            return none.to_owned();
        }
        // The table pads every column, but the first one should start at the margin.
        let unpadded = |line: String| line.strip_prefix(' ').unwrap_or(&line).trim_end().to_owned();
        let lines: Vec<String> = self.table.lines().map(unpadded).collect();
        lines.join("\n")
    }
}

/// Formats each pair of name and value as one line, with the values aligned.
pub(crate) fn fields(pairs: &[(&str, String)]) -> String {
    let width = pairs.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    let line = |(name, value): &(&str, String)| format!("{name:width$}  {}\n", printable(value));
    pairs.iter().filter(|(_, value)| !value.is_empty()).map(line).collect()
}

/// Formats a timestamp from the API, without fractions of a second.
pub(crate) fn time(time: &Rfc3339) -> String {
    time.0.to_jiff().strftime("%Y-%m-%d %H:%M:%SZ").to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_are_aligned_and_what_a_stranger_wrote_is_only_text() {
        let mut table = Table::with_width(&["name", "steps"], None).right(1);
        table.row(["a", "7"]);
        table.row(["a longer \u{1b}[31mname\n", "1000"]);
        table.row(["", "1"]);
        insta::assert_snapshot!(table.text("none"), @r"
        NAME                STEPS
        a                       7
        a longer �[31mname   1000
        -                       1
        ");
        assert_eq!(Table::with_width(&["name"], None).text("no keys"), "no keys");
    }

    #[test]
    fn a_narrow_terminal_breaks_cells_and_no_line() {
        let mut table = Table::with_width(&["name", "what"], Some(40));
        table
            .row(["0190b2f0-0000-7000-8000-000000000000", "a text that is longer than the terminal is wide"]);
        assert!(table.text("").lines().all(|line| line.len() <= 40), "{}", table.text(""));
    }

    #[test]
    fn times_are_shown_to_the_second() {
        let read = |text: &str| serde_json::from_value::<Rfc3339>(text.into());
        let sent = "2026-11-24T19:31:55.123456789Z";
        assert_eq!(time(&read(sent).unwrap()), "2026-11-24 19:31:55Z");
        assert_eq!(read(sent).unwrap().to_string(), sent);
        assert!(read("soon").is_err() && read("9999-01-01T00:00:00Z").is_err());
    }
}
