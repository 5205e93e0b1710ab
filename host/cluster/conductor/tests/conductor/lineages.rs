//! Alarms, periods and takeovers in the state.

use std::time::Duration;

use inquisitor_conductor::{AlarmFilter, Conductor, MIN_SWEEP_AGE};
use inquisitor_journal::lineage::{
    Chunk, ChunkData, Chunks, ClosedPeriod, LineageChange, Period, PeriodFinding, Succession, Takeover,
};
use inquisitor_journal::{Abort, AttemptStore as _, Command, LineageStore as _, Refusal};
use inquisitor_model::alarm::{AlarmCause, Closing, Incident, Progress, Signature, Topic, Transition};
use inquisitor_model::finding::Verdict;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

use crate::support::*;

async fn submission(conductor: &Conductor, inquiry: &str, predecessor: Option<&str>) -> Command {
    let component = conductor.put_blob(b"component".to_vec()).await.unwrap();
    let mut command = submit(inquiry, &manifest(conductor).await, continuous(10, &component));
    if let Command::Submit { succession, plan, .. } = &mut command {
        *succession = predecessor.map(|id| {
            Succession::Takeover(Takeover { predecessor: id.into(), changes: vec!["name: changed".into()] })
        });
        plan.manifest_digest = inquisitor_manifest::digest(inquiry.as_bytes());
    }
    command
}

async fn watching(dir: &tempfile::TempDir) -> Conductor {
    let conductor = open(&dir.path().join("data")).await;
    done(&conductor, submission(&conductor, "q", None).await).await;
    conductor
}

fn of(inquiry: &str, change: LineageChange) -> Command {
    Command::Lineage { inquiry: inquiry.into(), change, at: Timestamp::from_nanos(1_000_000_002) }
}

fn topic() -> Topic {
    Topic { requirement: "storage".into(), subject: "shelf".into(), cause: AlarmCause::Above }
}

fn opens(inquiry: &str, raised: Timestamp) -> Command {
    let quantity = "temperature".into();
    let unit = "Cel".into();
    let incident = Incident {
        topic: topic(),
        quantity,
        unit,
        limit: Some(8.0),
        value: Some(9.5),
        since: raised,
        raised,
    };
    of(inquiry, LineageChange::Alarm(Transition::Open(incident)))
}

fn closes(inquiry: &str, until: Timestamp) -> Command {
    of(inquiry, LineageChange::Alarm(Transition::Close(topic(), Closing { until, value: Some(5.0) })))
}

async fn ids(conductor: &Conductor, all: bool) -> Vec<u64> {
    let page = conductor.alarms(AlarmFilter { all, ..AlarmFilter::default() }, u64::MAX, 10).await.unwrap();
    page.items.iter().map(|stored| stored.alarm.id).collect()
}

fn chunk(readings: u64, data: ChunkData) -> Chunk {
    Chunk { readings, bytes: 1, data }
}

fn archives(batch: u64, readings: u64) -> Command {
    of(
        "q",
        LineageChange::Archive {
            batch,
            archived: [(0, 7)].into(),
            chunk: Some(chunk(readings, ChunkData::Inline(vec![1]))),
        },
    )
}

fn period(from: Timestamp, chunks_until: u64, readings: ChunkData) -> Command {
    let period = Period {
        name: from.as_nanos().to_string(),
        inquiry: "q".into(),
        from,
        until: from + TimeSpan::from_nanos(100),
        verdict: Verdict::Verified,
        readings: 3,
        alarms: 0,
        readings_bytes: Some(1),
        report_bytes: 2,
        artifacts: Vec::new(),
    };
    let finding = PeriodFinding { json: "{}".into(), inline: Default::default(), blobs: Vec::new() };
    let readings = chunk(3, readings);
    let rest = chunk(2, ChunkData::Inline(vec![2]));
    of(
        "q",
        LineageChange::ClosePeriod(Box::new(ClosedPeriod { period, finding, readings, chunks_until, rest })),
    )
}

#[tokio::test]
async fn a_transition_that_is_proposed_again_changes_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(&dir).await;
    already(&conductor, closes("q", Timestamp::from_nanos(5))).await;
    done(&conductor, opens("q", Timestamp::from_nanos(10))).await;
    already(&conductor, opens("q", Timestamp::from_nanos(12))).await;
    done(&conductor, closes("q", Timestamp::from_nanos(20))).await;
    already(&conductor, opens("q", Timestamp::from_nanos(10))).await;
    done(&conductor, opens("q", Timestamp::from_nanos(30))).await;
    already(&conductor, closes("q", Timestamp::from_nanos(20))).await;
    assert_eq!(ids(&conductor, true).await, [3, 1]);

    done(&conductor, abort("q", Abort::Cancelled)).await;
    let last = entries(&conductor, 4).await;
    assert_eq!([last[0].kind.as_str(), &last[1].kind], ["alarm-closed", "inquiry-aborted"]);
    assert_eq!((last[0].body["alarm"].as_u64(), last[0].body["value"].is_null()), (Some(3), true));
}

#[tokio::test]
async fn an_open_alarm_outlives_the_inquiry_that_opened_it() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(&dir).await;
    done(&conductor, opens("q", Timestamp::from_nanos(10))).await;
    done(&conductor, submission(&conductor, "next", Some("q")).await).await;
    let second = submission(&conductor, "other", Some("q")).await;
    assert_eq!(refusal(&conductor, second).await, Refusal::CannotTakeOver { inquiry: "q".into() });
    already(&conductor, closes("q", Timestamp::from_nanos(20))).await;
    done(&conductor, abort("q", Abort::Cancelled)).await;
    let remove = |inquiry: &str| Command::RemoveInquiry {
        inquiry: inquiry.into(),
        rule: "test".into(),
        at: Timestamp::from_nanos(9),
    };
    done(&conductor, remove("q")).await;

    done(&conductor, closes("next", Timestamp::from_nanos(20))).await;
    assert_eq!(ids(&conductor, false).await, [1]);
    let signature = Signature {
        key: "k".into(),
        name: "Ada".into(),
        reason: "door".into(),
        at: Timestamp::from_nanos(3),
    };
    done(&conductor, of("next", LineageChange::Acknowledge { alarm: 1, signature })).await;
    assert_eq!((ids(&conductor, false).await, ids(&conductor, true).await), (vec![], vec![1]));

    done(&conductor, abort("next", Abort::Cancelled)).await;
    done(&conductor, remove("next")).await;
    assert_eq!((ids(&conductor, true).await, conductor.unsettled_alarms().await.unwrap()), (vec![], vec![]));
    assert!(conductor.watch(&InquiryId::new("q"), Timestamp::EPOCH).await.unwrap().standings.is_empty());
}

#[tokio::test]
async fn nobody_takes_over_from_another_tenant() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(&dir).await;
    done(&conductor, create_tenant("lab", None)).await;
    let mut command = submission(&conductor, "next", Some("q")).await;
    if let Command::Submit { bounds, .. } = &mut command {
        bounds.tenant = "lab".into();
    }
    assert_eq!(refusal(&conductor, command).await, Refusal::CannotTakeOver { inquiry: "q".into() });
}

#[tokio::test]
async fn a_period_replaces_only_the_chunks_that_it_was_drawn_from_and_its_blob_is_kept() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(&dir).await;
    done(&conductor, archives(0, 5)).await;
    already(&conductor, archives(0, 5)).await;
    done(&conductor, archives(1, 4)).await;
    let blob = conductor.put_blob(b"readings".to_vec()).await.unwrap();
    done(&conductor, period(Timestamp::from_nanos(100), 1, ChunkData::Blob(blob.clone()))).await;
    already(&conductor, period(Timestamp::from_nanos(100), 2, ChunkData::Inline(Vec::new()))).await;
    let open = conductor.chunks(&InquiryId::new("q"), Chunks::Open).await.unwrap();
    assert_eq!(
        (Vec::from_iter(open.chunks.iter().map(|chunk| chunk.readings)), open.lineage.open_readings),
        (vec![2, 4], 6)
    );

    // Reopen the conductor, because a member never sweeps a blob that it has stored a moment ago.
    conductor.shutdown().await;
    let conductor = crate::support::open(&dir.path().join("data")).await;
    let sweep = || async {
        for file in walk(dir.path())
            .into_iter()
            .filter(|path| path.to_string_lossy().ends_with(&blob[blob.len() - 32..]))
        {
            let long_ago = std::time::SystemTime::now() - MIN_SWEEP_AGE - Duration::from_secs(60);
            std::fs::File::open(file).unwrap().set_modified(long_ago).unwrap();
        }
        conductor.sweep_blobs(MIN_SWEEP_AGE).await.unwrap().deleted
    };
    let expire = || {
        of(
            "q",
            LineageChange::Expire {
                before: Timestamp::from_nanos(1000),
                only_readings: true,
                rule: "test".into(),
            },
        )
    };
    already(&conductor, expire()).await;
    assert_eq!(sweep().await, 0, "the newest period keeps its readings");
    done(&conductor, period(Timestamp::from_nanos(200), 2, ChunkData::Inline(Vec::new()))).await;
    assert_eq!(
        conductor.expiring_lineages(&"default".into(), Timestamp::from_nanos(1000), true).await.unwrap(),
        ["q"]
    );
    done(&conductor, expire()).await;
    assert!(
        conductor
            .expiring_lineages(&"default".into(), Timestamp::from_nanos(1000), true)
            .await
            .unwrap()
            .is_empty()
    );
    assert_eq!(
        (
            sweep().await,
            conductor
                .periods(&InquiryId::new("q"), Timestamp::EPOCH..Timestamp::from_nanos(1000), 10)
                .await
                .unwrap()
                .len()
        ),
        (1, 2)
    );
}

fn walk(path: &std::path::Path) -> Vec<std::path::PathBuf> {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.flat_map(|entry| walk(&entry.unwrap().path())).collect(),
        Err(_) => vec![path.to_owned()],
    }
}

#[tokio::test]
async fn an_alarm_keeps_its_peak_without_a_ledger_entry() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(&dir).await;
    done(&conductor, opens("q", Timestamp::from_nanos(10))).await;
    let ledger = conductor.ledger_checkpoint().unwrap().size;
    for value in [25.0, 11.0] {
        let change = Transition::GoOn(topic(), Progress { latest: value, peak: value }, "Cel".into());
        done(&conductor, of("q", LineageChange::Alarm(change))).await;
    }
    let alarm = conductor.alarm(1).unwrap().unwrap().alarm;
    assert_eq!((alarm.incident.value, alarm.incident.limit, alarm.closing), (Some(9.5), Some(8.0), None));
    assert_eq!(alarm.progress, Some(Progress { latest: 11.0, peak: 25.0 }));
    assert_eq!(conductor.ledger_checkpoint().unwrap().size, ledger);
}

#[tokio::test]
async fn chunks_are_appended_and_sealed_once_and_then_expire() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(&dir).await;
    let dated = |readings, span| chunk(readings, ChunkData::DatedInline(vec![1], span));
    let touching = async |times| {
        Vec::from_iter(
            conductor
                .chunks(&InquiryId::new("q"), Chunks::Touching(times))
                .await
                .unwrap()
                .chunks
                .iter()
                .map(|one| one.readings),
        )
    };
    let append = |batch, chunk| LineageChange::Append { batch, archived: [(0, 7)].into(), chunk };
    let seal = LineageChange::Seal {
        numbers: vec![0, 1],
        chunk: dated(3, (Timestamp::EPOCH, Timestamp::from_nanos(19))),
    };
    // The last chunk has a late reading.
    for change in [
        append(0, dated(1, (Timestamp::EPOCH, Timestamp::from_nanos(9)))),
        append(1, dated(2, (Timestamp::from_nanos(10), Timestamp::from_nanos(19)))),
        append(2, dated(4, (Timestamp::from_nanos(5), Timestamp::from_nanos(29)))),
        seal,
    ] {
        done(&conductor, of("q", change.clone())).await;
        already(&conductor, of("q", change)).await;
    }
    assert_eq!(
        [
            touching(Timestamp::EPOCH..Timestamp::from_nanos(5)).await,
            touching(Timestamp::EPOCH..Timestamp::from_nanos(6)).await,
            touching(Timestamp::from_nanos(20)..Timestamp::from_nanos(99)).await
        ],
        [vec![3], vec![3, 4], vec![4]]
    );
    assert_eq!(conductor.unsealed(&InquiryId::new("q")).await.unwrap().len(), 1);

    let (lineage, _, archived) = conductor.oldest_series().await.unwrap().remove(0);
    let expire = |before| of(&lineage, LineageChange::ExpireSeries { before, rule: "test".into() });
    already(&conductor, expire(archived)).await;
    done(&conductor, expire(archived + TimeSpan::NANOSECOND)).await;
    assert!(touching(Timestamp::EPOCH..Timestamp::from_nanos(99)).await.is_empty());
}
