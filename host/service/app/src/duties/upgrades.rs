//! The leader looks for watches that run an older build of a built-in plugin, and moves them to its own.
//!
//! A watch that cannot move has an [`OutdatedWatch`] for as long as it stays behind, so that its receivers are told.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use inquisitor_access::error::{AppError, Result};
use inquisitor_engine::Health;
use inquisitor_journal::saved::{Saved, SavedKind};
use inquisitor_journal::{AttemptStore as _, Command, Inquiry, LineageStore as _};
use inquisitor_manifest::spec::Substrate;
use inquisitor_notices::OutdatedWatch;
use inquisitor_values::text::bounded;
use inquisitor_values::{DataFormat, InquiryId, Timestamp};
use tokio::time::Instant;

use crate::admission::plugins::rollout::upgrade::{OwnBuilds, is_held_back, move_on};
use crate::queries::watches;
use crate::saved::{Trial, Upgrade};
use crate::state::App;

const EVERY: Duration = Duration::from_secs(5);
/// How often a watch that stays behind is looked at again.
const RETRY: Duration = Duration::from_secs(60);
/// How long the first rounds after a change of the data format wait for the moves. The remaining watches move while they run.
const BEFORE_FIRST_ROUNDS: Duration = Duration::from_secs(10);

pub(super) struct Upgrades {
    builds: OwnBuilds,
    has_begun: bool,
    /// The running inquiries that have been looked at. A plan never changes, so most are read once.
    known: HashMap<InquiryId, State>,
}

enum State {
    UpToDate,
    Outdated { lineage: InquiryId, look_again: Instant },
}

impl Upgrades {
    /// Call this before the cluster can switch to the newest data format.
    pub(super) fn new(app: &App) -> Self {
        let upgraded_at =
            if app.conductor.format() < DataFormat::NEWEST { Some(Timestamp::now()) } else { None };
        let builds = OwnBuilds { upgraded_at, digests: HashMap::new() };
        Self { builds, has_begun: false, known: HashMap::new() }
    }

    /// Moves the watches of an older data format before they run, so that their old builds touch no device again. Any other
    /// change of the leader does not wait.
    pub(super) async fn before_first_rounds(&mut self, app: &App) {
        if self.builds.upgraded_at.is_some() && !self.has_begun {
            self.has_begun = true;
            let _ = tokio::time::timeout(BEFORE_FIRST_ROUNDS, self.try_all(app)).await;
        }
    }

    /// Keeps moving watches. This future never completes.
    pub(super) async fn follow(&mut self, app: &App) {
        loop {
            tokio::time::sleep(EVERY).await;
            self.try_all(app).await;
        }
    }

    async fn try_all(&mut self, app: &App) {
        if let Err(error) = Box::pin(self.move_all(app)).await {
            tracing::warn!(problem = error.detail(), "watches cannot be moved to the host's plugins now");
        }
    }

    async fn move_all(&mut self, app: &App) -> Result<()> {
        app.conductor.linearize().await?;
        // The trials are read first. A watch that goes back meanwhile then has a trial or an old build, and keeps its record.
        let trials = app.conductor.all_saved::<Trial>(None)?;
        let running = watches::running(app, None).await?;
        let records = app.conductor.all_saved::<OutdatedWatch>(None)?;

        let ids: HashSet<&InquiryId> = running.iter().map(|watch| &watch.id).collect();
        self.known.retain(|id, _| ids.contains(id));
        for watch in &running {
            let is_due = match self.known.get(&watch.id) {
                None => true,
                Some(State::UpToDate) => false,
                Some(State::Outdated { look_again, .. }) => *look_again <= Instant::now(),
            };
            if is_due && let Some(inquiry) = app.conductor.definition(&watch.id).await? {
                let state = self.move_watch(app, &inquiry, &records).await?;
                self.known.insert(watch.id.clone(), state);
            }
        }

        let mut unfinished: HashSet<&str> = HashSet::new();
        for upgrade in trials.iter().filter_map(|trial| trial.value.upgrade.as_ref()) {
            unfinished.insert(upgrade.lineage.as_str());
        }
        for state in self.known.values() {
            if let State::Outdated { lineage, .. } = state {
                unfinished.insert(lineage.as_str());
            }
        }
        for record in &records {
            if !unfinished.contains(record.name.as_str()) {
                app.gate
                    .propose(Command::discard(SavedKind::OutdatedWatch, &record.tenant, &record.name))
                    .await?;
            }
        }
        Ok(())
    }

    async fn move_watch(
        &mut self,
        app: &App,
        inquiry: &Inquiry,
        records: &[Saved<OutdatedWatch>],
    ) -> Result<State> {
        let lineage = app.conductor.lineage(&inquiry.id).await?.0.lineage;
        let record = records.iter().find(|record| record.name == lineage.as_str());
        let builds = self.builds.newer_than(app, inquiry, record.map(|record| &record.value));
        if builds.is_empty() {
            return Ok(State::UpToDate);
        }
        let outdated_for =
            |pause| State::Outdated { lineage: lineage.clone(), look_again: Instant::now() + pause };
        if record.is_some_and(|record| is_held_back(record, &builds, Timestamp::now())) {
            return Ok(outdated_for(RETRY));
        }
        if !can_hand_over(app, inquiry) {
            return Ok(outdated_for(Duration::ZERO));
        }
        let upgrade = Upgrade { lineage: lineage.clone(), builds: builds.clone() };
        let watch = inquiry.plan.manifest_id.as_str();
        let problem = match move_on(app, inquiry, upgrade).await {
            Ok(successor) => {
                tracing::info!(
                    watch,
                    inquiry = successor.as_str(),
                    "a watch has moved to the host's plugins"
                );
                return Ok(outdated_for(RETRY));
            }
            Err(AppError::Loading { .. }) => return Ok(outdated_for(Duration::ZERO)),
            Err(error) => bounded(error.to_string()),
        };
        // An edit or a cancel that came first is no problem.
        let is_running = app.conductor.summary(&inquiry.id).await?.as_ref().is_some_and(watches::is_watching);
        let failed_trials = record.map_or(0, |record| record.value.failed_trials_of(&builds));
        let outdated = OutdatedWatch { watch: watch.to_owned(), builds, failed_trials, problem };
        if is_running && record.is_none_or(|record| record.value != outdated) {
            tracing::warn!(watch, inquiry = inquiry.id.as_str(), "a watch {}", outdated.in_words());
            app.gate.propose(Command::save(&inquiry.bounds.tenant, &lineage, &outdated)).await?;
        }
        Ok(outdated_for(RETRY))
    }
}

/// Only an inquiry that runs can pass its session at a broker on, with the messages that the broker has kept.
fn can_hand_over(app: &App, inquiry: &Inquiry) -> bool {
    !inquiry.plan.at_this_host().sources().any(|source| matches!(source, Substrate::Stream { .. }))
        || !matches!(app.execution.engine.vitals().health(&inquiry.id), Health::Undriven | Health::Uncertain)
}
