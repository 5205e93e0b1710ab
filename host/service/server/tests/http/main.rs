//! Tests of a host over HTTP. Each host is started in this process in the same way as by `inquisitor serve`,
//! with its own port and folder.

#![allow(clippy::unwrap_used)]

mod access;
mod admission;
mod backup;
mod crossing;
mod declared;
mod events;
mod gateways;
mod hang_up;
mod host;
mod inquiries;
mod ledger;
mod metrics;
mod plugins;
mod requests;
mod rows;
mod sites;
mod sockets;
mod support;
mod tls;
