//! Decides which of the given files are logger exports. Every other file is listed as not read.

use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};

use inquisitor_report::REPORT_TAIL;

use crate::options::{Options, selects};

/// File extensions of documents and pictures. A file with any other extension may hold readings, so the check
/// reads it or asks about it.
#[rustfmt::skip]
const NO_EXPORTS: &[&str] = &[
    "doc", "docx", "odt", "rtf", "ppt", "pptx", "odp", "md", "html", "eml", "msg", "yaml", "yml", "ini", "lnk", "zst",
    "jpg", "jpeg", "png", "gif", "bmp", "tif", "tiff", "heic", "webp", "svg",
];

/// A file that is to be checked.
#[derive(Debug, Clone)]
pub struct Input {
    /// The path from which the file's content is read.
    pub file: PathBuf,
    /// The file name that the user sees.
    pub name: String,
    /// The path that the manifest uses for the file.
    pub path_in_manifest: String,
}

impl Input {
    /// Returns the names by which an option may select this file: the path with its folder, the file name,
    /// and the file name without its extension.
    pub(crate) fn names(&self) -> [&str; 3] {
        let own = self.name.rsplit('/').next().unwrap_or_default();
        [&self.name, own, own.rsplit_once('.').map_or(own, |(stem, _)| stem)]
    }

    fn ending(&self) -> String {
        self.names()[1].rsplit_once('.').map(|(_, ending)| ending.to_lowercase()).unwrap_or_default()
    }

    /// Returns the reason to skip this file, or `None` if it should be read. `all` lists every file of the
    /// check.
    pub(crate) fn why_left_out(&self, all: &[Self], options: &Options) -> Option<&'static str> {
        let ending = self.ending();
        let is_its_export = |other: &Self| {
            let own = other.ending();
            own != "pdf"
                && !NO_EXPORTS.contains(&own.as_str())
                && Path::new(&other.name).with_extension("") == Path::new(&self.name).with_extension("")
        };
        match () {
            () if options.reading.skip.iter().any(|skipped| selects(skipped, &self.names())) => {
                Some("skipped")
            }
            () if all.len() == 1 => None,
            () if NO_EXPORTS.contains(&ending.as_str())
                || is_lock_file(self.names()[1])
                || self.names()[1].eq_ignore_ascii_case("thumbs.db") =>
            {
                Some("no export")
            }
            () if ["pdf", "json"].contains(&ending.as_str()) && is_report(&self.file) => {
                Some("an earlier report")
            }
            () if ending == "pdf" && all.iter().any(is_its_export) => Some("the PDF beside an export"),
            () => None,
        }
    }
}

/// Returns whether this is the name of the file that a spreadsheet program keeps beside an open workbook.
pub fn is_lock_file(name: &str) -> bool {
    name.starts_with("~$")
}

/// Returns whether a file is a report that Inquisitor wrote.
pub fn is_report(path: &Path) -> bool {
    let tail = || {
        let (mut file, mut tail) = (path.is_file().then(|| File::open(path))?.ok()?, Vec::new());
        file.seek(SeekFrom::Start(file.metadata().ok()?.len().saturating_sub(REPORT_TAIL as u64))).ok()?;
        file.read_to_end(&mut tail).ok().map(|_| tail)
    };
    tail().is_some_and(|tail| inquisitor_report::is_report(&tail))
}
