//! Tests that a sweep deletes exactly the old blobs that nothing refers to.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use inquisitor_conductor::{Conductor, MIN_SWEEP_AGE, Swept};
use inquisitor_journal::{Attached, AttemptStore as _, Command, Journal};
use inquisitor_values::{Digest, Timestamp};

use crate::support::*;

fn file(data: &Path, digest: &str) -> PathBuf {
    data.join("blobs").join(&digest[..2]).join(&digest[2..])
}

/// Sets the time of a blob's file back by a day.
fn age(data: &Path, digest: &str) {
    let file = std::fs::File::options().append(true).open(file(data, digest)).unwrap();
    file.set_modified(SystemTime::now() - Duration::from_secs(86_400)).unwrap();
}

/// Shuts the conductor down and reopens its data directory, so that the conductor forgets which blobs are
/// recent.
async fn reopened(conductor: Conductor, data: &Path) -> Conductor {
    conductor.shutdown().await;
    open(data).await
}

async fn blob(conductor: &Conductor, text: &str) -> Digest {
    conductor.put_blob(text.as_bytes().to_vec()).await.unwrap()
}

#[tokio::test]
async fn what_the_state_names_stays_and_the_rest_goes_when_it_is_old() {
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("data");
    let conductor = open(&data).await;
    let component = blob(&conductor, "component").await;
    let mut named = vec![manifest(&conductor).await, component.clone()];
    done(&conductor, submit("q", &named[0], continuous(1, &component))).await;
    let uploaded = blob(&conductor, "uploaded").await;
    done(&conductor, install(&uploaded, "1.0.0", None)).await;
    named.push(uploaded);
    let pruned = blob(&conductor, "transcript of round 0").await;
    let kept = blob(&conductor, "transcript of round 1").await;
    for (round, transcript) in [(0, &pruned), (1, &kept)] {
        let token = match conductor.propose(lease_round("q", 0, round, round + 1)).await.unwrap() {
            inquisitor_journal::Applied::Leased(token) => token,
            other => panic!("{other:?}"),
        };
        let mut with = readings(1.0);
        with.transcript = Some(Attached::Blob(Digest::from_hex(transcript.clone())));
        done(&conductor, record_round("q", 0, round, token, with, true)).await;
    }
    named.push(kept);
    let report = blob(&conductor, "report").await;
    done(&conductor, submit("r", &named[0], plan("n", 0))).await;
    let conclude = Command::Conclude {
        inquiry: "r".into(),
        finding: Box::new(finding("well")),
        artifacts: vec![("report.html".into(), Digest::from_hex(report.clone()))],
        inline: Default::default(),
        at: Timestamp::from_nanos(1),
    };
    done(&conductor, conclude).await;
    named.push(report);
    let forgotten = blob(&conductor, "forgotten").await;
    let young = blob(&conductor, "young").await;
    for digest in named.iter().chain([&pruned, &forgotten]) {
        age(&data, digest);
    }
    let conductor = reopened(conductor, &data).await;

    let too_soon = conductor.sweep_blobs(MIN_SWEEP_AGE - Duration::from_secs(1)).await.unwrap_err();
    assert!(too_soon.to_string().contains("ask for 600 or more"), "{too_soon}");
    let before = conductor.sizes().await.unwrap();
    let bytes = ("transcript of round 0".len() + "forgotten".len()) as u64;
    assert_eq!(conductor.sweep_blobs(MIN_SWEEP_AGE).await.unwrap(), Swept { deleted: 2, bytes });
    let after = conductor.sizes().await.unwrap();
    assert_eq!((after.blobs, after.blob_bytes), (before.blobs - 2, before.blob_bytes - bytes));
    for digest in named.iter().chain([&young]) {
        conductor.blob(digest).await.unwrap();
    }
    for digest in [&pruned, &forgotten] {
        assert!(!file(&data, digest).exists());
    }
    assert_eq!(conductor.sweep_blobs(MIN_SWEEP_AGE).await.unwrap(), Swept::default());

    // A later sweep deletes the blobs that have lost their last reference since the previous sweep. The
    // manifest stays, because the other inquiry still refers to it.
    done(
        &conductor,
        Command::RemoveInquiry { inquiry: "r".into(), rule: "a test".into(), at: Timestamp::from_nanos(2) },
    )
    .await;
    let bytes = "report".len() as u64;
    assert_eq!(conductor.sweep_blobs(MIN_SWEEP_AGE).await.unwrap(), Swept { deleted: 1, bytes });
    conductor.blob(&named[0]).await.unwrap();
}

#[tokio::test]
async fn what_is_put_or_named_again_is_young() {
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("data");
    let conductor = open(&data).await;
    let put = blob(&conductor, "put again").await;
    let named = blob(&conductor, "named by a command that is refused").await;
    age(&data, &put);
    age(&data, &named);
    assert_eq!(conductor.sweep_blobs(MIN_SWEEP_AGE).await.unwrap(), Swept::default(), "just put");
    let conductor = reopened(conductor, &data).await;
    blob(&conductor, "put again").await;
    // The blob of a refused command must stay, because a retry of the command may succeed a moment later.
    refusal(&conductor, install(&named, "1.0.0", Some("nobody"))).await;
    assert_eq!(conductor.sweep_blobs(MIN_SWEEP_AGE).await.unwrap(), Swept::default());
    age(&data, &named);
    assert_eq!(conductor.sweep_blobs(MIN_SWEEP_AGE).await.unwrap().deleted, 1);
}

#[tokio::test]
async fn what_an_interrupted_write_left_goes_too_and_strangers_stay() {
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("data");
    let conductor = open(&data).await;
    let folder = file(&data, &blob(&conductor, "x").await).parent().unwrap().to_owned();
    for name in [".incoming-abc", "notes.txt"] {
        std::fs::write(folder.join(name), "half").unwrap();
        let file = std::fs::File::options().append(true).open(folder.join(name)).unwrap();
        file.set_modified(SystemTime::now() - Duration::from_secs(86_400)).unwrap();
    }
    let conductor = reopened(conductor, &data).await;
    conductor.sweep_blobs(MIN_SWEEP_AGE).await.unwrap();
    assert!(folder.join("notes.txt").exists() && !folder.join(".incoming-abc").exists());
    assert_eq!(conductor.sizes().await.unwrap().blobs, 1);
}
