//! Helpers that build inquiries for tests and measurements.
#![allow(dead_code, missing_docs, unreachable_pub)]

use std::collections::BTreeMap;
use std::path::Path;

use inquisitor_conductor::{Conductor, ConductorConfig, InquiryFilter, InquiryState};
use inquisitor_journal::lineage::{Chunk, ChunkData};
use inquisitor_journal::log::TracedCall;
use inquisitor_journal::{
    Abort, Applied, AttemptStore as _, Command, Journal, Refusal, StepRecord, StepResult, Token,
};
use inquisitor_ledger::Entry;
use inquisitor_log::{Block, Round};
use inquisitor_manifest::plan::{Action, Plan, PlannedInstrument, PlannedStep};
use inquisitor_manifest::spec::{
    Analysis, Arbitration, Capabilities, Execution, Falsification, Limits, Reporting,
};
use inquisitor_model::call::Usage;
use inquisitor_model::finding::{Finding, Reason, Verdict};
use inquisitor_model::reading::Observed;
use inquisitor_model::reading::{Observation, Reading, Value};
use inquisitor_policy::{
    Access, Bounds, DEFAULT_TENANT, KeyRecord, Origin, PluginRecord, Policy, Role, Tenant,
};
use inquisitor_testing::thermometer;
use inquisitor_values::{Digest, Failure, TenantName, TimeSpan, Timestamp};

pub async fn open(dir: &Path) -> Conductor {
    Conductor::open(ConductorConfig::new(dir, "a")).await.expect("the directory opens")
}

pub fn plan(name: &str, steps: usize) -> Plan {
    let step = |position: usize| PlannedStep {
        name: format!("step-{position}"),
        phase: "execution".into(),
        action: Action::Analyze,
        after: (0..position).collect(),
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
        name: name.into(),
        manifest_digest: "ab".repeat(32),
        tenant: Some("pharma".into()),
        author: None,
        site: None,
        kind: None,
        tags: Vec::new(),
        instruments: Default::default(),
        steps: (0..steps).map(step).collect(),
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
        analysis: Analysis::default(),
        reporting: Reporting::default(),
        limits: Limits::default(),
        notify: Vec::new(),
        monitoring: None,
        capabilities: Capabilities::default(),
        inputs: Vec::new(),
        points: Vec::new(),
    }
}

pub fn submit(inquiry: &str, manifest: &str, plan: Plan) -> Command {
    Command::Submit {
        inquiry: inquiry.into(),
        plan: Box::new(plan),
        manifest: manifest.into(),
        text: None,
        base_dir: None,
        bounds: Box::new(Bounds::of_host()),
        origin: Origin::Local,
        idempotency_key: None,
        succession: None,
        at: Timestamp::from_nanos(1_000_000_001),
    }
}

/// Builds a command that submits an inquiry for `tenant`, with `key` as its optional idempotency key.
pub fn submit_as(tenant: &str, inquiry: &str, manifest: &str, plan: Plan, key: Option<&str>) -> Command {
    Command::Submit {
        inquiry: inquiry.into(),
        plan: Box::new(plan),
        manifest: manifest.into(),
        text: None,
        base_dir: None,
        bounds: Box::new(Bounds { tenant: tenant.into(), ..Bounds::of_host() }),
        origin: Origin::Key { key: "k".into() },
        idempotency_key: key.map(str::to_owned),
        succession: None,
        at: Timestamp::from_nanos(1_000_000_001),
    }
}

/// Returns a plan whose first step observes a component at an interval and keeps `history` rounds. The second
/// step is an analysis step.
pub fn continuous(history: u32, component: &str) -> Plan {
    let mut plan = plan("watch", 2);
    plan.execution.history = history;
    let instrument =
        PlannedInstrument { probe_interval: Some(TimeSpan::from_secs(1)), ..thermometer(component) };
    plan.instruments.insert("probe".into(), instrument);
    plan.steps[0].action =
        Action::Observe { instrument: "probe".into(), parameters: Default::default(), counts: true };
    plan
}

pub fn lease(inquiry: &str, step: usize, attempt: u32) -> Command {
    lease_round(inquiry, step, 0, attempt)
}

pub fn lease_round(inquiry: &str, step: usize, round: u32, attempt: u32) -> Command {
    let executor = "local".into();
    Command::Lease {
        inquiry: inquiry.into(),
        step,
        round,
        attempt,
        executor,
        at: Timestamp::from_nanos(2_000_000_000),
    }
}

pub fn record(inquiry: &str, step: usize, token: Token, record: StepRecord, is_final: bool) -> Command {
    record_round(inquiry, step, 0, token, record, is_final)
}

pub fn record_round(
    inquiry: &str,
    step: usize,
    round: u32,
    token: Token,
    record: StepRecord,
    is_final: bool,
) -> Command {
    Command::Record { inquiry: inquiry.into(), step, round, token, record: Box::new(record), is_final }
}

pub fn finished(step: usize, round: u32, token: Token, record: StepRecord) -> TracedCall {
    TracedCall {
        step,
        round,
        token,
        executor: "local".into(),
        is_final: true,
        answer: record.into(),
        in_block: None,
    }
}

/// Returns a block with the readings of these calls, as the engine would append it.
pub fn block(inquiry: &str, mut calls: Vec<TracedCall>) -> Command {
    let mut block = Block::default();
    for call in &mut calls {
        if let StepResult::Inline(observation) = call.answer.result.clone() {
            call.in_block = Some(block.rounds.len());
            let observed =
                Observed { instrument: "i".into(), step: "s".into(), time: Timestamp::EPOCH, observation };
            block.rounds.push(Round::of(observed));
        }
    }
    let block = Chunk { readings: 1, bytes: 1, data: ChunkData::Inline(block.encode().unwrap()) };
    Command::Append { inquiry: inquiry.into(), block: Some(block), calls }
}

pub fn update(inquiry: &str, reason: &str) -> Command {
    Command::Update {
        inquiry: inquiry.into(),
        finding: Box::new(finding(reason)),
        at: Timestamp::from_nanos(3_500_000_000),
    }
}

pub fn cancel(inquiry: &str) -> Command {
    Command::Cancel { inquiry: inquiry.into(), at: Timestamp::from_nanos(3_600_000_000) }
}

pub fn tenant(name: &str, unfinished: Option<u32>) -> Tenant {
    let mut policy = Policy::default();
    policy.rates.unfinished_inquiries = unfinished;
    Tenant {
        name: name.into(),
        description: format!("{name} of the tests"),
        policy,
        created: Timestamp::from_nanos(500_000_000),
    }
}

pub fn create_tenant(name: &str, unfinished: Option<u32>) -> Command {
    Command::CreateTenant {
        tenant: Box::new(tenant(name, unfinished)),
        at: Timestamp::from_nanos(500_000_000),
    }
}

pub fn remove_tenant(name: &str) -> Command {
    Command::RemoveTenant { tenant: name.into(), at: Timestamp::from_nanos(900_000_000) }
}

/// A key whose secret is its id.
pub fn key(id: &str, tenant: Option<&str>) -> KeyRecord {
    KeyRecord {
        id: id.into(),
        name: format!("key {id}"),
        secret_hash: secret_hash(id),
        role: Role::Submitter,
        tenant: tenant.map(TenantName::from),
        created: Timestamp::from_nanos(600_000_000),
        expires: None,
        revoked: None,
        push_to: None,
        watches: std::collections::BTreeSet::new(),
    }
}

pub fn secret_hash(secret: &str) -> String {
    inquisitor_ledger::Hash::digest(secret.as_bytes()).to_string()
}

pub fn create_key(id: &str, tenant: Option<&str>) -> Command {
    Command::CreateKey { key: Box::new(key(id, tenant)), at: Timestamp::from_nanos(600_000_000) }
}

pub fn revoke_key(id: &str) -> Command {
    Command::RevokeKey { id: id.into(), at: Timestamp::from_nanos(700_000_000) }
}

pub fn plugin(digest: &str, version: &str, tenant: Option<&str>) -> PluginRecord {
    PluginRecord {
        digest: digest.into(),
        name: "thermometer".into(),
        version: version.into(),
        size: 7,
        tenant: tenant.map(TenantName::from),
        uploaded_by: "k".into(),
        uploaded: Timestamp::from_nanos(800_000_000),
        pulled: None,
    }
}

pub fn install(digest: &str, version: &str, tenant: Option<&str>) -> Command {
    Command::InstallPlugin {
        plugin: Box::new(plugin(digest, version, tenant)),
        at: Timestamp::from_nanos(800_000_000),
    }
}

pub fn remove_plugin(digest: &str, tenant: Option<&str>) -> Command {
    Command::RemovePlugin {
        digest: digest.into(),
        tenant: tenant.map(TenantName::from),
        at: Timestamp::from_nanos(850_000_000),
    }
}

pub fn access(action: &str, resource: &str, allowed: bool) -> Access {
    Access {
        action: action.into(),
        resource: resource.into(),
        tenant: Some(DEFAULT_TENANT.into()),
        key: Some("k".into()),
        role: Some(Role::Operator),
        request: "r-1".into(),
        allowed,
        reason: (!allowed).then(|| "the role may not".into()),
        count: 1,
        at: Timestamp::from_nanos(950_000_000),
    }
}

pub fn authorized(action: &str, resource: &str, change: Command) -> Command {
    Command::Authorized { access: Box::new(access(action, resource, true)), change: Box::new(change) }
}

pub async fn refusal(conductor: &Conductor, command: Command) -> Refusal {
    match conductor.propose(command).await.expect("a command is committed") {
        Applied::Refused(refusal) => refusal,
        other => panic!("not refused: {other:?}"),
    }
}

pub async fn already(conductor: &Conductor, command: Command) {
    assert_eq!(conductor.propose(command).await.expect("a command is committed"), Applied::AlreadyDone);
}

/// Returns the ledger's entries, starting at index `from`.
pub async fn entries(conductor: &Conductor, from: u64) -> Vec<Entry> {
    let bytes = conductor.ledger_entries(from, 1000).await.expect("the ledger can be read");
    bytes.into_iter().map(|(index, bytes)| Entry::parse(&bytes, index).expect("an entry")).collect()
}

pub async fn kinds(conductor: &Conductor, from: u64) -> Vec<String> {
    entries(conductor, from).await.into_iter().map(|entry| entry.kind).collect()
}

pub fn close_rounds(inquiry: &str) -> Command {
    Command::CloseRounds { inquiry: inquiry.into(), at: Timestamp::from_nanos(3_700_000_000) }
}

pub fn conclude(inquiry: &str, reason: &str) -> Command {
    Command::Conclude {
        inquiry: inquiry.into(),
        finding: Box::new(finding(reason)),
        artifacts: Vec::new(),
        inline: Default::default(),
        at: Timestamp::from_nanos(4_000_000_000),
    }
}

pub fn abort(inquiry: &str, reason: Abort) -> Command {
    Command::Abort { inquiry: inquiry.into(), reason, at: Timestamp::from_nanos(5_000_000_000) }
}

pub fn with_result(result: StepResult) -> StepRecord {
    StepRecord {
        result,
        usage: Usage::default(),
        transcript: None,
        recording: None,
        logs: None,
        state: None,
        denials: Vec::new(),
        started: Timestamp::from_nanos(2_500_000_000),
        ended: Timestamp::from_nanos(3_000_000_000),
        data_written: None,
        listening: None,
        shortage: None,
        is_before_edit: false,
        sent_readings: Vec::new(),
        salvaged: Vec::new(),
        files: Vec::new(),
        losses: Vec::new(),
    }
}

pub fn readings(value: f64) -> StepRecord {
    let reading = Reading {
        quantity: "temperature".into(),
        value: Value::Number(value),
        unit: "Cel".into(),
        uncertainty: Some(0.1),
        confidence: 1.0,
        time: Some(Timestamp::MAX),
        attributes: BTreeMap::new(),
    };
    with_result(StepResult::Inline(Observation { readings: vec![reading], series: Vec::new() }))
}

pub fn failed(message: &str) -> StepRecord {
    with_result(StepResult::Failed(Failure::Unavailable { message: message.into(), retry_after: None }))
}

pub fn finding(reason: &str) -> Finding {
    Finding {
        checks: Vec::new(),
        verdict: Verdict::Verified,
        reasons: vec![reason.into()],
        reasons_details: vec![Reason::NoNumbers { readings: 1 }],
        estimates: Vec::new(),
        undetermined: Vec::new(),
        exclusions: Vec::new(),
        exclusion_counts: Vec::new(),
        requirements: Vec::new(),
        derived: Vec::new(),
        belief: None,
        tests: Vec::new(),
        instruments: Vec::new(),
        observations: Vec::new(),
        silent: Vec::new(),
        losses: Vec::new(),
        remarks: Vec::new(),
        remarks_details: Vec::new(),
        rules: None,
        inputs: Vec::new(),
        points: Vec::new(),
    }
}

/// Stores the manifest blob that test submissions refer to, and returns its digest.
pub async fn manifest(conductor: &Conductor) -> Digest {
    conductor.put_blob(b"manifest".to_vec()).await.expect("a blob can be stored")
}

pub async fn done(conductor: &Conductor, command: Command) {
    let shown = format!("{command:?}");
    assert_eq!(conductor.propose(command).await.expect("a command is committed"), Applied::Done, "{shown}");
}

pub async fn leased(conductor: &Conductor, inquiry: &str, step: usize, attempt: u32) -> Token {
    match conductor.propose(lease(inquiry, step, attempt)).await.expect("a command is committed") {
        Applied::Leased(token) => token,
        other => panic!("step {step} of {inquiry}: {other:?}"),
    }
}

/// Runs an inquiry with `steps` steps to its end.
pub async fn run(conductor: &Conductor, inquiry: &str, manifest: &str, steps: usize) {
    done(conductor, submit(inquiry, manifest, plan("n", steps))).await;
    for step in 0..steps {
        let token = leased(conductor, inquiry, step, 1).await;
        done(conductor, record(inquiry, step, token, readings(4.0), true)).await;
    }
    done(conductor, conclude(inquiry, "all well")).await;
}

/// Returns the number of a tenant's inquiries that have not ended.
pub async fn unfinished_of(conductor: &Conductor, tenant: &str) -> usize {
    let filter = InquiryFilter {
        tenant: Some(tenant.into()),
        state: Some(InquiryState::Running),
        ..InquiryFilter::default()
    };
    conductor.inquiries(&filter, None, 100).await.expect("the list is read").items.len()
}
