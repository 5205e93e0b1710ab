//! Keeps secrets out of an instrument's stored state.
//!
//! A plugin may copy a parameter into its state, such as a URL with a token, to notice later that the parameter has changed.
//! The host stores that text as the manifest writes it, with the secret's name, and the plugin gets its own text back.
//! Only JSON is rewritten, because a binary state may store the length of a text.

use inquisitor_manifest::spec::Parameters;
use serde::de::IgnoredAny;

/// The parameters of an instrument that have a secret.
pub(crate) struct StateSecrets(Vec<SecretParameter>);

/// Both spellings of a parameter's value, as JSON.
struct SecretParameter {
    written: String,
    resolved: String,
}

impl StateSecrets {
    /// `resolved` has the `written` parameters with their secrets filled in.
    pub(crate) fn of(written: &Parameters, resolved: &Parameters) -> Self {
        let mut parameters = Vec::new();
        for (name, written) in written {
            if let Some(resolved) = resolved.get(name)
                && resolved != written
            {
                let written = written.to_string();
                parameters.push(SecretParameter { written, resolved: resolved.to_string() });
            }
        }
        Self(parameters)
    }

    /// Prepares a plugin's state for storage.
    pub(crate) fn hide(&self, state: &mut Vec<u8>) {
        for parameter in &self.0 {
            replace_in_json(state, &parameter.resolved, &parameter.written);
        }
    }

    /// Prepares a stored state for its plugin.
    pub(crate) fn restore(&self, state: &mut Vec<u8>) {
        for parameter in &self.0 {
            replace_in_json(state, &parameter.written, &parameter.resolved);
        }
    }
}

fn replace_in_json(state: &mut Vec<u8>, old: &str, new: &str) {
    if let Ok(text) = str::from_utf8(state)
        && text.contains(old)
        && serde_json::from_str::<IgnoredAny>(text).is_ok()
    {
        *state = text.replace(old, new).into_bytes();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WRITTEN: &str = "http://tank/level?token=${TOKEN}";
    const RESOLVED: &str = "http://tank/level?token=hunter\"22";
    const STATE: &str = r#"{"url":"http://tank/level?token=hunter\"22","etag":"7","document":{"m":1.10}}"#;

    fn after(change: fn(&StateSecrets, &mut Vec<u8>), resolved: &str, state: &str) -> String {
        let with_url = |url: &str| Parameters::from_iter([("url".to_owned(), url.into())]);
        let mut state = state.as_bytes().to_vec();
        change(&StateSecrets::of(&with_url(WRITTEN), &with_url(resolved)), &mut state);
        String::from_utf8(state).unwrap()
    }

    #[test]
    fn the_stored_state_has_no_secret_and_the_plugin_gets_its_own_bytes_back() {
        let stored = after(StateSecrets::hide, RESOLVED, STATE);
        assert!(stored.contains(WRITTEN) && !stored.contains("hunter"), "{stored}");
        assert_eq!(after(StateSecrets::restore, RESOLVED, &stored), STATE);
    }

    #[test]
    fn a_state_that_was_stored_with_its_secret_still_serves_the_plugin() {
        assert_eq!(after(StateSecrets::restore, RESOLVED, STATE), STATE);
    }

    #[test]
    fn a_state_outlasts_the_rotation_of_its_secret() {
        let stored = after(StateSecrets::hide, RESOLVED, STATE);
        let restored = after(StateSecrets::restore, "http://tank/level?token=rotated", &stored);
        assert_eq!(restored, STATE.replace(r#"hunter\"22"#, "rotated"));
    }

    #[test]
    fn a_state_that_is_no_json_keeps_its_length() {
        let framed = format!("\u{1}{}{STATE}", STATE.len());
        assert_eq!(after(StateSecrets::hide, RESOLVED, &framed), framed);
    }
}
