//! Limits the threads for blocking calls that may never return, such as those to a name server or a network share.
//!
//! A timeout ends the wait, but not the call. Without a limit, such calls would pile up until no thread is left for storing
//! and judging readings.

use std::io;
use std::time::Duration;

use tokio::sync::Semaphore;

use crate::blocking::spawn_blocking;

/// The threads for one kind of call.
pub struct Bulkhead(Semaphore);

impl Bulkhead {
    /// Allows this many calls at once.
    pub const fn new(threads: usize) -> Self {
        Self(Semaphore::const_new(threads))
    }

    /// Runs `call` on a blocking thread.
    ///
    /// # Errors
    /// [`io::ErrorKind::TimedOut`] if the call has not returned within `timeout`, including its wait for a thread.
    pub async fn run<T: Send + 'static>(
        &'static self,
        timeout: Duration,
        call: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<T> {
        let running = async {
            let permit = self.0.acquire().await.map_err(io::Error::other)?;
            let holding = move || {
                let _permit = permit;
                call()
            };
            spawn_blocking(holding).await.map_err(io::Error::other)
        };
        tokio::time::timeout(timeout, running).await?
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_that_hang_leave_threads_for_other_work() {
        static SHARE: Bulkhead = Bulkhead::new(1);
        let mut builder = tokio::runtime::Builder::new_current_thread();
        builder.max_blocking_threads(2).enable_time().build().unwrap().block_on(async {
            let mut releases = Vec::new();
            for _ in 0..5 {
                let (release, released) = std::sync::mpsc::channel::<()>();
                releases.push(release);
                let hung = SHARE.run(Duration::from_millis(1), move || released.recv()).await;
                assert_eq!(hung.unwrap_err().kind(), io::ErrorKind::TimedOut);
            }
            assert_eq!(spawn_blocking(|| 1).await.unwrap(), 1);
            drop(releases);
            assert_eq!(SHARE.run(Duration::from_secs(60), || 2).await.unwrap(), 2);
        });
    }
}
