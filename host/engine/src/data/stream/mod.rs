//! Messages that a broker passes on while a step listens: for one window, or all the time in a continuous inquiry.

mod listener;
mod mqtt;
mod nats;
mod subscription;

use std::fs::File;
use std::time::Duration;

use bytes::Bytes;
use inquisitor_journal::Failure;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_manifest::spec::{Parameters, Substrate};
use inquisitor_runtime::client::Encryption;
use inquisitor_substrate::stream::Stream;
use tokio::time::Instant;

pub(crate) use self::listener::Listeners;
use inquisitor_journal::Inquiry;

use self::subscription::Subscription;
use super::rows::Rows;
use super::{PATIENCE, Wanted, failed, invalid, unavailable};
use crate::Engine;

/// Bytes of a message with its topic.
const MAX_MESSAGE: usize = 1 << 20;
/// Messages that may come before a broker answers.
const MAX_EARLY: usize = 10_000;
/// How often a broker is asked for a sign of life, and how long it may take to give one.
const PING_SECONDS: u16 = 20;

/// A topic and what was published there.
type Message = (String, Bytes);

/// Whether the host listens for a step between its rounds. With `rows`, a manifest asks for samples.
pub(crate) fn keeps_listening(plan: &Plan, step: &PlannedStep) -> bool {
    matches!(plan.source_of_step(step), Some(Substrate::Stream { parameters, .. }) if !parameters.contains_key("rows"))
        && plan.probe_interval(step).is_some()
}

impl Engine {
    /// The messages that `parameters` name, for the step of this name.
    pub(super) async fn listen(
        &self,
        (inquiry, step): (&Inquiry, &str),
        (url, authority): (&str, String),
        parameters: &Parameters,
        wanted: Wanted,
        patience: Duration,
    ) -> Result<File, Failure> {
        let asked = Stream::new(parameters).map_err(|problems| invalid(ParameterProblem::list(&problems)))?;
        let subscribe = self.subscribe(inquiry, url, &authority, &asked);
        let Wanted::Rows(round) = wanted else {
            subscribe.await?;
            return Rows::new()?.finish().await;
        };
        if asked.window >= patience {
            return Err(invalid(format!(
                "`window` is longer than an attempt may take, which is {} s; `execution.retry_policy.timeout` says how long",
                patience.as_secs()
            )));
        }
        let plan = &inquiry.plan;
        let rows = match plan
            .steps
            .iter()
            .position(|planned| planned.name == step && keeps_listening(plan, planned))
        {
            None => {
                let rows = one_window(subscribe.await?, asked.window, asked.rows);
                self.yielding(rows).await.map_err(unavailable)??
            }
            Some(position) => {
                let (tenant, listener) = (&inquiry.bounds.tenant, self.listeners.of(&inquiry.id, position));
                if listener.needs_subscription()
                    && let Err(failure) =
                        subscribe.await.and_then(|new| self.keep_listening(tenant, &listener, new))
                {
                    // What came before the connection broke still counts.
                    return listener.rows().await?.ok_or(failure);
                }
                if round == 0 {
                    tokio::time::sleep(asked.window).await;
                }
                match listener.rows().await? {
                    // Messages may be rarer than rounds. The finding says how long an instrument has been silent.
                    None if round > 0 => Some(Rows::new()?.finish().await?),
                    rows => rows,
                }
            }
        };
        rows.ok_or_else(|| {
            let (topics, seconds) = (asked.topics.join("`, `"), asked.window.as_secs_f64());
            unavailable(format!("{url} passed on no message of `{topics}` within {seconds} s"))
        })
    }

    async fn subscribe(
        &self,
        inquiry: &Inquiry,
        url: &str,
        authority: &str,
        asked: &Stream,
    ) -> Result<Subscription, Failure> {
        let encryption = match url.split(':').next() {
            Some("mqtts") => Encryption::AtOnce,
            Some("tls") => Encryption::AfterGreeting,
            _ => Encryption::None,
        };
        let trust = (asked.certificates.as_deref(), asked.identity.as_deref());
        let connected = self.dial(inquiry, authority, trust, encryption).await?;
        // A broker may send without end, so nothing that it sends is read on the threads that others need.
        self.yielding(Subscription::new(connected, url.to_owned(), asked.clone()))
            .await
            .map_err(unavailable)?
    }
}

/// The rows of the first `most` messages that come within the window; `None` if none comes.
async fn one_window(
    mut subscription: Subscription,
    window: Duration,
    most: u64,
) -> Result<Option<File>, Failure> {
    let (mut rows, mut count, end) = (Rows::new()?, 0, Instant::now() + window);
    // A broker that has always one more message would never let the time run out.
    while count < most && Instant::now() < end {
        let Ok(row) = tokio::time::timeout_at(end, subscription.row()).await else { break };
        rows.push(&row?).await?;
        count += 1;
    }
    if count == 0 { Ok(None) } else { rows.finish().await.map(Some) }
}
