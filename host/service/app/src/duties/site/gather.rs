//! Copies the rounds that a site has recorded into its outbox.

use std::collections::{BTreeSet, HashMap};
use std::time::Instant;

use inquisitor_access::error::{AppError, Result};
use inquisitor_codec::archive::{Archive, Provenance};
use inquisitor_engine::{EngineError, RecordedRounds, observed_in};
use inquisitor_journal::{JournalError, StepRecord};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_model::reading::{Observation, Observed};
use inquisitor_site::{Outbox, Round, StoreError};
use inquisitor_values::{InquiryId, TimeSpan};

use super::outbox::SharedOutbox;
use crate::queries::plan::from_plan;
use crate::state::App;

const EVERY: TimeSpan = TimeSpan::SECOND;
/// The outbox is saved at least this often. Until then, the journal has its new rounds too.
const SAVED_EVERY: TimeSpan = TimeSpan::from_mins(5);
/// A device or a gateway that has no clock sends a reading within this time, or within two probe intervals.
const SENT_WITHIN: TimeSpan = TimeSpan::MINUTE;
/// The number of rounds that are held in memory at once.
const AT_ONCE: usize = 500;

/// A round with its place in the journal: the inquiry, the position of the step, and its number.
type Found = ((InquiryId, usize, u32), Option<Round>);

/// An inquiry of the site, while its rounds are read.
struct Source {
    id: InquiryId,
    plan: Plan,
    /// The last rows of each step whose source returns the same rows in each round.
    last_rows: HashMap<usize, Archive>,
}

pub(super) async fn follow(app: &App, outbox: &SharedOutbox) -> Result<!, StoreError> {
    let mut sources = HashMap::new();
    // The first rounds are saved at once, because they are from before the start.
    let mut saved: Option<Instant> = None;
    loop {
        match gather(app, outbox, &mut sources).await {
            Ok(()) => {}
            Err(Failed::Outbox(error)) => return Err(error),
            Err(Failed::Journal(error)) => {
                tracing::warn!(problem = error.detail(), "new rounds cannot be read now");
            }
        }
        let kept_for = sources.values().map(Source::keeps_rounds_for).min().unwrap_or(TimeSpan::MAX);
        if saved.is_none_or(|saved| TimeSpan::from(saved.elapsed()) >= SAVED_EVERY.min(kept_for / 4)) {
            outbox.with(Outbox::save).await?;
            saved = Some(Instant::now());
        }
        tokio::time::sleep(EVERY.min(kept_for / 4).into()).await;
    }
}

#[derive(thiserror::Error, Debug)]
enum Failed {
    #[error(transparent)]
    Outbox(#[from] StoreError),
    #[error(transparent)]
    Journal(#[from] AppError),
}

async fn gather(
    app: &App,
    outbox: &SharedOutbox,
    sources: &mut HashMap<InquiryId, Source>,
) -> Result<(), Failed> {
    let began = Instant::now();
    let running =
        Vec::from_iter(app.conductor.declared().await.map_err(AppError::from)?.into_iter().map(|one| one.id));
    let cursors = outbox.with(|outbox| Ok(outbox.cursors().clone())).await?;
    // An inquiry that has ended since the last look may have recorded further rounds. The oldest comes first.
    let ids = BTreeSet::from_iter(running.iter().chain(cursors.keys()).chain(sources.keys()).cloned());
    let mut found = Vec::new();
    for id in ids {
        if !sources.contains_key(&id)
            && let Some(plan) = from_plan(app, &id, |plan| plan).await?
        {
            sources.insert(id.clone(), Source { id: id.clone(), plan, last_rows: HashMap::new() });
        }
        let Some(source) = sources.get_mut(&id) else { continue };
        for position in 0..source.plan.steps.len() {
            let mut last = cursors.get(&id).and_then(|steps| steps.get(&position)).copied();
            while !source.read(app, position, &mut last, &mut found).await? {
                add(outbox, std::mem::take(&mut found)).await?;
            }
        }
    }
    add(outbox, found).await?;
    sources.retain(|id, _| running.contains(id));
    let note = move |outbox: &mut Outbox| {
        outbox.note_gathered(&running, began.elapsed().into());
        Ok(outbox.backlog())
    };
    let backlog = outbox.with(note).await?;
    app.uplink.state.write().backlog_readings = backlog.readings;
    Ok(())
}

async fn add(outbox: &SharedOutbox, found: Vec<Found>) -> Result<(), StoreError> {
    outbox
        .with(|outbox| {
            found.into_iter().try_for_each(|((inquiry, position, number), round)| {
                outbox.add((&inquiry, position, number), round)
            })
        })
        .await
}

impl Source {
    /// Returns how long the journal keeps each round of the fastest step.
    fn keeps_rounds_for(&self) -> TimeSpan {
        let fastest = self.plan.instruments.values().filter_map(|one| one.probe_interval).min();
        fastest.map_or(TimeSpan::MAX, |interval| interval * u64::from(self.plan.execution.history))
    }

    /// Appends a step's rounds after `last` to `found`. Returns false if that got full before the last round.
    async fn read(
        &mut self,
        app: &App,
        position: usize,
        last: &mut Option<u32>,
        found: &mut Vec<Found>,
    ) -> Result<bool> {
        if self.plan.probe_interval(&self.plan.steps[position]).is_none() {
            return Ok(true);
        }
        let mut rounds =
            RecordedRounds::new(&self.id, position, last.map_or(0, |last| last.saturating_add(1)));
        while found.len() < AT_ONCE {
            let Some((number, record)) = rounds.next(app.conductor.as_ref()).await? else { return Ok(true) };
            found.push(((self.id.clone(), position, number), self.round(app, position, record).await?));
            *last = Some(number);
        }
        Ok(false)
    }

    /// Returns `None` if the round has nothing to forward.
    async fn round(&mut self, app: &App, position: usize, record: StepRecord) -> Result<Option<Round>> {
        let step = &self.plan.steps[position];
        let Some(revision) = self.plan.tags.last() else { return Ok(None) };
        let mut round = Round {
            watch: self.plan.manifest_id.clone(),
            revision: InquiryId::new(revision),
            step: step.name.clone(),
            started: record.started.round_down(TimeSpan::MILLISECOND),
            reach: SENT_WITHIN.max(self.plan.probe_interval(step).unwrap_or_default() * 2),
            readings: Observation::default(),
            losses: record.losses.clone(),
            failure: record.failure().cloned(),
        };
        match observed_in(app.conductor.as_ref(), step, &record).await {
            Ok(Ok(observed)) if self.plan.source_of_step(step).is_some_and(Substrate::is_read_again) => {
                round.readings = new_rows(self.last_rows.entry(position).or_default(), observed);
            }
            Ok(Ok(observed)) => round.readings = observed.observation,
            Ok(Err(_)) => {}
            Err(EngineError::Journal(JournalError::Damaged { .. }) | EngineError::Corrupt { .. }) => {
                round.losses.push(Loss::new(Part::Round, record.started, record.ended, Cause::Damaged));
            }
            Err(error) => return Err(error.into()),
        }
        let is_empty = round.readings.is_empty() && round.losses.is_empty() && round.failure.is_none();
        Ok(if is_empty { None } else { Some(round) })
    }
}

/// Returns the rows that `last` lacks, and replaces `last`. After a restart all rows are new, and the centre drops those
/// that it has.
fn new_rows(last: &mut Archive, observed: Observed) -> Observation {
    let mut all = Archive::default();
    all.add_round(observed, Provenance::default(), true);
    let all = all.filtered(|_| true);
    let mut new = Observation::default();
    for Observed { observation, .. } in all.without(last).into_observed() {
        new.readings.extend(observation.readings);
        new.series.extend(observation.series);
    }
    if !all.is_empty() {
        *last = all;
    }
    new
}
