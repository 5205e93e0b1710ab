//! Tests of the pages in a browser.

use std::path::Path;

use super::python;
use crate::peers;
use crate::process::run;

/// Why the pages cannot be tested here.
pub(super) fn no_browser() -> Option<String> {
    peers::CHROMIUM.obstacle().or_else(|| peers::NPM.obstacle())
}

/// Install axe-core, and run the tests of `tests/browser` that match an expression of pytest's markers.
pub(super) fn in_browser(repository: &Path, markers: &str) -> anyhow::Result<()> {
    peers::node_packages(repository, "browser")?;
    run(python::program(repository, "pytest")?.args([
        "-q",
        "-p",
        "no:cacheprovider",
        "tests/browser",
        "-m",
        markers,
    ]))
}
