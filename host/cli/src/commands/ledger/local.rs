//! Reads the ledger of a data directory, and verifies exports offline.

use std::io::{BufRead, Read as _};
use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use inquisitor_conductor::Conductor;
use inquisitor_ledger::Checkpoint;
use serde_json::json;

use super::verified::{Verified, verdict};
use crate::args::Global;
use crate::print;

pub(super) async fn checkpoint(conductor: &Conductor, size: Option<u64>) -> anyhow::Result<Checkpoint> {
    Ok(match size {
        None => conductor.ledger_checkpoint()?,
        Some(size) => conductor.checkpoint_at(size).await?,
    })
}

pub(super) fn export(conductor: &Conductor) -> anyhow::Result<ExitCode> {
    print::begun();
    conductor
        .export_ledger(&mut std::io::BufWriter::new(std::io::stdout().lock()))
        .context("cannot export the ledger")?;
    Ok(ExitCode::SUCCESS)
}

pub(super) fn verify(global: &Global, file: &Path, noted: Option<&Checkpoint>) -> anyhow::Result<ExitCode> {
    let saved: Box<dyn std::io::Read> = if file == Path::new("-") {
        Box::new(std::io::stdin().lock())
    } else {
        let opened = std::fs::File::open(file).with_context(|| format!("cannot read {}", file.display()))?;
        Box::new(opened)
    };
    // Windows PowerShell saves an export as UTF-16. Without a byte order mark, the bytes stay as they are.
    let mut reader = std::io::BufReader::new(
        encoding_rs_io::DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(saved),
    );
    let mut failure = None;
    let lines =
        std::iter::from_fn(|| line(&mut reader).map_err(|error| failure = Some(error)).ok().flatten());
    let verified = inquisitor_ledger::verify_export(lines, noted);
    if let Some(error) = failure {
        return Err(error).with_context(|| format!("cannot read {}", file.display()));
    }
    let said = verified.map(|checkpoint| Verified {
        text: format!("valid: {} entries, root {}", checkpoint.size, checkpoint.root),
        document: json!({ "valid": true, "checkpoint": checkpoint }),
    });
    verdict(global, said)
}

/// The next line without its newline; `None` at the end.
fn line(reader: &mut dyn BufRead) -> std::io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    // Read up to one byte more than the largest entry and its newline, so that the verifier sees an oversized
    // entry and refuses it.
    let bound = inquisitor_ledger::MAX_ENTRY_BYTES as u64 + 2;
    if reader.take(bound).read_until(b'\n', &mut line)? == 0 {
        return Ok(None);
    }
    if line.last() == Some(&b'\n') {
        line.pop();
        line.pop_if(|byte| *byte == b'\r');
    }
    Ok(Some(line))
}
