//! Adds a page with electronic signatures to a finished report, as an incremental update (ISO 32000-1, 7.5.6). The
//! report's own bytes stay as they are, so they still have the digest that was signed.

use std::fmt::Write as _;

use inquisitor_values::{Digest, Timestamp};
use memchr::memmem::find;
use pdf_writer::Ref;

use crate::ReportError;
use crate::appendix::{end_of, last};
use crate::document::{Block, Document, PAGE_TREE, Table};
use crate::times::Times;

const MARK: &str = "\n% The signatures of this report follow.\n";

/// One signature, as the page shows it.
pub struct Line<'a> {
    /// The name of the person.
    pub name: &'a str,
    /// What the person stated, such as `approved`.
    pub meaning: &'a str,
    /// When the person signed.
    pub at: Timestamp,
    /// The person's comment, which may be empty.
    pub comment: &'a str,
    /// The index of the signature's ledger entry.
    pub entry: u64,
}

/// Returns the report as it was before [`append`] added signatures. Returns `None` if the PDF has no such page.
pub fn original(copy: &[u8]) -> Option<&[u8]> {
    Some(&copy[..find(copy, MARK.as_bytes())?])
}

/// Returns a copy of a PDF report that ends with its signatures.
///
/// # Errors
/// Fails if `report` is not a PDF that this crate generated.
pub fn append(report: &[u8], title: &str, signatures: &[Line<'_>]) -> Result<Vec<u8>, ReportError> {
    let foreign = || ReportError::Pdf("the report is not a PDF of Inquisitor".to_owned());
    let (size, previous) = end_of(report).ok_or_else(foreign)?;
    let mut next = Ref::new(i32::try_from(size).ok().filter(|size| *size > 0).ok_or_else(foreign)?);
    let (objects, pages) = document(title, &Digest::of(report), signatures).pdf_pages(&mut next)?;
    let mut copy = [report, MARK.as_bytes()].concat();
    let mut table = "xref\n0 1\n0000000000 65535 f \n".to_owned();
    let mut searched = 0;
    for id in objects.refs() {
        let head = format!("{} 0 obj\n", id.get());
        searched += find(&objects.as_bytes()[searched..], head.as_bytes()).ok_or_else(foreign)?;
        let _ = write!(table, "{} 1\n{:010} 00000 n \n", id.get(), copy.len() + searched);
        searched += head.len();
    }
    copy.extend(objects.as_bytes());
    let _ = write!(table, "{} 1\n{:010} 00000 n \n", PAGE_TREE.get(), copy.len());
    copy.extend(page_tree(report, &pages).ok_or_else(foreign)?.bytes());
    let trailer = format!(
        "{table}trailer\n<<\n/Size {}\n/Root 1 0 R /Info 5 0 R /Prev {previous} >>\nstartxref\n{}\n%%EOF\n",
        next.get(),
        copy.len()
    );
    copy.extend(trailer.bytes());
    Ok(copy)
}

/// Returns the report's list of pages with the `added` pages at its end.
fn page_tree(report: &[u8], added: &[Ref]) -> Option<String> {
    let number = PAGE_TREE.get();
    let tree = last(report, &format!("\n{number} 0 obj\n"), "\nendobj")?.as_bytes();
    let mut kids = last(tree, "/Kids [", "]")?.to_owned();
    for page in added {
        let _ = write!(kids, " {} 0 R", page.get());
    }
    let count = kids.matches('R').count();
    Some(format!("{number} 0 obj\n<< /Type /Pages /Kids [{kids}] /Count {count} >>\nendobj\n"))
}

fn document(title: &str, digest: &Digest, signatures: &[Line<'_>]) -> Document {
    let row = |line: &Line<'_>| {
        let time = Times::utc().zoned(line.at).strftime("%Y-%m-%d %H:%M:%S UTC").to_string();
        let cells = [
            line.name.to_owned(),
            line.meaning.to_owned(),
            time,
            line.comment.to_owned(),
            line.entry.to_string(),
        ];
        Vec::from(cells.map(Into::into))
    };
    let header = ["Name", "Meaning", "Time", "Comment", "Ledger entry"].map(|name| (name.to_owned(), false));
    let blocks = vec![
        Block::Table(Table { header: header.into(), rows: signatures.iter().map(row).collect() }),
        Block::Paragraph("These signatures are on the pages before this one, whose SHA-256 is:".to_owned()),
        Block::Code(digest.to_string()),
        Block::Note("Check them with: inquisitor verify FILE.pdf".to_owned()),
    ];
    Document {
        kind: "Electronic signatures",
        title: title.to_owned(),
        reference: "Signatures".to_owned(),
        blocks,
    }
}
