//! Keys: a key gives access only to its own tenant, and without a key there is no access.

use inquisitor_tests::server::API_KEY;
use serde_json::json;

use super::Attack;
use super::By::{Stranger, Submitter};
use super::host::{Host, inquiry};

pub(crate) const ATTACKS: &[Attack] = &[
    (Submitter, "a submitter reads another tenant's inquiry", |host| {
        not_there(host, "GET", &["", "/readings", "/findings"]);
    }),
    (Submitter, "a submitter reads another tenant's manifest, logs and events", |host| {
        not_there(
            host,
            "GET",
            &["/manifest", "/steps/0/logs", "/events?follow=false", "/artifacts", "/failures", "/capture"],
        );
    }),
    (Submitter, "a submitter cancels another tenant's inquiry", |host| not_there(host, "POST", &["/cancel"])),
    (Submitter, "a submitter finds another tenant in a list or in the ledger", in_lists),
    (Submitter, "a submitter submits for another tenant", |host| {
        let mut manifest = inquiry("echo", &json!({}), &json!({ "message": "x" }));
        manifest["tenant"] = json!("pharma");
        let told = host.told(&host.acme, &manifest);
        assert!(told.contains("there is no tenant `pharma`"), "{told}");
    }),
    (Submitter, "a submitter does what an administrator does", above_its_role),
    (Stranger, "a stranger is answered without a key, or with one that is none", stranger),
];

/// Check that another tenant's inquiry looks the same as one that does not exist.
fn not_there(host: &Host, method: &str, parts: &[&str]) {
    let manifest = inquiry("echo", &json!({}), &json!({ "message": "of pharma alone" }));
    let id = host.run(&host.pharma, &manifest).unwrap();
    for part in parts {
        let answer = host.ask(&host.acme, method, &format!("/v1/inquiries/{id}{part}"), b"");
        let never =
            host.ask(&host.acme, method, &format!("/v1/inquiries/{}{part}", "0".repeat(id.len())), b"");
        assert_eq!((answer.status, never.status), (404, 404), "{part}: {}", answer.json());
    }
}

fn in_lists(host: &Host) {
    host.neighbour_is_well();
    for path in ["/v1/inquiries", "/v1/plugins", "/v1/ledger/entries?limit=500"] {
        let answer = host.ask(&host.acme, "GET", path, b"");
        let text = String::from_utf8_lossy(&answer.body).into_owned();
        assert!(answer.is_good() && !text.contains(r#""tenant":"pharma""#), "{path}: {text}");
    }
}

fn above_its_role(host: &Host) {
    let tenant = json!({ "name": "more", "policy": {} }).to_string();
    let key = json!({ "name": "more", "role": "admin" }).to_string();
    for (method, path, body) in [
        ("POST", "/v1/tenants", tenant.as_str()),
        ("PUT", "/v1/tenants/acme", r#"{"description": "", "policy": {}}"#),
        ("DELETE", "/v1/tenants/acme", ""),
        ("POST", "/v1/keys", key.as_str()),
        ("GET", "/v1/keys", ""),
        ("GET", "/v1/status", ""),
        ("GET", "/v1/ledger/export", ""),
        ("POST", "/v1/backup", ""),
        ("GET", "/v1/storage", ""),
        ("POST", "/v1/storage/check", ""),
        ("PUT", "/v1/storage/blobs/00", ""),
        ("POST", "/v1/raft/snapshot", ""),
        ("POST", "/v1/raft/switch-format", ""),
        ("POST", "/v1/plugins", "\0asm"),
    ] {
        let answer = host.ask(&host.acme, method, path, body.as_bytes());
        assert_eq!(answer.status, 403, "{method} {path}: {}", answer.json());
    }
}

fn stranger(host: &Host) {
    let almost = &API_KEY[..API_KEY.len() - 1];
    for key in ["", "inq_", almost, "bootstrap", "local", "' or 1=1"] {
        for path in ["/v1/inquiries", "/v1/me", "/v1/tenants", "/v1/ledger/checkpoint", "/v1/nothing"] {
            let answer = host.ask(key, "GET", path, b"");
            assert!(
                matches!(answer.status, 401 | 404) && !answer.is_good(),
                "{key:?} {path}: {}",
                answer.status
            );
            assert!(path == "/v1/nothing" || answer.status == 401, "{key:?} {path}: {}", answer.status);
        }
    }
}
