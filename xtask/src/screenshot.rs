//! `cargo xtask screenshot`: makes all pictures of the README and the manual.

use std::path::Path;
use std::process::Command;

use crate::parts::part;
use crate::process::run;
use crate::{peers, plugins, test};

pub(crate) fn run_screenshot(repository: &Path) -> anyhow::Result<()> {
    if let Some(obstacle) = peers::no_chromium() {
        anyhow::bail!(obstacle);
    }
    plugins::check_and_copy(repository)?;
    part("build and lints", || test::rust::build(repository))?;
    run(Command::new(peers::python(repository)?.join("python"))
        .args(["-B", "tests/browser/screenshot.py", "docs/images"])
        .current_dir(repository))
}
