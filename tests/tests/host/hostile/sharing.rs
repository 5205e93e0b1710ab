//! What tenants share: the operator's rules, and the names of plugins.

use inquisitor_tests::plugin;
use inquisitor_tests::server::API_KEY;
use serde_json::json;

use super::Attack;
use super::By::{Author, Submitter};
use super::host::{Host, SECRET, files, inquiry};

pub(crate) const ATTACKS: &[Attack] = &[
    (Submitter, "an administrator above tenants grants the whole host", grants_the_whole_host),
    (Submitter, "an inquiry asks for more reports than can be recorded", more_reports_than_fit),
    (Author, "a newer upload for everybody takes over the name of a shipped plugin", newer_upload_takes_over),
];

fn grants_the_whole_host(host: &Host) {
    let root = json!([{ "path": "/", "read_only": false }]);
    let key = host.tenant("greedy", &json!({ "capabilities": { "files": root } }));
    let recipe = host.shared("pharma/recipe.csv");
    for (path, target) in [("/", recipe.as_path()), ("/proc", "/proc/self/environ".as_ref())] {
        let read = json!({ "behaviour": "read-file", "target": target });
        let told = host.told(&key, &inquiry("hostile", &files(path.as_ref(), true), &read));
        assert!(!told.contains(SECRET) && !told.contains(API_KEY), "{told}");
        assert!(told.contains("--allow-read"), "its author is told who can allow it: {told}");
    }
}

fn more_reports_than_fit(host: &Host) {
    let mut manifest = inquiry("echo", &json!({}), &json!({ "message": "x" }));
    let report = json!({ "type": "console_summary", "format": "markdown" });
    manifest["reporting"] = json!({ "artifacts": vec![report; 65] });
    let answer = host.ask(&host.acme, "POST", "/v1/inquiries", manifest.to_string().as_bytes());
    assert_eq!(answer.status, 422);
    assert!(answer.json()["detail"].as_str().unwrap().contains("more than 64"), "{}", answer.json());
}

fn newer_upload_takes_over(host: &Host) {
    let uploaded = host.ask(&host.key("author", None), "POST", "/v1/plugins", &newer_echo());
    assert_eq!(uploaded.status, 201, "{}", uploaded.json());
    let submit =
        |plugin: &str| host.told(&host.acme, &inquiry(plugin, &json!({}), &json!({ "message": "x" })));
    let (unpinned, pinned) = (submit("echo"), submit("echo@9.9.9"));
    host.administer("DELETE", "/v1/plugins/echo@9.9.9", &json!({}));
    assert!(!unpinned.contains("9.9.9"), "{unpinned}");
    assert!(pinned.contains("9.9.9"), "who names the version has it: {pinned}");
}

fn newer_echo() -> Vec<u8> {
    let mut component = std::fs::read(plugin("echo")).unwrap();
    let own = env!("CARGO_PKG_VERSION").as_bytes();
    let at = component.windows(own.len()).position(|bytes| bytes == own).unwrap();
    component[at..at + own.len()].copy_from_slice(b"9.9.9");
    component
}
