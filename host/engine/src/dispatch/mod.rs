//! Chooses which inquiries run when. Every unfinished inquiry is driven, a bounded number at a time, and tenants take turns.
//!
//! A dispatcher belongs to one member, and drives while that member is the leader: [`Dispatcher::start`] when it begins,
//! [`Dispatcher::pause`] when it is no longer, [`Dispatcher::resume`] when it is again. It holds nothing but ids in memory,
//! a bounded number for each tenant, and finds the others in the journal.
//!
//! Inquiries that run once share [`DispatchConfig::max_running`] slots, in turns by tenant. No tenant gets the last quarter,
//! but each may always run one inquiry. Continuous inquiries mostly wait for their next round, so they have
//! [`DispatchConfig::max_continuous`] slots of their own. The executor limits the calls of all together.

mod dispatcher;
mod queue;
mod state;
#[cfg(test)]
mod tests;

pub use self::dispatcher::{Counts, DispatchConfig, Dispatcher};
