//! From records to a finding, and from the finding to reports and notices.

mod concluder;
mod deliver;
mod notify;
mod outcomes;
pub(crate) mod reports;

pub(crate) use self::concluder::{Concluder, UpdateOutcome, Updated, readings_memory};
pub(crate) use self::notify::{NOTICE_TIMEOUT, News, Notices, Notifier};
pub use self::outcomes::outcomes;
