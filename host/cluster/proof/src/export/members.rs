//! Writes the members (files) of a bundle on a blocking thread. The signed list of members is written last.

use std::collections::BTreeSet;
use std::io::Write;

use bytes::Bytes;
use inquisitor_ledger::{Hash, Signer};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::Timestamp;

use super::error::{ExportError, Result};
use crate::archive::Writer;
use crate::layout;
use crate::masked::MASKED;

pub(super) struct Members {
    /// The writer. It is `None` while a member is being written, and after a write has failed.
    writer: Option<Writer<Box<dyn Write + Send>>>,
    paths: BTreeSet<String>,
    /// The text of `contents.txt`, which lists the members with their digests.
    contents: String,
    /// The text of [`MASKED`].
    masked: String,
}

impl Members {
    /// Starts a bundle. `time` is the time of the finding, and becomes the modification time of all members.
    pub(super) fn new(output: Box<dyn Write + Send>, time: Timestamp) -> Self {
        let writer = Writer::new(output, u64::try_from(time.as_secs()).unwrap_or(0));
        let contents = format!("{}\n", layout::HEADER);
        Self { writer: Some(writer), paths: BTreeSet::new(), contents, masked: String::new() }
    }

    pub(super) fn has(&self, path: &str) -> bool {
        self.paths.contains(path)
    }

    /// Adds a member, unless a member with this path already exists.
    pub(super) async fn add(&mut self, path: impl Into<String>, bytes: impl Into<Bytes>) -> Result<()> {
        let path = path.into();
        let bytes = bytes.into();
        if !self.paths.insert(path.clone()) {
            return Ok(());
        }
        let mut writer = self.take_writer()?;
        let write = move || {
            writer.add(&path, &bytes).map(|()| (writer, format!("{}  {path}\n", Hash::digest(&bytes))))
        };
        let (writer, line) = spawn_blocking(write).await??;
        self.writer = Some(writer);
        self.contents.push_str(&line);
        Ok(())
    }

    /// Adds a member that lacks secrets which the stored one has.
    pub(super) async fn add_masked(&mut self, path: String, bytes: Vec<u8>) -> Result<()> {
        self.masked.push_str(&path);
        self.masked.push('\n');
        self.add(path, bytes).await
    }

    pub(super) async fn finish(mut self, signer: &Signer) -> Result<()> {
        if !self.masked.is_empty() {
            self.add(MASKED, self.masked.clone()).await?;
        }
        self.add(layout::CONTENTS, signer.sign(&self.contents)).await?;
        let writer = self.take_writer()?;
        Ok(spawn_blocking(move || writer.finish()).await??)
    }

    fn take_writer(&mut self) -> Result<Writer<Box<dyn Write + Send>>> {
        self.writer.take().ok_or_else(|| ExportError::Damaged("an earlier member was not written".to_owned()))
    }
}
