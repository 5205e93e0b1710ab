//! The page "People": invitations and keys.

use askama::Template;
use axum::response::{IntoResponse as _, Redirect, Response};
use inquisitor_api_types::keys::{Key, ListQuery, NewKey};
use inquisitor_api_types::page::Page;
use inquisitor_app::admission::keys as admission;
use inquisitor_app::gate::Action;
use inquisitor_app::queries::keys;
use inquisitor_app::saved::Invitation;
use inquisitor_journal::saved::Saved;
use inquisitor_policy::{DEFAULT_TENANT, Role};
use inquisitor_server::api::auth::Caller;
use inquisitor_server::problem::{HttpError, Result};

use crate::form::{Field, Form, Group};
use crate::frame::{Frame, link, render, tenants};

const ROLES: [(Role, &str); 6] = [
    (Role::Responder, "reads, acknowledges, pauses"),
    (Role::Auditor, "only reads"),
    (Role::Submitter, "also changes sensors"),
    (Role::Operator, "also changes receivers, plugins"),
    (Role::Admin, "also invites people"),
    (Role::Author, "only uploads plugins"),
];

#[derive(Template)]
#[template(path = "people.html")]
struct People {
    frame: Frame,
    form: Form,
    fields: Group,
    /// The link of the invitation that was just made.
    invited: Option<String>,
    invitations: Vec<Saved<Invitation>>,
    keys: Page<Key>,
    own_key: String,
}

pub(super) async fn page(Caller(app, principal): Caller, frame: Frame, mut form: Form) -> Result<Response> {
    let mut invited = None;
    if form.is_sent {
        app.gate.require(&principal, Action::KeyManage).await?;
        if let Some(id) = form.filled("revoke") {
            admission::revoke(&app, &principal, id.to_owned()).await?;
            return Ok(Redirect::to("/people").into_response());
        }
        let role = Role::ALL
            .into_iter()
            .find(|role| role.as_str() == form.get("role"))
            .ok_or_else(|| HttpError::bad_request("choose a role"))?;
        let tenant = form.filled("tenant").map(str::to_owned);
        let new = NewKey {
            name: form.get("name").to_owned(),
            role: Some(role),
            tenant,
            push_to: None,
            expires: None,
        };
        invited = Some(link(
            &format!("{}/join", frame.origin),
            &[("code", &admission::invite(&app, &principal, new).await?)],
        ));
    }
    let keys = keys::list(
        &app,
        &principal,
        ListQuery { tenant: None, limit: None, cursor: form.filled("after").map(str::to_owned) },
    )
    .await?;
    let mut fields = vec![
        Field::new("name", "Name", "Acknowledgements and reports show it").required(true),
        Field::new("role", "Role", "")
            .choice(ROLES.map(|(role, words)| (role.as_str(), format!("{}: {words}", role.as_str())))),
    ];
    if principal.sees().is_none() {
        let names = tenants(&app, &principal);
        let choices = names.iter().map(|name| (name.as_str(), name.as_str())).chain([("", "The whole host")]);
        fields.push(
            Field::new("tenant", "Tenant", "Only an admin of the whole host can allow new servers")
                .choice(choices),
        );
        form.suggest("tenant", DEFAULT_TENANT);
    }
    let fields = Group::open("Invite a colleague", fields);
    let invitations = keys::invitations(&app, &principal)?;
    render(&People { frame, form, fields, invited, invitations, keys, own_key: principal.key })
}
