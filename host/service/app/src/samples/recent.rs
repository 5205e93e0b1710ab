//! Compares the probes in the latest messages of a watch with its sensors. Only the member that received a message
//! knows it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inquisitor_access::error::Result;
use inquisitor_conductor::Summary;
use inquisitor_manifest::plan::Plan;
use inquisitor_sources::RecentMessage;

use super::probes::{ProbeIds, distinct, ids_among};
use super::rows::{self, MAX_ROWS};
use super::selector::{Selector, SelectorIndex};
use crate::queries::plan::from_plan;
use crate::saved::Sample;
use crate::state::{App, off_thread};

/// The unwatched probes are kept for this many times as long as it took to find them.
const FRESH_SHARE: u32 = 20;
/// The same for the sensors with several probes. The page Now asks for those of all watches again and again.
const MIXED_FRESH_SHARE: u32 = 300;

/// One of several probes whose rows a sensor reads.
pub struct MixedProbe {
    /// What selects only this probe.
    pub ids: ProbeIds,
    /// Its latest row.
    pub sample: Sample,
    /// The cell that the sensor reads.
    pub cell: String,
}

/// The probes that send over one connection, and that no sensor reads.
pub struct Unwatched {
    /// The id of a sensor on that connection.
    pub neighbour: String,
    /// The name of each probe.
    pub names: BTreeSet<String>,
    /// The latest rows of the connection, those of these probes first.
    pub samples: Vec<Sample>,
}

/// The instruments that get the same messages, by id.
struct Connection {
    subscription: Option<Arc<str>>,
    selectors: BTreeMap<String, Option<Selector>>,
}

impl Connection {
    fn all(plan: &Plan) -> Vec<Self> {
        let mut all = BTreeMap::new();
        for (id, instrument) in &plan.instruments {
            let Some(source) = plan.source_of(instrument).filter(|source| source.is_read_once()) else {
                continue;
            };
            let subscription = RecentMessage::subscription_of(source);
            let connection =
                all.entry(subscription.clone()).or_insert(Self { subscription, selectors: BTreeMap::new() });
            connection.selectors.insert(id.to_string(), Selector::of(&instrument.parameters));
        }
        all.into_values().collect()
    }

    fn index(&self) -> SelectorIndex<'_> {
        SelectorIndex::new(self.selectors.iter().filter_map(|(id, one)| Some((id.as_str(), one.as_ref()?))))
    }

    /// Returns the rows of each message of this connection, the latest first.
    fn rows(&self, messages: &[RecentMessage]) -> Vec<Vec<Sample>> {
        let mut all = Vec::new();
        let mut count = 0;
        for message in messages.iter().filter(|message| message.subscription == self.subscription) {
            let rows = rows::received(&message.body, message.received);
            count += rows.len();
            all.push(rows);
            if count >= MAX_ROWS {
                break;
            }
        }
        all
    }

    fn mixed(&self, sensor: &str, messages: &[RecentMessage]) -> Option<Vec<MixedProbe>> {
        probes_read_by(self.selectors.get(sensor)?.as_ref()?, &self.rows(messages))
    }

    /// Returns the ids of the sensors that read several probes. This decodes the messages once for all sensors.
    fn all_mixed(&self, messages: &[RecentMessage]) -> Option<Vec<String>> {
        let rows = self.rows(messages);
        let index = self.index();
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for sample in distinct(rows.clone()) {
            for (id, _) in index.readers(&sample) {
                *counts.entry(id).or_default() += 1;
            }
        }
        let mut mixed = Vec::new();
        for (id, count) in counts {
            if count > 1
                && let Some(selector) = &self.selectors[id]
                && probes_read_by(selector, &rows).is_some()
            {
                mixed.push(id.to_owned());
            }
        }
        Some(mixed)
    }

    fn unwatched(&self, messages: &[RecentMessage]) -> Option<Unwatched> {
        let selectors: Vec<&Selector> = self.selectors.values().map(Option::as_ref).collect::<Option<_>>()?;
        let neighbour = self.selectors.keys().next()?.clone();
        let mut watched = BTreeSet::from_iter(selectors.iter().map(|one| one.ids()));
        let fields: BTreeSet<String> = watched.iter().flat_map(ProbeIds::fields).map(str::to_owned).collect();
        let mut rows = self.rows(messages);
        for sample in rows.iter_mut().flatten() {
            sample.further_ids.extend(sample.cells.iter().filter_map(|(name, _)| fields.get(name)).cloned());
        }
        let samples = distinct(rows);
        let index = self.index();
        let read = Vec::from_iter(samples.iter().map(|sample| {
            BTreeSet::from_iter(index.readers(sample).into_iter().map(|(_, cell)| sample.ids(cell)))
        }));
        watched.extend(read.iter().flatten().cloned());
        let by_value = BTreeMap::from_iter(selectors.iter().map(|one| (one.value(), one)));

        let mut found = Unwatched { neighbour, names: BTreeSet::new(), samples: Vec::new() };
        let mut others = Vec::new();
        for (sample, read) in samples.into_iter().zip(read) {
            // A watched device also sends other values, such as its battery's.
            let mut probes = sample.all_ids();
            probes.retain(|ids| !watched.contains(ids) && !watched.iter().any(|known| ids.is_part_of(known)));
            if read.is_empty() {
                let usual =
                    by_value.values().filter_map(|one| one.value_in(&sample)).map(|cell| sample.ids(cell));
                probes.extend(usual.filter(|ids| !ids.0.is_empty() && !watched.contains(ids)));
            }
            found.names.extend(probes.iter().map(ProbeIds::name));
            if probes.is_empty() {
                others.push(sample);
            } else {
                found.samples.push(sample);
            }
        }
        found.samples.extend(others);
        if found.names.is_empty() { None } else { Some(found) }
    }
}

/// Returns the probes that a sensor reads among the rows of some messages, if there are several.
fn probes_read_by(selector: &Selector, messages: &[Vec<Sample>]) -> Option<Vec<MixedProbe>> {
    let rows = messages
        .iter()
        .map(|rows| rows.iter().filter(|sample| selector.cell(sample).is_some()).cloned().collect());
    let samples = distinct(rows);
    let cell = selector.cell(samples.first()?)?;
    let samples = Vec::from_iter(samples.iter().filter(|sample| sample.is_value(cell)));
    let mut probes = BTreeMap::new();
    for (ids, sample) in ids_among(&samples, cell).into_iter().zip(samples) {
        probes.entry(ids.clone()).or_insert_with(|| MixedProbe {
            ids,
            sample: sample.clone(),
            cell: cell.to_owned(),
        });
    }
    if probes.len() > 1 { Some(probes.into_values().collect()) } else { None }
}

async fn look<T: Send + 'static>(
    app: &App,
    watch: &Summary,
    find: impl Fn(&Connection, &[RecentMessage]) -> Option<T> + Send + 'static,
) -> Result<Vec<T>> {
    let messages = app.execution.executor.sources().recent_messages().of(&watch.watch());
    if messages.is_empty() {
        return Ok(Vec::new());
    }
    let connections = from_plan(app, &watch.id, |plan| Connection::all(&plan)).await?.unwrap_or_default();
    off_thread(move || connections.iter().filter_map(|one| find(one, &messages)).collect()).await
}

/// Returns the probes whose rows a sensor reads, if there are several.
pub async fn mixed(app: &App, watch: &Summary, sensor: &str) -> Result<Vec<MixedProbe>> {
    let sensor = sensor.to_owned();
    Ok(look(app, watch, move |connection, messages| connection.mixed(&sensor, messages))
        .await?
        .pop()
        .unwrap_or_default())
}

/// Returns the probes that send to a watch, and that none of its sensors reads.
pub async fn unwatched(app: &App, watch: &Summary) -> Result<Arc<Vec<Unwatched>>> {
    app.caches.recent.get_or_make(&watch.id, FRESH_SHARE, look(app, watch, Connection::unwatched)).await
}

/// Returns the ids of a watch's sensors that read several probes.
pub async fn all_mixed(app: &App, watch: &Summary) -> Result<Vec<String>> {
    let key = format!("mixed {}", watch.id);
    Ok(app
        .caches
        .recent
        .get_or_make(&key, MIXED_FRESH_SHARE, look(app, watch, Connection::all_mixed))
        .await?
        .concat())
}
