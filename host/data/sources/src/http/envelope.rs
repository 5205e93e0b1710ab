//! Finds the rows inside the JSON that surrounds them (the envelope), even if that JSON is damaged. The rows
//! themselves are parsed only by the file reader.

use std::io::Read as _;
use std::ops::Range;

use memchr::{memchr_iter, memmem};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::value::RawValue;

use super::raw::{each_member, member, pointer};

/// The maximum number of bytes to parse while searching for the end of a damaged list.
const MAX_SEARCHED: usize = 32 << 20;
/// The maximum nesting depth of the search for a list that an error message can suggest as the `rows`
/// parameter.
const MAX_DEPTH: usize = 4;

/// Returns the rows of a page that is valid JSON. `path` is the JSON Pointer from the `rows` parameter.
pub(super) fn rows<'t>(document: &'t RawValue, path: &[String]) -> Result<&'t RawValue, String> {
    let found = path.iter().try_fold(document, |parent, name| member(parent, name));
    let is_rows = |rows: &&RawValue| path.is_empty() || rows.get().starts_with(['[', '{', 'n']);
    found.filter(is_rows).ok_or_else(|| {
        let hint = match list_in(document, &mut Vec::new()) {
            Some(list) => format!("write `rows: {list}` if that list has them"),
            None => format!("it is {}", inquisitor_substrate::parameters::shown(document.get())),
        };
        format!("the answer has no rows at `{}`; {hint}", pointer(path))
    })
}

/// Returns the JSON Pointer to the first list of objects in `value`.
fn list_in(value: &RawValue, path: &mut Vec<String>) -> Option<String> {
    if let Some(items) = value.get().strip_prefix('[') {
        return items
            .trim_start()
            .starts_with('{')
            .then(|| if path.is_empty() { "\"\"".to_owned() } else { pointer(path) });
    }
    let mut found = None;
    each_member(value, &mut |name, value| {
        if found.is_none() && path.len() < MAX_DEPTH {
            path.push(name.to_owned());
            found = list_in(value, path);
            path.pop();
        }
    });
    found
}

/// The parts that can be recovered from a page that is not valid JSON.
pub(super) struct Salvaged {
    /// The byte range that contains the rows. If the end of the rows is unknown, the range extends to the end
    /// of the page.
    pub(super) rows: Range<usize>,
    /// The page with the rows replaced by an empty list. `None` if there is also damage outside the rows.
    pub(super) envelope: Option<Box<RawValue>>,
}

/// Recovers the rows from a damaged page, or returns `None` if they cannot be found. `is_torn` means that the
/// page is truncated but otherwise valid.
pub(super) fn salvage(page: &[u8], path: &[String], is_torn: bool) -> Option<Salvaged> {
    let mut start = 0;
    for name in path {
        start = enter(page, start, name).map_or_else(|damage| search(page, damage, name, is_torn), Some)?;
    }
    let start = after_space(page, start);
    if let Some(end) = end_by_envelope(page, start).filter(|_| !is_torn) {
        let envelope = String::from_utf8([&page[..start], b"[]", &page[end..]].concat()).ok();
        let envelope = envelope.and_then(|envelope| RawValue::from_string(envelope).ok());
        // Trust the envelope only if the damage is inside the list, where the file reader reports it. The
        // file reader would not notice a missing opening bracket, or two pages that are run together.
        let is_list = page[start] == b'[' && value::<IgnoredAny>(page, start).is_none();
        return Some(Salvaged { rows: start..end, envelope: envelope.filter(|_| is_list) });
    }
    // A stray bracket can make the list look complete while more rows follow. Accept the list's end only if
    // no object follows it.
    let end = value::<IgnoredAny>(page, start).map(|(_, end)| end).filter(|end| {
        page[*end..].iter().find(|byte| matches!(byte, b'"' | b'{')) != Some(&b'{') && page[start] == b'['
    });
    Some(Salvaged { rows: start..end.unwrap_or(page.len()), envelope: None })
}

/// Returns the byte offset of the value of the member `name`, within the object or list that starts at offset
/// `at`. On failure, returns the offset of the first member that cannot be parsed.
fn enter(page: &[u8], at: usize, name: &str) -> Result<usize, usize> {
    let past = |at: usize, byte: u8| {
        Some(after_space(page, at)).filter(|at| page.get(*at) == Some(&byte)).map(|at| at + 1)
    };
    let is_list = past(at, b'[').is_some() && name.parse::<usize>().is_ok();
    let mut at = past(at, if is_list { b'[' } else { b'{' }).ok_or(at)?;
    for position in 0_usize.. {
        let (key, start) = match is_list {
            true => (position.to_string(), at),
            false => {
                value::<String>(page, at).and_then(|(key, end)| Some((key, past(end, b':')?))).ok_or(at)?
            }
        };
        if key == name {
            return Ok(start);
        }
        at = value::<IgnoredAny>(page, start).and_then(|(_, end)| past(end, b',')).ok_or(at)?;
    }
    Err(at)
}

/// Searches for the member `name` at or after the offset `damage`, and returns the offset of the list or
/// object that follows the name. If the name is not found, the damage may have destroyed it, so the next list
/// or object is used instead. That fallback does not apply to a page that is only truncated (`is_torn`).
fn search(page: &[u8], damage: usize, name: &str, is_torn: bool) -> Option<usize> {
    let opening = |at: usize| {
        let gap = page[at..].iter().position(|byte| !b"\": \t\r\n".contains(byte))?;
        matches!(page[at + gap], b'[' | b'{').then_some(at + gap)
    };
    let quoted = format!("\"{name}\"");
    let by_name =
        memmem::find_iter(&page[damage..], &quoted).find_map(|at| opening(damage + at + quoted.len()));
    // Do not guess for a list index. List items have no names, so the wrong item could be chosen.
    let unnamed = || memchr::memchr2(b'[', b'{', page.get(damage + 1..)?).map(|at| damage + 1 + at);
    by_name.or_else(|| unnamed().filter(|_| !is_torn && name.parse::<usize>().is_err()))
}

/// Finds the end of the rows: the first closing bracket for which the text before the rows and the text after
/// the bracket form a valid envelope.
fn end_by_envelope(page: &[u8], start: usize) -> Option<usize> {
    let mut searched = 0;
    for end in memchr_iter(b']', &page[start..]).map(|at| start + at + 1) {
        let mut tail = &page[end..];
        if serde_json::from_reader::<_, IgnoredAny>(page[..start].chain(&b"[]"[..]).chain(&mut tail)).is_ok()
        {
            return Some(end);
        }
        searched += start + (page.len() - end - tail.len());
        if searched > MAX_SEARCHED {
            break;
        }
    }
    None
}

/// Parses the JSON value at offset `at`. Returns the value and the offset after it, or `None` if the value is
/// invalid.
fn value<T: DeserializeOwned>(page: &[u8], at: usize) -> Option<(T, usize)> {
    let mut values = serde_json::Deserializer::from_slice(&page[at..]).into_iter();
    let value = values.next()?.ok()?;
    Some((value, at + values.byte_offset()))
}

fn after_space(page: &[u8], at: usize) -> usize {
    page.len() - page[at..].trim_ascii_start().len()
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROWS: [&str; 3] = [r#"{"t":1,"rx":[{"a":1}],"v":4}"#, r#"{"t":2,"v":12}"#, r#"{"t":3,"v":5}"#];

    fn page() -> String {
        format!(
            r#"{{"meta":{{"n":3}},"data":{{"items":[{}],"forecast":[{{"v":99}}]}},"next":"/2"}}"#,
            ROWS.join(",")
        )
    }

    fn salvaged(page: &str) -> Option<(&str, bool)> {
        let is_torn = serde_json::from_str::<IgnoredAny>(page).unwrap_err().is_eof();
        let found = salvage(page.as_bytes(), &["data".to_owned(), "items".to_owned()], is_torn)?;
        Some((&page[found.rows], found.envelope.is_some()))
    }

    #[test]
    fn no_damage_of_one_byte_hides_an_intact_row() {
        let whole = page();
        for at in 0..whole.len() {
            let (before, after) = whole.split_at(at);
            let mut pages = vec![before.to_owned()];
            for byte in ["", "\"", "[", "]", "{", "}", ",", ":", "x", "\0"] {
                pages.extend([format!("{before}{byte}{after}"), format!("{before}{byte}{}", &after[1..])]);
            }
            for page in pages.iter().filter(|page| serde_json::from_str::<IgnoredAny>(page).is_err()) {
                let rows = salvaged(page).map_or("", |(rows, _)| rows);
                assert!(ROWS.iter().all(|row| rows.contains(row) || !page.contains(row)), "{page}: {rows}");
            }
        }
    }

    #[test]
    fn the_members_beside_the_rows_are_no_rows() {
        let list = format!("[{}]", ROWS.join(","));
        for (from, to, is_intact) in [("12", "E04", true), ("\"n\"", "n\"", false), ("\"/2\"}", "", false)] {
            let (page, list) = (page().replace(from, to), list.replace(from, to));
            assert_eq!(salvaged(&page), Some((list.as_str(), is_intact)), "{page}");
        }
        assert_eq!(salvaged(r#"{"data":{"forecast":[{"v":99},"#), None);
    }

    #[test]
    fn a_wrong_pointer_is_told_with_the_list_that_there_is() {
        let page = RawValue::from_string(page()).unwrap();
        let told = rows(&page, &["next".to_owned()]).unwrap_err();
        assert_eq!(
            told,
            "the answer has no rows at `/next`; write `rows: /data/items` if that list has them"
        );
    }
}
