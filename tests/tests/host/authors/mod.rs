//! The way of a plugin's author: from a template, through drivers and recordings, to a signed plugin on a host.

mod behaviours;
mod binary;
mod built_in;
mod c;
mod captures;
mod libraries;
mod listening;
mod projects;
mod recordings;
mod registry;
mod rollouts;
mod time_limit;
mod typescript;
mod udp;
mod versions;
