//! Signals that ask this process to stop.

use std::io;

use rustix::process::Signal as Number;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// A stream of the signals that this process handles.
pub(crate) struct Signals(Vec<(&'static str, Signal)>);

const HANGUP: &str = "SIGHUP";

impl Signals {
    /// Handles SIGINT and SIGTERM. After this call, they do not terminate the process.
    ///
    /// # Errors
    /// Fails if the operating system cannot install a handler.
    pub(crate) fn new() -> io::Result<Self> {
        Ok(Self(vec![
            ("SIGINT", signal(SignalKind::interrupt())?),
            ("SIGTERM", signal(SignalKind::terminate())?),
        ]))
    }

    /// Also handles the other signals with which a terminal ends a process, for a process that may have to switch a
    /// device off first. A process that ignores SIGHUP, such as one under `nohup`, continues to ignore it.
    ///
    /// # Errors
    /// Fails if the operating system cannot install a handler.
    pub(crate) fn of_terminal() -> io::Result<Self> {
        let mut signals = Self::new()?;
        signals.0.push(("SIGQUIT", signal(SignalKind::quit())?));
        if !ignores_hangup() {
            signals.0.push((HANGUP, signal(SignalKind::hangup())?));
        }
        Ok(signals)
    }

    /// Also handles Ctrl-Z, which would otherwise freeze the process while a device is on.
    ///
    /// # Errors
    /// Fails if the operating system cannot install a handler.
    pub(crate) fn catch_suspension(&mut self) -> io::Result<()> {
        self.0.push(("SIGTSTP", signal(SignalKind::from_raw(Number::TSTP.as_raw()))?));
        Ok(())
    }

    /// Waits for the next signal and returns its name.
    pub(crate) async fn next(&mut self) -> &'static str {
        std::future::poll_fn(|context| {
            for (name, signal) in &mut self.0 {
                if signal.poll_recv(context).is_ready() {
                    return std::task::Poll::Ready(*name);
                }
            }
            std::task::Poll::Pending
        })
        .await
    }

    /// Like [`Self::next`], but skips SIGHUP.
    pub(crate) async fn next_request(&mut self) -> &'static str {
        loop {
            let name = self.next().await;
            if name != HANGUP {
                return name;
            }
        }
    }
}

/// Returns whether Linux lists SIGHUP as ignored. SIGHUP is the lowest bit of that list.
fn ignores_hangup() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).is_some_and(|mask| mask & 1 == 1)
}
