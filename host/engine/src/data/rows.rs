//! Writes rows into a temporary file as they arrive.

use std::fs::File;
use std::io::Seek as _;

use inquisitor_journal::Failure;
use tokio::io::AsyncWriteExt as _;

use super::{check_room, failed, unavailable};

/// Most bytes of all rows.
const MAX_BYTES: usize = 1 << 30;
/// Bytes that are written to the disk at once.
pub(super) const CHUNK: usize = 256 << 10;

/// A file of JSON lines that grows.
pub(super) struct Rows {
    file: tokio::fs::File,
    chunk: Vec<u8>,
    written: usize,
}

impl Rows {
    pub(super) fn new() -> Result<Self, Failure> {
        let file = tempfile::tempfile().map_err(unavailable)?;
        Ok(Self { file: file.into(), chunk: Vec::with_capacity(CHUNK), written: 0 })
    }

    /// Append rows. Each ends with a line break.
    pub(super) async fn push(&mut self, row: &[u8]) -> Result<(), Failure> {
        self.chunk.extend_from_slice(row);
        if self.chunk.len() < CHUNK {
            return Ok(());
        }
        self.written += self.chunk.len();
        if self.written > MAX_BYTES {
            return Err(failed(format!("there are more than {MAX_BYTES} bytes of rows; ask for less")));
        }
        check_room(&self.file)?;
        self.file.write_all(&self.chunk).await.map_err(unavailable)?;
        self.chunk.clear();
        Ok(())
    }

    /// The whole file, from its beginning.
    pub(super) async fn finish(mut self) -> Result<File, Failure> {
        self.file.write_all(&self.chunk).await.map_err(unavailable)?;
        self.file.flush().await.map_err(unavailable)?;
        let mut file = self.file.into_std().await;
        file.rewind().map_err(unavailable)?;
        Ok(file)
    }
}
