//! The keys and signed checkpoints of hosts, and the monitor that follows them.

use std::path::Path;
use std::process::Command;

use inquisitor_ledger::Signer;
use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::server::{Server, ended};
use inquisitor_tests::{Ended, fixture, python_program, repository, run};

use super::members::Members;
use super::support::{export, text, verify};
use crate::fridge::{json, succeeded};

fn private(seed: u8) -> String {
    Signer::key_text(&[seed; 32])
}

fn public(seed: u8) -> String {
    private(seed).parse::<Signer>().unwrap().verifier_keys().next().unwrap().to_string()
}

fn monitor(server: &Server, signer: &str, state: &Path) -> Ended {
    server.run(["ledger", "monitor", "--once", "--signer", signer, "--state", text(state)])
}

fn stop(server: Server) -> tempfile::TempDir {
    server.signal("TERM");
    server.ended().1
}

/// Adds entries to the ledger.
fn grow(server: &Server, tenants: &[&str]) {
    tenants.iter().for_each(|name| drop(succeeded(server.run(["tenant", "create", name]))));
}

#[test]
fn the_monitor_follows_a_rotation_and_exposes_a_rewrite_by_the_holder_of_the_key() {
    let (elsewhere, copy) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let state = elsewhere.path().join("checkpoint.txt");
    let server = Server::with(&["--ledger-key", &private(1)]);
    grow(&server, &["a"]);
    assert!(succeeded(monitor(&server, &public(1), &state)).stdout.contains("taken on trust"));
    let folder = stop(server);
    assert!(
        Command::new("cp")
            .arg("-a")
            .arg(folder.path().join("data"))
            .arg(copy.path())
            .status()
            .unwrap()
            .success()
    );

    let server = Server::on(folder, &["--ledger-key", &format!("{},{}", private(2), private(1))]);
    assert_eq!(json(&server, "ledger key")["keys"], serde_json::json!([public(2), public(1)]));
    grow(&server, &["b"]);
    for key in [public(1), public(2)] {
        assert!(succeeded(monitor(&server, &key, &state)).stdout.contains("are unchanged"));
    }
    assert_eq!(monitor(&server, &public(3), &state).code, 4);

    let (kept, rewritten) =
        (std::fs::read(&state).unwrap(), Server::on(copy, &["--ledger-key", &private(2)]));
    let shrunk = monitor(&rewritten, &public(2), &state);
    assert!(shrunk.code == 4 && shrunk.stderr.contains("and now has"), "{}", shrunk.stderr);
    grow(&rewritten, &["c", "d", "e"]);
    let forked = monitor(&rewritten, &public(2), &state);
    assert!(forked.code == 4 && forked.stderr.contains("the ledger has forked"), "{}", forked.stderr);
    assert_eq!(std::fs::read(&state).unwrap(), kept);
    assert!(state.with_added_extension("conflict").exists());
}

#[test]
fn a_host_makes_a_key_that_no_backup_has_and_a_restored_host_has_another_origin() {
    let (server, restored) = (Server::start(), tempfile::tempdir().unwrap());
    let (before, backup) = (json(&server, "ledger key"), server.folder().join("backup.tar"));
    let (key_file, state) = (server.folder().join("data/ledger.key"), server.folder().join("checkpoint.txt"));
    let key = before["keys"][0].as_str().unwrap();
    succeeded(monitor(&server, key, &state));
    succeeded(server.run(["backup", "create", text(&backup)]));
    succeeded(run([
        "backup",
        "restore",
        "--resume",
        text(&backup),
        "--data-dir",
        text(&restored.path().join("data")),
    ]));
    assert!(!restored.path().join("data/ledger.key").exists());
    let secret = std::fs::read_to_string(&key_file).unwrap();
    assert!(!String::from_utf8_lossy(&std::fs::read(&backup).unwrap()).contains(secret.trim()));

    let restored = Server::on(restored, &["--ledger-key-file", text(&key_file)]);
    let after = json(&restored, "ledger key");
    assert!(after["keys"] == before["keys"] && after["origin"] != before["origin"], "{before} {after}");
    assert!(monitor(&restored, key, &state).stderr.contains("restored from a backup has a new origin"));
}

#[test]
fn members_without_a_ledger_key_publish_the_same_verifier_key() {
    let cluster = Cluster::prepare(3).started();
    let submitted = cluster.run(0, ["submit", text(&repository().join("examples/cold-chain/inquiry.yaml"))]);
    cluster.until_concluded(0, &[succeeded(submitted).stdout.trim().to_owned()]);
    let keys = [0, 1, 2].map(|member| succeeded(cluster.run(member, ["ledger", "key"])).stdout);
    assert!(keys.iter().all(|key| *key == keys[0]), "{keys:?}");
}

#[test]
fn all_members_sign_the_same_checkpoint_and_any_exports_a_bundle() {
    let mut cluster = Cluster::prepare(3);
    cluster.add_option(&format!("--ledger-key={}", private(1)));
    let cluster = cluster.started();
    let submitted = cluster.run(0, ["submit", text(&repository().join("examples/cold-chain/inquiry.yaml"))]);
    let id = succeeded(submitted).stdout.trim().to_owned();
    cluster.until_concluded(0, std::slice::from_ref(&id));
    let checkpoints = [0, 1, 2].map(|member| {
        succeeded(cluster.run(member, ["ledger", "checkpoint", "--signed", "--size", "3"])).stdout
    });
    assert!(checkpoints.iter().all(|checkpoint| *checkpoint == checkpoints[0]), "{checkpoints:?}");
    let bundle = cluster.folder().join("bundle.tar");
    succeeded(cluster.run((cluster.leader() + 1) % 3, ["export", &id, "-o", text(&bundle)]));
    assert_eq!(verify(&bundle, &["--signer", &public(1)])["outcome"], "agrees");
}

#[test]
fn a_signed_proof_is_checked_offline() {
    let server = Server::with(&["--ledger-key", &private(1)]);
    grow(&server, &["a", "b"]);
    let proof = succeeded(server.run(["ledger", "prove", "1", "--signed"])).stdout;
    let checked = |proof: &str, signer: &str| {
        run(["ledger", "verify", "--proof", text(&server.file("proof", proof)), "--signer", signer])
    };
    assert!(succeeded(checked(&proof, &public(1))).stdout.contains("the signer has signed it"));
    assert!(checked(&proof, &public(2)).stderr.contains("it has no signature of the key"));
    assert_eq!(checked(&proof.replace("index 1", "index 0"), &public(1)).code, 1);
}

#[test]
fn the_verifier_in_the_manual_accepts_a_bundle_and_refuses_a_changed_one() {
    let python = python_program("python");
    let page = std::fs::read_to_string(repository().join("docs/reference/bundles.md")).unwrap();
    let server = Server::with(&["--ledger-key", &private(1)]);
    let script = server
        .file("check_bundle.py", page.split_once("```python\n").unwrap().1.split_once("```").unwrap().0);
    let id = server.submit_and_finish(&std::fs::read_to_string(fixture("hello-world.yaml")).unwrap());
    let bundle = export(&server, &id, &[]);
    let check = |signer: &str| ended(Command::new(&python).arg(&script).arg(&bundle).arg(signer));
    assert!(succeeded(check(&public(1))).stdout.contains("MEASURED"));
    assert_ne!(check(&public(2)).code, 0);

    let mut members = Members::read(&bundle);
    members.rewrite(
        "finding.json",
        String::from_utf8_lossy(&members.0["finding.json"]).replace("MEASURED", "VERIFIED").into(),
    );
    members.write(&bundle);
    assert_ne!(check(&public(1)).code, 0);
}
