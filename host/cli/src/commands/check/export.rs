//! One export: how it is read, and the records in it that become instruments.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use inquisitor_manifest::spec::Parameters;
use inquisitor_report::printable;
use inquisitor_substrate::OpenError;
use inquisitor_substrate::batch::{ColumnInfo, ColumnType, Source};
use inquisitor_substrate::description::{Description, Zone};
use inquisitor_substrate::table::Table;
use serde_json::Value;

use super::columns::{self, Wanted};
use super::quoting::shell_word;
use super::sensors::{self, Record};
use crate::args::check::Check;

/// The processor time that reading a workbook may take.
const WORKBOOK_TIME: Duration = Duration::from_secs(120);

/// An open export.
pub(super) struct Export {
    pub(super) file: PathBuf,
    /// Its path for messages.
    pub(super) shown: String,
    /// The reader's parameters that come from options of the command.
    pub(super) given: Parameters,
    pub(super) description: Description,
    pub(super) columns: Vec<ColumnInfo>,
    pub(super) records: Vec<Record>,
    /// What the user should know about the choices that were made.
    pub(super) notes: Vec<String>,
}

impl Export {
    /// Open a file and find its records.
    ///
    /// # Errors
    /// Why the file cannot be read, or the question that it leaves open. The text is safe to print.
    pub(super) async fn open(file: &Path, args: &Check) -> Result<Self, String> {
        let shown = printable(&file.display().to_string()).into_owned();
        if file.to_str().is_none() {
            return Err(format!("{shown}: the name is not UTF-8; rename the file"));
        }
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
        let unreadable = |error: &dyn std::fmt::Display| printable(&format!("{shown}: {error}")).into_owned();
        let mut export = Self {
            file: file.to_owned(),
            given: parameters,
            description: source.description().unwrap_or_default(),
            columns: source.columns().map_err(|error| unreadable(&error))?,
            shown: shown.clone(),
            records: Vec::new(),
            notes,
        };
        if args.save.is_some() {
            export.description.parameters.extend(
                export.given.get("null_values").map(|given| ("null_values".to_owned(), given.clone())),
            );
            // The saved manifest states what was assumed here, so its run has nothing to assume.
            export.notes.extend(export.description.assumptions.iter().cloned());
        }
        let wanted = Wanted::of(args);
        let choice = columns::choose(&export.columns, &args.column, &wanted)
            .map_err(|question| export.question(&question.text, &question.answers))?;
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
            return Err(export.question(&format!("no sensor in it measures {}", wanted.in_words()), &[]));
        }
        Ok(export)
    }

    pub(super) fn has_column(&self, wanted: &str) -> bool {
        !columns::called(&self.columns, wanted).is_empty()
    }

    /// A question about this file, with its first lines and the options that answer it.
    pub(super) fn question(&self, text: &str, answers: &[String]) -> String {
        question(&self.shown, text, &self.description.first_lines, answers)
    }
}

fn is_workbook(file: &Path) -> bool {
    let path = file.to_string_lossy();
    inquisitor_substrate::find(&path, Some(Path::new("")))
        .is_ok_and(|(file, _)| matches!(Table::of_content(&path, &Parameters::new(), &file), Ok(Some(_))))
}

async fn open(file: &Path, parameters: &Parameters) -> Result<Arc<dyn Source>, OpenError> {
    let path = file.to_string_lossy().into_owned();
    let (opened, _) = inquisitor_substrate::find(&path, Some(Path::new("")))?;
    inquisitor_sources::open_file(opened, &path, parameters, WORKBOOK_TIME).await
}

/// The reader's refusal, with options of this command in place of the manifest's parameters.
fn refusal(shown: &str, error: OpenError) -> String {
    let option = |parameter: &str| {
        ["date_order", "sheet", "time_zone"]
            .contains(&parameter)
            .then(|| format!("--{}", parameter.replace('_', "-")))
    };
    match error {
        OpenError::Ambiguous { parameter, choices, message, first_lines, .. } => {
            let answer = |choice: &String| Some(format!("{} {}", option(parameter)?, shell_word(choice)));
            question(shown, &message, &first_lines, &choices.iter().filter_map(answer).collect::<Vec<_>>())
        }
        OpenError::Parameters(problems) => {
            let lines = problems.iter().map(|problem| {
                match option(problem.pointer.trim_start_matches("/parameters/")) {
                    Some(option) => format!("{option}: {}", problem.message),
                    None => problem.message.clone(),
                }
            });
            question(shown, &lines.collect::<Vec<_>>().join("; "), &[], &[])
        }
        OpenError::Malformed { message, .. } => question(shown, &message, &[], &[]),
        other => printable(&other.to_string()).into_owned(),
    }
}

fn question(shown: &str, text: &str, first_lines: &[String], answers: &[String]) -> String {
    let mut lines = vec![format!("{shown}: {text}")];
    lines.extend(first_lines.iter().map(|line| format!("  | {line}")));
    if !answers.is_empty() {
        lines.push("  Add one of these to the command:".to_owned());
        lines.extend(answers.iter().map(|answer| format!("    {answer}")));
    }
    lines.iter().map(|line| printable(line)).collect::<Vec<_>>().join("\n")
}
