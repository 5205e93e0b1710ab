//! A device for the bench. It writes its answers byte by byte, without the plugin's code.

use std::collections::BTreeMap;

pub(super) const PROBE: u32 = 1;
pub(super) const CONTACT: u32 = 3 << 22 | 1;
const DEVICE: u32 = 8 << 22 | 7;

pub(super) const NAME: u8 = 77;
pub(super) const OUT_OF_SERVICE: u8 = 81;
pub(super) const VALUE: u8 = 85;
pub(super) const RELIABILITY: u8 = 103;
pub(super) const FLAGS: u8 = 111;
pub(super) const UNITS: u8 = 117;
const IDENTIFIER: u8 = 75;
const OBJECT_LIST: u8 = 76;

const UNKNOWN_PROPERTY: &[u8] = b"\x91\x02\x91\x20";

/// What the device does with ReadPropertyMultiple.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Multiple {
    Answers,
    Reorders,
    OmitsOne,
    FailsIfOneIsAbsent,
    Rejects,
    Aborts,
    Ignores,
}

#[derive(Clone)]
pub(super) struct Controller {
    /// The encoded values by object and property.
    properties: BTreeMap<(u32, u8), &'static [u8]>,
    pub(super) multiple: Multiple,
    pub(super) has_indices: bool,
}

impl Controller {
    /// A fridge at 4.5 °C, and an active contact.
    pub(super) fn new() -> Self {
        Self { properties: BTreeMap::new(), multiple: Multiple::Answers, has_indices: true }
            .with(PROBE, NAME, b"\x75\x07\0Fridge")
            .with(PROBE, VALUE, b"\x44\x40\x90\0\0")
            .with(PROBE, FLAGS, b"\x82\x04\0")
            .with(PROBE, OUT_OF_SERVICE, b"\x10")
            .with(PROBE, UNITS, b"\x91\x3e")
            .with(CONTACT, NAME, b"\x75\x05\0Door")
            .with(CONTACT, VALUE, b"\x91\x01")
            .with(CONTACT, FLAGS, b"\x82\x04\0")
    }

    pub(super) fn with(mut self, object: u32, property: u8, value: &'static [u8]) -> Self {
        self.properties.insert((object, property), value);
        self
    }

    pub(super) fn without(mut self, property: u8) -> Self {
        self.properties.remove(&(PROBE, property));
        self
    }

    /// An empty answer stands for silence.
    pub(super) fn answer(&self, datagram: &[u8]) -> Vec<u8> {
        let [0, _, id, service, ref request @ ..] = datagram[6..] else { return Vec::new() };
        let reply = |result: Option<Vec<u8>>| match result {
            Some(result) => [&[0x30, id, service], &result[..]].concat(),
            None => [&[0x50, id, service], UNKNOWN_PROPERTY].concat(),
        };
        let message = match (service, self.multiple) {
            (12, _) => reply(self.read_one(request)),
            (_, Multiple::Rejects) => vec![0x60, id, 9],
            (_, Multiple::Aborts) => vec![0x71, id, 4],
            (_, Multiple::Ignores) => return Vec::new(),
            _ => reply(self.read_several(request)),
        };
        [&[0x81, 0x0a, 0, message.len() as u8 + 6, 1, 0], &message[..]].concat()
    }

    fn read_one(&self, request: &[u8]) -> Option<Vec<u8>> {
        let objects = [DEVICE, PROBE, CONTACT].map(|object| [&[0xc4], &object.to_be_bytes()[..]].concat());
        let value = match (request[6], request.get(8)) {
            (IDENTIFIER, _) => objects[0].clone(),
            (OBJECT_LIST, None) => objects.concat(),
            (OBJECT_LIST, _) if !self.has_indices => return None,
            (OBJECT_LIST, Some(0)) => vec![0x21, 3],
            (OBJECT_LIST, Some(index)) => objects.get(usize::from(*index) - 1)?.clone(),
            (property, _) => self.value(request, property)?.to_vec(),
        };
        Some([request, b"\x3e", &value, b"\x3f"].concat())
    }

    fn read_several(&self, mut request: &[u8]) -> Option<Vec<u8>> {
        let mut answer = Vec::new();
        while let Some(object) = request.split_off(..6) {
            let mut results = Vec::new();
            while request.split_off_first() == Some(&0x09) {
                let property = *request.split_off_first()?;
                results.push(match self.value(object, property) {
                    Some(value) => [&[0x29, property, 0x4e], value, b"\x4f"].concat(),
                    None if self.multiple == Multiple::FailsIfOneIsAbsent => return None,
                    None => [&[0x29, property, 0x5e], UNKNOWN_PROPERTY, b"\x5f"].concat(),
                });
            }
            match self.multiple {
                Multiple::Reorders => results.reverse(),
                Multiple::OmitsOne => drop(results.remove(0)),
                _ => {}
            }
            answer.extend([object, &results.concat(), b"\x1f"].concat());
        }
        Some(answer)
    }

    fn value(&self, request: &[u8], property: u8) -> Option<&[u8]> {
        let object = u32::from_be_bytes(request[1..5].try_into().unwrap());
        self.properties.get(&(object, property)).copied()
    }
}
