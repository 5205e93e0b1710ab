//! The error of all services.

use std::time::Duration;

/// The wait after a refusal that will not pass by itself, such as that of a password. Servers lock an account after
/// many such attempts.
pub(super) const AFTER_REFUSAL: Duration = Duration::from_secs(120);

pub(crate) type SendResult<T = ()> = Result<T, Undelivered>;

/// Why a notice was not delivered.
#[derive(Clone)]
pub(crate) struct Undelivered {
    pub(crate) why: String,
    /// Whether the failure is specific to this notice, so that the receiver may still accept other notices.
    pub(crate) is_of_notice: bool,
    pub(crate) retry_after: Duration,
}

impl<E: std::fmt::Display> From<E> for Undelivered {
    fn from(error: E) -> Self {
        Self { why: error.to_string(), is_of_notice: false, retry_after: Duration::ZERO }
    }
}
