//! The receivers of notices. A manifest either describes a receiver inline, or names one that its tenant has
//! saved.

use std::collections::BTreeMap;

use inquisitor_values::TimeSpan;
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{HTTP, Schemes, authority, header_fault};
use crate::declare::{Declared, Key, TextRule, duration_at_least, headers, list_of};

const SMTP: Schemes = &[("smtp", 587), ("smtps", 465)];
const PAGERDUTY: &str = "https://events.pagerduty.com/v2/enqueue";
/// The maximum number of addresses in one e-mail receiver.
pub const MAX_RECIPIENTS: usize = 20;
/// The placeholder names that a body template can use between `{{` and `}}`.
pub const PLACEHOLDERS: [&str; 4] = ["subject", "text", "link", "status"];

/// An entry of `alarms.notify`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Route {
    /// The receiver to notify.
    #[serde(flatten)]
    pub target: Target,
    /// If set, the receiver is notified only of alarms that are still unacknowledged after this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<TimeSpan>,
}

/// A person or a system that gets notices of alarms.
#[derive(Declared)]
#[object(name = "receiver")]
pub(crate) struct WrittenRoute {
    /// The name of a receiver that the tenant has saved. It replaces all other fields except `after`.
    #[field(value = TextRule::Name)]
    receiver: Option<String>,
    /// If set, the receiver is notified only of alarms that are still unacknowledged after this time.
    #[field(value = duration_at_least(TimeSpan::ZERO))]
    after: Option<TimeSpan>,
    #[field(flatten)]
    inline: Receiver,
}

impl WrittenRoute {
    pub(super) fn into_route(self) -> Route {
        let Self { receiver, after, inline } = self;
        let target = match receiver {
            Some(receiver) => Target::Named { receiver },
            None => Target::Inline(Box::new(inline.normalized())),
        };
        Route { target, after }
    }
}

/// The receiver of a route.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Target {
    /// A receiver that the tenant has saved.
    Named {
        /// The name of the receiver.
        receiver: String,
    },
    /// A receiver that the manifest describes. Its texts may have secret references.
    Inline(Box<Receiver>),
}

impl Route {
    /// Returns the receiver if the manifest defines it inline, or `None` if the manifest refers to it by
    /// name.
    pub fn inline(&self) -> Option<&Receiver> {
        if let Target::Inline(receiver) = &self.target { Some(receiver) } else { None }
    }

    /// Returns the receiver's name, if the route refers to a saved receiver.
    pub fn name(&self) -> Option<&str> {
        if let Target::Named { receiver } = &self.target { Some(receiver) } else { None }
    }

    pub(crate) fn needs_format_9(&self) -> bool {
        let is_old = |one: &Receiver| {
            matches!(one.kind, ReceiverKind::Webhook | ReceiverKind::Alertmanager)
                && one.fields().iter().all(|key| *key == Receiver::SECRET)
        };
        self.after.is_some() || !self.inline().is_some_and(is_old)
    }
}

// This struct's doc comments also appear in the documentation of the HTTP API.
/// A person or a system that gets notices.
#[derive(
    Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema, Declared,
)]
#[serde(default, deny_unknown_fields)]
pub struct Receiver {
    /// The service that delivers the notices.
    #[field(
        name = "type",
        default,
        about = "The service that delivers the notices. The default is `webhook`."
    )]
    #[serde(rename = "type")]
    pub kind: ReceiverKind,
    /// The address of the service.
    #[field(
        value = TextRule::Key,
        default,
        about = "The address of the service, as `smtp://mail.example.com:587` or `https://…`."
    )]
    pub url: String,
    /// The signing key of a webhook, the token for Alertmanager or ntfy, or the integration key for PagerDuty.
    #[field(value = TextRule::Key)]
    pub secret: Option<String>,
    /// The user name for logging in to the service.
    #[field(value = TextRule::Key)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The password of `user`.
    #[field(value = TextRule::Key, about = "The password of `user`, as `${SMTP_PASSWORD}`.")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password: Option<String>,
    /// The sender of e-mail.
    #[field(value = TextRule::Name)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The recipients of e-mail.
    #[field(value = list_of(TextRule::Name, 0..=MAX_RECIPIENTS), default)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub to: Vec<String>,
    /// A template for the body of a webhook's requests.
    #[field(
        value = TextRule::Key,
        about = "A template for the body of a webhook's requests, with `{{subject}}`."
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub body: Option<String>,
    /// Further headers of a webhook's requests.
    #[field(value = headers(), default)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, String>,
    /// The certificates to trust for the server, in PEM format.
    #[field(value = TextRule::Any)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificates: Option<String>,
}

/// The service of a receiver.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize, ToSchema, Declared,
)]
#[words(what = "type of receiver")]
#[serde(rename_all = "snake_case")]
pub enum ReceiverKind {
    /// A webhook in the Standard Webhooks format, or with a custom body from a template.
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
    /// A URL that the host requests every minute, so that a monitoring service can detect when the host is
    /// down. It must be a saved receiver of a tenant.
    #[word(refused)]
    Heartbeat,
}

impl ReceiverKind {
    /// Returns the display name of the service.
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

    /// Returns the required fields and the optional fields of the service, apart from `url` and
    /// `certificates`.
    pub fn fields(self) -> (&'static [&'static str], &'static [&'static str]) {
        const BODY: &str = Receiver::BODY.name();
        const FROM: &str = Receiver::FROM.name();
        const HEADERS: &str = Receiver::HEADERS.name();
        const PASSWORD: &str = Receiver::PASSWORD.name();
        const SECRET: &str = Receiver::SECRET.name();
        const TO: &str = Receiver::TO.name();
        const USER: &str = Receiver::USER.name();
        match self {
            Self::Webhook => (&[], &[BODY, HEADERS, SECRET, USER, PASSWORD]),
            Self::Alertmanager | Self::Ntfy => (&[], &[SECRET, USER, PASSWORD]),
            Self::Email => (&[FROM, TO], &[USER, PASSWORD]),
            Self::Pagerduty => (&[SECRET], &[]),
            Self::Heartbeat => (&[], &[USER, PASSWORD]),
            Self::Slack | Self::Teams => (&[], &[]),
        }
    }

    /// Returns an example address for the service.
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
    /// Fills in the default URL, and moves any credentials from the URL into `user` and `password`.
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

    /// Whether the host connects to this receiver over HTTP rather than plain TCP.
    pub fn is_of_http(&self) -> bool {
        self.kind != ReceiverKind::Email
    }

    /// Returns the `host:port` that the host connects to in order to notify this receiver.
    pub fn authority(&self) -> Option<String> {
        authority(&self.url, if self.is_of_http() { HTTP } else { SMTP })
    }

    /// Whether this receiver's notices are read directly by a person, rather than processed by a program.
    pub fn is_person(&self) -> bool {
        use ReceiverKind::{Email, Ntfy, Slack, Teams};
        matches!(self.kind, Email | Slack | Teams | Ntfy) || self.body.is_some()
    }

    /// Returns mutable references to all strings that may contain a secret.
    pub fn secret_texts(&mut self) -> impl Iterator<Item = &mut String> {
        let optional = [&mut self.secret, &mut self.user, &mut self.password, &mut self.body];
        [&mut self.url].into_iter().chain(optional.into_iter().flatten()).chain(self.headers.values_mut())
    }

    /// Returns the keys of the optional fields that are set.
    fn fields(&self) -> Vec<Key> {
        let all = [
            (Self::SECRET, self.secret.is_some()),
            (Self::USER, self.user.is_some()),
            (Self::PASSWORD, self.password.is_some()),
            (Self::FROM, self.from.is_some()),
            (Self::TO, !self.to.is_empty()),
            (Self::BODY, self.body.is_some()),
            (Self::HEADERS, !self.headers.is_empty()),
            (Self::CERTIFICATES, self.certificates.is_some()),
        ];
        all.into_iter().filter(|(_, is_set)| *is_set).map(|(key, _)| key).collect()
    }

    /// Returns the name of each invalid field, with a description of the problem. The description is written
    /// to follow the field's name in a message, and never quotes a secret.
    pub fn faults(&self) -> Vec<(&'static str, String)> {
        let mut faults = Vec::new();
        let path = self.url.split('?').next().unwrap_or_default();
        let has_topic = path.trim_end_matches('/').matches('/').count() > 2;
        if self.authority().is_none() || (self.kind == ReceiverKind::Ntfy && !has_topic) {
            let hint = if self.url.contains("${") { ", with secrets only after the host" } else { "" };
            faults.push((Self::URL.name(), format!("must look like `{}`{hint}", self.kind.example())));
        }

        let (needed, optional) = self.kind.fields();
        let service = self.kind.in_words();
        let given = self.fields();
        for name in needed {
            if given.iter().all(|key| key.name() != *name) {
                faults.push((name, format!("is needed for {service}")));
            }
        }
        for key in given {
            let name = key.name();
            if key != Self::CERTIFICATES && !needed.contains(&name) && !optional.contains(&name) {
                faults.push((name, format!("has no effect for {service}")));
            }
        }

        match (&self.user, &self.password) {
            (Some(_), None) => faults.push((Self::PASSWORD.name(), "is needed with a user name".to_owned())),
            (None, Some(_)) => faults.push((Self::USER.name(), "is needed with a password".to_owned())),
            (Some(_), _) if self.secret.is_some() && self.kind != ReceiverKind::Webhook => {
                let fault = "replaces the user name and the password, so give only one login";
                faults.push((Self::SECRET.name(), fault.to_owned()));
            }
            _ => {}
        }
        for (key, texts) in [(Self::FROM, self.from.as_slice()), (Self::TO, self.to.as_slice())] {
            for text in texts.iter().filter(|text| !is_mailbox(text)) {
                faults.push((key.name(), format!("has {text:.80?}, which is no e-mail address")));
            }
        }
        if self.to.len() > MAX_RECIPIENTS {
            faults.push((Self::TO.name(), format!("has more than {MAX_RECIPIENTS} addresses")));
        }
        if self.body.as_ref().is_some_and(|body| fill(body, |_| String::new()).is_none()) {
            let fault = format!("knows only the placeholders {{{{{}}}}}", PLACEHOLDERS.join("}}, {{"));
            faults.push((Self::BODY.name(), fault));
        }
        for name in self.headers.keys() {
            if let Some(fault) = header_fault(name) {
                faults.push((Self::HEADERS.name(), format!("has {name:.80?}, which {fault}")));
            }
        }
        faults
    }
}

/// Whether a string has the form of an e-mail address, such as `ada@example.com` or `Ada <ada@example.com>`.
fn is_mailbox(text: &str) -> bool {
    let address =
        text.strip_suffix('>').and_then(|rest| rest.rsplit_once('<')).map_or(text, |(_, address)| address);
    let is_part = |part: &str| {
        part.split('.').all(|word| !word.is_empty() && !word.contains(|one| " @<>,;:\"(){}\\".contains(one)))
    };
    !text.contains(char::is_control)
        && address.split_once('@').is_some_and(|(user, domain)| is_part(user) && is_part(domain))
}

/// Fills in a body template. `value` is called with the index of each placeholder in [`PLACEHOLDERS`].
/// Returns `None` if a placeholder is unknown.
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
