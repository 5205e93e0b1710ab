//! Short manifests, a source for each instrument, lists of files and patterns.

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_manifest::{Code, Edition, Validated, parse, parse_stored, validate_parsed};

use crate::common::Installed;

/// Compiles a manifest as if it were next to a folder `data` that contains the files `names`.
fn beside(names: &[&str], text: &str) -> Validated {
    let list =
        |folder: &str| names.iter().filter(|_| folder == "data/").map(|name| (*name).to_owned()).collect();
    validate_parsed(parse("inquiry.yaml", text).with_files(list), &Installed::new())
}

fn plan(text: &str) -> Plan {
    let validated = beside(&["door.csv", "back.csv", "notes.txt"], text);
    validated.plan.unwrap_or_else(|| panic!("{:#?}", validated.diagnostics))
}

fn paths(plan: &Plan) -> Vec<(&str, Vec<String>)> {
    let paths = |source: &Substrate| source.files().into_iter().map(|file| file.path).collect();
    plan.instruments
        .iter()
        .map(|(id, one)| (id.as_str(), plan.source_of(one).map(paths).unwrap_or_default()))
        .collect()
}

fn mistake(names: &[&str], text: &str) -> (String, String) {
    let found = beside(names, text).diagnostics.iter().next().cloned().unwrap();
    (found.path, found.message)
}

#[test]
fn a_new_plan_notes_that_a_period_has_an_offset() {
    for (period, expected) in [
        ("from: 2026-03-02T08:00:00+02:00", true),
        ("from: 2026-03-02, until: 2026-03-03T08:00:00-05:00", true),
        ("from: 2026-03-02, until: 2026-03-03T08:00:00Z", false),
    ] {
        let text = format!(
            "instruments: [{{ type: thermal, source: a.csv, parameters: {{ channel: 1 }} }}]
requirements: [{{ quantity: temperature, max: 8, {period} }}]"
        );
        assert_eq!(plan(&text).requirements[0].has_offset, expected, "{period}");
        let stored = validate_parsed(parse_stored("old", text.as_bytes(), Edition::First), &Installed::new());
        assert!(!stored.plan.unwrap().requirements[0].has_offset);
    }
}

#[test]
fn an_option_of_a_database_that_would_be_lost_is_refused() {
    for (options, tls, is_refused) in [
        ("sslmode=require&application_name=qa", true, false),
        ("sslmode=disable&charset=utf8mb4", false, false),
        ("sslmode=require", false, true),
        ("sslmode=require&options=-csearch_path%3Darchive", true, true),
        ("dbname=other", true, true),
        ("charset=latin1", true, true),
    ] {
        let source = format!(
            "{{ type: database, url: 'postgres://db/plant?{options}', parameters: {{ query: SELECT 1, tls: {tls} }} }}"
        );
        for text in [
            format!("instruments: [{{ type: thermal, source: {source} }}]"),
            format!("substrate: {{ source: {source} }}\ninstruments: [{{ type: thermal }}]"),
        ] {
            assert_eq!(parse("new", &text).diagnostics.has(Code::UnsupportedOption), is_refused, "{text}");
            assert!(parse_stored("old", text.as_bytes(), Edition::First).valid().is_some(), "{text}");
        }
    }
}

#[test]
fn one_logger_and_one_limit_take_six_lines() {
    let plan = plan(
        "instruments:
  - type: thermal
    source: data/fridge.csv
    parameters: { channel: 1 }
requirements:
  - { quantity: temperature, unit: Cel, min: 2, max: 8 }
",
    );
    assert_eq!(paths(&plan), [("fridge", vec!["data/fridge.csv".to_owned()])]);
    assert_eq!((plan.name.as_str(), plan.requirements[0].id.as_str()), ("fridge", "temperature"));
    assert_eq!(plan.manifest_id, format!("inquiry-{}", &plan.manifest_digest[..12]));
    assert_eq!(plan.steps.iter().map(|step| step.name.as_str()).collect::<Vec<_>>(), ["execution/fridge"]);
}

#[test]
fn the_substrate_is_the_source_of_instruments_without_their_own() {
    let plan = plan(
        "substrate: { source: all.csv }
instruments:
  - { type: table, id: a }
  - { type: table, id: b, source: { type: api, url: 'https://api.example.com/rows' } }
",
    );
    assert_eq!(paths(&plan), [("a", vec!["all.csv".to_owned()]), ("b", vec![])]);
    assert_eq!(plan.asked().http, ["api.example.com:443"]);
    assert!(plan.duplicates().is_empty());
}

#[test]
fn a_list_of_files_is_one_record() {
    let plan = plan("instruments: [{ type: table, source: [data/door.csv, 'data/*.csv'] }]");
    assert_eq!(paths(&plan), [("table", vec!["data/door.csv".to_owned(), "data/back.csv".to_owned()])]);
}

#[test]
fn a_pattern_makes_one_instrument_for_each_file() {
    for source in [
        "substrate: { source: 'data/*.csv' }\ninstruments: [{ type: table, id: all }]",
        "instruments: [{ type: table, id: all, source: 'data/*.csv' }]",
    ] {
        let plan = plan(&format!(
            "{source}
protocol: {{ type: dag, phases: [{{ name: read, steps: [{{ name: first, type: measurement, instrument: all }}] }}] }}
arbitration: {{ method: median }}
requirements: [{{ quantity: temperature, max: 8, instruments: [all] }}]"
        ));
        assert_eq!(
            paths(&plan),
            [("back", vec!["data/back.csv".to_owned()]), ("door", vec!["data/door.csv".to_owned()])]
        );
        assert_eq!(plan.requirements[0].instruments, ["back", "door"]);
        assert_eq!(
            plan.steps.iter().map(|step| step.name.as_str()).collect::<Vec<_>>(),
            ["first/back", "first/door"]
        );
        assert_eq!(plan.substrate, None);
    }
}

#[test]
fn several_instruments_with_a_pattern_put_their_id_before_the_file() {
    let plan =
        plan("substrate: { source: 'data/d*.csv' }\ninstruments: [{ type: table, id: t }, { type: rfid }]");
    assert_eq!(plan.instruments.keys().collect::<Vec<_>>(), ["rfid-door", "t-door"]);
}

#[test]
fn a_consensus_counts_the_files_of_a_pattern() {
    let text = "instruments: [{ type: table, source: 'data/*.csv' }]
arbitration: { max_faulty: 1 }
requirements: [{ quantity: temperature, max: 8, of: consensus }]";
    assert!(beside(&["a.csv", "b.csv", "c.csv"], text).plan.is_some());
    assert!(beside(&["a.csv", "b.csv"], text).diagnostics.has(Code::ImpossibleRequirement));
}

#[test]
fn a_pattern_without_files_or_with_too_many_is_a_mistake() {
    let text = "instruments: [{ type: table, source: 'data/*.csv' }]";
    let place = "instruments[0].source".to_owned();
    assert_eq!(mistake(&[], text), (place.clone(), "no file matches `data/*.csv`".to_owned()));
    let many: Vec<String> = (0..1001).map(|number| format!("{number}.csv")).collect();
    let many: Vec<&str> = many.iter().map(String::as_str).collect();
    assert_eq!(mistake(&many, text), (place, "the source has more than 1000 files".to_owned()));
}

#[test]
fn an_inquiry_has_one_source_of_pushed_rows() {
    let pushed = |column: &str| {
        format!(
            "{{ type: table, probeInterval: 1s, source: {{ type: push, parameters: {{ types: {{ {column}: number }} }} }} }}"
        )
    };
    let text = |second| format!("instruments: [{}, {}]", pushed("level"), pushed(second));
    assert!(plan(&text("level")).pushed_source().is_some());
    assert_eq!(mistake(&[], &text("flow")).0, "instruments[1].source.type");
}

#[test]
fn secrets_are_found_in_every_form_of_a_source() {
    let text = "instruments:
  - { type: table, source: '${A}/a.csv' }
  - { type: table, source: [a.csv, '${B}/b.csv'] }
  - { type: table, source: { type: file, path: ['${C}'], parameters: { comment: '${D}' } } }";
    let names: Vec<String> =
        parse("inquiry.yaml", text).secrets().into_iter().map(|secret| secret.name).collect();
    assert_eq!(names, ["A", "B", "C", "D"]);
}
