//! Falsification: finds readings that cannot be true.
//!
//! A reading counts only if it satisfies every axiom that applies to it. The axioms are applied in a fixed order, each
//! to the readings that the ones before have left:
//! 1. intake: numbers are finite, uncertainties and confidences are in range, units convert to the quantity's unit, and
//!    the value is possible at all (module `nature`);
//! 2. the manifest's minimum confidence;
//! 3. [`bounds`]; 4. [`expression`]; 5. [`frozen`]; 6. [`rate`]; 7. [`agreement`]; within each kind in the manifest's order.
//!
//! Bounds without a unit are in the reading's own unit. Rates and distances without a unit are in the unit in which the
//! quantity is estimated (module `quantity_units`).
//!
//! Axioms about a single reading come first, so that an impossible value cannot speak against its neighbours. If an
//! axiom cannot be evaluated for a reading (its unit does not convert, or its expression ends in an error), the reading
//! is excluded with that reason. Leaving it in would claim that the axiom was checked.

pub mod agreement;
pub mod bounds;
pub mod expression;
pub mod frozen;
pub mod language;
pub mod metered;
mod nature;
pub mod rate;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::atomic::AtomicBool;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Axiom, Center};

use crate::calibration::Calibrations;
use crate::finding::{Exclusion, ExclusionCount, MAX_LISTED_EXCLUSIONS};
use crate::format::plain;
use crate::groups::{Group, group};
use crate::table::{MAX_MAGNITUDE, Place, Row, Table};
use crate::units::Converter;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Rule {
    /// Position of the axiom in the manifest; `None` for a rule of the host.
    pub(crate) axiom: Option<usize>,
    pub(crate) words: String,
}

/// An exclusion, small enough to keep for each of millions of readings.
#[derive(Debug, Clone, Copy)]
struct Ruling {
    row: Row,
    rule: u32,
    /// NaN if the rule has no distance.
    margin: f64,
    /// Position in `details`, or `NO_DETAIL`.
    detail: u32,
}

const NO_DETAIL: u32 = u32::MAX;

/// Distinct texts that tell why an axiom could not be evaluated; further ones share one text. A text can name the
/// reading's value, so there could be as many texts as readings.
const MAX_DETAILS: usize = 100;
const OTHER_DETAIL: &str = "one of many other errors";

/// Why a value could not be compared in the unit of an axiom.
const NO_COUNTERPART: &str = "the value has no counterpart in the axiom's unit";

/// Which readings are left, and why the others are not.
#[derive(Debug)]
pub(crate) struct Judged {
    excluded: Vec<bool>,
    rulings: Vec<Ruling>,
    rules: Vec<Rule>,
    /// Rule → position in `rules`. A plugin chooses its quantities and units, so there may be many.
    rule_numbers: BTreeMap<Rule, u32>,
    details: Vec<String>,
    /// Sentences about axioms that could not be applied as written.
    pub(crate) notes: Vec<String>,
    /// Quantity and instrument of readings that no limit can be applied to: they are no numbers, or their unit does not convert.
    incomparable: BTreeSet<(u32, u32)>,
}

impl Judged {
    fn new(readings: usize) -> Self {
        Self {
            excluded: vec![false; readings],
            rulings: Vec::new(),
            rules: Vec::new(),
            rule_numbers: BTreeMap::new(),
            details: Vec::new(),
            notes: Vec::new(),
            incomparable: BTreeSet::new(),
        }
    }

    pub(crate) fn survives(&self, row: Row) -> bool {
        !self.excluded[row as usize]
    }

    /// How many of these readings are left.
    pub(crate) fn survivors(&self, rows: Range<Row>) -> usize {
        self.excluded[rows.start as usize..rows.end as usize]
            .iter()
            .filter(|is_excluded| !**is_excluded)
            .count()
    }

    /// The instruments with a reading of this quantity that is no number in its unit.
    pub(crate) fn incomparable<'a>(&self, table: &Table<'a>, quantity: &str) -> Vec<&'a str> {
        let Some(quantity) = table.quantity_named(quantity) else { return Vec::new() };
        let found = self.incomparable.range((quantity, 0)..=(quantity, u32::MAX));
        found.map(|(_, instrument)| table.instruments[*instrument as usize]).collect()
    }

    /// The excluded readings, each with the position of the axiom that excluded it; `None` for a rule of the host.
    pub(crate) fn excluded(&self) -> impl Iterator<Item = (Row, Option<usize>)> {
        self.rulings.iter().map(|ruling| (ruling.row, self.rules[ruling.rule as usize].axiom))
    }

    fn rule(&mut self, axiom: Option<usize>, words: impl Into<String>) -> u32 {
        let rule = Rule { axiom, words: words.into() };
        if let Some(number) = self.rule_numbers.get(&rule) {
            return *number;
        }
        let number = u32::try_from(self.rules.len()).unwrap_or(u32::MAX);
        self.rules.push(rule.clone());
        self.rule_numbers.insert(rule, number);
        number
    }

    /// Exclude a reading. If several rules exclude it, the first one is kept.
    fn exclude(&mut self, row: Row, rule: u32, margin: Option<f64>) {
        self.exclude_with(row, rule, margin, NO_DETAIL);
    }

    /// Exclude a reading for which the rule could not be evaluated.
    fn exclude_unevaluated(&mut self, row: Row, rule: u32, why: &str) {
        let at = self.details.iter().position(|known| known == why).unwrap_or_else(|| {
            if self.details.len() < MAX_DETAILS {
                self.details.push(why.to_owned());
            } else if self.details.len() == MAX_DETAILS {
                self.details.push(OTHER_DETAIL.to_owned());
            }
            self.details.len() - 1
        });
        self.exclude_with(row, rule, None, u32::try_from(at).unwrap_or(NO_DETAIL));
    }

    fn exclude_with(&mut self, row: Row, rule: u32, margin: Option<f64>, detail: u32) {
        let excluded = &mut self.excluded[row as usize];
        if !*excluded {
            *excluded = true;
            let margin = margin.filter(|margin| margin.is_finite()).unwrap_or(f64::NAN);
            self.rulings.push(Ruling { row, rule, margin, detail });
        }
    }

    /// The exclusions in order of instrument, step and position, at most [`MAX_LISTED_EXCLUSIONS`].
    pub(crate) fn listed(&mut self, table: &Table<'_>) -> Vec<Exclusion> {
        // Rows lie in plan order of the steps, so within an instrument the row is the order.
        self.rulings.sort_unstable_by_key(|ruling| (table.instrument(ruling.row), ruling.row));
        self.rulings.iter().take(MAX_LISTED_EXCLUSIONS).map(|ruling| self.told(table, ruling)).collect()
    }

    fn told(&self, table: &Table<'_>, ruling: &Ruling) -> Exclusion {
        let row = ruling.row as usize;
        let rule = &self.rules[ruling.rule as usize];
        let observed = table.observed(ruling.row);
        let words = match self.details.get(ruling.detail as usize) {
            Some(why) => format!("{}; could not be evaluated: {why}", rule.words),
            None => rule.words.clone(),
        };
        Exclusion {
            instrument: observed.instrument.clone(),
            step: observed.step.clone(),
            index: table.position(ruling.row),
            quantity: table.quantities[table.quantity[row] as usize].to_owned(),
            value: Some(table.raw[row]).filter(|value| value.is_finite()),
            unit: table.units[table.unit[row] as usize].to_owned(),
            time: table.time[row],
            axiom: rule.axiom,
            rule: words,
            margin: Some(ruling.margin).filter(|margin| margin.is_finite()),
        }
    }

    /// How many readings of each instrument each rule excluded, by instrument, then in the order in which the rules
    /// were applied.
    pub(crate) fn counts(&self, table: &Table<'_>) -> Vec<ExclusionCount> {
        let mut counts: BTreeMap<(u32, u32), usize> = BTreeMap::new();
        for ruling in &self.rulings {
            *counts.entry((table.instrument(ruling.row), ruling.rule)).or_default() += 1;
        }
        counts
            .into_iter()
            .map(|((instrument, rule), readings)| {
                let rule = &self.rules[rule as usize];
                ExclusionCount {
                    instrument: table.instruments[instrument as usize].to_owned(),
                    axiom: rule.axiom,
                    rule: rule.words.clone(),
                    readings,
                }
            })
            .collect()
    }

    /// Each rule with the number of readings that it excluded, the largest number first. If it could not be evaluated
    /// for some, also one text that says why.
    pub(crate) fn by_rule(&self) -> Vec<(&Rule, usize, Option<&str>)> {
        let mut counts = vec![(0_usize, NO_DETAIL); self.rules.len()];
        for ruling in &self.rulings {
            let (count, detail) = &mut counts[ruling.rule as usize];
            *count += 1;
            if *detail == NO_DETAIL {
                *detail = ruling.detail;
            }
        }
        let mut rules: Vec<_> = self
            .rules
            .iter()
            .zip(counts)
            .filter(|(_, (count, _))| *count > 0)
            .map(|(rule, (count, detail))| {
                (rule, count, self.details.get(detail as usize).map(String::as_str))
            })
            .collect();
        rules.sort_by_key(|(_, count, _)| std::cmp::Reverse(*count));
        rules
    }
}

/// Judge all readings, and fill in their values in the quantities' units.
pub(crate) fn judge<'a>(
    plan: &'a Plan,
    table: &mut Table<'a>,
    units: &[Option<&'a str>],
    calibrations: &Calibrations<'_>,
    stop: &AtomicBool,
) -> Judged {
    let mut judged = Judged::new(table.len());
    intake(plan, table, units, calibrations, &mut judged);
    confidence(plan.arbitration.minimum_confidence, table, &mut judged);
    let axioms = || plan.falsification.axioms.iter().enumerate();
    for (at, axiom) in axioms() {
        if let Axiom::Bounds { quantity, unit, min, max } = axiom {
            let rule = judged.rule(Some(at), in_words(axiom));
            let bounds = bounds::Bounds { min: *min, max: *max };
            bounds::judge(table, quantity, unit.as_deref(), bounds, rule, &mut judged);
        }
    }
    let expressions: Vec<(usize, &str)> = axioms()
        .filter_map(|(at, axiom)| match axiom {
            Axiom::Expression { expression } => Some((at, expression.as_str())),
            _ => None,
        })
        .collect();
    expression::judge(table, units, &expressions, &mut judged, stop);
    for (at, axiom) in axioms() {
        if let Axiom::Frozen { quantity, longest } = axiom {
            let rule = judged.rule(Some(at), in_words(axiom));
            frozen::judge(table, quantity, *longest, rule, &mut judged);
        }
    }
    for (at, axiom) in axioms() {
        if let Axiom::Rate { quantity, unit, max_rate, per } = axiom {
            let rule = judged.rule(Some(at), in_words(axiom));
            let limit = rate::Limit { max_rate: *max_rate, per: *per };
            rate::judge(table, units, quantity, unit.as_deref(), limit, rule, &mut judged);
        }
    }
    for (at, axiom) in axioms() {
        if let Axiom::Agreement { quantity, unit, agree_within, of } = axiom {
            let rule = judged.rule(Some(at), in_words(axiom));
            let demand = agreement::Demand { within: *agree_within, of: *of };
            agreement::judge(table, units, quantity, unit.as_deref(), demand, rule, &mut judged);
        }
    }
    notes(plan, table, &mut judged);
    judged
}

/// Whether the axiom refutes a reading by other readings, and not by its value alone.
pub(crate) fn refutes(plan: &Plan, axiom: Option<usize>) -> bool {
    let axiom = axiom.and_then(|axiom| plan.falsification.axioms.get(axiom));
    matches!(axiom, Some(Axiom::Rate { .. } | Axiom::Frozen { .. } | Axiom::Agreement { .. }))
}

/// An axiom in words.
pub fn in_words(axiom: &Axiom) -> String {
    let with_unit = |unit: &Option<String>| match unit.as_deref().map(crate::format::unit) {
        Some(unit) if !unit.is_empty() => format!(" {unit}"),
        _ => String::new(),
    };
    match axiom {
        Axiom::Bounds { quantity, unit, min, max } => {
            let unit = with_unit(unit);
            match (min, max) {
                (Some(min), Some(max)) => {
                    format!("{quantity} within [{}, {}]{unit}", plain(*min), plain(*max))
                }
                (Some(min), None) => format!("{quantity} at least {}{unit}", plain(*min)),
                (None, Some(max)) => format!("{quantity} at most {}{unit}", plain(*max)),
                (None, None) => format!("{quantity} is a number{unit}"),
            }
        }
        Axiom::Rate { quantity, unit, max_rate, per } => {
            format!(
                "{quantity} changes by at most {}{} in {}",
                plain(*max_rate),
                with_unit(unit),
                crate::format::duration(*per)
            )
        }
        Axiom::Agreement { quantity, unit, agree_within, of } => format!(
            "{quantity} within {}{} of the instruments' {}",
            plain(*agree_within),
            with_unit(unit),
            match of {
                Center::Median => "median",
                Center::Mean => "mean",
            }
        ),
        Axiom::Frozen { quantity, longest } => {
            format!("{quantity} changes at least once in {}", crate::format::duration(*longest))
        }
        Axiom::Expression { expression } => expression.clone(),
    }
}

/// Exclude malformed readings, and convert the others to the quantity's unit. Runs that pass [`is_final`] are skipped, so
/// a new check must go there too.
fn intake<'a>(
    plan: &Plan,
    table: &mut Table<'a>,
    units: &[Option<&'a str>],
    calibrations: &Calibrations<'_>,
    judged: &mut Judged,
) {
    if !calibrations.references.is_empty() {
        table.shared.repeat(0.0, table.len());
    }
    let declared = crate::quantity_units::declared(plan);
    let magnitude =
        judged.rule(None, format!("value is finite, at most {} in magnitude", plain(MAX_MAGNITUDE)));
    let uncertainty =
        judged.rule(None, "uncertainty is finite and zero or more, lists of a series are of one length");
    let confidence = judged.rule(None, "confidence within [0, 1]");
    let mut converters = crate::units::Converters::new();
    let mut wrong_units: BTreeMap<u32, String> = BTreeMap::new();
    let mut possible: BTreeMap<(u32, u32), Option<nature::Range>> = BTreeMap::new();
    let is_continuous = plan.is_continuous();
    // The value of a reading in the unit of its quantity, its own uncertainty, and the one that it shares.
    let mut take_in = |table: &Table<'a>, row: Row| {
        let i = row as usize;
        if !(0.0..=1.0).contains(&table.confidence[i]) {
            judged.exclude(row, confidence, None);
        }
        if !table.numeric[i] {
            judged.incomparable.insert((table.quantity[i], table.instrument(row)));
            return None;
        }
        if table.raw[i].is_nan() || table.raw[i].abs() > MAX_MAGNITUDE {
            judged.exclude(row, magnitude, None);
            return None;
        }
        if crate::reading::is_overload(table.raw[i]) {
            let rule = judged.rule(None, "the instrument is not overloaded (9.9E37)");
            judged.exclude(row, rule, None);
            // It is beyond the limits in any unit.
            return Some((table.raw[i], f64::NAN, 0.0));
        }
        let stated = table.raw_uncertainty[i];
        if !stated.is_nan() && !(0.0..=MAX_MAGNITUDE).contains(&stated) {
            judged.exclude(row, uncertainty, None);
            return None;
        }
        let from = table.units[table.unit[i] as usize];
        let quantity = table.quantities[table.quantity[i] as usize];
        let range = possible
            .entry((table.quantity[i], table.unit[i]))
            .or_insert_with(|| nature::Range::of(quantity, from));
        if let Some(range) = range
            && !range.has(table.raw[i])
        {
            let rule = judged.rule(None, range.words);
            judged.exclude(row, rule, None);
            return None;
        }
        // An inquiry that reads once may be about a record of any time, which comes as a series or from the data source.
        let is_single = table.position(row) < table.observed(row).observation.readings.len();
        let is_of_now = is_continuous || is_single && !table.reads_record[table.instrument(row) as usize];
        if is_of_now && nature::is_of_the_future(table.time[i], table.observed(row).time) {
            let rule = judged.rule(None, "a reading is not of the future");
            judged.exclude(row, rule, None);
            return None;
        }
        let Some(to) = units[table.quantity[i] as usize] else {
            let fits = match declared.get(quantity) {
                Some(unit) if from == "1" => {
                    format!(
                        "a reading has a unit; if it is {unit}, write `unit: {unit}` in the instrument's parameters"
                    )
                }
                Some(unit) => {
                    format!("unit is a UCUM code that converts to {unit}, which the manifest names")
                }
                None => "unit is a UCUM code that fits the quantity".to_owned(),
            };
            let rule = judged.rule(None, fits);
            let why = wrong_units.entry(table.unit[i]).or_insert_with(|| {
                crate::units::check_unit(from).err().unwrap_or_else(|| format!("it is in `{from}`"))
            });
            judged.exclude_unevaluated(row, rule, why);
            return None;
        };
        let Ok(converter) = converters.get(from, to) else {
            judged.incomparable.insert((table.quantity[i], table.instrument(row)));
            let rule = judged.rule(None, format!("{quantity} has a unit that converts to {to}"));
            judged.exclude(row, rule, None);
            return None;
        };
        let value = converter.value(table.raw[i]);
        let converted = converter.uncertainty(table.raw[i], stated);
        let in_range = |number: f64| number.abs() <= MAX_MAGNITUDE;
        if !(in_range(value) && (stated.is_nan() || in_range(converted))) {
            let rule = judged.rule(None, format!("value can be expressed in {to}"));
            judged.exclude(row, rule, None);
            return None;
        }
        let (instrument, quantity) = (table.instrument(row), table.quantity[i]);
        let corrected = calibrations.correct(instrument, quantity, value, converted, table.time[i]);
        Some(corrected.map_or((value, converted, 0.0), |one| (one.value, one.own, one.shared)))
    };
    let is_ahead = |run: &std::ops::Range<Row>| {
        let latest = run.clone().map(|row| table.time.cell(row as usize)).max();
        latest.is_some_and(|time| nature::is_of_the_future(time, table.observed(run.start).time))
    };
    let to_judge = table
        .runs()
        .filter(|run| !is_final(table, run.start, units, calibrations) || (is_continuous && is_ahead(run)));
    for row in to_judge.collect::<Vec<_>>().into_iter().flatten() {
        let (value, own, shared) = take_in(table, row).unwrap_or((f64::NAN, f64::NAN, 0.0));
        table.value.set(row as usize, value);
        table.uncertainty.set(row as usize, own);
        if !table.shared.is_empty() {
            table.shared.set(row as usize, shared);
        }
    }
}

/// Whether the run that begins at this row is a series in which [`intake`] has nothing to exclude, convert or correct.
/// This holds for most records, and is far quicker to see than to take in their readings one by one.
fn is_final(table: &Table<'_>, first: Row, units: &[Option<&str>], calibrations: &Calibrations<'_>) -> bool {
    const BELOW_OVERLOAD: f64 = 1e37;
    let Place::Of(series) = table.place(first) else { return false };
    let (quantity, possible) =
        (table.quantity[first as usize], nature::Range::of(&series.quantity, &series.unit));
    let is_ordinary =
        |value: &f64| value.abs() < BELOW_OVERLOAD && possible.is_none_or(|range| range.has(*value));
    units[quantity as usize] == Some(&series.unit)
        && !calibrations.corrects(table.instrument(first), quantity)
        && (0.0..=1.0).contains(&series.confidence)
        // The table marks lists of unequal length in this way.
        && !table.raw_uncertainty[first as usize].is_infinite()
        && series.uncertainties.iter().all(|stated| (0.0..=MAX_MAGNITUDE).contains(stated))
        && series.values.iter().all(is_ordinary)
        && crate::units::validate(&series.unit).is_ok()
}

fn confidence(minimum: f64, table: &Table<'_>, judged: &mut Judged) {
    let words = if minimum > 0.0 {
        format!("confidence at least {}", plain(minimum))
    } else {
        "confidence above 0".to_owned()
    };
    let rule = judged.rule(None, words);
    for run in table.runs() {
        let confidence = table.confidence[run.start as usize];
        // An instrument without any confidence in a reading says nothing.
        if confidence < minimum || confidence == 0.0 {
            run.for_each(|row| judged.exclude(row, rule, Some(minimum - confidence)));
        }
    }
}

/// The surviving numeric readings of a quantity by instrument, and the converter from the quantity's unit to the
/// axiom's. Readings that cannot be expressed in it are excluded.
fn comparable(
    table: &Table<'_>,
    units: &[Option<&str>],
    quantity: &str,
    unit: Option<&str>,
    rule: u32,
    judged: &mut Judged,
) -> Option<(Vec<Group>, Converter)> {
    let quantity = table.quantity_named(quantity)?;
    let own = units[quantity as usize]?;
    let mut groups = group(table, |row| {
        table.numeric[row as usize] && table.quantity[row as usize] == quantity && judged.survives(row)
    });
    match Converter::between(own, unit.unwrap_or(own)) {
        Ok(converter) => {
            for group in &mut groups {
                group.rows.retain(|row| {
                    let converts = !converter.value(table.value[*row as usize]).is_nan();
                    if !converts {
                        judged.exclude_unevaluated(*row, rule, NO_COUNTERPART);
                    }
                    converts
                });
            }
            groups.retain(|group| !group.rows.is_empty());
            Some((groups, converter))
        }
        Err(error) => {
            for row in groups.iter().flat_map(|group| &group.rows) {
                judged.exclude_unevaluated(*row, rule, &error.to_string());
            }
            None
        }
    }
}

/// Note each axiom whose quantity has no reading.
fn notes(plan: &Plan, table: &Table<'_>, judged: &mut Judged) {
    for (at, axiom) in plan.falsification.axioms.iter().enumerate() {
        let (Axiom::Bounds { quantity, .. }
        | Axiom::Rate { quantity, .. }
        | Axiom::Frozen { quantity, .. }
        | Axiom::Agreement { quantity, .. }) = axiom
        else {
            continue;
        };
        if table.quantity_named(quantity).is_none() {
            judged.notes.push(format!("axiom {} speaks of {quantity}, of which there is no reading", at + 1));
        }
    }
}
