//! The events of a console and of a service on Windows.

use std::io;
use std::task::{Context, Poll, ready};

use tokio::signal::windows::{ctrl_break, ctrl_c, ctrl_close, ctrl_shutdown};

use super::Listener;
use crate::service::windows::STOP;

pub(super) const HANGUP: &str = "console closed";

pub(super) fn requests_to_stop() -> io::Result<Vec<Listener>> {
    let mut interrupt = ctrl_c()?;
    let mut terminate = ctrl_break()?;
    Ok(vec![
        Listener { name: "Ctrl-C", poll: Box::new(move |context| interrupt.poll_recv(context)) },
        Listener { name: "Ctrl-Break", poll: Box::new(move |context| terminate.poll_recv(context)) },
    ])
}

pub(super) fn ends_of_terminal() -> io::Result<Vec<Listener>> {
    let mut close = ctrl_close()?;
    let mut shutdown = ctrl_shutdown()?;
    let mut stop = Box::pin(STOP.notified());
    let poll_stop = move |context: &mut Context<'_>| {
        ready!(stop.as_mut().poll(context));
        stop.set(STOP.notified());
        Poll::Ready(Some(()))
    };
    Ok(vec![
        Listener { name: "service stop", poll: Box::new(poll_stop) },
        Listener { name: HANGUP, poll: Box::new(move |context| close.poll_recv(context)) },
        Listener { name: "shutdown", poll: Box::new(move |context| shutdown.poll_recv(context)) },
    ])
}
