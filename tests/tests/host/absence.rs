//! A missing file or key is nobody's decision, and no watch ends in silence.

use std::fs;
use std::path::Path;

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::{API_KEY, PATIENCE, Server, ended};
use inquisitor_tests::{inquisitor_by, repository};
use serde_json::{Value, json};
use tempfile::{TempDir, tempdir};

use crate::fridge::{FRIDGE, json, read, submit, succeeded};
use crate::hook::{DOWN, Hook, OK, OPTIONS};
use crate::proof::support::text;

const KEY: &str = "AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE=";
const OTHER_KEY: &str = "AgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgI=";

/// The fields of a receiver that gets troubles at once, and one by one. It has the default `events`.
const PROGRAM: &str = "type: webhook";

/// A watch that tells the receiver `team`.
fn fridge(id: &str) -> String {
    let named = FRIDGE.replace("id: fridge", &format!("id: {id}")).replace("Vaccine fridge", id);
    format!("{named}alarms: {{ notify: [{{ receiver: team }}] }}\n")
}

/// Starts a host whose declared manifests are in `manifests` in its folder.
fn start(folder: TempDir, secrets_key: &str) -> Server {
    let manifests = folder.path().join("manifests");
    fs::create_dir_all(&manifests).unwrap();
    let own = ["--manifest-dir", text(&manifests), "--secrets-key", secrets_key];
    Server::on(folder, &[OPTIONS, own].concat())
}

fn save_receiver(server: &Server, hook: &Hook, name: &str, fields: &str) {
    let file =
        server.file("receiver.yaml", &format!("{{ url: 'http://{}/{name}', {fields} }}", hook.address));
    succeeded(server.run(["receiver", "set", name, text(&file)]));
}

fn host_with_team(hook: &Hook, fields: &str) -> Server {
    let server = start(tempdir().unwrap(), KEY);
    succeeded(server.run(["tenant", "set", "default", "--allow-http", &hook.address]));
    save_receiver(&server, hook, "team", fields);
    server
}

/// Returns the inquiry of a declared file, if the file has this state on the host at `address`.
fn inquiry_in_state(address: &str, file: &str, state: &str) -> Option<String> {
    let path = format!("/v1/manifests/{file}");
    let request =
        Request { method: "GET", path: &path, headers: &[("X-Inquisitor-Key", API_KEY)], body: b"" };
    let shown: Value = serde_json::from_slice(&ask(address, &request, PATIENCE).ok()?.body).ok()?;
    if shown["state"] == state { shown["inquiry"].as_str().map(str::to_owned) } else { None }
}

fn until_state(server: &Server, file: &str, state: &str) -> String {
    server.until(state, || inquiry_in_state(server.url().strip_prefix("http://")?, file, state))
}

fn declare(server: &Server, id: &str) -> String {
    server.file(&format!("manifests/{id}.yaml"), &fridge(id));
    until_state(server, &format!("{id}.yaml"), "running")
}

fn until_ended(server: &Server, id: &str) {
    server.until("the end", || {
        (json(server, &format!("inquiry show {id}"))["status"] != "running").then_some(())
    });
}

/// Waits until the team has accepted a message with these words, and returns it.
fn until_told(server: &Server, hook: &Hook, words: &str) -> String {
    server
        .until(words, || hook.bodies("/team").iter().map(Value::to_string).find(|body| body.contains(words)))
}

fn now_page(server: &Server) -> String {
    String::from_utf8(server.ask("GET", "/", b"").unwrap()).unwrap()
}

/// Runs the manual's commands for a restore, with the test in the place of systemd.
fn restore_by_the_manual(installed: Server, backup: &Path) -> Server {
    let manual = fs::read_to_string(repository().join("docs/operate/debian.md")).unwrap();
    let block = manual.split("```sh restore\n").nth(1).unwrap().split("```").next().unwrap();
    let block = block.strip_prefix("sudo systemctl stop inquisitor\n").unwrap();
    let block = block.strip_suffix("sudo systemctl start inquisitor\n").unwrap();
    let commands = block
        .replace("sudo ", "")
        .replace("/var/lib/inquisitor", "data")
        .replace("/var/backups/inquisitor/BACKUP.tar", "backup.tar");
    assert!(!commands.contains('/'), "the commands must stay in the test's folder: {commands}");

    let folder = installed.stop("TERM");
    fs::copy(backup, folder.path().join("backup.tar")).unwrap();
    succeeded(ended(inquisitor_by(Path::new("sh")).args(["-ec", &commands]).current_dir(folder.path())));
    start(folder, KEY)
}

#[test]
fn a_warm_fridge_is_told_after_a_restore_by_the_manual() {
    let hook = Hook::start(OK);
    let old = host_with_team(&hook, "type: slack");
    let id = declare(&old, "north");
    read(&old, &id, 5.0);
    let backup = old.folder().join("backup.tar");
    succeeded(old.run(["backup", "create", text(&backup)]));
    let _old_folder = old.stop("TERM");

    // The new computer has the package and the keys, but no manifests.
    let new = restore_by_the_manual(start(tempdir().unwrap(), KEY), &backup);
    assert_eq!(until_state(&new, "north.yaml", "missing"), id);
    assert!(now_page(&new).contains("File missing"));
    assert!(new.get("/metrics").unwrap().contains("inquisitor_declared_manifests{state=\"missing\"} 1"));
    read(&new, &id, 20.0);
    until_told(&new, &hook, "20 °C, above 8 °C");

    assert_eq!(declare(&new, "north"), id, "the file finds its watch again");
    assert!(!now_page(&new).contains("File missing"));
}

#[test]
fn a_file_that_is_deleted_during_a_restart_ends_its_watch_and_a_crash_loses_no_notice() {
    let hook = Hook::start(DOWN);
    let server = host_with_team(&hook, PROGRAM);
    let id = declare(&server, "north");
    let folder = server.stop("KILL");
    fs::remove_file(folder.path().join("manifests/north.yaml")).unwrap();
    let server = start(folder, KEY);
    until_ended(&server, &id);

    let folder = server.stop("KILL");
    hook.answer(OK);
    let server = start(folder, KEY);
    let message = until_told(&server, &hook, "north is no longer watched");
    assert!(message.contains("the file north.yaml was deleted"), "{message}");

    read(&server, &declare(&server, "north"), 5.0);
    until_told(&server, &hook, "north is being watched again");
    let notices = hook.bodies("/team");
    assert_eq!(notices[0]["data"]["id"], notices[notices.len() - 1]["data"]["id"]);
}

#[test]
fn a_watch_outlives_a_renamed_file_that_is_refused_and_a_lost_setting() {
    let server = host_with_team(&Hook::start(OK), PROGRAM);
    let id = declare(&server, "north");
    server.file("manifests/renamed.yaml", &fridge("north").replace("team", "nobody"));
    fs::remove_file(server.folder().join("manifests/north.yaml")).unwrap();
    assert_eq!(until_state(&server, "north.yaml", "missing"), id);

    let server = Server::on(server.stop("TERM"), &["--secrets-key", KEY]);
    assert_eq!(until_state(&server, "north.yaml", "missing"), id);
    succeeded(server.run(["inquiry", "cancel", &id]));
    server.until("the end of the report", || (!now_page(&server).contains("File missing")).then_some(()));
}

#[test]
fn only_a_leader_that_had_the_file_ends_its_watch() {
    let mut cluster = Cluster::prepare(3);
    let folders = [(); 3].map(|()| tempdir().unwrap());
    for (member, folder) in folders.iter().enumerate() {
        fs::write(folder.path().join("other.yaml"), "").unwrap();
        cluster.start_member_with(member, &["--manifest-dir", text(folder.path())]);
    }
    (0..3).for_each(|member| cluster.until_ready(member));
    let lead = |member: usize| {
        cluster.until("the new leader", || {
            if cluster.leader() == member {
                return Some(());
            }
            cluster.run(cluster.leader(), ["raft", "transfer-leader", "--to", cluster.name(member)]);
            None
        });
    };
    let until_state =
        |member, file, state| cluster.until(state, || inquiry_in_state(cluster.address(member), file, state));
    let write =
        |member: usize, file, manifest: &str| fs::write(folders[member].path().join(file), manifest).unwrap();

    lead(0);
    write(0, "fridge.yaml", FRIDGE);
    write(1, "fridge.yaml", FRIDGE);
    let id = until_state(1, "fridge.yaml", "running");
    let is_cancelled = |member| {
        cluster.run(member, ["inquiry", "show", &id, "-o", "json"]).json()["cancel_requested"] == true
    };

    lead(2);
    // A file that only this leader has shows that it has acted on its folder.
    write(2, "once.yaml", "instruments: [{ type: thermal }]");
    until_state(2, "once.yaml", "ended");
    assert_eq!(until_state(2, "fridge.yaml", "missing"), id);
    assert!(!is_cancelled(2));

    fs::remove_file(folders[1].path().join("fridge.yaml")).unwrap();
    lead(1);
    cluster.until("the end", || is_cancelled(1).then_some(()));
}

#[test]
fn each_end_is_told_unless_a_person_has_commanded_it() {
    let hook = Hook::start(OK);
    let server = host_with_team(&hook, PROGRAM);
    save_receiver(&server, &hook, "head", PROGRAM);
    let watch =
        |id: &str, more: &str| fridge(id).replace("team }", "team }, { receiver: head, after: 1s }") + more;
    let replaced = submit(&server, &watch("stopped", ""), &[]);
    let stopped = submit(&server, &watch("stopped", "metadata: { tags: [edited] }"), &["--replace"]);
    succeeded(server.run(["inquiry", "cancel", &stopped]));
    until_ended(&server, &replaced);
    until_ended(&server, &stopped);

    submit(&server, &watch("timed", "execution: { timeout: 1 }"), &[]);
    let pruned = submit(&server, &watch("pruned", "metadata: { tags: ['kubernetes:namespace/lab'] }"), &[]);
    succeeded(server.run(["inquiry", "cancel", &pruned]));
    assert!(until_told(&server, &hook, "timed is no longer watched").contains("time limit"));
    assert!(until_told(&server, &hook, "pruned is no longer watched").contains("Kubernetes resource"));

    let device = Hook::start(DOWN);
    succeeded(server.run([
        "tenant",
        "set",
        "default",
        "--allow-http",
        &hook.address,
        "--allow-http",
        &device.address,
    ]));
    let step = json!({ "name": "poll", "type": "measurement", "break_on_failure": true });
    let values = json!([{ "value": "/t", "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 }]);
    let parameters = json!({ "url": format!("http://{}/", device.address), "values": values });
    let grants = json!({ "http": [device.address] });
    let failing = json!({
        "id": "failed",
        "name": "failed",
        "instruments": [{ "id": "probe", "type": "json", "probeInterval": "1s", "parameters": parameters, "capabilities": grants }],
        "protocol": { "type": "sequential", "phases": [{ "name": "execution", "steps": [step] }] },
        "requirements": [{ "id": "storage", "quantity": "temperature", "unit": "Cel", "max": 8, "max_gap": "1h" }],
        "alarms": { "notify": [{ "receiver": "team" }, { "receiver": "head", "after": "1s" }] },
    });
    submit(&server, &failing.to_string(), &[]);
    assert!(until_told(&server, &hook, "failed is no longer watched").contains("break_on_failure"));
    let escalated = server.until("the escalation", || hook.bodies("/head").first().cloned());
    assert_eq!(escalated["data"]["summary"], "failed is no longer watched", "only a failure escalates");
    assert_eq!(hook.bodies("/team").len(), 3);
}

#[test]
fn a_receiver_that_cannot_be_decrypted_is_listed_as_failing_and_its_alarm_waits() {
    let hook = Hook::start(OK);
    let server = host_with_team(&hook, "type: slack");
    save_receiver(&server, &hook, "unused", "type: slack");
    let server = start(server.stop("TERM"), OTHER_KEY);
    succeeded(server.run(["receiver", "remove", "unused"]));
    let list = server.until("the failure", || {
        Some(json(&server, "receiver list")).filter(|list| list["failing"][0]["receiver"] == "team")
    });
    assert_eq!(list["items"][0]["name"], "team");
    assert_eq!(list["items"][0]["locked"], true);
    assert!(now_page(&server).contains("SECRETS_KEY does not decrypt this receiver"));
    assert!(server.run(["receiver", "test", "team"]).stdout.contains("SECRETS_KEY"));

    read(&server, &declare(&server, "north"), 20.0);
    server.until("the waiting notice", || json(&server, "alarm list")[0].get("undelivered").cloned());
    save_receiver(&server, &hook, "team", "type: slack");
    until_told(&server, &hook, "20 °C, above 8 °C");
    server.until("the recovery", || (json(&server, "receiver list")["failing"] == json!([])).then_some(()));
}

/// Adds a monitor, and waits until the host holds its heartbeat back.
fn until_heartbeat_stops(server: &Server, hook: &Hook) {
    save_receiver(server, hook, "monitor", "type: heartbeat");
    server.until("the heartbeat's stop", || server.log().find("no receiver of an alarm"));
}

#[test]
#[ignore = "slow: the heartbeat stops after 75 seconds"]
fn the_heartbeat_stops_if_an_alarm_reaches_a_program_but_not_a_locked_receiver() {
    let hook = Hook::start(OK);
    let server = start(host_with_team(&hook, "type: slack").stop("TERM"), OTHER_KEY);
    save_receiver(&server, &hook, "log", "");
    let id = submit(&server, &fridge("north").replace("team }", "team }, { receiver: log }"), &[]);
    read(&server, &id, 20.0);
    server.until("the program's notice", || hook.bodies("/log").pop());
    until_heartbeat_stops(&server, &hook);
}

#[test]
#[ignore = "slow: the heartbeat stops after 75 seconds"]
fn the_heartbeat_stops_if_the_end_of_a_watch_reaches_nobody() {
    let hook = Hook::start(DOWN);
    let server = host_with_team(&hook, "type: slack");
    submit(&server, &(fridge("north") + "execution: { timeout: 1 }"), &[]);
    until_heartbeat_stops(&server, &hook);
}
