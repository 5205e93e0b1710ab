//! `inquisitor plugin dev`: calls a project's plugin each time one of its files is saved.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant, SystemTime};

use inquisitor_authoring::callable::Callable;
use inquisitor_authoring::project::Project;
use inquisitor_component_build::source_files;
use tokio::sync::watch;

use super::calling::{self, Components};
use super::{outcome, push};
use crate::args::Global;
use crate::args::plugin::{PluginDev, PluginPush};
use crate::args::remote::Remote;
use crate::settings::Settings;
use crate::{host, print};

/// How often files are checked for changes. Polling also works on shared folders, which send no file events.
const POLL: Duration = Duration::from_millis(100);

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &PluginDev,
) -> anyhow::Result<ExitCode> {
    let project = Project::find(&args.dir)?;
    let components = Components(host::runtime(args.options.cache_dir.as_deref(), settings)?);
    let (called, mut latest) = watch::channel(None);
    let calling = async {
        loop {
            let began = Instant::now();
            let before = changes(args);
            match call(global, &components, args).await {
                Ok(file) => drop(called.send_replace(file)),
                Err(error) => print::note(&format!("error: {error:#}")),
            }
            print::note(&format!(
                "── {:.1} s; waiting for the next save; Ctrl-C ends ──\n",
                began.elapsed().as_secs_f64()
            ));
            while changes(args) == before {
                tokio::time::sleep(POLL).await;
            }
        }
    };
    // Upload concurrently with the calls, because building a Python component takes a minute. If files are
    // saved during an upload, exactly one more upload follows.
    let replacing = async {
        loop {
            latest.changed().await?;
            let file = latest.borrow_and_update().clone();
            if let Err(error) = replace(global, settings, remote, project.clone(), file).await {
                print::note(&format!("error: {error:#}"));
            }
        }
    };
    tokio::select! {
        never = calling => never,
        never = replacing, if remote.is_named() => never,
    }
}

/// Returns the modification time of each source file, and of each input file that the options name.
fn changes(PluginDev { dir, options }: &PluginDev) -> Vec<(Option<SystemTime>, PathBuf)> {
    let inputs =
        [options.params.strip_prefix('@'), options.step.strip_prefix('@'), options.substrate.as_deref()];
    let files = source_files(dir)
        .unwrap_or_default()
        .into_iter()
        .chain(inputs.into_iter().flatten().map(PathBuf::from));
    files.map(|file| (file.metadata().and_then(|about| about.modified()).ok(), file)).collect()
}

/// Calls the project once and shows the outcome. Returns the component's path, if the call needed a
/// component.
async fn call(
    global: &Global,
    components: &Components,
    PluginDev { dir, options }: &PluginDev,
) -> anyhow::Result<Option<PathBuf>> {
    let given = calling::parameters(options)?;
    let callable = Callable::of_project(components, dir).await?;
    let report = callable.call(&calling::options(options), given).await?;
    outcome::show(global, &report)?;
    Ok(callable.file)
}

async fn replace(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    project: Project,
    file: Option<PathBuf>,
) -> anyhow::Result<ExitCode> {
    let file = match file {
        Some(file) => file,
        None => {
            print::note("building the plugin for the host; that takes a minute");
            tokio::task::spawn_blocking(move || project.build(None, &mut print::note)).await??.path
        }
    };
    push::push(
        global,
        settings,
        remote,
        &PluginPush { file, replace: true, quiet: true, ..PluginPush::default() },
    )
    .await
}
