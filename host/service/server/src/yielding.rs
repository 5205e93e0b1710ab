//! Low-priority threads for CPU-heavy work: running instruments and computing findings. They yield to
//! consensus and requests, which run on the normal threads.

use tokio::runtime::{Builder, Handle, Runtime};

/// The low-priority threads. Dropping this value shuts them down.
pub(crate) struct Yielding(Option<Runtime>);

impl Yielding {
    /// # Errors
    /// If the operating system cannot start the threads.
    pub(crate) fn start() -> std::io::Result<Self> {
        let threads = Builder::new_multi_thread()
            .thread_name("instruments")
            // Poll for new work more often than by default. A CPU-bound call holds a thread for milliseconds,
            // so with the defaults, new calls and ready sockets would wait behind dozens of such calls.
            .global_queue_interval(2)
            .event_interval(8)
            .on_thread_start(|| {
                // If this fails, the thread still works.
                if let Err(error) = inquisitor_os::process::lower_thread_priority() {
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
            // Do not wait for the threads: waiting could block async code, and the remaining work is not
            // needed.
            threads.shutdown_background();
        }
    }
}
