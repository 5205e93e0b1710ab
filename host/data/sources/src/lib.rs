//! The sources of an inquiry's data. Each source has a folder with its parameters, its client and its tests, and implements one
//! trait, `Connector`. CONTRIBUTING.md has the recipe for a new one.
//!
//! A source gets the data onto the host. [`inquisitor_substrate`] parses them, and the executor hands them to an instrument.
//! Start at [`Sources`].

// One module for each source. Each source adds itself to the registry.
#[cfg(test)]
mod example;
mod feed;
mod file;
mod http;
mod mqtt;
mod mysql;
mod nats;
mod postgres;
mod push;
mod synthetic;

mod child;
mod connector;
mod context;
mod data;
mod disk_slot;
mod failure;
mod local;
mod recent;
pub mod s3;
mod seed;
mod shared;
mod sources;

pub use self::child::child_main;
pub use self::connector::{LeftSession, check_parameters};
pub use self::context::{Host, Leaving, Request, Wanted};
pub use self::data::{Data, FileCopy, blob_of_tenant, file_read, reads_database, without_tenant};
pub use self::failure::{ReadError, file_failure, redact_losses};
pub use self::local::{open_contents, open_file, open_local};
pub use self::mqtt::{listen_for_instrument, preview_mqtt};
pub use self::push::Router;
pub use self::recent::{RecentMessage, RecentMessages};
pub use self::seed::seed;
pub use self::shared::broker::keeps_listening;
pub use self::shared::subprocess::CHILD;
pub use self::sources::{Opening, Sources};
