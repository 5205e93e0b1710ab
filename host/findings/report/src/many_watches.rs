//! The report on many watches for one range of time: the exceptions first, then a row for each watch.

use std::collections::BTreeSet;

use inquisitor_manifest::spec::ArtifactFormat;
use inquisitor_model::finding::{Decision, Finding, Verdict};
use inquisitor_values::Timestamp;
use jiff::tz::TimeZone;

use crate::document::{Block, Cell, Document, Properties, Table, tone};
use crate::text::sentence;
use crate::times::Times;
use crate::wording::{self, Reader};
use crate::{Audience, ReportError, verdict};

/// An exception has at most this many reasons. The report of its watch has them all.
const MAX_REASONS: usize = 5;

/// One watch.
pub struct Row<'a> {
    /// Its name.
    pub name: &'a str,
    /// The site that reads it.
    pub site: Option<&'a str>,
    /// The range, in the watch's time zone.
    pub range: &'a str,
    /// The verdict of the range.
    pub verdict: Verdict,
    /// The short answer.
    pub answer: &'a str,
    /// Why it is an exception.
    pub reasons: &'a [String],
    /// The number of its readings.
    pub readings: u64,
    /// The number of its alarms.
    pub alarms: u64,
}

/// Returns the short answer of a finding, and its reasons if it is an exception.
pub fn in_words(finding: &Finding, zone: TimeZone) -> (String, Vec<String>) {
    let times = Times::of(&[], Some(zone));
    let reader = Reader::new(Audience::SensorForm, &times);
    // After an edit, each limit has an answer of its own, and any of them may have the worst excursion.
    let headlines = verdict::headlines(finding, reader);
    let worst = headlines.iter().filter(|(decision, _)| *decision == headlines[0].0);
    let mut answer = Vec::from_iter(worst.take(MAX_REASONS).map(|(_, text)| text.as_str())).join("; ");
    if answer.is_empty() {
        wording::verdict(finding.verdict).clone_into(&mut answer);
    }
    let mut reasons = Vec::new();
    if finding.verdict.is_exception() {
        let unmet =
            verdict::worst_first(finding).into_iter().filter(|asked| asked.decision != Decision::Conforms);
        let unmet = unmet.map(|asked| wording::answer::sentence(asked, reader));
        reasons.extend(unmet.chain(verdict::other_answers(finding, reader)).map(|reason| sentence(&reason)));
    }
    if reasons.len() > MAX_REASONS {
        let more = reasons.len() - MAX_REASONS;
        reasons.truncate(MAX_REASONS);
        reasons.push(format!("The report of this watch has {more} more."));
    }
    (answer, reasons)
}

/// Writes the report as a PDF, or else as HTML. `rows` has the worst first, and `worst` is the verdict of all.
///
/// # Errors
/// If the PDF cannot be written.
pub fn render(
    labels: &str,
    worst: Verdict,
    rows: &[Row<'_>],
    format: ArtifactFormat,
    now: Timestamp,
) -> Result<Vec<u8>, ReportError> {
    let document = document(labels, worst, rows, now);
    match format {
        ArtifactFormat::Pdf => document.pdf(&Properties { author: None, created: now, attachments: &[] }),
        _ => Ok(document.html().into_bytes()),
    }
}

fn document(labels: &str, worst: Verdict, rows: &[Row<'_>], now: Timestamp) -> Document {
    let exceptions = Vec::from_iter(rows.iter().filter(|row| row.verdict.is_exception()));
    let headline = Cell {
        text: format!("Watches with an exception: {} of {}", exceptions.len(), rows.len()),
        tone: tone(worst),
    };
    let ranges = Vec::from_iter(BTreeSet::from_iter(rows.iter().map(|row| row.range)));
    let mut blocks = vec![
        Block::Answer { verdict: worst, headlines: vec![headline], sentences: Vec::new() },
        Block::Facts(vec![("Range".to_owned(), ranges.join("; "))]),
    ];
    if !exceptions.is_empty() {
        blocks.push(Block::Heading(2, "Exceptions".to_owned()));
    }
    for row in exceptions {
        blocks.push(Block::Heading(3, row.name.to_owned()));
        blocks.push(Block::List(row.reasons.to_vec()));
    }
    let header = [("Watch", false), ("Site", false), ("Result", false), ("Readings", true), ("Alarms", true)];
    let cells = |row: &Row<'_>| {
        vec![
            row.name.to_owned().into(),
            row.site.unwrap_or_default().to_owned().into(),
            Cell { text: row.answer.to_owned(), tone: tone(row.verdict) },
            row.readings.to_string().into(),
            row.alarms.to_string().into(),
        ]
    };
    blocks.extend([
        Block::Heading(2, "All watches".to_owned()),
        Block::Table(Table {
            header: header.map(|(name, is_number)| (name.to_owned(), is_number)).into(),
            rows: rows.iter().map(cells).collect(),
        }),
        Block::Note(
            "Each watch has a report of its own for this range, which can carry its proof.".to_owned(),
        ),
        Block::Facts(vec![
            ("Made".to_owned(), Times::utc().zoned(now).strftime("%Y-%m-%d %H:%M UTC").to_string()),
            ("Software".to_owned(), format!("Inquisitor {}", env!("CARGO_PKG_VERSION"))),
        ]),
    ]);
    let title =
        if labels.trim().is_empty() { "All watches".to_owned() } else { format!("Watches with {labels}") };
    Document { kind: "Summary report", reference: "Summary".to_owned(), title, blocks }
}
