//! The key under which the replicated state records the deliveries on one route to a receiver.

use std::fmt;

use inquisitor_manifest::digest;
use inquisitor_manifest::spec::{Receiver, ReceiverKind};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// The number of hexadecimal digits in a key.
const DIGITS: usize = 16;

/// Identifies a route. The first route to a receiver has that receiver's own key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct RouteKey(String);

impl RouteKey {
    /// Returns the key of a receiver that has at most one e-mail address. `name` is its name, if a tenant has saved it.
    pub(crate) fn of_receiver(name: Option<&str>, receiver: &Receiver) -> Self {
        let identity = name.map_or_else(|| destination(receiver), str::to_owned) + &receiver.to.concat();
        Self(digest(identity.as_bytes())[..DIGITS].to_owned())
    }

    /// Returns the key of the route that follows this many others to the same receiver.
    pub(crate) fn after(&self, earlier_routes: usize) -> Self {
        if earlier_routes == 0 { self.clone() } else { Self(format!("{self}+{earlier_routes}")) }
    }
}

impl fmt::Display for RouteKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

/// Returns all settings that can decide whom a message reaches. The URL alone does not: a token in a header may select
/// the team, and the body may hold a phone number. Stored keys depend on this text.
fn destination(receiver: &Receiver) -> String {
    let secret = receiver.secret.as_deref().unwrap_or_default();
    let body = receiver.body.as_deref().unwrap_or_default();
    let mut destination = format!("{} {secret}{body}", receiver.url);
    // The user of a mail server is the sender.
    let user = receiver.user.as_ref().filter(|_| receiver.kind != ReceiverKind::Email);
    if user.is_some() || !receiver.headers.is_empty() {
        destination.push_str(&json!([user, receiver.headers]).to_string());
    }
    destination
}

#[cfg(test)]
mod tests {
    use super::*;

    fn webhook() -> Receiver {
        Receiver { url: "https://example.org/hook".to_owned(), ..Receiver::default() }
    }

    #[test]
    fn a_header_or_a_user_makes_another_receiver() {
        let with_token = |token: &str| Receiver {
            headers: [("Authorization".to_owned(), token.to_owned())].into(),
            ..webhook()
        };
        let with_user = Receiver { user: Some("night".to_owned()), ..webhook() };
        let all = [webhook(), with_token("day"), with_token("night"), with_user];
        let keys =
            std::collections::BTreeSet::from(all.map(|receiver| RouteKey::of_receiver(None, &receiver)));
        assert_eq!(keys.len(), 4);
    }

    #[test]
    fn a_plain_receiver_has_the_key_that_releases_have_stored() {
        assert_eq!(RouteKey::of_receiver(None, &webhook()).to_string(), "edcc3eaf12fff793");
    }
}
