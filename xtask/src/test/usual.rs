//! The usual tier: which parts it has, and which of them run side by side.

use std::path::Path;
use std::process::Command;

use super::left_out::LeftOut;
use super::needs::{self, Tier};
use super::rust::{self, Filter, no_clippy};
use super::{checkout, circles, deployment, os_interfaces, pages, python, sources, worlds};
use crate::parts::{part, side_by_side};
use crate::process::{cargo, run, succeeds};
use crate::profile::Profile;
use crate::{drivers, peers, plugins};

pub(super) fn run_tier(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    check_sources(repository, left_out)?;
    prepare(repository, left_out)?;
    side_by_side(
        &|| {
            // Hosts start only after this. Otherwise they would compile the plugins too, and an upload would wait for that.
            compile_plugins(repository)?;
            tests_with_hosts(repository, left_out)
        },
        &[&|| tests_without_hosts(repository, left_out)],
    )
}

/// Run the checks that build nothing.
pub(super) fn check_sources(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    side_by_side(&|| check_format(repository, left_out), &[&|| check_structure(repository, left_out)])
}

fn check_format(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    let has_rustfmt = succeeds(cargo(repository).args(["fmt", "--version"]));
    if left_out.can_run("format", (!has_rustfmt).then(|| "rustfmt is missing".to_owned()))? {
        part("format", || {
            run(cargo(repository).args(["fmt", "--all", "--check"]))?;
            run(cargo(&repository.join(drivers::FOLDER)).args(["fmt", "--check"]))
        })?;
    }
    Ok(())
}

fn check_structure(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    if left_out.can_run("portable checkout", checkout::no_git(repository))? {
        part("portable checkout", || checkout::check(repository))?;
    }
    part("needs of tests", || needs::all_tests(repository).map(drop))?;
    part("import circles and system interfaces", || {
        let crates = sources::read_crates(repository)?;
        circles::check(repository, &crates)?;
        os_interfaces::check(repository, &crates)
    })
}

/// Check that the committed components are current, and copy them to the folders in which the tests look for them.
pub(super) fn copy_components(repository: &Path) -> anyhow::Result<()> {
    part("committed components", || plugins::check_and_copy(repository))
}

/// Build and install everything that the tests need. Takes seconds the second time.
pub(super) fn prepare(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    left_out.can_run("lints", no_clippy(repository)?)?;
    copy_components(repository)?;
    // Installing partly waits for the network, and the build cannot use all processors all the time.
    side_by_side(
        &|| part("build and lints", || rust::build(repository)),
        &[&|| {
            part("Python packages", || peers::python(repository).map(drop))?;
            part("plugin python", || Ok(plugins::build_python(repository).map(drop)?))?;
            if pages::no_browser().is_none() {
                part("packages for the browser", || pages::install(repository))?;
            }
            Ok(())
        }],
    )
}

/// Compile the plugins into the cache that all hosts of the tests share. The Python plugin takes about a minute,
/// and otherwise every host that needs it would compile it too.
pub(super) fn compile_plugins(repository: &Path) -> anyhow::Result<()> {
    part("compiled plugins", || {
        run(Command::new(Profile::Dev.binary(repository))
            .args(["plugin", "list"])
            .env("XDG_CACHE_HOME", plugins::target_dir(repository).join("test-home/cache")))
    })
}

/// pytest runs one test at a time, so the two long Python parts start at once and get a lane each.
fn tests_with_hosts(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    let options = rust::tier_options(repository, Tier::Usual, &Filter::default(), left_out)?;
    let has_browser = left_out.can_run("pages in a browser", pages::no_browser())?;
    let has_worlds = left_out.can_run("worlds", worlds::obstacle())?;
    let browser = || {
        if has_browser {
            part("pages in a browser", || pages::in_browser(repository, "not slow", left_out))?;
        }
        Ok(())
    };
    let worlds_and_command = || {
        if has_worlds {
            part("worlds", || worlds::simulate(repository, None, left_out))?;
        }
        part("command from Python", || python::cli(repository))
    };
    side_by_side(
        &|| part("tests", || rust::tests(repository, &options, None)),
        &[&browser, &worlds_and_command],
    )
}

fn tests_without_hosts(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    part("lints of Python", || python::lints(repository))?;
    part("SDK for Python", || python::sdk(repository))?;
    part("drivers", || rust::test_drivers(repository, false))?;
    part("documentation tests", || rust::documentation_tests(repository))?;
    if left_out.can_run("chart and manifests", deployment::no_helm(repository))? {
        part("chart and manifests", || deployment::rendered(repository, left_out))?;
    }
    Ok(())
}
