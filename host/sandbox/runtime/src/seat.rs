//! Lets a guest that waits for a device give up what it holds of the host, so that other calls can run meanwhile.

use std::pin::pin;
use std::time::Duration;

use futures::future::BoxFuture;
use tokio::time::{Instant, timeout};

use crate::footprint::Footprint;

/// A shorter wait is not worth the exchange. Each device that hangs holds a seat for this long, so the time must stay short.
const SHORTEST_WAIT: Duration = Duration::from_millis(10);
/// How often a guest that had to keep its seat tries again.
const RETRY_EVERY: Duration = Duration::from_secs(1);

/// The part of the host that a call needs only while its guest computes.
pub trait Seat: Send + Sync {
    /// Gives the seat up, after the guest has waited for this long. Returns false if the host has no other place for it.
    fn give_up(&self, footprint: &Footprint, waited: Duration) -> bool;

    /// Waits until the guest may go on, after [`Self::give_up`] has returned true.
    fn take_again(&self) -> BoxFuture<'_, ()>;
}

/// Waits for the result of a host function, and gives up the seat if that takes a while. Also returns whether it did.
pub(crate) async fn wait_without_seat<R>(
    seat: &dyn Seat,
    footprint: &Footprint,
    result: impl Future<Output = R>,
) -> (R, bool) {
    let mut result = pin!(result);
    let began = Instant::now();
    let mut patience = SHORTEST_WAIT;
    loop {
        if let Ok(result) = timeout(patience, &mut result).await {
            return (result, false);
        }
        if seat.give_up(footprint, began.elapsed()) {
            return (result.await, true);
        }
        patience = RETRY_EVERY;
    }
}
