//! Chooses which inquiries run when. Every unfinished inquiry is driven, a bounded number at a time, and
//! tenants take turns.
//!
//! A dispatcher belongs to one member, and drives inquiries while that member is the leader. Call
//! [`Dispatcher::start`] at the beginning, [`Dispatcher::pause`] when the member loses leadership, and
//! [`Dispatcher::resume`] when it regains leadership. The dispatcher keeps only ids in memory, a bounded
//! number for each tenant. It finds the remaining inquiries in the journal.
//!
//! Inquiries that run once share [`DispatchConfig::max_running`] slots, and tenants take turns. No tenant can
//! take more than three quarters of the slots, but each tenant may always run one inquiry. Continuous
//! inquiries mostly wait for their next round, so they have [`DispatchConfig::max_continuous`] slots of their
//! own. The executor limits the total number of calls across all inquiries.

mod dispatcher;
mod queue;
mod state;
#[cfg(test)]
mod tests;

pub use self::dispatcher::{Counts, DispatchConfig, Dispatcher};
