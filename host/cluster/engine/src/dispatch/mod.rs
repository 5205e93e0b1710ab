//! Chooses which inquiries run when. Every watch is driven at once, and the other inquiries a bounded number at a time.
//!
//! A dispatcher belongs to one member, and drives inquiries while that member is the leader. Call
//! [`Dispatcher::start`] at the beginning, [`Dispatcher::pause`] when the member loses leadership, and
//! [`Dispatcher::resume`] when it regains leadership. The dispatcher keeps only ids in memory, a bounded
//! number for each tenant. It finds the remaining inquiries in the journal.
//!
//! Inquiries that run once share [`DispatchConfig::max_running`] slots, and tenants take turns. No tenant can
//! take more than three quarters of the slots, but each tenant may always run one inquiry. Continuous
//! inquiries need no slot. They mostly wait for their next round, and a host accepts only as many as fit into its memory. The
//! executor limits the total number of calls across all inquiries.

mod dispatcher;
mod queue;
mod state;
#[cfg(test)]
mod tests;

pub use self::dispatcher::{Counts, DispatchConfig, Dispatcher};
