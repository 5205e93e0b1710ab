//! The page "Sites".

use askama::Template;
use axum::response::{IntoResponse as _, Redirect, Response};
use inquisitor_access::gate::Action;
use inquisitor_api_types::sites::{NewSite, SiteInvitation, SiteState, SiteSummary};
use inquisitor_app::admission::sites as admission;
use inquisitor_app::queries::{sites, tenants};
use inquisitor_app::state::LinkState;
use inquisitor_model::format;
use inquisitor_server::api::auth::Caller;
use inquisitor_server::problem::Result;
use inquisitor_values::{TenantName, TimeSpan};

use crate::badge::Badge;
use crate::form::Form;
use crate::frame::{Frame, link, render};

#[derive(Template)]
#[template(path = "sites.html")]
struct Sites {
    frame: Frame,
    tenant: TenantName,
    tenants: Vec<TenantName>,
    sites: Vec<SiteSummary>,
    /// The name of a site, and the line that was just made for it.
    invited: Option<(String, SiteInvitation)>,
    /// This host's link to its centre, if it is a site itself.
    own: Option<LinkState>,
}

fn badge(state: SiteState) -> Badge {
    match state {
        SiteState::NotJoined => Badge::new("plain", "Not joined"),
        SiteState::Revoked => Badge::new("warn", "Revoked"),
        SiteState::Connected => Badge::new("good", "Connected"),
        SiteState::Unreachable => Badge::new("bad", "Unreachable"),
    }
}

fn clock(offset_seconds: f64) -> String {
    // The time on the link is part of the offset, so a small one says nothing.
    let size = format::elapsed(TimeSpan::from_secs(offset_seconds.abs() as u64));
    match offset_seconds {
        ..-2.0 => format!("{size} behind"),
        2.0.. => format!("{size} ahead"),
        _ => "in step".to_owned(),
    }
}

fn wait(site: &SiteSummary) -> String {
    format::duration(TimeSpan::from_secs(site.wait_seconds))
}

pub(super) async fn page(Caller(app, principal): Caller, frame: Frame, form: Form) -> Result<Response> {
    let tenant = app.gate.tenant_of(&principal, form.filled("tenant"))?;
    let mut invited = None;
    if form.is_sent {
        let name = form.get("name");
        match form.get("action") {
            "revoke" => admission::revoke(&app, &principal, &tenant, name).await?,
            "give-up" => admission::give_up(&app, &form.with_reason(&principal)?, &tenant, name).await?,
            "remove" => admission::remove(&app, &principal, &tenant, name).await?,
            _ => {
                let wait = form.filled("wait").map(str::to_owned);
                let new = NewSite { name: name.to_owned(), wait, address: Some(frame.origin.clone()) };
                invited = Some((name.to_owned(), admission::invite(&app, &principal, &tenant, new).await?));
            }
        }
        if invited.is_none() {
            return Ok(Redirect::to(&link("/sites", &[("tenant", &tenant)])).into_response());
        }
    }
    let sites = sites::list(&app, &principal, &tenant).await?.items;
    render(&Sites {
        frame,
        tenant,
        tenants: tenants::choices(&app, &principal),
        sites,
        invited,
        own: sites::own_link(&app),
    })
}
