//! `inquisitor ledger`: read the ledger of a host or of a data directory; verify exports and proofs offline.

mod asked;
mod local;
mod proof;
mod verified;

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use inquisitor_ledger::Checkpoint;

use self::verified::verdict;
use crate::args::Global;
use crate::args::ledger::{Ledger, LedgerSource, Verify};
use crate::args::remote::Remote;
use crate::client::Client;
use crate::commands::async_runtime::block_on;
use crate::input;
use crate::settings::Settings;

pub(crate) fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    command: &Ledger,
) -> anyhow::Result<ExitCode> {
    match command {
        Ledger::Checkpoint { source, size } => block_on(async {
            match Source::of(source, remote, settings)? {
                Source::Host(client) => asked::checkpoint(global, &client, *size).await,
                Source::Folder(folder) => local::checkpoint(global, folder, *size).await,
            }
        })?,
        Ledger::Export { source } => block_on(async {
            match Source::of(source, remote, settings)? {
                Source::Host(client) => asked::export(&client).await,
                Source::Folder(folder) => local::export(folder).await,
            }
        })?,
        Ledger::Entries { from, limit } => {
            block_on(async { asked::entries(global, &Client::new(remote, settings)?, *from, *limit).await })?
        }
        Ledger::Prove { index, from, size } => block_on(async {
            let client = Client::new(remote, settings)?;
            match (index, from) {
                (Some(index), _) => asked::inclusion(global, &client, *index, *size).await,
                (None, from) => asked::consistency(global, &client, from.unwrap_or(0), *size).await,
            }
        })?,
        Ledger::Verify(args) => verify(global, args),
    }
}

/// Where a ledger is read from.
enum Source<'a> {
    Host(Box<Client>),
    Folder(&'a Path),
}

impl<'a> Source<'a> {
    /// The host if one is named, else the data directory if one is named, else the host of the current context.
    fn of(source: &'a LedgerSource, remote: &Remote, settings: &'a Settings) -> anyhow::Result<Self> {
        match source.data_dir.as_deref().or(settings.data_dir.as_deref()) {
            Some(folder) if !remote.is_named() => Ok(Self::Folder(folder)),
            _ => Ok(Self::Host(Box::new(Client::new(remote, settings)?))),
        }
    }
}

fn verify(global: &Global, args: &Verify) -> anyhow::Result<ExitCode> {
    let noted: Option<Checkpoint> = match &args.checkpoint {
        None => None,
        Some(path) => {
            let text = input::text(path)?.text;
            Some(text.parse().with_context(|| format!("{} is not a checkpoint", path.display()))?)
        }
    };
    match (&args.file, &args.proof, &args.consistency) {
        (Some(file), ..) => local::verify(global, file, noted.as_ref()),
        (None, Some(file), _) => verdict(global, proof::inclusion(&input::text(file)?.text, noted.as_ref())),
        (None, None, Some(file)) => {
            verdict(global, proof::consistency(&input::text(file)?.text, noted.as_ref()))
        }
        (None, None, None) => anyhow::bail!("name an export, a proof or a proof of consistency"),
    }
}
