//! Files and paths that were written on Windows are read on every system.

use std::fs::{self, File};
use std::path::Path;

use inquisitor_tests::server::{API_KEY, Server, ended};
use inquisitor_tests::{Ended, inquisitor};
use tempfile::tempdir;

use crate::fridge::{FRIDGE, json, succeeded};

const EXPORT: &str = "Time,Temp (°C)\n2026-03-02 08:00,4.6\n2026-03-02 08:10,4.8\n";
const LIMITS: [&str; 6] = ["--min", "2", "--max", "8", "--accuracy", "0.5"];

/// Writes a text as Windows PowerShell does for `>`.
fn redirect(text: &str, file: &Path) {
    let saved = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    fs::write(file, Vec::from_iter(saved.encode_utf16().flat_map(u16::to_le_bytes))).unwrap();
}

fn run_in(folder: &Path, arguments: &[&str]) -> Ended {
    ended(inquisitor().current_dir(folder).args(arguments))
}

#[test]
fn a_declared_manifest_and_an_exported_ledger_may_be_utf16() {
    let manifests = tempdir().unwrap();
    redirect(FRIDGE, &manifests.path().join("FRIDGE.YAML"));
    let server = Server::with(&["--manifest-dir", manifests.path().to_str().unwrap()]);
    server.until("the watch", || server.ask("GET", "/v1/inquiries/fridge", b""));
    assert_eq!(json(&server, "inquiry show fridge")["name"], "Vaccine fridge");

    for (command, file) in [("checkpoint", "noted.txt"), ("export", "ledger.jsonl")] {
        redirect(&succeeded(server.run(["ledger", command])).stdout, &server.folder().join(file));
    }
    succeeded(run_in(server.folder(), &["ledger", "verify", "ledger.jsonl", "--checkpoint", "noted.txt"]));
}

#[test]
fn a_configuration_and_a_piped_key_may_be_utf16() {
    let server = Server::start();
    let folder = server.folder();
    redirect("log-level = \"warn\"\n", &folder.join("config.toml"));
    redirect(&format!("{API_KEY}\n"), &folder.join("key"));
    succeeded(run_in(folder, &["--config", "config.toml", "context", "list"]));

    let mut set = inquisitor();
    set.args(["--config", "config.toml", "context", "set", "lab", "--use", "--key-stdin"]);
    set.args(["--server", server.url()]).stdin(File::open(folder.join("key")).unwrap());
    succeeded(ended(set.current_dir(folder)));
    succeeded(run_in(folder, &["--config", "config.toml", "key", "list"]));
    assert!(fs::read_to_string(folder.join("config.toml")).unwrap().contains("log-level = \"warn\""));
}

#[test]
fn a_path_with_backslashes_in_a_manifest_gets_a_hint() {
    let folder = tempdir().unwrap();
    fs::create_dir(folder.path().join("logs")).unwrap();
    fs::write(folder.path().join("logs/temp.csv"), EXPORT).unwrap();
    let server = Server::with(&["--substrate-dir", folder.path().to_str().unwrap()]);
    succeeded(server.run(["tenant", "set", "default", "--substrate-files", "."]));
    for path in [r"logs\temp.csv", r#""logs\temp.csv""#, r"logs\*.csv", r#""logs\t*.csv""#] {
        let manifest = format!("instruments:\n  - type: thermal\n    id: logger\n    source: {path}\n");
        fs::write(folder.path().join("inquiry.yaml"), manifest).unwrap();
        let manifest = folder.path().join("inquiry.yaml");
        let submitted = server.run(["submit", manifest.to_str().unwrap(), "--watch"]);
        for refused in [run_in(folder.path(), &["run", "inquiry.yaml"]), submitted] {
            assert_ne!(refused.code, 0);
            let said = refused.stdout + &refused.stderr;
            assert!(said.contains("write `/` between folders"), "{path}: {said}");
        }
    }
}

#[test]
fn check_skips_a_lock_file_and_a_path_with_backslashes() {
    let folder = tempdir().unwrap();
    fs::create_dir(folder.path().join("trip")).unwrap();
    for (name, text) in [("a.csv", EXPORT), ("~$a.csv", "Ada"), ("warm.csv", &EXPORT.replace("4.8", "12"))] {
        fs::write(folder.path().join("trip").join(name), text).unwrap();
    }
    for files in [&["trip"][..], &["trip/a.csv", "trip/~$a.csv", "trip/warm.csv"]] {
        let check = [&["check"], files, &LIMITS].concat();
        assert!(run_in(folder.path(), &check).stdout.contains("FALSIFIED"));
        succeeded(run_in(folder.path(), &[&check[..], &["--skip", r"trip\warm.csv"]].concat()));
    }
}

#[test]
fn check_names_a_wildcard_that_matches_nothing() {
    let refused = run_in(tempdir().unwrap().path(), &[&["check", "*.csv"][..], &LIMITS].concat());
    assert_ne!(refused.code, 0);
    assert!(refused.stderr.contains("no file matches *.csv"), "{}", refused.stderr);
}
