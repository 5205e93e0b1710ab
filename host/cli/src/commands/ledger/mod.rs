//! `inquisitor ledger`: read the ledger of a host or of a data directory; verify exports and proofs offline.

mod asked;
mod local;
mod monitor;
mod proof;
mod signed;
mod source;
mod verified;

use std::process::ExitCode;

use anyhow::{Context as _, bail};
use inquisitor_ledger::{Checkpoint, SignedCheckpoint, TlogProof, VerifierKey};

pub(super) use self::source::Source;
use self::verified::verdict;
use crate::args::Global;
use crate::args::ledger::{Ledger, Verify};
use crate::args::remote::Remote;
use crate::commands::async_runtime::block_on;
use crate::connection::connect;
use crate::settings::Settings;
use crate::{input, print};

pub(crate) fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    command: &Ledger,
) -> anyhow::Result<ExitCode> {
    match command {
        Ledger::Key { local: true, .. } => signed::local_keys(global, settings),
        Ledger::Key { source, .. } => {
            block_on(async { signed::keys(global, Source::of(source, remote, settings)?).await })?
        }
        Ledger::Monitor(args) => {
            block_on(async { monitor::run(global, &connect(remote, settings)?, args).await })?
        }
        Ledger::Checkpoint { source, size, signed: true } => {
            block_on(async { signed::checkpoint(Source::of(source, remote, settings)?, *size).await })?
        }
        Ledger::Checkpoint { source, size, .. } => block_on(async {
            match Source::of(source, remote, settings)? {
                Source::Host(client) => asked::checkpoint(global, &client, *size).await,
                Source::Folder(folder) => {
                    let checkpoint =
                        folder.read(async |conductor| local::checkpoint(conductor, *size).await).await?;
                    print::result(global.output, &checkpoint, || Ok(checkpoint.to_string()))
                        .map(|()| ExitCode::SUCCESS)
                }
            }
        })?,
        Ledger::Export { source } => block_on(async {
            match Source::of(source, remote, settings)? {
                Source::Host(client) => asked::export(&client).await,
                Source::Folder(folder) => folder.read(async |conductor| local::export(conductor)).await,
            }
        })?,
        Ledger::Entries { from, limit } => {
            block_on(async { asked::entries(global, &connect(remote, settings)?, *from, *limit).await })?
        }
        Ledger::Prove { index, from, size, signed } => block_on(async {
            let client = connect(remote, settings)?;
            match (index, from) {
                (Some(index), _) if *signed => signed::proof(&client, *index, *size).await,
                (Some(index), _) => asked::inclusion(global, &client, *index, *size).await,
                (None, from) => asked::consistency(global, &client, from.unwrap_or(0), *size).await,
            }
        })?,
        Ledger::Verify(args) => verify(global, args),
    }
}

fn verify(global: &Global, args: &Verify) -> anyhow::Result<ExitCode> {
    let noted = args.checkpoint.as_deref().map(input::printed_text).transpose()?;
    let signer = args.signer.as_ref();
    let text = args.proof.as_deref().map(input::printed_text).transpose()?.map(|proof| proof.text);
    let tlog: Option<TlogProof> = text.as_ref().and_then(|text| text.parse().ok());
    if signer.is_some()
        && tlog.is_none()
        && noted.as_ref().is_none_or(|noted| noted.text.parse::<SignedCheckpoint>().is_err())
    {
        bail!(
            "--signer needs something that is signed: a proof or a checkpoint that was printed with --signed"
        );
    }
    let noted = noted.map(|noted| checkpoint(&noted.text, signer).with_context(|| noted.name)).transpose()?;
    match (&args.file, tlog, text, &args.consistency) {
        (Some(file), ..) => local::verify(global, file, noted.as_ref()),
        (None, Some(tlog), ..) => verdict(global, proof::signed(&tlog, signer, noted.as_ref())),
        (None, None, Some(text), _) => verdict(global, proof::inclusion(&text, noted.as_ref())),
        (None, None, None, Some(file)) => {
            verdict(global, proof::consistency(&input::printed_text(file)?.text, noted.as_ref()))
        }
        (None, None, None, None) => bail!("name an export, a proof or a proof of consistency"),
    }
}

/// Parses a signed or an unsigned checkpoint.
fn checkpoint(text: &str, signer: Option<&VerifierKey>) -> anyhow::Result<Checkpoint> {
    let Ok(signed) = text.parse::<SignedCheckpoint>() else {
        return text.parse().context("it is not a checkpoint");
    };
    signer.map_or(Ok(()), |signer| signed.verify(signer))?;
    Ok(signed.checkpoint())
}
