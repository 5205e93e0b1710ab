use std::collections::BTreeMap;

use inquisitor_manifest::plan::PlannedStep;
use inquisitor_manifest::spec::{
    AddedHeaders, Analysis, Arbitration, Capabilities, Execution, Falsification, Reporting,
};
use inquisitor_net::policy::bounds;
use inquisitor_policy::{Quota, Rates, Retention};
use inquisitor_values::{Digest, TimeSpan};
use proptest::prelude::*;
use serde_json::json;

use super::*;

fn plan() -> Plan {
    let instrument = PlannedInstrument {
        source: None,
        plugin: "thermal-probe".into(),
        version: "1.2.0".into(),
        digest: Digest::from_hex("ab".repeat(32)),
        parameters: Parameters::from_iter([("token".into(), json!("${TOKEN}"))]),
        only_reads_rows: false,
        named_device: None,
        signer: None,
        script_line: None,
        probe_interval: None,
        calibrations: Vec::new(),
        quantities: Vec::new(),
        capabilities: Default::default(),
    };
    let step = PlannedStep {
        name: "look".into(),
        phase: "execution".into(),
        action: Action::Observe { instrument: "probe".into(), parameters: Parameters::new(), counts: true },
        after: Vec::new(),
        needs: Vec::new(),
        break_on_failure: false,
        at_most_once: false,
        ..PlannedStep::default()
    };
    Plan {
        names: Default::default(),
        labels: Default::default(),
        instrument_labels: Default::default(),
        counters: Default::default(),
        lacking_parameters: Default::default(),
        manifest_id: "cold-chain".into(),
        name: "Cold chain".into(),
        manifest_digest: "cd".repeat(32),
        tenant: None,
        author: None,
        site: None,
        kind: Some("measurement".into()),
        tags: Vec::new(),
        instruments: [("probe".into(), instrument)].into(),
        steps: vec![step].into(),
        substrate: None,
        execution: Execution::default(),
        preflight: Vec::new(),
        falsification: Falsification::default(),
        arbitration: Arbitration::default(),
        earlier: Default::default(),
        edition: Default::default(),
        requirements: Vec::new(),
        derived: Vec::new(),
        belief: None,
        notify: Vec::new(),
        monitoring: None,
        analysis: Analysis::default(),
        reporting: Reporting::default(),
        limits: Limits { memory: Some(2 << 20), fuel: None, wall: Some(TimeSpan::from_nanos(1_000)) },
        capabilities: Capabilities {
            http: vec!["api.example.org:443".into()],
            headers: vec![AddedHeaders {
                login: None,
                to: "api.example.org:443".into(),
                headers: BTreeMap::from([("Authorization".into(), "Bearer ${KEY}".into())]),
            }],
            trust: Vec::new(),
            tls: Vec::new(),
            tcp: vec!["10.0.0.7:502".into()],
            files: vec![FileGrant { path: "/srv/data/probe".into(), read_only: false }],
            ..Capabilities::default()
        },
        inputs: Vec::new(),
        points: Vec::new(),
    }
}

#[test]
fn a_serial_port_needs_a_grant_and_no_grant_allows_a_device() {
    let mut plan = plan();
    let mut policy = fitting();
    plan.capabilities.serial = vec!["balance".into()];
    assert_eq!(rules(&plan, &policy), ["capabilities.serial"]);
    policy.capabilities.serial = vec!["balance".into()];
    assert!(rules(&plan, &policy).is_empty());
    plan.capabilities.serial_devices = vec!["balance=/dev/ttyUSB0".parse().unwrap()];
    let found = beyond_the_host(&plan, |_| true, |_| true);
    assert!(found[0].message.contains("--serial-port balance=/dev/ttyUSB0,9600,8N1"));
}

#[test]
fn a_name_does_not_stand_for_what_a_tenant_uploaded_under_it() {
    let with = |name: &str| Policy { plugins: Some(BTreeSet::from([name.to_owned()])), ..Policy::default() };
    let digest = format!("sha256:{}", "ab".repeat(32));
    for name in ["thermal-probe", "thermal-probe@1.2.0"] {
        assert!(borrowed_names(&plan(), &with(name), |_| false).is_empty());
        let [found] = borrowed_names(&plan(), &with(name), |_| true).try_into().unwrap();
        assert!(found.message.contains("`thermal-probe@1.2.0` that the tenant uploaded"), "{found:?}");
    }
    assert!(borrowed_names(&plan(), &with(&digest), |_| true).is_empty());
    assert!(borrowed_names(&plan(), &Policy::default(), |_| true).is_empty());
    let may_run = Policy { plugin_secrets: fitting().plugin_secrets, ..with(&digest) };
    let [found] = borrowed_names(&plan(), &may_run, |_| true).try_into().unwrap();
    assert_eq!(found.rule, "plugin_secrets", "the secrets of its name are not its own");
}

#[test]
fn a_secret_goes_only_to_addresses_that_the_policy_names() {
    for (entry, http, is_allowed) in [
        ("KEY", "api.example.org:*", true),
        ("KEY", "*:443", false),
        ("KEY@API.example.org:443", "*:443", true),
        ("KEY@*:443", "*:443", true),
        ("KEY@api.example.org:80", "api.example.org:*", false),
        ("KEY@other.example.org:443", "api.example.org:443", false),
        ("OTHER@api.example.org:443", "api.example.org:443", false),
    ] {
        let mut policy = Policy { secrets: BTreeSet::from([entry.to_owned()]), ..fitting() };
        policy.capabilities.http = vec![http.to_owned()];
        assert_eq!(rules(&plan(), &policy).is_empty(), is_allowed, "{entry} beside {http}");
        assert!(!is_allowed || bounds(&"acme".into(), &policy).secrets.unwrap().contains("KEY"));
    }
}

/// Returns a policy that allows everything that `plan()` asks for, and nothing more.
fn fitting() -> Policy {
    let names = |name: &str| BTreeSet::from([name.to_owned()]);
    Policy {
        signers: Default::default(),
        kinds: Some(names("measurement")),
        plugins: Some(names("thermal-probe@1.2.0")),
        capabilities: plan().capabilities,
        substrate_files: BTreeSet::new(),
        secrets: names("KEY"),
        plugin_secrets: BTreeMap::from([("thermal-probe".to_owned(), names("TOKEN"))]),
        limits: plan().limits,
        rates: Rates { steps: Some(1), ..Rates::default() },
        retention: Retention::default(),
        quota: Quota::default(),
        recordings: Default::default(),
        requires_reasons: false,
        device_writes: Vec::new(),
    }
}

fn rules(plan: &Plan, policy: &Policy) -> Vec<String> {
    violations(plan, policy).into_iter().map(|violation| violation.rule).collect()
}

#[test]
fn what_fits_is_allowed_and_bounds_come_from_the_policy() {
    assert_eq!(violations(&plan(), &fitting()), []);
    let bounds = bounds(&"acme".into(), &fitting());
    assert_eq!(bounds.tenant, "acme");
    assert_eq!(bounds.secrets, Some(BTreeSet::from(["KEY".to_owned(), "TOKEN".to_owned()])));
    assert_eq!(bounds.limits, fitting().limits);
}

#[test]
fn everything_that_is_not_allowed_is_named_at_once() {
    let none = Policy {
        kinds: Some(BTreeSet::new()),
        plugins: Some(BTreeSet::from(["table".to_owned()])),
        limits: Limits { memory: Some(1 << 20), fuel: None, wall: Some(TimeSpan::from_nanos(999)) },
        rates: Rates { steps: Some(0), ..Rates::default() },
        ..Policy::default()
    };
    let told: Vec<String> = violations(&plan(), &none)
        .into_iter()
        .map(|Obstacle { rule, message, allowed_by }| format!("{rule}: {message}\n  {allowed_by:?}"))
        .collect();
    insta::assert_snapshot!(told.join("\n"));
}

#[test]
fn what_one_instrument_may_reach_has_to_be_allowed_too() {
    let mut plan = plan();
    let probe = plan.instruments.values_mut().next().unwrap();
    probe.capabilities.tcp = vec!["10.0.0.9:502".into()];
    assert_eq!(rules(&plan, &fitting()), ["capabilities.tcp"]);
}

#[test]
fn a_secret_that_the_host_may_use_is_not_given_to_a_plugin() {
    let everything = BTreeSet::from(["KEY".to_owned(), "TOKEN".to_owned()]);
    let of_host = Policy { secrets: everything.clone(), plugin_secrets: BTreeMap::new(), ..fitting() };
    assert_eq!(rules(&plan(), &of_host), ["plugin_secrets"]);
    let of_another = BTreeMap::from([("table".to_owned(), everything)]);
    assert_eq!(rules(&plan(), &Policy { plugin_secrets: of_another, ..fitting() }), ["plugin_secrets"]);
    // The parameters of a generator may be in the rows that plugins read.
    let parameters = Parameters::from_iter([("prefix".to_owned(), "${KEY}".into())]);
    let substrate = Some(Substrate::Synthetic { generator: "echo".into(), parameters });
    assert_eq!(rules(&Plan { substrate, ..plan() }, &fitting()), ["plugin_secrets"]);
}

#[test]
fn plugins_may_be_named_in_three_ways() {
    for name in
        ["thermal-probe".to_owned(), "thermal-probe@1.2.0".into(), format!("sha256:{}", "ab".repeat(32))]
    {
        let policy = Policy { plugins: Some(BTreeSet::from([name])), ..fitting() };
        assert_eq!(rules(&plan(), &policy), [""; 0]);
    }
    let other = Policy { plugins: Some(BTreeSet::from(["thermal-probe@1.2".to_owned()])), ..fitting() };
    assert_eq!(rules(&plan(), &other), ["plugins"]);
}

#[test]
fn an_authority_matches_a_pattern() {
    let cases = [
        ("*:*", "a.example:1", true),
        ("*:443", "a.example:443", true),
        ("*:443", "a.example:80", false),
        ("A.example:*", "a.EXAMPLE:80", true),
        ("a.example:80", "b.a.example:80", false),
        ("[::1]:80", "[::1]:80", true),
        ("a.example", "a.example", false),
        ("*", "a.example:80", false),
    ];
    for (pattern, authority, matches) in cases {
        assert_eq!(authority_matches(pattern, authority), matches, "{pattern} {authority}");
    }
}

#[test]
fn a_folder_stands_for_all_in_it_and_writing_is_more_than_reading() {
    let grant = |path: &str, read_only| FileGrant { path: path.into(), read_only };
    let allowed = |asked: FileGrant, rule: FileGrant| {
        let mut found = Found::default();
        folder(&asked, &[rule], &mut found);
        found.0.is_empty()
    };
    assert!(allowed(grant("/srv/data/x", true), grant("/srv/data", true)));
    assert!(allowed(grant("/srv/data", true), grant("/srv/data", false)));
    assert!(!allowed(grant("/srv/data", false), grant("/srv/data", true)));
    assert!(!allowed(grant("/srv/database", true), grant("/srv/data", true)));
    assert!(!allowed(grant("/srv/data/../secret", true), grant("/srv/data", true)));
    assert!(!allowed(grant("/srv", true), grant("/srv/data", true)));
}

proptest! {
    /// Removing a permission from a policy never makes the policy allow more.
    #[test]
    fn less_policy_is_never_more_allowed(
        http in any::<bool>(), tcp in any::<bool>(), files in any::<bool>(), secrets in any::<bool>(), steps in any::<bool>(),
    ) {
        let mut policy = fitting();
        let mut expected = Vec::new();
        if http { policy.capabilities.http.clear(); expected.push("capabilities.http"); }
        if tcp { policy.capabilities.tcp.clear(); expected.push("capabilities.tcp"); }
        if files { policy.capabilities.files.clear(); expected.push("capabilities.files"); }
        if secrets { policy.secrets.clear(); expected.push("secrets"); }
        if steps { policy.rates.steps = Some(0); expected.push("rates.steps"); }
        prop_assert_eq!(rules(&plan(), &policy), expected);
    }

    /// A pattern without a wildcard matches only itself.
    #[test]
    fn an_authority_without_wildcards_matches_itself_alone(
        one in "[a-z]{1,8}(\\.[a-z]{1,3})?:[1-9][0-9]{0,3}", other in "[a-z]{1,8}(\\.[a-z]{1,3})?:[1-9][0-9]{0,3}",
    ) {
        prop_assert_eq!(authority_matches(&one, &other), one == other);
        prop_assert!(authority_matches("*:*", &one));
        prop_assert!(!authority_matches("*:*", "127.0.0.1:80") && authority_matches("127.0.0.1:*", "127.0.0.1:80"));
    }
}
