//! Reads values together with their neighbours.
//!
//! A probe may be unplugged, or a scale factor may change, between two requests. So a neighbour that is not in its value's
//! request is read before and after that request, and counts only if it has stayed the same.

use inquisitor_sdk::{DeviceUnit, DeviceValue, Error, Held, Raw, Reading};

use crate::blocks::Group;
use crate::place::Place;
use crate::reader::{Answer, Reader};
use crate::rows::Row;

/// Returns the places of these rows and their neighbours.
pub(crate) fn places(rows: &[&Row]) -> Vec<Place> {
    rows.iter().flat_map(|row| row.neighbours.values().chain([&row.value])).copied().collect()
}

/// Reads the rows.
pub(crate) fn take(rows: &[&Row], reader: &mut Reader<'_>) -> Result<Snapshot, Error> {
    let mut snapshot = Snapshot::default();
    take_into(&mut snapshot, rows, reader)?;
    Ok(snapshot)
}

/// Like [`take`]. After an error, the snapshot has the answers from before it.
pub(crate) fn take_into(
    snapshot: &mut Snapshot,
    rows: &[&Row],
    reader: &mut Reader<'_>,
) -> Result<(), Error> {
    loop {
        let groups = reader.groups(places(rows));
        let position_of = |place: Place| groups.iter().position(|group| group.reads(place));
        let mut has_value = vec![false; groups.len()];
        let mut has_distant_neighbour = vec![false; groups.len()];
        for row in rows {
            let Some(own) = position_of(row.value) else { continue };
            has_value[own] = true;
            let distant = row.neighbours.values().copied().filter(|place| !groups[own].reads(*place));
            distant.filter_map(position_of).for_each(|position| has_distant_neighbour[position] = true);
        }
        let chosen = |marks: &[bool]| -> Vec<&Group> {
            groups.iter().zip(marks).filter(|(_, is_marked)| **is_marked).map(|(group, _)| group).collect()
        };
        let splits_before = reader.splits;
        *snapshot = Snapshot::default();
        reader.read(&chosen(&has_distant_neighbour), &mut snapshot.before.0)?;
        reader.read(&chosen(&has_value), &mut snapshot.values.0)?;
        reader.read(&chosen(&has_distant_neighbour), &mut snapshot.after.0)?;
        reader.note_answered(
            snapshot.values.0.iter().chain(&snapshot.after.0).map(|one| one.group.block).collect(),
        );
        // A split may have taken a neighbour out of its value's request.
        if reader.splits == splits_before || rows.iter().all(|row| row.neighbours.is_empty()) {
            return Ok(());
        }
    }
}

#[derive(Default)]
struct Answers(Vec<Answer>);

impl Answers {
    fn find(&self, place: Place) -> Result<&Answer, Error> {
        let found = self.0.iter().find(|answer| answer.group.reads(place));
        found.ok_or_else(|| Error::failed(format!("{place} was not read")))
    }

    fn bits(&self, place: Place) -> Result<u64, Error> {
        let answer = self.find(place)?;
        let data = answer.data.as_ref().map_err(Error::clone)?;
        place
            .bits_in(data, answer.group.block.first)
            .ok_or_else(|| Error::failed(format!("{place} holds no value")))
    }

    fn held(&self, place: Place) -> Result<Held, String> {
        let bits = self.bits(place).map_err(|error| format!("could not be read: {}", error.message()))?;
        Ok(place.held(bits))
    }
}

/// The answers to the requests of one poll.
#[derive(Default)]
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
        if self.values.find(row.value).is_ok_and(|own| own.group.reads(place)) {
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
        let answer = self.values.find(row.value)?;
        let reading = reading.map_err(failed)?;
        if is_subnormal(raw) && !value.meaning().full_range {
            return Err(failed(
                "holds a number that is too tiny to be measured; check `at`, `word_order` and `byte_order`"
                    .to_owned(),
            ));
        }
        Ok(reading.at(answer.time))
    }
}

/// A round number has zeros in its lowest bytes. In a wrong order, those take the place of the exponent.
fn is_subnormal(raw: Raw) -> bool {
    match raw {
        Raw::Single(number) => number.is_subnormal(),
        Raw::Double(number) => number.is_subnormal(),
        _ => false,
    }
}
