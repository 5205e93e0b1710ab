//! The present values of watches. The leader keeps them in memory, and other members ask it for them in postcard.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_model::finding::Present;
use inquisitor_model::watch_labels::WatchLabels;
use inquisitor_values::{InstrumentId, SubjectName, TenantName, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use crate::figures::Figures;

/// Which present values a reader wants.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ValuesRequest {
    /// The owner of the watches.
    pub tenant: TenantName,
    /// The manifest id of one watch, or `None` for all.
    pub watch: Option<String>,
    /// Whether the reader will ask for the figures again. The leader then keeps them up to date for a while.
    pub follows_figures: bool,
}

/// One watch now.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WatchValues {
    /// The manifest's id.
    pub manifest_id: String,
    /// Its labels, and those of its instruments.
    pub labels: Arc<WatchLabels>,
    /// Whether it opens alarms.
    pub has_alarms: bool,
    /// The instruments that are read again and again.
    pub instruments: Vec<InstrumentValues>,
    /// The subjects of its requirements.
    pub subjects: Vec<SubjectValues>,
    /// The figures of the last finding that was computed.
    pub figures: Option<Arc<Figures>>,
    /// The number of series for which the watch has no room.
    pub refused: usize,
}

/// One instrument now.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct InstrumentValues {
    /// Its id.
    pub id: InstrumentId,
    /// Whether its last round has completed, and it has answered lately. `None` while its first answer is not yet due.
    pub is_up: Option<bool>,
    /// Whether its readings are made up.
    pub is_simulated: bool,
    /// Its calls since this leader has begun to drive the watch.
    pub calls: Calls,
    /// The time between two rounds.
    pub interval: TimeSpan,
    /// The longest time between two readings that is no silence.
    pub max_gap: TimeSpan,
    /// The date of its last reading that no axiom has excluded, or else the time of the submission.
    pub last_usable: Timestamp,
    /// Its series, sorted by quantity.
    pub series: Vec<SeriesValue>,
}

/// The calls of one instrument.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Calls {
    /// How long the last one has taken.
    pub last_duration: Option<TimeSpan>,
    /// The number of failed calls, by the name of their failure.
    pub failures: BTreeMap<String, u64>,
}

/// The latest reading of one series.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SeriesValue {
    /// The instrument's id, or the name of the channel if the quantity has several.
    pub subject: SubjectName,
    /// The name of the quantity.
    pub quantity: String,
    /// The UCUM code of the value.
    pub unit: String,
    /// The date of the reading.
    pub date: Timestamp,
    /// Whether the reading still shows the present.
    pub is_fresh: bool,
    /// `None` if the value is physically impossible.
    pub value: Option<ShownValue>,
}

/// A reading after its calibration.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ShownValue {
    /// A number that may rise and fall, or a boolean.
    Gauge(f64),
    /// A number that only counts up.
    Counter(f64),
    /// A state, or another text.
    Text(String),
}

/// One subject of one requirement now.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SubjectValues {
    /// The id of the requirement.
    pub requirement: String,
    /// The name of the subject.
    pub subject: SubjectName,
    /// Its state.
    pub present: Present,
    /// Its latest value in the requirement's unit, unless it has no data.
    pub value: Option<f64>,
}
