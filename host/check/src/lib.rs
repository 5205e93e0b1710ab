//! From logger exports and limits to a manifest. `inquisitor check` and the host's page "Check files" both use this crate.
//!
//! [`open`] opens each file (`export`), and chooses its columns (`columns`) and sensors (`sensors`). [`write()`] then writes the
//! manifest. Everything after that is the code that runs any other manifest.

mod columns;
mod export;
mod manifest;
mod options;
mod period;
mod question;
mod sensors;

pub use self::export::{Export, Input};
pub use self::manifest::{Purpose, Written, write};
pub use self::options::{Options, Unit};
pub use self::question::{Answer, Question};
pub use self::sensors::Record;

/// Opens the files and finds their records.
///
/// # Errors
/// Every question about a file, so that the user can answer all of them at once.
pub async fn open(
    inputs: &[Input],
    options: &Options,
    purpose: Purpose,
) -> Result<Vec<Export>, Vec<Question>> {
    let (mut exports, mut questions) = (Vec::new(), Vec::new());
    for input in inputs {
        match Export::open(input, options, purpose.is_saved).await {
            Ok(export) => exports.push(export),
            Err(question) => questions.push(question),
        }
    }
    if !questions.is_empty() {
        return Err(questions);
    }
    let unused = options.column.iter().find(|wanted| !exports.iter().any(|export| export.has_column(wanted)));
    if let Some((unused, first)) = unused.zip(exports.first()) {
        return Err(vec![first.question(Question::new(format!("there is no column \"{unused}\"")))]);
    }
    if options.sheet.is_some() && !exports.iter().any(|export| export.given.contains_key("sheet")) {
        return Err(vec![Question::new("--sheet is for workbooks, and none of the files is one".to_owned())]);
    }
    Ok(exports)
}
