//! Sends the host's own HTTPS requests through its proxy. Instruments never use it.

use std::net::SocketAddr;
use std::sync::OnceLock;
use std::time::Duration;

use http::Uri;
use hyper_util::client::proxy::matcher::{Intercept, Matcher};

use crate::connect::allowed;
use crate::gate::Gate;
use crate::grants::ProxyUse;
use crate::http_link::{HttpError, Way};
use crate::lookup::{LookupError, resolve};

/// The variables that name the proxy, in the order in which they count.
const VARIABLES: [&str; 4] = ["HTTPS_PROXY", "https_proxy", "ALL_PROXY", "all_proxy"];

static ADDRESS: OnceLock<String> = OnceLock::new();
static PROXIES: OnceLock<Matcher> = OnceLock::new();

/// Sets the proxy of this process, before its first request. Without an `address`, the environment names it.
///
/// # Errors
/// If the address does not parse. Requests would otherwise go past the proxy without a word. The message does not repeat
/// the address, which may have a password.
pub fn set_proxy(address: Option<&str>) -> Result<(), String> {
    let variable =
        |name: &'static str| Some((name, std::env::var(name).ok().filter(|text| !text.is_empty())?));
    let given = address.filter(|text| !text.is_empty()).map(|text| ("https-proxy", text.to_owned()));
    let Some((name, address)) = given.or_else(|| VARIABLES.into_iter().find_map(variable)) else {
        return Ok(());
    };
    let exceptions = ["NO_PROXY", "no_proxy"].into_iter().find_map(variable).unwrap_or_default().1;
    let matcher = matcher(&address, &exceptions).ok_or_else(|| {
        format!(
            "the proxy's address ({name}) cannot be read; write it as `http://HOST:PORT` or `http://USER:PASSWORD@HOST:PORT`, and \
             write a `/`, `?`, `#`, `@` or space in the password as `%2F`, `%3F`, `%23`, `%40` or `%20`"
        )
    })?;
    // A host that starts again within its process keeps its proxy.
    let _ = PROXIES.set(matcher);
    let _ = ADDRESS.set(address);
    Ok(())
}

/// Returns the address that [`set_proxy`] has found.
pub fn proxy_address() -> Option<&'static str> {
    ADDRESS.get().map(String::as_str)
}

fn matcher(address: &str, exceptions: &str) -> Option<Matcher> {
    let uri = address.parse::<Uri>().ok()?;
    // A raw `/` or `?` in a password ends the authority, so that the user would be taken for the host.
    let is_whole = !address.contains(['?', '#']) && matches!(uri.path(), "" | "/");
    let after_host = uri.authority()?.as_str().rsplit_once(uri.host()?)?.1;
    if !is_whole || (!after_host.is_empty() && uri.port().is_none()) {
        return None;
    }
    Matcher::builder().https(address).no(exceptions).build_strict().ok()
}

/// Finds the way to the server of `uri`, whose host and port are given.
pub(super) async fn find_way(
    gate: &Gate,
    uri: &Uri,
    (host, port): (&str, u16),
    timeout: Duration,
) -> Result<Way, HttpError> {
    let may_use_proxy = gate.grants().proxy != ProxyUse::Never && uri.scheme_str() == Some("https");
    let proxy = if may_use_proxy { PROXIES.get_or_init(Matcher::from_env).intercept(uri) } else { None };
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
    fn an_address_that_does_not_parse_is_no_proxy() {
        for address in [
            "http://proxy.test:3128",
            "proxy.test:3128",
            "http://ada:p%2Fw@proxy.test:3128/",
            "http://[fd00::1]:80",
        ] {
            assert!(matcher(address, "").is_some(), "{address}");
        }
        for address in [
            "http://ada:p/w@proxy.test:3128",
            "http://ada:1#w@proxy.test",
            "http://proxy.test:31x",
            "htp://proxy.test",
            "a b",
        ] {
            assert!(matcher(address, "").is_none(), "{address}");
        }
    }

    #[test]
    fn a_protected_address_is_refused_as_without_a_proxy() {
        assert_eq!(way(ProxyUse::ByName, Some("127.0.0.1:443")), "destination IP address is prohibited");
    }
}
