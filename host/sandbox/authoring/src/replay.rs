//! Replays recorded calls against a plugin.

use std::path::{Path, PathBuf};

use anyhow::{bail, ensure};
use futures::future::LocalBoxFuture;

use crate::callable::Callable;
use crate::recording::{read, write};

/// A plugin, and the recordings to replay against it.
pub struct Suite {
    /// The plugin, as [`Callable::load`] takes it.
    pub plugin: PathBuf,
    /// The files of the recordings.
    pub recordings: Vec<PathBuf>,
}

impl Suite {
    /// Sorts `paths` into a plugin and its recordings. The plugin comes first, and defaults to the current folder. The
    /// recordings default to those in the folder `tests`.
    ///
    /// # Errors
    /// If there is no recording.
    pub fn find(paths: &[PathBuf]) -> anyhow::Result<Self> {
        let mut suite = match paths.split_first() {
            Some((first, others)) if !is_recording(first) => {
                Self { plugin: first.clone(), recordings: others.to_vec() }
            }
            _ => Self { plugin: ".".into(), recordings: paths.to_vec() },
        };
        if suite.recordings.is_empty() {
            suite.recordings = default_recordings(&suite.plugin);
        }
        ensure!(
            !suite.recordings.is_empty(),
            "there is no recording; make one with `inquisitor plugin call . --record tests/bench.yaml`"
        );
        Ok(suite)
    }
}

fn default_recordings(plugin: &Path) -> Vec<PathBuf> {
    let folder =
        if plugin.is_dir() && plugin != Path::new(".") { plugin.join("tests") } else { "tests".into() };
    let Ok(entries) = folder.read_dir() else { return Vec::new() };
    let mut files: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    files.retain(|path| has_ending(path, ["yaml", "yml"]));
    files.sort();
    files
}

fn is_recording(path: &Path) -> bool {
    has_ending(path, ["yaml", "yml"]) || (path.is_file() && !has_ending(path, ["wasm", "py"]))
}

fn has_ending(path: &Path, endings: [&str; 2]) -> bool {
    endings.iter().any(|ending| path.extension() == Some(ending.as_ref()))
}

/// Replays the recording in `file`, and describes each way in which the plugin now behaves differently.
pub fn differences<'a>(
    callable: &'a Callable,
    file: &'a Path,
) -> LocalBoxFuture<'a, anyhow::Result<Vec<String>>> {
    Box::pin(async move {
        let recording = read(file)?;
        Ok(callable.play(&recording).await?.differences(&recording))
    })
}

/// Makes the recording in `file` expect what the plugin now does with its traffic. Returns whether it has changed.
pub fn accept<'a>(callable: &'a Callable, file: &'a Path) -> LocalBoxFuture<'a, anyhow::Result<bool>> {
    Box::pin(async move {
        let mut recording = read(file)?;
        let played = callable.play(&recording).await?;
        if let Some(place) = played.other_traffic {
            bail!("the traffic differs, so edit the file or record it again: {place}");
        }
        let before = recording.to_text()?;
        recording.expect(&played.result, &played.during);
        let after = recording.to_text()?;
        if after != before {
            write(file, &after)?;
        }
        Ok(after != before)
    })
}
