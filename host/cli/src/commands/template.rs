//! Tells what applying a manifest for many sites has done at each.

use inquisitor_api_types::inquiries::Outcome;
use inquisitor_api_types::templates::{AppliedTemplates, AppliedWatch};
use inquisitor_report::printable;

use crate::print;

/// Prints the notes and each site's result. Returns whether there was no error.
pub(super) fn tell(applied: &AppliedTemplates, is_dry_run: bool) -> bool {
    for note in &applied.notes {
        print::note(&printable(&format!("note: {note}")));
    }
    let mut told_changes = None;
    for AppliedWatch { watch, outcome, changes, error, .. } in &applied.watches {
        let line = match (outcome, error) {
            (_, Some(error)) => format!("error: {watch}: {error}"),
            (Some(outcome), None) if is_dry_run && *outcome != Outcome::Unchanged => {
                format!("{watch}: would be {outcome}")
            }
            (Some(outcome), None) => format!("{watch}: {outcome}"),
            (None, None) => continue,
        };
        line.lines().for_each(|line| print::note(&printable(line)));
        // Two hundred sites usually have the same change.
        if told_changes.replace(changes) != Some(changes) {
            changes.iter().for_each(|change| print::note(&printable(&format!("  {change}"))));
        }
    }
    applied.watches.iter().all(|watch| watch.error.is_none())
}
