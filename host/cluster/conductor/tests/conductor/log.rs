//! Tests of a watch's log: what is appended, and when a block is removed.

use inquisitor_conductor::Conductor;
use inquisitor_journal::lineage::{Chunk, ChunkData};
use inquisitor_journal::log::{Position, Reader, ReaderCheckpoint};
use inquisitor_journal::{Applied, Command, Journal as _, LineageStore as _, Token};
use inquisitor_values::{InquiryId, Timestamp};

use crate::rounds::{begun, watching};
use crate::support::*;

fn append(byte: u8) -> Command {
    let block = Chunk { readings: 1, bytes: 1, data: ChunkData::Inline(vec![byte]) };
    Command::Append { inquiry: "q".into(), block: Some(block), calls: Vec::new() }
}

/// Each block of these tests takes a position for its reading, and one for its round.
const WIDTH: u64 = 2;

fn advance(reader: Reader, blocks: u64) -> Command {
    let checkpoint = ReaderCheckpoint { position: Position(blocks * WIDTH), ..ReaderCheckpoint::default() };
    Command::Advance { inquiry: "q".into(), reader, checkpoint, with: None }
}

async fn positions(conductor: &Conductor) -> Vec<u64> {
    let blocks = conductor.blocks(&InquiryId::new("q"), Position::default()).await.unwrap();
    blocks.iter().map(|(position, _)| position.0 / WIDTH).collect()
}

async fn stored(conductor: &Conductor) -> Vec<u8> {
    let blocks = conductor.blocks(&InquiryId::new("q"), Position::default()).await.unwrap();
    blocks.iter().map(|(_, block)| block.inline().unwrap()[0]).collect()
}

#[tokio::test]
async fn a_block_is_appended_once_and_only_with_the_traces_of_its_calls() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 10).await;
    let token = begun(&conductor, 0, 1).await;
    let append = |round, value| block("q", vec![finished(0, round, token, readings(value))]);
    assert!(matches!(conductor.propose(append(5, 1.0)).await.unwrap(), Applied::Refused(_)));
    done(&conductor, append(0, 1.0)).await;
    already(&conductor, append(0, 1.0)).await;
    assert!(matches!(conductor.propose(append(0, 2.0)).await.unwrap(), Applied::Refused(_)));
    assert_eq!(positions(&conductor).await, [0]);
}

#[tokio::test]
async fn a_trace_has_no_readings_and_keeps_the_block_that_has_them() {
    let dir = tempfile::tempdir().unwrap();
    let id = InquiryId::new("q");
    let conductor = watching(dir.path(), 1).await;
    let term = begun(&conductor, 0, 1).await.term;
    for round in 0..12 {
        let token = Token { term, attempt: round + 1 };
        done(&conductor, block("q", vec![finished(0, round, token, readings(1234.5))])).await;
        conductor.propose(Command::CloseRounds { inquiry: id.clone(), at: Timestamp::EPOCH }).await.unwrap();
    }
    assert_eq!(positions(&conductor).await.len(), 12);
    done(&conductor, advance(Reader::Archiver, 12)).await;
    done(&conductor, advance(Reader::Judge, 12)).await;
    assert_eq!(positions(&conductor).await, [10, 11]);

    let [stored] = conductor.stored_records(&id, 0, (0, 0)).await.unwrap().try_into().unwrap();
    assert!(!str::from_utf8(&stored.json).unwrap().contains("1234.5"));
    assert_eq!(conductor.record(&id, (0, 11, 12)).unwrap(), Some(readings(1234.5)));
}

#[tokio::test]
async fn a_block_stays_until_both_readers_have_passed_it() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 10).await;
    for byte in 0..4 {
        done(&conductor, append(byte)).await;
    }
    done(&conductor, advance(Reader::Archiver, 3)).await;
    assert_eq!(stored(&conductor).await, [0, 1, 2, 3]);
    done(&conductor, advance(Reader::Judge, 2)).await;
    assert_eq!(stored(&conductor).await, [2, 3]);
    already(&conductor, advance(Reader::Judge, 1)).await;
    done(&conductor, advance(Reader::Judge, 4)).await;
    conductor.shutdown().await;

    let conductor = open(&dir.path().join("data")).await;
    done(&conductor, append(4)).await;
    assert_eq!(stored(&conductor).await, [3, 4]);
    let backlog = conductor.backlog(&InquiryId::new("q"), Reader::Judge).await.unwrap();
    assert_eq!(Vec::from_iter(backlog.blocks.iter().map(|(position, _)| position.0)), [4 * WIDTH]);
}
