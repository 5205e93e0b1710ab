//! The plugins of a running host: the catalogue, the sandbox that loads them, and uploads.

mod types;
mod uploads;

use std::sync::Arc;
use std::time::Duration;

use inquisitor_executor::catalogue::Catalogue;
use inquisitor_runtime::Runtime;
use tokio::sync::watch;

use crate::problem::{Kind, Problem, Result};
use crate::ready::Readiness;

pub use types::{Outdated, Plugin, PluginCapability, PluginDetails, PluginQuantity, PluginSource};
pub(crate) use uploads::Uploads;
pub use uploads::{Upload, UploadStatus};

/// How long a request waits for large plugins. If they were compiled before, they load within this time.
pub(crate) const LOAD_TIMEOUT: Duration = Duration::from_secs(3);

pub(crate) struct Plugins {
    /// The plugins that are loaded so far. Requests use [`Plugins::loaded`].
    pub(crate) catalogue: Arc<Catalogue>,
    pub(crate) runtime: Runtime,
    pub(crate) uploads: Uploads,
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

    /// The catalogue.
    ///
    /// # Errors
    /// 503 while the host starts and still loads plugins. Otherwise a manifest would be told that a plugin does not exist.
    pub(crate) fn loaded(&self) -> Result<&Catalogue> {
        match self.readiness.loading() {
            None => Ok(&self.catalogue),
            Some(reason) => Err(Problem::new(Kind::Loading, reason).retry_after(1)),
        }
    }

    /// Load the large plugins that ship with the host, unless that is done. Loading continues after the timeout.
    ///
    /// # Errors
    /// 503 while one is being compiled, which takes a minute or two the first time.
    pub(crate) async fn load_large(&self, timeout: Duration) -> Result<()> {
        self.loaded()?.find_large();
        let unloaded = self.catalogue.unloaded();
        if unloaded.is_empty() {
            return Ok(());
        }
        let (catalogue, runtime, loaded) =
            (self.catalogue.clone(), self.runtime.clone(), self.large_loaded.clone());
        let loading = tokio::spawn(async move {
            catalogue.load_large(&runtime).await;
            loaded.send_replace(());
        });
        if tokio::time::timeout(timeout, loading).await.is_ok() {
            return Ok(());
        }
        let names = unloaded.join(", ");
        let detail = format!("the host compiles {names}, which takes a minute or two the first time");
        Err(Problem::new(Kind::Loading, detail).retry_after(2))
    }

    /// Changes when [`Plugins::load_large`] has finished.
    pub(crate) fn large_loaded(&self) -> watch::Receiver<()> {
        self.large_loaded.subscribe()
    }
}
