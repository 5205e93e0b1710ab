//! The section of the sensor forms that selects which receivers are notified of a watch's alarms, and when.

use inquisitor_access::gate::Principal;
use inquisitor_api_types::receivers::ReceiverSummary;
use inquisitor_app::App;
use inquisitor_app::queries::receivers;
use inquisitor_manifest::spec::ReceiverKind;
use inquisitor_server::problem::{HttpError, Result};
use inquisitor_values::TenantName;
use serde_json::{Value, json};

use super::json::text;
use crate::form::{Field, Form, FormPage, Group, Kind};
use crate::frame::{Frame, link};
use crate::setup::Document;

const NEVER: &str = "never";
const NOBODY: &str = "nobody";
const AT_ONCE: &str = "now";
const WAITS: [&str; 6] = ["1min", "5min", "15min", "30min", "1h", "2h"];

/// The receivers that a tenant can choose from.
pub(super) struct Told {
    tenant: TenantName,
    receivers: Vec<ReceiverSummary>,
}

fn field_name(receiver: &ReceiverSummary) -> String {
    format!("tell.{}", receiver.name)
}

fn wait(length: &str) -> (&str, String) {
    (length, format!("If unacknowledged for {length}"))
}

/// Returns a receiver's field. `first` is a further choice, which comes before the usual ones.
fn field(receiver: &ReceiverSummary, first: Option<(&str, String)>) -> Field {
    let usual = [(AT_ONCE, "At once".to_owned()), (NEVER, "Never".to_owned())];
    let choices = first.into_iter().chain(usual).chain(WAITS.map(wait));
    Field::new(&field_name(receiver), &receiver.name, &receiver.summary).choice(choices)
}

fn answer(routes: &[Value], receiver: &ReceiverSummary) -> String {
    let route = routes.iter().find(|route| route["receiver"] == receiver.name);
    route.map_or(NEVER.to_owned(), |route| route.get("after").map_or(AT_ONCE.to_owned(), text))
}

impl Told {
    pub(super) async fn of(app: &App, principal: &Principal, tenant: &TenantName) -> Result<Self> {
        let mut receivers = receivers::list(app, principal, tenant).await?.items;
        receivers.retain(|one| one.kind != ReceiverKind::Heartbeat);
        Ok(Self { tenant: tenant.clone(), receivers })
    }

    /// Returns the answer with which a receiver's field begins. A watch without receivers is offered the only one that
    /// there is. Among several, a person must choose, because the others may belong to other sites.
    fn suggestion(&self, routes: &[Value], receiver: &ReceiverSummary) -> String {
        if routes.is_empty() && self.receivers.len() == 1 {
            AT_ONCE.to_owned()
        } else {
            answer(routes, receiver)
        }
    }

    /// Pre-fills the form with the watch's receivers.
    pub(super) fn suggest(&self, document: &Document, form: &mut Form) {
        let routes = document.routes();
        for receiver in &self.receivers {
            form.suggest(&field_name(receiver), self.suggestion(&routes, receiver));
        }
    }

    /// Returns a field for each receiver that leaves the receiver as it is unless the user chooses.
    pub(super) fn optional_fields(&self) -> impl Iterator<Item = Field> {
        self.receivers.iter().map(|receiver| field(receiver, Some(("", "Unchanged".to_owned()))))
    }

    pub(super) fn add_to(&self, page: &mut FormPage, frame: &Frame, document: &Document, form: &mut Form) {
        self.suggest(document, form);
        let routes = document.routes();
        let mut fields = Vec::new();
        for receiver in &self.receivers {
            let present = self.suggestion(&routes, receiver);
            let is_offered =
                WAITS.contains(&present.as_str()) || [NEVER, AT_ONCE].contains(&present.as_str());
            fields.push(field(receiver, if is_offered { None } else { Some(wait(&present)) }));
        }
        if self.must_choose(document) {
            fields.push(
                Field::new(NOBODY, "Tell nobody", "Alarms then appear only on these pages")
                    .of(Kind::Checkbox),
            );
        }
        page.groups.push(Group::open("Who is told, for all sensors of this watch", fields));
        if routes.is_empty() && self.receivers.is_empty() {
            page.warnings.push((
                "Nobody would be told of an alarm.",
                "Add a receiver first",
                link("/receivers", &[("tenant", &self.tenant), ("back", &frame.path)]),
            ));
        }
    }

    /// Whether the watch is new, and no receiver was chosen for the user.
    fn must_choose(&self, document: &Document) -> bool {
        self.receivers.len() > 1 && document.sensors().next().is_none()
    }

    /// Writes the chosen receivers. For a new watch, call this before its first sensor is added.
    pub(super) fn apply(&self, document: &mut Document, form: &Form) -> Result<()> {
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
        if routes.is_empty() && self.must_choose(document) && form.filled(NOBODY).is_none() {
            return Err(HttpError::bad_request(format!("choose who is told of alarms, or tick `{NOBODY}`")));
        }
        document.set_routes(routes);
        Ok(())
    }
}
