//! Threads of low priority for what may keep a processor busy: instruments and findings. They yield to consensus and
//! requests, which run on the normal threads.

use tokio::runtime::{Builder, Handle, Runtime};

/// How much they yield (`nice`): the others get three quarters of a processor that both want.
const NICENESS: i32 = 5;

/// The threads, until this is dropped.
pub(crate) struct Yielding(Option<Runtime>);

impl Yielding {
    /// # Errors
    /// When the system starts no threads.
    pub(crate) fn start() -> std::io::Result<Self> {
        let threads = Builder::new_multi_thread()
            .thread_name("instruments")
            // A call that computes keeps a thread for milliseconds. By default, new calls and ready sockets would wait for
            // dozens of those.
            .global_queue_interval(2)
            .event_interval(8)
            .on_thread_start(|| {
                // This is for this thread alone. If it fails, the thread works all the same.
                if let Err(error) = rustix::process::nice(NICENESS) {
                    tracing::debug!(%error, "a thread cannot yield to others");
                }
            })
            .enable_all()
            .build()?;
        Ok(Self(Some(threads)))
    }

    pub(crate) fn handle(&self) -> Option<Handle> {
        self.0.as_ref().map(|threads| threads.handle().clone())
    }
}

impl Drop for Yielding {
    fn drop(&mut self) {
        if let Some(threads) = self.0.take() {
            // Waiting could block async code, and nobody needs what still runs.
            threads.shutdown_background();
        }
    }
}
