//! The page "Procedures", which lists the declared procedures and those that have run before.

use askama::Template;
use axum::response::Response;
use inquisitor_access::gate::Action;
use inquisitor_app::queries::procedures::{self, Listed};
use inquisitor_server::api::auth::Caller;
use inquisitor_server::problem::Result;

use crate::frame::{Frame, render};

#[derive(Template)]
#[template(path = "procedures/list.html")]
struct List {
    frame: Frame,
    procedures: Vec<Listed>,
}

impl List {
    fn address(&self, procedure: &Listed, page: &str) -> String {
        super::address(&self.frame, &procedure.tenant, &procedure.manifest_id, page, &[])
    }
}

pub(crate) async fn page(Caller(app, principal): Caller, frame: Frame) -> Result<Response> {
    render(&List { frame, procedures: procedures::list(&app, &principal).await? })
}
