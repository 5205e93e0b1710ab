//! Selects the numbers that enter a test.
//!
//! The values come from the readings that were not excluded, in the quantity's unit, ordered by step and
//! position. Readings of a sweep or a sequence pair as the module `pairing` says. Otherwise, if both sides of a paired test have at least two timestamps, each moment gives one pair (the
//! module `groups` defines moments), which holds the mean of each side at that moment. Otherwise pairs are
//! formed by position, and both sides must have the same number of values.

use std::collections::BTreeMap;

use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::{Regressor, TestRefusal};
use inquisitor_statistics::hypothesis::NamedValues;
use inquisitor_values::{TimeSpan, Timestamp};

use super::parameters::TestParameters;
use super::{MAX_GROUPS, paired};
use crate::groups::{Group, Moments, by_instrument, mean_time, mean_value, of_quantity};
use crate::pairing::Pairing;
use crate::table::{Row, Table};

/// Returns the quantity of a test: the named quantity if there is one, else the only quantity with readings,
/// else the belief's quantity.
pub(super) fn quantity(
    plan: &Plan,
    table: &Table<'_>,
    groups: &[Group],
    named: Option<&str>,
) -> Result<u32, TestRefusal> {
    let mut present: Vec<u32> = groups.iter().map(|group| group.quantity).collect();
    present.dedup();
    let available =
        || present.iter().map(|quantity| table.quantities[*quantity as usize].to_owned()).collect();
    let find = |name: &str| table.quantity_named(name).filter(|quantity| present.contains(quantity));
    if let Some(name) = named {
        return find(name)
            .ok_or_else(|| TestRefusal::NoNumbers { quantity: name.to_owned(), available: available() });
    }
    match present.as_slice() {
        [only] => Ok(*only),
        _ => plan
            .belief
            .as_ref()
            .and_then(|belief| find(&belief.quantity))
            .ok_or_else(|| TestRefusal::QuantityNeeded { available: available() }),
    }
}

/// The readings of a quantity by instrument.
pub(super) struct Samples<'t, 'a> {
    table: &'t Table<'a>,
    pairing: &'t Pairing<'t>,
    all: &'t [Group],
    quantity: u32,
    unit: &'t str,
    groups: Vec<Group>,
}

impl<'t, 'a> Samples<'t, 'a> {
    /// Selects the readings of the instruments in `named`. If `named` is empty, selects all instruments that
    /// have readings.
    pub(super) fn of(
        table: &'t Table<'a>,
        pairing: &'t Pairing<'t>,
        all: &'t [Group],
        quantity: u32,
        unit: Option<&'t str>,
        named: &[String],
    ) -> Result<Self, TestRefusal> {
        let present = of_quantity(all, quantity);
        let mut groups = if named.is_empty() { present.to_vec() } else { Vec::new() };
        for name in named {
            let Some(group) =
                present.iter().find(|group| table.instruments[group.instrument as usize] == name)
            else {
                let quantity = table.quantities[quantity as usize].to_owned();
                return Err(TestRefusal::NoReadings { instrument: name.clone(), quantity });
            };
            groups.push(group.clone());
        }
        if groups.len() > MAX_GROUPS {
            return Err(TestRefusal::TooManyGroups { groups: groups.len(), limit: MAX_GROUPS });
        }
        Ok(Self { table, pairing, all, quantity, unit: unit.unwrap_or("1"), groups })
    }

    pub(super) fn names(&self) -> Vec<String> {
        self.groups.iter().map(|group| self.table.instruments[group.instrument as usize].to_owned()).collect()
    }

    pub(super) fn named_values(&self) -> Vec<NamedValues> {
        self.groups
            .iter()
            .map(|group| {
                let in_time = group.interval(self.table).is_some();
                let in_order = || group.rows.iter().map(|row| self.table.value[*row as usize]).collect();
                NamedValues {
                    name: self.table.instruments[group.instrument as usize].to_owned(),
                    values: if in_time { in_order() } else { values(self.table, group) },
                    in_time,
                }
            })
            .collect()
    }

    /// Returns whether the readings of every group form a time series.
    pub(super) fn in_time(&self) -> bool {
        let is_at_points = |group: &Group| group.rows.iter().any(|row| self.table.point(*row).is_some());
        self.groups.iter().all(|group| group.interval(self.table).is_some() && !is_at_points(group))
    }

    fn pair(&self, a: &Group, b: &Group) -> Result<(Vec<f64>, Vec<f64>), TestRefusal> {
        let names = |group: &Group| {
            (
                self.table.quantities[group.quantity as usize],
                self.table.instruments[group.instrument as usize],
            )
        };
        paired::readings(self.pairing, names(a), names(b)).unwrap_or_else(|| pair(self.table, a, b))
    }

    /// Pairs the values of the two groups for a paired t-test.
    pub(super) fn pairs(&self) -> Result<(Vec<f64>, Vec<f64>), TestRefusal> {
        match self.groups.as_slice() {
            [a, b] => self.pair(a, b),
            groups => Err(TestRefusal::WrongGroupsForTTest { groups: groups.len() }),
        }
    }

    /// Returns the pairs for a correlation: either from two instruments, or from one instrument's readings of
    /// this quantity and of the quantity `with`.
    pub(super) fn correlated(&self, with: Option<&str>) -> Result<(Vec<f64>, Vec<f64>), TestRefusal> {
        let Some(with) = with else {
            let [a, b] = self.groups.as_slice() else {
                return Err(TestRefusal::WrongGroupsForCorrelation { groups: self.groups.len() });
            };
            return match self.pair(a, b) {
                // The user may have meant to correlate two quantities of one instrument, so this case has a
                // separate error with its own advice.
                Err(TestRefusal::UnequalCounts { first, second }) => {
                    Err(TestRefusal::UnequalGroupsForCorrelation { first, second })
                }
                paired => paired,
            };
        };
        let [a] = self.groups.as_slice() else {
            return Err(TestRefusal::WithNeedsOneGroup);
        };
        self.pair(a, &self.other(Some(with), Some(a.instrument))?)
    }

    /// Returns the x and y values of a regression, and a description of x.
    pub(super) fn regressed(
        &self,
        given: &TestParameters<'_>,
    ) -> Result<(Vec<f64>, Vec<f64>, Regressor), TestRefusal> {
        let [group] = self.groups.as_slice() else {
            return Err(TestRefusal::WrongGroupsForRegression { groups: self.groups.len() });
        };
        let x = given.text("x")?;
        let quantity = given.text("x_quantity")?;
        let instrument = given.text("x_instrument")?;
        let attribute = given.text("x_attribute")?;
        let kinds = [x.is_some(), quantity.is_some() || instrument.is_some(), attribute.is_some()];
        if kinds.iter().filter(|given| **given).count() > 1 {
            return Err(TestRefusal::SeveralRegressors);
        }
        if let Some(name) = attribute {
            return self.against_attribute(group, name);
        }
        if quantity.is_some() || instrument.is_some() {
            let rank = match instrument {
                None => group.instrument,
                Some(id) => (0..)
                    .zip(&self.table.instruments)
                    .find(|(_, instrument)| **instrument == id)
                    .map(|(rank, _)| rank)
                    .ok_or_else(|| TestRefusal::UnknownInstrument { instrument: id.to_owned() })?,
            };
            let other = self.other(quantity, Some(rank))?;
            let (y, x) = self.pair(group, &other)?;
            let regressor = Regressor::Readings {
                quantity: self.table.quantities[other.quantity as usize].to_owned(),
                instrument: self.table.instruments[rank as usize].to_owned(),
            };
            return Ok((x, y, regressor));
        }
        match x {
            None | Some("time") => Ok(self.against_time(group)),
            Some("position") => {
                let y = values(self.table, group);
                let x = (0..y.len()).map(inquisitor_statistics::arithmetic::count).collect();
                Ok((x, y, Regressor::Position))
            }
            Some(other) => Err(TestRefusal::UnknownRegressor { x: other.to_owned() }),
        }
    }

    fn against_time(&self, group: &Group) -> (Vec<f64>, Vec<f64>, Regressor) {
        let first = group.rows.first().map_or(Timestamp::EPOCH, |row| self.table.time[*row as usize]);
        #[allow(clippy::cast_precision_loss)]
        let seconds = |row: &Row| self.table.time[*row as usize].abs_diff(first).as_secs_f64();
        let x = group.rows.iter().map(seconds).collect();
        let y = group.rows.iter().map(|row| self.table.value[*row as usize]).collect();
        (x, y, Regressor::Time { y_unit: self.unit.to_owned() })
    }

    fn against_attribute(
        &self,
        group: &Group,
        name: &str,
    ) -> Result<(Vec<f64>, Vec<f64>, Regressor), TestRefusal> {
        let mut rows = group.rows.clone();
        rows.sort_unstable();
        let mut x = Vec::with_capacity(rows.len());
        for row in &rows {
            let value =
                self.table.attributes(*row).get(name).and_then(inquisitor_model::reading::Value::as_f64);
            x.push(value.filter(|value| value.is_finite()).ok_or_else(|| TestRefusal::MissingAttribute {
                step: self.table.observed(*row).step.clone(),
                attribute: name.to_owned(),
            })?);
        }
        let y = rows.iter().map(|row| self.table.value[*row as usize]).collect();
        Ok((x, y, Regressor::Attribute { name: name.to_owned() }))
    }

    /// Returns an instrument's readings of `quantity`. If `quantity` is `None`, uses the quantity of these
    /// samples.
    fn other(&self, quantity: Option<&str>, instrument: Option<u32>) -> Result<Group, TestRefusal> {
        let number = match quantity {
            None => Some(self.quantity),
            Some(name) => self.table.quantity_named(name),
        };
        number
            .and_then(|number| {
                of_quantity(self.all, number)
                    .iter()
                    .find(|group| Some(group.instrument) == instrument)
                    .cloned()
            })
            .ok_or_else(|| {
                let quantity = quantity.unwrap_or(self.table.quantities[self.quantity as usize]);
                let instrument = instrument.map_or("", |rank| self.table.instruments[rank as usize]);
                TestRefusal::NoReadings { instrument: instrument.to_owned(), quantity: quantity.to_owned() }
            })
    }
}

/// Returns a group's values, ordered by step and then by position within the step.
fn values(table: &Table<'_>, group: &Group) -> Vec<f64> {
    let mut rows = group.rows.clone();
    rows.sort_unstable();
    rows.iter().map(|row| table.value[*row as usize]).collect()
}

fn pair(table: &Table<'_>, a: &Group, b: &Group) -> Result<(Vec<f64>, Vec<f64>), TestRefusal> {
    if a.interval(table).is_some() && b.interval(table).is_some() {
        return Ok(if a.instrument == b.instrument { by_time(table, a, b) } else { by_moment(table, a, b) });
    }
    let x = values(table, a);
    let y = values(table, b);
    if x.len() != y.len() {
        return Err(TestRefusal::UnequalCounts { first: x.len(), second: y.len() });
    }
    Ok((x, y))
}

/// Pairs the readings of two instruments. Each pair holds their means at a moment at which both have
/// readings.
fn by_moment(table: &Table<'_>, a: &Group, b: &Group) -> (Vec<f64>, Vec<f64>) {
    let moments = Moments::of(table, &[a.clone(), b.clone()]);
    let mut x = Vec::new();
    let mut y = Vec::new();
    for moment in moments.iter() {
        let mut of_a = None;
        let mut of_b = None;
        for rows in by_instrument(table, moment) {
            let instrument = rows.first().map(|row| table.instrument(*row));
            if instrument == Some(a.instrument) {
                of_a = Some(mean_value(table, rows));
            } else {
                of_b = Some(mean_value(table, rows));
            }
        }
        if let (Some(of_a), Some(of_b)) = (of_a, of_b) {
            x.push(of_a);
            y.push(of_b);
        }
    }
    (x, y)
}

/// Pairs two quantities of one instrument. Each reading of `a` is matched with the nearest reading of `b`
/// that is at most half of `b`'s interval away. If several readings of `a` match the same reading of `b`,
/// only the nearest of them is used.
fn by_time(table: &Table<'_>, a: &Group, b: &Group) -> (Vec<f64>, Vec<f64>) {
    let tolerance = b.interval(table).unwrap_or(TimeSpan::ZERO) / 2;
    let mut nearest: BTreeMap<Row, (TimeSpan, Row)> = BTreeMap::new();
    for row in &a.rows {
        let time = mean_time(table, &[*row]);
        if let Some(other) = b.nearest(table, time, tolerance) {
            let distance = table.time[other as usize].abs_diff(time);
            nearest
                .entry(other)
                .and_modify(|held| {
                    if distance < held.0 {
                        *held = (distance, *row);
                    }
                })
                .or_insert((distance, *row));
        }
    }
    nearest
        .into_iter()
        .map(|(other, (_, row))| (table.value[row as usize], table.value[other as usize]))
        .unzip()
}
