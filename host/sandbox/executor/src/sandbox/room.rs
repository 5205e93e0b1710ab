//! The resources that a session holds while it stays open, or while its call waits for a device: memory, an instance of the
//! sandbox, and file descriptors.

use inquisitor_resources::shares::Share;
use inquisitor_runtime::Session;

/// What one session needs.
#[derive(Clone, Copy)]
pub(super) struct Needs {
    pub(super) memory_kib: usize,
    pub(super) files: usize,
}

/// The shares of one session. It holds them during its calls too, so that a new session cannot take its place.
pub(super) struct Room {
    pub(super) memory: Share,
    pub(super) files: Share,
    pub(super) _instance: Share,
}

impl Needs {
    pub(super) fn of(session: &mut Session) -> Self {
        Self { memory_kib: session.kept_bytes().div_ceil(1024), files: session.connections() }
    }
}
