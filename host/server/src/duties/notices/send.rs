//! Sends notices to one receiver, and notes those that it accepts.

use std::sync::Arc;
use std::time::Duration;

use http::header::AUTHORIZATION;
use http::{HeaderValue, StatusCode};
use inquisitor_conductor::Unsettled;
use inquisitor_engine::webhook;
use inquisitor_journal::lineage::{Delivery, LineageChange};
use inquisitor_journal::{Command, Inquiry, Journal as _};
use inquisitor_ledger::rfc3339;
use inquisitor_manifest::spec::{Receiver, ReceiverKind};
use serde_json::{Value, json};

use super::due::{Notice, receiver_key};
use crate::app::App;
use crate::clock::now;
use crate::queries::alarms::Alarm;

/// Timeout of each part of a request.
const TIMEOUT: Duration = Duration::from_secs(15);
/// How long Alertmanager keeps an open alarm that is not posted again, in nanoseconds. A host that dies must not resolve it at once.
const KEEP_FIRING: i64 = 86_400_000_000_000;
/// How long an alarm fires in Alertmanager if it had closed before its first post. Otherwise nobody would be told of it.
const FIRE_BRIEFLY: i64 = 300_000_000_000;
const ALERTS_PATH: &str = "/api/v2/alerts";

/// The work for one receiver of one lineage.
pub(super) struct Errand {
    pub(super) app: Arc<App>,
    /// The lineage's newest inquiry.
    pub(super) inquiry: Arc<Inquiry>,
    pub(super) receiver: Receiver,
    /// Each alarm with its notices. An open alarm that Alertmanager is to get again has none.
    pub(super) alarms: Vec<(Unsettled, Vec<Notice>)>,
}

/// Why a notice was not delivered. The texts have no secrets.
enum Undelivered {
    /// The receiver refused this notice, and may accept others.
    Refused(String),
    /// Nothing more can be sent now.
    Failed(String),
}

impl Errand {
    /// # Errors
    /// Why a notice was not delivered.
    pub(super) async fn run(mut self) -> Result<(), String> {
        if self.receiver.kind == ReceiverKind::Alertmanager {
            return self
                .post_alerts()
                .await
                .map_err(|(Undelivered::Refused(why) | Undelivered::Failed(why))| why);
        }
        self.alarms.sort_by_key(|(_, notices)| notices.contains(&Notice::Reminder));
        let mut outcome = Ok(());
        for (one, notices) in &self.alarms {
            match self.post_notices(one, notices).await {
                Ok(()) => {}
                Err(Undelivered::Refused(why)) => outcome = Err(why),
                Err(Undelivered::Failed(why)) => return Err(why),
            }
        }
        outcome
    }

    async fn post_notices(&self, one: &Unsettled, notices: &[Notice]) -> Result<(), Undelivered> {
        let (alarm, before) = (&one.stored.alarm, one.deliveries.get(&receiver_key(&self.receiver)));
        for notice in notices {
            let (kind, at) = match notice {
                Notice::Opened => ("opened", alarm.opened),
                Notice::Closed => ("closed", alarm.closing.map_or(alarm.opened, |closing| closing.until)),
                Notice::Reminder => ("reminder", now()),
            };
            // The same for each attempt at one notice, also under another leader.
            let count = before.filter(|_| *notice == Notice::Reminder).map_or(0, |before| before.last);
            let id = format!("{}_{}_{kind}_{count}", alarm.inquiry.replace('.', "_"), alarm.id);
            let mut data = json!(Alarm::from(one.stored.clone()));
            (data["name"], data["link"]) = (json!(self.inquiry.plan.name), json!(self.link(one)));
            data["page"] = json!(self.page(one));
            self.post(
                &id,
                &json!({ "type": format!("alarm.{kind}"), "timestamp": rfc3339(at), "data": data }),
            )
            .await?;
            self.note(one, *notice == Notice::Closed || before.is_some_and(|before| before.is_closed))
                .await?;
        }
        Ok(())
    }

    async fn post_alerts(&self) -> Result<(), Undelivered> {
        let alerts = self.alarms.iter().map(|(one, notices)| self.alert(one, notices)).collect();
        self.post("alerts", &Value::Array(alerts)).await?;
        for (one, notices) in self.alarms.iter().filter(|(_, notices)| !notices.is_empty()) {
            self.note(one, notices.contains(&Notice::Closed)).await?;
        }
        Ok(())
    }

    fn alert(&self, one: &Unsettled, notices: &[Notice]) -> Value {
        let alarm = Alarm::from(one.stored.clone());
        let ends_in = match notices {
            [Notice::Closed] => 0,
            [Notice::Opened, Notice::Closed] => FIRE_BRIEFLY,
            _ => KEEP_FIRING,
        };
        let text = |number: Option<f64>| number.map(|number| number.to_string());
        let annotations = [
            ("summary", Some(format!("{}, {}: {}", self.inquiry.plan.name, alarm.subject, alarm.summary))),
            (
                "description",
                Some(format!("Acknowledge it with: inquisitor alarm ack {} --reason \"…\"", alarm.id)),
            ),
            ("value", text(alarm.value)),
            ("limit", text(alarm.limit)),
            ("unit", Some(alarm.unit)),
            ("since", Some(alarm.since)),
            ("until", alarm.until),
            (
                "acknowledgement",
                alarm.acknowledgement.map(|signed| format!("{}: {}", signed.name, signed.reason)),
            ),
        ];
        json!({
            "labels": {
                "alertname": "InquisitorAlarm",
                "severity": "critical",
                "alarm": alarm.id.to_string(),
                "tenant": alarm.tenant,
                "inquiry": alarm.manifest_id,
                "requirement": alarm.requirement,
                "subject": alarm.subject,
                "cause": alarm.cause,
            },
            "annotations": annotations.into_iter().filter_map(|(name, text)| Some((name, text?))).collect::<Value>(),
            "startsAt": alarm.raised,
            "endsAt": rfc3339(now().max(one.stored.alarm.incident.raised) + ends_in),
            "generatorURL": self.page(one),
        })
    }

    fn page(&self, one: &Unsettled) -> String {
        self.app.config.link(&format!("/alarms/{}", one.stored.alarm.id))
    }

    fn link(&self, one: &Unsettled) -> String {
        self.app.config.link(&format!("/v1/alarms/{}", one.stored.alarm.id))
    }

    async fn post(&self, id: &str, body: &Value) -> Result<(), Undelivered> {
        let egress = &self.app.execution.executor.host().egress;
        let mut secrets = egress.resolver(&self.inquiry.bounds);
        let mut url = secrets.text(&self.receiver.url).map_err(failed)?;
        let secret =
            self.receiver.secret.as_deref().map(|secret| secrets.text(secret)).transpose().map_err(failed)?;
        let (key, token) = match self.receiver.kind {
            ReceiverKind::Webhook => (secret, None),
            ReceiverKind::Alertmanager => {
                url = format!("{}{ALERTS_PATH}", url.trim_end_matches('/').trim_end_matches(ALERTS_PATH));
                (None, secret)
            }
        };
        let mut request =
            webhook::request(&url, key.as_deref(), id, body.to_string().into()).map_err(failed)?;
        if let Some(token) = token {
            request.headers_mut().insert(
                AUTHORIZATION,
                HeaderValue::try_from(format!("Bearer {}", token.trim())).map_err(failed)?,
            );
        }
        let grants =
            egress.grants(&self.inquiry, self.receiver.authority().unwrap_or_default()).map_err(failed)?;
        match egress.send(grants, request, TIMEOUT).await.map_err(failed)?.head.status() {
            // 410 says that the receiver does not want the notice.
            status if status.is_success() || status == StatusCode::GONE => Ok(()),
            status => Err(Undelivered::Refused(format!("it answered {status}"))),
        }
    }

    async fn note(&self, one: &Unsettled, is_closed: bool) -> Result<(), Undelivered> {
        let (receiver, at) = (receiver_key(&self.receiver), now());
        let change = LineageChange::Notified {
            alarm: one.stored.alarm.id,
            receiver,
            delivery: Delivery { last: at, is_closed },
        };
        let command = Command::Lineage { inquiry: self.inquiry.id.clone(), change, at };
        self.app.conductor.propose(command).await.map(drop).map_err(failed)
    }
}

fn failed(error: impl std::fmt::Display) -> Undelivered {
    Undelivered::Failed(error.to_string())
}
