//! Shows a broker's raw messages, before a manifest defines how to decode them.

use bytes::Bytes;
use futures::future::BoxFuture;
use inquisitor_manifest::spec::Substrate;
use inquisitor_net::{Grants, Trust};
use inquisitor_values::Failure;
use tokio::sync::mpsc;

use super::endpoint::Endpoint;
use super::heard::takes_copy;
use super::parameters::Topics;
use super::protocol::Protocol;
use super::subscription::Subscription;
use crate::connector::scheme;
use crate::context::Host;
use crate::failure::{invalid, problems};

/// The size of the largest message that is shown, in bytes.
const MAX_SHOWN: usize = 32 << 10;

/// A channel that receives the topic and the payload of each message. Messages are dropped while the channel
/// is full.
pub(crate) type Viewer = mpsc::Sender<(String, Bytes)>;

/// Subscribes to the source's topics. The returned future sends each message to `viewer` until the connection
/// breaks.
pub(crate) async fn preview<P: Protocol>(
    host: &Host,
    source: &Substrate,
    mut grants: Grants,
    viewer: Viewer,
) -> Result<BoxFuture<'static, ()>, Failure> {
    let mut parameters = source.parameters().clone();
    let authority = source.authority().unwrap_or_default();
    parameters.insert("types".to_owned(), serde_json::json!({ "value": "number" }));
    let (asked, tls) = Topics::of_source(&parameters, P::PARAMETERS, None).map_err(problems)?;
    grants.trust.extend(
        tls.certificates.map(|own| Trust::new(authority.clone(), &own, None)).transpose().map_err(invalid)?,
    );
    let endpoint = Endpoint {
        url: source.url().unwrap_or_default().to_owned(),
        websocket: source.url().and_then(P::websocket).map(str::to_owned),
        authority,
        encryption: P::encryption(scheme(source)),
        grants,
        threads: host.threads.clone(),
    };
    let asked = Topics { max_message: MAX_SHOWN, ..asked };
    let mut subscription = Subscription::<P>::open(&endpoint, &asked).await?;
    Ok(Box::pin(async move {
        while let Ok(received) = subscription.next().await {
            if let Some(message) = received.message.filter(|message| takes_copy::<P>(&asked.topics, message))
                && let Some(payload) = message.payload
            {
                let _ = viewer.try_send((message.topic, payload));
            }
        }
    }))
}
