//! Reads rows from text: delimited text, JSON and line protocol, each optionally compressed with gzip.
//! `docs/reference/files.md` describes the rules and the parameters.
//!
//! When a file is opened, its `options` are checked. `detect` then fills in the missing ones from the file's
//! content, which gives a `dialect`. Reading is streamed through these steps:
//!
//! 1. `content` decodes the bytes.
//! 2. `delimited`, `json` or `points` splits them into rows of fields.
//! 3. `cells` converts the fields to their types, using `value` and `time`.
//! 4. `records` counts the rows that it passes on, and adds markers for those that it cannot read.
//!
//! Runs of rows that hold only usual times and short numbers take the shortcut in `plain`.
//!
//! A [`message`] goes through the same steps up to `cells`.

mod arrival;
mod binary;
mod blocks;
mod cells;
mod content;
mod delimited;
mod detect;
mod dialect;
mod fields;
mod json;
mod layout_rules;
mod limits;
mod lines;
pub mod list;
mod members;
pub mod message;
mod narrow;
mod options;
mod origin;
mod plain;
mod points;
mod possible;
mod record;
mod records;
mod shape;
mod split;
mod supplied;
mod time;
mod value;
mod window;

pub use self::detect::{mentions_time, unit_in_name};
pub use self::limits::{MAX_COLUMNS, MAX_LINE_BYTES, MAX_SKIPPED_ROWS, SAMPLE_ROWS};
pub use self::options::TextFormat;
pub use self::origin::Origin;
pub use self::time::zone::time_zone;

use std::fs::File;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Parameters;
use inquisitor_values::Timestamp;
use parking_lot::Mutex;

use self::content::{Content, Store};
use self::detect::refusal::Refusal;
use self::dialect::Dialect;
use self::options::LayoutChoice;
use self::records::FileRecords;
use self::split::Split;
use self::time::zone::Arrival;
use crate::ahead::ReadAhead;
use crate::batch::{ColumnInfo, ColumnType, Rows, Selection, Source, SourceError};
use crate::cell::Wanted;
use crate::description::Description;
use crate::error::OpenError;
use crate::layout::Layouts;
use crate::lost::{Lost, Marker, Timeline};
use crate::parameters::{ExplainedProblem, for_manifest, position_of};
use crate::reader::Reader;

/// An open file and its origin.
pub struct Opened<'a> {
    pub(crate) file: File,
    /// The file's name in error messages.
    pub(crate) path: &'a str,
    /// The byte at which the text begins.
    pub(crate) start: u64,
    pub(crate) origin: Origin,
    /// Whether the text was converted from a spreadsheet.
    pub(crate) is_sheet: bool,
    /// Set to stop reading when the rows are not needed any more.
    pub(crate) stop: Arc<AtomicBool>,
    /// The layouts that may recognize the file, unless the parameters name one.
    pub(crate) layouts: Layouts,
}

impl<'a> Opened<'a> {
    /// Wraps an open file. `name` is the file's name in error messages. Its extension may select the format.
    pub fn new(file: File, name: &'a str, origin: Origin) -> Self {
        Self {
            file,
            path: name,
            start: 0,
            origin,
            is_sheet: false,
            stop: Arc::default(),
            layouts: Layouts::default(),
        }
    }

    /// Reads the file by the first of these layouts that recognizes it, if any.
    #[must_use]
    pub fn with_layouts(self, layouts: Layouts) -> Self {
        Self { layouts, ..self }
    }

    /// Makes all reading end soon after `stop` is set. This is how reading is cancelled on a thread that
    /// cannot be interrupted.
    #[must_use]
    pub fn until(self, stop: Arc<AtomicBool>) -> Self {
        Self { stop, ..self }
    }
}

/// Checks the parameters for reading text.
///
/// # Errors
/// All problems of the parameters.
pub fn check(path: &str, parameters: &Parameters, origin: Origin) -> Result<(), Vec<ParameterProblem>> {
    check_explained(path, parameters, origin).map_err(|problems| for_manifest(&problems))
}

/// Declares nested fields of JSON as times, unless `types` has them. The reader by itself takes a
/// nested field for a time only if its name says so, and if the row has no other time.
pub fn declare_nested_times<'a>(
    path: &str,
    parameters: &mut Parameters,
    names: impl Iterator<Item = &'a str>,
) {
    for name in names {
        let format =
            options::read(path, parameters, Origin::Finished).ok().and_then(|options| options.format);
        if format != Some(TextFormat::Json) {
            return;
        }
        let types = parameters.entry("types").or_insert_with(|| serde_json::json!({}));
        if let Some(types) = types.as_object_mut() {
            types.entry(name).or_insert_with(|| "timestamp".into());
        }
    }
}

/// Like [`check`], but keeps the advice in each problem as structured data.
pub(crate) fn check_explained(
    path: &str,
    parameters: &Parameters,
    origin: Origin,
) -> Result<(), Vec<ExplainedProblem>> {
    options::read(path, parameters, origin).map(|_| ())
}

/// Opens a text file as a source. `amend` may change the description, which is needed if the file was
/// converted from another file.
pub(crate) fn read(
    opened: Opened<'_>,
    parameters: &Parameters,
    amend: impl FnOnce(&mut Description),
) -> Result<Arc<dyn Source>, OpenError> {
    let Opened { file, path, start, origin, is_sheet, stop, layouts } = opened;
    let mut options = options::read(path, parameters, origin).map_err(OpenError::Parameters)?;
    options.is_sheet = is_sheet;
    if let LayoutChoice::Any(candidates) = &mut options.layouts {
        *candidates = layouts;
    }
    let content =
        Content { store: Store::File(Arc::new(file)), range: start..u64::MAX, encoding: None, stop };
    read_content(content, path, origin, (parameters, &options), amend)
}

/// Opens a few rows that have just arrived. Neither this nor the source blocks, so they need no thread of their own.
///
/// # Errors
/// When the parameters are wrong or the rows do not match them.
pub fn read_in_memory(
    rows: &[u8],
    name: &str,
    parameters: &Parameters,
) -> Result<Arc<dyn Source>, OpenError> {
    let options = options::read(name, parameters, Origin::Live).map_err(OpenError::Parameters)?;
    read_content(Content::of(rows), name, Origin::Live, (parameters, &options), |_| {})
}

fn read_content(
    mut content: Content,
    path: &str,
    origin: Origin,
    (parameters, options): (&Parameters, &options::Options),
    amend: impl FnOnce(&mut Description),
) -> Result<Arc<dyn Source>, OpenError> {
    let mut description = Description { parameters: parameters.clone(), ..Description::default() };
    let detected = detect::dialect(&mut content, options, origin, &mut description);
    let path = path.to_owned();
    let dialect = match detected {
        Ok(dialect) => Arc::new(dialect),
        Err(Refusal::Parameters(problems)) => return Err(OpenError::Parameters(problems)),
        Err(Refusal::Unavailable(message)) => return Err(OpenError::Unavailable { path, message }),
        Err(Refusal::Malformed(message)) => {
            return Err(OpenError::Malformed { path, message, is_row: false });
        }
        Err(Refusal::Row(message)) => return Err(OpenError::Malformed { path, message, is_row: true }),
        Err(Refusal::Question { choices, message }) => {
            return Err(OpenError::Ambiguous {
                path,
                choices,
                message,
                first_lines: description.first_lines,
            });
        }
    };
    let arrival = if origin == Origin::Finished {
        None
    } else {
        arrival::of(&content, &dialect.syntax, &dialect, Timestamp::now().as_nanos())
    };
    amend(&mut description);
    let detected_assumptions = description.assumptions.len();
    let description = Arc::new(Mutex::new(description));
    Ok(Arc::new(FileSource {
        content,
        dialect,
        arrival,
        description,
        detected_assumptions,
        lost: Arc::default(),
        position: Mutex::default(),
        reads_ahead: Arc::default(),
        is_fork: false,
        split: Arc::default(),
    }))
}

/// A file whose columns are known.
struct FileSource {
    content: Content,
    dialect: Arc<Dialect>,
    arrival: Option<Arrival>,
    /// The shared description. Each reader adds its counts when it reaches the end of the file.
    description: Arc<Mutex<Description>>,
    /// The number of assumptions in the description that came from detection. The remaining assumptions come
    /// from the last reader that reached the end.
    detected_assumptions: usize,
    /// The losses: data that the readers could not read.
    lost: Arc<Mutex<Lost>>,
    /// The position of the latest reader in the file.
    position: Mutex<Arc<AtomicU64>>,
    reads_ahead: Arc<AtomicBool>,
    is_fork: bool,
    /// The column by which the first fork has selected rows, and the rows by that column if they could be split.
    split: Arc<OnceLock<(usize, Option<Arc<Split>>)>>,
}

impl FileSource {
    /// Returns the rows by the labels in a column, and the position of the column.
    fn split_by(&self, name: &str) -> Option<(Arc<Split>, usize)> {
        let columns = &self.dialect.columns;
        let column = position_of(name, columns.iter().map(|column| column.info.name.as_str()))?;
        // A time may depend on the rows before it.
        if columns[column].info.kind == ColumnType::Timestamp {
            return None;
        }
        let (split_column, split) = self.split.get_or_init(|| {
            let rows = self.dialect.syntax.rows(self.content.open()).ok();
            (column, rows.and_then(|rows| rows.split(&self.dialect.join, column)).map(Arc::new))
        });
        if *split_column == column { Some((split.clone()?, column)) } else { None }
    }
}

impl Source for FileSource {
    fn columns(&self) -> Result<Vec<ColumnInfo>, SourceError> {
        Ok(self.dialect.columns.iter().map(|column| column.info.clone()).collect())
    }

    fn open(&self, selection: &Selection) -> Result<Box<dyn Rows>, SourceError> {
        let position = Arc::<AtomicU64>::default();
        *self.position.lock() = position.clone();
        let rows = self.dialect.syntax.rows(self.content.watched(position))?;
        let timeline = Timeline::new(self.lost.clone());
        let mut records = FileRecords::new(
            rows,
            self.dialect.clone(),
            selection,
            self.description.clone(),
            self.detected_assumptions,
            timeline,
            self.arrival,
        );
        if self.is_fork
            && selection.from_row == 0
            && let Some((name, label)) = selection.where_equal.first()
            && let Some((split, column)) = self.split_by(name)
        {
            records.narrow(split, column, &Wanted::new(label));
        }
        let rows: Box<dyn Rows> = Box::new(Reader::new(self.columns()?, selection, records)?);
        Ok(if selection.where_equal.is_empty() {
            Box::new(ReadAhead::new(rows, self.reads_ahead.clone()))
        } else {
            rows
        })
    }

    fn fork(&self, stop: Arc<AtomicBool>) -> Option<Arc<dyn Source>> {
        let Content { store, range, encoding, .. } = &self.content;
        Some(Arc::new(Self {
            content: Content { store: store.clone(), range: range.clone(), encoding: *encoding, stop },
            dialect: self.dialect.clone(),
            arrival: self.arrival,
            description: Arc::new(Mutex::new(self.description.lock().clone())),
            detected_assumptions: self.detected_assumptions,
            lost: Arc::default(),
            position: Mutex::default(),
            reads_ahead: Arc::default(),
            is_fork: true,
            split: self.split.clone(),
        }))
    }

    fn may_block(&self) -> bool {
        matches!(self.content.store, Store::File(_))
    }

    fn lost(&self, written: i64) -> Vec<Marker> {
        self.lost.lock().clone().at(written).into_vec()
    }

    fn description(&self) -> Option<Description> {
        Some(self.description.lock().clone())
    }

    fn progress(&self) -> Option<f64> {
        self.content.share(self.position.lock().load(Ordering::Relaxed))
    }
}
