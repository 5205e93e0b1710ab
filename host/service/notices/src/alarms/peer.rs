//! Applies what the other end of a site's link has done about the same alarms. This module does no I/O.
//!
//! A site and its centre raise the same alarms, and may have the same receivers. Each counts the other's notices as its
//! own. While the link is up, the site lets the centre tell the receivers that both have.

use inquisitor_conductor::Unsettled;
use inquisitor_journal::lineage::{Delivery, LineageChange, Notice};
use inquisitor_journal::sites::PeerAlarms;
use inquisitor_values::TimeSpan;

use super::deliveries;
use crate::recipient::Recipient;

/// How long a site leaves each notice to a centre that answers. The centre may hold a notice back to join it with others.
const LEFT_TO_CENTRE: TimeSpan = TimeSpan::from_mins(3);

/// Lets the recipients wait whom the centre tells of this watch.
pub(crate) fn leave_to_centre(recipients: &mut [Recipient], centre: &PeerAlarms, watch: &str) {
    let Some(told) = centre.receivers.get(watch).filter(|_| !centre.is_unreachable) else { return };
    for to in recipients.iter_mut().filter(|to| to.name.as_ref().is_some_and(|name| told.contains(name))) {
        to.patience = LEFT_TO_CENTRE;
    }
}

/// Adds the peer's notices to the deliveries of an alarm. Returns the acknowledgement that the alarm lacks, if any.
pub(crate) fn adopt(
    one: &mut Unsettled,
    peer: &PeerAlarms,
    recipients: &[Recipient],
) -> Option<LineageChange> {
    let same = Vec::from_iter(peer.same_as(&one.stored));
    let round = deliveries::round(one);
    let alarm = &one.stored.alarm;
    // Nothing from before a renewal covers it.
    let is_current = |at| round == 0 || at >= alarm.waiting_since();
    for receipt in same.iter().flat_map(|other| &other.receipts).filter(|receipt| is_current(receipt.at)) {
        for to in recipients.iter().filter(|to| to.label == receipt.receiver) {
            let first = Delivery { last: receipt.at, is_closed: false };
            let delivery = one.deliveries.entry(deliveries::key(&to.key, round)).or_insert(first);
            delivery.last = delivery.last.max(receipt.at);
            delivery.is_closed |= receipt.notice == Notice::Closed && alarm.closing.is_some();
        }
    }
    let mut signed = same.iter().filter_map(|other| other.acknowledgement.clone());
    let (signature, cover) = signed.find(|(signature, _)| is_current(signature.at))?;
    match alarm.acknowledgement {
        None => Some(LineageChange::AcknowledgeFor { alarm: alarm.id, signature, cover }),
        Some(_) => None,
    }
}
