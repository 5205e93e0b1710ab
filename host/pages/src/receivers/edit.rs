//! The form that adds or changes a receiver. It never shows a saved secret.

use axum::response::Response;
use inquisitor_app::admission::receivers as admission;
use inquisitor_app::gate::Action;
use inquisitor_app::queries::receivers;
use inquisitor_manifest::spec::{Receiver, ReceiverKind};
use inquisitor_notices::NamedReceiver;
use inquisitor_server::api::auth::Caller;
use inquisitor_server::problem::{HttpError, Result};

use crate::form::{Field, Form, FormPage, Group, Kind};
use crate::frame::{Frame, link};

/// Each kind of receiver, with the description that its form shows.
pub(super) const KINDS: [(ReceiverKind, &str); 8] = [
    (ReceiverKind::Email, "Through your own mail server, to up to 20 people."),
    (ReceiverKind::Slack, "To the incoming webhook of a channel."),
    (ReceiverKind::Teams, "To a workflow that posts webhook alerts to a channel or a chat."),
    (ReceiverKind::Ntfy, "As push messages to phones that subscribe to a topic."),
    (ReceiverKind::Pagerduty, "To a service with an integration for the Events API v2."),
    (ReceiverKind::Webhook, "To an SMS gateway, another chat, or your own program."),
    (ReceiverKind::Alertmanager, "As alerts for the routes of your Prometheus Alertmanager."),
    (
        ReceiverKind::Heartbeat,
        "A request every minute, so that an outside monitor notices if this host dies.",
    ),
];

pub(super) fn type_of(kind: &ReceiverKind) -> String {
    serde_json::json!(kind).as_str().unwrap_or_default().to_owned()
}

pub(crate) async fn page(Caller(app, principal): Caller, frame: Frame, mut form: Form) -> Result<Response> {
    app.gate.require(&principal, Action::ReceiverManage).await?;
    let tenant = app.gate.tenant_of(&principal, form.filled("tenant"))?;
    let before = form
        .filled("receiver")
        .map(|name| receivers::find(&app, &tenant, name))
        .transpose()?
        .map(|named| named.receiver);
    let wanted = before.as_ref().map_or_else(|| form.get("type").to_owned(), |before| type_of(&before.kind));
    let (kind, intro) = KINDS
        .into_iter()
        .find(|(kind, _)| type_of(kind) == wanted)
        .ok_or_else(|| HttpError::not_found("there is no such type of receiver"))?;
    let shown = before.clone().unwrap_or_default();
    form.suggest("url", if kind == ReceiverKind::Email { shown.url } else { String::new() });
    form.suggest("to", shown.to.join("\n"));
    for (name, value) in [("from", shown.from), ("user", shown.user), ("certificates", shown.certificates)] {
        form.suggest(name, value.unwrap_or_default());
    }
    let (needed, optional) = kind.fields();
    let mut fields = Vec::new();
    if before.is_none() {
        fields.push(Field::new("name", "Name", "Such as Lab team or On call").required(true));
    }
    fields.push(field(kind, "url").required(before.is_none() && kind != ReceiverKind::Pagerduty));
    fields.extend(
        needed
            .iter()
            .chain(optional)
            .map(|name| field(kind, name).required(before.is_none() && needed.contains(name))),
    );
    fields.extend(Field::grant(&frame, &mut form));
    let back = link("/receivers", &[("tenant", &tenant), ("back", form.back(""))]);
    let page = FormPage {
        title: form.filled("receiver").map_or_else(|| "Add a receiver".to_owned(), |name| format!("Change {name}")),
        intro: if before.is_some() { "Fields that may hold a secret are not shown. Leave them empty to keep them, but type them again if you change the address." } else { intro }.to_owned(),
        groups: vec![Group::open(kind.in_words(), fields), Group::folded("Private certificate", [Field::certificates()])],
        button: "Save",
        back: back.clone(),
        warning: None,
    };
    let save = async {
        let name = form.filled("receiver").unwrap_or(form.get("name"));
        if before.is_none() && receivers::find(&app, &tenant, name).is_ok() {
            return Err(HttpError::conflict("another receiver has this `name`"));
        }
        let named = NamedReceiver {
            receiver: receiver(kind, &form, before.unwrap_or_default())?,
            origin: Some(frame.origin.clone()),
        };
        admission::save(&app, &principal, (&tenant, name), named, form.grants()).await?;
        Ok(back)
    };
    page.answer(&frame, &form, save).await
}

fn field(kind: ReceiverKind, name: &str) -> Field {
    let field = |label, hint| Field::new(name, label, hint);
    match (name, kind) {
        ("url", ReceiverKind::Email) => {
            field("Mail server", "Such as mail.example.com:587. Port 465 uses TLS, and others STARTTLS")
        }
        ("url", ReceiverKind::Pagerduty) => field("Address", "Empty: the service region US"),
        ("url", _) => Field::new(name, "Address", &format!("Such as {}", kind.example())),
        ("from", _) => field("From", "The sender’s e-mail address"),
        ("to", _) => field("To", "One e-mail address in each line").of(Kind::Lines),
        ("user", _) => field("User name", "Empty: no login"),
        ("password", _) => field("Password", "").of(Kind::Password),
        ("body", _) => {
            field("Body", r#"Such as {"text": "{{subject}} {{link}}"}. Empty: each alarm as data"#)
                .of(Kind::Lines)
        }
        ("headers", _) => {
            field("Headers", "One in each line, such as Content-Type: text/plain").of(Kind::Lines)
        }
        (_, ReceiverKind::Pagerduty) => field("Integration key", "").of(Kind::Password),
        (_, ReceiverKind::Webhook) => {
            field("Signing key", "Empty: requests are not signed").of(Kind::Password)
        }
        _ => field("Token", "In place of a user name and a password").of(Kind::Password),
    }
}

fn receiver(kind: ReceiverKind, form: &Form, before: Receiver) -> Result<Receiver> {
    let text = |name| form.filled(name).map(str::to_owned);
    let url = match form.filled("url").unwrap_or(&before.url) {
        url if kind != ReceiverKind::Email || url.contains("://") => url.to_owned(),
        server => format!("{}://{server}", if server.ends_with(":465") { "smtps" } else { "smtp" }),
    };
    // Keep the saved secrets only if the URL is unchanged, so that a secret is never sent to a different
    // address.
    let kept = if url == before.url { before } else { Receiver::default() };
    let headers = form.headers("headers")?;
    Ok(Receiver {
        kind,
        url,
        secret: text("secret").or(kept.secret),
        password: text("password")
            .map(|_| form.raw("password").to_owned())
            .or(text("user").and(kept.password)),
        user: text("user"),
        from: text("from"),
        to: form
            .get("to")
            .split(['\n', ',', ';'])
            .map(str::trim)
            .filter(|one| !one.is_empty())
            .map(str::to_owned)
            .collect(),
        body: text("body").or(kept.body),
        headers: if headers.is_empty() { kept.headers } else { headers },
        certificates: text("certificates"),
    })
}
