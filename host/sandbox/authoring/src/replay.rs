//! Replays recorded calls against a plugin.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::ensure;
use futures::future::LocalBoxFuture;
use inquisitor_net::conversation::{Player, Tap};

use crate::callable::{CallOptions, CallParameters, Callable};
use crate::recording::{Expected, Recording};

/// The maximum number of differing readings that are listed for one recording.
const MAX_LISTED: usize = 10;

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
        let Recording { parameters, step, substrate, seed, conversation, outcome, readings } =
            Recording::read(file)?;
        let options = CallOptions { substrate, seed: seed.unwrap_or(0), ..CallOptions::default() };
        let given = CallParameters { instrument: parameters, step };
        let player = Arc::new(Player::new(conversation));
        let report = callable.call_tapped(&options, given, Some(Tap::Player(player.clone()))).await?;
        let (outcome_now, readings_now) = Expected::all(&report);
        let mut found = Vec::from_iter(player.difference());
        if outcome_now == outcome {
            found.extend(differing_readings(&readings, &readings_now));
        } else {
            let now = report.result.err().map_or(outcome_now, |failure| failure.to_string());
            found.push(difference("outcome", &outcome, &now));
        }
        Ok(found)
    })
}

fn differing_readings(recorded: &[Expected], now: &[Expected]) -> Vec<String> {
    let mut found = Vec::new();
    for index in 0..recorded.len().max(now.len()) {
        match (recorded.get(index), now.get(index)) {
            (Some(recorded), Some(now)) if recorded.fits(now) => {}
            (recorded, now) => {
                found.push(difference(&format!("reading {}", index + 1), &shown(recorded), &shown(now)));
            }
        }
        if found.len() == MAX_LISTED {
            break;
        }
    }
    found
}

fn shown(reading: Option<&Expected>) -> String {
    reading.map_or("nothing".to_owned(), ToString::to_string)
}

fn difference(what: &str, recorded: &str, now: &str) -> String {
    format!("{what}\n  recorded: {recorded}\n  now:      {now}")
}
