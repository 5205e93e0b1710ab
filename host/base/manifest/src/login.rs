//! Tells which instruments read from behind a login. Their whole answers may have more than outsiders should see.

use crate::plan::{Action, Plan};
use crate::secret;
use crate::spec::AddedHeaders;
use crate::written_secrets::is_secret_header;

impl Plan {
    /// Returns whether an instrument connects to a device with a login, whether the host adds that or the plugin has it.
    pub fn is_behind_login(&self, id: &str) -> bool {
        let Some(instrument) = self.instruments.get(id).filter(|_| self.site.is_none()) else { return false };
        let granted = self.capabilities.and(&instrument.capabilities);
        if granted.http.is_empty() && !granted.may_connect() {
            return false;
        }
        // A session stays logged in, so the secret of any step counts.
        let of_steps = self.steps.iter().filter_map(|step| match &step.action {
            Action::Observe { instrument, parameters, .. } if instrument.as_str() == id => Some(parameters),
            _ => None,
        });
        granted.headers.iter().any(logs_in)
            || granted.trust.iter().chain(&granted.tls).any(|trust| trust.identity.is_some())
            || of_steps.chain([&instrument.parameters]).any(|given| !secret::names_in(given).is_empty())
    }
}

fn logs_in(added: &AddedHeaders) -> bool {
    added.login.is_some()
        || added
            .headers
            .iter()
            .any(|(name, value)| secret::text_has_secret(value) || is_secret_header(name, value))
}
