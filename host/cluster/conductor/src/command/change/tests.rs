//! The encodings of commands, which never change within a data format.

use std::collections::BTreeMap;

use inquisitor_journal::lineage::{Succession, Takeover};

use super::*;
use crate::command::parts::RepeatedSteps;

#[test]
fn a_submission_grows_only_by_the_additions_that_it_uses() {
    let encoded = |succession, inputs| {
        let mut change = one_of_each().remove(0);
        if let Change::Submit { additions, .. } = &mut change {
            *additions = Additions { succession, inputs };
        }
        let proposal = Proposal::Plain(change);
        let bytes = proposal.encode().unwrap();
        assert_eq!(Proposal::decode(&bytes).unwrap(), proposal);
        hex::encode(bytes)
    };
    let earlier = Takeover { predecessor: InquiryId::new("p"), changes: Vec::new() };
    let takeover = Succession::Takeover(earlier.clone());
    let inputs = BTreeMap::from([("a".to_owned(), "b".to_owned())]);
    let plain = encoded(None, BTreeMap::new());
    assert_eq!(encoded(Some(takeover.clone()), BTreeMap::new()), format!("{plain}01017000"));
    assert_eq!(encoded(None, inputs.clone()), format!("{plain}000101610162"));
    assert_eq!(encoded(Some(takeover), inputs), format!("{plain}010170000101610162"));
    let resumption = Some(Succession::Resumption(earlier));
    assert_eq!(encoded(resumption, BTreeMap::new()), format!("{plain}010170000001"));
}

fn one_of_each() -> Vec<Change> {
    let bytes = Bytes::from_static;
    let q = || "q".to_owned();
    vec![
        Change::Submit {
            inquiry: InquiryId::new(q()),
            plan: bytes(b"{}"),
            facts: Box::new(PlanFacts {
                manifest_id: "m".into(),
                manifest_digest: "cd".into(),
                name: "n".into(),
                tenant: "t".into(),
                kind: None,
                tags: vec!["g".into()],
                steps: 300,
                rounds: Some(RepeatedSteps::new(7, [2])),
                plugins: vec![[3; 32]],
                plan: [4; 32],
                content: [5; 32],
                idempotency: Some([6; 32]),
            }),
            manifest: "ab".into(),
            base_dir: Some("/d".into()),
            bounds: bytes(b"{}"),
            origin: OriginRow::Declared("f".into()),
            at: Timestamp::from_nanos(-1),
            additions: Additions::default(),
        },
        Change::Lease {
            inquiry: InquiryId::new(q()),
            step: 1,
            round: 4,
            attempt: 2,
            executor: "e".into(),
            at: Timestamp::MAX,
        },
        Change::Record {
            inquiry: InquiryId::new(q()),
            step: 1,
            round: 4,
            term: 3,
            attempt: 2,
            record: bytes(b"[]"),
            facts: RecordFacts {
                outcome: "completed".into(),
                readings: Some(("cd".into(), 9)),
                transcript: None,
                blobs: vec![[1; 32]],
                ended: Timestamp::from_nanos(7),
            },
            is_final: true,
        },
        Change::Update {
            inquiry: InquiryId::new(q()),
            finding: bytes(b"3"),
            verdict: "VERIFIED".into(),
            at: Timestamp::from_nanos(1),
        },
        Change::Cancel { inquiry: InquiryId::new(q()), at: Timestamp::from_nanos(2) },
        Change::Conclude {
            inquiry: InquiryId::new(q()),
            finding: bytes(b"1"),
            verdict: "VERIFIED".into(),
            artifacts: vec![("a".into(), "ef".into())],
            inline: InlineReports::new(),
            at: Timestamp::EPOCH,
        },
        Change::Abort {
            inquiry: InquiryId::new(q()),
            reason: bytes(b"2"),
            name: "cancelled".into(),
            at: Timestamp::from_nanos(5),
        },
        Change::CreateTenant { tenant: tenant(), at: Timestamp::from_nanos(1) },
        Change::UpdateTenant { tenant: tenant(), at: Timestamp::from_nanos(2) },
        Change::RemoveTenant { tenant: "t".into(), at: Timestamp::from_nanos(3) },
        Change::CreateKey {
            key: KeyFacts {
                id: "k".into(),
                name: "n".into(),
                secret_hash: "ab".into(),
                role: Role::Author,
                tenant: Some("t".into()),
                created: Timestamp::from_nanos(1),
                expires: Some(Timestamp::from_nanos(2)),
                revoked: None,
            },
            at: Timestamp::from_nanos(4),
            limits: KeyLimits::default(),
        },
        Change::RevokeKey { id: "k".into(), at: Timestamp::from_nanos(5) },
        Change::InstallPlugin {
            pulled: None,
            plugin: PluginRecord {
                digest: "ab".into(),
                name: "echo".into(),
                version: "1.0.0".into(),
                size: 9,
                tenant: None,
                uploaded_by: "k".into(),
                uploaded: Timestamp::from_nanos(1),
                pulled: None,
            },
            at: Timestamp::from_nanos(6),
        },
        Change::RemovePlugin { digest: "ab".into(), tenant: Some("t".into()), at: Timestamp::from_nanos(7) },
        Change::RemoveInquiry {
            inquiry: InquiryId::new(q()),
            rule: "r".into(),
            at: Timestamp::from_nanos(3),
        },
        Change::RemoveReadings {
            inquiry: InquiryId::new(q()),
            rule: "r".into(),
            at: Timestamp::from_nanos(3),
        },
    ]
}

fn tenant() -> TenantFacts {
    TenantFacts {
        name: "t".into(),
        description: "d".into(),
        policy: Bytes::from_static(b"{}"),
        limit: Some(3),
        created: Timestamp::from_nanos(8),
    }
}

fn access() -> Access {
    Access {
        action: "inquiry.submit".into(),
        resource: "q".into(),
        tenant: Some("t".into()),
        key: Some("k".into()),
        role: Some(Role::Operator),
        request: "r".into(),
        allowed: false,
        reason: Some("because".into()),
        count: 2,
        at: Timestamp::from_nanos(9),
    }
}

fn proposals() -> Vec<Proposal> {
    let mut proposals: Vec<Proposal> = one_of_each().into_iter().map(Proposal::Plain).collect();
    proposals.push(Proposal::Authorized(
        access(),
        Change::Cancel { inquiry: "q".into(), at: Timestamp::from_nanos(2) },
    ));
    proposals.push(Proposal::Decided(access()));
    proposals
}

/// Existing Raft logs contain these bytes, so the encoding must not change. A later data format may only
/// add to it.
#[test]
fn the_encoding_is_that_of_format_1() {
    let encoded: Vec<String> = proposals().iter().map(|one| hex::encode(one.encode().unwrap())).collect();
    insta::assert_snapshot!(encoded.join("\n"));
}

#[test]
fn the_encoding_of_lineages_is_that_of_format_7() {
    use inquisitor_journal::lineage::{Chunk, ChunkData, Delivery};
    use inquisitor_model::alarm::{AlarmCause, Closing, Incident, Pause, Signature, Topic, Transition};

    let topic = Topic { requirement: "r".into(), subject: "s".into(), cause: AlarmCause::Below };
    let quantity = "t".into();
    let unit = "K".into();
    let incident = Incident {
        topic: topic.clone(),
        quantity,
        unit,
        limit: Some(2.0),
        value: None,
        since: Timestamp::from_nanos(3),
        raised: Timestamp::from_nanos(4),
    };
    let signature =
        Signature { key: "k".into(), name: "n".into(), reason: "why".into(), at: Timestamp::from_nanos(5) };
    let chunk = Some(Chunk { readings: 2, bytes: 1, data: ChunkData::Inline(vec![9]) });
    let changes = [
        LineageChange::Alarm(Transition::Open(incident)),
        LineageChange::Alarm(Transition::Close(
            topic,
            Closing { until: Timestamp::from_nanos(6), value: Some(2.5) },
        )),
        LineageChange::Acknowledge { alarm: 7, signature: signature.clone() },
        LineageChange::Notified {
            alarm: 7,
            receiver: "ab".into(),
            delivery: Delivery { last: Timestamp::from_nanos(8), is_closed: true },
        },
        LineageChange::Settled { alarm: 7 },
        LineageChange::Pause(Pause {
            id: 0,
            from: Timestamp::from_nanos(1),
            until: Timestamp::from_nanos(2),
            subjects: vec!["s".into()],
            signature,
        }),
        LineageChange::EndPause { pause: 3 },
        LineageChange::Archive { batch: 1, archived: [(2, 3)].into(), chunk },
        LineageChange::Delivered { until: Timestamp::from_nanos(4) },
        LineageChange::Expire { before: Timestamp::from_nanos(5), only_readings: true, rule: "r".into() },
    ];
    let encode = |change| {
        hex::encode(
            Proposal::Plain(Change::Lineage { inquiry: "q".into(), change, at: Timestamp::from_nanos(1) })
                .encode()
                .unwrap(),
        )
    };
    insta::assert_snapshot!(changes.map(encode).join("\n"));
}

#[test]
fn the_limit_of_a_key_follows_what_earlier_formats_have() {
    let Some(Change::CreateKey { key, at, .. }) =
        one_of_each().into_iter().find(|change| matches!(change, Change::CreateKey { .. }))
    else {
        panic!("no key is created")
    };
    let limits = |push_to| KeyLimits { push_to, ..KeyLimits::default() };
    let command =
        |push_to| Proposal::Plain(Change::CreateKey { key: key.clone(), at, limits: limits(push_to) });
    let row = |push_to| encode(&KeyRow { key: key.clone(), limits: limits(push_to) }).unwrap();
    let limit = || Some("m".to_owned());
    let logged = command(limit()).encode().unwrap();
    assert_eq!(logged, [&command(None).encode().unwrap()[..], b"\x01\x01m"].concat());
    assert_eq!(Proposal::decode(&logged).unwrap(), command(limit()));
    assert_eq!(row(None), encode(&key).unwrap());
    assert_eq!(row(limit()), [&row(None)[..], b"\x01\x01m"].concat());
}

#[test]
fn decoding_gives_back_what_was_encoded_and_refuses_what_was_cut() {
    for proposal in proposals() {
        let bytes = proposal.encode().unwrap();
        assert_eq!(Proposal::decode(&bytes).unwrap(), proposal);
        assert!(Proposal::decode(&bytes[..bytes.len() - 1]).is_err());
    }
    assert!(Proposal::decode(&[200]).is_err());
}

#[test]
fn a_command_is_bounded() {
    let large = Change::Abort {
        inquiry: "q".into(),
        reason: vec![b' '; MAX_COMMAND_BYTES].into(),
        name: "broken".into(),
        at: Timestamp::EPOCH,
    };
    let error = Proposal::Plain(large).encode().unwrap_err().to_string();
    assert!(error.contains(&format!("at most {MAX_COMMAND_BYTES} are allowed")), "{error}");
}
