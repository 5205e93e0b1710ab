//! Signals and console events that ask this process to stop.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::io;
use std::task::{Context, Poll};

#[cfg(unix)]
use self::unix as sys;
#[cfg(windows)]
use self::windows as sys;

type PollSignal = dyn FnMut(&mut Context<'_>) -> Poll<Option<()>> + Send + Sync;

/// Listens for one signal.
struct Listener {
    name: &'static str,
    poll: Box<PollSignal>,
}

/// A stream of the signals that this process handles.
pub struct Signals(Vec<Listener>);

impl Signals {
    /// Handles Ctrl-C, and SIGTERM or Ctrl-Break. After this call, they do not terminate the process.
    ///
    /// # Errors
    /// Fails if the operating system cannot install a handler.
    pub fn new() -> io::Result<Self> {
        Ok(Self(sys::requests_to_stop()?))
    }

    /// Also handles the other ways in which a terminal ends a process, for a process that may have to switch a
    /// device off first. A process that ignores SIGHUP, such as one under `nohup`, continues to ignore it. Windows ends
    /// the process about five seconds after its console was closed.
    ///
    /// # Errors
    /// Fails if the operating system cannot install a handler.
    pub fn of_terminal() -> io::Result<Self> {
        let mut signals = Self::new()?;
        signals.0.extend(sys::ends_of_terminal()?);
        Ok(signals)
    }

    /// Also handles Ctrl-Z, which would otherwise freeze the process while a device is on. Windows has no such key.
    ///
    /// # Errors
    /// Fails if the operating system cannot install a handler.
    pub fn catch_suspension(&mut self) -> io::Result<()> {
        #[cfg(unix)]
        self.0.push(sys::suspension()?);
        Ok(())
    }

    /// Waits for the next signal and returns its name.
    pub async fn next(&mut self) -> &'static str {
        std::future::poll_fn(|context| {
            for listener in &mut self.0 {
                if (listener.poll)(context).is_ready() {
                    return Poll::Ready(listener.name);
                }
            }
            Poll::Pending
        })
        .await
    }

    /// Like [`Self::next`], but skips the closing of the terminal.
    pub async fn next_request(&mut self) -> &'static str {
        loop {
            let name = self.next().await;
            if name != sys::HANGUP {
                return name;
            }
        }
    }
}

/// Waits for Ctrl-C alone.
///
/// # Errors
/// Fails if the operating system cannot install a handler.
pub async fn ctrl_c() -> io::Result<()> {
    tokio::signal::ctrl_c().await
}
