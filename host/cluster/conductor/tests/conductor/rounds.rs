//! Tests of continuous inquiries: the rounds of their steps, which rounds are kept, interim findings, and
//! cancellation.

use inquisitor_conductor::Conductor;
use inquisitor_journal::{
    Abort, Applied, AttemptStore as _, Command, InboxRows, Interim, Journal, Refusal, Status, StepRecord,
    StepResult, Token,
};
use inquisitor_journal::{Reception, Route};
use inquisitor_ledger::{Entry, Frontier};
use inquisitor_values::{Failure, InquiryId, Timestamp};

use crate::support::*;

pub(crate) async fn watching(dir: &std::path::Path, history: u32) -> Conductor {
    let conductor = open(&dir.join("data")).await;
    let manifest = manifest(&conductor).await;
    let component = conductor.put_blob(b"component".to_vec()).await.unwrap();
    done(&conductor, submit("q", &manifest, continuous(history, &component))).await;
    conductor
}

pub(crate) async fn begun(conductor: &Conductor, round: u32, attempt: u32) -> Token {
    match conductor.propose(lease_round("q", 0, round, attempt)).await.unwrap() {
        Applied::Leased(token) => token,
        other => panic!("round {round}: {other:?}"),
    }
}

/// Leases and records a round of the observing step in one attempt.
async fn observe(conductor: &Conductor, round: u32, attempt: u32) -> Token {
    let token = begun(conductor, round, attempt).await;
    done(conductor, record_round("q", 0, round, token, readings(f64::from(round)), true)).await;
    token
}

async fn kept(conductor: &Conductor) -> Vec<(u32, StepRecord)> {
    inquisitor_journal::LineageStore::rounds(conductor, &InquiryId::new("q"), 0, 0).await.unwrap()
}

#[tokio::test]
async fn rounds_follow_one_another_and_those_in_between_were_missed() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 10).await;
    let order = |asked, last| Refusal::RoundOutOfOrder { asked, last };
    assert_eq!(refusal(&conductor, lease_round("q", 0, 1, 1)).await, order(1, 0), "0 was not begun");
    let first = begun(&conductor, 0, 1).await;
    assert_eq!(refusal(&conductor, lease_round("q", 0, 1, 2)).await, order(1, 0), "0 is not recorded");
    let early = record_round("q", 0, 1, first, readings(0.0), true);
    assert_eq!(refusal(&conductor, early).await, order(1, 0));
    done(&conductor, record_round("q", 0, 0, first, failed("silent"), false)).await;
    let second = begun(&conductor, 0, 2).await;
    done(&conductor, record_round("q", 0, 0, second, readings(0.0), true)).await;
    assert_eq!(refusal(&conductor, lease_round("q", 0, 0, 3)).await, Refusal::StepDone);

    let attempts = Refusal::AttemptOutOfOrder { asked: 1, last: 2 };
    assert_eq!(refusal(&conductor, lease_round("q", 0, 4, 1)).await, attempts, "attempts go on counting");
    let third = begun(&conductor, 4, 3).await;
    let inquiry = conductor.inquiry(&InquiryId::new("q")).await.unwrap().unwrap();
    let step = &inquiry.steps[&0];
    assert_eq!((step.round, step.missed, step.token), (4, 3, third));
    assert_eq!((&step.earlier, &step.record), (&vec![], &None), "those of round 0 are history");
    assert_eq!(step.history, [(0, readings(0.0))]);
    assert_eq!(conductor.summary(&InquiryId::new("q")).await.unwrap().unwrap().missed, 3);
    let outline = conductor.outline(&InquiryId::new("q")).await.unwrap().unwrap();
    assert!(outline.continuous && outline.running && !outline.cancel_requested);
    assert_eq!(outline, inquiry.into());

    already(&conductor, record_round("q", 0, 0, second, readings(0.0), true)).await;
    let late = record_round("q", 0, 0, second, readings(9.0), true);
    assert_eq!(refusal(&conductor, late).await, Refusal::StepDone);
    assert_eq!(refusal(&conductor, lease_round("q", 0, 2, 4)).await, order(2, 4));
    done(&conductor, record_round("q", 0, 4, third, failed("silent"), false)).await;
    let fourth = begun(&conductor, 4, 4).await;
    done(&conductor, record_round("q", 0, 4, fourth, readings(4.0), true)).await;
    let step = conductor.inquiry(&InquiryId::new("q")).await.unwrap().unwrap().steps.remove(&0).unwrap();
    assert_eq!(step.earlier, [failed("silent")]);
    assert_eq!(step.record, Some(readings(4.0)));
    assert_eq!(kept(&conductor).await, [(0, readings(0.0)), (4, readings(4.0))]);
    let gathered = rounds(&conductor, 0, 2).await;
    assert_eq!(gathered[1].body["round"], 4);

    // A step that observes nothing has one round.
    let token = leased(&conductor, "q", 1, 1).await;
    done(&conductor, record("q", 1, token, readings(0.0), true)).await;
    assert_eq!(refusal(&conductor, lease_round("q", 1, 1, 2)).await, order(1, 0));
    assert_eq!(
        conductor.summary(&InquiryId::new("q")).await.unwrap().unwrap().recorded,
        2,
        "each step counts once"
    );
}

#[tokio::test]
async fn the_oldest_round_makes_room_and_the_ledger_says_so() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 2).await;
    let mut tokens = Vec::new();
    for (round, attempt) in [(0, 1), (1, 2), (3, 3), (4, 4)] {
        tokens.push(observe(&conductor, round, attempt).await);
    }
    assert_eq!(kept(&conductor).await, [(3, readings(3.0)), (4, readings(4.0))]);
    let gathered = rounds(&conductor, 0, 3).await;
    let pruned: Vec<_> =
        gathered.iter().map(|entry| entry.body.get("pruned").and_then(serde_json::Value::as_u64)).collect();
    assert_eq!(pruned, [None, Some(0), Some(1)]);
    // The record of round 0 was pruned, so the conductor cannot recognize this command as a repetition, and
    // refuses it.
    let gone = record_round("q", 0, 0, tokens[0], readings(0.0), true);
    assert_eq!(refusal(&conductor, gone).await, Refusal::StepDone);
}

/// Returns `count` gathered entries, starting at number `first`.
async fn rounds(conductor: &Conductor, first: u64, count: u64) -> Vec<Entry> {
    let entries = conductor.gathered_entries(&InquiryId::new("q"), first, count).await.unwrap();
    (first..).zip(entries).map(|(number, bytes)| Entry::parse(&bytes, number).unwrap()).collect()
}

/// Computes the Merkle root of these entries in the same way as the ledger.
fn root(entries: &[Entry]) -> String {
    let mut tree = Frontier::new();
    for entry in entries {
        tree.append(&entry.to_bytes().unwrap());
    }
    tree.root().to_string()
}

#[tokio::test]
async fn the_ledger_has_one_entry_for_many_rounds_and_each_can_be_proved() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 8).await;
    let mut told = conductor.gathered();
    observe(&conductor, 0, 1).await;
    already(&conductor, close_rounds("q")).await;
    let before = entries(&conductor, 0).await.len() as u64;
    for round in 1..=5 {
        observe(&conductor, round, round + 1).await;
        done(&conductor, update("q", &round.to_string())).await;
    }
    done(&conductor, close_rounds("q")).await;
    already(&conductor, close_rounds("q")).await;

    // Only the first finding changes the verdict, so only that finding gets its own ledger entry.
    let new = entries(&conductor, before).await;
    assert_eq!(
        new.iter().map(|entry| entry.kind.as_str()).collect::<Vec<_>>(),
        ["finding-updated", "rounds-recorded"]
    );
    let gathered = rounds(&conductor, 0, 100).await;
    assert_eq!(gathered.len(), 9);
    assert_eq!(gathered[0].body["executor"], "local");
    let body = &new[1].body;
    assert_eq!((&body["first"], &body["count"]), (&0.into(), &9.into()));
    assert_eq!(body["root"], root(&gathered));
    assert_eq!(told.recv().await.unwrap().entry, gathered[0].to_bytes().unwrap());

    // Before the inquiry ends, the ledger gets one entry for the gathered entries that it does not cover yet.
    observe(&conductor, 6, 7).await;
    let token = leased(&conductor, "q", 1, 1).await;
    done(&conductor, record("q", 1, token, readings(0.0), true)).await;
    done(&conductor, conclude("q", "well")).await;
    let last = entries(&conductor, before + 2).await;
    let end = last.last().unwrap();
    let closed = &last[last.len() - 2];
    assert_eq!((closed.kind.as_str(), end.kind.as_str()), ("rounds-recorded", "inquiry-concluded"));
    assert_eq!(closed.body["root"], root(&rounds(&conductor, 9, 1).await));

    let remove =
        Command::RemoveInquiry { inquiry: "q".into(), rule: "r".into(), at: Timestamp::from_nanos(9) };
    done(&conductor, remove).await;
    assert_eq!(rounds(&conductor, 0, 100).await, []);
}

#[tokio::test]
async fn what_rounds_brought_is_kept_about_as_long_as_the_rounds() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 2).await;
    for round in 0..20 {
        observe(&conductor, round, round + 1).await;
        if round % 10 == 5 {
            done(&conductor, close_rounds("q")).await;
        }
    }
    let kept = conductor.gathered_entries(&InquiryId::new("q"), 0, 100).await.unwrap().len();
    // The kept entries are those that the latest ledger entry covers, plus those that the ledger does not
    // cover yet.
    assert_eq!(kept, 14);
}

#[tokio::test]
async fn a_finding_stands_until_the_next_one_or_the_end() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 2).await;
    assert_eq!(
        refusal(&conductor, update("r", "so far")).await,
        Refusal::NoSuchInquiry { inquiry: "r".into() }
    );
    for reason in ["so far", "further on"] {
        done(&conductor, update("q", reason)).await;
        already(&conductor, update("q", reason)).await;
        let interim = conductor.inquiry(&InquiryId::new("q")).await.unwrap().unwrap().interim;
        assert_eq!(
            interim,
            Some(Interim { finding: finding(reason), at: Timestamp::from_nanos(3_500_000_000) })
        );
    }
    assert_eq!(refusal(&conductor, conclude("q", "well")).await, Refusal::StepsMissing { step: 0 });
    observe(&conductor, 0, 1).await;
    let open = begun(&conductor, 1, 2).await;
    // The first step is already in its second round, so the second step is the one that is reported as
    // missing.
    assert_eq!(refusal(&conductor, conclude("q", "well")).await, Refusal::StepsMissing { step: 1 });
    let token = leased(&conductor, "q", 1, 1).await;
    done(&conductor, record("q", 1, token, readings(0.0), true)).await;
    done(&conductor, conclude("q", "well")).await;
    let inquiry = conductor.inquiry(&InquiryId::new("q")).await.unwrap().unwrap();
    assert_eq!(inquiry.interim, None);
    assert!(matches!(inquiry.status, Status::Concluded { .. }));
    assert_eq!(refusal(&conductor, update("q", "late")).await, Refusal::Ended);
    assert_eq!(refusal(&conductor, record_round("q", 0, 1, open, readings(1.0), true)).await, Refusal::Ended);
}

#[tokio::test]
async fn an_inquiry_is_asked_to_end_once() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 2).await;
    assert_eq!(refusal(&conductor, cancel("r")).await, Refusal::NoSuchInquiry { inquiry: "r".into() });
    done(&conductor, cancel("q")).await;
    already(&conductor, cancel("q")).await;
    let summary = conductor.summary(&InquiryId::new("q")).await.unwrap().unwrap();
    assert_eq!(
        (summary.cancel_requested, summary.continuous),
        (Some(Timestamp::from_nanos(3_600_000_000)), true)
    );
    let inquiry = conductor.inquiry(&InquiryId::new("q")).await.unwrap().unwrap();
    assert_eq!(
        (inquiry.cancel_requested, inquiry.status),
        (Some(Timestamp::from_nanos(3_600_000_000)), Status::Running)
    );
    done(&conductor, abort("q", Abort::Cancelled)).await;
    assert_eq!(refusal(&conductor, cancel("q")).await, Refusal::Ended);
    assert_eq!(
        kinds(&conductor, 0).await,
        ["inquiry-submitted", "inquiry-cancel-requested", "inquiry-aborted"]
    );
}

fn text(rows: &InboxRows) -> String {
    String::from_utf8(rows.batches.concat()).unwrap()
}

/// The pushed rows that the observing step reads next.
async fn pushed(conductor: &Conductor) -> InboxRows {
    conductor.pushed(&InquiryId::new("q"), 0).await.unwrap()
}

/// Ends a round that has read these rows. Only a first round takes a lease.
async fn end_round(conductor: &Conductor, step: usize, round: u32, rows: &InboxRows, record: StepRecord) {
    if round == 0 {
        conductor.propose(lease_round("q", step, 0, 1)).await.unwrap();
    }
    let token = Token { term: conductor.status().await.unwrap().term, attempt: round + 1 };
    let mut call = finished(step, round, token, record);
    call.answer.trace.inbox_end = rows.end;
    done(conductor, block("q", vec![call])).await;
}

async fn push(conductor: &Conductor, rows: &str) -> Applied {
    let command = Command::Push {
        inquiry: "q".into(),
        rows: rows.to_owned(),
        routes: None,
        at: Timestamp::from_nanos(3),
    };
    conductor.propose(command).await.unwrap()
}

/// Runs a round that ends with `record`. Returns the pushed rows that the round received, and whether the
/// step is behind afterwards.
async fn read_round(conductor: &Conductor, round: u32, record: StepRecord) -> (String, bool) {
    let rows = pushed(conductor).await;
    end_round(conductor, 0, round, &rows, record).await;
    (text(&rows), conductor.behind(&InquiryId::new("q")).await.unwrap() == [0])
}

#[tokio::test]
async fn a_backlog_is_read_in_parts_and_only_a_rejected_push_is_given_up() {
    let works = readings(1.0);
    let silent = failed("silent");
    let rejects = StepRecord {
        result: StepResult::Failed(Failure::Failed { message: "no number".into() }),
        ..failed("")
    };
    let catches_up =
        [(&silent, "abcd"), (&silent, "ab"), (&silent, "a"), (&works, "a"), (&works, "bc"), (&works, "d")];
    let gives_up =
        [(&rejects, "abcd"), (&rejects, "ab"), (&rejects, "a"), (&works, "bc"), (&works, "d"), (&works, "")];
    for (rounds, stays_behind) in [(catches_up, false), (gives_up, true)] {
        let dir = tempfile::tempdir().unwrap();
        let conductor = watching(dir.path(), 10).await;
        for rows in ["a", "b", "c", "d"] {
            assert_eq!(push(&conductor, rows).await, Applied::Done);
        }
        for (round, (record, rows)) in (0..).zip(rounds) {
            let expected = (rows.to_owned(), round < 5 || stays_behind);
            assert_eq!(read_round(&conductor, round, record.clone()).await, expected, "round {round}");
        }
    }
}

#[tokio::test]
async fn received_rows_outlast_a_restart_and_stay_until_a_round_has_read_or_rejected_them() {
    let dir = tempfile::tempdir().unwrap();
    let id = InquiryId::new("q");
    let conductor = watching(dir.path(), 10).await;
    conductor.receive(&id, 0, "a".to_owned()).await.unwrap();
    conductor.shutdown().await;

    let conductor = open(&dir.path().join("data")).await;
    let rejects = StepRecord {
        result: StepResult::Failed(Failure::Failed { message: "no number".into() }),
        ..failed("")
    };
    let rounds = [
        ("b", "ab", failed("silent"), true),
        ("c", "a", readings(1.0), true),
        ("d", "bc", rejects.clone(), true),
        ("e", "de", readings(1.0), false),
        ("f", "f", readings(1.0), false),
    ];
    for (round, (new, read, record, is_behind)) in (0..).zip(rounds) {
        conductor.receive(&id, 0, new.to_owned()).await.unwrap();
        let rows = conductor.received(&id, 0).await.unwrap();
        assert_eq!(text(&rows), read, "round {round}");
        assert_eq!(text(&pushed(&conductor).await), "");
        end_round(&conductor, 0, round, &rows, record).await;
        assert_eq!(conductor.behind(&id).await.unwrap() == [0], is_behind, "round {round}");
    }

    // The second of these rounds fails before it has asked for its rows.
    conductor.receive(&id, 0, "g".to_owned()).await.unwrap();
    end_round(&conductor, 0, 5, &conductor.received(&id, 0).await.unwrap(), failed("silent")).await;
    end_round(&conductor, 0, 6, &InboxRows::default(), rejects).await;
    assert_eq!(text(&conductor.received(&id, 0).await.unwrap()), "g");

    done(&conductor, Command::Cancel { inquiry: id.clone(), at: Timestamp::from_nanos(8) }).await;
    conductor.receive(&id, 0, "last".to_owned()).await.unwrap();
    done(
        &conductor,
        Command::Abort { inquiry: id.clone(), reason: Abort::Cancelled, at: Timestamp::from_nanos(9) },
    )
    .await;
    assert_eq!(conductor.receive(&id, 0, "late".to_owned()).await.unwrap(), Reception::Ended);
    assert!(conductor.received(&id, 0).await.unwrap().batches.is_empty());
}

#[tokio::test]
async fn no_rows_are_taken_once_the_end_was_asked_for() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 10).await;
    conductor.propose(Command::Cancel { inquiry: "q".into(), at: Timestamp::from_nanos(2) }).await.unwrap();
    assert_eq!(push(&conductor, "late\n").await, Applied::Refused(Refusal::Ended));
}

#[tokio::test]
async fn pushed_rows_are_read_once_by_a_round_that_succeeds() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 10).await;
    assert_eq!(push(&conductor, "early\n").await, Applied::Done);
    let first = pushed(&conductor).await;
    // Rows that are pushed during a round are left for the next round.
    assert_eq!(push(&conductor, "late\n").await, Applied::Done);
    assert_eq!(text(&first), "early\n");
    end_round(&conductor, 0, 0, &first, failed("silent")).await;

    // No rows are lost when a round fails or the host stops.
    conductor.shutdown().await;
    let conductor = open(&dir.path().join("data")).await;
    let (second, _) = read_round(&conductor, 1, readings(1.0)).await;
    assert_eq!(second, "early\n", "a round after a failure reads no more than the failed one");
    assert_eq!(read_round(&conductor, 2, readings(1.0)).await, ("late\n".into(), false));
    let empty = pushed(&conductor).await;
    assert_eq!(text(&empty), "");
    let entry =
        rounds(&conductor, 0, 9).await.into_iter().rfind(|entry| entry.kind == "rows-pushed").unwrap();
    assert_eq!(entry.body["count"], 1);

    // Unread rows are accepted only up to a size limit.
    let large = "x".repeat(1 << 20);
    for _ in 0..16 {
        assert_eq!(push(&conductor, &large).await, Applied::Done);
    }
    assert_eq!(push(&conductor, "x").await, Applied::Refused(Refusal::RowsUnread { limit: 16 << 20 }));
    end_round(&conductor, 0, 3, &empty, readings(2.0)).await;
    assert_eq!(push(&conductor, "x").await, Applied::Refused(Refusal::RowsUnread { limit: 16 << 20 }));
    read_round(&conductor, 4, readings(3.0)).await;
    assert_eq!(push(&conductor, "x").await, Applied::Done);

    let reason = Abort::Cancelled;
    done(&conductor, Command::Abort { inquiry: "q".into(), reason, at: Timestamp::from_nanos(9) }).await;
    assert_eq!(push(&conductor, "x").await, Applied::Refused(Refusal::Ended));
    assert_eq!(text(&pushed(&conductor).await), "");
}

#[tokio::test]
async fn a_step_gets_only_the_lines_of_its_route_and_has_no_rows_without_one() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 10).await;
    let id = InquiryId::new("q");
    let push = |routes: Vec<Route>| Command::Push {
        inquiry: id.clone(),
        rows: "a\nb\nc\n".to_owned(),
        routes: Some(routes),
        at: Timestamp::from_nanos(3),
    };
    done(&conductor, push(Vec::new())).await;
    assert!(conductor.steps_with_rows(&id).await.unwrap().is_empty());

    done(&conductor, push(vec![Route { steps: vec![0], lines: vec![0, 2] }])).await;
    done(&conductor, push(Vec::new())).await;
    assert_eq!(conductor.steps_with_rows(&id).await.unwrap(), [0].into());
    assert_eq!(read_round(&conductor, 0, readings(1.0)).await, ("a\nc\n".to_owned(), false));
    assert!(conductor.steps_with_rows(&id).await.unwrap().is_empty());
}

/// The first pushes have no routes, so the cursors change their layout.
#[tokio::test]
async fn each_step_reads_its_pushes_once_and_in_order_however_pushes_and_rounds_interleave() {
    const STEPS: u32 = 3;
    let dir = tempfile::tempdir().unwrap();
    let conductor = open(&dir.path().join("data")).await;
    let manifest = manifest(&conductor).await;
    let mut plan = continuous(10, &conductor.put_blob(b"component".to_vec()).await.unwrap());
    plan.steps = vec![plan.steps[0].clone(); STEPS as usize].into();
    done(&conductor, submit("q", &manifest, plan)).await;
    let id = InquiryId::new("q");

    let mut dice = 7_u64;
    let mut below = |end: u32| {
        dice = dice.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (dice >> 40) as u32 % end
    };
    let mut sent = vec![String::new(); STEPS as usize];
    let mut read = sent.clone();
    let mut rounds = [0; STEPS as usize];
    let mut in_progress: [Option<InboxRows>; STEPS as usize] = Default::default();
    for turn in 0..600 {
        let step = below(STEPS) as usize;
        if turn < 400 && below(3) == 0 {
            let is_routed = turn > 40 && below(5) > 0;
            let steps = Vec::from_iter((0..STEPS).filter(|_| !is_routed || below(2) == 0));
            let rows = format!("{turn}\n");
            steps.iter().for_each(|step| sent[*step as usize] += &rows);
            let routes = if is_routed { Some(vec![Route { steps, lines: vec![0] }]) } else { None };
            done(&conductor, Command::Push { inquiry: id.clone(), rows, routes, at: Timestamp::EPOCH }).await;
        } else if let Some(rows) = in_progress[step].take() {
            let mut record = failed("silent");
            if turn >= 400 || below(4) > 0 {
                read[step] += &text(&rows);
                record = readings(1.0);
            }
            end_round(&conductor, step, rounds[step], &rows, record).await;
            rounds[step] += 1;
        } else {
            in_progress[step] = Some(conductor.pushed(&id, step).await.unwrap());
        }
        let with_rows = conductor.steps_with_rows(&id).await.unwrap();
        assert!(sent[step].starts_with(&read[step]), "turn {turn}");
        assert!(sent[step] == read[step] || with_rows.contains(&step), "turn {turn}");
    }
    assert_eq!(read, sent);
    assert!(conductor.steps_with_rows(&id).await.unwrap().is_empty());
    assert!(conductor.behind(&id).await.unwrap().is_empty());

    // Pushes that were read are removed, so the limit of 16 MiB for unread rows is never reached.
    for round in rounds[0]..rounds[0] + 20 {
        let routes = Some(vec![Route { steps: vec![0], lines: vec![0] }]);
        let rows = "x".repeat(1_000_000);
        done(&conductor, Command::Push { inquiry: id.clone(), rows, routes, at: Timestamp::EPOCH }).await;
        read_round(&conductor, round, readings(1.0)).await;
    }
}

#[tokio::test]
async fn a_step_catches_up_although_a_push_arrives_during_each_round() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 10).await;
    push(&conductor, "a").await;
    read_round(&conductor, 0, failed("silent")).await;
    for round in 1..6 {
        let rows = pushed(&conductor).await;
        push(&conductor, "b").await;
        end_round(&conductor, 0, round, &rows, readings(1.0)).await;
    }
    assert!(conductor.behind(&InquiryId::new("q")).await.unwrap().is_empty());
}
