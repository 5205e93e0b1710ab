//! `cargo xtask test`: everything that continuous integration checks.
//!
//! It installs nothing outside the target folder. A part that needs more than Rust and Python is left out and named.

mod deployment;
mod install;
mod left_out;
mod pages;
mod python;

use std::path::{Path, PathBuf};
use std::process::Command;

use inquisitor_component_build::Toolchain;

use self::left_out::LeftOut;
use crate::committed::{COMPILER, compiler};
use crate::process::{cargo, output, part, run, succeeds};
use crate::{cluster, dist, peers, plugins};

/// Run every check that this machine can run, and name the others; or run one part.
#[derive(clap::Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    only: Option<Only>,
    /// Also run the slow parts: the chart in Kubernetes, installation, long simulations, lints of benchmarks, documentation,
    /// licences, the template of an instrument, reproducible components.
    #[arg(long)]
    all: bool,
    /// Fail if a part cannot run on this machine.
    #[arg(long)]
    complete: bool,
}

#[derive(clap::Subcommand)]
enum Only {
    /// Check the format and the lints, and build everything that the tests need.
    Build,
    /// Install the last commit from a git URL, and the release archive; use both outside the checkout.
    Install(dist::Arguments),
    /// The pages in Chromium: roles, live updates, forms, the chart and accessibility.
    Pages,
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

/// The licence checker. Installed into the target folder if it is not on the path.
const CARGO_DENY: &str = "cargo-deny";

/// What is built and tested. All parts use the same selection: with another one, features would differ, and cargo
/// would rebuild most dependencies.
pub(crate) const SELECTION: [&str; 4] = ["--workspace", "--lib", "--bins", "--tests"];

/// Tests that take minutes but little CPU time, because they wait for the limits that stop attacks.
const THOSE_THAT_WAIT: [&str; 1] = ["no_attack_reaches_another_tenant_or_the_host"];

/// A test that measures response times, so nothing else may run beside it.
const ALL_ATTACKS: &str = "all_attacks_at_once_leave_the_neighbour_its_time";

pub(crate) fn run_tests(repository: &Path, arguments: &Arguments) -> anyhow::Result<()> {
    match &arguments.only {
        Some(Only::Build) => prepare(repository, &LeftOut::new(true)),
        Some(Only::Install(arguments)) => install::run_install(repository, arguments.profile),
        Some(Only::Pages) => {
            LeftOut::new(true).can_run("pages in a browser", pages::no_browser())?;
            plugins::check_and_copy(repository)?;
            part("build and lints", || build(repository))?;
            part("compiled plugins", || compile_ahead(repository))?;
            part("pages in a browser", || pages::in_browser(repository))
        }
        Some(Only::Cluster(arguments)) => cluster::run_cluster(repository, arguments),
        Some(Only::Kills { count }) => kills(repository, *count),
        Some(Only::Kubernetes { short }) => {
            LeftOut::new(true).can_run("chart in Kubernetes", deployment::no_kubernetes(repository))?;
            plugins::check_and_copy(repository)?;
            part("build and lints", || build(repository))?;
            part("chart in Kubernetes", || deployment::in_kubernetes(repository, *short))
        }
        Some(Only::Hostile { seconds }) => all_attacks_at_once(repository, *seconds),
        None => {
            let left_out = LeftOut::new(arguments.complete);
            let mut result = usual_checks(repository, &left_out);
            if arguments.all {
                result = result.and_then(|()| slow_checks(repository, &left_out));
            }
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

fn usual_checks(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    prepare(repository, left_out)?;
    let mut is_complete = false;
    side_by_side(
        || part("compiled plugins", || compile_ahead(repository)),
        || {
            is_complete = left_out.can_run_all_tests(repository)?;
            part("lints of Python", || python::lints(repository))?;
            part("SDK for Python", || python::sdk(repository))
        },
    )?;
    side_by_side(
        || {
            part("tests that mostly wait", || ignored(repository, &THOSE_THAT_WAIT))?;
            if left_out.can_run("pages in a browser", pages::no_browser())? {
                part("pages in a browser", || pages::in_browser(repository))?;
            }
            if left_out.can_run("chart and manifests", deployment::no_helm(repository))? {
                part("chart and manifests", || deployment::rendered(repository))?;
            }
            part("documentation tests", || run(linted(repository, "test")?.args(["--workspace", "--doc"])))?;
            part("cluster under faults", || {
                cluster::run_faults(repository, &cluster::Arguments::short(), is_complete)
            })
        },
        || {
            part("tests", || {
                // With this variable, a test fails where it would skip itself.
                let required = is_complete.then_some(("INQUISITOR_REQUIRE_PEERS", "1"));
                run(linted(repository, "test")?.arg("--no-fail-fast").args(SELECTION).envs(required))
            })
        },
    )?;
    part("all attacks at once", || ignored(repository, &[ALL_ATTACKS]))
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

/// Run tests that are marked as ignored.
fn ignored(repository: &Path, names: &[&str]) -> anyhow::Result<()> {
    run(linted(repository, "test")?.args(SELECTION).args(["--", "--ignored", "--exact"]).args(names))
}

/// Compile the plugins into the cache that all hosts of the tests share. The Python plugin takes more than a minute,
/// and otherwise every host that needs it would compile it too.
fn compile_ahead(repository: &Path) -> anyhow::Result<()> {
    let target = plugins::target_dir(repository);
    run(Command::new(target.join("debug/inquisitor"))
        .args(["plugin", "list"])
        .env("XDG_CACHE_HOME", target.join("test-home/cache")))
}

/// Build everything that is tested.
///
/// # Errors
/// If something does not compile, or a lint fails.
pub(crate) fn build(repository: &Path) -> anyhow::Result<()> {
    run(linted(repository, "build")?.args(SELECTION))
}

fn kills(repository: &Path, count: u64) -> anyhow::Result<()> {
    peers::debian(&peers::STRACE)?;
    run(linted(repository, "test")?
        .args(SELECTION)
        .args(["a_member_that_is_killed_at_any_step_comes_back", "--", "--nocapture"])
        .env("INQUISITOR_KILLS", count.to_string()))
}

fn all_attacks_at_once(repository: &Path, seconds: u64) -> anyhow::Result<()> {
    plugins::run(repository, &plugins::Arguments::default())?;
    part("build and lints", || build(repository))?;
    // The neighbour's response time only means something for a release build. It has the features of the benchmarks, so
    // that both use the same one.
    run(cargo(repository).args([
        "build",
        "--release",
        "--workspace",
        "--bin",
        "inquisitor",
        "--bench",
        "server",
    ]))?;
    run(linted(repository, "test")?
        .args(SELECTION)
        .args([ALL_ATTACKS, "--", "--ignored", "--exact", "--nocapture"])
        .env("HOSTILE_SECONDS", seconds.to_string())
        .env("INQUISITOR_TEST_BINARY", plugins::target_dir(repository).join("release/inquisitor")))
}

fn slow_checks(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    if left_out.can_run("chart in Kubernetes", deployment::no_kubernetes(repository))? {
        part("chart in Kubernetes", || deployment::in_kubernetes(repository, false))?;
    }
    part("long simulations", || {
        ignored(
            repository,
            &[
                "coverage::the_interval_holds_the_truth_in_long_records_too",
                "seasons::ninety_days_have_ninety_findings_and_one_alarm_for_each_incident",
            ],
        )
    })?;
    if left_out.can_run("lints of benchmarks", no_clippy(repository)?)? {
        part("lints of benchmarks", || {
            run(cargo(repository).args(["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"]))
        })?;
    }
    part("documentation", || {
        let mut doc = cargo(repository);
        doc.args(["doc", "--workspace", "--no-deps"]).env("RUSTDOCFLAGS", "-D warnings");
        run(&mut doc)
    })?;
    part("licences and sources", || licences(repository, left_out))?;
    let no_target =
        (!Toolchain::has_wasip2(repository)).then(|| "it needs `rustup target add wasm32-wasip2`".to_owned());
    if left_out.can_run("template of an instrument", no_target.clone())? {
        part("template of an instrument", || {
            let template = ["test", "--package", "inquisitor-sdk", "--test", "template", "--", "--ignored"];
            run(cargo(repository).args(template))
        })?;
    }
    let other_compiler = (compiler(repository)? != COMPILER).then(|| format!("it needs Rust {COMPILER}"));
    if left_out.can_run("reproducible components", other_compiler.or(no_target))? {
        part("reproducible components", || plugins::check_reproducible(repository))?;
    }
    install::run_install(repository, dist::Profile::Release)
}

/// The linter as a compiler; `None` if clippy is not installed.
fn clippy_driver(repository: &Path) -> anyhow::Result<Option<PathBuf>> {
    let sysroot = output(Command::new("rustc").args(["--print", "sysroot"]).current_dir(repository))?;
    Ok(Some(Path::new(sysroot.trim()).join("bin/clippy-driver")).filter(|driver| driver.is_file()))
}

fn no_clippy(repository: &Path) -> anyhow::Result<Option<String>> {
    Ok(clippy_driver(repository)?.is_none().then(|| "clippy is missing".to_owned()))
}

/// A cargo command that also lints this repository's crates while compiling them, if clippy is installed. `cargo clippy` would
/// check all dependencies once more, and leave nothing that can be run.
pub(crate) fn linted(repository: &Path, command: &str) -> anyhow::Result<Command> {
    let mut cargo = cargo(repository);
    cargo.arg(command);
    if let Some(driver) = clippy_driver(repository)? {
        // Set as an option, not in the environment: a cargo that a test starts must not inherit it.
        cargo.arg("--config").arg(format!("build.rustc-workspace-wrapper='{}'", driver.display()));
        // `cargo clippy` passes its arguments to the driver in this form.
        cargo.env("CLIPPY_ARGS", "-D__CLIPPY_HACKERY__warnings__CLIPPY_HACKERY__");
    }
    Ok(cargo)
}

fn licences(repository: &Path, left_out: &LeftOut) -> anyhow::Result<()> {
    let program = deny(repository)?;
    let deny = || {
        let mut deny = Command::new(&program);
        deny.current_dir(repository);
        deny
    };
    run(deny().args(["check", "--hide-inclusion-graph", "bans", "licenses", "sources"]))?;
    // The advisories are in a repository of their own, which not every machine can reach.
    let unreachable =
        (!succeeds(deny().args(["fetch", "db"]))).then(|| "their database cannot be fetched".to_owned());
    if left_out.can_run("security advisories", unreachable)? {
        run(deny().args(["check", "advisories"]))?;
    }
    Ok(())
}

/// The licence checker: the one on the path, else the one in the target folder, which is installed if needed.
fn deny(repository: &Path) -> anyhow::Result<PathBuf> {
    if succeeds(Command::new(CARGO_DENY).arg("--version")) {
        return Ok(PathBuf::from(CARGO_DENY));
    }
    let tools = plugins::target_dir(repository).join("tools");
    let program = tools.join("bin").join(CARGO_DENY);
    if !program.is_file() {
        let mut install = cargo(repository);
        install.args(["install", "--locked", "--quiet", CARGO_DENY, "--root"]).arg(&tools);
        // Without optimization: it runs for two seconds, and optimizing would take minutes.
        install.args(["--profile", "dev"]);
        run(&mut install)?;
    }
    Ok(program)
}
