//! One entry stands for many instruments, and the address of each is written once.

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::{inline_targets, validate};
use inquisitor_values::Parameter;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::json;

use crate::common::Installed;

const METERS: &str = r#"instruments:
  - type: modbus
    targets: meters.csv
    labels: { room: "{{room}}" }
    parameters: { address: "{{host}}:502", unit: "{{unit}}" }
"#;

fn plan(text: &str) -> Plan {
    let found = validate("inquiry.yaml", text, &Installed::new());
    found.plan.unwrap_or_else(|| panic!("{:#?}", found.diagnostics))
}

fn mistakes(text: &str) -> String {
    let found = validate("inquiry.yaml", text, &Installed::new());
    assert!(found.plan.is_none(), "{text}");
    Vec::from_iter(found.diagnostics.iter().map(|one| one.message.as_str())).join("\n")
}

fn with_table(table: &str) -> Result<String, String> {
    inline_targets(METERS, |_| Ok(table.to_owned())).map(Option::unwrap)
}

#[test]
fn each_row_is_an_instrument_with_its_own_values_labels_and_grant() {
    let plan = plan(&with_table("id,host,unit,room\na,10.1.2.7,1,kitchen\nb,10.1.2.8,007,\n").unwrap());
    assert_eq!(json!(plan.instruments["a"].parameters), json!({ "address": "10.1.2.7:502", "unit": 1 }));
    assert_eq!(json!(plan.instruments["b"].parameters), json!({ "address": "10.1.2.8:502", "unit": "007" }));
    assert_eq!(plan.instruments["b"].capabilities.tcp, ["10.1.2.8:502"]);
    assert_eq!(json!(plan.instrument_labels), json!({ "a": { "room": "kitchen" } }));
}

#[test]
fn a_table_as_a_spreadsheet_saves_it_gives_the_same_manifest_and_unused_columns_stay_out() {
    let clean = with_table("id,host,unit,room\na,10.1.2.7,1,kitchen\n");
    for saved in [
        "\u{feff}id;host;unit;room\r\na;10.1.2.7;1;kitchen\r\n;;;\r\n",
        "id\thost\tunit\troom\n a \t10.1.2.7\t1\t\"kitchen\"",
        "id,host,unit,room,password\na,10.1.2.7,1,kitchen,hunter2\n",
    ] {
        assert_eq!(with_table(saved), clean, "{saved}");
    }
}

#[test]
fn a_mistake_in_the_table_is_named() {
    for (table, expected) in [
        ("id,host,room\na,h,k\n", "it has no column `unit`"),
        ("id,host,unit,room,host\na,h,1,k,i\n", "the column `host` twice"),
        ("id,host,unit,room\na,h,1,5,k\n", "its line 2 has 5 cells"),
        ("\u{feff}id,host,unit,room\r\na,h,1,k\r\n\r\nb,h,1,5,k\r\n", "its line 4 has 5 cells"),
        ("ID,host,unit,room\na,h,1,k\n", "it has no column `id`; its first line has ID"),
    ] {
        let message = with_table(table).unwrap_err();
        assert!(message.starts_with("line 3: ") && message.contains(expected), "{message}");
    }
    for (table, expected) in [
        ("id,host,unit,room\na,h,,k\n", "the target `a` has no `unit`"),
        ("id,host,unit,room\n", "there are no targets"),
        ("id,host,unit,room\na,h,1,k\na,i,1,k\n", "`a`"),
    ] {
        let found = mistakes(&with_table(table).unwrap());
        assert!(found.contains(expected), "{found}");
    }
    let misspelt =
        mistakes("instruments: [{ type: echo, probeIntervall: 1s, targets: [{ id: a }, { id: b }] }]");
    assert_eq!(misspelt.lines().count(), 1, "a mistake of the entry is told once: {misspelt}");
    assert!(mistakes(METERS).contains("`meters.csv` was not read"));
}

#[test]
fn a_requirement_has_limits_for_each_target() {
    let plan = plan(
        r#"instruments:
  - { type: thermal, parameters: { channel: 0 }, targets: &rooms [{ id: fridge, top: 8 }, { id: freezer, top: -18 }] }
requirements:
  - { quantity: temperature, unit: Cel, max: "{{top}}", targets: *rooms }
"#,
    );
    let limits =
        Vec::from_iter(plan.requirements.iter().map(|own| json!([own.id, own.instruments, own.max])));
    assert_eq!(limits, [json!(["fridge", ["fridge"], 8.0]), json!(["freezer", ["freezer"], -18.0])]);
    assert!(plan.lacks_parameter("fridge", Parameter::Accuracy));
}

#[test]
fn a_cell_never_becomes_a_part_of_a_script() {
    let plan = plan(
        r#"instruments: [{ type: python, parameters: { script: "x = f'{{id}}'" }, targets: [{ id: a }] }]"#,
    );
    assert_eq!(plan.instruments["a"].parameters["script"], "x = f'{{id}}'");
}

#[test]
fn a_written_grant_gets_no_further_address_and_one_without_an_address_gets_that_of_the_device() {
    let granted = |grants: &str| {
        let text = format!(
            r#"instruments: [{{ type: modbus, parameters: {{ address: "a:502" }}, capabilities: {grants} }}]"#
        );
        plan(&text).instruments["modbus"].capabilities.clone()
    };
    assert_eq!(granted(r#"{ tcp: ["b:502"] }"#).tcp, ["b:502"]);
    assert_eq!(granted("{ tcp: [{ tls: true }] }"), granted(r#"{ tcp: [{ to: "a:502", tls: true }] }"#));
    assert!(
        plan(r#"instruments: [{ type: rfid, parameters: { address: "a:502" } }]"#).instruments["rfid"]
            .capabilities
            .is_empty()
    );
    assert!(
        mistakes("instruments: [{ type: modbus, capabilities: { tcp: [{ tls: true }] } }]")
            .contains("a grant has no `to`")
    );
}

#[test]
fn an_address_without_a_port_is_named() {
    let found = validate(
        "m.yaml",
        "instruments: [{ type: modbus, id: m, parameters: { address: 10.1.2.7 } }]",
        &Installed::new(),
    );
    assert!(found.diagnostics.iter().any(|one| one.message.contains("`10.1.2.7` of `m` has no port")));
}

#[test]
fn a_label_that_the_metrics_cannot_have_is_refused() {
    assert!(mistakes("{ labels: { unit: icu }, instruments: [{ type: echo }] }").contains("device_unit"));
    assert!(mistakes("instruments: [{ type: echo, labels: { cost-centre: a } }]").contains("needs a name"));
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn the_text_of_a_cell_stays_text(cell in r#"x[ -#%-z|~ä]{0,12}x"#) {
        let table = format!("id,host,unit,room\na,h,\"{}\",k\n", cell.replace('"', "\"\""));
        let plan = plan(&with_table(&table).unwrap());
        prop_assert_eq!(&plan.instruments["a"].parameters["unit"], &json!(cell));
    }
}
