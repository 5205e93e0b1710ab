//! `inquisitor ledger monitor`: verifies that each new checkpoint of a host is consistent with the previous
//! one.

use std::io::ErrorKind;
use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use inquisitor_api_types::ledger::ConsistencyProof;
use inquisitor_client::Client;
use inquisitor_ledger::{Hash, SignedCheckpoint, verify_consistency};
use inquisitor_report::printable;
use serde_json::json;

use super::signed::fetch_checkpoint;
use crate::args::ledger::Monitor;
use crate::args::{Global, Output};
use crate::new_file::NewFile;
use crate::{exit, print};

pub(super) async fn run(global: &Global, client: &Client, args: &Monitor) -> anyhow::Result<ExitCode> {
    let mut kept = read(&args.state)?;
    let mut is_first = true;
    loop {
        match check(client, args, kept.as_ref()).await {
            Ok((latest, None)) if is_first || kept.as_ref() != Some(&latest) => {
                write(&args.state, &latest)?;
                tell(global, kept.as_ref(), &latest)?;
                kept = Some(latest);
            }
            Ok((_, None)) => {}
            Ok((latest, Some(why))) => return alarm(global, &args.state, &latest, &why),
            // Exit if the first check fails, because that suggests a wrong address or key. Only warn about a
            // later error, which may just mean that the host is restarting.
            Err(error) if is_first => return Err(error),
            Err(error) => print::note(&format!("warning: the ledger was not checked this time: {error:#}")),
        }
        if args.once {
            return Ok(ExitCode::SUCCESS);
        }
        is_first = false;
        tokio::time::sleep(args.interval.0).await;
    }
}

/// Fetches the host's latest checkpoint. If it is badly signed or inconsistent with the saved checkpoint,
/// also returns the reason.
async fn check(
    client: &Client,
    args: &Monitor,
    kept: Option<&SignedCheckpoint>,
) -> anyhow::Result<(SignedCheckpoint, Option<String>)> {
    let latest = fetch_checkpoint(client, None).await?;
    let new = latest.checkpoint();
    let why = match (latest.verify(&args.signer), kept.map(|kept| (kept.origin(), kept.checkpoint()))) {
        (Err(error), _) => Some(format!("the host's checkpoint is not the signer's: {error}")),
        (Ok(()), None) => None,
        (Ok(()), Some((origin, _))) if origin != latest.origin() => Some(format!(
            "the ledger was {origin} and is now {}; a host that was restored from a backup has a new origin",
            latest.origin()
        )),
        (Ok(()), Some((_, old))) if new.size < old.size => {
            Some(format!("the ledger had {} entries and now has {}", old.size, new.size))
        }
        (Ok(()), Some((_, old))) => {
            let sizes = [("from", old.size.to_string()), ("to", new.size.to_string())];
            let proof: ConsistencyProof =
                client.get(&["v1", "ledger", "proofs", "consistency"], &sizes).await?.typed()?;
            let path: Option<Vec<Hash>> = proof.proof.iter().map(|hash| hash.parse().ok()).collect();
            let has_grown = path.is_some_and(|path| verify_consistency(&old, &new, &path).is_ok());
            (!has_grown).then(|| {
                format!("the ledger has forked: its first {} entries are not the ones that it had", old.size)
            })
        }
    };
    Ok((latest, why))
}

fn tell(global: &Global, kept: Option<&SignedCheckpoint>, latest: &SignedCheckpoint) -> anyhow::Result<()> {
    let from = kept.map(|kept| kept.checkpoint().size);
    let size = latest.checkpoint().size;
    if global.output != Output::Text {
        return print::json_line(
            &json!({ "consistent": true, "origin": latest.origin(), "from": from, "size": size }),
        );
    }
    print::text(&printable(&match from {
        None => format!("{}: {size} entries; this first checkpoint is taken on trust", latest.origin()),
        Some(from) => format!("{}: {size} entries; the first {from} are unchanged", latest.origin()),
    }))
}

/// Reports a conflict and writes the host's checkpoint to a separate file. The saved checkpoint is not
/// replaced, so the next run fails too. The two signed checkpoints together are the evidence.
fn alarm(global: &Global, state: &Path, latest: &SignedCheckpoint, why: &str) -> anyhow::Result<ExitCode> {
    print::note(&printable(&format!("error: {why}")));
    if global.output != Output::Text {
        print::json_line(&json!({ "consistent": false, "error": why }))?;
    }
    let evidence = state.with_added_extension("conflict");
    let advice = match write(&evidence, latest) {
        Ok(()) => format!(
            "the host's checkpoint is in {}; keep it together with {}",
            evidence.display(),
            state.display()
        ),
        Err(error) => format!("{error:#}"),
    };
    print::note(&printable(&advice));
    Ok(ExitCode::from(exit::FALSIFIED))
}

fn read(state: &Path) -> anyhow::Result<Option<SignedCheckpoint>> {
    match inquisitor_os::text::read(state) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        text => {
            let text = text.with_context(|| format!("cannot read {}", state.display()))?;
            text.parse()
                .map(Some)
                .with_context(|| format!("{} does not hold a signed checkpoint", state.display()))
        }
    }
}

fn write(path: &Path, checkpoint: &SignedCheckpoint) -> anyhow::Result<()> {
    let mut file = NewFile::begin(path)?;
    file.write(checkpoint.to_string().as_bytes())?;
    file.persist().map(drop)
}
