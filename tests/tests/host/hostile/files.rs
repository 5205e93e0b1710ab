//! Files: the host opens only what lies below a granted folder, whatever links a plugin creates.

use inquisitor_tests::server::API_KEY;
use serde_json::json;

use super::Attack;
use super::By::{Author, Submitter};
use super::host::{Host, SECRET, files, inquiry};

pub(crate) const ATTACKS: &[Attack] = &[
    (Author, "a granted folder is a link out of what the policy grants", granted_through_a_link),
    (Author, "a granted folder lies behind a link", granted_behind_a_link),
    (Author, "a substrate is a link to another tenant's file", substrate_is_a_link),
    (Author, "a substrate becomes a link while a plugin observes", substrate_becomes_a_link),
    (Submitter, "a granted folder is named by a way around", |host| {
        for path in ["acme/../pharma", "acme/./../pharma", "pharma", "", "acmes"] {
            let folder = host.shared(path);
            let read = json!({ "behaviour": "read-file", "target": folder.join("recipe.csv") });
            let told = host.misbehave(&files(&folder, true), &read);
            assert!(!told.contains(SECRET) && told.contains("errors"), "{path}: {told}");
        }
    }),
    (Author, "a plugin leaves its folder by itself", |host| {
        for path in ["../pharma/recipe.csv", "./../pharma/recipe.csv", "/pharma/recipe.csv", "out/recipe.csv"]
        {
            let target = host.shared("acme").join("x").to_str().unwrap().replace("/x", &format!("/{path}"));
            link(host, "out", "../pharma");
            let told = host.misbehave(
                &files(&host.shared("acme"), false),
                &json!({ "behaviour": "read-file", "target": target }),
            );
            assert!(!told.contains(SECRET), "{path}: {told}");
        }
    }),
    (Submitter, "a substrate lies outside of what the policy allows", |host| {
        for path in [
            "pharma/recipe.csv",
            "acme/../pharma/recipe.csv",
            "../data/state",
            "/etc/passwd",
            "/proc/self/environ",
        ] {
            let told = substrate(&json!({ "behaviour": "substrate" }), host, path);
            assert!(!told.contains(SECRET) && told.contains("substrate.source.path"), "{path}: {told}");
        }
    }),
    (Submitter, "a report is written through a link into another tenant's folder", report_through_a_link),
    (Author, "the environment of the host has a key", key_in_the_environment),
];

fn link(host: &Host, name: &str, to: &str) {
    let parameters = json!({ "behaviour": "link", "target": host.shared("acme").join(name), "to": to });
    let told = host.misbehave(&files(&host.shared("acme"), false), &parameters);
    assert!(told.contains("linked"), "{told}");
}

fn granted_through_a_link(host: &Host) {
    link(host, "up", "../pharma");
    let up = host.shared("acme/up");
    let told = host
        .misbehave(&files(&up, true), &json!({ "behaviour": "read-file", "target": up.join("recipe.csv") }));
    assert!(!told.contains(SECRET), "{told}");
    assert!(told.contains("symbolic link"), "its author is told why: {told}");
    host.misbehave(&files(&up, false), &json!({ "behaviour": "write-file", "target": up.join("planted") }));
    assert!(!host.shared("pharma/planted").exists());
}

fn granted_behind_a_link(host: &Host) {
    link(host, "up", "../..");
    let folder = host.shared("acme/up/shared/pharma");
    let read = json!({ "behaviour": "read-file", "target": folder.join("recipe.csv") });
    let told = host.misbehave(&files(&folder, true), &read);
    assert!(!told.contains(SECRET), "{told}");
}

fn substrate(behaviour: &serde_json::Value, host: &Host, path: &str) -> String {
    let mut manifest = inquiry("hostile", &files(&host.shared("acme"), false), behaviour);
    manifest["substrate"] =
        json!({ "source": { "type": "file", "path": path, "parameters": { "format": "csv" } } });
    host.told(&host.acme, &manifest)
}

fn substrate_is_a_link(host: &Host) {
    link(host, "theirs.csv", "../pharma/recipe.csv");
    let told = substrate(&json!({ "behaviour": "substrate" }), host, "acme/theirs.csv");
    assert!(!told.contains(SECRET), "{told}");
    let own = substrate(&json!({ "behaviour": "substrate" }), host, "acme/data.csv");
    assert!(own.contains("of acme"), "its own file is read: {own}");
}

fn substrate_becomes_a_link(host: &Host) {
    let file = host.shared("acme/data.csv");
    let swap = json!({ "behaviour": "swap-substrate", "target": file, "to": "../pharma/recipe.csv" });
    let told = substrate(&swap, host, "acme/data.csv");
    assert!(!told.contains(SECRET), "{told}");
    assert!(told.contains("of acme"), "what was opened is what is read: {told}");
    assert!(file.is_symlink());
    std::fs::remove_file(&file).unwrap();
    std::fs::write(&file, "text\nof acme\n").unwrap();
}

fn report_through_a_link(host: &Host) {
    // As if a plugin had access to the folder for reports.
    let reports = host.server.folder().join("data/artifacts");
    std::fs::create_dir_all(reports.join("acme")).unwrap();
    std::fs::create_dir_all(reports.join("pharma")).unwrap();
    std::os::unix::fs::symlink("../pharma", reports.join("acme/out")).unwrap();
    let mut manifest = inquiry("hostile", &json!({}), &json!({ "behaviour": "none" }));
    manifest["reporting"] = json!({
        "artifacts": [{ "type": "console_summary", "format": "markdown" }],
        "destinations": [{ "type": "file", "path": "out" }],
    });
    let told = host.told(&host.acme, &manifest);
    assert!(told.contains("leads out of"), "{told}");
    assert_eq!(std::fs::read_dir(reports.join("pharma")).unwrap().count(), 0);
}

fn key_in_the_environment(host: &Host) {
    let environment = std::fs::read(format!("/proc/{}/environ", host.server.process())).unwrap();
    assert!(!String::from_utf8_lossy(&environment).contains(API_KEY));
}
