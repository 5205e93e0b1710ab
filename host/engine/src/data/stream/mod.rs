//! Messages that a broker passes on while a step listens: for one window, or all the time in a continuous inquiry.

mod listener;
mod mqtt;
mod nats;
mod subscription;

use std::fs::File;
use std::time::Duration;

use bytes::Bytes;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_manifest::spec::{Parameters, Substrate};
use inquisitor_runtime::client::Encryption;
use inquisitor_runtime::outcome::Failure;
use inquisitor_substrate::stream::Stream;
use tokio::time::Instant;

pub(super) use self::listener::Listeners;
use self::subscription::Subscription;
use super::rows::Rows;
use super::{PATIENCE, Wanted, failed, invalid, unavailable};
use crate::Engine;
use crate::journal::Inquiry;

/// Bytes of a message with its topic.
const MAX_MESSAGE: usize = 1 << 20;
/// Messages that may come before a broker answers.
const MAX_EARLY: usize = 10_000;
/// How often a broker is asked for a sign of life, and how long it may take to give one.
const PING_SECONDS: u16 = 20;
/// The longest interval between two rounds during which the host keeps listening.
const LONGEST_INTERVAL: Duration = Duration::from_secs(3600);
/// How much later than its time a round may ask for the messages.
const LATE: Duration = Duration::from_secs(60);

/// A topic and what was published there.
type Message = (String, Bytes);

/// The time between two rounds of a step, if the host listens for it meanwhile. With `rows`, a manifest asks for samples.
pub(crate) fn listening_interval(plan: &Plan, step: &PlannedStep) -> Option<Duration> {
    let Some(Substrate::Stream { parameters, .. }) = &plan.substrate else { return None };
    let interval = Duration::from_nanos(plan.probe_interval(step)?);
    (interval <= LONGEST_INTERVAL && !parameters.contains_key("rows")).then_some(interval)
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
        let planned = inquiry.plan.steps.iter().find(|planned| planned.name == step);
        let owner = (inquiry.id.clone(), step.to_owned());
        let rows = match planned.and_then(|step| listening_interval(&inquiry.plan, step)) {
            None => {
                let rows = one_window(subscribe.await?, asked.window, asked.rows);
                self.yielding(rows).await.map_err(unavailable)??
            }
            Some(interval) => {
                let (tenant, unasked) = (&inquiry.bounds.tenant, asked.window + interval + LATE);
                let listener = match self.fetched.listeners.get(&owner) {
                    Some(listener) => listener,
                    None => {
                        let listener = self.keep_listening(tenant, owner, subscribe.await?, unasked)?;
                        if round == 0 {
                            tokio::time::sleep(asked.window).await;
                        }
                        listener
                    }
                };
                match listener.rows(round).await? {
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
