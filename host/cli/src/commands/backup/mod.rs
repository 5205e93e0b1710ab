//! `inquisitor backup`: make, check and restore backups.

mod create;
mod display;

use std::io::{self, Read};
use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use inquisitor_conductor::{RestorePurpose, Restored, Verified};
use inquisitor_ledger::Checkpoint;
use serde_json::json;

pub(super) use self::display::lost_line;
use self::display::{bar, name_encrypted, of, shown, warn_of_missing};
use crate::args::backup::{BackupCommand, Restore, Source};
use crate::args::remote::Remote;
use crate::args::{Global, Output};
use crate::commands::async_runtime::block_on;
use crate::settings::Settings;
use crate::{exit, input, print};

pub(crate) fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    command: &BackupCommand,
) -> anyhow::Result<ExitCode> {
    match command {
        BackupCommand::Create(create) => block_on(create::run(global, settings, remote, create))?,
        BackupCommand::Verify(source) => verify(global, source),
        BackupCommand::Restore(args) => restore(global, args),
    }
}

fn verify(global: &Global, source: &Source) -> anyhow::Result<ExitCode> {
    let noted = noted(source)?;
    let verified = inquisitor_conductor::verify(open(&source.file, true)?, noted.as_ref());
    match verified {
        Ok(Verified { manifest, bytes }) => {
            let document = json!({ "valid": true, "bytes": bytes, "manifest": manifest });
            print::result(global.output, &document, || {
                let checked = "every part matches its SHA-256, every ledger entry the root";
                let whole = if manifest.missing.is_empty() { "; no blob is missing" } else { "" };
                Ok(format!("valid: {}\n{checked}{whole}", shown(&manifest, bytes)))
            })?;
            warn_of_missing(&manifest);
            Ok(exit::unless_damaged(!manifest.missing.is_empty()))
        }
        Err(error) => {
            let error = format!("{:#}", anyhow::Error::from(error));
            if global.output == Output::Text {
                print::note(&format!("not valid: {}", inquisitor_report::printable(&error)));
            } else {
                print::document(global.output, &json!({ "valid": false, "error": error }))?;
            }
            Ok(ExitCode::from(exit::ERROR))
        }
    }
}

fn restore(global: &Global, args: &Restore) -> anyhow::Result<ExitCode> {
    let noted = noted(&args.source)?;
    let input = open(&args.source.file, args.quiet)?;
    let purpose = match (args.resume, args.rehearsal) {
        (_, true) => RestorePurpose::Rehearsal,
        (true, false) => RestorePurpose::Recovery,
        (false, false) => RestorePurpose::Unstated,
    };
    let Restored { manifest, cluster, node_id, encrypted } =
        inquisitor_conductor::restore_for(purpose, input, &args.data_dir, noted.as_ref())?;
    let document = json!({
        "data_dir": args.data_dir, "cluster": cluster, "node_id": node_id, "manifest": manifest,
        "encrypted": encrypted,
    });
    print::result(global.output, &document, || {
        Ok(format!(
            "restored into {}: {}\n\
             it is the new cluster {cluster}; start a host on it, and wait until it is ready before others join",
            args.data_dir.display(),
            of(&manifest)
        ))
    })?;
    warn_of_missing(&manifest);
    name_encrypted(&encrypted, &args.data_dir);
    Ok(ExitCode::SUCCESS)
}

/// Reads the checkpoint that the user saved earlier, if the options name a checkpoint file.
fn noted(source: &Source) -> anyhow::Result<Option<Checkpoint>> {
    let Some(path) = &source.checkpoint else { return Ok(None) };
    let text = input::text(path)?.text;
    Ok(Some(text.parse().with_context(|| format!("{} is not a checkpoint", path.display()))?))
}

/// Opens the file, or standard input if the path is `-`. Reading a file shows a progress bar on a terminal.
pub(super) fn open(file: &Path, quiet: bool) -> anyhow::Result<Box<dyn Read>> {
    if file == Path::new("-") {
        return Ok(Box::new(io::stdin().lock()));
    }
    let cannot = || format!("cannot read {}", file.display());
    let opened = std::fs::File::open(file).with_context(cannot)?;
    let length = opened.metadata().with_context(cannot)?.len();
    Ok(Box::new(bar(file, length, quiet).wrap_read(opened)))
}
