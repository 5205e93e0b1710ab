//! A new cluster has the newest data format. An upgraded one switches when all members have read that format for long enough.

use std::path::Path;
use std::time::Duration;

use futures::future::join_all;
use inquisitor_conductor::{Conductor, PendingSwitch, SwitchPolicy, restore};
use inquisitor_journal::{Applied, AttemptStore as _, Command, Journal, JournalError};
use inquisitor_ledger::Entry;
use inquisitor_values::{DataFormat, InquiryId, Timestamp};

use super::harness::*;
use crate::support::*;

const NEWEST: DataFormat = DataFormat::NEWEST;
const PREVIOUS: DataFormat = DataFormat::PREVIOUS;
const OLD: DataFormat = DataFormat(PREVIOUS.0 - 1);

const DAY: Duration = Duration::from_secs(24 * 3600);
const AT_ONCE: SwitchPolicy<'_> =
    SwitchPolicy { delay: Duration::ZERO, is_held: false, workers_below: &|_| Vec::new() };
const AFTER_A_DAY: SwitchPolicy<'_> = SwitchPolicy { delay: DAY, ..AT_ONCE };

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

    /// Like [`Self::of_release`], with all members upgraded afterwards.
    async fn upgraded_from(newest: DataFormat) -> Self {
        let mut cluster = Self::of_release(newest).await;
        cluster.replace_all(&THREE, NEWEST).await;
        cluster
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

    /// Lets members follow their policies until `work` is done.
    async fn following<T>(&self, policies: &[(&str, SwitchPolicy<'_>)], work: impl Future<Output = T>) -> T {
        let follow = async {
            join_all(policies.iter().map(|(name, policy)| self.member(name).follow_format(policy))).await;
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
    assert_eq!((marker(&data), formats), (12, (11, 16)));
    member.shutdown().await;

    let restored = dir.path().join("restored");
    restore(bytes.as_slice(), &restored, None).unwrap();
    assert_eq!(marker(&restored), 12);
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
async fn an_upgraded_cluster_keeps_its_format_until_every_member_agrees() {
    let mut cluster = Cluster::upgraded_from(PREVIOUS).await;
    cluster.submit("b", "before").await;
    let ledger = cluster.member("b").checkpoint().await.unwrap();
    let Err(JournalError::TooEarly(advice)) = cluster.member("a").require_format(NEWEST).await else {
        panic!("work in the newest format is not refused");
    };
    assert!(advice.contains("`inquisitor raft switch-format`"), "{advice}");

    // Each objection comes from a follower, so the leader has to ask for it.
    let leader = cluster.leader().await;
    let others = cluster.others(&leader);
    let with =
        |policy| [(leader.as_str(), AT_ONCE), (others[0].as_str(), AT_ONCE), (others[1].as_str(), policy)];
    let asked = cluster.member(&leader);

    let waits = pending(asked, |pending| pending.obstacles.is_empty());
    let waiting = cluster.following(&with(AFTER_A_DAY), waits).await;
    assert!(waiting.remaining > DAY / 2 && waiting.remaining <= DAY, "{waiting:?}");

    let held = pending(asked, |pending| pending.held_by == others[1..]);
    cluster.following(&with(SwitchPolicy { is_held: true, ..AT_ONCE }), held).await;

    let old_worker = SwitchPolicy { workers_below: &|_| vec!["worker/w".to_owned()], ..AT_ONCE };
    let blocked = async {
        pending(asked, |pending| pending.obstacles.concat().contains("worker/w")).await;
        refused_switch(asked).await
    };
    assert_eq!(
        cluster.following(&with(old_worker), blocked).await,
        "the cluster cannot switch to data format 12 yet: `worker/w` cannot read format 12, so upgrade it first"
    );
    assert_eq!(asked.format(), PREVIOUS);

    cluster.following(&with(AT_ONCE), cluster.until_format(NEWEST)).await;
    assert_eq!(asked.pending_switch(), None);
    asked.require_format(NEWEST).await.unwrap();
    assert_eq!(asked.checkpoint().await.unwrap(), ledger);
    cluster.has_format(NEWEST).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_watch_has_single_rounds_until_the_switch_and_blocks_afterwards() {
    let cluster = Cluster::upgraded_from(PREVIOUS).await;
    let member = cluster.member("a");
    let id = InquiryId::new("q");
    let component = member.put_blob(b"component".to_vec()).await.unwrap();
    accepted(member, submit("q", &manifest(member).await, continuous(3, &component))).await;
    let token = leased(member, "q", 0, 1).await;
    accepted(member, record("q", 0, token, readings(0.0), true)).await;
    // Each round has its own lease, because the leader may change.
    let poll = async |round: u32| {
        let leased = member.propose(lease_round("q", 0, round, round + 1)).await.unwrap();
        let Applied::Leased(token) = leased else { panic!("{leased:?}") };
        accepted(member, block("q", vec![finished(0, round, token, readings(round.into()))])).await;
    };

    poll(1).await;
    accepted(member, Command::KeepRounds { inquiry: id.clone(), rounds: vec![(0, 1)], at: Timestamp::EPOCH })
        .await;
    assert_eq!(member.alarm_round(&id, 0).await.unwrap(), None);
    cluster.following(&THREE.map(|name| (name, AT_ONCE)), cluster.until_format(NEWEST)).await;
    poll(2).await;
    poll(3).await;

    let entries = member.gathered_entries(&id, 0, 3).await.unwrap();
    let entries = (0..).zip(&entries).map(|(number, entry)| Entry::parse(entry, number).unwrap());
    assert_eq!(Vec::from_iter(entries.map(|entry| entry.body["round"].clone())), [1, 2, 3]);
    let step = member.inquiry(&id).await.unwrap().unwrap().steps.remove(&0).unwrap();
    assert_eq!(step.history, [(1, readings(1.0)), (2, readings(2.0))]);
    cluster.agree().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_command_overrides_a_hold_but_not_a_member_that_was_rolled_back_or_is_down() {
    let mut cluster = Cluster::of_release(PREVIOUS).await;
    cluster.replace_all(&["a", "b"], NEWEST).await;
    for leader in ["c", "a"] {
        cluster.member("b").transfer_leader(Some(leader)).await.unwrap();
        let message = refused_switch(cluster.member("b")).await;
        assert!(message.contains("member `c` reads formats up to 11, so upgrade it first"), "{message}");
    }
    let formats: Vec<_> = cluster.member("a").members().iter().map(|member| member.newest_format).collect();
    assert_eq!(formats, [NEWEST, NEWEST, PREVIOUS].map(|format| Some(format.0)));
    cluster.submit("b", "before").await;
    cluster.has_format(PREVIOUS).await;
    assert_eq!(backup(cluster.member("a")).await.0, (10, 15));

    cluster.shutdown("c").await;
    let message = refused_switch(cluster.member("b")).await;
    assert!(message.contains("member `c` does not say") && message.contains("raft remove c"), "{message}");

    cluster.newest_formats.remove("c");
    cluster.start("c").await;
    cluster.formed().await;
    let held = THREE.map(|name| (name, SwitchPolicy { is_held: true, ..AFTER_A_DAY }));
    let switch = until("the switch", async || cluster.member("b").switch_format().await.is_ok());
    cluster.following(&held, switch).await;
    cluster.has_format(NEWEST).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_old_cluster_takes_no_work_until_all_members_are_upgraded_and_then_switches_at_once() {
    let mut cluster = Cluster::of_release(OLD).await;
    cluster.replace_all(&["a", "b"], NEWEST).await;
    let member = cluster.member("a");
    let waits = pending(member, |pending| pending.obstacles.concat().contains("up to 10"));
    assert_eq!(cluster.following(&[("a", AFTER_A_DAY)], waits).await.format, PREVIOUS);
    until("the key is refused", async || match member.propose(create_key("early", None)).await {
        Err(JournalError::Unavailable(why)) => why.contains("member `c` reads formats up to 10"),
        other => panic!("{other:?}"),
    })
    .await;
    // The operator's requests about members are still recorded.
    accepted(member, Command::Decide { access: Box::new(access("host.manage", "c", true)) }).await;
    assert_eq!((member.format(), member.registry().key("early")), (OLD, None));

    // The previous release is enough, and neither the delay nor a hold applies.
    cluster.replace_all(&["c"], PREVIOUS).await;
    let held = [("a", SwitchPolicy { is_held: true, ..AFTER_A_DAY })];
    cluster.following(&held, cluster.until_format(PREVIOUS)).await;
    accepted(cluster.member("a"), create_key("late", None)).await;
    cluster.has_format(PREVIOUS).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_the_switch_an_old_member_is_told_to_upgrade_and_then_catches_up_by_snapshot() {
    let mut cluster = Cluster::three_with_snapshots(5).await;
    cluster.has_format(NEWEST).await;
    let is_told = async |cluster: &Cluster| {
        let told = "the cluster has data format 12; member `c` reads formats up to 11, so upgrade it first";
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
