//! A report as blocks of plain text, and a writer for each output format. The writers escape all text, so
//! that it cannot be interpreted as markup.

mod html;
mod markdown;
mod pdf;
mod sensors;
#[cfg(test)]
mod tests;

use inquisitor_model::finding::{Decision, Verdict};

pub(crate) use self::pdf::{Attachment, PAGE_TREE, Properties};
pub(crate) use self::sensors::{StripRow, StripSection, StripTable};
use crate::drawing::{Drawing, Ink};

/// The fields that a signing person fills in.
const SIGNED: [&str; 3] = ["Name", "Date", "Signature"];

/// A report.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Document {
    /// The kind of report, such as `Compliance report`.
    pub(crate) kind: &'static str,
    pub(crate) title: String,
    /// A reference that appears on every printed page, so that a loose page can be traced to its report.
    pub(crate) reference: String,
    pub(crate) blocks: Vec<Block>,
}

impl Document {
    /// Splits the blocks into the leading warnings, which stand above the title, and the rest.
    fn warnings_and_body(&self) -> (&[Block], &[Block]) {
        let warnings = self.blocks.iter().take_while(|block| matches!(block, Block::Warning(_)));
        self.blocks.split_at(warnings.count())
    }
}

/// A piece of a report. Every text is plain, so anything that looks like markup is shown literally.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Block {
    /// A warning that nobody may miss. At the start of a document, it stands above the title.
    Warning(String),
    /// A heading of level 2 or 3.
    Heading(u8, String),
    Paragraph(String),
    /// Small print that explains the block before it.
    Note(String),
    /// The highlighted answer: short verdicts in large letters, and sentences below them.
    Answer {
        verdict: Verdict,
        headlines: Vec<Cell>,
        sentences: Vec<String>,
    },
    /// Suggested manifest lines or options to copy, each with the condition under which it applies.
    Advice(Vec<(String, String)>),
    /// Names with their values.
    Facts(Vec<(String, String)>),
    /// Key figures in large letters.
    Figures(Vec<Figure>),
    List(Vec<String>),
    /// A numbered list.
    Steps(Vec<String>),
    Table(Table),
    Sensors(StripTable),
    /// Text whose columns are aligned with spaces.
    Code(String),
    Chart {
        title: String,
        /// The name of the chart's file, which the Markdown output links to and which lies next to the
        /// report. If `None`, the Markdown output omits the chart.
        file: Option<String>,
        drawing: Drawing,
    },
    /// Blank signature lines for each of the given roles.
    Signatures(&'static [&'static str]),
}

/// A text that may be shown in the colour of a decision. The text must be understandable without the colour.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Cell {
    pub(crate) text: String,
    pub(crate) tone: Option<Decision>,
}

impl From<String> for Cell {
    fn from(text: String) -> Self {
        Self { text, tone: None }
    }
}

impl From<Decision> for Cell {
    fn from(decision: Decision) -> Self {
        Self { text: decision.name().to_owned(), tone: Some(decision) }
    }
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Figure {
    pub(crate) name: String,
    pub(crate) value: Cell,
    /// An additional note. May be empty.
    pub(crate) note: String,
}

/// A table with a header. Every row has as many cells as the header.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Table {
    /// Names of the columns, and whether each is aligned to the right.
    pub(crate) header: Vec<(String, bool)>,
    pub(crate) rows: Vec<Vec<Cell>>,
}

/// Maps a verdict to the decision that is shown in the same colour.
pub(crate) fn tone(verdict: Verdict) -> Option<Decision> {
    match verdict {
        Verdict::Verified => Some(Decision::Conforms),
        Verdict::Inconclusive => Some(Decision::Undecided),
        Verdict::Falsified => Some(Decision::DoesNotConform),
        Verdict::Measured => None,
    }
}

fn ink(tone: Option<Decision>, otherwise: Ink) -> Ink {
    match tone {
        None => otherwise,
        Some(Decision::Conforms) => Ink::Good,
        Some(Decision::Undecided) => Ink::Open,
        Some(Decision::DoesNotConform) => Ink::Bad,
    }
}
