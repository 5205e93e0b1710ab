//! A new cluster has the newest data format. An upgraded one switches as soon as all members read that format.

use std::path::Path;
use std::time::Duration;

use futures::future::join_all;
use inquisitor_conductor::{Conductor, PendingSwitch, restore};
use inquisitor_journal::{AttemptStore as _, Command, Journal, JournalError};
use inquisitor_values::{DataFormat, InquiryId, Timestamp};

use super::harness::*;
use crate::support::*;

const NEWEST: DataFormat = DataFormat::NEWEST;
const PREVIOUS: DataFormat = DataFormat(NEWEST.0 - 1);

/// The format that a data directory is marked with.
fn marker(dir: &Path) -> u16 {
    let text = std::fs::read_to_string(dir.join("inquisitor-data")).unwrap();
    text.trim_end().rsplit(' ').next().unwrap().parse().unwrap()
}

/// Makes a backup. Returns its format version, the format version of the snapshot in it, and its bytes.
async fn backup(member: &Conductor) -> ((u32, u8), Vec<u8>) {
    let mut backup = member.backup(Timestamp::from_nanos(1)).await.unwrap();
    let mut bytes = Vec::new();
    while let Some(piece) = backup.next().await.unwrap() {
        bytes.extend_from_slice(&piece);
    }
    let snapshot = bytes.windows(9).find(|window| window.starts_with(b"INQSNAP\0")).unwrap()[8];
    ((backup.manifest().format, snapshot), bytes)
}

/// Returns why a member refuses to switch now.
async fn refused_switch(member: &Conductor) -> String {
    let refusal = soon("a definite answer", async {
        loop {
            match member.switch_format().await {
                Err(JournalError::Unavailable(_)) => {}
                answer => return answer,
            }
        }
    });
    match refusal.await {
        Err(JournalError::TooEarly(message)) => message,
        other => panic!("not refused as too early: {other:?}"),
    }
}

/// Waits until a member reports a pending switch that passes `is_wanted`, and returns that report.
async fn pending(member: &Conductor, is_wanted: impl Fn(&PendingSwitch) -> bool) -> PendingSwitch {
    until("the pending switch", async || member.pending_switch().as_ref().is_some_and(&is_wanted)).await;
    member.pending_switch().unwrap()
}

impl Cluster {
    /// Forms a cluster of three members of a release whose newest data format is `newest`.
    async fn of_release(newest: DataFormat) -> Self {
        let mut cluster = Self::new(&THREE);
        cluster.newest_formats = THREE.map(|name| (name.to_owned(), newest)).into();
        cluster.started().await
    }

    /// Restarts a member so that it simulates a release whose newest data format is `newest`.
    async fn replace(&mut self, name: &str, newest: DataFormat) {
        self.shutdown(name).await;
        self.newest_formats.insert(name.to_owned(), newest);
        self.start(name).await;
    }

    async fn replace_all(&mut self, names: &[&str], newest: DataFormat) {
        for name in names {
            self.replace(name, newest).await;
            self.formed().await;
        }
    }

    /// Lets these members try the switch until `work` is done.
    async fn following<T>(&self, names: &[&str], work: impl Future<Output = T>) -> T {
        let follow = async {
            join_all(names.iter().map(|name| self.member(name).follow_format())).await;
            std::future::pending().await
        };
        tokio::select! {
            result = work => result,
            never = follow => never,
        }
    }

    async fn until_format(&self, format: DataFormat) {
        until("the switch", async || self.members.values().all(|member| member.format() == format)).await;
    }

    /// Checks the format of all running members and of their directories.
    async fn has_format(&mut self, format: DataFormat) {
        self.agree().await;
        for name in self.members.keys().cloned().collect::<Vec<_>>() {
            assert_eq!(self.status(&name).await.data_format, format.0, "{name}");
            assert_eq!(marker(&self.config(&name).data_dir), format.0, "{name}");
        }
    }
}

#[tokio::test]
async fn a_new_directory_and_its_backup_have_the_newest_format() {
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("data");
    let member = open(&data).await;
    run(&member, "q", &manifest(&member).await, 1).await;
    let (formats, bytes) = backup(&member).await;
    assert_eq!((marker(&data), formats), (13, (12, 17)));
    member.shutdown().await;

    let restored = dir.path().join("restored");
    restore(bytes.as_slice(), &restored, None).unwrap();
    assert_eq!(marker(&restored), 13);
    for data in [data, restored] {
        let member = open(&data).await;
        assert_eq!(member.format(), NEWEST);
        assert!(member.inquiry(&InquiryId::new("q")).await.unwrap().is_some());
        member.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_cluster_has_the_newest_format_even_if_a_member_is_missing() {
    let mut cluster = Cluster::new(&THREE);
    cluster.grace = Duration::ZERO;
    for name in ["a", "b"] {
        cluster.start(name).await;
    }
    cluster.formed().await;
    cluster.has_format(NEWEST).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_command_names_a_member_that_is_old_or_down() {
    let mut cluster = Cluster::of_release(PREVIOUS).await;
    cluster.replace_all(&["a", "b"], NEWEST).await;
    for leader in ["c", "a"] {
        cluster.member("b").transfer_leader(Some(leader)).await.unwrap();
        let message = refused_switch(cluster.member("b")).await;
        assert!(message.contains("member `c` reads formats up to 12, so upgrade it first"), "{message}");
    }
    let formats: Vec<_> = cluster.member("a").members().iter().map(|member| member.newest_format).collect();
    assert_eq!(formats, [NEWEST, NEWEST, PREVIOUS].map(|format| Some(format.0)));
    cluster.has_format(PREVIOUS).await;
    assert_eq!(backup(cluster.member("a")).await.0, (11, 16));

    cluster.shutdown("c").await;
    let message = refused_switch(cluster.member("b")).await;
    assert!(message.contains("member `c` does not say") && message.contains("raft remove c"), "{message}");

    cluster.newest_formats.remove("c");
    cluster.start("c").await;
    cluster.formed().await;
    until("the switch", async || cluster.member("b").switch_format().await.is_ok()).await;
    cluster.has_format(NEWEST).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_old_cluster_takes_no_work_until_all_members_are_upgraded_and_then_switches_at_once() {
    let mut cluster = Cluster::of_release(PREVIOUS).await;
    cluster.replace_all(&["a", "b"], NEWEST).await;
    let member = cluster.member("a");
    let waits = pending(member, |pending| pending.obstacles.concat().contains("up to 12"));
    assert_eq!(cluster.following(&["a"], waits).await.format, NEWEST);
    until("the key is refused", async || match member.propose(create_key("early", None)).await {
        Err(JournalError::Unavailable(why)) => why.contains("member `c` reads formats up to 12"),
        other => panic!("{other:?}"),
    })
    .await;
    // The operator's requests about members are still recorded.
    accepted(member, Command::Decide { access: Box::new(access("host.manage", "c", true)) }).await;
    assert_eq!((member.format(), member.registry().key("early")), (PREVIOUS, None));

    cluster.replace_all(&["c"], NEWEST).await;
    cluster.following(&["a"], cluster.until_format(NEWEST)).await;
    assert_eq!(cluster.member("a").pending_switch(), None);
    accepted(cluster.member("a"), create_key("late", None)).await;
    cluster.has_format(NEWEST).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_the_switch_an_old_member_is_told_to_upgrade_and_then_catches_up_by_snapshot() {
    let mut cluster = Cluster::three_with_snapshots(5).await;
    cluster.has_format(NEWEST).await;
    let is_told = async |cluster: &Cluster| {
        let told = "the cluster has data format 13; member `c` reads formats up to 12, so upgrade it first";
        until("it says why it takes no part", async || {
            cluster.member("c").obstacles().iter().any(|obstacle| obstacle.contains(told))
        })
        .await;
    };
    cluster.replace("c", PREVIOUS).await;
    is_told(&cluster).await;

    cluster.shutdown("c").await;
    cluster.member("a").remove_member("c").await.unwrap();
    cluster.lose_disk("c");
    cluster.start("c").await;
    is_told(&cluster).await;
    assert_eq!(cluster.member("a").members().len(), 2);

    let leader = cluster.leader().await;
    let switched = cluster.status(&leader).await.applied_index;
    for number in 0.. {
        if cluster.status(&leader).await.purged_index > switched {
            break;
        }
        cluster.submit(&leader, &format!("q{number}")).await;
    }
    cluster.replace("c", NEWEST).await;
    cluster.formed().await;
    cluster.has_format(NEWEST).await;
}
