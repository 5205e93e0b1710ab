//! An agent of versions 1 and 2c, with the quirks of real ones.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use inquisitor_sdk::testing::{Answer, Bench};
use inquisitor_sdk::{Error, Observation, Reading, Value};
use serde_json::{Value as Json, json};

use crate::Snmp;
use crate::ber::{self, Reader};
use crate::oid::{self, Oid};
use crate::pdu::{self, Pdu};

pub(super) const ADDRESS: &str = "agent.test:161";

/// An identifier below the enterprise number for examples (RFC 5612).
pub(super) fn own(end: &str) -> String {
    format!("1.3.6.1.4.1.32473.{end}")
}

pub(super) fn bytes(hexadecimal: &str) -> Vec<u8> {
    let digits = hexadecimal.replace(' ', "");
    (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap()).collect()
}

#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub(super) enum Quirk {
    #[default]
    None,
    Silent,
    OnlyVersion1,
    IgnoresBulk,
    /// Answers `tooBig` in place of several objects.
    SmallBuffer,
    AnswersOnlyFirstObject,
    /// Knows the next object only of one that it has, and of `enterprises`.
    NextOnlyOfKnown,
    Unsorted,
    /// Follows its last object with its first.
    Circles,
    PadsDatagrams,
    CutsDatagrams,
}

#[derive(Clone)]
struct Object {
    name: Oid,
    encoded: Vec<u8>,
}

#[derive(Clone, Default)]
pub(super) struct Device {
    objects: Rc<RefCell<Vec<Object>>>,
    quirk: Quirk,
    pub(super) requests: Rc<Cell<usize>>,
}

impl Device {
    pub(super) fn new(quirk: Quirk) -> Self {
        Self { quirk, ..Self::default() }
    }

    pub(super) fn set_encoded(&self, name: &str, encoded: Vec<u8>) {
        let name = oid::parse(name).unwrap();
        let mut objects = self.objects.borrow_mut();
        objects.retain(|object| object.name != name);
        let place = objects.partition_point(|object| object.name < name || self.quirk == Quirk::Unsorted);
        objects.insert(place, Object { name, encoded });
    }

    pub(super) fn set(&self, name: &str, value: impl Into<Json>) {
        match value.into() {
            Json::Null => {}
            Json::String(text) => self.set_encoded(name, ber::octets(text.as_bytes())),
            number => self.set_encoded(name, ber::integer(number.as_i64().unwrap())),
        }
    }

    /// Sets the columns of a row, from column 1 on.
    pub(super) fn set_row(&self, table: &str, row: &str, cells: &Json) {
        for (column, cell) in (1..).zip(cells.as_array().unwrap()) {
            self.set(&format!("{table}.{column}.{row}"), cell.clone());
        }
    }

    pub(super) fn bench(&self, mut parameters: Json) -> Bench<Snmp> {
        parameters["address"] = ADDRESS.into();
        parameters.as_object_mut().unwrap().entry("values").or_insert(json!([]));
        let device = self.clone();
        Bench::new()
            .parameters(parameters)
            .udp(ADDRESS, move |request| device.answer(request).map_or_else(Answer::silence, Answer::from))
    }

    /// The reading of an entry with its unit, or the error.
    pub(super) fn read(&self, entry: &Json) -> String {
        shown(self.bench(json!({ "values": [entry] })).observe(json!({})))
    }

    pub(super) fn list(&self, text: &str) -> Vec<Listed> {
        self.list_step(json!({ "list": text })).unwrap()
    }

    pub(super) fn list_step(&self, step: Json) -> Result<Vec<Listed>, Error> {
        Ok(self.bench(json!({})).observe(step)?.readings().iter().map(Listed::of).collect())
    }

    pub(super) fn answer(&self, datagram: &[u8]) -> Option<Vec<u8>> {
        self.requests.set(self.requests.get() + 1);
        let mut message = Reader(datagram).sequence()?;
        let version = message.unsigned()?;
        let community = message.body(ber::OCTETS)?;
        let request = Pdu::decode(&mut message)?;
        let mut found = self.find(&request);
        let mut status = pdu::NO_ERROR;
        let mut index = 0;
        match self.quirk {
            Quirk::Silent => return None,
            Quirk::OnlyVersion1 if version != 0 || request.kind == pdu::GET_BULK => return None,
            Quirk::IgnoresBulk if request.kind == pdu::GET_BULK => return None,
            Quirk::SmallBuffer if found.len() > 1 => status = pdu::TOO_BIG,
            Quirk::AnswersOnlyFirstObject => found.truncate(1),
            _ => {}
        }
        if version == 0
            && let Some(missing) = found.iter().position(|object| object.encoded[0] >= 0x80)
        {
            status = pdu::NO_SUCH_NAME;
            index = missing as u32 + 1;
        }
        let binding = |object: Object| ber::sequence(&[ber::identifier(&object.name), object.encoded]);
        let bindings = ber::sequence(&Vec::from_iter(found.into_iter().map(binding)));
        let fields = [ber::integer(request.id), ber::integer(status), ber::integer(index), bindings];
        let response = ber::item(pdu::RESPONSE, &fields.concat());
        let mut answer = ber::sequence(&[ber::integer(version), ber::octets(community), response]);
        match self.quirk {
            Quirk::PadsDatagrams => answer.extend([0; 3]),
            Quirk::CutsDatagrams => answer.truncate(answer.len() - 1),
            _ => {}
        }
        Some(answer)
    }

    fn find(&self, request: &Pdu) -> Vec<Object> {
        let objects = self.objects.borrow();
        let mut found = Vec::new();
        for binding in &request.bindings {
            let name = &binding.name;
            let exception = |tag| Object { name: name.clone(), encoded: vec![tag, 0] };
            let place = objects.iter().position(|object| object.name == *name);
            if request.kind == pdu::GET {
                found.push(place.map_or_else(|| exception(0x80), |place| objects[place].clone()));
                continue;
            }
            let next = match place {
                Some(place) => place + 1,
                None if self.quirk == Quirk::NextOnlyOfKnown && name.len() > 6 => objects.len(),
                None => objects.iter().take_while(|object| object.name < *name).count(),
            };
            let end = if self.quirk == Quirk::Circles { objects[0].clone() } else { exception(0x82) };
            // GetBulk has its number of repetitions in the place of the error's index.
            let count = request.error_index.max(1) as usize;
            found.extend(objects[next..].iter().cloned().chain([end]).take(count));
        }
        found
    }
}

/// The first reading with its unit, or the error.
pub(super) fn shown(result: Result<Observation, Error>) -> String {
    match result {
        Ok(observation) => {
            let reading = &observation.readings()[0];
            format!("{} {}", text(&reading.value), reading.unit)
        }
        Err(error) => error.message().to_owned(),
    }
}

fn text(value: &Value) -> String {
    match value {
        Value::Text(text) => text.clone(),
        Value::Boolean(is_on) => is_on.to_string(),
        other => other.as_f64().unwrap().to_string(),
    }
}

#[track_caller]
pub(super) fn assert_has(text: &str, words: &str) {
    assert!(text.contains(words), "{text}");
}

#[derive(Debug)]
pub(super) struct Listed {
    /// The name, the value and the unit.
    pub(super) line: String,
    pub(super) entry: Json,
    pub(super) parameters: String,
    pub(super) is_cut: bool,
}

impl Listed {
    fn of(offer: &Reading) -> Self {
        let part = |end: &str| {
            let found = offer.attributes.iter().find(|(name, _)| *name == format!("inquisitor:offer{end}"));
            found.map(|(_, value)| text(value)).unwrap_or_default()
        };
        Self {
            line: format!("{}: {} {}", text(&offer.value), part("-value"), part("-unit")).trim().to_owned(),
            entry: serde_json::from_str(&part("")).unwrap(),
            parameters: part("-parameters"),
            is_cut: part("-cut") == "true",
        }
    }
}

pub(super) fn lines(offers: &[Listed]) -> Vec<&str> {
    offers.iter().map(|offer| offer.line.as_str()).collect()
}
