use serde_json::{Value, json};

use super::*;
use crate::catalogue::{PluginInfo, PluginReference, Quantity, ResolveError};
use crate::compile::validate;
use crate::secret;

/// Has every plugin, with a parameter `pin` that only the schema marks as secret.
struct AnyPlugin;

impl Catalogue for AnyPlugin {
    fn resolve(&self, _: &PluginReference) -> Result<std::sync::Arc<PluginInfo>, ResolveError> {
        let schema = json!({
            "properties": { "doors": { "items": { "$ref": "#/$defs/door" } } },
            "$defs": { "door": { "anyOf": [{ "properties": { "pin": { "writeOnly": true } } }] } },
        });
        let quantity = Quantity { name: "temperature".to_owned(), unit: "Cel".to_owned() };
        Ok(PluginInfo { parameters_schema: schema.into(), ..PluginInfo::assumed("any", quantity) }.into())
    }

    fn check_unit(&self, _: &str) -> Result<(), String> {
        Ok(())
    }

    fn check_expression(&self, _: &str) -> Result<(), String> {
        Ok(())
    }
}

fn masked(text: &str) -> Replaced {
    WrittenSecrets::find(&parse("", text), Some(&AnyPlugin)).masked()
}

fn secrets_in(manifest: &Value) -> Vec<String> {
    let parsed = parse("", &manifest.to_string());
    WrittenSecrets::find(&parsed, Some(&AnyPlugin)).all().map(|secret| secret.text.clone()).collect()
}

#[test]
fn parameters_are_secret_by_name_by_schema_or_in_part() {
    for (parameters, expected) in [
        (
            json!({ "login": { "Password": "x" }, "apiKey": "word", "key": "a1b2c3d4" }),
            &["a1b2c3d4", "word", "x"][..],
        ),
        (json!({ "doors": [{ "pin": "0815", "name": "front" }] }), &["0815"]),
        (json!({ "url": "http://ada:p%40ss@a/b?unit=c&token=t0#top" }), &["p%40ss", "t0"]),
        (json!({ "send": r#"{"say": "\"token\": ", "token": "t1", "n": {{n}}}"# }), &["t1"]),
        (
            json!({ "headers": { "Authorization": "Bearer t2", "X-Magic": "open-sesame-now" } }),
            &["open-sesame-now", "t2"],
        ),
        (json!({ "password": "a$${b}" }), &["a${b}"]),
        (json!({ "password": "${NAME}", "token": "{{given}}", "secret": "", "community": "public" }), &[]),
        (
            json!({ "key": "voltage", "lowpass": "10 Hz", "where": { "token": "A7" }, "url": "http://a/?key=t" }),
            &[],
        ),
        (json!({ "headers": { "Accept": "application/json", "X-Site": "north" } }), &[]),
    ] {
        let mut found = secrets_in(&json!({ "instruments": [{ "type": "any", "parameters": parameters }] }));
        found.sort();
        assert_eq!(found, expected, "{parameters}");
    }
}

#[test]
fn the_address_of_a_receiver_can_be_its_secret() {
    for (receiver, expected) in [
        (json!({ "type": "slack", "url": "https://a/services/T1/B2/c" }), &["services/T1/B2/c"][..]),
        (json!({ "type": "slack", "url": "https://a/services/${HOOK}" }), &[]),
        (json!({ "type": "email", "url": "smtp://ada:p%40ss@a" }), &["p@ss"]),
        (json!({ "url": "https://a/bot123456:AAEhBOweik6ad9r/send?chat=7" }), &["bot123456:AAEhBOweik6ad9r"]),
        (json!({ "url": "https://a/hooks/cold-room", "body": "token=t3&text=Now {{text}}" }), &["t3"]),
    ] {
        assert_eq!(secrets_in(&json!({ "alarms": { "notify": [receiver] } })), expected);
    }
}

const MANIFEST: &str = r#"id: fridge # A comment stays.
instruments:
  - type: any
    probeInterval: 10s
    capabilities: { http: [{ to: "a:80", user: admin, password: admin }] }
    parameters:
      password: &word 'it''s Ünï'
      token: *word
      private_key: |
        first-line
        second-line

      passphrase: >-
        folded
        words
      url: "http://a/?token=t-o-k&unit=c"
requirements: [{ quantity: temperature, unit: Cel, max: 8 }]
alarms:
  notify: [{ type: email, url: "smtp://ada:p%40ss@mail", from: a@b.c, to: [d@e.f] }]
"#;

#[test]
fn only_the_secrets_change_and_each_line_keeps_its_number() {
    let replaced = masked(MANIFEST);
    assert!(replaced.text.starts_with("id: fridge # A comment stays.\n"), "{}", replaced.text);
    assert_eq!(replaced.text.lines().count(), MANIFEST.lines().count());
    assert!(masked(&replaced.text).secrets.is_empty());

    let mut look_up = |name: &str| Some(replaced.secrets.get(name)?.text.clone());
    let resolved =
        secret::resolve(parse("", &replaced.text).json().as_object().unwrap(), &mut look_up).unwrap();
    assert_eq!(resolved.used.len(), 6);
    assert_eq!(resolved.value["instruments"], parse("", MANIFEST).json()["instruments"]);
}

#[test]
fn a_layout_that_cannot_be_kept_becomes_json() {
    let text = "instruments:\n  - type: any\n    parameters:\n      token: | # a comment\n        hunter22\n";
    let replaced = masked(text);
    let name = replaced.secrets.keys().next().unwrap();
    assert!(!replaced.text.contains("hunter22"));
    assert_eq!(
        parse("", &replaced.text).json()["instruments"][0]["parameters"]["token"],
        format!("${{{name}}}")
    );
}

#[test]
fn a_mask_tells_nothing_about_its_secret() {
    assert_eq!(masked(MANIFEST).text, masked(&MANIFEST.replace("t-o-k", "another")).text);
}

#[test]
fn a_masked_plan_is_the_plan_of_the_masked_manifest() {
    let plan_of = |text: &str| {
        let validated = validate("", text, &AnyPlugin);
        let plan = validated.plan.unwrap_or_else(|| panic!("{:?}", validated.diagnostics));
        Plan { manifest_digest: String::new(), ..plan }
    };
    let replaced = masked(MANIFEST);
    assert_eq!(replaced.in_plan(&plan_of(MANIFEST)).unwrap(), plan_of(&replaced.text));
}
