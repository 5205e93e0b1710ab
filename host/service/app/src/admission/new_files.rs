//! Adds a file to a running watch as soon as a pattern of the watch matches it.
//!
//! A plan names its files, so the leader submits the same manifest again, as a recorded edit. That edit changes nothing
//! else: the watch keeps its verdict, plugins, layouts and certificates, and also the files that have gone in the meantime.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Principal, find_tenant};
use inquisitor_conductor::Summary;
use inquisitor_folder::confine::readable_files;
use inquisitor_journal::AttemptStore as _;
use inquisitor_journal::lineage::Succession;
use inquisitor_manifest::pattern::folder_of;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_manifest::{Parsed, parse_stored};
use inquisitor_policy::{Origin, Role};
use inquisitor_values::InquiryId;
use tokio::time::Instant;

use super::authorize::admit;
use super::plugins::rollout::recompile::{Change, recompile, submission};
use super::plugins::rollout::upgrade::check_unattended;
use super::succession::takeover;
use crate::queries::plan::from_plan;
use crate::queries::{inquiries, watches};
use crate::state::{App, off_thread};
use crate::written_secrets::Secrets;

/// How often the folders of patterns are listed.
const LIST_EVERY: Duration = Duration::from_secs(5);
/// The pause after an edit that has failed. It is long, because the ledger records each refusal.
const RETRY_AFTER: Duration = Duration::from_secs(300);
/// The name under which the ledger records the edits.
const EDITOR: &str = "host";

/// A watch whose manifest has patterns for files of the host.
struct Patterns {
    manifest: Parsed,
    /// The paths of the files that the watch reads.
    read: BTreeSet<String>,
    /// The folders from which files came with the manifest. Their patterns match no file of the host.
    sent_folders: BTreeSet<String>,
    failure: Option<FailedEdit>,
}

struct FailedEdit {
    files: BTreeSet<String>,
    problem: String,
    at: Instant,
}

/// Looks for new files for as long as the host runs.
pub(crate) async fn follow(app: Arc<App>) {
    // `None` stands for a watch without patterns, so that each plan is read only once.
    let mut known: HashMap<InquiryId, Option<Patterns>> = HashMap::new();
    loop {
        tokio::time::sleep(LIST_EVERY).await;
        if app.conductor.leads_in().is_none() || app.config.base_dir().is_none() {
            known.clear();
            continue;
        }
        // A state that cannot be read now is read in the next turn.
        let Ok(running) = watches::running(&app, None).await else { continue };
        let mut earlier = std::mem::take(&mut known);
        for watch in running {
            let found = match earlier.remove(&watch.id) {
                Some(patterns) => Ok(patterns),
                None => Patterns::of(&app, &watch.id).await,
            };
            let Ok(mut patterns) = found else { continue };
            if let Some(patterns) = &mut patterns
                && let Err(error) = patterns.add_new_files(&app, &watch).await
            {
                tracing::warn!(
                    inquiry = watch.id.as_str(),
                    problem = error.detail(),
                    "new files cannot be looked for now"
                );
            }
            known.insert(watch.id, patterns);
        }
    }
}

impl Patterns {
    async fn of(app: &App, id: &InquiryId) -> Result<Option<Self>> {
        // The files of a watch with a site are not on this host.
        let reads_files = |plan: Plan| plan.site.is_none() && plan.sources().any(Substrate::reads_host_files);
        if from_plan(app, id, reads_files).await? != Some(true) {
            return Ok(None);
        }
        let inquiry = app.conductor.definition(id).await?.ok_or_else(|| inquiries::missing(id))?;
        let text = app.conductor.blob(&inquiry.manifest).await?;
        off_thread(move || {
            let mut has_patterns = false;
            let manifest = parse_stored("manifest", &text, inquiry.plan.edition).with_files(|_| {
                has_patterns = true;
                Vec::new()
            });
            if !has_patterns {
                return None;
            }
            let sent = inquiry.plan.sent_files();
            let sent_folders = sent.keys().map(|path| folder_of(path).to_owned()).collect();
            Some(Self { manifest, read: inquiry.plan.paths(), sent_folders, failure: None })
        })
        .await
    }

    /// Edits the watch if there are new files. If that fails, the watch's receivers are told.
    async fn add_new_files(&mut self, app: &Arc<App>, watch: &Summary) -> Result<()> {
        let files = self.new_files(app, watch).await?;
        self.failure.take_if(|failure| failure.files != files || failure.at.elapsed() >= RETRY_AFTER);
        if !files.is_empty()
            && self.failure.is_none()
            && let Err(error) = edit(app, watch, &files).await
        {
            let problem = format!("the file cannot be added to the watch: {}", error.detail_with_remedies());
            tracing::warn!(inquiry = watch.id.as_str(), file = files.first(), "{problem}");
            self.failure = Some(FailedEdit { files, problem, at: Instant::now() });
        }
        let unread = self
            .failure
            .as_ref()
            .and_then(|failure| Some((failure.files.first()?.clone(), failure.problem.clone())));
        app.execution.engine.vitals().note_unread_file(&watch.id, unread);
        Ok(())
    }

    /// Returns the paths of the files that a pattern matches, and that the watch does not read.
    async fn new_files(&self, app: &Arc<App>, watch: &Summary) -> Result<BTreeSet<String>> {
        let allowed = find_tenant(&app.conductor.registry(), &watch.tenant)?.policy.substrate_files.clone();
        let manifest = self.manifest.clone();
        let sent_folders = self.sent_folders.clone();
        let app = app.clone();
        let list = move |folder: &str| {
            if sent_folders.contains(folder) {
                Vec::new()
            } else {
                readable_files(folder, app.config.base_dir(), &allowed)
            }
        };
        let manifest = off_thread(move || manifest.with_files(list)).await?;
        Ok(manifest.matched_files().filter(|path| !self.read.contains(*path)).cloned().collect())
    }
}

async fn edit(app: &App, watch: &Summary, files: &BTreeSet<String>) -> Result<()> {
    let before = app.conductor.definition(&watch.id).await?.ok_or_else(|| inquiries::missing(&watch.id))?;
    let (plan, _) = recompile(app, &before, Change { new_paths: files.clone(), ..Change::default() }).await?;
    if !files.is_subset(&plan.paths()) {
        return Err(AppError::conflict("a manifest cannot spell its name; rename it"));
    }
    check_ids(&before.plan, &plan)?;
    check_unattended(&plan)?;
    let principal = Principal::new(EDITOR, Role::Operator, &format!("files-{}", uuid::Uuid::now_v7()))
        .because("A pattern of the watch matches a new file.")?;
    let (permit, bounds) = admit(app, &principal, &watch.tenant, &plan, &Secrets::new(), 0, true).await?;
    let succession = Succession::Continuation(takeover(app, &before, &plan).await?);
    let mut submission = submission(app, &before, plan, succession).await?;
    submission.bounds = bounds;
    submission.access = Some(permit.into_access());
    // Reports name the origin as the editor. A declared watch keeps its origin, to go on following its file.
    if let Origin::Key { key } = &mut submission.origin {
        EDITOR.clone_into(key);
    }
    app.execution.engine.submit(submission).await?;
    Ok(())
}

/// Ids follow from the names of the files, so `a.CSV` could take the id, and with it the series, of `a.csv`.
fn check_ids(before: &Plan, after: &Plan) -> Result<()> {
    for (id, old) in &before.instruments {
        let files = after.source_of_id(id).map(Substrate::files).unwrap_or_default();
        if before.source_of(old).into_iter().flat_map(Substrate::files).any(|file| !files.contains(&file)) {
            return Err(AppError::conflict(format!(
                "it would take the id of the instrument `{id}`; rename it"
            )));
        }
    }
    Ok(())
}
