//! `inquisitor plugin test`: replays recorded calls against a plugin.

use std::path::PathBuf;
use std::process::ExitCode;

use inquisitor_authoring::callable::Callable;
use inquisitor_authoring::replay::{Suite, differences};
use inquisitor_report::printable;
use serde::Serialize;

use super::calling::Components;
use crate::args::Global;
use crate::args::plugin::PluginTest;
use crate::settings::Settings;
use crate::{exit, host, print};

#[derive(Serialize)]
struct Replay {
    recording: PathBuf,
    differences: Vec<String>,
}

pub(crate) async fn run(global: &Global, settings: &Settings, args: &PluginTest) -> anyhow::Result<ExitCode> {
    let suite = Suite::find(&args.paths)?;
    let components = Components(host::runtime(args.cache_dir.as_deref(), settings)?);
    let callable = Callable::load(&components, &suite.plugin).await?;
    let mut replays = Vec::new();
    for recording in suite.recordings {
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
