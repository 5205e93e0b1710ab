//! A host behind an nginx that has its default settings.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_tests::peers::{Peer, free_port, start, wait_for};
use inquisitor_tests::server::{Server, ended};
use inquisitor_tests::{Ended, Need, needs, repository};
use serde_json::json;

use crate::bench::simulator::device;
use crate::fridge::{document, submit, succeeded};

struct Proxy<'a> {
    host: &'a Server,
    port: u16,
    _nginx: Peer,
}

impl<'a> Proxy<'a> {
    fn start(host: &'a Server) -> Self {
        let port = free_port();
        let folder = host.folder().display();
        let mut paths = String::new();
        for kind in ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"] {
            paths += &format!("{kind}_temp_path {folder}/{kind};");
        }
        let server =
            format!("server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass {}; }} }}", host.url());
        let settings = format!(
            "daemon off; master_process off; pid {folder}/nginx.pid; events {{}} http {{ access_log off; {paths} {server} }}"
        );
        let mut nginx = std::process::Command::new(Need::Nginx.program());
        let nginx = start(nginx.args(["-e", "stderr", "-c"]).arg(host.file("nginx.conf", &settings)));
        wait_for(port);
        Self { host, port, _nginx: nginx }
    }

    fn run(&self, arguments: &[&str]) -> Ended {
        ended(
            self.host
                .client()
                .env("INQUISITOR_SERVER", format!("http://127.0.0.1:{}", self.port))
                .args(arguments),
        )
    }

    fn push(&self, component: &[u8]) -> Ended {
        let file = self.host.folder().join("plugin.wasm");
        std::fs::write(&file, component).unwrap();
        self.run(&["plugin", "push", file.to_str().unwrap()])
    }
}

/// Replaces a word in a component, except in the names of interfaces.
fn replace(component: &mut [u8], from: &str, to: &str) {
    for start in 1..component.len() {
        if component[start..].starts_with(from.as_bytes()) && !b"@:-".contains(&component[start - 1]) {
            component[start..start + to.len()].copy_from_slice(to.as_bytes());
        }
    }
}

#[test]
fn a_refusal_of_the_proxy_names_its_setting() {
    needs(&[Need::Nginx]);
    let host = Server::start();
    let mut component = std::fs::read(repository().join("plugins/built/scpi.wasm")).unwrap();
    // A custom section of 2 MiB with an empty name.
    component.extend([0, 0x80, 0x80, 0x80, 1]);
    component.resize(component.len() + (2 << 20), 0);
    let refused = Proxy::start(&host).push(&component).stderr;
    assert!(refused.contains("client_max_body_size") && !refused.contains('<'), "{refused}");
}

#[test]
#[ignore = "slow: a request must outlast the 60 seconds that nginx waits"]
fn a_long_rollout_is_reported_through_the_proxy() {
    needs(&[Need::Nginx]);
    let host = Server::start();
    let proxy = Proxy::start(&host);
    let is_plugged_in = Arc::new(AtomicBool::new(true));
    let answers = is_plugged_in.clone();
    let address = device(move |_| answers.load(Ordering::SeqCst).then(|| "5.0".to_owned()));
    succeeded(proxy.run(&["tenant", "set", "default", "--allow-tcp", &address]));
    let shipped = document(&host, "/v1/plugins/scpi");
    let push = |version: &str| {
        let mut component = std::fs::read(repository().join("plugins/built/scpi.wasm")).unwrap();
        replace(&mut component, "scpi", "mine");
        replace(&mut component, shipped["version"].as_str().unwrap(), version);
        succeeded(proxy.push(&component));
    };
    push("8.0.0");
    let query = json!({ "ask": "READ?", "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 });
    let parameters = json!({ "address": address, "queries": [query] });
    let probe = json!({ "type": "mine", "probeInterval": "1min", "parameters": parameters, "capabilities": { "tcp": [address] } });
    let id = submit(&host, &json!({ "id": "fridge", "instruments": [probe] }).to_string(), &[]);
    host.until("a round", || proxy.run(&["inquiry", "logs", &id, "execution/mine"]).stdout.find("completed"));

    // After one failed round, the rollout waits for a second.
    push("9.0.0");
    is_plugged_in.store(false, Ordering::SeqCst);
    let rollout = proxy.run(&["plugin", "rollout", "mine@9.0.0"]);
    assert!(rollout.stdout.contains("fridge") && rollout.stderr.contains("9.0.0"), "{}", rollout.stderr);
}
