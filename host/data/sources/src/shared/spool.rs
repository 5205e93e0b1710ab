//! Writes rows into a temporary file as they arrive. The file has no name, and is deleted when it is closed.

use std::fs::File;
use std::io::{Seek as _, Write as _};

use inquisitor_os::disk::AsHandle;
use inquisitor_os::file::create_in_memory;
use inquisitor_resources::threads::Threads;
use inquisitor_values::Failure;
use tokio::io::AsyncWriteExt as _;

use crate::disk_slot::{CHUNK, DiskSlot};
use crate::failure::{failed, unavailable};

/// The maximum total size of the rows, in bytes.
const MAX_BYTES: usize = 1 << 30;

/// A temporary file to which JSON lines are appended.
pub(crate) struct Spool {
    slot: DiskSlot,
    file: tokio::fs::File,
    chunk: Vec<u8>,
    written: usize,
}

impl Spool {
    pub(crate) fn new(slot: DiskSlot) -> Result<Self, Failure> {
        let file = tempfile::tempfile().map_err(unavailable)?;
        Ok(Self { slot, file: file.into(), chunk: Vec::new(), written: 0 })
    }

    /// Appends one or more rows. Each row must end with a line break.
    pub(crate) async fn push(&mut self, row: &[u8]) -> Result<(), Failure> {
        self.chunk.extend_from_slice(row);
        if self.chunk.len() < CHUNK {
            return Ok(());
        }
        self.written += self.chunk.len();
        if self.written > MAX_BYTES {
            return Err(failed(format!("there are more than {MAX_BYTES} bytes of rows; ask for less")));
        }
        self.slot.take_for(self.written as u64).await;
        check_room(&self.file)?;
        self.file.write_all(&self.chunk).await.map_err(unavailable)?;
        self.chunk.clear();
        Ok(())
    }

    /// Writes the buffered rows, and returns the file rewound to its start.
    pub(crate) async fn finish(mut self) -> Result<File, Failure> {
        self.file.write_all(&self.chunk).await.map_err(unavailable)?;
        self.file.flush().await.map_err(unavailable)?;
        let mut file = self.file.into_std().await;
        file.rewind().map_err(unavailable)?;
        Ok(file)
    }
}

/// Writes `parts` into a temporary file, skipping the first `start` bytes of each part.
pub(crate) async fn spool_parts(
    threads: &Threads,
    parts: Vec<Vec<u8>>,
    start: usize,
) -> Result<File, Failure> {
    let bytes: usize = parts.iter().map(Vec::len).sum();
    let fill = move |mut file: File| {
        for part in parts {
            file.write_all(part.get(start..).unwrap_or_default())?;
        }
        file.rewind().map(|()| file)
    };
    // For a small file, the disk would cost a page and a switch of threads.
    if bytes < CHUNK
        && let Some(file) = create_in_memory()
    {
        return fill(file).map_err(unavailable);
    }
    let written = threads.spawn_blocking(move || fill(tempfile::tempfile()?));
    written.await.map_err(unavailable)?.map_err(unavailable)
}

/// Fails if the disk that holds `file` is almost full.
pub(crate) fn check_room(file: impl AsHandle) -> Result<(), Failure> {
    match inquisitor_folder::has_room_for_large_data(file) {
        Ok(false) => Err(unavailable("the disk of this host is almost full")),
        // Also continue if the check fails, because not every system reports its free space.
        _ => Ok(()),
    }
}
