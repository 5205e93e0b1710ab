//! Opens sources outside an inquiry, for commands that the user runs on their own files.

use std::fmt::Display;
use std::fs::File;
use std::io::{Seek as _, Write as _};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::secret;
use inquisitor_manifest::spec::{Parameters, Substrate};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_substrate::OpenError;
use inquisitor_substrate::batch::Source;
use inquisitor_substrate::file::{Opened, Origin, declare_nested_times};
use inquisitor_substrate::layout::Layouts;
use inquisitor_substrate::table::Table;

use crate::shared::parse::one_table;
use crate::shared::subprocess::Error;
use crate::shared::tables;
use crate::synthetic;

/// Opens a generator, or a text file by its path. A generator uses `seed` unless the manifest gives it one.
///
/// # Errors
/// If the parameters are wrong, the file cannot be read, or only a host can read the source.
pub fn open_local(
    source: &Substrate,
    base_dir: Option<&Path>,
    seed: [u8; 32],
) -> Result<Arc<dyn Source>, OpenError> {
    match source {
        Substrate::Synthetic { generator, parameters } => synthetic::open(generator, parameters, seed),
        Substrate::File { .. } | Substrate::Files { .. } => inquisitor_substrate::open(source, base_dir),
        Substrate::Push { .. } => Err(OpenError::NotFound { path: "pushed.jsonl".to_owned() }),
        Substrate::Brought { path, .. }
        | Substrate::Api { url: path, .. }
        | Substrate::Database { url: path, .. }
        | Substrate::Stream { url: path, .. } => Err(OpenError::NotFound { path: path.clone() }),
    }
}

/// Parses a finished file of any format, by the first of the `layouts` that recognizes it. `timeout` limits the processor time for converting a table that is not text.
///
/// # Errors
/// If the parameters are wrong, or the file does not match them or cannot be read.
pub async fn open_file(
    mut file: File,
    path: &str,
    parameters: &Parameters,
    layouts: Layouts,
    timeout: Duration,
) -> Result<Arc<dyn Source>, OpenError> {
    let table = Table::of_content(path, parameters, &file).map_err(OpenError::Parameters)?;
    if let Some(table) = &table {
        file = tables::convert(file, table, timeout).await.map_err(|error| match error {
            Error::Malformed(message) => {
                OpenError::Malformed { path: path.to_owned(), message: message.into(), is_row: false }
            }
            Error::Unavailable(message) => OpenError::Unavailable { path: path.to_owned(), message },
        })?;
    }
    let name = path.to_owned();
    let parameters = parameters.clone();
    let parsed = spawn_blocking(move || {
        inquisitor_substrate::read(
            Opened::new(file, &name, Origin::Finished).with_layouts(layouts),
            &parameters,
            table.map(|table| table.format),
        )
    });
    parsed
        .await
        .map_err(|error| OpenError::Unavailable { path: path.to_owned(), message: error.to_string() })?
}

/// Parses the files of a source in the same way as a step does. `contents` holds each file's path in the plan
/// and its bytes.
///
/// # Errors
/// As for [`open_file`], and if the source refers to a secret.
pub async fn open_contents(
    plan: &Plan,
    source: &Substrate,
    contents: &[(String, impl AsRef<[u8]>)],
    timeout: Duration,
) -> Result<Arc<dyn Source>, OpenError> {
    let mut parts = Vec::new();
    for (path, content) in contents {
        let failed =
            |error: &dyn Display| OpenError::Unavailable { path: path.clone(), message: error.to_string() };
        let mut parameters =
            secret::resolve(source.parameters(), &mut |_| None).map_err(|error| failed(&error))?.value;
        declare_nested_times(path, &mut parameters, plan.nested_times_in(source));
        let written = tempfile::tempfile().and_then(|mut file| {
            file.write_all(content.as_ref())?;
            file.rewind().map(|()| file)
        });
        let file = written.map_err(|error| failed(&error))?;
        parts.push((path.clone(), open_file(file, path, &parameters, Layouts::default(), timeout).await?));
    }
    one_table(parts)
}
