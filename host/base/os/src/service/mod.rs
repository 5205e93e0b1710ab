//! Reports the host's state to systemd or to the service manager of Windows, if one of them has started the host.

#[cfg(windows)]
pub(crate) mod windows;

use std::time::Duration;

/// A message to the service manager.
#[derive(Debug, Clone, Copy)]
pub enum State {
    /// The host has started.
    Ready,
    /// The host still works.
    Alive,
    /// The host has begun to stop.
    Stopping,
}

/// Runs a host. Windows ends a service that does not run inside this function.
pub fn run<T, E>(host: impl FnOnce() -> Result<T, E>) -> Result<T, E> {
    #[cfg(windows)]
    windows::connect();
    let result = host();
    #[cfg(windows)]
    windows::note_end(result.is_ok());
    result
}

/// Tells the service manager, if there is one.
pub fn notify(state: State) {
    #[cfg(unix)]
    {
        let message = match state {
            State::Ready => sd_notify::NotifyState::Ready,
            State::Alive => sd_notify::NotifyState::Watchdog,
            State::Stopping => sd_notify::NotifyState::Stopping,
        };
        if let Err(error) = sd_notify::notify(&[message]) {
            tracing::debug!(%error, "the service manager cannot be told");
        }
    }
    #[cfg(windows)]
    let _ = state;
}

/// Sends watchdog notifications in an endless loop. Returns at once if there is no watchdog.
pub async fn feed_watchdog() {
    let limit: Option<Duration> = cfg_select! {
        unix => sd_notify::watchdog_enabled(),
        windows => None,
    };
    let Some(limit) = limit else { return };
    loop {
        notify(State::Alive);
        tokio::time::sleep(limit / 2).await;
    }
}
