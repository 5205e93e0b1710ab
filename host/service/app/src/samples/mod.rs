//! Keeps a recent message of each probe while a user adds a sensor. The messages are saved in the
//! replicated state, so that every member can show them.

mod arrivals;
mod cells;
mod clock;
mod contacts;
mod names;
mod probes;
mod recent;
mod rows;
mod selector;
mod unread;

use std::collections::{BTreeMap, HashSet};

use bytes::Bytes;
use futures::future::BoxFuture;
use inquisitor_access::error::Result;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_conductor::Conductor;
use inquisitor_journal::saved::{MAX_SAVED_BYTES, Saved, SavedKind};
use inquisitor_journal::{Command, Journal as _};
use inquisitor_manifest::digest;
use inquisitor_values::{TenantName, Timestamp, WatchId};
use serde_json::json;

pub use self::clock::{Clock, USUAL_DELAY, zone_of};
pub use self::names::leaf;
pub use self::probes::{ProbeIds, ids_among};
pub use self::recent::{MixedProbe, Unwatched, all_mixed, mixed, unwatched};
use self::rows::MAX_CELL;
pub(crate) use self::rows::of_document;
pub use self::selector::Selector;
pub use self::unread::{StoredReadings, Unread, unread};
use crate::saved::{Sample, SensorDraft};
use crate::state::{App, off_thread};

/// The maximum number of samples for one channel. A channel is a stream of messages that the form for adding
/// a sensor listens to. `MAX_OF_TENANT` is the maximum for one tenant.
pub const MAX_SAMPLES: usize = 250;
const MAX_OF_TENANT: usize = 750;

/// Returns the name of the channel for the rows that are pushed to a manifest. The latest sensor draft that
/// waits for these rows is saved under the same name.
pub fn pushed_channel(manifest_id: &str) -> String {
    digest(manifest_id.as_bytes())[..32].to_owned()
}

/// Returns the draft that is currently waiting for the rows that are pushed to a manifest.
pub fn awaited(app: &App, watch: &WatchId) -> Result<Option<SensorDraft>> {
    let draft = app.conductor.saved::<SensorDraft>(&watch.tenant, &pushed_channel(&watch.id))?;
    Ok(draft.filter(|draft| Timestamp::now() < draft.listens_until))
}

/// A sensor that is being added.
pub struct SampledDraft {
    /// What the user has entered so far.
    pub draft: Saved<SensorDraft>,
    /// Its samples in order of their first arrival, so that a new sample does not move the buttons that are already on the page.
    pub samples: Vec<Saved<Sample>>,
}

/// Returns the draft with this name, or `None` if it has expired or the principal does not see its watch.
pub async fn find_draft(app: &App, principal: &Principal, name: &str) -> Result<Option<SampledDraft>> {
    app.gate.require(principal, Action::InquirySubmit).await?;
    let mut drafts = app.conductor.all_saved::<SensorDraft>(principal.sees())?.into_iter();
    let found = drafts.find(|one| {
        one.name == name && principal.sees_manifest(&WatchId::new(&one.tenant, &one.value.watch.0))
    });
    let Some(draft) = found else { return Ok(None) };
    let mut samples = app.conductor.all_saved::<Sample>(Some(&draft.tenant))?;
    samples.retain(|one| one.name.starts_with(&draft.value.channel));
    samples.sort_by_key(|one| one.value.arrivals.map_or(one.at, |arrivals| arrivals.first));
    Ok(Some(SampledDraft { draft, samples }))
}

/// Saves the rows of a pushed message as samples of the draft that [`awaited`] has returned.
pub fn keep_pushed<'a>(
    app: &'a App,
    tenant: &'a TenantName,
    draft: &'a SensorDraft,
    body: Bytes,
) -> BoxFuture<'a, Result<()>> {
    Box::pin(keep_rows(&app.conductor, tenant, draft, None, body))
}

/// Decodes a message, and saves its rows as samples with [`keep`].
pub(crate) async fn keep_rows(
    conductor: &Conductor,
    tenant: &TenantName,
    draft: &SensorDraft,
    topic: Option<String>,
    body: Bytes,
) -> Result<()> {
    let now = Timestamp::now();
    let rows = off_thread(move || probes::distinct([rows::received(&body, now)])).await?.into_iter();
    keep(conductor, tenant, draft, rows.map(|sample| Sample { topic: topic.clone(), ..sample }).collect())
        .await
}

/// Saves the samples that come from a new probe, or whose values differ from those of the samples
/// that are already saved. The others renew their saved sample from time to time.
pub(crate) async fn keep(
    conductor: &Conductor,
    tenant: &TenantName,
    draft: &SensorDraft,
    samples: Vec<Sample>,
) -> Result<()> {
    let channel = &draft.channel;
    let mut new = BTreeMap::new();
    let mut changes = Vec::new();
    let mut looked_up = HashSet::new();
    for mut sample in samples {
        let mut bytes = 0;
        sample.cells.retain(|(name, text)| name.len().max(text.len()) <= MAX_CELL);
        sample.cells.retain(|cell| {
            bytes += json!(cell).to_string().len();
            bytes < MAX_SAVED_BYTES / 2
        });
        let name = format!("{channel}{}", &digest(sample.kind().as_bytes())[..16]);
        if !looked_up.insert(name.clone()) {
            continue;
        }
        if let Some(saved) = conductor.saved::<Sample>(tenant, &name)? {
            if let Some(renewed) = sample.renewing(saved, draft.listens_since) {
                changes.push(Command::save(tenant, &name, &renewed));
            }
        } else if new.len() < MAX_SAMPLES {
            new.insert(name, sample);
        }
    }
    if !new.is_empty() {
        let saved = conductor.all_saved::<Sample>(Some(tenant))?.into_iter();
        let (own, mut others): (Vec<_>, Vec<_>) = saved.partition(|one| one.name.starts_with(channel));
        others.sort_by_key(|one| std::cmp::Reverse(one.at));
        for old in others.iter().skip(MAX_OF_TENANT - MAX_SAMPLES) {
            changes.push(Command::discard(SavedKind::Sample, tenant, &old.name));
        }
        for (name, sample) in new.iter().take(MAX_SAMPLES.saturating_sub(own.len())) {
            changes.push(Command::save(tenant, name, sample));
        }
    }
    let proposals = Vec::from_iter(changes.into_iter().map(|change| conductor.propose(change)));
    Ok(futures::future::try_join_all(proposals).await.map(drop)?)
}
