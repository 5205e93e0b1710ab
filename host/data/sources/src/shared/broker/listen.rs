//! Gets the messages for one attempt. These are either the messages that arrive during one listening period
//! (the `window` parameter), or all messages since the previous round.

use std::collections::HashMap;
use std::fs::File;

use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::legacy::losses::sentence;
use inquisitor_model::loss::Loss;
use inquisitor_values::Failure;
use serde_json::Value;

use super::decode::{Noting, RowsSoFar};
use super::endpoint::Endpoint;
use super::listener::Listeners;
use super::parameters::{NAME, Topics, is_shared};
use super::protocol::Protocol;
use super::subscription::Subscription;
use super::window;
use crate::connector::{Output, scheme};
use crate::context::{Context, Request, Wanted};
use crate::disk_slot::DiskSlot;
use crate::failure::{ReadError, failed, invalid, invalid_at, problems, unavailable};
use crate::recent::RecentMessage;
use crate::shared::parse::of_batches;

/// Returns whether the host keeps listening to the broker between the rounds of a step. The host does not
/// keep listening if the manifest sets `rows`, because that parameter asks only for a sample of the messages.
pub fn keeps_listening(plan: &Plan, step: &PlannedStep) -> bool {
    matches!(plan.source_of_step(step), Some(Substrate::Stream { parameters, .. }) if !parameters.contains_key("rows"))
        && plan.probe_interval(step).is_some()
        && plan.site.is_none()
}

/// Reads a source whose broker speaks the protocol `P`.
pub(crate) async fn listen<P: Protocol>(
    context: &mut Context<'_>,
    listeners: &Listeners,
) -> Result<Output, ReadError> {
    let is_of_instrument = context.request.source.is_of_instrument();
    let (endpoint, asked) = settings::<P>(context)?;
    if asked.topics.iter().any(|topic| is_shared(topic)) {
        refuse_shared_group(&context.request.inquiry.plan, context.request.source)?;
    }
    let Wanted::Rows(round) = context.request.wanted else {
        // The self-test of an instrument checks only its parameters. With a fixed client id, a test would
        // disconnect the inquiry that this one takes over from.
        if !is_of_instrument && asked.fixed_id.is_none() {
            Subscription::<P>::open(&endpoint, &asked).await?;
        }
        return of_batches(context, Vec::new(), NAME, &asked.decoder.file_parameters(), Vec::new()).await;
    };
    messages::<P>(context, listeners, &endpoint, &asked, round).await
}

/// A broker disconnects a client when another one logs in with its id, and each window has its own connection.
fn refuse_shared_id(plan: &Plan) -> Result<(), Failure> {
    let mut users = HashMap::new();
    for (name, instrument) in &plan.instruments {
        let Some(source @ Substrate::Stream { parameters, .. }) = plan.source_of(instrument) else {
            continue;
        };
        let parameters = if source.is_of_instrument() { &instrument.parameters } else { parameters };
        let Some(id) = parameters.get("client_id") else { continue };
        if let Some(first) = users.insert((source.authority(), id.to_string()), name) {
            return Err(invalid(format!(
                "the instruments `{first}` and `{name}` have the same `client_id`, so each would disconnect the other; \
                 give each its own source and id"
            )));
        }
    }
    Ok(())
}

/// A broker gives each message of a shared subscription to only one client, and each instrument of a watch is a client.
/// Only the instruments that read `own`, or the same subscription at its broker, are refused.
fn refuse_shared_group(plan: &Plan, own: &Substrate) -> Result<(), Failure> {
    let mut readers = HashMap::new();
    for (name, instrument) in
        plan.instruments.iter().filter(|(_, instrument)| instrument.probe_interval.is_some())
    {
        let Some(source @ Substrate::Stream { parameters, .. }) = plan.source_of(instrument) else {
            continue;
        };
        let parameters = if source.is_of_instrument() { &instrument.parameters } else { parameters };
        let entries = parameters.get("topics").and_then(Value::as_array).into_iter().flatten();
        let topics = entries.filter_map(|entry| entry.as_str().or_else(|| entry["topic"].as_str()));
        for topic in topics.filter(|topic| is_shared(topic)) {
            let (first, its_source) = *readers.entry((source.authority(), topic)).or_insert((name, source));
            if first != name && (std::ptr::eq(source, own) || std::ptr::eq(its_source, own)) {
                return Err(invalid(format!(
                    "the instruments `{first}` and `{name}` both subscribe to `{topic}`, so each would get only some of its \
                     messages; give each its own group, or subscribe without one"
                )));
            }
        }
    }
    Ok(())
}

/// Returns the broker and the topics of the source that is being read.
pub(super) fn settings<P: Protocol>(context: &mut Context<'_>) -> Result<(Endpoint, Topics), Failure> {
    let is_of_instrument = context.request.source.is_of_instrument();
    let (endpoint, asked) =
        if is_of_instrument { P::of_instrument(context) } else { of_source::<P>(context) }?;
    asked.topics.iter().try_for_each(|filter| P::check_filter(filter))?;
    Ok((endpoint, asked))
}

fn of_source<P: Protocol>(context: &mut Context<'_>) -> Result<(Endpoint, Topics), Failure> {
    let Request { inquiry, step, source, .. } = context.request;
    let planned = inquiry.plan.steps.iter().find(|planned| planned.name == step);
    let id = planned.and_then(|planned| planned.action.instrument()).unwrap_or_default();
    let instrument = inquiry.plan.instruments.get(id);
    let (mut asked, tls) =
        Topics::of_source(&context.parameters()?, P::PARAMETERS, instrument).map_err(problems)?;
    asked.noting = Some(Noting {
        recent: context.pools.recent_messages.clone(),
        watch: inquiry.watch(),
        subscription: RecentMessage::subscription_of(source),
    });
    let websocket = P::websocket(context.url()).map(|url| context.secrets.text(url));
    let endpoint = Endpoint {
        websocket: websocket.transpose().map_err(|error| invalid_at("url", error))?,
        url: context.url().to_owned(),
        authority: context.authority(),
        encryption: P::encryption(scheme(context.request.source)),
        grants: context.grants(tls.certificates.as_deref(), tls.identity.as_deref())?,
        threads: context.host.threads.clone(),
    };
    Ok((endpoint, asked))
}

/// Listens for the duration of `asked.window`, and returns the rows and losses. Fails if no message gave a
/// row.
pub(crate) async fn listen_once<P: Protocol>(
    endpoint: &Endpoint,
    asked: &Topics,
    disk: DiskSlot,
) -> Result<(File, Vec<Loss>), ReadError> {
    match window::listen::<P>(endpoint, asked, disk).await? {
        (file, RowsSoFar::Rows, losses) => Ok((file, losses)),
        // After a loss, fail without a retry, because a later window could not recover the lost messages.
        (_, so_far, losses) => Err(ReadError {
            failure: losses
                .first()
                .map_or_else(|| no_rows(endpoint, asked, so_far), |loss| failed(sentence(&loss.cause))),
            losses,
        }),
    }
}

async fn messages<P: Protocol>(
    context: &Context<'_>,
    listeners: &Listeners,
    endpoint: &Endpoint,
    asked: &Topics,
    round: u32,
) -> Result<Output, ReadError> {
    let Request { inquiry, step, timeout, .. } = context.request;
    if asked.window >= timeout {
        return Err(invalid(format!(
            "`window` is longer than an attempt may take, which is {} s; `execution.retry_policy.timeout` says how long",
            timeout.as_secs()
        ))
        .into());
    }
    let plan = &inquiry.plan;
    let parameters = asked.decoder.file_parameters();
    let Some(position) =
        plan.steps.iter().position(|planned| planned.name == step && keeps_listening(plan, planned))
    else {
        if asked.fixed_id.is_some() {
            refuse_shared_id(plan)?;
        }
        let (file, losses) = listen_once::<P>(endpoint, asked, context.disk_slot.clone()).await?;
        return Ok(Output::Spooled { file, name: NAME, parameters, losses });
    };
    let (listener, leaving) = listeners.of(context, position, asked);
    let connected = listener.connect::<P>(context, (endpoint, asked)).await;
    let is_first = round == 0 && listener.begun_by == inquiry.id;
    if is_first && connected.is_ok() {
        let _ = tokio::time::timeout(asked.window, listener.subscriber.has_enough.cancelled()).await;
    }
    let handover = match leaving {
        Some(leaving) => listener.close::<P>((endpoint, asked), leaving).await,
        None => None,
    };
    let (rows, so_far, mut losses) = listener.take(context, (inquiry.id.clone(), position)).await?;
    losses.extend(handover);
    // Rows that arrived before the connection broke still count.
    if rows.is_empty() {
        if let Err(failure) = connected {
            return Err(ReadError { failure, losses });
        }
        // A later round may be empty, because messages may be rarer than rounds. The finding reports how long an instrument
        // has been silent.
        if is_first || matches!(so_far, RowsSoFar::Unused(_)) {
            return Err(ReadError { failure: no_rows(endpoint, asked, so_far), losses });
        }
    }
    of_batches(context, rows, NAME, &parameters, losses).await
}

fn no_rows(endpoint: &Endpoint, asked: &Topics, so_far: RowsSoFar) -> Failure {
    let url = &endpoint.url;
    unavailable(match so_far {
        RowsSoFar::Retained(hint) | RowsSoFar::Unused(hint) => format!("{url}: {hint}"),
        RowsSoFar::Silence | RowsSoFar::Rows => {
            let topics = asked.topics.join("`, `");
            let seconds = asked.window.as_secs_f64();
            if topics.is_empty() {
                return unavailable(format!("{url} sent no message within {seconds} s; check `subscribe`"));
            }
            format!("{url} passed on no message of `{topics}` within {seconds} s")
        }
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn two_instruments_of_a_watch_must_not_divide_a_shared_subscription() {
        for (other_topic, is_refused) in
            [("$share/lab/tank", true), ("$share/other/tank", false), ("tank", false)]
        {
            let mut plan = inquisitor_testing::plan(", probeInterval: 1s", "");
            let template = std::mem::take(&mut plan.instruments).values().next().unwrap().clone();
            for (id, topic) in [("a", "$share/lab/tank"), ("b", other_topic)] {
                let parameters = [("topics".to_owned(), json!([topic]))].into_iter().collect();
                let mut instrument = template.clone();
                instrument.source = Some(Substrate::Stream { url: "mqtt://broker".to_owned(), parameters });
                plan.instruments.insert(id.into(), instrument);
            }
            let own = plan.instruments["a"].source.as_ref().unwrap();
            assert_eq!(refuse_shared_group(&plan, own).is_err(), is_refused, "{other_topic}");
        }
    }
}
