//! The parameters: the agent, its login, and the values to read.

use inquisitor_sdk::Error;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::entry::{Entry, EntryFields};
use crate::keys::{Cipher, Hash};

/// Parameters of the instrument.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("x-inquisitor-udp" = true))]
pub(crate) struct Parameters {
    /// Where the agent is, as `address: "10.0.0.5:161"`. 161 is the usual port.
    #[schemars(regex(pattern = r"^[^/]+:[0-9]+$"))]
    pub(crate) address: String,
    /// What to read, as `values: [{ sensor: Inlet, quantity: temperature }]`.
    /// `inquisitor plugin call` with `--list` shows what the device offers.
    #[schemars(length(max = 250))]
    values: Vec<EntryFields>,
    /// The version of SNMP: `1`, `2c` or `3`. The default is `3` with a `user`, and `2c` without.
    version: Option<VersionName>,
    /// The community of versions 1 and 2c. The default is `public`.
    #[schemars(extend("writeOnly" = true))]
    pub(crate) community: Option<String>,
    /// The user. With a user, the plugin speaks version 3.
    #[schemars(length(min = 1, max = 32))]
    pub(crate) user: Option<String>,
    /// The user's password for authentication.
    #[schemars(extend("writeOnly" = true))]
    pub(crate) auth_password: Option<String>,
    /// The hash function for authentication. The default is `sha256`.
    pub(crate) auth_protocol: Option<Hash>,
    /// The user's password for privacy. Without it, messages are authenticated but not encrypted.
    #[schemars(extend("writeOnly" = true))]
    pub(crate) privacy_password: Option<String>,
    /// The cipher for privacy. The default is `aes128`.
    pub(crate) privacy_protocol: Option<Cipher>,
    /// The name of the context of version 3, if the agent has several.
    pub(crate) context: Option<String>,
    /// Seconds to wait for an answer. The plugin sends each request up to three times.
    #[serde(default = "two")]
    #[schemars(range(min = 0.01, max = 3600.0))]
    pub(crate) timeout: f64,
}

fn two() -> f64 {
    2.0
}

#[derive(Deserialize, JsonSchema)]
#[serde(untagged)]
enum VersionName {
    Number(u8),
    Text(String),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Version {
    V1,
    V2c,
    V3,
}

impl Parameters {
    pub(crate) fn entries(&self) -> Result<Vec<Entry>, Error> {
        let values = self.values.iter().enumerate();
        values.map(|(index, fields)| Entry::new(fields, &format!("/values/{index}"))).collect()
    }

    /// The version, if `version` or `user` settles it.
    pub(crate) fn version(&self) -> Result<Option<Version>, Error> {
        let name = self.version.as_ref().map(|name| match name {
            VersionName::Number(number) => number.to_string(),
            VersionName::Text(text) => text.clone(),
        });
        match (name.as_deref(), &self.user) {
            (None, None) => Ok(None),
            (Some("1"), None) => Ok(Some(Version::V1)),
            (Some("2" | "2c"), None) => Ok(Some(Version::V2c)),
            (None | Some("3"), Some(_)) => Ok(Some(Version::V3)),
            _ => Err(Error::invalid("/version", "must be `3` with a `user`, and `1` or `2c` without")),
        }
    }

    /// Checks that the parameters of the login belong to one version and fit together.
    pub(crate) fn check_login(&self) -> Result<(), Error> {
        self.version()?;
        let has_user = self.user.is_some();
        let has_auth = self.auth_password.is_some();
        let has_privacy = self.privacy_password.is_some();
        for (name, is_given, needs, has_that) in [
            ("user", has_user, "auth_password", has_auth),
            ("auth_password", has_auth, "user", has_user),
            ("auth_protocol", self.auth_protocol.is_some(), "user", has_user),
            ("context", self.context.is_some(), "user", has_user),
            ("privacy_password", has_privacy, "user", has_user),
            ("privacy_protocol", self.privacy_protocol.is_some(), "privacy_password", has_privacy),
        ] {
            if is_given && !has_that {
                return Err(Error::invalid(format!("/{name}"), format!("needs `{needs}` too")));
            }
        }
        if has_user && self.community.is_some() {
            return Err(Error::invalid(
                "/community",
                "belongs to versions 1 and 2c, and `user` to version 3; keep one",
            ));
        }
        for (name, password) in [("auth", &self.auth_password), ("privacy", &self.privacy_password)] {
            if password.as_ref().is_some_and(|password| password.len() < 8) {
                return Err(Error::invalid(format!("/{name}_password"), "must have at least 8 characters"));
            }
        }
        // Makers disagree on how to lengthen a key that is too short.
        if self.privacy_protocol == Some(Cipher::Aes256)
            && self.auth_protocol.unwrap_or_default().bytes() < 32
        {
            return Err(Error::invalid(
                "/privacy_protocol",
                "needs `auth_protocol: sha256` or a longer hash",
            ));
        }
        Ok(())
    }
}
