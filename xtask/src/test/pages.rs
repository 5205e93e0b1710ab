//! Tests of the pages in a browser.

use std::path::Path;

use inquisitor_needs::Need;

use super::left_out::LeftOut;
use super::python;
use crate::peers;

/// Why the pages cannot be tested here.
pub(super) fn no_browser() -> Option<String> {
    peers::no_chromium()
        .or_else(|| peers::NPM.obstacle())
        .or_else(|| Need::Curl.obstacle())
        .or_else(|| Need::OpenSsl.obstacle())
}

/// Install axe-core and the other packages that the tests need.
pub(super) fn install(repository: &Path) -> anyhow::Result<()> {
    peers::node_packages(repository, "browser")
}

/// Run the tests of `tests/browser` that match an expression of pytest's markers.
pub(super) fn in_browser(repository: &Path, markers: &str, left_out: &LeftOut) -> anyhow::Result<()> {
    install(repository)?;
    let mut pytest = python::program(repository, "pytest")?;
    pytest.args(["-q", "-p", "no:cacheprovider", "tests/browser", "-m", markers]);
    // Some calls to the browser have no time limit. A test that hangs in one ends the run with its stack.
    pytest.args(["-o", "faulthandler_timeout=900", "-o", "faulthandler_exit_on_timeout=true"]);
    left_out.run_pytest(&mut pytest)
}
