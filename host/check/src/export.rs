//! One export: how it is read, and the records in it that become instruments.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use inquisitor_manifest::spec::Parameters;
use inquisitor_report::printable;
use inquisitor_substrate::OpenError;
use inquisitor_substrate::batch::{ColumnInfo, ColumnType, MAX_BATCH_ROWS, Selection, Source};
use inquisitor_substrate::description::{Description, Zone};
use inquisitor_substrate::table::Table;
use serde_json::Value;

use crate::columns::{self, Wanted};
use crate::options::Options;
use crate::question::{Answer, Question};
use crate::sensors::{self, Record};

/// The processor time that reading a workbook may take.
const WORKBOOK_TIME: Duration = Duration::from_secs(120);

/// A file that is to be checked.
#[derive(Debug, Clone)]
pub struct Input {
    /// Where its content is.
    pub file: PathBuf,
    /// The name by which the user knows it.
    pub name: String,
    /// The path by which the manifest names it.
    pub path_in_manifest: String,
}

/// An open export.
pub struct Export {
    pub(crate) path_in_manifest: String,
    /// Its name for messages.
    pub shown: String,
    /// The reader's parameters that come from options of the command.
    pub(crate) given: Parameters,
    pub(crate) description: Description,
    pub(crate) columns: Vec<ColumnInfo>,
    /// Its records, each of which becomes an instrument.
    pub records: Vec<Record>,
    /// What the user should know about the choices that were made.
    pub notes: Vec<String>,
    source: Arc<dyn Source>,
}

impl Export {
    /// Open a file and find its records. `is_saved` says that the manifest will state every detected option.
    ///
    /// # Errors
    /// Why the file cannot be read, or the question that it leaves open.
    pub(crate) async fn open(file: &Input, args: &Options, is_saved: bool) -> Result<Self, Question> {
        let shown = printable(&file.name).into_owned();
        let mut notes = Vec::new();
        let mut parameters = Parameters::new();
        let sheet = args.sheet.as_deref().filter(|_| is_workbook(file));
        for (name, value) in [("date_order", args.date_order.as_deref()), ("sheet", sheet)] {
            parameters.extend(value.map(|value| (name.to_owned(), value.into())));
        }
        if !args.null_value.is_empty() {
            parameters.insert("null_values".to_owned(), args.null_value.clone().into());
        }
        let mut source = open(file, &parameters).await;
        if let Some(zone) = &args.time_zone {
            let stated = source.as_ref().ok().and_then(|source| Some(source.description()?.zone));
            if let Some(Zone::Named { name, .. }) = &stated {
                notes
                    .push(format!("the file states the zone {name}, and --time-zone {zone} is used instead"));
            }
            if !matches!(stated, Some(Zone::InEachTime | Zone::NoTimes)) {
                parameters.insert("time_zone".to_owned(), zone.as_str().into());
                source = open(file, &parameters).await;
            }
        }
        let source = source.map_err(|error| refusal(&shown, error))?;
        let unreadable = |error: &dyn std::fmt::Display| Question::new(format!("{shown}: {error}"));
        let mut export = Self {
            path_in_manifest: file.path_in_manifest.clone(),
            source: source.clone(),
            given: parameters,
            description: source.description().unwrap_or_default(),
            columns: source.columns().map_err(|error| unreadable(&error))?,
            shown: shown.clone(),
            records: Vec::new(),
            notes,
        };
        if is_saved {
            export.description.parameters.extend(
                export.given.get("null_values").map(|given| ("null_values".to_owned(), given.clone())),
            );
            // The saved manifest states what was assumed here, so its run has nothing to assume.
            export.notes.extend(export.description.assumptions.iter().cloned());
        }
        let wanted = Wanted::of(args);
        let choice = columns::choose(&export.columns, &args.column, &wanted)
            .map_err(|question| export.question(question))?;
        if !choice.passed_over.is_empty() {
            let names: Vec<String> = choice.passed_over.iter().map(|name| format!("\"{name}\"")).collect();
            export.notes.push(format!("{} not read; --column chooses columns", names.join(", ")));
        }
        for column in choice.chosen {
            if column.kind == ColumnType::Integer {
                // `table` would take whole numbers for counts, and not for a record over time.
                for options in [&mut export.given, &mut export.description.parameters] {
                    options.entry("types".to_owned()).or_insert(Value::Null)[&column.name] = "number".into();
                }
            }
            let time = export.description.time_column.as_deref();
            let found = sensors::records(source.as_ref(), &export.columns, column, time, &wanted);
            export.records.extend(found.map_err(|error| unreadable(&error))?);
        }
        if export.records.is_empty() {
            return Err(
                export.question(Question::new(format!("no sensor in it measures {}", wanted.in_words())))
            );
        }
        Ok(export)
    }

    pub(crate) fn has_column(&self, wanted: &str) -> bool {
        !columns::called(&self.columns, wanted).is_empty()
    }

    /// The question with the name and the first lines of this file.
    pub(crate) fn question(&self, Question { text, answers, .. }: Question) -> Question {
        let first_lines = self.description.first_lines.clone();
        Question { text: format!("{}: {text}", self.shown), first_lines, answers }
    }

    /// Reads the chosen columns to their end, so that the description has the number of rows and the period. This blocks.
    ///
    /// # Errors
    /// If a row cannot be read.
    pub fn read_through(&self) -> Result<Description, Question> {
        let chosen: BTreeSet<&String> = self.records.iter().map(|record| &record.column).collect();
        let columns = self.description.time_column.iter().chain(chosen).cloned().collect();
        let unreadable = |error| Question::new(format!("{}: {error}", self.shown));
        let mut rows =
            self.source.open(&Selection { columns, ..Selection::default() }).map_err(unreadable)?;
        while rows.next(MAX_BATCH_ROWS).map_err(unreadable)?.is_some() {}
        Ok(self.source.description().unwrap_or_default())
    }
}

fn content(input: &Input) -> Result<File, OpenError> {
    Ok(inquisitor_substrate::find(&input.file.to_string_lossy(), Some(Path::new("")))?.0)
}

fn is_workbook(input: &Input) -> bool {
    content(input)
        .is_ok_and(|file| matches!(Table::of_content(&input.name, &Parameters::new(), &file), Ok(Some(_))))
}

async fn open(input: &Input, parameters: &Parameters) -> Result<Arc<dyn Source>, OpenError> {
    inquisitor_sources::open_file(content(input)?, &input.name, parameters, WORKBOOK_TIME).await
}

/// The reader's refusal, with options of the check in place of the manifest's parameters.
fn refusal(shown: &str, error: OpenError) -> Question {
    let option = |parameter: &str| {
        ["date_order", "sheet", "time_zone"].contains(&parameter).then(|| parameter.replace('_', "-"))
    };
    let about_file = |message: &str| Question::new(format!("{shown}: {message}"));
    match error {
        OpenError::Ambiguous { parameter, choices, message, first_lines, .. } => {
            let answer = |choice: String| Some(Answer { option: option(parameter)?, values: vec![choice] });
            Question {
                first_lines,
                answers: choices.into_iter().filter_map(answer).collect(),
                ..about_file(&message)
            }
        }
        OpenError::Parameters(problems) => {
            let lines = problems.iter().map(|problem| {
                match option(problem.pointer.trim_start_matches("/parameters/")) {
                    Some(option) => format!("--{option}: {}", problem.message),
                    None => problem.message.clone(),
                }
            });
            about_file(&lines.collect::<Vec<_>>().join("; "))
        }
        OpenError::Malformed { message, .. } => about_file(&message),
        other => Question::new(other.to_string()),
    }
}
