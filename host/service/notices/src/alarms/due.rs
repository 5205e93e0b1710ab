//! Decides which notices of an alarm still have to be sent to a receiver. This module does no I/O.

use inquisitor_conductor::Unsettled;
use inquisitor_journal::lineage::Notice;
use inquisitor_manifest::spec::ReceiverKind;
use inquisitor_model::alarm::{AlarmCause, Pause};
use inquisitor_values::{TimeSpan, Timestamp};

use super::deliveries::{self, Told};
use crate::ages::Ages;
use crate::recipient::Recipient;

/// How long the host keeps trying to deliver an alarm's notices after the alarm has closed.
const GIVE_UP: TimeSpan = TimeSpan::from_days(7);
/// How long the incident of an unacknowledged excursion stays open in PagerDuty at least. PagerDuty pages only while an
/// incident is open, and a person's rules may wait for minutes.
const SHORTEST_INCIDENT: TimeSpan = TimeSpan::from_mins(15);

/// The state that determines which notices are due. It is shared by all alarms of one lineage, which is the
/// chain of inquiries that form a watch.
#[derive(Clone, Copy)]
pub(crate) struct Situation<'a> {
    /// The time between two reminders.
    pub(crate) remind: TimeSpan,
    /// Whether the lineage's newest inquiry is running.
    pub(crate) is_running: bool,
    pub(crate) pauses: &'a [Pause],
    /// The ids of the watch's instruments, which tell whom a pause covers.
    pub(crate) instruments: &'a [&'a str],
    pub(crate) now: Timestamp,
    pub(crate) ages: &'a Ages,
}

impl Situation<'_> {
    /// Returns the notices that still have to be sent to a recipient, in order. A renewal is sent as a reminder.
    pub(crate) fn due(&self, one: &Unsettled, to: &Recipient) -> Vec<Notice> {
        if self.is_too_new(one, to) {
            return Vec::new();
        }
        let alarm = &one.stored.alarm;
        let is_closed = alarm.closing.is_some();
        let is_pager = to.receiver.kind == ReceiverKind::Pagerduty;
        let must_page = is_pager && self.needs_somebody(one);
        let told = deliveries::told(one, &to.key);
        if self.is_its_turn(one, to, told) {
            let first = if told.is_some() { Notice::Reminder } else { Notice::Opened };
            return if is_closed && !must_page { vec![first, Notice::Closed] } else { vec![first] };
        }
        let Some(Told { round, delivery }) = told else { return Vec::new() };
        if is_closed && !delivery.is_closed {
            let is_paging = must_page && self.ages.of(delivery.last, self.now) < SHORTEST_INCIDENT;
            return if is_paging { Vec::new() } else { vec![Notice::Closed] };
        }
        let is_current = round == deliveries::round(one);
        if is_current
            && to.is_on_duty
            && self.reminds(one, to)
            && self.is_time(one, delivery.last, self.remind + to.patience)
        {
            return vec![Notice::Reminder];
        }
        // PagerDuty keeps paging until it is notified that the alarm was acknowledged.
        let knows = || one.deliveries.contains_key(&deliveries::acknowledgement_key(&to.key, round));
        if is_pager && !is_closed && alarm.acknowledgement.is_some() && !knows() {
            return vec![Notice::Acknowledged];
        }
        Vec::new()
    }

    /// Returns whether the alarm has changed so recently that the recipient's notices are not due yet.
    fn is_too_new(&self, one: &Unsettled, to: &Recipient) -> bool {
        let alarm = &one.stored.alarm;
        let changed =
            alarm.closing.map_or(Timestamp::MIN, |closing| closing.until).max(alarm.waiting_since());
        !to.patience.is_zero() && self.ages.of(changed, self.now) < to.patience
    }

    /// Returns whether the alarm is open, and the time that its acknowledgement covers is over.
    pub(crate) fn has_expired(&self, one: &Unsettled) -> bool {
        let alarm = &one.stored.alarm;
        let Some(signed) = &alarm.acknowledgement else { return false };
        alarm.closing.is_none() && self.is_running && self.is_time(one, signed.at, alarm.cover())
    }

    fn is_time(&self, one: &Unsettled, since: Timestamp, wait: TimeSpan) -> bool {
        let subject = &one.stored.alarm.incident.topic.subject;
        let is_paused = self
            .pauses
            .iter()
            .any(|pause| pause.lasts_at(self.now) && pause.covers(subject, self.instruments));
        self.ages.of(since, self.now) >= wait && !is_paused
    }

    /// Returns whether the recipient must now get its first notice of the alarm's present round.
    fn is_its_turn(&self, one: &Unsettled, to: &Recipient, told: Option<Told>) -> bool {
        if !to.is_on_duty || told.is_some_and(|told| told.round == deliveries::round(one)) {
            return false;
        }
        if let Some(after) = to.after {
            return self.needs_somebody(one)
                && self.is_time(one, one.stored.alarm.waiting_since(), after + to.patience);
        }
        // A shift that begins is not told of alarms that the shift before has dealt with.
        let may_be_dealt_with =
            told.is_some() || (!to.receiver.duty.is_empty() && !one.deliveries.is_empty());
        !may_be_dealt_with || self.needs_somebody(one)
    }

    /// Returns whether the alarm still needs a person. An excursion does even after it has ended, because it may have
    /// spoilt the stored goods. A silence does not.
    fn needs_somebody(&self, one: &Unsettled) -> bool {
        let alarm = &one.stored.alarm;
        self.is_running
            && alarm.acknowledgement.is_none()
            && (alarm.closing.is_none() || alarm.incident.topic.cause != AlarmCause::NoData)
    }

    /// Returns whether the recipient may get a notice later, although none is due now.
    fn waits(&self, one: &Unsettled, to: &Recipient) -> bool {
        let told = deliveries::told(one, &to.key);
        let is_behind = told.is_none_or(|told| told.round < deliveries::round(one));
        let may_escalate = to.after.is_some() && to.is_on_duty && is_behind && self.needs_somebody(one);
        may_escalate || told.is_some_and(|told| !told.delivery.is_closed)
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
    pub(crate) fn is_settled(&self, one: &Unsettled, recipients: &[Recipient]) -> bool {
        let Some(closing) = one.stored.alarm.closing else { return false };
        let is_old = self.now.since(closing.until.max(one.stored.alarm.opened)) > GIVE_UP;
        let waits = |to| self.is_too_new(one, to) || self.waits(one, to) || !self.due(one, to).is_empty();
        recipients.iter().all(|to| !self.reminds(one, to) && (is_old || !waits(to)))
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_journal::lineage::{Delivery, StoredAlarm};
    use inquisitor_manifest::spec::Receiver;
    use inquisitor_model::alarm::RenewalCause;
    use inquisitor_model::alarm::{Alarm, Closing, Incident, Signature, Topic};

    use super::Notice::{Closed, Opened, Reminder};
    use super::*;
    use crate::saved::NamedReceiver;

    fn signature() -> Signature {
        Signature { key: "k".into(), name: "Ada".into(), reason: "cleaning".into(), at: Timestamp::EPOCH }
    }

    fn recipient(kind: ReceiverKind) -> Recipient {
        Recipient::named(&"t".into(), "r", NamedReceiver::new(Receiver { kind, ..Receiver::default() }, None))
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
            follow_up: None,
            beyond: None,
            id: 7,
            inquiry: "q".into(),
            opened: Timestamp::from_nanos(1),
            incident,
            closing,
            acknowledgement: None,
        };
        let key = recipient(ReceiverKind::Webhook).key.to_string();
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
        let situation = Situation {
            remind: TimeSpan::from_nanos(100),
            is_running: true,
            pauses,
            instruments: &[],
            now,
            ages,
        };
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
    fn a_renewal_is_told_at_once_and_escalates_anew() {
        let mut one = alarm(false, Some(false));
        one.stored.alarm.acknowledgement = Some(signature());
        assert!(one.stored.alarm.renew(&RenewalCause::NewExcursion, Timestamp::from_nanos(20)));
        assert_eq!(at(Timestamp::from_nanos(20), ReceiverKind::Email, &[], &one).0, [Reminder]);
        let mut next = recipient(ReceiverKind::Email);
        next.after = Some(TimeSpan::from_nanos(200));
        assert_eq!(
            [219, 220].map(|now| to(Timestamp::from_nanos(now), next.clone(), &[], &one).0),
            [vec![], vec![Reminder]]
        );
    }

    #[test]
    fn an_excursion_that_has_ended_pages_until_it_is_acknowledged_or_a_while_has_passed() {
        let ended = |told| {
            let mut one = alarm(true, told);
            one.stored.alarm.incident.topic.cause = AlarmCause::Above;
            one
        };
        let pager = |now, one: &Unsettled| at(now, ReceiverKind::Pagerduty, &[], one);
        let now = Timestamp::from_nanos(10);
        assert_eq!(pager(now, &ended(None)), (vec![Opened], false));
        let mut triggered = ended(Some(false));
        assert_eq!(pager(now, &triggered), (vec![], false));
        assert_eq!(pager(now + SHORTEST_INCIDENT, &triggered), (vec![Closed], false));
        triggered.stored.alarm.acknowledgement = Some(signature());
        assert_eq!(pager(now, &triggered), (vec![Closed], false));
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
