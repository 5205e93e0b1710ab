//! Tables of typed columns, and the parsers that read them from delimited text, JSON and line protocol.
//!
//! A [`batch::Source`] is opened once and can be read many times. Each reader has its own position, and its memory does not grow with
//! the data. This crate has no network access and does not decide who may read a path.
//!
//! Start with [`batch`], then [`read`]. [`reader`] turns any sequence of records into batches, with selection
//! and filters. A [`message`] from a client or a broker is read by the same parsers. Data that they cannot
//! read are reported as [`lost`] and do not cause an error. `docs/reference/files.md` has the parameters of
//! files.

mod ahead;
pub mod batch;
pub mod cell;
mod column;
mod concatenate;
pub mod description;
mod error;
pub mod file;
pub mod guess;
pub mod hints;
pub mod layout;
pub mod lost;
pub mod movement;
pub mod parameters;
pub mod reader;
pub mod roles;
pub mod table;
mod unit_names;
mod units;
mod words;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::{Parameters, Substrate};

use crate::batch::Source;
use crate::file::{Opened, Origin};
use crate::parameters::{ExplainedProblem, for_manifest};
use crate::table::{Format, Table};

pub use crate::concatenate::concatenate;
pub use crate::error::OpenError;
pub use crate::file::message;
pub use crate::units::ucum_of;

/// Opens the text file that a substrate names, relative to `base_dir`. Use this only for manifests that the
/// local user runs. For other manifests, the caller must check what may be read, open the file, and call
/// [`read`].
///
/// # Errors
/// If the parameters are wrong, or the file cannot be read or does not match them.
pub fn open(substrate: &Substrate, base_dir: Option<&Path>) -> Result<Arc<dyn Source>, OpenError> {
    let Substrate::File { path, parameters } = substrate else {
        let message = "a list of files is read only in an inquiry; name one file".into();
        return Err(OpenError::Parameters(vec![ExplainedProblem { pointer: "/path".to_owned(), message }]));
    };
    if Table::of(path, parameters).map_err(OpenError::Parameters)?.is_some() {
        let message = "workbooks, Parquet and SQLite are read by `inquisitor run` and by a host alone".into();
        return Err(OpenError::Malformed { path: path.clone(), message, is_row: false });
    }
    let (file, path) = find(path, base_dir)?;
    read(Opened::new(file, &path, Origin::Finished), parameters, None)
}

/// Opens the file at `path`, relative to `base_dir`, and returns it with its resolved path. Use this only for
/// manifests that the local user runs.
///
/// # Errors
/// If nothing exists at the path, or the path is not a regular file.
pub fn find(path: &str, base_dir: Option<&Path>) -> Result<(File, String), OpenError> {
    let resolved = match base_dir {
        _ if Path::new(path).is_absolute() => PathBuf::from(path),
        Some(base_dir) => base_dir.join(path),
        None => return Err(OpenError::NoBaseDirectory { path: path.to_owned() }),
    };
    let shown = resolved.display().to_string();
    match inquisitor_folder::file(&resolved).map_err(|error| error.for_path(path)) {
        Ok(file) => Ok((file, shown)),
        Err(inquisitor_folder::Error::NotFound) => Err(OpenError::NotFound { path: shown }),
        Err(inquisitor_folder::Error::NotAFile(what)) => Err(OpenError::NotAFile { path: shown, what }),
        Err(error) => Err(OpenError::Unavailable { path: shown, message: error.to_string() }),
    }
}

/// Parses a file that is already open. It reads the start of the file, and continues only while the date
/// order, a type or a unit is still undecided. If `format` is given, the file contains rows that were
/// extracted from a [`Table`] of that format.
///
/// # Errors
/// When the parameters are wrong or the file does not match them.
pub fn read(
    opened: Opened<'_>,
    parameters: &Parameters,
    format: Option<Format>,
) -> Result<Arc<dyn Source>, OpenError> {
    match format {
        None => file::read(opened, parameters, |_| {}),
        Some(format) => table::read(opened, format, parameters),
    }
}

/// Checks the parameters for reading a file of this name, without opening anything.
///
/// # Errors
/// All problems of the parameters.
pub fn check(name: &str, parameters: &Parameters, origin: Origin) -> Result<(), Vec<ParameterProblem>> {
    match Table::of(name, parameters).map_err(|problems| for_manifest(&problems))? {
        Some(_) => Ok(()),
        None => file::check(name, parameters, origin),
    }
}
