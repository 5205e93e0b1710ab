//! The columns that a source of messages declares, and how they map to the fields of a message.

use inquisitor_manifest::spec::Parameters;
use serde_json::{Value, json};

use crate::batch::{ColumnInfo, ColumnType};
use crate::description::Description;
use crate::file::content::Content;
use crate::file::detect;
use crate::file::detect::refusal::Refusal;
use crate::file::dialect::Dialect;
use crate::file::limits::MAX_COLUMNS;
use crate::file::members::TIMES;
use crate::file::options::{self, Options, TextFormat};
use crate::file::origin::Origin;
use crate::parameters::{ExplainedProblem, only, position_of};

/// The name of the column that holds the topic of a broker's message. The columns `topic.0`, `topic.1` and so
/// on hold the topic's levels.
pub const TOPIC: &str = "topic";
/// The name of the column that holds a message's arrival time.
pub const RECEIVED: &str = "received";

/// Returns a message's value in a column that comes from its topic, such as `topic.1`. Returns `None` for other columns.
pub fn topic_label<'a>(topic: &'a str, column: &str) -> Option<&'a str> {
    let rest = column.strip_prefix(TOPIC)?;
    if rest.is_empty() {
        return Some(topic);
    }
    // NATS separates the levels of a subject with dots.
    let separator = if topic.contains('/') { '/' } else { '.' };
    Some(topic.split(separator).nth(rest.strip_prefix('.')?.parse().ok()?).unwrap_or_default())
}

/// The file name that is used for the messages when their parameters are checked. It has no file extension,
/// so it implies no format.
const NAME: &str = "the messages";

pub(super) struct Schema {
    /// The declared columns.
    pub(super) columns: Vec<Declared>,
    /// The declared column with the time of each row.
    pub(super) time: Option<usize>,
    /// The options for a message that is a delimited table. The dialect of each such message is detected
    /// separately.
    pub(super) options: Options,
    /// The dialect of all messages that are not delimited tables.
    pub(super) dialect: Dialect,
    /// The parameters for reading the stored rows.
    pub(super) stored: Parameters,
}

pub(super) struct Declared {
    pub(super) info: ColumnInfo,
    /// Whether the column is neither a time nor a label.
    pub(super) is_value: bool,
    /// Whether this is the row's time column, named `time` or `timestamp`. A row may use either name for it,
    /// or omit it.
    pub(super) is_own_time: bool,
}

impl Schema {
    pub(super) fn new(parameters: &Parameters) -> Result<Self, Vec<ExplainedProblem>> {
        let problem = |pointer: &str, message: String| {
            vec![ExplainedProblem { pointer: pointer.to_owned(), message: message.into() }]
        };
        // The parameter `columns` names the columns of a table without a header. Other columns, such as
        // `topic`, are declared in addition to them.
        let mut parameters = parameters.clone();
        let columns = options::read(NAME, &only(&parameters, &["columns"]), Origin::Live)?.columns;
        parameters.remove("columns");
        let mut options = Options { is_message: true, ..options::read(NAME, &parameters, Origin::Live)? };
        if !(1..MAX_COLUMNS).contains(&options.types.len()) {
            let message = "the source needs its columns with their types, as { time: timestamp, level: number }, unless \
                           a plugin with `x-inquisitor-columns`, such as `table`, names them";
            return Err(problem("/parameters/types", message.to_owned()));
        }
        let (parts, joined) =
            (options.join.clone().unwrap_or_default(), options.join.as_ref().map(|parts| parts.join(" ")));
        let is_declared =
            |options: &Options, name: &str| options.types.iter().any(|(declared, _)| declared == name);
        let own_time = TIMES
            .into_iter()
            .find(|time| options.types.contains(&((*time).to_owned(), ColumnType::Timestamp)));
        if let Some(joined) =
            joined.clone().filter(|joined| own_time.is_none() && !is_declared(&options, joined))
        {
            parameters["types"][&joined] = "timestamp".into();
            options.types.push((joined, ColumnType::Timestamp));
        }
        let declared: Vec<String> = options.types.iter().map(|(name, _)| name.clone()).collect();
        let mut stored = only(&parameters, &["types", "units"]);
        stored.extend([("format".to_owned(), Value::from("jsonl")), ("columns".to_owned(), json!(declared))]);
        options::read(NAME, &stored, Origin::Live)?;

        // These columns are read only because they may hold the row's time. They are not stored.
        let times = TIMES.into_iter().filter(|_| own_time.is_some()).map(str::to_owned).chain(joined.clone());
        for name in times {
            if !is_declared(&options, &name) {
                options.types.push((name, ColumnType::Timestamp));
            }
        }
        let mut names: Vec<String> = options.types.iter().map(|(name, _)| name.clone()).collect();
        names.extend(parts.into_iter().filter(|part| !is_declared(&options, part)));
        names.retain(|name| Some(name) != joined.as_ref());
        let of_named = Options {
            format: Some(TextFormat::Json),
            columns: Some(names),
            skip_rows: None,
            encoding: None,
            ..options.clone()
        };
        let dialect =
            detect::dialect(&mut Content::of(b""), &of_named, Origin::Live, &mut Description::default());
        let dialect = dialect.map_err(|refusal| match refusal {
            Refusal::Parameters(problems) => problems,
            other => problem("/parameters", other.to_string()),
        })?;
        let values: Vec<usize> = detect::values(&dialect.columns).collect();
        let declare = |name: &String| {
            let position = dialect.columns.iter().position(|column| column.info.name == *name)?;
            let info = dialect.columns[position].info.clone();
            Some(Declared { info, is_value: values.contains(&position), is_own_time: own_time == Some(name) })
        };
        let all: Vec<Declared> = declared.iter().filter_map(declare).collect();
        let is_time =
            |column: &Declared| column.info.kind == ColumnType::Timestamp && column.info.name != RECEIVED;
        let time = all.iter().position(|column| column.is_own_time).or_else(|| all.iter().position(is_time));
        Ok(Self { columns: all, time, options: Options { columns, ..options }, dialect, stored })
    }

    /// Returns, for each declared column, the message's columns that may supply its value, with the best
    /// match first. Names in a table's header are matched in the same way as in a file.
    pub(super) fn sources(&self, message: &Dialect) -> Vec<Vec<usize>> {
        let names = message.columns.iter().map(|column| column.info.name.as_str());
        let sources = |declared: &Declared| {
            let own = position_of(&declared.info.name, names.clone());
            if !declared.is_own_time {
                return own.into_iter().collect();
            }
            let named = TIMES.into_iter().filter_map(|name| position_of(name, names.clone()));
            let joined = (!message.join.is_empty()).then(|| message.columns.len() - 1);
            let found = message.time_column.filter(|time| !message.columns[*time].is_declared);
            let others = own.into_iter().chain(named).chain(joined).chain(found);
            others
                .filter(|column| message.columns[*column].info.kind == ColumnType::Timestamp)
                .chain(own)
                .collect()
        };
        self.columns.iter().map(sources).collect()
    }
}
