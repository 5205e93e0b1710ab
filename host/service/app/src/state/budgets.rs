//! The memory and the slots that requests may use, shared fairly between tenants.
//!
//! This memory is separate from the memory for instruments, so the host can answer requests even when
//! instruments have used up their memory.

use std::time::Duration;

use inquisitor_access::error::{AppError, Result};
use inquisitor_resources::shares::{Share, Shares, share};
use inquisitor_values::TenantName;

/// The budget for request bodies is the memory for instruments divided by this number. Responses get a
/// separate budget of the same size.
const BODIES: usize = 8;
/// A complete request body reserves its size multiplied by this factor, because parsing a manifest needs much
/// more memory than its text. An incomplete body reserves only the bytes that have arrived, so that a body
/// that never ends cannot block other requests.
pub const BODY_WEIGHT: usize = 8;
/// The budget for responses to clients without a key is the budget for responses divided by this number.
const ANONYMOUS: usize = 4;
/// The budget for reading large records is the memory for instruments divided by this number.
const READING: usize = 4;
/// The maximum number of large responses that are sent concurrently. The largest such response is a
/// component, which has at most 64 MiB unless the host allows more.
const LARGE_RESPONSES: usize = 16;
/// How long a large response waits for a slot.
const WAIT: Duration = Duration::from_secs(5);

/// The memory and the slots that requests may use.
pub struct Budgets {
    /// Slots for requests that are under way.
    pub requests: Shares,
    /// Slots for long computations, such as compiling a large manifest.
    pub(super) computing: Shares,
    /// KiB for bodies of requests.
    pub bodies: Shares,
    /// KiB for responses that clients have not read yet.
    pub responses: Shares,
    /// KiB for unread responses to clients without a key, shared between client addresses. This budget is
    /// separate, so these clients cannot use up the memory of clients with a key.
    pub anonymous_responses: Shares,
    /// MiB for large records while clients read them.
    pub(crate) reading: Shares,
    large_responses: Shares,
    /// Slots for the backlogs of sites, so that those leave time for all other work.
    pub(crate) backlogs: Shares,
}

impl Budgets {
    /// Creates the budgets. `memory` is the memory for instruments, in MiB.
    pub(crate) fn new(max_requests: usize, memory: usize) -> Self {
        let kibibytes = (memory << 10) / BODIES;
        Self {
            requests: Shares::new(max_requests),
            // One tenant can take three of the four slots, and every tenant can always get one slot.
            computing: Shares::with_least(4, 1),
            bodies: Shares::new(kibibytes),
            responses: Shares::new(kibibytes),
            anonymous_responses: Shares::new(kibibytes / ANONYMOUS),
            reading: Shares::new((memory / READING).max(1)),
            large_responses: Shares::new(LARGE_RESPONSES),
            backlogs: Shares::with_least(2, 1),
        }
    }

    /// Returns the size in bytes of the largest body that one tenant can send.
    pub(crate) fn largest_body(&self) -> u64 {
        (share(self.bodies.whole()) * 1024 / BODY_WEIGHT) as u64
    }

    /// Waits for a slot to send a component, a report or an export. `tenant` is the tenant of the client's
    /// key, or `None` if the key has no tenant.
    ///
    /// # Errors
    /// [`AppError::LimitReached`] if no slot becomes free in time.
    pub async fn large_response(&self, tenant: Option<&TenantName>) -> Result<Share> {
        tokio::time::timeout(WAIT, self.large_responses.wait(tenant.map(TenantName::as_str), 1))
            .await
            .map_err(|_| {
                let detail = "as many large answers are being sent as may be, to this tenant or to all";
                AppError::limit_reached(detail, WAIT.as_secs())
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn who_gets_no_turn_is_told_when_to_ask_again() {
        let budgets = Budgets::new(1, 64);
        let mut turns = Vec::new();
        for _ in 0..LARGE_RESPONSES {
            turns.push(budgets.large_response(None).await.unwrap());
        }
        let error = budgets.large_response(None).await.unwrap_err();
        assert!(matches!(error, AppError::LimitReached { retry_after_seconds: Some(5), .. }), "{error:?}");
    }
}
