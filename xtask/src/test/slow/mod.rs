//! `cargo xtask test --all`: the usual tier and the slow tier, whole or in shards.

mod jobs;
mod shards;

use std::path::Path;

use inquisitor_needs::Need;

use self::jobs::{Job, Work};
pub(super) use self::shards::Shard;
use super::left_out::LeftOut;
use super::needs::Tier;
use super::rust::{self, Filter, no_clippy};
use super::{arm64, cluster, deployment, install, licences, macos, pages, usual, windows, worlds};
use crate::committed::{COMPILER, compiler};
use crate::dist::Platform;
use crate::parts::{part, side_by_side};
use crate::process::{cargo, run};
use crate::profile::Profile;
use crate::{bench, peers, plugins};

pub(super) fn print_plan(shard: Shard) {
    print!("{}", shard.plan(&jobs::all()));
}

/// Build what the tests need, and run the jobs of a shard.
pub(super) fn run_shard(repository: &Path, shard: Shard, left_out: &LeftOut) -> anyhow::Result<()> {
    print_plan(shard);
    let all = jobs::all();
    let jobs = shard.jobs(&all);
    // The usual tier comes first, and builds everything itself.
    if jobs.first().is_some_and(|job| !matches!(job.work, Work::UsualTier)) {
        usual::prepare(repository, left_out)?;
        usual::compile_plugins(repository)?;
    }
    for job in jobs {
        if left_out.can_run(&job.name, obstacle(repository, &job.work)?)? {
            run_job(repository, job, left_out)?;
        }
    }
    Ok(())
}

/// Why a job cannot run here.
fn obstacle(repository: &Path, work: &Work) -> anyhow::Result<Option<String>> {
    Ok(match work {
        Work::Laboratories(_) => worlds::obstacle(),
        Work::Pages => pages::no_browser(),
        Work::Controller => deployment::no_helm(repository),
        Work::Kubernetes => deployment::no_kubernetes(repository),
        Work::LintsOfBenchmarks => no_clippy(repository)?,
        Work::ReproducibleComponents if compiler(repository)? != COMPILER => {
            Some(format!("it needs Rust {COMPILER}"))
        }
        Work::ReproducibleComponents => Need::WasmTarget.obstacle(),
        Work::Arm64 => Platform::no_cross_arm64(),
        Work::Windows => windows::obstacle(),
        Work::Macos => macos::obstacle(repository)?,
        Work::InstallFromGit => install::no_history(repository),
        _ => None,
    })
}

fn run_job(repository: &Path, job: &Job, left_out: &LeftOut) -> anyhow::Result<()> {
    let name = &job.name;
    match &job.work {
        Work::UsualTier => usual::run_tier(repository, left_out),
        Work::Tests(filter) => part(name, || {
            let options = rust::tier_options(repository, Tier::Slow, filter, left_out)?;
            peers::node_packages_of_slow_tests(repository)?;
            rust::tests(repository, &options, None)
        }),
        Work::Simulation { test, number, count } => simulate(repository, test, *number, *count, left_out),
        Work::Laboratories(seeds) => part(name, || worlds::simulate(repository, Some(seeds), left_out)),
        Work::Pages => part(name, || pages::in_browser(repository, "slow", left_out)),
        Work::DriversWithPeers => part(name, || rust::test_drivers(repository, true)),
        Work::ClusterFaults => {
            left_out.can_run("cut networks among the cluster's faults", Need::Namespaces.obstacle())?;
            part(name, || cluster::run_faults(repository, &cluster::Arguments::short()))
        }
        Work::Controller => part(name, || deployment::controller(repository, left_out)),
        Work::Kubernetes => part(name, || deployment::in_kubernetes(repository, false, left_out)),
        Work::LintsOfBenchmarks => part(name, || {
            run(rust::linted(repository, &["build"])?.args(["--workspace", "--all-targets", bench::FEATURE]))
        }),
        Work::Documentation => part(name, || {
            run(cargo(repository)
                .args(["doc", "--workspace", "--no-deps"])
                .env("RUSTDOCFLAGS", "-D warnings"))
        }),
        Work::Licences => part(name, || licences::check(repository, left_out)),
        Work::ReproducibleComponents => part(name, || plugins::check_reproducible(repository)),
        Work::Arm64 => arm64::run_arm64(repository, Profile::Release),
        Work::Windows => windows::run_windows(repository, Profile::Dev, left_out),
        Work::Macos => macos::run_macos(repository),
        Work::InstallFromGit => part(name, || install::from_git(repository, Profile::Release)),
        Work::InstallFromCheckout => {
            install::from_checkout_and_packages(repository, Profile::Release, left_out)
        }
    }
}

/// A simulation uses one core, so two processes take half of the job's seeds each.
fn simulate(
    repository: &Path,
    test: &'static str,
    number: u32,
    count: u32,
    left_out: &LeftOut,
) -> anyhow::Result<()> {
    let options = rust::tier_options(repository, Tier::Slow, &Filter::named(test), left_out)?;
    let run_share = |number: u32| {
        let share = format!("{number}/{}", 2 * count);
        part(&format!("{test} {share}"), || rust::tests(repository, &options, Some(&share)))
    };
    side_by_side(&|| run_share(2 * number - 1), &[&|| run_share(2 * number)])
}
