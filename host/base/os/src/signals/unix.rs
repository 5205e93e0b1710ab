//! The signals of Linux and macOS.

#![allow(unsafe_code)]

use std::io;

use tokio::signal::unix::{SignalKind, signal};

use super::Listener;

pub(super) const HANGUP: &str = "SIGHUP";

pub(super) fn requests_to_stop() -> io::Result<Vec<Listener>> {
    Ok(vec![listen("SIGINT", SignalKind::interrupt())?, listen("SIGTERM", SignalKind::terminate())?])
}

pub(super) fn ends_of_terminal() -> io::Result<Vec<Listener>> {
    let mut listeners = vec![listen("SIGQUIT", SignalKind::quit())?];
    if !ignores_hangup() {
        listeners.push(listen(HANGUP, SignalKind::hangup())?);
    }
    Ok(listeners)
}

pub(super) fn suspension() -> io::Result<Listener> {
    listen("SIGTSTP", SignalKind::from_raw(libc::SIGTSTP))
}

fn listen(name: &'static str, kind: SignalKind) -> io::Result<Listener> {
    let mut signal = signal(kind)?;
    Ok(Listener { name, poll: Box::new(move |context| signal.poll_recv(context)) })
}

fn ignores_hangup() -> bool {
    // SAFETY: zeros are a valid action. Without a new action, the call only reports the present one.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        libc::sigaction(libc::SIGHUP, std::ptr::null(), &mut action) == 0
            && action.sa_sigaction == libc::SIG_IGN
    }
}
