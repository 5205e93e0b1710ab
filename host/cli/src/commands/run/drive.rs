//! Drives the inquiries of a local run, and turns a signal into a safe end.

use std::sync::Arc;

use anyhow::Context as _;
use inquisitor_engine::{Drive, EngineError, Submission, outcomes};
use inquisitor_journal::{AttemptStore as _, Inquiry};
use inquisitor_manifest::plan::Plan;
use inquisitor_os::signals::Signals;
use inquisitor_report::{failed_cleanups, printable};
use inquisitor_values::InquiryId;

use super::operator::Operator;
use crate::host::Host;
use crate::{print, progress};

/// An inquiry that has ended.
pub(super) struct Driven {
    pub(super) inquiry: Inquiry,
    /// Whether its reports were written to the manifest's destinations.
    pub(super) delivered: bool,
}

/// Drives inquiries one after another, until a signal arrives.
pub(super) struct LocalDriver<'a> {
    host: &'a Host,
    operator: Arc<Operator>,
    signals: Signals,
    was_signalled: bool,
}

impl<'a> LocalDriver<'a> {
    /// # Errors
    /// If the process cannot listen for signals.
    pub(super) fn new(host: &'a Host, quiet: bool) -> anyhow::Result<Self> {
        let signals = Signals::of_terminal().context("cannot listen for signals")?;
        Ok(Self {
            host,
            operator: Arc::new(Operator::new(progress::display(quiet))),
            signals,
            was_signalled: false,
        })
    }

    pub(super) fn was_signalled(&self) -> bool {
        self.was_signalled
    }

    /// First ends the `unfinished` inquiries of the data directory. Then runs `submission`, unless one of those
    /// inquiries resumed the same work. `is_bench_untouched` says that no cleanup has run since that work was
    /// interrupted. Returns `None` if a signal left the work unfinished.
    pub(super) async fn run(
        &mut self,
        unfinished: &[Inquiry],
        submission: Submission,
        is_bench_untouched: bool,
        is_only_cleanup: bool,
    ) -> anyhow::Result<Option<Driven>> {
        let mut resumed = None;
        for Inquiry { id, plan, .. } in unfinished {
            let is_same = is_same_work(plan, &submission.plan) && !is_only_cleanup;
            let resumes = plan.resumes() && (!plan.has_cleanup() || (is_same && is_bench_untouched));
            if !resumes {
                print::note(&format!(
                    "note: the interrupted inquiry {id} is ended, because another unit may be connected now"
                ));
            }
            let driven = self.drive(id, plan, !resumes).await?;
            if resumes && is_same {
                resumed = driven;
            } else if let Some(ended) = driven {
                for line in failed_cleanups(&outcomes(&ended.inquiry)) {
                    print::note(&printable(&line));
                }
            }
            if self.was_signalled {
                return Ok(resumed);
            }
        }
        if resumed.is_some() {
            return Ok(resumed);
        }
        let plan = submission.plan.clone();
        let id = self.host.engine.submit(submission).await?.inquiry;
        self.drive(&id, &plan, is_only_cleanup).await
    }

    /// Drives one inquiry to its end. Returns `None` if a signal left it to be resumed later.
    async fn drive(
        &mut self,
        id: &InquiryId,
        plan: &Plan,
        is_abandoned: bool,
    ) -> anyhow::Result<Option<Driven>> {
        let Host { engine, conductor } = self.host;
        if plan.has_cleanup() {
            self.signals.catch_suspension().context("cannot listen for signals")?;
        }
        let drive = Drive { is_abandoned, ..Drive::once() };
        let end = drive.end.clone();
        let mut work = engine.drive(id, self.operator.clone(), drive);
        let mut questions = Box::pin(self.operator.serve(conductor, id));
        let result = loop {
            tokio::select! {
                result = &mut work => break result,
                error = &mut questions, if !end.is_cancelled() => {
                    self.operator.announce(&format!("error: {error:#}"));
                    end.cancel();
                }
                _ = self.signals.next() => {
                    self.was_signalled = true;
                    if plan.resumes() && !plan.has_cleanup() {
                        // Stopping here is safe. All records so far are on disk, and the next run does the rest.
                        drop(work);
                        engine.executor().calls_ended(id).await;
                        self.operator.flush().await;
                        return Ok(None);
                    }
                    // A second signal changes nothing, because people often press Ctrl-C twice.
                    self.operator.announce(if plan.has_cleanup() { "stopping; wait for the cleanup" } else { "stopping" });
                    end.cancel();
                }
            }
        };
        self.operator.flush().await;
        match result {
            Ok(inquiry) => Ok(Some(Driven { inquiry, delivered: true })),
            // The finding still counts if its reports could not be written to their destination.
            Err(error @ EngineError::Destination { .. }) => {
                print::note(&format!("error: {error}"));
                let inquiry =
                    conductor.inquiry(id).await?.with_context(|| format!("there is no inquiry {id}"))?;
                Ok(Some(Driven { inquiry, delivered: false }))
            }
            Err(error) => Err(error.into()),
        }
    }
}

fn is_same_work(interrupted: &Plan, submitted: &Plan) -> bool {
    interrupted.manifest_digest == submitted.manifest_digest && interrupted.inputs == submitted.inputs
}
