//! Lets a pause hold at both ends of a link. Each end lists its recent pauses, and copies those of the other.

use std::collections::BTreeMap;

use inquisitor_access::error::Result;
use inquisitor_conductor::Summary;
use inquisitor_journal::lineage::{LineageChange, MAX_PAUSES};
use inquisitor_journal::{Command, Journal as _};
use inquisitor_model::alarm::{Pause, Signature};
use inquisitor_site::protocol::Pauses;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::state::App;

/// The key that signs a copy begins with this.
const COPY: &str = "link:pause-";
/// An ended pause stays in the list for this long, so that the other end learns of its end.
const OVERLAP: TimeSpan = TimeSpan::MINUTE;

/// Returns the pauses that may concern readings after `complete_until`. The other end's clock is `correction`
/// nanoseconds ahead.
pub(crate) fn recent(
    app: &App,
    watches: &[Summary],
    complete_until: Timestamp,
    correction: i64,
) -> Result<Pauses> {
    let mut all = Pauses::new();
    for watch in watches {
        let own = app.conductor.pauses(&watch.id, complete_until - OVERLAP)?;
        if !own.is_empty() {
            all.insert(
                watch.manifest_id.clone(),
                own.into_iter().map(|one| shifted(one, correction)).collect(),
            );
        }
    }
    Ok(all)
}

/// Plans and ends pauses until the watches agree with the other end, whose name is `place`. This end's clock is
/// `correction` nanoseconds ahead.
pub(crate) async fn follow(
    app: &App,
    watches: &[Summary],
    mut of_peer: Pauses,
    correction: i64,
    place: &str,
) -> Result<()> {
    let now = Timestamp::now();
    for watch in watches {
        let listed = of_peer.remove(&watch.manifest_id).unwrap_or_default();
        let listed = Vec::from_iter(listed.into_iter().take(MAX_PAUSES).map(|one| shifted(one, correction)));
        let earliest = listed.iter().map(|one| one.from).fold(now, Timestamp::min);
        let own = app.conductor.pauses(&watch.id, earliest - OVERLAP)?;
        for change in changes(own, listed, place, now) {
            // A refusal does no harm: the pause has just ended by itself, or the watch has too many.
            app.conductor.propose(Command::Lineage { inquiry: watch.id.clone(), change, at: now }).await?;
        }
    }
    Ok(())
}

fn changes(own: Vec<Pause>, of_peer: Vec<Pause>, place: &str, now: Timestamp) -> Vec<LineageChange> {
    let mut missing = BTreeMap::from_iter(of_peer.into_iter().map(|one| (identity(&one), one)));
    let mut changes = Vec::new();
    for pause in own {
        let is_over_there = match missing.remove(&identity(&pause)) {
            Some(twin) => twin.until <= now,
            // The original of a copy was cancelled before it began.
            None => is_copy(&pause),
        };
        if is_over_there && pause.until > now {
            changes.push(LineageChange::EndPause { pause: pause.id });
        }
    }
    for (key, original) in missing.into_iter().filter(|(_, one)| !is_copy(one) && one.from < one.until) {
        let name = format!("{} at {place}", original.signature.name);
        let signature = Signature { key, name, at: now, ..original.signature };
        changes.push(LineageChange::Pause(Pause { id: 0, signature, ..original }));
    }
    changes
}

fn is_copy(pause: &Pause) -> bool {
    pause.signature.key.starts_with(COPY)
}

/// Returns the same text for a pause and its copy. An id alone would repeat on a replacement computer.
fn identity(pause: &Pause) -> String {
    if is_copy(pause) {
        pause.signature.key.clone()
    } else {
        format!("{COPY}{}-{}", pause.id, pause.signature.at.as_nanos())
    }
}

fn shifted(pause: Pause, nanoseconds: i64) -> Pause {
    Pause { from: pause.from.shifted(nanoseconds), until: pause.until.shifted(nanoseconds), ..pause }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(minutes: i64) -> Timestamp {
        Timestamp::from_secs(minutes * 60)
    }

    #[test]
    fn a_pause_is_copied_once_and_ends_when_either_end_ends_it() {
        let signature =
            Signature { key: "k".into(), name: "Ada".into(), reason: "Cleaning".into(), at: at(0) };
        let original = Pause { id: 7, from: at(0), until: at(60), subjects: Vec::new(), signature };
        let changes = |own: &[&Pause], of_peer: &[&Pause]| {
            let [own, of_peer] = [own, of_peer].map(|all| Vec::from_iter(all.iter().copied().cloned()));
            changes(own, of_peer, "north", at(10))
        };
        let [LineageChange::Pause(copy)] = &changes(&[], &[&original])[..] else { panic!("no copy") };
        assert_eq!((copy.from, copy.signature.name.as_str()), (at(0), "Ada at north"));

        let ended = |pause: &Pause| Pause { until: at(9), ..pause.clone() };
        for (one, other) in [(&original, copy), (copy, &original)] {
            assert!(changes(&[one], &[other]).is_empty());
            assert!(changes(&[&ended(one)], &[other]).is_empty());
            assert!(matches!(changes(&[one], &[&ended(other)])[..], [LineageChange::EndPause { .. }]));
        }
        assert!(matches!(changes(&[copy], &[])[..], [LineageChange::EndPause { .. }]));
        assert!(changes(&[], &[copy]).is_empty() && changes(&[&original], &[]).is_empty());
    }
}
