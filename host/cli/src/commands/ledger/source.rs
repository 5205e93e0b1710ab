//! Where a ledger is read from.

use std::path::Path;

use inquisitor_client::Client;
use inquisitor_conductor::Conductor;

use crate::args::ledger::LedgerSource;
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::settings::Settings;
use crate::{host, ledger_key};

pub(crate) enum Source<'a> {
    Host(Box<Client>),
    Folder(Folder<'a>),
}

impl<'a> Source<'a> {
    /// Selects the source. An explicitly named host comes first, then a configured data directory, then the
    /// host of the current context.
    pub(crate) fn of(
        source: &'a LedgerSource,
        remote: &Remote,
        settings: &'a Settings,
    ) -> anyhow::Result<Self> {
        match source.data_dir.as_deref().or(settings.data_dir.as_deref()) {
            Some(path) if !remote.is_named() => Ok(Self::Folder(Folder { path, settings })),
            _ => Ok(Self::Host(Box::new(connect(remote, settings)?))),
        }
    }
}

/// A data directory that no running host is using.
pub(crate) struct Folder<'a> {
    path: &'a Path,
    settings: &'a Settings,
}

impl Folder<'_> {
    /// Opens the directory, runs `work` on its conductor, and closes the directory again.
    pub(crate) async fn read<T>(
        &self,
        work: impl AsyncFnOnce(&Conductor) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let conductor =
            host::existing_conductor(self.path, ledger_key::local(self.settings, Some(self.path))?).await?;
        let done = work(&conductor).await;
        conductor.shutdown().await;
        done
    }
}
