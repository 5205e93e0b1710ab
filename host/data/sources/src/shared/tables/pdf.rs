//! Extracts a table that is attached to a PDF. Many loggers attach their readings to their PDF report as a
//! text file.

use std::io::{Read, Write};

use hayro_syntax::Pdf;
use hayro_syntax::object::{Dict, MaybeRef, Object, Stream};
use inquisitor_substrate::table::SheetChoice;

/// The file extensions of attachments that may be tables.
const TABLES: [&str; 4] = [".csv", ".tsv", ".txt", ".dat"];
/// The maximum nesting depth of dictionaries that is searched within one object.
const MAX_DEPTH: usize = 6;
const EXPORT: &str = "open the logger's software, and export the readings as CSV or as a workbook";

/// Extracts the attached table from a PDF. Writes to `output` a record of which attachment was chosen,
/// followed by that attachment's content.
pub(crate) fn write(
    mut file: impl Read,
    wanted: Option<&str>,
    output: &mut impl Write,
) -> Result<(), String> {
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes).map_err(|error| format!("cannot read the PDF: {error}"))?;
    let pdf = Pdf::new(bytes).map_err(|_| format!("the PDF is damaged or needs a password; {EXPORT}"))?;
    let mut all = Vec::new();
    pdf.objects().into_iter().for_each(|object| find(&object, 0, &mut all));
    all.sort_by(|a, b| a.0.cmp(&b.0));
    all.dedup_by(|a, b| a.0 == b.0);
    let names = |all: &[(String, Stream<'_>)]| Vec::from_iter(all.iter().map(|(name, _)| name.clone()));
    let attached = names(&all);
    all.retain(|(name, _)| match wanted {
        Some(wanted) => name.eq_ignore_ascii_case(wanted),
        None => TABLES.iter().any(|ending| name.to_lowercase().ends_with(ending)),
    });
    if all.is_empty() {
        return Err(match (wanted, attached.is_empty()) {
            (_, true) => format!("this PDF has no readings attached; {EXPORT}"),
            (Some(wanted), false) => {
                format!("there is no attachment {wanted:?}; the attachments are {attached:?}")
            }
            (None, false) => format!(
                "no attachment of this PDF is a table of text: {attached:?}; save a workbook from it, or {EXPORT}"
            ),
        });
    }
    let written = |error: std::io::Error| format!("cannot write the rows: {error}");
    let choice = SheetChoice { chosen: names(&all), left_out: Vec::new() };
    serde_json::to_writer(&mut *output, &choice).map_err(|error| written(error.into()))?;
    output.write_all(b"\n").map_err(written)?;
    let [(name, stream)] = all.as_slice() else { return Ok(()) };
    let content =
        stream.decoded_data().map_err(|_| format!("the attachment {name:?} is damaged; {EXPORT}"))?;
    output.write_all(&content).map_err(written)
}

/// Adds the attachments that an object describes. References are not followed, because each object is visited anyway.
fn find<'p>(object: &Object<'p>, depth: usize, found: &mut Vec<(String, Stream<'p>)>) {
    let inner: Vec<Object<'p>> = match object {
        _ if depth > MAX_DEPTH => return,
        Object::Dict(dictionary) => {
            found.extend(attachment(dictionary));
            dictionary.entries().filter_map(|(_, value)| direct(value)).collect()
        }
        Object::Array(array) => array.raw_iter().filter_map(direct).collect(),
        _ => return,
    };
    inner.iter().for_each(|object| find(object, depth + 1, found));
}

fn direct(value: MaybeRef<Object<'_>>) -> Option<Object<'_>> {
    match value {
        MaybeRef::NotRef(object) => Some(object),
        MaybeRef::Ref(_) => None,
    }
}

/// Returns the file name and the content of an attachment, given its file specification dictionary (ISO
/// 32000-1, 7.11.3).
fn attachment<'p>(specification: &Dict<'p>) -> Option<(String, Stream<'p>)> {
    let files = specification.get::<Dict<'p>>("EF")?;
    let stream = ["F", "UF"].into_iter().find_map(|key| files.get::<Stream<'p>>(key))?;
    let name = ["UF", "F"].into_iter().find_map(|key| specification.get::<Object<'p>>(key)?.into_string())?;
    let name = match name.as_bytes() {
        [0xfe, 0xff, wide @ ..] => String::from_utf16_lossy(&Vec::from_iter(
            wide.as_chunks().0.iter().map(|pair| u16::from_be_bytes(*pair)),
        )),
        bytes => String::from_utf8_lossy(bytes).into_owned(),
    };
    Some((name, stream))
}
