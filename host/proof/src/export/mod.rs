//! Collects the members of a bundle from the journal. It reads only rows and entries of one inquiry and its lineage, so a bundle
//! holds nothing of another tenant.

mod error;
mod ledger;
mod members;

use std::collections::BTreeSet;
use std::io::Write;

use futures::future::BoxFuture;
use inquisitor_conductor::Conductor;
use inquisitor_engine::redraw::{Edit, PeriodBasis};
use inquisitor_journal::lineage::Period;
use inquisitor_journal::recording::{MAX_KEPT_FILE_BYTES, Recording, decompress};
use inquisitor_journal::{AttemptStore as _, BASIS, InlineReports, LineageStore as _, StepRecord};
use inquisitor_manifest::plan::Plan;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_sources::without_tenant;

pub use self::error::ExportError;
use self::error::Result;
use self::ledger::{Found, Ledger};
use self::members::Members;
use crate::entries::{Said, time};
use crate::layout::{self, Attempt};

/// Writes the bundle of an inquiry that has concluded, or of one of its closed periods.
///
/// # Errors
/// If there is no such finding, the bundle would exceed its limits, or something cannot be read or written.
pub fn export<'a>(
    conductor: &'a Conductor,
    id: &'a str,
    period: Option<&'a Period>,
    output: Box<dyn Write + Send>,
) -> BoxFuture<'a, Result<()>> {
    Box::pin(async move {
        let ledger = Ledger::new(conductor)?;
        let closing = match period {
            None => ledger.conclusion(id).await?,
            Some(period) => ledger.closing(period).await?,
        };
        let closed = time(&closing.entry);
        let id = period.map_or(id, |period| &period.inquiry);
        let mut export = Export { conductor, id, members: Members::new(output, closed) };

        let keys: String = conductor.signer().verifier_keys().map(|key| format!("{key}\n")).collect();
        export.members.add(layout::README, include_str!("README.txt")).await?;
        export.members.add(layout::SIGNERS, keys).await?;
        export.members.add(layout::CHECKPOINT, ledger.signed.to_string()).await?;
        for Edit { predecessor, .. } in export.finding(&closing, period).await? {
            ledger.add_steps(&mut export.members, &predecessor, BTreeSet::new()).await?;
            // Retention may have removed it, and the verifier says so.
            if let Some(plan) = conductor.stored_plan(&predecessor).await? {
                export.members.add(layout::earlier_plan(&predecessor), plan).await?;
            }
        }
        let plan = export.question().await?;
        let attempts = export.steps(&plan, period.map(|_| closed)).await?;
        ledger.add(&mut export.members, closing).await?;
        ledger.add_steps(&mut export.members, id, attempts).await?;
        export.members.finish(conductor.signer()).await
    })
}

struct Export<'a> {
    conductor: &'a Conductor,
    /// The inquiry whose plan the finding has.
    id: &'a str,
    members: Members,
}

impl Export<'_> {
    /// Adds the finding and its artifacts, and for a period the readings that it was drawn from. Returns the edits in the period.
    async fn finding(&mut self, closing: &Found, period: Option<&Period>) -> Result<Vec<Edit>> {
        let mut edits = Vec::new();
        let (json, inline) = match period {
            None => (self.conductor.finding(self.id).await?.map(|stored| stored.json), InlineReports::new()),
            Some(period) => match self.conductor.period_finding(self.id, period.until).await? {
                Some(stored) => (Some(stored.json.into()), stored.inline),
                None => (None, InlineReports::new()),
            },
        };
        self.members.add(layout::FINDING, json.ok_or(ExportError::Removed)?).await?;
        let mut ends = Vec::from_iter(period.map(|period| period.until));
        let artifacts = match &closing.said {
            Said::InquiryConcluded(concluded) => concluded.artifacts.as_slice(),
            Said::PeriodClosed(closed) => &closed.concluded.artifacts,
            _ => &[],
        };
        for artifact in artifacts {
            let bytes = match inline.get(&artifact.digest) {
                Some(text) => text.clone().into_bytes(),
                None => self.conductor.artifact(self.id, &artifact.digest).await?,
            };
            if artifact.name == BASIS && period.is_some() {
                let basis: PeriodBasis = serde_json::from_slice(&bytes)?;
                ends.extend(basis.earlier.iter().map(|earlier| earlier.until));
                edits = basis.edits;
            }
            self.members.add(layout::artifact(&artifact.name), bytes).await?;
        }
        for until in ends {
            // Retention may have removed them, and the verifier says so.
            let Some(chunk) = self.conductor.period_readings(self.id, until).await? else { continue };
            let path = layout::readings(&chunk.digest());
            match chunk.inline() {
                Ok(bytes) => self.members.add(path, bytes.to_vec()).await?,
                Err(digest) => self.blob(path, digest).await?,
            }
        }
        Ok(edits)
    }

    /// Adds the manifest, the plan, the plugins, and the files that came with the submission.
    async fn question(&mut self) -> Result<Plan> {
        let json = self.conductor.stored_plan(self.id).await?.ok_or(ExportError::Removed)?;
        let plan: Plan = serde_json::from_slice(&json)?;
        self.members.add(layout::PLAN, json).await?;
        let inquiry = self.conductor.definition(self.id).await?.ok_or(ExportError::Removed)?;
        self.blob(layout::MANIFEST.to_owned(), &inquiry.manifest).await?;
        for instrument in plan.instruments.values() {
            self.blob(layout::plugin(&instrument.digest), &instrument.digest).await?;
        }
        for (path, sent) in plan.sent_files() {
            let blob = self.conductor.blob(&sent.blob).await?;
            self.members.add(layout::input(&sent.sha256, &path), without_tenant(blob)).await?;
        }
        Ok(plan)
    }

    /// Adds the kept records with all that they name. A period leaves out those that began after it `closed`.
    async fn steps(&mut self, plan: &Plan, closed: Option<i64>) -> Result<BTreeSet<Attempt>> {
        let mut attempts = BTreeSet::new();
        for step in 0..plan.steps.len() {
            let mut after = (0, 0);
            while let page @ [.., last] =
                self.conductor.stored_records(self.id, step, after).await?.as_slice()
            {
                after = (last.round, last.attempt);
                for stored in page {
                    let record: StepRecord = serde_json::from_slice(&stored.json)?;
                    if closed.is_none_or(|closed| record.started < closed) {
                        let attempt = Attempt { step, round: stored.round, attempt: stored.attempt };
                        self.members.add(attempt.path(), stored.json.clone()).await?;
                        self.parts_of(&record).await?;
                        attempts.insert(attempt);
                    }
                }
            }
        }
        Ok(attempts)
    }

    async fn parts_of(&mut self, record: &StepRecord) -> Result<()> {
        for (path, digest) in layout::blobs(record) {
            self.blob(path, digest).await?;
        }
        let Some(Recording::Kept { files: Some(files), .. }) = &record.recording else { return Ok(()) };
        for file in files {
            let path = layout::input(&file.sha256, &file.path);
            if !self.members.has(&path) {
                let compressed = without_tenant(self.conductor.blob(&file.blob).await?);
                let content = spawn_blocking(move || decompress(&compressed, MAX_KEPT_FILE_BYTES));
                self.members.add(path, content.await??).await?;
            }
        }
        Ok(())
    }

    async fn blob(&mut self, path: String, digest: &str) -> Result<()> {
        if self.members.has(&path) {
            return Ok(());
        }
        self.members.add(path, self.conductor.blob(digest).await?).await
    }
}
