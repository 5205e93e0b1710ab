//! Expressions: a condition in CEL that a reading and its neighbours must satisfy.
//!
//! [`super::language`] describes the available names, and the readings to which an expression applies.
//! Neighbours are chosen from the readings that earlier axioms did not exclude. A reading remains a neighbour
//! even if this axiom excludes it, so the order of evaluation does not matter. If an expression fails or
//! returns something other than true or false, the axiom was not shown to hold. The reading is then excluded
//! with the error's text.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use cel::common::types::{CelDouble, CelInt, CelNull, CelString};
use cel::common::value::CowVal;
use cel::context::VariableResolver;
use inquisitor_model::finding::{EvaluationError, NotApplied, Rule};
use inquisitor_model::reading::Value;
use inquisitor_values::TimeSpan;
use inquisitor_values::text::shorten;

use super::language::{Compiled, with_stack};
use super::metered::{MAX_STEPS, Unevaluated, stable_message};
use crate::exclusions::Judged;
use crate::groups::{Group, Moments, by_instrument, group, mean_value, of_quantity};
use crate::table::{Place, Row, Table};

/// Longest error text that is kept.
const MAX_ERROR_CHARS: usize = 200;

/// The maximum number of evaluation steps for all expressions of a finding together. A comparison takes one
/// or two steps for each reading.
const MAX_STEPS_IN_ALL: u64 = 1_000_000_000;

/// Excludes the readings for which an expression is not true. If `stop` is set, this returns early, and
/// `judged` must not be used.
pub(super) fn judge(
    table: &Table<'_>,
    units: &[Option<&str>],
    expressions: &[(usize, &str)],
    judged: &mut Judged,
    stop: &AtomicBool,
) {
    if expressions.is_empty() {
        return;
    }
    let done = with_stack(|| {
        let mut steps = MAX_STEPS_IN_ALL;
        for (at, text) in expressions {
            one(table, units, *at, text, judged, &mut steps, stop);
        }
    });
    if let Err(error) = done {
        let error = EvaluationError::InvalidExpression { error };
        // The evaluation thread failed, so no expression was shown to hold. Exclude all remaining readings.
        for (at, text) in expressions {
            let rule = judged.rule(Some(*at), Rule::Expression { expression: (*text).to_owned() });
            for row in table.rows() {
                if judged.survives(row) {
                    judged.exclude_unevaluated(row, rule, &error);
                }
            }
        }
    }
}

fn one(
    table: &Table<'_>,
    units: &[Option<&str>],
    at: usize,
    text: &str,
    judged: &mut Judged,
    steps: &mut u64,
    stop: &AtomicBool,
) {
    let rule = judged.rule(Some(at), Rule::Expression { expression: text.to_owned() });
    let compiled = match Compiled::new(text) {
        Ok(compiled) => compiled,
        Err(error) => {
            let error = EvaluationError::InvalidExpression { error };
            // There is no way to tell which readings an invalid expression applies to, so all readings are
            // excluded.
            for row in table.rows().filter(|row| judged.survives(*row)).collect::<Vec<_>>() {
                judged.exclude_unevaluated(row, rule, &error);
            }
            return;
        }
    };
    let mut named = Vec::with_capacity(compiled.quantities.len());
    for name in &compiled.quantities {
        match table.quantity_named(name) {
            Some(quantity) => named.push((name.as_str(), quantity)),
            None => {
                judged
                    .notes
                    .push(NotApplied::ExpressionWithoutReadings { axiom: at, quantity: name.clone() });
                return;
            }
        }
    }
    let groups = group(table, |row| judged.survives(row));
    for (quantity, name) in (0..).zip(&table.quantities) {
        if !compiled.speaks_of_all && !named.iter().any(|(_, one)| *one == quantity) {
            continue;
        }
        let own = of_quantity(&groups, quantity);
        let others = if compiled.uses_others { Some(Others::of(table, own)) } else { None };
        for group in own {
            let neighbours: Vec<Neighbour<'_>> = named
                .iter()
                .filter(|(_, other)| *other != quantity)
                .map(|(name, other)| Neighbour::of(table, &groups, name, *other, group.instrument))
                .collect();
            let unit = units[quantity as usize].unwrap_or("1");
            let mut last_of_channels = BTreeMap::new();
            for row in &group.rows {
                if stop.load(Ordering::Relaxed) {
                    return;
                }
                let previous = last_of_channels.insert(table.channel(*row), *row);
                if compiled.uses_previous && previous.is_none() {
                    continue;
                }
                let mut bound = Vec::with_capacity(named.len());
                if named.iter().any(|(_, one)| *one == quantity) {
                    bound.push((*name, *row));
                }
                bound.extend(neighbours.iter().filter_map(|one| Some((one.name, one.at(table, *row)?))));
                if bound.len() < named.len() {
                    continue;
                }
                let scope = Scope {
                    table,
                    row: *row,
                    unit,
                    previous,
                    bound: &bound,
                    others: others.as_ref().map(|others| others.without(table, *row)),
                };
                let holds = if *steps == 0 {
                    Err(EvaluationError::StepsUsedUp { limit: MAX_STEPS_IN_ALL })
                } else {
                    evaluate(&compiled, &scope)
                };
                *steps = steps.saturating_sub(compiled.metered.steps());
                // The groups were formed beforehand, so an excluded reading stays a neighbour of the others.
                match holds {
                    Ok(true) => {}
                    Ok(false) => judged.exclude(*row, rule, None),
                    Err(error) => judged.exclude_unevaluated(*row, rule, &error),
                }
            }
        }
    }
}

/// Whether the expression is true for the reading.
fn evaluate(compiled: &Compiled, scope: &Scope<'_, '_>) -> Result<bool, EvaluationError> {
    match compiled.metered.evaluate(scope) {
        Ok(cel::Value::Bool(holds)) => Ok(holds),
        Ok(other) => Err(EvaluationError::NotBoolean { result_type: other.type_of().to_string() }),
        Err(Unevaluated::Steps) => Err(EvaluationError::TooManySteps { limit: MAX_STEPS }),
        Err(Unevaluated::Error(error)) => {
            let message = shorten(&stable_message(&error), MAX_ERROR_CHARS);
            Err(EvaluationError::Interpreter { message })
        }
    }
}

/// The readings of another quantity that the expression refers to, taken by the same instrument.
struct Neighbour<'g> {
    name: &'g str,
    group: Option<&'g Group>,
    /// The maximum time difference at which a reading counts as simultaneous. It is half the median interval
    /// between the readings of `group`, or zero if the group has only one timestamp.
    tolerance: TimeSpan,
}

impl<'g> Neighbour<'g> {
    fn of(table: &Table<'_>, groups: &'g [Group], name: &'g str, quantity: u32, instrument: u32) -> Self {
        let group = of_quantity(groups, quantity).iter().find(|group| group.instrument == instrument);
        let tolerance =
            group.and_then(|group| group.interval(table)).map_or(TimeSpan::ZERO, |interval| interval / 2);
        Self { name, group, tolerance }
    }

    /// Returns the reading of this neighbouring quantity at the same moment as `row`. The first of these that
    /// exists is used:
    /// 1. a reading with the same time,
    /// 2. the nearest reading within the tolerance,
    /// 3. the group's only reading, if it comes from the same step as `row`.
    fn at(&self, table: &Table<'_>, row: Row) -> Option<Row> {
        let group = self.group?;
        group.nearest(table, table.time[row as usize], self.tolerance).or_else(|| {
            match group.rows.as_slice() {
                [only] if table.source[*only as usize] == table.source[row as usize] => Some(*only),
                _ => None,
            }
        })
    }
}

/// The data behind the `others` variable: each instrument's value of one quantity at each moment.
struct Others {
    moments: Vec<Vec<(u32, MomentValue)>>,
    /// The index of each row's moment. It is set only for rows of this quantity.
    moment_of: Vec<u32>,
}

/// An instrument's value at one moment: the mean of its readings, or its last reading if not all of them are
/// numbers.
#[derive(Clone, Copy)]
enum MomentValue {
    Number(f64),
    Row(Row),
}

impl Others {
    fn of(table: &Table<'_>, groups: &[Group]) -> Self {
        let mut moments = Vec::new();
        let mut moment_of = vec![u32::MAX; table.len()];
        for moment in Moments::of(table, groups).iter() {
            let at = u32::try_from(moments.len()).unwrap_or(u32::MAX);
            for row in moment {
                moment_of[*row as usize] = at;
            }
            moments.push(
                by_instrument(table, moment)
                    .map(|rows| {
                        let all_numbers = rows.iter().all(|row| table.numeric[*row as usize]);
                        let said = match rows.last() {
                            Some(last) if !all_numbers => MomentValue::Row(*last),
                            _ => MomentValue::Number(mean_value(table, rows)),
                        };
                        (rows.first().map_or(0, |row| table.instrument(*row)), said)
                    })
                    .collect(),
            );
        }
        Self { moments, moment_of }
    }

    fn without(&self, table: &Table<'_>, row: Row) -> Vec<cel::Value> {
        let own = table.instrument(row);
        let moment = self.moments.get(self.moment_of[row as usize] as usize);
        moment
            .into_iter()
            .flatten()
            .filter(|(instrument, _)| *instrument != own)
            .map(|(_, said)| match said {
                MomentValue::Number(number) => cel::Value::Float(*number),
                MomentValue::Row(row) => to_cel(table, *row),
            })
            .collect()
    }
}

/// Resolves the variables of an expression for one reading.
struct Scope<'t, 'a> {
    table: &'t Table<'a>,
    row: Row,
    unit: &'t str,
    previous: Option<Row>,
    bound: &'t [(&'t str, Row)],
    others: Option<Vec<cel::Value>>,
}

impl VariableResolver for Scope<'_, '_> {
    fn resolve<'b>(&'b self, name: &str) -> Option<CowVal<'b, 'b>> {
        let table = self.table;
        let i = self.row as usize;
        let text = |text: &'b str| Some(CowVal::owned(CelString::from(text)));
        let value = match name {
            "value" => return value_of(table, self.row),
            "quantity" => return text(table.quantities[table.quantity[i] as usize]),
            "unit" => return text(self.unit),
            "instrument" => return text(&table.observed(self.row).instrument),
            "step" => return text(&table.observed(self.row).step),
            "uncertainty" => {
                let stated = if table.numeric[i] { table.uncertainty[i] } else { f64::NAN };
                return Some(if stated.is_nan() {
                    CowVal::owned(CelNull)
                } else {
                    CowVal::owned(CelDouble::from(stated))
                });
            }
            "confidence" => return Some(CowVal::owned(CelDouble::from(table.confidence[i]))),
            "time" => return Some(CowVal::owned(CelInt::from(table.time[i].as_nanos()))),
            "previous" => return value_of(table, self.previous?),
            "attributes" => {
                let map: std::collections::HashMap<String, cel::Value> = table
                    .attributes(self.row)
                    .iter()
                    .map(|(name, value)| (name.clone(), attribute(value)))
                    .collect();
                cel::Value::from(map)
            }
            "others" => cel::Value::from(self.others.clone()?),
            _ => {
                let (_, row) = self.bound.iter().find(|(bound, _)| *bound == name)?;
                return value_of(table, *row);
            }
        };
        value.try_into().ok().map(CowVal::Owned)
    }
}

/// Returns a reading's value. A number is given in the unit of its quantity.
fn value_of<'b>(table: &'b Table<'_>, row: Row) -> Option<CowVal<'b, 'b>> {
    if table.numeric[row as usize] {
        return Some(CowVal::owned(CelDouble::from(table.value[row as usize])));
    }
    to_cel(table, row).try_into().ok().map(CowVal::Owned)
}

fn to_cel(table: &Table<'_>, row: Row) -> cel::Value {
    if table.numeric[row as usize] {
        return cel::Value::Float(table.value[row as usize]);
    }
    match table.place(row) {
        Place::Single(reading) => attribute(&reading.value),
        Place::Of(_) => cel::Value::Null,
    }
}

fn attribute(value: &Value) -> cel::Value {
    match value {
        Value::Number(number) => cel::Value::Float(*number),
        Value::Integer(integer) => cel::Value::Int(*integer),
        Value::Text(text) => cel::Value::from(text.as_str()),
        Value::Boolean(boolean) => cel::Value::Bool(*boolean),
        Value::Bytes(bytes) => cel::Value::Bytes(Arc::new(bytes.clone())),
    }
}
