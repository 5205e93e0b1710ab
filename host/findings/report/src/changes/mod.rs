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

pub use self::plugins::{parameters_in_words, plugin_in_words, release_of};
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
    let observed = numbers.observed();
    joined(
        [
            in_all_revisions(plan, edits, values::generated),
            in_all_revisions(plan, edits, |plan| plugins::undeclared(plan, observed)),
            values::declared(observed),
            values::calibrated(plan, numbers),
            in_all_revisions(plan, edits, left_out::selected),
            left_out::unread(steps),
            left_out::excluded(finding),
            left_out::lost(finding),
            left_out::uncounted(plan, observed, steps),
            unjudged::readings(plan, &edits.stints, finding, numbers, times),
        ]
        .concat(),
    )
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
    let mut lines: Vec<(Vec<String>, String)> = Vec::new();
    for (name, text) in statements {
        match lines.iter_mut().find(|(_, known)| *known == text) {
            Some((names, _)) if names.contains(&name) => {}
            Some((names, _)) => names.push(name),
            None => lines.push((vec![name], text)),
        }
    }
    lines.into_iter().map(|(names, text)| format!("{}: {text}", names.join(", "))).collect()
}
