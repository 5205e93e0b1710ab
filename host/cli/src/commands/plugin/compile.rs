//! `inquisitor plugin compile`: compiles a component ahead of time, so that the compiled code can ship with
//! the binary.

use std::process::ExitCode;

use anyhow::{Context as _, anyhow};

use crate::args::plugin::PluginCompile;
use crate::{print, shipped};

pub(crate) async fn run(args: &PluginCompile) -> anyhow::Result<ExitCode> {
    std::fs::create_dir_all(&args.out)
        .with_context(|| format!("cannot make the folder {}", args.out.display()))?;
    for file in &args.files {
        let component = shipped::component(file).await?;
        let (name, code) = inquisitor_runtime::compile_ahead(&component)
            .map_err(|message| anyhow!("{} does not compile: {message}", file.display()))?;
        let path = args.out.join(name);
        std::fs::write(&path, &code).with_context(|| format!("cannot write {}", path.display()))?;
        print::note(&format!("{}: {}", file.display(), print::bytes(code.len() as u64)));
    }
    Ok(ExitCode::SUCCESS)
}
