//! Converts a tenant's policy between the form that clients read and write, and the stored form.
//!
//! Clients write sizes and durations as in manifests (`64MiB`, `10s`), while the stored form has numbers. The conversion
//! reports all mistakes at once.

use std::path::{Component, Path};

use inquisitor_access::error::{Mistake, Result};
use inquisitor_api_types::policy::Policy;
use inquisitor_manifest::{show_duration as duration, show_size as size};
use inquisitor_net::address_pattern::AddressPattern;
use inquisitor_net::policy::secret_entry;
use inquisitor_policy as stored;
use inquisitor_values::TimeSpan;
use inquisitor_values::serial_port::{PORT_NAME_RULE, is_port_name};
use serde_json::json;

/// A field with a unit: its JSON Pointer in the policy, its parser, its formatter, and the error message for
/// invalid text.
type Quantity = (&'static str, fn(&str) -> Option<u64>, fn(u64) -> String, &'static str);

/// The policy fields that are text with a unit in the API, and numbers in the stored policy.
const QUANTITIES: [Quantity; 5] = [
    ("/quota/bytes", inquisitor_manifest::size, size, "it is no size; write it as `5GiB`"),
    (
        "/limits/memory",
        inquisitor_manifest::size,
        size,
        "it is no size; write it as `64MiB`, `500kB` or `100B`",
    ),
    (
        "/limits/wall",
        parse_nanoseconds,
        show_nanoseconds,
        "it is no length of time; write it as `10s`, `500ms` or `1h30min`",
    ),
    (
        "/retention/inquiries",
        parse_nanoseconds,
        show_nanoseconds,
        "it is no length of time; write it as `90d` or `12h`",
    ),
    (
        "/retention/readings",
        parse_nanoseconds,
        show_nanoseconds,
        "it is no length of time; write it as `90d` or `12h`",
    ),
];

fn parse_nanoseconds(text: &str) -> Option<u64> {
    inquisitor_manifest::duration(text).map(TimeSpan::as_nanos)
}

fn show_nanoseconds(nanoseconds: u64) -> String {
    duration(TimeSpan::from_nanos(nanoseconds))
}

/// Converts a policy to its stored form.
///
/// # Errors
/// Returns all mistakes in the policy.
pub fn to_stored(written: &Policy) -> Result<stored::Policy, Vec<Mistake>> {
    let mut mistakes = Vec::new();
    find_mistakes(written, &mut mistakes);
    let mut policy = json!(written);
    for (place, parse, _, wrong) in QUANTITIES {
        let Some(there) = policy.pointer_mut(place) else { continue };
        match there.as_str().map(parse) {
            None => {}
            Some(Some(amount)) => *there = amount.into(),
            Some(None) => add(&mut mistakes, place[1..].replace('/', "."), wrong),
        }
    }
    if written.retention.keep == Some(0) {
        let why =
            "every inquiry would be gone before anybody reads its finding; keep 1 or more, or leave it out";
        add(&mut mistakes, "retention.keep", why);
    }
    if !mistakes.is_empty() {
        return Err(mistakes);
    }
    serde_json::from_value(policy)
        .map_err(|error| vec![Mistake { message: error.to_string(), path: Some(String::new()) }])
}

fn find_mistakes(policy: &Policy, mistakes: &mut Vec<Mistake>) {
    for (name, pem) in &policy.signers {
        if name.trim().is_empty() || name.len() > 100 || name.contains(char::is_control) {
            add(mistakes, "signers", "each name has 1 to 100 bytes on one line");
        } else if let Err(error) = pem.parse::<inquisitor_registry::PublicKey>() {
            add(mistakes, format!("signers.{name}"), &error.to_string());
        }
    }
    let allowed = &policy.capabilities;
    for (name, patterns) in [("http", &allowed.http), ("tcp", &allowed.tcp), ("udp", &allowed.udp)] {
        for (at, pattern) in patterns.iter().enumerate() {
            if let Err(error) = AddressPattern::parse(pattern) {
                add(mistakes, format!("capabilities.{name}[{at}]"), &error.to_string());
            }
        }
    }
    for (at, device) in policy.device_writes.iter().enumerate() {
        if !is_authority(device) && !is_port_name(device) {
            add(
                mistakes,
                format!("device_writes[{at}]"),
                "it is neither `host:port` nor the name of a serial port",
            );
        }
    }
    for (at, name) in policy.capabilities.serial.iter().enumerate() {
        if !is_port_name(name) {
            let message = format!("it is not the name of a serial port; {PORT_NAME_RULE}");
            add(mistakes, format!("capabilities.serial[{at}]"), &message);
        }
    }
    for (at, grant) in policy.capabilities.files.iter().enumerate() {
        let path = Path::new(&grant.path);
        if !path.is_absolute() || steps_up(path) || grant.path.contains('\0') {
            let at = format!("capabilities.files[{at}].path");
            add(mistakes, at, "it is no absolute path without `..`");
        }
    }
    for file in &policy.substrate_files {
        let path = Path::new(file);
        if file.is_empty() || path.is_absolute() || steps_up(path) || file.contains('\0') {
            add(mistakes, "substrate_files", "each is a path relative to the substrate folder, without `..`");
        }
    }
    let mut entries = policy.secrets.iter().map(|entry| secret_entry(entry));
    if !entries.all(|(name, to)| is_secret_name(name) && to.is_none_or(is_authority)) {
        add(
            mistakes,
            "secrets",
            "each is `NAME` or `NAME@host:port`; names of secrets are letters, digits and underscores",
        );
    }
    if !policy.plugin_secrets.values().flatten().all(|name| is_secret_name(name)) {
        add(mistakes, "plugin_secrets", "names of secrets are letters, digits and underscores");
    }
    for (name, list) in [("kinds", &policy.kinds), ("plugins", &policy.plugins)] {
        if list.iter().flatten().any(String::is_empty) {
            add(mistakes, name, "a name is empty");
        }
    }
}

fn add(mistakes: &mut Vec<Mistake>, path: impl Into<String>, message: &str) {
    mistakes.push(Mistake { message: message.to_owned(), path: Some(path.into()) });
}

fn is_authority(pattern: &str) -> bool {
    AddressPattern::parse(pattern).is_ok()
}

fn steps_up(path: &Path) -> bool {
    path.components().any(|component| component == Component::ParentDir)
}

fn is_secret_name(name: &str) -> bool {
    (1..=128).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        && !name.starts_with(|first: char| first.is_ascii_digit())
}

/// A policy as clients see it.
pub fn view(policy: &stored::Policy) -> Policy {
    let mut policy = json!(policy);
    for (place, _, show, _) in QUANTITIES {
        if let Some(there) = policy.pointer_mut(place)
            && let Some(amount) = there.as_u64()
        {
            *there = show(amount).into();
        }
    }
    serde_json::from_value(policy).expect("both have the same fields")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn all_mistakes_are_told_at_once() {
        let policy: Policy = serde_json::from_value(json!({
            "capabilities": {"http": ["*:443", "no-port", "x:0", "a/b:1"], "files": [{"path": "../up"}]},
            "substrate_files": ["data", "/etc", "a/../b"],
            "secrets": ["GOOD_1", "bad name"],
            "limits": {"memory": "much", "wall": "10"}
        }))
        .unwrap();
        let mistakes = to_stored(&policy).unwrap_err();
        insta::assert_json_snapshot!(mistakes);
    }

    #[test]
    fn the_default_is_the_default() {
        assert_eq!(to_stored(&Policy::default()).unwrap(), stored::Policy::default());
    }

    proptest! {
        #[test]
        fn limits_come_back_as_they_were(memory: Option<u32>, wall: Option<u32>, fuel: Option<u64>, scale in 0_u32..4) {
            let factor = 1000_u64.pow(scale);
            let limits = inquisitor_manifest::spec::Limits {
                memory: memory.map(|memory| u64::from(memory) * 1024_u64.pow(scale) / 1024),
                fuel,
                wall: wall.map(|wall| TimeSpan::from_nanos(u64::from(wall) * factor)),
            };
            let policy = stored::Policy { limits, ..stored::Policy::default() };
            prop_assert_eq!(to_stored(&view(&policy)).unwrap(), policy);
        }
    }
}
