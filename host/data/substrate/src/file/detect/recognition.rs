//! Finds the layout that recognizes a file, and adds its parameters to the given ones.

use inquisitor_manifest::spec::Parameters;
use serde_json::Value;
use wildmatch::WildMatch;

use super::layout::{self, Head};
use super::refusal::Refusal;
use super::sample::Sample;
use super::{format, head, named_syntax};
use crate::file::content::Content;
use crate::file::delimited::Layout;
use crate::file::options::{self, LayoutChoice, Options, TextFormat};
use crate::file::origin::Origin;
use crate::file::record::decoded;
use crate::file::shape::Look;
use crate::layout::{Applied, FileLayout, Signature};

/// The first lines of a file, and how the file would be read without a layout.
struct Start<'a> {
    head: Vec<(u64, Vec<u8>)>,
    /// The text of each line of `head`, as it is compared with patterns.
    lines: Vec<String>,
    is_delimited: bool,
    given: &'a Parameters,
    options: &'a Options,
    origin: Origin,
}

/// Returns the layout that recognizes the file, with the options that result from it.
///
/// # Errors
/// If the file must have a certain layout and lacks it, or the layout contradicts the given parameters.
pub(super) fn find(
    content: &Content,
    given: &Parameters,
    options: &Options,
    origin: Origin,
) -> Result<Option<(Applied, Options)>, Refusal> {
    let candidates = match &options.layouts {
        LayoutChoice::Any(layouts) => Vec::from_iter(layouts.iter()),
        LayoutChoice::Required(layout) => vec![&**layout],
    };
    if candidates.is_empty() {
        return Ok(None);
    }
    let start = Start::read(content, given, options, origin)?;
    for layout in candidates {
        if let Some(parameters) = start.parameters_if_recognized(layout) {
            let options = start.options_with(&parameters)?;
            return Ok(Some((Applied { layout: layout.clone(), parameters, units: Vec::new() }, options)));
        }
    }
    match &options.layouts {
        LayoutChoice::Any(_) => Ok(None),
        LayoutChoice::Required(layout) => Err(Refusal::malformed(format!(
            "the layout `{0}` does not recognize this file; `inquisitor layout show {0}` shows the header that it expects",
            layout.name
        ))),
    }
}

/// Returns what a layout could recognize this table by.
pub(super) fn signature(head: &Head, table: &Layout) -> Signature {
    let header =
        table.header.as_ref().and_then(|header| head.iter().find(|(number, _)| *number == header.line));
    match header {
        Some((_, line)) => Signature::Header(comparable(line)),
        None => Signature::Rows(kinds_of_columns(table)),
    }
}

/// In JSON and line protocol, the names in the rows stand for the header.
pub(super) fn header_of_names(names: &[String]) -> String {
    names.join(",")
}

fn kinds_of_columns(table: &Layout) -> String {
    let kind = |column: usize| match table.shape.looks.get(column) {
        Some(Look::Time) => "time",
        Some(Look::Number | Look::Missing) => "number",
        Some(Look::Text) => "text",
        Some(Look::Empty) | None => "empty",
    };
    Vec::from_iter((0..table.width).map(kind)).join(", ")
}

fn comparable(line: &[u8]) -> String {
    decoded(line).trim_start_matches('\u{feff}').trim().to_owned()
}

impl<'a> Start<'a> {
    fn read(
        content: &Content,
        given: &'a Parameters,
        options: &'a Options,
        origin: Origin,
    ) -> Result<Self, Refusal> {
        let first_bytes = super::start(content, options)?;
        let format = format::of_file(&first_bytes, options, &mut given.clone())?;
        let mut start =
            Self { head: Vec::new(), lines: Vec::new(), is_delimited: false, given, options, origin };
        if let Some(mut syntax) = named_syntax(format, &first_bytes, options, origin) {
            Sample::read(content, &mut syntax)?;
            start.lines.extend(syntax.names().map(header_of_names));
        } else {
            start.head = head(content, options.skip_rows.unwrap_or(0))?;
            start.lines = start.head.iter().map(|(_, line)| comparable(line)).collect();
        }
        start.is_delimited = format == TextFormat::Delimited;
        Ok(start)
    }

    fn position(&self, pattern: &str) -> Option<usize> {
        let pattern = WildMatch::new(pattern.trim());
        self.lines.iter().position(|line| pattern.matches(line))
    }

    /// Returns the parameters that the layout adds for this file, or `None` if it does not recognize the file.
    fn parameters_if_recognized(&self, layout: &FileLayout) -> Option<Parameters> {
        if !layout.contains.iter().all(|pattern| self.position(pattern).is_some()) {
            return None;
        }
        let mut added = layout.parameters.clone();
        // The dates of a file may show their order, and then they overrule the layout.
        added.retain(|name, _| name != "date_order" && !self.given.contains_key(name));
        if let Some(header) = &layout.header {
            let position = self.position(header)?;
            if self.is_delimited
                && !self.given.contains_key("skip_rows")
                && !layout.parameters.contains_key("skip_rows")
            {
                self.lead_to_header(self.head[position].0, &mut added);
            }
        }
        if let Some(rows) = &layout.rows {
            let table = self.table(&added)?;
            if table.header.is_some() || kinds_of_columns(&table) != *rows {
                return None;
            }
        }
        Some(added)
    }

    /// Adds the parameters that make this line the header, unless the reader finds it by itself. The files of one
    /// logger then share their parameters, even if their preambles differ in length.
    fn lead_to_header(&self, line: u64, added: &mut Parameters) {
        let found = self.table(added).and_then(|table| table.header).map(|header| header.line);
        if found != Some(line) {
            added.insert("skip_rows".to_owned(), Value::from(line - 1));
            added.insert("has_header".to_owned(), Value::from(true));
        }
    }

    fn table(&self, added: &Parameters) -> Option<Layout> {
        let options = self.options_with(added).ok().filter(|_| self.is_delimited)?;
        layout::detect(&self.head, &options, &mut Vec::new()).ok()
    }

    fn options_with(&self, added: &Parameters) -> Result<Options, Refusal> {
        let mut all = self.given.clone();
        all.extend(added.clone());
        let options = options::read("rows", &all, self.origin).map_err(Refusal::Parameters)?;
        // These come from the file's name and origin, and not from its parameters.
        Ok(Options {
            format: self.options.format.or(options.format),
            usual_delimiter: self.options.usual_delimiter,
            is_sheet: self.options.is_sheet,
            layouts: self.options.layouts.clone(),
            ..options
        })
    }
}
