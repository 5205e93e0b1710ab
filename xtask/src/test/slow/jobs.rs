//! Everything that `cargo xtask test --all` runs, in jobs that are short enough for a shard.
//!
//! The times are estimates for two cores. If the summary of a run shows that one is far off, correct it here.

use crate::test::rust::Filter;

pub(super) struct Job {
    pub(super) name: String,
    pub(super) minutes: u32,
    pub(super) work: Work,
}

pub(super) enum Work {
    UsualTier,
    /// Slow Rust tests.
    Tests(Filter),
    /// A share of the seeds of a slow Rust test. `number` counts from 1 to `count`.
    Simulation {
        test: &'static str,
        number: u32,
        count: u32,
    },
    /// The tests of `tests/worlds`, with these seeds.
    Laboratories(&'static str),
    Pages,
    DriversWithPeers,
    ClusterFaults,
    Controller,
    Kubernetes,
    LintsOfBenchmarks,
    Documentation,
    Licences,
    ReproducibleComponents,
    Arm64,
    Windows,
    Macos,
    InstallFromGit,
    InstallFromCheckout,
}

/// A test with too many seeds for one job.
struct Simulation {
    name: &'static str,
    test: &'static str,
    job_count: u32,
    minutes_per_job: u32,
}

const SIMULATIONS: [Simulation; 3] = [
    Simulation {
        name: "simulated worlds",
        test: "no_world_of_a_thousand_hides_an_excursion_or_a_silence",
        job_count: 5,
        minutes_per_job: 8,
    },
    Simulation {
        name: "simulated worlds with people",
        test: "no_world_of_a_hundred_fails_in_silence",
        job_count: 1,
        minutes_per_job: 6,
    },
    Simulation {
        name: "generated exports",
        test: "no_guess_gives_a_wrong_verdict_in_twenty_thousand_files",
        job_count: 10,
        minutes_per_job: 6,
    },
];

/// The other slow Rust tests, by a part of their name, with their minutes. A test belongs to the first group that matches.
const GROUPS: [(&str, u32); 6] = [
    ("ninety_days", 36),
    // These two groups measure response times. Without nextest, they would otherwise run beside other tests.
    ("hostile::", 8),
    ("on_an_idle_machine", 2),
    ("authors::", 20),
    ("bench::endings::", 12),
    ("storage::", 15),
];

/// The minutes of the slow Rust tests that are in no group.
const OTHER_TESTS_MINUTES: u32 = 20;

/// All jobs, in the order in which they run.
pub(super) fn all() -> Vec<Job> {
    let mut jobs = vec![job("the usual tier", 12, Work::UsualTier)];
    jobs.extend(groups_of_tests());
    for simulation in &SIMULATIONS {
        jobs.extend(simulation.jobs());
    }
    for seeds in ["2,5,14,16,100..108", "108..120"] {
        jobs.push(job(&format!("laboratories {seeds}"), 18, Work::Laboratories(seeds)));
    }
    jobs.extend([
        job("slow tests of the pages", 15, Work::Pages),
        job("drivers with their peers", 4, Work::DriversWithPeers),
        job("cluster under faults", 3, Work::ClusterFaults),
        job("controller", 3, Work::Controller),
        job("chart in Kubernetes", 30, Work::Kubernetes),
        job("lints of benchmarks", 3, Work::LintsOfBenchmarks),
        job("documentation", 7, Work::Documentation),
        job("licences, sources and advisories", 4, Work::Licences),
        job("reproducible components", 7, Work::ReproducibleComponents),
        job("Windows under Wine", 22, Work::Windows),
        job("lints for macOS", 7, Work::Macos),
        // Each of these needs a release build.
        job("arm64", 38, Work::Arm64),
        job("install from a git URL", 25, Work::InstallFromGit),
        job("install from the checkout and the packages", 36, Work::InstallFromCheckout),
    ]);
    jobs
}

fn job(name: &str, minutes: u32, work: Work) -> Job {
    Job { name: name.to_owned(), minutes, work }
}

/// Each group skips the tests of the groups before it, and the last job takes the rest. So a new test needs no entry here.
fn groups_of_tests() -> Vec<Job> {
    let mut taken = Vec::from_iter(SIMULATIONS.iter().map(|simulation| simulation.test));
    let mut jobs = Vec::new();
    for (name, minutes) in GROUPS {
        let filter = Filter { name: Some(name), skipped: taken.clone() };
        jobs.push(job(&format!("slow tests `{name}`"), minutes, Work::Tests(filter)));
        taken.push(name);
    }
    let others = Filter { name: None, skipped: taken };
    jobs.push(job("other slow tests", OTHER_TESTS_MINUTES, Work::Tests(others)));
    jobs
}

impl Simulation {
    fn jobs(&self) -> Vec<Job> {
        let mut jobs = Vec::new();
        let count = self.job_count;
        for number in 1..=count {
            let name = format!("{} {number}/{count}", self.name);
            jobs.push(job(&name, self.minutes_per_job, Work::Simulation { test: self.test, number, count }));
        }
        jobs
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test::needs::{self, Tier};

    #[test]
    fn every_slow_test_is_in_exactly_one_group_or_simulation() {
        let mut filters = Vec::from_iter(SIMULATIONS.iter().map(|simulation| Filter::named(simulation.test)));
        for job in all() {
            if let Work::Tests(filter) = job.work {
                filters.push(filter);
            }
        }
        let mut tests = needs::all_tests(&crate::repository()).unwrap();
        tests.retain(|test| test.tier == Tier::Slow);
        for test in &tests {
            let matching = Vec::from_iter(filters.iter().filter(|filter| filter.matches(&test.path)));
            assert_eq!(matching.len(), 1, "{} is in {matching:?}", test.path);
        }
        for filter in &filters {
            assert!(tests.iter().any(|test| filter.matches(&test.path)), "no slow test is in {filter:?}");
        }
    }
}
