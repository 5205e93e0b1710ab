//! `inquisitor serve` and its client commands, as a user runs them.

use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use inquisitor_tests::server::{API_KEY, PATIENCE, Server, ended};
use inquisitor_tests::{fixture, inquisitor, plugin, repository, test_component};
use serde_json::Value;

/// An inquiry of one step, with its own id.
fn manifest(id: &str) -> String {
    format!(
        "version: '1.0'\nid: {id}\nname: A question\nmetadata: {{author: tests, tags: [{id}-tag]}}\nprotocol:\n  type: sequential\n  phases:\n    - name: execution\n      steps:\n        - {{name: say, type: measurement, instrument: one, parameters: {{message: hello}}}}\ninstruments:\n  - {{type: echo, id: one}}\n"
    )
}

/// A client command with another key than the administrator's.
fn with_key(server: &Server, key: &str) -> Command {
    let mut command = server.client();
    command.env("INQUISITOR_KEY", key);
    command
}

#[test]
fn an_inquiry_from_its_submission_to_its_proof() {
    let server = Server::start();
    let hello = fixture("hello-world.yaml");
    let watched = server.run(["submit", hello.to_str().unwrap(), "--watch"]);
    assert_eq!(watched.code, 0, "{}\n{}", watched.stderr, server.log());
    assert!(watched.stdout.contains("MEASURED"), "{}", watched.stdout);
    assert!(watched.stderr.contains("readings in"), "progress is told:\n{}", watched.stderr);

    let list = server.run(["inquiry", "list", "--state", "concluded", "-o", "json"]).json();
    assert_eq!(list.as_array().unwrap().len(), 1);
    let id = list[0]["id"].as_str().unwrap();
    let table = server.run(["inquiry", "list"]).stdout;
    assert!(table.starts_with("ID") && table.contains(id) && table.contains("MEASURED"), "{table}");

    let shown = server.run(["inquiry", "show", id]);
    assert!(shown.stdout.contains("completed") && shown.stdout.contains("MEASURED"), "{}", shown.stdout);
    let events = server.run(["inquiry", "events", id]);
    assert!(events.stdout.contains("inquiry-concluded"), "{}\n{}", events.stdout, events.stderr);
    let indexes: Vec<Value> = server
        .run(["inquiry", "events", id, "-o", "json"])
        .stdout
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).unwrap()["index"].clone())
        .collect();
    let after = indexes[indexes.len() - 2].to_string();
    let rest = server.run(["inquiry", "events", id, "--after", &after, "--follow"]);
    assert_eq!(rest.stdout.lines().count(), 1, "{}", rest.stdout);

    let readings = server.run(["inquiry", "readings", id, "-o", "json"]).json();
    let csv = server.run(["inquiry", "readings", id, "--csv"]).stdout;
    assert_eq!(csv.lines().count(), readings.as_array().unwrap().len() + 1, "{csv}");

    let findings = server.run(["inquiry", "findings", id, "-o", "json"]);
    assert_eq!(findings.code, 0);
    let index = findings.json()["provenance"]["index"].to_string();
    let proof = server.file("proof.json", &server.run(["ledger", "prove", &index]).stdout);
    let noted = server.file("noted.txt", &server.run(["ledger", "checkpoint"]).stdout);
    let verify = |more: &[&str]| {
        let mut command = inquisitor();
        ended(command.args(["ledger", "verify"]).args(more))
    };
    let (proof, noted) = (proof.to_str().unwrap(), noted.to_str().unwrap());
    let verified = verify(&["--proof", proof, "--checkpoint", noted]);
    assert_eq!(verified.code, 0, "{}", verified.stderr);
    assert!(verified.stdout.starts_with("valid: entry"), "{}", verified.stdout);
    let export = server.file("ledger.jsonl", &server.run(["ledger", "export"]).stdout);
    assert_eq!(verify(&[export.to_str().unwrap(), "--checkpoint", noted]).code, 0);
    let growth = server.file("growth.json", &server.run(["ledger", "prove", "--from", "1"]).stdout);
    assert_eq!(verify(&["--consistency", growth.to_str().unwrap(), "--checkpoint", noted]).code, 0);
    let forged = std::fs::read_to_string(proof).unwrap().replace("inquiry-concluded", "inquiry-confirmed");
    let forged = server.file("forged.json", &forged);
    assert_eq!(verify(&["--proof", forged.to_str().unwrap()]).code, 1);
}

#[test]
fn mistakes_are_shown_as_validate_shows_them() {
    let server = Server::start();
    let file = fixture("six-mistakes.yaml");
    let refused = server.run(["submit", file.to_str().unwrap()]);
    assert_eq!(refused.code, 1);
    assert!(refused.stderr.contains("six-mistakes.yaml:13"), "{}", refused.stderr);
    assert!(
        refused.stderr.contains("6 errors") && refused.stderr.contains("max_workers"),
        "{}",
        refused.stderr
    );
    let dry = server.run(["submit", file.to_str().unwrap(), "--dry-run"]);
    assert_eq!(dry.code, 1);
    assert!(dry.stdout.contains("6 errors"), "{}{}", dry.stdout, dry.stderr);
    let document = server.run(["submit", file.to_str().unwrap(), "-o", "json"]).json();
    assert_eq!(document["problem"]["status"], 422);
    let good = fixture("hello-world.yaml");
    assert_eq!(server.run(["submit", good.to_str().unwrap(), "--dry-run"]).code, 0);
    assert_eq!(
        server.run(["inquiry", "list", "-o", "json"]).json(),
        Value::Array(vec![]),
        "nothing was submitted"
    );
}

#[test]
fn the_same_idempotency_key_is_the_same_inquiry() {
    let server = Server::start();
    let file = server.file("one.yaml", &manifest("one"));
    let submit = || server.run(["submit", file.to_str().unwrap(), "--idempotency-key", "k1"]);
    let (first, second) = (submit(), submit());
    assert_eq!((first.code, second.code), (0, 0), "{}{}", first.stderr, second.stderr);
    assert_eq!(first.stdout, second.stdout);
    assert!(second.stderr.contains("submitted before"), "{}", second.stderr);
    let other = server.file("two.yaml", &manifest("two"));
    let reused = server.run(["submit", other.to_str().unwrap(), "--idempotency-key", "k1"]);
    assert_eq!(reused.code, 1);
    assert!(reused.stderr.contains("(422)") && reused.stderr.contains("request "), "{}", reused.stderr);
}

#[test]
fn the_file_that_a_manifest_names_goes_along() {
    // This host has no folder for data files.
    let server = Server::start();
    let example = repository().join("examples/cold-chain/inquiry.yaml");
    let example = example.to_str().unwrap();
    let watched = server.run(["submit", example, "--watch"]);
    assert_eq!(watched.code, 0, "{}\n{}", watched.stderr, server.log());
    assert!(watched.stdout.contains("✓ Within limits"), "{}", watched.stdout);
    assert!(watched.stderr.contains("with shipment.csv"), "{}", watched.stderr);
    let id = server.run(["inquiry", "list", "-o", "json"]).json()[0]["id"].as_str().unwrap().to_owned();
    let report =
        server.ask("GET", &format!("/v1/inquiries/{id}/artifacts/detailed_report.html"), b"").unwrap();
    // The report may break long words.
    let report = String::from_utf8(report).unwrap().replace("<wbr>", "");
    let data = std::fs::read(repository().join("examples/cold-chain/shipment.csv")).unwrap();
    assert!(report.contains(&inquisitor_manifest::digest(&data)), "{report}");
    // Without the file, the host has no data.
    let alone = server.run(["submit", example, "--no-file"]);
    assert!(alone.code == 1 && alone.stderr.contains("no folder to read from"), "{}", alone.stderr);

    // A manifest may come from a stranger, so files outside of its folder are not sent.
    let secret = server.file("secret.csv", "temperature\n5\n");
    let text = std::fs::read_to_string(example).unwrap();
    std::fs::create_dir(server.folder().join("below")).unwrap();
    for path in [secret.to_str().unwrap(), "../secret.csv"] {
        let manifest = text.replace("shipment.csv", path);
        let manifest = server.file("below/stranger.yaml", &manifest);
        let refused = server.run(["submit", manifest.to_str().unwrap()]);
        assert!(refused.code == 1 && refused.stderr.contains("cannot be read"), "{}", refused.stderr);
    }
}

#[test]
fn plugins_are_pushed_listed_and_removed() {
    let server = Server::start();
    let file = test_component("plain");
    let pushed = server.run(["plugin", "push", file.to_str().unwrap()]);
    assert_eq!(pushed.code, 0, "{}", pushed.stderr);
    assert!(pushed.stdout.contains("installed for everybody"), "{}", pushed.stdout);
    let again = server.run(["plugin", "push", file.to_str().unwrap()]);
    assert!(again.stdout.contains("was installed already"), "{}{}", again.stdout, again.stderr);
    let list = server.run(["plugin", "list", "-o", "json"]).json();
    let uploaded: Vec<&Value> =
        list.as_array().unwrap().iter().filter(|plugin| plugin["source"] == "uploaded").collect();
    assert_eq!(uploaded.len(), 1);
    let reference = uploaded[0]["digest"].as_str().unwrap();
    assert_eq!(server.run(["plugin", "rm", reference]).code, 0);
    let gone = server.run(["plugin", "rm", reference]);
    assert_eq!(gone.code, 1);
    assert!(gone.stderr.contains("(404)"), "{}", gone.stderr);
    let shipped = server.run(["plugin", "rm", "echo"]);
    assert!(shipped.stderr.contains("(409)"), "{}", shipped.stderr);
    let broken = server.file("broken.wasm", "\0asm\u{1}\0\0\0");
    let refused = server.run(["plugin", "push", broken.to_str().unwrap()]);
    assert_eq!(refused.code, 1);
    assert!(
        refused.stderr.contains("(422)") && refused.stderr.contains("core WebAssembly module"),
        "{}",
        refused.stderr
    );
}

#[test]
fn tenants_and_keys_keep_people_apart() {
    let server = Server::start();
    let policy = server.file("policy.yaml", "limits: {memory: 64MiB}\nrates: {steps: 5}\n");
    let made =
        server.run(["tenant", "create", "lab-a", "--policy", policy.to_str().unwrap(), "--wall", "5s"]);
    assert_eq!(made.code, 0, "{}", made.stderr);
    assert!(made.stdout.contains("memory: 64MiB") && made.stdout.contains("wall: 5s"), "{}", made.stdout);
    assert_eq!(server.run(["tenant", "create", "lab-b"]).code, 0);
    let set = server.run(["tenant", "set", "lab-a", "--steps", "7", "-o", "json"]).json();
    assert_eq!(set["policy"]["rates"]["steps"], 7);
    assert_eq!(set["policy"]["limits"]["memory"], "64MiB", "what is not named stays");

    let key = |tenant: &str| {
        let made = server.run([
            "key",
            "create",
            "ci",
            "--role",
            "submitter",
            "--tenant",
            tenant,
            "--expires-in",
            "90d",
        ]);
        assert!(made.stderr.contains("shown this once"), "{}", made.stderr);
        made.stdout.trim().to_owned()
    };
    let (a, b) = (key("lab-a"), key("lab-b"));
    assert!(a.starts_with("inq_") && a != b, "{a}");
    let file = server.file("one.yaml", &manifest("one"));
    let submitted = ended(with_key(&server, &a).arg("submit").arg(&file));
    assert_eq!(submitted.code, 0, "{}", submitted.stderr);
    let id = submitted.stdout.trim();
    assert_eq!(ended(with_key(&server, &a).args(["inquiry", "show", id])).code, 0);
    let hidden = ended(with_key(&server, &b).args(["inquiry", "show", id]));
    assert!(hidden.stderr.contains("(404)"), "{}", hidden.stderr);
    let denied = ended(with_key(&server, &b).args(["tenant", "list"]));
    assert!(denied.stderr.contains("(403)"), "{}", denied.stderr);

    let keys = server.run(["key", "list", "-o", "json"]).json();
    let of_b = keys.as_array().unwrap().iter().find(|key| key["tenant"] == "lab-b").unwrap();
    assert_eq!(server.run(["key", "revoke", of_b["id"].as_str().unwrap()]).code, 0);
    let revoked = ended(with_key(&server, &b).args(["inquiry", "list"]));
    assert!(revoked.stderr.contains("(401)"), "{}", revoked.stderr);
    assert!(!server.run(["key", "list"]).stdout.contains(&b), "no secret is listed");
    assert!(!server.log().contains(&a) && !server.log().contains(API_KEY), "no key is logged");
    assert_eq!(server.run(["tenant", "rm", "lab-b"]).code, 0);
}

#[test]
fn a_key_is_limited_to_a_manifest_on_the_command_line() {
    let server = Server::start();
    let made = server.run(["key", "create", "gateway", "--push-to", "fridge"]);
    assert_eq!(made.code, 0, "{}", made.stderr);
    let listed = server.run(["key", "list"]).stdout;
    assert!(listed.contains("pushes to fridge") && listed.contains("default"), "{listed}");
    let denied = ended(with_key(&server, made.stdout.trim()).args(["inquiry", "list"]));
    assert!(denied.stderr.contains("may only push rows to the manifest `fridge`"), "{}", denied.stderr);
    let neither = server.run(["key", "create", "gateway"]);
    assert!(neither.code != 0 && neither.stderr.contains("--role"), "{}", neither.stderr);
}

#[test]
fn policy_explain_names_the_command_that_allows_a_submission() {
    let server = Server::with(&["--allow-secret", "TOKEN", "--allow-network", "127.0.0.0/8"]);
    let asking = |name: &str, capabilities: &str| {
        let text = format!("{}capabilities: {capabilities}\n", manifest(name));
        server.file(name, &text).to_str().unwrap().to_owned()
    };
    let file = asking(
        "asking",
        "{ tcp: ['127.0.0.1:15025'], http: [{ to: 'localhost:8443', headers: { Authorization: 'Bearer ${TOKEN}' } }] }",
    );
    let refused = server.run(["submit", &file]);
    assert_eq!(refused.code, 1);
    let explained = server.run(["policy", "explain", &file]);
    assert_eq!(explained.code, 1, "{}", explained.stderr);
    assert!(explained.stdout.contains("by the policy: capabilities.tcp: asks for `127.0.0.1:15025`"));
    let dry = server.run(["submit", &file, "--dry-run"]);
    assert_eq!(dry.code, 1);
    let command = |text: &str| {
        let line = text.lines().map(str::trim).find(|line| line.starts_with("inquisitor "));
        line.unwrap_or_else(|| panic!("no command in {text}")).to_owned()
    };
    let remedy = command(&explained.stdout);
    assert_eq!((command(&refused.stderr), command(&dry.stdout)), (remedy.clone(), remedy.clone()));
    assert!(remedy.starts_with(
        "inquisitor tenant set default --allow-http localhost:8443 --allow-tcp 127.0.0.1:15025"
    ));
    let run = |command: &str| server.run(command.split(' ').skip(1));
    assert_eq!(run(&remedy).code, 0);
    assert_eq!(server.run(["policy", "explain", &file]).code, 0);
    let submitted = server.run(["submit", &file]);
    assert_eq!(submitted.code, 0, "{}", submitted.stderr);

    // A policy cannot allow what the operator forbids.
    let beyond = server
        .run([
            "policy",
            "explain",
            &asking("beyond", "{ tcp: ['10.0.0.1:80'], files: [{ path: /srv/data }] }"),
            "-o",
            "json",
        ])
        .json();
    let host: Vec<&Value> =
        beyond["remedies"].as_array().unwrap().iter().filter(|one| one["cause"] == "host").collect();
    assert_eq!(host.len(), 1, "{beyond}");
    assert_eq!(host[0]["command"], "inquisitor serve --allow-network 10.0.0.1 --allow-read /srv/data");

    // A user who may not submit is told which permission is missing.
    let key = server.run(["key", "create", "a", "--role", "author", "--tenant", "default"]).stdout;
    let told = ended(with_key(&server, key.trim()).args(["policy", "explain", &file]));
    assert!(told.stdout.contains("by the key: inquiry.submit"), "{}{}", told.stdout, told.stderr);
    let made = run(&command(&told.stdout));
    let with_made = ended(with_key(&server, made.stdout.trim()).args(["policy", "explain", &file]));
    assert_eq!(with_made.code, 0, "{}", with_made.stdout);
}

#[test]
fn no_secret_of_a_host_is_seen_from_outside() {
    let folder = tempfile::tempdir().unwrap();
    let secrets = ["of-the-option-0123456789", "of-the-collector-0123456789"];
    let mut host = inquisitor()
        .args(["serve", "--http-listen", "127.0.0.1:0", "--api-key", secrets[0], "--data-dir"])
        .arg(folder.path().join("data"))
        .arg("--address-file")
        .arg(folder.path().join("address"))
        .arg("--plugin-dir")
        .arg(folder.path())
        .env("OTEL_EXPORTER_OTLP_HEADERS", format!("authorization={}", secrets[1]))
        .stderr(std::process::Stdio::null())
        .spawn()
        .unwrap();
    let end = std::time::Instant::now() + PATIENCE;
    while !folder.path().join("address").exists() {
        assert!(std::time::Instant::now() < end && host.try_wait().unwrap().is_none(), "it does not come up");
        std::thread::sleep(std::time::Duration::from_millis(20));
    }
    let address = std::fs::read_to_string(folder.path().join("address")).unwrap();
    let seen =
        ["cmdline", "environ"].map(|file| std::fs::read(format!("/proc/{}/{file}", host.id())).unwrap());
    let status = ended(inquisitor().args(["status", "--server", address.trim(), "--key", secrets[0]]));
    host.kill().unwrap();
    host.wait().unwrap();
    for secret in secrets {
        assert!(!String::from_utf8_lossy(&seen.concat()).contains(secret), "{secret}");
    }
    assert_eq!(status.code, 0, "the key works: {}", status.stderr);
}

#[test]
fn contexts_name_servers_and_the_file_is_its_owners_alone() {
    let server = Server::start();
    let config = server.folder().join("config.toml");
    std::fs::write(&config, "# kept\nlog-level = \"warn\"\n").unwrap();
    let bare = |arguments: &[&str]| {
        let mut command = inquisitor();
        ended(command.arg("--config").arg(&config).args(arguments))
    };
    let key_file = server.file("key", &format!("{API_KEY}\n"));
    let set = bare(&[
        "context",
        "set",
        "here",
        "--server",
        server.url(),
        "--key-file",
        key_file.to_str().unwrap(),
        "--use",
    ]);
    assert_eq!(set.code, 0, "{}", set.stderr);
    let text = std::fs::read_to_string(&config).unwrap();
    assert!(text.contains("# kept"), "{text}");
    assert_eq!(std::fs::metadata(&config).unwrap().permissions().mode() & 0o777, 0o600);
    let status = bare(&["status"]);
    assert_eq!(status.code, 0, "{}", status.stderr);
    assert!(status.stdout.contains("ready") && status.stdout.contains(server.url()), "{}", status.stdout);
    assert!(bare(&["context", "list"]).stdout.contains("here"));
    assert_eq!(bare(&["context", "use", "nowhere"]).code, 1);
    assert_eq!(bare(&["context", "rm", "here"]).code, 0);
    assert!(bare(&["raft", "status", "--server", server.url()]).stdout.contains("leader"));
}

#[test]
fn a_host_that_is_not_there_or_is_none_is_told_apart() {
    let free = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let nobody =
        inquisitor().args(["status", "--retry-for", "0s", "--server", &format!("http://{free}")]).output();
    let nobody: inquisitor_tests::Ended = nobody.unwrap().into();
    assert_eq!(nobody.code, 1);
    assert!(
        nobody.stderr.contains("Connection refused") && nobody.stderr.contains("--server"),
        "{}",
        nobody.stderr
    );
    let server = Server::start();
    let wrong = ended(inquisitor().args(["status", "--server", &format!("{}/wrong", server.url())]));
    assert_eq!(wrong.code, 1);
    assert!(
        wrong.stderr.contains("(404)") || wrong.stderr.contains("is the address right?"),
        "{}",
        wrong.stderr
    );
    let unkeyed = ended(server.client().env_remove("INQUISITOR_KEY").arg("status"));
    assert!(unkeyed.stderr.contains("(401)"), "{}", unkeyed.stderr);
}

#[test]
fn a_stopped_host_goes_on_where_it_was() {
    let server = Server::start();
    let file = server.file("one.yaml", &manifest("one"));
    let id = server.run(["submit", file.to_str().unwrap()]).stdout.trim().to_owned();
    server.signal("TERM");
    let (code, folder) = server.ended();
    assert_eq!(code, Some(0), "{}", std::fs::read_to_string(folder.path().join("log")).unwrap());
    assert!(!folder.path().join("address").exists(), "the address goes with the host");
    let server = Server::on(folder, &[]);
    let ended = server.until("the inquiry's end", || {
        let shown = server.run(["inquiry", "show", &id, "-o", "json"]).json();
        (shown["status"] != "running").then_some(shown)
    });
    assert_eq!(ended["status"], "concluded");
}

#[test]
fn a_second_signal_stops_at_once() {
    let server = Server::with(&["--shutdown-timeout", "1h"]);
    let step = "\n        - {name: wait, type: measurement, instrument: slow, parameters: {message: a}}\n";
    let slow = manifest("slow")
        .replace(
            "\n        - {name: say, type: measurement, instrument: one, parameters: {message: hello}}\n",
            step,
        )
        .replace("{type: echo, id: one}", "{type: echo, id: slow, parameters: {response_delay_ms: 60000}}");
    let file = server.file("slow.yaml", &slow);
    let submitted = server.run(["submit", file.to_str().unwrap()]);
    assert_eq!(submitted.code, 0, "{}", submitted.stderr);
    let id = submitted.stdout.trim();
    server.until("the lease", || {
        server.run(["inquiry", "events", id]).stdout.contains("step-leased").then_some(())
    });
    server.signal("INT");
    server.until("the first signal in the log", || server.log().contains("SIGINT").then_some(()));
    server.signal("TERM");
    assert_eq!(server.ended().0, Some(130));
}

#[test]
fn the_printed_configuration_holds_no_secret_and_empty_variables_count_as_not_set() {
    let printed = |command: &mut Command| ended(command.args(["serve", "--print-config"]));
    let shown = printed(
        inquisitor()
            .envs([("API_KEY", "hunter22-hunter22"), ("ALLOW_PLAIN_HTTP", "true")])
            .envs([("MANIFEST_DIR", ""), ("HTTP_LISTEN", "")]),
    );
    assert_eq!(shown.code, 0, "{}", shown.stderr);
    assert!(shown.stdout.contains("http-listen = \"0.0.0.0:8000\""), "{}", shown.stdout);
    assert!(!shown.stdout.contains("hunter22") && !shown.stdout.contains("manifest-dir"), "{}", shown.stdout);
    let open = printed(inquisitor().env("API_KEY", ""));
    assert!(open.stdout.contains("http-listen = \"127.0.0.1:8000\""), "{}", open.stdout);
    let refused =
        ended(inquisitor().args(["serve", "--http-listen", "0.0.0.0:0", "--data-dir", "/nonexistent/x"]));
    assert_eq!(refused.code, 1, "{}", refused.stderr);
}

#[test]
fn without_a_key_only_this_machine_is_served() {
    let folder = tempfile::tempdir().unwrap();
    let mut command = inquisitor();
    command.args(["serve", "--http-listen", "0.0.0.0:0", "--data-dir"]).arg(folder.path());
    command.arg("--plugin-dir").arg(plugin("echo").parent().unwrap());
    let refused = ended(&mut command);
    assert_eq!(refused.code, 1);
    assert!(refused.stderr.contains("loopback only"), "{}", refused.stderr);
}
