//! Tests of a member that is started from an older copy of its disk.

use std::path::Path;

use inquisitor_ledger::Checkpoint;

use super::harness::*;

fn copy_folder(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap().map(Result::unwrap) {
        let target = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy_folder(&entry.path(), &target);
        } else {
            std::fs::copy(entry.path(), target).unwrap();
        }
    }
}

/// Lets `a` and `b` commit the inquiry `late` without `c`, and then puts `b` back to a copy from before. Only `a` runs on.
async fn with_forgetful_member() -> Cluster {
    let mut cluster = Cluster::three().await;
    cluster.submit("a", "early").await;
    cluster.agree().await;
    cluster.shutdown("c").await;
    cluster.shutdown("b").await;
    let disk = cluster.take_disk("b");
    let copy = tempfile::tempdir().unwrap();
    copy_folder(disk.path(), copy.path());
    cluster.give_disk("b", disk);
    cluster.start("b").await;
    cluster.leader().await;
    cluster.submit("a", "late").await;
    cluster.agree().await;
    cluster.kill("b");
    cluster.give_disk("b", copy);
    cluster
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_is_lost_while_a_member_that_remembers_answers() {
    let mut cluster = with_forgetful_member().await;
    cluster.start("b").await;
    cluster.start("c").await;
    cluster.formed().await;
    cluster.submit("c", "last").await;
    cluster.agree().await;
    for name in THREE {
        assert!(cluster.has(name, "late").await);
        assert_eq!(cluster.member(name).differing_ledger(), None);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_member_that_has_what_the_others_lost_stays_apart_until_it_gets_a_new_disk() {
    let mut cluster = with_forgetful_member().await;
    cluster.kill("a");
    cluster.start("b").await;
    cluster.start("c").await;
    cluster.leader().await;
    cluster.submit("c", "instead").await;

    cluster.start("a").await;
    until("the fork is noticed", async || cluster.member("a").differing_ledger().is_some()).await;
    assert!(cluster.member("a").sign(Checkpoint::empty()).is_err());
    assert!(cluster.member("a").obstacles().concat().contains("empty data directory"));
    until("the others know", async || cluster.member("b").members_with_other_ledger() == ["a"]).await;
    cluster.submit("b", "last").await;
    assert!(cluster.has("a", "late").await && !cluster.has("a", "last").await);

    cluster.kill("a");
    cluster.lose_disk("a");
    cluster.start("a").await;
    cluster.formed().await;
    cluster.agree().await;
    assert!(cluster.has("a", "last").await);
}
