//! The stored form of rounds.

use inquisitor_model::loss::Loss;
use inquisitor_model::reading::Observed;
use inquisitor_values::{InstrumentId, Timestamp};
use serde::{Deserialize, Serialize};

use super::BlockError;
use super::columns::{Budget, Column, Rising, Steady, Table};
use super::readings::{ReadingsWriter, StoredReadings};
use crate::block::{Delivery, Origin, Round, Trouble};

#[derive(Serialize, Deserialize)]
pub(super) struct StoredRounds {
    kinds: Vec<Kind>,
    /// Each round's index in `kinds`.
    kind_of: Vec<usize>,
    numbers: Rising,
    started: Rising,
    /// The next three times are nanoseconds after `started`.
    ended: Steady,
    previous_due: Steady,
    dates: Steady,
    /// The deliveries of the rounds whose kind has [`DeliveryKind::Other`].
    deliveries: Vec<Delivery>,
    readings: StoredReadings,
}

/// What many rounds of a step have in common.
#[derive(PartialEq, Serialize, Deserialize)]
struct Kind {
    instrument: InstrumentId,
    step: String,
    origin: Origin,
    delivery: DeliveryKind,
    is_backlog: bool,
    failure: Option<String>,
    has_rejected_rows: bool,
    is_cut_off: bool,
    /// The losses and the trouble as JSON, because their types gain fields. Empty if the round has neither.
    problems: Vec<u8>,
    readings: usize,
    series: usize,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
enum DeliveryKind {
    None,
    /// The source has delivered exactly the round's readings.
    OfReadings,
    Other,
}

type Problems = (Vec<Loss>, Option<Box<Trouble>>);

impl StoredRounds {
    pub(super) fn of(rounds: Vec<Round>) -> Result<Self, BlockError> {
        let offsets = |time: fn(&Round) -> Timestamp| {
            let offset = |round| time(round).as_nanos().wrapping_sub(round.started.as_nanos());
            Steady::of(rounds.iter().map(offset).collect())
        };
        let ended = offsets(|round| round.ended);
        let previous_due = offsets(|round| round.previous_due);
        let dates = offsets(|round| round.observed.time);
        let numbers =
            Rising::of(rounds.iter().map(|round| Timestamp::from_nanos(round.number.into())).collect());
        let started = Rising::of(rounds.iter().map(|round| round.started).collect());

        let mut kinds = Table::new();
        let mut kind_of = Vec::with_capacity(rounds.len());
        let mut deliveries = Vec::new();
        let mut readings = ReadingsWriter::new();
        for round in rounds {
            let Observed { instrument, step, observation, .. } = round.observed;
            let delivery = match round.delivery {
                None => DeliveryKind::None,
                Some(delivery) if delivery == Delivery::of(&observation) => DeliveryKind::OfReadings,
                Some(delivery) => {
                    deliveries.push(delivery);
                    DeliveryKind::Other
                }
            };
            let mut problems = Vec::new();
            if !round.losses.is_empty() || round.trouble.is_some() {
                problems = serde_json::to_vec(&(round.losses, round.trouble))?;
            }
            kind_of.push(kinds.index(Kind {
                instrument,
                step,
                origin: round.origin,
                delivery,
                is_backlog: round.is_backlog,
                failure: round.failure,
                has_rejected_rows: round.has_rejected_rows,
                is_cut_off: round.is_cut_off,
                problems,
                readings: observation.readings.len(),
                series: observation.series.len(),
            })?);
            readings.add(observation)?;
        }
        let readings = readings.finish();
        Ok(Self {
            kinds: kinds.values,
            kind_of,
            numbers,
            started,
            ended,
            previous_due,
            dates,
            deliveries,
            readings,
        })
    }

    pub(super) fn into_rounds(self, budget: &mut Budget) -> Result<Vec<Round>, BlockError> {
        let mut numbers = self.numbers.unpack();
        let mut starts = self.started.unpack();
        let mut ends = self.ended.unpack();
        let mut previous_dues = self.previous_due.unpack();
        let mut dates = self.dates.unpack();
        let mut deliveries = Column::from(self.deliveries);
        let mut readings = self.readings.reader();

        budget.spend(self.kind_of.len() * size_of::<Round>())?;
        let mut rounds = Vec::with_capacity(self.kind_of.len());
        for index in self.kind_of {
            let kind = self.kinds.get(index).ok_or(BlockError::Columns)?;
            budget.spend(kind.text_bytes())?;
            let started = starts.next()?;
            let at = |offset: i64| Timestamp::from_nanos(started.as_nanos().wrapping_add(offset));
            let observation = readings.next(kind.readings, kind.series, budget)?;
            let delivery = match kind.delivery {
                DeliveryKind::None => None,
                DeliveryKind::OfReadings => Some(Delivery::of(&observation)),
                DeliveryKind::Other => Some(deliveries.next()?),
            };
            let (losses, trouble): Problems = if kind.problems.is_empty() {
                Problems::default()
            } else {
                serde_json::from_slice(&kind.problems)?
            };
            rounds.push(Round {
                observed: Observed {
                    instrument: kind.instrument.clone(),
                    step: kind.step.clone(),
                    time: at(dates.next()?),
                    observation,
                },
                number: u32::try_from(numbers.next()?.as_nanos()).map_err(|_| BlockError::Columns)?,
                origin: kind.origin,
                started,
                ended: at(ends.next()?),
                previous_due: at(previous_dues.next()?),
                delivery,
                is_backlog: kind.is_backlog,
                failure: kind.failure.clone(),
                has_rejected_rows: kind.has_rejected_rows,
                is_cut_off: kind.is_cut_off,
                losses,
                trouble,
            });
        }
        Ok(rounds)
    }
}

impl Kind {
    fn text_bytes(&self) -> usize {
        self.instrument.len()
            + self.step.len()
            + self.failure.as_ref().map_or(0, String::len)
            + self.problems.len()
    }
}
