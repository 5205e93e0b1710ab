//! A member that has only the variables of plain Kubernetes manifests. `tests/deployment` runs them in a real Kubernetes.

use std::process::Stdio;

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::http::{Answer, Request, ask};
use inquisitor_tests::inquisitor;
use inquisitor_tests::peers::free_port;
use inquisitor_tests::server::PATIENCE;

/// The first answer of `/ready` after the plugins are loaded that passes the test, and the log until then.
fn probe(options: &[&str], passes: impl Fn(&Answer) -> bool) -> (Answer, String) {
    let folder = Cluster::prepare(0);
    let path = |name: &str| folder.folder().join(name);
    let raft = format!("127.0.0.1:{}", free_port());
    // With no attempts, the resolver fails without asking a name server.
    let mut pod = inquisitor()
        .args(["serve", "--http-listen", "127.0.0.1:0", "--raft-listen", &raft, "--plugin-dir"])
        .arg(folder.folder())
        .args(options)
        .env("RAFT_PEERS", format!("pod-0={raft},pod-1.invalid:4321,pod-2.invalid:4321"))
        .env("RES_OPTIONS", "attempts:0")
        .envs([("POD_NAME", "pod-0"), ("CLUSTER_SECRET", "the-secret-of-these-pods")])
        .envs([("DATA_DIR", path("data")), ("ADDRESS_FILE", path("address"))])
        .stdout(Stdio::null())
        .stderr(std::fs::File::create(path("log")).unwrap())
        .spawn()
        .unwrap();
    let log = || std::fs::read_to_string(path("log")).unwrap();
    let waited = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        folder.until("an answer of /ready", || {
            let url = std::fs::read_to_string(path("address")).ok()?;
            let answer = ask(url.trim().strip_prefix("http://")?, &Request::get("/ready"), PATIENCE).ok()?;
            (log().contains("reasons") && passes(&answer)).then_some(answer)
        })
    }));
    pod.kill().and_then(|()| pod.wait()).unwrap();
    (waited.unwrap_or_else(|_| panic!("{}", log())), log())
}

#[test]
fn the_first_pod_passes_its_probe_so_that_its_peers_are_created() {
    let (answer, log) = probe(&[], Answer::is_good);
    assert!(
        answer.json()["waits_for_peers"].as_str().unwrap().contains("forming the cluster"),
        "{}",
        answer.json()
    );
    assert!(log.contains("too few peers exist") && !log.contains("readiness: ready"), "{log}");
}

#[test]
fn with_strict_readiness_it_does_not() {
    let (answer, log) = probe(&["--strict-readiness"], |_| true);
    assert_eq!(answer.status, 503);
    assert!(log.contains("requests should go elsewhere") && !log.contains("readiness: ready"), "{log}");
}
