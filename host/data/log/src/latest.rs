//! The reader that keeps the latest reading of each series, and the outcome of each instrument's latest round.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use inquisitor_model::reading::{CLOCK_TOLERANCE, Value};
use inquisitor_model::reserved::Reserved;
use inquisitor_values::text::shorten;
use inquisitor_values::{InstrumentId, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use crate::block::{Origin, Round};

/// Plugins choose their quantities and channels, so the series of a watch need a bound.
const MAX_SERIES: usize = 20_000;
/// An instrument may have this many series beyond that bound, so that no other instrument can crowd it out.
const OWN_SERIES: usize = 32;
/// The longest name of a quantity, a channel or a unit, in bytes.
const MAX_NAME_BYTES: usize = 256;
/// A longer text is cut.
const MAX_TEXT_LENGTH: usize = 128;
/// The most different texts of one series. Prometheus keeps a time series for each.
const MAX_TEXTS: usize = 64;
/// Stands for each further text.
const OTHER_TEXT: &str = "(other)";
/// The number of intervals whose median is the usual one. A single outage does not change that.
const INTERVALS: usize = 5;

/// The state of the reader, which is also its checkpoint.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Latest {
    instruments: BTreeMap<InstrumentId, LatestOfInstrument>,
    series: usize,
}

/// What the log says about one instrument now.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct LatestOfInstrument {
    /// Sorted by quantity, and then by channel.
    pub series: Vec<LatestOfSeries>,
    /// When its last round has ended, and whether that has failed.
    pub last_round: Option<(Timestamp, bool)>,
    /// When its device or sender has last answered.
    pub answered: Option<Timestamp>,
    /// The number of series in its last round for which there was no room.
    #[serde(skip)]
    pub refused: usize,
}

/// The reading of a series that has the latest date.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LatestOfSeries {
    /// The name of the quantity.
    pub quantity: String,
    /// The channel, or `None` for the instrument as a whole.
    pub channel: Option<String>,
    /// The value as the instrument has given it. It is never a list of bytes.
    pub value: Value,
    /// Its UCUM code.
    pub unit: String,
    /// A reading that is dated ahead counts at its arrival.
    pub date: Timestamp,
    /// Whether the plugin says that the quantity is a counter.
    pub is_counter: bool,
    /// Whether the plugin says that it has made the value up.
    pub is_simulated: bool,
    /// Whether the plugin says that the quantity has further channels.
    pub is_one_of_several: bool,
    /// The latest differences between two dates, oldest first.
    intervals: Vec<TimeSpan>,
    /// The hashes of the different texts so far.
    #[serde(skip)]
    texts: Vec<u64>,
    /// Whether the plugin has just named the channel of the readings that had none.
    #[serde(skip)]
    replaces_unnamed: bool,
}

impl Latest {
    /// Returns what one round says.
    pub fn of(round: &Round) -> Self {
        let mut own = LatestOfInstrument::default();
        // A call that is made again has no delivery and no failure.
        if !round.is_cut_off && (round.delivery.is_some() || round.failure.is_some()) {
            own.last_round = Some((round.ended, round.failure.is_some()));
        }
        // A round of a subscription or an inbox also completes while the sender is silent.
        if round.delivery.is_some_and(|delivery| round.origin != Origin::Pushed || delivery.readings > 0) {
            own.answered = Some(round.ended);
        }

        let mut add =
            |quantity: &str, unit: &str, reserved: Reserved<'_>, date: Option<Timestamp>, value: Value| {
                let mut date = date.unwrap_or(round.observed.time);
                if date > round.ended + CLOCK_TOLERANCE {
                    date = round.started;
                }
                if reserved.is_missing() {
                    return;
                }
                let Some(reading) = LatestOfSeries::new(quantity, unit, reserved, date, value) else {
                    own.refused += 1;
                    return;
                };
                match own.position(&reading) {
                    Ok(position) if reading.date >= own.series[position].date => {
                        own.series[position] = reading;
                    }
                    Ok(_) => {}
                    Err(position) if own.series.len() < MAX_SERIES => own.series.insert(position, reading),
                    Err(_) => own.refused += 1,
                }
            };
        for reading in &round.observed.observation.readings {
            let value = match &reading.value {
                Value::Bytes(_) => continue,
                Value::Text(text) => Value::Text(shorten(text, MAX_TEXT_LENGTH)),
                other => other.clone(),
            };
            add(&reading.quantity, &reading.unit, Reserved(&reading.attributes), reading.time, value);
        }
        for series in &round.observed.observation.series {
            let Some(last) = (0..series.values.len()).max_by_key(|row| series.times.get(*row)) else {
                continue;
            };
            let value = Value::Number(series.values[last]);
            add(
                &series.quantity,
                &series.unit,
                Reserved(&series.attributes),
                series.times.get(last).copied(),
                value,
            );
        }
        Self { series: own.series.len(), instruments: [(round.observed.instrument.clone(), own)].into() }
    }

    /// Takes what `other` knows and this reader does not. `now` is the host's calendar.
    pub fn merge(&mut self, other: Self, now: Timestamp) {
        // What lies in the future is from before the host's clock was set back, and must not outlast the new readings.
        let replaces = |new: Timestamp, old: Timestamp| {
            let is_ahead = |time: Timestamp| time > now + CLOCK_TOLERANCE;
            if is_ahead(new) == is_ahead(old) { new >= old } else { is_ahead(old) }
        };
        for (id, news) in other.instruments {
            let own = self.instruments.entry(id).or_default();
            if news
                .last_round
                .is_some_and(|(new, _)| own.last_round.is_none_or(|(old, _)| replaces(new, old)))
            {
                own.last_round = news.last_round;
            }
            if news.answered.is_some_and(|new| own.answered.is_none_or(|old| replaces(new, old))) {
                own.answered = news.answered;
            }
            own.refused = news.refused;
            self.series -= own.series.len();
            for mut reading in news.series {
                if reading.replaces_unnamed {
                    own.series.retain(|old| old.channel.is_some() || old.quantity != reading.quantity);
                }
                match own.position(&reading) {
                    Ok(position) if replaces(reading.date, own.series[position].date) => {
                        reading.follow(&mut own.series[position]);
                        own.series[position] = reading;
                    }
                    Ok(_) => {}
                    Err(position)
                        if own.series.len() < OWN_SERIES || self.series + own.series.len() < MAX_SERIES =>
                    {
                        own.series.insert(position, reading);
                    }
                    Err(_) => own.refused += 1,
                }
            }
            self.series += own.series.len();
        }
    }

    /// Returns what is known of an instrument.
    pub fn of_instrument(&self, id: &str) -> Option<&LatestOfInstrument> {
        self.instruments.get(id)
    }

    /// Forgets the instruments that do not go on, and the series without a reading since the time `since`.
    pub fn retain(&mut self, goes_on: impl Fn(&str) -> bool, since: Timestamp) {
        self.instruments.retain(|id, _| goes_on(id));
        self.series = 0;
        for own in self.instruments.values_mut() {
            own.series.retain(|series| series.date >= since);
            self.series += own.series.len();
        }
    }
}

impl LatestOfInstrument {
    fn position(&self, reading: &LatestOfSeries) -> Result<usize, usize> {
        self.series
            .binary_search_by(|own| (&own.quantity, &own.channel).cmp(&(&reading.quantity, &reading.channel)))
    }
}

impl LatestOfSeries {
    /// Returns `None` if a name is too long.
    fn new(
        quantity: &str,
        unit: &str,
        reserved: Reserved<'_>,
        date: Timestamp,
        value: Value,
    ) -> Option<Self> {
        let channel = reserved.channel();
        if [quantity, unit, channel.unwrap_or_default()].iter().any(|name| name.len() > MAX_NAME_BYTES) {
            return None;
        }
        Some(Self {
            quantity: quantity.to_owned(),
            channel: channel.map(str::to_owned),
            value,
            unit: unit.to_owned(),
            date,
            is_counter: reserved.is_counter(),
            is_simulated: reserved.change().is_some_and(|change| change.is_simulated),
            is_one_of_several: reserved.channel_count() > 1 || reserved.first_channel().is_some(),
            intervals: Vec::new(),
            texts: Vec::new(),
            replaces_unnamed: reserved.first_channel().is_some(),
        })
    }

    /// Continues the memory of the reading that this one replaces.
    fn follow(&mut self, earlier: &mut Self) {
        if self.intervals.len() < earlier.intervals.len() {
            self.intervals = std::mem::take(&mut earlier.intervals);
        }
        if self.date > earlier.date {
            self.intervals.push(self.date.since(earlier.date));
            self.intervals.drain(..self.intervals.len().saturating_sub(INTERVALS));
        }
        self.texts = std::mem::take(&mut earlier.texts);
        if let Value::Text(text) = &mut self.value {
            let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(&*text);
            match self.texts.contains(&hash) {
                true => {}
                false if self.texts.len() < MAX_TEXTS => self.texts.push(hash),
                false => OTHER_TEXT.clone_into(text),
            }
        }
    }

    /// Returns the usual time from one delivery to the next. It is zero until there are two.
    pub fn usual_interval(&self) -> TimeSpan {
        let mut sorted = self.intervals.clone();
        sorted.sort_unstable();
        sorted.get(sorted.len().saturating_sub(1) / 2).copied().unwrap_or(TimeSpan::ZERO)
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_model::reading::Reading;
    use inquisitor_model::reserved::CHANNEL;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;
    use crate::testing::{at, delivery};

    fn read(rounds: impl IntoIterator<Item = Round>) -> LatestOfInstrument {
        let mut latest = Latest::default();
        for round in rounds {
            latest.merge(Latest::of(&round), round.ended);
        }
        latest.of_instrument("fridge").unwrap().clone()
    }

    fn single(second: i64, value: Value, attributes: &[(&str, &str)]) -> Round {
        let attributes =
            attributes.iter().map(|(name, text)| ((*name).to_owned(), Value::Text((*text).to_owned())));
        let mut round = delivery(Origin::Polled, second, &[]);
        round.observed.observation.readings.push(Reading {
            quantity: "temperature".to_owned(),
            value,
            unit: "Cel".to_owned(),
            uncertainty: None,
            confidence: 1.0,
            time: None,
            attributes: attributes.collect(),
        });
        round
    }

    #[test]
    fn a_clock_that_is_ahead_or_was_set_back_does_not_freeze_the_value() {
        let ahead =
            read([delivery(Origin::Pushed, 10, &[(9000, 1.0)]), delivery(Origin::Pushed, 20, &[(20, 2.0)])]);
        let set_back = read([
            delivery(Origin::Polled, 9000, &[(9000, 1.0)]),
            delivery(Origin::Polled, 20, &[(20, 2.0)]),
        ]);
        for own in [ahead, set_back] {
            assert_eq!((&own.series[0].value, own.series[0].date), (&Value::Number(2.0), at(20)));
            assert_eq!(own.answered, Some(at(20)));
        }
    }

    #[test]
    fn a_round_without_rows_is_an_answer_of_a_device_but_not_of_a_sender() {
        assert_eq!(read([delivery(Origin::Polled, 10, &[])]).answered, Some(at(10)));
        assert_eq!(read([delivery(Origin::Pushed, 10, &[])]).answered, None);
    }

    #[test]
    fn one_outage_does_not_change_the_usual_interval() {
        let own = read([0, 60, 120, 9000].map(|second| delivery(Origin::Pushed, second, &[(second, 5.0)])));
        assert_eq!(own.series[0].usual_interval(), TimeSpan::MINUTE);
    }

    #[test]
    fn a_sensor_that_gets_a_channel_is_not_counted_twice() {
        let second = [(CHANNEL, "b"), ("inquisitor:first-channel", "a")];
        let own = read([single(0, Value::Number(1.0), &[]), single(1, Value::Number(2.0), &second)]);
        assert_eq!(Vec::from_iter(own.series.iter().map(|series| series.channel.as_deref())), [Some("b")]);
    }

    #[test]
    fn texts_and_channels_have_bounds() {
        let texts = || (0..100).map(|second| single(second, Value::Text(second.to_string()), &[]));
        assert_eq!(read(texts()).series[0].value, Value::Text(OTHER_TEXT.to_owned()));
        let known = single(100, Value::Text("7".to_owned()), &[]);
        assert_eq!(read(texts().chain([known])).series[0].value, Value::Text("7".to_owned()));

        let channels = (0..=MAX_SERIES)
            .map(|number| single(0, Value::Integer(1), &[(CHANNEL, &format!("{number:06}"))]));
        let own = read(channels);
        assert_eq!((own.series.len(), own.refused), (MAX_SERIES, 1));
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn the_latest_date_wins_in_any_order_and_after_any_checkpoint(
            dates in prop::collection::vec(prop::collection::vec(0..1000_i64, 1..4), 1..8),
            checkpoint in 0..8_usize,
        ) {
            let round = |dates: &Vec<i64>| {
                delivery(Origin::Pushed, 1000, &Vec::from_iter(dates.iter().map(|date| (*date, *date as f64))))
            };
            let mut stored = Latest::default();
            let mut live = Latest::default();
            for (position, dates) in dates.iter().enumerate() {
                let reader = if position < checkpoint { &mut stored } else { &mut live };
                reader.merge(Latest::of(&round(dates)), at(1000));
            }
            live.merge(serde_json::from_slice(&serde_json::to_vec(&stored).unwrap()).unwrap(), at(1000));
            let latest = *dates.iter().flatten().max().unwrap();
            prop_assert_eq!(&live.of_instrument("fridge").unwrap().series[0].value, &Value::Number(latest as f64));
            prop_assert_eq!(live.series, 1);
        }
    }
}
