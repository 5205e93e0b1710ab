//! Attaches a bundle to a finished report, as an incremental update (ISO 32000-1, 7.5.6). The report's own
//! bytes stay as they are.
//!
//! A malicious update could also replace pages. The reader therefore does not parse the update, but
//! regenerates it and compares the bytes. For that reason, the bytes that this module writes must never
//! change.

use std::io::{self, Read, Write};

use flate2::Compression;
use flate2::bufread::ZlibDecoder;
use flate2::read::ZlibEncoder;
use memchr::memmem::{find, rfind};

const MARK: &str = "\n% The bundle of this report follows.\n";
pub(crate) const DESCRIPTION: &str =
    "(All that this report rests on. Check it with: inquisitor verify FILE.pdf)";

/// The parts of a report's PDF that an incremental update must repeat or refer to.
struct Update<'a> {
    start: usize,
    /// The first unused PDF object number, which the first appended object gets.
    next: u64,
    /// The byte offset of the report's cross-reference table.
    previous: u64,
    /// The text of the PDF's catalog (object 1), split at the position where the first attachment is
    /// inserted.
    catalog: (&'a str, &'a str),
}

/// Returns the text of a PDF between the last `from` and the next `to`.
pub(crate) fn last<'a>(pdf: &'a [u8], from: &str, to: &str) -> Option<&'a str> {
    let rest = &pdf[rfind(pdf, from.as_bytes())? + from.len()..];
    str::from_utf8(&rest[..find(rest, to.as_bytes())?]).ok()
}

/// Returns the first unused object number of a PDF, and the offset of its last cross-reference table.
pub(crate) fn end_of(pdf: &[u8]) -> Option<(u32, u64)> {
    Some((last(pdf, "/Size ", "\n")?.parse().ok()?, last(pdf, "startxref\n", "\n")?.parse().ok()?))
}

impl<'a> Update<'a> {
    fn of(report: &'a [u8]) -> Option<Self> {
        let (next, previous) = end_of(report)?;
        let catalog = last(report, "\n1 0 obj\n", "\nendobj")?.split_once("/Names [")?;
        Some(Self { start: report.len(), next: next.into(), previous, catalog })
    }

    fn head(&self) -> String {
        format!(
            "{MARK}{} 0 obj\n<< /Type /EmbeddedFile /Filter /FlateDecode /Length {} 0 R >>\nstream\n",
            self.next,
            self.next + 1
        )
    }

    /// Returns the PDF text that follows the attached bundle's stream. `length` is the length of that stream
    /// in bytes.
    fn tail(&self, length: usize) -> String {
        let Self { start, next, previous, catalog: (before, after) } = *self;
        let (end, mut text) = (start + self.head().len() + length, "\nendstream\nendobj\n".to_owned());
        let mut table =
            format!("xref\n0 1\n0000000000 65535 f \n{next} 1\n{:010} 00000 n \n", start + MARK.len());
        for (number, object) in [
            (next + 1, length.to_string()),
            (
                next + 2,
                format!(
                    "<< /Type /Filespec /F (bundle.tar) /UF (bundle.tar) /Desc {DESCRIPTION} /EF << /F {next} 0 R >> >>"
                ),
            ),
            (1, format!("{before}/Names [(bundle.tar) {} 0 R {after}", next + 2)),
        ] {
            table += &format!("{number} 1\n{:010} 00000 n \n", end + text.len());
            text += &format!("{number} 0 obj\n{object}\nendobj\n");
        }
        format!(
            "{text}{table}trailer\n<< /Size {} /Root 1 0 R /Info 5 0 R /Prev {previous} >>\nstartxref\n{}\n%%EOF\n",
            next + 3,
            end + text.len()
        )
    }
}

/// Writes a PDF report with a bundle attached.
///
/// # Errors
/// Fails if `report` is not a PDF that this crate generated, or if reading or writing fails.
pub fn attach(report: &[u8], bundle: impl Read, mut output: impl Write) -> io::Result<()> {
    let update =
        Update::of(report).ok_or_else(|| io::Error::other("the report is not a PDF of Inquisitor"))?;
    output.write_all(report)?;
    output.write_all(update.head().as_bytes())?;
    let length = io::copy(&mut ZlibEncoder::new(bundle, Compression::fast()), &mut output)?;
    output.write_all(update.tail(length as usize).as_bytes())?;
    output.flush()
}

/// An untrusted PDF with an attached bundle.
pub struct Attached<'a> {
    /// The PDF as it was before the bundle was attached.
    pub report: &'a [u8],
    /// A reader of the tar file, whose size is not limited.
    pub bundle: ZlibDecoder<&'a [u8]>,
    update: Update<'a>,
}

impl<'a> Attached<'a> {
    /// Finds the bundle that is attached to a PDF. Returns `None` if the file was not written by [`attach`].
    pub fn find(file: &'a [u8]) -> Option<Self> {
        let (report, rest) = file.split_at(find(file, MARK.as_bytes())?);
        let update = Update::of(report)?;
        Some(Self { report, bundle: ZlibDecoder::new(rest.strip_prefix(update.head().as_bytes())?), update })
    }

    /// Returns whether nothing but the bundle was appended. Call this after reading the bundle to its end.
    pub fn is_all(&self) -> bool {
        *self.bundle.get_ref() == self.update.tail(self.bundle.total_in() as usize).as_bytes()
    }
}
