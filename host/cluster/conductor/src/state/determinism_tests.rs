//! Tests that members which apply the same log have exactly the same rows. This must hold however the entries
//! are batched, across a restart, and for a member that starts from a snapshot.

use bytes::Bytes;
use inquisitor_journal::{Applied, Refusal};
use inquisitor_ledger::Hash;
use inquisitor_policy::{Access, MAX_PLUGINS, MAX_TENANTS, PluginRecord, Role};
use inquisitor_values::{Digest, InquiryId, TenantName, Timestamp};
use openraft::RaftSnapshotBuilder;
use openraft::storage::RaftStateMachine;
use proptest::prelude::*;

use crate::command::change::{Change, Proposal};
use crate::command::facts::{PlanFacts, RecordFacts};
use crate::command::key::{KeyFacts, KeyLimits};
use crate::command::parts::{OriginRow, RepeatedSteps};
use crate::raft::Entry;
use crate::state::machine::StateMachine;
use crate::state::read;
use crate::state::references::mark_row;
use crate::state::registry::Registry;
use crate::state::rows::View;
use crate::state::storage_tests::{entry, new_tenant, open};
use crate::state::store::StateStore;
use crate::state::table::Table;

fn digest(number: u8) -> String {
    Hash::digest(&[number]).to_string()
}

fn plugin(number: u8, tenant: Option<TenantName>) -> PluginRecord {
    PluginRecord {
        digest: Digest::from_hex(digest(number)),
        name: "p".into(),
        version: number.to_string(),
        size: 1,
        tenant,
        uploaded_by: "k".into(),
        uploaded: Timestamp::from_nanos(1),
        pulled: None,
    }
}

fn submit(inquiry: String, tenant: TenantName, history: Option<u32>, key: Option<u8>) -> Change {
    Change::Submit {
        inquiry: InquiryId::new(inquiry),
        plan: Bytes::from_static(b"{}"),
        facts: Box::new(PlanFacts {
            manifest_id: "m".into(),
            manifest_digest: "d".into(),
            name: "n".into(),
            tenant,
            kind: None,
            tags: vec![],
            steps: 2,
            rounds: history.map(|history| RepeatedSteps::new(history, [0])),
            plugins: vec![Hash::digest(&[history.map_or(0, |history| history as u8)]).0],
            plan: [2; 32],
            content: [3; 32],
            idempotency: key.map(|key| [key; 32]),
        }),
        manifest: Digest::from_hex(digest(9)),
        base_dir: None,
        bounds: Bytes::from_static(b"{}"),
        origin: OriginRow::Local,
        at: Timestamp::from_nanos(1),
        additions: Default::default(),
    }
}

fn record(inquiry: String, step: u32, round: u32, attempt: u32, is_final: bool) -> Change {
    Change::Record {
        inquiry: InquiryId::new(inquiry),
        step,
        round,
        term: 1,
        attempt,
        record: Bytes::from_static(b"{}"),
        facts: RecordFacts {
            outcome: "skipped".into(),
            readings: None,
            transcript: None,
            blobs: vec![[8; 32]],
            ended: Timestamp::from_nanos(1),
        },
        is_final,
    }
}

fn change() -> impl Strategy<Value = Change> {
    let id = || (0..3_u8).prop_map(|inquiry| format!("q{inquiry}"));
    let tenant = || (0..3_usize).prop_map(|tenant| TenantName::new(["default", "a", "b"][tenant]));
    let owner = || prop_oneof![Just(None), tenant().prop_map(Some)];
    let place = || (id(), 0..2_u32, 0..3_u32, 1..5_u32);
    let json = Bytes::from_static(b"{}");
    let finding = json.clone();
    let reason = json.clone();
    let other = json;
    prop_oneof![
        3 => (id(), tenant(), prop::option::of(1..3_u32), prop::option::of(0..2_u8))
            .prop_map(|(inquiry, tenant, history, key)| submit(inquiry, tenant, history, key)),
        9 => place().prop_map(|(inquiry, step, round, attempt)| Change::Lease {
            inquiry: InquiryId::new(inquiry), step, round, attempt, executor: "e".into(), at: Timestamp::from_nanos(1)
        }),
        9 => (place(), prop::bool::weighted(0.8))
            .prop_map(|((inquiry, step, round, attempt), is_final)| record(inquiry, step, round, attempt, is_final)),
        1 => id().prop_map(move |inquiry| Change::Update {
            inquiry: InquiryId::new(inquiry), finding: finding.clone(), verdict: "VERIFIED".into(), at: Timestamp::from_nanos(1)
        }),
        1 => id().prop_map(|inquiry| Change::CloseRounds { inquiry: InquiryId::new(inquiry), at: Timestamp::from_nanos(1) }),
        1 => id().prop_map(|inquiry| Change::Cancel { inquiry: InquiryId::new(inquiry), at: Timestamp::from_nanos(1) }),
        1 => id().prop_map(move |inquiry| Change::Conclude {
            inquiry: InquiryId::new(inquiry), finding: other.clone(), verdict: "VERIFIED".into(), artifacts: vec![], inline: Default::default(), at: Timestamp::from_nanos(1)
        }),
        1 => id().prop_map(move |inquiry| Change::Abort {
            inquiry: InquiryId::new(inquiry), reason: reason.clone(), name: "cancelled".into(), at: Timestamp::from_nanos(1)
        }),
        2 => tenant().prop_map(|name| match Proposal::decode(&new_tenant(&name)) {
            Ok(Proposal::Plain(change)) => change,
            other => panic!("{other:?}"),
        }),
        1 => tenant().prop_map(|tenant| Change::RemoveTenant { tenant, at: Timestamp::from_nanos(1) }),
        2 => (0..3_u8, owner()).prop_map(|(key, tenant)| Change::CreateKey {
            limits: KeyLimits {
                push_to: (key == 2 && tenant.is_some()).then(|| "m".into()),
                watches: (key == 1 && tenant.is_some()).then(|| "m".into()).into_iter().collect(),
            },
            key: KeyFacts {
                id: key.to_string(),
                name: "n".into(),
                secret_hash: digest(key),
                role: Role::Admin,
                tenant,
                created: Timestamp::from_nanos(1),
                expires: None,
                revoked: None,
            },
            at: Timestamp::from_nanos(1),
        }),
        1 => (0..3_u8).prop_map(|key| Change::RevokeKey { id: key.to_string(), at: Timestamp::from_nanos(1) }),
        2 => (0..3_u8, owner())
            .prop_map(|(number, tenant)| Change::InstallPlugin { pulled: None, plugin: plugin(number, tenant), at: Timestamp::from_nanos(1) }),
        1 => (0..3_u8, owner())
            .prop_map(|(number, tenant)| Change::RemovePlugin { digest: Digest::from_hex(digest(number)), tenant, at: Timestamp::from_nanos(1) }),
    ]
}

fn proposal() -> impl Strategy<Value = Bytes> {
    let access = Access {
        action: "any".into(),
        resource: String::new(),
        tenant: None,
        key: None,
        role: None,
        request: "r".into(),
        allowed: true,
        reason: None,
        count: 1,
        at: Timestamp::from_nanos(1),
    };
    (change(), 0..10_u8).prop_map(move |(change, kind)| {
        let proposal = match kind {
            0 => Proposal::Decided(access.clone()),
            1 | 2 => Proposal::Authorized(access.clone(), change),
            _ => Proposal::Plain(change),
        };
        proposal.encode().unwrap()
    })
}

/// Returns every row of every table.
fn everything(store: &StateStore) -> Vec<(u8, Vec<u8>, Vec<u8>)> {
    let view = View::new(store).unwrap();
    let mut rows = Vec::new();
    for &table in Table::ALL {
        rows.extend(view.iter(table, &[]).unwrap().map(|row| {
            let (key, value) = row.unwrap();
            (table as u8, key, value)
        }));
    }
    rows
}

/// Formats the registry's whole content, for comparison.
fn shown(registry: &Registry) -> String {
    let by_hash: Vec<_> = (0..3).map(|key| registry.key_by_hash(&digest(key))).collect();
    let tenants: Vec<_> = registry.tenants().collect();
    let keys: Vec<_> = registry.keys().collect();
    let plugins: Vec<_> = registry.plugins().collect();
    format!("{tenants:?} {keys:?} {by_hash:?} {plugins:?}")
}

fn published(machine: &StateMachine) -> String {
    shown(&machine.published().registry.borrow())
}

/// Returns the sorted digests of all blobs that rows refer to, found by scanning every row.
fn named_by_rows(store: &StateStore) -> Vec<[u8; 32]> {
    let mut named = std::collections::HashSet::new();
    let file = store.flushed().unwrap();
    file.for_each(|table, key, stored| mark_row(table, key, &table.value_of(stored)?, &mut named)).unwrap();
    itertools::sorted(named).collect()
}

async fn alike(entries: Vec<Entry>) -> Result<(), TestCaseError> {
    let dirs = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let middle = entries.len() / 2;
    let (_log, mut at_once, first) = open(&dirs[0]);
    at_once.apply(entries[..middle].to_vec()).await.unwrap();
    let snapshot = at_once.get_snapshot_builder().await.build_snapshot().await.unwrap();
    at_once.apply(entries[middle..].to_vec()).await.unwrap();

    let (log, mut one_by_one, before) = open(&dirs[1]);
    for entry in &entries[..middle] {
        one_by_one.apply([entry.clone()]).await.unwrap();
    }
    log.shared().close().unwrap();
    before.close().unwrap();
    drop((log, one_by_one));
    let (_log, mut one_by_one, reopened) = open(&dirs[1]);

    let (_log, mut from_snapshot, late) = open(&dirs[2]);
    from_snapshot.install_snapshot(&snapshot.meta, snapshot.snapshot).await.unwrap();

    for entry in &entries[middle..] {
        one_by_one.apply([entry.clone()]).await.unwrap();
        from_snapshot.apply([entry.clone()]).await.unwrap();
    }
    let loaded = Registry::load(&View::new(&first).unwrap(), 0).unwrap();
    for (machine, store) in [(&one_by_one, &reopened), (&from_snapshot, &late)] {
        prop_assert_eq!(read::head(store).unwrap(), read::head(&first).unwrap());
        prop_assert!(everything(store) == everything(&first), "the rows differ");
        prop_assert_eq!(store.flushed().unwrap().named().unwrap(), named_by_rows(store));
        prop_assert_eq!(published(machine), published(&at_once));
    }
    prop_assert_eq!(shown(&loaded), published(&at_once));
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 12,
        max_shrink_iters: 100,
        rng_seed: proptest::test_runner::RngSeed::Fixed(4321),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn members_that_apply_the_same_log_are_alike(log in prop::collection::vec(proposal(), 2..160)) {
        let entries = log.chunks(3).zip(0..).map(|(part, index)| entry(1, index, part.to_vec())).collect();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(alike(entries))?;
    }
}

#[tokio::test]
async fn there_are_no_more_tenants_and_plugins_than_there_may_be() {
    let dir = tempfile::tempdir().unwrap();
    let (_log, mut machine, _store) = open(&dir);
    // Together with the default tenant, these tenants exceed the limit by one.
    let tenants = (0..MAX_TENANTS).map(|number| new_tenant(&format!("t{number}"))).collect();
    let plugins = (0..=MAX_PLUGINS).map(|number| {
        let mut plugin = plugin(0, None);
        plugin.digest = Digest::from_hex(Hash::digest(&number.to_be_bytes()).to_string());
        plugin.version = number.to_string();
        Proposal::Plain(Change::InstallPlugin { pulled: None, plugin, at: Timestamp::from_nanos(1) })
            .encode()
            .unwrap()
    });
    let answers = machine.apply([entry(1, 0, tenants), entry(1, 1, plugins.collect())]).await.unwrap();
    for (answers, what, limit) in
        [(&answers[0], "tenants", MAX_TENANTS), (&answers[1], "uploaded plugins", MAX_PLUGINS)]
    {
        let (last, before) = answers.0.split_last().unwrap();
        assert!(before.iter().all(|answer| *answer == Applied::Done));
        assert_eq!(*last, Applied::Refused(Refusal::TooMany { what: what.into(), limit }));
    }
    assert_eq!(machine.published().registry.borrow().tenants().len(), MAX_TENANTS);
}
