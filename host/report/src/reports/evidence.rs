//! The evidence for the answer: rules and the readings that they excluded, steps, the data source, and how to check it
//! all.

use std::collections::BTreeSet;

use inquisitor_findings::answer::difference_unit;
use inquisitor_findings::finding::Exclusion;
use inquisitor_findings::{axioms, format};
use inquisitor_manifest::spec::{Axiom, NamedFile, Substrate};

use super::{heading, section, table};
use crate::ReportInput;
use crate::document::Block;
use crate::files;
use crate::text::count;

/// How many readings were excluded, by which rule, and whether they speak against the answer.
pub(super) fn excluded(blocks: &mut Vec<Block>, input: &ReportInput<'_>) {
    let finding = input.finding;
    let excluded: usize = finding.exclusion_counts.iter().map(|one| one.readings).sum();
    let given: usize = finding.instruments.iter().map(|one| one.readings).sum();
    if excluded == 0 && input.plan.falsification.axioms.is_empty() {
        return;
    }
    blocks.push(heading("Excluded readings"));
    let of = count(given, "reading", "readings");
    blocks.push(Block::Paragraph(match excluded {
        0 => format!("None of {of} violates a rule."),
        1 => format!("1 of {of} violates a rule. It counts neither for nor against the answer."),
        n => format!("{n} of {of} violate a rule. They count neither for nor against the answer."),
    }));
    let subjects = || finding.requirements.iter().flat_map(|asked| &asked.subjects);
    if subjects().any(|subject| subject.contradicting > 0) {
        blocks.push(Block::Paragraph(
            "There are excluded readings beyond the limits of a requirement. If they were true, they would speak against it. \
             Someone should find out why they are wrong."
                .to_owned(),
        ));
    } else if excluded > 0 && subjects().next().is_some() {
        blocks.push(Block::Paragraph("None of them lies beyond the limits of a requirement.".to_owned()));
    }
    let rules = input.plan.falsification.axioms.iter().enumerate().map(|(position, axiom)| {
        let counts = finding.exclusion_counts.iter().filter(|one| one.axiom == Some(position));
        let readings: usize = counts.map(|one| one.readings).sum();
        vec![(position + 1).to_string(), axioms::in_words(axiom), readings.to_string()]
    });
    table(
        blocks,
        &[("Axiom", true), ("What must hold", false), ("Readings excluded", true)],
        rules.collect(),
    );
    let by_instrument = finding.exclusion_counts.iter().map(|one| {
        let of_rule = finding.exclusions.iter().filter(|exclusion| {
            exclusion.instrument == one.instrument
                && exclusion.axiom == one.axiom
                && exclusion.rule == one.rule
        });
        let farthest = of_rule.max_by(|a, b| a.margin.unwrap_or(0.0).total_cmp(&b.margin.unwrap_or(0.0)));
        vec![
            one.instrument.clone(),
            one.rule.clone(),
            one.readings.to_string(),
            farthest.map(|exclusion| margin(input, exclusion)).unwrap_or_default(),
        ]
    });
    let header =
        [("Instrument", false), ("Rule violated", false), ("Readings excluded", true), ("By up to", true)];
    table(blocks, &header, by_instrument.collect());
}

/// How far beyond its rule a reading lies, in the rule's unit.
fn margin(input: &ReportInput<'_>, exclusion: &Exclusion) -> String {
    let Some(margin) = exclusion.margin else { return String::new() };
    let axiom = exclusion.axiom.and_then(|position| input.plan.falsification.axioms.get(position));
    let unit = match axiom {
        Some(Axiom::Bounds { unit, .. } | Axiom::Rate { unit, .. } | Axiom::Agreement { unit, .. }) => {
            unit.as_deref()
        }
        _ => None,
    };
    format::with_unit(&format::significant(margin, 3), difference_unit(unit.unwrap_or(&exclusion.unit)))
}

pub(super) fn one_by_one(blocks: &mut Vec<Block>, input: &ReportInput<'_>) {
    let finding = input.finding;
    let rows: Vec<Vec<String>> = finding
        .exclusions
        .iter()
        .map(|one| {
            vec![
                one.instrument.clone(),
                one.step.clone(),
                one.index.to_string(),
                one.quantity.clone(),
                one.value
                    .map(|value| format::with_unit(&format::plain(value), &one.unit))
                    .unwrap_or_default(),
                format::time(one.time),
                one.rule.clone(),
                margin(input, one),
            ]
        })
        .collect();
    let listed = rows.len();
    let header = [
        ("Instrument", false),
        ("Step", false),
        ("Position", true),
        ("Quantity", false),
        ("Value", true),
        ("Time", false),
        ("Rule violated", false),
        ("Margin", true),
    ];
    section(blocks, "Excluded readings one by one", &header, rows);
    let total: usize = finding.exclusion_counts.iter().map(|one| one.readings).sum();
    if total > listed {
        let more = format!("{} more are counted above and not listed.", total - listed);
        blocks.push(Block::Paragraph(more));
    }
}

pub(super) fn steps(blocks: &mut Vec<Block>, input: &ReportInput<'_>) {
    let rows = input
        .steps
        .iter()
        .map(|step| {
            vec![
                step.step.clone(),
                step.phase.clone(),
                step.instrument.clone().unwrap_or_default(),
                step.outcome.clone(),
                step.attempts.to_string(),
                step.readings.to_string(),
                step.message.clone().unwrap_or_default(),
            ]
        })
        .collect();
    let header = [
        ("Step", false),
        ("Phase", false),
        ("Instrument", false),
        ("Outcome", false),
        ("Attempts", true),
        ("Readings", true),
        ("Message", false),
    ];
    section(blocks, "Steps", &header, rows);
}

/// Where the data came from, and how each file was read.
pub(super) fn sources(blocks: &mut Vec<Block>, input: &ReportInput<'_>) {
    let accounts = files::accounts(input.steps);
    let file = |file: &NamedFile| {
        let mut sentence = format!("The file {}", file.path);
        if let Some(sent) = &file.sent {
            sentence += &format!(", which came with the submission (SHA-256 {})", sent.sha256);
        }
        if let Some(account) = accounts.iter().find(|account| account.path == file.path) {
            sentence += &format!(": {}", account.summary);
            account.notes.iter().for_each(|note| sentence += &format!("; {}", note.trim_end_matches('.')));
        }
        sentence + "."
    };
    let sentences = input.plan.sources().flat_map(|source| match source {
        Substrate::Synthetic { generator, .. } => vec![format!("Rows of the generator {generator}.")],
        Substrate::Api { url, .. } => vec![format!("Rows that {url} answered.")],
        Substrate::Database { url, .. } => vec![format!("Rows of a query that {url} answered.")],
        Substrate::Stream { url, .. } => vec![format!("Messages that {url} passed on.")],
        Substrate::Push { .. } => vec!["Rows that were pushed while it ran.".to_owned()],
        Substrate::File { .. } | Substrate::Brought { .. } | Substrate::Files { .. } => {
            source.files().iter().map(file).collect()
        }
    });
    let mut seen = BTreeSet::new();
    let sentences: Vec<String> = sentences.filter(|sentence| seen.insert(sentence.clone())).collect();
    if !sentences.is_empty() {
        blocks.push(heading(if sentences.len() == 1 { "Data source" } else { "Data sources" }));
        blocks.extend(sentences.into_iter().map(Block::Paragraph));
    }
}

pub(super) fn provenance(blocks: &mut Vec<Block>, input: &ReportInput<'_>) {
    let plan = input.plan;
    let mut rows = vec![
        vec!["Inquiry".to_owned(), input.inquiry.to_owned()],
        vec!["Submitted".to_owned(), format::time(input.submitted)],
        vec!["Manifest".to_owned(), plan.manifest_id.clone()],
        vec!["SHA-256 of the manifest".to_owned(), plan.manifest_digest.clone()],
    ];
    if let Some(tenant) = &plan.tenant {
        rows.push(vec!["Tenant".to_owned(), tenant.clone()]);
    }
    if let Some(kind) = &plan.kind {
        rows.push(vec!["Kind".to_owned(), kind.clone()]);
    }
    if let Some((size, root)) = input.checkpoint {
        rows.push(vec!["Entries of the ledger".to_owned(), size.to_string()]);
        rows.push(vec!["Root of the ledger".to_owned(), root.to_owned()]);
    }
    section(blocks, "Provenance", &[("", false), ("", false)], rows);
    if input.checkpoint.is_some() {
        blocks.push(Block::Paragraph(
            "To check it: inquisitor ledger verify reads the ledger and gives its root. With as many entries as above, \
             the root must be the one above."
                .to_owned(),
        ));
    }
}
