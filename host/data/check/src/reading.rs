//! Reads all files of a check in one way, which the options determine.

use inquisitor_report::printable;
use inquisitor_substrate::layout::NONE;

use crate::asked::Asked;
use crate::export::{Export, Files};
use crate::files::Input;
use crate::options::{Options, Purpose, selects};
use crate::question::{Choice, Question};
use crate::{columns, coverage, loggers};

/// The opened files, before their records are found.
pub(crate) struct Opened {
    pub(crate) exports: Vec<Export>,
    not_read: Vec<String>,
    /// The question about each file that could not be opened.
    pub(crate) questions: Vec<Question>,
}

/// Opens the files.
///
/// # Errors
/// Returns a mistake in the options.
pub(crate) async fn open(inputs: &[Input], options: &Options, is_saved: bool) -> Result<Opened, Question> {
    let reading = &options.reading;
    if let Some(unused) =
        reading.skip.iter().find(|name| !inputs.iter().any(|input| selects(name, &input.names())))
    {
        return Err(Question::new(format!("{} {unused} matches no file", options.name("skip"))));
    }
    if reading.sheet.windows(2).any(|pair| pair[0] != pair[1]) {
        return Err(Question::new(format!(
            "a check reads one sheet; give {} once, and check each sheet by itself",
            options.name("sheet")
        )));
    }
    if let Some(name) =
        reading.layout.as_ref().filter(|name| *name != NONE && reading.layouts.named(name).is_none())
    {
        return Err(Question::new(format!(
            "there is no layout {name}; `inquisitor layout list` shows the layouts"
        )));
    }
    let mut opened = Opened { exports: Vec::new(), not_read: Vec::new(), questions: Vec::new() };
    for input in inputs {
        match input.why_left_out(inputs, options) {
            Some(why) => opened.not_read.push(format!("{} ({why})", printable(&input.name))),
            None => match Export::open(input, options, is_saved).await {
                Ok(export) => opened.exports.push(export),
                Err(question) => opened.questions.push(or_skip(question, input, inputs)),
            },
        }
    }
    if opened.questions.is_empty() {
        check_names(&opened.exports, options)?;
    }
    Ok(opened)
}

/// Offers to leave out one of several files, if its question has no other answer.
fn or_skip(mut question: Question, input: &Input, all: &[Input]) -> Question {
    if all.len() > 1 && question.answers.is_empty() {
        question.answers.push(Choice::new("skip", [&input.name]));
    }
    question
}

/// Opens the files and finds their records. The error has the first question about each file, and is never empty.
pub(crate) async fn read(
    inputs: &[Input],
    options: &Options,
    purpose: Purpose,
) -> Result<Files, Vec<Question>> {
    let mistake = |text: String| vec![Question::new(text)];
    let asked = Asked::all(options).map_err(|error| mistake(error.to_string()))?;
    let Opened { mut exports, mut not_read, mut questions } =
        open(inputs, options, purpose.is_saved).await.map_err(|question| vec![question])?;
    let is_alone = exports.len() + questions.len() == 1;
    for export in &mut exports {
        let question = check_width(export, &asked, options)
            .and_then(|()| export.find_records(&asked, options, is_alone, purpose))
            .err();
        questions.extend(question.map(|question| or_skip(question, &export.input, inputs)));
    }
    if !questions.is_empty() {
        return Err(questions);
    }
    let Some(first) = exports.first() else {
        return Err(mistake("none of the files is an export".to_owned()));
    };
    let records = || exports.iter().flat_map(|export| &export.records);
    for (position, one) in asked.iter().enumerate() {
        if records().all(|record| record.asked != position) {
            return Err(vec![first.none_fits(one, options)]);
        }
        let lacking =
            exports.iter().filter(|export| export.records.iter().all(|record| record.asked != position));
        not_read.extend(lacking.map(|export| {
            format!("{} of {} (it has none)", one.quantity.unwrap_or("readings"), export.shown)
        }));
    }
    if !options.reading.file_unit.is_empty() && !records().any(|record| record.has_given_unit) {
        let why = "each file states its unit, or the unit is of another quantity; write NAME=UNIT to overrule one file";
        return Err(mistake(format!("{} changes nothing: {why}", options.name("file-unit"))));
    }
    loggers::check(&exports, &asked, options).map_err(|question| vec![question])?;
    if purpose.wants_verdict && options.has_limits() {
        coverage::check(&exports, options).map_err(|question| vec![question])?;
    }
    Ok(Files { exports, not_read, assumed: Vec::new(), options: options.clone() })
}

/// Refuses to search for the columns of a quantity if the reader has not made a column of every value.
fn check_width(export: &Export, asked: &[Asked<'_>], options: &Options) -> Result<(), Question> {
    let Some(name) = &export.description.hints.left_out else { return Ok(()) };
    if asked.iter().all(|one| !one.columns.1.is_empty()) {
        return Ok(());
    }
    Err(Question::new(format!(
        "{}: only {} of the values in its rows can be read at once, so \"{}\" and later ones would not be judged. List the \
         time and the readings with {}, as in columns=[time, room.temperature]",
        export.shown,
        export.columns.len(),
        printable(name),
        options.name("read")
    )))
}

/// Returns an error if an option names something, such as a column, that none of the files contains.
fn check_names(exports: &[Export], options: &Options) -> Result<(), Question> {
    let Some(first) = exports.first() else { return Ok(()) };
    let columns = [
        ("column", options.reading.column.as_slice()),
        ("humidity-column", &options.humidity_column),
        ("ignore-column", &options.reading.ignore_column),
        ("time-column", options.reading.time_column.as_slice()),
    ];
    for (option, name) in
        columns.into_iter().flat_map(|(option, names)| names.iter().map(move |name| (option, name)))
    {
        if exports.iter().all(|export| columns::called(&export.columns, &export.description, name).is_empty())
        {
            return Err(first.question(Question::new(format!(
                "{} matched nothing: there is no column \"{name}\"",
                options.name(option)
            ))));
        }
    }
    if let Some(name) = options
        .reading
        .time_column
        .as_ref()
        .filter(|_| exports.iter().all(|export| !export.given.contains_key("types")))
    {
        return Err(first.question(Question::new(format!(
            "{} takes the whole name of a column, and not \"{name}\"",
            options.name("time-column")
        ))));
    }
    let mut files = options.reading.file_unit.iter().filter_map(|given| given.name.as_ref());
    if let Some(unused) =
        files.find(|name| !exports.iter().any(|export| selects(name, &export.input.names())))
    {
        return Err(Question::new(format!(
            "{} matched nothing: there is no file {unused}",
            options.name("file-unit")
        )));
    }
    if !options.reading.sheet.is_empty() && !exports.iter().any(|export| export.given.contains_key("sheet")) {
        return Err(Question::new(format!(
            "{} is for workbooks, and none of the files is one",
            options.name("sheet")
        )));
    }
    Ok(())
}
