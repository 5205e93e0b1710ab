//! Data directories and backups of every released format open whole. `tests/fixtures/formats` says how they were made.

use std::collections::BTreeSet;

use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::{PATIENCE, Server};
use inquisitor_tests::{fixture, run};
use serde_json::Value;
use tempfile::TempDir;

use crate::fridge::{document, succeeded};
use crate::proof::support::{export, verify};

/// The format of a new cluster, to which older data are switched at once.
const NEWEST: u16 = 13;

/// A folder with `data`, `backup.tar` and `expected.json`.
pub(crate) fn unpack(format: u16) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let file = std::fs::File::open(fixture(&format!("formats/format-{format}.tar.zst"))).unwrap();
    tar::Archive::new(zstd::Decoder::new(file).unwrap()).unpack(folder.path()).unwrap();
    folder
}

/// The same, with `data` restored from the backup.
fn restore(format: u16) -> TempDir {
    let folder = unpack(format);
    let (backup, data) = (folder.path().join("backup.tar"), folder.path().join("data"));
    std::fs::remove_dir_all(&data).unwrap();
    let restored = run([
        "backup",
        "restore",
        backup.to_str().unwrap(),
        "--resume",
        "--data-dir",
        data.to_str().unwrap(),
    ]);
    assert_eq!(restored.code, 0, "{}", restored.stderr);
    folder
}

fn expected(folder: &TempDir) -> Value {
    serde_json::from_slice(&std::fs::read(folder.path().join("expected.json")).unwrap()).unwrap()
}

/// Starts a host on the folder, with the key of its secrets.
fn start(folder: TempDir, options: &[&str]) -> Server {
    let expected = expected(&folder);
    let mut options = options.to_vec();
    if let Some(key) = expected["secrets_key"].as_str() {
        options.extend(["--secrets-key", key]);
    }
    Server::on(folder, &options)
}

/// Checks that today's answer says all that the release's did. It may have more fields.
fn assert_says(today: &Value, then: &Value, place: &str) {
    match (today, then) {
        (Value::Object(_), Value::Object(then)) => {
            for (name, then) in then {
                assert_says(&today[name], then, &format!("{place}.{name}"));
            }
        }
        (Value::Array(today), Value::Array(then)) if today.len() == then.len() => {
            for (index, (today, then)) in today.iter().zip(then).enumerate() {
                assert_says(today, then, &format!("{place}[{index}]"));
            }
        }
        _ => assert_eq!(today, then, "{place}"),
    }
}

fn body(server: &Server, path: &str) -> Vec<u8> {
    server.ask("GET", path, b"").unwrap_or_else(|| panic!("{path} is refused:\n{}", server.log()))
}

/// Checks that a person's password still works.
fn assert_comes_back(server: &Server, person: &Value) {
    let text = |name: &str| person[name].as_str().unwrap();
    let form = format!("name={}&password={}", text("name"), text("password").replace(' ', "+"));
    let headers = [("Content-Type", "application/x-www-form-urlencoded")];
    let request = Request { method: "POST", path: "/sign-in", headers: &headers, body: form.as_bytes() };
    let address = server.url().trim_start_matches("http://");
    assert_eq!(ask(address, &request, PATIENCE).unwrap().status, 303);
}

/// Checks that a late row from before a swap of probes raises the alarm of the probe's earlier place.
fn assert_remembers_swap(server: &Server, swap: &Value) {
    let inquiry = swap["inquiry"].as_str().unwrap();
    let id = inquiry.rsplit('/').next().unwrap();
    let row = server.file("late.jsonl", &swap["late_row"].to_string());
    succeeded(server.run(["inquiry", "push", id, row.to_str().unwrap()]));
    let alarm = server.until("the alarm of the late row", || {
        let alarms = document(server, &format!("/v1/alarms?all=true&inquiry={id}"));
        alarms["items"].as_array()?.iter().find(|alarm| alarm["kind"] != "no_data").cloned()
    });
    assert_eq!(alarm["subject"], "top", "{alarm}");
}

/// Waits until no running watch has an older build of a built-in plugin.
fn assert_on_own_plugins(server: &Server) {
    let plugins = document(server, "/v1/plugins?limit=100")["items"].as_array().unwrap().clone();
    let is_installed =
        |instrument: &Value| plugins.iter().any(|plugin| plugin["digest"] == instrument["digest"]);
    server.until("the move of each watch", || {
        let running = document(server, "/v1/inquiries?state=running&limit=100");
        let has_moved = |inquiry: &Value| {
            let shown = document(server, &format!("/v1/inquiries/{}", inquiry["id"].as_str().unwrap()));
            shown["instruments"].as_object().unwrap().values().all(is_installed)
        };
        running["items"].as_array().unwrap().iter().all(has_moved).then_some(())
    });
    assert!(!server.log().contains("stays on an older build"), "{}", server.log());
}

/// Checks the format in the host's status and in its data directory.
fn assert_format(server: &Server, format: u16) {
    assert_eq!(document(server, "/raft/status")["data_format"], format);
    let marker = std::fs::read_to_string(server.folder().join("data/inquisitor-data")).unwrap();
    assert_eq!(marker, format!("inquisitor data directory, format {format}\n"));
}

/// Checks that the export of each running watch has all readings that a range of its whole time has.
fn assert_exports_its_series(server: &Server) {
    let times = |path: String| {
        let table = String::from_utf8(body(server, &path)).unwrap();
        BTreeSet::from_iter(crate::series::column(&table, "time"))
    };
    let mut compared = 0;
    for watch in document(server, "/v1/inquiries?state=running")["items"].as_array().unwrap() {
        let id = watch["id"].as_str().unwrap();
        let of_range = times(format!("/v1/inquiries/{id}/periods/2020-01-01../readings"));
        let of_inquiry = times(format!("/v1/inquiries/{id}/readings?format=csv"));
        assert_eq!(of_range.difference(&of_inquiry).next(), None, "{}", watch["manifest_id"]);
        compared += of_inquiry.len();
    }
    assert!(compared > 0);
}

/// Starts a host on the folder, and checks that everything is there and that work goes on.
fn assert_whole(folder: TempDir, format: u16) {
    let expected = expected(&folder);
    let text = |name: &str| expected[name].as_str().unwrap();
    let server = start(folder, &[]);
    assert_format(&server, NEWEST);

    for (path, then) in expected["documents"].as_object().unwrap() {
        let now = document(&server, path);
        let mut then = then.clone();
        // The release of format 10 blamed an edit for the alarm that a later cancel had ended.
        if format == 10 && then.as_object_mut().and_then(|fields| fields.remove("ended_by_edit")).is_some() {
            assert_eq!(now["ended_by_edit"], Value::Null, "{path}");
        }
        assert_says(&now, &then, path);
    }
    for (path, then) in expected["texts"].as_object().unwrap() {
        let (mut now, then) = (String::from_utf8(body(&server, path)).unwrap(), then.as_str().unwrap());
        if path.contains("/periods/") && path.ends_with("/readings") {
            // A later release may add columns at the end.
            let columns = then.lines().next().unwrap().split(',').count();
            now = now
                .lines()
                .map(|row| Vec::from_iter(row.split(',').take(columns)).join(",") + "\r\n")
                .collect();
        }
        assert_eq!(now, then, "{path}");
    }
    if format >= 4 {
        let then = std::fs::read(server.folder().join("report.pdf")).unwrap();
        assert!(body(&server, text("pdf")) == then, "the PDF report has changed");
    }
    // An old finding can be exported. What its release did not record is a gap, and no difference.
    let concluded = document(&server, "/v1/inquiries?state=concluded");
    // The move concludes a watch at any moment, and its finding is then a new one.
    let id = &concluded["items"].as_array().unwrap().iter().find(|item| item["continuous"] == false).unwrap()
        ["id"];
    let verification = verify(&export(&server, id.as_str().unwrap(), &[]), &[]);
    assert_eq!(verification["differences"], serde_json::json!([]));
    let limited = (format >= 9).then_some(("limited_key", 403));
    for (key, status) in [("key", 200), ("revoked_key", 401)].into_iter().chain(limited) {
        let headers = [("X-Inquisitor-Key", text(key))];
        let address = server.url().trim_start_matches("http://");
        assert_eq!(ask(address, &Request::get("/v1/me").with(&headers), PATIENCE).unwrap().status, status);
    }

    if format >= 10 {
        assert_comes_back(&server, &expected["person"]);
    }
    if format >= 11 {
        assert_remembers_swap(&server, &expected["swap"]);
    }

    assert_on_own_plugins(&server);
    if format >= 7 {
        assert_exports_its_series(&server);
    }
    let id = text("running").rsplit('/').next().unwrap();
    let watch = document(&server, &format!("/v1/inquiries/{id}"))["manifest_id"].clone();
    let running = &format!("/v1/inquiries/{}", watch.as_str().unwrap());
    let drawn = server.until("a finding after the move", || {
        let findings = server.ask("GET", &format!("{running}/findings"), b"")?;
        Some(serde_json::from_slice::<Value>(&findings).unwrap()["at"].clone())
    });
    server.until("a new finding of the continuous inquiry", || {
        (document(&server, &format!("{running}/findings"))["at"] != drawn).then_some(())
    });
    if format >= 3 {
        // The move has concluded the old inquiry, with the summary of its forgotten rounds.
        let findings = document(&server, &format!("{}/findings", text("running")));
        let subject = &findings["finding"]["requirements"][0]["subjects"][0];
        assert!(subject["assessed"].as_u64() > Some(12_000_000_000), "{subject}");
        // The release of format 3 kept no sums for a mean, so that mean begins later than the period.
        assert!(subject["mean"]["value"].is_number(), "{subject}");
        assert_eq!(subject["mean"]["since"].is_i64(), format == 3, "{subject}");
        let continued = document(&server, &format!("{running}/findings"));
        assert_eq!(
            continued["finding"]["requirements"][0]["from"],
            findings["finding"]["requirements"][0]["from"]
        );
    }
    server.ask("POST", &format!("{running}/cancel"), b"").unwrap();
    server.until("its conclusion", || (document(&server, running)["status"] == "concluded").then_some(()));
    // This release has concluded the inquiry that an earlier one has planned.
    assert_eq!(verify(&export(&server, id, &[]), &[])["differences"], serde_json::json!([]));
    let new = server.submit_and_finish(text("manifest"));
    assert_eq!(document(&server, &format!("/v1/inquiries/{new}"))["status"], "concluded");

    let checkpoint = &expected["checkpoint"];
    let then = document(&server, &format!("/v1/ledger/checkpoint?size={}", checkpoint["size"]));
    assert_says(&then, checkpoint, "the checkpoint");
    let export = server.file("ledger.jsonl", &server.run(["ledger", "export"]).stdout);
    let verified = run(["ledger", "verify", export.to_str().unwrap()]);
    assert_eq!(verified.code, 0, "{}", verified.stderr);
}

#[test]
fn a_host_that_must_hold_its_format_refuses_older_data_and_leaves_them_alone() {
    let folder = unpack(12);
    let data = folder.path().join("data");
    let files = || {
        ["inquisitor-data", "state.redb", "raft-log.redb"].map(|name| std::fs::read(data.join(name)).unwrap())
    };
    let before = files();
    let data_dir = data.to_str().unwrap();
    let refused =
        run(["serve", "--hold-data-format", "--http-listen", "127.0.0.1:0", "--data-dir", data_dir]);
    assert_ne!(refused.code, 0);
    assert!(
        refused.stderr.contains("has data format 12") && refused.stderr.contains("remove HOLD_DATA_FORMAT"),
        "{}",
        refused.stderr
    );
    assert!(files() == before);

    let switched = start(folder, &[]).stop("TERM");
    let server = start(switched, &["--hold-data-format"]);
    assert_format(&server, NEWEST);
    succeeded(server.run(["raft", "switch-format"]));
}

#[test]
fn a_directory_of_format_1_opens_whole() {
    assert_whole(unpack(1), 1);
}

#[test]
fn a_backup_of_format_1_is_restored_whole() {
    assert_whole(restore(1), 1);
}

#[test]
fn a_directory_of_format_2_opens_whole() {
    assert_whole(unpack(2), 2);
}

#[test]
fn a_backup_of_format_2_is_restored_whole() {
    assert_whole(restore(2), 2);
}

#[test]
fn a_directory_of_format_3_opens_whole() {
    assert_whole(unpack(3), 3);
}

#[test]
fn a_backup_of_format_3_is_restored_whole() {
    assert_whole(restore(3), 3);
}

#[test]
fn a_directory_of_format_4_opens_whole() {
    assert_whole(unpack(4), 4);
}

#[test]
fn a_backup_of_format_4_is_restored_whole() {
    assert_whole(restore(4), 4);
}

#[test]
fn a_directory_of_format_5_opens_whole() {
    assert_whole(unpack(5), 5);
}

#[test]
fn a_backup_of_format_5_is_restored_whole() {
    assert_whole(restore(5), 5);
}

#[test]
fn a_directory_of_format_6_opens_whole() {
    assert_whole(unpack(6), 6);
}

#[test]
fn a_backup_of_format_6_is_restored_whole() {
    assert_whole(restore(6), 6);
}

#[test]
fn a_directory_of_format_7_opens_whole() {
    assert_whole(unpack(7), 7);
}

#[test]
fn a_backup_of_format_7_is_restored_whole() {
    assert_whole(restore(7), 7);
}

#[test]
fn a_directory_of_format_8_opens_whole() {
    assert_whole(unpack(8), 8);
}

#[test]
fn a_backup_of_format_8_is_restored_whole() {
    assert_whole(restore(8), 8);
}

#[test]
fn a_directory_of_format_9_opens_whole() {
    assert_whole(unpack(9), 9);
}

#[test]
fn a_backup_of_format_9_is_restored_whole() {
    assert_whole(restore(9), 9);
}

#[test]
fn a_directory_of_format_10_opens_whole() {
    assert_whole(unpack(10), 10);
}

#[test]
fn a_backup_of_format_10_is_restored_whole() {
    assert_whole(restore(10), 10);
}

#[test]
fn a_directory_of_format_11_opens_whole() {
    assert_whole(unpack(11), 11);
}

#[test]
fn a_backup_of_format_11_is_restored_whole() {
    assert_whole(restore(11), 11);
}

#[test]
fn a_directory_of_format_12_opens_whole() {
    assert_whole(unpack(12), 12);
}

#[test]
fn a_backup_of_format_12_is_restored_whole() {
    assert_whole(restore(12), 12);
}

#[test]
fn a_site_of_format_12_forwards_its_backlog() {
    let folder = unpack(12);
    let expected = expected(&folder);
    let text = |name: &str| expected["site"][name].as_str().unwrap();
    let site_folder = tempfile::tempdir().unwrap();
    std::fs::rename(folder.path().join("site"), site_folder.path().join("data")).unwrap();
    let centre = start(folder, &[]);
    let has_waiting_reading = || {
        let readings = body(&centre, &format!("{}/periods/2025-01-01../readings", text("inquiry")));
        String::from_utf8(readings).unwrap().contains(text("waiting"))
    };
    assert!(!has_waiting_reading());
    let (_, code) = text("join").split_once('#').unwrap();
    let secrets_key = expected["secrets_key"].as_str().unwrap();
    let _site = Server::on(
        site_folder,
        &["--join", &format!("{}/#{code}", centre.url()), "--secrets-key", secrets_key],
    );
    centre.until("the backlog", || has_waiting_reading().then_some(()));
}
