//! A single host and its client.

use std::fs;
use std::process::Stdio;

use inquisitor_tests::{Need, Server, needs, plugin, repository};
use serde_json::{Value, json};

use super::wine::{Folder, is_private, windows, with_wine};

const WATCH: &str = "{ id: room, instruments: [{ type: thermal-probe, probeInterval: 1s }] }";

/// Starts a host that has no plugin until one is uploaded.
fn start(folder: tempfile::TempDir, options: &[&str]) -> Server {
    let plugins = folder.path().join("plugins");
    fs::create_dir_all(&plugins).unwrap();
    Server::of_program(windows, folder, &plugins, options)
}

#[track_caller]
fn client(server: &Server, arguments: &[&str]) -> Value {
    let ended = server.run([arguments, &["--output", "json"]].concat());
    assert_eq!(ended.code, 0, "{arguments:?}: {}{}{}", ended.stdout, ended.stderr, server.log());
    ended.json()
}

fn until_measured(server: &Server) {
    server.until("the metric", || {
        let metrics = String::from_utf8(server.ask("GET", "/v1/metrics", b"")?).ok()?;
        metrics.find("inquisitor_reading{inquiry=\"room\"")
    });
}

#[test]
#[ignore = "slow: runs under Wine"]
fn a_host_takes_an_upload_serves_its_metric_and_loses_nothing_in_a_kill() {
    needs(&[Need::WindowsBinary]);
    let server = start(tempfile::tempdir().unwrap(), &[]);
    assert!(
        server.log().contains("on Windows, keys in options or variables stay visible"),
        "{}",
        server.log()
    );
    for name in ["echo", "thermal-probe"] {
        client(&server, &["plugin", "push", plugin(name).to_str().unwrap()]);
    }
    client(&server, &["submit", server.file("room.yaml", WATCH).to_str().unwrap()]);
    until_measured(&server);
    for name in ["data", "data/ledger.key"] {
        assert!(is_private(&server.folder().join(name)), "{name}");
    }

    let manifest = fs::read(repository().join("examples/hello-world/inquiry.yaml")).unwrap();
    let mut acknowledged = Vec::new();
    for _ in 0..20 {
        let inquiry: Value =
            serde_json::from_slice(&server.ask("POST", "/v1/inquiries", &manifest).unwrap()).unwrap();
        acknowledged.push(format!("/v1/inquiries/{}/findings", inquiry["id"].as_str().unwrap()));
    }
    let server = start(server.stop("KILL"), &[]);
    for path in &acknowledged {
        server.until("the finding", || server.ask("GET", path, b""));
    }
    until_measured(&server);
    // Save the ledger as Windows PowerShell does for `>`.
    let [checkpoint, export] = ["checkpoint", "export"].map(|what| {
        let text = format!("\u{feff}{}", server.run(["ledger", what]).stdout.replace('\n', "\r\n"));
        let file = server.folder().join(what);
        fs::write(&file, Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes))).unwrap();
        file.display().to_string()
    });
    client(&server, &["ledger", "verify", &export, "--checkpoint", &checkpoint]);
    let backup = server.folder().join("backup.tar");
    client(&server, &["backup", "create", backup.to_str().unwrap()]);
    server.signal("INT");
    assert!(!server.log().contains("ERROR"), "{}", server.log());
    let (code, _folder) = server.ended();
    assert_eq!(code, Some(0));

    // Windows restores the backup, and Linux opens the result.
    let restored = tempfile::tempdir().unwrap();
    let mut restore = windows();
    restore
        .args(["backup", "restore", "--resume"])
        .arg(backup)
        .arg("--data-dir")
        .arg(restored.path().join("data"));
    assert!(restore.status().unwrap().success());
    let linux = Server::on(restored, &[]);
    assert!(acknowledged.iter().all(|path| linux.ask("GET", path, b"").is_some()));
}

#[test]
#[ignore = "slow: runs under Wine"]
fn a_submitted_path_cannot_leave_the_substrate_folder_on_windows() {
    needs(&[Need::WindowsBinary]);
    let folder = Folder::new();
    folder.write("files/sub/open.csv", "value\n1\n");
    folder.write("secret.csv", "value\n2\n");
    let server = start(
        tempfile::tempdir().unwrap(),
        &["--substrate-dir", &folder.on_drive("files").replace('/', r"\")],
    );
    client(&server, &["plugin", "push", plugin("table").to_str().unwrap()]);
    client(&server, &["tenant", "set", "default", "--substrate-files", "."]);
    let read = |path: &str| {
        let table =
            json!({ "type": "table", "parameters": { "quantity": "mass", "unit": "g", "value": "value" } });
        let source = json!({ "type": "file", "path": path });
        let manifest = json!({ "id": "file", "substrate": { "source": source }, "instruments": [table] });
        let file = server.file("file.yaml", &manifest.to_string());
        server.run(["submit", file.to_str().unwrap(), "--wait", "--output", "json"])
    };
    for path in ["sub/open.csv", r"sub\open.csv", &folder.on_drive("files/sub/open.csv")] {
        let ended = read(path);
        assert_eq!(ended.code, 0, "{path}: {ended:?}");
    }
    for (path, reason) in [
        (r"..\secret.csv", "leads out of"),
        (&folder.on_drive("secret.csv"), "leads out of"),
        ("C:secret.csv", "leads out of"),
        ("sub/C:secret.csv", "no file can have"),
        ("sub/NUL.csv", "no file can have"),
    ] {
        let ended = read(path);
        assert!(ended.code != 0 && format!("{ended:?}").contains(reason), "{path}: {ended:?}");
    }
}

#[test]
#[ignore = "slow: runs under Wine"]
fn a_second_host_and_a_cluster_are_refused() {
    needs(&[Need::WindowsBinary]);
    let folder = Folder::new();
    let server = start(tempfile::tempdir().unwrap(), &[]);
    let data = server.folder().join("data");
    let second = folder.run(&format!("serve --http-listen 127.0.0.1:0 --data-dir Z:{}", data.display()), 1);
    assert!(second.stderr.contains("held by another process"), "{}", second.stderr);
    let member = folder.run("serve --data-dir data --raft-peers 127.0.0.1:1", 1);
    assert!(member.stderr.contains("clusters and workers run only on Linux"), "{}", member.stderr);
}

#[test]
#[ignore = "slow: runs under Wine"]
fn a_site_runs_as_a_service_of_windows() {
    needs(&[Need::WindowsBinary]);
    let centre = Server::start();
    let invitation = client(&centre, &["site", "add", "north"]);
    let submitted = json!({ "id": "room", "site": "north", "instruments": [{ "type": "thermal-probe", "probeInterval": "1s" }] });
    client(&centre, &["submit", centre.file("room.json", &submitted.to_string()).to_str().unwrap()]);

    let folder = Folder::new();
    folder.run("--version", 0);
    let program = format!("Z:{}", Need::WindowsBinary.program().display()).replace('/', "\\");
    let (data, address) = (folder.on_drive("data"), folder.on_drive("address"));
    let join = invitation["join"].as_str().unwrap();
    let line = format!(
        r#""{program}" serve --http-listen 127.0.0.1:0 --data-dir "{data}" --address-file "{address}" --join {join}"#
    );
    let name = format!("inquisitor-{}", std::process::id());
    let manage = |arguments: &[&str]| {
        let status =
            with_wine("wine").args(arguments).stdout(Stdio::null()).stderr(Stdio::null()).status().unwrap();
        assert!(status.success(), "{arguments:?}");
    };
    manage(&["sc", "create", &name, "binPath=", &line]);
    manage(&["net", "start", &name]);
    until_measured(&centre);
    assert!(folder.path().join("address").exists());

    manage(&["sc", "stop", &name]);
    centre.until("an orderly stop, which removes the file", || {
        (!folder.path().join("address").exists()).then_some(())
    });
    manage(&["sc", "delete", &name]);
}
