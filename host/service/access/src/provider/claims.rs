//! Reads what a token or the provider's `userinfo` says about a person.

use inquisitor_values::Timestamp;
use inquisitor_values::text::escape;
use serde::Deserialize;
use serde_json::Value;

/// The maximum length of a person's name, in bytes.
const MAX_NAME: usize = 96;

/// A person for whom the provider vouches.
#[derive(Debug)]
pub struct Identity {
    /// The provider's lasting id of the person.
    pub(crate) subject: String,
    pub(crate) name: String,
    pub(crate) groups: Vec<String>,
    /// When the person last gave their credentials to the provider.
    pub(crate) authenticated: Option<Timestamp>,
    /// When the token expires.
    pub(crate) expires: Timestamp,
}

#[derive(Clone, Deserialize)]
pub(super) struct Claims {
    pub(super) sub: String,
    pub(super) nonce: Option<String>,
    exp: Option<f64>,
    auth_time: Option<f64>,
    name: Option<String>,
    preferred_username: Option<String>,
    email: Option<String>,
    /// A list, or one name.
    groups: Option<Value>,
}

impl Claims {
    /// Whether the provider's `userinfo` could add something that the host needs.
    pub(super) fn is_incomplete(&self) -> bool {
        self.groups.is_none() || self.name.is_none()
    }

    /// The library tolerates a minute after the expiry, as it does before `nbf`. The host tolerates nothing here.
    pub(super) fn has_expired(&self) -> bool {
        self.exp.is_none_or(|seconds| seconds as i64 <= Timestamp::now().as_secs())
    }

    /// Fills in the claims that are missing here.
    pub(super) fn complete(&mut self, userinfo: Self) {
        self.name = self.name.take().or(userinfo.name);
        self.preferred_username = self.preferred_username.take().or(userinfo.preferred_username);
        self.email = self.email.take().or(userinfo.email);
        self.groups = self.groups.take().or(userinfo.groups);
    }

    pub(super) fn into_identity(self) -> Identity {
        // People can often choose their name, so the address tells who they are.
        let name = match (self.name, self.email.or(self.preferred_username)) {
            (Some(name), Some(address)) if name != address => format!("{name} ({address})"),
            (name, address) => name.or(address).unwrap_or_else(|| self.sub.clone()),
        };
        let groups = match self.groups {
            Some(Value::Array(all)) => all.iter().filter_map(Value::as_str).map(str::to_owned).collect(),
            Some(Value::String(one)) => vec![one],
            _ => Vec::new(),
        };
        let time = |seconds: f64| Timestamp::from_secs(seconds as i64);
        Identity {
            subject: self.sub,
            name: escape(name.trim(), MAX_NAME),
            groups,
            authenticated: self.auth_time.map(time),
            expires: self.exp.map_or(Timestamp::EPOCH, time),
        }
    }
}
