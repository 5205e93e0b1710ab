//! Extends the message about an outage, and its acknowledgement, to the alarms that the named sensors get later. This
//! module does no I/O.

use inquisitor_conductor::Unsettled;
use inquisitor_journal::lineage::{Delivery, LineageChange, Notice, Receipt};
use inquisitor_model::alarm::{Alarm, DEFAULT_COVER, RenewalCause, Transition};
use inquisitor_values::Timestamp;

use super::deliveries;
use super::due::Situation;
use crate::outages::OutagePart;
use crate::recipient::Recipient;

/// Records the alarms of a part as told, if a message has named their sensors. Changes `alarms`, and returns the same
/// changes for the journal.
pub(crate) fn extend_message(
    part: &OutagePart,
    alarms: &mut [&mut Unsettled],
    to: &Recipient,
) -> Vec<LineageChange> {
    let mut changes = Vec::new();
    let Some(named) = deliveries::named(alarms.iter().map(|one| &**one), &to.key, part.id) else {
        return changes;
    };
    // With the time of the latest message, all reminders fall due together.
    let latest =
        alarms.iter().filter_map(|one| deliveries::told(one, &to.key)).map(|told| told.delivery.last).max();
    let delivery = Delivery { last: latest.unwrap_or(named.at), is_closed: false };
    for one in alarms {
        let is_named = part.position_of(&one.stored).is_some_and(|position| position < named.sensors);
        if is_named && deliveries::told(one, &to.key).is_none() {
            let alarm = one.stored.alarm.id;
            let key = deliveries::key(&to.key, 0);
            one.deliveries.insert(key.clone(), delivery);
            let receipt = Receipt { receiver: to.label.clone(), notice: Notice::Opened, at: named.at };
            changes.push(LineageChange::Receipt { alarm, receipt });
            changes.push(LineageChange::Notified { alarm, receiver: key, delivery });
        }
    }
    changes
}

/// Like [`extend_message`], for an acknowledgement. It must have left no open alarm of the part unacknowledged.
pub(crate) fn extend_acknowledgement(
    part: &OutagePart,
    alarms: &mut [&mut Unsettled],
    situation: &Situation<'_>,
) -> Vec<LineageChange> {
    let mut changes = Vec::new();
    let all = || alarms.iter().map(|one| &one.stored.alarm);
    let waiting = all().filter(|alarm| alarm.closing.is_none() && alarm.acknowledgement.is_none());
    let first_waiting = waiting.map(|alarm| alarm.opened).min().unwrap_or(Timestamp::MAX);
    let covering = |alarm: &Alarm| {
        let signature = alarm.acknowledgement.as_ref()?;
        // The acknowledgement of a silence that has ended says nothing about those that last.
        let was_open = alarm.closing.is_none_or(|closing| signature.at < closing.until);
        let is_valid = situation.ages.of(signature.at, situation.now) < alarm.cover();
        let is_of_part = (part.found..first_waiting).contains(&signature.at);
        if was_open && is_valid && is_of_part { Some((signature.clone(), alarm.cover())) } else { None }
    };
    let Some((signature, cover)) = all().find_map(covering) else { return changes };
    for one in alarms {
        let own = &mut one.stored.alarm;
        if own.acknowledgements().next().is_none() && own.opened > signature.at {
            own.acknowledgement = Some(signature.clone());
            own.follow_up.get_or_insert_default().cover = Some(cover);
            let signature = signature.clone();
            changes.push(match cover {
                DEFAULT_COVER => LineageChange::Acknowledge { alarm: own.id, signature },
                cover => LineageChange::AcknowledgeFor { alarm: own.id, signature, cover },
            });
        }
    }
    changes
}

/// Returns the changes after which people are told anew of a silence that has outlasted its outage.
pub(crate) fn withdraw(one: &Unsettled, people: &[&Recipient]) -> Vec<LineageChange> {
    let alarm = &one.stored.alarm;
    if alarm.acknowledgement.is_some() {
        return vec![LineageChange::Alarm(Transition::Renew(
            alarm.incident.topic.clone(),
            RenewalCause::Expired,
        ))];
    }
    // A delivery that lies long ago makes a reminder due at once, also under the next leader.
    let delivery = Delivery { last: Timestamp::EPOCH, is_closed: false };
    let mut changes = Vec::new();
    for to in people {
        if let Some(told) = deliveries::told(one, &to.key) {
            let receiver = deliveries::key(&to.key, told.round);
            changes.push(LineageChange::Notified { alarm: alarm.id, receiver, delivery });
        }
    }
    changes
}
