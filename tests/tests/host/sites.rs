//! A site reaches its centre by HTTPS, through Squid. `tests/worlds/test_sites.py` has outages and clocks.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use inquisitor_tests::peers::Peer;
use inquisitor_tests::server::API_KEY;
use inquisitor_tests::{Need, inquisitor, needs, peers, plugin, polling};
use serde_json::Value;

/// Only the proxy knows where this name leads.
const CENTRE: &str = "centre.invalid";

/// Starts a proxy that asks for a login, and tunnels only to the centre's port. Returns it with its own port.
fn squid(folder: &Path, centre_port: u16) -> (Peer, u16) {
    let port = peers::free_port();
    // As root, Squid runs as another user.
    std::fs::set_permissions(folder, std::fs::Permissions::from_mode(0o755)).unwrap();
    let hosts = folder.join("hosts");
    std::fs::write(&hosts, format!("127.0.0.1 {CENTRE}\n")).unwrap();
    let config = format!(
        "http_port 127.0.0.1:{port}
hosts_file {}
dns_nameservers 127.0.0.1
auth_param basic program /usr/lib/squid/basic_fake_auth
acl signed_in proxy_auth ada
acl centre port {centre_port}
http_access allow CONNECT centre signed_in
http_access deny all
visible_hostname localhost
pid_filename none
access_log none
cache_log /dev/null
cache deny all
pinger_enable off
",
        hosts.display()
    );
    std::fs::write(folder.join("squid.conf"), config).unwrap();
    let process =
        peers::start(Command::new("/usr/sbin/squid").args(["-N", "-f"]).arg(folder.join("squid.conf")));
    peers::wait_for(port);
    (process, port)
}

#[test]
fn a_site_joins_a_centre_that_it_trusts_through_a_proxy_and_fetches_its_plugin() {
    needs(&[Need::Squid]);
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str| folder.path().join(name);
    let issued = rcgen::generate_simple_self_signed([CENTRE.to_owned(), "localhost".to_owned()]).unwrap();
    std::fs::write(file("certificate"), issued.cert.pem()).unwrap();
    std::fs::write(file("key"), issued.signing_key.serialize_pem()).unwrap();
    let port = peers::free_port();
    let _centre = peers::start(
        inquisitor()
            .args([
                "serve",
                &format!("--http-listen=127.0.0.1:{port}"),
                &format!("--external-url=https://{CENTRE}:{port}"),
            ])
            .arg("--plugin")
            .arg(plugin("thermal-probe"))
            .env("API_KEY", API_KEY)
            .env("DATA_DIR", file("centre"))
            .env("HTTP_TLS_CERT", file("certificate"))
            .env("HTTP_TLS_KEY", file("key")),
    );
    let ask = |arguments: &[&str]| {
        let mut command = inquisitor();
        command.args(arguments).args(["-o", "json", &format!("--server=https://localhost:{port}")]);
        let output = command
            .env("INQUISITOR_KEY", API_KEY)
            .env("INQUISITOR_CA_FILE", file("certificate"))
            .output()
            .unwrap();
        output.status.success().then(|| serde_json::from_slice::<Value>(&output.stdout).unwrap())
    };
    peers::wait_for(port);
    let invitation = polling::patiently(|| ask(&["site", "add", "north"])).unwrap();

    let watch = "{ id: room, site: north, instruments: [{ type: thermal-probe, probeInterval: 1s }] }";
    std::fs::write(file("room.yaml"), watch).unwrap();
    polling::patiently(|| ask(&["submit", file("room.yaml").to_str().unwrap()])).unwrap();

    let mut site = inquisitor();
    site.args(["serve", "--http-listen=127.0.0.1:0", "--join", invitation["join"].as_str().unwrap()]);
    std::fs::create_dir(file("no plugins")).unwrap();
    site.arg("--plugin-dir").arg(file("no plugins"));
    site.env("DATA_DIR", file("site")).env("NO_PROXY", "").env("no_proxy", "");
    site.arg("--config").arg(file("site.toml"));
    let (_squid, proxy_port) = squid(folder.path(), port);
    let configure = |text: &str| std::fs::write(file("site.toml"), text).unwrap();
    let with_login = format!("https-proxy = 'http://ada:p%2Fw@127.0.0.1:{proxy_port}'\n");
    for (config, told) in [
        (
            format!("https-proxy = 'http://ada:p/w@127.0.0.1:{proxy_port}'"),
            "the proxy's address (https-proxy) cannot be read",
        ),
        (format!("https-proxy = 'http://127.0.0.1:{proxy_port}'"), "proxy authorization required"),
        (with_login.clone(), "ssl-cert-file"),
    ] {
        configure(&config);
        let refused = String::from_utf8(site.output().unwrap().stderr).unwrap();
        assert!(refused.contains(told) && !refused.contains("p/w"), "{refused}");
    }

    configure(&format!("{with_login}ssl-cert-file = '{}'", file("certificate").display()));
    let _site = peers::start(&mut site);
    polling::until("a reading", || {
        ask(&["inquiry", "readings", "room"]).is_some_and(|page| page[0].is_object())
    });
    assert_eq!(ask(&["site", "list"]).unwrap()["items"][0]["state"], "connected");
    let manifest = std::fs::read_dir(file("site/site/watches")).unwrap().next().unwrap().unwrap().path();
    assert!(std::fs::read_to_string(manifest).unwrap().contains("thermal-probe@sha256:"));
}
