//! Tests of the pages in a browser.

use std::path::Path;

use super::python;
use crate::peers;
use crate::process::run;

/// Why the pages cannot be tested here.
pub(super) fn no_browser() -> Option<String> {
    peers::no_chromium().or_else(|| peers::NPM.obstacle())
}

/// Install axe-core, and run the tests of `tests/browser` that match an expression of pytest's markers.
pub(super) fn in_browser(repository: &Path, markers: &str) -> anyhow::Result<()> {
    peers::node_packages(repository, "browser")?;
    let mut pytest = python::program(repository, "pytest")?;
    pytest.args(["-q", "-p", "no:cacheprovider", "tests/browser", "-m", markers]);
    // Some calls to the browser have no time limit. A test that hangs in one ends the run with its stack.
    pytest.args(["-o", "faulthandler_timeout=900", "-o", "faulthandler_exit_on_timeout=true"]);
    run(&mut pytest)
}
