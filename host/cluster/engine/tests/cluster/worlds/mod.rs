//! A seeded hunt for missed alarms, false alarms and wrong states.
//!
//! A seed makes up a world: a fridge that is warm at times, its probes, their sender, the clocks, and what happens to the host. The
//! real engine and a real conductor watch that world in simulated time. An oracle then checks what they showed.
//!
//! `INQUISITOR_SEEDS=7,100..200` chooses other seeds. A failure prints the story of its world.

mod host;
mod manifest;
mod oracle;
mod outside;
mod people;
mod promise;
mod surroundings;
mod world;

use std::sync::Arc;

use inquisitor_runtime::{Runtime, RuntimeConfig};

use self::world::{Event, MINUTE, World};
use crate::simulation::simulate;

/// The number of worlds that share one conductor, and so its commits.
const TOGETHER: usize = 25;

/// Rare worlds that have shown a fault: too many alarms for late rows, stored rows after a step of the host's clock, late rows of a log across edits, and
/// edits while a clock is wrong.
const FOUND_FAULTS: [u64; 18] =
    [53, 134, 269, 294, 346, 591, 700, 895, 1067, 1084, 1400, 1567, 1661, 2132, 2949, 3000, 3530, 4082];
/// The same with people: an edit while the disk is full, and a refused message about two alarms.
const FOUND_FAULTS_WITH_PEOPLE: [u64; 2] = [346, 557];
/// A world in which the readings that close an alarm arrive among edits.
const CLOSES_AMONG_EDITS: u64 = 649;

/// Returns the story of each world in which the engine broke a rule.
fn breaches(worlds: &[Arc<World>], sandbox: &Runtime) -> Vec<String> {
    let observed = simulate(async |journal| {
        let start = tokio::time::Instant::now();
        let runs = worlds
            .iter()
            .map(|world| tokio::spawn(host::watch(world.clone(), journal.clone(), sandbox.clone(), start)));
        futures::future::try_join_all(runs).await.unwrap()
    });
    let mut stories = Vec::new();
    for (world, observed) in worlds.iter().zip(&observed) {
        let checked = match world.people {
            Some(_) => promise::check(world, &observed.fetched, &observed.heard),
            None => oracle::check(world, observed),
        };
        if let Err(breach) = checked {
            stories.push(format!("{breach}\n{world}{observed}{}", observed.heard));
        }
    }
    stories
}

/// `together` worlds share one conductor.
fn hunt(usual_seeds: impl Iterator<Item = u64>, world: fn(u64) -> World, together: usize) {
    let seeds = inquisitor_needs::seeds(usual_seeds);
    let cache = tempfile::tempdir().unwrap();
    let sandbox = Runtime::new(RuntimeConfig::new(cache.path())).unwrap();
    let worlds: Vec<Arc<World>> = seeds.iter().map(|seed| Arc::new(world(*seed))).collect();
    let stories: Vec<String> =
        worlds.chunks(together).flat_map(|worlds| breaches(worlds, &sandbox)).collect();
    assert!(
        stories.is_empty(),
        "{} of {} worlds failed\n\n{}",
        stories.len(),
        seeds.len(),
        stories.join("\n")
    );
}

#[test]
fn no_world_hides_an_excursion_or_a_silence() {
    hunt((0..2).chain(FOUND_FAULTS).chain([CLOSES_AMONG_EDITS]), World::new, TOGETHER);
}

#[test]
#[ignore = "slow: simulates a thousand worlds"]
fn no_world_of_a_thousand_hides_an_excursion_or_a_silence() {
    hunt(2..1010, World::new, TOGETHER);
}

#[test]
fn a_log_that_has_no_rows_over_many_edits_loses_none() {
    // This world's log has no rows from minute 27 to minute 49.
    let with_edits = |seed| World {
        events: (0..20).map(|edit| ((28 + edit) * MINUTE + 20, Event::Edit)).collect(),
        ..World::new(seed)
    };
    hunt(700..701, with_edits, 1);
}

// The notices of a conductor are those of all its watches, so each world with people has a conductor of its own.
#[test]
fn no_world_fails_in_silence() {
    hunt((0..1).chain(FOUND_FAULTS_WITH_PEOPLE), World::with_people, 1);
}

#[test]
#[ignore = "slow: simulates a hundred worlds"]
fn no_world_of_a_hundred_fails_in_silence() {
    hunt(1..104, World::with_people, 1);
}
