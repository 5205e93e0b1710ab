//! Watches the directory, so that changes are noticed early. The reconciler also reads the directory at
//! intervals, because network file systems report no changes and events can get lost.

use std::path::Path;
use std::sync::Arc;

use inquisitor_os::file::{self, Identity};
use notify::event::{AccessKind, AccessMode, EventKind};
use notify::{RecommendedWatcher, RecursiveMode, Watcher as _};
use tokio::sync::Notify;

/// Signals changes in the directory.
pub(super) struct Watch {
    wake: Arc<Notify>,
    current: Option<(Identity, RecommendedWatcher)>,
    /// Whether the failure to watch the directory has already been logged.
    complained: bool,
}

impl Watch {
    /// Creates a watch that notifies `wake` after each change.
    pub(super) fn new(wake: Arc<Notify>) -> Self {
        Self { wake, current: None, complained: false }
    }

    /// Watches the directory. If another directory has replaced it at this path, switches to the new one.
    pub(super) fn follow(&mut self, directory: &Path) {
        let identity = file::identity(directory).ok();
        if self.current.as_ref().map(|(identity, _)| *identity) == identity {
            return;
        }
        self.current = None;
        let Some(identity) = identity else { return };
        match watch(directory, self.wake.clone()) {
            Ok(watcher) => self.current = Some((identity, watcher)),
            Err(error) if !self.complained => {
                self.complained = true;
                tracing::warn!(
                    directory = %directory.display(),
                    error = &error as &dyn std::error::Error,
                    "changes of the directory of declared manifests are noticed late: it cannot be watched"
                );
            }
            Err(_) => {}
        }
    }
}

fn watch(directory: &Path, wake: Arc<Notify>) -> notify::Result<RecommendedWatcher> {
    let mut watcher = notify::recommended_watcher(move |event: notify::Result<notify::Event>| {
        // Ignore read events, or each scan would trigger the next scan. An error counts as a change, because
        // it may mean that events were lost.
        if !event.is_ok_and(|event| is_read(event.kind)) {
            wake.notify_one();
        }
    })?;
    watcher.watch(directory, RecursiveMode::NonRecursive)?;
    Ok(watcher)
}

fn is_read(kind: EventKind) -> bool {
    match kind {
        EventKind::Access(AccessKind::Close(AccessMode::Write)) => false,
        EventKind::Access(_) => true,
        _ => false,
    }
}
