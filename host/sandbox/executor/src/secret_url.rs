//! Keeps secrets out of the stored state of the `json` plugin.
//!
//! Older builds of that plugin begin their state with the URL, and an inquiry uses the same build for as long
//! as it runs. So the host stores the URL as it is written in the manifest, with secret names instead of
//! values. The plugin gets the real URL back, because otherwise it would discard its state and report its
//! last readings again.

use inquisitor_manifest::plan::PlannedInstrument;
use inquisitor_manifest::spec::Parameters;

/// Two forms of the prefix of an instrument's state, where that prefix holds a URL with a secret.
/// `for_plugin` has the real URL, and `for_store` has the URL as written in the manifest.
pub(crate) struct SecretUrl {
    for_plugin: String,
    for_store: String,
}

impl SecretUrl {
    /// Creates the mapping between the real URL and the URL as written in the manifest. `resolved` holds the
    /// instrument's parameters with their secrets filled in. Returns `None` if there is no secret to hide.
    pub(crate) fn of(instrument: &PlannedInstrument, resolved: &Parameters) -> Option<Self> {
        let (real, spelled) = (resolved.get("url")?, instrument.parameters.get("url")?);
        (instrument.plugin == "json" && real != spelled).then(|| Self {
            for_plugin: format!(r#"{{"url":{real}"#),
            for_store: format!(r#"{{"url":{spelled}"#),
        })
    }

    /// Prepares the plugin's state for storage, by replacing the real URL with the URL as written in the
    /// manifest.
    pub(crate) fn hide(&self, state: &mut Vec<u8>) {
        replace_prefix(state, &self.for_plugin, &self.for_store);
    }

    /// Puts the real URL back into a stored state, before the plugin receives the state.
    pub(crate) fn restore(&self, state: &mut Vec<u8>) {
        replace_prefix(state, &self.for_store, &self.for_plugin);
    }
}

fn replace_prefix(bytes: &mut Vec<u8>, old: &str, new: &str) {
    if bytes.starts_with(old.as_bytes()) {
        bytes.splice(..old.len(), new.bytes());
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_testing::thermometer;

    use super::*;

    const SPELLED: &str = "http://tank/level?token=${TOKEN}";
    const REAL: &str = "http://tank/level?token=hunter\"22";
    /// The state that an older build of the `json` plugin writes for the URL [`REAL`].
    const OLD: &str = r#"{"url":"http://tank/level?token=hunter\"22","etag":"7","modified":null,"document":{"m":1.10},"seen":{}}"#;

    fn secret_url(plugin: &str, spelled: &str, real: &str) -> Option<SecretUrl> {
        let with_url = |url: &str| Parameters::from_iter([("url".to_owned(), url.into())]);
        let instrument =
            PlannedInstrument { plugin: plugin.to_owned(), parameters: with_url(spelled), ..thermometer("") };
        SecretUrl::of(&instrument, &with_url(real))
    }

    fn after(change: fn(&SecretUrl, &mut Vec<u8>), real: &str, state: &str) -> String {
        let mut state = state.as_bytes().to_vec();
        change(&secret_url("json", SPELLED, real).unwrap(), &mut state);
        String::from_utf8(state).unwrap()
    }

    #[test]
    fn the_stored_state_has_no_secret_and_the_plugin_gets_its_own_bytes_back() {
        let stored = after(SecretUrl::hide, REAL, OLD);
        assert!(stored.contains(SPELLED) && !stored.contains("hunter"), "{stored}");
        assert_eq!(after(SecretUrl::restore, REAL, &stored), OLD);
    }

    #[test]
    fn a_state_that_was_stored_with_its_secret_still_serves_the_plugin() {
        assert_eq!(after(SecretUrl::restore, REAL, OLD), OLD);
    }

    #[test]
    fn a_state_outlasts_the_rotation_of_its_secret() {
        let stored = after(SecretUrl::hide, REAL, OLD);
        let restored = after(SecretUrl::restore, "http://tank/level?token=rotated", &stored);
        assert_eq!(restored, OLD.replace(r#"hunter\"22"#, "rotated"));
    }

    #[test]
    fn other_states_stay_as_they_are() {
        let newer = r#"{"url_fingerprint":7,"etag":null}"#;
        assert_eq!(after(SecretUrl::hide, REAL, newer), newer);
        assert!(secret_url("json", REAL, REAL).is_none());
        assert!(secret_url("other", SPELLED, REAL).is_none());
    }
}
