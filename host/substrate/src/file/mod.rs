//! Files of delimited text and of JSON lines, also compressed by gzip.
//!
//! Parameters, all optional:
//!
//! | name | meaning |
//! |---|---|
//! | `format` | `csv`, `tsv`, `jsonl` or `json-lines`; follows from the extension where that says it |
//! | `delimiter` | one ASCII character, or `comma`, `tab`, `semicolon`, `pipe`, `space`, `whitespace` (any run of spaces and tabs; no quotes) |
//! | `has_header` (or `headers`) | whether the first line names the columns; true unless `columns` are given |
//! | `columns` | names of the columns in order; for JSON lines the members to read, all others are skipped |
//! | `types` | for a column: `number`, `integer`, `text`, `boolean` or `timestamp` |
//! | `units` | for a column: UCUM code; without it that of a temperature is read from the column's name, as `Temp (°F)` |
//! | `null_values` | texts that stand for an absent value, beside the empty one |
//! | `comment` | lines that start with this character are skipped |
//! | `skip_rows` | lines before the first one that is read |
//! | `timestamp_format` | `rfc3339` (default), `epoch_s`, `epoch_ms`, `epoch_us`, `epoch_ns`, or a pattern of `strftime`, as `%d.%m.%Y %H:%M` |
//! | `time_zone` | zone of the clock that wrote times without an offset, as `Europe/Berlin` |
//! | `since` | the moment from which numeric times count, in place of 1970; for seconds since the start of a record |
//! | `join` | two columns that make a further one: `[Date, Time]` adds `Date Time` |
//! | `decimal` | `comma` where numbers are written as `5,2` |
//! | `encoding` | for text that is not UTF-8, as `windows-1252`; UTF-16 with a byte order mark is recognized |
//!
//! The type of a column that is not declared follows from the first [`SAMPLE_ROWS`] rows. A later value that does not
//! fit is an error with line, column and value; so is a line of another number of fields. Numbers are finite: `NaN` is
//! either one of the `null_values` or malformed. Only columns that are selected are read and checked.

mod delimited;
mod field;
mod header;
mod jsonl;
mod lines;
mod options;

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use encoding_rs::Encoding;
use encoding_rs_io::DecodeReaderBytesBuilder;
use flate2::read::MultiGzDecoder;
use inquisitor_manifest::spec::Parameters;

use self::delimited::Delimited;
use self::field::FieldReader;
use self::jsonl::JsonLines;
use self::lines::Input;
use self::options::{Layout, Options};
use crate::OpenError;
use crate::batch::{ColumnInfo, ColumnType, ColumnValues, Rows, Selection, Source, SourceError};
use crate::description::{Description, Zone};
use crate::parameters::{nearest, shown};
use crate::reader::Reader;
use inquisitor_manifest::ParameterProblem;

/// Rows from which the types of columns are inferred.
pub const SAMPLE_ROWS: usize = 1000;
/// Bytes of a line, or of a record with line ends in quotes. Each is held in memory, and longer ones are no table.
pub const MAX_LINE_BYTES: usize = 1 << 20;
/// Columns of a file. Each batch holds all that are selected.
pub const MAX_COLUMNS: usize = 1024;
/// Lines that `skip_rows` may skip: a preamble, not a position in the data.
pub const MAX_SKIPPED_ROWS: u64 = 1_000_000;
/// The column that says where a message of a broker was published.
pub(crate) const TOPIC: &str = "topic";
/// Rows that are looked at for times.
const LOOKED_AT: usize = 20;
/// Characters of a time at most.
const MAX_TIME: usize = 40;
/// How a file of gzip begins (RFC 1952).
const GZIP: [u8; 2] = [0x1f, 0x8b];
/// Bytes read from the operating system at a time; larger brings no speed.
const BUFFER_BYTES: usize = 64 << 10;

type SchemaColumn = (String, ColumnType);

/// A file whose columns are known.
struct FileSource {
    file: Content,
    options: Options,
    fields: FieldReader,
    columns: Vec<ColumnInfo>,
}

pub(crate) fn check(path: &str, parameters: &Parameters) -> Result<(), Vec<ParameterProblem>> {
    options::read(path, parameters).map(|_| ())
}

pub(crate) fn read(
    file: File,
    path: &str,
    parameters: &Parameters,
    is_growing: bool,
    stop: Arc<AtomicBool>,
) -> Result<Arc<dyn Source>, OpenError> {
    let options = options::read(path, parameters).map_err(OpenError::Parameters)?;
    let end = match is_growing {
        // Their line ends have two bytes. A half line that is left in is rare there, and the next round reads it whole.
        true if options.encoding.is_some_and(|encoding| encoding.name().starts_with("UTF-16")) => u64::MAX,
        true => whole_lines(&file)
            .map_err(|error| OpenError::Unavailable { path: path.to_owned(), message: error.to_string() })?,
        false => u64::MAX,
    };
    let file = Content { file: Arc::new(file), end, encoding: options.encoding, stop };
    let fields = FieldReader {
        null_values: options.null_values.clone(),
        timestamp_format: options.timestamp_format.clone(),
        has_decimal_comma: options.has_decimal_comma,
    };
    let schema = match options.layout {
        Layout::JsonLines => jsonl::schema(file.content(), &options, &fields),
        _ => delimited::schema(file.content(), &options, &fields),
    };
    let schema = schema.map_err(|error| match error {
        SourceError::Unavailable(message) => OpenError::Unavailable { path: path.to_owned(), message },
        error => OpenError::Malformed {
            path: path.to_owned(),
            message: match error {
                SourceError::Malformed(message) => message,
                error => error.to_string(),
            },
        },
    })?;
    let columns = declared(&options, schema).map_err(OpenError::Parameters)?;
    let source = FileSource { file, options, fields, columns };
    if let Some(problem) = source.lacks_times() {
        return Err(OpenError::Parameters(vec![problem]));
    }
    Ok(Arc::new(source))
}

impl FileSource {
    /// The problem if no column has times although the rows or the parameters say that there are some: all rows would then count as
    /// measured when they are read. `None` if the file has no rows yet.
    fn lacks_times(&self) -> Option<ParameterProblem> {
        if self.columns.iter().any(|column| column.kind == ColumnType::Timestamp) {
            return None;
        }
        let first = self.open(&Selection::default()).and_then(|mut rows| rows.next(LOOKED_AT)).ok()??;
        if let Some(name) = self.options.time_parameter {
            let names: Vec<&str> = self.columns.iter().map(|column| column.name.as_str()).collect();
            return Some(ParameterProblem {
                pointer: format!("/parameters/{name}"),
                message: format!(
                    "no column has times in this format. The columns are: {}. Declare the time column in `types` as `timestamp`; the error then shows \
                     the first value that does not fit",
                    names.join(", ")
                ),
            });
        }
        let is_declared = |name: &str| self.options.types.iter().any(|(declared, _)| declared == name);
        let time_in = |values: &ColumnValues| match values {
            ColumnValues::Text(texts) => texts.iter().find(|text| shows_clock(text)).cloned(),
            _ => None,
        };
        let mut columns =
            self.columns.iter().zip(&first.columns).filter(|(column, _)| !is_declared(&column.name));
        let (column, time) = columns.find_map(|(column, cells)| Some((column, time_in(&cells.values)?)))?;
        // One row is of now; several are a record.
        (first.rows > 1).then(|| ParameterProblem {
            pointer: "/parameters".to_owned(),
            message: format!(
                "column {} has times as {}, and nothing says of which zone: write `time_zone: Europe/Berlin`, or `timestamp_format: \
                 \"%d.%m.%Y %H:%M\"` where they are written in another way, and `join` a date that has a column of its own. If these are not \
                 the times of the rows, declare the column in `types` as `text`",
                shown(&column.name),
                shown(&time)
            ),
        })
    }
}

/// Whether a text is mostly digits and has a time of day, as `20.10.2026 22:05` or `22:05:10`. Addresses of devices have more colons.
fn shows_clock(text: &str) -> bool {
    let count = |of: fn(&u8) -> bool| text.bytes().filter(of).count();
    // `10.0.0.7:5025` is an address with a port.
    let is_clock = |(colon, _)| {
        let (hour, minutes) = text.as_bytes().split_at(colon);
        matches!(hour, [.., b'0'..=b'9'])
            && hour.iter().rfind(|byte| !byte.is_ascii_digit()) != Some(&b'.')
            && matches!(minutes, [b':', b'0'..=b'5', b'0'..=b'9', rest @ ..] if !rest.first().is_some_and(u8::is_ascii_digit))
    };
    text.len() <= MAX_TIME
        && (1..=3).contains(&count(|byte| *byte == b':'))
        && count(u8::is_ascii_digit) > count(u8::is_ascii_alphabetic)
        && text.match_indices(':').any(is_clock)
}

/// The columns with their declared types and units.
fn declared(options: &Options, schema: Vec<SchemaColumn>) -> Result<Vec<ColumnInfo>, Vec<ParameterProblem>> {
    let mut columns: Vec<ColumnInfo> =
        schema.into_iter().map(|(name, kind)| ColumnInfo { name, kind, unit: None }).collect();
    let mut problems = Vec::new();
    for (name, kind) in &options.types {
        match columns.iter_mut().find(|column| column.name == *name) {
            Some(column) => column.kind = *kind,
            None => problems.push(no_such_column("types", name, &columns)),
        }
    }
    for column in &mut columns {
        if matches!(column.kind, ColumnType::Number | ColumnType::Integer) {
            column.unit = header::unit_of(&column.name).map(str::to_owned);
        }
    }
    // Declared units win over those in the names.
    for (name, unit) in &options.units {
        match columns.iter_mut().find(|column| column.name == *name) {
            Some(column) => column.unit = Some(unit.clone()),
            None => problems.push(no_such_column("units", name, &columns)),
        }
    }
    if problems.is_empty() { Ok(columns) } else { Err(problems) }
}

fn no_such_column(parameter: &str, name: &str, columns: &[ColumnInfo]) -> ParameterProblem {
    let names: Vec<&str> = columns.iter().map(|column| column.name.as_str()).collect();
    let hint =
        nearest(name, &names).map(|near| format!("; did you mean {}?", shown(near))).unwrap_or_default();
    ParameterProblem {
        pointer: format!("/parameters/{parameter}/{}", name.replace('~', "~0").replace('/', "~1")),
        message: format!("the file has no column {}{hint}", shown(name)),
    }
}

/// A file that is opened only once: opened again by its name, it might be another one.
struct Content {
    file: Arc<File>,
    /// Bytes that are read.
    end: u64,
    encoding: Option<&'static Encoding>,
    /// Set when nobody waits for the rows any more.
    stop: Arc<AtomicBool>,
}

impl Content {
    /// All of the file, with a position of its own; decompressed if it is gzip, and decoded.
    fn content(&self) -> Input {
        let file = FromStart { file: self.file.clone(), position: 0, end: self.end };
        let mut magic = [0; 2];
        // If the file cannot be read, the error comes when its content is read.
        let magic = self.file.read_exact_at(&mut magic, 0).map(|()| magic).unwrap_or_default();
        let stop = self.stop.clone();
        let mut begins_with = magic;
        let content: Input = match magic {
            GZIP => {
                // Read by a decoder of its own, so that the other one still reports what is wrong with the file.
                let begin = FromStart { file: self.file.clone(), position: 0, end: self.end };
                let _ = MultiGzDecoder::new(begin).read_exact(&mut begins_with);
                Box::new(Stoppable { input: MultiGzDecoder::new(file), stop })
            }
            _ => Box::new(Stoppable { input: file, stop }),
        };
        let marked = Encoding::for_bom(&begins_with).map(|(encoding, _)| encoding);
        match self.encoding.or(marked) {
            None => content,
            encoding => Box::new(DecodeReaderBytesBuilder::new().encoding(encoding).build(content)),
        }
    }
}

/// Bytes up to the end of the last whole line. A program that writes through a buffer leaves lines half written, and `-18.4`
/// looks like `-1` until the rest comes. Compressed text has no lines of its own, and those of UTF-16 end with two bytes: both are taken whole.
fn whole_lines(file: &File) -> io::Result<u64> {
    let mut chunk = [0; 4096];
    let begun = file.read_at(&mut chunk[..GZIP.len()], 0)?;
    if [GZIP, [0xff, 0xfe], [0xfe, 0xff]].iter().any(|mark| chunk[..begun] == *mark) {
        return Ok(u64::MAX);
    }
    let size = file.metadata()?.len();
    let mut end = size;
    // No line is longer: reading will say so.
    while size - end <= MAX_LINE_BYTES as u64 {
        let from = end.saturating_sub(chunk.len() as u64);
        let read = file.read_at(&mut chunk, from)?;
        if let Some(at) = chunk[..read].iter().rposition(|byte| *byte == b'\n') {
            return Ok(from + at as u64 + 1);
        }
        if from == 0 {
            return Ok(0);
        }
        end = from;
    }
    Ok(u64::MAX)
}

struct FromStart {
    file: Arc<File>,
    position: u64,
    end: u64,
}

impl Read for FromStart {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        let left = usize::try_from(self.end.saturating_sub(self.position)).unwrap_or(usize::MAX);
        let most = target.len().min(left);
        let read = self.file.read_at(&mut target[..most], self.position)?;
        self.position += read as u64;
        Ok(read)
    }
}

/// Ends when `stop` is set: a small gzip file may have many gigabytes to read.
struct Stoppable<R> {
    input: R,
    stop: Arc<AtomicBool>,
}

impl<R: Read> Read for Stoppable<R> {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        if self.stop.load(Ordering::Relaxed) {
            return Err(io::Error::other("nobody waits for the rows any more"));
        }
        self.input.read(target)
    }
}

impl Source for FileSource {
    fn columns(&self) -> Result<Vec<ColumnInfo>, SourceError> {
        Ok(self.columns.clone())
    }

    fn description(&self) -> Option<Description> {
        let time = self.columns.iter().find(|column| column.kind == ColumnType::Timestamp);
        let zone = if time.is_some() { Zone::InEachTime } else { Zone::NoTimes };
        Some(Description {
            zone,
            time_column: time.map(|column| column.name.clone()),
            ..Description::default()
        })
    }

    fn open(&self, selection: &Selection) -> Result<Box<dyn Rows>, SourceError> {
        let file = self.file.content();
        let schema = self.columns.iter().map(|column| (column.name.clone(), column.kind)).collect();
        let columns = self.columns.clone();
        let fields = self.fields.clone();
        Ok(match self.options.layout {
            Layout::JsonLines => {
                let records = JsonLines::new(file, &self.options, schema, fields)?;
                Box::new(Reader::new(columns, selection, records)?)
            }
            _ => {
                let records = Delimited::new(file, &self.options, schema, fields)?;
                Box::new(Reader::new(columns, selection, records)?)
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;

    #[test]
    fn a_time_of_day_is_recognised() {
        for time in [
            "2026-10-20 22:00:00",
            "20.10.2026 22:05",
            "10/20/26 9:05 PM",
            "22:05:10.5",
            "Mon Oct 20 22:00:00 2026",
        ] {
            assert!(shows_clock(time), "{time}");
        }
        for other in ["2026-10-20", "00:1A:2B:33:44:55", "opened at 12:30", "1:4", "7.5", "", "12:61"] {
            assert!(!shows_clock(other), "{other}");
        }
    }

    #[test]
    fn a_line_that_is_half_written_is_left_for_later() {
        let whole = |text: &[u8]| {
            let mut file = tempfile::tempfile().unwrap();
            file.write_all(text).unwrap();
            whole_lines(&file).unwrap()
        };
        assert_eq!(whole(b"t,v\n1,-18.4\n2,-1"), 12);
        assert_eq!(whole(b"t,v\n1,-18.4\n"), 12);
        assert_eq!((whole(b""), whole(b"t,v")), (0, 0));
        let long = [b"a\n".as_slice(), &vec![b'x'; 10_000]].concat();
        assert_eq!(whole(&long), 2);
        assert_eq!(whole(&vec![b'x'; 2 * MAX_LINE_BYTES]), u64::MAX);
        assert_eq!((whole(&GZIP), whole(b"\xff\xfet\0\n\0")), (u64::MAX, u64::MAX));
    }

    #[test]
    fn an_address_with_a_port_is_no_time() {
        assert!(["20.10.2026 22:05", "7:05", "22:05:10.5"].into_iter().all(shows_clock));
        assert!(!["10.0.0.7:5025", "10.0.0.7:22", "plc1:502"].into_iter().any(shows_clock));
    }
}
