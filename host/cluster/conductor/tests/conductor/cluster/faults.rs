//! Tests of crashes and network partitions: nothing acknowledged is lost, nothing is done twice, and a member
//! that was away does not disturb the others.

use std::collections::BTreeSet;
use std::time::Duration;

use inquisitor_conductor::ConductorError;
use inquisitor_journal::{Applied, AttemptStore as _, Command, Journal, JournalError};

use super::harness::*;
use crate::support::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn any_member_takes_commands_and_shows_them_and_a_killed_leader_is_replaced() {
    let mut cluster = Cluster::three().await;
    for name in THREE {
        cluster.submit(name, name).await;
        cluster.member(name).linearize().await.unwrap();
        assert!(cluster.has(name, name).await, "whoever was answered finds what was made");
    }
    for round in 0..2 {
        let leader = cluster.leader().await;
        let before = cluster.member(&leader).checkpoint().await.unwrap();
        cluster.kill(&leader);
        let survivor = cluster.members.keys().next().unwrap().clone();
        cluster.submit(&survivor, &format!("round {round}")).await;
        let root = cluster.member(&survivor).checkpoint_at(before.size).await.unwrap().root.to_string();
        assert_eq!(root, before.root, "the ledger of before is the beginning of the one of after");
        cluster.start(&leader).await;
        cluster.formed().await;
        cluster.agree().await;
    }
    for name in THREE {
        for inquiry in ["a", "b", "c", "round 0", "round 1"] {
            assert!(cluster.has(name, inquiry).await, "{name} lacks {inquiry}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reads_after_linearize_are_as_new_as_the_question_on_every_member() {
    let cluster = Cluster::three().await;
    for number in 0..30 {
        let (writer, reader) = (THREE[number % 3], THREE[(number + 1) % 3]);
        let inquiry = format!("q{number}");
        cluster.submit(writer, &inquiry).await;
        let readers = (0..8).map(|_| cluster.member(reader).linearize());
        for read in futures::future::join_all(readers).await {
            read.unwrap();
        }
        assert!(cluster.has(reader, &inquiry).await, "{reader} does not see what {writer} was told");
    }
    let staleness = cluster.member("a").staleness();
    assert!(staleness.last_contact_ms.is_some() && staleness.applied_index.is_some(), "{staleness:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_decision_is_recorded_once_however_often_connections_break() {
    let cluster = Cluster::three().await;
    let follower = cluster.follower().await;
    let leader = cluster.leader().await;
    let member = cluster.member(&follower);
    let decide = |number: u64| Command::Decide {
        access: Box::new(access("inquiry.read", &format!("r{number}"), false)),
    };
    let mut acknowledged = BTreeSet::new();
    for number in 0..60 {
        // Break the connections once for each `Decide` command, after a varying delay. Breaking them only
        // once lets even a slow machine make progress.
        let breaking = async {
            tokio::time::sleep(Duration::from_millis(number % 20)).await;
            cluster.net.break_connections(&follower, &leader);
        };
        // A decision whose answer was lost may or may not be recorded, but must never be recorded twice.
        match tokio::join!(member.propose(decide(number)), breaking).0 {
            Ok(applied) => {
                assert_eq!(applied, Applied::Done);
                acknowledged.insert(format!("r{number}"));
            }
            Err(JournalError::Unavailable(_)) => {}
            Err(error) => panic!("{error}"),
        }
    }
    assert!(acknowledged.len() >= 30, "{} of 60 were acknowledged", acknowledged.len());
    cluster.agree().await;
    let mut recorded: Vec<String> = entries(member, 0)
        .await
        .into_iter()
        .filter(|entry| entry.kind == "access-decided")
        .map(|entry| entry.body["resource"].as_str().unwrap().to_owned())
        .collect();
    let count = recorded.len();
    recorded.sort();
    recorded.dedup();
    assert_eq!(recorded.len(), count, "some were recorded twice");
    assert!(acknowledged.iter().all(|one| recorded.contains(one)), "an acknowledged one is lost");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_is_cut_off_acknowledges_nothing_and_follows_when_it_is_back() {
    let cluster = Cluster::three().await;
    let old = cluster.leader().await;
    let old_id = cluster.status(&old).await.node_id;
    cluster.submit(&old, "before").await;
    let manifest = cluster.member(&old).put_blob(b"manifest".to_vec()).await.unwrap();
    cluster.net.isolate(&old, &THREE, true);
    let lost = cluster.member(&old).propose(submit("lost", &manifest, plan("n", 1)));
    let others = cluster.others(&old);
    let (lost, read) = tokio::join!(lost, async {
        let other = others[0].as_str();
        until("the others have a new leader", async || {
            let status = cluster.status(other).await;
            status.has_leader && status.leader.is_some_and(|id| id != old_id)
        })
        .await;
        cluster.submit(other, "meanwhile").await;
        cluster.member(&old).linearize().await
    });
    assert!(matches!(lost, Err(JournalError::Unavailable(_))), "{lost:?}");
    assert!(matches!(read, Err(ConductorError::Consensus(_))), "{read:?}");
    let obstacles = cluster.member(&old).obstacles();
    assert!(obstacles.iter().any(|obstacle| obstacle.contains("there is no leader")), "{obstacles:?}");

    cluster.net.isolate(&old, &THREE, false);
    cluster.formed().await;
    cluster.agree().await;
    assert!(cluster.has(&old, "meanwhile").await);
    assert!(!cluster.has(&old, "lost").await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_without_a_majority_stops_all_the_same() {
    let mut cluster = Cluster::steady(&THREE).await;
    let old = cluster.leader().await;
    let manifest = cluster.member(&old).put_blob(b"manifest".to_vec()).await.unwrap();
    cluster.net.isolate(&old, &THREE, true);
    let member = cluster.members[&old].clone();
    let asked = tokio::spawn(async move { member.propose(submit("lost", &manifest, plan("n", 1))).await });
    until("it is in its log", async || {
        let status = cluster.status(&old).await;
        status.last_log_index > status.applied_index
    })
    .await;
    cluster.shutdown(&old).await;
    let answer = soon("an answer", asked).await.unwrap();
    assert!(matches!(answer, Err(JournalError::Unavailable(_))), "{answer:?}");
    let next = cluster.leader().await;
    cluster.submit(&next, "next").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_comes_back_does_not_disturb_the_leader() {
    let cluster = Cluster::steady(&THREE).await;
    let (leader, away) = (cluster.leader().await, cluster.follower().await);
    let term = cluster.status(&leader).await.term;
    cluster.net.isolate(&away, &THREE, true);
    until("it notices", async || !cluster.status(&away).await.has_leader).await;
    // These submissions take so long that the isolated member would start several elections, if it did not
    // first need the others' pre-votes.
    for number in 0..40 {
        cluster.submit(&leader, &format!("q{number}")).await;
    }
    cluster.net.isolate(&away, &THREE, false);
    cluster.formed().await;
    cluster.agree().await;
    let status = cluster.status(&leader).await;
    assert_eq!((status.role.as_str(), status.term), ("leader", term));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_lags_far_behind_gets_a_snapshot() {
    let mut cluster = Cluster::three_with_snapshots(20).await;
    let (leader, away) = (cluster.leader().await, cluster.follower().await);
    cluster.kill(&away);
    for number in 0..100 {
        cluster.submit(&leader, &format!("q{number}")).await;
    }
    until("the log is purged", async || {
        cluster.status(&leader).await.purged_index.is_some_and(|index| index > 40)
    })
    .await;
    cluster.start(&away).await;
    cluster.formed().await;
    cluster.agree().await;
    assert!(cluster.has(&away, "q0").await && cluster.has(&away, "q99").await);
    assert!(cluster.status(&away).await.snapshot_index.is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_was_replaced_amid_a_command_can_lead_again() {
    let cluster = Cluster::three_with_snapshots(20).await;
    let old = cluster.leader().await;
    let manifest = cluster.member(&old).put_blob(b"manifest".to_vec()).await.unwrap();
    cluster.net.isolate(&old, &THREE, true);
    let lost = cluster.member(&old).propose(submit("lost", &manifest, plan("n", 1)));
    let other = cluster.others(&old).remove(0);
    let (lost, ()) = tokio::join!(lost, async {
        for number in 0..60 {
            cluster.submit(&other, &format!("q{number}")).await;
        }
        until("the log is purged past it", async || {
            cluster.status(&other).await.purged_index.is_some_and(|index| index > 20)
        })
        .await;
    });
    assert!(matches!(lost, Err(JournalError::Unavailable(_))), "{lost:?}");
    // Reconnect the old leader. The entries that it appended while it was isolated are replaced by a
    // snapshot, so their proposals never get an answer.
    cluster.net.isolate(&old, &THREE, false);
    cluster.formed().await;
    cluster.agree().await;
    // Retry, because the old leader's connections may not all be restored yet.
    until("it leads again", async || cluster.member(&other).transfer_leader(Some(&old)).await.is_ok()).await;
    cluster.submit(&old, "again").await;
}

/// Submits a plan with this many tags of 64 KiB through a follower, and waits until all members have it. The
/// command holds each tag twice, but its ledger entry is small.
async fn replicate_large_plan(cluster: &Cluster, tags: usize) {
    let member = cluster.member(&cluster.follower().await);
    let manifest = member.put_blob(b"manifest".to_vec()).await.unwrap();
    let mut large = plan("large", 1);
    large.tags = (0..tags).map(|number| format!("{number:04}").repeat(16 << 10)).collect();
    accepted(member, submit("large", &manifest, large)).await;
    cluster.agree().await;
    for name in THREE {
        assert!(cluster.has(name, "large").await, "{name}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_that_takes_longer_than_a_heartbeat_to_send_is_replicated() {
    // On a busy machine, each election would make the leader begin again.
    let cluster = Cluster::steady(&THREE).await;
    // The command has more than a mebibyte, so sending it takes more than two heartbeats on any machine.
    cluster.net.slow_down(&THREE, 1 << 20);
    replicate_large_plan(&cluster, 9).await;
}

// Without optimization, each member computes for about a second on this command. If that takes several times as
// long, the members miss their heartbeats, because they share the test's threads.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: needs an idle machine"]
async fn on_an_idle_machine_a_command_of_fifteen_mebibytes_is_replicated() {
    replicate_large_plan(&Cluster::steady(&THREE).await, 120).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_that_were_all_killed_elect_anew_and_have_what_was_acknowledged() {
    let mut cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    cluster.submit(&leader, "before").await;
    let term = cluster.status(&leader).await.term;
    for name in THREE {
        cluster.kill(name);
    }
    for name in THREE {
        cluster.start(name).await;
    }
    cluster.formed().await;
    // Followers may have entries of the old term that its leader has lost, so the cluster must move to a new
    // term.
    let leader = cluster.leader().await;
    assert!(cluster.status(&leader).await.term > term);
    cluster.submit(&leader, "after").await;
    cluster.agree().await;
    for name in THREE {
        assert!(cluster.has(name, "before").await && cluster.has(name, "after").await, "{name}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_log_waits_for_a_member_that_is_away_and_a_new_disk_gets_a_state_of_many_pieces() {
    use crate::support::{done, leased, record};
    let mut cluster = Cluster::three().await;
    let (leader, away) = (cluster.leader().await, cluster.follower().await);
    let write = async |cluster: &Cluster, numbers: std::ops::Range<u32>| {
        for number in numbers {
            let (member, id) = (cluster.member(&leader), format!("q{number}"));
            cluster.submit(&leader, &id).await;
            let token = leased(member, &id, 0, 1).await;
            done(member, record(&id, 0, token, crate::files::large(number), true)).await;
        }
        cluster.status(&leader).await
    };
    cluster.kill(&away);
    let term = cluster.status(&leader).await.term;
    let without = write(&cluster, 0..56).await;
    // The leader must keep its log for the member that is away. Check this only if the term is unchanged,
    // because a busy machine may cause a new election, and only a leader knows which members lag.
    assert!(without.term != term || without.purged_index < Some(10), "{without:?}");

    cluster.start(&away).await;
    cluster.agree().await;
    assert!(write(&cluster, 56..96).await.purged_index > Some(10));

    cluster.kill(&away);
    cluster.lose_disk(&away);
    cluster.start(&away).await;
    cluster.formed().await;
    cluster.agree().await;
    assert!(cluster.member(&away).sizes().await.unwrap().state_used_bytes > 3 << 20);
}
