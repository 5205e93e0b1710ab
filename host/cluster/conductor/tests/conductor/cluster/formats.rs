//! A cluster switches to a later data format only when all members read it and a command needs it.

use std::path::Path;

use inquisitor_conductor::{Conductor, restore};
use inquisitor_journal::{AttemptStore as _, Command, Journal, JournalError};
use inquisitor_manifest::spec::Substrate;
use inquisitor_policy::{DEFAULT_TENANT, KeyRecord};
use inquisitor_values::{DataFormat, InquiryId, Timestamp};
use serde_json::json;

use super::harness::*;
use crate::support::*;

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

async fn too_early(member: &Conductor) -> String {
    match member.use_format(DataFormat::V3).await {
        Err(JournalError::TooEarly(message)) => message,
        other => panic!("not refused as too early: {other:?}"),
    }
}

impl Cluster {
    /// Restarts a member so that it simulates a release whose newest data format is `newest`.
    async fn replace(&mut self, name: &str, newest: DataFormat) {
        self.shutdown(name).await;
        self.newest_formats.insert(name.to_owned(), newest);
        self.start(name).await;
    }

    /// Checks the format of all running members and of their directories.
    async fn has_format(&mut self, format: u16) {
        self.agree().await;
        for name in self.members.keys().cloned().collect::<Vec<_>>() {
            assert_eq!(self.status(&name).await.data_format, format, "{name}");
            assert_eq!(marker(&self.config(&name).data_dir), format, "{name}");
        }
    }
}

#[tokio::test]
async fn directory_snapshot_and_backup_keep_format_2_until_format_3_is_needed() {
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("data");
    let member = open(&data).await;
    run(&member, "q", &manifest(&member).await, 1).await;
    member.use_format(DataFormat::V2).await.unwrap();
    assert_eq!((marker(&data), backup(&member).await.0), (2, (1, 6)));

    let ledger = member.checkpoint().await.unwrap();
    member.use_format(DataFormat::V3).await.unwrap();
    let (formats, bytes) = backup(&member).await;
    assert_eq!((marker(&data), formats), (3, (2, 7)));
    assert_eq!(member.checkpoint().await.unwrap(), ledger);
    member.shutdown().await;

    let restored = dir.path().join("restored");
    restore(bytes.as_slice(), &restored, None).unwrap();
    assert_eq!(marker(&restored), 3);
    for data in [data, restored] {
        let member = open(&data).await;
        assert_eq!(member.status().await.unwrap().data_format, 3);
        assert!(member.inquiry(&InquiryId::new("q")).await.unwrap().is_some());
        member.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_was_rolled_back_or_does_not_answer_holds_the_switch_up_and_is_named() {
    let mut cluster = Cluster::three().await;
    cluster.replace("c", DataFormat::V2).await;
    cluster.formed().await;
    for leader in ["c", "a"] {
        cluster.member("b").transfer_leader(Some(leader)).await.unwrap();
        for asked in ["a", "b"] {
            assert_eq!(
                too_early(cluster.member(asked)).await,
                "this needs data format 3, which every member of the cluster must read: member `c` reads formats up to \
                 2, so upgrade it first"
            );
        }
    }
    let formats: Vec<_> = cluster.member("a").members().iter().map(|member| member.newest_format).collect();
    assert_eq!(
        formats,
        [DataFormat::NEWEST, DataFormat::NEWEST, DataFormat::V2].map(|format| Some(format.0))
    );
    cluster.submit("b", "before").await;

    cluster.replace("c", DataFormat::V3).await;
    cluster.formed().await;
    cluster.has_format(2).await;
    cluster.shutdown("c").await;
    let message = too_early(cluster.member("b")).await;
    assert!(message.contains("member `c` does not say") && message.contains("raft remove c"), "{message}");

    cluster.start("c").await;
    cluster.formed().await;
    cluster.member("b").use_format(DataFormat::V3).await.unwrap();
    cluster.has_format(3).await;
    // After the switch, `use_format` needs only a majority, so one member may be down.
    cluster.shutdown("c").await;
    cluster.member("b").use_format(DataFormat::V3).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_the_switch_an_old_member_is_told_to_upgrade_and_then_catches_up_by_snapshot() {
    let mut cluster = Cluster::three_with_snapshots(5).await;
    cluster.member("a").use_format(DataFormat::V3).await.unwrap();
    cluster.has_format(3).await;
    let is_told = async |cluster: &Cluster| {
        let told = "the cluster has data format 3; member `c` reads formats up to 2, so upgrade it first";
        until("it says why it takes no part", async || {
            cluster.member("c").obstacles().iter().any(|obstacle| obstacle.contains(told))
        })
        .await;
    };
    cluster.replace("c", DataFormat::V2).await;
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
    cluster.replace("c", DataFormat::V3).await;
    cluster.formed().await;
    cluster.has_format(3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_key_is_limited_while_a_member_would_take_it_for_an_unlimited_one() {
    let mut cluster = Cluster::three().await;
    cluster.replace("c", DataFormat::V8).await;
    cluster.formed().await;
    let limited = KeyRecord { push_to: Some("fridge".into()), ..key("gateway", Some(DEFAULT_TENANT)) };
    let create = || {
        authorized(
            "key.manage",
            "gateway",
            Command::CreateKey { key: Box::new(limited.clone()), at: Timestamp::from_nanos(1) },
        )
    };
    until("the key is refused", async || {
        let answer = cluster.member("a").propose(create()).await;
        assert!(
            matches!(answer, Err(JournalError::TooEarly(_) | JournalError::Unavailable(_))),
            "{answer:?}"
        );
        answer.is_err_and(|error| error.to_string().contains("member `c` reads formats up to 8"))
    })
    .await;
    accepted(cluster.member("a"), create_key("plain", None)).await;
    cluster.has_format(2).await;
    assert_eq!(cluster.member("c").registry().key("gateway"), None);

    cluster.replace("c", DataFormat::V9).await;
    cluster.formed().await;
    accepted(cluster.member("a"), create()).await;
    cluster.has_format(9).await;
    assert_eq!(cluster.member("c").registry().key("gateway"), Some(&limited));
}

#[test]
fn a_push_source_needs_format_9_for_other_parameters_than_types_and_units() {
    let format = |parameters| {
        let mut plan = plan("pushed", 1);
        plan.substrate = Some(Substrate::Push { parameters: serde_json::from_value(parameters).unwrap() });
        submit("q", "ab", plan).format()
    };
    let types = json!({ "level": "number" });
    assert_eq!(format(json!({ "types": types, "units": { "level": "m" } })), DataFormat::V2);
    assert_eq!(format(json!({ "types": types, "time_zone": "Europe/Berlin" })), DataFormat::V9);
}
