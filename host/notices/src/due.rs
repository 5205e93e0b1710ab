//! Decides which notices of an alarm still have to be sent to a receiver. This module does no I/O.

use inquisitor_conductor::Unsettled;
use inquisitor_findings::alarm::{AlarmCause, Pause};
use inquisitor_journal::lineage::Notice;
use inquisitor_manifest::spec::ReceiverKind;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::ages::Ages;
use crate::recipient::Recipient;

/// How long the host keeps trying to deliver an alarm's notices after the alarm has closed.
const GIVE_UP: TimeSpan = TimeSpan::from_days(7);

/// The state that determines which notices are due. It is shared by all alarms of one lineage, which is the
/// chain of inquiries that form a watch.
#[derive(Clone, Copy)]
pub(super) struct Situation<'a> {
    /// The time between two reminders.
    pub(super) remind: TimeSpan,
    /// Whether the lineage's newest inquiry is running.
    pub(super) is_running: bool,
    pub(super) pauses: &'a [Pause],
    pub(super) now: Timestamp,
    pub(super) ages: &'a Ages,
}

impl Situation<'_> {
    /// Returns the notices that still have to be sent to a recipient, in order.
    pub(super) fn due(&self, one: &Unsettled, to: &Recipient) -> Vec<Notice> {
        let alarm = &one.stored.alarm;
        let closed = alarm.closing.map(|_| Notice::Closed);
        let is_paused = self
            .pauses
            .iter()
            .any(|pause| pause.lasts_at(self.now) && pause.covers(&alarm.incident.topic.subject));
        let is_time = |since: Timestamp, wait: TimeSpan| self.ages.of(since, self.now) >= wait && !is_paused;
        let Some(delivery) = one.deliveries.get(&to.key) else {
            let is_its_turn =
                to.after.is_none_or(|after| self.may_escalate(one, to) && is_time(alarm.opened, after));
            if !is_its_turn {
                return Vec::new();
            }
            return [Notice::Opened].into_iter().chain(closed).collect();
        };
        if closed.is_some() && !delivery.is_closed {
            return vec![Notice::Closed];
        }
        if self.reminds(one, to) && is_time(delivery.last, self.remind) {
            return vec![Notice::Reminder];
        }
        // PagerDuty keeps paging until it is notified that the alarm was acknowledged.
        let is_paging = to.receiver.kind == ReceiverKind::Pagerduty && closed.is_none();
        if is_paging && alarm.acknowledgement.as_ref().is_some_and(|signed| signed.at > delivery.last) {
            return vec![Notice::Acknowledged];
        }
        Vec::new()
    }

    /// Returns whether the alarm may still escalate to this recipient. An excursion escalates even after it
    /// has ended, because it may have spoilt the stored goods. A no-data alarm stops escalating when it ends.
    fn may_escalate(&self, one: &Unsettled, to: &Recipient) -> bool {
        let alarm = &one.stored.alarm;
        to.after.is_some()
            && !one.deliveries.contains_key(&to.key)
            && self.is_running
            && alarm.acknowledgement.is_none()
            && (alarm.closing.is_none() || alarm.incident.topic.cause != AlarmCause::NoData)
    }

    /// Returns whether this receiver gets reminders of the alarm. People are reminded only of open alarms.
    /// Alertmanager and PagerDuty get no reminders, because they send their own. If a sensor flaps, only its
    /// latest alarm causes reminders.
    fn reminds(&self, one: &Unsettled, Recipient { receiver, .. }: &Recipient) -> bool {
        let alarm = &one.stored.alarm;
        let is_wanted = if receiver.is_person() {
            alarm.closing.is_none()
        } else {
            receiver.kind == ReceiverKind::Webhook
        };
        is_wanted && self.is_running && one.is_latest && alarm.acknowledgement.is_none()
    }

    /// Whether an alarm will send no more notices.
    pub(super) fn is_settled(&self, one: &Unsettled, recipients: &[Recipient]) -> bool {
        let Some(closing) = one.stored.alarm.closing else { return false };
        let is_old = self.now.since(closing.until.max(one.stored.alarm.opened)) > GIVE_UP;
        let waits = |to| self.may_escalate(one, to) || !self.due(one, to).is_empty();
        recipients.iter().all(|to| !self.reminds(one, to) && (is_old || !waits(to)))
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_findings::alarm::{Alarm, Closing, Incident, Signature, Topic};
    use inquisitor_journal::lineage::{Delivery, StoredAlarm};
    use inquisitor_manifest::spec::Receiver;

    use super::Notice::{Closed, Opened, Reminder};
    use super::*;
    use crate::saved::NamedReceiver;

    fn signature() -> Signature {
        Signature { key: "k".into(), name: "Ada".into(), reason: "cleaning".into(), at: Timestamp::EPOCH }
    }

    fn recipient(kind: ReceiverKind) -> Recipient {
        Recipient::named(
            "t",
            "r",
            NamedReceiver { receiver: Receiver { kind, ..Receiver::default() }, origin: None },
        )
        .remove(0)
    }

    /// Builds an alarm for a test. If `told_closed` is `Some`, the receiver accepted the alarm's last notice
    /// at time 10, and the value says whether the receiver was notified that the alarm closed.
    fn alarm(is_closed: bool, told_closed: Option<bool>) -> Unsettled {
        let topic =
            Topic { requirement: "storage".into(), subject: "shelf".into(), cause: AlarmCause::NoData };
        let incident = Incident {
            topic,
            quantity: "t".into(),
            unit: "K".into(),
            limit: None,
            value: None,
            since: Timestamp::EPOCH,
            raised: Timestamp::from_nanos(1),
        };
        let closing = is_closed.then_some(Closing { until: Timestamp::from_nanos(5), value: Some(4.0) });
        let alarm = Alarm {
            progress: None,
            id: 7,
            inquiry: "q".into(),
            opened: Timestamp::from_nanos(1),
            incident,
            closing,
            acknowledgement: None,
        };
        let key = recipient(ReceiverKind::Webhook).key;
        Unsettled {
            stored: StoredAlarm { tenant: "t".into(), lineage: "q".into(), manifest_id: "m".into(), alarm },
            deliveries: told_closed
                .map(|is_closed| (key, Delivery { last: Timestamp::from_nanos(10), is_closed }))
                .into_iter()
                .collect(),
            is_latest: true,
        }
    }

    fn at(now: Timestamp, kind: ReceiverKind, pauses: &[Pause], one: &Unsettled) -> (Vec<Notice>, bool) {
        to(now, recipient(kind), pauses, one)
    }

    fn to(now: Timestamp, to: Recipient, pauses: &[Pause], one: &Unsettled) -> (Vec<Notice>, bool) {
        let ages = &Ages::new();
        let situation = Situation { remind: TimeSpan::from_nanos(100), is_running: true, pauses, now, ages };
        (situation.due(one, &to), situation.is_settled(one, &[to]))
    }

    #[test]
    fn a_person_is_reminded_only_while_the_alarm_is_open() {
        assert_eq!(
            at(Timestamp::from_nanos(110), ReceiverKind::Email, &[], &alarm(false, Some(false))),
            (vec![Reminder], false)
        );
        assert_eq!(
            at(Timestamp::from_nanos(110), ReceiverKind::Email, &[], &alarm(true, Some(true))),
            (vec![], true)
        );
    }

    #[test]
    fn the_next_receiver_is_told_if_nobody_acknowledges_in_time() {
        let mut next = recipient(ReceiverKind::Email);
        next.after = Some(TimeSpan::from_nanos(50));
        let next = |now, one: &Unsettled| to(now, next.clone(), &[], one);
        assert_eq!(
            [50, 51].map(|now| next(Timestamp::from_nanos(now), &alarm(false, None)).0),
            [vec![], vec![Opened]]
        );
        let mut over = alarm(true, None);
        assert_eq!(next(Timestamp::from_nanos(51), &over), (vec![], true), "a silence that is over");
        over.stored.alarm.incident.topic.cause = AlarmCause::Above;
        assert_eq!(
            [50, 51].map(|now| next(Timestamp::from_nanos(now), &over)),
            [(vec![], false), (vec![Opened, Closed], false)]
        );
        over.stored.alarm.acknowledgement = Some(signature());
        assert_eq!(next(Timestamp::from_nanos(51), &over), (vec![], true));
    }

    #[test]
    fn a_webhook_gets_the_opening_then_the_closing_and_reminders_until_the_acknowledgement() {
        let hook = |now, one: &Unsettled| at(now, ReceiverKind::Webhook, &[], one);
        assert_eq!(hook(Timestamp::from_nanos(20), &alarm(true, None)), (vec![Opened, Closed], false));
        assert_eq!(hook(Timestamp::from_nanos(109), &alarm(false, Some(false))), (vec![], false));
        assert_eq!(hook(Timestamp::from_nanos(110), &alarm(false, Some(false))), (vec![Reminder], false));
        assert_eq!(hook(Timestamp::from_nanos(110), &alarm(true, Some(false))), (vec![Closed], false));
        let mut over = alarm(true, Some(true));
        assert_eq!(hook(Timestamp::from_nanos(110), &over), (vec![Reminder], false));
        assert_eq!(
            hook(Timestamp::from_nanos(110), &Unsettled { is_latest: false, ..over.clone() }),
            (vec![], true)
        );
        over.stored.alarm.acknowledgement = Some(signature());
        assert_eq!(hook(Timestamp::from_nanos(110), &over), (vec![], true));
    }

    #[test]
    fn there_is_no_reminder_during_a_pause_or_for_alertmanager() {
        let pause = |subject: &str| Pause {
            id: 1,
            from: Timestamp::from_nanos(100),
            until: Timestamp::from_nanos(200),
            subjects: vec![subject.into()],
            signature: signature(),
        };
        let open = alarm(false, Some(false));
        assert_eq!(at(Timestamp::from_nanos(110), ReceiverKind::Webhook, &[pause("shelf")], &open).0, []);
        assert_eq!(
            at(Timestamp::from_nanos(110), ReceiverKind::Webhook, &[pause("door")], &open).0,
            [Reminder]
        );
        assert_eq!(at(Timestamp::from_nanos(110), ReceiverKind::Alertmanager, &[], &open).0, []);
    }

    #[test]
    fn a_receiver_that_is_gone_is_given_up_a_week_after_the_closing() {
        let is_settled = |after, is_closed| {
            at(Timestamp::EPOCH + after, ReceiverKind::Alertmanager, &[], &alarm(is_closed, None)).1
        };
        assert_eq!(
            [
                is_settled(GIVE_UP, true),
                is_settled(GIVE_UP + TimeSpan::from_nanos(6), true),
                is_settled(GIVE_UP + TimeSpan::from_nanos(6), false)
            ],
            [false, true, false]
        );
    }
}
