//! A file that appears under its name only when it is complete.

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use inquisitor_proof::Bundle;
use inquisitor_report::printable;
use tempfile::NamedTempFile;

use crate::earlier_file::{move_aside, move_aside_unless_equal};
use crate::print;

pub(crate) struct NewFile {
    draft: NamedTempFile,
    path: PathBuf,
}

impl NewFile {
    pub(crate) fn begin(path: &Path) -> anyhow::Result<Self> {
        // Refuse anything but a regular file, because the final rename would replace a device or a pipe too.
        if path.metadata().is_ok_and(|there| !there.is_file()) || path == Path::new("-") {
            bail!("{} is not a plain file; choose another name", path.display());
        }
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        if !folder.is_dir() {
            bail!("{}: there is no folder {}", cannot(path), folder.display());
        }
        // `tempfile` would make the file private, but it should get the permissions of any other new file.
        let draft = tempfile::Builder::new().make_in(folder, |draft| File::create_new(draft));
        // Keep only the error's kind, because its message would name the temporary file.
        let draft =
            draft.map_err(|error| std::io::Error::from(error.kind())).with_context(|| cannot(path))?;
        Ok(Self { draft, path: path.to_owned() })
    }

    /// Starts a bundle file. An existing file with content is replaced only if it is a bundle or a report.
    /// Otherwise a mistake such as `--bundle *.csv` would displace a logger's export.
    pub(crate) fn bundle(path: &Path) -> anyhow::Result<Self> {
        let new = Self::begin(path)?;
        if path.metadata().is_ok_and(|there| there.len() > 0) && !is_bundle(path) {
            bail!("the bundle would overwrite {}, which is no bundle; choose another name", path.display());
        }
        Ok(new)
    }

    pub(crate) fn is_pdf(&self) -> bool {
        is_pdf(&self.path)
    }

    pub(crate) fn write(&mut self, bytes: &[u8]) -> anyhow::Result<()> {
        self.draft.write_all(bytes).with_context(|| cannot(&self.path))
    }

    /// Returns an additional handle for writing to the file.
    pub(crate) fn handle(&self) -> anyhow::Result<File> {
        self.draft.as_file().try_clone().with_context(|| cannot(&self.path))
    }

    /// Flushes the file to disk, and renames it to its final name.
    pub(crate) fn persist(self) -> anyhow::Result<PathBuf> {
        self.draft.as_file().sync_all().with_context(|| cannot(&self.path))?;
        self.draft.persist(&self.path).with_context(|| cannot(&self.path))?;
        Ok(self.path)
    }

    /// Moves an earlier file aside now, so that nobody takes it for the result if the command fails.
    pub(crate) fn clear_name(&self) -> anyhow::Result<()> {
        move_aside(&self.path)
    }

    /// Moves an earlier file aside, renames this one to its final name, and tells the user that it was written.
    pub(crate) fn finish(self) -> anyhow::Result<()> {
        let content = self.draft.reopen().with_context(|| cannot(&self.path))?;
        move_aside_unless_equal(&self.path, content)?;
        note_written(&self.persist()?);
        Ok(())
    }
}

/// Like [`NewFile::finish`], but writes straight to `path`, which may therefore be a link or a device.
pub(crate) fn write_in_place(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    move_aside_unless_equal(path, bytes)?;
    std::fs::write(path, bytes).with_context(|| cannot(path))?;
    note_written(path);
    Ok(())
}

fn note_written(path: &Path) {
    print::note(&printable(&format!("wrote {}", path.display())));
}

/// Returns whether a file is a bundle, or a report that can carry one.
pub(crate) fn is_bundle(path: &Path) -> bool {
    File::open(path).is_ok_and(Bundle::begins) || (is_pdf(path) && inquisitor_check::is_report(path))
}

pub(crate) fn is_pdf(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("pdf"))
}

fn cannot(path: &Path) -> String {
    format!("cannot write {}", path.display())
}
