//! Signs the readings of each window that has ended, and again when late readings join it.

use std::collections::BTreeSet;
use std::ops::Range;

use inquisitor_codec::archive::{Archive, Provenance};
use inquisitor_codec::seal::{self, ReadingHash, WINDOW, Windows};
use inquisitor_journal::sites::SealMark;
use inquisitor_ledger::Signer;
use inquisitor_model::reading::CLOCK_TOLERANCE;
use inquisitor_values::{TimeSpan, Timestamp};

use super::{Entry, SiteLog, off_thread};
use crate::error::LogError;
use crate::protocol::NewSeals;
use crate::rounds::{self, Placed};

/// A reading gets no seal if its date is further than this from its arrival.
const MAX_SPREAD: TimeSpan = TimeSpan::from_days(3);
/// The bytes of one seal in a delivery, with room to spare.
const SEAL_BYTES: usize = 250;
/// The most new windows that are signed at once, because the hashes of their readings are in memory.
const MAX_WINDOWS: usize = 48;

/// Signs in the name of a site.
#[derive(Clone, Copy)]
pub struct Sealer<'a> {
    /// The name of the site.
    pub site: &'a str,
    /// The keys of the site's own ledger.
    pub signer: &'a Signer,
}

impl Sealer<'_> {
    /// Returns the signature line for the readings of one window.
    fn sign(self, watch: &str, from: Timestamp, readings: &BTreeSet<ReadingHash>) -> String {
        let text = seal::statement(self.site, watch, from, readings);
        // A note is the text, an empty line, and the signatures. The first is that of the current key.
        self.signer.sign(&text).lines().nth(text.lines().count() + 1).unwrap_or_default().to_owned()
    }
}

impl SiteLog {
    /// Returns the next seals of a watch for a centre that has those up to `mark`, or `None` if it lacks none. They take about
    /// `max_bytes` at most.
    ///
    /// # Errors
    /// If the journal cannot be read or written.
    pub async fn seals(
        &mut self,
        watch: &str,
        mark: SealMark,
        sealer: Sealer<'_>,
        max_bytes: usize,
    ) -> Result<Option<NewSeals>, LogError> {
        self.save_clock().await?;
        self.clock.settle();
        let Some((entries, now)) = self.watches.get(watch).zip(self.clock.now()) else { return Ok(None) };
        let dated = Vec::from_iter(
            entries.iter().filter(|entry| !entry.is_deleted()).map(|entry| (entry, self.dates_of(entry))),
        );

        let mut wanted = BTreeSet::new();
        for (entry, _) in dated
            .iter()
            .filter(|(entry, dates)| entry.outline.positions.end > mark.position && dates.start < mark.before)
        {
            for (position, round) in self.dated_rounds(entry).await? {
                if position.0 + round.width() > mark.position.0 {
                    let late = round
                        .observed
                        .times()
                        .filter(|date| *date < mark.before && date.abs_diff(round.ended) <= MAX_SPREAD);
                    wanted.extend(late.map(|date| date.round_down(WINDOW)));
                }
            }
        }
        let mut before = mark.before;
        if let Some(first) =
            dated.iter().filter(|(_, dates)| dates.end > mark.before).map(|(_, dates)| dates.start).min()
        {
            let starts = std::iter::successors(Some(first.round_down(WINDOW).max(mark.before)), |from| {
                Some(*from + WINDOW)
            });
            let ended = starts.take_while(|from| *from + WINDOW + CLOCK_TOLERANCE <= now);
            for from in ended.take((max_bytes / SEAL_BYTES).clamp(1, MAX_WINDOWS)) {
                wanted.insert(from);
                before = from + WINDOW;
            }
        }
        if wanted.is_empty() {
            return Ok(None);
        }

        let mut windows = Windows::new();
        for (entry, dates) in &dated {
            if wanted.range(dates.start.round_down(WINDOW)..dates.end).next().is_some() {
                let rounds = self.dated_rounds(entry).await?;
                (windows, wanted) =
                    off_thread(move || Ok((with_hashes(windows, rounds, &wanted), wanted))).await?;
            }
        }
        Ok(Some(NewSeals {
            watch: watch.to_owned(),
            key: sealer.signer.verifier_keys().next().map(ToString::to_string).unwrap_or_default(),
            signatures: windows
                .iter()
                .map(|(from, readings)| (*from, sealer.sign(watch, *from, readings)))
                .collect(),
            mark: SealMark { position: self.end, before },
        }))
    }

    /// Returns times of the centre between which all readings of an entry lie that get a seal.
    fn dates_of(&self, Entry { outline, .. }: &Entry) -> Range<Timestamp> {
        let (first, last) = self.arrival_of(outline);
        // The date that a device has given is not corrected with its round.
        let correction =
            if outline.spread > TimeSpan::MINUTE { last.abs_diff(outline.arrival.1) } else { TimeSpan::ZERO };
        let spread = (outline.spread + correction + CLOCK_TOLERANCE).min(MAX_SPREAD);
        first.min(last) - spread..first.max(last) + spread
    }

    async fn dated_rounds(&self, entry: &Entry) -> Result<Vec<Placed>, LogError> {
        let mut rounds = self.rounds_of(std::slice::from_ref(entry)).await?.unwrap_or_default();
        rounds::date(&mut rounds, &self.clock);
        Ok(rounds)
    }
}

/// Adds the readings of the wanted windows, as the centre stores them.
fn with_hashes(mut windows: Windows, rounds: Vec<Placed>, wanted: &BTreeSet<Timestamp>) -> Windows {
    let is_wanted = |date: Timestamp| wanted.contains(&date.round_down(WINDOW));
    let mut archive = Archive::default();
    for (_, round) in rounds.into_iter().filter(|(_, round)| round.observed.times().any(is_wanted)) {
        archive.add_round(round.observed, Provenance::default(), false);
    }
    seal::add(&mut windows, &archive.filtered(is_wanted));
    windows
}
