//! The rounds of a watch are committed in blocks, and are read like any other records.

use inquisitor_conductor::Conductor;
use inquisitor_journal::recording::{Recording, SessionUse, StoredTape};
use inquisitor_journal::{
    Applied, AttemptStore as _, Command, Journal as _, KeptState, Refusal, RoundCounts, StepRecord, Token,
};
use inquisitor_ledger::Entry;
use inquisitor_values::{InquiryId, Timestamp};

use crate::support::*;

/// Submits a watch, and records the first round of each step. Returns the term of the leases.
async fn watch(conductor: &Conductor, id: &str, steps: usize, history: u32) -> u64 {
    let mut plan = continuous(history, &conductor.put_blob(b"component".to_vec()).await.unwrap());
    plan.manifest_id = id.to_owned();
    plan.steps = vec![plan.steps[0].clone(); steps].into();
    done(conductor, submit(id, &manifest(conductor).await, plan)).await;
    let mut term = 0;
    for step in 0..steps {
        let token = leased(conductor, id, step, 1).await;
        done(conductor, record(id, step, token, in_session(readings(0.0), SessionUse::Opens), true)).await;
        term = token.term;
    }
    term
}

fn in_session(record: StepRecord, session: SessionUse) -> StepRecord {
    let tape = StoredTape::inline(b"tape");
    let recording = Recording::Kept { tape, session, earlier: Default::default(), files: None };
    StepRecord { recording: Some(recording), ..record }
}

/// Commits a block with one round of the first step, which has missed no round.
async fn poll(conductor: &Conductor, term: u64, round: u32, record: StepRecord) {
    done(conductor, block("q", vec![finished(0, round, Token { term, attempt: round + 1 }, record)])).await;
}

async fn kept_rounds(conductor: &Conductor) -> Vec<u32> {
    conductor.kept_attempts(&InquiryId::new("q"), 0).await.unwrap().iter().map(|one| one.round).collect()
}

#[tokio::test]
async fn a_block_renews_the_leases_of_its_rounds_and_is_recorded_once_and_whole() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = open(&dir.path().join("data")).await;
    let term = watch(&conductor, "q", 2, 10).await;
    let round = |step, round, term, attempt| finished(step, round, Token { term, attempt }, readings(1.0));

    let both = block("q", vec![round(1, 1, term, 2), round(0, 3, term, 2)]);
    done(&conductor, both.clone()).await;
    already(&conductor, both).await;
    for (stale, expected) in [
        (round(1, 1, term, 3), Refusal::StepDone),
        (round(1, 2, term, 2), Refusal::AttemptOutOfOrder { asked: 2, last: 2 }),
        (round(1, 2, term - 1, 3), Refusal::LeaseLost),
        (round(2, 1, term, 1), Refusal::NoSuchStep { step: 2 }),
    ] {
        assert_eq!(refusal(&conductor, block("q", vec![round(0, 4, term, 3), stale])).await, expected);
    }
    conductor.propose(block("q", vec![round(0, 4, term, 3), round(0, 4, term, 3)])).await.unwrap_err();

    let steps = conductor.inquiry(&InquiryId::new("q")).await.unwrap().unwrap().steps;
    assert_eq!(Vec::from_iter(steps.values().map(|step| (step.round, step.missed))), [(3, 2), (1, 0)]);
}

#[tokio::test]
async fn an_inquiry_has_the_latest_round_and_the_latest_completed_one_and_counts_the_others() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = open(&dir.path().join("data")).await;
    let term = watch(&conductor, "q", 1, 100).await;
    for round in 1..=40 {
        let has_failed = round == 7 || round > 37;
        poll(&conductor, term, round, if has_failed { failed("silent") } else { readings(round.into()) })
            .await;
    }

    let step = conductor.inquiry(&InquiryId::new("q")).await.unwrap().unwrap().steps.remove(&0).unwrap();
    assert_eq!((step.history, step.record), (vec![(37, readings(37.0))], Some(failed("silent"))));
    let each = readings(0.0).readings();
    assert_eq!(step.counted, RoundCounts { rounds: 39, failed: 3, empty: 3, readings: 36 * each });
}

/// One watch gets blocks, and its twin a lease and a record for each round. The blocks are so wide that they are split.
#[tokio::test]
async fn rounds_in_blocks_read_like_rounds_that_were_recorded_one_by_one() {
    const STEPS: usize = 8;
    let dir = tempfile::tempdir().unwrap();
    let conductor = open(&dir.path().join("data")).await;
    let term = watch(&conductor, "blocks", STEPS, 5).await;
    watch(&conductor, "single", STEPS, 5).await;
    let mut dice = 7_u64;
    let mut below = |end: u32| {
        dice = dice.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (dice >> 40) as u32 % end
    };
    let mut attempts = [1; STEPS];
    for round in 1..=30 {
        let mut rounds = Vec::new();
        for (step, attempt) in attempts.iter_mut().enumerate() {
            // The last step is slow, so its rounds keep old blocks.
            if below(4) == 0 || (step == STEPS - 1 && round % 9 != 0) {
                continue;
            }
            *attempt += 1;
            let token = Token { term, attempt: *attempt };
            let record = if below(6) == 0 { failed("silent") } else { readings(below(100).into()) };
            let session = if below(4) == 0 { SessionUse::Opens } else { SessionUse::Continues(*attempt - 1) };
            let record = StepRecord { denials: vec!["x".repeat(8000)], ..in_session(record, session) };
            let has_own_lease = below(3) == 0;
            for id in ["single", "blocks"].into_iter().take(if has_own_lease { 2 } else { 1 }) {
                let leased = conductor.propose(lease_round(id, step, round, *attempt)).await.unwrap();
                assert_eq!(leased, Applied::Leased(token));
            }
            done(&conductor, record_round("single", step, round, token, record.clone(), true)).await;
            rounds.push(finished(step, round, token, record));
        }
        done(&conductor, block("blocks", rounds)).await;
    }

    conductor.shutdown().await;
    let conductor = open(&dir.path().join("data")).await;
    let mut seen = Vec::new();
    for id in ["blocks", "single"].map(InquiryId::new) {
        let mut steps = conductor.inquiry(&id).await.unwrap().unwrap().steps;
        let mut of_steps = Vec::new();
        for (position, step) in &mut steps {
            step.leased = None;
            of_steps.push((
                conductor.attempts(&id, *position, 0..=u32::MAX, 100, true).await.unwrap(),
                conductor.kept_attempts(&id, *position).await.unwrap(),
            ));
        }
        let mut entries = Vec::new();
        for (number, bytes) in (0..).zip(conductor.gathered_entries(&id, 0, u64::MAX).await.unwrap()) {
            let Entry { kind, time, mut body, .. } = Entry::parse(&bytes, number).unwrap();
            // This field tells of another round, and the entries of a block do without it.
            body.remove("pruned");
            // A trace names its block, where a record has the readings.
            body.remove("record");
            body.remove("readings");
            entries.push((kind, time, body));
        }
        assert!(entries.len() > 100);
        seen.push((steps, of_steps, entries, conductor.summary(&id).await.unwrap().unwrap().missed));
    }
    assert!(seen[0] == seen[1]);
}

#[tokio::test]
async fn a_block_stays_while_the_history_or_the_latest_ledger_entry_needs_it() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = open(&dir.path().join("data")).await;
    let id = InquiryId::new("q");
    let term = watch(&conductor, "q", 2, 1).await;
    // These traces need no readings, so the readers of the log do not keep them.
    let round = |step, round| finished(step, round, Token { term, attempt: round + 1 }, failed("silent"));
    let close = || done(&conductor, Command::CloseRounds { inquiry: id.clone(), at: Timestamp::EPOCH });
    let entries = async |first, count| conductor.gathered_entries(&id, first, count).await.unwrap().len();
    done(&conductor, block("q", vec![round(0, 1), round(1, 1)])).await;
    done(&conductor, block("q", vec![round(0, 2), round(1, 2)])).await;
    close().await;
    for number in 3..10 {
        done(&conductor, block("q", vec![round(0, number)])).await;
    }
    assert_eq!(entries(0, 4).await, 4);

    close().await;
    for number in 10..13 {
        done(&conductor, block("q", vec![round(0, number)])).await;
    }
    // The second block has the only round of the second step's history.
    assert_eq!((entries(0, 2).await, entries(2, 2).await), (0, 2));
    done(&conductor, block("q", vec![round(1, 3)])).await;
    assert_eq!((entries(2, 2).await, entries(4, 7).await), (0, 7));

    done(&conductor, abort("q", inquisitor_journal::Abort::Cancelled)).await;
    done(&conductor, Command::RemoveReadings { inquiry: id.clone(), rule: "r".into(), at: Timestamp::EPOCH })
        .await;
    assert_eq!(entries(0, 100).await, 0);
}

#[tokio::test]
async fn a_round_that_opened_an_alarm_outlasts_the_history_with_the_opening_of_its_session() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = open(&dir.path().join("data")).await;
    let id = InquiryId::new("q");
    let term = watch(&conductor, "q", 1, 8).await;
    let keep =
        |round| Command::KeepRounds { inquiry: id.clone(), rounds: vec![(0, round)], at: Timestamp::EPOCH };
    for round in 1..30 {
        let session = if round % 4 == 0 { SessionUse::Opens } else { SessionUse::Continues(round) };
        poll(&conductor, term, round, in_session(readings(round.into()), session)).await;
        // The judge sees the round only after the next session has begun.
        if round == 9 {
            done(&conductor, keep(7)).await;
        }
    }
    done(&conductor, keep(10)).await;

    assert_eq!(kept_rounds(&conductor).await, [4, 6, 7, 28]);
    let alarm = conductor.alarm_round(&id, 0).await.unwrap().unwrap();
    assert_eq!(alarm.record.result, readings(7.0).result);
}

#[tokio::test]
async fn a_private_state_needs_no_blob_and_is_not_in_the_json_that_a_bundle_shows() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = open(&dir.path().join("data")).await;
    let id = InquiryId::new("q");
    let term = watch(&conductor, "q", 1, 8).await;
    let private = StepRecord { state: Some(KeptState::Private(b"key".to_vec())), ..readings(1.0) };
    let blobs = conductor.sizes().await.unwrap().blobs;
    poll(&conductor, term, 1, private.clone()).await;
    assert_eq!(conductor.sizes().await.unwrap().blobs, blobs);
    assert_eq!(conductor.record(&id, (0, 1, 2)).unwrap(), Some(private.clone()));

    conductor.propose(lease_round("q", 0, 2, 3)).await.unwrap();
    done(&conductor, record_round("q", 0, 2, Token { term, attempt: 3 }, private, false)).await;
    let state = conductor.record(&id, (0, 2, 3)).unwrap().unwrap().state.unwrap();
    assert_eq!(conductor.blob(state.blob().unwrap()).await.unwrap(), b"key");
    for stored in conductor.stored_records(&id, 0, (0, 0)).await.unwrap() {
        assert!(!str::from_utf8(&stored.json).unwrap().contains("private"));
    }
}

#[tokio::test]
async fn a_first_round_keeps_the_private_state_that_it_has_inherited() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = crate::rounds::watching(dir.path(), 8).await;
    let token = leased(&conductor, "q", 0, 1).await;
    let private = StepRecord { state: Some(KeptState::Private(b"key".to_vec())), ..readings(1.0) };
    done(&conductor, block("q", vec![finished(0, 0, token, private)])).await;
    let state = conductor.record(&InquiryId::new("q"), (0, 0, 1)).unwrap().unwrap().state.unwrap();
    assert_eq!(conductor.blob(state.blob().unwrap()).await.unwrap(), b"key");
}
