//! Any text as an axiom and as the formula of a derived quantity, evaluated over unusual readings.

use std::collections::BTreeMap;

use inquisitor_decision::conclude;
use inquisitor_manifest::validate;
use inquisitor_model::reading::{Observation, Observed, Reading, Series, Value};
use inquisitor_values::Timestamp;
use serde_json::json;

use super::one_plugin::OnePlugin;

/// Evaluate the text over the readings. Returns whether it is a valid axiom or formula.
///
/// # Panics
/// If a second evaluation gives another finding, or the finding cannot be encoded.
pub(crate) fn judge(text: &str) -> bool {
    let step = json!({ "name": "s", "type": "measurement", "instrument": "one" });
    let manifest = |section: &str, content: serde_json::Value| {
        let mut manifest = json!({
            "version": "1.0", "id": "fuzz", "name": "Fuzz", "metadata": { "author": "fuzz" },
            "instruments": [{ "type": "echo", "id": "one" }],
            "protocol": { "type": "sequential", "phases": [{ "name": "execution", "steps": [step] }] },
        });
        manifest[section] = content;
        manifest.to_string()
    };
    let axiom = manifest("falsification", json!({ "axioms": [{ "expression": text }] }));
    let formula = manifest("derived", json!([{ "quantity": "d", "unit": "1", "expression": text }]));
    let mut is_any = false;
    for manifest in [axiom, formula] {
        let Some(plan) = validate("fuzz", &manifest, &OnePlugin::default()).plan else { continue };
        is_any = true;
        let observed = observed();
        let finding = conclude(&plan, &observed, &[]);
        // Compare the encoded findings, because a NaN would be lost in them.
        let kept = serde_json::to_string(&*finding).unwrap_or_else(|error| panic!("{error}"));
        let again = serde_json::to_string(&*conclude(&plan, &observed, &[])).unwrap_or_default();
        assert_eq!(kept, again);
    }
    is_any
}

fn observed() -> [Observed; 1] {
    let numbers = [0.0, -0.0, 1.5, -1e100, 1e100, 5e-324, f64::MAX];
    let reading = |quantity: &str, value| Reading {
        quantity: quantity.to_owned(),
        value,
        unit: "1".to_owned(),
        uncertainty: Some(0.1),
        confidence: 0.5,
        time: None,
        attributes: BTreeMap::from([("a".to_owned(), Value::Text("ß\u{0}".to_owned()))]),
    };
    let series = Series {
        quantity: "x".to_owned(),
        unit: "1".to_owned(),
        times: vec![
            Timestamp::MIN,
            Timestamp::from_nanos(-1),
            Timestamp::EPOCH,
            Timestamp::from_nanos(1),
            Timestamp::from_nanos(2),
            Timestamp::from_nanos(3),
            Timestamp::MAX,
        ],
        values: numbers.to_vec(),
        uncertainties: Vec::new(),
        confidence: 1.0,
        attributes: BTreeMap::new(),
    };
    let readings = [
        reading("x", Value::Integer(i64::MIN)),
        reading("y", Value::Text("=1\n\u{202e}".to_owned())),
        reading("y", Value::Boolean(true)),
        reading("z", Value::Bytes(vec![0, 0xff])),
        reading("value", Value::Number(2.0)),
    ];
    let observation = Observation { readings: readings.to_vec(), series: vec![series] };
    [Observed { instrument: "one".into(), step: "s".to_owned(), time: Timestamp::EPOCH, observation }]
}
