//! The rules that choose an executor. They are pure functions.

use std::cmp::Reverse;

use inquisitor_journal::execution::is_worker;

/// An executor that runs steps.
#[derive(Debug, Clone, Copy)]
pub(super) struct Candidate<'a> {
    /// The executor's name, or `None` for this host.
    pub(super) name: Option<&'a str>,
    pub(super) free: usize,
    /// The number of continuous steps whose home is this executor. A step's home is the executor that it
    /// prefers for all its rounds.
    pub(super) homes: usize,
    /// Whether steps of the same tenant have their home here and wait for a slot.
    pub(super) is_awaited: bool,
    /// The sequence number of the last attempt that this executor was chosen for. Later choices have greater
    /// numbers.
    pub(super) chosen_at: u64,
}

/// Which executor a step prefers.
#[derive(Debug)]
pub(crate) enum Affinity {
    /// The step runs only once, so any executor is suitable.
    Any,
    /// The step is continuous and has no home yet. A step's home is the executor that it prefers for all its
    /// rounds.
    NewHome,
    /// The step is continuous, and ran its last round on the named executor. `None` means this host.
    Home(Option<String>, WhenFull),
}

/// What a step does while its home has no free slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WhenFull {
    Wait,
    /// The step moves to an executor whose own steps do not wait for a slot. Otherwise the steps of overloaded
    /// executors would only swap places, and the new connections would add to the load.
    Move,
}

/// Chooses an executor with a free slot by the first rule that applies:
/// 1. A continuous step stays at its home executor, unless that home is an overloaded worker. A worker is
///    overloaded if it is home to at least twice as many steps as another worker would have after taking this
///    step. If the home is full, [`WhenFull`] decides.
/// 2. A continuous step goes to the worker that is home to the fewest steps.
/// 3. Any step goes to the executor with the most free slots. In a tie this host wins, because it needs no
///    network. After that, the executor that has waited longest wins.
pub(super) fn choose<'a>(candidates: &[Candidate<'a>], affinity: &Affinity) -> Option<Candidate<'a>> {
    let with_room = candidates.iter().filter(|one| one.free > 0);
    let is_of_worker = |candidate: &&Candidate<'_>| candidate.name.is_some_and(is_worker);
    let emptiest = with_room.clone().filter(is_of_worker).min_by_key(|one| (one.homes, one.chosen_at));
    let is_crowded = |home: &&Candidate<'_>| {
        is_of_worker(home) && emptiest.is_some_and(|other| home.homes >= 2 * (other.homes + 1))
    };
    let home = match affinity {
        Affinity::Any => None,
        Affinity::NewHome => emptiest,
        Affinity::Home(name, when_full) => {
            match candidates.iter().find(|one| one.name == name.as_deref() && !is_crowded(one)) {
                Some(home) if home.free > 0 => Some(home),
                Some(_) if *when_full == WhenFull::Wait => return None,
                Some(_) => {
                    let with_spare_slots: Vec<Candidate<'a>> =
                        candidates.iter().filter(|one| !one.is_awaited).copied().collect();
                    return choose(&with_spare_slots, &Affinity::NewHome);
                }
                None => emptiest,
            }
        }
    };
    let freest = || with_room.min_by_key(|one| (Reverse(one.free), one.name.is_some(), one.chosen_at));
    home.or_else(freest).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidate(name: &str, free: usize, homes: usize, chosen_at: u64) -> Candidate<'_> {
        Candidate { name: Some(name), free, homes, is_awaited: false, chosen_at }
    }

    fn chosen<'a>(candidates: &[Candidate<'a>], affinity: &Affinity) -> &'a str {
        choose(candidates, affinity).unwrap().name.unwrap()
    }

    #[test]
    fn equal_executors_take_turns() {
        assert_eq!(
            chosen(&[candidate("worker/a", 9, 0, 2), candidate("worker/b", 9, 0, 1)], &Affinity::Any),
            "worker/b"
        );
    }

    #[test]
    fn a_continuous_step_goes_to_the_worker_with_the_fewest_even_if_a_member_has_more_room() {
        let all =
            [candidate("member", 9, 0, 0), candidate("worker/a", 9, 2, 0), candidate("worker/b", 1, 1, 0)];
        assert_eq!(chosen(&all, &Affinity::NewHome), "worker/b");
        assert_eq!(chosen(&all, &Affinity::Home(Some("worker/gone".into()), WhenFull::Wait)), "worker/b");
        assert_eq!(chosen(&all, &Affinity::Home(Some("member".into()), WhenFull::Wait)), "member");
    }

    #[test]
    fn a_step_waits_for_a_full_home_unless_that_is_overloaded() {
        let choice = |homes, when_full| {
            let both = [candidate("worker/home", 0, homes, 0), candidate("worker/other", 9, 10, 0)];
            choose(&both, &Affinity::Home(Some("worker/home".into()), when_full))?.name
        };
        assert_eq!(choice(10, WhenFull::Wait), None);
        assert_eq!(choice(10, WhenFull::Move), Some("worker/other"));
        assert_eq!(choice(22, WhenFull::Wait), Some("worker/other"));
    }

    #[test]
    fn a_new_worker_relieves_the_others_until_it_has_half_as_many() {
        for (old, new, expected) in
            [(1, 0, "worker/old"), (2, 0, "worker/new"), (68, 32, "worker/new"), (67, 33, "worker/old")]
        {
            let both = [candidate("worker/old", 9, old, 0), candidate("worker/new", 9, new, 0)];
            assert_eq!(
                chosen(&both, &Affinity::Home(Some("worker/old".into()), WhenFull::Wait)),
                expected,
                "{old} and {new}"
            );
        }
    }
}
