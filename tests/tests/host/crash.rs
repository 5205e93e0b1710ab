//! A host that is killed while many clients submit: every acknowledged inquiry must be there afterwards, and finish.

use std::collections::BTreeSet;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::process::Command;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use inquisitor_tests::{Need, needs};
use serde_json::Value;

use crate::fridge::{self, FRIDGE, succeeded};
use crate::hook::{Hook, OK, OPTIONS};

const CLIENTS: usize = 100;
/// Acknowledged inquiries after which the host is killed.
const ENOUGH: usize = 60;

fn manifest(id: usize) -> String {
    format!(
        "version: '1.0'\nid: crash-{id}\nname: Number {id}\nmetadata: {{author: tests}}\nprotocol: {{type: sequential, phases: [execution]}}\ninstruments: [{{type: echo, id: one}}]\n"
    )
}

/// Submit an inquiry. Returns its id if the host acknowledged it; `None` if the connection broke before.
fn submit(address: &str, number: usize) -> Option<String> {
    let body = manifest(number);
    let mut stream = TcpStream::connect(address).ok()?;
    stream.set_read_timeout(Some(PATIENCE)).ok()?;
    write!(
        stream,
        "POST /v1/inquiries HTTP/1.1\r\nHost: {address}\r\nAuthorization: Bearer {API_KEY}\r\nContent-Type: application/yaml\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{body}",
        body.len()
    )
    .ok()?;
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).ok()?;
    let answer = String::from_utf8(answer).ok()?;
    let (head, body) = answer.split_once("\r\n\r\n")?;
    assert!(!head.contains(" 500"), "{answer}");
    if !head.starts_with("HTTP/1.1 201") {
        return None;
    }
    // An acknowledgement counts even if its body was cut off. The header also has the id.
    let id = serde_json::from_str::<Value>(body).ok().and_then(|body| Some(body["id"].as_str()?.to_owned()));
    id.or_else(|| {
        let location = head
            .lines()
            .find_map(|line| line.to_ascii_lowercase().strip_prefix("location: ").map(str::to_owned))?;
        Some(location.rsplit('/').next()?.trim().to_owned())
    })
}

#[test]
fn what_was_acknowledged_before_a_kill_is_there_and_finishes() {
    let server = Server::start();
    let address = server.url().strip_prefix("http://").unwrap().to_owned();
    let acknowledged: Mutex<BTreeSet<String>> = Mutex::default();
    let count = AtomicUsize::new(0);
    let over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        for client in 0..CLIENTS {
            let (address, acknowledged, count, over) = (&address, &acknowledged, &count, &over);
            scope.spawn(move || {
                let mut number = client;
                while !over.load(Ordering::SeqCst) {
                    let Some(id) = submit(address, number) else { break };
                    acknowledged.lock().unwrap().insert(id);
                    count.fetch_add(1, Ordering::SeqCst);
                    number += CLIENTS;
                }
            });
        }
        server.until("enough acknowledged inquiries", || {
            (count.load(Ordering::SeqCst) >= ENOUGH).then_some(())
        });
        server.signal("KILL");
        over.store(true, Ordering::SeqCst);
    });
    let (_, folder) = server.ended();
    let acknowledged = acknowledged.into_inner().unwrap();
    assert!(acknowledged.len() >= ENOUGH);

    let server = Server::on(folder, &[]);
    let finished = server.until("the end of every inquiry", || {
        let listed = server.run(["inquiry", "list", "--all", "-o", "json"]).json();
        let listed = listed.as_array().unwrap().clone();
        listed.iter().all(|inquiry| inquiry["status"] != "running").then_some(listed)
    });
    let ids: BTreeSet<String> =
        finished.iter().map(|inquiry| inquiry["id"].as_str().unwrap().to_owned()).collect();
    let lost: Vec<&String> = acknowledged.difference(&ids).collect();
    assert!(lost.is_empty(), "{} acknowledged and lost: {lost:?}", lost.len());
    for inquiry in &finished {
        assert_eq!(inquiry["status"], "concluded", "{inquiry}");
    }
    let export = server.file("ledger.jsonl", &server.run(["ledger", "export"]).stdout);
    assert_eq!(server.run(["ledger", "verify", export.to_str().unwrap()]).code, 0);
    no_step_was_recorded_twice(&std::fs::read_to_string(export).unwrap());
}

/// A separate volume for a host's data. Only root can create it.
struct Volume(std::path::PathBuf);

impl Volume {
    fn at(path: std::path::PathBuf) -> Self {
        Need::Mounts.assert_declared();
        std::fs::create_dir_all(&path).unwrap();
        let mounted = Command::new("mount")
            .args(["-t", "tmpfs", "-o", "size=48m", "tmpfs"])
            .arg(&path)
            .output()
            .unwrap();
        assert!(mounted.status.success(), "{mounted:?}");
        Self(path)
    }

    fn fill(&self) {
        let mut ballast =
            std::fs::File::options().create(true).append(true).open(self.0.join("ballast")).unwrap();
        while ballast.write_all(&[1; 4096]).is_ok() {}
    }

    /// Takes all but this many bytes of the free space.
    fn leave(&self, bytes: u64) {
        let large = std::fs::File::create(self.0.join("large")).unwrap();
        let free = inquisitor_conductor::Volume::of(&self.0).unwrap().free;
        rustix::fs::fallocate(&large, rustix::fs::FallocateFlags::empty(), 0, free - bytes).unwrap();
    }

    fn enlarge(&self) {
        let done = Command::new("mount").args(["-o", "remount,size=400m"]).arg(&self.0).status().unwrap();
        assert!(done.success());
    }
}

impl Drop for Volume {
    fn drop(&mut self) {
        // Lazily, because after a panic the host may still use it.
        let _ = Command::new("umount").arg("--lazy").arg(&self.0).status();
    }
}

#[test]
fn a_host_whose_volume_was_full_goes_on_when_it_is_enlarged() {
    needs(&[Need::Mounts]);
    let folder = tempfile::tempdir().unwrap();
    let volume = Volume::at(folder.path().join("data"));
    let server = Server::on(folder, &[]);
    // Unmount the volume before the host's folder is removed.
    let volume = volume;
    let address = server.url().strip_prefix("http://").unwrap().to_owned();
    // Clients submit all the time, until nobody takes their answers.
    let (answers, answered) = std::sync::mpsc::channel();
    for client in 100..104 {
        let (address, answers) = (address.clone(), answers.clone());
        std::thread::spawn(move || {
            while answers.send(submit(&address, client)).is_ok() {
                std::thread::sleep(Duration::from_millis(50));
            }
        });
    }
    let mut acknowledged: BTreeSet<String> = answered.iter().take(20).flatten().collect();
    assert_eq!(acknowledged.len(), 20);

    // First too little room for new work, then none at all.
    volume.leave(8 << 20);
    let refusal =
        server.run(["submit", server.file("one.yaml", &manifest(21)).to_str().unwrap(), "--retry-for", "0s"]);
    assert!(refusal.stderr.contains("of 48 MiB left"), "{refusal:?}");
    volume.leave(2 << 20);
    server
        .until("the line on Now", || String::from_utf8(server.ask("GET", "/", b"")?).ok()?.find("Disk full"));
    volume.fill();
    assert_eq!(submit(&address, 20), None, "nothing new is taken in");
    // Other changes are still written until the volume is full.
    let mut tenants = 0;
    server.until("the host to run out of room", || {
        tenants += 1;
        let tenant = format!("{{\"name\": \"t{tenants}\", \"description\": \"{}\"}}", "long ".repeat(200));
        let refused = server.ask("POST", "/v1/tenants", tenant.as_bytes()).is_none();
        (refused && server.get("/ready").is_none()).then_some(())
    });

    volume.enlarge();
    server.until("the host to be ready again without a restart", || server.get("/ready"));
    assert!(submit(&address, 22).is_some());
    acknowledged.extend(answered.try_iter().flatten());
    drop(answered);
    let listed = server.run(["inquiry", "list", "--all", "-o", "json"]).json();
    let ids: BTreeSet<String> =
        listed.as_array().unwrap().iter().map(|one| one["id"].as_str().unwrap().to_owned()).collect();
    assert!(acknowledged.is_subset(&ids), "{:?} are lost", acknowledged.difference(&ids));
}

#[test]
#[ignore = "slow: takes half a minute"]
fn a_host_that_cannot_write_its_log_says_so_once_and_tells_the_end() {
    needs(&[Need::Mounts]);
    let folder = tempfile::tempdir().unwrap();
    let volume = Volume::at(folder.path().join("data"));
    let server = Server::on(folder, &OPTIONS);
    // Unmount the volume before the host's folder is removed.
    let volume = volume;
    let hook = Hook::start(OK);
    succeeded(server.run(["tenant", "set", "default", "--allow-http", &hook.address]));
    let receiver = format!("{{ type: slack, url: 'http://{}/slack' }}", hook.address);
    fridge::submit(&server, &format!("{FRIDGE}alarms: {{ notify: [{receiver}] }}"), &[]);
    let messages = |words: &str| {
        hook.bodies("/slack").iter().filter(|one| one["text"].as_str().unwrap().contains(words)).count()
    };

    let mut tenants = 0;
    server.until("three failed starts", || {
        volume.fill();
        tenants += 1;
        let tenant = format!("{{\"name\": \"t{tenants}\", \"description\": \"{}\"}}", "long ".repeat(200));
        server.ask("POST", "/v1/tenants", tenant.as_bytes());
        (server.log().matches("this host starts again").count() >= 3).then_some(())
    });
    assert_eq!(messages("cannot store readings: its disk is full"), 1);

    volume.enlarge();
    server.until("the end of the trouble", || (messages("can store readings again") == 1).then_some(()));
}

#[test]
fn a_leader_that_is_short_of_space_hands_over() {
    needs(&[Need::Mounts]);
    let cluster = Cluster::prepare(2);
    let volume = Volume::at(cluster.folder().join("member-0/data"));
    let cluster = cluster.started();
    // Unmount the volume before the cluster's folder is removed.
    let volume = volume;
    cluster.until("the member with the small volume to lead", || {
        if cluster.leader() == 0 {
            return Some(());
        }
        cluster.run(1, ["raft", "transfer-leader", "--wait", "60s"]);
        None
    });

    volume.leave(8 << 20);
    cluster.until("the hand-over", || {
        cluster.log(0).contains("leadership was handed over, as this member is short").then_some(())
    });
    assert_eq!(cluster.leader(), 1);
}

#[test]
fn a_backup_that_meets_a_full_volume_leaves_no_broken_state_behind() {
    needs(&[Need::Mounts]);
    let folder = tempfile::tempdir().unwrap();
    let volume = Volume::at(folder.path().join("data"));
    let archive = folder.path().join("backup.tar");
    let server = Server::on(folder, &[]);
    // Unmount the volume before the host's folder is removed.
    let volume = volume;
    assert!((0..20).all(|number| server.ask("POST", "/v1/inquiries", manifest(number).as_bytes()).is_some()));
    server.until("their end", || (server.metric("inquisitor_inquiries_unfinished") == 0.0).then_some(()));
    let backup = || server.run(["backup", "create", archive.to_str().unwrap(), "--retry-for", "0s"]);
    volume.fill();
    assert!(backup().stderr.contains("the disk of this member is full"));
    volume.enlarge();
    server.until("a backup", || (backup().code == 0).then_some(()));
}

#[test]
fn a_host_whose_volume_was_full_goes_on_when_inquiries_are_removed() {
    needs(&[Need::Mounts]);
    let folder = tempfile::tempdir().unwrap();
    let volume = Volume::at(folder.path().join("data"));
    let server = Server::on(folder, &[]);
    // Unmount the volume before the host's folder is removed.
    let volume = volume;
    // Digests, so that compression saves little. A manifest of this size is kept in a row.
    let digests: String =
        (0..800_u32).map(|part| inquisitor_ledger::Hash::digest(&part.to_le_bytes()).to_string()).collect();
    let submit =
        |number| server.ask("POST", "/v1/inquiries", format!("{}# {digests}\n", manifest(number)).as_bytes());
    assert!((0..200).all(|number| submit(number).is_some()));
    server.until("their end", || (server.metric("inquisitor_inquiries_unfinished") == 0.0).then_some(()));
    let large = std::fs::File::create(volume.0.join("large")).unwrap();
    let free = inquisitor_conductor::Volume::of(&volume.0).unwrap().free;
    rustix::fs::fallocate(&large, rustix::fs::FallocateFlags::empty(), 0, free - (8 << 20)).unwrap();
    assert_eq!(submit(200), None);

    assert_eq!(server.run(["tenant", "set", "default", "--keep-newest", "1"]).code, 0);
    server.until("room for an inquiry", || submit(200));
}

fn no_step_was_recorded_twice(export: &str) {
    let mut seen = BTreeSet::new();
    for line in export.lines() {
        let entry: Value = serde_json::from_str(line).unwrap();
        if entry["kind"] == "step-recorded" && entry["body"]["final"] == true {
            let step = (entry["inquiry"].to_string(), entry["body"]["step"].to_string());
            assert!(seen.insert(step), "recorded twice: {entry}");
        }
    }
    assert!(!seen.is_empty());
}
