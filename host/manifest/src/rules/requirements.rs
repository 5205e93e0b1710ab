//! Checks that a requirement does not contradict itself.

use std::collections::HashMap;

use super::Rules;
use crate::diagnostic::{Code, Diagnostic};
use crate::tree::{At, Path};

impl Rules<'_> {
    /// Report requirements that contradict themselves.
    pub(super) fn requirements(&mut self, body: At<'_>, path: &Path<'_>) {
        let Some(list) = body.get("requirements") else { return };
        let path = path.key("requirements");
        let mut ids: HashMap<&str, At<'_>> = HashMap::new();
        for (index, requirement) in list.items().enumerate() {
            let path = path.index(index);
            if let Some((at, id)) = requirement.get("id").and_then(|at| Some((at, at.text()?))) {
                match ids.get(id) {
                    Some(first) => self.duplicate(at, *first, &path.key("id"), "requirement id", id),
                    None => {
                        ids.insert(id, at);
                    }
                }
            }
            self.range(requirement, &path);
            self.groups(requirement, "instruments", &path);
            self.period(requirement, &path);
            self.recorded_period(requirement, &path);
            self.allowances(requirement, &path);
            self.warning(requirement, &path);
            self.alarm(requirement, &path);
            if let Some(rule) = requirement.at(&["decision", "rule"])
                && rule.text() == Some("simple_acceptance")
                && let Some(risk) = requirement.at(&["decision", "risk"])
            {
                let path = path.key("decision");
                let message = "`risk` has no effect: simple acceptance does not bound it".to_owned();
                let help = Some("leave it out, or write `rule: guard_band`".to_owned());
                self.push(risk, Code::IgnoredField, &path.key("risk"), message, help);
            }
        }
    }

    fn period(&mut self, requirement: At<'_>, path: &Path<'_>) {
        let instant = |key| {
            let at = requirement.get(key)?;
            Some((at, crate::units::instant(at.text()?)?))
        };
        let (Some((from_at, from)), Some((until_at, until))) = (instant("from"), instant("until")) else {
            return;
        };
        if until <= from {
            let message = "the period ends before it begins";
            let span = until_at.span();
            let found = Diagnostic::new(until_at.source(), Code::Conflict, span, path.key("until"), message);
            self.diagnostics.push(found.related(from_at.source(), from_at.span(), "it begins here"));
        }
    }

    /// A continuous inquiry is judged from its submission on, whatever its instruments have recorded.
    fn recorded_period(&mut self, requirement: At<'_>, path: &Path<'_>) {
        let Some(at) = requirement.get("period").filter(|at| at.text() == Some("recorded")) else { return };
        if self.manifest.instruments.iter().any(|instrument| instrument.probe_interval.is_some()) {
            let message = "`recorded` is for finished records, and this inquiry is continuous".to_owned();
            let help = "leave out `period`, or every `probeInterval`".to_owned();
            self.push(at, Code::Conflict, &path.key("period"), message, Some(help));
        }
    }

    /// Warning limits must lie within the requirement's limits, and only a continuous inquiry has a present state.
    fn warning(&mut self, requirement: At<'_>, path: &Path<'_>) {
        let Some(warning) = requirement.get("warning") else { return };
        let path = path.key("warning");
        self.range(warning, &path);
        let limit = |name| requirement.get(name).and_then(At::number);
        for field in ["min", "max"] {
            let Some((at, value)) = warning.get(field).and_then(|at| Some((at, at.number()?))) else {
                continue;
            };
            if limit("min").is_some_and(|min| value <= min) || limit("max").is_some_and(|max| value >= max) {
                let message = format!("the warning limit {value} is not inside the requirement's limits");
                let help = "write a value between the requirement's `min` and `max`".to_owned();
                self.push(at, Code::Conflict, &path.key(field), message, Some(help));
            }
        }
        if self.manifest.instruments.iter().all(|instrument| instrument.probe_interval.is_none()) {
            let message = "`warning` has no effect: only a continuous inquiry has a present state".to_owned();
            let help = "leave it out, or give an instrument a probeInterval".to_owned();
            self.push(warning, Code::IgnoredField, &path, message, Some(help));
        }
    }

    /// A permitted excursion must lead out of the required range; otherwise it permits nothing.
    fn allowances(&mut self, requirement: At<'_>, path: &Path<'_>) {
        let Some(list) = requirement.get("allow") else { return };
        let path = path.key("allow");
        for (index, allowance) in list.items().enumerate() {
            let path = path.index(index);
            let is_precise = ["per_excursion", "in_total"].iter().any(|field| allowance.get(field).is_some());
            if let Some(at) = allowance.get("for").filter(|_| is_precise) {
                let message = "`for` does not say which duration it limits".to_owned();
                let help = "write `per_excursion` or `in_total` in its place".to_owned();
                self.push(at, Code::Conflict, &path.key("for"), message, Some(help));
            }
            for (field, limit, beyond) in [("up_to", "max", 1.0), ("down_to", "min", -1.0)] {
                let Some(at) = allowance.get(field) else { continue };
                let Some(bound) = at.number() else { continue };
                let message = match requirement.get(limit).and_then(At::number) {
                    Some(limit_value) if beyond * (bound - limit_value) > 0.0 => continue,
                    Some(limit_value) => {
                        format!("{field} {bound} permits nothing: {limit} is {limit_value} already")
                    }
                    None => format!("{field} {bound} permits nothing: the requirement has no {limit}"),
                };
                self.push(at, Code::Conflict, &path.key(field), message, None);
            }
        }
    }
}
