//! A seed chooses one of three members, a file, a harm and a moment. All data must come back without an operator.

#![allow(clippy::print_stdout, reason = "the output names the seed that has failed")]

use std::collections::BTreeMap;

use inquisitor_tests::cluster::Cluster;
use rand::SeedableRng as _;
use rand::seq::IndexedRandom as _;
use rand_chacha::ChaCha8Rng;

use super::harm::{Harm, Moment, choose_file};
use super::records::{ask, fill};
use crate::fridge::FRIDGE;

const MEMBERS: [usize; 3] = [0, 1, 2];

/// Waits for each true answer. Until then, the member may only be unavailable.
fn compare(cluster: &Cluster, member: usize, answers: &BTreeMap<String, Vec<u8>>) {
    for (path, true_answer) in answers {
        let answer = cluster.until("an answer", || {
            ask(cluster.address(member), "GET", path, "").filter(|answer| answer.status < 500)
        });
        assert!(answer.body == *true_answer, "{path} differs: {}", answer.json());
    }
}

/// Waits until the member has sound data, and is one of three voters. The request for a check stands in for the daily one.
fn until_sound(cluster: &Cluster, member: usize) {
    cluster.until("a sound member that votes", || {
        let is_sound = cluster.run(member, ["storage", "check"]).code == 0;
        let status = cluster.status(member)?;
        let members = status["members"].as_array()?;
        let is_listed = members.iter().any(|one| one["node_id"] == status["node_id"]);
        let all_vote = members.len() == MEMBERS.len() && members.iter().all(|one| one["voter"] == true);
        (is_sound && is_listed && all_vote).then_some(())
    });
    cluster.until_ready(member);
}

/// All runs use one cluster, so damage that is passed on, or only hidden, shows in a later run.
#[test]
#[ignore = "slow: damages a member sixty times"]
fn all_data_come_back_to_a_damaged_member() {
    let mut cluster = Cluster::start(MEMBERS.len());
    let answers = fill(cluster.address(cluster.leader()), FRIDGE);
    for member in MEMBERS {
        until_sound(&cluster, member);
    }
    for seed in 0..60 {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let member = *MEMBERS.choose(random).unwrap();
        let moment = *Moment::ALL.choose(random).unwrap();
        let harm = *Harm::ALL.choose(random).unwrap();
        match moment {
            Moment::Stopped => cluster.stop(member),
            Moment::Killed => cluster.kill(member),
            Moment::Running => {}
        }
        let folder = cluster.member_folder(member);
        let file = choose_file(&folder, random);
        println!("seed {seed}: {harm:?} in {} of member {member}, which is {moment:?}", file.display());
        // A flipped bit in the marker's number cannot be told from a later release.
        if harm != Harm::FlipBit || !file.ends_with("inquisitor-data") {
            harm.apply(&folder.join(&file), random);
        }
        if !cluster.runs(member) {
            cluster.start_member(member);
        }
        compare(&cluster, member, &answers);
        until_sound(&cluster, member);
        for member in MEMBERS {
            compare(&cluster, member, &answers);
        }
    }
}
