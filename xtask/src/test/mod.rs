//! `cargo xtask test`: everything that continuous integration checks, and with `--all` the slow tier too.
//!
//! It installs nothing outside the target folder. A part that needs more than Rust and Python is left out and named.

mod arm64;
mod checkout;
mod circles;
mod cluster;
mod deployment;
mod install;
mod junit;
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
mod slow;
mod sources;
mod syntax;
mod usual;
mod windows;
mod worlds;

use std::path::Path;

use anyhow::ensure;
use inquisitor_needs::Need;

use self::left_out::LeftOut;
use self::rust::{build, no_clippy};
use self::slow::Shard;
use self::usual::{check_sources, compile_plugins, copy_components, prepare};
use crate::dist::Platform;
use crate::parts::part;
use crate::process::run;
use crate::profile::{self, Profile};
use crate::{peers, plugins};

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
    /// Run only one share of `--all`, such as `2/6`. Every part and every test is in exactly one shard.
    #[arg(long, requires = "all", value_name = "NUMBER/COUNT")]
    shard: Option<Shard>,
    /// Print the jobs of `--all` or of its shard with their estimated times, and run nothing.
    #[arg(long, requires = "all")]
    plan: bool,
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
    /// Build everything that the tests need, with lints.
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
    let shard = arguments.shard.unwrap_or(Shard::WHOLE);
    match &arguments.part {
        Some(Part::Only(arguments)) => {
            left_out.summarize(|left_out| only::run_only(repository, arguments, left_out))
        }
        Some(Part::Sources) => left_out.summarize(|left_out| {
            check_sources(repository, left_out)?;
            copy_components(repository)
        }),
        Some(Part::Build) => left_out.summarize(|left_out| prepare(repository, left_out)),
        Some(Part::Install(arguments)) => {
            left_out.summarize(|left_out| install::run_install(repository, arguments.profile, left_out))
        }
        Some(Part::Windows { profile }) => left_out.summarize(|left_out| {
            LeftOut::new(true).can_run("Windows under Wine", windows::obstacle())?;
            prepare(repository, left_out)?;
            compile_plugins(repository)?;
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
            compile_plugins(repository)?;
            part("pages in a browser", || pages::in_browser(repository, "", left_out))
        }),
        Some(Part::Worlds { seeds }) => left_out.summarize(|left_out| {
            LeftOut::new(true).can_run("worlds", worlds::obstacle())?;
            prepare(repository, &LeftOut::new(false))?;
            compile_plugins(repository)?;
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
        None if arguments.plan => {
            slow::print_plan(shard);
            Ok(())
        }
        None if !IS_LINUX => left_out.summarize(|left_out| without_linux(repository, left_out)),
        None if arguments.all => left_out.summarize(|left_out| slow::run_shard(repository, shard, left_out)),
        None => left_out.summarize(|left_out| usual::run_tier(repository, left_out)),
    }
}

/// The checks that Windows and macOS can run.
fn without_linux(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    let obstacle =
        "the tests need Linux; this system only checks the sources, and builds the binary with lints";
    left_out.can_run("all tests", Some(obstacle.to_owned()))?;
    check_sources(repository, left_out)?;
    copy_components(repository)?;
    left_out.can_run("lints", no_clippy(repository)?)?;
    part("build and lints", || run(&mut rust::linted(repository, &Profile::Dev.build_arguments())?))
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
