//! Computes a finding from step records or from a series, and produces reports and notices from the finding.

mod concluder;
mod deliver;
mod notify;
mod outcomes;
mod preview;
pub(crate) mod reports;

pub(crate) use self::concluder::{Concluder, Question, Tail};
pub(crate) use self::notify::Notices;
pub use self::outcomes::outcomes;
