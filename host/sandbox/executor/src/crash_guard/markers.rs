//! Stores a marker for each piece of running work, as one line of a shared file. Overwriting a line costs far
//! less than creating and removing a file.
//!
//! The file is not synced, because a power failure is no evidence that a step crashes the host.

use std::collections::HashMap;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use inquisitor_os::file::Positioned as _;
use inquisitor_values::{TimeSpan, Timestamp};

/// The length of every line in bytes. The page size is a multiple of this length, so no line crosses a page,
/// and a crash never leaves a partly written line.
const LINE: usize = 128;
/// The age after which a marker is considered stale, because its work is assumed never to run again.
const MAX_AGE: TimeSpan = TimeSpan::from_days(30);

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Marker {
    /// The number of hosts that crashed while running the work. This host is counted in advance, because it
    /// cannot update the marker after a crash.
    pub(super) crashes: u32,
    /// Whether the work ran while no other work that is suspected of crashing the host was running.
    pub(super) was_alone: bool,
}

pub(super) struct Markers {
    file: File,
    /// The markers left by earlier processes, each with its line number, keyed by the name of the work.
    left: HashMap<String, (usize, Marker)>,
    free: Vec<usize>,
    lines: usize,
}

impl Markers {
    pub(super) fn open(folder: &Path) -> io::Result<Self> {
        std::fs::create_dir_all(folder)?;
        let mut file = File::options()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .open(folder.join("markers"))?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        let mut markers = Self { file, left: HashMap::new(), free: Vec::new(), lines: bytes.len() / LINE };
        for (line, text) in bytes.as_chunks::<LINE>().0.iter().enumerate() {
            match parse(text).filter(|(name, _)| !markers.left.contains_key(*name)) {
                Some((name, marker)) => drop(markers.left.insert(name.to_owned(), (line, marker))),
                None => markers.remove(line),
            }
        }
        Ok(markers)
    }

    /// The marker that an earlier process left for this work.
    pub(super) fn left(&self, name: &str) -> Marker {
        self.left.get(name).map(|(_, marker)| *marker).unwrap_or_default()
    }

    /// Marks work as running, and replaces any marker that an earlier process left for it. Returns the
    /// marker's line.
    pub(super) fn add(&mut self, name: &str, marker: Marker) -> usize {
        let line =
            self.left.remove(name).map(|(line, _)| line).or_else(|| self.free.pop()).unwrap_or(self.lines);
        self.lines = self.lines.max(line + 1);
        self.set(line, name, marker);
        line
    }

    pub(super) fn set(&self, line: usize, name: &str, Marker { crashes, was_alone }: Marker) {
        self.write(line, &format!("{name} {crashes} {was_alone} {}", Timestamp::now().as_nanos()));
    }

    pub(super) fn remove(&mut self, line: usize) {
        self.write(line, "");
        self.free.push(line);
    }

    fn write(&self, line: usize, text: &str) {
        let mut bytes = [b' '; LINE];
        bytes.iter_mut().zip(text.bytes()).for_each(|(place, byte)| *place = byte);
        bytes[LINE - 1] = b'\n';
        if let Err(error) = self.file.write_all_at(&bytes, (line * LINE) as u64) {
            tracing::warn!(%error, "cannot note which steps run");
        }
    }
}

fn parse(line: &[u8]) -> Option<(&str, Marker)> {
    let mut words = str::from_utf8(line).ok()?.split_whitespace();
    let name = words.next()?;
    let marker = Marker { crashes: words.next()?.parse().ok()?, was_alone: words.next()?.parse().ok()? };
    let written = Timestamp::from_nanos(words.next()?.parse().ok()?);
    if Timestamp::now().since(written) < MAX_AGE { Some((name, marker)) } else { None }
}
