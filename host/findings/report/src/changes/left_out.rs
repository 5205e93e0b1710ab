//! Describes the rows and readings that were left out of the verdict.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_model::finding::Finding;
use inquisitor_model::format::{counted, counted_as};
use inquisitor_model::reading::Observed;

use super::plugins::parameters_in_words;
use super::runs::{Extremes, runs};
use crate::{StepOutcome, Times, files};

/// The parameters of a source that hide rows or cells from an instrument.
const SELECTING: [&str; 5] = ["null_values", "skip_rows", "unit_rows", "comment", "query"];

pub(super) fn selected(plan: &Plan) -> Vec<(String, String)> {
    let selected = plan.instruments.keys().filter_map(|id| {
        let given =
            plan.source_of_id(id)?.parameters().iter().filter(|(name, _)| SELECTING.contains(&name.as_str()));
        Some((id.to_string(), format!("the source was read with {}", parameters_in_words(given)?)))
    });
    selected.collect()
}

pub(super) fn unread(steps: &[StepOutcome]) -> Vec<(String, String)> {
    files::accounts(steps, &Times::utc())
        .iter()
        .flat_map(|file| file.changes.iter().map(|text| (file.path.to_owned(), text.clone())))
        .collect()
}

pub(super) fn excluded(finding: &Finding) -> Vec<(String, String)> {
    let counts = finding.exclusion_counts.iter().filter(|count| count.readings > 0).map(|count| {
        let listed = finding
            .exclusions
            .iter()
            .filter(|one| (&one.instrument, &one.rule) == (&count.instrument, &count.rule));
        let unit = listed.clone().next().map_or("1", |first| &first.unit);
        let mut found = Extremes::default();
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
    let mut all: BTreeMap<&String, (u64, String)> = BTreeMap::new();
    for one in &finding.losses {
        let (count, _) =
            all.entry(&one.instrument).or_insert_with(|| (0, crate::losses::fact(&one.loss.cause)));
        *count = count.saturating_add(one.loss.number());
    }
    all.into_iter()
        .map(|(id, (count, why))| {
            (
                id.to_string(),
                format!("{} of data, beginning with: {why}", counted_as(count, "loss", "losses")),
            )
        })
        .collect()
}

/// Lists the instruments of which no reading counts, except those that a procedure only sets.
pub(super) fn uncounted(plan: &Plan, observed: &[Observed], steps: &[StepOutcome]) -> Vec<(String, String)> {
    let heard: BTreeSet<&str> = runs(observed).map(|run| run.series.instrument.as_str()).collect();
    plan.instruments
        .keys()
        .filter(|id| !heard.contains(id.as_str()) && !is_only_set(plan, steps, id))
        .map(|id| (id.to_string(), "no reading went into the answer".to_owned()))
        .collect()
}

/// Returns whether a procedure sets an instrument, such as a supply, and has no reading of it to leave out.
fn is_only_set(plan: &Plan, steps: &[StepOutcome], id: &str) -> bool {
    let own = || plan.steps.iter().filter(|step| step.action.instrument() == Some(id));
    let is_set = own().any(|step| step.is_cleanup || plan.sets_device(step));
    let is_measuring = own().any(|step| matches!(step.action, Action::Observe { counts: true, .. }));
    let has_read = steps.iter().any(|step| step.instrument.as_deref() == Some(id) && step.readings > 0);
    is_set && !is_measuring && !has_read
}
