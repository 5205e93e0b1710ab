//! The grants that the line of a site carries. Whoever runs the line agrees to them.

use std::fmt;
use std::str::FromStr;

use inquisitor_manifest::spec::NetworkProtocol;
use inquisitor_policy::Policy;

/// Something that the instruments and receivers of a site may reach. It is written as `tcp=10.0.0.7:502`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Grant {
    /// `host:port`.
    Address(NetworkProtocol, String),
    /// A serial port, by its name.
    Serial(String),
    /// A path in the folder for data files.
    Files(String),
}

impl Grant {
    /// Adds the grant to a policy.
    pub fn add_to(&self, policy: &mut Policy) {
        match self {
            Self::Address(protocol, authority) => {
                policy.capabilities.add_address(*protocol, authority.clone());
            }
            Self::Serial(name) if policy.capabilities.serial.contains(name) => {}
            Self::Serial(name) => policy.capabilities.serial.push(name.clone()),
            Self::Files(path) => {
                policy.substrate_files.insert(path.clone());
            }
        }
    }
}

impl fmt::Display for Grant {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (kind, value) = match self {
            Self::Address(NetworkProtocol::Http, authority) => ("http", authority),
            Self::Address(NetworkProtocol::Tcp, authority) => ("tcp", authority),
            Self::Address(NetworkProtocol::Udp, authority) => ("udp", authority),
            Self::Serial(name) => ("serial", name),
            Self::Files(path) => ("files", path),
        };
        write!(formatter, "{kind}={value}")
    }
}

impl FromStr for Grant {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || {
            format!(
                "`{}` is no grant; write `tcp=HOST:PORT`, `udp=HOST:PORT`, `http=HOST:PORT`, `serial=NAME` or `files=PATH`, \
                 without spaces",
                inquisitor_values::text::shorten(text, 100)
            )
        };
        let (kind, value) = text.split_once('=').ok_or_else(wrong)?;
        // Somebody runs the line in a shell, where it stands in double quotes.
        let is_plain = |one: char| one.is_ascii_alphanumeric() || "-._:/[]*".contains(one);
        if value.is_empty() || !value.chars().all(is_plain) {
            return Err(wrong());
        }
        let has_port = value
            .rsplit_once(':')
            .is_some_and(|(host, port)| !host.is_empty() && (port == "*" || port.parse::<u16>().is_ok()));
        let value = value.to_owned();
        match kind {
            "http" if has_port => Ok(Self::Address(NetworkProtocol::Http, value)),
            "tcp" if has_port => Ok(Self::Address(NetworkProtocol::Tcp, value)),
            "udp" if has_port => Ok(Self::Address(NetworkProtocol::Udp, value)),
            "serial" => Ok(Self::Serial(value)),
            "files" => Ok(Self::Files(value)),
            _ => Err(wrong()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_grant_has_nothing_that_a_shell_acts_on() {
        for text in ["tcp=10.0.0.0/24:502", "http=[fd00::7]:*", "serial=bus", "files=loggers/a"] {
            assert_eq!(text.parse::<Grant>().unwrap().to_string(), text);
        }
        for text in ["tcp=10.0.0.7", "ftp=a:21", "files=$(id)", "files=a\"b", "serial=", "tcp=a:1,udp=b:2"] {
            assert!(text.parse::<Grant>().is_err(), "{text}");
        }
    }
}
