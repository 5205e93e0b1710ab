//! The section of the sensor forms that selects which receivers are notified of a watch's alarms, and when.

use inquisitor_api_types::receivers::ReceiverSummary;
use inquisitor_app::App;
use inquisitor_app::gate::Principal;
use inquisitor_app::queries::receivers;
use inquisitor_manifest::spec::ReceiverKind;
use inquisitor_server::problem::Result;
use serde_json::{Value, json};

use super::json::text;
use crate::form::{Field, Form, FormPage, Group};
use crate::frame::{Frame, link};
use crate::setup::Document;

const NEVER: &str = "never";
const AT_ONCE: &str = "now";
const WAITS: [&str; 6] = ["1min", "5min", "15min", "30min", "1h", "2h"];

/// The receivers that a tenant can choose from.
pub(super) struct Told {
    tenant: String,
    receivers: Vec<ReceiverSummary>,
}

fn field_name(receiver: &ReceiverSummary) -> String {
    format!("tell.{}", receiver.name)
}

fn answer(routes: &[Value], receiver: &ReceiverSummary) -> String {
    let route = routes.iter().find(|route| route["receiver"] == receiver.name);
    route.map_or(NEVER.to_owned(), |route| route.get("after").map_or(AT_ONCE.to_owned(), text))
}

fn suggestion(routes: &[Value], receiver: &ReceiverSummary) -> String {
    if routes.is_empty() { AT_ONCE.to_owned() } else { answer(routes, receiver) }
}

impl Told {
    pub(super) async fn of(app: &App, principal: &Principal, tenant: &str) -> Result<Self> {
        let mut receivers = receivers::list(app, principal, tenant).await?.items;
        receivers.retain(|one| one.kind != ReceiverKind::Heartbeat);
        Ok(Self { tenant: tenant.to_owned(), receivers })
    }

    /// Pre-fills the form with the watch's receivers. A watch without any is offered all.
    pub(super) fn suggest(&self, document: &Document, form: &mut Form) {
        let routes = document.routes();
        for receiver in &self.receivers {
            form.suggest(&field_name(receiver), suggestion(&routes, receiver));
        }
    }

    pub(super) fn add_to(&self, page: &mut FormPage, frame: &Frame, document: &Document, form: &mut Form) {
        self.suggest(document, form);
        let routes = document.routes();
        let field = |receiver: &ReceiverSummary| {
            let present = suggestion(&routes, receiver);
            let own =
                Some(present.as_str()).filter(|own| !WAITS.contains(own) && ![NEVER, AT_ONCE].contains(own));
            let waits =
                WAITS.into_iter().chain(own).map(|wait| (wait, format!("If unacknowledged for {wait}")));
            let choices =
                [(AT_ONCE, "At once".to_owned()), (NEVER, "Never".to_owned())].into_iter().chain(waits);
            Field::new(&field_name(receiver), &receiver.name, &receiver.summary).choice(choices)
        };
        page.groups.push(Group::open(
            "Who is told, for all sensors of this watch",
            self.receivers.iter().map(field),
        ));
        if routes.is_empty() && self.receivers.is_empty() {
            page.warning = Some((
                "Nobody would be told of an alarm.",
                "Add a receiver first",
                link("/receivers", &[("tenant", &self.tenant), ("back", &frame.path)]),
            ));
        }
    }

    pub(super) fn apply(&self, document: &mut Document, form: &Form) {
        let mut routes = document.routes();
        for receiver in &self.receivers {
            let Some(new) =
                form.filled(&field_name(receiver)).filter(|new| *new != answer(&routes, receiver))
            else {
                continue;
            };
            let mut route = json!({ "receiver": receiver.name });
            if new != AT_ONCE {
                route["after"] = new.into();
            }
            routes.retain(|old| old["receiver"] != receiver.name);
            if new != NEVER {
                routes.push(route);
            }
        }
        document.set_routes(routes);
    }
}
