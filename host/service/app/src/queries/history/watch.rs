//! Gives the stored readings of a watch the labels and units that a scrape gives its present values.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inquisitor_access::error::Result;
use inquisitor_codec::archive::Shape;
use inquisitor_conductor::Summary;
use inquisitor_decision::INTERVALS_SEEN;
use inquisitor_journal::figures::{Figures, InstrumentFigures};
use inquisitor_journal::present_values::WatchValues;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::reserved::Reserved;
use inquisitor_model::subject::Instruments as _;
use inquisitor_model::units::Converter;
use inquisitor_model::watch_labels::WatchLabels;
use inquisitor_values::{TimeSpan, WatchId};

use super::protocol::Label;
use crate::queries::measurements::{COUNTER_NAME, READING_NAME, stored_figures};
use crate::queries::recent;
use crate::state::App;

/// The identity of a time series within its watch.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key {
    pub(super) instrument: String,
    channel: Option<String>,
    quantity: String,
    unit: String,
    is_counter: bool,
}

pub(super) struct Watch {
    id: WatchId,
    plan: Plan,
    labels: WatchLabels,
    figures: Option<Arc<Figures>>,
    /// By instrument.
    max_gaps: BTreeMap<String, TimeSpan>,
    /// The channels that are known, by instrument and quantity.
    channels: BTreeMap<(String, String), BTreeSet<String>>,
    /// The instruments and quantities that have several channels, although a range may have only one of them.
    with_several: BTreeSet<(String, String)>,
}

impl Watch {
    pub(super) async fn load(app: &App, newest: &Summary, present: Option<&WatchValues>) -> Result<Self> {
        let plan = recent::plan(app, &newest.id).await?;
        let figures = match present.and_then(|values| values.figures.clone()) {
            Some(figures) => Some(figures),
            None => stored_figures(app, &newest.id).await?,
        };
        let mut max_gaps = BTreeMap::new();
        for (id, planned) in &plan.instruments {
            let judged = figures.as_ref().and_then(|figures| figures.instruments.get(id.as_str()));
            // A finding has no record of an instrument with only imported readings.
            let covering = plan.requirements.iter().filter(|asked| {
                asked.instruments.is_empty() || asked.instruments.iter().any(|own| id == own)
            });
            let stated = || covering.filter_map(|asked| asked.max_gap).min();
            let by_default = planned.probe_interval.map(|interval| interval * INTERVALS_SEEN);
            let max_gap = judged.and_then(InstrumentFigures::shortest_gap).or_else(stated).or(by_default);
            max_gaps.insert(id.to_string(), max_gap.unwrap_or(TimeSpan::ZERO));
        }
        let mut with_several = BTreeSet::new();
        for instrument in present.iter().flat_map(|values| &values.instruments) {
            let max_gap = max_gaps.entry(instrument.id.to_string()).or_default();
            *max_gap = instrument.max_gap.max(*max_gap);
            for series in instrument.series.iter().filter(|series| series.subject != instrument.id.as_str()) {
                with_several.insert((instrument.id.to_string(), series.quantity.clone()));
            }
        }
        let labels = WatchLabels::of(&plan);
        Ok(Self {
            id: newest.watch(),
            plan,
            labels,
            figures,
            max_gaps,
            channels: BTreeMap::new(),
            with_several,
        })
    }

    pub(super) fn instrument_of<'n>(&self, subject: &'n str) -> &'n str {
        self.plan.instrument_of(subject)
    }

    pub(super) fn longest_gap(&self) -> TimeSpan {
        self.max_gaps.values().copied().max().unwrap_or(TimeSpan::ZERO)
    }

    pub(super) fn max_gap(&self, instrument: &str) -> TimeSpan {
        self.max_gaps.get(instrument).copied().unwrap_or(TimeSpan::ZERO)
    }

    /// Returns the time series of stored readings, and how to convert them to its unit.
    pub(super) fn key_of(&mut self, shape: &Shape) -> (Key, Option<Converter>) {
        let series = shape.series();
        let reserved = Reserved(&shape.attributes);
        if let Some(channel) = series.channel {
            let names = (series.instrument.to_string(), shape.quantity.clone());
            let known = self.channels.entry(names.clone()).or_default();
            known.insert(channel.to_owned());
            if known.len() > 1 || reserved.channel_count() > 1 || reserved.first_channel().is_some() {
                self.with_several.insert(names);
            }
        }
        let usual_unit = self.figures.as_ref().and_then(|figures| figures.units.get(&shape.quantity));
        let converter = usual_unit.and_then(|unit| Converter::between(&shape.unit, unit).ok());
        let key = Key {
            instrument: series.instrument.to_string(),
            channel: series.channel.map(str::to_owned),
            quantity: shape.quantity.clone(),
            unit: usual_unit.filter(|_| converter.is_some()).unwrap_or(&shape.unit).clone(),
            is_counter: reserved.is_counter() || self.plan.is_counter(series.instrument, &shape.quantity),
        };
        (key, converter)
    }

    /// Returns the labels of a time series, sorted by name. A single channel goes by its instrument's id, so the result holds only
    /// once all readings have been through [`Self::key_of`].
    pub(super) fn labels(&self, key: &Key) -> Vec<Label> {
        self.labels_as(key, self.with_several.contains(&(key.instrument.clone(), key.quantity.clone())))
    }

    pub(super) fn labels_as(&self, key: &Key, is_one_of_several: bool) -> Vec<Label> {
        let subject = match &key.channel {
            Some(channel) if is_one_of_several => self.plan.channel_name(&key.instrument, channel),
            _ => key.instrument.as_str().into(),
        };
        let mut labels = vec![
            ("__name__", if key.is_counter { COUNTER_NAME } else { READING_NAME }),
            ("inquiry", &self.id.id),
            ("instrument", &subject),
            ("quantity", &key.quantity),
            ("tenant", &self.id.tenant),
            ("unit", &key.unit),
        ];
        labels.extend(self.labels.of_subject(&key.instrument).iter());
        labels.sort_unstable();
        labels
            .into_iter()
            .map(|(name, value)| Label { name: name.to_owned(), value: value.to_owned() })
            .collect()
    }
}
