//! Data sources of inquiries, read as typed columnar batches.
//!
//! A manifest's substrate becomes a [`batch::Source`]: a file of delimited text or JSON lines, or a seeded generator.
//! A source is opened once and can be read many times, each reader at its own position, in memory that does not grow
//! with the data.
//!
//! Not here: who may read which path (the host that accepts the inquiry decides), and how batches cross into a sandbox
//! (the runtime does that).
//!
//! Start with [`batch`], what every source gives; then [`open`]. `reader` turns any sequence of records into batches,
//! with selection and filters; `file` and `synthetic` yield the records. `docs/reference/files.md` has the
//! parameters of files, and the header of [`synthetic`] those of generators.

pub mod api;
pub mod batch;
mod cell;
mod concatenate;
pub mod database;
pub mod description;
pub mod file;
mod parameters;
mod push;
mod reader;
pub mod s3;
pub mod stream;
pub mod synthetic;
pub mod table;
mod units;

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Substrate;

use crate::batch::Source;
use crate::file::{Opened, Origin};
use crate::table::{Format, Table};

pub use crate::concatenate::concatenate;
pub use crate::units::ucum_of;

/// Why a substrate could not be opened.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OpenError {
    /// The manifest's parameters are wrong; all problems at once, at least one.
    #[error("the substrate's parameters are wrong: {}", ParameterProblem::list(.0))]
    Parameters(Vec<ParameterProblem>),
    /// The path is relative and there is no folder that it is relative to.
    #[error(
        "the path `{path}` is relative, and this inquiry has no folder that it could be relative to; use an absolute path"
    )]
    NoBaseDirectory {
        /// The path as written.
        path: String,
    },
    /// There is nothing at the path.
    #[error("there is no file `{path}`")]
    NotFound {
        /// The path as resolved.
        path: String,
    },
    /// The path is a directory, a device or a pipe.
    #[error("`{path}` is {what}, not a file")]
    NotAFile {
        /// The path as resolved.
        path: String,
        /// What it is.
        what: &'static str,
    },
    /// The file cannot be read now.
    #[error("cannot read `{path}`: {message}")]
    Unavailable {
        /// The path as resolved.
        path: String,
        /// What the operating system says.
        message: String,
    },
    /// The file is not as declared.
    #[error("`{path}`: {message}")]
    Malformed {
        /// The path as resolved.
        path: String,
        /// Where and why.
        message: String,
    },
    /// The file can be read in several ways, and a parameter has to choose one.
    #[error("`{path}`: {message}")]
    Ambiguous {
        /// The path as resolved.
        path: String,
        /// The parameter that settles it.
        parameter: &'static str,
        /// The values of the parameter that fit the file; empty if they cannot be listed.
        choices: Vec<String>,
        /// The question, with the parameter and its values.
        message: String,
        /// The header and the first rows, as in a [`description::Description`].
        first_lines: Vec<String>,
    },
}

impl OpenError {
    /// Whether another attempt may succeed without a change of the manifest or of the file's content.
    pub fn is_transient(&self) -> bool {
        matches!(self, Self::Unavailable { .. } | Self::NotFound { .. })
    }
}

/// Opens the source of a substrate. A file is opened by the path in the manifest, so this is only for manifests of this
/// machine's own user. For manifests of others, and for files that came with a submission, the caller decides what may
/// be read, opens the file and calls [`read`]. Reads the head of a file, and reads on only while that leaves the order of
/// dates, a type or a unit open.
///
/// `base_dir` is the folder that relative paths are relative to; `None` for an inquiry that has no folder. `seed` is
/// what a generator draws from unless the manifest gives a `seed` of its own.
///
/// # Errors
/// When the parameters are wrong or the file cannot be read or does not match them.
pub fn open(
    substrate: &Substrate,
    base_dir: Option<&Path>,
    seed: [u8; 32],
) -> Result<Arc<dyn Source>, OpenError> {
    match substrate {
        Substrate::File { path, parameters } => {
            if Table::of(path, parameters).map_err(OpenError::Parameters)?.is_some() {
                let message =
                    "workbooks, Parquet and SQLite are read by `inquisitor run` and by a host alone"
                        .to_owned();
                return Err(OpenError::Malformed { path: path.clone(), message });
            }
            let (file, path) = find(path, base_dir)?;
            file::read(
                Opened { file, path: &path, start: 0, origin: Origin::Finished, stop: Arc::default() },
                parameters,
                |_| {},
            )
        }
        // Only a host has these, because it received or fetched them.
        Substrate::Brought { path, .. } => Err(OpenError::NotFound { path: path.clone() }),
        Substrate::Files { .. } => Err(not_one_file()),
        Substrate::Push { .. } => Err(OpenError::NotFound { path: push::NAME.to_owned() }),
        Substrate::Api { url, .. } | Substrate::Database { url, .. } | Substrate::Stream { url, .. } => {
            Err(OpenError::NotFound { path: url.clone() })
        }
        Substrate::Synthetic { generator, parameters } => synthetic::open(generator, parameters, seed),
    }
}

/// Opens the file at `path`, relative to `base_dir`, and returns it with its whole path. Only for manifests of this
/// machine's own user.
///
/// # Errors
/// When there is none, or it is no file.
pub fn find(path: &str, base_dir: Option<&Path>) -> Result<(File, String), OpenError> {
    let resolved = match base_dir {
        _ if Path::new(path).is_absolute() => PathBuf::from(path),
        Some(base_dir) => base_dir.join(path),
        None => return Err(OpenError::NoBaseDirectory { path: path.to_owned() }),
    };
    let shown = resolved.display().to_string();
    match inquisitor_folder::file(&resolved) {
        Ok(file) => Ok((file, shown)),
        Err(inquisitor_folder::Error::NotFound) => Err(OpenError::NotFound { path: shown }),
        Err(inquisitor_folder::Error::NotAFile(what)) => Err(OpenError::NotAFile { path: shown, what }),
        Err(error) => Err(OpenError::Unavailable { path: shown, message: error.to_string() }),
    }
}

/// What to read of the substrate's file if it is a [`Table`]; `None` if it is text, or there is no file.
///
/// # Errors
/// When the parameters are wrong.
pub fn table(substrate: &Substrate) -> Result<Option<Table>, OpenError> {
    match substrate {
        Substrate::File { path, parameters } | Substrate::Brought { path, parameters, .. } => {
            Table::of(path, parameters).map_err(OpenError::Parameters)
        }
        Substrate::Api { parameters, .. } => {
            Table::of(api::NAME, &api::of_file(parameters)).map_err(OpenError::Parameters)
        }
        _ => Ok(None),
    }
}

/// Like [`table`], once the substrate's file is open. Only then is it certain whether the file is a workbook.
///
/// # Errors
/// When the parameters are wrong.
pub fn table_in(substrate: &Substrate, file: &File) -> Result<Option<Table>, OpenError> {
    match substrate {
        Substrate::File { path, parameters } | Substrate::Brought { path, parameters, .. } => {
            Table::of_content(path, parameters, file).map_err(OpenError::Parameters)
        }
        _ => table(substrate),
    }
}

/// The source of a file of text that is already open: the one that the substrate names, or one with rows that were pushed
/// or fetched. Nothing is opened by name. If somebody still appends to the file (`is_growing`), a last line without an end is
/// left for later. All reading ends soon after `stop` is set, so it may run on a thread that cannot be interrupted.
///
/// # Errors
/// When the parameters are wrong or the file does not match them.
pub fn read(
    file: File,
    substrate: &Substrate,
    is_growing: bool,
    stop: Arc<AtomicBool>,
) -> Result<Arc<dyn Source>, OpenError> {
    read_rows(file, substrate, None, is_growing, stop)
}

/// Like [`read`]. If `format` is given, the file has the rows that were taken out of such a [`table`].
///
/// # Errors
/// When the parameters are wrong or the file does not match them.
pub fn read_rows(
    file: File,
    substrate: &Substrate,
    format: Option<Format>,
    is_growing: bool,
    stop: Arc<AtomicBool>,
) -> Result<Arc<dyn Source>, OpenError> {
    let mut origin = Origin::Live;
    let (path, parameters) = match substrate {
        Substrate::File { path, parameters } | Substrate::Brought { path, parameters, .. } => {
            origin = if is_growing { Origin::Growing } else { Origin::Finished };
            (path.as_str(), parameters.clone())
        }
        Substrate::Push { parameters } => (push::NAME, push::of_file(parameters)),
        Substrate::Api { parameters, .. } => (api::NAME, api::of_file(parameters)),
        Substrate::Database { parameters, .. } => (database::NAME, database::of_file(parameters)),
        Substrate::Stream { parameters, .. } => (stream::NAME, stream::of_file(parameters)),
        Substrate::Files { .. } => return Err(not_one_file()),
        Substrate::Synthetic { generator, .. } => {
            return Err(OpenError::NotFound { path: generator.clone() });
        }
    };
    let opened = Opened { file, path, start: 0, origin, stop };
    match format {
        None => file::read(opened, &parameters, |_| {}),
        Some(format) => table::read(opened, format, &parameters),
    }
}

/// The caller opens each file of a list, and joins them with [`concatenate`].
fn not_one_file() -> OpenError {
    let message = "a list of files is read only in an inquiry; name one file".to_owned();
    OpenError::Parameters(vec![ParameterProblem { pointer: "/path".to_owned(), message }])
}

/// What is wrong with a substrate as the manifest gives it, without opening anything. Empty if all is right.
pub fn check_parameters(substrate: &Substrate) -> Vec<ParameterProblem> {
    match substrate {
        Substrate::File { path, parameters } | Substrate::Brought { path, parameters, .. } => {
            match Table::of(path, parameters) {
                Ok(Some(_)) => Vec::new(),
                Ok(None) => file::check(path, parameters, Origin::Finished).err().unwrap_or_default(),
                Err(problems) => problems,
            }
        }
        Substrate::Files { files, parameters } => {
            // Only the extension of a path matters here.
            let mut seen = BTreeSet::new();
            let kinds = files.iter().filter(|file| seen.insert(Path::new(&file.path).extension()));
            let mut problems = kinds.map(|file| check_parameters(&file.clone().source(parameters.clone())));
            problems.find(|problems| !problems.is_empty()).unwrap_or_default()
        }
        Substrate::Push { parameters } => push::check(parameters),
        Substrate::Api { parameters, .. } => api::check(parameters),
        Substrate::Database { parameters, .. } => database::check(parameters),
        Substrate::Stream { parameters, .. } => stream::check(parameters),
        Substrate::Synthetic { generator, parameters } => synthetic::check(generator, parameters),
    }
}
