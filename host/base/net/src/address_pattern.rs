//! The entries with which a policy allows addresses, such as `10.1.2.0/24:502` or `*.meters.example:8000-8099`.
//!
//! An entry for many hosts never covers a [protected address](crate::networks). Only an entry that names it does.

use std::ops::RangeInclusive;

use ipnet::IpNet;

use crate::networks::{is_reserved, literal, ports};

/// Hosts and ports.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddressPattern<'a> {
    hosts: Hosts<'a>,
    ports: RangeInclusive<u16>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Hosts<'a> {
    Any,
    /// All names that end in this text, which begins with a dot.
    Below(&'a str),
    Network(IpNet),
    Single(&'a str),
}

/// Why a text is no pattern.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PatternError {
    /// The text has another form.
    #[error(
        "it is no `host:port`; the host may be `*`, `*.meters.example` or a network such as `10.1.2.0/24`, and the port may be \
         `*` or a range such as `502-510`"
    )]
    Malformed,
    /// A typing mistake could allow far more than was meant.
    #[error("its address is not the first of its network; write `{0}`, or leave out the `/`")]
    HostBits(IpNet),
    /// The pattern would match nothing.
    #[error(
        "it covers only protected addresses, and each of those needs an entry of its own, such as `127.0.0.1:502-510`"
    )]
    OnlyProtected,
}

impl<'a> AddressPattern<'a> {
    /// Reads an entry of a policy.
    ///
    /// # Errors
    /// If the text is no pattern.
    pub fn parse(text: &'a str) -> Result<Self, PatternError> {
        let (host, port) = text.rsplit_once(':').ok_or(PatternError::Malformed)?;
        Ok(Self { hosts: Hosts::parse(host)?, ports: ports(port).ok_or(PatternError::Malformed)? })
    }

    /// Returns whether the pattern covers a `host:port`. A network covers only addresses, because a name may resolve to any.
    pub fn matches(&self, authority: &str) -> bool {
        let Some((host, port)) = authority.rsplit_once(':') else { return false };
        let has_host = match &self.hosts {
            Hosts::Single(own) => own.eq_ignore_ascii_case(host),
            _ if is_reserved(host) => false,
            Hosts::Any => true,
            Hosts::Below(ending) => {
                literal(host).is_none() && host.to_ascii_lowercase().ends_with(&ending.to_ascii_lowercase())
            }
            // The address as it is written counts, and not the IPv4 address that it may embed.
            Hosts::Network(network) => {
                host.trim_matches(['[', ']']).parse().is_ok_and(|ip: std::net::IpAddr| network.contains(&ip))
            }
        };
        has_host && port.parse().is_ok_and(|port| self.ports.contains(&port))
    }

    /// Returns the host, if the pattern names exactly one.
    pub fn single_host(&self) -> Option<&'a str> {
        if let Hosts::Single(host) = self.hosts { Some(host) } else { None }
    }
}

impl<'a> Hosts<'a> {
    fn parse(text: &'a str) -> Result<Self, PatternError> {
        if text == "*" {
            return Ok(Self::Any);
        }
        if text.contains('/') {
            let network: IpNet = text.replace(['[', ']'], "").parse().map_err(|_| PatternError::Malformed)?;
            if network != network.trunc() {
                return Err(PatternError::HostBits(network.trunc()));
            }
            let ends = [network.network(), network.broadcast()];
            if network.prefix_len() >= 8 && ends.iter().all(|ip| is_reserved(&ip.to_string())) {
                return Err(PatternError::OnlyProtected);
            }
            return Ok(Self::Network(network));
        }
        let name = text.strip_prefix("*.").unwrap_or(text);
        if name.is_empty()
            || name.contains(['*', '@'])
            || format!("{name}:1").parse::<http::uri::Authority>().is_err()
        {
            return Err(PatternError::Malformed);
        }
        match text.strip_prefix('*') {
            Some(ending) if is_reserved(ending) => Err(PatternError::OnlyProtected),
            Some(ending) => Ok(Self::Below(ending)),
            None => Ok(Self::Single(text)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_covers_its_hosts_and_ports_and_no_others() {
        for (pattern, inside, outside) in [
            ("10.1.2.0/24:502", "10.1.2.255:502", &["10.1.3.1:502", "10.1.2.7:503", "meter.example:502"][..]),
            ("[fd00:1::]/64:*", "[fd00:1::7]:80", &["[fd00:2::7]:80"]),
            ("meter:502-510", "Meter:510", &["meter:501", "meter:511"]),
            (
                "*.meters.example:443",
                "a.b.METERS.example:443",
                &["meters.example:443", "evilmeters.example:443"],
            ),
            ("*.2.3:80", "a.2.3:80", &["10.1.2.3:80"]),
        ] {
            let parsed = AddressPattern::parse(pattern).unwrap();
            assert!(parsed.matches(inside), "{pattern}");
            assert!(!outside.iter().any(|authority| parsed.matches(authority)), "{pattern}");
        }
    }

    #[test]
    fn no_pattern_for_many_hosts_covers_a_protected_address() {
        for pattern in ["*:*", "0.0.0.0/0:*", "[::]/0:*", "169.0.0.0/8:*", "100.64.0.0/10:*"] {
            for protected in
                ["127.0.0.1", "[::1]", "[::ffff:127.0.0.1]", "169.254.0.9", "100.100.100.200", "a.localhost"]
            {
                assert!(
                    !AddressPattern::parse(pattern).unwrap().matches(&format!("{protected}:80")),
                    "{pattern} {protected}"
                );
            }
            assert_eq!(crate::networks::named([&pattern.to_owned()]), [""; 0]);
        }
    }

    #[test]
    fn a_mistake_is_named() {
        for (pattern, error) in [
            ("10.1.2.0/24", PatternError::Malformed),
            ("meter-*:502", PatternError::Malformed),
            ("meter:510-502", PatternError::Malformed),
            ("meter:0", PatternError::Malformed),
            ("10.1.2.7/2:502", PatternError::HostBits("0.0.0.0/2".parse().unwrap())),
            ("127.0.0.0/8:502", PatternError::OnlyProtected),
            ("*.localhost:502", PatternError::OnlyProtected),
        ] {
            assert_eq!(AddressPattern::parse(pattern), Err(error), "{pattern}");
        }
    }
}
