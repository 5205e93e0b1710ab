//! Advice on how to make an undecided requirement decidable. Each suggestion is a manifest line or an option
//! of `check`.

use inquisitor_model::finding::Finding;

use super::page::{BOLD, INDENT, MAX_LINES, Page, name, plain};
use crate::text::printable;
use crate::wording::{self, Reader};

pub(super) fn all(page: &mut Page, finding: &Finding, reader: Reader<'_>) {
    for asked in finding.requirements.iter().filter(|asked| !asked.advice_details.is_empty()).take(MAX_LINES)
    {
        let it = if finding.requirements.len() > 1 { name(&asked.id) } else { "it".to_owned() };
        page.section(&format!("To settle {it}"), "");
        for (line, condition) in wording::advice(finding, asked, reader) {
            // Do not wrap the line, so that it can be copied.
            page.unbroken_line(&[plain(" ".repeat(INDENT)), (BOLD, printable(&line).into_owned())]);
            page.line(2 * INDENT, 2 * INDENT, &[plain(printable(&condition))]);
        }
    }
}
