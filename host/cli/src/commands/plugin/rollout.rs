//! `inquisitor plugin rollout`: moves running inquiries to another version of a plugin.

use std::process::ExitCode;
use std::time::Duration;

use inquisitor_api_types::plugins::Plugin;
use inquisitor_api_types::rollouts::{Outdated, Rollout};
use inquisitor_client::ClientError;
use inquisitor_report::printable;
use reqwest::Method;

use crate::args::Global;
use crate::args::plugin::PluginRollout;
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::settings::Settings;
use crate::{exit, host, print};

/// The time limit of the request. The host has its own limits for each stage.
const PATIENCE: Duration = Duration::from_secs(3600);

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &PluginRollout,
) -> anyhow::Result<ExitCode> {
    let client = connect(remote, settings)?;
    let mut query = Vec::from_iter(args.tenant.clone().map(|tenant| ("tenant", tenant)));
    // The rollout itself is not retried. This request is, until the host is ready.
    let plugin: Plugin = client.get(&["v1", "plugins", &args.reference], &query).await?.typed()?;
    if plugin.withdrawn {
        print::note(&format!(
            "note: {} {} is withdrawn, and a successful rollout brings it back",
            printable(&plugin.name),
            printable(&plugin.version)
        ));
    }
    query.extend(args.wait.map(|seconds| ("wait", seconds.to_string())));
    for (option, is_set) in [("dry_run", args.dry_run), ("force", args.force)] {
        if is_set {
            query.push((option, "true".to_owned()));
        }
    }
    let request = client.request(Method::POST, &["v1", "plugins", &args.reference, "rollout"], &query)?;
    let answer =
        host::noting_if_slow("note: the host tries the version", client.upload(request, "".into(), PATIENCE))
            .await;
    if let Err(ClientError::Broken { .. } | ClientError::TimedOut { .. }) = answer {
        print::note(
            "note: the rollout may go on; the same command with --dry-run lists the watches that have not moved",
        );
    }
    let answer = answer?;
    let rollout: Rollout = answer.typed()?;
    print::result(global.output, &answer.value, || Ok(text(&rollout, &plugin.version)))?;
    if let Some(failure) = &rollout.failure {
        print::note(&format!("error: {}", printable(failure)));
        print::note("help: to move all inquiries anyway, use --force");
        if !rollout.withdrawn.is_empty() {
            print::note(&format!(
                "help: inquiries that ran {} before this rollout stay on it; to move them, use `inquisitor plugin rollout {}@VERSION`",
                printable(&plugin.version),
                printable(&plugin.name)
            ));
        }
    }
    let is_complete = rollout.failure.is_none() && rollout.items.iter().all(|one| one.error.is_none());
    Ok(if is_complete { ExitCode::SUCCESS } else { ExitCode::from(exit::ERROR) })
}

fn text(rollout: &Rollout, target: &str) -> String {
    let mut text = listed(&rollout.items, target);
    if rollout.items.is_empty() {
        text += "no running inquiry uses another version";
    }
    for version in &rollout.withdrawn {
        text += &format!(
            "\n{} is withdrawn: only a manifest that names this version gets it",
            printable(version)
        );
    }
    text
}

/// Says for each inquiry which version it runs. `target` is the version that a rollout moves them to.
pub(super) fn listed(all: &[Outdated], target: &str) -> String {
    let mut lines = Vec::new();
    for one in all {
        let Outdated { inquiry, name, version, .. } = one;
        lines.push(match (&one.successor, &one.error) {
            (Some(successor), None) => {
                format!("{name} has moved from {version} to {target}, and goes on as inquiry {successor}")
            }
            (Some(successor), Some(why)) => {
                format!("{name} ({successor}) has moved from {version} to {target}, and {why}")
            }
            (None, Some(why)) => format!("{name} ({inquiry}) stays on {version}: {why}"),
            (None, None) => format!("{name} ({inquiry}) still runs {version}"),
        });
        for remark in one.remarks() {
            lines.extend(remark.lines().map(|line| format!("  {line}")));
        }
    }
    Vec::from_iter(lines.iter().map(|line| printable(line).to_string())).join("\n")
}
