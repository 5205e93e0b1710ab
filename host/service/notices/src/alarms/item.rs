//! One alarm in a batch of notices, and the words for it. This module does no I/O.

use std::sync::Arc;

use inquisitor_conductor::Unsettled;
use inquisitor_journal::Inquiry;
use inquisitor_journal::lineage::Notice;
use inquisitor_manifest::spec::Requirement;
use inquisitor_model::alarm::{Alarm, AlarmCause, Closing, Incident, RenewalCause, TimeBeyond};
use inquisitor_model::contact::ContactWords;
use inquisitor_model::format::{duration, elapsed, plain, with_unit};
use inquisitor_model::subject::Instruments as _;
use inquisitor_report::{printable, wording};
use inquisitor_values::{TimeSpan, Timestamp};

use super::deliveries::{self, Told};
use super::edit::Edit;
use super::membership::Membership;
use crate::outages::OutageCause;

/// An alarm, with the notices that still have to be sent to one recipient.
#[derive(Clone)]
pub(crate) struct Item {
    pub(crate) one: Unsettled,
    /// The newest inquiry in the alarm's lineage.
    pub(crate) inquiry: Arc<Inquiry>,
    pub(crate) notices: Vec<Notice>,
    /// Whether this item can wait. If so, it is sent only along with another item that is due, and never
    /// alone.
    pub(crate) can_wait: bool,
    pub(crate) is_escalated: bool,
    /// Set if the recipient is told of the alarm together with the others of its outage.
    pub(crate) membership: Option<Membership>,
    /// The end of the host's outage during which the silence ran out.
    pub(crate) downtime: Option<Timestamp>,
    /// The cause of an outage that is over, although this silence lasts.
    pub(crate) outlasted: Option<OutageCause>,
    /// What the recipient has been told so far.
    pub(crate) told: Option<Told>,
    /// Whether the value keeps crossing its limit.
    pub(crate) chatters: bool,
    /// The edit that has ended the alarm.
    pub(crate) edit: Option<Edit>,
    /// How old the values are when they arrive, if a silence has that cause.
    pub(crate) age: Option<TimeSpan>,
    /// The instrument's last error during a silence.
    pub(crate) failure: Option<String>,
    /// What is known about the watch's site during a silence.
    pub(crate) site: Option<String>,
}

impl Item {
    pub(crate) fn alarm(&self) -> &Alarm {
        &self.one.stored.alarm
    }

    pub(crate) fn is_open(&self) -> bool {
        self.alarm().closing.is_none()
    }

    /// Returns whether the item reports a problem. Late readings may reveal an excursion that is already
    /// over, and the first notice of such an excursion must not read as an all-clear.
    pub(crate) fn is_bad_news(&self) -> bool {
        let is_first = self.notices.contains(&Notice::Opened) || self.renewal().is_some();
        self.is_open() || (is_first && (self.alarm().incident.topic.cause.is_breach() || self.chatters))
    }

    /// Returns why the alarm was renewed, if the item tells the recipient of that.
    pub(crate) fn renewal(&self) -> Option<&RenewalCause> {
        let is_behind = self.told.is_some_and(|told| told.round < deliveries::round(&self.one));
        let latest = self.alarm().renewals().last();
        latest.filter(|_| is_behind && self.notices.contains(&Notice::Reminder)).map(|renewal| &renewal.cause)
    }

    /// Returns the round of the alarm that the item's notices belong to.
    pub(crate) fn round(&self) -> usize {
        match self.told {
            Some(told) if self.renewal().is_none() => told.round,
            _ => deliveries::round(&self.one),
        }
    }

    pub(crate) fn page(&self, pages: &str) -> String {
        format!("{pages}/alarms/{}", self.alarm().id)
    }

    /// Returns the alarm's label in a message: `<watch>, <subject>`, such as `Lab 2, fridge-1`.
    pub(crate) fn name(&self) -> String {
        self.name_of(&self.alarm().incident.topic.subject)
    }

    /// Returns the label of any subject of the alarm's watch.
    pub(super) fn name_of(&self, subject: &str) -> String {
        let sensor = self.sensor_name(subject);
        let watch = printable(&self.inquiry.plan.name);
        if sensor == watch { sensor } else { format!("{watch}, {sensor}") }
    }

    pub(super) fn sensor_name(&self, subject: &str) -> String {
        let plan = &self.inquiry.plan;
        printable(&plan.renamed(subject, |id| plan.name_of(id))).into_owned()
    }

    /// Returns whether this is a new silence, and further silences with its cause may be found soon.
    pub(crate) fn may_get_company(&self) -> bool {
        if self.alarm().incident.topic.cause != AlarmCause::NoData || self.told.is_some() {
            return false;
        }
        match &self.membership {
            // Only a gateway belongs to one watch alone.
            Some(Membership { part, .. }) => {
                !(part.is_total && matches!(part.outage.cause, OutageCause::Gateway(_)))
            }
            None => self.inquiry.plan.instruments.len() > 1,
        }
    }

    /// Says why a person is told again of an alarm.
    pub(super) fn reason_to_repeat(&self) -> Option<String> {
        match &self.outlasted {
            Some(OutageCause::Host) => {
                Some("The host is back, so this silence has another cause.".to_owned())
            }
            Some(cause) => Some(format!(
                "Other sensors behind {} are back, so this silence has another cause.",
                printable(&cause.to_string())
            )),
            None => {
                Some(format!("It needs a new acknowledgement: {}.", wording::alarm::renewal(self.renewal()?)))
            }
        }
    }

    /// Formats a time in the plan's time zone. The date is omitted if it is
    /// today.
    pub(crate) fn clock(&self, time: Timestamp, now: Timestamp) -> String {
        let plan = &self.inquiry.plan;
        let [time, now] = [time, now].map(|time| plan.time_zone().to_datetime(time.to_jiff()));
        let zone = if plan.time_zone_name().is_none_or(|name| name == "UTC") { " UTC" } else { "" };
        format!("{}{zone}", time.strftime(if time.date() == now.date() { "%H:%M" } else { "%-d %b %H:%M" }))
    }

    pub(crate) fn headline(&self, now: Timestamp) -> String {
        let alarm = self.alarm();
        let incident = &self.alarm().incident;
        let cause = incident.topic.cause;
        let since = self.clock(incident.since, now);
        let state = wording::alarm::state(incident);
        let what = match (alarm.closing, alarm.readings()) {
            (None, None) => match self.age {
                Some(age) => format!(
                    "no current reading since {since}; they arrive {} old, so check the clock",
                    elapsed(age)
                ),
                None => format!("{state} since {since}"),
            },
            (None, Some(seen)) if (Some(seen.latest) > incident.limit) == (cause != AlarmCause::Below) => {
                format!("{} since {since}", wording::alarm::reading_in(incident, seen.latest, &state))
            }
            (None, Some(seen)) => {
                format!("{}, near or {state} since {since}", wording::alarm::value(incident, seen.latest))
            }
            // A total or a count has no duration.
            (Some(closing), _)
                if matches!(cause, AlarmCause::AllowanceUsedUp | AlarmCause::InstrumentsFail) =>
            {
                let end = self.ending(closing);
                if self.is_bad_news() { format!("{state}; {end}") } else { format!("{end}; was {state}") }
            }
            (Some(closing), _) => {
                let end = self.ending(closing);
                let peak = self.peak().map(|peak| format!(", peak {peak}")).unwrap_or_default();
                let TimeBeyond { from, until, ends_in_gap, is_interrupted } =
                    alarm.beyond.unwrap_or(TimeBeyond {
                        from: incident.since,
                        until: closing.until,
                        ends_in_gap: false,
                        is_interrupted: false,
                    });
                let length = elapsed(until.abs_diff(from));
                let doubt = if ends_in_gap { "at least " } else { "" };
                let breaks = if is_interrupted { " on and off" } else { "" };
                let past =
                    format!("{state}{breaks} for {doubt}{length} from {}{peak}", self.clock(from, now));
                if self.is_bad_news() { format!("was {past}; {end}") } else { format!("{end}; {past}") }
            }
        };
        // Omit the quantity for a temperature or a contact, because the value makes it obvious.
        let quantity = if cause == AlarmCause::MeanKineticTemperature {
            " (mean kinetic temperature)".to_owned()
        } else if incident.quantity == "temperature" || self.is_of_contact() {
            String::new()
        } else {
            format!(" ({})", printable(&incident.quantity))
        };
        let warning = if self.chatters && self.is_bad_news() { "alarm keeps coming back; " } else { "" };
        format!("{}{quantity}: {warning}{what}", self.name())
    }

    /// Says how the alarm has ended. Only a reading that the former settings would accept too is an all-clear.
    fn ending(&self, closing: Closing) -> String {
        let incident = &self.alarm().incident;
        let unit =
            self.requirement().and_then(|asked| asked.unit.clone()).unwrap_or_else(|| incident.unit.clone());
        let shown =
            |value| wording::alarm::value(&Incident { unit: unit.clone(), ..incident.clone() }, value);
        match (&self.edit, closing.value) {
            (Some(edit), Some(value)) => {
                format!("alarm ended by a change that {} made, now at {}", printable(&edit.by), shown(value))
            }
            (Some(edit), None) => format!("no longer watched, by a change that {} made", printable(&edit.by)),
            (None, None) => "no longer watched".to_owned(),
            (None, Some(value)) => {
                let recovery = match incident.topic.cause {
                    AlarmCause::NoData | AlarmCause::Overload => "reads again, at",
                    AlarmCause::Disagrees => "agrees again, at",
                    _ if self.is_of_contact() => "now",
                    _ => "back at",
                };
                let breach = if self.ends_out_of_limits() { ", which is out of limits" } else { "" };
                format!("{recovery} {}{breach}", shown(value))
            }
        }
    }

    fn requirement(&self) -> Option<&Requirement> {
        self.inquiry
            .plan
            .requirements
            .iter()
            .find(|asked| asked.id == self.alarm().incident.topic.requirement)
    }

    /// Returns whether the reading that has ended the alarm is out of limits. It may end a silence, or violate the
    /// opposite limit.
    pub(crate) fn ends_out_of_limits(&self) -> bool {
        if self.alarm().incident.topic.cause == AlarmCause::MeanKineticTemperature {
            return false;
        }
        let value = self.alarm().closing.and_then(|closing| closing.value);
        let Some((asked, value)) = self.requirement().zip(value) else { return false };
        asked.min.is_some_and(|min| value < min) || asked.max.is_some_and(|max| value > max)
    }

    pub(super) fn chatter_remark(&self) -> Option<String> {
        let remark =
            "Take this alarm as open until you are told that it has ended. Only worse crossings are told.";
        if self.chatters && self.is_bad_news() { Some(remark.to_owned()) } else { None }
    }

    fn is_of_contact(&self) -> bool {
        ContactWords::of_unit(&self.alarm().incident.unit).is_some()
    }

    /// Returns the reading that was farthest beyond the limit. A contact has only one such value.
    fn peak(&self) -> Option<String> {
        let alarm = self.alarm();
        if self.is_of_contact() {
            None
        } else {
            Some(wording::alarm::value(&alarm.incident, alarm.readings()?.peak))
        }
    }

    fn limits(&self) -> Option<String> {
        if self.is_of_contact() {
            return None;
        }
        let incident = &self.alarm().incident;
        let asked = self.requirement()?;
        let range = match (asked.min.map(plain), asked.max.map(plain)) {
            (Some(min), Some(max)) => format!("{min} to {max}"),
            (Some(min), None) => format!("at least {min}"),
            (None, max) => format!("at most {}", max?),
        };
        Some(with_unit(&range, asked.unit.as_ref().unwrap_or(&incident.unit)))
    }

    /// Returns the `in_total` of the requirement's allowances, if the alarm is about those.
    fn totals(&self) -> Option<String> {
        if self.alarm().incident.topic.cause != AlarmCause::AllowanceUsedUp {
            return None;
        }
        let totals = self.requirement()?.allow.iter().filter_map(|allowance| allowance.in_total);
        Some(Vec::from_iter(totals.map(duration)).join(", "))
    }

    pub(crate) fn paragraph(&self, pages: &str, now: Timestamp) -> String {
        let alarm = self.alarm();
        let incident = &self.alarm().incident;
        let last_before = if incident.topic.cause.is_breach() { None } else { incident.value };
        let lines = [
            Some(self.headline(now)),
            self.reason_to_repeat(),
            self.chatter_remark(),
            self.site.clone(),
            self.failure.as_ref().map(|failure| format!("Last error: {}", printable(failure))),
            self.limits().map(|limits| format!("Limits: {limits}")),
            self.totals().map(|totals| format!("Allowed in total: {totals}")),
            self.peak().map(|peak| format!("Peak: {peak}")),
            last_before
                .map(|value| format!("Last reading before: {}", wording::alarm::value(incident, value))),
            Some(format!("Watch: {}", printable(&self.inquiry.plan.name))),
            Some(match &alarm.acknowledgement {
                Some(signed) => format!("Acknowledged by {}: {}", printable(&signed.name), self.page(pages)),
                None => format!("Acknowledge: {}", self.page(pages)),
            }),
        ];
        Vec::from_iter(lines.into_iter().flatten()).join("\n")
    }
}
