//! A site reaches its centre by HTTPS, through a proxy. `tests/worlds/test_sites.py` has outages and clocks.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};

use inquisitor_tests::server::API_KEY;
use inquisitor_tests::{inquisitor, peers, plugin, polling};
use serde_json::Value;

/// Only the proxy knows where this name leads.
const CENTRE: &str = "centre.invalid";

/// Starts a proxy that tunnels to the centre's port, and returns its URL.
fn proxy(port: u16) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut near in listener.incoming().flatten() {
            let head = Vec::from_iter(
                BufReader::new(&near).lines().map_while(Result::ok).take_while(|line| !line.is_empty()),
            );
            assert_eq!(head[0], format!("CONNECT {CENTRE}:443 HTTP/1.1"));
            let far = TcpStream::connect(("127.0.0.1", port)).unwrap();
            near.write_all(b"HTTP/1.1 200 OK\r\n\r\n").unwrap();
            for (mut from, mut to) in [(near.try_clone().unwrap(), far.try_clone().unwrap()), (far, near)] {
                std::thread::spawn(move || {
                    let _ = std::io::copy(&mut from, &mut to);
                    let _ = to.shutdown(Shutdown::Both);
                });
            }
        }
    });
    url
}

#[test]
fn a_site_joins_a_centre_that_it_trusts_through_a_proxy_and_fetches_its_plugin() {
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
                &format!("--external-url=https://{CENTRE}"),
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
    site.env("DATA_DIR", file("site"))
        .env("HTTPS_PROXY", proxy(port))
        .env("NO_PROXY", "")
        .env("no_proxy", "");
    let refused = String::from_utf8(site.output().unwrap().stderr).unwrap();
    assert!(
        refused.contains("cannot join https://centre.invalid/") && refused.contains("SSL_CERT_FILE"),
        "{refused}"
    );

    let _site = peers::start(site.env("SSL_CERT_FILE", file("certificate")));
    polling::until("a reading", || {
        ask(&["inquiry", "readings", "room"]).is_some_and(|page| page[0].is_object())
    });
    assert_eq!(ask(&["site", "list"]).unwrap()["items"][0]["state"], "connected");
    let manifest = std::fs::read_dir(file("site/site/watches")).unwrap().next().unwrap().unwrap().path();
    assert!(std::fs::read_to_string(manifest).unwrap().contains("thermal-probe@sha256:"));
}
