//! Reads and writes the tar file of a bundle.

use std::collections::BTreeMap;
use std::io::{self, BufRead, Read, Write};

use bytes::Bytes;
use inquisitor_report::appendix::Attached;
use tar::{Builder, EntryType, Header};

use crate::layout::{CONTENTS, README};

/// The maximum size of a bundle. A verifier holds the whole bundle in memory.
pub const MAX_BUNDLE_BYTES: u64 = 1 << 30;
/// The maximum number of members, which are the files in a bundle's tar archive.
pub const MAX_MEMBERS: usize = 200_000;
const MAX_PATH_BYTES: usize = 255;
/// The maximum tar overhead per member. It covers one header block, up to two more blocks for a long name,
/// and up to one block of padding.
const MEMBER_OVERHEAD: u64 = 4 * 512;

/// Why a bundle cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// The bundle exceeds the limit on its size or on its number of members.
    #[error("a bundle has at most {} MiB and {MAX_MEMBERS} members", .0 >> 20)]
    TooLarge(u64),
    /// The file is a PDF that has no bundle attached.
    #[error("this PDF has no bundle attached, or another program has saved it; give its bundle too")]
    PlainPdf,
    /// A member is not a regular file, or its path is too long. Examples of other file types are links and
    /// devices.
    #[error("the member {0:?} is not a plain file with a path of at most {MAX_PATH_BYTES} bytes")]
    NotPlain(String),
    /// The archive has two members with the same path. Different tar programs would disagree on which of the
    /// two counts.
    #[error("it has the member {0:?} twice")]
    Twice(String),
    /// The file does not start with a valid tar header.
    #[error("it is not a tar file; if it is compressed, decompress it first")]
    NotTar,
    /// The file is a tar file, but not a bundle.
    #[error("it has no {CONTENTS}")]
    NoContents,
    /// The file is damaged, or the disk has failed.
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// The members (files) of a bundle, which have not been verified yet.
#[derive(Debug, Clone, Default)]
pub struct Bundle {
    pub(crate) members: BTreeMap<String, Bytes>,
    /// The PDF that the bundle was attached to, if any.
    pub(crate) carrier: Option<Carrier>,
}

#[derive(Debug, Clone)]
pub(crate) struct Carrier {
    /// The SHA-256 of the PDF as it was before its signatures and the bundle were added.
    pub(crate) digest: String,
    /// If the PDF has a page of signatures, its SHA-256 with that page.
    pub(crate) signed_copy: Option<String>,
    /// Whether other data were appended to the PDF in addition to the bundle.
    pub(crate) has_more: bool,
}

impl Bundle {
    /// Reads an untrusted tar file, or a PDF with a tar file attached. The PDF and the tar file may each have
    /// at most `limit` bytes. Nothing is unpacked to the disk.
    ///
    /// # Errors
    /// Fails if the input is neither of these, exceeds a limit, or has a kind of member that bundles never
    /// contain.
    pub fn read(mut input: impl BufRead, limit: u64) -> Result<Self, ArchiveError> {
        if !input.fill_buf()?.starts_with(b"%PDF") {
            return Ok(Self { members: unpack(input, limit)?, carrier: None });
        }
        let mut file = Vec::new();
        if input.take(limit + 1).read_to_end(&mut file)? as u64 > limit {
            return Err(ArchiveError::TooLarge(limit));
        }
        let mut attached = Attached::find(&file).ok_or(ArchiveError::PlainPdf)?;
        let members = unpack(&mut attached.bundle, limit)?;
        let original = inquisitor_report::signed_copy::original(attached.report);
        Ok(Self {
            members,
            carrier: Some(Carrier {
                digest: inquisitor_manifest::digest(original.unwrap_or(attached.report)),
                signed_copy: original.map(|_| inquisitor_manifest::digest(attached.report)),
                has_more: !attached.is_all(),
            }),
        })
    }

    /// Returns whether a file begins like a bundle written by this program.
    pub fn begins(mut file: impl Read) -> bool {
        let mut start = [0; README.len() + 1];
        file.read_exact(&mut start).is_ok() && start.strip_suffix(&[0]) == Some(README.as_bytes())
    }
}

fn unpack(tar: impl Read, limit: u64) -> Result<BTreeMap<String, Bytes>, ArchiveError> {
    let mut archive = tar::Archive::new(tar.take(limit + 1));
    let members = members(&mut archive);
    if archive.into_inner().limit() == 0 {
        return Err(ArchiveError::TooLarge(limit));
    }
    without_folder(members?)
}

/// Strips the enclosing folder from the members' paths. Somebody may have unpacked the bundle into a folder
/// and then packed that folder.
fn without_folder(members: BTreeMap<String, Bytes>) -> Result<BTreeMap<String, Bytes>, ArchiveError> {
    let folders = members.keys().filter_map(|path| path.strip_suffix(CONTENTS));
    let folder = folders.min_by_key(|folder| folder.len()).ok_or(ArchiveError::NoContents)?.to_owned();
    let within =
        |path: String| path.strip_prefix(&folder).map_or_else(|| format!("../{path}"), str::to_owned);
    Ok(members.into_iter().map(|(path, bytes)| (within(path), bytes)).collect())
}

fn members(archive: &mut tar::Archive<impl Read>) -> Result<BTreeMap<String, Bytes>, ArchiveError> {
    let mut members = BTreeMap::new();
    // Read past the end-of-archive marker, so that no members can hide behind it.
    archive.set_ignore_zeros(true);
    for entry in archive.entries()? {
        let mut entry = match entry {
            Err(error) if members.is_empty() && error.raw_os_error().is_none() => {
                return Err(ArchiveError::NotTar);
            }
            entry => entry?,
        };
        let (kind, path) = (entry.header().entry_type(), entry.path_bytes());
        let shown = String::from_utf8_lossy(&path[..path.len().min(MAX_PATH_BYTES)]).into_owned();
        match kind {
            EntryType::Directory => continue,
            EntryType::Regular if path.len() <= MAX_PATH_BYTES => {}
            _ => return Err(ArchiveError::NotPlain(shown)),
        }
        if members.len() == MAX_MEMBERS || entry.size() > MAX_BUNDLE_BYTES {
            return Err(ArchiveError::TooLarge(MAX_BUNDLE_BYTES));
        }
        let mut bytes = Vec::new();
        if entry.read_to_end(&mut bytes)? as u64 != entry.size() {
            return Err(io::Error::other(format!("it ends within the member {shown:?}")).into());
        }
        if members.insert(shown.trim_start_matches("./").to_owned(), bytes.into()).is_some() {
            return Err(ArchiveError::Twice(shown));
        }
    }
    Ok(members)
}

/// Writes the members of a bundle. Fails if the bundle would exceed the limits that apply to reading it.
pub(crate) struct Writer<W: Write> {
    tar: Builder<W>,
    members: usize,
    bytes: u64,
    /// The modification time that every member gets, in seconds since the Unix epoch.
    time: u64,
}

impl<W: Write> Writer<W> {
    pub(crate) fn new(output: W, time: u64) -> Self {
        Self { tar: Builder::new(output), members: 0, bytes: MEMBER_OVERHEAD, time }
    }

    pub(crate) fn add(&mut self, path: &str, bytes: &[u8]) -> Result<(), ArchiveError> {
        self.members += 1;
        self.bytes += bytes.len() as u64 + MEMBER_OVERHEAD;
        if self.members > MAX_MEMBERS || self.bytes > MAX_BUNDLE_BYTES {
            return Err(ArchiveError::TooLarge(MAX_BUNDLE_BYTES));
        }
        let mut header = Header::new_gnu();
        header.set_size(bytes.len() as u64);
        header.set_mode(0o644);
        header.set_uid(0);
        header.set_gid(0);
        header.set_mtime(self.time);
        Ok(self.tar.append_data(&mut header, path, bytes)?)
    }

    pub(crate) fn finish(self) -> Result<(), ArchiveError> {
        Ok(self.tar.into_inner()?.flush()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tar(paths: &[&str]) -> Vec<u8> {
        let mut bytes = Vec::new();
        let mut writer = Writer::new(&mut bytes, 0);
        paths.iter().for_each(|path| writer.add(path, &[7; 600]).unwrap());
        writer.finish().unwrap();
        bytes
    }

    fn refusal(bytes: &[u8]) -> String {
        Bundle::read(bytes, MAX_BUNDLE_BYTES).unwrap_err().to_string()
    }

    #[test]
    fn what_was_written_is_read() {
        let long = "inputs/".to_owned() + &"x".repeat(150);
        let bundle = Bundle::read(&tar(&[CONTENTS, &long])[..], MAX_BUNDLE_BYTES).unwrap();
        assert_eq!(bundle.members.keys().collect::<Vec<_>>(), [CONTENTS, &long]);
        assert_eq!(bundle.members[CONTENTS], [7; 600][..]);
    }

    #[test]
    fn a_second_member_of_a_name_is_refused_also_behind_the_end() {
        assert_eq!(refusal(&tar(&["a", "a"])), "it has the member \"a\" twice");
        assert_eq!(refusal(&[tar(&["a"]), tar(&["a"])].concat()), "it has the member \"a\" twice");
    }

    #[test]
    fn a_file_that_is_cut_off_is_refused() {
        assert_eq!(refusal(&tar(&["a"])[..700]), "it ends within the member \"a\"");
    }

    #[test]
    fn links_and_huge_members_are_refused_before_they_are_read() {
        let refused = |kind, size| {
            let mut header = Header::new_gnu();
            header.set_path("a").unwrap();
            header.set_entry_type(kind);
            header.set_size(size);
            header.set_cksum();
            refusal(header.as_bytes())
        };
        assert!(refused(EntryType::Symlink, 0).contains("not a plain file"));
        assert_eq!(refused(EntryType::Regular, 1 << 40), "a bundle has at most 1024 MiB and 200000 members");
    }
}
