//! Parses the sizes, durations and networks in options and in the configuration file, such as `64MiB`, `10s`
//! and `10.20.0.0/16`.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;
use std::time::Duration;

use inquisitor_net::networks::IpNet;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub(crate) struct Period(pub(crate) Duration);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub(crate) struct Size(pub(crate) u64);

/// A range of addresses with a common prefix; may be a single address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub(crate) struct Network(pub(crate) IpNet);

impl FromStr for Network {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let one = || text.parse::<IpAddr>().map(IpNet::from);
        text.parse().or_else(|_| one()).map(Self).map_err(|_| {
            format!("`{text}` is no network; write it as `10.20.0.0/16`, `2001:db8::/32` or one address")
        })
    }
}

impl TryFrom<String> for Network {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<Network> for String {
    fn from(network: Network) -> Self {
        network.0.to_string()
    }
}

impl FromStr for Period {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        inquisitor_manifest::duration(text)
            .map(|span| Self(span.into()))
            .ok_or_else(|| format!("`{text}` is no length of time; write it as `10s`, `500ms` or `1h30min`"))
    }
}

impl FromStr for Size {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        inquisitor_manifest::size(text)
            .map(Self)
            .ok_or_else(|| format!("`{text}` is no size; write it as `64MiB`, `500kB` or `100B`"))
    }
}

impl fmt::Display for Period {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&inquisitor_manifest::show_duration(self.0.into()))
    }
}

impl fmt::Display for Size {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&inquisitor_manifest::show_size(self.0))
    }
}

impl TryFrom<String> for Period {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<Period> for String {
    fn from(period: Period) -> Self {
        period.to_string()
    }
}

impl TryFrom<String> for Size {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<Size> for String {
    fn from(size: Size) -> Self {
        size.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_shown_is_read_back() {
        for text in ["0s", "1500ms", "10s", "90min", "2d", "7us", "3ns"] {
            let period: Period = text.parse().unwrap();
            assert_eq!(period.to_string().parse::<Period>(), Ok(period), "{text}");
        }
        for text in ["0B", "64MiB", "1023B", "500kB", "3GiB"] {
            let size: Size = text.parse().unwrap();
            assert_eq!(size.to_string().parse::<Size>(), Ok(size), "{text}");
        }
        assert_eq!("90min".parse::<Period>().unwrap().to_string(), "90min");
        assert_eq!("65536KiB".parse::<Size>().unwrap().to_string(), "64MiB");
    }

    #[test]
    fn an_address_is_a_network_of_one() {
        let network = |text: &str| text.parse::<Network>().map(String::from);
        assert_eq!(network("10.0.0.5"), Ok("10.0.0.5/32".to_owned()));
        assert_eq!(network("10.20.0.0/16"), Ok("10.20.0.0/16".to_owned()));
        assert!(network("example.org").unwrap_err().contains("`10.20.0.0/16`"));
    }

    #[test]
    fn what_has_no_unit_is_refused_with_an_example() {
        assert!("10".parse::<Period>().unwrap_err().contains("`10s`"));
        assert!("64".parse::<Size>().unwrap_err().contains("`64MiB`"));
    }
}
