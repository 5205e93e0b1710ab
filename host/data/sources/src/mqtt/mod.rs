//! Receives messages from an MQTT broker, for a `stream` source and for the `mqtt` instrument.

mod client;
mod filter;
mod instrument;
mod packet;
mod values;

use std::sync::Arc;

use futures::future::BoxFuture;
use inquisitor_manifest::spec::{Parameters, Substrate};
use inquisitor_model::loss::Loss;
use inquisitor_net::Grants;
use inquisitor_substrate::batch::Source;
use inquisitor_substrate::file::{Opened, Origin};
use inquisitor_values::Failure;

pub(crate) use self::client::Client;
use crate::connector::Registration;
use crate::context::Host;
use crate::disk_slot::DiskSlot;
use crate::failure::unavailable;
use crate::shared::broker::{Broker, NAME, Viewer, listen_once, preview};

inventory::submit!(Registration::of::<Broker<Client>>());

/// Connects to the broker that an instrument's parameters name, and collects messages for the duration of its
/// `window` parameter. This is for calls outside an inquiry. `grants` are the instrument's grants.
///
/// # Errors
/// Returns the same failure that a step would record.
pub async fn listen_for_instrument(
    url: &str,
    parameters: &Parameters,
    grants: Grants,
) -> Result<(Arc<dyn Source>, Vec<Loss>), Failure> {
    let (endpoint, asked) = instrument::of_call(url, parameters, grants)?;
    let (file, losses) =
        listen_once::<Client>(&endpoint, &asked, DiskSlot::default()).await.map_err(|error| error.failure)?;
    let opened = Opened::new(file, NAME, Origin::Live);
    let rows = inquisitor_substrate::read(opened, &asked.decoder.file_parameters(), None);
    Ok((rows.map_err(unavailable)?, losses))
}

/// Subscribes to a source for a preview. The source's secrets must already be resolved. The inner future
/// sends the topic and the payload of each message to `viewer` until the connection breaks.
///
/// # Errors
/// If the parameters are wrong, or the broker does not accept the subscription.
pub fn preview_mqtt<'a>(
    host: &'a Host,
    source: &'a Substrate,
    grants: Grants,
    viewer: Viewer,
) -> BoxFuture<'a, Result<BoxFuture<'static, ()>, Failure>> {
    Box::pin(preview::<Client>(host, source, grants, viewer))
}
