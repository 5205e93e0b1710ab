//! Recomputes the final finding of a watch from its series, and compares that series with the records of its rounds.

use std::collections::HashSet;

use inquisitor_codec::archive::Archive;
use inquisitor_engine::redraw::{self, Redrawn, SeriesBasis};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::format::counted;
use inquisitor_model::rows::dated_rows;
use inquisitor_values::{TimeSpan, Timestamp};

use super::audit::{Audit, Result, compute, unreadable};
use super::ledger::Entries;
use super::steps::Steps;
use crate::layout::{FINDING, SERIES};

/// For this long after an edit, the predecessor may still read its last rows.
const LAST_ROUNDS: TimeSpan = TimeSpan::from_mins(2);

/// Recomputes the finding. The inner error gives the reason why that is not possible.
pub(super) async fn draw(
    audit: &mut Audit,
    entries: &Entries,
    plan: Plan,
    steps: Steps,
    basis: SeriesBasis,
) -> Result<std::result::Result<Option<Redrawn>, String>> {
    if !audit.has(SERIES) {
        return Ok(Err("retention has removed readings that it needs".to_owned()));
    }
    let readings =
        Archive::decode(&audit.member(SERIES)?, None).map_err(|error| unreadable(SERIES, error))?;
    // An older row may belong to an earlier verdict, or be from before the watch.
    let own_from = if entries.submitted.said.predecessor.is_some() {
        entries.began + LAST_ROUNDS
    } else {
        entries.began
    };
    let began = entries.began;
    let (comparison, drawn) = compute(FINDING, move || {
        let recorded = redraw::archive(&plan, steps.finals);
        let own = readings.of_inquiries(&(began..=Timestamp::MAX));
        (
            Comparison::of(&readings, &own, &recorded, own_from.max(basis.from)),
            redraw::series(&plan, &basis, readings, own),
        )
    })
    .await?;
    if comparison.left_out > 0 {
        audit.differs(
            SERIES,
            format!("it leaves out {} of the recorded rounds", counted(comparison.left_out, "reading")),
        );
    }
    Ok(Ok(drawn
        .map(|drawn| Redrawn { needs_summary: drawn.needs_summary || comparison.unrecorded > 0, ..drawn })))
}

struct Comparison {
    /// The number of recorded readings that the finding should have judged, and has not.
    left_out: usize,
    /// The number of the inquiry's own judged readings that no record in the bundle has.
    unrecorded: usize,
}

impl Comparison {
    fn of(judged: &Archive, own: &Archive, recorded: &Archive, from: Timestamp) -> Self {
        // A repeat may differ from its first delivery in its attributes.
        let [judged_rounds, recorded_rounds] = [judged.clone(), recorded.clone()].map(Archive::into_observed);
        let [judged_rows, recorded_rows] = [&judged_rounds, &recorded_rounds].map(|all| {
            let rows = all.iter().flat_map(|one| dated_rows(one).map(move |row| (&one.step, row)));
            rows.collect::<HashSet<_>>()
        });
        let left_out =
            recorded_rows.difference(&judged_rows).filter(|(_, (_, date, _))| *date >= from).count();
        Self { left_out, unrecorded: own.without(recorded).readings() }
    }
}
