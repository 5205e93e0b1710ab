//! Starts all duties, and shuts them down in an orderly way.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use inquisitor_access::gate;
use inquisitor_conductor::{Conductor, ConductorError, MIN_SWEEP_AGE};
use inquisitor_executor::catalogue::PluginFiles;
use inquisitor_notices::{Member, MemberMemory, MemberNotices};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::plugins::{follow_uploads, lacks_plugins, load_missing, load_plugins, sync_plugins};
use super::{addresses, declared, expiry, leadership, readiness, retention, site};
use crate::admission::new_files;
use crate::admission::plugins::rollout::trial;
use crate::quota;
use crate::start::StartError;
use crate::state::App;

/// How often unused blobs are deleted. Each sweep writes the state to its file.
const SWEEP_EVERY: Duration = Duration::from_secs(300);

/// How often the leader looks at the watches that a rollout has moved.
const TRIALS_EVERY: Duration = Duration::from_secs(2);

/// The part of the shutdown timeout that is reserved for closing the ledger and the stores.
pub const CLOSING: Duration = Duration::from_secs(2);

/// The tasks that run beside the server.
pub struct Duties {
    app: Arc<App>,
    /// Cancelled to end the tasks.
    ended: CancellationToken,
    tasks: TaskTracker,
}

impl Duties {
    /// Starts the duties that do not wait for plugins.
    pub fn start(app: &Arc<App>, memory: &MemberMemory) -> Self {
        let duties = Self { app: app.clone(), ended: CancellationToken::new(), tasks: TaskTracker::new() };
        duties.spawn(app.hub.clone().follow(app.conductor.clone()));
        duties.spawn(every(gate::WINDOW, app.clone(), async |app| app.gate.flush().await));
        duties.spawn(every(gate::LEARNS_KEYS_EVERY, app.clone(), async |app| app.gate.learn_keys().await));
        duties.spawn(follow_members(app.clone()));
        duties.spawn(member_notices(app, memory).follow());
        duties.spawn(retention::follow(app.clone()));
        duties.spawn(every(quota::EVERY, app.clone(), async |app| app.quotas.measure().await));
        duties.spawn(every(SWEEP_EVERY, app.clone(), async |app| sweep(&app.conductor).await));
        duties.spawn(every(SWEEP_EVERY, app.clone(), async |app| expiry::run(app).await));
        duties.spawn(every(gate::LEARNS_KEYS_EVERY, app.clone(), async |app| {
            expiry::encrypt_secrets(app).await;
            leadership::keep_ledger_key(app).await;
        }));
        duties
    }

    /// Loads the plugins, continues unfinished inquiries, and makes the host ready.
    ///
    /// # Errors
    /// If a plugin of [`PluginFiles::files`] cannot be loaded.
    pub fn begin_serving<'a>(&'a self, plugins: &'a PluginFiles) -> BoxFuture<'a, Result<(), StartError>> {
        Box::pin(async move {
            let app = &self.app;
            let changes = app.hub.registry_changes();
            load_plugins(app, plugins).await?;
            if lacks_plugins(app) {
                self.spawn(load_missing(app.clone(), plugins.clone()));
            }
            let broken = sync_plugins(app, &[]).await;
            self.spawn(follow_uploads(app.clone(), changes, broken));
            // Catch up with the cluster. Until this has succeeded, the gate accepts only `API_KEY`, and
            // refuses the keys that were created through the API.
            app.gate.learn_keys().await;
            // Measure the storage before instruments produce more data, because a tenant may already be over
            // its quota.
            app.quotas.measure().await;
            app.execution.leased.open();
            // A site opens its log before its first round.
            self.spawn(site::follow(app.clone(), leadership::follow(app.clone())));
            self.spawn(super::left_sessions::follow(app.clone()));
            app.readiness.serving();
            // Start this after `serving`, because manifests cannot be validated before then.
            self.spawn(declared::follow(app.clone()));
            self.spawn(new_files::follow(app.clone()));
            self.spawn(every(TRIALS_EVERY, app.clone(), async |app| trial::settle_all(app).await));
            // A release that cannot start must not rule out the rollback.
            let conductor = app.conductor.clone();
            self.spawn(async move { conductor.follow_format().await });
            self.spawn(readiness::follow(app.clone()));
            self.spawn(check_storage(app.clone()));
            Ok(())
        })
    }

    /// Marks the host as not ready, and closes its event streams. The returned future completes when the
    /// workers have been notified.
    pub fn announce_stop(&self) -> BoxFuture<'_, ()> {
        self.app.readiness.stopping();
        self.app.hub.close();
        Box::pin(self.app.execution.workers.until_told())
    }

    /// Stops starting new steps, and waits at most `patience` for the running steps to finish.
    pub fn finish_steps(&self, patience: Duration) -> BoxFuture<'_, ()> {
        let execution = &self.app.execution;
        Box::pin(async move {
            tokio::join!(execution.dispatcher.stop(patience), execution.leased.stop(patience));
        })
    }

    /// Ends all background tasks and open sessions. Then sends the pending notices of verdicts, unless `deadline` has passed.
    /// Finally writes the pending access refusals to the ledger.
    pub fn end(self, deadline: Instant) -> BoxFuture<'static, ()> {
        let Self { app, ended, tasks } = self;
        Box::pin(async move {
            ended.cancel();
            tasks.close();
            let all_ended = async { tokio::join!(tasks.wait(), app.execution.executor.shut_down()) };
            if tokio::time::timeout(CLOSING, all_ended).await.is_err() {
                tracing::warn!("something that runs beside the server did not end in time");
            }
            if app.conductor.leads_in().is_some() && app.conductor.has_writable_format() {
                let patience = deadline.saturating_duration_since(Instant::now()).min(CLOSING);
                inquisitor_notices::send_verdicts(app.conductor.clone(), &app.execution.engine, patience)
                    .await;
            }
            if tokio::time::timeout(CLOSING, app.gate.flush()).await.is_err() {
                tracing::warn!("the last refusals could not be recorded");
            }
        })
    }

    /// Spawns a task that runs until it finishes or [`Duties::end`] is called.
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let ended = self.ended.clone();
        self.tasks.spawn(async move {
            tokio::select! {
                () = task => {}
                () = ended.cancelled() => {}
            }
        });
    }
}

/// Calls `work` in an endless loop, and sleeps for `period` before each call.
async fn every(period: Duration, app: Arc<App>, work: impl AsyncFn(&App)) {
    loop {
        tokio::time::sleep(period).await;
        work(&app).await;
    }
}

/// Returns what tells the receivers of watches if this member cannot do its work.
pub fn member_notices(app: &App, memory: &MemberMemory) -> MemberNotices {
    let file = app.quotas.data_dir.join("running").join("bulletins.json");
    let member = Member { name: app.conductor.identity().name, file, memory: memory.clone() };
    MemberNotices::new(app.notice_sender(), member)
}

async fn follow_members(app: Arc<App>) {
    let members = || app.conductor.members().into_iter().map(|member| member.address).collect();
    addresses::follow(app.execution.executor.host().egress.networks(), &app.config.own_names, members).await;
}

/// Keeps checking the stored data. The damaged copy of an installed plugin is replaced from its original.
async fn check_storage(app: Arc<App>) {
    let catalogue = app.plugins.catalogue.clone();
    app.conductor.keep_checking(Arc::new(move |digest| catalogue.component(digest).ok().flatten())).await;
}

async fn sweep(conductor: &Conductor) {
    match conductor.sweep_blobs(MIN_SWEEP_AGE).await {
        Ok(swept) if swept.deleted > 0 => {
            tracing::info!(
                blobs = swept.deleted,
                bytes = swept.bytes,
                "blobs that nothing names were deleted"
            );
        }
        // The member is lagging or is making a backup. The next sweep will do the work.
        Ok(_) | Err(ConductorError::Sweep(_)) => {}
        Err(error) => {
            let error = &error as &dyn std::error::Error;
            tracing::warn!(error, "blobs that nothing names could not be looked for");
        }
    }
}
