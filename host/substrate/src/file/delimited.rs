//! Delimited text: a header, then records of as many fields.

use csv::{ByteRecord, ErrorKind, Trim};

use super::field::{FieldReader, Inference, short_decimal, short_integer};
use super::lines::{Input, Limited, Lines, TooLong, malformed, unavailable};
use super::options::{Layout, Options, joined};
use super::{BUFFER_BYTES, MAX_COLUMNS, MAX_LINE_BYTES, SAMPLE_ROWS, SchemaColumn};
use crate::batch::{ColumnType, SourceError};
use crate::cell::{Cell, Gathering};
use crate::parameters::shown;
use crate::reader::Records;

/// Splits a file into records of fields, and adds the joined field if there is one.
struct Splitter {
    form: Form,
    /// Columns of the file, once they are known.
    columns: Option<usize>,
    join: Option<[usize; 2]>,
    /// The header, unless a row could look like it. A logger that restarts writes it again.
    header: Option<ByteRecord>,
}

enum Form {
    Csv {
        reader: Box<csv::Reader<Limited>>,
        /// Lines before those that the reader counts.
        skipped: u64,
    },
    Whitespace {
        lines: Lines,
        comment: Option<u8>,
    },
}

impl Splitter {
    fn new(input: Input, options: &Options) -> Result<Self, SourceError> {
        Ok(Self { form: Form::new(input, options)?, columns: None, join: None, header: None })
    }

    /// Reads the next record; false at the end.
    fn read(&mut self, record: &mut ByteRecord) -> Result<bool, SourceError> {
        let mut is_there = self.form.read(record)?;
        while is_there && self.header.as_ref().is_some_and(|header| header.as_slice() == record.as_slice()) {
            is_there = self.form.read(record)?;
        }
        // Many programs end each line with a delimiter.
        if let Some(columns) = self.columns
            && record.len() == columns + 1
            && record.get(columns).is_some_and(<[u8]>::is_empty)
        {
            record.truncate(columns);
        }
        if let Some([first, second]) = self.join
            && let (Some(first), Some(second)) = (record.get(first), record.get(second))
        {
            // If one of the two is missing, the joined field is absent.
            let joined = match first.is_empty() || second.is_empty() {
                true => Vec::new(),
                false => [first, b" ", second].concat(),
            };
            record.push_field(&joined);
        }
        Ok(is_there)
    }

    /// The names of the columns, from the header or the parameters, and the joined one, which later records have too.
    fn columns(&mut self, options: &Options, record: &mut ByteRecord) -> Result<Vec<String>, SourceError> {
        let header = if has_header(options) { Some(header(self, record)?) } else { None };
        let mut names = match (&options.columns, header) {
            (None, None) => return Err(SourceError::Malformed("the columns have no names".to_owned())),
            (None, Some(header)) => header,
            (Some(columns), None) => columns.clone(),
            (Some(columns), Some(header)) if columns.len() == header.len() => columns.clone(),
            (Some(columns), Some(header)) => {
                return Err(SourceError::Malformed(format!(
                    "`columns` names {} columns and the header {}",
                    columns.len(),
                    header.len()
                )));
            }
        };
        self.columns = Some(names.len());
        if let Some(both) = &options.join {
            let position = |name: &String| {
                names.iter().position(|column| column == name).ok_or_else(|| {
                    let has = names.join(", ");
                    SourceError::Malformed(format!("`join` names {}, and the columns are {has}", shown(name)))
                })
            };
            self.join = Some([position(&both[0])?, position(&both[1])?]);
            names.push(joined(both));
        }
        Ok(names)
    }

    /// Line of the file at which the record last read starts, from 1.
    fn line(&self, record: &ByteRecord) -> u64 {
        self.form.line(record)
    }
}

impl Form {
    /// At the first line that is read; the header is a record like others.
    fn new(input: Input, options: &Options) -> Result<Self, SourceError> {
        match options.layout {
            Layout::Delimited { delimiter, comment, .. } => {
                let reader = csv::ReaderBuilder::new()
                    .delimiter(delimiter)
                    .comment(comment)
                    .has_headers(false)
                    .flexible(true)
                    .trim(Trim::None)
                    .buffer_capacity(BUFFER_BYTES)
                    .from_reader(Limited::after_lines(input, options.skip_rows)?);
                Ok(Self::Csv { reader: Box::new(reader), skipped: options.skip_rows })
            }
            Layout::Whitespace { comment, .. } => {
                Ok(Self::Whitespace { lines: Lines::after(input, options.skip_rows)?, comment })
            }
            Layout::JsonLines => Err(SourceError::Malformed("JSON lines are not delimited text".to_owned())),
        }
    }

    fn read(&mut self, record: &mut ByteRecord) -> Result<bool, SourceError> {
        match self {
            Self::Csv { reader, skipped } => {
                reader.get_mut().allow_record();
                let line = reader.position().line();
                match reader.read_byte_record(record) {
                    Ok(_) if record.as_slice().len() > MAX_LINE_BYTES => {
                        Err(malformed(line + *skipped, TooLong))
                    }
                    Ok(is_there) => Ok(is_there),
                    Err(error) => Err(match error.kind() {
                        ErrorKind::Io(error) if is_too_long(error) => malformed(line + *skipped, TooLong),
                        ErrorKind::Io(error) => unavailable(error),
                        _ => malformed(line + *skipped, error),
                    }),
                }
            }
            Self::Whitespace { lines, comment } => {
                while lines.advance()? {
                    let line = lines.line().trim_ascii();
                    if line.is_empty() || comment.is_some_and(|comment| line[0] == comment) {
                        continue;
                    }
                    record.clear();
                    for field in line.split(u8::is_ascii_whitespace).filter(|field| !field.is_empty()) {
                        record.push_field(field);
                    }
                    return Ok(true);
                }
                Ok(false)
            }
        }
    }

    fn line(&self, record: &ByteRecord) -> u64 {
        match self {
            Self::Csv { skipped, .. } => record.position().map_or(0, csv::Position::line) + skipped,
            Self::Whitespace { lines, .. } => lines.number(),
        }
    }
}

/// Whether the bytes that a record may have were used up.
fn is_too_long(error: &std::io::Error) -> bool {
    matches!(error.get_ref(), Some(inner) if inner.is::<TooLong>())
}

/// Reads the header and a sample, and says what the columns are.
pub(super) fn schema(
    input: Input,
    options: &Options,
    fields: &FieldReader,
) -> Result<Vec<SchemaColumn>, SourceError> {
    let mut splitter = Splitter::new(input, options)?;
    let mut record = ByteRecord::new();
    let names = splitter.columns(options, &mut record)?;
    let mut inferred = vec![Inference::NEW; names.len()];
    let is_declared = |name: &String| options.types.iter().any(|(declared, _)| declared == name);
    if !names.iter().all(is_declared) {
        for _ in 0..SAMPLE_ROWS {
            // A record of another length ends the sample; reading will say what is wrong with it.
            if !splitter.read(&mut record)? || record.len() != names.len() {
                break;
            }
            for (inference, field) in inferred.iter_mut().zip(&record) {
                inference.see(fields, field);
            }
        }
    }
    Ok(names.into_iter().zip(inferred).map(|(name, inference)| (name, inference.kind())).collect())
}

fn has_header(options: &Options) -> bool {
    matches!(
        options.layout,
        Layout::Delimited { has_header: true, .. } | Layout::Whitespace { has_header: true, .. }
    )
}

/// Reads the header: distinct, non-empty names.
fn header(splitter: &mut Splitter, record: &mut ByteRecord) -> Result<Vec<String>, SourceError> {
    if !splitter.read(record)? {
        return Err(SourceError::Malformed("the file is empty; a header was expected".to_owned()));
    }
    let line = splitter.line(record);
    let last = record.len().saturating_sub(1);
    if last > 0 && record[last].trim_ascii().is_empty() {
        record.truncate(last);
    }
    if record.len() > MAX_COLUMNS {
        return Err(malformed(
            line,
            format_args!("{} columns; at most {MAX_COLUMNS} are read", record.len()),
        ));
    }
    let mut names: Vec<String> = Vec::with_capacity(record.len());
    for field in &*record {
        let name = std::str::from_utf8(field.trim_ascii()).map_err(|_| {
            malformed(line, format_args!(
                "the header is not UTF-8 at column {}; `encoding: windows-1252` reads what older programs wrote",
                names.len() + 1
            ))
        })?;
        if name.is_empty() {
            return Err(malformed(
                line,
                format_args!("column {} has no name in the header", names.len() + 1),
            ));
        }
        if names.iter().any(|other| other == name) {
            return Err(malformed(line, format_args!("the header names {} twice", shown(name))));
        }
        names.push(name.to_owned());
    }
    if names.len() > 1 && names.iter().all(|name| name.parse::<f64>().is_err()) {
        splitter.header = Some(record.clone());
    }
    Ok(names)
}

/// The records after the header.
pub(super) struct Delimited {
    splitter: Splitter,
    record: ByteRecord,
    columns: Vec<SchemaColumn>,
    fields: FieldReader,
}

impl Delimited {
    pub(super) fn new(
        input: Input,
        options: &Options,
        columns: Vec<SchemaColumn>,
        fields: FieldReader,
    ) -> Result<Self, SourceError> {
        let mut splitter = Splitter::new(input, options)?;
        let mut record = ByteRecord::new();
        let names = splitter.columns(options, &mut record)?;
        if !names.iter().eq(columns.iter().map(|(name, _)| name)) {
            let changed = "the header has changed since the file was opened";
            return Err(SourceError::Malformed(changed.to_owned()));
        }
        Ok(Self { splitter, record, columns, fields })
    }
}

impl Records for Delimited {
    fn advance(&mut self) -> Result<bool, SourceError> {
        if !self.splitter.read(&mut self.record)? {
            return Ok(false);
        }
        if self.record.len() != self.columns.len() {
            return Err(malformed(
                self.splitter.line(&self.record),
                format_args!("{} fields where there are {} columns", self.record.len(), self.columns.len()),
            ));
        }
        Ok(true)
    }

    fn cell(&self, column: usize) -> Result<Cell<'_>, SourceError> {
        let (name, kind) = &self.columns[column];
        self.fields.read(*kind, &self.record[column]).map_err(|why| {
            malformed(self.splitter.line(&self.record), format_args!("column {} {why}", shown(name)))
        })
    }

    /// Plain numbers, which most fields are, go straight into their column.
    fn gather(&self, column: usize, target: &mut Gathering) -> Result<usize, SourceError> {
        if self.fields.has_plain_numbers() {
            let field = &self.record[column];
            match self.columns[column].1 {
                ColumnType::Number => {
                    if let Some(number) = short_decimal(field) {
                        return Ok(target.push_number(number));
                    }
                }
                ColumnType::Integer => {
                    if let Some(integer) = short_integer(field) {
                        return Ok(target.push_integer(integer));
                    }
                }
                _ => {}
            }
        }
        Ok(target.push(self.cell(column)?))
    }
}
