//! The plugins of a running host: the catalogue, the sandbox that loads them, and uploads.

mod uploads;
mod view;

use std::sync::Arc;
use std::time::Duration;

use inquisitor_executor::catalogue::Catalogue;
use inquisitor_runtime::Runtime;
use tokio::sync::watch;

use crate::error::{AppError, Result};
use crate::ready::Readiness;

pub use uploads::UploadRecord;
pub(crate) use uploads::Uploads;
pub use view::describe;

/// How long a request waits for the large built-in plugins to load. If they were compiled before, they load
/// within this time.
pub(crate) const LOAD_TIMEOUT: Duration = Duration::from_secs(3);

/// The plugins of a running host.
pub struct Plugins {
    /// The plugins that are loaded so far. Requests should call [`Plugins::loaded`] instead, which fails
    /// while the catalogue is incomplete.
    pub catalogue: Arc<Catalogue>,
    /// The sandbox that loads them.
    pub runtime: Runtime,
    /// The uploads that are under way, and the latest results.
    pub uploads: Uploads,
    readiness: Arc<Readiness>,
    large_loaded: watch::Sender<()>,
}

impl Plugins {
    pub(crate) fn new(
        catalogue: Arc<Catalogue>,
        runtime: Runtime,
        uploads: Uploads,
        readiness: Arc<Readiness>,
    ) -> Self {
        Self { catalogue, runtime, uploads, readiness, large_loaded: watch::Sender::new(()) }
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

    /// Loads the large built-in plugins, unless they are already loaded. If the timeout expires, loading
    /// continues in the background.
    ///
    /// # Errors
    /// [`AppError::Loading`] while a plugin is being compiled, which takes a minute or two the first time.
    pub async fn load_large(&self, timeout: Duration) -> Result<()> {
        self.loaded()?.find_large();
        let unloaded = self.catalogue.unloaded();
        if unloaded.is_empty() {
            return Ok(());
        }
        let catalogue = self.catalogue.clone();
        let runtime = self.runtime.clone();
        let loaded = self.large_loaded.clone();
        let loading = tokio::spawn(async move {
            catalogue.load_large(&runtime).await;
            loaded.send_replace(());
        });
        if tokio::time::timeout(timeout, loading).await.is_ok() {
            return Ok(());
        }
        let names = unloaded.join(", ");
        let detail = format!("the host compiles {names}, which takes a minute or two the first time");
        Err(AppError::loading(detail, 2))
    }

    /// Returns a receiver that is notified when [`Plugins::load_large`] has finished.
    pub(crate) fn large_loaded(&self) -> watch::Receiver<()> {
        self.large_loaded.subscribe()
    }
}
