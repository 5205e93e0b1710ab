//! Decides whether the host supports the interface version that a component requests.

/// Returns whether `name` refers to `interface` in a version that is compatible with the version `host`
/// (major, minor). The major versions must be equal. Before 1.0, the minor versions must be equal too.
pub(crate) fn serves(name: &str, interface: &str, host: (u64, u64)) -> bool {
    let Some(version) = name.strip_prefix(interface).and_then(|rest| rest.strip_prefix('@')) else {
        return false;
    };
    match semver::Version::parse(version) {
        Ok(version) if !version.pre.is_empty() => false,
        Ok(version) => version.major == host.0 && (host.0 > 0 || version.minor == host.1),
        Err(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_follow_semver() {
        let interface = "inquisitor:instrument/context";
        assert!(serves("inquisitor:instrument/context@1.0.0", interface, (1, 0)));
        assert!(serves("inquisitor:instrument/context@1.7.2", interface, (1, 0)));
        assert!(!serves("inquisitor:instrument/context@2.0.0", interface, (1, 0)));
        assert!(!serves("inquisitor:instrument/context@1.1.0-rc.1", interface, (1, 0)));
        assert!(!serves("inquisitor:instrument/contexts@1.0.0", interface, (1, 0)));
        assert!(!serves("inquisitor:instrument/context", interface, (1, 0)));
        assert!(serves("wasi:io/poll@0.2.0", "wasi:io/poll", (0, 2)));
        assert!(serves("wasi:io/poll@0.2.12", "wasi:io/poll", (0, 2)));
        assert!(!serves("wasi:io/poll@0.3.0", "wasi:io/poll", (0, 2)));
    }
}
