//! Tests the values that a parsed manifest gets for missing or invalid fields.

use inquisitor_manifest::spec::{Axiom, MAX_WORKERS, Manifest};
use inquisitor_manifest::{Code, parse};

fn partial(text: &str) -> Manifest {
    parse("manifest.yaml", text).manifest.unwrap()
}

#[test]
fn default_ids_avoid_the_given_ones_also_behind_an_unreadable_item() {
    let manifest = partial(
        "instruments: [{ type: echo@1.0.0 }, { type: echo, id: echo }, { type: echo, source: a/left.csv }]
requirements: [{ id: t }, { quantity: t, max: 1 }, { id: own, quantity: t, max: 1 }]",
    );
    let instruments: Vec<&str> = manifest.instruments.iter().map(|one| one.id.as_str()).collect();
    assert_eq!(instruments, ["echo-2", "echo", "left"]);
    let requirements: Vec<&str> = manifest.requirements.iter().map(|one| one.id.as_str()).collect();
    assert_eq!(requirements, ["t-2", "own"]);
    assert_eq!(manifest.name, "echo-2, echo, left");
}

#[test]
fn the_number_of_workers_follows_the_protocol_unless_it_is_given() {
    for (fields, workers) in [
        ("", MAX_WORKERS),
        ("protocol: { type: sequential, phases: [execution] }", 1),
        ("execution: { concurrency: { max_workers: 1 } }", 1),
    ] {
        let manifest = partial(&format!("instruments: [{{ type: echo }}]\n{fields}"));
        assert_eq!(manifest.execution.max_workers, workers, "{fields}");
    }
}

#[test]
fn unreadable_phases_and_steps_keep_their_positions() {
    let manifest = partial("protocol: { type: dag, phases: [7, { name: b, steps: [7, { name: c }] }] }");
    let steps = manifest.protocol.phases[1].steps.as_ref().unwrap();
    assert_eq!(steps[1].name, "c");
}

#[test]
fn an_axiom_of_two_forms_is_reported_and_read_as_one_of_them() {
    let parsed = parse("manifest.yaml", "falsification: { axioms: [{ quantity: t, min: 1, frozen: 1s }] }");
    assert!(parsed.diagnostics.has(Code::Conflict));
    assert!(matches!(parsed.manifest.unwrap().falsification.axioms[..], [Axiom::Frozen { .. }]));
}
