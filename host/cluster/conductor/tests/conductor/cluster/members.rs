//! Handing leadership over; removing and adding members.

use futures::FutureExt as _;
use inquisitor_conductor::ConductorError;
use inquisitor_journal::AttemptStore as _;

use super::harness::*;
use crate::support::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_goes_where_it_is_sent_and_a_leader_that_stops_hands_it_over() {
    let mut cluster = Cluster::steady(&THREE).await;
    let (old, new) = (cluster.leader().await, cluster.follower().await);
    let asked = cluster.others(&old).into_iter().find(|name| *name != new).unwrap();
    let leads = cluster.member(&new).leads();
    cluster.member(&asked).transfer_leader(Some(&new)).await.unwrap();
    assert_eq!(cluster.leader().await, new);
    let mut leads = leads;
    soon("whoever watches is told", leads.wait_for(|leads| *leads)).await.unwrap();
    let error = cluster.member(&asked).transfer_leader(Some("nobody")).await.unwrap_err();
    assert!(matches!(&error, ConductorError::Cluster(problem) if problem.contains("`nobody`")), "{error}");

    cluster.shutdown(&new).await;
    let mut roles = Vec::new();
    for name in cluster.members.keys() {
        roles.push(cluster.status(name).await.role);
    }
    assert!(roles.iter().any(|role| role == "leader"), "handed over before the stop was done: {roles:?}");
    let next = cluster.leader().await;
    cluster.submit(&next, "q").await;
    cluster.start(&new).await;
    cluster.formed().await;
    cluster.agree().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn among_five_leadership_is_handed_over_as_well_even_while_clients_read() {
    let mut cluster = Cluster::steady(&["a", "b", "c", "d", "e"]).await;
    let new = cluster.follower().await;
    let leader = cluster.leader().await;
    let reads = until("reads that go on for ever", async || {
        cluster.member(&leader).linearize().await.map(|()| false).unwrap()
    });
    tokio::select! {
        handed = cluster.member(&leader).transfer_leader(Some(&new)) => handed.unwrap(),
        () = reads => unreachable!(),
    }
    assert_eq!(cluster.leader().await, new);
    // The cluster survives the loss of two of its five members.
    for name in cluster.others(&new).into_iter().take(2) {
        cluster.kill(&name);
    }
    cluster.submit(&new, "q").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits for the deadline of joining"]
async fn a_leader_stops_while_new_disks_wait_for_a_majority_that_is_gone() {
    let mut cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    let others = cluster.others(&leader);
    for name in &others {
        cluster.kill(name);
        cluster.lose_disk(name);
    }
    for name in &others {
        cluster.start(name).await;
    }
    until("a new disk that asks to be taken in", async || {
        let mut asking = others.iter().flat_map(|name| cluster.member(name).obstacles());
        asking.any(|obstacle| obstacle.contains("joining the cluster"))
    })
    .await;
    cluster.shutdown(&leader).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_is_added_by_starting_it_and_removed_by_name() {
    let mut cluster = Cluster::steady(&THREE).await;
    cluster.submit("a", "q").await;
    cluster.list.push("d".into());
    cluster.start("d").await;
    until("four voters", async || {
        cluster.status("a").await.members.iter().filter(|one| one.voter).count() == 4
    })
    .await;
    cluster.formed().await;
    cluster.agree().await;
    assert!(cluster.has("d", "q").await);

    let asked = cluster.follower().await;
    let leader = cluster.leader().await;
    let error = cluster.member(&asked).remove_member(&leader).await.unwrap_err().to_string();
    assert!(error.contains("hand leadership over first"), "{error}");
    if leader == "d" {
        cluster.member("d").transfer_leader(Some("a")).await.unwrap();
    }
    cluster.member("a").remove_member("d").await.unwrap();
    assert_eq!(cluster.status("a").await.members.len(), 3);
    until("it knows", async || {
        cluster
            .member("d")
            .obstacles()
            .iter()
            .any(|obstacle| obstacle.contains("was removed from the cluster"))
    })
    .await;
    cluster.shutdown("d").await;
    cluster.formed().await;

    let status = cluster.status(&cluster.leader().await).await;
    assert!(status.members.iter().all(|member| member.voter && member.lag.is_some()), "{status:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_shrinks_to_one_with_all_its_blobs_and_grows_again_on_the_old_disks() {
    let mut cluster = Cluster::steady(&THREE).await;
    cluster.rejoins = true;
    cluster.shutdown("a").await;
    let blob = cluster.member("b").put_blob(b"only b and c have this".to_vec()).await.unwrap();
    accepted(cluster.member("b"), submit("q", &blob, plan("n", 1))).await;
    let old_ids = [cluster.status("b").await.node_id, cluster.status("c").await.node_id];
    cluster.start("a").await;
    cluster.formed().await;
    cluster.member("a").transfer_leader(Some("a")).await.unwrap();
    for name in ["c", "b"] {
        until("all answer", async || cluster.member("a").reachable_voters() == cluster.members.len()).await;
        cluster.member("a").remove_member(name).await.unwrap();
        cluster.shutdown(name).await;
    }
    assert_eq!(cluster.member("a").blob(&blob).await.unwrap(), b"only b and c have this");

    for name in ["b", "c"] {
        cluster.start(name).await;
        let why = soon("it learns of its removal", cluster.member(name).failed()).await;
        assert!(why.contains("joins as a new disk"), "{why}");
        cluster.shutdown(name).await;
        cluster.start(name).await;
    }
    cluster.formed().await;
    cluster.agree().await;
    let members = cluster.status("a").await.members;
    assert!(members.len() == 3 && members.iter().all(|one| !old_ids.contains(&one.node_id)), "{members:?}");
    assert!(cluster.has("c", "q").await);
    assert!(cluster.member("a").failed().now_or_never().is_none(), "a member keeps its disk");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_is_cut_off_names_no_leader() {
    let cluster = Cluster::three().await;
    let leader = cluster.leader().await;
    cluster.net.isolate(&leader, &THREE, true);
    until("it misses its majority", async || !cluster.status(&leader).await.has_leader).await;
    let status = cluster.status(&leader).await;
    assert_eq!((status.role.as_str(), &status.leader), ("candidate", &None));
    assert!(status.members.iter().all(|member| !member.leader), "{status:?}");
    assert_eq!((cluster.member(&leader).leads_in(), cluster.member(&leader).reachable_voters()), (None, 0));
}
