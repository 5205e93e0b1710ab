//! Chooses the executor of each attempt.

mod choice;
mod pool;
mod ports;
mod suspects;
#[cfg(test)]
mod tests;

pub(crate) use self::choice::{Affinity, WhenFull};
pub use self::pool::{Capacity, Pool};
pub(crate) use self::pool::{DeviceWork, Home, OwnSlots, Slot};
pub(crate) use self::suspects::Suspects;
