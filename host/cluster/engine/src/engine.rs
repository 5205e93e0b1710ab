//! Puts the parts of the engine together.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;
use futures::future::BoxFuture;
use inquisitor_executor::LocalExecutor;
use inquisitor_journal::events::Observer;
use inquisitor_journal::present_values::{ValuesRequest, WatchValues};
use inquisitor_journal::{Inquiry, Journal, Present, PresentSource};
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::{Bounds, Origin};
use inquisitor_values::{InquiryId, Timestamp};

use crate::clock::Clock;
use crate::conclude::Concluder;
use crate::drive::{Drive, Driver};
use crate::error::EngineError;
use crate::files::{FileProblem, check_files};
use crate::periods::{PeriodWithReport, ProvableRange, Purpose, SeriesRange, asked};
use crate::placement::Pool;
use crate::series::Revisions;
use crate::submit::{Intake, Submission, Submitted};
use crate::vitals::Vitals;

/// Accepts inquiries and runs them.
pub struct Engine {
    intake: Intake,
    pub(crate) driver: Driver,
}

impl Engine {
    /// Creates an engine that records in `journal`. Reports that manifests write to files go beneath
    /// `artifact_root`, into a folder for each tenant. Without `artifact_root`, a manifest can write to any
    /// path, which is suitable only for a host with one user.
    pub fn new(
        journal: Arc<dyn Journal>,
        executor: Arc<LocalExecutor>,
        artifact_root: Option<PathBuf>,
    ) -> Self {
        Self::around(Concluder::new(journal, executor, artifact_root, Clock::new(Timestamp::now)))
    }

    /// Creates an engine for simulations. Its timers follow Tokio's clock, which a test can pause. `calendar`
    /// replaces the system clock.
    pub fn simulated(
        journal: Arc<dyn Journal>,
        executor: Arc<LocalExecutor>,
        calendar: impl Fn() -> Timestamp + Send + Sync + 'static,
    ) -> Self {
        Self::around(Concluder::new(journal, executor, None, Clock::new(calendar)))
    }

    fn around(concluder: Concluder) -> Self {
        let intake = Intake::new(concluder.journal.clone(), concluder.executor.catalogue().clone());
        Self { intake, driver: Driver::new(concluder) }
    }

    /// The journal that this engine records in.
    pub fn journal(&self) -> &Arc<dyn Journal> {
        &self.driver.concluder.journal
    }

    /// The executor of this host.
    pub fn executor(&self) -> &Arc<LocalExecutor> {
        &self.driver.concluder.executor
    }

    /// The health of the watches that this engine drives.
    pub fn vitals(&self) -> &Arc<Vitals> {
        &self.driver.concluder.vitals
    }

    /// Returns a warning for the operator if this host has lately skipped many polls for lack of time.
    pub fn overload(&self) -> Option<String> {
        self.driver.concluder.overload.warning()
    }

    /// Returns the pool of executors on other hosts. While the pool is empty, every attempt runs on this
    /// host.
    pub fn pool(&self) -> &Arc<Pool> {
        &self.driver.pool
    }

    /// Checks the files that a plan names, so that the plan's author learns of problems at submission. A file
    /// that does not exist yet is not a problem. A path that contains a secret is skipped here, and is
    /// checked when the file is opened.
    pub fn check_files(
        &self,
        plan: &Plan,
        origin: &Origin,
        bounds: &Bounds,
        base_dir: Option<&Path>,
    ) -> Vec<FileProblem> {
        check_files(self.executor(), self.driver.concluder.artifact_root(), plan, origin, bounds, base_dir)
    }

    /// Accepts an inquiry. When this returns, its plan, its manifest and its components are durable.
    ///
    /// # Errors
    /// If the journal cannot store the inquiry, or a component is no longer installed.
    pub fn submit(&self, submission: Submission) -> BoxFuture<'_, Result<Submitted, EngineError>> {
        Box::pin(self.intake.submit(submission))
    }

    /// Returns the total number of step slots on all hosts. Only the leader knows the slots of other hosts.
    pub fn step_slots(&self) -> usize {
        self.pool().step_slots(self.executor().offered_slots())
    }

    /// Computes the finding of the current period. Returns `None` unless the inquiry is running and has
    /// periods. Any member can do this, and nothing is stored.
    ///
    /// # Errors
    /// If the journal cannot be read, or the finding takes too long.
    pub fn running_period<'a>(
        &'a self,
        id: &'a InquiryId,
        purpose: Purpose,
    ) -> BoxFuture<'a, Result<Option<PeriodWithReport>, EngineError>> {
        Box::pin(asked::running_period(&self.driver.concluder, id, purpose))
    }

    /// Like [`Self::running_period`], but computes the finding for a time range that the inquiries in
    /// `revisions` cover.
    ///
    /// # Errors
    /// As for [`Self::running_period`], and also if the range lies outside the record or has too many
    /// readings.
    pub fn range(
        &self,
        revisions: Revisions,
        range: SeriesRange,
        purpose: Purpose,
    ) -> BoxFuture<'_, Result<PeriodWithReport, EngineError>> {
        Box::pin(asked::range(&self.driver.concluder, revisions, range, purpose))
    }

    /// Like [`Self::range`], for the bundle of a range.
    ///
    /// # Errors
    /// As for [`Self::range`], and also if the range has imported readings or is limited to an instrument.
    pub fn provable_range(
        &self,
        revisions: Revisions,
        range: SeriesRange,
    ) -> BoxFuture<'_, Result<ProvableRange, EngineError>> {
        Box::pin(asked::provable_range(&self.driver.concluder, revisions, range))
    }

    /// Runs an inquiry from its current state to its end, and returns it. An inquiry that is handed back or has already ended is
    /// returned as it is. If this future is dropped, the inquiry can be driven again.
    ///
    /// # Errors
    /// If the journal cannot be reached or refuses a command. The inquiry can then be driven again. Only
    /// [`EngineError::Destination`] is different: the inquiry has concluded, but a destination did not get its reports.
    pub fn drive<'a>(
        &'a self,
        id: &'a InquiryId,
        observer: Arc<dyn Observer>,
        drive: Drive,
    ) -> BoxFuture<'a, Result<Inquiry, EngineError>> {
        Box::pin(self.driver.drive(id, observer, drive))
    }
}

#[async_trait]
impl PresentSource for Engine {
    async fn present(&self, id: &InquiryId) -> Option<Present> {
        self.driver.inboxes.ask(id).await
    }

    fn values(&self, request: &ValuesRequest) -> Vec<WatchValues> {
        let Concluder { present_values, clock, .. } = &self.driver.concluder;
        if request.follows_figures && present_values.follow(&request.tenant) {
            let table = present_values.clone();
            let inboxes = self.driver.inboxes.clone();
            let tenant = request.tenant.clone();
            tokio::spawn(async move {
                let inboxes = &inboxes;
                table.renew_figures(&tenant, |id| async move { inboxes.ask(&id).await }).await;
            });
        }
        present_values.read(request, clock.now())
    }
}
