//! `cargo xtask test`: everything that continuous integration checks, and with `--all` the slow tier too.
//!
//! It installs nothing outside the target folder. A part that needs more than Rust and Python is left out and named.

mod arm64;
mod circles;
mod cluster;
mod deployment;
mod install;
mod left_out;
mod licences;
mod members;
mod only;
mod pages;
mod python;
pub(crate) mod rust;
mod worlds;

use std::path::Path;
use std::process::Command;

use inquisitor_component_build::Toolchain;

use self::left_out::LeftOut;
use self::rust::{SELECTION, build, no_clippy};
use crate::committed::{COMPILER, compiler};
use crate::dist::Platform;
use crate::process::{cargo, part, run, succeeds};
use crate::profile::{self, Profile};
use crate::{peers, plugins};

/// Run every check that this machine can run, and name the others; or run one part.
#[derive(clap::Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    part: Option<Part>,
    /// Also run the slow tier: long faults, attacks, all browser tests, simulations, Kubernetes, installation, and the checks
    /// of benchmarks, documentation, licences and components.
    #[arg(long)]
    all: bool,
    /// Fail if a part cannot run on this machine.
    #[arg(long)]
    complete: bool,
}

#[derive(clap::Subcommand)]
enum Part {
    /// The Rust tests of one crate, or those with a given name. Builds only what they need.
    Only(only::Arguments),
    /// Check the format and the lints, and build everything that the tests need.
    Build,
    /// Install from the checkout, from the release archive and from the Debian package; use each outside the checkout.
    Install(profile::Arguments),
    /// The binary for arm64 under qemu: it runs the examples, and each architecture verifies the other's bundles.
    Arm64(profile::Arguments),
    /// The pages in Chromium: roles, live updates, forms, the chart and accessibility.
    Pages,
    /// Laboratories that are set up in the forms, in simulated time: no missed alarm, no false one, no wrong verdict.
    Worlds {
        /// The seeds, such as `7,100..200`.
        seeds: Option<String>,
    },
    /// Three hosts under load and faults: nothing acknowledged is lost, nothing is done twice.
    Cluster(cluster::Arguments),
    /// A member that is killed at each step of its work on the disk, again and again: it comes back with the state of the others.
    Kills {
        /// How often.
        #[arg(long, default_value_t = 200)]
        count: u64,
    },
    /// The chart in a Kubernetes of one node: installed, updated under load, watched by Prometheus, restored.
    Kubernetes {
        /// Leave out the tests that take a minute or more.
        #[arg(long)]
        short: bool,
    },
    /// All attacks, three at a time, on a host with 512 MiB: it lives, and another tenant keeps its time.
    Hostile {
        /// For how long, in seconds.
        #[arg(long, default_value_t = 300)]
        seconds: u64,
    },
}

pub(crate) fn run_tests(repository: &Path, arguments: &Arguments) -> anyhow::Result<()> {
    match &arguments.part {
        Some(Part::Only(arguments)) => only::run_only(repository, arguments),
        Some(Part::Build) => prepare(repository, &LeftOut::new(true)),
        Some(Part::Install(arguments)) => {
            let left_out = LeftOut::new(false);
            install::run_install(repository, arguments.profile, &left_out)?;
            println!("\n{}", left_out.summary());
            Ok(())
        }
        Some(Part::Arm64(arguments)) => {
            LeftOut::new(true).can_run("arm64", Platform::no_cross_arm64(repository)?)?;
            prepare(repository, &LeftOut::new(false))?;
            arm64::run_arm64(repository, arguments.profile)
        }
        Some(Part::Pages) => {
            LeftOut::new(true).can_run("pages in a browser", pages::no_browser())?;
            plugins::check_and_copy(repository)?;
            part("build and lints", || build(repository))?;
            part("compiled plugins", || compile_ahead(repository))?;
            part("pages in a browser", || pages::in_browser(repository, ""))
        }
        Some(Part::Worlds { seeds }) => {
            LeftOut::new(true).can_run("worlds", worlds::obstacle())?;
            prepare(repository, &LeftOut::new(false))?;
            part("compiled plugins", || compile_ahead(repository))?;
            part("worlds", || worlds::simulate(repository, seeds.as_deref()))
        }
        Some(Part::Cluster(arguments)) => cluster::run_cluster(repository, arguments),
        Some(Part::Kills { count }) => kills(repository, *count),
        Some(Part::Kubernetes { short }) => {
            LeftOut::new(true).can_run("chart in Kubernetes", deployment::no_kubernetes(repository))?;
            plugins::check_and_copy(repository)?;
            part("build and lints", || build(repository))?;
            part("controller", || deployment::controller(repository))?;
            part("chart in Kubernetes", || deployment::in_kubernetes(repository, *short))
        }
        Some(Part::Hostile { seconds }) => all_attacks_at_once(repository, *seconds),
        None => {
            let left_out = LeftOut::new(arguments.complete);
            let result = tiers(repository, &left_out, arguments.all);
            println!("\n{}", left_out.summary());
            result
        }
    }
}

/// Run the checks that need no test run, and build everything that the tests need. Takes seconds the second time.
fn prepare(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    let has_rustfmt = succeeds(cargo(repository).args(["fmt", "--version"]));
    if left_out.can_run("format", (!has_rustfmt).then(|| "rustfmt is missing".to_owned()))? {
        part("format", || run(cargo(repository).args(["fmt", "--all", "--check"])))?;
    }
    part("import circles", || circles::check(repository))?;
    left_out.can_run("lints", no_clippy(repository)?)?;
    part("committed components", || plugins::check_and_copy(repository))?;
    // Python's packages mostly wait for the network, and the build cannot use all processors all the time.
    side_by_side(
        || {
            part("Python packages", || peers::python(repository).map(drop))?;
            part("plugin python", || Ok(plugins::build_python(repository).map(drop)?))
        },
        || part("build and lints", || build(repository)),
    )
}

fn tiers(repository: &Path, left_out: &LeftOut, all: bool) -> anyhow::Result<()> {
    prepare(repository, left_out)?;
    let has_cosign = plugins::target_dir(repository).join("kubernetes/bin/cosign").exists();
    let is_complete = left_out.can_run_all_tests()?
        & left_out.can_run("signed plugins", (!has_cosign).then(|| "it needs cosign and oras".to_owned()))?;
    let has_browser = left_out.can_run("pages in a browser", pages::no_browser())?;
    let has_worlds = left_out.can_run("worlds", worlds::obstacle())?;
    side_by_side(
        || {
            part("lints of Python", || python::lints(repository))?;
            part("SDK for Python", || python::sdk(repository))?;
            if left_out.can_run("chart and manifests", deployment::no_helm(repository))? {
                part("chart and manifests", || deployment::rendered(repository))?;
            }
            part("drivers", || rust::test_drivers(repository, all))
        },
        || part("compiled plugins", || compile_ahead(repository)),
    )?;
    // Hosts start only now. Otherwise they would compile the plugins too, and an upload would wait behind that.
    side_by_side(
        || {
            if has_browser {
                part("pages in a browser", || {
                    pages::in_browser(repository, if all { "" } else { "not slow" })
                })?;
            }
            if has_worlds {
                part("worlds", || worlds::simulate(repository, None))?;
            }
            part("documentation tests", || rust::documentation_tests(repository))
        },
        || part("tests", || rust::tests(repository, is_complete, &[])),
    )?;
    if all { slow_tier(repository, left_out, is_complete) } else { Ok(()) }
}

/// Run two jobs at the same time, both to their end.
fn side_by_side(
    one: impl FnOnce() -> anyhow::Result<()> + Send,
    other: impl FnOnce() -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    std::thread::scope(|scope| {
        let one = scope.spawn(one);
        let other = other();
        one.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)).and(other)
    })
}

/// Compile the plugins into the cache that all hosts of the tests share. The Python plugin takes about a minute,
/// and otherwise every host that needs it would compile it too.
fn compile_ahead(repository: &Path) -> anyhow::Result<()> {
    run(Command::new(Profile::Dev.binary(repository))
        .args(["plugin", "list"])
        .env("XDG_CACHE_HOME", plugins::target_dir(repository).join("test-home/cache")))
}

fn kills(repository: &Path, count: u64) -> anyhow::Result<()> {
    peers::debian(&peers::STRACE)?;
    run(rust::shown(repository, "a_member_that_is_killed_at_any_step_comes_back")?
        .env("INQUISITOR_KILLS", count.to_string()))
}

fn all_attacks_at_once(repository: &Path, seconds: u64) -> anyhow::Result<()> {
    plugins::run(repository, &plugins::Arguments::default())?;
    part("build and lints", || build(repository))?;
    // The neighbour's response time only means something for an optimized build.
    let binary = Profile::Release.build(repository)?;
    run(rust::shown(repository, "all_attacks_at_once_leave_the_neighbour_its_time")?
        .env("HOSTILE_SECONDS", seconds.to_string())
        .env("INQUISITOR_TEST_BINARY", binary))
}

fn slow_tier(repository: &Path, left_out: &LeftOut, is_complete: bool) -> anyhow::Result<()> {
    let no_target =
        (!Toolchain::has_wasip2(repository)).then(|| "it needs `rustup target add wasm32-wasip2`".to_owned());
    let is_complete = left_out.can_run_slow_tests(repository)? && is_complete;
    let mut slow = vec!["--ignored"];
    if !left_out.can_run("template of an instrument", no_target.clone())? {
        slow.extend(["--skip", "new_projects_in_rust"]);
    }
    part("slow tests", || rust::tests(repository, is_complete, &slow))?;
    if worlds::obstacle().is_none() {
        part("more worlds", || worlds::simulate(repository, Some(worlds::SLOW_SEEDS)))?;
    }
    part("cluster under faults", || {
        cluster::run_faults(repository, &cluster::Arguments::short(), is_complete)
    })?;
    if left_out.can_run("controller", deployment::no_helm(repository))? {
        part("controller", || deployment::controller(repository))?;
    }
    if left_out.can_run("chart in Kubernetes", deployment::no_kubernetes(repository))? {
        part("chart in Kubernetes", || deployment::in_kubernetes(repository, false))?;
    }
    if left_out.can_run("lints of benchmarks", no_clippy(repository)?)? {
        part("lints of benchmarks", || {
            run(rust::linted(repository, &["build"])?.args(SELECTION).arg("--benches"))
        })?;
    }
    part("documentation", || {
        let mut doc = cargo(repository);
        doc.args(["doc", "--workspace", "--no-deps"]).env("RUSTDOCFLAGS", "-D warnings");
        run(&mut doc)
    })?;
    part("licences and sources", || licences::check(repository, left_out))?;
    let other_compiler = (compiler(repository)? != COMPILER).then(|| format!("it needs Rust {COMPILER}"));
    if left_out.can_run("reproducible components", other_compiler.or(no_target))? {
        part("reproducible components", || plugins::check_reproducible(repository))?;
    }
    if left_out.can_run("arm64", Platform::no_cross_arm64(repository)?)? {
        arm64::run_arm64(repository, Profile::Release)?;
    }
    install::run_install(repository, Profile::Release, left_out)
}
