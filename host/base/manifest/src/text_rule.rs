//! The rules for texts. Each rule checks a text, explains what is wrong with an invalid one, and can be
//! written as JSON Schema.

use inquisitor_values::serial_port::{PORT_NAME_RULE, is_device, is_port_name};

use crate::diagnostic::{list_all, nearest, quote};
use crate::shape::{MAX_NAME, TextRule};
use crate::spec::{
    AMAZON, BROKERS, CharacterFormat, DATABASES, FORMAT_RULE, HTTP, Schemes, authority, server,
    time_zone_named,
};
use crate::visa::visa_advice;
use crate::{secret, units};

/// The maximum length of a path, a unit or an expression, in bytes. The limit protects the manifest compiler
/// from attacks. No honest mistake produces a longer text.
const MAX_LINE: usize = 4096;

/// The reason why a string is invalid, with a hint for fixing it.
pub(crate) struct Fault {
    /// The description of the problem. It completes a message that begins with "the text `…` ".
    pub(crate) what: String,
    /// A suggested fix.
    pub(crate) help: String,
}

fn fault(what: impl Into<String>, help: impl Into<String>) -> Result<(), Fault> {
    Err(Fault { what: what.into(), help: help.into() })
}

impl TextRule {
    pub(crate) fn check(self, text: &str) -> Result<(), Fault> {
        match self {
            Self::Any => Ok(()),
            Self::Name => check_name(text),
            Self::Version => check_version(text),
            Self::Time => match text.parse::<jiff::Timestamp>() {
                Ok(_) => Ok(()),
                Err(_) => fault("is not a time", "write a time of RFC 3339, as `2026-02-16T00:00:00Z`"),
            },
            Self::Date => match units::instant(text) {
                Some(_) => Ok(()),
                None => fault(
                    "is not a date or a time",
                    "write a date, as `2026-02-16`, or a time of RFC 3339, as `2026-02-16T06:00:00Z`",
                ),
            },
            Self::Drift => match units::per_year(text) {
                Some(_) => Ok(()),
                None => fault(
                    "is not a change over time",
                    "write a number, `/`, and `a`, `mo`, `d` or `h`, as `0.05/a`",
                ),
            },
            Self::TimeZone if time_zone_named(text).is_some() => Ok(()),
            Self::TimeZone => fault("is not a time zone", "write a name such as `Europe/Berlin` or `UTC`"),
            Self::Plugin => match text.parse::<crate::PluginReference>() {
                Ok(_) => Ok(()),
                Err(error) => fault(
                    format!("does not name a plugin: {error}"),
                    "write `name`, `name@1.2.3` or `name@sha256:` with 64 hexadecimal digits",
                ),
            },
            Self::Provider if text == "internal" => Ok(()),
            Self::Provider => {
                fault("is not a provider of this host", "only `internal`, the host's own plugins, is known")
            }
            Self::Location | Self::Key | Self::Unit | Self::Expression if text.is_empty() => {
                fault("is empty", "write something or leave the field out")
            }
            Self::Location | Self::Key | Self::Unit | Self::Expression if text.len() > MAX_LINE => {
                fault("is too long", format!("at most {MAX_LINE} bytes"))
            }
            Self::Location if text.contains('\0') => fault("holds a NUL character", "no path has one"),
            Self::Location | Self::Key | Self::Unit | Self::Expression => Ok(()),
            Self::Identity if secret::text_has_secret(text) && !text.contains("PRIVATE KEY") => Ok(()),
            Self::Identity => fault(
                "would show a private key to everybody who sees the inquiry",
                "write `${NAME}`: the secret of that name holds the certificate and its private key, as PEM",
            ),
            Self::Url if is_address(text, HTTP) => Ok(()),
            Self::Url => fault("is no address of HTTP", "write it as `https://api.example.com/rows`"),
            Self::Database if is_server(text, DATABASES) => Ok(()),
            Self::Database => fault(
                "is no address of a PostgreSQL, MySQL or MariaDB database",
                "write it as `postgres://db.example.com/plant` or `mysql://…`, and `user` and `password` among the parameters",
            ),
            Self::Broker if is_server(text, BROKERS) => Ok(()),
            Self::Broker => fault(
                "is no address of a broker or a WebSocket",
                "write it as `mqtts://broker.example.com`, `nats://broker.example.com` or `wss://feed.example.com/prices`, and a login among the parameters",
            ),
            Self::Store
                if (is_address(text, HTTP) || is_address(text, AMAZON)) && !text.contains(['?', '#']) =>
            {
                Ok(())
            }
            Self::Store => fault(
                "is no folder of an object store",
                "write it as `s3://bucket/folder` or `https://minio.example.com/bucket/folder`",
            ),
            Self::AbsolutePath => check_absolute(text),
            Self::Authority => check_authority(text),
            Self::PortName if is_port_name(text) => Ok(()),
            Self::PortName if is_device(text) => fault(
                "is a device, and not the name of a serial port",
                format!(
                    "write the name that the host gives the port, or `{{ name: meter, device: {} }}` for `inquisitor run`",
                    if text.starts_with('/') { "/dev/ttyUSB0" } else { text }
                ),
            ),
            Self::PortName => fault("is not the name of a serial port", PORT_NAME_RULE),
            // Refuse commas, because plans store a port as a text whose settings are separated by commas.
            Self::Device if text.contains(',') => {
                fault("has a comma", "write the speed as `baud`, and the bits as `format`")
            }
            Self::Device if text.starts_with('/') => check_absolute(text),
            Self::Device if is_device(text) => Ok(()),
            Self::Device => {
                fault("is not a device", "write a path such as `/dev/ttyUSB0`, or a port such as `COM3`")
            }
            Self::Scalar => Ok(()),
            Self::CharacterFormat if CharacterFormat::parse(text).is_some() => Ok(()),
            Self::CharacterFormat => fault("is not a character format", FORMAT_RULE),
        }
    }

    /// Whether secret references are resolved in strings that follow this rule.
    pub(crate) fn resolves_secrets(self) -> bool {
        matches!(self, Self::Location | Self::Key | Self::Identity | Self::Url | Self::Broker)
    }

    /// Returns a regular expression for JSON Schema. Every valid text matches it, and some invalid texts may
    /// match too.
    pub(crate) fn pattern(self) -> Option<&'static str> {
        match self {
            Self::Any
            | Self::Scalar
            | Self::Name
            | Self::Location
            | Self::Key
            | Self::Unit
            | Self::Expression
            | Self::Provider
            | Self::TimeZone
            | Self::Time => None,
            Self::Date => Some("^[0-9]{4}-[0-9]{2}-[0-9]{2}"),
            Self::Drift => Some("^[0-9.eE+-]+ */ *(a|mo|d|h)$"),
            Self::Version => Some("^1\\.[0-9]+(\\.[0-9]+)?$"),
            Self::Plugin => Some("^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}(@.+)?$"),
            Self::Identity => Some("\\$\\{"),
            Self::Url => Some("^https?://[^/?#@]+"),
            Self::Database | Self::Broker => Some("^[^:/]*://[^/?#@]+"),
            Self::Store => Some("^(s3|https?)://[^/?#@]+"),
            Self::AbsolutePath => Some("^([A-Za-z]:)?/"),
            Self::Device => Some("^(/|COM[1-9][0-9]*$)"),
            Self::PortName => Some("^[a-z][a-z0-9_-]{0,62}$"),
            Self::CharacterFormat => Some("^[5-8][NEOneo][12]$"),
            Self::Authority => Some("^[^\\s/@]+:[0-9]{1,5}$"),
        }
    }
}

fn is_address(text: &str, schemes: Schemes) -> bool {
    text.len() <= MAX_LINE && authority(text, schemes).is_some()
}

fn is_server(text: &str, schemes: Schemes) -> bool {
    text.len() <= MAX_LINE && server(text, schemes).is_some()
}

fn check_name(text: &str) -> Result<(), Fault> {
    if text.trim().is_empty() {
        return fault("is empty", "a name has at least one character");
    }
    if text.chars().count() > MAX_NAME {
        return fault("is too long", format!("a name has at most {MAX_NAME} characters"));
    }
    if text.chars().any(char::is_control) {
        return fault("holds a control character", "a name is one line of text");
    }
    Ok(())
}

fn check_version(text: &str) -> Result<(), Fault> {
    let parts: Vec<&str> = text.split('.').collect();
    let numeric = parts
        .iter()
        .all(|part| !part.is_empty() && part.len() <= 9 && part.bytes().all(|b| b.is_ascii_digit()));
    if !numeric || !(2..=3).contains(&parts.len()) {
        return fault("is not a version", "write X.Y or X.Y.Z, as \"1.0.0\"");
    }
    match parts[0].parse() {
        Ok(1_u32) => Ok(()),
        _ => fault(
            "is a version that this host does not know",
            "this host reads version 1 of the schema, as \"1.0.0\"",
        ),
    }
}

fn check_absolute(text: &str) -> Result<(), Fault> {
    // A manifest is valid on every system, so that each can verify the bundles of the others.
    let has_drive =
        matches!(text.as_bytes(), [letter, b':', b'/' | b'\\', ..] if letter.is_ascii_alphabetic());
    if has_drive && text.contains('\\') {
        return fault(
            "has a backslash",
            "write it as `C:/data/logs`, because a plugin knows only `/` between folders",
        );
    }
    if !has_drive && !text.starts_with('/') {
        return fault("is not an absolute path", "begin with `/`, or on Windows with a drive such as `C:/`");
    }
    if text.contains('\0') || text.len() > MAX_LINE {
        return fault("is not a path", format!("at most {MAX_LINE} bytes, without a NUL character"));
    }
    if text.split('/').any(|part| part == "..") {
        return fault("leads upwards", "write the path without `..`");
    }
    Ok(())
}

fn check_authority(text: &str) -> Result<(), Fault> {
    const HELP: &str = "write host and port, as `api.example.com:443` or `[::1]:502`";
    if let Some(advice) = visa_advice(text) {
        return fault("is a VISA address", advice);
    }
    if text.contains("://") {
        return fault("is a URL", HELP);
    }
    let Some((host, port)) = text.rsplit_once(':') else {
        return fault("has no port", HELP);
    };
    if !matches!(port.parse::<u16>(), Ok(1..)) || !port.bytes().all(|byte| byte.is_ascii_digit()) {
        return fault("does not end in a port from 1 to 65535", HELP);
    }
    let bracketed = host.strip_prefix('[').and_then(|host| host.strip_suffix(']'));
    let right = match bracketed {
        Some(address) => address.parse::<std::net::Ipv6Addr>().is_ok(),
        None => {
            !host.is_empty()
                && host.len() <= 253
                && host
                    .bytes()
                    .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'.' || byte == b'_')
        }
    };
    if right { Ok(()) } else { fault("does not begin with a host's name or address", HELP) }
}

/// Returns a hint for an unknown keyword. The hint suggests the closest known keyword, or lists them all.
pub(crate) fn suggest<'a>(word: &str, known: impl IntoIterator<Item = &'a str> + Clone) -> String {
    match nearest(word, known.clone()) {
        None if known.clone().into_iter().count() == 1 => {
            format!("write {}", known.into_iter().map(quote).collect::<String>())
        }
        Some(nearest) => format!("did you mean {}?", quote(nearest)),
        None => format!("known are {}", list_all(known)),
    }
}

/// Checks that the secret references in a string are well formed.
pub(crate) fn check_secrets(text: &str) -> Result<(), Fault> {
    match secret::parse(text) {
        Ok(_) => Ok(()),
        Err(error) => {
            fault(error.to_string(), "write `${NAME}` for a secret, `$${` for the two characters themselves")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn right(rule: TextRule, text: &str) -> bool {
        rule.check(text).is_ok()
    }

    #[test]
    fn forms() {
        for version in ["1.0", "1.0.0", "1.12"] {
            assert!(right(TextRule::Version, version), "{version}");
        }
        for version in ["1", "2.0.0", "1.0.0.0", "v1.0", "1.", "1.0-a", ""] {
            assert!(!right(TextRule::Version, version), "{version}");
        }
        for authority in ["api.example.com:443", "10.0.0.5:502", "[::1]:80", "plc_1:502"] {
            assert!(right(TextRule::Authority, authority), "{authority}");
        }
        for authority in
            ["api.example.com", "https://a:443", "a:0", "a:70000", ":80", "::1:80", "a b:80", "a:+80"]
        {
            assert!(!right(TextRule::Authority, authority), "{authority}");
        }
        for path in ["data", "/a/../b", ""] {
            assert!(!right(TextRule::AbsolutePath, path), "{path}");
        }
        assert!(right(TextRule::AbsolutePath, "/data/..x"));
        assert!(right(TextRule::AbsolutePath, "C:/data") && right(TextRule::Device, "COM12"));
        for text in ["C:data", "C:/data/../x", r"C:\data", r"C:/data\..", "COM", "COM03", "COM3/a"] {
            assert!(!right(TextRule::AbsolutePath, text) && !right(TextRule::Device, text), "{text}");
        }
        assert!(right(TextRule::Time, "2026-02-16T00:00:00Z"));
        assert!(!right(TextRule::Time, "2026-02-16"));
        assert!(!right(TextRule::Name, " "));
        assert!(!right(TextRule::Name, &"n".repeat(MAX_NAME + 1)));
    }
}
