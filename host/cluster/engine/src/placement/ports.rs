//! Finds the one host that has the serial ports of a step. This module has no side effects.

use inquisitor_values::Failure;

/// The serial ports of one host.
pub(super) struct Attached<'a> {
    pub(super) host: &'a str,
    pub(super) ports: &'a [String],
    /// Whether the host takes attempts now.
    pub(super) is_available: bool,
}

/// Why no host can run a step.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Unplaced {
    #[error(
        "no host has a serial port `{0}`; start the host that has the device with `--serial-port {0}=DEVICE`"
    )]
    Unknown(String),
    #[error("the serial port `{port}` is on the member `{host}`, which takes no steps now")]
    Away { port: String, host: String },
    #[error("the members `{first}` and `{second}` both have a serial port `{port}`; rename one of them")]
    Ambiguous { port: String, first: String, second: String },
    #[error(
        "the serial ports `{0}` and `{1}` are on different members, and a step runs on one; \
         grant each port in the `capabilities` of the instrument that uses it"
    )]
    Apart(String, String),
}

impl Unplaced {
    /// Returns whether the problem could go away when a member starts or comes back.
    pub(super) fn may_pass(&self) -> bool {
        matches!(self, Self::Unknown(_) | Self::Away { .. })
    }
}

impl From<Unplaced> for Failure {
    fn from(unplaced: Unplaced) -> Self {
        let message = unplaced.to_string();
        match unplaced.may_pass() {
            true => Self::Unavailable { message, retry_after: None },
            false => Self::Failed { message },
        }
    }
}

/// Returns the host that has all of the `needed` ports, or `None` if no port is needed. If an available and
/// an unavailable member have a port of the same name, the available member is used, because the device may
/// have been moved.
pub(super) fn host_of<'a>(needed: &[String], hosts: &[Attached<'a>]) -> Result<Option<&'a str>, Unplaced> {
    let mut found: Option<(&'a str, &String)> = None;
    for port in needed {
        let having = || hosts.iter().filter(move |attached| attached.ports.contains(port));
        let mut available = having().filter(|attached| attached.is_available).map(|attached| attached.host);
        let host = match (available.next(), available.next(), having().next()) {
            (Some(host), None, _) => host,
            (Some(first), Some(second), _) => {
                let first = first.to_owned();
                let second = second.to_owned();
                return Err(Unplaced::Ambiguous { port: port.clone(), first, second });
            }
            (None, _, Some(away)) => {
                return Err(Unplaced::Away { port: port.clone(), host: away.host.to_owned() });
            }
            (None, _, None) => return Err(Unplaced::Unknown(port.clone())),
        };
        let (first_host, first_port) = *found.get_or_insert((host, port));
        if first_host != host {
            return Err(Unplaced::Apart(first_port.clone(), port.clone()));
        }
    }
    Ok(found.map(|(host, _)| host))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn a_step_goes_to_the_one_host_that_has_its_ports() {
        let ports = [names("x y twice"), names("z twice moved"), names("moved gone")];
        let hosts = [
            Attached { host: "a", ports: &ports[0], is_available: true },
            Attached { host: "b", ports: &ports[1], is_available: true },
            Attached { host: "c", ports: &ports[2], is_available: false },
        ];
        let of = |needed: &str| host_of(&names(needed), &hosts);
        assert_eq!(of("x y"), Ok(Some("a")));
        assert_eq!(of("moved"), Ok(Some("b")));
        assert!(matches!(of("x z"), Err(Unplaced::Apart(..))));
        assert!(matches!(of("twice"), Err(Unplaced::Ambiguous { .. })));
        assert!(matches!(of("gone"), Err(Unplaced::Away { .. })));
        assert!(matches!(of("x other"), Err(Unplaced::Unknown(_))));
    }
}
