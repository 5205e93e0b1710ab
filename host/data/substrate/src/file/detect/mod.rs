//! Detects the options of a file that the parameters leave open. The result depends only on the file's bytes
//! and the given options, and a given option always overrides detection. Every detected option is recorded in
//! the description as a parameter.
//!
//! The steps run in this order: the `encoding`; the `recognition` of a saved layout; the `format`; the `layout` of the first lines; the names,
//! `kinds` and `units` of the columns, from a sample of rows; the columns with `times`; the `order` of day,
//! month and year in their dates; their zone and start (`clock`); the roles of the columns; and the `logger`.

mod captions;
mod clock;
mod columns;
mod coverage;
mod encoding;
pub(super) mod format;
mod headings;
mod kinds;
mod layout;
mod logger;
mod marks;
pub(super) mod names;
mod order;
mod recognition;
pub(super) mod refusal;
mod roles;
mod sample;
mod settings;
mod times;
mod unit_words;
mod units;

pub(super) use self::columns::values;
pub use self::names::{mentions_time, unit as unit_in_name};
use std::io::Read as _;
use std::sync::Arc;

use encoding_rs::Encoding;
use inquisitor_manifest::spec::Parameters;
use serde_json::Value;

use self::refusal::Refusal;
use self::sample::Sample;
use self::settings::Settings;
use super::blocks;
use super::content::{Content, whole_lines};
use super::delimited::Layout;
use super::dialect::{Dialect, Notation, Syntax};
use super::limits::BUFFER_BYTES;
use super::lines::{Lines, unreadable};
use super::members::Members;
use super::options::{self, LayoutChoice, Options, TextFormat};
use super::origin::Origin;
use super::record::Delimiter;
use super::supplied::Supplied;
use crate::description::Description;
use crate::layout::Signature;

/// The number of lines and bytes within which the table must begin, not counting those that `skip_rows`
/// skips.
const HEAD_LINES: usize = 4096;
const HEAD_BYTES: usize = 1 << 20;
/// The number of lines that a description shows, and the number of characters that it shows of each.
const SHOWN_LINES: usize = 6;
const SHOWN_CHARACTERS: usize = 240;

/// Determines the encoding of content that has not been decoded yet. `None` means UTF-8.
fn encoding(
    content: &Content,
    options: &Options,
    description: &mut Description,
) -> Result<Option<&'static Encoding>, Refusal> {
    if options.encoding.is_some() {
        return Ok(options.encoding);
    }
    let mut head = Vec::new();
    content.open().take(BUFFER_BYTES as u64).read_to_end(&mut head).map_err(|error| unreadable(&error))?;
    let found = encoding::of(&head).map_err(Refusal::malformed)?;
    if let Some((encoding, is_guess)) = found {
        let name = encoding.name().to_lowercase();
        if is_guess {
            description.assumptions.push(format!("The text is not UTF-8; it is read as {name}.").into());
        }
        description.parameters.insert("encoding".to_owned(), name.into());
    }
    Ok(found.map(|(encoding, _)| encoding))
}

/// Detects the [`Dialect`] of a file, which holds the settings for parsing it. Also sets the content's
/// encoding, and shortens the content if its last line is only half written.
pub(super) fn dialect(
    content: &mut Content,
    options: &Options,
    origin: Origin,
    description: &mut Description,
) -> Result<Dialect, Refusal> {
    content.encoding = encoding(content, options, description)?;
    let mut options = options.clone();
    if let Some((applied, amended)) = recognition::find(content, &description.parameters, &options, origin)? {
        if matches!(options.layouts, LayoutChoice::Required(_)) {
            description
                .assumptions
                .push(format!("The file is read by the layout {}.", applied.layout.name).into());
        }
        description.parameters.extend(applied.parameters.clone());
        description.layout = Some(applied);
        options = amended;
    }
    let Some(keys) = &options.blocks else { return of_rows(content, &options, origin, description) };
    let blocks::Table { text, skip_rows } = blocks::read(content, keys)?;
    *content = Content { stop: content.stop.clone(), ..Content::of(text.as_bytes()) };
    let options = Options {
        format: Some(TextFormat::Delimited),
        delimiter: Some(Delimiter::COMMA),
        has_header: Some(true),
        skip_rows: Some(skip_rows),
        unit_rows: Some(0),
        ..options
    };
    let dialect = of_rows(content, &options, origin, description)?;
    // These describe the rewritten text, and not the file.
    description
        .parameters
        .retain(|name, _| !["delimiter", "skip_rows", "has_header"].contains(&name.as_str()));
    Ok(dialect)
}

/// Returns the first bytes after the lines that `skip_rows` skips.
fn start(content: &Content, options: &Options) -> Result<Vec<u8>, Refusal> {
    let input = Lines::skip(content.open(), options.skip_rows.unwrap_or(0))?.0;
    let mut start = Vec::new();
    input.take(BUFFER_BYTES as u64).read_to_end(&mut start).map_err(|error| unreadable(&error))?;
    Ok(start)
}

/// Returns the syntax of a format whose rows name their values, or `None` for delimited text. `start` holds the first
/// bytes of the rows.
fn named_syntax(format: TextFormat, start: &[u8], options: &Options, origin: Origin) -> Option<Syntax> {
    // The writer of a list closes it only after its last row, however long it rests between two rows.
    let is_list = start.trim_ascii_start().starts_with(b"[");
    let is_growing = origin == Origin::Growing || (origin == Origin::Rested && is_list);
    let notation = match format {
        TextFormat::Json => Notation::Json { is_growing },
        TextFormat::LineProtocol => Notation::Points { unit: None },
        TextFormat::Delimited => return None,
    };
    let members = Members::new(options.columns.as_deref(), options.mark);
    Some(Syntax::Named { notation, skip_rows: options.skip_rows.unwrap_or(0), members })
}

/// Detects the dialect of a text whose encoding is known.
fn of_rows(
    content: &mut Content,
    options: &Options,
    origin: Origin,
    description: &mut Description,
) -> Result<Dialect, Refusal> {
    let start = start(content, options)?;
    description.first_lines = shown_lines(format::lines(&start));
    let format = format::of_file(&start, options, &mut description.parameters)?;
    // If the file is still growing, ignore a half-written last line. There are two exceptions. JSON needs no
    // cut, because the parser can tell whether an object is complete. UTF-16 is not cut, because its line
    // endings have two bytes. A half-written line is rare in UTF-16, and the next round reads the complete
    // line.
    let is_growing = origin == Origin::Growing;
    let is_wide = content.encoding.is_some_and(|encoding| encoding.name().starts_with("UTF-16"));
    if is_growing && format != TextFormat::Json && !is_wide {
        content.range.end = whole_lines(&content.store).map_err(|error| unreadable(&error))?;
    }
    let mut settings = Settings::default();
    let mut syntax = match named_syntax(format, &start, options, origin) {
        Some(syntax) => syntax,
        None => {
            let head = head(content, options.skip_rows.unwrap_or(0))?;
            let mut layout = delimited(&head, options, description)?;
            if origin == Origin::Finished && !options.is_message {
                settings = Settings::find(&head, &layout);
                describe_coverage(&head, &layout, options, description);
                description.hints.signature = Some(recognition::signature(&head, &layout));
            }
            layout.supplied = settings::dated_sections(&head, &layout)
                .or(settings.time_base(&layout))
                .unwrap_or(Supplied::Nothing);
            Syntax::Delimited(Arc::new(layout))
        }
    };
    let sample = Sample::read(content, &mut syntax)?;
    if let Some(names) = syntax.names().filter(|_| origin == Origin::Finished) {
        description.hints.signature = Some(Signature::Header(recognition::header_of_names(names)));
    }
    columns::dialect(syntax, sample, &settings, options, origin, description)
}

/// Detects the encoding and the layout of a list, whose header has some of the known `headings`.
pub(super) fn list(content: &mut Content, headings: &[&str]) -> Result<Layout, Refusal> {
    let options =
        options::read("the list", &Parameters::new(), Origin::Finished).map_err(Refusal::Parameters)?;
    content.encoding = encoding(content, &options, &mut Description::default())?;
    headings::find(&head(content, 0)?, headings).ok_or_else(|| {
        Refusal::malformed(format!("no line names the columns, which may be {}", headings.join(", ")))
    })
}

fn delimited(
    head: &layout::Head,
    options: &Options,
    description: &mut Description,
) -> Result<Layout, Refusal> {
    let parameters = &mut description.parameters;
    let layout = layout::detect(head, options, &mut description.assumptions)?;
    let below = head.iter().filter(|(number, _)| *number > layout.skip_rows);
    description.first_lines = shown_lines(below.map(|(_, line)| line.as_slice()));
    parameters.remove("headers");
    let mut written: Vec<(&str, Value)> = vec![
        ("delimiter", layout.delimiter.name().into()),
        ("skip_rows", layout.skip_rows.into()),
        ("has_header", layout.header.is_some().into()),
    ];
    written.extend((!layout.unit_rows.is_empty()).then(|| ("unit_rows", layout.unit_rows.len().into())));
    parameters.extend(written.into_iter().map(|(name, value)| (name.to_owned(), value)));
    Ok(layout)
}

/// Notes what speaks against the layout, unless the parameters or a saved layout say where the table begins.
fn describe_coverage(head: &layout::Head, layout: &Layout, options: &Options, description: &mut Description) {
    if options.skip_rows.is_none() && description.layout.is_none() {
        let unexplained = coverage::unexplained(head, layout).into_iter().take(SHOWN_LINES);
        description.hints.unexplained =
            unexplained.map(|(number, line)| (*number, shown_line(line))).collect();
        description.hints.earlier_table = coverage::earlier_table(head, layout);
    }
}

/// Returns the first lines of the file, and also the first lines after the `skip_rows` skipped lines.
fn head(content: &Content, skip_rows: u64) -> Result<Vec<(u64, Vec<u8>)>, Refusal> {
    let mut lines = Lines::after(content.open(), 0)?;
    let mut head = Vec::new();
    let mut count = 0;
    let mut bytes = 0;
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

fn shown_lines<'a>(lines: impl Iterator<Item = &'a [u8]>) -> Vec<String> {
    lines.filter(|line| !line.trim_ascii().is_empty()).take(SHOWN_LINES).map(shown_line).collect()
}

fn shown_line(line: &[u8]) -> String {
    let text = String::from_utf8_lossy(line);
    let letters =
        text.chars().map(|letter| if letter.is_control() && letter != '\t' { '\u{fffd}' } else { letter });
    letters.take(SHOWN_CHARACTERS).chain(text.chars().nth(SHOWN_CHARACTERS).map(|_| '…')).collect()
}
