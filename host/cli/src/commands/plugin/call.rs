//! `inquisitor plugin call`: runs one observation in the real sandbox, and reports the resources that it
//! used.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use inquisitor_authoring::callable::{CallOptions, CallParameters, Callable, PreviousRound};
use inquisitor_authoring::recording::{self, RecordedCall};
use inquisitor_authoring::replay;
use inquisitor_executor::offers::ListRequest;
use inquisitor_manifest::spec::Parameters;
use inquisitor_model::reading::Observation;
use inquisitor_runtime::request::Report;
use inquisitor_values::Failure;

use super::calling::{self, Components};
use super::outcome;
use crate::args::plugin::PluginCall;
use crate::args::{Global, Output};
use crate::settings::Settings;
use crate::{exit, host, input, print};

pub(crate) async fn run(global: &Global, settings: &Settings, args: &PluginCall) -> anyhow::Result<ExitCode> {
    let options = calling::options(&args.options);
    let mut given = calling::parameters(&args.options)?;
    if let Some(file) = &args.record {
        recording::check_place(file)?;
    }
    let components = Components(host::runtime(args.options.cache_dir.as_deref(), settings)?);
    let callable = Callable::load(&components, &args.file).await?;
    if let Some(narrowed) = &args.list {
        let profile = args.profile.as_deref().map(read_profile).transpose()?;
        callable.ask_for_list(&mut given, ListRequest { profile, ..ListRequest::new(narrowed) })?;
    }
    if let Some(count) = args.rounds {
        let every = args.every.map_or(Duration::from_secs(1), |every| every.0);
        return rounds(global, &callable, &options, &given, count, every).await;
    }
    let Some(file) = &args.record else {
        let report = callable.call(&options, given).await?;
        let code = show(global, &report)?;
        if args.list.is_none() && report.result.as_ref().is_ok_and(Observation::is_empty) {
            print::note(
                "\nA plugin that calculates a rate, or that waits for its device's next message, has no reading in its first round. \
                To see the next rounds, add --rounds 3.",
            );
        }
        return Ok(code);
    };
    let call = RecordedCall::make(&callable, &options, given).await?;
    let code = show(global, &call.report)?;
    save(&callable, call, file).await?;
    Ok(code)
}

/// Fails if any round fails. The later rounds still run, because they show whether the plugin recovers.
async fn rounds(
    global: &Global,
    callable: &Callable,
    options: &CallOptions,
    given: &CallParameters,
    count: u32,
    every: Duration,
) -> anyhow::Result<ExitCode> {
    let mut previous = PreviousRound::default();
    let mut code = ExitCode::SUCCESS;
    let mut due = tokio::time::Instant::now();
    for round in 1..=count {
        tokio::time::sleep_until(due).await;
        due = tokio::time::Instant::now() + every;
        let report = callable.call_again(options, given.clone(), &mut previous).await?;
        if global.output == Output::Text {
            print::note(&format!("{}round {round} of {count}", if round > 1 { "\n" } else { "" }));
        }
        outcome::show(global, &report)?;
        if report.result.is_err() {
            code = ExitCode::from(exit::ERROR);
        }
    }
    previous.close().await;
    Ok(code)
}

fn read_profile(file: &Path) -> anyhow::Result<Parameters> {
    serde_saphyr::from_str(&input::text(file)?.text)
        .map_err(|error| anyhow::anyhow!("{} is no profile in YAML or JSON: {error}", file.display()))
}

/// Prints the outcome of a call, and returns its exit code.
fn show(global: &Global, report: &Report) -> anyhow::Result<ExitCode> {
    outcome::show(global, report)?;
    Ok(if report.result.is_ok() { ExitCode::SUCCESS } else { ExitCode::from(exit::ERROR) })
}

/// Writes a recording, and warns if it cannot be replayed.
async fn save(callable: &Callable, call: RecordedCall<'_>, file: &Path) -> anyhow::Result<()> {
    if let Err(Failure::CapabilityDenied { .. }) = call.report.result {
        print::note("nothing was recorded");
        return Ok(());
    }
    let secrets = call.write(file)?;
    let hidden = if secrets.is_empty() { "found no secret".to_owned() } else { format!("hid {secrets:?}") };
    print::note(&format!("recorded {}, and {hidden}; read it before you share it", file.display()));
    if !replay::differences(callable, file).await.is_ok_and(|found| found.is_empty()) {
        print::note(
            "warning: its replay differs, and `inquisitor plugin test` shows where. \
            The plugin may depend on the clock, or a secret may also be an ordinary word of the traffic.",
        );
    }
    Ok(())
}
