//! The origin of a page that may call this host from a browser.

use std::str::FromStr;

use serde::{Deserialize, Serialize};
use url::Url;

/// The origin of a page, such as `https://dashboard.example.com`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Origin(String);

/// Why a text is not an [`Origin`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidOrigin {
    /// The origin is not written in the form that browsers send. The field holds that form.
    #[error("write it as browsers do, `{0}`")]
    Spelling(String),
    /// The scheme or the host is missing.
    #[error("write scheme and host, as `https://dashboard.example.com`")]
    Incomplete,
}

impl FromStr for Origin {
    type Err = InvalidOrigin;

    fn from_str(text: &str) -> Result<Self, InvalidOrigin> {
        // Accept an origin only as browsers send it: in lower case, without the default port.
        let origin = Url::parse(text).map(|address| address.origin().ascii_serialization());
        match origin {
            Ok(origin) if origin == text => Ok(Self(origin)),
            Ok(origin) if origin != "null" => Err(InvalidOrigin::Spelling(origin)),
            _ => Err(InvalidOrigin::Incomplete),
        }
    }
}

impl TryFrom<String> for Origin {
    type Error = InvalidOrigin;

    fn try_from(text: String) -> Result<Self, InvalidOrigin> {
        text.parse()
    }
}

impl From<Origin> for String {
    fn from(origin: Origin) -> Self {
        origin.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_is_what_browsers_send() {
        for right in ["https://a.example", "http://localhost:3000", "http://[::1]:3000"] {
            assert_eq!(right.parse::<Origin>().map(String::from).as_deref(), Ok(right));
        }
        for wrong in [
            "*",
            "a.example",
            "https://a.example/",
            "https://A.example",
            "https://x@a.example",
            "https://a.example:443",
        ] {
            assert!(wrong.parse::<Origin>().is_err(), "{wrong}");
        }
    }
}
