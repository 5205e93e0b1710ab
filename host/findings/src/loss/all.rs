//! The losses of all instruments of an inquiry, in bounded memory.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::one::{Loss, MAX_LOSSES, Part};
use crate::format::{elapsed, time};

/// The most losses that a finding lists, and the most instruments whose losses its remarks describe.
const MAX_LISTED: usize = 100;
const MAX_REMARKS: usize = 10;

/// A loss as a finding lists it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct InstrumentLoss {
    /// The id of the instrument that did not get the data.
    pub instrument: String,
    /// The loss.
    #[serde(flatten)]
    pub loss: Loss,
}

/// The losses of each instrument in time order. Losses that touch each other are one.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Losses(BTreeMap<String, Vec<Span>>);

/// One loss, or a summary of an instrument's oldest losses.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Span {
    pub(crate) loss: Loss,
    /// In a summary, the length of the longest loss.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    longest: Option<u64>,
}

impl Span {
    /// The length that `max_loss` must tolerate, in nanoseconds.
    pub(crate) fn longest(&self) -> u64 {
        self.longest.unwrap_or(self.loss.length())
    }

    /// Whether the data may be from any time before the end of the span. No `max_loss` is meant to cover that.
    pub(crate) fn is_open(&self) -> bool {
        self.loss.from <= 0
    }

    /// What was lost and when, such as `the messages of 3 s from 2 Mar 2026 08:00 UTC`.
    pub(crate) fn in_words(&self) -> String {
        let (length, from) = (elapsed(self.longest()), time(self.loss.from));
        match (self.loss.what, self.longest()) {
            _ if self.longest.is_some() => {
                format!("data of up to {length} at a time between {from} and {}", time(self.loss.until))
            }
            (Part::Page, _) if self.is_open() => {
                format!("the rest of an answer at {}", time(self.loss.until))
            }
            (Part::Page, _) => format!("some rows of the {length} from {from}"),
            (Part::Message, 0) => format!("a message at {from}"),
            (Part::Message, _) => format!("some messages in the {length} from {from}"),
            (Part::Window, _) => format!("the messages of {length} from {from}"),
            (Part::Round, _) => format!("the rows of {length} from {from}"),
        }
    }
}

impl Losses {
    /// Adds a loss, and returns whether it was news.
    pub fn add(&mut self, instrument: &str, loss: Loss) -> bool {
        let before = self.of(instrument).to_vec();
        self.insert(instrument, Span { loss, longest: None });
        before != self.of(instrument)
    }

    /// Adds all losses of another collection.
    pub fn merge(&mut self, other: &Self) {
        for (instrument, spans) in &other.0 {
            spans.iter().for_each(|span| self.insert(instrument, span.clone()));
        }
    }

    /// Keeps only the losses that touch this span of time.
    pub fn retain_between(&mut self, from: i64, until: i64) {
        self.0.values_mut().for_each(|spans| spans.retain(|span| span.loss.touches(from, until)));
        self.0.retain(|_, spans| !spans.is_empty());
    }

    /// Whether there is no loss.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn insert(&mut self, instrument: &str, span: Span) {
        let spans = self.0.entry(instrument.to_owned()).or_default();
        spans.push(span);
        spans.sort_by_key(|span| span.loss.from);
        spans.dedup_by(|later, earlier| {
            let touch = earlier.loss.touches(later.loss.from, later.loss.until);
            if touch {
                let is_summary = earlier.longest.or(later.longest).is_some();
                earlier.longest = is_summary.then(|| earlier.longest().max(later.longest()));
                earlier.loss.cover(&later.loss);
            }
            touch
        });
        if spans.len() > MAX_LOSSES {
            let second = spans.remove(1);
            spans[0].longest = Some(spans[0].longest().max(second.longest()));
            spans[0].loss.cover(&second.loss);
        }
    }

    fn of(&self, instrument: &str) -> &[Span] {
        self.0.get(instrument).map_or(&[], Vec::as_slice)
    }

    /// The losses of an instrument that `max_loss` does not tolerate.
    pub(crate) fn beyond(
        &self,
        instrument: &str,
        max_loss: Option<u64>,
    ) -> impl Iterator<Item = &Span> + use<'_> {
        self.of(instrument).iter().filter(move |span| Some(span.longest()) > max_loss)
    }

    /// The latest losses, in time order.
    pub(crate) fn listed(&self) -> Vec<InstrumentLoss> {
        let mut all: Vec<_> =
            self.0.iter().flat_map(|(id, spans)| spans.iter().map(move |span| (id, span))).collect();
        all.sort_by_key(|(_, span)| span.loss.from);
        let latest = all.iter().skip(all.len().saturating_sub(MAX_LISTED));
        latest
            .map(|(id, span)| InstrumentLoss { instrument: (*id).clone(), loss: span.loss.clone() })
            .collect()
    }

    /// A sentence about the latest loss of each instrument.
    pub(crate) fn remarks(&self) -> impl Iterator<Item = String> {
        self.0.iter().take(MAX_REMARKS).filter_map(|(id, spans)| {
            let (latest, earlier) = spans.split_last()?;
            let verb = if latest.loss.is_recoverable { "has not read" } else { "lost" };
            let more = if earlier.is_empty() { "" } else { ", after earlier losses" };
            Some(format!("the instrument {id} {verb} {}{more}: {}", latest.in_words(), latest.loss.why))
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn window(from: i64, until: i64) -> Loss {
        Loss::new(Part::Window, from, until, "cut")
    }

    #[test]
    fn an_outage_that_is_reported_in_pieces_is_one_loss() {
        let mut losses = Losses::default();
        assert!(losses.add("a", window(10, 20)) && losses.add("a", window(20, 30)));
        assert!(!losses.add("a", window(10, 20)), "a record that is read again is no news");
        assert_eq!(losses.beyond("a", Some(19)).count(), 1);
        assert_eq!(losses.beyond("a", Some(20)).count(), 0);
    }

    #[test]
    fn many_short_losses_stay_tolerated() {
        let mut losses = Losses::default();
        for number in 0..1000 {
            losses.add("a", window(number * 100, number * 100 + 5));
        }
        assert_eq!(losses.of("a").len(), MAX_LOSSES);
        assert_eq!(losses.beyond("a", Some(5)).count(), 0);
    }

    proptest! {
        #[test]
        fn no_loss_is_forgotten_or_shortened(spans in prop::collection::vec((0_i64..10_000, 0_i64..50), 1..80)) {
            let mut losses = Losses::default();
            for (from, length) in &spans {
                losses.add("a", window(*from, from + length));
            }
            for (from, length) in spans {
                let covers = |span: &Span| {
                    span.loss.from <= from && from + length <= span.loss.until && span.longest() >= length.unsigned_abs()
                };
                prop_assert!(losses.of("a").iter().any(covers));
            }
        }
    }
}
