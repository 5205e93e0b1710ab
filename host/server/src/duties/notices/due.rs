//! Decides which notices of an alarm a receiver lacks. Pure.

use inquisitor_conductor::Unsettled;
use inquisitor_findings::alarm::Pause;
use inquisitor_manifest::spec::{Monitoring, Receiver, ReceiverKind};

/// The notices of a closed alarm are given up after this many nanoseconds: a week.
const GIVE_UP: i64 = 7 * 86_400_000_000_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Notice {
    Opened,
    Closed,
    Reminder,
}

/// What the alarms of one lineage have in common.
pub(super) struct Situation<'a> {
    pub(super) monitoring: &'a Monitoring,
    /// Whether the lineage's newest inquiry runs.
    pub(super) is_running: bool,
    pub(super) pauses: &'a [Pause],
    /// Nanoseconds since the Unix epoch.
    pub(super) now: i64,
}

/// The name under which the state knows a receiver. Its address may be long.
pub(super) fn receiver_key(receiver: &Receiver) -> String {
    // One address may be listed with an old and a new key.
    let name = format!("{} {}", receiver.url, receiver.secret.as_deref().unwrap_or_default());
    let mut digest = inquisitor_manifest::digest(name.as_bytes());
    digest.truncate(16);
    digest
}

impl Situation<'_> {
    /// The notices that a receiver lacks, in their order.
    pub(super) fn due(&self, one: &Unsettled, receiver: &Receiver) -> Vec<Notice> {
        let alarm = &one.stored.alarm;
        let closed = alarm.closing.map(|_| Notice::Closed);
        let Some(delivery) = one.deliveries.get(&receiver_key(receiver)) else {
            return [Notice::Opened].into_iter().chain(closed).collect();
        };
        let is_paused = || {
            self.pauses
                .iter()
                .any(|pause| pause.lasts_at(self.now) && pause.covers(&alarm.incident.topic.subject))
        };
        let is_time = delivery.last.saturating_add_unsigned(self.monitoring.remind) <= self.now;
        let reminder = (self.reminds(one, receiver) && is_time && !is_paused()).then_some(Notice::Reminder);
        Vec::from_iter(closed.filter(|_| !delivery.is_closed).or(reminder))
    }

    /// Alertmanager repeats its notifications itself. Of a sensor that flaps, only the latest alarm reminds.
    fn reminds(&self, one: &Unsettled, receiver: &Receiver) -> bool {
        receiver.kind == ReceiverKind::Webhook
            && self.is_running
            && one.is_latest
            && one.stored.alarm.acknowledgement.is_none()
    }

    /// Whether an alarm will send no more notices.
    pub(super) fn is_settled(&self, one: &Unsettled) -> bool {
        let Some(closing) = one.stored.alarm.closing else { return false };
        let is_old = self.now.saturating_sub(closing.until.max(one.stored.alarm.opened)) > GIVE_UP;
        self.monitoring
            .receivers
            .iter()
            .all(|receiver| !self.reminds(one, receiver) && (is_old || self.due(one, receiver).is_empty()))
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_findings::alarm::{Alarm, AlarmCause, Closing, Incident, Signature, Topic};
    use inquisitor_journal::lineage::{Delivery, StoredAlarm};

    use super::Notice::{Closed, Opened, Reminder};
    use super::*;

    fn signature() -> Signature {
        Signature { key: "k".into(), name: "Ada".into(), reason: "cleaning".into(), at: 0 }
    }

    fn monitoring(kind: ReceiverKind) -> Monitoring {
        Monitoring {
            remind: 100,
            receivers: vec![Receiver { kind, url: "http://hook".into(), secret: None }],
            calendar: None,
        }
    }

    /// An alarm whose receiver accepted its last notice at the time 10, if `told_closed` is given.
    fn alarm(is_closed: bool, told_closed: Option<bool>) -> Unsettled {
        let topic =
            Topic { requirement: "storage".into(), subject: "shelf".into(), cause: AlarmCause::NoData };
        let incident = Incident {
            topic,
            quantity: "t".into(),
            unit: "K".into(),
            limit: None,
            value: None,
            since: 0,
            raised: 1,
        };
        let closing = is_closed.then_some(Closing { until: 5, value: Some(4.0) });
        let alarm = Alarm {
            progress: None,
            id: 7,
            inquiry: "q".into(),
            opened: 1,
            incident,
            closing,
            acknowledgement: None,
        };
        let key = receiver_key(&monitoring(ReceiverKind::Webhook).receivers[0]);
        Unsettled {
            stored: StoredAlarm { tenant: "t".into(), lineage: "q".into(), manifest_id: "m".into(), alarm },
            deliveries: told_closed
                .map(|is_closed| (key, Delivery { last: 10, is_closed }))
                .into_iter()
                .collect(),
            is_latest: true,
        }
    }

    fn at(now: i64, kind: ReceiverKind, pauses: &[Pause], one: &Unsettled) -> (Vec<Notice>, bool) {
        let monitoring = monitoring(kind);
        let situation = Situation { monitoring: &monitoring, is_running: true, pauses, now };
        (situation.due(one, &monitoring.receivers[0]), situation.is_settled(one))
    }

    #[test]
    fn a_webhook_gets_the_opening_then_the_closing_and_reminders_until_the_acknowledgement() {
        let hook = |now, one: &Unsettled| at(now, ReceiverKind::Webhook, &[], one);
        assert_eq!(hook(20, &alarm(true, None)), (vec![Opened, Closed], false));
        assert_eq!(hook(109, &alarm(false, Some(false))), (vec![], false));
        assert_eq!(hook(110, &alarm(false, Some(false))), (vec![Reminder], false));
        assert_eq!(hook(110, &alarm(true, Some(false))), (vec![Closed], false));
        let mut over = alarm(true, Some(true));
        assert_eq!(hook(110, &over), (vec![Reminder], false));
        assert_eq!(hook(110, &Unsettled { is_latest: false, ..over.clone() }), (vec![], true));
        over.stored.alarm.acknowledgement = Some(signature());
        assert_eq!(hook(110, &over), (vec![], true));
    }

    #[test]
    fn there_is_no_reminder_during_a_pause_or_for_alertmanager() {
        let pause = |subject: &str| Pause {
            id: 1,
            from: 100,
            until: 200,
            subjects: vec![subject.into()],
            signature: signature(),
        };
        let open = alarm(false, Some(false));
        assert_eq!(at(110, ReceiverKind::Webhook, &[pause("shelf")], &open).0, []);
        assert_eq!(at(110, ReceiverKind::Webhook, &[pause("door")], &open).0, [Reminder]);
        assert_eq!(at(110, ReceiverKind::Alertmanager, &[], &open).0, []);
    }

    #[test]
    fn a_receiver_that_is_gone_is_given_up_a_week_after_the_closing() {
        let is_settled = |now, is_closed| at(now, ReceiverKind::Alertmanager, &[], &alarm(is_closed, None)).1;
        assert_eq!(
            [is_settled(GIVE_UP, true), is_settled(GIVE_UP + 6, true), is_settled(GIVE_UP + 6, false)],
            [false, true, false]
        );
    }
}
