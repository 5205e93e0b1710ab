//! Detects the format of a text from its first lines.

use inquisitor_manifest::spec::Parameters;

use super::refusal::Refusal;
use crate::file::options::{self, Options, TextFormat};
use crate::file::origin::Origin;
use crate::file::{json, points};

/// The number of lines that are examined to decide whether a text is line protocol.
const LOOKED_AT: usize = 100;

fn without_mark(text: &[u8]) -> &[u8] {
    text.strip_prefix(b"\xef\xbb\xbf").unwrap_or(text)
}

/// The lines that are not blank.
pub(in crate::file) fn lines(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    without_mark(text)
        .split(|byte| matches!(byte, b'\n' | b'\r'))
        .filter(|line| !line.trim_ascii().is_empty())
}

/// Detects the format from the content, or returns `None` if the content does not reveal it. Tolerates a
/// damaged first row.
pub(in crate::file) fn of_text(text: &[u8]) -> Option<TextFormat> {
    // Also accept a line that begins with `[` and ends with `}]`. No table begins like that, and a damaged
    // JSON list on a single line has no second line to check.
    let begins_like_json =
        |line: &[u8]| json::begins(line) || (line.starts_with(b"[") && line.ends_with(b"}]"));
    if json::begins(without_mark(text)) || lines(text).take(2).any(begins_like_json) {
        return Some(TextFormat::Json);
    }
    let rows = || lines(text).filter(|line| !line.starts_with(b"#")).take(LOOKED_AT);
    let points = rows().filter(|line| points::is_point(line.trim_ascii())).count();
    (points > 0 && 2 * points >= rows().count()).then_some(TextFormat::LineProtocol)
}

/// Returns the format of a file that begins with `start`. If the format had to be detected, it is also
/// written into the parameters.
pub(super) fn of_file(
    start: &[u8],
    options: &Options,
    parameters: &mut Parameters,
) -> Result<TextFormat, Refusal> {
    if let Some(format) = options.format {
        return Ok(format);
    }
    let (format, name) = match (of_text(start), lines(start).next().unwrap_or_default().trim_ascii()) {
        (Some(TextFormat::Json), _) => (TextFormat::Json, "jsonl"),
        (Some(TextFormat::LineProtocol), _) if options.usual_delimiter.is_none() => {
            (TextFormat::LineProtocol, "line-protocol")
        }
        (_, [b'<', b'?' | b'!', ..] | [b'<', b'h' | b'H', b't' | b'T', ..]) => {
            return Err(Refusal::malformed("this is XML or HTML; export the readings as CSV"));
        }
        _ => return Ok(TextFormat::Delimited),
    };
    parameters.insert("format".to_owned(), name.into());
    options::read("rows", parameters, Origin::Finished).map_err(Refusal::Parameters)?;
    Ok(format)
}
