//! Laboratories that the real binary watches in simulated time.

use std::path::Path;

use super::python;
use crate::peers;
use crate::process::run;

/// The worlds that the slow tier adds to the usual ones.
pub(super) const SLOW_SEEDS: &str = "100..120";

/// Why the worlds cannot run here.
pub(super) fn obstacle() -> Option<String> {
    peers::FAKETIME.obstacle().or_else(|| peers::MOSQUITTO.obstacle())
}

/// Run the tests of `tests/worlds`, with their usual seeds unless others are given.
pub(super) fn simulate(repository: &Path, seeds: Option<&str>) -> anyhow::Result<()> {
    let mut pytest = python::program(repository, "pytest")?;
    pytest.args(["-q", "-p", "no:cacheprovider", "tests/worlds"]);
    if let Some(seeds) = seeds {
        pytest.env("INQUISITOR_SEEDS", seeds);
    }
    run(&mut pytest)
}
