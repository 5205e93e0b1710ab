//! Keeps a site's rounds until its centre has accepted them.
//!
//! New rounds are first held in memory, because the journal still has them. They are saved as a *parcel*, together with
//! the cursors that say how far the journal was read. The newest parcels then become a numbered *delivery*, which is sent
//! unchanged until the centre has accepted it. So each round is in exactly one place, whenever the host is killed.
//!
//! After an error, the outbox must be opened again. Its methods block.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use inquisitor_codec::seal::WINDOW;
use inquisitor_model::cause::Cause;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use crate::clock::{Clock, Moment};
use crate::delivery;
use crate::protocol::{Delivery, MAX_BODY, pack, unpack};
use crate::round::Round;
use crate::sealing::{self, Sealer, WindowKey};
use crate::store::{Change, NewDelivery, Store, StoreError};

/// The number of readings and rounds at which a parcel is full.
const PARCEL_ITEMS: u64 = 2_000;
/// How many readings and rounds a delivery has. For 100 sensors that are read each minute, the
/// first delivery after an outage covers six hours. So it has the start of most open alarms.
const DELIVERY_ITEMS: u64 = 40_000;
/// The largest delivery as JSON. The centre adds losses to its rows, which must then still fit one push.
const MAX_DELIVERY: usize = MAX_BODY / 2;
/// How long after its time a late reading can still get a seal together with the others of its window.
const RESEALED_FOR: TimeSpan = TimeSpan::from_days(3);

/// The last round of each step that the outbox has taken, by the site's own inquiry and the position of the step.
pub type Cursors = BTreeMap<InquiryId, BTreeMap<usize, u32>>;

/// What is known about rounds without unpacking them.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize)]
struct Label {
    from: Moment,
    until: Moment,
    readings: u64,
    /// The readings, and the rounds that have none.
    items: u64,
    bytes: u64,
}

impl Label {
    fn of(stretch: u32, round: &Round) -> Self {
        let moment = Moment { stretch, time: round.started };
        let readings = round.readings.len() as u64;
        Self { from: moment, until: moment, readings, items: readings.max(1), bytes: 0 }
    }

    fn joined(self, other: Self) -> Self {
        Self {
            from: self.from.min(other.from),
            until: self.until.max(other.until),
            readings: self.readings + other.readings,
            items: self.items + other.items,
            bytes: self.bytes + other.bytes,
        }
    }
}

/// Consecutive parcels that were dropped, up to the one with the number `last`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Hole {
    label: Label,
    last: u64,
    cause: Cause,
}

#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
struct State {
    clock: Clock,
    cursors: Cursors,
    last_parcel: u64,
    last_delivery: u64,
    holes: Vec<Hole>,
    /// The delivery that the centre has not accepted yet.
    pending: Option<Label>,
    /// The windows that have got readings since their last seal.
    unsealed: BTreeSet<WindowKey>,
}

/// What a site has yet to forward.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Backlog {
    /// The number of readings.
    pub readings: u64,
    /// The bytes that they take in the outbox.
    pub bytes: u64,
    /// The centre's time up to which nothing is left, if that is known.
    pub complete_until: Option<Timestamp>,
}

/// The rounds that a site has yet to forward.
pub struct Outbox {
    store: Store,
    state: State,
    parcels: BTreeMap<u64, Label>,
    /// The rounds that are not saved yet, each with the number of its stretch.
    unsaved: Vec<(u32, Round)>,
    unsaved_label: Option<Label>,
    /// The moment before which the outbox has all recorded rounds.
    gathered_until: Option<Moment>,
    max_bytes: u64,
}

impl Outbox {
    /// Opens or creates the outbox of a host that starts at `now`. Its parcels take at most `max_bytes`.
    ///
    /// # Errors
    /// If the file cannot be used.
    pub fn open(path: &Path, max_bytes: u64, now: Timestamp) -> Result<Self, StoreError> {
        let store = Store::open(path)?;
        let mut state: State = store.state()?.map(|bytes| unpack(&bytes)).transpose()?.unwrap_or_default();
        state.clock.start(now);
        let mut parcels = BTreeMap::new();
        for (number, label) in store.labels()? {
            parcels.insert(number, serde_json::from_slice(&label).map_err(std::io::Error::from)?);
        }
        let outbox = Self {
            store,
            state,
            parcels,
            unsaved: Vec::new(),
            unsaved_label: None,
            gathered_until: None,
            max_bytes,
        };
        outbox.commit(Change::default())?;
        Ok(outbox)
    }

    fn commit(&self, change: Change<'_>) -> Result<(), StoreError> {
        Ok(self.store.commit(&Change { state: pack(&self.state)?, ..change })?)
    }

    /// Notes the calendar, `elapsed` after the last call or the start.
    ///
    /// # Errors
    /// If a step of the calendar cannot be saved.
    pub fn advance(&mut self, now: Timestamp, elapsed: TimeSpan) -> Result<(), StoreError> {
        if self.state.clock.advance(now, elapsed) { self.save() } else { Ok(()) }
    }

    /// Notes that the centre's clock showed `centre` at some time within `round_trip` before the last [`Self::advance`].
    pub fn measure(&mut self, centre: Timestamp, round_trip: TimeSpan) {
        let received = self.state.clock.present().time;
        // Change the offset no more than the answer proves, so that a slow link moves no reading.
        let expected = centre.shifted(self.correction().unwrap_or(0).saturating_neg());
        self.state.clock.measure(expected.clamp(received - round_trip, received), centre);
    }

    /// Returns the nanoseconds by which the centre's clock is ahead now, if that is known.
    pub fn correction(&self) -> Option<i64> {
        self.state.clock.correction(self.state.clock.present())
    }

    /// Returns how far the outbox has taken the rounds of the journal.
    pub fn cursors(&self) -> &Cursors {
        &self.state.cursors
    }

    /// Takes the round with this number, of the step at `position` in one of the site's own inquiries. A round that is
    /// `None` has nothing to forward.
    ///
    /// # Errors
    /// If a full parcel cannot be saved.
    pub fn add(
        &mut self,
        (inquiry, position, number): (&InquiryId, usize, u32),
        round: Option<Round>,
    ) -> Result<(), StoreError> {
        for part in round.into_iter().flat_map(|round| round.split(PARCEL_ITEMS as usize)) {
            // Save before a part and not after it. A round of one part is then never saved without its cursor.
            if self.unsaved_label.is_some_and(|label| label.items >= PARCEL_ITEMS) {
                self.save()?;
            }
            let stretch = self.state.clock.place(part.started).stretch;
            let own = Label::of(stretch, &part);
            self.unsaved_label = Some(self.unsaved_label.map_or(own, |before| before.joined(own)));
            self.unsaved.push((stretch, part));
        }
        self.state.cursors.entry(inquiry.clone()).or_default().insert(position, number);
        Ok(())
    }

    /// Notes that the outbox has all rounds that were recorded up to `ago` before the last [`Self::advance`]. Only the
    /// `running` inquiries get more.
    pub fn note_gathered(&mut self, running: &[InquiryId], ago: TimeSpan) {
        let present = self.state.clock.present();
        self.gathered_until = Some(Moment { time: present.time - ago, ..present });
        self.state.clock.note_gathered();
        self.state.cursors.retain(|inquiry, _| running.contains(inquiry));
    }

    /// Saves the new rounds as a parcel. If the outbox is then too large, its oldest parcels become a loss.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn save(&mut self) -> Result<(), StoreError> {
        let Some(label) = self.unsaved_label.take() else { return self.commit(Change::default()) };
        let mut rounds = std::mem::take(&mut self.unsaved);
        // The rounds of one step are much alike, so they compress best side by side.
        rounds.sort_by(|(_, a), (_, b)| (&a.watch, &a.step).cmp(&(&b.watch, &b.step)));
        let packed = pack(&rounds)?;
        let label = Label { bytes: packed.len() as u64, ..label };
        self.state.last_parcel += 1;
        let number = self.state.last_parcel;
        self.parcels.insert(number, label);

        let mut bytes: u64 = self.parcels.values().map(|label| label.bytes).sum();
        let mut removed = Vec::new();
        while bytes > self.max_bytes
            && let Some((oldest, dropped)) = self.parcels.pop_first()
        {
            bytes -= dropped.bytes;
            self.add_hole(oldest, dropped, Cause::SiteStoreFull);
            removed.push(oldest);
        }
        let label = serde_json::to_vec(&label).map_err(std::io::Error::from)?;
        self.commit(Change { added: Some((number, label, &packed)), removed, ..Change::default() })
    }

    fn add_hole(&mut self, number: u64, label: Label, cause: Cause) {
        match self.state.holes.last_mut().filter(|hole| hole.last + 1 == number && hole.cause == cause) {
            Some(hole) => {
                hole.label = hole.label.joined(label);
                hole.last = number;
            }
            None => self.state.holes.push(Hole { label, last: number, cause }),
        }
    }

    /// Returns the packed delivery that the centre must get next, if there is anything to forward. A new one gets a number
    /// above `last_at_centre`. Without `with_backlog`, it has only the newest rounds. The centre's clock must have been
    /// measured since the start.
    ///
    /// # Errors
    /// If the file cannot be read or written.
    pub fn next_delivery(
        &mut self,
        last_at_centre: u64,
        with_backlog: bool,
        sealer: Sealer<'_>,
    ) -> Result<Option<Vec<u8>>, StoreError> {
        if self.state.pending.is_some() {
            return Ok(Some(self.store.delivery()?));
        }
        if self.unsaved_label.is_some() {
            self.save()?;
        }
        let (taken, mut delivery) =
            self.newest_that_fit(if with_backlog { DELIVERY_ITEMS } else { PARCEL_ITEMS })?;
        let hashes = sealing::hashes(&delivery)?;
        self.state.unsealed.extend(hashes.keys().cloned());
        let labels = taken.iter().filter_map(|number| self.parcels.remove(number));
        let holes = self.state.holes.drain(..).map(|hole| Label { readings: 0, ..hole.label });
        let content = labels.chain(holes).reduce(Label::joined);
        for window in self.complete_windows() {
            let mut readings = self.store.hashes(&window)?;
            readings.extend(hashes.get(&window).into_iter().flatten());
            self.state.unsealed.remove(&window);
            delivery.seals.push(sealer.seal(window, &readings));
            delivery.key = sealer.key();
        }
        if content.is_none() && delivery.seals.is_empty() {
            self.state.clock.forget_past();
            return Ok(None);
        }

        let number = self.state.last_delivery.max(last_at_centre) + 1;
        let is_backlog = with_backlog && content.is_some_and(|content| content.items > PARCEL_ITEMS);
        let packed = pack(&Delivery { number, is_backlog, ..delivery })?;
        let present = self.state.clock.present();
        let content = content.unwrap_or(Label { from: present, until: present, ..Label::default() });
        self.state.pending = Some(Label { bytes: packed.len() as u64, ..content });
        self.state.last_delivery = number;
        let hashes_from = self.state.clock.earliest(present) - RESEALED_FOR;
        let new = NewDelivery {
            number,
            packed: &packed,
            hashes: &hashes,
            hashes_from,
            unsealed: &self.state.unsealed,
        };
        self.commit(Change { removed: taken, delivery: Some(new), ..Change::default() })?;
        Ok(Some(packed))
    }

    /// Returns the numbers of the newest parcels that fit one delivery, and that delivery.
    fn newest_that_fit(&mut self, mut most: u64) -> Result<(Vec<u64>, Delivery), StoreError> {
        loop {
            let taken = self.newest_parcels(most);
            let delivery = self.delivery_of(&taken)?;
            let fits = serde_json::to_vec(&delivery).map_err(std::io::Error::from)?.len() < MAX_DELIVERY;
            match taken[..] {
                [only] if !fits => self.drop_parcel(only, Cause::SiteStoreFull)?,
                [_, _, ..] if !fits => most /= 2,
                _ => return Ok((taken, delivery)),
            }
        }
    }

    /// Returns the unsealed windows that have ended, and for which no parcel is left.
    fn complete_windows(&self) -> Vec<WindowKey> {
        let clock = &self.state.clock;
        let gathered = self.gathered_until.map_or(Timestamp::MIN, |moment| clock.earliest(moment));
        let mut ended =
            Vec::from_iter(self.state.unsealed.iter().filter(|(from, _)| *from + WINDOW <= gathered));
        for label in self.parcels.values() {
            let left = clock.earliest(label.from)..=clock.latest(label.until);
            ended.retain(|(from, _)| *from + WINDOW <= *left.start() || from > left.end());
        }
        ended.into_iter().cloned().collect()
    }

    /// Returns the numbers of at least one parcel, oldest first.
    fn newest_parcels(&self, most_items: u64) -> Vec<u64> {
        let mut taken = Vec::new();
        let mut items = 0;
        for (number, label) in self.parcels.iter().rev() {
            items += label.items;
            if items > most_items && !taken.is_empty() {
                break;
            }
            taken.push(*number);
        }
        taken.reverse();
        taken
    }

    fn delivery_of(&self, parcels: &[u64]) -> Result<Delivery, StoreError> {
        let clock = &self.state.clock;
        let mut rounds = Vec::new();
        let mut lost = Vec::new();
        for number in parcels {
            let Label { from, until, .. } = self.parcels[number];
            match unpack::<Vec<(u32, Round)>>(&self.store.parcel(*number)?) {
                Ok(own) => rounds.extend(own),
                Err(_) => lost.push(delivery::loss(clock, from, until, Cause::Damaged)),
            }
        }
        for Hole { label, cause, .. } in &self.state.holes {
            lost.push(delivery::loss(clock, label.from, label.until, cause.clone()));
        }
        let mut delivery = delivery::of(rounds, clock)?;
        delivery.lost.append(&mut lost);
        Ok(delivery)
    }

    fn drop_parcel(&mut self, number: u64, cause: Cause) -> Result<(), StoreError> {
        if let Some(label) = self.parcels.remove(&number) {
            self.add_hole(number, label, cause);
        }
        self.commit(Change { removed: vec![number], ..Change::default() })
    }

    /// Notes that the centre has accepted the delivery. Returns whether older rounds are left.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn accepted(&mut self) -> Result<bool, StoreError> {
        self.state.pending = None;
        let has_backlog = !self.parcels.is_empty();
        // The state has the cursors of the unsaved rounds, so it must not be written without them.
        self.save().map(|()| has_backlog)
    }

    /// Returns what the centre has not accepted yet.
    pub fn backlog(&self) -> Backlog {
        let holes = self.state.holes.iter().map(|hole| Label { readings: 0, bytes: 0, ..hole.label });
        let others = self.state.pending.into_iter().chain(self.unsaved_label).chain(holes);
        let all = self.parcels.values().copied().chain(others).reduce(Label::joined);
        let first_open =
            self.gathered_until.map(|gathered| all.map_or(gathered, |all| all.from.min(gathered)));
        Backlog {
            readings: all.map_or(0, |all| all.readings),
            bytes: all.map_or(0, |all| all.bytes),
            complete_until: first_open.map(|moment| self.state.clock.earliest(moment)),
        }
    }
}

#[cfg(test)]
mod tests;
