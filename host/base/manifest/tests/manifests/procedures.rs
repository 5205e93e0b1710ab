//! Procedures: inputs, sweeps and cleanup steps.

use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_manifest::{Validated, parse, validate_parsed};
use serde_json::{Value, json};

use crate::common::Installed;

fn validated(text: &str, inputs: &[(&str, &str)]) -> Validated {
    let given = inputs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    validate_parsed(parse("m.yaml", text).with_inputs(given), &Installed::new())
}

fn plan(text: &str, inputs: &[(&str, &str)]) -> Plan {
    let validated = validated(text, inputs);
    validated.plan.unwrap_or_else(|| panic!("{:?}", validated.diagnostics))
}

fn messages(text: &str, inputs: &[(&str, &str)]) -> String {
    validated(text, inputs).diagnostics.iter().map(|one| format!("{}\n", one.message)).collect()
}

fn parameters(plan: &Plan, step: usize) -> Value {
    let Action::Observe { parameters, .. } = &plan.steps[step].action else { panic!("no instrument") };
    json!(parameters)
}

fn with_phases(phases: &str) -> String {
    format!("instruments: [{{ type: rfid, id: a }}]\nprotocol: {{ type: sequential, phases: [{phases}] }}\n")
}

const SWEEP: &str = r#"
  { name: sweep, for_each: { t: { values: [1, 2.5, 1], unit: Cel } }, steps: [
    { name: set, type: diagnostic, instrument: a, parameters: { commands: ["T {{t}}"] } },
    { name: read, type: measurement, instrument: a, wait: 1s } ] },
  { name: end, steps: [{ name: "off", type: cleanup, instrument: a, parameters: { commands: ["OFF"] } }] }"#;

#[test]
fn a_sweep_repeats_its_steps_and_each_reading_needs_its_own_setting() {
    let plan = plan(&with_phases(SWEEP), &[]);
    let steps: Vec<_> =
        plan.steps.iter().map(|step| (step.name.as_str(), step.point, step.needs.clone())).collect();
    let expected = [
        ("set[1]", Some(0), vec![]),
        ("read[1]", Some(0), vec![0]),
        ("set[2]", Some(1), vec![]),
        ("read[2]", Some(1), vec![2]),
        ("set[3]", Some(2), vec![]),
        ("read[3]", Some(2), vec![4]),
        ("off", None, vec![]),
    ];
    assert_eq!(steps, expected);
    let repeats: Vec<_> = plan.steps.iter().map(|step| step.repeats).collect();
    assert_eq!(repeats, [None, None, Some(0), Some(1), Some(0), Some(1), None]);
    assert_eq!(parameters(&plan, 2), json!({ "commands": ["T 2.5"] }));
    assert!(plan.steps[6].is_cleanup && plan.holds_devices() && !plan.resumes());
}

#[test]
fn a_cleanup_needs_the_calls_that_it_names_but_not_the_work_of_the_host() {
    let phases =
        SWEEP.replace("{ name: end, steps: [", "{ name: end, steps: [{ name: sum, type: analysis }, ");
    let plan =
        plan(&with_phases(&phases.replace("type: cleanup,", "type: cleanup, depends_on: [read, sum],")), &[]);
    assert_eq!(plan.steps[7].needs, [1, 3, 5]);
}

#[test]
fn every_point_needs_a_preparation_before_the_sweep() {
    let limit = "{ name: begin, steps: [{ name: limit, type: diagnostic, instrument: a }] },";
    let plan = plan(&with_phases(&format!("{limit}{SWEEP}")), &[]);
    assert!(plan.steps[1..7].iter().all(|step| step.needs.contains(&0)));
    assert!(plan.steps[7].needs.is_empty(), "the cleanup needs nothing");
}

#[test]
fn a_released_manifest_keeps_its_braces_and_its_format() {
    let text = with_phases(
        r#"{ name: p, steps: [{ name: s, type: measurement, parameters: { text: "{{x}}" } }] }, cleanup"#,
    );
    assert_eq!(messages(&text, &[]), "");
    let plan = plan(&text, &[]);
    assert_eq!(parameters(&plan, 0), json!({ "text": "{{x}}" }));
    assert!(plan.resumes() && !plan.holds_devices());
}

#[test]
fn a_script_gets_inputs_as_values_and_never_as_code_or_secrets() {
    let text = "inputs: { note: { type: string } }\ninstruments: [{ type: python, parameters: { script: 'x = \"{{note}}\"' } }]";
    let plan = plan(text, &[("note", "\"; ${KEY}")]);
    assert_eq!(plan.instruments["python"].parameters["script"], "x = \"{{note}}\"");
    assert_eq!(parameters(&plan, 0), json!({ "note": "\"; $${KEY}" }));
}

#[test]
fn an_input_is_checked_against_the_plugin_once_it_has_a_value() {
    let text = "inputs: { slot: { type: integer } }\ninstruments: [{ type: thermal, parameters: { channel: '{{slot}}' } }]";
    assert!(validate_parsed(parse("m.yaml", text).allow_missing_inputs(), &Installed::new()).plan.is_some());
    assert_eq!(messages(text, &[]), "the input `slot` has no value\n");
    assert!(messages(text, &[("slot", "-1")]).contains("the plugin `thermal` refuses it"));
    assert_eq!(plan(text, &[("slot", "3")]).instruments["thermal"].parameters["channel"], 3);
}

#[test]
fn a_sweep_whose_parameters_would_fill_the_memory_is_refused() {
    let commands = vec!["\"T {{t}}\""; 5000].join(", ");
    let sweep =
        SWEEP.replace("values: [1, 2.5, 1]", "from: 1, to: 1000, step: 1").replace("\"T {{t}}\"", &commands);
    let found = messages(&with_phases(&sweep), &[]);
    assert!(
        found.contains("the parameters of the steps would take") && found.lines().count() == 1,
        "{found}"
    );
}

#[test]
fn mistakes_are_named() {
    let step = |fields: &str| with_phases(&format!("{{ name: p, steps: [{{ name: s, {fields} }}] }}"));
    let sweep = |variable: &str| with_phases(&SWEEP.replace("{ values: [1, 2.5, 1], unit: Cel }", variable));
    let with_serial = step("type: measurement, parameters: { commands: ['ID {{serial}}'] }")
        + "inputs: { serial: { type: string } }";
    for (text, serial, expected) in [
        (with_serial.clone(), Some("1;OUTP ON"), "has the character `;`"),
        (with_serial.clone(), Some("1\nOUTP ON"), "has a line break"),
        (
            with_serial.replace("{{serial}}", "{{seriall}}"),
            Some("1"),
            "`{{seriall}}` is neither an input nor a variable",
        ),
        (step("type: measurement"), Some("1"), "the manifest has no input `serial`"),
        (sweep("{ from: 0, to: 1, step: 0.3 }"), None, "the steps end at 0.9, and never reach 1"),
        (sweep("{ from: 0, to: 1 }"), None, "either `values`, or `rows`, or all of"),
        (sweep("{ from: 0, to: 1e12, step: 1 }"), None, "more than 1000 points"),
        (sweep("{ values: [1], unit: volt }"), None, "`volt` is not a UCUM code"),
        (with_phases(&SWEEP.replace("OFF", "T {{t}}")), None, "has a value only in the phase `sweep`"),
        (with_phases(SWEEP).replace("sequential", "hybrid"), None, "one after another"),
        (
            with_phases(&SWEEP.replace("type: diagnostic", "type: cleanup")),
            None,
            "`for_each` cannot repeat it",
        ),
        (step("type: cleanup, parameters: { commands: [X] }"), None, "this cleanup step sends nothing"),
        (step("type: cleanup, instrument: a, parameters: { commands: [] }"), None, "`commands` is empty"),
        (
            with_phases(SWEEP).replace("id: a }", "id: a, parameters: { setup: ['T {{t}}'] } }"),
            None,
            "has a value only in a step",
        ),
        (step("type: operator, ask: Go, instrument: a"), None, "calls no instrument"),
        (
            step("type: diagnostic, stable: { quantity: t, within: 1, for: 2s, timeout: 1s }"),
            None,
            "would time out",
        ),
    ] {
        let found = messages(&text, &Vec::from_iter(serial.map(|serial| ("serial", serial))));
        assert!(found.contains(expected), "{text}\n{found}");
    }
}

fn sweeping(for_each: &str, command: &str) -> String {
    let step = format!(
        "{{ name: set, type: diagnostic, instrument: a, parameters: {{ commands: ['{command}'] }} }}"
    );
    with_phases(&format!("{{ name: p, for_each: {{ v: {for_each} }}, steps: [{step}] }}"))
        + "inputs: { top: { type: number, min: -1, max: 5000 } }"
}

#[test]
fn a_sweep_goes_over_texts_or_rows_or_up_to_an_input() {
    for (for_each, command, expected) in [
        ("{ values: ['VOLT:DC', RES] }", "CONF {{v}}", ["CONF VOLT:DC", "CONF RES"]),
        (
            "{ rows: { core: { n: 1, to: x }, io: { to: y, n: '{{top}}' } } }",
            "{{v}} {{n}} {{to}}",
            ["core 1 x", "io 2 y"],
        ),
        ("{ from: 1, to: '{{top}}', step: 1 }", "SET {{v}}", ["SET 1", "SET 2"]),
    ] {
        let text = sweeping(for_each, command);
        let plan = plan(&text, &[("top", "2")]);
        assert_eq!(
            Vec::from_iter((0..plan.steps.len()).map(|step| parameters(&plan, step)["commands"][0].clone())),
            expected
        );
        assert!(
            validate_parsed(parse("m.yaml", &text).allow_missing_inputs(), &Installed::new()).plan.is_some()
        );
    }
}

#[test]
fn a_sweep_that_would_not_do_what_it_says_is_refused() {
    for (for_each, top, words) in [
        ("{ from: 1, to: '{{top}}', step: 1 }", "2.5", "never reach 2.5"),
        ("{ from: 1, to: '{{top}}', step: 1 }", "2000", "more than 1000 points"),
        ("{ from: 1, to: '{{top}}', step: 1 }", "6000", "above the maximum of 5000"),
        ("{ from: 1, to: 2, step: '{{top}}' }", "0", "`step` is not above 0"),
        ("{ from: 1, to: '{{set.x}}', step: 1 }", "1", "known before the first step"),
        ("{ values: ['A;OUTP ON'] }", "1", "no `;`"),
        ("{ values: [1, 2V] }", "1", "all numbers or all texts"),
        ("{ rows: { a: { n: 1 }, b: { m: 1 } } }", "1", "other columns"),
    ] {
        let found = messages(&sweeping(for_each, "SET {{v}}"), &[("top", top)]);
        assert!(found.contains(words), "{for_each}: {found}");
    }
}

#[test]
fn a_name_or_a_check_without_a_value_is_refused() {
    let zero = "{ name: zero, type: measurement, instrument: a, parameters: { quantity: offset } }";
    for (fields, words) in [
        ("type: diagnostic, parameters: { commands: ['T {{offset}}'] }", "neither an input nor a variable"),
        ("type: diagnostic, parameters: { commands: ['T {{zero.ofset}}'] }", "and not `ofset`"),
        ("type: diagnostic, parameters: { commands: ['T {{next.offset}}'] }", "must stand before"),
        ("type: cleanup, parameters: { commands: ['T {{zero.offset}}'] }", "a cleanup also runs"),
        ("type: cleanup, parameters: { commands: [X] }, expect: { x: { max: 1 } }", "are not judged"),
        (
            "type: measurement, parameters: { quantity: x }, expect: { x: { max: 1, equals: 1 } }",
            "compares exactly",
        ),
    ] {
        let found = messages(
            &with_phases(&format!(
                "{{ name: p, steps: [{zero}, {{ name: next, instrument: a, {fields} }}] }}"
            )),
            &[],
        );
        assert!(found.contains(words), "{fields}: {found}");
    }
}
