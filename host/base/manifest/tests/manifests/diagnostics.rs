//! Tests that every kind of mistake is reported at its location, and that all mistakes are reported at once.

use std::collections::BTreeSet;

use crate::common::Installed;
use inquisitor_manifest::{
    Code, Diagnostic, Diagnostics, MAX_DIAGNOSTICS, MAX_MANIFEST_BYTES, Severity, Style, parse_bytes, render,
    validate,
};

/// A valid manifest, into which each test inserts a mistake.
const GOOD: &str = r#"version: "1.0.0"
id: a
name: A
metadata: { author: x }
protocol:
  type: dag
  phases:
    - name: p
      steps:
        - { name: s, type: measurement, instrument: t }
instruments:
  - { type: thermal, id: t, parameters: { channel: 1 } }
"#;

fn found(text: &str) -> Diagnostics {
    validate("m.yaml", text, &Installed::new()).diagnostics
}

/// Returns the diagnostic for `text`, and panics unless there is exactly one.
#[track_caller]
fn only(text: &str) -> Diagnostic {
    let found = found(text);
    let [one] = found.as_slice() else { panic!("{:#?}", found.as_slice()) };
    one.clone()
}

fn good_with(line: &str) -> String {
    format!("{GOOD}{line}\n")
}

fn good_but(from: &str, to: &str) -> String {
    assert!(GOOD.contains(from), "{from}");
    GOOD.replacen(from, to, 1)
}

#[test]
fn a_history_is_of_a_continuous_inquiry() {
    let continuous = good_but("id: t,", "id: t, probeInterval: 10s,");
    for (line, kept) in [("", 256), ("execution: { history: 16 }", 16)] {
        let validated = validate("m.yaml", &format!("{continuous}{line}\n"), &Installed::new());
        assert!(validated.diagnostics.as_slice().is_empty(), "{:#?}", validated.diagnostics.as_slice());
        assert_eq!(validated.plan.unwrap().execution.history, kept);
    }
}

/// Returns a watch of meters on one serial line. Each has 30 values with gaps between them, and `more` parameters.
fn meters_on_a_line(count: usize, interval: &str, more: &str) -> String {
    let registers = Vec::from_iter((0..30).map(|number| format!("{{ at: {}, type: float32 }}", 4 * number)));
    let mut text = "id: meters\ncapabilities: { serial: [{ name: bus, device: /dev/ttyUSB0, baud: 9600 }] }\ninstruments:\n".to_owned();
    for unit in 1..=count {
        let parameters =
            format!("{{ address: bus, device: {unit}, registers: [{}], {more} }}", registers.join(", "));
        text += &format!(
            "  - {{ id: m{unit}, type: modbus, probeInterval: {interval}, parameters: {parameters} }}\n"
        );
    }
    text
}

#[test]
fn a_line_is_too_slow_if_the_requests_alone_fill_its_interval() {
    // One request for 118 registers takes 0.29 s, and thirty requests for two take 1.6 s.
    for (count, interval, more, is_too_slow) in [
        (10, "2s", "read_gaps: true", true),
        (10, "5s", "read_gaps: true", false),
        (10, "15s", "", true),
        (10, "5s", "read_gaps: true, pause_between_requests: 0.2", true),
        (1, "300ms", "read_gaps: true", false),
        (1, "250ms", "read_gaps: true", true),
    ] {
        let found = found(&meters_on_a_line(count, interval, more));
        assert!(!found.has_errors(), "{found:#?}");
        assert_eq!(
            found.iter().any(|one| one.code == Code::LineTooSlow),
            is_too_slow,
            "{count} {interval} {more}"
        );
        let suggests_gaps = found.iter().flat_map(|found| &found.help).any(|help| help.contains("read_gaps"));
        assert_eq!(suggests_gaps, more.is_empty(), "{found:#?}");
    }
}

#[test]
fn a_login_may_have_secrets() {
    let found =
        found(&good_with("capabilities: { http: [{ to: 'plug:80', user: '${USER}', password: '${PW}' }] }"));
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn the_good_manifest_is_good() {
    assert!(found(GOOD).is_empty(), "{:#?}", found(GOOD));
}

const SIX: &str = r#"manifest:
  version: "1.0.0"
  id: cold_chain
  name: Cold chain
  metadata: { author: Quality assurance }
  protocol:
    type: sequental
    phases:
      - name: measuring
        steps:
          - name: first
            type: measurement
            instrument: termal
          - name: second
            type: measurement
            instrument: thermal
            depends_on: [third]
  instruments:
    - type: thermal
      id: thermal
      paramters: { channel: 0 }
      parameters: { channel: "zero" }
  execution:
    concurrency: { max_workers: 500 }
"#;

#[test]
fn six_mistakes_are_six_diagnostics() {
    let validated = validate("cold-chain.yaml", SIX, &Installed::new());
    assert_eq!(validated.diagnostics.as_slice().len(), 6);
    assert!(validated.plan.is_none());
    assert!(validated.parsed.manifest.is_some());
    insta::assert_snapshot!(render(&validated.parsed, &validated.diagnostics, Style::Plain));
    insta::assert_json_snapshot!(validated.diagnostics);
}

#[test]
fn colour_is_there_when_asked_for() {
    let validated = validate("m.yaml", &good_but("id: a", "ID: a"), &Installed::new());
    let coloured = render(&validated.parsed, &validated.diagnostics, Style::Coloured);
    assert!(coloured.contains("\u{1b}["));
    insta::assert_snapshot!(coloured.replace('\u{1b}', "ESC"));
}

#[test]
fn a_duplicate_shows_both_places() {
    let text = good_but("name: A\n", "name: A\nid: b\n");
    let one = only(&text);
    assert_eq!((one.code, one.line, one.column), (Code::DuplicateKey, 4, 1));
    assert_eq!(one.related.as_ref().map(|related| related.line), Some(2));
    let validated = validate("m.yaml", &text, &Installed::new());
    insta::assert_snapshot!(render(&validated.parsed, &validated.diagnostics, Style::Plain));
}

/// Returns a sample for each diagnostic code. Each sample has the code, a manifest that triggers it, the
/// expected path, the expected underlined text, and an expected part of the message or help.
fn samples() -> Vec<(Code, String, &'static str, &'static str, &'static str)> {
    let big = |count: usize| {
        let steps: String = (0..count)
            .map(|n| format!("        - {{ name: s{n}, type: measurement, instrument: t }}\n"))
            .collect();
        good_but("        - { name: s, type: measurement, instrument: t }\n", &steps)
    };
    let step = "{ name: s, type: measurement, instrument: t }";
    vec![
        (Code::TooLarge, "#".repeat(MAX_MANIFEST_BYTES + 1), "", "", "4194304"),
        (Code::TooLarge, bomb(), "", "*e", "aliases counted"),
        (Code::LineTooSlow, meters_on_a_line(10, "2s", ""), "instruments", "instruments", "at 9600 baud"),
        (
            Code::Conflict,
            good_with("capabilities: { http: [{ to: 'plug:80', password: made-up }] }"),
            "capabilities.http[0].password",
            "made-up",
            "a password needs a user",
        ),
        (
            Code::Conflict,
            good_with("capabilities: { http: [{ to: 'plug:80', user: admin, headers: { authorization: x } }] }"),
            "capabilities.http[0].user",
            "admin",
            "is a login already",
        ),
        (Code::TooDeep, "[".repeat(70), "", "[", "64 levels"),
        (
            Code::UnwatchedInstrument,
            good_but("channel: 1 } }", "channel: 1 }, probeInterval: 1s }").replace("instrument: t }", "instrument: t }\n        - { name: v, type: measurement, instrument: u }")
                + "  - { type: thermal, id: u, parameters: { channel: 2 } }\n\
                   requirements: [{ quantity: temperature, unit: Cel, max: 8, instruments: [u] }]",
            "instruments[0]",
            "{ type: thermal, id: t, parameters: { channel: 1 }, probeInterval: 1s }",
            "raises no alarm",
        ),
        (Code::YamlSyntax, "a: [1\nb: }".into(), "", ":", "not valid YAML"),
        (Code::YamlSyntax, "a: &x [*x]".into(), "", "*x", "holds it"),
        (Code::Empty, "# nothing\n".into(), "", "", "no manifest"),
        (Code::Empty, String::new(), "", "", "no manifest"),
        (Code::MultipleDocuments, good_with("---\na: b"), "", "---", "second document"),
        (Code::DuplicateKey, good_but("{ channel: 1 }", "{ channel: 1, channel: 2 }"), "instruments[0].parameters.channel", "channel", "twice"),
        (Code::InvalidKey, good_with("? [a]\n: b"), "", "[a]", "a key is a list"),
        (Code::MergeKey, good_but("{ channel: 1 }", "{ channel: 1, <<: {} }"), "instruments[0].parameters", "<<", "does not merge"),
        (Code::UnsupportedTag, good_but("name: A", "name: !!int A"), "", "!!int A", "`A` is not what its tag `!!int` says"),
        (Code::UnsupportedTag, good_but("channel: 1", "channel: !odd 1"), "", "!odd 1", "leave the tag out"),
        (Code::UnknownValue, "apiVersion: v2\nkind: InquiryManifest\nmetadata: { name: a }\nspec: { instruments: [{ type: rfid }] }".into(), "apiVersion", "v2", "apparatus.wadelabs.io/v1"),
        (Code::UnknownField, good_with("arbitraton: {}"), "arbitraton", "arbitraton", "did you mean `arbitration`?"),
        (Code::UnknownField, good_with("falsification: { axioms: [{ quantity: temperature, min: 1, of: mean }] }"), "falsification.axioms[0].of", "of", "known are"),
        (Code::MissingField, good_with("requirements: [{ max: 8 }]"), "requirements[0].quantity", "{ max: 8 }", "`quantity` is missing"),
        (Code::MissingField, good_with("falsification: { axioms: [{ quantity: temperature }] }"), "falsification.axioms[0]", "{ quantity: temperature }", "needs one of min, max"),
        (Code::WrongType, good_but("\"1.0.0\"", "1.0"), "version", "1.0", "put it in quotes"),
        (Code::WrongType, good_with("analysis:"), "analysis", "analysis", "found nothing"),
        (Code::WrongType, good_with("limits: { wall: [1] }"), "limits.wall", "wall", "a length of time"),
        (Code::OutOfRange, good_with("execution: { retry_policy: { max_attempts: 11 } }"), "execution.retry_policy.max_attempts", "11", "from 1 to 10"),
        (Code::OutOfRange, good_with("execution: { timeout: 0.5 }"), "execution.timeout", "0.5", "whole number of seconds"),
        (Code::OutOfRange, good_but("- { type: thermal, id: t,", "- { type: thermal, id: t, probeInterval: 1ms,"), "instruments[0].probeInterval", "1ms", "at least 10ms"),
        (Code::OutOfRange, good_with("belief: { states: [a, b], observe: { quantity: temperature, a: { max: 1 } }, decide_at: 0.5 }"), "belief.decide_at", "0.5", "above 0.5 and at most 1"),
        (Code::OutOfRange, good_with("belief: { states: [a, b], observe: { quantity: temperature, a: { max: 1 } }, transition: { a: { b: 0.6 }, b: { a: 1.5 } } }"), "belief.transition.b.a", "1.5", "at most 1"),
        (Code::OutOfRange, good_with("belief: { states: [a, b, c], observe: { quantity: temperature, a: { max: 1 }, b: { min: 2 } }, transition: { a: { b: 0.6, c: 0.6 } } }"), "belief.transition.a", "a", "sum to 1.2"),
        (Code::UnknownValue, good_but("type: dag", "type: hybird"), "protocol.type", "hybird", "did you mean `hybrid`?"),
        (Code::InvalidValue, good_with("limits: { memory: 64 mebibytes }"), "limits.memory", "64 mebibytes", "as `64MiB`"),
        (Code::InvalidValue, good_with("capabilities: { http: [\"https://a.example\"] }"), "capabilities.http[0]", "\"https://a.example\"", "is a URL"),
        (Code::InvalidValue, good_with("capabilities: { http: [{ to: \"a.example:443\", headers: { Host: other } }] }"), "capabilities.http[0].headers.Host", "other", "belongs to the request itself"),
        (Code::InvalidValue, good_with("capabilities: { http: [{ to: \"a.example:443\", headers: { X-Count: [1] } }] }"), "capabilities.http[0].headers.X-Count", "X-Count", "not one line of text"),
        (Code::UnknownValue, good_with("substrate: { source: { type: steam, url: x } }"), "substrate.source.type", "steam", "did you mean `stream`?"),
        (Code::UnknownValue, good_with("reporting: { destinations: [{ type: ftp, path: x }] }"), "reporting.destinations[0].type", "ftp", "known are file and s3"),
        (Code::Unsupported, good_with("analysis: { visualizations: [{ type: heat_map }] }"), "analysis.visualizations[0].type", "heat_map", "supported: time_series"),
        (Code::Unsupported, good_but("id: t,", "id: t, provider: docker,"), "instruments[0].provider", "docker", "only `internal`"),
        (Code::Conflict, good_with("falsification: { axioms: [{ quantity: temperature, min: 3, max: 2 }] }"), "falsification.axioms[0].max", "2", "below min 3"),
        (Code::Conflict, good_with("falsification: { axioms: [{ quantity: temperature, min: 3, max_rate: 2, per: 1s }] }"), "falsification.axioms[0].max_rate", "max_rate", "not both"),
        (Code::Conflict, good_with("belief: { states: [a, b], observe: { quantity: temperature, a: { max: 1 } }, transition: { a: { a: 0.6 } } }"), "belief.transition.a.a", "0.6", "probability to stay"),
        (Code::Conflict, good_but("id: t,", "id: consensus,").replace("instrument: t }", "instrument: consensus }"), "instruments[0].id", "consensus", "what all instruments say together"),
        (Code::DuplicateName, good_but(step, &format!("{step}\n        - {step}")), "protocol.phases[0].steps[1].name", "s", "given twice"),
        (Code::DuplicateName, good_but("    - name: p", "    - execution\n    - name: p").replace("name: s,", "name: execution/t,"), "protocol.phases[1].steps[0]", "{ name: execution/t, type: measurement, instrument: t }", "two steps of the name `execution/t`"),
        (Code::UnknownInstrument, good_but("instrument: t }", "instrument: u }"), "protocol.phases[0].steps[0].instrument", "u", "did you mean `t`?"),
        (Code::UnknownInstrument, good_with("analysis: { statistical: [{ test: anova, groups: [other] }] }"), "analysis.statistical[0].groups[0]", "other", "no instrument"),
        (Code::UnknownDependency, good_but("instrument: t }", "instrument: t, depends_on: [z] }"), "protocol.phases[0].steps[0].depends_on[0]", "z", "did you mean `s`?"),
        (Code::DependencyCycle, good_but(step, "{ name: a, type: measurement, depends_on: [b] }\n        - { name: b, type: measurement, depends_on: [c] }\n        - { name: c, type: measurement, depends_on: [a] }"), "protocol.phases[0].steps[0].depends_on[0]", "b", "a → b → c → a"),
        (Code::DependencyCycle, good_but(step, "{ name: a, type: measurement, depends_on: [b] }\n        - { name: b, type: measurement }").replace("dag", "sequential"), "protocol.phases[0].steps[0].depends_on[0]", "b", "in a sequential protocol `b` runs after `a`"),
        (Code::DependencyCycle, good_but(step, "{ name: a, type: measurement, depends_on: [b] }\n        - { name: b, type: analysis }"), "protocol.phases[0].steps[0].depends_on[0]", "b", "the host's work"),
        (Code::UnknownState, good_with("belief: { states: [ok, bad], observe: { quantity: temperature, okk: { max: 1 }, ok: { max: 1 } } }"), "belief.observe.okk", "okk", "did you mean `ok`?"),
        (Code::UnobservedState, good_with("belief: { states: [a, b], observe: { quantity: temperature } }"), "belief.observe", "observe", "the states a and b"),
        (Code::TooFewInstruments, good_with("arbitration: { method: marzullo, max_faulty: 1 }"), "arbitration.max_faulty", "1", "at least 3 instruments; 1 declared"),
        (Code::MalformedSecret, good_but("channel: 1", "channel: 1, token: \"${1}\""), "instruments[0].parameters.token", "\"${1}\"", "write `${NAME}`"),
        (Code::MisplacedSecret, good_but("name: A", "name: ${A}"), "name", "${A}", "literally"),
        (Code::UnknownStepType, good_but("measurement", "mesurement"), "protocol.phases[0].steps[0].type", "mesurement", "did you mean `measurement`?"),
        (Code::UnknownPhase, good_but("    - name: p", "    - warmup\n    - name: p"), "protocol.phases[0]", "warmup", "or give it steps"),
        (Code::UnsupportedOption, good_with("substrate: { source: { type: database, url: \"postgres://db/plant?dbname=other\", parameters: { query: SELECT 1 } } }"), "substrate.source.url", "\"postgres://db/plant?dbname=other\"", "write the address as"),
        (Code::UnaskedSimulation, "instruments: [{ type: hygrometer }]\nrequirements: [{ quantity: humidity, max: 60 }]".to_owned(), "instruments[0]", "{ type: hygrometer }", "`source` or `baseline`"),
        (Code::IgnoredField, good_but("measurement, instrument: t }", "reporting, parameters: { a: 1 } }"), "protocol.phases[0].steps[0].parameters", "parameters", "takes no parameters"),
        (Code::IgnoredField, good_but("measurement", "reporting"), "protocol.phases[0].steps[0].instrument", "t", "asks no instrument"),
        (Code::MissingInput, good_with("inputs: { serial: { type: string } }"), "inputs.serial", "serial", "--set serial=VALUE"),
        (Code::InvalidInput, good_with("inputs: { slot: { type: integer, default: x } }"), "inputs.slot", "slot", "is not a whole number"),
        (Code::UnknownPlaceholder, good_but("instrument: t }", "instrument: t, parameters: { a: \"{{slott}}\" } }") + "inputs: { slot: { type: integer, default: 1 } }", "protocol.phases[0].steps[0].parameters.a", "\"{{slott}}\"", "did you mean `{{slot}}`"),
        (Code::UnfilledPlaceholder, good_but("instrument: t }", "instrument: t, parameters: { commands: [\"SET {{x}}\"] } }"), "protocol.phases[0].steps[0].parameters.commands", "commands", "neither an input nor a variable"),
        (Code::NoCleanup, good_but("instrument: t }", "instrument: t, parameters: { commands: [GO] }, expect: { temperature: { max: 1 } }, break_on_failure: true }"), "protocol.phases[0].steps[0]", "true", "no cleanup"),
        (Code::ConditionalCleanup, "instruments: [{ type: echo, id: a }]\nprotocol: { type: dag, phases: [{ name: p, steps: [{ name: m, type: measurement }, { name: c, type: cleanup, instrument: a, parameters: { x: 1 }, depends_on: [m] }] }] }".to_owned(), "protocol.phases[0].steps[1].depends_on", "depends_on", "must always be sent"),
        (Code::AmbiguousFormula, good_with("derived: [{ quantity: share, unit: \"%\", expression: temperature * 100 }]"), "derived[0].expression", "temperature * 100", "two meanings"),
        (Code::IgnoredField, good_with("arbitration: { engine: hermeneutic, method: median }"), "arbitration.engine", "hermeneutic", "method: median"),
        (Code::IgnoredField, good_with("execution: { history: 16 }"), "execution.history", "16", "probeInterval"),
        (Code::OutOfRange, good_with("execution: { history: 10001 }"), "execution.history", "10001", "10000"),
        (Code::LateStep, good_but("    - name: p", "    - reporting\n    - name: p").replace("dag", "hybrid"), "protocol.phases[0]", "reporting", "runs later than it stands"),
        (Code::PluginNotInstalled, good_but("type: thermal", "type: termal"), "instruments[0].type", "termal", "did you mean thermal?"),
        (Code::PluginNotLoaded, good_but("type: thermal", "type: large"), "instruments[0].type", "large", "ask again in a minute"),
        (Code::PluginVersionNotInstalled, good_but("type: thermal", "type: thermal@9.0.0"), "instruments[0].type", "thermal@9.0.0", "installed: 2.1.0"),
        (Code::AmbiguousPlugin, good_but("type: thermal", "type: probe"), "instruments[0].type", "probe", "say which: thermal or modbus"),
        (Code::InvalidPluginSchema, good_but("type: thermal", "type: broken"), "instruments[0]", "broken", "leads back to itself"),
        (Code::InvalidParameter, good_but("channel: 1", "channel: -1"), "instruments[0].parameters.channel", "-1", "Input of the logger"),
        (Code::InvalidParameter, good_but("channel: 1", "channel: yes"), "instruments[0].parameters.channel", "yes", "expects a value of type integer, found the text `yes`"),
        (Code::InvalidParameter, good_but("channel: 1", "channel: 1, chanel: 2"), "instruments[0].parameters.chanel", "chanel", "did you mean `channel`?"),
        (Code::InvalidParameter, good_but("channel: 1", "mode: fast"), "instruments[0].parameters.channel", "parameters", "needs the parameter `channel`"),
        (Code::InvalidParameter, good_but("channel: 1", "channel: 1, mode: slwo"), "instruments[0].parameters.mode", "slwo", "takes one of `fast` or `slow`"),
        (Code::InvalidParameter, good_but("channel: 1", "channel: 1, points: [{ x: 1 }, { x: a }]"), "instruments[0].parameters.points[1].x", "a", "type number"),
        (Code::InvalidParameter, good_but(", parameters: { channel: 1 }", ""), "instruments[0].parameters.channel", "{ type: thermal, id: t }", "needs the parameter"),
        (Code::NotEnoughMemory, good_with("limits: { memory: 1MiB }"), "limits.memory", "1MiB", "needs 8388608 bytes of memory, limits.memory allows 1048576"),
        (Code::CapabilityNotAsked, good_but("type: thermal", "type: modbus").replace("id: t,", "id: t, ") + "capabilities: { tcp: [\"10.0.0.5:502\"] }", "instruments[0].type", "modbus", "to read `/data/maps`"),
        (Code::CapabilityNotAsked, good_but("type: thermal", "type: modbus").replace("id: t,", "id: t, capabilities: { tcp: [\"10.0.0.5:502\"] },"), "instruments[0].type", "modbus", "to read `/data/maps`"),
        (Code::CapabilityNotAsked, good_but("type: thermal", "type: modbus").replace("channel: 1", "gateway: \"10.0.0.9:502\""), "instruments[0].type", "modbus", "add `capabilities: { tcp: [\"10.0.0.9:502\"] }`"),
        (Code::UnmeasuredQuantity, good_with("falsification: { axioms: [{ quantity: temprature, min: 1 }] }"), "falsification.axioms[0].quantity", "temprature", "did you mean `temperature`?"),
        (Code::ImpossibleRequirement, good_with("requirements: [{ id: r, quantity: humidity, max: 1 }]"), "requirements[0].quantity", "humidity", "no declared instrument measures"),
        (Code::ImpossibleRequirement, good_with("derived: [{ quantity: a, unit: K, expression: \"pressure\" }]"), "derived[0].expression", "\"pressure\"", "no declared instrument measures `pressure`"),
        (Code::ImpossibleRequirement, good_with("arbitration: { max_faulty: 0 }\nrequirements: [{ id: r, quantity: temperature, unit: \"%\", max: 1 }]"), "requirements[0].unit", "\"%\"", "has another unit"),
        (Code::Conflict, good_with("requirements: [{ id: r, quantity: temperature, max: 8, allow: [{ up_to: 7 }] }]"), "requirements[0].allow[0].up_to", "7", "permits nothing: max is 8"),
        (Code::Conflict, good_with("requirements: [{ quantity: temperature, max: 8, allow: [{ in_total: 2h, for: 1h }] }]"), "requirements[0].allow[0].for", "1h", "write `per_excursion` or `in_total`"),
        (Code::Conflict, good_with("requirements: [{ id: r, quantity: temperature, max: 8, from: 2026-02-02, until: 2026-02-01 }]"), "requirements[0].until", "2026-02-01", "ends before it begins"),
        (Code::InvalidValue, good_with("requirements: [{ id: r, quantity: temperature, max: 8, from: yesterday }]"), "requirements[0].from", "yesterday", "write a date"),
        (Code::InvalidValue, good_but("id: t,", "id: t, calibration: { date: 2026-01-01, drift: 0.05 K },"), "instruments[0].calibration.drift", "0.05 K", "as `0.05/a`"),
        (Code::InvalidCertificate, good_but("id: t,", "id: t, calibration: { file: c.pdf },"), "instruments[0].calibration.file", "c.pdf", "into `points`"),
        (Code::MissingField, good_but("instruments:\n", "instruments:\n  - { type: thermal, id: u, parameters: { channel: 2 } }\n") + "requirements: [{ id: r, quantity: temperature, max: 8 }]", "requirements[0]", "{ id: r, quantity: temperature, max: 8 }", "`of: each_instrument`"),
        (Code::HistoryTooShort, good_but("id: t,", "id: t, probeInterval: 10s,") + "execution: { history: 8 }\nrequirements: [{ id: r, quantity: temperature, max: 8 }]", "execution.history", "8", "history: 16"),
        (Code::UnlistedInstruments, good_but("instruments:\n", "instruments:\n  - { type: table, id: u }\n") + "requirements: [{ id: r, quantity: temperature, max: 8, of: consensus }]", "requirements[0]", "{ id: r, quantity: temperature, max: 8, of: consensus }", "`instruments: [u, t]`"),
        (Code::DuplicateInstrument, good_but("instrument: t }", "instrument: t }\n        - { name: v, type: measurement, instrument: u }").replace("instruments:\n", "instruments:\n  - { type: thermal, id: u, parameters: { channel: 1 } }\n") + "substrate: { source: { type: file, path: a.csv } }", "instruments[0]", "{ type: thermal, id: u, parameters: { channel: 1 } }", "`u` reads the same data as `t`"),
        (Code::MisspeltQuantity, "instruments: [{ type: table, source: a.csv, parameters: { quantity: temprature } }]\nrequirements: [{ quantity: temperature, max: 8 }]".to_owned(), "instruments[0].parameters", "temprature", "write `temperature`"),
        (Code::LimitAsAxiom, good_with("falsification: { axioms: [{ quantity: temperature, min: 2, max: 8 }] }"), "falsification.axioms[0]", "{ quantity: temperature, min: 2, max: 8 }", "write it under `requirements`"),
        (Code::InvalidUnit, good_with("falsification: { axioms: [{ quantity: temperature, unit: celsius, min: 1 }] }"), "falsification.axioms[0].unit", "celsius", "case-sensitive"),
        (Code::InvalidUnit, good_but("instruments:\n", "instruments:\n  - { type: table, id: u, parameters: { read: [{ unit: K }, { unit: celsius }] } }\n"), "instruments[0].parameters.read[1].unit", "celsius", "case-sensitive"),
        (Code::InvalidExpression, good_with("falsification: { axioms: [{ expression: \"value @ 1\" }] }"), "falsification.axioms[0].expression", "\"value @ 1\"", "unexpected `@`"),
        (Code::PlanTooLarge, big(5000).replace("type: dag", "type: hybrid").replace("        - { name: s2500,", "    - name: q\n      steps:\n        - { name: s2500,"), "protocol.phases", "phases", "6250000 dependencies"),
        (Code::PlanTooLarge, big(2500).replace(", instrument: t", "").replace("instruments:\n", &many_instruments(9)), "protocol.phases", "phases", "25000 steps"),
    ]
}

fn many_instruments(count: usize) -> String {
    (0..count)
        .fold("instruments:\n".to_owned(), |text, n| text + &format!("  - {{ type: rfid, id: r{n} }}\n"))
}

/// Returns nested aliases that expand tenfold at each level.
fn bomb() -> String {
    let mut text = "a: &a [1, 1, 1, 1, 1, 1, 1, 1, 1, 1]\n".to_owned();
    for (before, name) in "abcdefghi".chars().zip("bcdefghij".chars()) {
        let aliases = vec![format!("*{before}"); 10].join(", ");
        text.push_str(&format!("{name}: &{name} [{aliases}]\n"));
    }
    text
}

/// Returns a manifest whose instrument has `script` as the YAML value of its `script` parameter.
fn with_script(script: &str) -> String {
    let (head, _) = GOOD.split_once("  - { type: thermal").expect("there is an instrument");
    format!("{head}  - type: python\n    id: t\n    parameters:\n      script: {script}\n")
}

#[test]
fn what_is_said_of_a_script_is_at_its_line_of_the_manifest() {
    let text = with_script("|\n\n        def observe(step):\n\n          yield 1 / 0   # é");
    let validated = validate("m.yaml", &text, &Installed::new());
    let parsed = &validated.parsed;
    let line = text.lines().position(|line| line.contains("1 / 0")).unwrap() + 1;
    assert_eq!(validated.plan.unwrap().instruments["t"].script_line, Some(line - 3));

    let scripts = parsed.scripts(&Installed::new());
    let found = parsed.script_mistake(&scripts[0], "/script", "line 4: invalid syntax");
    assert_eq!((found.line, found.message.as_str()), (line, "invalid syntax"));
    assert_eq!(&text[found.span.start..found.span.end], "yield 1 / 0   # é");
    assert_eq!(found.path, "instruments[0].parameters.script");
    assert_eq!(parsed.script_not_checked(&scripts[0], "no time").code, Code::ScriptNotChecked);

    let failed = parsed.script_failure("t", &format!("failed: line {line}: ZeroDivisionError")).unwrap();
    assert_eq!((failed.line, failed.message.as_str()), (line, "ZeroDivisionError"));
    for other in ["failed: line 1: x", "failed: no line", "failed: line 99: x"] {
        assert!(parsed.script_failure("t", other).is_none(), "{other}");
    }
    assert!(parsed.script_failure("u", &format!("line {line}: x")).is_none());
}

#[test]
fn a_script_whose_lines_are_not_those_of_the_manifest_is_underlined_as_a_whole() {
    for script in ["\"def observe(step):\\n  yield 1 / 0\"", ">\n        def observe(step):\n        yield 1"]
    {
        let text = with_script(script);
        let validated = validate("m.yaml", &text, &Installed::new());
        assert_eq!(validated.plan.unwrap().instruments["t"].script_line, None, "{text}");
        let scripts = validated.parsed.scripts(&Installed::new());
        let found = validated.parsed.script_mistake(&scripts[0], "/script", "line 2: invalid syntax");
        assert_eq!(found.message, "line 2: invalid syntax");
        assert!(text[found.span.start..found.span.end].contains("def observe"), "{found:?}");
    }
}

#[test]
fn without_its_plugin_a_script_is_not_checked_and_that_is_said() {
    let found =
        only(&with_script("|\n        def observe(step): pass").replace("type: python", "type: ruby"));
    assert_eq!(found.code, Code::PluginNotInstalled);
    assert!(found.help.unwrap().contains("nobody checks its script"));
}

#[test]
fn every_code_says_what_where_and_what_would_be_right() {
    // These codes can only be triggered by raw bytes or by a plugin that checks a script. They have their own
    // tests.
    let mut covered = BTreeSet::from([Code::NotUtf8, Code::ScriptNotChecked, Code::ScriptFailed]);
    let mut wrong = Vec::new();
    for (code, text, path, underlined, says) in samples() {
        if let Err(why) = judge(code, &text, path, underlined, says) {
            wrong.push(format!("{code}: {why}"));
        }
        covered.insert(code);
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    let missing: Vec<_> = Code::ALL.iter().filter(|code| !covered.contains(code)).collect();
    assert!(missing.is_empty(), "no sample for {missing:?}");
}

/// Check that a text gives this diagnostic and no other error.
fn judge(code: Code, text: &str, path: &str, underlined: &str, says: &str) -> Result<(), String> {
    let found = found(text);
    let one = found.iter().find(|one| one.code == code).ok_or_else(|| format!("not found: {found:#?}"))?;
    let only_one = matches!(code, Code::TooLarge | Code::TooDeep | Code::YamlSyntax | Code::Empty);
    let said = format!("{}\n{}", one.message, one.help.as_deref().unwrap_or_default());
    let others = found.iter().any(|other| other.code != code && other.severity == Severity::Error);
    let right = one.path == path
        && &text[one.span.start..one.span.end] == underlined
        && said.contains(says)
        && one.severity == code.severity()
        && !others
        && (!only_one || found.as_slice().len() == 1);
    if right { Ok(()) } else { Err(format!("{:?} {found:#?}", &text[one.span.start..one.span.end])) }
}

#[test]
fn text_that_is_not_utf8_is_told_with_its_place() {
    let parsed = parse_bytes("m.yaml", b"id: a\nname: \xff\n");
    let one = &parsed.diagnostics.as_slice()[0];
    assert_eq!((one.code, one.line, one.column), (Code::NotUtf8, 2, 7));
    assert!(parsed.manifest.is_none());
}

#[test]
fn secrets_are_spared_the_checks_that_need_their_value() {
    let text =
        good_but("channel: 1", "channel: \"${CHANNEL}\", token: \"${T}\", mode: \"${M}\", offset: \"x${T}\"");
    let one = only(&text);
    assert_eq!((one.code, one.path.as_str()), (Code::InvalidParameter, "instruments[0].parameters.offset"));
}

#[test]
fn expressions_and_formulas_share_one_bound() {
    let long = format!("value > 0 {}", " ".repeat(4000));
    let axioms = format!("{{ expression: '{long}' }}, ").repeat(16);
    let derived: String =
        (0..20).map(|n| format!("{{ quantity: q{n}, unit: '1', expression: '{long}' }}, ")).collect();
    let found = found(&good_with(&format!("falsification: {{ axioms: [{axioms}] }}\nderived: [{derived}]")));
    let told: Vec<&str> = found
        .iter()
        .filter(|one| one.message.contains("more than 65536 bytes together"))
        .map(|one| one.path.as_str())
        .collect();
    assert_eq!(told, ["derived[0].expression"], "{:#?}", found.as_slice().first());
}

#[test]
fn reports_go_to_a_bounded_number_of_places() {
    let to = |count: usize| {
        let places = "{ type: file, path: ./out }, ".repeat(count);
        found(&good_with(&format!("reporting: {{ destinations: [{places}] }}")))
    };
    assert!(to(16).as_slice().is_empty());
    let seventeen = to(17);
    assert_eq!(seventeen.as_slice()[0].message, "there are more than 16 destinations");
}

#[test]
fn every_cycle_is_reported() {
    let steps = "{ name: a, type: measurement, depends_on: [a] }\n        - { name: b, type: measurement, depends_on: [c] }\n        - { name: c, type: measurement, depends_on: [b] }";
    let found = found(&good_but("{ name: s, type: measurement, instrument: t }", steps));
    let messages: Vec<&str> = found.iter().map(|one| one.message.as_str()).collect();
    assert_eq!(messages, ["steps wait for each other: a → a", "steps wait for each other: b → c → b"]);
}

#[test]
fn warnings_do_not_stop_a_plan() {
    let validated = validate("m.yaml", &good_but("name: A", "name: ${A}"), &Installed::new());
    assert_eq!(validated.diagnostics.summary(), "1 warning");
    assert_eq!(validated.plan.unwrap().name, "${A}");
}

#[test]
fn a_refused_address_shows_no_password() {
    let password = "hunter2".repeat(15);
    for line in [
        "substrate: { source: { type: stream, url: 'mqtt://bob:?@broker', parameters: { topics: [a] } } }",
        "substrate: { source: { type: http, url: 'https://bob:?@api.example.com/rows' } }",
        "capabilities: { tcp: [\"bob:?@broker:1883\"] }",
    ] {
        let validated = validate("m.yaml", &good_with(&line.replace('?', &password)), &Installed::new());
        assert!(validated.diagnostics.has_errors(), "{line}");
        let shown = render(&validated.parsed, &validated.diagnostics, Style::Plain);
        assert!(!shown.contains("hunter2"), "{shown}");
    }
}

#[test]
fn thousands_of_mistakes_are_counted() {
    let fields: String = (0..5000).map(|n| format!("unknown_{n}: 1\n")).collect();
    let validated = validate("m.yaml", &good_with(&fields), &Installed::new());
    assert_eq!(validated.diagnostics.as_slice().len(), MAX_DIAGNOSTICS);
    assert_eq!(validated.diagnostics.errors(), 5000);
    let text = render(&validated.parsed, &validated.diagnostics, Style::Plain);
    assert!(text.ends_with("and 4000 more\nm.yaml: 5000 errors (the first 1000 are shown)\n"));
}

#[test]
fn a_mistake_in_a_long_line_is_shown_with_what_is_around_it() {
    let filler: String = (0..20_000).map(|n| format!("\"k{n}\": \"é\", ")).collect();
    let text = format!(
        "{{\"manifest\": {{\"version\": \"1.0\", \"id\": \"a\", \"name\": \"a\", \"metadata\": {{\"author\": \"x\"}}, \
         \"protocol\": {{\"type\": \"dag\", \"phases\": [\"execution\"]}}, \
         \"instruments\": [{{\"type\": \"rfid\", \"id\": \"r\", \"parameters\": {{{filler}\"z\": 1}}}}], \"limit\": {{}}}}}}"
    );
    let one = only(&text);
    assert_eq!(&text[one.span.start..one.span.end], "\"limit\"");
    assert_eq!(one.column, text[..one.span.start].chars().count() + 1);
    let validated = validate("m.json", &text, &Installed::new());
    let shown = render(&validated.parsed, &validated.diagnostics, Style::Plain);
    assert!(shown.len() < 1500, "{shown}");
    insta::assert_snapshot!(shown);
}

#[test]
fn alarms_and_periods_say_what_they_need() {
    let continuous = good_but("id: t,", "id: t, probeInterval: 1min,");
    let with = |lines: &str| only(&format!("{continuous}{lines}\n")).message;
    assert_eq!(
        only(&good_with("period: day\ntime_zone: UTC")).message,
        "`period` is for continuous inquiries, and this one runs once"
    );
    assert_eq!(with("period: day"), "a period begins at midnight, so it needs a time zone");
    assert_eq!(with("time_zone: UTC"), "`time_zone` has no effect without `period` or `alarms`");
    assert_eq!(with("alarms: {}"), "no alarm can open without a requirement");
    assert_eq!(
        with(
            "requirements: [{ quantity: temperature, unit: Cel, min: 2, max: 8, alarm: { hysteresis: 6 } }]"
        ),
        "no value within the limits would close the alarm"
    );
}

#[test]
fn the_changes_of_a_plan_quote_limits_but_no_parameters() {
    let plan = |text: String, max: u8| {
        let text = format!("{text}requirements: [{{ id: r, quantity: temperature, unit: Cel, max: {max} }}]");
        validate("m.yaml", &text, &Installed::new()).plan.unwrap()
    };
    let changes =
        inquisitor_manifest::changes(&plan(GOOD.into(), 8), &plan(good_but("channel: 1", "channel: 3"), 7));
    assert!(changes.contains(&"requirements.r.max: 8 → 7".to_owned()), "{changes:?}");
    assert!(changes.len() > 1 && changes.iter().all(|line| !line.contains('3')), "{changes:?}");
}
