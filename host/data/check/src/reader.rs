//! Opens one file, and translates the options into parameters of the reader.

use std::fs::File;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_manifest::spec::Parameters;
use inquisitor_model::explanation::{Explanation, Piece};
use inquisitor_model::units::is_comparable;
use inquisitor_report::{Audience, as_option};
use inquisitor_substrate::OpenError;
use inquisitor_substrate::batch::{Source, SourceError};
use inquisitor_substrate::description::{Zone, ZoneOrigin};
use inquisitor_substrate::layout::{self, Applied, ColumnUse, Layouts};
use inquisitor_substrate::table::{Format, Table};
use inquisitor_values::{Parameter, Setting};
use serde_json::Value;

use crate::files::Input;
use crate::options::Options;
use crate::question::{Choice, Question};

/// The processor time that reading a workbook may take.
const WORKBOOK_TIME: Duration = Duration::from_secs(120);

/// An open file.
pub(crate) struct Opened {
    pub(crate) source: Arc<dyn Source>,
    /// The reader's parameters that come from the options of the check, and from the file's layout.
    pub(crate) given: Parameters,
    pub(crate) is_workbook: bool,
    /// Tell the user where an option overrides what the file states, or a layout decides what it leaves open.
    pub(crate) notes: Vec<String>,
}

/// Opens a file with the given options. The text of an error does not include the file's name.
pub(crate) async fn open(input: &Input, options: &Options) -> Result<Opened, OpenError> {
    let layouts = &match options.reading.layout.as_deref() {
        None => options.reading.layouts.for_file(input.names()[1]),
        Some(name) => options.reading.layouts.named(name).cloned().map(Layouts::from).unwrap_or_default(),
    };
    let format = Table::of_content(&input.name, &Parameters::new(), &content(input)?)
        .ok()
        .flatten()
        .map(|table| table.format);
    let sheet =
        options.reading.sheet.first().filter(|_| matches!(format, Some(Format::Workbook | Format::Pdf)));
    let mut given = Parameters::from_iter(options.reading.read.iter().cloned());
    for (name, value) in [
        ("date_order", options.reading.date_order.as_ref()),
        ("timestamp_format", options.reading.time_format.as_ref()),
        ("sheet", sheet),
    ] {
        given.extend(value.map(|value| (name.to_owned(), value.as_str().into())));
    }
    if let Some(date) = options.reading.date {
        given.insert("date".to_owned(), date.to_string().into());
    }
    if !options.reading.null_value.is_empty() {
        given.insert("null_values".to_owned(), options.reading.null_value.clone().into());
    }
    let mut source =
        with_types(input, layouts, &mut given, options.reading.time_column.as_slice(), "timestamp").await;
    // Reopen the file with the ignored columns declared as text, but only if one of them was detected as the
    // time column, or if the file failed to open. Otherwise the ignored columns keep their types, so that
    // their roles are detected correctly.
    let is_ignored = |name: &str| {
        options.reading.ignore_column.iter().any(|ignored| ignored.trim().eq_ignore_ascii_case(name))
    };
    let time =
        source.as_ref().map(|source| source.description().and_then(|description| description.time_column));
    if !options.reading.ignore_column.is_empty()
        && time.ok().is_none_or(|time| time.as_deref().is_some_and(is_ignored))
    {
        source = with_types(input, layouts, &mut given, &options.reading.ignore_column, "text").await;
    }
    if let Some(description) = source.as_ref().ok().and_then(|source| source.description())
        && let Some(elapsed) = description.hints.elapsed
        && description.layout.is_none_or(|applied| {
            applied.layout.column(&elapsed).is_none_or(|own| own.role != ColumnUse::Reading)
        })
        && !is_ignored(&elapsed)
        && options.unit.as_ref().is_none_or(|unit| !is_comparable(&unit.code, "s"))
        && !options.reading.column.contains(&elapsed)
    {
        source = with_types(input, layouts, &mut given, &[elapsed], "timestamp").await;
    }
    let mut notes = Vec::new();
    if let Some(zone) = &options.reading.time_zone {
        let stated = source.as_ref().ok().and_then(|source| Some(source.description()?.zone));
        if let Some(Zone::Named { name, origin: ZoneOrigin::Header | ZoneOrigin::Preamble }) = &stated {
            notes.push(format!(
                "the file states the zone {name}, and {} {zone} is used instead",
                options.name("time-zone")
            ));
        }
        if !matches!(stated, Some(Zone::InEachTime | Zone::NoTimes)) {
            given.insert("time_zone".to_owned(), zone.as_str().into());
            source = parse(input, &given, layouts).await;
        }
    }
    let source = source?;
    match (source.description().and_then(|description| description.layout), &options.reading.layout) {
        (Some(applied), _) => notes.extend(add_layout(input, applied, &mut given).await),
        (None, Some(name)) if name != layout::NONE => {
            let message =
                format!("the layout {name} does not recognize this file, because its header differs");
            return Err(OpenError::Malformed {
                path: input.name.clone(),
                message: message.into(),
                is_row: false,
            });
        }
        (None, _) => {}
    }
    Ok(Opened { source, given, is_workbook: format == Some(Format::Workbook), notes })
}

/// Adds the parameters that read a file as its layout does. The manifest of a check then needs no layout. Returns a
/// note if only the layout tells the order of the dates.
async fn add_layout(input: &Input, applied: Applied, given: &mut Parameters) -> Option<String> {
    merge(given, &applied.parameters);
    // The parameter would overrule dates that show their order, which a layout must not do.
    if let Some(order) = applied.layout.parameters.get("date_order")
        && let Err(OpenError::Ambiguous { choices, .. }) = parse(input, given, &Layouts::default()).await
        && matches!(choices.first(), Some(Setting::DateOrder { .. }))
    {
        given.insert("date_order".to_owned(), order.clone());
        return Some(format!("the dates are read in the order {}, as the layout says", order.as_str()?));
    }
    None
}

/// Adds the parameters, and the entries of maps such as `types`, that `target` lacks.
pub(crate) fn merge(target: &mut Parameters, more: &Parameters) {
    for (name, value) in more {
        if let (Value::Object(own), Value::Object(entries)) =
            (target.entry(name).or_insert_with(|| value.clone()), value)
        {
            merge(own, entries);
        }
    }
}

/// Opens the file with each of `columns` declared as type `kind`. Columns that this file lacks are skipped,
/// because the user may have meant them for other files.
async fn with_types(
    input: &Input,
    layouts: &Layouts,
    given: &mut Parameters,
    columns: &[String],
    kind: &str,
) -> Result<Arc<dyn Source>, OpenError> {
    let declaring = |columns: &mut dyn Iterator<Item = &String>| {
        let mut parameters = given.clone();
        for column in columns {
            if let types @ (Value::Null | Value::Object(_)) = parameters.entry("types").or_insert(Value::Null)
            {
                types[column] = kind.into();
            }
        }
        parameters
    };
    let mut parameters = declaring(&mut columns.iter());
    let mut source = parse(input, &parameters, layouts).await;
    if let (Err(OpenError::Parameters(problems)), [_, ..]) = (&source, columns) {
        let pointer =
            |name: &String| format!("/parameters/types/{}", name.replace('~', "~0").replace('/', "~1"));
        parameters = declaring(
            &mut columns
                .iter()
                .filter(|name| problems.iter().all(|problem| problem.pointer != pointer(name))),
        );
        source = parse(input, &parameters, layouts).await;
    }
    *given = parameters;
    source
}

fn content(input: &Input) -> Result<File, OpenError> {
    Ok(inquisitor_substrate::find(&input.file.to_string_lossy(), Some(Path::new("")))?.0)
}

pub(crate) async fn parse(
    input: &Input,
    parameters: &Parameters,
    layouts: &Layouts,
) -> Result<Arc<dyn Source>, OpenError> {
    inquisitor_sources::open_file(content(input)?, &input.name, parameters, layouts.clone(), WORKBOOK_TIME)
        .await
}

/// Converts the reader's error from opening a file to a question. `shown` is the file's name for messages.
/// The text refers to options of the check instead of parameters of the manifest.
pub(crate) fn refusal(shown: &str, error: OpenError, audience: Audience) -> Question {
    let about_file = |text: String| Question::new(format!("{shown}: {text}"));
    let explained = |message: &Explanation| {
        let asks_for_date = message.pieces().contains(&Piece::Parameter(Parameter::Date));
        Question { asks_for_date, ..about_file(audience.explain(message)) }
    };
    match error {
        OpenError::Ambiguous { choices, message, first_lines, .. } => {
            let options = choices.iter().filter_map(as_option);
            let answers = options.map(|(option, values)| Choice::new(option, &values)).collect();
            // A sheet is a part of the file, and no way to read it. A report shows dates, so their order always matters.
            let is_guess = choices
                .first()
                .is_some_and(|one| !matches!(one, Setting::Sheet { .. } | Setting::DateOrder { .. }));
            let likely = if is_guess { Some(0) } else { None };
            Question { first_lines, answers, likely, ..explained(&message) }
        }
        OpenError::Parameters(problems) => {
            let lines: Vec<String> =
                problems.iter().map(|problem| audience.explain(&problem.with_name())).collect();
            about_file(lines.join("; "))
        }
        OpenError::Malformed { message, .. } => explained(&message),
        other => Question::new(other.to_string()),
    }
}

/// Like [`refusal`], but for an error that occurs while reading the rows of an open file.
pub(crate) fn unreadable(shown: &str, error: SourceError, audience: Audience) -> Question {
    Question::new(format!("{shown}: {}", audience.explain(&error.explanation())))
}
