//! A watch keeps its connections from round to round, and across edits.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Result, Write as _};
use std::net::TcpStream;
use std::sync::Mutex;

use inquisitor_tests::server::Server;
use serde_json::{Value, json};

use crate::devices::device;
use crate::fridge::{json, submit, succeeded};
use crate::series::column;

fn watch(server: &Server, instruments: &[Value], options: &[&str]) {
    submit(server, &json!({ "id": "lab", "instruments": instruments }).to_string(), options);
}

/// The values of an instrument, once there are enough.
fn values(server: &Server, instrument: &str, is_enough: impl Fn(&[f64]) -> bool) -> Vec<f64> {
    server.until("more readings", || {
        let table =
            server.ask("GET", &format!("/v1/inquiries/lab/periods/1h..@{instrument}/readings"), b"")?;
        let values = Vec::from_iter(
            column(str::from_utf8(&table).unwrap(), "value").iter().map(|value| value.parse().unwrap()),
        );
        is_enough(&values).then_some(values)
    })
}

#[test]
fn an_edit_connects_again_only_to_the_instrument_that_it_changes() {
    // Each connection counts from 1.
    let new_meter = || {
        device(|stream| {
            let mut count = 0;
            BufReader::new(stream.try_clone()?).lines().try_for_each(|query| {
                let answer = if query? == "*IDN?" {
                    0
                } else {
                    count += 1;
                    count
                };
                stream.write_all(format!("{answer}\n").as_bytes())
            })
        })
    };
    let addresses = BTreeMap::from(["kept", "changed", "added"].map(|id| (id, new_meter())));
    let meter = |id: &str, ask: &str| {
        let address = &addresses[id];
        let parameters = json!({ "address": address, "error_query": "", "queries": [{ "ask": ask, "quantity": id, "unit": "1" }] });
        json!({ "id": id, "type": "scpi", "probeInterval": "200ms", "capabilities": { "tcp": [address] }, "parameters": parameters })
    };
    let server = Server::start();
    succeeded(server.run(["tenant", "set", "default", "--allow-tcp", "127.0.0.1:*"]));
    watch(&server, &[meter("kept", "READ?"), meter("changed", "READ?")], &[]);
    values(&server, "changed", |values| values.len() > 2);
    watch(
        &server,
        &[meter("added", "READ?"), meter("changed", "MEAS?"), meter("kept", "READ?")],
        &["--replace"],
    );
    values(&server, "added", |values| values.len() > 2);
    values(&server, "changed", |values| values[1..].contains(&1.0));
    let kept = values(&server, "kept", |values| values.len() > 6);
    assert!(kept.is_sorted_by(|a, b| a + 1.0 == *b), "{kept:?}");
}

/// Answers up to `most` requests with their number in this connection, and ends the connection at the next request.
fn count_requests(stream: &mut TcpStream, most: usize) -> Result<()> {
    let ends = BufReader::new(stream.try_clone()?).lines().map_while(Result::ok).filter(String::is_empty);
    ends.zip(1..=most).try_for_each(|(_, count)| {
        let body = json!({ "n": count, "at": "2026-01-01T00:00:00Z", "same": 7 }).to_string();
        stream
            .write_all(format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{body}", body.len()).as_bytes())
    })
}

fn poller(id: &str, address: &str) -> Value {
    let parameters = json!({ "url": format!("http://{address}/{id}"), "values": [{ "value": "/n", "quantity": "n", "unit": "1" }] });
    json!({ "id": id, "type": "json", "probeInterval": "200ms", "capabilities": { "http": [address] }, "parameters": parameters })
}

fn host_for(address: &str) -> Server {
    let server = Server::start();
    succeeded(server.run(["tenant", "set", "default", "--allow-http", address]));
    server
}

fn assert_no_failure(server: &Server) {
    let metrics = String::from_utf8(server.ask("GET", "/metrics", b"").unwrap()).unwrap();
    let calls = Vec::from_iter(
        metrics.lines().filter(|line| line.starts_with("inquisitor_instrument_executions_total")),
    );
    assert!(
        !calls.is_empty() && calls.iter().all(|line| line.contains("completed") || line.ends_with(" 0")),
        "{calls:#?}"
    );
}

#[test]
fn polls_share_a_connection_and_do_not_fail_when_the_server_ends_it() {
    let address = device(|stream| count_requests(stream, 3));
    let server = host_for(&address);
    watch(&server, &[poller("a", &address)], &[]);
    values(&server, "a", |values| values.windows(4).any(|four| four == [1.0, 2.0, 3.0, 1.0]));
    assert_no_failure(&server);
}

#[test]
fn a_server_that_answers_one_client_at_a_time_is_not_kept_occupied() {
    let only = Mutex::new(());
    let address = device(move |stream| {
        let _only = only.lock();
        count_requests(stream, usize::MAX)
    });
    let server = host_for(&address);
    watch(&server, &[poller("a", &address), poller("b", &address)], &[]);
    for id in ["a", "b"] {
        assert_eq!(values(&server, id, |values| values.len() > 4)[..5], [1.0; 5]);
    }
    assert_no_failure(&server);
}

#[test]
fn an_instrument_remembers_across_an_edit_which_measurement_it_has_reported() {
    let address = device(|stream| count_requests(stream, usize::MAX));
    let (server, mut dated) = (host_for(&address), poller("dated", &address));
    dated["parameters"]["values"]
        .as_array_mut()
        .unwrap()
        .push(json!({ "value": "/same", "time": "/at", "quantity": "same", "unit": "1" }));
    let reported = |instrument: &str| {
        let readings = server.until("readings", || {
            let all = json(&server, "inquiry readings lab").as_array().cloned()?;
            (all.iter().filter(|reading| reading["instrument"] == instrument).count() > 5).then_some(all)
        });
        readings.iter().filter(|reading| reading["quantity"] == "same").count()
    };
    watch(&server, &[dated.clone()], &[]);
    assert_eq!(reported("dated"), 1);
    watch(&server, &[dated, poller("added", &address)], &["--replace"]);
    assert_eq!(reported("added"), 1);
}
