//! Completes the options of a file from its content. The result depends on the bytes and the options alone, and an option
//! always wins. Everything that is detected is written into the description as parameters.
//!
//! The steps, in order: `encoding`; the `layout` of the first lines; the names, `kinds` and `units` of the columns from a
//! sample of rows; the columns of `times`; the `order` of their dates; and their `clock`.

mod clock;
mod columns;
mod encoding;
mod kinds;
mod layout;
mod names;
mod order;
pub(super) mod refusal;
mod sample;
mod times;
mod units;

pub use self::names::unit as unit_in_name;
use std::io::Read as _;
use std::sync::Arc;

use encoding_rs::Encoding;
use serde_json::Value;

use self::refusal::Refusal;
use self::sample::Sample;
use super::content::Content;
use super::dialect::{Dialect, Syntax};
use super::jsonl::{self, Unknown};
use super::limits::BUFFER_BYTES;
use super::lines::{Lines, unreadable};
use super::options::Options;
use super::origin::Origin;
use crate::description::Description;

/// Lines and bytes in which the table has to begin, beside those that `skip_rows` skips.
const HEAD_LINES: usize = 4096;
const HEAD_BYTES: usize = 1 << 20;
/// Lines that a description shows, and characters of each.
const SHOWN_LINES: usize = 6;
const SHOWN_CHARACTERS: usize = 240;

/// The encoding of a content that is not decoded yet; `None` is UTF-8.
pub(super) fn encoding(
    content: &Content,
    options: &Options,
    description: &mut Description,
) -> Result<Option<&'static Encoding>, Refusal> {
    if options.encoding.is_some() {
        return Ok(options.encoding);
    }
    let mut head = Vec::new();
    content.open().take(BUFFER_BYTES as u64).read_to_end(&mut head).map_err(|error| unreadable(&error))?;
    let found = encoding::of(&head).map_err(|what| Refusal::Malformed(what.to_owned()))?;
    if let Some((encoding, is_guess)) = found {
        let name = encoding.name().to_lowercase();
        description
            .assumptions
            .extend(is_guess.then(|| format!("The text is not UTF-8; it is read as {name}.")));
        description.parameters.insert("encoding".to_owned(), name.into());
    }
    Ok(found.map(|(encoding, _)| encoding))
}

pub(super) fn dialect(
    content: &Content,
    options: &Options,
    origin: Origin,
    description: &mut Description,
) -> Result<Dialect, Refusal> {
    let head = head(content, options.skip_rows.unwrap_or(0))?;
    let show = |after: u64| {
        let lines = head.iter().filter(|(number, line)| *number > after && !line.trim_ascii().is_empty());
        lines.take(SHOWN_LINES).map(|(_, line)| shown_line(line)).collect()
    };
    description.first_lines = show(options.skip_rows.unwrap_or(0));
    let mut syntax = syntax(&head, options, description)?;
    if let Syntax::Delimited(layout) = &syntax {
        description.first_lines = show(layout.skip_rows);
    }
    let sample = Sample::read(content, &mut syntax)?;
    columns::dialect(syntax, sample, options, origin, description)
}

fn syntax(head: &layout::Head, options: &Options, description: &mut Description) -> Result<Syntax, Refusal> {
    let skip_rows = options.skip_rows.unwrap_or(0);
    let lines = head.iter().filter(|(number, _)| *number > skip_rows).map(|(_, line)| line.trim_ascii());
    let first = lines.into_iter().find(|line| !line.is_empty()).unwrap_or_default();
    let parameters = &mut description.parameters;
    let is_open = !parameters.contains_key("format") && options.delimiter.is_none();
    if options.is_json || (is_open && jsonl::is_object(first)) {
        if !options.is_json {
            parameters.insert("format".to_owned(), "jsonl".into());
            super::options::read("rows", parameters, Origin::Finished).map_err(Refusal::Parameters)?;
        }
        let unknown = if options.columns.is_some() { Unknown::Skipped } else { Unknown::Added };
        return Ok(Syntax::Json { skip_rows, names: options.columns.clone().unwrap_or_default(), unknown });
    }
    match first {
        [b'[' | b'{'] | [b'[', b'{', ..] if is_open => {
            return Err(Refusal::Malformed(
                "this is one JSON document; write one object a line, as `jq -c '.[]'` does".to_owned(),
            ));
        }
        [b'<', b'?' | b'!', ..] | [b'<', b'h' | b'H', b't' | b'T', ..] if is_open => {
            return Err(Refusal::Malformed("this is XML or HTML; export the readings as CSV".to_owned()));
        }
        _ => {}
    }
    let layout = layout::detect(head, options, &mut description.assumptions)?;
    parameters.remove("headers");
    let mut written: Vec<(&str, Value)> = vec![
        ("delimiter", layout.delimiter.name().into()),
        ("skip_rows", layout.skip_rows.into()),
        ("has_header", layout.header.is_some().into()),
    ];
    written.extend((!layout.unit_rows.is_empty()).then(|| ("unit_rows", layout.unit_rows.len().into())));
    parameters.extend(written.into_iter().map(|(name, value)| (name.to_owned(), value)));
    Ok(Syntax::Delimited(Arc::new(layout)))
}

/// The first lines, and the first ones after `skip_rows`.
fn head(content: &Content, skip_rows: u64) -> Result<Vec<(u64, Vec<u8>)>, Refusal> {
    let mut lines = Lines::after(content.open(), 0)?;
    let (mut head, mut count, mut bytes) = (Vec::new(), 0, 0);
    loop {
        if lines.number() == skip_rows {
            (count, bytes) = (0, 0);
        }
        let is_full = count >= HEAD_LINES || bytes >= HEAD_BYTES;
        if (is_full && lines.number() > skip_rows) || !lines.advance()? {
            return Ok(head);
        }
        if !is_full {
            (count, bytes) = (count + 1, bytes + lines.line().len());
            head.push((lines.number(), lines.line().to_vec()));
        }
    }
}

fn shown_line(line: &[u8]) -> String {
    let text = String::from_utf8_lossy(line);
    let letters =
        text.chars().map(|letter| if letter.is_control() && letter != '\t' { '\u{fffd}' } else { letter });
    letters.take(SHOWN_CHARACTERS).chain(text.chars().nth(SHOWN_CHARACTERS).map(|_| '…')).collect()
}
