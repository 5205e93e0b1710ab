//! Work that waits for the disk, on threads that may block.

use std::any::Any;

use inquisitor_resources::blocking::spawn_blocking;
use tokio::task::JoinError;

use crate::error::{ConductorError, Result};

/// Runs blocking work on a thread that may block.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> Result<T> {
    ended(spawn_blocking(work).await)
}

/// Unwraps the result of a blocking task. A panic in the task becomes an error.
pub(crate) fn ended<T>(work: Result<Result<T>, JoinError>) -> Result<T> {
    match work {
        Ok(result) => result,
        Err(error) if error.is_cancelled() => Err(ConductorError::Closed),
        // redb may panic on a file that something else has written to.
        Err(error) => Err(panicked(&*error.into_panic())),
    }
}

/// Converts a caught panic into an error that reports a damaged file.
pub(crate) fn panicked(panic: &(dyn Any + Send)) -> ConductorError {
    let said = panic.downcast_ref::<String>().map(String::as_str);
    let said = said.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("reading it failed");
    ConductorError::damaged("a file of the data directory", said)
}
