//! Resolves host names.

use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs as _};
use std::time::Duration;

use inquisitor_resources::bulkhead::Bulkhead;

/// While a name server is down, each lookup blocks its thread for up to half a minute.
static LOOKUPS: Bulkhead = Bulkhead::new(128);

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

/// Returns the addresses of a name, or the address that `host` spells.
///
/// # Errors
/// If the name has no address, or the lookup takes longer than `timeout`.
pub async fn resolve(host: &str, port: u16, timeout: Duration) -> Result<Vec<SocketAddr>, LookupError> {
    let host = host.trim_matches(['[', ']']).to_owned();
    if let Ok(address) = host.parse::<IpAddr>() {
        return Ok(vec![SocketAddr::new(address, port)]);
    }
    let found = LOOKUPS.run(timeout, move || (host, port).to_socket_addrs()).await;
    Ok(found.map_err(|_| LookupError::Timeout)?.map_err(LookupError::Dns)?.collect())
}
