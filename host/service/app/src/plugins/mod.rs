//! The plugins of a running host: the catalogue, the sandbox that loads them, and uploads.

mod uploads;
mod view;

use std::sync::Arc;
use std::time::Duration;

use inquisitor_access::error::{AppError, Result};
use inquisitor_executor::catalogue::Catalogue;
use inquisitor_runtime::Runtime;
use tokio::sync::watch;

use crate::ready::Readiness;
pub use uploads::UploadRecord;
pub(crate) use uploads::Uploads;
pub use view::describe;

/// How long a request waits for plugins that are loaded on demand. If they were compiled before, they load
/// within this time.
pub(crate) const LOAD_TIMEOUT: Duration = Duration::from_secs(3);

/// The plugins of a running host.
pub struct Plugins {
    /// The plugins that are loaded so far. Requests should call `Plugins::loaded` instead, which fails
    /// while the catalogue is incomplete.
    pub catalogue: Arc<Catalogue>,
    /// The sandbox that loads them.
    pub runtime: Runtime,
    /// The uploads that are under way, and the latest results.
    pub uploads: Uploads,
    readiness: Arc<Readiness>,
    loaded_on_demand: watch::Sender<()>,
}

impl Plugins {
    pub(crate) fn new(
        catalogue: Arc<Catalogue>,
        runtime: Runtime,
        uploads: Uploads,
        readiness: Arc<Readiness>,
    ) -> Self {
        Self { catalogue, runtime, uploads, readiness, loaded_on_demand: watch::Sender::new(()) }
    }

    /// Returns the catalogue.
    ///
    /// # Errors
    /// [`AppError::Loading`] while the host is starting and still loading plugins. Without this error,
    /// validation would wrongly report that a plugin does not exist.
    pub(crate) fn loaded(&self) -> Result<&Catalogue> {
        match self.readiness.loading() {
            None => Ok(&self.catalogue),
            Some(reason) => Err(AppError::loading(reason, 1)),
        }
    }

    /// Loads those of the [unloaded](Catalogue::unloaded) plugins whose name `wanted` accepts. If the timeout expires,
    /// loading continues in the background.
    ///
    /// # Errors
    /// [`AppError::Loading`] while a plugin is being compiled, which may take a minute or two the first time.
    pub async fn load_on_demand(&self, wanted: impl Fn(&str) -> bool, timeout: Duration) -> Result<()> {
        let mut unloaded = self.loaded()?.unloaded();
        unloaded.retain(|name| wanted(name));
        if unloaded.is_empty() {
            return Ok(());
        }
        let names = unloaded.join(", ");
        let catalogue = self.catalogue.clone();
        let runtime = self.runtime.clone();
        let loaded = self.loaded_on_demand.clone();
        let loading = tokio::spawn(async move {
            let is_wanted = |name: &str| unloaded.iter().any(|one| one == name);
            for broken in catalogue.load_on_demand(&runtime, is_wanted).await {
                tracing::error!(plugin = broken.name, "a plugin is left out: {}", broken.message);
            }
            loaded.send_replace(());
        });
        if tokio::time::timeout(timeout, loading).await.is_ok() {
            return Ok(());
        }
        let detail = format!("the host compiles {names}, which takes a minute or two the first time");
        Err(AppError::loading(detail, 2))
    }

    /// Returns a receiver that is notified when [`Plugins::load_on_demand`] has finished.
    pub(crate) fn loaded_on_demand(&self) -> watch::Receiver<()> {
        self.loaded_on_demand.subscribe()
    }
}
