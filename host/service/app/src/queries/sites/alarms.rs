//! Lists the alarms that one end of a link tells the other about.

use std::cmp::Reverse;

use inquisitor_access::error::Result;
use inquisitor_conductor::{AlarmFilter, Summary};
use inquisitor_journal::lineage::{Receipt, StoredAlarm};
use inquisitor_journal::saved::MAX_SAVED_BYTES;
use inquisitor_journal::sites::{PeerAlarm, PeerAlarms};
use inquisitor_model::alarm::AlarmCause;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::state::App;

/// The number of each watch's newest alarms that are looked at.
const LOOKED_AT: usize = 500;
/// An open alarm counts as lasting to the next multiple of this, so that the list seldom changes.
const OPEN_UNTIL: TimeSpan = TimeSpan::MINUTE;

/// Returns the newest alarms of these watches that somebody was told of or has acknowledged, as far as they fit a saved
/// value. Excursions come before silences, because one outage raises a silence for each sensor.
pub(crate) async fn recent(app: &App, watches: &[Summary]) -> Result<PeerAlarms> {
    let soon = Timestamp::now().round_down(OPEN_UNTIL) + OPEN_UNTIL;
    let mut stored = Vec::new();
    for watch in watches {
        let filter = AlarmFilter { inquiry: Some(watch.id.clone()), all: true, ..AlarmFilter::default() };
        stored.extend(app.conductor.alarms(filter, u64::MAX, LOOKED_AT).await?.items);
    }
    stored.sort_by_key(|one| (one.alarm.incident.topic.cause == AlarmCause::NoData, Reverse(one.alarm.id)));
    let mut alarms = Vec::new();
    let mut bytes = 0;
    for one in stored {
        let alarm = one.alarm;
        let receipts = app.conductor.receipts(alarm.id)?;
        let signed = alarm.acknowledgement.clone().filter(|signature| !alarm.is_automatic(signature));
        if receipts.is_empty() && signed.is_none() {
            continue;
        }
        let (since, until) = PeerAlarm::span(&alarm, soon);
        let acknowledgement = signed.map(|signature| (signature, alarm.cover()));
        let peer = PeerAlarm {
            watch: one.manifest_id,
            topic: alarm.incident.topic,
            since,
            until,
            acknowledgement,
            receipts,
        };
        bytes += serde_json::json!(peer).to_string().len();
        // The other end adds to the names of keys, and its times may have more digits.
        if bytes > MAX_SAVED_BYTES * 3 / 4 {
            break;
        }
        alarms.push(peer);
    }
    Ok(PeerAlarms { alarms, ..PeerAlarms::default() })
}

/// Marks the acknowledgements as made at the other end, whose keys mean nothing here. `place` is its name.
pub(crate) fn made_at(mut peer: PeerAlarms, place: &str) -> PeerAlarms {
    for (signature, _) in peer.alarms.iter_mut().filter_map(|alarm| alarm.acknowledgement.as_mut()) {
        signature.key = format!("link:{place}");
        signature.name = format!("{} at {place}", signature.name);
    }
    peer
}

/// Adds the alarms from `before` that a site's former computer has told of, as far as they fit a saved value. The computer that
/// serves the site from the time `since` knows nothing of them.
pub(crate) fn with_earlier(mut reported: PeerAlarms, before: &PeerAlarms, since: Timestamp) -> PeerAlarms {
    let mut bytes = serde_json::json!(reported).to_string().len();
    for earlier in before.alarms.iter().filter(|earlier| earlier.since < since) {
        let is_same = |own: &PeerAlarm| {
            (&own.watch, &own.topic, own.since) == (&earlier.watch, &earlier.topic, earlier.since)
        };
        bytes += serde_json::json!(earlier).to_string().len() + 1;
        if bytes <= MAX_SAVED_BYTES && !reported.alarms.iter().any(is_same) {
            reported.alarms.push(earlier.clone());
        }
    }
    reported
}

/// Returns the notices of a recent alarm that the other end of a link has sent.
pub(crate) async fn told_by_peer(app: &App, own: &StoredAlarm) -> Result<Vec<Receipt>> {
    let (name, sender) = match app.config.site {
        Some(_) => (PeerAlarms::OF_CENTRE.to_owned(), PeerAlarms::OF_CENTRE.to_owned()),
        None => match super::site_of(app, &own.alarm.inquiry).await? {
            Some(site) => (site.clone(), format!("the site {site}")),
            None => return Ok(Vec::new()),
        },
    };
    let peer = app.conductor.saved::<PeerAlarms>(&own.tenant, &name)?.unwrap_or_default();
    let receipts = peer.same_as(own).flat_map(|other| other.receipts.clone());
    Ok(receipts.map(|one| Receipt { receiver: format!("{}, by {sender}", one.receiver), ..one }).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_new_computer_does_not_erase_what_the_former_one_has_told() {
        let told_at = |seconds: i64| {
            let since = Timestamp::from_secs(seconds);
            let topic = json!({ "requirement": "temperature", "subject": "fridge", "cause": "above" });
            let alarm =
                json!({ "watch": "a", "topic": topic, "since": since, "until": since, "receipts": [] });
            serde_json::from_value::<PeerAlarm>(alarm).unwrap()
        };
        let of = |times: &[i64]| PeerAlarms {
            alarms: times.iter().copied().map(told_at).collect(),
            ..PeerAlarms::default()
        };
        let replaced = Timestamp::from_secs(100);
        assert_eq!(with_earlier(of(&[300]), &of(&[200, 50]), replaced), of(&[300, 50]));
        assert_eq!(with_earlier(of(&[50]), &of(&[50]), replaced), of(&[50]));
    }
}
