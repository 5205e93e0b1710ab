//! The page "Audit trail", and its export.

use askama::Template;
use axum::response::{IntoResponse as _, Redirect, Response};
use inquisitor_access::gate::Action;
use inquisitor_app::queries::trail::{self, Event, Filter, Part};
use inquisitor_app::queries::{tenants, watches};
use inquisitor_journal::Command;
use inquisitor_ledger::rfc3339;
use inquisitor_report::csv::cell;
use inquisitor_server::api::auth::Caller;
use inquisitor_server::api::download;
use inquisitor_server::problem::{HttpError, Result};
use inquisitor_values::TenantName;

use crate::form::Form;
use crate::frame::{Frame, render};
use crate::search::Narrowing;

/// The size of the largest export, in bytes.
const MAX_EXPORT: usize = 64 << 20;

#[derive(Template)]
#[template(path = "audit_trail.html")]
struct Trail {
    frame: Frame,
    narrowing: Narrowing,
    filter: Filter,
    part: Part,
    tenant: TenantName,
    wants_reasons: bool,
}

impl Trail {
    fn link(&self, path: &str, before: &str) -> String {
        self.narrowing.link(
            path,
            &[("sensor", &self.filter.sensor), ("person", &self.filter.person), ("before", before)],
        )
    }
}

fn filter(form: &Form) -> Filter {
    let [watch, sensor, person] = ["watch", "sensor", "person"].map(|name| form.get(name).to_owned());
    Filter { watch, sensor, person }
}

fn sensors(event: &Event) -> String {
    Vec::from_iter(event.sensors.iter().map(|(_, name)| name.as_str())).join(", ")
}

pub(super) async fn page(Caller(app, principal): Caller, frame: Frame, form: Form) -> Result<Response> {
    let tenant = app.gate.tenant_of(&principal, form.filled("tenant"))?;
    if form.is_sent {
        let is_required = form.get("reasons") == "required";
        let why = if is_required { "Each change now needs a reason." } else { "Reasons are now optional." };
        let permit =
            app.gate.permit(&principal.because(why)?, Action::TenantManage, &tenant, Some(&tenant)).await?;
        let mut changed = tenants::find(&app, &principal, &tenant)?;
        changed.policy.requires_reasons = is_required;
        app.gate.commit(permit, Command::UpdateTenant { tenant: Box::new(changed), at: frame.now }).await?;
        return Ok(Redirect::to(&frame.path).into_response());
    }
    let filter = filter(&form);
    let before = form.get("before").parse().unwrap_or(u64::MAX);
    let part = Box::pin(trail::part(&app, &principal, &filter, before)).await?;
    let narrowing = Narrowing::of(&form, &watches::seen(&app, &principal).await?);
    render(&Trail { frame, narrowing, filter, part, wants_reasons: app.gate.wants_reasons(&tenant), tenant })
}

/// Exports all events that pass the filter.
pub(super) async fn csv(Caller(app, principal): Caller, form: Form) -> Result<Response> {
    let filter = filter(&form);
    let _turn = app.budgets.large_response(principal.sees()).await?;
    let mut text = "time,who,what,watch,sensor,from,to,why,key,entry\n".to_owned();
    let mut older = Some(u64::MAX);
    while let Some(before) = older {
        let part = Box::pin(trail::part(&app, &principal, &filter, before)).await?;
        for event in &part.events {
            let Event { entry, at, who, key, what, watch, before, after, why, .. } = event;
            let cells = [
                &rfc3339(*at),
                who,
                what,
                watch,
                &sensors(event),
                before,
                after,
                why,
                key,
                &entry.to_string(),
            ];
            text += &cells.map(|one| cell(one)).join(",");
            text.push('\n');
        }
        if text.len() > MAX_EXPORT {
            return Err(HttpError::conflict(
                "the trail is too long for one file; narrow it to a watch or a person",
            ));
        }
        older = part.older;
    }
    Ok(download::whole_csv("audit_trail.csv", text))
}
