//! The content of the log.

use inquisitor_model::loss::Loss;
use inquisitor_model::reading::{Observation, Observed};
use inquisitor_values::{Failure, Timestamp};
use serde::{Deserialize, Serialize};

/// A place in the logs of a cluster. All watches share one count, so the positions of one log have gaps.
///
/// A block takes [as many positions](Round::width) as it has readings. A site can therefore send any part of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Position(pub u64);

impl Position {
    /// Returns the position from which a reader goes on after the block at this one.
    #[must_use]
    pub fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

/// The rounds that were committed together. A host's own block has at most one round of each step. A block from a site may
/// have many, and those of each step are in their order.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Block {
    /// The rounds.
    pub rounds: Vec<Round>,
}

/// How the readings of a round were obtained.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    /// The instrument has asked its device.
    Polled,
    /// A sender or a broker has pushed the rows.
    Pushed,
    /// The rows are from a server or an uploaded file that each round reads again.
    ReadAgain,
    /// Like `ReadAgain`, for a file on the host. Somebody may correct or replace such a file between two rounds.
    HostFile,
}

impl Origin {
    /// Returns whether each round gets the source's old rows too.
    pub fn is_read_again(self) -> bool {
        matches!(self, Self::ReadAgain | Self::HostFile)
    }
}

/// The outcome of one round of one step.
#[derive(Debug, Clone, PartialEq)]
pub struct Round {
    /// The instrument, the step, and the readings that no earlier round has delivered.
    pub observed: Observed,
    /// The number of the round. Each revision of a watch counts from 0.
    pub number: u32,
    /// How the readings were obtained.
    pub origin: Origin,
    /// When the call began. The readings count as having arrived then.
    pub started: Timestamp,
    /// When the call ended.
    pub ended: Timestamp,
    /// When the round before was due. Rows that this round has lost may be as old as that.
    pub previous_due: Timestamp,
    /// What the source delivered, including its repeats. `None` if the round got no answer.
    pub delivery: Option<Delivery>,
    /// Whether the source's earlier deliveries are unknown, so that the rows may be from long before the watch.
    pub is_backlog: bool,
    /// Why the round did not complete. It may have readings all the same.
    pub failure: Option<String>,
    /// Whether the round failed on rows that had reached the host, so that a retry would fail on them too.
    pub has_rejected_rows: bool,
    /// Whether the round was skipped only because its inquiry ended.
    pub is_cut_off: bool,
    /// The data that existed but were not read.
    pub losses: Vec<Loss>,
    /// What went wrong in the call, if anything did.
    pub trouble: Option<Box<Trouble>>,
}

/// The part of a call's trace that a centre shows for its site. The trace itself stays at the site.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Trouble {
    /// How the call has failed.
    pub failure: Option<Failure>,
    /// The instrument's first warning.
    pub warning: Option<String>,
}

impl Round {
    /// Returns a poll that has completed at once, with these readings.
    pub fn of(observed: Observed) -> Self {
        Self {
            number: 0,
            origin: Origin::Polled,
            started: observed.time,
            ended: observed.time,
            previous_due: Timestamp::EPOCH,
            delivery: Some(Delivery::of(&observed.observation)),
            is_backlog: false,
            failure: None,
            has_rejected_rows: false,
            is_cut_off: false,
            losses: Vec::new(),
            trouble: None,
            observed,
        }
    }

    /// Returns the number of positions that the round takes.
    pub fn width(&self) -> u64 {
        self.observed.observation.len().max(1) as u64
    }
}

impl Block {
    /// Returns the number of readings.
    pub fn readings(&self) -> usize {
        self.rounds.iter().map(|round| round.observed.observation.len()).sum()
    }

    /// Returns when the first and the last round have ended.
    pub fn arrival(&self) -> Option<(Timestamp, Timestamp)> {
        let ends = || self.rounds.iter().map(|round| round.ended);
        ends().min().zip(ends().max())
    }

    /// Returns the dates of the first and the last reading or failure.
    pub fn span(&self) -> Option<(Timestamp, Timestamp)> {
        let dates = || {
            let failed = self.rounds.iter().filter(|round| round.failure.is_some());
            let readings = self.rounds.iter().flat_map(|round| round.observed.times());
            readings.chain(failed.map(|round| round.started))
        };
        dates().min().zip(dates().max())
    }
}

/// An outline of all rows that a source gave in one round. It identifies a file, even after rows were added to it.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize)]
pub struct Delivery {
    pub(crate) readings: usize,
    first_date: Option<Timestamp>,
    first_value: Option<f64>,
    pub(crate) earliest_date: Option<Timestamp>,
}

impl Delivery {
    /// Outlines the rows of an observation.
    pub fn of(observation: &Observation) -> Self {
        let (first_date, first_value) = match (observation.series.first(), observation.readings.first()) {
            (Some(series), _) => (series.times.first().copied(), series.values.first().copied()),
            (None, Some(reading)) => (reading.time, reading.value.as_f64()),
            (None, None) => (None, None),
        };
        let of_series = observation.series.iter().flat_map(|series| series.times.iter().copied());
        let of_readings = observation.readings.iter().filter_map(|reading| reading.time);
        let earliest_date = of_series.chain(of_readings).min();
        Self { readings: observation.len(), first_date, first_value, earliest_date }
    }

    /// Returns whether `later` comes from the same file, which was unreadable at `broken_at`. Otherwise a new file has
    /// replaced it.
    pub(crate) fn goes_on_in(&self, later: &Self, broken_at: Timestamp) -> bool {
        if self.readings == 0 {
            return later.first_date.is_some_and(|first| first < broken_at);
        }
        // A file that holds only the current value may repeat that value. So a file without dates must have grown.
        let least = self.readings + usize::from(self.first_date.is_none());
        later.readings >= least
            && (later.first_date, later.first_value) == (self.first_date, self.first_value)
    }
}
