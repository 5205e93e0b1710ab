//! Sends the host's own HTTPS requests through the proxy that `HTTPS_PROXY` names. Instruments never use it.

use std::net::SocketAddr;
use std::sync::LazyLock;
use std::time::Duration;

use http::Uri;
use hyper_util::client::proxy::matcher::{Intercept, Matcher};

use crate::connect::allowed;
use crate::gate::Gate;
use crate::grants::ProxyUse;
use crate::http_link::{HttpError, Way};
use crate::lookup::{LookupError, resolve};

static PROXIES: LazyLock<Matcher> = LazyLock::new(Matcher::from_env);

/// Finds the way to the server of `uri`, whose host and port are given.
pub(super) async fn find_way(
    gate: &Gate,
    uri: &Uri,
    (host, port): (&str, u16),
    timeout: Duration,
) -> Result<Way, HttpError> {
    let may_use_proxy = gate.grants().proxy != ProxyUse::Never && uri.scheme_str() == Some("https");
    let proxy = if may_use_proxy { PROXIES.intercept(uri) } else { None };
    let resolved = resolve(host, port, timeout).await;
    choose_way(gate, proxy, (host, port), resolved)
}

fn choose_way(
    gate: &Gate,
    proxy: Option<Intercept>,
    (host, port): (&str, u16),
    resolved: Result<Vec<SocketAddr>, LookupError>,
) -> Result<Way, HttpError> {
    let Some(proxy) = proxy.map(Box::new) else {
        return Ok(Way::Direct(allowed(gate, "http", (host, port), resolved?)?));
    };
    let networks = &gate.grants().networks;
    let is_by_name = gate.grants().proxy == ProxyUse::ByName;
    let name = format!("{host}:{port}");
    let Ok(addresses) = resolved else {
        if is_by_name && networks.allows_all() {
            return Ok(Way::Tunnel(proxy, name));
        }
        return Err(HttpError::Proxy(format!(
            "this host cannot resolve the name; to leave that to the proxy, the policy must allow `{name}` by \
             name, and the host must have no `--allow-network`"
        )));
    };
    let is_public = addresses.iter().all(|address| networks.is_public(address.ip()));
    let addresses = allowed(gate, "http", (host, port), addresses)?;
    Ok(match addresses.first() {
        Some(_) if is_public && is_by_name => Way::Tunnel(proxy, name),
        Some(address) if is_public => Way::Tunnel(proxy, address.to_string()),
        _ => Way::Direct(addresses),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::grants::Grants;

    /// Describes the way to `chat.test`, which resolves to `address`. Nothing is connected to.
    fn way(proxy: ProxyUse, address: Option<&str>) -> String {
        let gate = Gate::new(Grants { proxy, ..Grants::default() });
        let matcher = Matcher::builder().https("http://proxy.test:3128").build_strict().unwrap();
        let intercept = matcher.intercept(&"https://chat.test/".parse().unwrap());
        let resolved = address.map(|address| vec![address.parse().unwrap()]).ok_or(LookupError::Timeout);
        match choose_way(&gate, intercept, ("chat.test", 443), resolved) {
            Ok(Way::Direct(addresses)) => format!("direct to {}", addresses[0]),
            Ok(Way::Tunnel(_, target)) => format!("tunnel to {target}"),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn the_proxy_resolves_only_a_name_that_is_granted_as_such() {
        assert_eq!(way(ProxyUse::ByName, None), "tunnel to chat.test:443");
        assert!(way(ProxyUse::ByAddress, None).contains("must allow `chat.test:443` by name"));
    }

    #[test]
    fn a_protected_address_is_refused_as_without_a_proxy() {
        assert_eq!(way(ProxyUse::ByName, Some("127.0.0.1:443")), "destination IP address is prohibited");
    }
}
