//! Three hosts of the real binary as one cluster: each of them answers, one may be lost, and nothing that was
//! acknowledged is lost.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::{API_KEY, PATIENCE};
use inquisitor_tests::worker::metric;
use inquisitor_tests::{fixture, plugin};
use serde_json::Value;

use crate::held::HeldMeter;

/// An inquiry of one step, with its own id.
pub(crate) fn manifest(id: &str, plugin: &str) -> String {
    format!(
        "version: '1.0'\nid: {id}\nname: A question\nmetadata: {{author: tests}}\nprotocol: {{type: sequential, phases: [execution]}}\ninstruments: [{{type: {plugin}, id: one}}]\n"
    )
}

/// Submit through a member. Returns the acknowledged id.
pub(crate) fn submit(cluster: &Cluster, member: usize, id: &str, plugin: &str) -> String {
    let file = cluster.folder().join(format!("{id}.yaml"));
    std::fs::write(&file, manifest(id, plugin)).unwrap();
    let submitted = cluster.run(member, ["submit", file.to_str().unwrap(), "-o", "json"]);
    assert_eq!(submitted.code, 0, "{}\n{}", submitted.stderr, cluster.log(member));
    submitted.json()["id"].as_str().unwrap().to_owned()
}

/// Check that all members have the same state and ledger, and that no step was recorded twice.
pub(crate) fn agree(cluster: &Cluster, members: &[usize]) {
    let states = cluster.until("members with the same state", || {
        let states: Vec<(Value, Value)> = members
            .iter()
            .map(|member| {
                let status = cluster.status(*member)?;
                Some((status["applied_index"].clone(), status["state_hash"].clone()))
            })
            .collect::<Option<_>>()?;
        states.iter().all(|(index, _)| *index == states[0].0).then_some(states)
    });
    for (index, hash) in &states {
        assert_eq!((index, hash), (&states[0].0, &states[0].1), "drift");
    }
    let mut roots = BTreeMap::new();
    for member in members {
        let export = cluster.run(*member, ["ledger", "export"]);
        assert_eq!(export.code, 0, "{}", export.stderr);
        let file = cluster.folder().join(format!("ledger-{member}.jsonl"));
        std::fs::write(&file, &export.stdout).unwrap();
        assert_eq!(cluster.run(*member, ["ledger", "verify", file.to_str().unwrap()]).code, 0);
        let mut seen = BTreeSet::new();
        for line in export.stdout.lines() {
            let entry: Value = serde_json::from_str(line).unwrap();
            if entry["kind"] == "step-recorded" && entry["body"]["final"] == true {
                let step = (entry["inquiry"].to_string(), entry["body"]["step"].to_string());
                assert!(seen.insert(step), "recorded twice: {entry}");
            }
            // Ledgers may differ in length, but must have the same entry at the same index.
            if let Some(index) = entry["index"].as_u64() {
                let there = roots.entry(index).or_insert_with(|| line.to_owned());
                assert_eq!(there, line, "two ledgers");
            }
        }
    }
}

#[test]
fn any_member_answers_and_what_was_acknowledged_survives_the_loss_of_one() {
    let mut cluster = Cluster::start(3);
    let mut ids: Vec<String> =
        (0..3).map(|member| submit(&cluster, member, &format!("first-{member}"), "echo")).collect();
    for member in 0..3 {
        cluster.until_concluded(member, &ids);
    }
    agree(&cluster, &[0, 1, 2]);

    // The leader is killed. The other two continue and accept submissions.
    let leader = cluster.leader();
    cluster.kill(leader);
    let others: Vec<usize> = (0..3).filter(|member| *member != leader).collect();
    for member in &others {
        ids.push(submit(&cluster, *member, &format!("second-{member}"), "echo"));
    }
    cluster.until_concluded(others[1], &ids);
    agree(&cluster, &others);

    // The old leader comes back and learns what has happened.
    cluster.start_member(leader);
    cluster.until_ready(leader);
    cluster.until_concluded(leader, &ids);
    agree(&cluster, &[0, 1, 2]);

    // Without a quorum nothing is acknowledged, but local reads still work.
    let (first, second) = (others[0], others[1]);
    cluster.kill(first);
    cluster.kill(second);
    let hello = fixture("hello-world.yaml");
    let refused = cluster.run(leader, ["submit", hello.to_str().unwrap(), "--retry-for", "0s", "-o", "json"]);
    assert_eq!(refused.code, 1, "{}", refused.stdout);
    assert!(refused.stdout.contains("unavailable") || refused.stderr.contains("unavailable"), "{refused:?}");
    cluster.start_member(first);
    cluster.start_member(second);
    for member in 0..3 {
        cluster.until_ready(member);
    }
    cluster.until_concluded(second, &ids);
    agree(&cluster, &[0, 1, 2]);
}

#[test]
fn an_upload_is_on_a_majority_before_it_is_acknowledged() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let taker = (leader + 1) % 3;
    let component = inquisitor_tests::test_component("plain");
    let pushed = cluster.run(taker, ["plugin", "push", component.to_str().unwrap(), "-o", "json"]);
    assert_eq!(pushed.code, 0, "{}\n{}", pushed.stderr, cluster.log(taker));
    let name = pushed.json()["name"].as_str().unwrap().to_owned();
    // The member that accepted the upload is lost with its disk.
    cluster.kill(taker);
    cluster.lose_disk(taker);
    let other = (leader + 2) % 3;
    let id = cluster.until("a member that has the plugin", || {
        let listed = cluster.run(other, ["plugin", "list", "-o", "json"]);
        listed.stdout.contains(&name).then(|| submit(&cluster, other, "uploaded", &name))
    });
    cluster.until("the end of the inquiry", || {
        let shown = cluster.run(other, ["inquiry", "show", &id, "-o", "json"]);
        let shown: Value = serde_json::from_str(&shown.stdout).ok()?;
        (shown["status"] != "running").then_some(())
    });
    // A member with an empty disk replaces the old one of the same name, and receives all data.
    cluster.start_member(taker);
    cluster.until_ready(taker);
    cluster.until("a cluster of three voters", || {
        let members = cluster.status(other)?["members"].as_array()?.clone();
        (members.len() == 3 && members.iter().all(|member| member["voter"] == true)).then_some(())
    });
    agree(&cluster, &[0, 1, 2]);
}

#[test]
fn a_rolling_restart_loses_nothing() {
    let mut cluster = Cluster::start(3);
    let mut ids = Vec::new();
    for member in 0..3 {
        // As before a stop: hand over the leadership.
        let handed = cluster.run(member, ["raft", "transfer-leader", "--wait", "60s"]);
        assert_eq!(handed.code, 0, "{}", handed.stderr);
        cluster.stop(member);
        ids.push(submit(&cluster, (member + 1) % 3, &format!("rolling-{member}"), "echo"));
        cluster.start_member(member);
        cluster.until_ready(member);
    }
    let members = cluster.run(0, ["raft", "members"]);
    assert!(members.stdout.contains("host-2") && members.stdout.contains("leader"), "{}", members.stdout);
    cluster.until_concluded(0, &ids);
    agree(&cluster, &[0, 1, 2]);
}

#[test]
fn a_revoked_key_changes_nothing_through_a_member_that_does_not_know_yet() {
    let cluster = Cluster::start(3);
    let leader = cluster.leader();
    let lagging = (leader + 1) % 3;
    let created = cluster.run(leader, ["key", "create", "late", "--role", "submitter", "-o", "json"]);
    let created = created.json();
    let (id, secret) = (created["id"].as_str().unwrap(), created["secret"].as_str().unwrap().to_owned());
    let ask = |method: &'static str, path: &'static str, body: &str| {
        let headers = [("X-Inquisitor-Key", secret.as_str())];
        let request = Request { method, path, headers: &headers, body: body.as_bytes() };
        ask(cluster.address(lagging), &request, PATIENCE).unwrap().status
    };
    cluster.until("a member that knows the key", || (ask("GET", "/v1/me", "") == 200).then_some(()));

    // Requests wait at a paused member. Their key is revoked before the member continues.
    cluster.signal(lagging, "STOP");
    std::thread::scope(|scope| {
        let manifests: Vec<String> =
            (0..8).map(|number| manifest(&format!("late-{number}"), "echo")).collect();
        let asked: Vec<_> = manifests
            .into_iter()
            .map(|manifest| {
                scope
                    .spawn(move || (ask("POST", "/v1/inquiries", &manifest), ask("GET", "/v1/inquiries", "")))
            })
            .collect();
        let revoked = cluster.run(leader, ["key", "revoke", id]);
        assert_eq!(revoked.code, 0, "{}", revoked.stderr);
        cluster.signal(lagging, "CONT");
        for asked in asked {
            let (submitted, read) = asked.join().unwrap();
            assert!(submitted >= 400 && read >= 400, "{submitted} and {read} with a revoked key");
        }
    });
    agree(&cluster, &[0, 1, 2]);
}

#[test]
fn a_plugin_that_everybody_has_runs_whoever_took_the_inquiry() {
    let cluster = Cluster::start(3);
    let probe = plugin("echo");
    let again = cluster.run(1, ["plugin", "push", probe.to_str().unwrap()]);
    assert_eq!(again.code, 0, "{}", again.stderr);
    let ids: Vec<String> =
        (0..6).map(|number| submit(&cluster, number % 3, &format!("shared-{number}"), "echo")).collect();
    cluster.until_concluded(2, &ids);
}

/// Three members with twelve slots each.
fn members_with_slots() -> Cluster {
    let mut cluster = Cluster::prepare(3);
    cluster.add_option("--max-steps=12");
    cluster.started()
}

/// Hold the meter, and submit three inquiries for it through these members in turn. Returns when each follower runs some steps.
fn submit_held(cluster: &Cluster, meter: &HeldMeter, members: &[usize], name: &str) -> Vec<String> {
    meter.hold();
    cluster.until("a leader that knows the slots of all members", || {
        (metric(cluster.address(cluster.leader()), "inquisitor_step_slots ")? >= 36.0).then_some(())
    });
    let ids = (0..3)
        .map(|number| {
            let id = format!("{name}-{number}");
            let file = cluster.folder().join(format!("{id}.yaml"));
            std::fs::write(&file, meter.manifest(&id, STEPS).to_string()).unwrap();
            let member = members[number % members.len()];
            let submitted = cluster.run(member, ["submit", file.to_str().unwrap(), "-o", "json"]);
            assert_eq!(submitted.code, 0, "{}\n{}", submitted.stderr, cluster.log(member));
            submitted.json()["id"].as_str().unwrap().to_owned()
        })
        .collect();
    cluster.until("steps that run on both followers", || {
        let runs_steps =
            |member: &usize| metric(cluster.address(*member), "inquisitor_leased_steps_running ") > Some(0.0);
        ((0..3).filter(runs_steps).count() >= 2).then_some(())
    });
    ids
}

const STEPS: usize = 12;

/// From the ledger: how many leases of these inquiries each executor got, and how many steps were recorded.
pub(crate) fn leases(cluster: &Cluster, member: usize, ids: &[String]) -> (BTreeMap<String, usize>, usize) {
    let export = cluster.run(member, ["ledger", "export"]);
    assert_eq!(export.code, 0, "{}", export.stderr);
    let (mut executors, mut recorded) = (BTreeMap::new(), 0);
    for line in export.stdout.lines() {
        let entry: Value = serde_json::from_str(line).unwrap();
        if !entry["inquiry"].as_str().is_some_and(|inquiry| ids.iter().any(|id| id == inquiry)) {
            continue;
        }
        if entry["kind"] == "step-leased" {
            *executors.entry(entry["body"]["executor"].as_str().unwrap().to_owned()).or_default() += 1;
        }
        recorded += usize::from(entry["kind"] == "step-recorded" && entry["body"]["final"] == true);
    }
    (executors, recorded)
}

#[test]
#[ignore = "slow: waits twice for a lease to expire"]
fn steps_run_on_every_member_and_go_on_elsewhere_when_one_is_lost() {
    let mut cluster = members_with_slots();
    let (all, meter) = ([0, 1, 2], HeldMeter::of(&cluster));
    let ids = submit_held(&cluster, &meter, &all, "spread");
    meter.release();
    cluster.until_concluded(1, &ids);
    let (executors, recorded) = leases(&cluster, 0, &ids);
    assert_eq!(executors.keys().collect::<Vec<_>>(), ["host-0", "host-1", "host-2"], "{executors:?}");
    assert_eq!(recorded, 3 * STEPS);
    agree(&cluster, &all);

    // A follower is killed while it runs steps.
    let leader = cluster.leader();
    let follower = (leader + 1) % 3;
    let ids = submit_held(&cluster, &meter, &[leader], "follower-lost");
    cluster.kill(follower);
    meter.release();
    cluster.until_concluded(leader, &ids);
    assert_eq!(leases(&cluster, leader, &ids).1, 3 * STEPS);
    let others: Vec<usize> = all.into_iter().filter(|member| *member != follower).collect();
    agree(&cluster, &others);
    cluster.start_member(follower);
    cluster.until_ready(follower);

    // The leader is killed while the others run its steps.
    let leader = cluster.leader();
    let follower = (leader + 1) % 3;
    let ids = submit_held(&cluster, &meter, &[leader], "leader-lost");
    cluster.kill(leader);
    meter.release();
    cluster.until_concluded(follower, &ids);
    assert_eq!(leases(&cluster, follower, &ids).1, 3 * STEPS);
    cluster.start_member(leader);
    cluster.until_ready(leader);
    agree(&cluster, &all);
}

#[test]
#[ignore = "slow: waits for a lease to expire"]
fn a_member_that_stops_finishes_its_steps_and_one_that_is_silent_loses_them() {
    let mut cluster = members_with_slots();
    let meter = HeldMeter::of(&cluster);
    let leader = cluster.leader();
    let (stops, silent) = ((leader + 1) % 3, (leader + 2) % 3);
    let ids = submit_held(&cluster, &meter, &[leader], "stops");
    let address = cluster.address(stops).to_owned();
    meter.release_during(&address, || cluster.stop(stops));
    cluster.until_concluded(leader, &ids);
    assert_eq!(leases(&cluster, leader, &ids).1, 3 * STEPS);
    assert!(!cluster.log(stops).contains("are handed back"), "{}", cluster.log(stops));
    cluster.start_member(stops);
    cluster.until_ready(stops);

    let leader = cluster.leader();
    let silent = if silent == leader { stops } else { silent };
    let ids = submit_held(&cluster, &meter, &[leader], "silent");
    cluster.signal(silent, "STOP");
    meter.release();
    cluster.until_concluded(leader, &ids);
    let (executors, recorded) = leases(&cluster, leader, &ids);
    assert_eq!(recorded, 3 * STEPS);
    assert!(executors.values().sum::<usize>() > 3 * STEPS, "some were leased anew: {executors:?}");
    cluster.signal(silent, "CONT");
    agree(&cluster, &[0, 1, 2]);
}

#[test]
fn one_rolling_restart_replaces_both_secrets_and_the_cluster_shrinks_and_grows() {
    const NEW_KEY: &str = "the-new-key-of-the-administrator";
    let mut cluster = Cluster::start(3);
    cluster.add_option("--cluster-secret=the-new-secret-of-the-cluster");
    cluster.add_option("--previous-cluster-secret=the-secret-of-the-cluster-in-tests");
    cluster.add_option(&format!("--api-key={NEW_KEY}"));
    cluster.add_option(&format!("--previous-api-key={API_KEY}"));
    cluster.add_option("--raft-rejoin");
    let mut ids = Vec::new();
    for member in 0..3 {
        cluster.stop(member);
        cluster.start_member(member);
        cluster.until_ready(member);
        ids.push(submit(&cluster, member, &format!("rotated-{member}"), "echo"));
    }
    assert_eq!(cluster.run(0, ["status", "--key", NEW_KEY]).code, 0);

    let asked = cluster.run(0, ["raft", "keep", "host-0"]);
    assert!(asked.code == 1 && asked.stderr.contains("would remove host-1, host-2"), "{asked:?}");
    let kept = cluster.run(0, ["raft", "keep", "host-0", "--yes"]);
    assert_eq!(kept.code, 0, "{}", kept.stderr);
    (1..3).for_each(|member| cluster.stop(member));
    ids.push(submit(&cluster, 0, "alone", "echo"));
    (1..3).for_each(|member| cluster.start_member(member));
    cluster.until("three voters that answer", || {
        (metric(cluster.address(0), "inquisitor_raft_voters_reachable ")? >= 3.0).then_some(())
    });
    cluster.until_concluded(2, &ids);
    agree(&cluster, &[0, 1, 2]);
}
