//! Removes the repeated rows from rounds, before they are appended to the log. [`Repeats`] has the rule. This module
//! gives it what needs the journal: a step's delivery from before this driver began, and the lookup in the series.

use std::collections::{BTreeSet, HashMap, HashSet};

use inquisitor_decision::revisions::reads_same_rows;
use inquisitor_journal::lineage::Chunks;
use inquisitor_journal::{Inquiry, Journal};
use inquisitor_log::{Origin, Repeats, Round};
use inquisitor_model::reading::Observed;
use inquisitor_model::rows::{dated_rows, map_rows};
use inquisitor_values::{TimeSpan, Timestamp};

use super::chunks::read_chunk;
use super::predecessors::Predecessors;
use crate::error::EngineError;
use crate::log::{read_block, work_on};
use crate::records::load_round;

/// What the steps of one inquiry have delivered, by the name of the step. A step that is missing begins anew.
pub(crate) type RepeatsByStep = HashMap<String, Repeats>;

/// Removes the repeats from rounds of different steps. The states of their steps are taken out of `known` and returned.
/// The caller puts them back once the rounds are committed.
pub(crate) async fn remove_repeats(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    known: &mut RepeatsByStep,
    rounds: Vec<Round>,
) -> Result<(Vec<Round>, RepeatsByStep), EngineError> {
    let mut states = RepeatsByStep::new();
    let mut sifted = Vec::new();
    let mut doubtful = BTreeSet::new();
    for mut round in rounds {
        let readings = round.observed.observation.len();
        if readings == 0 {
            sifted.push((round, false));
            continue;
        }
        let (step, mut repeats) = match known.remove_entry(&round.observed.step) {
            Some(state) => state,
            None => (round.observed.step.clone(), resume(journal, inquiry, &mut round).await?),
        };
        let (dates, round, repeats) =
            work_on(readings, move || (repeats.remove(&mut round), round, repeats)).await?;
        states.insert(step, repeats);
        sifted.push((round, !dates.is_empty()));
        doubtful.extend(dates);
    }

    let stored = stored_at(journal, inquiry, doubtful).await?;
    let mut predecessors = Predecessors::of(inquiry);
    let mut new = Vec::new();
    for (mut round, is_doubtful) in sifted {
        if is_doubtful && !stored.is_empty() {
            remove_stored(journal, &mut predecessors, &stored, &mut round).await?;
        }
        new.push(round);
    }
    Ok((new, states))
}

/// Removes the rows that the series has from the rounds of a computer that serves its site from the time `since`. It knows
/// nothing of the rows that the former computer has delivered. Returns whether any round has changed.
pub(crate) async fn remove_known_rows(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    rounds: &mut [Round],
    since: Timestamp,
) -> Result<bool, EngineError> {
    // A restored disk image also has the rows that were waiting in its inbox.
    let has_earlier_rows = |round: &Round| {
        round.origin != Origin::Polled && dated_rows(&round.observed).any(|(_, date, _)| date < since)
    };
    let may_repeat = |round: &Round| round.number == 0 || round.is_backlog || has_earlier_rows(round);
    let first = Vec::from_iter(rounds.iter_mut().filter(|round| may_repeat(round)));
    let dates = first.iter().flat_map(|round| dated_rows(&round.observed)).map(|(_, date, _)| date).collect();
    let stored = stored_at(journal, inquiry, dates).await?;
    if stored.is_empty() {
        return Ok(false);
    }
    let mut predecessors = Predecessors::of(inquiry);
    for round in first {
        remove_stored(journal, &mut predecessors, &stored, round).await?;
    }
    Ok(true)
}

/// Returns the state of a step whose first round with rows under this driver is `round`.
async fn resume(journal: &dyn Journal, inquiry: &Inquiry, round: &mut Round) -> Result<Repeats, EngineError> {
    let mut repeats = Repeats::new(round.ended);
    if !round.origin.is_read_again() {
        return Ok(repeats);
    }
    // A file also has rows from before the watch. The series lacks those, so only its last delivery shows that they are old.
    let Observed { instrument, step: name, observation, .. } = &mut round.observed;
    let mut earlier = None;
    loop {
        let searched = earlier.as_ref().unwrap_or(inquiry);
        let plan = &searched.plan;
        let Some(position) = plan.steps.iter().position(|step| step.name == *name) else { break };
        let mut records = journal.latest_records(&searched.id, position, 1).await?;
        if records.iter().all(|record| record.readings() == 0) {
            records = journal.latest_records(&searched.id, position, usize::MAX).await?;
        }
        if let Some(record) = records.iter().find(|record| record.readings() > 0) {
            repeats.remove(
                &mut load_round(journal, plan, &plan.steps[position], 0, &record.clone().into()).await?,
            );
            break;
        }
        if records.len() >= plan.execution.history as usize {
            // That delivery has left the history. Such rows must not raise their alarms again.
            let from = Predecessors::of(inquiry).watched_since(journal, instrument, Timestamp::MIN).await?;
            *observation = map_rows(observation, |_, date, _| if date < from { None } else { Some(date) });
            break;
        }
        let Some(replaced) = journal.replaced(&searched.id).await? else { break };
        let Some(before) = journal.definition(&replaced).await? else { break };
        if !reads_same_rows(&before.plan, &inquiry.plan, instrument) {
            break;
        }
        earlier = Some(before);
    }
    Ok(repeats)
}

/// Returns the stored readings that have one of these dates, by the name of their step. A damaged chunk has none, so a
/// source that still has its rows stores them again.
async fn stored_at(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    dates: BTreeSet<Timestamp>,
) -> Result<HashMap<String, Vec<Observed>>, EngineError> {
    let mut found: HashMap<String, Vec<Observed>> = HashMap::new();
    let Some((&first, &last)) = dates.first().zip(dates.last()) else { return Ok(found) };
    let stored = journal.chunks(&inquiry.id, Chunks::Touching(first..last + TimeSpan::NANOSECOND)).await?;
    // One row from a wrong clock makes the range touch everything, so look for a date within each span.
    let has_date = |span: Option<(Timestamp, Timestamp)>| {
        span.is_none_or(|(from, until)| dates.range(from..=until).next().is_some())
    };

    let mut all = Vec::new();
    for chunk in stored.chunks.iter().filter(|chunk| has_date(chunk.span())) {
        if let Some(readings) = read_chunk(journal, chunk, None).await? {
            all.extend(readings.filtered(|time| dates.contains(&time)).into_observed());
        }
    }
    for block in stored.blocks.into_values().flatten().filter(|block| has_date(block.span())) {
        for Round { mut observed, .. } in read_block(journal, &inquiry.plan, block).await?.rounds {
            observed.observation = map_rows(&observed.observation, |_, date, _| dates.get(&date).copied());
            all.push(observed);
        }
    }
    for observed in all.into_iter().filter(|observed| !observed.observation.is_empty()) {
        found.entry(observed.step.clone()).or_default().push(observed);
    }
    Ok(found)
}

async fn remove_stored(
    journal: &dyn Journal,
    predecessors: &mut Predecessors<'_>,
    stored: &HashMap<String, Vec<Observed>>,
    round: &mut Round,
) -> Result<(), EngineError> {
    let observed = &mut round.observed;
    let of_step = |step: &str| stored.get(step).into_iter().flatten().flat_map(dated_rows);
    let mut known: HashSet<_> = of_step(&observed.step).collect();
    if round.origin == Origin::Pushed {
        // The rows from before a swap of probes are stored under the probe's earlier place.
        let oldest = observed.times().min().unwrap_or(Timestamp::MAX);
        let places = predecessors.earlier_places(journal, &observed.instrument, oldest).await?;
        for place in &places {
            known.extend(of_step(&place.step).filter(|(_, date, _)| *date < place.until));
        }
    }
    let new = map_rows(&observed.observation, |sensor, date, value| {
        if known.contains(&(sensor, date, value)) { None } else { Some(date) }
    });
    observed.observation = new;
    Ok(())
}
