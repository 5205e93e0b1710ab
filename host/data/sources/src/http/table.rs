//! Joins the pages of a tabular response into one file.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};

use inquisitor_manifest::spec::Parameters;
use inquisitor_substrate::file::{Opened, Origin};
use inquisitor_substrate::parameters::shown;
use serde_json::Value;

/// The header of a page must end within this many bytes.
const MAX_HEAD: u64 = 1 << 20;
pub(super) const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// The error message for a second page in a format that cannot be joined: Parquet, SQLite, a workbook or
/// UTF-16.
const CANNOT_JOIN: &str = "there is a next page, but the host can join only pages of text, and none in \
    UTF-16; request JSON or CSV, or write `next: false` to read only the first page";

/// The number of preamble and header lines above the rows of each page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Layout {
    /// False if pages of this format cannot be joined.
    pub(super) is_text: bool,
    /// The number of preamble lines, which may differ between pages.
    preamble: u64,
    /// The number of lines with column names and units, which must be the same on every page.
    header: u64,
}

/// The beginning of a page.
struct Head {
    header: Vec<u8>,
    /// The byte offset at which the rows begin.
    end: u64,
    has_rows: bool,
}

impl Layout {
    pub(super) fn new(format: &str, parameters: &Parameters) -> Self {
        let number = |name: &str| parameters.get(name).and_then(Value::as_u64).unwrap_or(0);
        let is_delimited = matches!(format, "csv" | "tsv");
        let has_columns = parameters.get("columns").is_some_and(Value::is_array);
        let has_header = parameters.get("has_header").and_then(Value::as_bool).unwrap_or(!has_columns);
        Self {
            is_text: is_delimited || matches!(format, "jsonl" | "json-lines" | "ndjson" | "line-protocol"),
            preamble: number("skip_rows"),
            header: number("unit_rows").saturating_add(u64::from(is_delimited && has_header)),
        }
    }

    /// Detects the layout of a first page with the file reader. A failure is ignored here, because the file
    /// reader reports it later when it reads the rows.
    pub(super) fn detect(page: &File, parameters: &Parameters) -> Self {
        let read =
            |page| inquisitor_substrate::read(Opened::new(page, "page", Origin::Live), parameters, None).ok();
        let detected = page.try_clone().ok().and_then(read).and_then(|rows| rows.description());
        let parameters = detected.as_ref().map_or(parameters, |detected| &detected.parameters);
        Self::new(parameters.get("format").and_then(Value::as_str).unwrap_or("csv"), parameters)
    }

    /// Appends the rows of a later page, and returns whether it has any.
    pub(super) fn append(self, rows: &mut File, mut page: File) -> Result<bool, String> {
        let first = self.head(rows)?;
        let later = self.head(&mut page)?;
        // The first page may have been empty and had no header either. In that case, treat this page as the
        // first.
        let is_first = first.header.is_empty() && !first.has_rows;
        if !is_first && !later.header.is_empty() && later.header != first.header {
            let [first, later] =
                [first, later].map(|head| shown(String::from_utf8_lossy(&head.header).trim_end()));
            return Err(format!(
                "this page begins with {later}, but the first page has the header {first}; if the pages have no header, \
                 write `has_header: false`"
            ));
        }
        let mut copy = || -> io::Result<()> {
            if is_first {
                rows.set_len(0)?;
            }
            end_line(rows)?;
            page.seek(SeekFrom::Start(if is_first { 0 } else { later.end }))?;
            io::copy(&mut page, rows)?;
            end_line(rows)
        };
        copy().map_err(|error| error.to_string())?;
        Ok(later.has_rows)
    }

    fn head(self, page: &mut File) -> Result<Head, String> {
        let mut bytes = Vec::new();
        page.rewind().map_err(|error| error.to_string())?;
        (&*page).take(MAX_HEAD).read_to_end(&mut bytes).map_err(|error| error.to_string())?;
        if !self.is_text || bytes.contains(&0) {
            return Err(CANNOT_JOIN.to_owned());
        }
        let mut rest = bytes.strip_prefix(BYTE_ORDER_MARK).unwrap_or(&bytes);
        let mut preamble = self.preamble;
        let mut lines = self.header;
        let mut header = Vec::new();
        while !rest.is_empty() && (preamble > 0 || lines > 0) {
            let (line, after) = rest.split_at(memchr::memchr2(b'\r', b'\n', rest).unwrap_or(rest.len()));
            rest = after.strip_prefix(b"\r\n").or(after.get(1..)).unwrap_or_default();
            let line = line.trim_ascii_end();
            if preamble > 0 {
                preamble -= 1;
            } else if !(header.is_empty() && is_remark(line)) {
                header.extend_from_slice(line);
                header.push(b'\n');
                lines -= 1;
            }
        }
        let is_cut = bytes.len() as u64 == MAX_HEAD;
        if is_cut && rest.is_empty() {
            return Err(format!("the header of a page does not end within {MAX_HEAD} bytes"));
        }
        let has_rows = is_cut || !rest.trim_ascii().is_empty();
        Ok(Head { header, end: (bytes.len() - rest.len()) as u64, has_rows })
    }
}

/// Whether the line is empty, a comment or a `sep=` line. The parser skips such lines above a header.
fn is_remark(line: &[u8]) -> bool {
    line.is_empty() || line == b"#" || line.starts_with(b"# ") || line.starts_with(b"sep=")
}

/// Drops the last line of a truncated page, because a cut-off `-18.4` would look like `-1`. If the page is
/// not byte-oriented text, all of it is dropped.
pub(super) fn drop_torn_line(page: &mut File, layout: Option<Layout>) -> io::Result<()> {
    let start = page.metadata()?.len().saturating_sub(MAX_HEAD);
    let mut tail = Vec::new();
    page.seek(SeekFrom::Start(start))?;
    page.read_to_end(&mut tail)?;
    let is_text = layout.is_none_or(|layout| layout.is_text) && !tail.contains(&0);
    let end = memchr::memrchr2(b'\r', b'\n', &tail).filter(|_| is_text);
    page.set_len(end.map_or(0, |end| start + end as u64 + 1))
}

/// Moves to the end of the file, and adds a line break if the last line has none.
pub(super) fn end_line(file: &mut File) -> io::Result<()> {
    if file.seek(SeekFrom::End(0))? == 0 {
        return Ok(());
    }
    let mut last = [0];
    file.seek(SeekFrom::End(-1))?;
    file.read_exact(&mut last)?;
    if matches!(last, [b'\n' | b'\r']) { Ok(()) } else { file.write_all(b"\n") }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn joined(parameters: &Value, pages: &[&str]) -> Result<String, String> {
        let layout = Layout::new(parameters["format"].as_str().unwrap(), parameters.as_object().unwrap());
        let mut files = pages.iter().map(|page| {
            let mut file = tempfile::tempfile().unwrap();
            file.write_all(page.as_bytes()).unwrap();
            file
        });
        let mut rows = files.next().unwrap();
        for page in files {
            layout.append(&mut rows, page)?;
        }
        rows.rewind().unwrap();
        Ok(io::read_to_string(rows).unwrap())
    }

    #[test]
    fn the_header_of_a_later_page_is_dropped() {
        let csv = json!({ "format": "csv" });
        for pages in [
            &["a,b\n1,2\n", "a,b\n3,4\n"][..],
            &["a,b\n1,2", "\u{feff}a,b\r\n3,4"],
            &["a,b\n1,2", "# page 2\n\na,b\r3,4", "a,b", ""],
            &["\n", "a,b\n1,2", "a,b\n3,4"],
        ] {
            assert_eq!(joined(&csv, pages).unwrap(), "a,b\n1,2\n3,4\n", "{pages:?}");
        }
        let with_units = json!({ "format": "tsv", "skip_rows": 1, "unit_rows": 1 });
        assert_eq!(joined(&with_units, &["p1\na\nm\n1", "p2\na\nm\n2"]).unwrap(), "p1\na\nm\n1\n2\n");
    }

    #[test]
    fn pages_without_a_header_keep_every_line() {
        for parameters in [
            json!({ "format": "jsonl" }),
            json!({ "format": "csv", "has_header": false }),
            json!({ "format": "csv", "columns": ["a"] }),
        ] {
            assert_eq!(joined(&parameters, &["1", "\u{feff}1\n2"]).unwrap(), "1\n1\n2\n");
        }
    }

    #[test]
    fn pages_that_do_not_fit_together_are_refused() {
        let csv = json!({ "format": "csv" });
        let swapped = joined(&csv, &["a,b\n1,2\n", "b,a\n3,4\n"]).unwrap_err();
        assert!(
            swapped.contains("begins with \"b,a\", but the first page has the header \"a,b\""),
            "{swapped}"
        );
        assert_eq!(joined(&csv, &["a\0\n\0", "a\0\n\0"]).unwrap_err(), CANNOT_JOIN);
        assert_eq!(joined(&json!({ "format": "parquet" }), &["PAR1", "PAR1"]).unwrap_err(), CANNOT_JOIN);
    }
}
