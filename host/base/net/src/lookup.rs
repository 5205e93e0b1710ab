//! Resolves host names.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

/// An error in resolving a host name to an address that may be connected to.
#[derive(Debug, thiserror::Error)]
pub enum LookupError {
    /// Resolving the name took too long.
    #[error("DNS lookup timed out")]
    Timeout,
    /// The name could not be resolved.
    #[error("DNS error: rcode {0}")]
    Dns(io::Error),
    /// The network rules reject every address that the name resolves to.
    #[error("destination IP address is prohibited")]
    Prohibited,
}

pub(crate) async fn resolve(
    host: &str,
    port: u16,
    timeout: Duration,
) -> Result<Vec<SocketAddr>, LookupError> {
    let lookup = tokio::net::lookup_host((host.trim_matches(['[', ']']), port));
    let found = tokio::time::timeout(timeout, lookup).await.map_err(|_| LookupError::Timeout)?;
    Ok(found.map_err(LookupError::Dns)?.collect())
}
