//! Compares the readings of a period with the digests that the ledger recorded as the readings arrived.

use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

use inquisitor_codec::archive::Archive;
use inquisitor_model::format::{counted, elapsed};
use inquisitor_values::{TimeSpan, Timestamp};

use super::audit::{Audit, Result, compute};
use super::ledger::Entries;
use crate::entries::parse_time;
use crate::layout::FINDING;

/// Checks the readings in `span` against the commitments in the ledger. `judged` holds the readings that the
/// finding was computed from, and `replayed` holds those that the replays produced. Both must contain the
/// readings of that span in chronological order.
pub(super) async fn check(
    audit: &mut Audit,
    entries: &Entries,
    span: Range<Timestamp>,
    judged: Archive,
    replayed: Archive,
) -> Result<()> {
    let mut promised = BTreeMap::new();
    let mut before = None;
    // A batch has one commitment for each period that it touches, and a range may cover several of those.
    let mut parts = Vec::new();
    for ((inquiry, batch), entry) in &entries.committed {
        if before.replace((inquiry, *batch)).is_some_and(|(same, last)| same == inquiry && last + 1 != *batch)
        {
            audit.differs(&entry.member, "the ledger's entry about the readings before these was left out");
        }
        let (time, committed) = &entry.said;
        let own = committed
            .commitments
            .iter()
            .filter(|(first, last, _)| [first, last].iter().all(|end| span.contains(&parse_time(end))));
        if entries.is_range && committed.commitments.len() > 1 {
            let part = |(first, last, digest): &(String, String, String)| {
                (parse_time(first)..=parse_time(last), digest.clone())
            };
            parts.extend(own.clone().map(part));
        }
        promised.extend(own.map(|(.., digest)| (digest.as_str(), (*time, &entry.member, false))));
    }
    let all = judged.readings();
    let (batches, left_out) = compute(FINDING, move || {
        let batches = judged.batches().flat_map(|batch| divided(batch, &parts));
        let batches = batches.map(|batch| (batch.commitment(), batch.without(&replayed).readings()));
        (Vec::from_iter(batches), replayed.without(&judged).readings())
    })
    .await?;
    let mut committed = 0;
    let mut unfounded = 0;
    let mut delay = TimeSpan::ZERO;
    for (commitment, unreplayed) in batches {
        match promised.get_mut(commitment.digest.as_str()) {
            Some((time, _, is_kept)) => {
                (*is_kept, committed) = (true, committed + unreplayed);
                delay = delay.max(time.abs_diff(commitment.span.0).round_up(TimeSpan::SECOND));
            }
            None => unfounded += unreplayed,
        }
    }
    let found = &mut audit.found;
    let readings = counted(all, "reading");
    if committed > 0 {
        found.proved.push(format!(
            "A replay gave {} of the period's {readings}. The ledger committed to {committed} others, at most {} after their time.",
            all - committed - unfounded, elapsed(delay)
        ));
        found.not_proved.push(format!(
            "That the plugins gave those {committed}. They rest on the ledger's commitment alone."
        ));
    }
    if unfounded > 0 && entries.is_range {
        // A range ends anywhere, and its signer may have drawn it before the ledger got its last readings.
        found.not_proved.push(format!(
            "That the host got {unfounded} of the {readings} at the time. The ledger's digests cover whole batches of \
             readings, and those at the ends of a range are cut."
        ));
    } else if unfounded > 0 {
        found.gaps.push(format!("No replay gave {unfounded} of the period's {readings}, and the ledger did not commit to them when they came."));
    }
    // A missing batch does not prove tampering, because a batch may be recorded while the period closes.
    if let Some((_, member, _)) = promised.values().find(|(.., is_kept)| !is_kept) {
        found.gaps.push(format!("The finding was drawn without readings that {member} commits to, or with other values in their place."));
    }
    if left_out > 0 {
        let readings = counted(left_out, "replayed reading");
        found.gaps.push(format!("The finding was drawn without {readings} from the time of the period. They may have arrived as it closed."));
    }
    Ok(())
}

/// Divides a batch into the `parts` that have these times and digests, and the rest.
fn divided(mut batch: Archive, parts: &[(RangeInclusive<Timestamp>, String)]) -> Vec<Archive> {
    let mut all = Vec::new();
    let Some((first, last)) = batch.span() else { return all };
    for (times, digest) in parts.iter().filter(|(times, _)| first <= *times.start() && *times.end() <= last) {
        let part = batch.filtered(|time| times.contains(&time));
        if part.commitment().digest == digest.as_str() {
            batch = batch.filtered(|time| !times.contains(&time));
            all.push(part);
        }
    }
    if !batch.is_empty() {
        all.push(batch);
    }
    all
}
