//! Formats alarms as plain text for people. The subject line alone is enough to act on. This module does no
//! I/O.

use std::sync::Arc;

use inquisitor_conductor::Unsettled;
use inquisitor_findings::alarm::{Alarm, AlarmCause};
use inquisitor_findings::format::{counted, elapsed, plain, with_unit};
use inquisitor_journal::Inquiry;
use inquisitor_journal::lineage::Notice;
use inquisitor_manifest::spec::Requirement;
use inquisitor_report::printable;
use inquisitor_report::wording;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::saved::Outage;

/// The maximum number of alarms that a message's subject line names. `MAX_DESCRIBED` is the maximum number
/// that the message's text describes.
const MAX_NAMED: usize = 6;
const MAX_DESCRIBED: usize = 20;

/// An alarm, with the notices that still have to be sent to one recipient.
#[derive(Clone)]
pub(super) struct Item {
    pub(super) one: Unsettled,
    /// The newest inquiry in the alarm's lineage.
    pub(super) inquiry: Arc<Inquiry>,
    pub(super) notices: Vec<Notice>,
    /// Whether this item can wait. If so, it is sent only along with another item that is due, and never
    /// alone.
    pub(super) can_wait: bool,
    pub(super) is_escalated: bool,
    pub(super) outage: Option<Outage>,
}

pub(super) struct Message {
    /// The subject, as a single line.
    pub(super) subject: String,
    pub(super) text: String,
    pub(super) link: String,
    pub(super) status: Status,
}

#[derive(Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub(super) enum Status {
    Open,
    Closed,
    Test,
}

impl Message {
    pub(super) fn test(by: &str, pages: &str) -> Self {
        let text = format!(
            "This test was sent with the key “{}”. Notices of alarms will reach you in the same way.\n{pages}/",
            printable(by)
        );
        Self {
            subject: "Test from Inquisitor".to_owned(),
            text,
            link: format!("{pages}/"),
            status: Status::Test,
        }
    }

    /// Builds one message about one or more alarms. Alarms that report a problem come first, starting with
    /// those that are open and new.
    pub(super) fn of(items: &[Item], pages: &str, now: Timestamp) -> Self {
        let mut items = Vec::from_iter(items);
        items.sort_by_key(|item| {
            (
                !item.is_bad_news(),
                !item.is_open(),
                item.outage.is_some(),
                item.notices.first(),
                item.alarm().incident.limit.is_none(),
            )
        });
        let first = items[0];
        let mut text =
            Vec::from_iter(items.iter().take(MAX_DESCRIBED).map(|item| item.paragraph(pages, now)));
        let link = if items.len() == 1 { first.page(pages) } else { format!("{pages}/alarms") };
        if items.len() > 1 {
            text.push(format!("All {} alarms: {link}", items.len()));
        }
        let prefix = match first.notices.first() {
            Some(Notice::Reminder) => "Reminder: ",
            Some(Notice::Opened) if first.is_escalated => "Not acknowledged: ",
            _ => "",
        };
        let status = if first.is_bad_news() { Status::Open } else { Status::Closed };
        Self { subject: format!("{prefix}{}", subject(&items, now)), text: text.join("\n\n"), link, status }
    }
}

fn subject(items: &[&Item], now: Timestamp) -> String {
    let first = items[0];
    let alike = Vec::from_iter(items.iter().filter(|item| item.is_bad_news() == first.is_bad_news()));
    let names = |skipped: usize| {
        let more = alike.len().checked_sub(MAX_NAMED + 1).map(|more| format!("and {} more", more + 1));
        Vec::from_iter(alike.iter().take(MAX_NAMED).skip(skipped).map(|item| item.name()).chain(more))
            .join(", ")
    };
    match first.outage.map(|outage| first.clock(outage.until, now)) {
        Some(until) if first.is_open() => {
            format!("The host was down until {until}; still no reading of {}", names(0))
        }
        Some(until) => format!(
            "The host was down until {until}; the gap in the readings of {} has ended",
            counted(alike.len(), "sensor")
        ),
        None if alike.len() == 1 => first.headline(now),
        None => format!(
            "{} alarms{}. {}; also {}",
            alike.len(),
            if first.is_bad_news() { "" } else { " ended" },
            first.headline(now),
            names(1)
        ),
    }
}

impl Item {
    pub(super) fn alarm(&self) -> &Alarm {
        &self.one.stored.alarm
    }

    pub(super) fn is_open(&self) -> bool {
        self.alarm().closing.is_none()
    }

    /// Returns whether the item reports a problem. Late readings may reveal an excursion that is already
    /// over, and the first notice of such an excursion must not read as an all-clear.
    fn is_bad_news(&self) -> bool {
        self.is_open() || (self.alarm().incident.limit.is_some() && self.notices.contains(&Notice::Opened))
    }

    pub(super) fn page(&self, pages: &str) -> String {
        format!("{pages}/alarms/{}", self.alarm().id)
    }

    /// Returns the alarm's label in a message: `<watch>, <subject>`, such as `Lab 2, fridge-1`. The watch is
    /// left out if the subject has the name of the watch or of a requirement, as it does in the sensor forms.
    pub(super) fn name(&self) -> String {
        let topic = &self.alarm().incident.topic;
        let watch = &self.inquiry.plan.name;
        let is_own = [&topic.requirement, watch].contains(&&topic.subject);
        printable(&if is_own { topic.subject.clone() } else { format!("{watch}, {}", topic.subject) })
            .to_string()
    }

    /// Formats a time in the time zone that the plan uses for its periods. The date is omitted if it is
    /// today.
    fn clock(&self, time: Timestamp, now: Timestamp) -> String {
        let plan = &self.inquiry.plan;
        let [time, now] = [time, now].map(|time| plan.time_zone().to_datetime(time.to_jiff()));
        let zone =
            if plan.calendar().is_none_or(|calendar| calendar.time_zone == "UTC") { " UTC" } else { "" };
        format!("{}{zone}", time.strftime(if time.date() == now.date() { "%H:%M" } else { "%-d %b %H:%M" }))
    }

    fn headline(&self, now: Timestamp) -> String {
        let alarm = self.alarm();
        let incident = &self.alarm().incident;
        let cause = incident.topic.cause;
        let since = self.clock(incident.since, now);
        let state = match incident.limit {
            Some(limit) => format!("{} {}", cause.name(), wording::alarm::value(incident, limit)),
            None if cause == AlarmCause::Disagrees => "disagreement with the other instruments".to_owned(),
            None => "no reading".to_owned(),
        };
        let what = match (alarm.closing, alarm.readings()) {
            (None, None) => format!("{state} since {since}"),
            (None, Some(seen)) if (Some(seen.latest) > incident.limit) == (cause == AlarmCause::Above) => {
                format!("{}, {state} since {since}", wording::alarm::value(incident, seen.latest))
            }
            (None, Some(seen)) => {
                format!("{}, near or {state} since {since}", wording::alarm::value(incident, seen.latest))
            }
            (Some(closing), seen) => {
                let end = closing.value.map_or_else(
                    || "no longer watched".to_owned(),
                    |value| {
                        let recovery = match cause {
                            AlarmCause::Above | AlarmCause::Below => "back at",
                            AlarmCause::NoData => "reads again, at",
                            AlarmCause::Disagrees => "agrees again, at",
                        };
                        format!("{recovery} {}{}", wording::alarm::value(incident, value), self.breach(value))
                    },
                );
                let peak = seen
                    .map(|seen| format!(", peak {}", wording::alarm::value(incident, seen.peak)))
                    .unwrap_or_default();
                let length = elapsed(closing.until.abs_diff(incident.since).round_up(TimeSpan::SECOND));
                let past = format!("{state} for {length} from {since}{peak}");
                if self.is_bad_news() { format!("was {past}; {end}") } else { format!("{end}; {past}") }
            }
        };
        // Omit the quantity for a temperature, because the unit makes it obvious.
        let quantity = if incident.quantity == "temperature" {
            String::new()
        } else {
            format!(" ({})", printable(&incident.quantity))
        };
        format!("{}{quantity}: {what}", self.name())
    }

    fn requirement(&self) -> Option<&Requirement> {
        self.inquiry
            .plan
            .requirements
            .iter()
            .find(|asked| asked.id == self.alarm().incident.topic.requirement)
    }

    /// Returns a remark if `value` is outside the requirement's limits, and an empty string otherwise. This
    /// is needed because the reading that ends an alarm may violate another limit.
    fn breach(&self, value: f64) -> &'static str {
        let is_outside = |asked: &Requirement| {
            asked.min.is_some_and(|min| value < min) || asked.max.is_some_and(|max| value > max)
        };
        if self.requirement().is_some_and(is_outside) { ", which is out of limits" } else { "" }
    }

    fn limits(&self) -> Option<String> {
        let incident = &self.alarm().incident;
        let asked = self.requirement()?;
        let range = match (asked.min.map(plain), asked.max.map(plain)) {
            (Some(min), Some(max)) => format!("{min} to {max}"),
            (Some(min), None) => format!("at least {min}"),
            (None, max) => format!("at most {}", max?),
        };
        Some(with_unit(&range, asked.unit.as_ref().unwrap_or(&incident.unit)))
    }

    fn paragraph(&self, pages: &str, now: Timestamp) -> String {
        let alarm = self.alarm();
        let incident = &self.alarm().incident;
        let peak = alarm
            .readings()
            .map(|seen| ("Peak", seen.peak))
            .or(incident.value.map(|last| ("Last reading before", last)));
        let lines = [
            Some(self.headline(now)),
            self.limits().map(|limits| format!("Limits: {limits}")),
            peak.map(|(name, value)| format!("{name}: {}", wording::alarm::value(incident, value))),
            Some(format!("Watch: {}", printable(&self.inquiry.plan.name))),
            Some(match &alarm.acknowledgement {
                Some(signed) => format!("Acknowledged by {}: {}", printable(&signed.name), self.page(pages)),
                None => format!("Acknowledge: {}", self.page(pages)),
            }),
        ];
        Vec::from_iter(lines.into_iter().flatten()).join("\n")
    }
}
