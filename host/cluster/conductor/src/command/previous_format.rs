//! Writes the work of watches as the previous data format can hold it, until an upgraded cluster has switched.

use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Command, FinishedRound};

use crate::command::change::{Change, Proposal};
use crate::error::Result;

/// Converts a command into proposals that the previous release can apply.
pub(crate) fn proposals(command: Command) -> Result<Vec<Proposal>> {
    match command {
        Command::Block { inquiry, rounds } => {
            let mut proposals = Vec::new();
            for FinishedRound { step, round, token, executor, record } in rounds {
                let started = record.started;
                let inquiry = inquiry.clone();
                let record =
                    Command::Record { inquiry, step, round, token, record: record.into(), is_final: true };
                proposals.push(Proposal::Round { executor, started, record: Change::from_command(record)? });
            }
            Ok(proposals)
        }
        // That format keeps only failed rounds beyond the history.
        Command::KeepRounds { .. } => Ok(Vec::new()),
        // There, the ledger commits to such readings only when their chunks are merged.
        Command::Lineage {
            inquiry,
            change: LineageChange::CommitToSeries { batch, archived, chunk, .. },
            at,
        } => {
            let change = LineageChange::Append { batch, archived, chunk };
            let append = Change::Lineage { inquiry: inquiry.clone(), change, at };
            Ok(vec![Proposal::Plain(append), Proposal::Plain(Change::CloseRounds { inquiry, at })])
        }
        other => Proposal::from_command(other),
    }
}
