//! The credentials of gateways: Basic, empty tokens, and keys that are limited to a manifest.

use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use super::declared::{Directory, until};
use super::inquiries::{ended, submission, submit};
use super::support::{API_KEY, Host, Setup, TestResponse};

/// A well-formed id that belongs to no inquiry.
const NOBODY: &str = "01a20f5b-0818-7263-b10f-6d464597c4a4";

fn manifest(id: &str) -> String {
    format!(
        "id: {id}
substrate: {{ source: {{ type: push, parameters: {{ types: {{ time: timestamp, level: number }}, units: {{ level: m }} }} }} }}
instruments: [{{ type: table, id: gauge, probeInterval: 200ms, parameters: {{ value: level }} }}]
"
    )
}

/// Returns every URL path that accepts rows for an inquiry.
fn addresses(manifest: &str, inquiry: &str) -> [String; 3] {
    [
        format!("/v1/inquiries/{inquiry}/rows"),
        format!("/v1/manifests/{manifest}/rows"),
        format!("/api/v2/write?bucket={manifest}"),
    ]
}

fn push(host: &Host, address: &str) -> RequestBuilder {
    host.request(Method::POST, address).header("content-type", "text/plain").body("tank level=1.5")
}

async fn assert_taken(request: RequestBuilder) {
    let answer = TestResponse::of(request).await;
    assert!(matches!(answer.status, 200 | 204), "{answer:?}");
}

/// Creates a key that is limited to a manifest. Returns its secret and its id.
async fn limited(host: &Host, manifest: &str) -> (String, String) {
    let created = host.post("/v1/keys", &json!({"name": "gateway", "push_to": manifest})).await;
    assert_eq!(created.status, 201, "{created:?}");
    let text = |field: &str| created.body[field].as_str().unwrap().to_owned();
    (text("secret"), text("id"))
}

fn challenges(answer: &TestResponse) -> Vec<&str> {
    answer.headers.get_all("www-authenticate").iter().map(|value| value.to_str().unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn basic_credentials_push_rows_and_give_another_site_nothing() {
    let host = Setup::new().start().await;
    let id = submit(&host, &manifest("tank")).await;
    for address in addresses("tank", &id) {
        let push = || push(&host, &address);
        assert_taken(push().basic_auth("gateway", Some(API_KEY))).await;
        assert_taken(push().basic_auth(API_KEY, Some(""))).await;
        for stranger in [push(), push().basic_auth(API_KEY, Some("wrong"))] {
            let answer = TestResponse::of(stranger).await;
            assert_eq!(answer.status, 401, "{address}");
            assert_eq!(challenges(&answer), ["Bearer", "Basic realm=\"inquisitor\""], "{address}");
        }
        let foreign = push().basic_auth("gateway", Some(API_KEY)).header("origin", "https://other.example");
        for of_browser in [foreign, push().header("origin", &host.url)] {
            let answer = TestResponse::of(of_browser).await;
            assert_eq!((answer.status, challenges(&answer)), (401, vec!["Bearer"]), "{address}");
        }
    }
    for (method, path) in
        [(Method::GET, "/v1/me".into()), (Method::POST, format!("/v1/inquiries/{id}/cancel"))]
    {
        let answer = TestResponse::of(host.request(method, &path).basic_auth("gateway", Some(API_KEY))).await;
        assert_eq!((answer.status, challenges(&answer)), (401, vec!["Bearer"]), "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_empty_token_is_answered_like_no_token() {
    for (api_key, own, foreign) in [(None, 204, 403), (Some(API_KEY.to_owned()), 401, 401)] {
        let is_open = api_key.is_none();
        let host = Setup::new().configure(|config| config.api_key = api_key).start().await;
        if is_open {
            let submitted = submission(host.request(Method::POST, "/v1/inquiries"), &manifest("tank"));
            assert_eq!(TestResponse::of(submitted).await.status, 201);
        }
        for empty in ["Token", "Bearer", "Basic", "Basic Og=="] {
            let write = || push(&host, "/api/v2/write?bucket=tank").header("authorization", empty);
            assert_eq!(TestResponse::of(write()).await.status, own, "{empty}");
            for (name, value) in [("origin", "https://other.example"), ("host", "rebound.example")] {
                assert_eq!(
                    TestResponse::of(write().header(name, value)).await.status,
                    foreign,
                    "{empty}, {name}"
                );
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_limited_key_pushes_to_its_manifest_and_learns_of_no_other() {
    let host = Setup::new().start().await;
    let (key, _) = limited(&host, "tank").await;
    let own = submit(&host, &manifest("tank")).await;
    for address in addresses("tank", &own) {
        assert_taken(push(&host, &address).bearer_auth(&key)).await;
        assert_taken(push(&host, &address).basic_auth("gateway", Some(&key))).await;
    }

    let running = submit(&host, &manifest("running")).await;
    let stopped = submit(&host, &manifest("stopped")).await;
    let removed = submit(&host, &manifest("removed")).await;
    for id in [&stopped, &removed] {
        TestResponse::of(host.admin(Method::POST, &format!("/v1/inquiries/{id}/cancel"))).await;
        ended(&host, id).await;
    }
    assert_eq!(host.delete(&format!("/v1/inquiries/{removed}")).await.status, 204);
    let answers = async |manifest: &str, inquiry: &str| {
        let mut all = Vec::new();
        for address in addresses(manifest, inquiry) {
            let answer =
                TestResponse::of(push(&host, &address).bearer_auth(&key).header("x-request-id", "same"))
                    .await;
            all.push((answer.status, answer.body.to_string().replace(inquiry, "ID")));
        }
        all
    };
    let for_nothing = answers("nothing", NOBODY).await;
    assert_eq!(for_nothing.iter().map(|(status, _)| *status).collect::<Vec<_>>(), [404, 403, 403]);
    for (manifest, inquiry) in [("running", &running), ("stopped", &stopped), ("removed", &removed)] {
        assert_eq!(answers(manifest, inquiry).await, for_nothing, "{manifest}");
    }

    // Another tenant has a manifest with the same id.
    host.tenant("acme", json!({})).await;
    let theirs = submit(&host, &format!("{}tenant: acme\n", manifest("tank"))).await;
    for address in [format!("/v1/inquiries/{theirs}/rows"), "/api/v2/write?bucket=tank&org=acme".to_owned()] {
        assert_eq!(TestResponse::of(push(&host, &address).bearer_auth(&key)).await.status, 404, "{address}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_limited_key_does_not_follow_a_successor_to_another_manifest() {
    let directory = Directory::new();
    let monitored = |id| manifest(id) + "requirements: [{ quantity: level, max: 8 }]\n";
    directory.write("tank.yaml", &monitored("tank"));
    let host = directory.setup().start().await;
    let (key, _) = limited(&host, "tank").await;
    let first =
        until(&host, "tank.yaml", "running", |shown| shown["state"] == "running").await["inquiry"].clone();
    let address = format!("/v1/inquiries/{}/rows", first.as_str().unwrap());
    assert_taken(push(&host, &address).bearer_auth(&key)).await;

    directory.write("tank.yaml", &monitored("silo"));
    until(&host, "tank.yaml", "taken over", |shown| shown["state"] == "running" && shown["inquiry"] != first)
        .await;
    assert_taken(push(&host, &address).bearer_auth(API_KEY)).await;
    assert_eq!(TestResponse::of(push(&host, &address).bearer_auth(&key)).await.status, 403);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_limited_key_can_do_nothing_else() {
    let host = Setup::new().start().await;
    let own = submit(&host, &manifest("tank")).await;
    let (key, _) = limited(&host, "tank").await;
    let description = host.get("/openapi.json").await.body;
    let mut asked = 0;
    for (path, operations) in description["paths"].as_object().unwrap() {
        // Skip the routes that accept rows or need no key. They have their own `security` field in the
        // OpenAPI description.
        let guarded = operations.as_object().unwrap().iter().filter(|(_, one)| one.get("security").is_none());
        for (method, _) in guarded {
            let method = Method::from_bytes(method.to_uppercase().as_bytes()).unwrap();
            let filled = path.replace("{id}", &own).replace(['{', '}'], "");
            let answer = TestResponse::of(host.with_key(&key, method.clone(), &filled)).await;
            let refusal = (403, "this key may only push rows to the manifest `tank`");
            assert_eq!((answer.status, answer.detail()), refusal, "{method} {path}");
            asked += 1;
        }
    }
    assert!(asked >= 40, "{asked}");
}

#[tokio::test]
async fn the_limit_of_a_key_is_listed_recorded_and_kept() {
    let host = Setup::new().start().await;
    host.key("submitter", None).await;
    let (key, id) = limited(&host, "tank").await;

    let host = Setup::new().start_in(host.stop().await).await;
    assert_eq!(TestResponse::of(host.with_key(&key, Method::GET, "/v1/inquiries")).await.status, 403);
    assert_eq!(
        TestResponse::of(push(&host, "/api/v2/write?bucket=silo").bearer_auth(&key)).await.status,
        403
    );
    assert_eq!(host.delete(&format!("/v1/keys/{id}")).await.status, 204);
    assert_eq!(
        TestResponse::of(push(&host, "/api/v2/write?bucket=tank").bearer_auth(&key)).await.status,
        401
    );

    let fields = |of: &Value, names: &[&str]| Value::from_iter(names.iter().map(|name| of[name].clone()));
    let keys = host.get("/v1/keys").await.body;
    let listed = |index: usize| fields(&keys["items"][index], &["role", "tenant", "push_to"]);
    assert_eq!(
        [listed(0), listed(1)],
        [json!(["submitter", null, null]), json!(["submitter", "default", "tank"])]
    );
    let ledger = host.ledger().await;
    let created = ledger.iter().filter(|entry| entry["kind"] == "key-created");
    assert_eq!(
        created.map(|entry| entry["body"].get("push_to")).collect::<Vec<_>>(),
        [None, Some(&json!("tank"))]
    );
    let refusals = ledger.iter().map(|entry| &entry["body"]).filter(|body| body["allowed"] == false);
    assert_eq!(
        refusals.map(|body| fields(body, &["key", "action", "resource"])).collect::<Vec<_>>(),
        [json!([id, "request", "GET /v1/inquiries"]), json!([id, "inquiry.push", "silo"])]
    );
}
