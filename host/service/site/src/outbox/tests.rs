//! An outbox gives each reading to the centre once and at its time, or states a loss.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use inquisitor_ledger::Signer;
use inquisitor_model::loss::Loss;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use serde_json::json;

use crate::protocol::{Delivery, unpack};
use crate::{Outbox, Round, Sealer};

const START: Timestamp = Timestamp::from_secs(1_800_000_000);

/// A site with one step. The value of each reading is its number.
struct World {
    path: PathBuf,
    max_bytes: u64,
    outbox: Option<Outbox>,
    now: Timestamp,
    /// The rounds that the site has recorded.
    journal: Vec<Round>,
    /// The true time of each reading.
    taken: Vec<Timestamp>,
    stored: BTreeMap<usize, Timestamp>,
    lost: Vec<Loss>,
    sealed: BTreeSet<Timestamp>,
    last_delivery: u64,
}

impl World {
    fn new(folder: &tempfile::TempDir, max_bytes: u64) -> Self {
        let mut world = Self {
            path: folder.path().join("outbox"),
            max_bytes,
            outbox: None,
            now: START,
            journal: Vec::new(),
            taken: Vec::new(),
            stored: BTreeMap::new(),
            lost: Vec::new(),
            sealed: BTreeSet::new(),
            last_delivery: 0,
        };
        world.restart();
        world.measure();
        world.outbox().save().unwrap();
        world
    }

    fn outbox(&mut self) -> &mut Outbox {
        self.outbox.as_mut().unwrap()
    }

    fn restart(&mut self) {
        self.outbox = None;
        self.now += TimeSpan::SECOND;
        self.outbox = Some(Outbox::open(&self.path, self.max_bytes, self.now).unwrap());
        self.gather();
    }

    fn measure(&mut self) {
        let now = self.now;
        self.outbox().measure(now, TimeSpan::ZERO);
    }

    fn wait(&mut self, time: TimeSpan) {
        self.now += time;
        let now = self.now;
        self.outbox().advance(now, time).unwrap();
    }

    fn read(&mut self, readings: usize) {
        self.wait(TimeSpan::MINUTE);
        let values = Vec::from_iter(self.taken.len()..self.taken.len() + readings);
        self.taken.extend(values.iter().map(|_| self.now));
        let series =
            json!({ "quantity": "level", "unit": "m", "times": [], "values": values, "confidence": 1 });
        let round = json!({
            "watch": "tank", "revision": "r", "step": "s", "started": self.now, "reach": 0, "readings": { "series": [series] },
        });
        self.journal.push(serde_json::from_value(round).unwrap());
        self.gather();
    }

    fn gather(&mut self) {
        let inquiry = InquiryId::new("own");
        let next = self.outbox().cursors().get(&inquiry).map_or(0, |steps| steps[&0] + 1);
        for number in next..self.journal.len() as u32 {
            let round = self.journal[number as usize].clone();
            self.outbox().add((&inquiry, 0, number), Some(round)).unwrap();
        }
        self.outbox().note_gathered(&[inquiry], TimeSpan::ZERO);
    }

    /// Returns whether there was anything to send.
    fn send(&mut self, is_answered: bool) -> bool {
        self.measure();
        let signer = Signer::key_text(&[7; 32]).parse().unwrap();
        let last = self.last_delivery;
        let Some(packed) =
            self.outbox().next_delivery(last, true, Sealer { site: "north", signer: &signer }).unwrap()
        else {
            return false;
        };
        let delivery: Delivery = unpack(&packed).unwrap();
        if delivery.number > self.last_delivery {
            self.last_delivery = delivery.number;
            self.lost.extend(delivery.lost);
            self.sealed.extend(delivery.seals.iter().map(|seal| seal.from));
            for series in delivery.steps.iter().flat_map(|step| step.row.readings().unwrap().series) {
                for (value, time) in series.values.into_iter().zip(series.times) {
                    assert_eq!(self.stored.insert(value as usize, time), None, "a reading came twice");
                }
            }
        }
        if is_answered {
            self.outbox().accepted().unwrap();
        }
        true
    }

    fn check_until(&self, complete: Timestamp) {
        for (number, time) in self.taken.iter().enumerate().filter(|(_, time)| **time < complete) {
            match self.stored.get(&number) {
                Some(stored) => assert_eq!(stored, time),
                None => assert!(
                    self.lost.iter().any(|loss| (loss.from..=loss.until).contains(time)),
                    "{number} is missing"
                ),
            }
        }
    }
}

#[test]
fn whatever_is_cut_or_killed_no_reading_is_repeated_or_lost_in_silence() {
    for seed in inquisitor_needs::seeds(0..12) {
        let mut dice = ChaCha8Rng::seed_from_u64(seed);
        let folder = tempfile::tempdir().unwrap();
        let is_small = seed % 2 == 1;
        let mut world = World::new(&folder, if is_small { 3000 } else { 1 << 30 });
        for _ in 0..120 {
            match dice.random_range(0..20) {
                0 => world.restart(),
                1 => world.outbox().save().unwrap(),
                2 => drop(world.send(dice.random_bool(0.5))),
                3 => world.read(1500),
                _ => world.read(dice.random_range(1..4)),
            }
            let complete = world.outbox().backlog().complete_until.unwrap();
            world.check_until(complete);
        }
        world.wait(TimeSpan::HOUR);
        world.gather();
        while world.send(true) {}
        world.check_until(Timestamp::MAX);
        assert!(is_small || world.lost.is_empty(), "seed {seed}");
        let windows =
            BTreeSet::from_iter(world.stored.values().map(|time| time.round_down(TimeSpan::from_mins(15))));
        assert_eq!(world.sealed, windows, "seed {seed}");
    }
}

#[test]
fn the_newest_readings_go_first_and_a_large_round_goes_in_parts() {
    let folder = tempfile::tempdir().unwrap();
    let mut world = World::new(&folder, 1 << 30);
    world.read(100_000);
    world.read(1);
    world.send(true);
    assert!(world.stored.contains_key(&100_000) && !world.stored.contains_key(&0));
    while world.send(true) {}
    assert_eq!(world.stored.len(), 100_001);
}
