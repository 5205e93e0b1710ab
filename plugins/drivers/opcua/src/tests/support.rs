//! Connects the plugin to a server, and describes the outcome of a poll.

use std::cell::RefCell;
use std::convert::identity;
use std::rc::Rc;

use inquisitor_sdk::testing::{Bench, Json, json};
use sha2::{Digest as _, Sha256};

use super::plant::Plant;
use crate::Opcua;

pub(super) const ADDRESS: &str = "plant:4840";
pub(super) const PASSWORD: &str = "open sesame";

pub(super) fn merged(mut fields: Json, more: &Json) -> Json {
    fields.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    fields
}

pub(super) fn entry(name: &str, more: &Json) -> Json {
    merged(json!({ "node": format!("ns=1;s={name}"), "quantity": "temperature" }), more)
}

pub(super) fn parameters(more: &Json) -> Json {
    merged(
        json!({ "url": "opc.tcp://plant", "security": "none", "values": [entry("Fridge", &json!({}))] }),
        more,
    )
}

pub(super) fn login(pinned: &[u8]) -> Json {
    json!({ "user": "ada", "password": PASSWORD, "server_fingerprint": hex::encode(Sha256::digest(pinned)) })
}

pub(super) fn connect(plant: Plant, more: &Json) -> (Bench<Opcua>, Rc<RefCell<Plant>>) {
    let plant = Rc::new(RefCell::new(plant));
    let server = Rc::clone(&plant);
    let bench = Bench::new().parameters(parameters(more));
    (bench.tcp(ADDRESS, move |sent| server.borrow_mut().answer(sent, &mut identity)), plant)
}

/// Checks that the first reading with its unit, or the error, has these words.
#[track_caller]
pub(super) fn assert_outcome(bench: &Bench<Opcua>, words: &str) {
    match bench.observe(json!({})) {
        Ok(observation) => {
            let reading = &observation.readings()[0];
            assert_eq!(format!("{} {}", reading.value.as_f64().unwrap(), reading.unit), words);
        }
        Err(error) => assert!(error.to_string().contains(words), "{error} should say {words:?}"),
    }
}
