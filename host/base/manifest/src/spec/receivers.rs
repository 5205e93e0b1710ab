//! The receivers of notices. A manifest either describes a receiver inline, or names one that its tenant has
//! saved.

use std::collections::BTreeMap;

use inquisitor_values::TimeSpan;
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Duty, HTTP, Schemes, Shift, authority, header_fault, time_zone_named};
use crate::declare::{Declared, Key, TextRule, duration_at_least, headers, integer, list, list_of};

const SMTP: Schemes = &[("smtp", 587), ("smtps", 465)];
const PAGERDUTY: &str = "https://events.pagerduty.com/v2/enqueue";
/// The maximum number of addresses in one e-mail receiver.
pub const MAX_RECIPIENTS: usize = 20;
/// The maximum number of entries in `duty`.
const MAX_SHIFTS: usize = 21;
/// The range of `max_length`. The shortest is that of one SMS.
const LENGTHS: std::ops::RangeInclusive<u32> = 160..=100_000;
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
    /// The signing key of a webhook, the token for Alertmanager or ntfy, the integration key for PagerDuty, or the
    /// client secret of `client_id`.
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
    /// The days and hours in which the receiver is told, such as `Mon-Fri 08:00-17:00`. By default, it always is.
    #[field(value = list_of(TextRule::Name, 0..=MAX_SHIFTS), default)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub duty: Vec<String>,
    /// The time zone of `duty`, such as `Europe/Berlin`.
    #[field(value = TextRule::TimeZone)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// The further types of notices that a webhook without `body` gets.
    #[field(value = list(0..=3), default)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<ExtraEvent>,
    /// The number of characters that the placeholders of `body` may have together. The default is 1,400.
    #[field(value = integer(LENGTHS))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_length: Option<u32>,
    /// The address that issues OAuth 2 tokens for a mail server.
    #[field(value = TextRule::Key)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token_url: Option<String>,
    /// The id with which the host asks `token_url` for a token.
    #[field(value = TextRule::Name)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_id: Option<String>,
    /// The scope of that token. The default is the scope of Microsoft 365.
    #[field(value = TextRule::Key)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,
}

/// A type of notice that a webhook without `body` gets only on request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema, Declared)]
#[words(what = "type of notice")]
#[serde(rename_all = "snake_case")]
pub enum ExtraEvent {
    /// An alarm needs attention again.
    Renewed,
    /// A warning that the host may soon be unable to do its work, and the end of that warning.
    Trouble,
    /// A calibration is due.
    Calibration,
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

    /// Returns the required fields and the optional fields of the service, apart from `url`,
    /// `certificates`, `duty` and `time_zone`.
    pub fn fields(self) -> (&'static [&'static str], &'static [&'static str]) {
        const BODY: &str = Receiver::BODY.name();
        const CLIENT_ID: &str = Receiver::CLIENT_ID.name();
        const EVENTS: &str = Receiver::EVENTS.name();
        const FROM: &str = Receiver::FROM.name();
        const HEADERS: &str = Receiver::HEADERS.name();
        const MAX_LENGTH: &str = Receiver::MAX_LENGTH.name();
        const PASSWORD: &str = Receiver::PASSWORD.name();
        const SCOPE: &str = Receiver::SCOPE.name();
        const SECRET: &str = Receiver::SECRET.name();
        const TO: &str = Receiver::TO.name();
        const TOKEN_URL: &str = Receiver::TOKEN_URL.name();
        const USER: &str = Receiver::USER.name();
        match self {
            Self::Webhook => (&[], &[BODY, MAX_LENGTH, HEADERS, SECRET, USER, PASSWORD, EVENTS]),
            Self::Alertmanager | Self::Ntfy => (&[], &[SECRET, USER, PASSWORD]),
            Self::Email => (&[FROM, TO], &[USER, PASSWORD, TOKEN_URL, CLIENT_ID, SECRET, SCOPE]),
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

    /// Returns the `host:port` of `token_url`.
    pub fn token_authority(&self) -> Option<String> {
        authority(self.token_url.as_ref()?, HTTP)
    }

    /// Returns each `host:port` that the host connects to for this receiver, and whether it does so over HTTP.
    pub fn servers(&self) -> impl Iterator<Item = (String, bool)> + use<> {
        let own = self.authority().map(|authority| (authority, self.is_of_http()));
        own.into_iter().chain(self.token_authority().map(|authority| (authority, true)))
    }

    /// Returns the receiver's hours of duty, or `None` if it is always told.
    pub fn hours(&self) -> Option<Duty> {
        let shifts = Vec::from_iter(self.duty.iter().filter_map(|text| Shift::parse(text)));
        let zone = time_zone_named(self.time_zone.as_ref()?)?;
        if shifts.is_empty() { None } else { Some(Duty { shifts, zone }) }
    }

    /// Whether a notice to this receiver is known to reach a person. A program that only logs alarms does not.
    pub fn reaches_people(&self) -> bool {
        self.is_person() || self.kind == ReceiverKind::Pagerduty || !self.duty.is_empty()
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
            (Self::DUTY, !self.duty.is_empty()),
            (Self::TIME_ZONE, self.time_zone.is_some()),
            (Self::EVENTS, !self.events.is_empty()),
            (Self::MAX_LENGTH, self.max_length.is_some()),
            (Self::TOKEN_URL, self.token_url.is_some()),
            (Self::CLIENT_ID, self.client_id.is_some()),
            (Self::SCOPE, self.scope.is_some()),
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
            let is_of_duty =
                [Self::DUTY, Self::TIME_ZONE].contains(&key) && self.kind != ReceiverKind::Heartbeat;
            if key != Self::CERTIFICATES
                && !is_of_duty
                && !needed.contains(&name)
                && !optional.contains(&name)
            {
                faults.push((name, format!("has no effect for {service}")));
            }
        }

        let others = [self.login_fault(), self.duty_fault(), self.template_fault()];
        faults.extend(others.into_iter().flatten().map(|(key, fault)| (key.name(), fault)));
        for (key, texts) in [(Self::FROM, self.from.as_slice()), (Self::TO, self.to.as_slice())] {
            for text in texts.iter().filter(|text| mailbox(text).is_none()) {
                faults.push((key.name(), format!("has {text:.80?}, which is no e-mail address")));
            }
        }
        if self.to.len() > MAX_RECIPIENTS {
            faults.push((Self::TO.name(), format!("has more than {MAX_RECIPIENTS} addresses")));
        }
        for name in self.headers.keys() {
            if let Some(fault) = header_fault(name) {
                faults.push((Self::HEADERS.name(), format!("has {name:.80?}, which {fault}")));
            }
        }
        faults
    }

    fn login_fault(&self) -> Option<(Key, String)> {
        let has_oauth = self.kind == ReceiverKind::Email
            && [&self.token_url, &self.client_id, &self.secret, &self.scope]
                .iter()
                .any(|field| field.is_some());
        if has_oauth {
            return self.oauth_fault();
        }
        let (key, fault) = match (&self.user, &self.password) {
            (Some(_), None) => (Self::PASSWORD, "is needed with a user name"),
            (None, Some(_)) => (Self::USER, "is needed with a password"),
            (Some(_), _) if self.secret.is_some() && self.kind != ReceiverKind::Webhook => {
                (Self::SECRET, "replaces the user name and the password, so give only one login")
            }
            _ => return None,
        };
        Some((key, fault.to_owned()))
    }

    fn oauth_fault(&self) -> Option<(Key, String)> {
        let needed = [
            (Self::TOKEN_URL, &self.token_url),
            (Self::CLIENT_ID, &self.client_id),
            (Self::SECRET, &self.secret),
            (Self::USER, &self.user),
        ];
        let (key, fault) = match needed.into_iter().find(|(_, field)| field.is_none()) {
            Some((key, _)) => (key, "is needed for a login by OAuth 2"),
            None if self.password.is_some() => (Self::PASSWORD, "has no effect with a login by OAuth 2"),
            None if self.token_authority().is_none() || self.token_url.as_ref()?.contains("${") => (
                Self::TOKEN_URL,
                "must look like `https://login.microsoftonline.com/TENANT/oauth2/v2.0/token`, without secrets",
            ),
            None => return None,
        };
        Some((key, fault.to_owned()))
    }

    fn duty_fault(&self) -> Option<(Key, String)> {
        if let Some(text) = self.duty.iter().find(|text| Shift::parse(text).is_none()) {
            return Some((
                Self::DUTY,
                format!("has {text:.80?}; write days and hours as `Mon-Fri 08:00-17:00`"),
            ));
        }
        let (key, fault) = match (&self.time_zone, self.duty.len()) {
            (None, 0) => return None,
            (Some(_), 0) => (Self::TIME_ZONE, "has no effect without `duty`"),
            _ if self.hours().is_none() => {
                (Self::TIME_ZONE, "must name the zone of `duty`, such as Europe/Berlin")
            }
            (_, ..=MAX_SHIFTS) => return None,
            _ => return Some((Self::DUTY, format!("has more than {MAX_SHIFTS} entries"))),
        };
        Some((key, fault.to_owned()))
    }

    fn template_fault(&self) -> Option<(Key, String)> {
        let Some(body) = &self.body else {
            return self.max_length.map(|_| (Self::MAX_LENGTH, "has no effect without `body`".to_owned()));
        };
        if fill(body, |_| String::new()).is_none() {
            Some((Self::BODY, format!("knows only the placeholders {{{{{}}}}}", PLACEHOLDERS.join("}}, {{"))))
        } else if !self.events.is_empty() {
            Some((Self::EVENTS, "has no effect with `body`, which gets all notices".to_owned()))
        } else if self.max_length.is_some_and(|length| !LENGTHS.contains(&length)) {
            Some((Self::MAX_LENGTH, format!("must be {} to {}", LENGTHS.start(), LENGTHS.end())))
        } else {
            None
        }
    }
}

/// Splits an e-mail address such as `ada@example.com` or `Lovelace, Ada <ada@example.com>` into its display name,
/// which may be empty, and the address itself. Returns `None` if the text is no such address.
pub fn mailbox(text: &str) -> Option<(&str, &str)> {
    let (name, address) = text.strip_suffix('>').and_then(|rest| rest.rsplit_once('<')).unwrap_or(("", text));
    let is_part = |part: &str| {
        part.split('.').all(|word| !word.is_empty() && !word.contains(|one| " @<>,;:\"(){}\\".contains(one)))
    };
    let (user, domain) = address.split_once('@')?;
    let is_valid = !text.contains(char::is_control) && is_part(user) && is_part(domain);
    if is_valid { Some((name.trim().trim_matches('"'), address)) } else { None }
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
        assert_eq!(serde_json::to_string(&route).unwrap(), stored);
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
