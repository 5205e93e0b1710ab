//! Collects the rows of all pages in one temporary file, for the file reader.

use std::fs::File;
use std::io::{self, BufWriter, Read as _, Seek as _, Write as _};

use inquisitor_substrate::parameters::shown;
use serde_json::value::RawValue;

use super::client::MAX_JSON;
use super::envelope;
use super::parameters::{Api, Paging};
use super::raw::{each_member, pointer};
use super::signs::Signs;
use super::table::{BYTE_ORDER_MARK, Layout, drop_torn_line, end_line};

/// The rows of all pages received so far, joined in one file.
pub(super) struct JoinedPages {
    pub(super) file: File,
    /// The format of the pages. `None` until a page with content has arrived.
    shape: Option<Shape>,
}

#[derive(Clone, Copy, PartialEq)]
enum Shape {
    /// Each page is one JSON document.
    Document,
    /// JSON Lines, or JSON that is damaged or too large to inspect.
    Json,
    /// A table. If the source has no `format`, the layout is `None` until it is detected when the second page
    /// arrives.
    Table(Option<Layout>),
}

/// Information extracted from the body of a page.
#[derive(Default)]
pub(super) struct Page {
    /// The number of rows in the page, if it is known without running the file reader.
    pub(super) count: Option<u64>,
    pub(super) signs: Signs,
    /// The JSON parser's error, if the page is damaged in a way that the file reader will not detect when it
    /// reads the rows.
    pub(super) damage: Option<String>,
}

impl JoinedPages {
    pub(super) fn new() -> io::Result<Self> {
        Ok(Self { file: tempfile::tempfile()?, shape: None })
    }

    /// Returns whether the file contains JSON or is still empty.
    pub(super) fn is_json(&self) -> bool {
        !matches!(self.shape, Some(Shape::Table(_)))
    }

    /// Adds the rows of a page. `is_cut` means that the page is truncated.
    pub(super) fn add(&mut self, api: &Api, mut body: File, is_cut: bool) -> io::Result<Page> {
        let mut head = Vec::new();
        body.rewind()?;
        if api.table.is_none() && self.is_json() {
            (&body).take(MAX_JSON as u64 + 1).read_to_end(&mut head)?;
            let text = head.strip_prefix(BYTE_ORDER_MARK).unwrap_or(&head);
            let is_expected = api.is_json || self.shape.is_some();
            if is_expected || matches!(text.trim_ascii_start(), [] | [b'{' | b'[', ..]) {
                end_line(&mut self.file)?;
                if head.len() <= MAX_JSON {
                    return self.add_json(api, text);
                }
                self.shape = Some(Shape::Json);
                io::copy(&mut text.chain(body), &mut self.file)?;
                return Ok(Page::default());
            }
        }
        if is_cut {
            drop_torn_line(&mut body, api.table)?;
        }
        let Some(Shape::Table(layout)) = self.shape else {
            (self.file, self.shape) = (body, Some(Shape::Table(api.table)));
            return Ok(Page::default());
        };
        let layout = layout.unwrap_or_else(|| Layout::detect(&self.file, &api.of_file));
        self.shape = Some(Shape::Table(Some(layout)));
        let has_rows = layout.append(&mut self.file, body).map_err(io::Error::other)?;
        Ok(Page { count: (!has_rows).then_some(0), ..Page::default() })
    }

    fn add_json(&mut self, api: &Api, text: &[u8]) -> io::Result<Page> {
        if text.trim_ascii().is_empty() {
            let is_missing = self.shape == Some(Shape::Document) || !api.rows.is_empty();
            return match is_missing {
                true => Err(io::Error::other("the answer is empty")),
                false => Ok(Page { count: Some(0), ..Page::default() }),
            };
        }
        let is_first = self.shape.is_none();
        let next = if let Paging::Member(next) = &api.paging { Some(next.as_slice()) } else { None };
        let json = inquisitor_loose_json::strict(text);
        let error = match serde_json::from_slice::<&RawValue>(&json) {
            Ok(document) => {
                let rows = envelope::rows(document, &api.rows).map_err(io::Error::other)?;
                let is_row = api.rows.is_empty() && rows.get().starts_with('{');
                if is_row && self.shape == Some(Shape::Document) {
                    let text = shown(rows.get());
                    return Err(io::Error::other(format!(
                        "the first page is a list of rows, and this one is {text}"
                    )));
                }
                // A single object could also be the only line of a page of JSON Lines.
                self.shape.get_or_insert(if is_row { Shape::Json } else { Shape::Document });
                let signs = Signs::of_body(document, (!is_row).then_some(rows), next, is_first);
                return Ok(Page { count: Some(self.write(rows)?), signs, damage: None });
            }
            Err(error) => error,
        };
        self.shape.get_or_insert(Shape::Json);
        let damage = Some(error.to_string());
        if api.rows.is_empty() {
            self.file.write_all(text)?;
            // Report the damage here only if the `next` parameter names a JSON member, because that member
            // cannot be read from a damaged page.
            return Ok(Page { damage: damage.filter(|_| next.is_some()), ..Page::default() });
        }
        let salvaged = envelope::salvage(&json, &api.rows, error.is_eof()).ok_or_else(|| {
            let rows = pointer(&api.rows);
            let text = shown(&String::from_utf8_lossy(text));
            io::Error::other(format!("the answer {text} has no rows at `{rows}`, and is not JSON: {error}"))
        })?;
        self.file.write_all(&json[salvaged.rows])?;
        let Some(document) = &salvaged.envelope else { return Ok(Page { damage, ..Page::default() }) };
        let rows = envelope::rows(document, &api.rows).ok();
        Ok(Page { signs: Signs::of_body(document, rows, next, is_first), ..Page::default() })
    }

    /// Writes each item of a list on its own line, so that the line number in a loss equals the row number.
    /// Returns the number of items.
    fn write(&self, rows: &RawValue) -> io::Result<u64> {
        let mut file = BufWriter::new(&self.file);
        let mut count = 0;
        let mut result = Ok(());
        let mut write = |row: &RawValue| {
            count += 1;
            // Removing line breaks is safe: they occur only between tokens, because inside strings they are
            // escaped.
            let mut parts = row.get().split(['\n', '\r']).chain(["\n"]);
            if let Err(error) = parts.try_for_each(|part| file.write_all(part.as_bytes())) {
                result = Err(error);
            }
        };
        match rows.get() {
            "null" => {}
            list if list.starts_with('[') => each_member(rows, &mut |_, row| write(row)),
            _ => write(rows),
        }
        result.and_then(|()| file.flush()).map(|()| count)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn collected(parameters: &Value, pages: &[&str], is_cut: bool) -> io::Result<String> {
        let api = Api::new(parameters.as_object().unwrap()).unwrap();
        let mut answer = JoinedPages::new()?;
        for page in pages {
            let mut body = tempfile::tempfile()?;
            body.write_all(page.as_bytes())?;
            answer.add(&api, body, is_cut)?;
        }
        answer.file.rewind()?;
        io::read_to_string(answer.file)
    }

    #[test]
    fn rows_reach_the_file_reader_as_they_were_written() {
        let nested = "{\"data\": [0, {\"items\": [\n{\"a\": 1.0,\n \"b\": \"x\\ny\"}, 7]}]}";
        for (rows, pages, expected) in [
            ("/data/1/items", &[nested][..], "{\"a\": 1.0, \"b\": \"x\\ny\"}\n7\n"),
            ("/r", &[r#"{"r": {"a": 1}}"#, r#"{"r": null}"#], "{\"a\": 1}\n"),
            (
                "",
                &["\u{feff}{\"a\": 1}", "[{\"a\": 2},{\"a", "{}\n{}"],
                "{\"a\": 1}\n[{\"a\": 2},{\"a\n{}\n{}",
            ),
            ("", &["a;b\n1,5;2\n", "a;b\n3;4\n"], "a;b\n1,5;2\n3;4\n"),
        ] {
            let parameters = if rows.is_empty() { json!({}) } else { json!({ "rows": rows }) };
            assert_eq!(collected(&parameters, pages, false).unwrap(), expected);
        }
    }

    #[test]
    fn a_number_that_broke_off_is_no_reading() {
        assert_eq!(collected(&json!({}), &["a\n-18.4\n-1"], true).unwrap(), "a\n-18.4\n");
    }

    #[test]
    fn a_later_page_of_a_list_must_be_a_list() {
        let told = collected(&json!({}), &["[]", r#"{"error": 1}"#], false).unwrap_err().to_string();
        assert!(told.starts_with("the first page is a list"), "{told}");
        assert_eq!(collected(&json!({}), &["[]", ""], false).unwrap_err().to_string(), "the answer is empty");
    }
}
