//! Checks the fields for alarms and periods.

use super::Rules;
use crate::diagnostic::Code;
use crate::path::{Key, Path};
use crate::spec::{
    AlarmRule, Alarms, Derived, MIN_PERIOD_HISTORY, Manifest, Receiver, Requirement, WrittenExecution,
    WrittenMonitoring, WrittenRoute,
};
use crate::tree::At;

impl Rules<'_> {
    pub(super) fn monitoring(&mut self, body: At<'_>, path: &Path<'_>) {
        for field in [WrittenMonitoring::ALARMS, WrittenMonitoring::PERIOD] {
            if let Some(at) = body.get(field) {
                self.needs_rounds(at, field, path);
            }
        }
        self.receivers(body, &path.field(WrittenMonitoring::ALARMS).field(Alarms::NOTIFY));
        let mut complain = |at, code, path: &Path<'_>, message: &str, help: &str| {
            self.push(at, code, path, message.to_owned(), Some(help.to_owned()));
        };
        if let Some(alarms) = body.get(WrittenMonitoring::ALARMS)
            && body.get(Manifest::REQUIREMENTS).is_none()
            && body.get(Manifest::BELIEF).is_none()
        {
            let message = "no alarm can open without a requirement";
            let help = "add `requirements`";
            complain(alarms, Code::Conflict, &path.field(WrittenMonitoring::ALARMS), message, help);
        }
        let Some(period) = body.get(WrittenMonitoring::PERIOD) else {
            if let Some(zone) = body.get(WrittenMonitoring::TIME_ZONE)
                && body.get(WrittenMonitoring::ALARMS).is_none()
            {
                let help =
                    "add `period: day`, or leave it out; a source has its own parameter for its time zone";
                let message = "`time_zone` has no effect without `period` or `alarms`";
                complain(zone, Code::IgnoredField, &path.field(WrittenMonitoring::TIME_ZONE), message, help);
            }
            return;
        };
        if body.get(WrittenMonitoring::TIME_ZONE).is_none() {
            let message = "a period begins at midnight, so it needs a time zone";
            let help = "add `time_zone: Europe/Berlin`, or `time_zone: UTC`";
            complain(period, Code::MissingField, &path.field(WrittenMonitoring::PERIOD), message, help);
        }
        if body.get(Manifest::BELIEF).is_some() {
            let help = "ask the question as a requirement, or leave out `period`";
            complain(
                period,
                Code::Conflict,
                &path.field(WrittenMonitoring::PERIOD),
                "a `belief` cannot be judged by periods",
                help,
            );
        }
        let is_short = |at: &At<'_>| at.unsigned().is_some_and(|rounds| rounds < MIN_PERIOD_HISTORY.into());
        if let Some(history) = body.at(&[Manifest::EXECUTION, WrittenExecution::HISTORY]).filter(is_short) {
            let message =
                format!("an inquiry with periods needs a history of at least {MIN_PERIOD_HISTORY} rounds");
            let help = "leave it out; a period keeps all its readings in any case";
            complain(
                history,
                Code::OutOfRange,
                &path.field(Manifest::EXECUTION).field(WrittenExecution::HISTORY),
                &message,
                help,
            );
        }
    }

    fn receivers(&mut self, body: At<'_>, path: &Path<'_>) {
        let routes = self.manifest.monitoring.iter().flat_map(|monitoring| &monitoring.receivers);
        let entries = body.at(&[WrittenMonitoring::ALARMS, Alarms::NOTIFY]).into_iter().flat_map(At::items);
        for (index, (at, route)) in entries.zip(routes).enumerate().filter(|(_, (at, _))| at.is_map()) {
            let others = at
                .entries()
                .map(At::key_text)
                .filter(|field| ![WrittenRoute::RECEIVER.name(), WrittenRoute::AFTER.name()].contains(field));
            let mut faults = match route.inline() {
                Some(receiver) => receiver.faults(),
                None => others.map(|field| (field, "has no effect beside `receiver`".to_owned())).collect(),
            };
            if at
                .get(Receiver::HEADERS)
                .is_some_and(|headers| headers.entries().any(|value| value.text().is_none()))
            {
                faults.push((
                    Receiver::HEADERS.name(),
                    "has a value that is no text; put it in quotes".to_owned(),
                ));
            }
            for (field, fault) in faults {
                let (place, code) =
                    at.entry(field).map_or((at, Code::MissingField), |place| (place, Code::Conflict));
                self.push(place, code, &path.index(index).key(field), format!("`{field}` {fault}"), None);
            }
        }
    }

    /// Checks that an alarm about disagreement has the readings of several instruments to compare.
    pub(super) fn agreement_alarm(&mut self, body: At<'_>, requirement: At<'_>, path: &Path<'_>) {
        let Some(at) = requirement.at(&[Requirement::ALARM, AlarmRule::AGREE_WITHIN]) else { return };
        let quantity = requirement.get(Requirement::QUANTITY).and_then(At::text);
        let mut formulas = body.get(Manifest::DERIVED).into_iter().flat_map(At::items);
        let is_derived = formulas.any(|one| one.get(Derived::QUANTITY).and_then(At::text) == quantity);
        let instruments = requirement.get(Requirement::INSTRUMENTS).or(body.get(Manifest::INSTRUMENTS));
        let (message, help) = if is_derived {
            ("no instrument reads a derived quantity", "compare the quantities of its formula instead")
        } else if instruments.is_some_and(|list| list.items().count() == 1) {
            (
                "one instrument has nothing to disagree with",
                "add another instrument, or remove `agree_within`",
            )
        } else {
            return;
        };
        let path = path.field(Requirement::ALARM);
        self.push(
            at,
            Code::Conflict,
            &path.field(AlarmRule::AGREE_WITHIN),
            message.to_owned(),
            Some(help.to_owned()),
        );
    }

    /// Checks a requirement's alarm. The hysteresis must be small enough that some value can close the alarm.
    pub(super) fn alarm(&mut self, requirement: At<'_>, path: &Path<'_>) {
        let Some(alarm) = requirement.get(Requirement::ALARM) else { return };
        self.needs_rounds(alarm, Requirement::ALARM, path);
        let number = |key| requirement.get(key).and_then(At::number);
        if let (Some(at), Some(min), Some(max)) =
            (alarm.get(AlarmRule::HYSTERESIS), number(Requirement::MIN), number(Requirement::MAX))
            && at.number().is_some_and(|hysteresis| hysteresis > 0.0 && hysteresis >= max - min)
        {
            let message = "no value within the limits would close the alarm".to_owned();
            let help =
                "write a hysteresis that is smaller than the distance between `min` and `max`".to_owned();
            self.push(
                at,
                Code::Conflict,
                &path.field(Requirement::ALARM).field(AlarmRule::HYSTERESIS),
                message,
                Some(help),
            );
        }
    }

    fn needs_rounds(&mut self, at: At<'_>, field: Key, path: &Path<'_>) {
        if self.manifest.instruments.iter().all(|instrument| instrument.probe_interval.is_none()) {
            let message = format!("`{field}` is for continuous inquiries, and this one runs once");
            let help = "leave it out, or give an instrument a probeInterval".to_owned();
            self.push(at, Code::Conflict, &path.field(field), message, Some(help));
        }
    }
}
