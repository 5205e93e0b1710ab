//! Safe defaults and refusals apply to new manifests. A stored manifest keeps its meaning.

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::{Code, Edition, Validated, parse_stored, validate_parsed};
use inquisitor_values::json::Json as _;

use crate::common::Installed;

fn validated(text: &str, edition: Edition) -> Validated {
    validate_parsed(parse_stored("m.yaml", text.as_bytes(), edition), &Installed::new())
}

#[track_caller]
fn assert_is_refused_unless_stored(text: &str, code: Code) {
    let new = validated(text, Edition::Current);
    assert!(new.plan.is_none() && new.diagnostics.has(code), "{text}: {:?}", new.diagnostics);
    let stored = validated(text, Edition::First);
    assert!(stored.plan.is_some(), "{text}: {:?}", stored.diagnostics);
}

fn with_steps(instrument: &str, steps: &str) -> String {
    format!(
        "instruments: [{instrument}]\nprotocol: {{ type: sequential, phases: [{{ name: p, steps: [{steps}] }}] }}"
    )
}

#[test]
fn a_misspelt_step_type_or_phase_is_refused() {
    let step = r#"{ name: end, type: cleanpu, instrument: a, parameters: { commands: ["OFF"] } }"#;
    assert_is_refused_unless_stored(&with_steps("{ type: rfid, id: a }", step), Code::UnknownStepType);
    let phase = "instruments: [{ type: rfid }]\nprotocol: { type: sequential, phases: [execution, cleanpu] }";
    assert_is_refused_unless_stored(phase, Code::UnknownPhase);
}

#[test]
fn a_misspelt_quantity_takes_no_instrument_out_of_a_requirement() {
    let manifest = |parameters: &str, scope: &str| {
        format!(
            "instruments:
  - {{ type: table, id: a, source: a.csv, parameters: {{ quantity: temperature }} }}
  - {{ type: table, id: b, source: b.csv, parameters: {parameters} }}
requirements: [{{ quantity: temperature, max: 8, {scope} }}]"
        )
    };
    for parameters in ["{ quantity: temprature }", "{ read: [{ quantity: Temperature }] }"] {
        assert_is_refused_unless_stored(&manifest(parameters, "of: each_instrument"), Code::MisspeltQuantity);
        assert!(validated(&manifest(parameters, "instruments: [a]"), Edition::Current).plan.is_some());
    }
    assert!(
        validated(&manifest("{ quantity: humidity }", "of: each_instrument"), Edition::Current)
            .plan
            .is_some()
    );
}

#[test]
fn a_plan_names_its_edition_unless_that_is_the_first() {
    for (edition, stored) in [(Edition::First, None), (Edition::Current, Some("2"))] {
        let plan = validated("instruments: [{ type: rfid }]", edition).plan.unwrap();
        let json = serde_json::to_value(&plan).unwrap();
        assert_eq!(json["edition"].as_str(), stored);
        assert_eq!(Plan::from_json(json.to_string().as_bytes()).unwrap().edition, edition);
    }
}

#[test]
fn no_verdict_rests_on_a_simulation_that_nobody_asked_for() {
    let forgotten = "{ type: hygrometer, id: a }";
    let required = "requirements: [{ quantity: humidity, max: 60 }]";
    let checked = "{ name: read, type: measurement, expect: { humidity: { max: 60 } } }";
    for judged in [format!("instruments: [{forgotten}]\n{required}"), with_steps(forgotten, checked)] {
        assert_is_refused_unless_stored(&judged, Code::UnaskedSimulation);
    }
    for accepted in [
        format!("instruments: [{forgotten}]"),
        format!("instruments: [{forgotten}, {{ type: echo }}]\nrequirements: [{{ quantity: echo, max: 1 }}]"),
        format!("instruments: [{{ type: hygrometer, source: room.csv }}]\n{required}"),
        format!("instruments: [{{ type: hygrometer, parameters: {{ source: simulated }} }}]\n{required}"),
        format!("instruments: [{{ type: hygrometer, parameters: {{ baseline: 40 }} }}]\n{required}"),
    ] {
        let validated = validated(&accepted, Edition::Current);
        assert!(validated.plan.is_some(), "{accepted}: {:?}", validated.diagnostics);
    }
}

#[test]
fn commands_are_sent_at_most_once_unless_the_manifest_asks_to_repeat_them() {
    let once = "{ type: rfid, id: a }";
    let polled = "{ type: rfid, id: a, probeInterval: 1s }";
    let dose = r#"parameters: { commands: ["DOSE 5"] }"#;
    for (instrument, fields, edition, is_at_most_once) in [
        (once, format!("type: diagnostic, {dose}"), Edition::Current, true),
        (once, format!("type: diagnostic, {dose}"), Edition::First, false),
        (once, format!("type: diagnostic, repeatable: true, {dose}"), Edition::Current, false),
        (once, format!("type: cleanup, {dose}"), Edition::Current, false),
        (polled, format!("type: measurement, {dose}"), Edition::Current, false),
        (once, "type: measurement".to_owned(), Edition::Current, false),
        (once, "type: measurement, repeatable: false".to_owned(), Edition::First, true),
    ] {
        let text = with_steps(instrument, &format!("{{ name: s, instrument: a, {fields} }}"));
        let validated = validated(&text, edition);
        let plan = validated.plan.unwrap_or_else(|| panic!("{text}: {:?}", validated.diagnostics));
        assert_eq!(plan.steps[0].at_most_once, is_at_most_once, "{text} in {edition:?}");
    }
}
