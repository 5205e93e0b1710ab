//! The plugin on a bench.

#[cfg(feature = "peer")]
mod peer;
mod plant;
mod readings;
mod sessions;
mod support;
