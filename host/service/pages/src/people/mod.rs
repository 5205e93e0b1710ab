//! The page "People": invitations, people and keys.

mod access;
pub(super) mod one;

use std::collections::{BTreeSet, HashMap};

use askama::Template;
use axum::response::{IntoResponse as _, Redirect, Response};
use inquisitor_access::gate::Action;
use inquisitor_access::keys::{self, CreatedKeys};
use inquisitor_access::people::{self, bars, invitations};
use inquisitor_access::saved::{Account, Bar, Invitation};
use inquisitor_api_types::keys::{Key, ListQuery, NewKey};
use inquisitor_api_types::page::{MAX_LIMIT, Page};
use inquisitor_app::queries::{self, tenants, watches};
use inquisitor_journal::saved::Saved;
use inquisitor_policy::DEFAULT_TENANT;
use inquisitor_server::api::auth::Caller;
use inquisitor_server::problem::Result;

use crate::form::{Field, Form, Group};
use crate::frame::{Frame, link, render};

#[derive(Template)]
#[template(path = "people/all.html")]
struct People {
    frame: Frame,
    form: Form,
    groups: Vec<Group>,
    /// The link of the invitation that was just made.
    invited: Option<String>,
    invitations: Vec<Saved<Invitation>>,
    keys: Page<Key>,
    /// How each key's holder signs in, by the id of the key.
    ways: HashMap<String, &'static str>,
    /// The ids of the revoked accounts whose people can be readmitted.
    readmissible: BTreeSet<String>,
    bars: Vec<Saved<Bar>>,
    created: CreatedKeys,
    own_key: String,
}

/// Says how the holder of a key signs in.
fn way(account: Option<&Account>) -> &'static str {
    match account {
        Some(Account::Password(_)) => "Password",
        Some(Account::Provider) => "Single sign-on",
        Some(Account::WithoutPassword) => "No password; needs a new invitation link once signed out",
        None => "Key",
    }
}

fn join_link(frame: &Frame, code: &str) -> String {
    link(&format!("{}/join", frame.origin), &[("code", code)])
}

pub(super) async fn page(Caller(app, principal): Caller, frame: Frame, mut form: Form) -> Result<Response> {
    let mut invited = None;
    if form.is_sent {
        app.gate.require(&principal, Action::KeyManage).await?;
        if let Some(id) = form.filled("revoke") {
            keys::revoke(&app.gate, &principal, id.to_owned()).await?;
            return Ok(Redirect::to("/people").into_response());
        }
        if let Some(id) = form.filled("revoke_alone") {
            keys::revoke_alone(&app.gate, &principal, id.to_owned()).await?;
            return Ok(Redirect::to("/people").into_response());
        }
        if let Some(id) = form.filled("readmit") {
            bars::readmit(&app.gate, &principal, id).await?;
            return Ok(Redirect::to("/people").into_response());
        }
        if let Some(id) = form.filled("bar") {
            bars::bar(&app.gate, &principal, id).await?;
            return Ok(Redirect::to("/people").into_response());
        }
        let watches = access::ticked(&form);
        let new = NewKey {
            name: form.get("name").to_owned(),
            role: Some(access::role(&form)?),
            tenant: form.filled("tenant").map(str::to_owned),
            all_tenants: principal.sees().is_none() && form.filled("tenant").is_none() && watches.is_empty(),
            watches,
            ..NewKey::default()
        };
        invited = Some(join_link(&frame, &invitations::invite(&app.gate, &principal, new).await?));
    }
    let keys = queries::keys::list(
        &app,
        &principal,
        ListQuery { tenant: None, limit: Some(MAX_LIMIT), cursor: form.filled("after").map(str::to_owned) },
    )
    .await?;
    let mut fields = vec![
        Field::new("name", "Name", "The person signs in with it. Acknowledgements and signatures show it")
            .required(true),
        access::role_field(),
    ];
    if principal.sees().is_none() {
        let names = tenants::choices(&app, &principal);
        let choices = names.iter().map(|name| (name.as_str(), name.as_str())).chain([("", "The whole host")]);
        fields.push(
            Field::new("tenant", "Tenant", "Only an admin of the whole host can allow new servers")
                .choice(choices),
        );
        form.suggest("tenant", DEFAULT_TENANT);
    }
    let mut groups = vec![Group::open("Invite a colleague", fields)];
    groups.extend(access::Offered::of(&watches::seen(&app, &principal).await?, &BTreeSet::new()).group());
    let mut invitations = keys::invitations(&app.gate, &principal)?;
    invitations.retain(|one| !one.value.renews);
    let mut ways = HashMap::new();
    let mut readmissible = BTreeSet::new();
    for key in &keys.items {
        let account = people::account(&app.gate, &key.id)?;
        ways.insert(key.id.clone(), way(account.as_ref()));
        if matches!(account, Some(Account::Provider))
            && !key.works
            && !bars::was_readmitted(&app.gate, &key.id)
        {
            readmissible.insert(key.id.clone());
        }
    }
    let bars = bars::list(&app.gate, &principal)?;
    render(&People {
        frame,
        form,
        groups,
        invited,
        invitations,
        keys,
        ways,
        readmissible,
        bars,
        created: CreatedKeys::read(&app.gate, &principal)?,
        own_key: principal.key,
    })
}
