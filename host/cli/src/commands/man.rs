//! `inquisitor man`: the help of every command as manual pages.

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;

use crate::args::Cli;

pub(crate) fn run(folder: &Path) -> anyhow::Result<ExitCode> {
    std::fs::create_dir_all(folder)
        .and_then(|()| clap_mangen::generate_to(Cli::described(), folder))
        .with_context(|| format!("cannot write the manual pages to {}", folder.display()))?;
    Ok(ExitCode::SUCCESS)
}
