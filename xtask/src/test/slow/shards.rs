//! Divides the jobs among shards, so that each machine or each evening takes one.

use std::cmp::Reverse;
use std::str::FromStr;

use super::jobs::Job;

/// The longest time that a shard should take, after its build.
const SHARD_MINUTES: u32 = 40;

/// One of several shards, written as `2/6`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Shard {
    /// Counted from 1.
    number: usize,
    count: usize,
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if let Some((number, count)) = text.split_once('/')
            && let Ok(number) = number.parse()
            && let Ok(count) = count.parse()
            && (1..=count).contains(&number)
        {
            return Ok(Self { number, count });
        }
        Err("write NUMBER/COUNT with a number from 1 to the count, such as 2/6".to_owned())
    }
}

impl Shard {
    /// The only shard of a run that is not divided.
    pub(crate) const WHOLE: Self = Self { number: 1, count: 1 };

    /// The jobs of this shard, in the order of `all`. They depend only on the sources, so all machines agree on them.
    pub(super) fn jobs(self, all: &[Job]) -> Vec<&Job> {
        let mut indices = divide(all, self.count).into_iter().nth(self.number - 1).unwrap_or_default();
        indices.sort_unstable();
        indices.into_iter().map(|index| &all[index]).collect()
    }

    /// The jobs of this shard with their estimated times, and advice if the shard is too long.
    pub(super) fn plan(self, all: &[Job]) -> String {
        let jobs = self.jobs(all);
        let minutes: u32 = jobs.iter().map(|job| job.minutes).sum();
        let mut plan = format!(
            "Shard {} of {} takes an estimated {minutes} minutes on two cores, after the build.\n",
            self.number, self.count
        );
        for job in jobs {
            plan.push_str(&format!("{:5} min  {}\n", job.minutes, job.name));
        }
        if minutes > SHARD_MINUTES {
            let count = fewest_shards(all);
            plan.push_str(&format!(
                "Warning: this is more than {SHARD_MINUTES} minutes. To stay within that time, run `--shard 1/{count}` to \
                 `--shard {count}/{count}`.\n"
            ));
        }
        plan
    }
}

/// The indices of the jobs of each shard. The longest job that is left always goes to the shard with the least work.
/// Shards that would get no job are missing at the end.
fn divide(jobs: &[Job], count: usize) -> Vec<Vec<usize>> {
    let mut longest_first = Vec::from_iter(0..jobs.len());
    longest_first.sort_by_key(|&index| Reverse(jobs[index].minutes));
    let mut shards = vec![Vec::new(); count.min(jobs.len())];
    for index in longest_first {
        if let Some(shortest) = shards.iter_mut().min_by_key(|shard| minutes_of(jobs, shard)) {
            shortest.push(index);
        }
    }
    shards
}

fn minutes_of(jobs: &[Job], indices: &[usize]) -> u32 {
    indices.iter().map(|&index| jobs[index].minutes).sum()
}

/// The smallest number of shards of which none is too long.
fn fewest_shards(jobs: &[Job]) -> usize {
    let is_enough =
        |count: &usize| divide(jobs, *count).iter().all(|shard| minutes_of(jobs, shard) <= SHARD_MINUTES);
    (1..jobs.len()).find(is_enough).unwrap_or(jobs.len())
}

#[cfg(test)]
mod tests {
    use super::super::jobs;
    use super::*;

    #[test]
    fn every_job_is_in_exactly_one_shard() {
        let all = jobs::all();
        let mut expected = Vec::from_iter(all.iter().map(|job| &job.name));
        expected.sort();
        for count in 1..all.len() + 3 {
            let mut names = Vec::new();
            for number in 1..=count {
                names.extend(Shard { number, count }.jobs(&all).into_iter().map(|job| &job.name));
            }
            names.sort();
            assert_eq!(names, expected, "{count} shards");
        }
    }

    #[test]
    fn the_documented_number_of_shards_is_enough() {
        let all = jobs::all();
        let count = fewest_shards(&all);
        for number in 1..=count {
            let plan = Shard { number, count }.plan(&all);
            assert!(!plan.contains("Warning"), "{plan}");
        }
        let guide = std::fs::read_to_string(crate::repository().join("CONTRIBUTING.md")).unwrap();
        assert!(guide.contains(&format!("--shard 2/{count}")), "CONTRIBUTING.md must name {count} shards");
    }

    #[test]
    fn a_shard_that_is_too_long_names_a_better_number() {
        let all = jobs::all();
        let plan = Shard { number: 1, count: 2 }.plan(&all);
        assert!(plan.contains(&format!("run `--shard 1/{}`", fewest_shards(&all))), "{plan}");
    }

    #[test]
    fn only_a_number_within_the_count_is_a_shard() {
        assert_eq!("2/6".parse(), Ok(Shard { number: 2, count: 6 }));
        for text in ["0/6", "7/6", "1/0", "2", "2/", "-1/6", "two/six"] {
            assert!(text.parse::<Shard>().is_err(), "{text}");
        }
    }
}
