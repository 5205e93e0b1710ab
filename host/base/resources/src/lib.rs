//! The resources of one machine that tenants compete for, and the rules that keep one tenant from taking them all.
//!
//! This crate knows nothing about inquiries or plugins. Start with [`shares`].

pub mod blocking;
pub mod bulkhead;
pub mod memory;
pub mod recent;
pub mod reservation;
pub mod shares;
pub mod sized_cache;
pub mod threads;
mod turns;
