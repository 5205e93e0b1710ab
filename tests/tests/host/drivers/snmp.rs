//! The plugin `snmp` with an agent of Net-SNMP.

use inquisitor_tests::devices::{Device, free_udp_port, instrument, snmp_agent, snmp_login, with};
use inquisitor_tests::{Need, needs};
use serde_json::json;

use super::support::{Watch, assert_fails, call, list, plugin_call};
use crate::proof::members::Members;
use crate::proof::support::{assert_agrees, assert_gap, bundle_of, text};

fn agent() -> Device {
    // Together, these are longer than an Ethernet frame.
    let long_text = |row| format!("override .1.3.6.1.4.1.32473.5.{row} octet_str {}\n", "x".repeat(250));
    let long_texts = String::from_iter((1..=10).map(long_text));
    snmp_agent(free_udp_port(), &[(1, "Inlet"), (2, "Supply"), (3, "Spare"), (4, "Spare")], &long_texts)
}

#[test]
fn values_are_scaled_and_bad_ones_give_no_reading() {
    needs(&[Need::Snmpd]);
    let agent = agent();
    let values = json!([
        { "sensor": "Inlet", "quantity": "named" },
        { "sensor": 2, "quantity": "in_millivolts" },
        { "sensor": 3, "quantity": "broken" },
        { "sensor": 4, "quantity": "overflow" },
        { "sensor": 5, "quantity": "coarse" },
        { "sensor": 9, "quantity": "no_row" },
        { "sensor": "Spare", "quantity": "ambiguous" },
        { "sensor": "Inlet", "quantity": "other_unit", "unit": "[degF]" },
        { "oid": "1.3.6.1.4.1.32473.1.0", "quantity": "tenths", "scale": 0.1, "unit": "Cel" },
        { "oid": ".1.3.6.1.4.1.32473.2.0", "quantity": "text", "unit": "Cel" },
        { "oid": "1.3.6.1.4.1.32473.3.0", "quantity": "word" },
        { "oid": "1.3.6.1.4.1.32473.4.0", "quantity": "unsigned" },
        { "oid": "1.3.6.1.4.1.32473.1.0", "quantity": "marked", "invalid": [82] },
        { "oid": "1.3.6.1.2.1.11.1", "quantity": "no_instance" },
    ]);
    let lines = call("snmp", &with(&agent.parameters(), &json!({ "values": values })));
    insta::assert_snapshot!(lines.join("\n"));
    // Ten long texts would fill the snapshot.
    let listed = list("snmp", &agent.parameters(), "--list=sensor");
    insta::assert_snapshot!("list", listed);
    assert!(list("snmp", &agent.parameters(), "--list").contains("is the text \"n/a\""));
    assert_eq!(list("snmp", &with(&agent.parameters(), &json!({ "version": 1 })), "--list=sensor"), listed);
    let without_values = plugin_call("snmp", &agent.parameters(), &[]).stderr;
    assert!(without_values.contains("`--list` shows what the device offers"), "{without_values}");
}

#[test]
fn each_kind_of_login_is_accepted_or_explained() {
    needs(&[Need::Snmpd]);
    let agent = agent();
    let inlet = json!({ "values": [{ "sensor": 1, "quantity": "temperature" }] });
    let ada = with(&with(&agent.parameters(), &inlet), &snmp_login());
    for login in [
        json!({}),
        json!({ "user": "bo", "auth_protocol": "sha1", "privacy_password": null }),
        json!({ "user": "cy", "auth_protocol": "md5" }),
        json!({ "user": "di", "auth_protocol": "sha512", "privacy_protocol": "aes256" }),
        json!({ "user": "ed", "auth_protocol": "sha224", "privacy_password": null }),
        json!({ "user": "fay", "auth_protocol": "sha384", "privacy_password": null }),
    ] {
        assert_eq!(call("snmp", &with(&ada, &login)), ["temperature = 21.5 Cel"], "{login}");
    }
    assert!(list("snmp", &ada, "--list").contains("1.3.6.1.4.1.32473.9.0"), "a long text ends no list");
    for (login, words) in [
        (json!({ "user": "nobody" }), "does not know this `user`"),
        (json!({ "auth_password": "a wrong guess" }), "check `auth_password`"),
        (json!({ "privacy_password": null }), "does the agent demand privacy?"),
        (json!({ "community": "public" }), "keep one"),
    ] {
        assert_fails("snmp", &with(&ada, &login), words);
    }
}

#[test]
fn a_restarted_agent_is_found_again_with_its_sensors_renumbered() {
    needs(&[Need::Snmpd]);
    let port = free_udp_port();
    let mut agent = snmp_agent(port, &[(1, "Inlet"), (6, "Outlet")], "engineID first");
    let inlet = json!({ "values": [{ "sensor": "Inlet", "quantity": "temperature" }], "timeout": 1 });
    let parameters = with(&with(&agent.parameters(), &inlet), &snmp_login());
    let watch = Watch::start(vec![instrument("rack", "snmp", &parameters)]);
    watch.until_more("rack", "temperature", 3);
    // First only the count of starts changes, and then the engine's id too.
    for (names, engine, expected) in [
        ([(6, "Inlet"), (1, "Outlet")], "engineID first\nengineBoots 7", 35.0),
        ([(1, "Inlet"), (6, "Outlet")], "engineID second", 21.5),
    ] {
        drop(agent);
        agent = snmp_agent(port, &names, engine);
        watch.host.until("the sensor at its new index", || {
            (watch.values("rack", "temperature").last() == Some(&expected)).then_some(())
        });
    }
}

#[test]
fn a_bundle_holds_no_secret_and_says_what_it_cannot_replay() {
    needs(&[Need::Snmpd]);
    let agent = agent();
    let folder = tempfile::tempdir().unwrap();
    let secrets = [("COMMUNITY", "hidden-community"), ("AUTH", "open sesame"), ("PRIVACY", "close sesame")];
    let mut options = vec!["--whole-answers", "--secret-dir", text(folder.path())];
    for (name, secret) in secrets {
        std::fs::write(folder.path().join(name), secret).unwrap();
        options.extend(["--allow-secret", name]);
    }
    let public =
        with(&agent.parameters(), &json!({ "values": [{ "sensor": 1, "quantity": "temperature" }] }));
    for (login, gap) in [
        (json!({}), None),
        (json!({ "community": "${COMMUNITY}" }), Some("held a secret")),
        (
            json!({ "user": "ada", "auth_password": "${AUTH}", "privacy_password": "${PRIVACY}" }),
            Some("AUTH"),
        ),
    ] {
        let manifest =
            json!({ "name": "Rack", "instruments": [instrument("rack", "snmp", &with(&public, &login))] });
        let (bundle, run) = bundle_of(folder.path(), &manifest.to_string(), &options);
        assert_eq!(run["finding"]["verdict"], "MEASURED", "{run:#}");
        let members = Members::read(&bundle);
        assert!(!secrets.iter().any(|(_, secret)| members.hold(secret)));
        match gap {
            Some(words) => assert_gap(&bundle, words),
            None => drop(assert_agrees(&bundle)),
        }
    }

    let recording = folder.path().join("rack.yaml");
    assert_eq!(plugin_call("snmp", &public, &["--record", text(&recording)]).code, 0);
    drop(agent);
    let replayed = inquisitor_tests::run(["plugin", "test", "snmp", text(&recording)]);
    assert_eq!(replayed.code, 0, "{}{}", replayed.stdout, replayed.stderr);
}
