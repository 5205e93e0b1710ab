//! Moves a file out of the way of a new one, so that no command destroys an earlier result.

use std::fs::File;
use std::io::{self, BufReader, Read};
use std::path::Path;

use anyhow::Context as _;
use inquisitor_report::printable;

use crate::print;

/// Ends the name of a file that was moved aside. No pattern such as `*.xml` matches that name.
const ENDING: &str = "earlier";

/// Renames the regular file at `path`, if there is one with content. Tells the user if it did. The new name
/// has the time at which the file was written, as in `record.tar.20260302T081500Z.earlier`.
pub(crate) fn move_aside(path: &Path) -> anyhow::Result<()> {
    let Ok(metadata) = path.symlink_metadata() else { return Ok(()) };
    if !metadata.is_file() || metadata.len() == 0 {
        return Ok(());
    }
    let written = metadata.modified().ok().and_then(|time| jiff::Timestamp::try_from(time).ok());
    let written = written.unwrap_or_else(jiff::Timestamp::now).strftime("%Y%m%dT%H%M%SZ").to_string();
    let mut aside = path.with_added_extension(format!("{written}.{ENDING}"));
    let mut number = 1;
    while aside.symlink_metadata().is_ok() {
        number += 1;
        aside = path.with_added_extension(format!("{written}-{number}.{ENDING}"));
    }
    std::fs::rename(path, &aside)
        .with_context(|| format!("cannot move the earlier {} aside", path.display()))?;
    print::note(&printable(&format!("moved the earlier {} to {}", path.display(), aside.display())));
    Ok(())
}

/// Like [`move_aside`], unless the file already has the content that is about to replace it.
pub(crate) fn move_aside_unless_equal(path: &Path, content: impl Read) -> anyhow::Result<()> {
    if !path.is_file() || is_equal(path, content).unwrap_or(false) {
        return Ok(());
    }
    move_aside(path)
}

fn is_equal(path: &Path, content: impl Read) -> io::Result<bool> {
    let mut earlier = BufReader::new(File::open(path)?).bytes();
    for byte in BufReader::new(content).bytes() {
        if earlier.next().transpose()? != Some(byte?) {
            return Ok(false);
        }
    }
    Ok(earlier.next().is_none())
}

/// Returns whether a file has the name of one that was moved aside.
pub(crate) fn is_moved_aside(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending == ENDING)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_earlier_file_is_kept_and_an_equal_one_is_not_copied() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("record.tar");
        for content in ["first", "second", "second", "sec"] {
            move_aside_unless_equal(&path, content.as_bytes()).unwrap();
            std::fs::write(&path, content).unwrap();
        }
        let files = folder.path().read_dir().unwrap().map(|entry| entry.unwrap().path());
        let mut kept: Vec<String> = files
            .filter(|file| is_moved_aside(file))
            .map(|file| std::fs::read_to_string(file).unwrap())
            .collect();
        kept.sort();
        assert_eq!(kept, ["first", "second"]);
    }
}
