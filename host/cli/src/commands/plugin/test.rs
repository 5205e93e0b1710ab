//! `inquisitor plugin test`: replays recorded calls against a plugin.

use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use inquisitor_authoring::callable::Callable;
use inquisitor_authoring::replay::{Suite, accept, differences};
use inquisitor_proof::{Bundle, BundledRound, MAX_BUNDLE_BYTES};
use inquisitor_report::printable;
use inquisitor_runtime::Runtime;
use serde::Serialize;

use super::calling::Components;
use crate::args::Global;
use crate::args::plugin::PluginTest;
use crate::settings::Settings;
use crate::{exit, host, print};

#[derive(Serialize)]
struct Replay {
    recording: PathBuf,
    /// The step and the round, if the file is a bundle.
    #[serde(skip_serializing_if = "Option::is_none")]
    round: Option<String>,
    differences: Vec<String>,
}

pub(crate) async fn run(global: &Global, settings: &Settings, args: &PluginTest) -> anyhow::Result<ExitCode> {
    let suite = Suite::find(&args.paths)?;
    let components = Components(host::runtime(args.cache_dir.as_deref(), settings)?);
    let callable = Callable::load(&components, &suite.plugin).await?;
    let mut replays = Vec::new();
    for recording in suite.recordings {
        if recording.extension().is_some_and(|ending| ending == "tar" || ending == "pdf") {
            ensure!(!args.accept, "--accept cannot change the bundle {}", recording.display());
            let rounds = of_bundle(&components.0, &callable, &recording).await;
            replays.extend(rounds.with_context(|| format!("cannot replay {}", recording.display()))?);
        } else {
            let found = of_recording(&callable, &recording, args.accept).await;
            let differences = found.unwrap_or_else(|error| vec![format!("{error:#}")]);
            replays.push(Replay { recording, round: None, differences });
        }
    }
    print::result(global.output, &replays, || Ok(replays.iter().map(text).collect()))?;
    Ok(if replays.iter().all(|one| one.differences.is_empty()) {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(exit::ERROR)
    })
}

async fn of_recording(callable: &Callable, file: &Path, accepts: bool) -> anyhow::Result<Vec<String>> {
    if accepts && accept(callable, file).await? {
        print::note(&format!("{} now expects what the plugin gives", file.display()));
    }
    differences(callable, file).await
}

async fn of_bundle(runtime: &Runtime, callable: &Callable, file: &Path) -> anyhow::Result<Vec<Replay>> {
    let bundle = Bundle::read(BufReader::new(File::open(file)?), MAX_BUNDLE_BYTES)?;
    let mut replays = Vec::new();
    for BundledRound { step, round, capture } in
        bundle.captures(callable.name(), runtime).await.map_err(anyhow::Error::msg)?
    {
        let round = printable(&format!("{step}, round {round}")).to_string();
        match capture {
            Ok(capture) if capture.is_reproduced => {
                let differences = callable.play(&capture.recording).await?.differences(&capture.recording);
                replays.push(Replay { recording: file.to_owned(), round: Some(round), differences });
            }
            Ok(_) => print::note(&format!(
                "note: {round} is left out: it depends on something that is not recorded"
            )),
            Err(why) => print::note(&format!("note: {round} is left out: {}", printable(&why.to_string()))),
        }
    }
    ensure!(!replays.is_empty(), "it has no round of the plugin `{}` that can be replayed", callable.name());
    Ok(replays)
}

fn text(Replay { recording, round, differences }: &Replay) -> String {
    let lines: String = differences
        .iter()
        .flat_map(|one| one.lines())
        .map(|line| format!("  {}\n", printable(line)))
        .collect();
    let round = round.as_ref().map(|round| format!(", {round}")).unwrap_or_default();
    format!(
        "{}{round}: {}\n{lines}",
        recording.display(),
        if differences.is_empty() { "ok" } else { "differs" }
    )
}
