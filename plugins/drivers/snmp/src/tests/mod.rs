//! The plugin with a simulated agent.

mod device;
mod lists;
mod messages;
mod polls;
mod profiles;
mod security;
