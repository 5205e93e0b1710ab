//! Makes the devices ready for a local run: waits for them, and sends the cleanups that earlier runs left undone.

use anyhow::Context as _;
use inquisitor_journal::Inquiry;
use inquisitor_manifest::plan::Plan;
use inquisitor_net::serial::Ports;
use inquisitor_os::user::STATE_VARIABLE;

use super::bench::{Bench, DueCleanup, UsedDevices};
use super::job::Job;
use super::recovery::recover;
use crate::print;
use crate::settings::{self, Settings};

/// A run's hold on its devices. If it is dropped without [`Claim::release`], the run's cleanup stays due.
pub(super) struct Claim {
    /// The note of this run's own cleanup, if the manifest has one.
    cleanup: Option<DueCleanup>,
    /// Whether the same run was interrupted, and no command has cleaned up after it since.
    pub(super) is_untouched: bool,
    /// The due cleanups of earlier versions of this manifest, which this run's cleanup replaces.
    replaced: Vec<DueCleanup>,
    bench: Bench,
}

impl Claim {
    /// Waits for the devices of `plan` and of the `unfinished` inquiries, sends the cleanups that are due on them,
    /// and notes that this run's cleanup is due. With `is_only_cleanup`, this run's cleanup replaces those of the same
    /// file, so that a mistyped command can be corrected.
    ///
    /// # Errors
    /// If an earlier cleanup fails again, or this run's cleanup cannot be noted.
    pub(super) async fn take(
        job: &Job,
        plan: &Plan,
        unfinished: &[Inquiry],
        ports: &Ports,
        is_only_cleanup: bool,
        settings: &Settings,
    ) -> anyhow::Result<Self> {
        let mut own = UsedDevices::default();
        own.add(plan, ports);
        let mut all = own.clone();
        for inquiry in unfinished {
            all.add(&inquiry.plan, ports);
        }
        let bench = Bench::new(settings::state_dir().join("devices"));
        let unusable = format!(
            "cannot write to {}; set {STATE_VARIABLE} to a folder that this user owns",
            bench.folder().display()
        );
        let mut claim = Self { cleanup: None, is_untouched: false, replaced: Vec::new(), bench };
        if let Err(error) = claim.bench.lock(&all, job).await {
            // Without the folder, a crash would leave a device on. A run without a cleanup has no such risk.
            if plan.has_cleanup() {
                return Err(error).context(unusable);
            }
            print::note(&format!("warning: other commands may use the same devices meanwhile: {unusable}"));
        }
        let may_resume =
            plan.resumes() && unfinished.iter().any(|one| one.plan.manifest_digest == plan.manifest_digest);
        for due in claim.bench.due_cleanups(&all).await.context("cannot read which cleanups are due")? {
            if may_resume && due.job == *job && claim.cleanup.is_none() {
                claim.cleanup = Some(due);
                claim.is_untouched = true;
            } else if is_only_cleanup && due.job.is_same_file(job) && due.is_within(&own) {
                claim.replaced.push(due);
            } else {
                recover(due, settings).await?;
            }
        }
        if plan.has_cleanup() && claim.cleanup.is_none() {
            claim.cleanup = Some(claim.bench.note_cleanup(job, &own).context(unusable)?);
        }
        Ok(claim)
    }

    /// Frees the devices. If they are not safe, the cleanup stays due for the next run.
    pub(super) fn release(self, is_safe: bool) {
        if is_safe {
            self.replaced.into_iter().chain(self.cleanup).for_each(DueCleanup::done);
        } else if !self.replaced.is_empty() {
            // The earlier notes stay, so another one for the same devices would only pile up.
            self.cleanup.into_iter().for_each(DueCleanup::done);
        }
    }
}
