//! The receivers of notices. A manifest describes one itself, or names one that its tenant keeps.

use std::collections::BTreeMap;

use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{HTTP, Schemes, authority, header_fault};

const SMTP: Schemes = &[("smtp", 587), ("smtps", 465)];
const PAGERDUTY: &str = "https://events.pagerduty.com/v2/enqueue";
/// The most addresses of one receiver of e-mail.
pub const MAX_RECIPIENTS: usize = 20;
/// The names that a body template can have between `{{` and `}}`.
pub const PLACEHOLDERS: [&str; 4] = ["subject", "text", "link", "status"];

/// An entry of `alarms.notify`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Route {
    /// Who is told.
    #[serde(flatten)]
    pub target: Target,
    /// The receiver is told only of alarms that nobody has acknowledged after this many nanoseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<u64>,
}

/// Where a route leads.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Target {
    /// To a receiver that the tenant keeps.
    Named {
        /// Its name.
        receiver: String,
    },
    /// To a receiver that the manifest describes. Its texts may have secret references.
    Inline(Box<Receiver>),
}

impl Route {
    /// The receiver, if the manifest describes it.
    pub fn inline(&self) -> Option<&Receiver> {
        if let Target::Inline(receiver) = &self.target { Some(receiver) } else { None }
    }

    /// The receiver's name, if the tenant keeps it.
    pub fn name(&self) -> Option<&str> {
        if let Target::Named { receiver } = &self.target { Some(receiver) } else { None }
    }

    pub(crate) fn needs_format_9(&self) -> bool {
        let is_old = |one: &Receiver| {
            matches!(one.kind, ReceiverKind::Webhook | ReceiverKind::Alertmanager)
                && one.fields().all(|field| field == "secret")
        };
        self.after.is_some() || !self.inline().is_some_and(is_old)
    }
}

/// A person or a system that gets notices.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Receiver {
    /// The service.
    #[serde(rename = "type")]
    pub kind: ReceiverKind,
    /// The address of the service.
    pub url: String,
    /// The signing key of a webhook, the token for Alertmanager or ntfy, or the integration key for PagerDuty.
    pub secret: Option<String>,
    /// The name for logging in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The password of `user`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password: Option<String>,
    /// The sender of e-mail.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The recipients of e-mail.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub to: Vec<String>,
    /// A template for the body of a webhook's requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub body: Option<String>,
    /// Further headers of a webhook's requests.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, String>,
    /// The certificates to trust as the server's, in PEM.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificates: Option<String>,
}

/// The service of a receiver.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReceiverKind {
    /// Standard Webhooks, or any body from a template.
    #[default]
    Webhook,
    /// Version 2 of Alertmanager's API.
    Alertmanager,
    /// SMTP.
    Email,
    /// An incoming webhook of Slack.
    Slack,
    /// A workflow of Microsoft Teams.
    Teams,
    /// A topic of ntfy.
    Ntfy,
    /// Version 2 of PagerDuty's Events API.
    Pagerduty,
    /// An address that is requested every minute, so that it notices when the host has died. Only a tenant can keep one.
    Heartbeat,
}

impl ReceiverKind {
    /// The name of the service for people.
    pub fn in_words(self) -> &'static str {
        match self {
            Self::Webhook => "Webhook",
            Self::Alertmanager => "Alertmanager",
            Self::Email => "E-mail",
            Self::Slack => "Slack",
            Self::Teams => "Teams",
            Self::Ntfy => "ntfy",
            Self::Pagerduty => "PagerDuty",
            Self::Heartbeat => "Heartbeat",
        }
    }

    /// The fields that the service needs and those that it may have, beside `url` and `certificates`.
    pub fn fields(self) -> (&'static [&'static str], &'static [&'static str]) {
        match self {
            Self::Webhook => (&[], &["body", "headers", "secret", "user", "password"]),
            Self::Alertmanager | Self::Ntfy => (&[], &["secret", "user", "password"]),
            Self::Email => (&["from", "to"], &["user", "password"]),
            Self::Pagerduty => (&["secret"], &[]),
            Self::Heartbeat => (&[], &["user", "password"]),
            Self::Slack | Self::Teams => (&[], &[]),
        }
    }

    /// An address as the service has them.
    pub fn example(self) -> &'static str {
        match self {
            Self::Webhook => "https://hooks.example.com/fridge",
            Self::Alertmanager => "https://alertmanager.example.com",
            Self::Email => "smtp://mail.example.com:587",
            Self::Slack => "https://hooks.slack.com/services/…",
            Self::Teams => "https://….powerplatform.com/…",
            Self::Ntfy => "https://ntfy.sh/TOPIC",
            Self::Pagerduty => PAGERDUTY,
            Self::Heartbeat => "https://monitor.example.com/ping/…",
        }
    }
}

impl Receiver {
    /// Fills in the default address, and moves a login from the address to `user` and `password`.
    #[must_use]
    pub fn normalized(mut self) -> Self {
        if self.url.is_empty() && self.kind == ReceiverKind::Pagerduty {
            self.url = PAGERDUTY.to_owned();
        }
        if let Some((scheme, rest)) = self.url.split_once("://")
            && let Some((login, _)) =
                rest.split(['/', '?', '#']).next().and_then(|server| server.rsplit_once('@'))
            && let Some((user, password)) =
                login.split_once(':').filter(|_| self.user.is_none() && self.password.is_none())
        {
            [self.user, self.password] =
                [user, password].map(|text| Some(percent_decode_str(text).decode_utf8_lossy().into_owned()));
            self.url = format!("{scheme}://{}", &rest[login.len() + 1..]);
        }
        self
    }

    /// Whether the host reaches it over HTTP, and not over plain TCP.
    pub fn is_of_http(&self) -> bool {
        self.kind != ReceiverKind::Email
    }

    /// `host:port` that the host has to reach.
    pub fn authority(&self) -> Option<String> {
        authority(&self.url, if self.is_of_http() { HTTP } else { SMTP })
    }

    /// Whether a person reads its notices as they are sent.
    pub fn is_person(&self) -> bool {
        use ReceiverKind::{Email, Ntfy, Slack, Teams};
        matches!(self.kind, Email | Slack | Teams | Ntfy) || self.body.is_some()
    }

    /// The texts that may hold a secret.
    pub fn secret_texts(&mut self) -> impl Iterator<Item = &mut String> {
        let optional = [&mut self.secret, &mut self.user, &mut self.password, &mut self.body];
        [&mut self.url].into_iter().chain(optional.into_iter().flatten()).chain(self.headers.values_mut())
    }

    /// The optional fields that it has.
    fn fields(&self) -> impl Iterator<Item = &'static str> {
        [
            ("secret", self.secret.is_some()),
            ("user", self.user.is_some()),
            ("password", self.password.is_some()),
            ("from", self.from.is_some()),
            ("to", !self.to.is_empty()),
            ("body", self.body.is_some()),
            ("headers", !self.headers.is_empty()),
            ("certificates", self.certificates.is_some()),
        ]
        .into_iter()
        .filter_map(|(name, is_set)| is_set.then_some(name))
    }

    /// Each wrong field, with the words that follow its name in a message. They quote no secret.
    pub fn faults(&self) -> Vec<(&'static str, String)> {
        let ((needed, optional), service, mut faults) =
            (self.kind.fields(), self.kind.in_words(), Vec::new());
        let has_topic = self
            .url
            .split('?')
            .next()
            .is_some_and(|path| path.trim_end_matches('/').matches('/').count() > 2);
        if self.authority().is_none() || (self.kind == ReceiverKind::Ntfy && !has_topic) {
            let hint = if self.url.contains("${") { ", with secrets only after the host" } else { "" };
            faults.push(("url", format!("must look like `{}`{hint}", self.kind.example())));
        }
        let missing = needed.iter().filter(|name| self.fields().all(|own| own != **name));
        faults.extend(missing.map(|name| (*name, format!("is needed for {service}"))));
        let foreign =
            self.fields().filter(|own| ![needed, optional, &["certificates"]].concat().contains(own));
        faults.extend(foreign.map(|name| (name, format!("has no effect for {service}"))));
        match (&self.user, &self.password) {
            (Some(_), None) => faults.push(("password", "is needed with a user name".to_owned())),
            (None, Some(_)) => faults.push(("user", "is needed with a password".to_owned())),
            (Some(_), _) if self.secret.is_some() && self.kind != ReceiverKind::Webhook => {
                faults.push((
                    "secret",
                    "replaces the user name and the password, so give only one login".to_owned(),
                ));
            }
            _ => {}
        }
        for (field, text) in
            self.from.iter().map(|from| ("from", from)).chain(self.to.iter().map(|to| ("to", to)))
        {
            faults.extend(
                (!is_mailbox(text)).then(|| (field, format!("has {text:.80?}, which is no e-mail address"))),
            );
        }
        faults.extend(
            (self.to.len() > MAX_RECIPIENTS)
                .then(|| ("to", format!("has more than {MAX_RECIPIENTS} addresses"))),
        );
        if self.body.as_ref().is_some_and(|body| fill(body, |_| String::new()).is_none()) {
            faults.push((
                "body",
                format!("knows only the placeholders {{{{{}}}}}", PLACEHOLDERS.join("}}, {{")),
            ));
        }
        let wrong = self
            .headers
            .keys()
            .filter_map(|name| Some(format!("has {name:.80?}, which {}", header_fault(name)?)));
        faults.extend(wrong.map(|fault| ("headers", fault)));
        faults
    }
}

/// Whether a text is like `ada@example.com` or `Ada <ada@example.com>`.
fn is_mailbox(text: &str) -> bool {
    let address =
        text.strip_suffix('>').and_then(|rest| rest.rsplit_once('<')).map_or(text, |(_, address)| address);
    let is_part = |part: &str| {
        part.split('.').all(|word| !word.is_empty() && !word.contains(|one| " @<>,;:\"(){}\\".contains(one)))
    };
    !text.contains(char::is_control)
        && address.split_once('@').is_some_and(|(user, domain)| is_part(user) && is_part(domain))
}

/// Fills in a body template. `value` gets a position in [`PLACEHOLDERS`]. The result is `None` if a placeholder is unknown.
pub fn fill(template: &str, value: impl Fn(usize) -> String) -> Option<String> {
    let mut parts = template.split("{{");
    let first = parts.next()?.to_owned();
    parts.try_fold(first, |filled, part| {
        let (name, rest) = part.split_once("}}")?;
        Some(filled + &value(PLACEHOLDERS.iter().position(|known| *known == name.trim())?) + rest)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_route_of_format_7_keeps_its_bytes() {
        let stored = r#"{"type":"alertmanager","url":"http://a","secret":null}"#;
        let route: Route = serde_json::from_str(stored).unwrap();
        assert_eq!(
            (serde_json::to_string(&route).unwrap().as_str(), route.needs_format_9()),
            (stored, false)
        );
        for new in [
            json!({ "receiver": "a" }),
            json!({ "url": "http://a", "after": 1 }),
            json!({ "user": "a" }),
            json!({ "type": "slack" }),
        ] {
            assert!(from_value::<Route>(new).unwrap().needs_format_9());
        }
    }

    #[test]
    fn a_login_leaves_the_address() {
        let receiver =
            Receiver { url: "https://a%40b:${WORD}@host/c@d".into(), ..Receiver::default() }.normalized();
        assert_eq!(
            [receiver.url, receiver.user.unwrap(), receiver.password.unwrap()],
            ["https://host/c@d", "a@b", "${WORD}"]
        );
    }

    #[test]
    fn each_service_takes_its_own_fields() {
        for (receiver, wrong) in [
            (
                json!({ "type": "email", "url": "smtp://a", "from": "Lab <lab@a>", "to": ["b@a.org"] }),
                &[][..],
            ),
            (json!({ "type": "email", "url": "http://a", "to": ["b@a\r\nBcc: c"] }), &["url", "from", "to"]),
            (json!({ "type": "slack", "url": "${URL}", "secret": "a" }), &["url", "secret"]),
            (json!({ "type": "ntfy", "url": "https://a/", "user": "a" }), &["url", "password"]),
            (json!({ "type": "pagerduty" }), &["secret"]),
            (
                json!({ "url": "http://a", "body": "{{ txet }}", "headers": { "Host": "b" } }),
                &["body", "headers"],
            ),
        ] {
            let faults = from_value::<Receiver>(receiver).unwrap().normalized().faults();
            assert_eq!(Vec::from_iter(faults.iter().map(|fault| fault.0)), wrong);
        }
    }
}
