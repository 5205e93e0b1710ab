//! Accepts an inquiry. Everything that its run needs is durable before the submission is acknowledged.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_executor::catalogue::Catalogue;
use inquisitor_journal::lineage::Succession;
use inquisitor_journal::{Applied, Command, Journal, JournalError};
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::{Access, Bounds, Origin};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_resources::recent::RecentDigests;
use inquisitor_values::{Digest, InquiryId, Timestamp};

use crate::commit::commit;
use crate::error::EngineError;

/// The largest manifest, in bytes, whose text is included in the submit command. A larger manifest is stored
/// as a blob. That is slower, because the blob must reach the disks of a majority of members before the
/// command may refer to it.
const SMALL_MANIFEST: usize = 64 << 10;

/// How long a submission waits for another submission to finish storing a component.
const KEEPING_TURN: Duration = Duration::from_secs(5);

/// A request to start an inquiry.
pub struct Submission {
    /// The compiled plan.
    pub plan: Plan,
    /// The manifest's text.
    pub manifest: String,
    /// The folder against which relative paths in the manifest are resolved.
    pub base_dir: Option<PathBuf>,
    /// The tenant and the limits that apply to its inquiries.
    pub bounds: Bounds,
    /// The submitter.
    pub origin: Origin,
    /// The idempotency key of the submission. See [`Command::Submit`].
    pub idempotency_key: Option<String>,
    /// How the inquiry continues a watch, if it does.
    pub succession: Option<Succession>,
    /// The access decision that allowed the submission, if one was needed.
    pub access: Option<Access>,
}

impl Submission {
    /// Creates a submission for an inquiry that was started from this host's command line.
    pub fn local(plan: Plan, manifest: String, base_dir: Option<PathBuf>) -> Self {
        Self {
            plan,
            manifest,
            base_dir,
            bounds: Bounds::of_host(),
            origin: Origin::Local,
            idempotency_key: None,
            succession: None,
            access: None,
        }
    }
}

/// An inquiry that was accepted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Submitted {
    /// Its id.
    pub inquiry: InquiryId,
    /// Whether the inquiry was created by an earlier submission with the same idempotency key.
    pub earlier: bool,
    /// When this submission was made.
    pub at: Timestamp,
}

/// Stores new inquiries.
pub(crate) struct Intake {
    journal: Arc<dyn Journal>,
    catalogue: Arc<Catalogue>,
    /// The components that the journal is known to have.
    stored: RecentDigests<Digest>,
    /// A lock that is held while a component is stored in the journal.
    keeping: tokio::sync::Mutex<()>,
}

impl Intake {
    pub(crate) fn new(journal: Arc<dyn Journal>, catalogue: Arc<Catalogue>) -> Self {
        Self { journal, catalogue, stored: RecentDigests::default(), keeping: tokio::sync::Mutex::default() }
    }

    pub(crate) async fn submit(&self, submission: Submission) -> Result<Submitted, EngineError> {
        let digests: BTreeSet<&Digest> =
            submission.plan.instruments.values().map(|instrument| &instrument.digest).collect();
        for digest in digests {
            self.keep_component(digest).await?;
        }
        let (manifest, text) = match submission.manifest {
            text if text.len() <= SMALL_MANIFEST => (Digest::of(&text), Some(text)),
            text => (self.journal.put_blob(text.into_bytes()).await?, None),
        };
        let inquiry = InquiryId::new(uuid::Uuid::now_v7().to_string());
        let at = Timestamp::now();
        let submit = Command::Submit {
            inquiry: inquiry.clone(),
            plan: Box::new(submission.plan),
            manifest,
            text,
            base_dir: submission.base_dir.map(|path| path.to_string_lossy().into_owned()),
            bounds: Box::new(submission.bounds),
            origin: submission.origin,
            idempotency_key: submission.idempotency_key,
            succession: submission.succession,
            at,
        };
        let command = match submission.access {
            None => submit,
            Some(access) => Command::Authorized { access: Box::new(access), change: Box::new(submit) },
        };
        let accepted =
            commit(self.journal.as_ref(), "submitting the inquiry", command).await.inspect_err(|error| {
                if let EngineError::Journal(JournalError::Blob { digest, .. }) = error {
                    self.stored.forget(digest);
                }
            });
        match accepted? {
            Applied::Earlier(inquiry) => Ok(Submitted { inquiry, earlier: true, at }),
            _ => Ok(Submitted { inquiry, earlier: false, at }),
        }
    }

    /// Stores the component of an installed plugin file as a blob, because the file may be replaced while the
    /// inquiry runs.
    async fn keep_component(&self, digest: &Digest) -> Result<(), EngineError> {
        if self.stored.has(digest) {
            return Ok(());
        }
        // Store one component at a time, because concurrent submissions mostly need the same component. The
        // wait has a timeout, because the journal may be unreachable.
        let _turn = tokio::time::timeout(KEEPING_TURN, self.keeping.lock()).await;
        if self.stored.has(digest) {
            return Ok(());
        }
        let catalogue = self.catalogue.clone();
        let wanted = digest.to_owned();
        let read = spawn_blocking(move || catalogue.component(&wanted)).await;
        let component = read
            .map_err(|error| EngineError::Component { message: error.to_string() })?
            .map_err(|error| EngineError::Component { message: error.to_string() })?;
        if let Some(component) = component {
            self.journal.put_blob(component).await?;
            self.stored.note(digest.to_owned());
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_values::Digest;
    use std::sync::Arc;

    use inquisitor_executor::catalogue::Catalogue;
    use inquisitor_journal::AttemptStore as _;
    use inquisitor_testing::{MemoryJournal, component};

    use super::Intake;
    use crate::testing::runtime;

    #[tokio::test]
    async fn a_component_is_kept_once_and_again_when_the_journal_has_lost_it() {
        let folder = tempfile::tempdir().unwrap();
        let runtime = runtime(folder.path());
        let bytes = component(1);
        let file = folder.path().join("plain.wasm");
        std::fs::write(&file, &bytes).unwrap();
        let catalogue = Catalogue::of(runtime.load(&bytes).await.unwrap(), file.clone());
        let journal = Arc::new(MemoryJournal::default());
        let intake = Intake::new(journal.clone(), Arc::new(catalogue));
        let digest = Digest::of(&bytes);

        intake.keep_component(&digest).await.unwrap();
        assert_eq!(journal.blob(&digest).await.unwrap(), bytes);
        std::fs::remove_file(&file).unwrap();
        intake.keep_component(&digest).await.unwrap();

        intake.stored.forget(&digest);
        let error = intake.keep_component(&digest).await.unwrap_err().to_string();
        assert!(error.contains("plain.wasm"), "{error}");
    }
}
