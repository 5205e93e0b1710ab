//! The way of a plugin's author: from a template, through drivers and recordings, to a signed plugin on a host.

mod captures;
mod libraries;
mod projects;
mod recordings;
mod registry;
mod rollouts;
mod udp;
mod versions;
