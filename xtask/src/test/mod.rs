//! `cargo xtask test`: everything that continuous integration checks, and with `--all` the slow tier too.
//!
//! It installs nothing outside the target folder. A part that needs more than Rust and Python is left out and named.

mod arm64;
mod checkout;
mod circles;
mod cluster;
mod deployment;
mod install;
mod left_out;
mod licences;
mod macos;
mod members;
mod needs;
mod only;
mod os_interfaces;
mod pages;
mod python;
pub(crate) mod rust;
mod sources;
mod syntax;
mod windows;
mod worlds;

use std::path::Path;
use std::process::Command;

use anyhow::ensure;
use inquisitor_needs::Need;

use self::left_out::LeftOut;
use self::needs::Tier;
use self::rust::{SELECTION, build, no_clippy};
use crate::committed::{COMPILER, compiler};
use crate::dist::Platform;
use crate::process::{cargo, part, run, succeeds};
use crate::profile::{self, Profile};
use crate::{bench, drivers, peers, plugins};

/// The tests use the shell, signals, pseudo-terminals and `/proc` of Linux.
const IS_LINUX: bool = cfg!(target_os = "linux");

/// Run every check that this machine can run, and name the others; or run one part.
#[derive(clap::Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    part: Option<Part>,
    /// Also run the slow tier: long faults, attacks, all browser tests, simulations, Kubernetes, installation, other systems,
    /// and the checks of benchmarks, documentation, licences and components.
    #[arg(long)]
    all: bool,
    /// Fail if a part or a test cannot run on this machine.
    #[arg(long)]
    complete: bool,
}

#[derive(clap::Subcommand)]
enum Part {
    /// The Rust tests of one crate, or those with a given name. Builds only what they need.
    Only(only::Arguments),
    /// The checks that build nothing: format, file names, import circles, system interfaces and the needs of tests.
    Sources,
    /// Check the format and the lints, and build everything that the tests need.
    Build,
    /// Install from the checkout, a git URL, the archive, the wheels and the Debian package; use each outside the checkout.
    Install(profile::Arguments),
    /// The binary for arm64 under qemu: it runs the examples, and each architecture verifies the other's bundles.
    Arm64(profile::Arguments),
    /// The binary for Windows: built with lints, and tested under Wine.
    Windows {
        /// The cargo profile of the binary.
        #[arg(long, value_enum, default_value_t = Profile::Dev)]
        profile: Profile,
    },
    /// The binary's code for macOS on arm64: checked and linted, but neither linked nor run.
    Macos,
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
    ensure!(
        IS_LINUX || matches!(arguments.part, None | Some(Part::Only(_) | Part::Sources)),
        "this part needs Linux; on this system, `cargo xtask test` checks the sources and builds the binary with lints"
    );
    let left_out = LeftOut::new(arguments.complete);
    match &arguments.part {
        Some(Part::Only(arguments)) => {
            left_out.summarize(|left_out| only::run_only(repository, arguments, left_out))
        }
        Some(Part::Sources) => left_out.summarize(|left_out| check_sources(repository, left_out)),
        Some(Part::Build) => left_out.summarize(|left_out| prepare(repository, left_out)),
        Some(Part::Install(arguments)) => {
            left_out.summarize(|left_out| install::run_install(repository, arguments.profile, left_out))
        }
        Some(Part::Windows { profile }) => left_out.summarize(|left_out| {
            LeftOut::new(true).can_run("Windows under Wine", windows::obstacle())?;
            prepare(repository, left_out)?;
            part("compiled plugins", || compile_ahead(repository))?;
            windows::run_windows(repository, *profile, left_out)
        }),
        Some(Part::Macos) => {
            LeftOut::new(true).can_run("lints for macOS", macos::obstacle(repository)?)?;
            macos::run_macos(repository)
        }
        Some(Part::Arm64(arguments)) => {
            LeftOut::new(true).can_run("arm64", Platform::no_cross_arm64())?;
            prepare(repository, &LeftOut::new(false))?;
            arm64::run_arm64(repository, arguments.profile)
        }
        Some(Part::Pages) => left_out.summarize(|left_out| {
            LeftOut::new(true).can_run("pages in a browser", pages::no_browser())?;
            plugins::check_and_copy(repository)?;
            part("build and lints", || build(repository))?;
            part("compiled plugins", || compile_ahead(repository))?;
            part("pages in a browser", || pages::in_browser(repository, "", left_out))
        }),
        Some(Part::Worlds { seeds }) => left_out.summarize(|left_out| {
            LeftOut::new(true).can_run("worlds", worlds::obstacle())?;
            prepare(repository, &LeftOut::new(false))?;
            part("compiled plugins", || compile_ahead(repository))?;
            part("worlds", || worlds::simulate(repository, seeds.as_deref(), left_out))
        }),
        Some(Part::Cluster(arguments)) => cluster::run_cluster(repository, arguments),
        Some(Part::Kills { count }) => kills(repository, *count),
        Some(Part::Kubernetes { short }) => left_out.summarize(|left_out| {
            LeftOut::new(true).can_run("chart in Kubernetes", deployment::no_kubernetes(repository))?;
            plugins::check_and_copy(repository)?;
            part("build and lints", || build(repository))?;
            part("controller", || deployment::controller(repository, left_out))?;
            part("chart in Kubernetes", || deployment::in_kubernetes(repository, *short, left_out))
        }),
        Some(Part::Hostile { seconds }) => all_attacks_at_once(repository, *seconds),
        None if IS_LINUX => left_out.summarize(|left_out| tiers(repository, left_out, arguments.all)),
        None => left_out.summarize(|left_out| without_linux(repository, left_out)),
    }
}

/// Run the checks that build nothing.
fn check_sources(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    let has_rustfmt = succeeds(cargo(repository).args(["fmt", "--version"]));
    if left_out.can_run("format", (!has_rustfmt).then(|| "rustfmt is missing".to_owned()))? {
        part("format", || {
            run(cargo(repository).args(["fmt", "--all", "--check"]))?;
            run(cargo(&repository.join(drivers::FOLDER)).args(["fmt", "--check"]))
        })?;
    }
    if left_out.can_run("portable checkout", checkout::no_git(repository))? {
        part("portable checkout", || checkout::check(repository))?;
    }
    part("needs of tests", || needs::all_tests(repository).map(drop))?;
    part("import circles and system interfaces", || {
        let crates = sources::read_crates(repository)?;
        circles::check(repository, &crates)?;
        os_interfaces::check(repository, &crates)
    })?;
    part("committed components", || plugins::check_and_copy(repository))
}

/// The checks that Windows and macOS can run.
fn without_linux(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    let obstacle =
        "the tests need Linux; this system only checks the sources, and builds the binary with lints";
    left_out.can_run("all tests", Some(obstacle.to_owned()))?;
    check_sources(repository, left_out)?;
    left_out.can_run("lints", no_clippy(repository)?)?;
    part("build and lints", || run(&mut rust::linted(repository, &Profile::Dev.build_arguments())?))
}

/// Run the checks that need no test run, and build everything that the tests need. Takes seconds the second time.
fn prepare(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    check_sources(repository, left_out)?;
    left_out.can_run("lints", no_clippy(repository)?)?;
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
    let options = rust::tier_options(repository, Tier::Usual, left_out)?;
    let has_browser = left_out.can_run("pages in a browser", pages::no_browser())?;
    let has_worlds = left_out.can_run("worlds", worlds::obstacle())?;
    side_by_side(
        || {
            part("lints of Python", || python::lints(repository))?;
            part("SDK for Python", || python::sdk(repository))?;
            if left_out.can_run("chart and manifests", deployment::no_helm(repository))? {
                part("chart and manifests", || deployment::rendered(repository, left_out))?;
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
                    pages::in_browser(repository, if all { "" } else { "not slow" }, left_out)
                })?;
            }
            if has_worlds {
                part("worlds", || worlds::simulate(repository, None, left_out))?;
            }
            part("command from Python", || python::cli(repository))?;
            part("documentation tests", || rust::documentation_tests(repository))
        },
        || part("tests", || rust::tests(repository, &options)),
    )?;
    if all { slow_tier(repository, left_out) } else { Ok(()) }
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
    peers::require(Need::Strace)?;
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

fn slow_tier(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    let options = rust::tier_options(repository, Tier::Slow, left_out)?;
    peers::node_packages_of_slow_tests(repository)?;
    part("slow tests", || rust::tests(repository, &options))?;
    if worlds::obstacle().is_none() {
        part("more worlds", || worlds::simulate(repository, Some(worlds::SLOW_SEEDS), left_out))?;
    }
    left_out.can_run("cut networks among the cluster's faults", Need::Namespaces.obstacle())?;
    part("cluster under faults", || cluster::run_faults(repository, &cluster::Arguments::short()))?;
    if left_out.can_run("controller", deployment::no_helm(repository))? {
        part("controller", || deployment::controller(repository, left_out))?;
    }
    if left_out.can_run("chart in Kubernetes", deployment::no_kubernetes(repository))? {
        part("chart in Kubernetes", || deployment::in_kubernetes(repository, false, left_out))?;
    }
    if left_out.can_run("lints of benchmarks", no_clippy(repository)?)? {
        part("lints of benchmarks", || {
            run(rust::linted(repository, &["build"])?.args(SELECTION).args(["--benches", bench::FEATURE]))
        })?;
    }
    part("documentation", || {
        let mut doc = cargo(repository);
        doc.args(["doc", "--workspace", "--no-deps"]).env("RUSTDOCFLAGS", "-D warnings");
        run(&mut doc)
    })?;
    part("licences and sources", || licences::check(repository, left_out))?;
    let other_compiler = (compiler(repository)? != COMPILER).then(|| format!("it needs Rust {COMPILER}"));
    if left_out.can_run("reproducible components", other_compiler.or(Need::WasmTarget.obstacle()))? {
        part("reproducible components", || plugins::check_reproducible(repository))?;
    }
    if left_out.can_run("arm64", Platform::no_cross_arm64())? {
        arm64::run_arm64(repository, Profile::Release)?;
    }
    if left_out.can_run("Windows under Wine", windows::obstacle())? {
        windows::run_windows(repository, Profile::Dev, left_out)?;
    }
    if left_out.can_run("lints for macOS", macos::obstacle(repository)?)? {
        macos::run_macos(repository)?;
    }
    install::run_install(repository, Profile::Release, left_out)
}
