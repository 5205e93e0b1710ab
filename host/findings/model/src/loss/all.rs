//! The losses of all instruments of an inquiry, in bounded memory.

use std::collections::BTreeMap;

use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::one::{Loss, MAX_LOSSES, Part};

/// The most losses that a finding lists.
const MAX_LISTED: usize = 100;
/// The number of an instrument's earliest unreadable rows that are never merged into a summary. They keep
/// their own entries because their text shows how the problem began.
const FIRST_ROWS: usize = 3;
/// The threshold for [`LostData::is_open`]. A lost row's time counts as unknown if its possible range starts
/// at or before the Unix epoch and is longer than this.
const YEAR: TimeSpan = TimeSpan::from_days(365);

/// A loss as a finding lists it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InstrumentLoss {
    /// The id of the instrument that did not get the data.
    pub instrument: String,
    /// The loss.
    #[serde(flatten)]
    pub loss: Loss,
}

/// The kind and time range of a loss, without its cause.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostData {
    /// The part of the data that was not read.
    pub what: Part,
    /// The earliest time that the data may be from, in nanoseconds since the Unix epoch.
    pub from: Timestamp,
    /// The latest time that the data may be from, in nanoseconds since the Unix epoch.
    pub until: Timestamp,
    /// The number of rows or messages that this entry summarizes, if it summarizes several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub count: Option<u64>,
    /// The length of the longest loss in nanoseconds, if this entry summarizes several losses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longest: Option<TimeSpan>,
}

impl From<&Loss> for LostData {
    fn from(loss: &Loss) -> Self {
        Self { what: loss.what, from: loss.from, until: loss.until, count: loss.count, longest: loss.longest }
    }
}

impl LostData {
    /// Returns the length of the loss. For a summary, returns the length of its longest loss.
    pub fn length(&self) -> TimeSpan {
        self.longest.unwrap_or(self.from.abs_diff(self.until))
    }

    /// Whether the loss has no known start, so that the data may be from any time before `until`. `max_loss`
    /// is not meant to tolerate such a loss.
    pub fn is_open(&self) -> bool {
        self.from <= Timestamp::EPOCH && (self.what != Part::Message || self.length() > YEAR)
    }
}

/// The losses of each instrument, in time order. Losses that touch each other are merged, except losses of
/// different rows.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Losses(BTreeMap<String, Vec<Span>>);

/// One loss, or a summary of an instrument's older losses.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Span {
    /// The loss, or the time range and the first cause of a summary.
    pub loss: Loss,
    /// In a summary, the length of the longest loss. It is stored here and not in `loss`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    longest: Option<TimeSpan>,
}

impl From<Loss> for Span {
    fn from(mut loss: Loss) -> Self {
        Self { longest: loss.longest.take(), loss }
    }
}

impl Span {
    /// Returns the length that `max_loss` must reach to tolerate this span: the length of the loss, or for a
    /// summary the length of its longest loss.
    pub fn longest(&self) -> TimeSpan {
        self.longest.unwrap_or(self.loss.length())
    }

    /// Returns the kind and the time range, without the cause.
    pub fn lost_data(&self) -> LostData {
        LostData { longest: self.longest, ..LostData::from(&self.loss) }
    }

    /// Converts this span to the [`Loss`] that a finding lists.
    pub fn to_loss(&self) -> Loss {
        Loss { longest: self.longest, ..self.loss.clone() }
    }

    /// Merges in a loss that overlaps this one or is identical to it.
    fn join(&mut self, other: &Self) {
        let is_summary = self.longest.or(other.longest).is_some();
        self.longest = is_summary.then(|| self.longest().max(other.longest()));
        self.loss.count = self.loss.count.max(other.loss.count);
        self.loss.cover(&other.loss);
    }

    /// Merges in a separate loss to save memory, which turns this span into a summary.
    fn sum_up(&mut self, other: &Self) {
        self.longest = Some(self.longest().max(other.longest()));
        self.loss.count =
            self.loss.is_of_rows().then(|| self.loss.number().saturating_add(other.loss.number()));
        self.loss.cover(&other.loss);
    }

    fn covers(&self, other: &Self) -> bool {
        self.loss.from <= other.loss.from && other.loss.until <= self.loss.until
    }
}

/// Returns the number of unreadable rows among these losses, and the earliest loss of rows. Returns `None` if
/// no row was lost.
pub fn unreadable<'l>(spans: impl IntoIterator<Item = &'l Span>) -> Option<(u64, &'l Span)> {
    let rows: Vec<&Span> = spans.into_iter().filter(|span| span.loss.is_of_rows()).collect();
    let first = rows.iter().min_by_key(|span| span.loss.from)?;
    let number = rows.iter().fold(0_u64, |sum, span| sum.saturating_add(span.loss.number()));
    Some((number, first))
}

impl Losses {
    /// Adds a loss, and returns whether that changed the collection.
    pub fn add(&mut self, instrument: &str, loss: Loss) -> bool {
        self.add_all(instrument, vec![loss])
    }

    /// Adds the losses of one round, and returns whether that changed the collection. Nothing changes if the
    /// round only read the same rows again.
    pub fn add_all(&mut self, instrument: &str, losses: Vec<Loss>) -> bool {
        if losses.is_empty() {
            return false;
        }
        let before = self.of(instrument).to_vec();
        self.insert(instrument, losses.into_iter().map(Span::from));
        before != self.of(instrument)
    }

    /// Adds all losses of another collection.
    pub fn merge(&mut self, other: &Self) {
        for (instrument, spans) in &other.0 {
            self.insert(instrument, spans.iter().cloned());
        }
    }

    /// Keeps only the losses that overlap the time range from `from` to `until`.
    pub fn retain_between(&mut self, from: Timestamp, until: Timestamp) {
        self.0.values_mut().for_each(|spans| spans.retain(|span| span.loss.touches(from, until)));
        self.0.retain(|_, spans| !spans.is_empty());
    }

    /// Keeps only the losses of the instruments for which `keeps` returns true.
    pub fn retain_instruments(&mut self, keeps: impl Fn(&str) -> bool) {
        self.0.retain(|id, _| keeps(id));
    }

    /// Returns the losses with their times converted by `convert`.
    pub fn with_times(&self, convert: impl Fn(Timestamp) -> Timestamp) -> Self {
        let mut converted = self.clone();
        for Span { loss, .. } in converted.0.values_mut().flatten() {
            loss.from = convert(loss.from);
            loss.until = convert(loss.until);
        }
        converted
    }

    /// Whether there is no loss.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn insert(&mut self, instrument: &str, new: impl Iterator<Item = Span>) {
        let spans = self.0.entry(instrument.to_owned()).or_default();
        let (mut rows, mut others): (Vec<_>, Vec<_>) =
            spans.drain(..).partition(|span| span.loss.is_of_rows());
        let (new_rows, new_others): (Vec<_>, Vec<_>) = new.partition(|span| span.loss.is_of_rows());
        add_rows(&mut rows, new_rows);
        new_others.into_iter().for_each(|span| add_other(&mut others, span));
        spans.extend(others.into_iter().chain(rows));
        spans.sort_by_key(|span| span.loss.from);
    }

    /// Returns all losses of an instrument.
    pub fn of(&self, instrument: &str) -> &[Span] {
        self.0.get(instrument).map_or(&[], Vec::as_slice)
    }

    /// Returns the losses of an instrument that are longer than `max_loss`, or all its losses if `max_loss`
    /// is `None`.
    pub fn beyond(
        &self,
        instrument: &str,
        max_loss: Option<TimeSpan>,
    ) -> impl Iterator<Item = &Span> + use<'_> {
        self.of(instrument).iter().filter(move |span| Some(span.longest()) > max_loss)
    }

    /// Returns the losses that a finding lists, in time order: the first unreadable rows of each instrument,
    /// and the latest losses.
    pub fn listed(&self) -> Vec<InstrumentLoss> {
        let mut all = Vec::new();
        for (id, spans) in &self.0 {
            let mut rows = 0;
            for span in spans {
                rows += usize::from(span.loss.is_of_rows());
                all.push((span.loss.is_of_rows() && rows <= FIRST_ROWS, id, span));
            }
        }
        all.sort_by_key(|(is_first, _, span)| (*is_first, span.loss.from));
        all.drain(..all.len().saturating_sub(MAX_LISTED));
        all.sort_by_key(|(is_first, id, span)| (span.loss.from, *id, !is_first));
        let listed = |(_, id, span): (bool, &String, &Span)| InstrumentLoss {
            instrument: id.clone(),
            loss: span.to_loss(),
        };
        all.into_iter().map(listed).collect()
    }

    /// The id of each instrument with its losses.
    pub fn by_instrument(&self) -> impl Iterator<Item = (&str, &[Span])> {
        self.0.iter().map(|(id, spans)| (id.as_str(), spans.as_slice()))
    }
}

/// Adds the `new` losses of rows to `known`. A new loss that is already in `known` is merged with its entry.
/// Such repeats occur when a source is read again and reports the same rows, perhaps with other line numbers.
/// The new losses must be distinct from each other.
fn add_rows(known: &mut Vec<Span>, new: Vec<Span>) {
    let mut added = Vec::new();
    for span in new {
        let same = if span.longest.is_some() {
            let is_counted = |one: &Span| {
                one.longest.is_none()
                    && span.covers(one)
                    && span.loss.from < one.loss.from
                    && one.longest() <= span.longest()
            };
            known.retain(|one| !is_counted(one));
            known
                .iter()
                .position(|one| one.longest.is_some() && one.loss.touches(span.loss.from, span.loss.until))
        } else {
            let covering = known.iter().position(|one| one.covers(&span));
            covering.or_else(|| known.iter().position(|one| one.loss.is_continued_by(&span.loss)))
        };
        match same {
            Some(at) => known[at].join(&span),
            None => added.push(span),
        }
    }
    known.append(&mut added);
    known.sort_by_key(|span| span.loss.from);
    let surplus = known.len().saturating_sub(MAX_LOSSES);
    if surplus > 0 {
        let older: Vec<Span> = known.drain(FIRST_ROWS + 1..=FIRST_ROWS + surplus).collect();
        older.iter().for_each(|span| known[FIRST_ROWS].sum_up(span));
    }
}

fn add_other(known: &mut Vec<Span>, span: Span) {
    known.push(span);
    known.sort_by_key(|span| span.loss.from);
    known.dedup_by(|later, earlier| {
        let touch = earlier.loss.is_continued_by(&later.loss);
        if touch {
            earlier.join(later);
        }
        touch
    });
    if known.len() > MAX_LOSSES {
        let second = known.remove(1);
        known[0].sum_up(&second);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::cause::Cause;

    fn reported(message: &str) -> Cause {
        Cause::Reported { message: message.to_owned() }
    }

    fn window(from: Timestamp, until: Timestamp) -> Loss {
        Loss::new(Part::Window, from, until, reported("cut"))
    }

    #[test]
    fn an_outage_that_is_reported_in_pieces_is_one_loss() {
        let mut losses = Losses::default();
        assert!(
            losses.add("a", window(Timestamp::from_nanos(10), Timestamp::from_nanos(20)))
                && losses.add("a", window(Timestamp::from_nanos(20), Timestamp::from_nanos(30)))
        );
        assert!(
            !losses.add("a", window(Timestamp::from_nanos(10), Timestamp::from_nanos(20))),
            "a record that is read again is no news"
        );
        assert_eq!(losses.beyond("a", Some(TimeSpan::from_nanos(19))).count(), 1);
        assert_eq!(losses.beyond("a", Some(TimeSpan::from_nanos(20))).count(), 0);
    }

    #[test]
    fn many_short_losses_stay_tolerated() {
        let mut losses = Losses::default();
        for number in 0..1000 {
            losses.add(
                "a",
                window(Timestamp::from_nanos(number * 100), Timestamp::from_nanos(number * 100 + 5)),
            );
        }
        assert_eq!(losses.of("a").len(), MAX_LOSSES);
        assert_eq!(losses.beyond("a", Some(TimeSpan::from_nanos(5))).count(), 0);
    }

    fn row(line: i64, at: Timestamp) -> Loss {
        Loss::new(Part::Message, at, at, reported(&format!("line {line}")))
    }

    /// Returns the number of lost rows, the causes of the first three, and whether the shortest `max_loss`
    /// tolerates all of the losses.
    fn outline(losses: &Losses) -> (u64, Vec<Cause>, bool) {
        let listed = losses.listed();
        let first = listed.iter().take(3).map(|one| one.loss.cause.clone()).collect();
        (
            listed.iter().map(|one| one.loss.number()).sum(),
            first,
            losses.beyond("a", Some(TimeSpan::NANOSECOND)).count() == 0,
        )
    }

    #[test]
    fn many_unreadable_rows_keep_their_number_their_length_and_the_first_texts() {
        let expected = (100, ["line 0", "line 1", "line 2"].map(reported).to_vec(), true);
        // Rows without times all have the time of their file.
        for step in [0, 60] {
            let mut record = Vec::new();
            let mut losses = Losses::default();
            (0..100)
                .for_each(|line| row(line, Timestamp::from_nanos(1000 + line * step)).append_to(&mut record));
            assert_eq!(record.len(), MAX_LOSSES);
            assert!(losses.add_all("a", record.clone()));
            assert!(!losses.add_all("a", record), "a file that is read again is no news");
            assert_eq!(outline(&losses), expected);
        }
        let mut rounds = Losses::default();
        let mut kept = Losses::default();
        for line in 0..100 {
            rounds.add("a", row(line, Timestamp::from_nanos(1000 + line)));
            if line > 70 {
                kept.add("a", row(line, Timestamp::from_nanos(1000 + line)));
            }
        }
        assert_eq!((rounds.of("a").len(), outline(&rounds)), (MAX_LOSSES, expected.clone()));
        kept.merge(&rounds);
        assert_eq!(outline(&kept), expected, "after a restart, the kept rounds are counted once");
    }

    proptest! {
        #[test]
        fn no_loss_is_forgotten_or_shortened(spans in prop::collection::vec((0_i64..10_000, 0_i64..50, any::<bool>()), 1..160), round in 1_usize..60) {
            let mut losses = Losses::default();
            for round in spans.chunks(round) {
                let mut record = Vec::new();
                for (from, length, is_row) in round {
                    let loss = if *is_row { Loss { until: Timestamp::from_nanos(from + length), ..row(*from, Timestamp::from_nanos(*from)) } } else { window(Timestamp::from_nanos(*from), Timestamp::from_nanos(from + length)) };
                    loss.append_to(&mut record);
                }
                losses.add_all("a", record);
            }
            for (from, length, is_row) in spans {
                let covers = |span: &Span| {
                    span.loss.is_of_rows() == is_row && span.loss.from <= Timestamp::from_nanos(from) && Timestamp::from_nanos(from + length) <= span.loss.until && span.longest() >= TimeSpan::from_nanos(length.unsigned_abs())
                };
                prop_assert!(losses.of("a").iter().any(covers));
            }
        }
    }
}
