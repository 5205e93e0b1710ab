//! Errors that prevent a host from starting or force it to stop.

use std::net::SocketAddr;
use std::path::PathBuf;

use inquisitor_app::start::StartError;
use inquisitor_journal::JournalError;

/// An error that prevents a host from starting or forces it to stop.
#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    /// The address cannot be listened on.
    #[error("cannot listen on {address}")]
    Listen {
        /// The address.
        address: SocketAddr,
        /// The underlying I/O error.
        #[source]
        source: std::io::Error,
    },
    /// The host has no API key, but was asked to listen on an address other than loopback.
    #[error(
        "without an API key the host answers everybody who can reach it, so it listens on loopback only and not on {address}; set API_KEY or listen on 127.0.0.1"
    )]
    OpenToStrangers {
        /// The address.
        address: SocketAddr,
    },
    /// The member accepts workers but has no API key, so anybody could use it through a worker.
    #[error(
        "a member that accepts workers must ask for keys, or anybody could use it through a worker; set API_KEY"
    )]
    WorkersWithoutKey,
    /// A file of the TLS configuration cannot be used.
    #[error("TLS: {}: {message}", path.display())]
    Tls {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        message: String,
    },
    /// The Raft consensus stopped on its own, because a file could not be written or is damaged.
    #[error("this member has stopped: {0}")]
    Stopped(String),
    /// The operating system could not create threads.
    #[error("no threads for instruments")]
    Threads(#[source] std::io::Error),
    /// The state of the host cannot be set up.
    #[error(transparent)]
    Start(#[from] StartError),
    /// The state could not be read.
    #[error(transparent)]
    Journal(#[from] JournalError),
    /// The data directory could not be read.
    #[error(transparent)]
    Conductor(#[from] inquisitor_conductor::ConductorError),
}
