//! Decides whether the host serves the version of an interface that a component names.

/// Whether `name` is `interface` in a version that `host` (major, minor) serves. From 1.0 on the major version must be
/// the same, before 1.0 the minor version too.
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
