//! Decides one entry of a step's `expect`, and finds the values of the names in it.

use inquisitor_manifest::placeholder::{Amount, fill_text, step_and_quantity};
use inquisitor_manifest::spec::{DEFAULT_RISK, DecisionRule, Expectation, InputValue, Requirement};
use inquisitor_manifest::whole_match;
use inquisitor_model::finding::{CheckDoubt, CheckFinding, Decision, Unjudged};
use inquisitor_model::reading::{Value, is_overload};
use inquisitor_model::reserved::Reserved;
use inquisitor_model::units::{Converter, convert};
use inquisitor_values::text::shorten;

use super::StepJudge;
use super::results::backwards;

/// The most characters that a finding has of a text.
const MAX_TEXT: usize = 200;

impl StepJudge<'_> {
    pub(super) fn check(&self, position: usize, quantity: &str, expectation: &Expectation) -> CheckFinding {
        let step = &self.plan.steps[position];
        let mut check = CheckFinding {
            step: step.name.clone(),
            point: step.point.map(|point| point + 1),
            instrument: step.action.instrument().map(Into::into),
            quantity: quantity.to_owned(),
            unit: expectation.unit.clone(),
            decision: Decision::Undecided,
            ..CheckFinding::default()
        };
        if let Err(doubt) = self.decide(position, expectation, &mut check) {
            check.reason_detail = Some(doubt);
        }
        if expectation.is_of_bench() && check.decision == Decision::DoesNotConform {
            check.decision = Decision::Undecided;
            check.reason_detail = Some(CheckDoubt::BenchFault);
        }
        check
    }

    fn decide(
        &self,
        position: usize,
        expectation: &Expectation,
        check: &mut CheckFinding,
    ) -> Result<(), CheckDoubt> {
        let mut values = Vec::new();
        for name in expectation.names() {
            values.push(self.named_value(position, name).ok_or_else(|| no_limit(name))?);
        }
        let escaped =
            Vec::from_iter(values.iter().map(|one| InputValue::new(&one.name, regex::escape(&one.text()))));
        check.matches = expectation.matches.as_ref().map(|pattern| fill_text(pattern, &escaped));
        check.equals = expectation.equals.as_ref().map(|text| fill_text(text, &values));
        let is_text = self.is_text(position, &check.quantity);
        if check.matches.is_some() || (is_text && expectation.min.is_none() && expectation.max.is_none()) {
            return self.compare_texts(position, check);
        }
        let has_only_names =
            expectation.min.iter().chain(&expectation.max).all(|limit| matches!(limit, Amount::Name(_)));
        if check.unit.is_none() && has_only_names && values.iter().all(|value| unit_of(value).is_some()) {
            check.unit = values.first().and_then(|value| value.unit.clone());
        }
        if check.unit.is_none() && values.iter().any(|value| unit_of(value).is_some()) {
            check.unit = Some(
                self.judge_number(position, &Requirement::without_limits(&check.quantity))?.finding.unit,
            );
        }
        let limit = |amount: &Amount| number_of(amount, &values, check.unit.as_deref());
        let mut asked =
            Requirement { unit: check.unit.clone(), ..Requirement::without_limits(&check.quantity) };
        if let Some(written) = &expectation.equals {
            let text = check.equals.as_deref().unwrap_or_default();
            asked.min = match (boolean(text), Amount::parse(written)) {
                // Most drivers read a contact as 0 or 1.
                (Some(is_on), _) => Some(f64::from(u8::from(is_on))),
                (None, Some(amount)) if Amount::parse(text).is_some() => Some(limit(&amount)?),
                _ => return self.compare_texts(position, check),
            };
            asked.max = asked.min;
        } else {
            asked.min = expectation.min.as_ref().map(limit).transpose()?;
            asked.max = expectation.max.as_ref().map(limit).transpose()?;
            asked.decision = expectation.decision.unwrap_or(DecisionRule::GuardBand { risk: DEFAULT_RISK });
            check.min = asked.min;
            check.max = asked.max;
        }
        self.compare_numbers(position, asked, expectation.decision.is_some(), check)
    }

    fn compare_numbers(
        &self,
        position: usize,
        asked: Requirement,
        has_stated_rule: bool,
        check: &mut CheckFinding,
    ) -> Result<(), CheckDoubt> {
        let mut judged = self.judge_number(position, &asked)?;
        if judged.uncertainty().is_none() && !has_stated_rule && judged.finding.risk.is_some() {
            judged = self
                .judge_number(position, &Requirement { decision: DecisionRule::SimpleAcceptance, ..asked })?;
        }
        let finding = &judged.finding;
        let unit = check.unit.get_or_insert_with(|| finding.unit.clone());
        let shown =
            Converter::between(&finding.unit, unit).map_err(|cause| CheckDoubt::WrongUnit { cause })?;
        if let Some(worst) = judged.check()
            && let Some(value) = worst.value.filter(|value| shown.value(*value).is_finite())
        {
            let width = |width: f64| Some(shown.uncertainty(value, width)).filter(|width| width.is_finite());
            check.value = Some(InputValue::of_number("", rounded(shown.value(value))).value);
            check.is_overload =
                judged.has_overload && worst.standard_uncertainty.is_none_or(|stated| stated == 0.0);
            if !check.is_overload {
                check.standard_uncertainty = worst.standard_uncertainty.and_then(width);
                check.guard_band = finding.risk.and(finding.subjects[0].guard_band).and_then(width);
            }
        }
        check.decision = finding.decision;
        judged.doubt().map_or(Ok(()), Err)
    }

    fn compare_texts(&self, position: usize, check: &mut CheckFinding) -> Result<(), CheckDoubt> {
        let texts = self.texts(position, &check.quantity).map_err(|cause| CheckDoubt::Unjudged { cause })?;
        let pattern = check
            .matches
            .as_deref()
            .map(|pattern| whole_match(pattern).map_err(|_| no_limit(pattern)))
            .transpose()?;
        let expected = check.equals.as_deref().unwrap_or_default();
        let fits = |one: &InputValue| match (&pattern, one.value.as_bool()) {
            (Some(pattern), _) => pattern.is_match(&one.text()),
            _ if check.equals.is_none() => true,
            (None, Some(is_on)) => state(expected) == Some(is_on),
            (None, None) if boolean(expected).is_some() => state(&one.text()) == boolean(expected),
            (None, None) => one.text() == expected,
        };
        let wrong = texts.iter().find(|one| !fits(one));
        let shown = &wrong.unwrap_or(&texts[0]).value;
        check.value =
            Some(shown.as_str().map_or_else(|| shown.clone(), |text| shorten(text, MAX_TEXT).into()));
        if wrong.is_none()
            && check.instrument.as_ref().is_some_and(|id| self.losses.beyond(id, None).next().is_some())
        {
            return Err(CheckDoubt::Lost);
        }
        check.decision = if wrong.is_some() { Decision::DoesNotConform } else { Decision::Conforms };
        Ok(())
    }

    fn is_text(&self, position: usize, quantity: &str) -> bool {
        self.results.readings(position, quantity).iter().any(|reading| reading.value.as_f64().is_none())
    }

    /// Returns each reading of a quantity as it was read. There is at least one.
    fn texts(&self, position: usize, quantity: &str) -> Result<Vec<InputValue>, Unjudged> {
        self.results.check_measured(&self.plan, position, quantity)?;
        let missing = Unjudged::NotMeasured {
            step: self.plan.steps[position].name.clone(),
            quantity: quantity.to_owned(),
        };
        let mut texts = Vec::new();
        for reading in self.results.readings(position, quantity) {
            let is_trusted =
                reading.confidence > 0.0 && reading.confidence >= self.plan.arbitration.minimum_confidence;
            texts.push(match &reading.value {
                _ if Reserved(&reading.attributes).is_missing() || !is_trusted => return Err(missing),
                Value::Text(text) => InputValue::new(quantity, text.trim()),
                Value::Boolean(is_on) => InputValue::new(quantity, *is_on),
                Value::Integer(integer) => InputValue::new(quantity, *integer),
                Value::Number(number) if !is_overload(*number) => InputValue::of_number(quantity, *number),
                Value::Number(_) | Value::Bytes(_) => return Err(missing),
            });
        }
        if texts.is_empty() { Err(missing) } else { Ok(texts) }
    }

    /// Returns the value that an input, a variable or an earlier reading has at a step.
    pub(super) fn named_value(&self, position: usize, name: &str) -> Option<InputValue> {
        let plan = &*self.plan;
        let Some((step, quantity)) = step_and_quantity(name) else {
            let variables =
                plan.steps[position].point.map(|point| plan.points[point].values()).unwrap_or_default();
            return plan.inputs.iter().chain(&variables).find(|value| value.name == name).cloned();
        };
        let source =
            backwards(plan, position).skip(1).find(|earlier| plan.steps[*earlier].written_name() == step)?;
        if !self.results.is_completed(source) {
            return None;
        }
        if self.is_text(source, quantity) {
            let mut texts = self.texts(source, quantity).ok()?;
            texts.dedup();
            let [only] = texts.as_slice() else { return None };
            return Some(InputValue::new(name, only.value.clone()));
        }
        let judged = self.judge_number(source, &Requirement::without_limits(quantity)).ok()?;
        if judged.has_exclusion || judged.doubt().is_some() {
            return None;
        }
        let mean = judged
            .point
            .as_ref()?
            .values
            .iter()
            .find(|value| value.quantity == quantity)
            .map(|mean| mean.value);
        // The values of a point leave out the operator's answer, which is a single number.
        let value = mean.or(judged.check()?.value)?;
        Some(InputValue { unit: Some(judged.finding.unit), ..InputValue::of_number(name, rounded(value)) })
    }
}

/// Returns a limit in `unit`. `values` has the value of its name.
fn number_of(amount: &Amount, values: &[InputValue], unit: Option<&str>) -> Result<f64, CheckDoubt> {
    let name = match amount {
        Amount::Number(number) => return Ok(*number),
        Amount::Name(name) => name,
    };
    let named = values.iter().find(|value| value.name == *name).ok_or_else(|| no_limit(name))?;
    let Some(Amount::Number(mut number)) = Amount::parse(&named.text()) else { return Err(no_limit(name)) };
    if let Some((own, unit)) = unit_of(named).zip(unit) {
        number = rounded(convert(number, own, unit).map_err(|cause| CheckDoubt::WrongUnit { cause })?);
    }
    if number.is_finite() { Ok(number) } else { Err(no_limit(name)) }
}

fn unit_of(value: &InputValue) -> Option<&str> {
    value.unit.as_deref().filter(|unit| *unit != "1")
}

fn boolean(text: &str) -> Option<bool> {
    text.to_ascii_lowercase().parse().ok()
}

/// Reads the state of a switch, as SCPI devices write it.
fn state(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "1" | "on" => Some(true),
        "0" | "off" => Some(false),
        other => boolean(other),
    }
}

fn no_limit(name: &str) -> CheckDoubt {
    CheckDoubt::NoLimit { name: name.to_owned() }
}

/// Removes the rounding errors of the arithmetic, so that a device gets 0.3 and not 0.30000000000000004.
fn rounded(number: f64) -> f64 {
    if number.fract() == 0.0 { number } else { format!("{number:.11e}").parse().unwrap_or(number) }
}
