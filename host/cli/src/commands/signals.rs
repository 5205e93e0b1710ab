//! Signals that ask this process to stop.

use tokio::signal::unix::{Signal, SignalKind, signal};

/// A stream of SIGINT and SIGTERM signals.
pub(crate) struct Signals {
    interrupt: Signal,
    terminate: Signal,
    hangup: Option<Signal>,
}

impl Signals {
    /// Installs the signal handlers. After this call, the signals do not terminate the process.
    ///
    /// # Errors
    /// Fails if the operating system cannot install a handler.
    pub(crate) fn new() -> std::io::Result<Self> {
        Ok(Self {
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
            hangup: None,
        })
    }

    /// Like [`Self::new`], but also handles SIGHUP, which a closed terminal sends. A process that ignores SIGHUP,
    /// such as one under `nohup`, continues to ignore it.
    ///
    /// # Errors
    /// Fails if the operating system cannot install a handler.
    pub(crate) fn with_hangup() -> std::io::Result<Self> {
        let hangup = if ignores_hangup() { None } else { Some(signal(SignalKind::hangup())?) };
        Ok(Self { hangup, ..Self::new()? })
    }

    /// Wait for the next signal and return its name.
    pub(crate) async fn next(&mut self) -> &'static str {
        tokio::select! {
            Some(()) = self.interrupt.recv() => "SIGINT",
            Some(()) = self.terminate.recv() => "SIGTERM",
            Some(()) = async { self.hangup.as_mut()?.recv().await } => "SIGHUP",
            else => std::future::pending().await,
        }
    }
}

/// Returns whether Linux lists SIGHUP as ignored. SIGHUP is the lowest bit of that list.
fn ignores_hangup() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).is_some_and(|mask| mask & 1 == 1)
}
