//! Lists the sensors of all watches as the rows of a table.

use std::cmp::{Ordering, Reverse};
use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;

use inquisitor_access::error::Result;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_conductor::Summary;
use inquisitor_values::{Labels, Timestamp};

use super::board::{self, Gauge};
use super::plan;
use super::search::{Search, natural_order};
use super::watches;
use crate::state::App;

/// One instrument of a watch.
pub struct Sensor {
    /// The newest inquiry of the watch.
    pub watch: Arc<Summary>,
    /// The instrument's id.
    pub id: String,
    /// The name by which people know it.
    pub name: String,
    /// Its labels, with those of its watch.
    pub labels: Labels,
    /// The value in the worst state among those that it gives or contributes to, or `None` before its first reading.
    pub gauge: Option<Gauge>,
    /// When its next calibration is due.
    pub due: Option<Timestamp>,
}

/// A column by which the table can be sorted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Column {
    /// The sensor's name.
    Name,
    /// The name of its watch.
    Watch,
    /// Its latest value.
    Value,
    /// Its state, the worst first.
    State,
    /// Its lower limit, and then its upper limit.
    Limits,
    /// The time of its latest reading, the oldest first.
    Read,
    /// The date of its next calibration, the earliest first.
    Due,
}

/// Returns the number of sensors that a search finds, and those at the `shown` positions in the order of a column. The list
/// is never cached, so it shows an edit at once.
pub async fn list(
    app: &App,
    principal: &Principal,
    search: &Search,
    column: Column,
    shown: Range<usize>,
) -> Result<(usize, Vec<Sensor>)> {
    app.gate.require(principal, Action::InquiryRead).await?;
    let mut seen = watches::seen(app, principal).await?;
    seen.retain(|watch| search.has_watch(&watch.manifest_id));
    let seen = Vec::from_iter(seen.into_iter().map(Arc::new));
    let mut all = Vec::new();
    for (latest, watch) in board::of_all(app, &seen).await?.into_iter().zip(&seen) {
        all.extend(of_watch(app, watch, latest.unwrap_or_default().gauges).await?);
    }
    all.retain(|sensor| search.labels.selects(&sensor.labels));
    all.retain(|one| {
        search
            .finds(&one.watch, &[&one.name, &one.id, one.gauge.as_ref().map_or("", |gauge| &gauge.quantity)])
    });
    let number =
        |one: &Sensor, pick: fn(&Gauge) -> Option<f64>| one.gauge.as_ref().and_then(pick).unwrap_or(f64::MAX);
    let by = |pick, one: &Sensor, other: &Sensor| -> Ordering {
        number(one, pick).total_cmp(&number(other, pick))
    };
    match column {
        Column::Watch => {}
        Column::Name => all.sort_by_cached_key(|one| natural_order(&one.name)),
        Column::Value => all.sort_by(|one, other| by(|gauge| gauge.number, one, other)),
        Column::State => all.sort_by_key(|one| Reverse(one.gauge.as_ref().map(|gauge| gauge.state))),
        Column::Limits => {
            all.sort_by(|one, other| {
                by(|gauge| gauge.min, one, other).then(by(|gauge| gauge.max, one, other))
            });
        }
        Column::Read => all.sort_by_key(|one| one.gauge.as_ref().and_then(|gauge| gauge.read)),
        Column::Due => all.sort_by_key(|one| one.due.unwrap_or(Timestamp::MAX)),
    }
    let found = all.len();
    let mut page = Vec::from_iter(all.into_iter().skip(shown.start).take(shown.len()));
    board::refresh(app, seen.len(), page.iter_mut().filter_map(|one| one.gauge.as_mut()).collect()).await?;
    Ok((found, page))
}

/// Returns the sensors of one watch, in the order of their names.
async fn of_watch(app: &App, watch: &Arc<Summary>, mut gauges: Vec<Gauge>) -> Result<Vec<Sensor>> {
    let planned = plan::facts(app, &watch.id).await?;
    // The last gauge of an instrument is the one that stays in the map.
    gauges.sort_by_key(|gauge| gauge.state);
    let mut by_instrument: HashMap<&str, &Gauge> = HashMap::new();
    for gauge in &gauges {
        by_instrument.insert(&gauge.instrument, gauge);
        by_instrument.extend(gauge.inputs.iter().map(|id| (id.as_str(), gauge)));
    }
    let mut sensors = Vec::new();
    for (id, name) in &planned.names {
        let due = planned.calibrations_due.iter().filter(|(own, _)| own == id).map(|(_, due)| *due).min();
        sensors.push(Sensor {
            watch: watch.clone(),
            id: id.clone(),
            name: name.clone(),
            labels: planned.labels.of_subject(id).clone(),
            gauge: by_instrument.remove(id.as_str()).cloned(),
            due,
        });
    }
    sensors.sort_by_cached_key(|one| natural_order(&one.name));
    Ok(sensors)
}
