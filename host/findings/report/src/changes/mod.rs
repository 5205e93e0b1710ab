//! Lists everything that changed, created or omitted a value. The first page of a report and
//! `inquisitor verify` both show this list.

mod left_out;
mod plugins;
mod runs;
mod unjudged;
mod values;

use inquisitor_decision::numbers::Numbers;
use inquisitor_decision::revisions::Edits;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::Finding;

pub use self::plugins::{parameters_in_words, plugin_in_words, release_of, release_order};
pub use self::runs::ranges;
use crate::{StepOutcome, Times};

/// Returns one line for each change to the data. Each line begins with the affected instruments or file.
pub fn changes(
    plan: &Plan,
    edits: &Edits,
    finding: &Finding,
    numbers: &Numbers<'_>,
    steps: &[StepOutcome],
    times: &Times,
) -> Vec<String> {
    in_lines(&each(plan, edits, finding, numbers, steps, times))
}

/// A change to the data of one instrument or file.
pub(crate) struct Change {
    pub(crate) name: String,
    pub(crate) text: String,
    /// For a calibration's correction, a short text that can stand beside the corrected values.
    pub(crate) correction: Option<String>,
}

pub(crate) fn each(
    plan: &Plan,
    edits: &Edits,
    finding: &Finding,
    numbers: &Numbers<'_>,
    steps: &[StepOutcome],
    times: &Times,
) -> Vec<Change> {
    let observed = numbers.observed();
    let made = [
        in_all_revisions(plan, edits, values::generated),
        in_all_revisions(plan, edits, |plan| plugins::undeclared(plan, observed)),
        values::declared(observed),
    ];
    let omitted = [
        in_all_revisions(plan, edits, left_out::selected),
        left_out::unread(steps),
        left_out::excluded(finding),
        left_out::lost(finding),
        left_out::uncounted(plan, observed, steps),
        unjudged::readings(plan, &edits.stints, finding, numbers, times),
    ];
    let change = |(name, text)| Change { name, text, correction: None };
    let mut all = Vec::from_iter(made.into_iter().flatten().map(change));
    all.extend(values::calibrated(plan, numbers));
    all.extend(omitted.into_iter().flatten().map(change));
    all
}

pub(crate) fn in_lines(changes: &[Change]) -> Vec<String> {
    joined(changes.iter().map(|change| (change.name.clone(), change.text.clone())))
}

/// Calls `statements` on the plan and on each of its earlier revisions. A statement is a pair of an
/// instrument id and a text. Returns the statements of the current plan, plus those about its instruments
/// that were true only before an edit.
fn in_all_revisions(
    plan: &Plan,
    edits: &Edits,
    statements: impl Fn(&Plan) -> Vec<(String, String)>,
) -> Vec<(String, String)> {
    let own = statements(plan);
    let is_new = |(id, text): &(String, String)| {
        plan.instruments.contains_key(id.as_str())
            && !own.iter().any(|(part, known)| plan.earlier.instrument(part) == id && known == text)
    };
    let earlier = edits.replaced.iter().flat_map(|earlier| statements(&earlier.plan)).filter(is_new);
    let earlier = earlier.map(|(id, text)| (id, format!("before an edit, {text}"))).collect();
    [own, earlier].concat()
}

/// Groups `(name, text)` pairs by their text into lines such as `a, b: text`. The lines are in the order in
/// which the texts first occur.
pub fn joined(statements: impl IntoIterator<Item = (String, String)>) -> Vec<String> {
    grouped(statements).into_iter().map(|(names, text)| format!("{}: {text}", names.join(", "))).collect()
}

/// Returns each distinct second element with its distinct first elements, in the order in which they occur.
pub(crate) fn grouped<N: PartialEq, T: PartialEq>(
    statements: impl IntoIterator<Item = (N, T)>,
) -> Vec<(Vec<N>, T)> {
    let mut lines: Vec<(Vec<N>, T)> = Vec::new();
    for (name, text) in statements {
        match lines.iter_mut().find(|(_, known)| *known == text) {
            Some((names, _)) if names.contains(&name) => {}
            Some((names, _)) => names.push(name),
            None => lines.push((vec![name], text)),
        }
    }
    lines
}
