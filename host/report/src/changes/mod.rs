//! Everything that changed a value, made one, or left one out. The first page of a report and `inquisitor verify` both show this list.

mod left_out;
mod plugins;
mod runs;
mod unjudged;
mod values;

use inquisitor_findings::finding::Finding;
use inquisitor_findings::numbers::Numbers;
use inquisitor_findings::revisions::Stints;
use inquisitor_manifest::plan::Plan;

pub use self::plugins::{parameters_in_words, plugin_in_words, release_of};
pub use self::runs::ranges;
use crate::{StepOutcome, Times};

/// One line for each change. It begins with the instruments or the file that it is about.
pub fn changes(
    plan: &Plan,
    stints: &Stints,
    finding: &Finding,
    numbers: &Numbers<'_>,
    steps: &[StepOutcome],
    times: &Times,
) -> Vec<String> {
    let observed = numbers.observed();
    joined(
        [
            values::generated(plan),
            plugins::undeclared(plan, observed),
            values::declared(observed),
            values::calibrated(plan, numbers),
            left_out::unread(plan, steps),
            left_out::excluded(finding),
            left_out::lost(finding),
            left_out::uncounted(plan, observed),
            unjudged::readings(plan, stints, finding, numbers, times),
        ]
        .concat(),
    )
}

/// Lines such as `a, b: text`, one for each text, in the order in which the texts first occur.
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
