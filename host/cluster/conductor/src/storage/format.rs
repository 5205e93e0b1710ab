//! The data format on disk: the marker file of a data directory, and the version numbers that belong to each
//! data format.
//!
//! Four things, called parts here, have their own version numbers: log entries, snapshots, backups and the
//! protocol. Up to data format 2, these numbers are independent. From there on, each number rises by one with
//! each data format. So an older program refuses each newer part through a version check that it already has.

use std::io::Write as _;
use std::path::Path;

use inquisitor_os::file::{persist, sync_dir};
use inquisitor_values::DataFormat;

use crate::error::{ConductorError, Result};
use crate::storage::files::none_if_missing;
use crate::storage::spare;

/// The name of the file that marks a directory as a data directory. The first start writes this file before
/// anything else, so that an interrupted first start can be repeated.
pub(crate) const MARKER: &str = "inquisitor-data";
/// Prefix of the marker's temporary file, which may stay behind after an interrupted start.
pub(crate) const MARKER_DRAFT: &str = ".inquisitor-data-";
const MARKER_PREFIX: &str = "inquisitor data directory, format ";

/// Maps data formats to the version numbers of one part, such as snapshots or backups. The value is the
/// part's version number in data format 2.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Numbering(u16);

/// The versions of log entries. Version 2 added the texts of manifests, 3 pushed rows, and 4 the removal of
/// inquiries. Version 5 added small attachments inside records, the removal of readings, and the count of
/// inquiries by manifest. Version 6 added one ledger entry for many rounds. Version 7 added small reports
/// inside the conclusion, and the rules `WEIGHS_PLANS` and `TRACKS_UNREAD_ROWS` in [`crate::legacy`].
pub(crate) const LOG_ENTRY: Numbering = Numbering(7);
/// The versions of snapshots. Version 2 added the table of manifests, and 3 the tables of pushed rows.
/// Version 4 added the tables of inquiries by manifest and of removed readings, and 5 the tables of gathered
/// rounds. Since version 6, values are compressed as in the state file.
pub(crate) const SNAPSHOT: Numbering = Numbering(6);
/// The numbering of backup formats.
pub(crate) const BACKUP: Numbering = Numbering(1);
/// The numbering of the versions of the protocol between members.
pub(crate) const PROTOCOL: Numbering = Numbering(1);

impl Numbering {
    /// Returns the version number that this part (such as backups or the protocol) has in a data format. The
    /// data format must be 2 or later.
    pub(crate) const fn number(self, format: DataFormat) -> u16 {
        self.0 + format.0.saturating_sub(DataFormat::UNNAMED.0)
    }

    /// Returns the data format of a part with this version number. Older versions count as format 2, because
    /// they are converted to it when they are read.
    pub(crate) const fn format(self, number: u16) -> DataFormat {
        DataFormat(DataFormat::UNNAMED.0.saturating_add(number.saturating_sub(self.0)))
    }

    /// Like [`Self::format`], but fails if the number is newer than this program reads. `what` names the part
    /// for the error message.
    pub(crate) fn readable(self, number: u32, what: impl FnOnce() -> String) -> Result<DataFormat> {
        let supported = self.number(DataFormat::NEWEST);
        match u16::try_from(number) {
            Ok(number) if number <= supported => Ok(self.format(number)),
            _ => {
                Err(ConductorError::NewerFormat { what: what(), found: number, supported: supported.into() })
            }
        }
    }
}

fn number_in(marker: &str) -> Option<u16> {
    marker.trim_end().strip_prefix(MARKER_PREFIX)?.parse().ok()
}

/// Restores a marker that is missing, unreadable or has gone back, and returns whether it did. A higher number stays,
/// because a later release may have written it.
pub(crate) fn repair_marker(dir: &Path) -> Result<bool> {
    spare::repair(&dir.join(MARKER), |found, spare| number_in(found) < number_in(spare))
}

/// Reads the data format from a directory's marker file. Returns `None` if there is no marker file.
pub(crate) fn marked(dir: &Path) -> Result<Option<DataFormat>> {
    let marker = dir.join(MARKER);
    let text =
        none_if_missing(std::fs::read_to_string(&marker)).map_err(ConductorError::io("read", &marker))?;
    let Some(text) = text else { return Ok(None) };
    match number_in(&text) {
        Some(found) if DataFormat(found) <= DataFormat::NEWEST => Ok(Some(DataFormat(found))),
        Some(found) => Err(ConductorError::NewerFormat {
            what: format!("the data directory {}", dir.display()),
            found: found.into(),
            supported: DataFormat::NEWEST.0.into(),
        }),
        None => Err(ConductorError::NotOurs {
            dir: dir.to_owned(),
            problem: format!("its file `{MARKER}` is not what this program writes"),
        }),
    }
}

/// Durably marks a directory with a data format, unless it is already marked with that format or a later one.
/// From then on, programs that do not read the format refuse the directory.
pub(crate) fn mark(dir: &Path, format: DataFormat) -> Result<()> {
    if marked(dir)? >= Some(format) {
        return Ok(());
    }
    let marker = &dir.join(MARKER);
    let failed = || ConductorError::io("write", marker);
    let mut file = tempfile::Builder::new().prefix(MARKER_DRAFT).tempfile_in(dir).map_err(failed())?;
    file.write_all(format!("{MARKER_PREFIX}{format}\n").as_bytes()).map_err(failed())?;
    file.as_file().sync_all().map_err(failed())?;
    persist(file, marker).map_err(failed())?;
    sync_dir(dir).map_err(ConductorError::io("sync", dir))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Released versions of the program compare these numbers with their own, so the numbers must not change.
    #[test]
    fn each_part_has_its_released_number_in_format_2_and_the_next_in_format_3() {
        let parts = [LOG_ENTRY, SNAPSHOT, BACKUP, PROTOCOL];
        assert_eq!(parts.map(|part| part.number(DataFormat::UNNAMED)), [7, 6, 1, 1]);
        assert_eq!(parts.map(|part| part.number(DataFormat(3))), [8, 7, 2, 2]);
        assert_eq!([2, 7, 8].map(|number| LOG_ENTRY.format(number).0), [2, 2, 3]);
    }

    #[test]
    fn a_marker_never_goes_back() {
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(marked(dir.path()).unwrap(), None);
        for (format, found) in [(2, 2), (3, 3), (2, 3)] {
            mark(dir.path(), DataFormat(format)).unwrap();
            assert_eq!(marked(dir.path()).unwrap(), Some(DataFormat(found)));
        }
    }
}
