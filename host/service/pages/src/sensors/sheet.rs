//! Reads a CSV file that lists sensors. Each column is named after a field of the form for one sensor.

use inquisitor_access::error::shortened;
use inquisitor_server::problem::{HttpError, Result};

#[rustfmt::skip]
pub(super) const COLUMNS: [&str; 16] = [
    "name", "device", "topic", "value", "unit", "min", "max", "accuracy", "door", "reach", "silence", "certificate", "serial",
    "date", "due", "offset",
];

/// One sensor of the file.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Row {
    pub(super) line: u64,
    /// The column and the text of each cell that is not empty.
    pub(super) cells: Vec<(&'static str, String)>,
}

pub(super) fn read(file: &[u8]) -> Result<Vec<Row>> {
    let wrong =
        |why: &dyn std::fmt::Display| HttpError::bad_request(format!("the file cannot be read: {why}"));
    // A spreadsheet program writes Windows-1252 unless it is asked for UTF-8, and then it writes a byte order mark.
    let encoding = if str::from_utf8(file).is_ok() { encoding_rs::UTF_8 } else { encoding_rs::WINDOWS_1252 };
    let text = encoding.decode(file).0;
    let delimiter = text.bytes().take_while(|byte| *byte != b'\n').find(|byte| b",;\t".contains(byte));
    let mut reader = csv::ReaderBuilder::new()
        .delimiter(delimiter.unwrap_or(b','))
        .trim(csv::Trim::All)
        .from_reader(text.as_bytes());
    let mut columns = Vec::new();
    for heading in reader.headers().map_err(|error| wrong(&error))? {
        let column = COLUMNS.into_iter().find(|known| known.eq_ignore_ascii_case(heading));
        if !heading.is_empty() && (column.is_none() || columns.contains(&column)) {
            let known = COLUMNS.join(", ");
            return Err(wrong(&format!(
                "its column “{}” is unknown or repeated; there are {known}",
                shortened(heading)
            )));
        }
        columns.push(column);
    }
    let mut rows = Vec::new();
    for record in reader.records() {
        let record = record.map_err(|error| wrong(&error))?;
        let line = record.position().map_or(0, csv::Position::line);
        let mut cells = Vec::new();
        for (column, text) in columns.iter().zip(&record).filter(|(_, text)| !text.is_empty()) {
            let column =
                column.ok_or_else(|| wrong(&format!("line {line} has a cell in a column without a name")))?;
            cells.push((column, text.to_owned()));
        }
        if !cells.is_empty() {
            rows.push(Row { line, cells });
        }
    }
    Ok(rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_read_as_spreadsheets_save_it() {
        let utf_16 =
            Vec::from_iter("\u{feff}Name\tmax\nKühl\t7,5\n".encode_utf16().flat_map(u16::to_le_bytes));
        let files: [&[u8]; 4] = [
            "name,max,min\nKühl,\"7,5\",\n,,\n".as_bytes(),
            "\u{feff}Name;Max;\nKühl; 7,5 ;\n".as_bytes(),
            b"name;max\nK\xfchl;7,5",
            &utf_16,
        ];
        for file in files {
            let cells = vec![("name", "Kühl".to_owned()), ("max", "7,5".to_owned())];
            assert_eq!(read(file).unwrap(), [Row { line: 2, cells }]);
        }
    }

    #[test]
    fn no_cell_is_passed_over() {
        for file in ["name,maximum\na,8", "name,max,max\na,8,9", "name,\na,8", "name,max\na,7,5"] {
            assert!(read(file.as_bytes()).is_err(), "{file}");
        }
    }
}
