//! What each report contains.

mod answers;
mod evidence;
mod figures;
mod instruments;

use inquisitor_findings::answer;
use inquisitor_findings::finding::{Finding, Verdict};
use inquisitor_findings::format;
use inquisitor_findings::numbers::Numbers;

use crate::document::{Block, Document, Table};
use crate::text;
use crate::{ReportError, ReportInput, console_summary};

/// Columns of the summary if it is part of a report.
const CONSOLE_WIDTH: usize = 100;

/// One page for people who decide: the answer, the figures, and how to check it.
pub(crate) fn executive_summary(title: &str, input: &ReportInput<'_>) -> Document {
    let mut blocks = head(title, input.finding);
    answers::overview(&mut blocks, input.finding);
    answers::belief(&mut blocks, input);
    figures::estimates(&mut blocks, input.finding);
    figures::derived(&mut blocks, input.finding);
    figures::observations(&mut blocks, input.finding);
    remarks(&mut blocks, input.finding);
    evidence::provenance(&mut blocks, input);
    Document { title: title.to_owned(), blocks }
}

/// Everything that the finding holds.
pub(crate) fn detailed_report(
    title: &str,
    input: &ReportInput<'_>,
    numbers: &Numbers<'_>,
) -> Result<Document, ReportError> {
    let finding = input.finding;
    let mut blocks = head(title, finding);
    answers::requirements(&mut blocks, input);
    answers::belief(&mut blocks, input);
    figures::estimates(&mut blocks, finding);
    figures::derived(&mut blocks, finding);
    figures::charts(&mut blocks, input, numbers)?;
    remarks(&mut blocks, finding);
    figures::contributions(&mut blocks, finding);
    figures::agreement(&mut blocks, finding);
    figures::budget(&mut blocks, finding);
    figures::tests(&mut blocks, finding);
    figures::observations(&mut blocks, finding);
    evidence::excluded(&mut blocks, input);
    evidence::one_by_one(&mut blocks, input);
    instruments::calibrations(&mut blocks, input, numbers.observed());
    instruments::plugins(&mut blocks, input);
    evidence::steps(&mut blocks, input);
    evidence::sources(&mut blocks, input);
    evidence::provenance(&mut blocks, input);
    Ok(Document { title: title.to_owned(), blocks })
}

/// For an auditor: the answer as it can be quoted, and the evidence in the order in which it is asked for.
pub(crate) fn compliance_report(
    title: &str,
    input: &ReportInput<'_>,
    numbers: &Numbers<'_>,
) -> Result<Document, ReportError> {
    let finding = input.finding;
    let mut blocks = head(title, finding);
    // A remark may devalue the answer, so it stands beside it.
    blocks.extend(finding.remarks.iter().map(|remark| Block::Paragraph(text::sentence(remark))));
    answers::requirements(&mut blocks, input);
    figures::courses(&mut blocks, finding, numbers)?;
    answers::belief(&mut blocks, input);
    evidence::excluded(&mut blocks, input);
    evidence::sources(&mut blocks, input);
    instruments::calibrations(&mut blocks, input, numbers.observed());
    figures::estimates(&mut blocks, finding);
    figures::derived(&mut blocks, finding);
    figures::observations(&mut blocks, finding);
    figures::budget(&mut blocks, finding);
    remarks(&mut blocks, finding);
    instruments::plugins(&mut blocks, input);
    evidence::steps(&mut blocks, input);
    evidence::provenance(&mut blocks, input);
    Ok(Document { title: title.to_owned(), blocks })
}

/// What `inquisitor run` prints, as a document.
pub(crate) fn console(title: &str, input: &ReportInput<'_>) -> Document {
    let blocks = vec![
        Block::Heading(1, title.to_owned()),
        Block::Code(console_summary(&input.summary(), CONSOLE_WIDTH, false)),
    ];
    Document { title: title.to_owned(), blocks }
}

fn heading(text: &str) -> Block {
    Block::Heading(2, text.to_owned())
}

/// Results that the answer names if nothing was asked.
const MAX_RESULTS: usize = 5;

fn head(title: &str, finding: &Finding) -> Vec<Block> {
    let mut sentences: Vec<String> =
        answer::answers(finding).iter().map(|answer| text::sentence(answer)).collect();
    if finding.verdict == Verdict::Measured {
        let derived = finding.derived.iter().filter_map(|one| {
            let result = one.result.as_ref()?;
            Some((&one.quantity, result.value, Some(result.expanded_uncertainty), &one.unit))
        });
        let estimates = finding.estimates.iter();
        let estimates = estimates.map(|one| (&one.quantity, one.value, one.expanded_uncertainty, &one.unit));
        let results = derived.chain(estimates).take(MAX_RESULTS);
        sentences.extend(results.map(|(quantity, value, expanded, unit)| {
            text::sentence(&format!("{quantity} is {}", format::plus_minus(value, expanded, unit)))
        }));
        sentences.push("Nothing was required of the results. They are what was measured.".to_owned());
    }
    if sentences.is_empty() {
        sentences.extend(finding.reasons.first().map(|reason| text::sentence(reason)));
    }
    vec![Block::Heading(1, title.to_owned()), Block::Answer(text::verdict(finding.verdict), sentences)]
}

/// The reasons of the finding that are not part of the answer.
fn remarks(blocks: &mut Vec<Block>, finding: &Finding) {
    let remarks = &finding.reasons[answer::answers(finding).len()..];
    if !remarks.is_empty() {
        blocks.push(heading("What the answer rests on"));
        blocks.push(Block::List(remarks.to_vec()));
    }
}

/// Names of the columns, and whether each is aligned to the right.
type Header = [(&'static str, bool)];

/// Adds a table, unless it is empty.
fn table(blocks: &mut Vec<Block>, header: &Header, rows: Vec<Vec<String>>) {
    if !rows.is_empty() {
        blocks.push(Block::Table(Table { header: header.to_vec(), rows }));
    }
}

/// Adds a table under a heading, unless it is empty.
fn section(blocks: &mut Vec<Block>, title: &str, header: &Header, rows: Vec<Vec<String>>) {
    if !rows.is_empty() {
        blocks.push(heading(title));
        table(blocks, header, rows);
    }
}
