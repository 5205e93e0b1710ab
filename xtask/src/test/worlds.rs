//! Laboratories that the real binary watches in simulated time.

use std::path::Path;

use inquisitor_needs::Need;

use super::left_out::LeftOut;
use super::python;
use crate::peers;

/// Why the worlds cannot run here.
pub(super) fn obstacle() -> Option<String> {
    peers::FAKETIME.obstacle().or_else(|| Need::Mosquitto.obstacle()).or_else(|| Need::MariaDb.obstacle())
}

/// Run the tests of `tests/worlds`, with their usual seeds unless others are given.
pub(super) fn simulate(repository: &Path, seeds: Option<&str>, left_out: &LeftOut) -> anyhow::Result<()> {
    let mut pytest = python::program(repository, "pytest")?;
    pytest.args(["-q", "-p", "no:cacheprovider", "tests/worlds"]);
    if let Some(seeds) = seeds {
        pytest.env("INQUISITOR_SEEDS", seeds);
    }
    left_out.run_pytest(&mut pytest)
}
