//! Tests that back up a cluster, also from a member that lacks blobs, and restore it as a new cluster.

use std::time::Duration;

use inquisitor_conductor::{Backup, KEY_FILE, LeftOut, SECRETS_KEY_FILE, restore, verify};
use inquisitor_journal::saved::{SavedKind, SavedSecret, SecretHolder};
use inquisitor_journal::{AttemptStore as _, Command, Journal};
use inquisitor_policy::default_tenant_name;
use inquisitor_values::{InquiryId, Timestamp};

use super::harness::*;
use crate::support::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_without_a_given_key_read_each_others_secrets_and_have_the_same_key_file() {
    let mut cluster = Cluster::three().await;
    let secret = SavedSecret::new("4471".into(), SecretHolder::Plugin("meter".into()));
    let saves =
        THREE.map(|name| accepted(cluster.member(name), Command::save(default_tenant_name(), name, &secret)));
    futures::future::join_all(saves).await;
    cluster.agree().await;
    let mut files = Vec::new();
    for name in THREE {
        let secrets = cluster.member(name).all_saved::<SavedSecret>(None).unwrap();
        assert_eq!(secrets.iter().filter(|saved| saved.value.text == "4471").count(), 3);
        cluster.member(name).keep_secrets_key().await.unwrap();
        let disk = cluster.take_disk(name);
        files.push(std::fs::read(disk.path().join("data").join(SECRETS_KEY_FILE)).unwrap());
        cluster.give_disk(name, disk);
    }
    assert!(files.iter().all(|file| *file == files[0]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_without_a_given_ledger_key_sign_with_one_key_that_no_backup_has() {
    let mut cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    let first_key = Vec::from_iter(cluster.member(&leader).signer().verifier_keys().cloned());
    cluster.member(&leader).keep_ledger_key().await.unwrap();
    cluster.agree().await;
    let mut files = Vec::new();
    for name in THREE {
        assert!(cluster.member(name).signer().verifier_keys().eq(&first_key), "{name}");
        cluster.member(name).keep_ledger_key().await.unwrap();
        let disk = cluster.take_disk(name);
        files.push(std::fs::read(disk.path().join("data").join(KEY_FILE)).unwrap());
        assert_eq!(disk.path().join("data/ledger.key.former").exists(), name != leader);
        cluster.give_disk(name, disk);
    }
    assert!(files.iter().all(|file| *file == files[0]));

    let mut backup = cluster.member(&leader).backup(Timestamp::from_nanos(1)).await.unwrap();
    let mut bytes = Vec::new();
    while let Some(piece) = backup.next().await.unwrap() {
        bytes.extend_from_slice(&piece);
    }
    let disk = tempfile::tempdir().unwrap();
    restore(bytes.as_slice(), &disk.path().join("data"), None).unwrap();
    let mut restored = Cluster::new(&THREE);
    restored.give_disk("a", disk);
    restored.start("a").await;
    assert!(restored.member("a").saved_names(SavedKind::LedgerKey).await.unwrap().is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_of_any_member_becomes_a_cluster_that_others_join() {
    let mut old = Cluster::three().await;
    let asked = old.follower().await;
    for number in 0..5 {
        old.submit(&asked, &format!("q{number}")).await;
    }
    let report = old.member(&asked).put_blob(vec![5; 3 << 20]).await.unwrap();
    accepted(old.member(&asked), install(&report, "1.0.0", None)).await;
    // Delete a blob from the member's disk, so that the member must fetch it from another one for the backup.
    let taken = old.take_disk(&asked);
    let file = taken.path().join("data/blobs").join(&report[..2]).join(&report[2..]);
    old.give_disk(&asked, taken);
    until("the blob is here", async || file.exists()).await;
    std::fs::remove_file(&file).unwrap();
    let mut backup = old.member(&asked).backup(Timestamp::from_nanos(1)).await.unwrap();
    let mut bytes = Vec::new();
    while let Some(piece) = backup.next().await.unwrap() {
        bytes.extend_from_slice(&piece);
    }
    let manifest = verify(bytes.as_slice(), None).unwrap().manifest;
    assert_eq!((manifest.inquiries, manifest.member.as_str()), (5, asked.as_str()));

    let mut new = Cluster::new(&THREE);
    new.grace = Duration::from_millis(200);
    let disk = tempfile::tempdir().unwrap();
    let restored = restore(bytes.as_slice(), &disk.path().join("data"), None).unwrap();
    new.give_disk("a", disk);
    new.start("a").await;
    new.formed().await;
    assert_eq!(new.status("a").await.cluster, restored.cluster.to_string());
    for name in ["b", "c"] {
        new.start(name).await;
    }
    until("three voters", async || {
        new.status("a").await.members.iter().filter(|member| member.voter).count() == 3
    })
    .await;
    new.formed().await;
    new.agree().await;
    for name in THREE {
        let status = new.status(name).await;
        assert_eq!(status.cluster, restored.cluster.to_string());
        assert!(new.has(name, "q4").await);
        assert_eq!(new.member(name).blob(&report).await.unwrap(), vec![5; 3 << 20]);
    }
    // The new cluster must keep working without the member that was restored.
    new.kill("a");
    new.submit("b", "after").await;
    // The old cluster is not affected by the restored one.
    old.submit(&asked, "q5").await;
    old.agree().await;
    assert!(!new.has("c", "q5").await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_member_and_those_of_the_old_cluster_refuse_each_other() {
    let mut cluster = Cluster::three().await;
    cluster.submit("a", "q").await;
    let mut backup = cluster.member("a").backup(Timestamp::from_nanos(1)).await.unwrap();
    let mut bytes = Vec::new();
    while let Some(piece) = backup.next().await.unwrap() {
        bytes.extend_from_slice(&piece);
    }
    drop(backup);
    let before = cluster.status("b").await.cluster;
    cluster.shutdown("a").await;
    cluster.lose_disk("a");
    let disk = tempfile::tempdir().unwrap();
    let restored = restore(bytes.as_slice(), &disk.path().join("data"), None).unwrap();
    cluster.give_disk("a", disk);
    // Start the restored member in place of the old one, with the same peer list and cluster secret, while
    // the other old members still run.
    cluster.start("a").await;
    until("it leads its own cluster", async || cluster.status("a").await.role == "leader").await;
    cluster.submit("a", "new").await;
    cluster.submit("b", "old").await;
    assert_eq!(cluster.status("a").await.cluster, restored.cluster.to_string());
    assert_eq!(cluster.status("b").await.cluster, before);
    assert!(!cluster.has("b", "new").await && !cluster.has("a", "old").await);
    assert_eq!(cluster.status("a").await.members.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_a_survivor_does_not_know_to_be_committed_is_left_out_unless_it_is_asked_for() {
    let mut cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    cluster.submit(&leader, "q").await;
    cluster.agree().await;
    for other in cluster.others(&leader) {
        cluster.kill(&other);
    }
    let before = cluster.status(&leader).await.last_log_index;
    let member = cluster.members[&leader].clone();
    let manifest = inquisitor_ledger::Hash::digest(b"manifest").to_string();
    let proposing =
        tokio::spawn(async move { member.propose(submit("late", &manifest, plan("n", 1))).await.is_ok() });
    until("it is in the log", async || cluster.status(&leader).await.last_log_index > before).await;
    proposing.abort();
    assert!(proposing.await.is_err(), "nothing is committed without a majority");
    cluster.shutdown(&leader).await;
    let disk = cluster.take_disk(&leader);
    for uncommitted in [false, true] {
        let data = disk.path().join("data");
        let (mut backup, left_out) =
            Backup::of_directory(&data, uncommitted, Timestamp::from_nanos(1)).await.unwrap();
        assert_eq!(left_out == LeftOut::Uncommitted(0), uncommitted, "{left_out:?}");
        let mut bytes = Vec::new();
        while let Some(piece) = backup.next().await.unwrap() {
            bytes.extend_from_slice(&piece);
        }
        let new = disk.path().join(format!("new-{uncommitted}"));
        restore(bytes.as_slice(), &new, None).unwrap();
        let alone = open(&new).await;
        assert!(alone.inquiry(&InquiryId::new("q")).await.unwrap().is_some());
        assert_eq!(alone.inquiry(&InquiryId::new("late")).await.unwrap().is_some(), uncommitted);
    }
}
