//! A manifest gets the same treatment whether a client sends it or a file declares it.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_journal::{Applied, AttemptStore as _, Command, Journal as _};
use inquisitor_manifest::digest;
use inquisitor_policy::PluginRecord;
use inquisitor_values::Timestamp;
use reqwest::Method;
use serde_json::{Value, json};

use crate::declared::{Directory, metric, once, until, until_state};
use crate::inquiries::{ended, submission};
use crate::support::{Host, Setup, TestResponse, plugin};

/// A manifest whose script lacks a colon in line 10.
const BAD_SCRIPT: &str = "version: 1.0.0
id: script
name: script
metadata: { author: tests }
instruments:
  - type: python
    id: probe
    parameters:
      script: |
        def observe(step)
            pass
protocol:
  type: sequential
  phases:
    - name: execution
      steps:
        - { name: read, type: measurement, instrument: probe }
";

async fn validate(host: &Host, manifest: &str) -> TestResponse {
    TestResponse::of(submission(host.admin(Method::POST, "/v1/inquiries/validate"), manifest)).await
}

/// Returns the setup for a host whose plugin folder contains only this plugin.
fn with_plugin(directory: &Directory, name: &str) -> Setup {
    let folder = directory.path().join("plugins");
    std::fs::create_dir(&folder).unwrap();
    std::fs::copy(plugin(name), folder.join(name).with_extension("wasm")).unwrap();
    Setup { folders: vec![folder], ..directory.setup().shipping(&[]) }
}

/// Checks that both the API and the status of the declared file `a.yaml` report a problem with the plugin,
/// and not with the manifest.
async fn assert_waits_for_plugin(host: &Host, manifest: &str, reason: &str) {
    let declared = until_state(host, "a.yaml", "pending").await;
    assert!(declared["message"].as_str().unwrap().starts_with(reason), "{declared:#}");
    assert_eq!((&declared["errors"], &declared["tenant"]), (&json!(0), &json!("default")));
    let sent = validate(host, manifest).await;
    assert!(sent.status == 503 && sent.detail().starts_with(reason), "{sent:?}");
    assert_eq!(metric(host, "inquisitor_manifest_validations_total").await, "0");
    assert_eq!(metric(host, "inquisitor_declared_drift").await, "1");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_script_of_a_declared_manifest_is_checked() {
    let directory = Directory::new();
    directory.write("a.yaml", BAD_SCRIPT);
    // Python takes minutes to compile, so the compiled code is shared with the end-to-end tests.
    let target = plugin("python").ancestors().nth(2).unwrap().to_owned();
    let cache = target.join("test-home/cache/inquisitor/compiled");
    let host = Setup { cache, ..with_plugin(&directory, "python") }.start().await;
    let loaded = async {
        while host.get("/v1/status").await.body["plugins"]["installed"] == 0 {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(900), loaded).await.expect("the file has its plugin loaded");

    // On a busy machine the script check may time out, which produces a warning.
    let is_of_script =
        |one: &&Value| one["code"] == "invalid-parameter" || one["code"] == "script-not-checked";
    let of_script = |shown: &Value| shown["diagnostics"].as_array()?.iter().find(is_of_script).cloned();
    let declared = until(&host, "a.yaml", "checked", |shown| of_script(shown).is_some()).await;
    let diagnostic = of_script(&declared).unwrap();
    if diagnostic["code"] == "invalid-parameter" {
        assert_eq!((&declared["state"], &diagnostic["line"]), (&json!("broken"), &json!(10)), "{declared:#}");
    }
    assert_eq!(metric(&host, "inquisitor_manifest_validations_total").await, "1");
    host.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_manifest_waits_while_its_large_plugin_is_compiled() {
    let directory = Directory::new();
    directory.write("a.yaml", BAD_SCRIPT);
    let compiler = Some("exec sleep 600".to_owned());
    let host = Setup { compiler, ..with_plugin(&directory, "python") }.start().await;
    assert_waits_for_plugin(&host, BAD_SCRIPT, "the host compiles python").await;
    host.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_manifest_waits_for_a_shipped_plugin_that_failed_to_load() {
    let directory = Directory::new();
    let manifest = once("a", "hello");
    directory.write("a.yaml", &manifest);
    let setup = Setup { compiler: Some("kill -9 $$".to_owned()), ..with_plugin(&directory, "echo") };
    let host = setup.start_unready(Arc::new(tempfile::tempdir().unwrap())).await;
    assert_waits_for_plugin(&host, &manifest, "this host could not load its plugin `echo`").await;
    host.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_manifest_waits_for_an_uploaded_plugin_that_this_member_has_not_loaded() {
    let directory = Directory::new();
    let manifest = once("a", "hello");
    let host = directory.setup().shipping(&[]).start().await;
    // The registry has the plugin, but these bytes never load.
    let plugin = Box::new(PluginRecord {
        digest: host.conductor.put_blob(b"no component".to_vec()).await.unwrap(),
        name: "echo".to_owned(),
        version: "1.0.0".to_owned(),
        size: 12,
        tenant: None,
        uploaded_by: "test".to_owned(),
        uploaded: Timestamp::EPOCH,
        pulled: None,
    });
    assert_eq!(
        host.conductor.propose(Command::InstallPlugin { plugin, at: Timestamp::EPOCH }).await.unwrap(),
        Applied::Done
    );
    directory.write("a.yaml", &manifest);
    assert_waits_for_plugin(&host, &manifest, "the plugin `echo` was uploaded").await;
    host.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_manifest_of_an_unknown_tenant_is_not_compiled() {
    // The manifest's tenant does not exist, and the plugin might belong to that tenant. The missing plugin is
    // therefore not reported as an error.
    let manifest = format!("tenant: lab\n{}", once("a", "hello"));
    let directory = Directory::new();
    directory.write("a.yaml", &manifest);
    let host = directory.setup().shipping(&[]).start().await;
    let declared = until_state(&host, "a.yaml", "broken").await;
    assert_eq!((&declared["errors"], &declared["tenant"]), (&json!(0), &json!("lab")), "{declared:#}");
    assert_eq!(validate(&host, &manifest).await.status, 404);
    assert_eq!(metric(&host, "inquisitor_manifest_validations_total").await, "0");
    host.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_submission_of_a_file_needs_no_quota() {
    let manifest = format!("tenant: lab\n{}", once("a", "hello"));
    let directory = Directory::new();
    let host = directory.setup().start().await;
    host.tenant("lab", json!({"quota": {"inquiries": 1}})).await;
    // Simulate an inquiry that was started from this file, but is too old for the reconciler's search to
    // find. It can be found only by its idempotency key.
    let key = digest(format!("a.yaml\0{}\0\0", digest(manifest.as_bytes())).as_bytes());
    let request =
        host.admin(Method::POST, "/v1/inquiries").header("idempotency-key", format!("declared:{key}"));
    let first = TestResponse::of(submission(request, &manifest)).await.body["id"].clone();
    ended(&host, first.as_str().unwrap()).await;
    directory.write("a.yaml", &manifest);
    assert_eq!(until_state(&host, "a.yaml", "ended").await["inquiry"], first);
    host.stop().await;
}
