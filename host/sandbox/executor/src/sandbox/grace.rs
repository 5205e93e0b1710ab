//! Gives a call time to end by itself after its caller has gone.
//!
//! Dropping the future of an attempt cancels the attempt. A call that reaches a device may still have to put that
//! device into a safe state, such as in a Python `finally` block. So such a call runs in a task of its own, which
//! outlives the attempt by at most [`CANCEL_GRACE`].

use std::time::Duration;

use inquisitor_runtime::CANCEL_GRACE;
use inquisitor_values::InquiryId;
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::task::{JoinError, JoinHandle};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;
use tracing::Instrument as _;

/// The runtime ends a cancelled call after [`CANCEL_GRACE`]. This longer limit also ends a call that is still
/// waiting for a processor by then.
pub const LONGEST_ENDING: Duration = CANCEL_GRACE.saturating_add(Duration::from_millis(500));

/// The calls that were cancelled and may not have ended yet.
#[derive(Default)]
pub(super) struct EndingCalls(Mutex<Vec<(InquiryId, JoinHandle<()>)>>);

impl EndingCalls {
    /// Runs `call` on `threads`. If the returned future is dropped, `cancel` is cancelled and the call may
    /// continue for a short time.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        threads: Handle,
        inquiry: &InquiryId,
        cancel: CancellationToken,
        call: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, JoinError> {
        let task = AbortOnDropHandle::new(threads.spawn(call.in_current_span()));
        let mut guard = EndsGently { calls: self, threads, inquiry, cancel, task: None };
        let result = guard.task.insert(task).await;
        guard.task = None;
        result
    }

    /// Waits until the cancelled calls of an inquiry have ended.
    pub(super) async fn ended(&self, inquiry: &InquiryId) {
        let own: Vec<_> = self.0.lock().extract_if(.., |(owner, _)| owner == inquiry).collect();
        for (_, task) in own {
            // A call that panicked has ended too.
            let _ = task.await;
        }
    }
}

/// Cancels its task when it is dropped, and aborts the task only after the grace period.
struct EndsGently<'a, T: Send + 'static> {
    calls: &'a EndingCalls,
    threads: Handle,
    inquiry: &'a InquiryId,
    cancel: CancellationToken,
    task: Option<AbortOnDropHandle<T>>,
}

impl<T: Send + 'static> Drop for EndsGently<'_, T> {
    fn drop(&mut self) {
        let Some(task) = self.task.take() else { return };
        self.cancel.cancel();
        let ending =
            self.threads.spawn(async move { drop(tokio::time::timeout(LONGEST_ENDING, task).await) });
        let mut calls = self.calls.0.lock();
        calls.retain(|(_, task)| !task.is_finished());
        calls.push((self.inquiry.clone(), ending));
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    /// Drops a call that needs `needs` to end after its cancellation. Returns whether the call got to its end.
    async fn finishes(needs: Duration) -> bool {
        let calls = EndingCalls::default();
        let inquiry = InquiryId::new("q");
        let cancel = CancellationToken::new();
        let has_finished = Arc::new(Mutex::new(false));
        let call = {
            let cancel = cancel.clone();
            let has_finished = has_finished.clone();
            async move {
                cancel.cancelled().await;
                tokio::time::sleep(needs).await;
                *has_finished.lock() = true;
            }
        };
        let attempt = calls.run(Handle::current(), &inquiry, cancel, call);
        assert!(tokio::time::timeout(Duration::from_secs(1), attempt).await.is_err());
        calls.ended(&inquiry).await;
        *has_finished.lock()
    }

    #[tokio::test(start_paused = true)]
    async fn a_dropped_call_gets_a_short_time_to_end() {
        assert!(finishes(CANCEL_GRACE).await);
        assert!(!finishes(Duration::from_secs(60)).await);
    }
}
