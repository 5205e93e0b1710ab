//! Chooses the seeds of a simulation.

use std::env;

/// Returns the seeds that a simulation should try.
///
/// `INQUISITOR_SEEDS=7,100..200` replaces the usual seeds. `INQUISITOR_SEED_SHARE=2/5` takes the second of every five seeds,
/// so that several processes can divide a long simulation.
///
/// # Panics
/// If one of the variables has another form.
pub fn seeds(usual: impl IntoIterator<Item = u64>) -> Vec<u64> {
    let all = match env::var("INQUISITOR_SEEDS") {
        Ok(list) => parse_list(&list).expect("write INQUISITOR_SEEDS like 7,100..200"),
        Err(_) => Vec::from_iter(usual),
    };
    match env::var("INQUISITOR_SEED_SHARE") {
        Ok(share) => take_share(&all, &share).expect("write INQUISITOR_SEED_SHARE like 2/5"),
        Err(_) => all,
    }
}

fn parse_list(list: &str) -> Option<Vec<u64>> {
    let mut seeds = Vec::new();
    for item in list.split(',') {
        match item.split_once("..") {
            Some((first, end)) => seeds.extend(first.parse::<u64>().ok()?..end.parse().ok()?),
            None => seeds.push(item.parse().ok()?),
        }
    }
    Some(seeds)
}

fn take_share(all: &[u64], share: &str) -> Option<Vec<u64>> {
    let (number, count) = share.split_once('/')?;
    let number: usize = number.parse().ok()?;
    let count: usize = count.parse().ok()?;
    if !(1..=count).contains(&number) {
        return None;
    }
    Some(all.iter().copied().skip(number - 1).step_by(count).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_has_single_seeds_and_ranges() {
        assert_eq!(parse_list("7,100..103"), Some(vec![7, 100, 101, 102]));
        assert_eq!(parse_list("7,many"), None);
    }

    #[test]
    fn every_seed_is_in_exactly_one_share() {
        let all = Vec::from_iter(2..13);
        let mut taken = Vec::new();
        for number in 1..=4 {
            taken.extend(take_share(&all, &format!("{number}/4")).unwrap());
        }
        taken.sort_unstable();
        assert_eq!(taken, all);
        assert_eq!(take_share(&all, "5/4"), None);
    }
}
