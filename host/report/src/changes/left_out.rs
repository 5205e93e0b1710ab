//! Rows and readings that the answer does not rest on.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use inquisitor_findings::answer::Scale;
use inquisitor_findings::finding::{Finding, has_times};
use inquisitor_findings::format::{counted, counted_as};
use inquisitor_findings::numbers::Numbers;
use inquisitor_findings::reading::Observed;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Requirement;

use super::plugins::parameters_in_words;
use super::runs::{Extremes, runs};
use crate::{StepOutcome, Times, files};

/// The parameters of a source that keep rows or cells from an instrument.
const SELECTING: [&str; 5] = ["null_values", "skip_rows", "unit_rows", "comment", "query"];

pub(super) fn unread(plan: &Plan, steps: &[StepOutcome]) -> Vec<(String, String)> {
    let selected = plan.instruments.keys().filter_map(|id| {
        let given =
            plan.source_of_id(id)?.parameters().iter().filter(|(name, _)| SELECTING.contains(&name.as_str()));
        Some((id.clone(), format!("the source was read with {}", parameters_in_words(given)?)))
    });
    let accounts = files::accounts(steps, &Times::utc());
    selected
        .chain(
            accounts
                .iter()
                .flat_map(|file| file.changes.iter().map(|text| (file.path.to_owned(), text.clone()))),
        )
        .collect()
}

pub(super) fn excluded(finding: &Finding) -> Vec<(String, String)> {
    let counts = finding.exclusion_counts.iter().filter(|count| count.readings > 0).map(|count| {
        let listed = finding
            .exclusions
            .iter()
            .filter(|one| (&one.instrument, &one.rule) == (&count.instrument, &count.rule));
        let (unit, mut found) = (listed.clone().next().map_or("1", |first| &first.unit), Extremes::default());
        listed.filter(|one| one.unit == unit).filter_map(|one| one.value).for_each(|value| found.add(value));
        let values = if found.count == count.readings {
            format!(" of {}", found.in_words(unit))
        } else {
            String::new()
        };
        (
            count.instrument.clone(),
            format!("excluded {}{values} by the rule: {}", counted(count.readings, "reading"), count.rule),
        )
    });
    counts.collect()
}

pub(super) fn lost(finding: &Finding) -> Vec<(String, String)> {
    let mut all: BTreeMap<&String, (u64, &str)> = BTreeMap::new();
    for one in &finding.losses {
        // Advice follows a semicolon.
        let (count, _) =
            all.entry(&one.instrument).or_insert((0, one.loss.why.split("; ").next().unwrap_or_default()));
        *count = count.saturating_add(one.loss.number());
    }
    all.into_iter()
        .map(|(id, (count, why))| {
            (id.clone(), format!("{} of data, beginning with: {why}", counted_as(count, "loss", "losses")))
        })
        .collect()
}

pub(super) fn uncounted(plan: &Plan, observed: &[Observed]) -> Vec<(String, String)> {
    let heard: BTreeSet<&str> = runs(observed).map(|run| run.of[0]).collect();
    plan.instruments
        .keys()
        .filter(|id| !heard.contains(id.as_str()))
        .map(|id| (id.clone(), "no reading went into the answer".to_owned()))
        .collect()
}

/// Readings for which no limit holds. A further quantity of a judged instrument, such as its battery, is not listed.
pub(super) fn unjudged(
    plan: &Plan,
    finding: &Finding,
    numbers: &Numbers<'_>,
    times: &Times,
) -> Vec<(String, String)> {
    let (limited, mut lines) =
        (BTreeSet::from_iter(plan.requirements.iter().map(|asked| asked.quantity.as_str())), Vec::new());
    if limited.is_empty() {
        return lines;
    }
    let judged: BTreeSet<&str> =
        runs(numbers.observed()).filter(|run| limited.contains(run.of[1])).map(|run| run.of[0]).collect();
    for (quantity, unit) in numbers.quantities() {
        let (is_limited, mut periods, mut parts) =
            (limited.contains(quantity), BTreeMap::new(), BTreeMap::new());
        for one in numbers.of(quantity).filter(|one| is_limited || !judged.contains(one.instrument)) {
            let own = periods
                .entry(one.instrument)
                .or_insert_with(|| judged_times(plan, one.instrument, is_limited.then_some(quantity)));
            if !own.iter().any(|period| period.contains(&one.time)) {
                let place = (own.is_empty(), own.iter().filter(|period| *period.start() <= one.time).count());
                let (ids, found, span) = parts.entry(place).or_insert((
                    BTreeSet::new(),
                    Extremes::default(),
                    (one.time, one.time),
                ));
                ids.insert(one.instrument);
                found.add(one.value);
                *span = (one.time.min(span.0), one.time.max(span.1));
            }
        }
        let scale = finding
            .requirements
            .iter()
            .find(|asked| asked.quantity == quantity && asked.unit == unit)
            .map(Scale::of);
        for (ids, found, (first, last)) in parts.into_values() {
            let values = scale.as_ref().zip(found.range).map_or_else(
                || found.in_words(unit),
                |(scale, (least, greatest))| scale.range(least, greatest),
            );
            let when = ids
                .iter()
                .all(|id| has_times(&finding.requirements, id))
                .then(|| format!(", {}", times.span(first, last)));
            let text = format!(
                "no limit was applied to {} of {quantity}: {values}{}",
                counted(found.count, "reading"),
                when.unwrap_or_default()
            );
            lines.push((Vec::from_iter(ids).join(", "), text));
        }
    }
    lines
}

/// When limits hold for a quantity of an instrument. One without limits of its own may go into a formula that has some.
fn judged_times(plan: &Plan, id: &str, limited: Option<&str>) -> Vec<RangeInclusive<i64>> {
    let holds = |asked: &&Requirement| {
        limited.map_or_else(
            || plan.derived.iter().any(|derived| derived.quantity == asked.quantity),
            |quantity| quantity == asked.quantity,
        ) && (asked.instruments.is_empty() || asked.instruments.iter().any(|one| one == id))
    };
    plan.requirements
        .iter()
        .filter(holds)
        .map(|asked| asked.from.unwrap_or(i64::MIN)..=asked.until.unwrap_or(i64::MAX))
        .collect()
}
