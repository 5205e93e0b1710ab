//! Changes of a tenant's policy while its watches run.

use inquisitor_tests::server::Server;

use crate::fridge::{FRIDGE, json, submit, succeeded};
use crate::hook::{Hook, OK};

#[test]
fn a_policy_cannot_forbid_what_a_running_watch_uses() {
    let server = Server::start();
    let hook = Hook::start(OK);
    let set = |options: &[&str]| server.run(["tenant", "set", "default"].iter().chain(options));
    succeeded(set(&["--allow-http", &hook.address, "--allow-tcp", &hook.address]));
    let alarms =
        format!("alarms: {{ notify: [{{ type: webhook, url: 'http://{}/team' }}] }}\n", hook.address);
    let id = submit(&server, &format!("{FRIDGE}{alarms}"), &[]);

    for narrowed in [["--allow-http", "127.0.0.1:1"], ["--plugins", "thermal"]] {
        let refused = set(&narrowed);
        assert!(refused.code == 1 && refused.stderr.contains("`fridge`"), "{refused:?}");
    }
    succeeded(set(&["--allow-tcp", "127.0.0.1:1"]));
    succeeded(server.run(["inquiry", "cancel", &id]));
    server.until("the end", || (json(&server, "inquiry show fridge")["status"] != "running").then_some(()));
    succeeded(set(&["--allow-http", "127.0.0.1:1"]));
}
