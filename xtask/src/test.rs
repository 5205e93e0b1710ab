//! `cargo xtask test`: everything that continuous integration checks.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::ensure;

use crate::process::{cargo, part, run};
use crate::{cluster, peers, plugins};

/// Run every check: format, lints, components, tests, faults, deployment; or one that takes options.
#[derive(clap::Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    only: Option<Only>,
    /// Also what is slow and seldom changes its answer: long simulations, lints of benchmarks, documentation, licences, the template of an instrument, reproducible components.
    #[arg(long)]
    all: bool,
}

#[derive(clap::Subcommand)]
enum Only {
    /// Three hosts under load and faults: nothing acknowledged is lost, nothing is done twice.
    Cluster(cluster::Arguments),
    /// A member that is killed at each step of its work on the disk, again and again: it comes back with the state of the others.
    Kills {
        /// How often.
        #[arg(long, default_value_t = 200)]
        count: u64,
    },
    /// The chart in a Kubernetes of one node: installed, updated under load, watched by Prometheus, restored.
    Kubernetes,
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
        Some(Only::Cluster(arguments)) => return cluster::run_cluster(repository, arguments),
        Some(Only::Kills { count }) => return kills(repository, *count),
        Some(Only::Kubernetes) => {
            part("build and lints", || build(repository))?;
            part("components", || plugins::run(repository, &plugins::Arguments::default()))?;
            return part("chart in Kubernetes", || in_kubernetes(repository, ""));
        }
        Some(Only::Hostile { seconds }) => return all_attacks_at_once(repository, *seconds),
        None => {}
    }
    part("format", || run(cargo(repository).args(["fmt", "--all", "--check"])))?;
    // One mostly waits for the network, the other needs the processors.
    std::thread::scope(|scope| {
        let others = scope.spawn(|| part("programs of others", || programs_of_others(repository)));
        part("build and lints", || build(repository))?;
        others.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })?;
    part("components", || {
        plugins::run(repository, &plugins::Arguments::default())?;
        compile_ahead(repository)
    })?;
    part("SDK for Python", || {
        let sdk = repository.join("sdk/python");
        let programs = peers::python(repository)?;
        for (program, arguments) in
            [("pytest", &["-q", "-p", "no:cacheprovider"][..]), ("mypy", &["--no-incremental"])]
        {
            run(Command::new(programs.join(program))
                .args(arguments)
                .current_dir(&sdk)
                .env("PYTHONDONTWRITEBYTECODE", "1"))?;
        }
        Ok(())
    })?;
    // Everything that tests need is installed by now, so no test may be skipped for a missing program.
    std::thread::scope(|scope| {
        let waiting = scope.spawn(|| {
            part("tests that mostly wait", || ignored(repository, &THOSE_THAT_WAIT))?;
            part("deployment", || {
                run(deployment(repository, "python")?.args(["-m", "pytest", "--ignore=test_cluster.py"]))
            })
        });
        let others = working(repository);
        waiting.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)).and(others)
    })?;
    part("all attacks at once", || ignored(repository, &[ALL_ATTACKS]))?;
    part("chart in Kubernetes", || in_kubernetes(repository, if arguments.all { "" } else { "not long" }))?;
    if arguments.all {
        slow_checks(repository)?;
    }
    Ok(())
}

/// Tests that need the processors.
fn working(repository: &Path) -> anyhow::Result<()> {
    part("tests", || {
        run(linted(repository, "test")?
            .arg("--no-fail-fast")
            .args(SELECTION)
            .env("INQUISITOR_REQUIRE_PEERS", "1"))
    })?;
    part("documentation tests", || run(linted(repository, "test")?.args(["--workspace", "--doc"])))?;
    part("cluster under faults", || cluster::run_faults(repository, &cluster::Arguments::short()))
}

/// A command in the folder of the deployment tests, with the programs that they need on the path.
fn deployment(repository: &Path, program: &str) -> anyhow::Result<Command> {
    let mut paths = vec![peers::python(repository)?, peers::kubernetes(repository)?];
    paths.extend(std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default()));
    let mut command = Command::new(program);
    command
        .current_dir(repository.join("tests/deployment"))
        .env("PATH", std::env::join_paths(paths)?)
        // Do not write caches beside the sources.
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .env("PYTEST_ADDOPTS", "-q -rs -p no:cacheprovider");
    Ok(command)
}

/// Install the chart in a Kubernetes with its own namespaces. When they end, every process in them ends. Runs the
/// tests with the pytest marks `marks`; all of them if it is empty.
fn in_kubernetes(repository: &Path, marks: &str) -> anyhow::Result<()> {
    if std::fs::metadata("/proc/self")?.uid() != 0 {
        println!("left out: only root can run a Kubernetes");
        return Ok(());
    }
    for program in [&peers::CONTAINERD, &peers::CNI, &peers::BUILDAH, &peers::DEBOOTSTRAP, &peers::NFTABLES] {
        peers::debian(program)?;
    }
    run(&mut deployment(repository, "./image.sh")?)?;
    run(deployment(repository, "unshare")?
        .args(["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"])
        // The first process of a namespace must collect orphans, and the shell does.
        .args([
            "sh",
            "-c",
            "ip link set lo up && python -m pytest test_cluster.py --exitfirst -m \"$0\"; exit $?",
            marks,
        ]))
}

/// Run tests that are marked as ignored.
fn ignored(repository: &Path, names: &[&str]) -> anyhow::Result<()> {
    run(linted(repository, "test")?
        .args(SELECTION)
        .args(["--", "--ignored", "--exact"])
        .args(names)
        .env("INQUISITOR_REQUIRE_PEERS", "1"))
}

fn programs_of_others(repository: &Path) -> anyhow::Result<()> {
    for program in [
        &peers::PROMTOOL,
        &peers::IPROUTE,
        &peers::NFTABLES,
        &peers::MARIADB,
        &peers::POSTGRESQL,
        &peers::MOSQUITTO,
        &peers::NATS,
        &peers::STRACE,
    ] {
        peers::debian(program)?;
    }
    peers::typescript(repository)?;
    peers::kubernetes(repository)?;
    peers::python(repository).map(drop)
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
    part("build and lints", || build(repository))?;
    plugins::run(repository, &plugins::Arguments::default())?;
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

fn slow_checks(repository: &Path) -> anyhow::Result<()> {
    part("long simulations", || {
        ignored(repository, &["coverage::the_interval_holds_the_truth_in_long_records_too"])
    })?;
    part("lints of benchmarks", || {
        run(cargo(repository).args(["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"]))
    })?;
    part("documentation", || {
        let mut doc = cargo(repository);
        doc.args(["doc", "--workspace", "--no-deps"]).env("RUSTDOCFLAGS", "-D warnings");
        run(&mut doc)
    })?;
    part("licences and sources", || licences(repository))?;
    part("template of an instrument", || {
        let template = ["test", "--package", "inquisitor-sdk", "--test", "template", "--", "--ignored"];
        run(cargo(repository).args(template))
    })?;
    part("reproducible components", || plugins::run(repository, &plugins::Arguments::reproducible()))
}

/// A cargo command that also lints this repository's crates while compiling them. `cargo clippy` would check all
/// dependencies once more, and leave nothing that can be run.
pub(crate) fn linted(repository: &Path, command: &str) -> anyhow::Result<Command> {
    let sysroot = Command::new("rustc").args(["--print", "sysroot"]).current_dir(repository).output()?.stdout;
    let driver = PathBuf::from(String::from_utf8(sysroot)?.trim()).join("bin/clippy-driver");
    ensure!(driver.is_file(), "there is no {}; `rustup component add clippy` installs it", driver.display());
    let mut cargo = cargo(repository);
    // Set as an option, not in the environment: a cargo that a test starts must not inherit it.
    cargo.arg(command).arg("--config").arg(format!("build.rustc-workspace-wrapper='{}'", driver.display()));
    // `cargo clippy` passes its arguments to the driver in this form.
    cargo.env("CLIPPY_ARGS", "-D__CLIPPY_HACKERY__warnings__CLIPPY_HACKERY__");
    Ok(cargo)
}

fn licences(repository: &Path) -> anyhow::Result<()> {
    let program = deny(repository)?;
    let checks = ["bans", "licenses", "sources"];
    run(Command::new(&program)
        .current_dir(repository)
        .args(["check", "--hide-inclusion-graph"])
        .args(checks))?;
    // The advisories are in a repository of their own, which not every machine can reach.
    let fetched =
        Command::new(&program).current_dir(repository).args(["fetch", "db"]).stderr(Stdio::null()).status();
    if fetched.is_ok_and(|status| status.success()) {
        run(Command::new(&program).current_dir(repository).args(["check", "advisories"]))
    } else {
        println!("the database of advisories cannot be fetched here; advisories were not checked");
        Ok(())
    }
}

/// The licence checker: the one on the path, else the one in the target folder, which is installed if needed.
fn deny(repository: &Path) -> anyhow::Result<PathBuf> {
    if is_installed(CARGO_DENY) {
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

fn is_installed(program: &str) -> bool {
    Command::new(program)
        .arg("--version")
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .is_ok_and(|status| status.success())
}
