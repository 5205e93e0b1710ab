//! Checks the fields for alarms and periods.

use super::Rules;
use crate::diagnostic::Code;
use crate::spec::MIN_PERIOD_HISTORY;
use crate::tree::{At, Path};

impl Rules<'_> {
    pub(super) fn monitoring(&mut self, body: At<'_>, path: &Path<'_>) {
        for field in ["alarms", "period"] {
            if let Some(at) = body.get(field) {
                self.needs_rounds(at, field, path);
            }
        }
        self.receivers(body, &path.key("alarms").key("notify"));
        let mut complain = |at, code, path: &Path<'_>, message: &str, help: &str| {
            self.push(at, code, path, message.to_owned(), Some(help.to_owned()));
        };
        if let Some(alarms) = body.get("alarms").filter(|_| body.get("requirements").is_none()) {
            let (message, help) = ("no alarm can open without a requirement", "add `requirements`");
            complain(alarms, Code::Conflict, &path.key("alarms"), message, help);
        }
        let Some(period) = body.get("period") else {
            if let Some(zone) = body.get("time_zone") {
                let help =
                    "add `period: day`, or leave it out; a source has its own parameter for its time zone";
                let message = "`time_zone` has no effect without `period`";
                complain(zone, Code::IgnoredField, &path.key("time_zone"), message, help);
            }
            return;
        };
        if body.get("time_zone").is_none() {
            let message = "a period begins at midnight, so it needs a time zone";
            let help = "add `time_zone: Europe/Berlin`, or `time_zone: UTC`";
            complain(period, Code::MissingField, &path.key("period"), message, help);
        }
        if body.get("belief").is_some() {
            let help = "ask the question as a requirement, or leave out `period`";
            complain(
                period,
                Code::Conflict,
                &path.key("period"),
                "a `belief` cannot be judged by periods",
                help,
            );
        }
        let is_short = |at: &At<'_>| at.unsigned().is_some_and(|rounds| rounds < MIN_PERIOD_HISTORY.into());
        if let Some(history) = body.at(&["execution", "history"]).filter(is_short) {
            let message =
                format!("an inquiry with periods needs a history of at least {MIN_PERIOD_HISTORY} rounds");
            let help = "leave it out; a period keeps all its readings in any case";
            complain(history, Code::OutOfRange, &path.key("execution").key("history"), &message, help);
        }
    }

    fn receivers(&mut self, body: At<'_>, path: &Path<'_>) {
        let routes = self.manifest.monitoring.iter().flat_map(|monitoring| &monitoring.receivers);
        let entries = body.at(&["alarms", "notify"]).into_iter().flat_map(At::items);
        for (index, (at, route)) in entries.zip(routes).enumerate().filter(|(_, (at, _))| at.is_map()) {
            let others =
                at.entries().map(At::key_text).filter(|field| !["receiver", "after"].contains(field));
            let mut faults = match route.inline() {
                Some(receiver) => receiver.faults(),
                None => others.map(|field| (field, "has no effect beside `receiver`".to_owned())).collect(),
            };
            if at.get("headers").is_some_and(|headers| headers.entries().any(|value| value.text().is_none()))
            {
                faults.push(("headers", "has a value that is no text; put it in quotes".to_owned()));
            }
            for (field, fault) in faults {
                let (place, code) =
                    at.get(field).map_or((at, Code::MissingField), |place| (place, Code::Conflict));
                self.push(place, code, &path.index(index).key(field), format!("`{field}` {fault}"), None);
            }
        }
    }

    /// The hysteresis must leave values at which an alarm closes.
    pub(super) fn alarm(&mut self, requirement: At<'_>, path: &Path<'_>) {
        let Some(alarm) = requirement.get("alarm") else { return };
        self.needs_rounds(alarm, "alarm", path);
        let number = |name| requirement.get(name).and_then(At::number);
        if let (Some(at), Some(min), Some(max)) = (alarm.get("hysteresis"), number("min"), number("max"))
            && at.number().is_some_and(|hysteresis| hysteresis > 0.0 && hysteresis >= max - min)
        {
            let message = "no value within the limits would close the alarm".to_owned();
            let help =
                "write a hysteresis that is smaller than the distance between `min` and `max`".to_owned();
            self.push(at, Code::Conflict, &path.key("alarm").key("hysteresis"), message, Some(help));
        }
    }

    fn needs_rounds(&mut self, at: At<'_>, field: &str, path: &Path<'_>) {
        if self.manifest.instruments.iter().all(|instrument| instrument.probe_interval.is_none()) {
            let message = format!("`{field}` is for continuous inquiries, and this one runs once");
            let help = "leave it out, or give an instrument a probeInterval".to_owned();
            self.push(at, Code::Conflict, &path.key(field), message, Some(help));
        }
    }
}
