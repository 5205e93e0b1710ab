//! Workers of the real binary: they pass the API on, run all steps, and may leave at any time.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::{API_KEY, PATIENCE, get};
use inquisitor_tests::worker::{WORKER_SECRET, Worker, metric};
use inquisitor_tests::{run, test_component};
use serde_json::Value;

use crate::bench::simulator::Bench;
use crate::cluster::{agree, leases, manifest};
use crate::held::HeldMeter;

const CALLS: &str = "inquisitor_instrument_executions_total";

/// Members that run no steps.
fn members(size: usize) -> Cluster {
    let mut cluster = Cluster::prepare(size);
    cluster.add_option(WORKER_SECRET);
    cluster.add_option("--max-steps=0");
    cluster.started()
}

fn submit(cluster: &Cluster, worker: &Worker, manifest: &str) -> String {
    let file = cluster.folder().join("manifest.yaml");
    std::fs::write(&file, manifest).unwrap();
    let submitted = worker.run(["submit", file.to_str().unwrap(), "-o", "json"]);
    assert_eq!(submitted.code, 0, "{}\n{}", submitted.stderr, worker.log());
    submitted.json()["id"].as_str().unwrap().to_owned()
}

fn shown(cluster: &Cluster, id: &str) -> Value {
    cluster.run(0, ["inquiry", "show", id, "-o", "json"]).json()
}

fn assert_completed(inquiry: &Value) {
    let steps = inquiry["step_details"].as_array().unwrap();
    assert!(steps.iter().all(|step| step["outcome"] == "completed"), "{inquiry}");
}

fn until_it_runs_steps(cluster: &Cluster, worker: &Worker) {
    cluster.until("steps on a worker", || {
        (metric(worker.address(), "inquisitor_leased_steps_running ")? > 0.0).then_some(())
    });
}

#[test]
fn a_worker_passes_the_api_on_and_members_decide() {
    let cluster = members(1);
    let waiting = crate::cluster::submit(&cluster, 0, "early", "echo");
    assert!(cluster.run(0, ["status"]).stdout.contains("no host takes steps"));
    let worker = Worker::start(&cluster, "w", &[]);

    let status = |key: &str| {
        let headers = [("X-Inquisitor-Key", key), ("X-Request-Id", "mine")];
        let answer = ask(worker.address(), &Request::get("/v1/status").with(&headers), PATIENCE).unwrap();
        assert_eq!((answer.header("x-request-id"), answer.header("inquisitor-sender")), (Some("mine"), None));
        answer.status
    };
    let key = worker
        .run(["key", "create", "ci", "--role", "submitter", "--tenant", "default", "-o", "json"])
        .json();
    assert_eq!([API_KEY, key["secret"].as_str().unwrap(), "wrong"].map(status), [200, 403, 401]);

    // The worker has no plugins, so it must fetch the uploaded one, and the file that comes with the submission.
    let pushed =
        worker.run(["plugin", "push", test_component("plain").to_str().unwrap(), "-o", "json"]).json();
    let uploaded = submit(&cluster, &worker, &manifest("uploaded", pushed["name"].as_str().unwrap()));
    let rows: String =
        (0..3000).map(|minute| format!("{},5.{}\n", 1_700_000_000 + 60 * minute, minute % 7)).collect();
    std::fs::write(cluster.folder().join("fridge.csv"), format!("time,temperature\n{rows}")).unwrap();
    let fridge = "name: Fridge\nsubstrate: {source: {type: file, path: fridge.csv}}\n\
                  instruments: [{id: t, type: thermal, parameters: {unit: Cel, accuracy: 0.3}}]\n\
                  requirements: [{quantity: temperature, min: 2, max: 8}]";
    let ids = [waiting, uploaded, submit(&cluster, &worker, fridge)];
    cluster.until_concluded(0, &ids);
    ids.iter().for_each(|id| assert_completed(&shown(&cluster, id)));
    assert_eq!(shown(&cluster, &ids[2])["verdict"], "VERIFIED");
    assert_eq!(leases(&cluster, 0, &ids).0.into_keys().collect::<Vec<_>>(), ["worker/w"]);
    assert_eq!(metric(cluster.address(0), CALLS), Some(0.0));
    assert_eq!(
        metric(cluster.address(0), "inquisitor_step_leases_total{member=\"workers\"}"),
        metric(worker.address(), CALLS)
    );
    let own = get(worker.address(), "/metrics").unwrap();
    assert!(own.contains("plugin=\"echo@") && !own.contains("inquisitor_raft"), "{own}");

    // A stream of events arrives while it is open, and does not keep the worker from stopping.
    let watched =
        submit(&cluster, &worker, "name: Watched\ninstruments: [{id: a, type: echo, probeInterval: 200ms}]");
    let mut stream = TcpStream::connect(worker.address()).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    write!(
        stream,
        "GET /v1/inquiries/{watched}/events HTTP/1.1\r\nHost: w\r\nX-Inquisitor-Key: {API_KEY}\r\n\r\n"
    )
    .unwrap();
    let mut lines = BufReader::new(stream).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.starts_with("data:")));
    worker.stop();
    assert!(lines.any(|line| line == "0"), "the stream ends in good order");
}

#[test]
fn workers_and_the_leader_leave_and_every_step_is_recorded_once() {
    let mut cluster = members(3);
    let [first, second, last] =
        ["first", "second", "last"].map(|name| Worker::start(&cluster, name, &["--max-steps=4"]));
    let meter = HeldMeter::of(&cluster);
    let submit_three = |name: &str| {
        [0, 1, 2]
            .map(|number| submit(&cluster, &last, &meter.manifest(&format!("{name}{number}"), 6).to_string()))
    };
    let early = submit_three("early");
    for worker in [&first, &second, &last] {
        until_it_runs_steps(&cluster, worker);
    }
    let address = first.address().to_owned();
    meter.release_during(&address, || first.stop());
    cluster.until_concluded(0, &early);

    meter.hold();
    let ids = [early, submit_three("late")].concat();
    until_it_runs_steps(&cluster, &second);
    drop(second);
    // In Kubernetes, a container that has crashed comes back under its name.
    let _second = Worker::start(&cluster, "second", &[]);
    let leader = cluster.leader();
    let address = cluster.address(leader).to_owned();
    meter.release_during(&address, || cluster.stop(leader));
    let after = submit(&cluster, &last, &manifest("after", "echo"));
    let others: Vec<usize> = (0..3).filter(|member| *member != leader).collect();
    cluster.until_concluded(others[0], &[ids.as_slice(), &[after]].concat());
    let (executors, recorded) = leases(&cluster, others[0], &ids);
    assert_eq!(
        (executors.into_keys().collect::<Vec<_>>().join(" "), recorded),
        ("worker/first worker/last worker/second".into(), 36)
    );
    for id in &ids {
        assert_completed(&last.run(["inquiry", "show", id, "-o", "json"]).json());
    }
    agree(&cluster, &others);
}

#[test]
fn continuous_instruments_spread_over_workers_and_move_when_one_leaves() {
    let cluster = members(1);
    let old = Worker::start(&cluster, "old", &[]);
    let instruments: Vec<String> =
        (0..4).map(|number| format!("{{id: i{number}, type: echo, probeInterval: 300ms}}")).collect();
    let id = submit(&cluster, &old, &format!("name: Watched\ninstruments: [{}]", instruments.join(", ")));
    let until_on = |name: &str, count: std::ops::RangeInclusive<usize>| {
        cluster.until(&format!("{count:?} instruments on {name}"), || {
            let steps = shown(&cluster, &id)["step_details"].as_array()?.clone();
            let there = steps
                .iter()
                .filter(|step| step["round"].as_u64() > Some(0) && step["executor"] == name)
                .count();
            count.contains(&there).then_some(())
        });
    };
    until_on("worker/old", 4..=4);
    let _new = Worker::start(&cluster, "new", &[]);
    until_on("worker/new", 1..=2);
    old.stop();
    until_on("worker/new", 4..=4);
}

#[test]
fn a_step_that_is_handed_back_runs_elsewhere_unless_it_must_not_be_repeated() {
    let cluster = members(1);
    let leaving = Worker::start(&cluster, "leaving", &["--shutdown-timeout=1s"]);
    let meter = HeldMeter::of(&cluster);
    let mut dose = meter.manifest("dose", 2);
    dose["protocol"]["phases"][0]["steps"][0]["repeatable"] = false.into();
    let id = submit(&cluster, &leaving, &dose.to_string());
    cluster.until("both steps", || (meter.requests() >= 2).then_some(()));
    leaving.stop();
    meter.release();
    let _next = Worker::start(&cluster, "next", &[]);
    cluster.until_concluded(0, std::slice::from_ref(&id));
    let steps = shown(&cluster, &id)["step_details"].clone();
    assert!(
        steps[0]["message"].to_string().contains("may have had its effect")
            && steps[1]["outcome"] == "completed",
        "{steps}"
    );
    assert_eq!([&steps[0]["executor"], &steps[1]["executor"]], ["worker/leaving", "worker/next"]);
}

#[test]
fn settings_that_cannot_work_are_refused_with_the_remedy() {
    let folder = tempfile::tempdir().unwrap();
    let (peers, same) =
        ("--raft-peers=a=127.0.0.1:1", WORKER_SECRET.replace("worker-secret", "cluster-secret"));
    let member = ["--raft-node-id=a", "--raft-listen=127.0.0.1:0", peers, WORKER_SECRET];
    for (options, expected) in [
        (&["--role=worker", WORKER_SECRET][..], "set RAFT_PEERS"),
        (&["--role=worker", peers], "set WORKER_SECRET"),
        (&[WORKER_SECRET], "has no Raft port for workers"),
        (&[member.as_slice(), &[&same]].concat(), "could act as a member"),
        (&[member.as_slice(), &["--cluster-secret=another-secret-for-members"]].concat(), "set API_KEY"),
    ] {
        let data = folder.path().to_str().unwrap();
        let ended = run([&["serve", "--http-listen=127.0.0.1:0", "--data-dir", data], options].concat());
        assert!(ended.code == 1 && ended.stderr.contains(expected), "{options:?}: {}", ended.stderr);
    }
}

#[test]
fn without_a_worker_a_continuous_inquiry_is_no_longer_verified_and_says_why() {
    let cluster = members(1);
    let worker = Worker::start(&cluster, "only", &[]);
    let manifest = "instruments: [{ type: thermal, probeInterval: 300ms, parameters: { baseline: 5, accuracy: 0.3 } }]\n\
                    requirements: [{ quantity: temperature, min: -20, max: 30 }]";
    let id = submit(&cluster, &worker, manifest);
    let finding = || shown(&cluster, &id)["interim"]["finding"].clone();
    let is_silent = |finding: &Value| finding["silent"][0].is_object();
    cluster.until("readings", || Some(finding()).filter(|one| one.is_object() && !is_silent(one)));
    worker.stop();
    // A silence counts from the start of the last call, and so begins a moment before the gap after its reading.
    cluster.until("the silence and the gap", || {
        Some(finding()).filter(|one| is_silent(one) && one["verdict"] == "INCONCLUSIVE")
    });
    cluster.until("the reason", || {
        shown(&cluster, &id)["message"].to_string().contains("no host takes steps").then_some(())
    });
}

#[test]
fn a_step_on_a_worker_gets_the_reading_of_an_earlier_step() {
    let cluster = members(1);
    let worker = Worker::start(&cluster, "w", &[]);
    let bench = Bench::new();
    bench.with(|state| (state.is_on, state.volts) = (true, 2.5));
    cluster.run(0, ["tenant", "set", "default", "--allow-tcp", "127.0.0.1:*"]);
    let protocol = r#"protocol: { type: sequential, phases: [{ name: p, steps: [
      { name: read, type: measurement, instrument: meter, expect: { voltage: { max: 3 } } },
      { name: trim, type: diagnostic, instrument: supply, parameters: { commands: ["TRIM {{read.voltage}}"] } } ] }] }"#;
    submit(&cluster, &worker, &(bench.instruments() + protocol));
    bench.until("trimmed", |state| state.commands.iter().any(|command| command == "TRIM 2.5"));
}
