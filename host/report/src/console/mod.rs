//! The summary for a terminal: the answer first, then what it rests on, aligned and at most `width` columns wide.

mod answers;
mod figures;
mod page;
mod troubles;

use inquisitor_findings::answer;
use inquisitor_findings::finding::Verdict;

use self::page::{BAD, BOLD, DIM, DOUBTFUL, GOOD, INDENT, Page, plain};
use crate::Summary;
use crate::files::{self, Account};
use crate::text::{self, count, printable};
use unicode_width::UnicodeWidthStr;

/// Narrower than this nothing can be aligned.
const MIN_WIDTH: usize = 40;
/// Wider than this no line is read at a glance.
const MAX_WIDTH: usize = 120;
/// Sentences under the verdict.
const MAX_ANSWERS: usize = 3;

/// The finding as a person reads it at a glance, in lines of at most `width` columns (40 to 120; a single word that is
/// longer stays whole). Colours are ANSI sequences, and only used if `color` is set; nothing is said by colour alone.
/// No text of a manifest or a plugin can bring in a control character.
pub fn console_summary(input: &Summary<'_>, width: usize, color: bool) -> String {
    console_summary_in(Order::VerdictFirst, input, width, color)
}

/// Where a summary says how the files were read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Order {
    /// After the figures. The user chose how to read the files, in a manifest.
    VerdictFirst,
    /// Before the verdict. The user has yet to see how the files were understood.
    FilesFirst,
}

/// Like [`console_summary`], in the given order.
pub fn console_summary_in(order: Order, input: &Summary<'_>, width: usize, color: bool) -> String {
    let mut page = Page { text: String::new(), width: width.clamp(MIN_WIDTH, MAX_WIDTH), color };
    let finding = input.finding;
    let accounts = files::accounts(input.steps);
    if order == Order::FilesFirst && !accounts.is_empty() {
        files_read(&mut page, &accounts);
        page.text.push('\n');
    }
    head(&mut page, input);
    answers::requirements(&mut page, finding);
    answers::belief(&mut page, input);
    figures::estimates(&mut page, finding);
    figures::derived(&mut page, finding);
    figures::tests(&mut page, finding);
    figures::observations(&mut page, finding);
    troubles::exclusions(&mut page, finding);
    troubles::failures(&mut page, input.steps);
    troubles::missing_rounds(&mut page, input.steps);
    if order == Order::VerdictFirst && !accounts.is_empty() {
        page.text.push('\n');
        files_read(&mut page, &accounts);
    }
    foot(&mut page, input);
    page.text
}

fn files_read(page: &mut Page, accounts: &[Account<'_>]) {
    for account in accounts {
        let path = (BOLD, format!("Read {}:", printable(account.path)));
        page.unbroken_line(&[path, plain(format!(" {}", printable(&account.summary)))]);
        for note in &account.notes {
            page.line(INDENT, 2 * INDENT, &[(DOUBTFUL, format!("! {}", printable(note)))]);
        }
    }
}

fn head(page: &mut Page, input: &Summary<'_>) {
    let finding = input.finding;
    let (style, mark) = match finding.verdict {
        Verdict::Verified => (GOOD, "✓"),
        Verdict::Measured => (BOLD, "•"),
        Verdict::Inconclusive => (DOUBTFUL, "?"),
        Verdict::Falsified => (BAD, "✗"),
    };
    let verdict = format!("{mark} {}", text::verdict(finding.verdict));
    let indent = verdict.width() + 2;
    let title = printable(input.name).into_owned();
    page.line(0, indent, &[(style.bold(), verdict), (BOLD, format!("  {title}"))]);
    let answers = match answer::answers(finding) {
        // If nothing was asked, the figures below are the answer. Without figures, the reasons are.
        [] if finding.verdict != Verdict::Measured => &finding.reasons,
        answers => answers,
    };
    for answer in answers.iter().take(MAX_ANSWERS) {
        page.line(INDENT, INDENT, &[plain(printable(answer))]);
    }
    if answers.len() > MAX_ANSWERS {
        let more = count(answers.len() - MAX_ANSWERS, "sentence", "sentences");
        page.line(INDENT, INDENT, &[(DIM, format!("and {more} more, see below"))]);
    }
    for remark in finding.remarks.iter().take(MAX_ANSWERS) {
        page.line(INDENT, 2 * INDENT, &[(DOUBTFUL, format!("! {}", printable(remark)))]);
    }
}

fn foot(page: &mut Page, input: &Summary<'_>) {
    page.text.push('\n');
    page.line(0, 9, &[(DIM, format!("Inquiry  {}", printable(input.inquiry)))]);
    if let Some((size, root)) = input.checkpoint {
        let entries = if size == 1 { "entry" } else { "entries" };
        page.line(0, 9, &[(DIM, format!("Ledger   {size} {entries}, root {}", printable(root)))]);
    }
}
