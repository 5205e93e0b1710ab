//! Shares a site's outbox between its duties, and keeps its clock up to date.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_site::{Outbox, StoreError};
use inquisitor_values::Timestamp;
use parking_lot::Mutex;

/// The calendar, and a clock that is never set, at one moment.
#[derive(Clone, Copy)]
pub(in crate::duties) struct ClockReading {
    calendar: Timestamp,
    pub(super) steady: Instant,
}

impl ClockReading {
    pub(in crate::duties) fn now() -> Self {
        Self { calendar: Timestamp::now(), steady: Instant::now() }
    }
}

pub(super) struct SharedOutbox(Arc<Mutex<(Outbox, ClockReading)>>);

impl SharedOutbox {
    /// Opens the outbox. A damaged file is moved aside, because a site that forwards nothing raises no alarm at its centre.
    pub(super) async fn open(
        path: PathBuf,
        max_bytes: u64,
        started: ClockReading,
    ) -> Result<Self, StoreError> {
        let open = move || match Outbox::open(&path, max_bytes, started.calendar) {
            Err(error) if error.is_damage() => {
                let aside = path.with_extension("damaged");
                tracing::error!(%error, kept = %aside.display(), "the outbox is damaged, and the centre will miss its readings");
                std::fs::rename(&path, aside)?;
                Outbox::open(&path, max_bytes, started.calendar)
            }
            opened => opened,
        };
        let outbox = spawn_blocking(open).await.map_err(io::Error::other)??;
        Ok(Self(Arc::new(Mutex::new((outbox, started)))))
    }

    /// Advances the outbox to the present, and then runs `work` on a thread that may block.
    pub(super) async fn with<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Outbox) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let shared = self.0.clone();
        let advanced = move || {
            let (outbox, last) = &mut *shared.lock();
            let now = ClockReading::now();
            let elapsed = now.steady.duration_since(std::mem::replace(last, now).steady);
            outbox.advance(now.calendar, elapsed.into())?;
            work(outbox)
        };
        spawn_blocking(advanced).await.map_err(io::Error::other)?
    }
}
