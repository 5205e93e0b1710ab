//! `inquisitor plugin install`: builds a plugin from sources that are embedded in this binary, and installs
//! the plugin in a folder that the binary searches.

use std::process::ExitCode;
use std::time::Instant;

use anyhow::Context as _;
use inquisitor_component_build::{PYTHON_PLUGIN, Python, write_if_changed};
use inquisitor_executor::catalogue::read_component;
use serde_json::json;

use crate::args::Global;
use crate::args::plugin::{Installable, PluginInstall};
use crate::settings::Settings;
use crate::{host, print, shipped};

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    args: &PluginInstall,
) -> anyhow::Result<ExitCode> {
    let (name, sources) = match args.name {
        Installable::Python => ("python", PYTHON_PLUGIN),
    };
    let folder = args.dir.clone().or_else(shipped::folder_to_install_in);
    let folder = folder.context("cannot find the folder of this binary; name a folder with --dir")?;
    let file = folder.join(name).with_extension("wasm");
    // Check that the folder is writable before the build, because the build takes minutes.
    std::fs::create_dir_all(&folder).and_then(|()| tempfile::tempfile_in(&folder)).with_context(|| {
        format!(
            "cannot write to {}; run this command as the owner of that folder, or install with `--dir DIR` and run with \
             `--plugin-dir @shipped --plugin-dir DIR`",
            folder.display()
        )
    })?;
    let runtime = host::runtime(args.cache_dir.as_deref(), settings)?;

    let began = Instant::now();
    let step = |number: u8, what: &str| {
        print::note(&format!("[{number}/3, {} s] {what}", began.elapsed().as_secs()));
    };
    step(1, "downloading the builder with pip");
    let work = tempfile::tempdir().context("cannot make a temporary folder")?;
    let project = work.path().join(name);
    let built = work.path().join("built.wasm");
    for (path, text) in sources {
        write_if_changed(&project.join(path), text.as_bytes())?;
    }
    let python = Python::prepare(work.path())?;
    step(2, "building the component, for about half a minute");
    python.build(&project, &built)?;
    step(3, "compiling it for this machine, for about a minute");
    let bytes = read_component(&built).map_err(anyhow::Error::msg)?;
    // Load the component to validate it before it replaces an installed component. Loading also fills the
    // cache for the first run.
    let plugin = runtime.load(&bytes).await?;
    write_if_changed(&file, &bytes)?;

    let path = file.display().to_string();
    let version = &plugin.description().version;
    let document = json!({ "name": name, "version": version, "digest": plugin.digest(), "path": path });
    print::result(global.output, &document, || Ok(format!("installed {name} {version} as {path}")))?;
    Ok(ExitCode::SUCCESS)
}
