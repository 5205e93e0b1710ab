//! Periodically gives the sandbox the IP addresses of the cluster's members. The sandbox blocks these
//! addresses, so an instrument cannot reach a member by using another host name for it.

use std::collections::HashMap;
use std::net::IpAddr;
use std::time::Duration;

use inquisitor_net::networks::Networks;

/// How often the addresses are looked up.
const EVERY: Duration = Duration::from_secs(10);

/// Resolves the names and updates `networks` in an endless loop. `members` returns each member as
/// `host:port`, and `own_names` are additional host names.
pub async fn follow(networks: &Networks, own_names: &[String], members: impl Fn() -> Vec<String>) {
    let mut known: HashMap<String, Vec<IpAddr>> = HashMap::new();
    loop {
        let mut names = members();
        names.extend(own_names.iter().map(|name| format!("{name}:0")));
        known.retain(|name, _| names.contains(name));
        for name in names {
            // If a lookup fails, keep the addresses from the last successful lookup. The lookup also fails
            // for a member without an address, which occurs only in a cluster of one member.
            let found = tokio::net::lookup_host(&name).await;
            let found = found.map(|found| found.map(|address| address.ip()).collect());
            if let Ok(found) = found {
                known.insert(name, found);
            }
        }
        networks.set_members(known.values().flatten().copied().collect());
        tokio::time::sleep(EVERY).await;
    }
}
