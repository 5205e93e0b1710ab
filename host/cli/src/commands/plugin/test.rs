//! `inquisitor plugin test`: replays recorded calls against a plugin.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::ensure;
use inquisitor_net::conversation::{Player, Tap};
use inquisitor_report::printable;
use serde::Serialize;

use super::callable::Callable;
use super::recording::{Expected, Recording};
use crate::args::Global;
use crate::args::plugin::{CallOptions, PluginTest};
use crate::settings::Settings;
use crate::{exit, host, print};

/// The maximum number of differing readings that are shown for one recording.
const MAX_SHOWN: usize = 10;

#[derive(Serialize)]
struct Replay {
    recording: PathBuf,
    differences: Vec<String>,
}

fn has_ending(path: &Path, endings: [&str; 2]) -> bool {
    endings.iter().any(|ending| path.extension() == Some(ending.as_ref()))
}

pub(crate) async fn run(global: &Global, settings: &Settings, args: &PluginTest) -> anyhow::Result<ExitCode> {
    let is_recording = |path: &PathBuf| {
        has_ending(path, ["yaml", "yml"]) || (path.is_file() && !has_ending(path, ["wasm", "py"]))
    };
    let (plugin, mut files) = match args.paths.split_first() {
        Some((first, others)) if !is_recording(first) => (first.as_path(), others.to_vec()),
        _ => (Path::new("."), args.paths.clone()),
    };
    if files.is_empty() {
        let folder =
            if plugin.is_dir() && plugin != Path::new(".") { plugin.join("tests") } else { "tests".into() };
        files.extend(
            folder
                .read_dir()
                .into_iter()
                .flatten()
                .flatten()
                .map(|entry| entry.path())
                .filter(|path| has_ending(path, ["yaml", "yml"])),
        );
        files.sort();
    }
    ensure!(
        !files.is_empty(),
        "there is no recording; make one with `inquisitor plugin call . --record tests/bench.yaml`"
    );
    let runtime = host::runtime(args.cache_dir.as_deref(), settings)?;
    let callable = Callable::load(&runtime, plugin).await?;
    let mut replays = Vec::new();
    for recording in files {
        let differences =
            differences(&callable, &recording).await.unwrap_or_else(|error| vec![format!("{error:#}")]);
        replays.push(Replay { recording, differences });
    }
    print::result(global.output, &replays, || Ok(replays.iter().map(text).collect()))?;
    Ok(if replays.iter().all(|one| one.differences.is_empty()) {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(exit::ERROR)
    })
}

fn text(Replay { recording, differences }: &Replay) -> String {
    let lines: String = differences
        .iter()
        .flat_map(|one| one.lines())
        .map(|line| format!("  {}\n", printable(line)))
        .collect();
    format!("{}: {}\n{lines}", recording.display(), if differences.is_empty() { "ok" } else { "differs" })
}

pub(super) async fn differences(callable: &Callable, file: &Path) -> anyhow::Result<Vec<String>> {
    let Recording { parameters, step, substrate, seed, conversation, outcome, readings } =
        Recording::read(file)?;
    let options = CallOptions { substrate, seed: seed.unwrap_or(0), ..CallOptions::default() };
    let player = Arc::new(Player::new(conversation));
    let report = callable.call(&options, [parameters, step], Some(Tap::Player(player.clone()))).await?;
    let (ended, read) = Expected::all(&report);
    let mut found = Vec::from_iter(player.difference());
    let pair =
        |what: &str, recorded: &str, now: &str| format!("{what}\n  recorded: {recorded}\n  now:      {now}");
    if ended != outcome {
        found.push(pair(
            "outcome",
            &outcome,
            &report.result.err().map_or(ended, |failure| failure.to_string()),
        ));
        return Ok(found);
    }
    let differs =
        |at: &usize| !readings.get(*at).zip(read.get(*at)).is_some_and(|(recorded, now)| recorded.fits(now));
    found.extend((0..readings.len().max(read.len())).filter(differs).take(MAX_SHOWN).map(|at| {
        let [recorded, now] =
            [&readings, &read].map(|all| all.get(at).map_or("nothing".to_owned(), ToString::to_string));
        pair(&format!("reading {}", at + 1), &recorded, &now)
    }));
    Ok(found)
}
