//! `inquisitor plugin call`: runs one observation in the real sandbox, and reports the resources that it
//! used.

use std::process::ExitCode;
use std::sync::Arc;

use inquisitor_executor::offers::LIST;
use inquisitor_net::conversation::{Recorder, Tap};
use inquisitor_values::{Failure, Timestamp};

use super::callable::{Callable, parameters};
use super::recording::{Expected, Recording};
use super::{outcome, test};
use crate::args::Global;
use crate::args::plugin::PluginCall;
use crate::settings::Settings;
use crate::{exit, host, print};

pub(crate) async fn run(global: &Global, settings: &Settings, args: &PluginCall) -> anyhow::Result<ExitCode> {
    let options = &args.options;
    let mut given = parameters(&args.options)?;
    args.record.as_deref().map(Recording::check_place).transpose()?;
    let runtime = host::runtime(options.cache_dir.as_deref(), settings)?;
    let callable = Callable::load(&runtime, &args.file).await?;
    if let Some(narrowed) = &args.list {
        let [_, step_schema] = &callable.schemas;
        let can_list = step_schema["properties"].get(LIST).is_some();
        anyhow::ensure!(can_list, "{} cannot list the values of a device", args.file.display());
        let [own, step] = &mut given;
        own.entry("values").or_insert(serde_json::json!([]));
        step.insert(LIST.to_owned(), narrowed.as_str().into());
    }
    let recorder = Arc::<Recorder>::default();
    let began = Timestamp::now();
    let tap = args.record.as_ref().map(|_| Tap::Recorder(recorder.clone()));
    let report = callable.call(options, given.clone(), tap).await?;
    outcome::show(global, &report)?;
    match (&args.record, &report.result) {
        (None, _) => {}
        (_, Err(Failure::CapabilityDenied { .. })) => print::note("nothing was recorded"),
        (Some(file), _) => {
            let [parameters, step] = given;
            let (outcome, mut readings) = Expected::all(&report);
            // Drop timestamps that fall within the call. They come from the host's clock and would differ in
            // each replay.
            readings.iter_mut().for_each(|one| {
                one.time = one.time.filter(|time| {
                    !(began.as_secs()..=Timestamp::now().as_secs()).contains(&time.as_second())
                });
            });
            let substrate = options.substrate.clone();
            let seed = Some(options.seed).filter(|seed| *seed != 0);
            Recording {
                parameters,
                step,
                substrate,
                seed,
                conversation: recorder.conversation(),
                outcome,
                readings,
            }
            .write(file, &callable.schemas)?;
            if !test::differences(&callable, file).await.is_ok_and(|found| found.is_empty()) {
                print::note(
                    "warning: its replay differs, and `inquisitor plugin test` shows where. \
                    The plugin may depend on the clock, or a secret may also be an ordinary word of the traffic.",
                );
            }
        }
    }
    Ok(if report.result.is_ok() { ExitCode::SUCCESS } else { ExitCode::from(exit::ERROR) })
}
