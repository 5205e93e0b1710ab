//! Checks the connections of one session against its grants, and remembers what was denied.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use inquisitor_values::Denial;
use inquisitor_values::text::escape;
use parking_lot::{Mutex, MutexGuard};
use rustls::ClientConfig;
use rustls::pki_types::ServerName;

use crate::grants::{Grants, HostHeaders};
use crate::serial::Port;
use crate::trust::{Trust, TrustError};

/// The maximum number of distinct denials that one session remembers.
const MAX_DENIALS: usize = 64;
/// The maximum length of one stored denial, in bytes. The limit is needed because the text comes from the
/// guest.
const MAX_DENIAL_BYTES: usize = 300;
/// The maximum number of resolved addresses in one session.
const MAX_RESOLVED: usize = 256;
/// The placeholder IP address that a guest connects to in order to use the session's first serial port.
/// Further ports get the following addresses. 240.0.0.0/4 is reserved (RFC 1112).
const FIRST_SERIAL: u32 = Ipv4Addr::new(240, 0, 0, 1).to_bits();

/// Decides which connections a session may open, and remembers the denials. It is shared with tasks that run
/// beside the guest.
pub struct Gate {
    grants: Grants,
    tcp: Vec<Authority>,
    udp: Vec<Authority>,
    http: Vec<Authority>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    denials: Vec<String>,
    last_denied: Option<Denial>,
    /// Pairs of a granted host name and an address that it resolved to.
    resolved: Vec<(String, SocketAddr)>,
    connection_failure: Option<String>,
}

impl State {
    /// Whether a grant names the address itself, or a host name that resolved to it.
    fn is_named_by(&self, Authority { host, port }: &Authority, address: SocketAddr) -> bool {
        let address = canonical(address);
        if *port != Some(address.port()) {
            return false;
        }
        match host.parse::<IpAddr>() {
            Ok(ip) => ip.to_canonical() == address.ip(),
            Err(_) => self.resolved.iter().any(|(name, known)| name == host && *known == address),
        }
    }
}

/// An address at which the host handles TLS for the guest.
pub struct Secured {
    /// The address as the grant names it.
    pub to: String,
    /// The name that the server's certificate must match.
    pub name: ServerName<'static>,
    /// The certificates to trust.
    pub config: Arc<ClientConfig>,
}

/// A host and a port. The host is a name or an IP address, in lower case and without brackets. A port of
/// `None` means the scheme's default port.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Authority {
    host: String,
    port: Option<u16>,
}

impl Authority {
    fn parse(text: &str) -> Self {
        let text = text.trim();
        let (host, port) = match text.rsplit_once(':') {
            // `::1` without brackets is an address, not a host and a port.
            Some((host, port)) if !host.contains(':') || host.ends_with(']') => match port.parse() {
                Ok(port) => (host, Some(port)),
                Err(_) => (text, None),
            },
            _ => (text, None),
        };
        Self { host: normal(bare(host)), port }
    }
}

/// Removes the brackets around an IPv6 address.
fn bare(host: &str) -> &str {
    host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host)
}

/// Normalizes a host name by converting it to lower case and removing any trailing dot.
fn normal(host: &str) -> String {
    host.trim_end_matches('.').to_ascii_lowercase()
}

impl Gate {
    /// Creates a gate that enforces `grants`.
    pub fn new(grants: Grants) -> Self {
        let tcp = grants.tcp.iter().map(|text| Authority::parse(text)).collect();
        let http = grants.http.iter().map(|text| Authority::parse(text)).collect();
        let udp = grants.udp.iter().map(|text| Authority::parse(text)).collect();
        Self { grants, tcp, udp, http, state: Mutex::default() }
    }

    /// The grants that the gate enforces.
    pub fn grants(&self) -> &Grants {
        &self.grants
    }

    /// Whether a TCP connection to this address is granted.
    pub fn allows_tcp(&self, address: SocketAddr) -> bool {
        self.tcp.iter().any(|authority| self.state().is_named_by(authority, address))
    }

    /// Whether datagrams to and from this address are granted.
    pub fn allows_udp(&self, address: SocketAddr) -> bool {
        self.udp.iter().any(|authority| self.state().is_named_by(authority, address))
    }

    /// Returns the TLS settings for an address that a guest is connected to, or `None` if the host does not
    /// use TLS there.
    ///
    /// # Errors
    /// Fails if TLS is required but the granted name is not valid for any certificate. Nothing may be sent to
    /// the address in that case.
    pub fn secured(&self, address: SocketAddr) -> Result<Option<Secured>, TrustError> {
        let is_it = |trust: &&Trust| self.state().is_named_by(&Authority::parse(&trust.to), address);
        let Some(trust) = self.grants.tls.iter().find(is_it) else { return Ok(None) };
        let to = trust.to.clone();
        match ServerName::try_from(Authority::parse(&to).host) {
            Ok(name) => Ok(Some(Secured { to, name, config: Arc::clone(&trust.config) })),
            Err(_) => Err(TrustError::Name(to)),
        }
    }

    /// Records why TLS, a login or a serial port failed for the guest.
    pub fn fail_connection(&self, why: &str) {
        self.state().connection_failure = Some(escape(why, MAX_DENIAL_BYTES));
    }

    /// Returns the most recent such failure in the current call.
    pub fn connection_failure(&self) -> Option<String> {
        self.state().connection_failure.clone()
    }

    /// Returns the reason why the host's rules refuse an address even though the grants allow it. Returns
    /// `None` if the rules allow it.
    pub fn refusal(&self, address: SocketAddr) -> Option<&'static str> {
        self.grants.networks.refusal(address, &self.grants.named)
    }

    /// Returns the placeholder address of the granted serial port with this name. If `name` is itself such an
    /// address, it resolves to itself.
    pub fn serial_address(&self, name: &str) -> Option<IpAddr> {
        if let Ok(ip) = name.parse::<IpAddr>() {
            return self.serial_port_at(ip).map(|_| ip);
        }
        let name = normal(name);
        let index = self.grants.serial.iter().position(|port| port.name() == name)?;
        Some(Ipv4Addr::from_bits(FIRST_SERIAL + u32::try_from(index).ok()?).into())
    }

    /// Returns the granted serial port that this placeholder IP address represents.
    pub fn serial_port_at(&self, ip: IpAddr) -> Option<Arc<Port>> {
        let IpAddr::V4(ip) = ip.to_canonical() else { return None };
        let index = ip.to_bits().checked_sub(FIRST_SERIAL)?;
        self.grants.serial.get(usize::try_from(index).ok()?).cloned()
    }

    /// Returns the guest's name for the device at an address. This is the name of a serial port, or
    /// `host:port`.
    pub fn device_at(&self, address: SocketAddr) -> String {
        let state = self.state();
        let resolved =
            state.resolved.iter().rfind(|(name, known)| *known == canonical(address) && !name.contains(':'));
        match (self.serial_port_at(address.ip()), resolved) {
            (Some(port), _) => port.name().to_owned(),
            (_, Some((name, _))) => format!("{name}:{}", address.port()),
            _ => address.to_string(),
        }
    }

    /// Whether a DNS lookup of this name is allowed. Only the host names of granted TCP and UDP addresses may be
    /// looked up.
    pub fn allows_lookup(&self, name: &str) -> bool {
        let name = normal(name);
        self.tcp.iter().chain(&self.udp).any(|authority| authority.host == name)
    }

    /// Remember that a granted name resolved to an address.
    pub fn resolved(&self, name: &str, ip: IpAddr) {
        let name = normal(name);
        let mut state = self.state();
        for authority in self.tcp.iter().chain(&self.udp).filter(|authority| authority.host == name) {
            let Some(port) = authority.port else { continue };
            let known = (name.clone(), canonical(SocketAddr::new(ip, port)));
            if state.resolved.len() < MAX_RESOLVED && !state.resolved.contains(&known) {
                state.resolved.push(known);
            }
        }
    }

    /// Whether HTTP to this host and port is granted. `default` is the default port of the URL's scheme, and
    /// applies to grants that name no port.
    pub(crate) fn allows_http(&self, host: &str, port: u16, default: u16) -> bool {
        let host = normal(host);
        let host = bare(&host);
        self.http.iter().any(|authority| authority.host == host && authority.port.unwrap_or(default) == port)
    }

    /// Headers that the host adds to requests to this host and port.
    pub(crate) fn headers(&self, host: &str, port: u16) -> Vec<HostHeaders> {
        let asked = Authority { host: bare(&normal(host)).to_owned(), port: Some(port) };
        self.grants.headers.iter().filter(|added| Authority::parse(&added.to) == asked).cloned().collect()
    }

    /// Returns the certificates to trust at this host and port, if the manifest specifies any.
    pub(crate) fn trust(&self, host: &str, port: u16) -> Option<Arc<ClientConfig>> {
        let asked = Authority { host: bare(&normal(host)).to_owned(), port: Some(port) };
        let trust = self.grants.trust.iter().find(|trust| Authority::parse(&trust.to) == asked);
        trust.map(|trust| Arc::clone(&trust.config))
    }

    /// Records a denial.
    pub fn deny(&self, mut denial: Denial) {
        denial.escape(MAX_DENIAL_BYTES);
        let what = denial.to_string();
        let mut state = self.state();
        if state.denials.len() < MAX_DENIALS && !state.denials.contains(&what) {
            state.denials.push(what);
        }
        state.last_denied = Some(denial);
    }

    /// Records that a grant allows an address, but the host's network rules rejected it.
    pub fn deny_reserved(&self, protocol: &str, address: &str, why: &str) {
        self.deny(Denial::Other(format!("{protocol} {address}, {why}: it has to be granted by its address")));
    }

    /// Starts a new call, which clears the previous call's connection failure.
    pub fn begin(&self) {
        self.state().connection_failure = None;
    }

    /// The latest denial.
    pub fn last_denied(&self) -> Option<Denial> {
        self.state().last_denied.clone()
    }

    /// The distinct denials, in order.
    pub fn denials(&self) -> Vec<String> {
        self.state().denials.clone()
    }

    /// Clears the denials before the session's next round.
    pub fn forget_denials(&self) {
        let mut state = self.state();
        state.denials.clear();
        state.last_denied = None;
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gate(http: &[&str], tcp: &[&str]) -> Gate {
        let own = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        Gate::new(Grants { http: own(http), tcp: own(tcp), ..Grants::default() })
    }

    fn address(text: &str) -> SocketAddr {
        text.parse().unwrap()
    }

    #[test]
    fn tcp_is_granted_by_address_and_port() {
        let gate = gate(&[], &["10.0.0.5:502", "[2001:db8::1]:502"]);
        assert!(gate.allows_tcp(address("10.0.0.5:502")));
        assert!(gate.allows_tcp(address("[2001:db8::1]:502")));
        assert!(gate.allows_tcp(address("[::ffff:10.0.0.5]:502")), "the same address in its other spelling");
        assert!(!gate.allows_tcp(address("10.0.0.5:503")));
        assert!(!gate.allows_tcp(address("10.0.0.6:502")));
    }

    #[test]
    fn a_name_grants_what_it_resolved_to() {
        let gate = gate(&[], &["plc.example:502"]);
        assert!(gate.allows_lookup("PLC.example."));
        assert!(!gate.allows_lookup("other.example"));
        assert!(!gate.allows_tcp(address("192.0.2.7:502")));
        gate.resolved("plc.example", "192.0.2.7".parse().unwrap());
        assert!(gate.allows_tcp(address("192.0.2.7:502")));
        assert!(!gate.allows_tcp(address("192.0.2.7:80")), "only the granted port");
        gate.resolved("other.example", "192.0.2.8".parse().unwrap());
        assert!(!gate.allows_tcp(address("192.0.2.8:502")));
    }

    #[test]
    fn a_grant_is_for_one_protocol() {
        let gate = Gate::new(Grants {
            tcp: vec!["plc.example:502".to_owned()],
            udp: vec!["plc.example:161".to_owned()],
            ..Grants::default()
        });
        gate.resolved("plc.example", "192.0.2.7".parse().unwrap());
        let allows = |text| (gate.allows_tcp(address(text)), gate.allows_udp(address(text)));
        assert_eq!(allows("192.0.2.7:502"), (true, false));
        assert_eq!(allows("192.0.2.7:161"), (false, true));
    }

    #[test]
    fn only_granted_serial_ports_have_addresses() {
        let ports = crate::serial::Ports::new(["a=/a".parse().unwrap()]).unwrap();
        let gate = Gate::new(Grants { serial: vec![ports.get("a").unwrap().clone()], ..Grants::default() });
        let ip = gate.serial_address("A.").unwrap();
        assert_eq!(gate.serial_port_at(ip).unwrap().name(), "a");
        assert_eq!(gate.serial_address(&ip.to_string()), Some(ip));
        assert_eq!(gate.serial_address("b"), None);
        assert!(gate.serial_port_at("240.0.0.2".parse().unwrap()).is_none());
    }

    #[test]
    fn http_is_granted_by_authority() {
        let gate = gate(&["api.example:443", "plain.example", "[::1]:8080"], &[]);
        assert!(gate.allows_http("API.example", 443, 443));
        assert!(!gate.allows_http("api.example", 80, 80));
        assert!(gate.allows_http("plain.example", 80, 80));
        assert!(gate.allows_http("plain.example", 443, 443));
        assert!(!gate.allows_http("plain.example", 8443, 443));
        assert!(gate.allows_http("[::1]", 8080, 80));
        assert!(!gate.allows_http("api.example.evil", 443, 443));
    }

    #[test]
    fn tls_is_spoken_where_it_was_asked_for_and_nowhere_else() {
        let tls = ["broker.example:8883", "10.0.0.9:502", "odd-.example:1"];
        let gate = Gate::new(Grants {
            tcp: tls.iter().chain(&["broker.example:1883"]).map(|to| (*to).to_owned()).collect(),
            tls: tls.iter().map(|to| Trust::new((*to).to_owned(), "", None).unwrap()).collect(),
            ..Grants::default()
        });
        for name in ["broker.example", "odd-.example"] {
            gate.resolved(name, "192.0.2.7".parse().unwrap());
        }
        let secured = |text| gate.secured(address(text)).map(|secured| secured.map(|secured| secured.to));
        assert_eq!(secured("192.0.2.7:8883"), Ok(Some("broker.example:8883".to_owned())));
        assert_eq!(secured("192.0.2.7:1883"), Ok(None));
        assert_eq!(secured("[::ffff:10.0.0.9]:502"), Ok(Some("10.0.0.9:502".to_owned())));
        assert!(
            secured("192.0.2.7:1").unwrap_err().to_string().contains("no certificate can be for this name")
        );
    }

    #[test]
    fn refusals_are_remembered_once_and_in_bounds() {
        let gate = gate(&[], &[]);
        for port in 0..1000 {
            gate.deny(Denial::Tcp(format!("10.0.0.1:{}", port % 100)));
        }
        assert_eq!(gate.denials().len(), MAX_DENIALS);
        assert_eq!(gate.last_denied(), Some(Denial::Tcp("10.0.0.1:99".to_owned())));
        gate.begin();
        assert!(gate.last_denied().is_some(), "the instrument may fail in the call after");
        gate.forget_denials();
        assert_eq!(gate.last_denied(), None);
    }
}
