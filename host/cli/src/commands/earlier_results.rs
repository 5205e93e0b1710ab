//! Moves the results of an earlier run aside, so that a refused run leaves no other unit's result under its file names.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use crate::earlier_file::move_aside;
use crate::input;
use crate::new_file::is_bundle;

/// The number of bytes in which a CSV or JUnit file shows what it is.
const HEAD_BYTES: u64 = 128;

/// The files that a run was asked to write.
#[derive(Default)]
pub(super) struct EarlierResults<'a> {
    pub(super) readings: Option<&'a Path>,
    pub(super) junit: Option<&'a Path>,
    pub(super) bundle: Option<&'a Path>,
}

impl EarlierResults<'_> {
    /// Moves each regular file aside that holds a result of its kind, unless the manifest reads that file. `manifest` is
    /// `None` if it cannot be read.
    pub(super) fn move_aside(&self, manifest: Option<&input::Text>) -> anyhow::Result<()> {
        let readings = move_if(self.readings, manifest, |path| head(path).starts_with("inquiry,"));
        let junit = move_if(self.junit, manifest, |path| head(path).contains("?>\n<testsuites "));
        let bundle = move_if(self.bundle, manifest, is_bundle);
        readings.and(junit).and(bundle)
    }
}

fn move_if(
    path: Option<&Path>,
    manifest: Option<&input::Text>,
    is_result: fn(&Path) -> bool,
) -> anyhow::Result<()> {
    let Some(path) = path else { return Ok(()) };
    let is_regular = path.symlink_metadata().is_ok_and(|there| there.is_file());
    if !is_regular || !is_result(path) || manifest.is_some_and(|manifest| may_read(manifest, path)) {
        return Ok(());
    }
    move_aside(path)
}

/// Returns the beginning of a file, or nothing if the file cannot be read.
fn head(path: &Path) -> String {
    let mut bytes = Vec::new();
    let _ = File::open(path).and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut bytes));
    String::from_utf8_lossy(&bytes).into_owned()
}

fn may_read(manifest: &input::Text, path: &Path) -> bool {
    let Ok(file) = path.canonicalize() else { return true };
    let is_file = |name: &str| manifest.folder.join(name).canonicalize().is_ok_and(|named| named == file);
    // A manifest with mistakes does not list all its files, so every word outside a comment counts as a path.
    let lines = manifest.text.lines().filter_map(|line| line.split('#').next());
    let mut words = lines.flat_map(|line| line.split([':', ',', '"', '\'', '[', ']', '{', '}']));
    manifest.parsed().files().into_iter().any(|name| is_file(&name))
        || words.any(|word| is_file(word.trim().trim_start_matches("- ")))
}
