//! Reads values together with their neighbours.
//!
//! A probe may be unplugged, or a scale factor may change, between two requests. So a neighbour that is not in its value's
//! request is read before and after that request, and counts only if it has stayed the same.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_sdk::{Context, DeviceUnit, DeviceValue, Error, Held, Reading};

use crate::blocks::{self, Block};
use crate::place::Place;
use crate::protocol::Device;
use crate::rows::Row;

/// The requests that read some rows.
pub(crate) struct Requests {
    of_values: BTreeSet<Block>,
    of_distant_neighbours: BTreeSet<Block>,
}

impl Requests {
    pub(crate) fn new<'a>(rows: impl Iterator<Item = &'a Row> + Clone, max_registers: Option<u16>) -> Self {
        let places = rows.clone().flat_map(|row| row.neighbours.values().chain([&row.value]));
        let blocks = blocks::of(places.copied().collect(), max_registers);
        let block_with = |place: Place| blocks.iter().copied().find(|block| block.has(place));
        let mut requests = Self { of_values: BTreeSet::new(), of_distant_neighbours: BTreeSet::new() };
        for row in rows {
            let Some(own) = block_with(row.value) else { continue };
            requests.of_values.insert(own);
            let distant = row.neighbours.values().copied().filter(|place| !own.has(*place));
            requests.of_distant_neighbours.extend(distant.filter_map(block_with));
        }
        requests
    }

    pub(crate) fn send(&self, device: &mut Device, context: &Context) -> Result<Snapshot, Error> {
        Ok(Snapshot {
            before: Answers::read(&self.of_distant_neighbours, device, context)?,
            values: Answers::read(&self.of_values, device, context)?,
            after: Answers::read(&self.of_distant_neighbours, device, context)?,
        })
    }
}

struct Answer {
    /// The content of the block, or the device's exception.
    data: Result<Vec<u8>, Error>,
    time: i64,
}

struct Answers(BTreeMap<Block, Answer>);

impl Answers {
    fn read(blocks: &BTreeSet<Block>, device: &mut Device, context: &Context) -> Result<Self, Error> {
        let mut answers = BTreeMap::new();
        for block in blocks {
            let data = device.read(block, context)?;
            answers.insert(*block, Answer { data, time: context.now() });
        }
        Ok(Self(answers))
    }

    fn find(&self, place: Place) -> Result<(&Block, &Answer), Error> {
        self.0
            .iter()
            .find(|(block, _)| block.has(place))
            .ok_or_else(|| Error::failed(format!("{place} was not read")))
    }

    fn bits(&self, place: Place) -> Result<u64, Error> {
        let (block, answer) = self.find(place)?;
        let data = answer.data.as_ref().map_err(Error::clone)?;
        place.bits_in(data, block.first).ok_or_else(|| Error::failed(format!("{place} holds no value")))
    }

    fn held(&self, place: Place) -> Result<Held, String> {
        let bits = self.bits(place).map_err(|error| format!("could not be read: {}", error.message()))?;
        Ok(place.held(bits))
    }
}

/// The answers to the requests of one poll.
pub(crate) struct Snapshot {
    before: Answers,
    values: Answers,
    after: Answers,
}

impl Snapshot {
    /// What the device holds at the place of a value.
    pub(crate) fn held(&self, place: Place) -> Result<Held, String> {
        self.values.held(place)
    }

    pub(crate) fn neighbour(&self, row: &Row, address: &str) -> Result<Held, String> {
        let place = *row.neighbours.get(address).ok_or("was not read")?;
        if self.values.find(row.value).is_ok_and(|(own, _)| own.has(place)) {
            return self.values.held(place);
        }
        let before = self.before.held(place)?;
        if before == self.after.held(place)? {
            Ok(before)
        } else {
            Err("changed while the value was read".to_owned())
        }
    }

    /// The reading of the row that has the value's ids.
    pub(crate) fn reading(&self, value: &DeviceValue, rows: &[Row]) -> Result<Reading, Error> {
        let first = rows[0].value;
        let failed = |problem| Error::failed(format!("register {} {problem}", first.at));
        let row = match rows {
            [only] => only,
            // An exception says more than that the id was not found.
            _ => value
                .select(rows, |row, address| self.neighbour(row, address))
                .map_err(|problem| self.values.bits(first).err().unwrap_or_else(|| failed(problem)))?,
        };
        let raw = row.value.raw(self.values.bits(row.value)?);
        let reading = value.reading(raw, &DeviceUnit::Unstated, |address| self.neighbour(row, address));
        let (_, answer) = self.values.find(row.value)?;
        Ok(reading.map_err(failed)?.at(answer.time))
    }
}
