//! Checks which of a period's readings a site has signed.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_codec::archive::Archive;
use inquisitor_codec::seal::{self, Windows};
use inquisitor_journal::sites::SiteSeals;
use inquisitor_ledger::{VerifierKey, rfc3339};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::format::counted;

use super::audit::{Audit, Result, compute, unreadable};
use crate::layout::SEALS;

/// A window without a matching seal is no difference. The site may have been replaced in it, or the period may have
/// closed before its last readings arrived.
pub(super) async fn check(audit: &mut Audit, plan: &Plan, judged: Archive) -> Result<()> {
    let given = Vec::from_iter(std::mem::take(&mut audit.site_keys).iter().map(ToString::to_string));
    let mut seals: Vec<SiteSeals> = Vec::new();
    if audit.has(SEALS) {
        seals = serde_json::from_slice(&audit.member(SEALS)?).map_err(|error| unreadable(SEALS, error))?;
    } else if plan.site.is_none() && given.is_empty() {
        return Ok(());
    }
    let watch = plan.manifest_id.clone();
    let (signed, unsigned) = compute(SEALS, move || {
        let mut windows = Windows::new();
        seal::add(&mut windows, &judged);
        (take_signed(&mut windows, &watch, seals), windows)
    })
    .await?;
    for ((site, key), readings) in signed {
        let signed =
            format!("The site {site} has signed {} with the key {key}", counted(readings, "reading"));
        if given.is_empty() {
            audit.found.proved.push(format!("{signed}, which `inquisitor ledger key` prints there."));
        } else if given.contains(&key) {
            audit.found.proved.push(format!("{signed}, which you gave."));
        } else {
            audit.differs(
                SEALS,
                format!(
                    "the key {key} has signed readings as the site {site}, and you did not give that key"
                ),
            );
        }
    }
    if let Some(first) = unsigned.keys().next() {
        let list = if given.is_empty() { &mut audit.found.not_proved } else { &mut audit.found.gaps };
        list.push(format!(
            "Which site took {}, for which no signature fits. The first are in the quarter of an hour from {}.",
            counted(unsigned.values().map(BTreeSet::len).sum::<usize>(), "reading"),
            rfc3339(*first)
        ));
    }
    Ok(())
}

/// Removes the windows that a seal fits. Returns the number of their readings, by the name and the key of the site.
fn take_signed(
    windows: &mut Windows,
    watch: &str,
    seals: Vec<SiteSeals>,
) -> BTreeMap<(String, String), usize> {
    let mut signed = BTreeMap::new();
    for SiteSeals { site, key, signatures } in seals {
        let Ok(verifier) = key.parse::<VerifierKey>() else { continue };
        for (from, signature) in signatures {
            let Some(readings) = windows.get(&from) else { continue };
            let text = seal::statement(&site, watch, from, readings);
            if verifier.open(&format!("{text}\n{signature}\n")) == Ok(&text) {
                *signed.entry((site.clone(), key.clone())).or_default() += readings.len();
                windows.remove(&from);
            }
        }
    }
    signed
}
