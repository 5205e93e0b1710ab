//! Damaged data are reported, and come back from a backup or from other members.

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::run;
use inquisitor_tests::server::Server;
use rand::SeedableRng as _;
use rand_chacha::ChaCha8Rng;

use super::harm::{Harm, files};
use super::records::{READINGS, accepted, address, alarms_to, ask, fill, until_told};
use crate::fridge::{FRIDGE, read, succeeded};
use crate::hook::{Hook, OK, OPTIONS, host_that_reaches};
use crate::series::text;

const LOST: &str = "readings of fridge from 2024-03-01T00:00:00";

#[test]
fn a_single_host_reports_a_lost_blob_backs_up_the_rest_and_takes_it_from_an_earlier_backup() {
    let random = &mut ChaCha8Rng::seed_from_u64(1);
    let person = Hook::start(OK);
    let server = host_that_reaches(&person.address);
    let manifest = format!("{FRIDGE}{}", alarms_to(&person));
    let answers = fill(address(&server), &manifest);
    let backups = tempfile::tempdir().unwrap();
    let [monday, tuesday] =
        ["monday.tar", "tuesday.tar"].map(|name| backups.path().join(name).display().to_string());
    succeeded(server.run(["backup", "create", &monday]));

    // One of the blobs is the plugin, which the host has elsewhere too.
    for blob in files(&server.folder().join("data/blobs")) {
        Harm::FlipBit.apply(&blob, random);
    }
    for command in [["backup", "create", &tuesday], ["backup", "verify", &tuesday]] {
        let ended = server.run(command);
        assert!(ended.code == 5 && ended.stderr.contains(LOST), "{}", ended.stderr);
    }
    assert_eq!(server.client().args(["backup", "create", "-"]).output().unwrap().status.code(), Some(5));
    assert!(text(&server, "/").contains(LOST));
    assert_eq!(server.metric("inquisitor_store_lost"), 1.0);
    until_told(&server, &person, "has damaged records");
    read(&server, "fridge", 5.5);

    let folder = tempfile::tempdir().unwrap();
    succeeded(run([
        "backup",
        "restore",
        "--resume",
        &tuesday,
        "--data-dir",
        folder.path().join("data").to_str().unwrap(),
    ]));
    for server in [server, Server::on(folder, &OPTIONS)] {
        let in_vain = server.run(["storage", "repair", &tuesday]);
        assert!(in_vain.code == 5 && in_vain.stdout.contains(LOST), "{}", in_vain.stderr);
        let status = accepted(address(&server), "GET", "/v1/storage", "").json();
        let blob = format!("/v1/storage/blobs/{}", status["lost_blobs"][0]["digest"].as_str().unwrap());
        assert_eq!(ask(address(&server), "PUT", &blob, "other readings").unwrap().status, 400);

        succeeded(server.run(["storage", "repair", &monday]));
        assert!(text(&server, READINGS).as_bytes() == answers[READINGS]);
        assert!(!text(&server, "/").contains(LOST));
        until_told(&server, &person, "no damaged records");
    }
}

#[test]
fn a_stopped_host_without_its_log_still_gives_a_backup() {
    let server = Server::start();
    let answers = fill(address(&server), FRIDGE);
    let old = server.stop("TERM");
    std::fs::remove_file(old.path().join("data/raft-log.redb")).unwrap();

    let new = tempfile::tempdir().unwrap();
    let [backup, from, to] = [new.path().join("rest.tar"), old.path().join("data"), new.path().join("data")]
        .map(|path| path.display().to_string());
    let created = run(["backup", "create", &backup, "--data-dir", &from]);
    assert!(created.code == 5 && created.stderr.contains("raft-log.redb is damaged"), "{}", created.stderr);
    succeeded(run(["backup", "restore", &backup, "--data-dir", &to, "--resume"]));
    assert!(text(&Server::on(new, &[]), READINGS).as_bytes() == answers[READINGS]);
}

/// Waits until a member votes under another id than `old`, and is ready.
fn until_replaced(cluster: &Cluster, member: usize, old: &serde_json::Value) {
    cluster.until("a new disk that votes", || {
        let status = cluster.status(member)?;
        let members = status["members"].as_array()?;
        let is_replaced = members.iter().all(|one| one["voter"] == true && one["node_id"] != *old);
        (members.len() == 3 && is_replaced).then_some(())
    });
    cluster.until_ready(member);
}

#[test]
fn a_member_gets_all_data_back_from_the_others_and_a_blob_that_all_have_lost_does_not_keep_it_out() {
    let random = &mut ChaCha8Rng::seed_from_u64(2);
    let mut cluster = Cluster::start(3);
    let first = cluster.leader();
    let answers = fill(cluster.address(first), FRIDGE);
    let data = cluster.member_folder(first).join("data");
    let blobs = Vec::from_iter(
        files(&data.join("blobs")).into_iter().map(|path| (std::fs::read(&path).unwrap(), path)),
    );

    let old = cluster.status(first).unwrap()["node_id"].clone();
    cluster.kill(first);
    for name in ["state.redb", "state.parity", "ledger.key", "inquisitor-data"] {
        Harm::Delete.apply(&data.join(name), random);
    }
    for (_, path) in &blobs {
        Harm::Cut.apply(path, random);
    }
    cluster.start_member(first);
    until_replaced(&cluster, first, &old);
    cluster.until("sound blobs that nobody has asked for", || {
        blobs.iter().all(|(sound, path)| std::fs::read(path).unwrap() == *sound).then_some(())
    });
    for (path, true_answer) in &answers {
        assert!(accepted(cluster.address(first), "GET", path, "").body == *true_answer, "{path}");
    }
    assert!(!data.join("damaged").exists());

    let second = (first + 1) % 3;
    let old = cluster.status(second).unwrap()["node_id"].clone();
    for member in 0..3 {
        succeeded(cluster.run(member, ["storage", "check"]));
    }
    for member in 0..3 {
        std::fs::remove_dir_all(cluster.member_folder(member).join("data/blobs")).unwrap();
    }
    for name in ["data/state.parity", "data/state.redb"] {
        std::fs::write(cluster.member_folder(second).join(name), "").unwrap();
    }
    // The member may already have met the damage, and then gives no answer.
    ask(cluster.address(second), "POST", "/v1/storage/check", "");
    until_replaced(&cluster, second, &old);
    let checked = cluster.run(second, ["storage", "check"]);
    assert!(checked.code == 5 && checked.stdout.contains(LOST), "{}{}", checked.stdout, checked.stderr);
}
