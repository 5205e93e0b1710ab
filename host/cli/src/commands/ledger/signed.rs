//! Fetches and prints the keys, checkpoints and proofs of a signed ledger.

use std::process::ExitCode;
use std::str::FromStr;

use anyhow::Context as _;
use inquisitor_api_types::ledger::LedgerKeys;
use inquisitor_app::queries::ledger::keys_of;
use inquisitor_client::Client;
use inquisitor_ledger::{NoteError, SignedCheckpoint, TlogProof};
use reqwest::Method;
use serde_json::json;

use super::local;
use super::source::Source;
use crate::args::Global;
use crate::settings::Settings;
use crate::{ledger_key, print};

pub(super) async fn keys(global: &Global, source: Source<'_>) -> anyhow::Result<ExitCode> {
    let keys: LedgerKeys = match source {
        Source::Host(client) => client.get(&["v1", "ledger", "key"], &[]).await?.typed()?,
        Source::Folder(folder) => folder.read(async |conductor| Ok(keys_of(conductor)?)).await?,
    };
    print::result(global.output, &keys, || {
        Ok(keys.keys.iter().map(|key| inquisitor_report::printable(key) + "\n").collect())
    })?;
    Ok(ExitCode::SUCCESS)
}

/// Prints the keys that verify the ledgers of local runs. The ledger's name (its origin) is not printed,
/// because each local run has a different one.
pub(super) fn local_keys(global: &Global, settings: &Settings) -> anyhow::Result<ExitCode> {
    let keys: Vec<String> = ledger_key::local(settings, None)?
        .context(ledger_key::NO_KEY)?
        .verifier_keys()
        .map(ToString::to_string)
        .collect();
    print::result(global.output, &json!({ "keys": keys }), || Ok(keys.join("\n")))?;
    Ok(ExitCode::SUCCESS)
}

pub(super) async fn checkpoint(source: Source<'_>, size: Option<u64>) -> anyhow::Result<ExitCode> {
    let signed = match source {
        Source::Host(client) => fetch_checkpoint(&client, size).await?,
        Source::Folder(folder) => {
            folder
                .read(async |conductor| Ok(conductor.sign(local::checkpoint(conductor, size).await?)?))
                .await?
        }
    };
    print::strangers(signed.to_string().as_bytes())?;
    Ok(ExitCode::SUCCESS)
}

pub(super) async fn fetch_checkpoint(client: &Client, size: Option<u64>) -> anyhow::Result<SignedCheckpoint> {
    fetch(
        client,
        &["v1", "ledger", "signed-checkpoint"],
        &Vec::from_iter(size.map(|size| ("size", size.to_string()))),
    )
    .await
}

pub(super) async fn proof(client: &Client, index: u64, size: Option<u64>) -> anyhow::Result<ExitCode> {
    let mut query = vec![("index", index.to_string())];
    query.extend(size.map(|size| ("size", size.to_string())));
    let proof: TlogProof = fetch(client, &["v1", "ledger", "proofs", "tlog"], &query).await?;
    print::strangers(proof.to_string().as_bytes())?;
    Ok(ExitCode::SUCCESS)
}

async fn fetch<T: FromStr<Err = NoteError>>(
    client: &Client,
    route: &[&str],
    query: &[(&str, String)],
) -> anyhow::Result<T> {
    let response = client.open(&client.request(Method::GET, route, query)?).await?;
    String::from_utf8_lossy(&client.whole(response).await?).parse().context("the answer of the host")
}
