//! Converts one pushed request or one broker message into JSON lines, which are stored until a round reads
//! them.
//!
//! Each message may have its own format and dialect, so it is parsed when it arrives. Its rows are rewritten
//! in a uniform format, with only the declared columns and the [`notes`]. Anything that cannot be read is replaced by a marker,
//! which the round's reader reports as a loss.

mod collector;
pub mod conditions;
pub mod label_index;
mod schema;
mod stated_units;

use std::borrow::Cow;
use std::collections::HashSet;
use std::io::Read as _;
use std::sync::Arc;

use flate2::read::MultiGzDecoder;
use inquisitor_columns::notes;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Parameters;
use inquisitor_model::cause::{Cause, Excerpt, MessageProblem, RowFault};

use self::collector::{Collector, Reading};
use self::schema::{Declared, Schema};
pub use self::schema::{RECEIVED, TOPIC, topic_label};
pub use self::stated_units::ExpectedUnit;
use super::arrival;
use super::binary::to_base64;
use super::content::{Content, GZIP};
use super::detect::refusal::Refusal;
use super::detect::{self, format};
use super::dialect::{Notation, Syntax};
use super::members::Members;
pub use super::members::TIMES;
use super::options::{Options, TextFormat};
use super::origin::Origin;
use super::record::{Record, decoded};
use super::value::Value;
use crate::batch::ColumnType;
use crate::description::Description;
use crate::parameters::{for_manifest, shown};

/// The maximum size in bytes of an unpacked message, and also of its rows as JSON lines.
pub const MAX_BYTES: usize = 1 << 20;
/// The maximum size of a binary message. Its base64 leaves 4 KiB of a stored row for the topic and the times.
pub const MAX_BINARY_BYTES: usize = 45 << 10;
/// The maximum number of names in [`Decoded::fields`].
const MAX_FIELDS: usize = 40;
/// The column name for a message that consists of a single value.
const VALUE: &str = "value";

/// One request or message.
#[derive(Debug, Clone, Copy)]
pub struct Message<'a> {
    /// The bytes, which may be compressed by gzip.
    pub body: &'a [u8],
    /// The time at which the message arrived, in nanoseconds since the Unix epoch.
    pub received: i64,
    /// The start of the outage during which a broker has kept the message, if it may have.
    pub kept_since: Option<i64>,
    /// The topic on which the message was published, if it came from a broker.
    pub topic: Option<&'a str>,
    /// The format that the sender declares. It is used only if the format is not evident from the body.
    pub format: Option<TextFormat>,
    /// The unit of line protocol timestamps, in nanoseconds. If it is `None`, the unit is inferred from their
    /// magnitude.
    pub precision: Option<i64>,
}

impl<'a> Message<'a> {
    /// Creates a message from only its body and its arrival time.
    pub fn new(body: &'a [u8], received: i64) -> Self {
        Self { body, received, kept_since: None, topic: None, format: None, precision: None }
    }
}

/// The result of decoding a message.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Decoded {
    /// The rows and the loss markers as JSON lines. Each line ends with a line break.
    pub lines: String,
    /// The number of rows in `lines`.
    pub rows: usize,
    /// The number of rows that were ignored because they have no declared column other than a time.
    pub ignored: usize,
    /// The number of rows that could not be read, in whole or in part.
    pub unreadable: usize,
    /// The position and the reason for the first few unreadable rows.
    pub faults: Vec<Cause>,
    /// The first few field names that occurred in the rows. The list is filled only if no row had a value for
    /// a declared column, and no row was unreadable.
    pub fields: Vec<String>,
    /// A message for the user that reports that no row had a value for a declared column. It lists the
    /// declared columns and `fields`, and is set under the same condition as `fields`.
    pub notice: Option<String>,
    /// Whether the message was line protocol.
    pub is_line_protocol: bool,
}

/// The reason that a whole message was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// The message is too large after decompression or conversion.
    #[error("unpacked and as JSON lines, the rows may have {MAX_BYTES} bytes; send fewer at once")]
    TooLarge,
    /// The message begins with gzip's magic bytes, but cannot be decompressed.
    #[error("the body is no gzip: {0}")]
    BrokenGzip(String),
}

impl From<Refused> for MessageProblem {
    fn from(refused: Refused) -> Self {
        match refused {
            Refused::TooLarge => Self::RowsTooLarge { max_bytes: MAX_BYTES },
            Refused::BrokenGzip(message) => Self::BrokenGzip { message },
        }
    }
}

/// Reads the messages of one source.
pub struct Decoder {
    schema: Schema,
    /// The mapping from declared columns to message columns (see [`Schema::sources`]), computed once for all
    /// messages that are not delimited tables.
    sources: Vec<Vec<usize>>,
    expected_units: Arc<[ExpectedUnit]>,
}

impl Decoder {
    /// Creates a decoder. `parameters` are the same as for a file, and must include `types`. The columns
    /// [`TOPIC`] and [`RECEIVED`] are filled if `types` declares them.
    ///
    /// # Errors
    /// All problems of the parameters.
    pub fn new(parameters: &Parameters) -> Result<Self, Vec<ParameterProblem>> {
        let schema = Schema::new(parameters).map_err(|problems| for_manifest(&problems))?;
        Ok(Self { sources: schema.sources(&schema.dialect), schema, expected_units: Arc::default() })
    }

    /// Converts each value to the unit of its instrument if the message states another unit.
    #[must_use]
    pub fn expecting(self, expected_units: Arc<[ExpectedUnit]>) -> Self {
        Self { expected_units, ..self }
    }

    /// The parameters for reading [`Decoded::lines`] as a file.
    pub fn stored_parameters(&self) -> Parameters {
        self.schema.stored.clone()
    }

    /// Like [`Self::stored_parameters`], with a further column for the [`notes`] of the rows.
    pub fn stored_parameters_with_notes(&self) -> Parameters {
        let mut parameters = self.stored_parameters();
        parameters["types"][notes::COLUMN] = "text".into();
        if let Some(columns) = parameters["columns"].as_array_mut() {
            columns.push(notes::COLUMN.into());
        }
        parameters
    }

    /// Returns whether the rows have a time. Only then does an equal row repeat another.
    pub fn has_times(&self) -> bool {
        self.schema.time.is_some()
    }

    /// Returns the type of the column that has exactly this name.
    pub fn column_type(&self, name: &str) -> Option<ColumnType> {
        self.schema.columns.iter().find(|column| column.info.name == name).map(|column| column.info.kind)
    }

    /// Returns whether the source declares binary messages: its column `value` holds bytes, and it names no
    /// text format.
    pub fn takes_binary(&self) -> bool {
        self.binary_field().is_some()
    }

    fn binary_field(&self) -> Option<usize> {
        if self.schema.options.format.is_some() {
            return None;
        }
        let mut columns = self.schema.dialect.columns.iter().map(|column| &column.info);
        columns.position(|info| info.name == VALUE && info.kind == ColumnType::Bytes)
    }

    /// Reads a message as one row, whose column `value` has the whole body. The body is never inspected, because
    /// a frame may look like JSON or gzip by chance. The message is ignored unless the source
    /// [takes binary messages](Self::takes_binary).
    ///
    /// # Errors
    /// As for [`Self::decode`]. A body above [`MAX_BINARY_BYTES`] is a loss, and no error.
    pub fn decode_binary(&self, message: &Message<'_>) -> Result<Decoded, Refused> {
        let mut collector = Collector::new(&self.schema, &self.expected_units, message);
        if message.body.len() > MAX_BINARY_BYTES {
            collector.lose(RowFault::TooLarge { max_bytes: MAX_BINARY_BYTES });
        } else if let Some(field) = self.binary_field() {
            let dialect = &self.schema.dialect;
            let mut record = Record::default();
            record.reset(dialect.columns.len(), 1);
            record.put(field, to_base64(message.body).as_bytes());
            collector.take(&record, &mut Reading::verbatim(dialect, &self.sources))?;
        }
        Ok(collector.finish())
    }

    /// Reads all rows of a message in a text format.
    ///
    /// # Errors
    /// Only if the message is too large or cannot be unpacked.
    pub fn decode(&self, message: &Message<'_>) -> Result<Decoded, Refused> {
        let body = unpacked(message.body)?;
        let text = match encoding_rs::Encoding::for_bom(&body) {
            Some((encoding, _)) => encoding.decode(&body).0.as_bytes().to_vec().into(),
            None => Cow::Borrowed(without_final_zero(&body)),
        };
        let mut collector = Collector::new(&self.schema, &self.expected_units, message);
        let format = self.format(&text, message.format);
        let json = Notation::Json { is_growing: false };
        let points = Notation::Points { unit: message.precision };
        let names = match format {
            _ if text.trim_ascii().is_empty() => Vec::new(),
            None => self.read_value(&text, message.topic, &mut collector).map(|()| Vec::new())?,
            Some(TextFormat::Delimited) => self.read_table(without_final_zero(&body), &mut collector)?,
            Some(TextFormat::Json) => self.read_named(&text, json, &mut collector)?,
            Some(TextFormat::LineProtocol) => self.read_named(&text, points, &mut collector)?,
        };
        let (fields, notice) = collector.lacks_values().then(|| self.notice(names)).unzip();
        let is_line_protocol = format == Some(TextFormat::LineProtocol);
        Ok(Decoded { fields: fields.unwrap_or_default(), notice, is_line_protocol, ..collector.finish() })
    }

    /// Determines the format of a message. Returns `None` if the text is only a single value.
    fn format(&self, text: &[u8], stated: Option<TextFormat>) -> Option<TextFormat> {
        let is_any_text =
            |column: &Declared| column.info.name == VALUE && column.info.kind == ColumnType::Text;
        let has_rows = format::lines(text).nth(1).is_some() || self.schema.options.columns.is_some();
        match (format::of_text(text), stated) {
            (Some(TextFormat::Json), _) => Some(TextFormat::Json),
            (_, None) if text.trim_ascii().starts_with(b"{") => Some(TextFormat::Json),
            (_, None) if self.schema.columns.iter().any(is_any_text) => None,
            // `text/plain` is the media type of line protocol, but clients also use it for any other text.
            // Text without `=` is therefore read as delimited.
            (None, Some(TextFormat::LineProtocol)) if has_rows && !text.contains(&b'=') => {
                Some(TextFormat::Delimited)
            }
            (shown, _) => stated
                .or(shown)
                .or(has_rows.then(|| self.schema.options.format.unwrap_or(TextFormat::Delimited))),
        }
    }

    /// Reads rows in JSON or line protocol. If no row had a value for a declared column, returns the field
    /// names that the rows did have.
    fn read_named(
        &self,
        text: &[u8],
        notation: Notation,
        collector: &mut Collector<'_>,
    ) -> Result<Vec<String>, Refused> {
        let content = Content::of(text);
        let dialect = &self.schema.dialect;
        let Syntax::Named { members, .. } = &dialect.syntax else { return Ok(Vec::new()) };
        let syntax = |members| Syntax::Named { notation, skip_rows: 0, members };
        read_rows(&content, &syntax(members.clone()), Reading::new(dialect, &self.sources), collector)?;
        if collector.lacks_values()
            && let Ok(mut rows) = syntax(Members::new(None, None)).rows(content.open())
        {
            let mut record = Record::default();
            while rows.count < MAX_FIELDS as u64 && rows.read(&mut record, &[]) == Ok(true) {}
            return Ok(rows.members().map(|members| members.names.clone()).unwrap_or_default());
        }
        Ok(Vec::new())
    }

    /// Reads delimited text as a file would be read. Returns the names of its columns.
    fn read_table(&self, body: &[u8], collector: &mut Collector<'_>) -> Result<Vec<String>, Refused> {
        let options = Options { format: Some(TextFormat::Delimited), ..self.schema.options.clone() };
        let mut content = Content::of(body);
        let mut description = Description::default();
        let dialect = match detect::dialect(&mut content, &options, Origin::Live, &mut description) {
            Ok(dialect) => dialect,
            Err(refusal) => {
                collector.lose(RowFault::Refused { message: refusal.to_string() });
                return Ok(Vec::new());
            }
        };
        let sources = self.schema.sources(&dialect);
        let is_other_table = matches!(&dialect.syntax, Syntax::Delimited(layout)
            if layout.header.is_some() && layout.shape.numeric().next().is_some() && description.first_lines.len() > 1);
        if sources.iter().all(Vec::is_empty) && !is_other_table {
            let text = Excerpt::of(description.first_lines.first().map_or("", String::as_str));
            collector.lose(RowFault::NoHeader { text });
        } else {
            read_rows(&content, &dialect.syntax, Reading::new(&dialect, &sources), collector)?;
        }
        Ok(dialect.columns.into_iter().map(|column| column.info.name).collect())
    }

    /// Reads a message that consists of a single value. The value goes into the column `value`, and into the
    /// column that is named after the last level of the topic.
    fn read_value(
        &self,
        text: &[u8],
        topic: Option<&str>,
        collector: &mut Collector<'_>,
    ) -> Result<(), Refused> {
        let dialect = &self.schema.dialect;
        let last_level = topic.and_then(|topic| topic.rsplit(['/', '.']).next());
        let mut record = Record::default();
        record.reset(dialect.columns.len(), 1);
        let value = serde_json::from_slice::<String>(text)
            .map_or(Cow::Borrowed(text), |text| text.into_bytes().into());
        let mut has_column = false;
        for (field, column) in dialect.columns.iter().enumerate() {
            if [Some(VALUE), last_level].contains(&Some(&column.info.name)) {
                record.put(field, &value);
                has_column = true;
            }
        }
        if std::str::from_utf8(text).is_err() {
            record.lose(RowFault::NoText { text: Excerpt::of(&decoded(text)) });
        } else if !has_column && dialect.numbers.value(value.trim_ascii()) != Value::Placeholder {
            record.lose(RowFault::NoColumn { text: Excerpt::of(&decoded(&value)) });
        }
        collector.take(&record, &mut Reading::new(dialect, &self.sources))
    }

    /// Returns [`Decoded::fields`] and [`Decoded::notice`] for a message that has no value for any declared
    /// column. Field names that resemble a declared name come first.
    fn notice(&self, mut names: Vec<String>) -> (Vec<String>, String) {
        let values =
            || self.schema.columns.iter().filter(|column| column.is_value).map(|column| &column.info.name);
        let stem = |name: &str| {
            name.rsplit('.').next().unwrap_or(name).to_lowercase().chars().take(4).collect::<String>()
        };
        let stems: HashSet<String> = values().map(|name| stem(name)).collect();
        names.sort_by_cached_key(|name| !stems.contains(&stem(name)));
        names.truncate(MAX_FIELDS);
        let list =
            |names: &mut dyn Iterator<Item = &String>| names.map(|name| shown(name)).collect::<Vec<_>>();
        let wanted = list(&mut values().take(MAX_FIELDS)).join(" or ");
        let arrived = list(&mut names.iter()).join(", ");
        let notice = match names.is_empty() {
            true => format!("no row has {wanted}, and no field arrived"),
            false => format!("no row has {wanted}; the fields that arrived are {arrived}"),
        };
        (names, notice)
    }
}

/// Removes the zero that ends a string in C, which small devices send too. Text in UTF-16 has more zeros, and keeps it.
pub fn without_final_zero(body: &[u8]) -> &[u8] {
    body.strip_suffix(b"\0").filter(|text| !text.contains(&0)).unwrap_or(body)
}

fn read_rows(
    content: &Content,
    syntax: &Syntax,
    mut reading: Reading<'_>,
    collector: &mut Collector<'_>,
) -> Result<(), Refused> {
    reading.set_arrival(arrival::of(content, syntax, reading.dialect, collector.received()));
    let mut rows = syntax.rows(content.open());
    let mut record = Record::default();
    loop {
        match rows
            .as_mut()
            .map_err(|error| error.clone())
            .and_then(|rows| rows.read(&mut record, &reading.dialect.join))
        {
            Ok(true) => collector.take(&record, &mut reading)?,
            Ok(false) => return Ok(()),
            Err(error) => {
                collector.lose(RowFault::Refused { message: Refusal::from(error).to_string() });
                return Ok(());
            }
        }
    }
}

/// The memory after which a [`preview`] ends. It suffices for a gateway's batch of some thousand rows.
const PREVIEW_BYTES: usize = 4 << 20;

/// Returns the first rows of a message, so that a user can choose a column. Each row is a list of column
/// names with the texts of their cells.
pub fn preview(body: &[u8]) -> Vec<Vec<(String, String)>> {
    let value = Parameters::from_iter([("types".to_owned(), serde_json::json!({ VALUE: "number" }))]);
    let (Ok(decoder), Ok(body)) = (Decoder::new(&value), unpacked(body)) else { return Vec::new() };
    let named =
        |notation| (Syntax::Named { notation, skip_rows: 0, members: Members::for_preview() }, Vec::new());
    let body = without_final_zero(&body);
    let mut content = Content::of(body);
    let (syntax, header) = match decoder.format(body, None) {
        None => {
            return vec![vec![(VALUE.to_owned(), decoded(body.trim_ascii()).trim_matches('"').to_owned())]];
        }
        Some(TextFormat::Json) => named(Notation::Json { is_growing: false }),
        Some(TextFormat::LineProtocol) => named(Notation::Points { unit: None }),
        format @ Some(TextFormat::Delimited) => {
            let options = Options { format, ..decoder.schema.options };
            let Ok(dialect) =
                detect::dialect(&mut content, &options, Origin::Live, &mut Description::default())
            else {
                return Vec::new();
            };
            (dialect.syntax, dialect.columns.into_iter().map(|column| column.info.name).collect())
        }
    };
    let (Ok(mut rows), mut record, mut found) = (syntax.rows(content.open()), Record::default(), Vec::new())
    else {
        return Vec::new();
    };
    let mut bytes = 0;
    while bytes < PREVIEW_BYTES && rows.read(&mut record, &[]) == Ok(true) {
        let mut cells = Vec::new();
        for (at, name) in rows.members().map_or(&header, |members| &members.names).iter().enumerate() {
            let text = record.text(at);
            bytes += size_of::<(String, String)>() + name.len() + text.len();
            if !text.is_empty() {
                cells.push((name.clone(), text.into_owned()));
            }
        }
        bytes += size_of_val(&cells);
        found.push(cells);
    }
    found
}

/// Whether a body is compressed, and so may grow to [`MAX_BYTES`] when it is decoded.
pub fn is_packed(body: &[u8]) -> bool {
    body.starts_with(&GZIP)
}

/// Removes exactly one layer of gzip.
///
/// # Errors
/// If the body is too large or cannot be decompressed.
pub fn unpacked_once(body: &[u8]) -> Result<Vec<u8>, Refused> {
    let mut bytes = Vec::new();
    // `GzDecoder` would stop after the first gzip member, and silently drop the rows of the other members.
    let read = MultiGzDecoder::new(body).take(MAX_BYTES as u64 + 1).read_to_end(&mut bytes);
    read.map_err(|error| Refused::BrokenGzip(error.to_string()))?;
    if bytes.len() > MAX_BYTES { Err(Refused::TooLarge) } else { Ok(bytes) }
}

/// Decompresses a body. Up to two layers of gzip are removed, because a compressed file may be compressed
/// again for transfer.
///
/// # Errors
/// If the body is too large or cannot be decompressed.
pub fn unpacked(body: &[u8]) -> Result<Cow<'_, [u8]>, Refused> {
    let mut body = Cow::Borrowed(body);
    for _ in 0..2 {
        if is_packed(&body) {
            body = unpacked_once(&body)?.into();
        }
    }
    // Reject a third layer of gzip, because the file reader would decompress it without a size limit.
    if body.len() > MAX_BYTES || is_packed(&body) { Err(Refused::TooLarge) } else { Ok(body) }
}
