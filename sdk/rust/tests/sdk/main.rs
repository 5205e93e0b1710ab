//! Tests of the SDK as the author of a plugin uses it.

mod listening;
mod tutorial;
mod udp;
