//! Work that a host does besides answering the API.

pub(crate) mod addresses;
pub(crate) mod declared;
pub(crate) mod expiry;
pub(crate) mod leadership;
pub(crate) mod metrics;
pub(crate) mod readiness;
pub(crate) mod retention;
