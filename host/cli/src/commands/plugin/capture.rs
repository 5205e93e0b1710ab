//! `inquisitor plugin capture`: writes a round from a host as a recording.

use std::path::PathBuf;
use std::process::ExitCode;

use inquisitor_api_types::failures::CapturedRound;
use inquisitor_api_types::inquiries::AttemptLogs;
use inquisitor_authoring::recording;
use inquisitor_report::printable;
use serde_json::json;

use crate::args::Global;
use crate::args::plugin::PluginCapture;
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::print;
use crate::settings::Settings;

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &PluginCapture,
) -> anyhow::Result<ExitCode> {
    let client = connect(remote, settings)?;
    let mut query = Vec::from_iter(args.instrument.clone().map(|id| ("instrument", id)));
    query.extend(args.round.map(|round| ("round", round.to_string())));
    if args.alarm {
        query.push(("alarm", true.to_string()));
    }
    if args.whole_answers {
        query.push(("whole_answers", true.to_string()));
    }
    let mut answer = client.get(&["v1", "inquiries", &args.watch, "capture"], &query).await?;
    let CapturedRound { instrument, plugin, attempt, recording, reproduced } = answer.typed()?;
    let file = args.out.clone().unwrap_or_else(|| default_file(&attempt));
    recording::check_place(&file)?;
    recording::write(&file, &recording)?;
    answer.value["file"] = json!(file.display().to_string());
    print::result(global.output, &answer.value, || {
        let outcome = attempt.message.as_ref().unwrap_or(&attempt.outcome);
        let round = format!("round {} of {instrument}, with {plugin}: {outcome}", attempt.round);
        Ok(format!(
            "{}\nwrote {}; `inquisitor plugin test` replays it. Read it before you share it.",
            printable(&round),
            file.display()
        ))
    })?;
    if !reproduced {
        print::note(
            "warning: its replay does not end as the round did. The plugin may depend on a secret, a file, \
            the exact time, or rounds of its session that are not kept.",
        );
    }
    Ok(ExitCode::SUCCESS)
}

fn default_file(attempt: &AttemptLogs) -> PathBuf {
    // The outcome comes from the host, and must not lead out of the folder.
    let outcome = attempt.outcome.replace(|one: char| !one.is_ascii_alphanumeric(), "-");
    format!("tests/{outcome}-{}.yaml", attempt.started.0.to_jiff().strftime("%Y%m%d-%H%M%S-%3f")).into()
}
