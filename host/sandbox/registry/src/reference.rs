//! Parses and formats references such as `oci://registry.example.com/lab/meter:1.2.0`. This module does no
//! I/O.

use std::fmt;
use std::str::FromStr;

use inquisitor_net::http::authority;
use url::{Host, Url};

use crate::error::Error;

const SCHEME: &str = "oci://";

/// A plugin in a registry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reference {
    pub(crate) registry: String,
    pub(crate) repository: String,
    /// The name of a release. A tag can be moved to another artifact.
    pub tag: Option<String>,
    /// The digest of the OCI manifest, as `sha256:…`. If present, it takes precedence over the tag.
    pub digest: Option<String>,
    /// The base URL of the repository's API.
    pub(crate) base: Url,
}

impl Reference {
    /// Whether `text` starts with `oci://`, and so names a registry reference rather than a file.
    pub fn is_meant(text: &str) -> bool {
        text.starts_with(SCHEME)
    }

    /// The `host:port` of the registry.
    pub fn authority(&self) -> String {
        authority(&self.base)
    }

    /// The reference without its digest.
    pub fn unpinned(&self) -> String {
        Self { digest: None, ..self.clone() }.to_string()
    }
}

pub(crate) fn is_loopback(url: &Url) -> bool {
    match url.host() {
        Some(Host::Ipv4(ip)) => ip.is_loopback(),
        Some(Host::Ipv6(ip)) => ip.is_loopback(),
        name => name == Some(Host::Domain("localhost")),
    }
}

pub(crate) fn is_digest(text: &str) -> bool {
    text.strip_prefix("sha256:")
        .is_some_and(|hex| hex.len() == 64 && hex.bytes().all(|one| matches!(one, b'0'..=b'9' | b'a'..=b'f')))
}

fn is_word(word: &str) -> bool {
    (1..=128).contains(&word.len())
        && !word.starts_with(['.', '-'])
        && word.chars().all(|one| one.is_ascii_alphanumeric() || "._-".contains(one))
}

impl FromStr for Reference {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let read = || {
            let (registry, rest) =
                text.strip_prefix(SCHEME).filter(|rest| rest.len() <= 512)?.split_once('/')?;
            let (rest, digest) =
                rest.split_once('@').map_or((rest, None), |(rest, digest)| (rest, Some(digest)));
            let (repository, tag) =
                rest.split_once(':').map_or((rest, None), |(rest, tag)| (rest, Some(tag)));
            let is_valid = !registry.is_empty()
                && !registry.contains(['@', '?', '#', '\\', '*'])
                && repository.split('/').chain(tag).all(is_word)
                && !repository.contains(char::is_uppercase)
                && digest.map_or(tag.is_some(), is_digest);
            // Docker Hub serves its API under a different host name.
            let server =
                if registry == "docker.io" { format!("registry-1.{registry}") } else { registry.to_owned() };
            let base = Url::parse(&format!("https://{server}/v2/{repository}/")).ok().filter(|_| is_valid)?;
            Some(Self {
                registry: registry.into(),
                repository: repository.into(),
                tag: tag.map(Into::into),
                digest: digest.map(Into::into),
                base,
            })
        };
        // The error does not quote the input, because the input may contain a password.
        read().ok_or_else(|| Error::Invalid("a reference is oci://REGISTRY/NAME:TAG or oci://REGISTRY/NAME@sha256:DIGEST, with a name in lower case and no login".into()))
    }
}

impl fmt::Display for Reference {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{SCHEME}{}/{}", self.registry, self.repository)?;
        self.tag.iter().try_for_each(|tag| write!(formatter, ":{tag}"))?;
        self.digest.iter().try_for_each(|digest| write!(formatter, "@{digest}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reference_names_one_repository_and_a_tag_or_a_digest() {
        let digest = format!("sha256:{}", "a".repeat(64));
        for good in
            ["r.example/a/b:1.0-RC".to_owned(), format!("[::1]:5000/a@{digest}"), format!("r/a:1@{digest}")]
        {
            let text = format!("oci://{good}");
            assert_eq!(text.parse::<Reference>().unwrap().to_string(), text);
        }
        for bad in
            ["r/a", "a:1", "/a:1", "r/A:1", "r/../a:1", "r/a:1?b", "u:p@r/a:1", "r/a:1@sha256:ab", "r:x/a:1"]
        {
            assert!(format!("oci://{bad}").parse::<Reference>().is_err(), "{bad}");
        }
    }
}
