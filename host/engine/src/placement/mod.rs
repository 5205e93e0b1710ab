//! Chooses the executor of each attempt.

mod hosted;
mod pool;
mod subjects;

pub use self::pool::Pool;
pub(crate) use self::pool::{Own, Place};
pub(crate) use self::subjects::InquiryCache;

#[cfg(test)]
mod tests;
