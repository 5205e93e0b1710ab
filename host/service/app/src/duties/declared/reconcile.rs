//! The loop that scans the directory, compares it with the running inquiries, and applies the plan.
//!
//! The whole directory is read after it changes, after tenants, keys or plugins change, and at least every
//! [`EVERY`]. Every [`TICK`], the last scan is compared with the running inquiries, provided that the ledger
//! has grown or work remains.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_api_types::manifests::{DeclaredManifest, State};
use inquisitor_declared::{End, FileState, Live, Wanted};
use inquisitor_values::Timestamp;
use tokio::sync::Notify;
use tokio::time::{Instant, MissedTickBehavior};

use super::apply::{self, SubmitResult};
use super::check::{Checked, Progress, principal};
use super::files;
use super::history::{self, History};
use super::known::KnownFiles;
use super::missing;
use super::scan::{Scan, scan};
use super::watch::Watch;
use crate::admission::Replaces;
use crate::state::declared::Directory;
use crate::state::{App, off_thread};

/// After tenants or plugins change, the directory is read at once, and again after this delay. The second
/// read is needed because a plugin is registered before it becomes usable.
const SOON: Duration = Duration::from_secs(5);
/// The directory is read at least this often.
const EVERY: Duration = Duration::from_secs(30);
/// How often the reconciler checks for work.
const TICK: Duration = Duration::from_secs(2);
/// After a change, wait until nothing has changed for this long: a file may still be being written.
const QUIET: Duration = Duration::from_millis(300);
/// The longest wait for changes to stop. After this time, the directory is read even if it is still changing.
const MAX_UNREST: Duration = Duration::from_secs(3);
/// The maximum number of consecutive rounds of planning and applying. Remaining work waits for the next tick.
const MAX_ROUNDS: usize = 4;
/// The initial delay before resubmitting an inquiry that failed or could not be submitted. The delay doubles
/// up to [`MAX_HOLD`].
const HOLD: Duration = Duration::from_secs(10);
const MAX_HOLD: Duration = Duration::from_secs(300);

/// Keeps the inquiries in line with the declared manifests for as long as the host runs.
pub(crate) async fn follow(app: Arc<App>) {
    let Some(directory) = app.config.manifest_dir.clone() else {
        return report_without_directory(&app).await;
    };
    tracing::info!(directory = %directory.display(), "declared manifests are followed");
    let known =
        KnownFiles::load(app.quotas.data_dir.join("running").join("declared-files"), &directory).await;
    Reconciler::new(app, directory, known).run().await;
}

/// Reports the declared inquiries of a member that has no directory. They come from a backup or another member.
async fn report_without_directory(app: &App) {
    loop {
        let declared = app.conductor.declared().await.unwrap_or_default();
        let live = Vec::from_iter(declared.iter().filter_map(history::live).filter(|live| !live.stopping));
        let leads = app.conductor.leads_in().is_some();
        publish(
            app,
            Directory { leads, files: missing::report(app, &live), ..Directory::default() },
            live.len(),
        );
        tokio::time::sleep(if live.is_empty() { EVERY } else { TICK }).await;
    }
}

/// Publishes the states of the files to the API and the metrics.
fn publish(app: &App, directory: Directory, drift: usize) {
    let count =
        |state: &str| directory.files.values().filter(|file| <&str>::from(file.state) == state).count();
    app.metrics.declared(count, if directory.leads { drift } else { 0 });
    app.declared.set(directory);
}

struct Reconciler {
    app: Arc<App>,
    directory: PathBuf,
    wake: Arc<Notify>,
    /// The directory watcher. `None` before the first read of the directory, and during each read.
    watch: Option<Watch>,
    known: KnownFiles,
    problem: Option<String>,
    read_at: Option<Timestamp>,
    checks: BTreeMap<String, Checked>,
    history: History,
    /// Files whose submission was refused, usually by a policy.
    refused: BTreeMap<String, Refused>,
    /// When the refused files are looked at again.
    next_review: Instant,
    holds: BTreeMap<String, Hold>,
    /// What was last logged about each file.
    logged: BTreeMap<String, String>,
    unsettled: bool,
}

/// A version of a file whose submission was refused. The submission is not retried until the file's text, the registry of
/// tenants, keys and plugins, or the rules that the file violates change.
struct Refused {
    digest: String,
    registry: u64,
    rules: BTreeSet<String>,
    message: String,
}

/// A delay before one version of a file may be submitted again.
struct Hold {
    digest: String,
    times: u32,
    until: Instant,
    message: String,
}

impl Reconciler {
    fn new(app: Arc<App>, directory: PathBuf, known: KnownFiles) -> Self {
        Self {
            app,
            directory,
            wake: Arc::default(),
            watch: None,
            known,
            problem: None,
            read_at: None,
            checks: BTreeMap::new(),
            history: History::default(),
            refused: BTreeMap::new(),
            next_review: Instant::now(),
            holds: BTreeMap::new(),
            logged: BTreeMap::new(),
            unsettled: false,
        }
    }

    async fn run(mut self) {
        let mut registry = self.app.hub.registry_changes();
        let mut loaded_plugins = self.app.plugins.loaded_on_demand();
        let mut applied = self.app.conductor.subscribe();
        let mut tick = tokio::time::interval(TICK);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let wake = self.wake.clone();
        let mut wait = EVERY;
        loop {
            self.scan().await;
            let next = Instant::now() + wait;
            wait = EVERY;
            loop {
                tokio::select! {
                    () = wake.notified() => {
                        quiet(&wake).await;
                        break;
                    }
                    Ok(()) = registry.changed() => {
                        wait = SOON;
                        break;
                    }
                    Ok(()) = loaded_plugins.changed() => break,
                    () = tokio::time::sleep_until(next) => break,
                    _ = tick.tick() => {
                        self.review_refusals().await;
                        if self.unsettled || applied.has_changed().unwrap_or(false) {
                            applied.borrow_and_update();
                            self.reconcile().await;
                        }
                    }
                }
            }
        }
    }

    async fn scan(&mut self) {
        let mut watch = self.watch.take().unwrap_or_else(|| Watch::new(self.wake.clone()));
        let directory = self.directory.clone();
        // Start watching before reading, so that a change during the read triggers another read.
        let watching = off_thread(move || {
            watch.follow(&directory);
            watch
        });
        self.watch = watching.await.ok();
        let found = scan(&self.app, &self.directory, &self.checks).await;
        self.take_in(found);
        self.reconcile().await;
    }

    /// Lifts the refusals whose cause may be gone, because a receiver, a site, a secret or a file exists now.
    async fn review_refusals(&mut self) {
        const REST_FACTOR: u32 = 20;
        let began = Instant::now();
        if began < self.next_review {
            return;
        }
        let mut lifted = Vec::new();
        for (file, refused) in self.refused.iter().filter(|(_, refused)| !refused.rules.is_empty()) {
            let rules = apply::violated_rules(&self.app, &principal(), &self.directory, file).await;
            if rules.is_some_and(|rules| rules != refused.rules) {
                lifted.push(file.clone());
            }
        }
        self.refused.retain(|file, _| !lifted.contains(file));
        self.unsettled |= !lifted.is_empty();
        self.next_review = began + began.elapsed() * REST_FACTOR;
    }

    fn take_in(&mut self, found: Result<Scan, String>) {
        match found {
            // If the directory cannot be read, keep the files from the last successful read.
            Err(message) => self.complain(message),
            Ok(found) => {
                self.known.note(&found.names);
                self.read_at = Some(Timestamp::now());
                self.checks = found.checks;
                match found.names.beyond {
                    0 => self.problem = None,
                    beyond => self.complain(format!(
                        "{beyond} files are left out: only the first {} by name are looked at",
                        files::MAX_FILES
                    )),
                }
            }
        }
    }

    fn complain(&mut self, message: String) {
        if self.problem.as_ref() != Some(&message) {
            tracing::warn!(directory = %self.directory.display(), "declared manifests: {message}");
        }
        self.problem = Some(message);
    }

    /// Brings the running inquiries in line with the declared files, as far as currently possible.
    async fn reconcile(&mut self) {
        for _ in 0..MAX_ROUNDS {
            match self.round().await {
                Ok(true) => {}
                Ok(false) => break,
                Err(error) => {
                    self.unsettled = true;
                    tracing::warn!(
                        error = error.as_ref(),
                        "declared manifests: the state cannot be read now"
                    );
                    break;
                }
            }
        }
    }

    /// Makes one plan and applies it. Returns whether any action was taken.
    async fn round(&mut self) -> Result<bool, Box<dyn std::error::Error + Send + Sync>> {
        let leads = self.app.conductor.status().await?.role == "leader";
        // A member that is still catching up may not know the inquiry of a deleted file yet.
        let may_forget = self.known.has_deleted() && self.app.conductor.linearize().await.is_ok();
        let live: Vec<Live> = self.app.conductor.declared().await?.iter().filter_map(history::live).collect();
        if may_forget {
            self.known.forget_ended(|file| live.iter().any(|live| live.file == file && !live.stopping));
        }
        self.known.store().await;
        let files = self.wanted();
        let (missing, live): (Vec<_>, Vec<_>) =
            live.into_iter().partition(|live| missing::is_missing(live, &files, &self.checks, &self.known));
        for (file, end) in self.history.refresh(&self.app.conductor, &files, &live).await? {
            if end == End::Failed {
                self.hold(&file, "its inquiry failed; it begins again".to_owned());
            }
        }
        let plan = inquisitor_declared::plan(&files, &live, &self.history.ended(), &self.held());
        self.unsettled = plan.drift > 0 || !missing.is_empty();
        self.show(leads, &plan, &missing);
        if !leads {
            return Ok(false);
        }
        self.apply(plan).await
    }

    /// Returns the inquiry that each file declares, or `None` for a file that cannot be used. Also forgets
    /// the refusals and retry delays of files whose text has changed.
    fn wanted(&mut self) -> BTreeMap<String, Option<Wanted>> {
        let registry = self.app.conductor.registry().version;
        let checks = &self.checks;
        let same = |file: &String, digest: &String| {
            checks.get(file).is_some_and(|checked| checked.digest.as_ref() == Some(digest))
        };
        self.refused.retain(|file, refused| same(file, &refused.digest) && refused.registry == registry);
        self.holds.retain(|file, hold| same(file, &hold.digest));
        self.logged.retain(|file, _| checks.contains_key(file));
        checks
            .iter()
            .map(|(file, checked)| {
                let usable = !self.refused.contains_key(file);
                let wanted = if usable { checked.wanted.as_ref().ok() } else { None };
                (file.clone(), wanted.cloned())
            })
            .collect()
    }

    fn held(&self) -> BTreeSet<String> {
        let now = Instant::now();
        self.holds.iter().filter(|(_, hold)| hold.until > now).map(|(file, _)| file.clone()).collect()
    }

    fn hold(&mut self, file: &str, message: String) {
        let Some(digest) = self.checks.get(file).and_then(|checked| checked.digest.clone()) else { return };
        let times = self.holds.get(file).map_or(0, |hold| hold.times.saturating_add(1));
        let wait = HOLD.saturating_mul(2_u32.saturating_pow(times.min(16))).min(MAX_HOLD);
        tracing::warn!(file, wait_s = wait.as_secs(), "declared manifest: {message}");
        self.holds.insert(file.to_owned(), Hold { digest, times, until: Instant::now() + wait, message });
    }

    async fn apply(
        &mut self,
        plan: inquisitor_declared::Plan,
    ) -> Result<bool, Box<dyn std::error::Error + Send + Sync>> {
        let mut acted = false;
        let principal = principal();
        for (inquiry, tenant) in plan.cancel {
            match apply::cancel(&self.app, &principal, &inquiry, &tenant).await {
                Ok(()) => {
                    tracing::info!(
                        inquiry = inquiry.as_str(),
                        tenant = tenant.as_str(),
                        "declared manifest: the inquiry is ended, its file changed or went away"
                    );
                    acted = true;
                }
                Err(error) => tracing::warn!(
                    inquiry = inquiry.as_str(),
                    tenant = tenant.as_str(),
                    "declared manifest: cannot end the inquiry: {}",
                    error.detail()
                ),
            }
        }
        for (file, file_state) in plan.files {
            let (after, replaces) = match file_state {
                FileState::Due { after } => (after, Replaces::Nothing),
                FileState::Replacing(predecessor) => {
                    (Some(predecessor.clone()), Replaces::Inquiry(predecessor))
                }
                _ => continue,
            };
            let Some(Ok(wanted)) = self.checks.get(&file).map(|checked| checked.wanted.clone()) else {
                continue;
            };
            let outcome = apply::submit(
                &self.app,
                &principal,
                &self.directory,
                &file,
                &wanted,
                after.as_deref(),
                replaces,
            )
            .await;
            acted |= matches!(outcome, SubmitResult::Submitted { .. });
            self.take_outcome(&file, &wanted, outcome).await?;
        }
        Ok(acted)
    }

    async fn take_outcome(
        &mut self,
        file: &str,
        wanted: &Wanted,
        outcome: SubmitResult,
    ) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
        match outcome {
            SubmitResult::Submitted { inquiry, earlier } => {
                if !earlier {
                    tracing::info!(
                        file,
                        inquiry = inquiry.as_str(),
                        tenant = wanted.watch.tenant.as_str(),
                        "declared manifest: submitted"
                    );
                }
                self.history.submitted(&self.app.conductor, file, &wanted.digest, inquiry).await?;
            }
            // Read the directory again, and validate this file again even if its text has been validated
            // before.
            SubmitResult::Changed => {
                if let Some(checked) = self.checks.get_mut(file) {
                    checked.registry = None;
                }
                self.wake.notify_one();
            }
            SubmitResult::Refused { message, rules } => {
                let registry = self.app.conductor.registry().version;
                let refused = Refused { digest: wanted.digest.clone(), registry, rules, message };
                self.refused.insert(file.to_owned(), refused);
            }
            SubmitResult::NotNow(message) => self.hold(file, message),
        }
        Ok(())
    }

    /// Publishes the state of each file to the API, the metrics and the log.
    fn show(&mut self, leads: bool, plan: &inquisitor_declared::Plan, missing: &[Live]) {
        let mut files = missing::report(&self.app, missing);
        let mut procedures = Vec::new();
        for (file, file_state) in &plan.files {
            let Some(checked) = self.checks.get(file) else { continue };
            let (state, inquiry, message) = self.describe(leads, file, checked, file_state);
            if state == State::Broken || checked.errors > 0 {
                let message = message.clone().unwrap_or_default();
                log_broken(&mut self.logged, file, checked, &message);
            } else {
                self.logged.remove(file);
            }
            if state != State::Broken {
                procedures.extend(checked.procedure.clone());
            }
            let declaration = DeclaredManifest {
                file: file.clone(),
                state,
                tenant: checked.tenant.as_deref().map(str::to_owned),
                manifest: checked.manifest_id.clone(),
                digest: checked.digest.clone(),
                inquiry,
                message,
                diagnostics: checked.diagnostics.clone(),
                errors: checked.errors,
                warnings: checked.warnings,
            };
            files.insert(file.clone(), declaration);
        }
        // The plan treats a file that waits for a plugin as unusable, and leaves it out of `plan.drift`. Such
        // a file should be running, so add it to the drift here.
        let waits = |file: &&DeclaredManifest| {
            file.inquiry.is_none() && self.checks[&file.file].progress == Progress::Waiting
        };
        let drift = plan.drift + missing.len() + files.values().filter(waits).count();
        let directory =
            Directory { leads, problem: self.problem.clone(), read_at: self.read_at, files, procedures };
        publish(&self.app, directory, drift);
    }

    fn describe(
        &self,
        leads: bool,
        file: &str,
        checked: &Checked,
        file_state: &FileState,
    ) -> (State, Option<String>, Option<String>) {
        match file_state {
            FileState::Running(inquiry) => (State::Running, Some(inquiry.to_string()), None),
            FileState::Ended(inquiry) => (State::Ended, Some(inquiry.to_string()), None),
            FileState::Ready => (State::Ready, None, None),
            FileState::Due { .. } | FileState::Replacing(_) if leads => {
                (State::Pending, None, Some("it is being submitted".to_owned()))
            }
            FileState::Due { .. } | FileState::Replacing(_) => {
                (State::Pending, None, Some("not the leader: the leader submits it".to_owned()))
            }
            FileState::Held => (State::Pending, None, self.holds.get(file).map(|hold| hold.message.clone())),
            FileState::Waiting(inquiry) => {
                let message = format!("it is submitted once inquiry {inquiry} has ended");
                (State::Pending, Some(inquiry.to_string()), Some(message))
            }
            FileState::Duplicate { of } => {
                let id = checked.manifest_id.as_deref().unwrap_or_default();
                let message = format!(
                    "`{of}` declares the manifest id `{id}` for the same tenant; give this one another id"
                );
                (State::Broken, None, Some(message))
            }
            FileState::Broken(inquiry) if checked.progress == Progress::Waiting => {
                (State::Pending, inquiry.clone().map(String::from), checked.wanted.clone().err())
            }
            FileState::Broken(inquiry) => {
                let refused = self.refused.get(file).map(|refused| refused.message.clone());
                (
                    State::Broken,
                    inquiry.clone().map(String::from),
                    refused.or_else(|| checked.wanted.clone().err()),
                )
            }
        }
    }
}

/// Logs the problem with a file, once for each combination of file content and message.
fn log_broken(logged: &mut BTreeMap<String, String>, file: &str, checked: &Checked, message: &str) {
    let key = format!("{message}\0{}", checked.digest.as_deref().unwrap_or_default());
    if logged.get(file) == Some(&key) {
        return;
    }
    tracing::warn!(file, "declared manifest: {message}\n{}", checked.rendered);
    logged.insert(file.to_owned(), key);
}

/// Waits until nothing has changed for [`QUIET`]. Gives up after [`MAX_UNREST`].
async fn quiet(wake: &Notify) {
    let latest = Instant::now() + MAX_UNREST;
    while Instant::now() < latest {
        if tokio::time::timeout(QUIET, wake.notified()).await.is_err() {
            return;
        }
    }
}
