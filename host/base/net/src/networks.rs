//! The host's rules for which IP addresses may be reached at all. They apply after the grants.
//!
//! The owner of a granted name can make it resolve to any address, so every address is checked at the moment
//! of connecting. Some addresses need a grant that names them explicitly, such as `127.0.0.1:502` or
//! `localhost:502`. These are the addresses of the host and of its cluster, and link-local addresses, where
//! clouds hand out credentials.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::ops::RangeInclusive;

use parking_lot::RwLock;

pub use ipnet::IpNet;

/// The addresses at which Alibaba Cloud, and AWS over IPv6, hand out credentials. They are listed separately
/// because they are outside the link-local range.
const CREDENTIALS: [IpAddr; 2] = [
    IpAddr::V4(Ipv4Addr::new(100, 100, 100, 200)),
    IpAddr::V6(Ipv6Addr::new(0xfd00, 0x0ec2, 0, 0, 0, 0, 0, 0x0254)),
];

/// The network rules of this host, the same for all sessions.
#[derive(Debug, Default)]
pub struct Networks {
    /// The only networks that the operator allows; empty means all.
    only: Vec<IpNet>,
    members: RwLock<Vec<IpAddr>>,
}

impl Networks {
    /// Allow only these networks; an empty list allows all.
    pub fn only(networks: Vec<IpNet>) -> Self {
        Self { only: networks, members: RwLock::default() }
    }

    /// Set the current addresses of the members of this host's cluster.
    pub fn set_members(&self, addresses: Vec<IpAddr>) {
        *self.members.write() = addresses;
    }

    /// Whether the operator's allowed networks include `host`, if `host` is an IP address. A host name always
    /// passes this check, because its address is only resolved and checked when a session connects.
    pub fn allow(&self, host: &str) -> bool {
        literal(host).is_none_or(|ip| self.has(ip))
    }

    /// Whether the operator has not limited the networks.
    pub(crate) fn allows_all(&self) -> bool {
        self.only.is_empty()
    }

    /// Whether an address lies outside the site: it is neither private nor one that these rules protect.
    pub(crate) fn is_public(&self, ip: IpAddr) -> bool {
        let ip = real(ip);
        !is_private(ip) && reserved(ip).is_none() && !self.members.read().contains(&ip) && !is_own(ip)
    }

    fn has(&self, ip: IpAddr) -> bool {
        self.only.is_empty() || self.only.iter().any(|network| network.contains(&ip))
    }

    /// Returns the reason why a session may not connect to `address`, or `None` if it may. `named` lists the
    /// `host:port` entries that were granted explicitly by address.
    pub(crate) fn refusal(&self, address: SocketAddr, named: &[String]) -> Option<&'static str> {
        let ip = real(address.ip());
        if !self.has(ip) {
            return Some("the operator of this host allows other networks alone");
        }
        let why = reserved(ip).or_else(|| {
            let is_member = self.members.read().contains(&ip);
            is_member.then_some("an address of this host's cluster")
        });
        let why = why.or_else(|| is_own(ip).then_some("an address of this host"))?;
        let is_named = named.iter().filter_map(|authority| authority.rsplit_once(':')).any(|(host, port)| {
            ports(port).is_some_and(|ports| ports.contains(&address.port())) && names(host, ip)
        });
        (!is_named).then_some(why)
    }
}

/// Returns the `host:port` entries whose host is an IP address or `localhost`. Unlike a DNS name, such an
/// entry identifies one machine exactly.
pub fn named<'a>(authorities: impl IntoIterator<Item = &'a String>) -> Vec<String> {
    let says = |authority: &&String| {
        authority.rsplit_once(':').is_some_and(|(host, _)| literal(host).is_some() || is_localhost(host))
    };
    authorities.into_iter().filter(says).cloned().collect()
}

/// Whether `host` is `localhost` or a reserved IP address. A grant of `*` does not cover such hosts.
pub fn is_reserved(host: &str) -> bool {
    literal(host).is_some_and(|ip| reserved(ip).is_some()) || is_localhost(host)
}

fn names(host: &str, ip: IpAddr) -> bool {
    literal(host) == Some(ip) || (is_localhost(host) && ip.is_loopback())
}

/// Reads a port, a range such as `502-510`, or `*`.
pub(crate) fn ports(text: &str) -> Option<RangeInclusive<u16>> {
    if text == "*" {
        return Some(1..=u16::MAX);
    }
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    let range = first.parse().ok()?..=last.parse().ok()?;
    if range.is_empty() || range.contains(&0) { None } else { Some(range) }
}

pub(crate) fn literal(host: &str) -> Option<IpAddr> {
    host.trim_start_matches('[').trim_end_matches(']').parse().ok().map(real)
}

fn is_localhost(host: &str) -> bool {
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    host == "localhost" || host.ends_with(".localhost")
}

/// Returns the IPv4 address that an IPv6 address embeds, because that is the address that a connection
/// actually reaches. IPv6 has several such embeddings. Other addresses are returned unchanged.
fn real(ip: IpAddr) -> IpAddr {
    let IpAddr::V6(v6) = ip.to_canonical() else { return ip.to_canonical() };
    match v6.segments() {
        // NAT64 (RFC 6052) and 6to4 (RFC 3056).
        [0x64, 0xff9b, 0, 0, 0, 0, high, low] | [0x2002, high, low, ..] => {
            Ipv4Addr::from((u32::from(high) << 16) | u32::from(low)).into()
        }
        // IPv4-compatible addresses (RFC 4291, 2.5.5.1). `::` and `::1` are not among them.
        [0, 0, 0, 0, 0, 0, high, low] if high > 0 => {
            Ipv4Addr::from((u32::from(high) << 16) | u32::from(low)).into()
        }
        _ => v6.into(),
    }
}

fn is_private(ip: IpAddr) -> bool {
    match ip {
        // The shared address space (RFC 6598) is private too.
        IpAddr::V4(ip) => ip.is_private() || matches!(ip.octets(), [100, 64..128, ..]),
        IpAddr::V6(ip) => ip.is_unique_local(),
    }
}

fn reserved(ip: IpAddr) -> Option<&'static str> {
    let is_link_local = match ip {
        IpAddr::V4(ip) => ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    };
    if ip.is_loopback() {
        Some("an address of this host")
    } else if is_link_local || CREDENTIALS.contains(&ip) {
        Some("an address of this host's link or cloud")
    } else if ip.is_unspecified() || ip.is_multicast() || ip == IpAddr::V4(Ipv4Addr::BROADCAST) {
        Some("no address of one host")
    } else {
        None
    }
}

/// Returns whether an address belongs to this machine. To find out, it connects a UDP socket to the address,
/// which sends nothing. If the address belongs to this machine, the system picks it as the socket's source
/// address.
fn is_own(ip: IpAddr) -> bool {
    let any = match ip {
        IpAddr::V4(_) => IpAddr::V4(Ipv4Addr::UNSPECIFIED),
        IpAddr::V6(_) => IpAddr::V6(Ipv6Addr::UNSPECIFIED),
    };
    let discard = 9;
    let source = UdpSocket::bind((any, 0)).and_then(|socket| {
        socket.connect((ip, discard))?;
        socket.local_addr()
    });
    source.is_ok_and(|source| source.ip() == ip)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(networks: &Networks, address: &str, named: &[&str]) -> Option<&'static str> {
        let named: Vec<String> = named.iter().map(|name| (*name).to_owned()).collect();
        networks.refusal(address.parse().unwrap(), &named)
    }

    #[test]
    fn what_is_the_hosts_own_has_to_be_granted_by_its_address() {
        let networks = Networks::default();
        for address in [
            "127.0.0.1:80",
            "[::127.0.0.1]:80",
            "127.8.9.1:80",
            "0.0.0.0:80",
            "169.254.169.254:80",
            "[::1]:80",
            "[::]:80",
            "[fe80::1]:80",
            "[::ffff:127.0.0.1]:80",
            "[64:ff9b::7f00:1]:80",
            "[2002:a9fe:a9fe::1]:80",
            "[fd00:ec2::254]:80",
            "[::ffff:169.254.169.254]:80",
            "100.100.100.200:80",
        ] {
            assert!(
                refusal(&networks, address, &["example.org:80", "*:80", "10.0.0.1:80"]).is_some(),
                "{address}"
            );
        }
        assert_eq!(refusal(&networks, "192.0.2.1:80", &[]), None);
        assert_eq!(refusal(&networks, "127.0.0.1:80", &["127.0.0.1:80"]), None);
        assert_eq!(refusal(&networks, "127.0.0.1:80", &["localhost:*"]), None);
        assert_eq!(refusal(&networks, "[::1]:80", &["[::1]:80"]), None);
        assert!(refusal(&networks, "127.0.0.1:81", &["127.0.0.1:80"]).is_some());
        assert!(refusal(&networks, "169.254.169.254:80", &["localhost:80"]).is_some());
    }

    #[test]
    fn the_address_of_this_machine_in_its_network_is_refused() {
        // Connecting a UDP socket sends nothing. It only selects the source address.
        let socket = UdpSocket::bind("0.0.0.0:0").unwrap();
        let own = socket.connect("192.0.2.1:9").and_then(|()| socket.local_addr());
        let own = own.map_or(IpAddr::V4(Ipv4Addr::LOCALHOST), |own| own.ip());
        let refused = Networks::default().refusal(SocketAddr::new(own, 80), &[]);
        assert_eq!(refused, Some("an address of this host"));
    }

    #[test]
    fn members_of_the_cluster_and_other_networks_than_the_operators_are_refused() {
        let networks = Networks::only(vec!["192.0.2.0/24".parse().unwrap()]);
        assert_eq!(refusal(&networks, "192.0.2.7:80", &[]), None);
        assert_eq!(
            ["192.0.2.7", "a.example", "198.51.100.1"].map(|host| networks.allow(host)),
            [true, true, false]
        );
        assert!(refusal(&networks, "198.51.100.1:80", &["198.51.100.1:80"]).unwrap().contains("operator"));
        networks.set_members(vec!["192.0.2.7".parse().unwrap()]);
        assert!(refusal(&networks, "192.0.2.7:80", &[]).unwrap().contains("cluster"));
        assert_eq!(refusal(&networks, "192.0.2.7:80", &["192.0.2.7:80"]), None);
    }

    #[test]
    fn a_star_stands_for_no_address_of_the_host() {
        for host in ["127.0.0.1", "[::1]", "localhost", "a.LOCALHOST.", "169.254.1.1", "0.0.0.0"] {
            assert!(is_reserved(host), "{host}");
        }
        assert!(!is_reserved("example.org") && !is_reserved("10.0.0.1"));
        let authorities =
            ["10.0.0.1:80", "example.org:80", "*:80", "[::1]:*", "localhost:1"].map(str::to_owned);
        assert_eq!(named(&authorities), ["10.0.0.1:80", "[::1]:*", "localhost:1"]);
    }
}
