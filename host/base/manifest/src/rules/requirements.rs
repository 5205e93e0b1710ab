//! Checks that a requirement does not contradict itself.

use std::collections::HashMap;

use super::Rules;
use crate::declare::{Declared, ValueKind, date};
use crate::diagnostic::{Code, Diagnostic};
use crate::path::Path;
use crate::spec::{
    Allowance, Decision, DecisionRuleName, Extent, Manifest, Requirement, WarningLimits, Within,
};
use crate::tree::At;

impl Rules<'_> {
    /// Report requirements that contradict themselves.
    pub(super) fn requirements(&mut self, body: At<'_>, path: &Path<'_>) {
        let Some(list) = body.get(Manifest::REQUIREMENTS) else { return };
        let path = path.field(Manifest::REQUIREMENTS);
        let mut ids: HashMap<&str, At<'_>> = HashMap::new();
        for (index, requirement) in list.items().enumerate() {
            let path = path.index(index);
            if let Some((at, id)) = requirement.get(Requirement::ID).and_then(|at| Some((at, at.text()?))) {
                match ids.get(id) {
                    Some(first) => {
                        self.duplicate(at, *first, &path.field(Requirement::ID), "requirement id", id);
                    }
                    None => {
                        ids.insert(id, at);
                    }
                }
            }
            self.range(requirement, Requirement::MIN, Requirement::MAX, &path);
            self.groups(requirement, Requirement::INSTRUMENTS, &path);
            self.period(requirement, &path);
            self.recorded_period(requirement, &path);
            self.allowances(requirement, &path);
            self.within(requirement, &path);
            self.warning(requirement, &path);
            self.alarm(requirement, &path);
            self.agreement_alarm(body, requirement, &path);
            if let Some(rule) = requirement.at(&[Requirement::DECISION, Decision::RULE])
                && DecisionRuleName::read(rule) == Some(DecisionRuleName::SimpleAcceptance)
                && let Some(risk) = requirement.at(&[Requirement::DECISION, Decision::RISK])
            {
                let path = path.field(Requirement::DECISION);
                let message = "`risk` has no effect: simple acceptance does not bound it".to_owned();
                let help = Some("leave it out, or write `rule: guard_band`".to_owned());
                self.push(risk, Code::IgnoredField, &path.field(Decision::RISK), message, help);
            }
        }
    }

    fn within(&mut self, requirement: At<'_>, path: &Path<'_>) {
        let Some(at) = requirement.get(Requirement::WITHIN) else { return };
        let path = path.field(Requirement::WITHIN);
        let has = |field| at.get(field).is_some();
        let (message, help) =
            if requirement.get(Requirement::MIN).or(requirement.get(Requirement::MAX)).is_some() {
                (
                    "`within` sets both limits, so it cannot have `min` or `max` beside it",
                    "write two requirements",
                )
            } else if has(Within::PERCENT) && !has(Within::OF) && !has(Within::AROUND) {
                ("`percent` does not say of what", "name a variable, such as `of: setpoint`")
            } else if has(Within::OF) && !has(Within::PERCENT) {
                (
                    "`of` has no effect without `percent`",
                    "add `percent`, or write `around` for the middle of the limits",
                )
            } else {
                return;
            };
        self.push(at, Code::Conflict, &path, message.to_owned(), Some(help.to_owned()));
    }

    fn period(&mut self, requirement: At<'_>, path: &Path<'_>) {
        let instant = |key| {
            let at = requirement.get(key)?;
            Some((at, date().read(at)?))
        };
        let (Some((from_at, from)), Some((until_at, until))) =
            (instant(Requirement::FROM), instant(Requirement::UNTIL))
        else {
            return;
        };
        if until <= from {
            let message = "the period ends before it begins";
            let span = until_at.span();
            let found = Diagnostic::new(
                until_at.source(),
                Code::Conflict,
                span,
                path.field(Requirement::UNTIL),
                message,
            );
            self.diagnostics.push(found.related(from_at.source(), from_at.span(), "it begins here"));
        }
    }

    /// Refuses `period: recorded` in a continuous inquiry. The period of such an inquiry starts at its
    /// submission, regardless of what its instruments have recorded.
    fn recorded_period(&mut self, requirement: At<'_>, path: &Path<'_>) {
        let Some(at) =
            requirement.get(Requirement::PERIOD).filter(|at| Extent::read(*at) == Some(Extent::Recorded))
        else {
            return;
        };
        if self.manifest.instruments.iter().any(|instrument| instrument.probe_interval.is_some()) {
            let message = "`recorded` is for finished records, and this inquiry is continuous".to_owned();
            let help = "leave out `period`, or every `probeInterval`".to_owned();
            self.push(at, Code::Conflict, &path.field(Requirement::PERIOD), message, Some(help));
        }
    }

    /// Checks a requirement's warning limits. They must lie within the requirement's own limits. They also
    /// need a continuous inquiry, because only a continuous inquiry has a current state.
    fn warning(&mut self, requirement: At<'_>, path: &Path<'_>) {
        let Some(warning) = requirement.get(Requirement::WARNING) else { return };
        let path = path.field(Requirement::WARNING);
        self.range(warning, WarningLimits::MIN, WarningLimits::MAX, &path);
        let limit = |key| requirement.get(key).and_then(At::number);
        for field in [WarningLimits::MIN, WarningLimits::MAX] {
            let Some((at, value)) = warning.get(field).and_then(|at| Some((at, at.number()?))) else {
                continue;
            };
            if limit(Requirement::MIN).is_some_and(|min| value <= min)
                || limit(Requirement::MAX).is_some_and(|max| value >= max)
            {
                let message = format!("the warning limit {value} is not inside the requirement's limits");
                let help = "write a value between the requirement's `min` and `max`".to_owned();
                self.push(at, Code::Conflict, &path.field(field), message, Some(help));
            }
        }
        if self.manifest.instruments.iter().all(|instrument| instrument.probe_interval.is_none()) {
            let message = "`warning` has no effect: only a continuous inquiry has a present state".to_owned();
            let help = "leave it out, or give an instrument a probeInterval".to_owned();
            self.push(warning, Code::IgnoredField, &path, message, Some(help));
        }
    }

    /// Checks that each allowance (a permitted excursion in `allow`) extends beyond the required range.
    /// Otherwise it would permit nothing.
    fn allowances(&mut self, requirement: At<'_>, path: &Path<'_>) {
        let Some(list) = requirement.get(Requirement::ALLOW) else { return };
        let path = path.field(Requirement::ALLOW);
        for (index, allowance) in list.items().enumerate() {
            let path = path.index(index);
            let is_precise = allowance.get(Allowance::PER_EXCURSION).is_some()
                || allowance.get(Allowance::IN_TOTAL).is_some();
            if let Some(at) = allowance.get(Allowance::LONGEST)
                && is_precise
            {
                let message = "`for` does not say which duration it limits".to_owned();
                let help = "write `per_excursion` or `in_total` in its place".to_owned();
                self.push(at, Code::Conflict, &path.field(Allowance::LONGEST), message, Some(help));
            }
            for (field, limit, beyond) in
                [(Allowance::UP_TO, Requirement::MAX, 1.0), (Allowance::DOWN_TO, Requirement::MIN, -1.0)]
            {
                let Some(at) = allowance.get(field) else { continue };
                let Some(bound) = at.number() else { continue };
                let message = match requirement.get(limit).and_then(At::number) {
                    Some(limit_value) if beyond * (bound - limit_value) > 0.0 => continue,
                    Some(limit_value) => {
                        format!("{field} {bound} permits nothing: {limit} is {limit_value} already")
                    }
                    None => format!("{field} {bound} permits nothing: the requirement has no {limit}"),
                };
                self.push(at, Code::Conflict, &path.field(field), message, None);
            }
        }
    }
}
