//! Tests of a watch's log: what is appended, and when a block is removed.

use inquisitor_conductor::Conductor;
use inquisitor_journal::lineage::{Chunk, ChunkData};
use inquisitor_journal::log::{LogChange, Position, Reader, ReaderCheckpoint};
use inquisitor_journal::{Applied, Command, Journal as _, LineageStore as _};
use inquisitor_values::InquiryId;

use crate::rounds::{begun, watching};
use crate::support::*;

fn append(byte: u8, with: Option<Command>) -> Command {
    let block = Chunk { readings: 1, bytes: 1, data: ChunkData::Inline(vec![byte]) };
    Command::Log { inquiry: "q".into(), change: LogChange::Append(block), with: with.map(Box::new) }
}

fn advance(reader: Reader, position: u64) -> Command {
    let checkpoint = ReaderCheckpoint { position: Position(position), ..ReaderCheckpoint::default() };
    Command::Log { inquiry: "q".into(), change: LogChange::Advance(reader, checkpoint), with: None }
}

async fn stored(conductor: &Conductor) -> Vec<u8> {
    let blocks = conductor.blocks(&InquiryId::new("q"), Position::default()).await.unwrap();
    blocks.iter().map(|(_, block)| block.inline().unwrap()[0]).collect()
}

#[tokio::test]
async fn a_block_is_appended_once_and_only_with_the_record_of_its_round() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 10).await;
    let token = begun(&conductor, 0, 1).await;
    let record = |round| Some(record_round("q", 0, round, token, readings(1.0), true));
    assert!(matches!(conductor.propose(append(1, record(5))).await.unwrap(), Applied::Refused(_)));
    done(&conductor, append(2, record(0))).await;
    already(&conductor, append(2, record(0))).await;
    assert_eq!(stored(&conductor).await, [2]);
}

#[tokio::test]
async fn a_block_stays_until_both_readers_have_passed_it() {
    let dir = tempfile::tempdir().unwrap();
    let conductor = watching(dir.path(), 10).await;
    for byte in 0..4 {
        done(&conductor, append(byte, None)).await;
    }
    done(&conductor, advance(Reader::Archiver, 3)).await;
    assert_eq!(stored(&conductor).await, [0, 1, 2, 3]);
    done(&conductor, advance(Reader::Judge, 2)).await;
    assert_eq!(stored(&conductor).await, [2, 3]);
    already(&conductor, advance(Reader::Judge, 1)).await;
    done(&conductor, advance(Reader::Judge, 4)).await;
    conductor.shutdown().await;

    let conductor = open(&dir.path().join("data")).await;
    done(&conductor, append(4, None)).await;
    assert_eq!(stored(&conductor).await, [3, 4]);
    let backlog = conductor.backlog(&InquiryId::new("q"), Reader::Judge).await.unwrap();
    assert_eq!(Vec::from_iter(backlog.blocks.iter().map(|(position, _)| position.0)), [4]);
}
