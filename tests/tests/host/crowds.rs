//! Many sensors, watches and alarms at once. Each one that is accepted runs, and one neighbour's trouble costs the others
//! nothing.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Barrier, Mutex};

use inquisitor_tests::history::request;
use inquisitor_tests::server::{LONG_TIMEOUT, LONG_WALL, Server};
use inquisitor_tests::{Need, needs};
use serde_json::{Value, json};

use crate::devices::{device, mosquitto};
use crate::fridge::{document, push, submit, succeeded};
use crate::hook::host_that_reaches;
use crate::mqtt::{old_front, send};
use crate::relay::Relay;
use crate::series::text;

fn manifest(id: &str, instruments: impl IntoIterator<Item = Value>) -> Value {
    let limits = json!({ "quantity": "temperature", "unit": "Cel", "max": 8, "of": "each_instrument", "max_gap": "1h" });
    json!({ "id": id, "instruments": Vec::from_iter(instruments), "requirements": [limits], "limits": { "wall": LONG_WALL } })
}

/// A sensor that takes the rows with its id from a source.
fn sensor(id: &str, source: &Value, every: &str) -> Value {
    let parameters =
        json!({ "value": "temperature", "unit": "Cel", "accuracy": 0.1, "where": { "sensor": id } });
    json!({ "id": id, "type": "table", "probeInterval": every, "source": source, "parameters": parameters })
}

fn pushed() -> Value {
    json!({ "type": "push", "parameters": { "types": { "sensor": "text", "temperature": "number" } } })
}

fn subscription(address: &str, topic: &str) -> Value {
    let types = json!({ "sensor": "text", "temperature": "number" });
    let parameters = json!({ "topics": [topic], "window": "1ms", "types": types });
    json!({ "type": "stream", "url": format!("mqtt://{address}"), "parameters": parameters })
}

fn report(broker: &str, sensor: &str, temperature: f64) {
    let message = json!({ "sensor": sensor, "temperature": temperature }).to_string();
    send(broker, &format!("fridges/{sensor}"), &[], &[&message]);
}

fn host_with_tcp(options: &[&str]) -> Server {
    let host = Server::with(options);
    succeeded(host.run(["tenant", "set", "default", "--allow-tcp", "127.0.0.1:*"]));
    host
}

fn until_each_step_has_run(host: &Server, id: &str) {
    host.until("a round of each step", || {
        let inquiry = document(host, &format!("/v1/inquiries/{id}"));
        let steps = inquiry["step_details"].as_array()?;
        steps.iter().all(|step| step["round"].as_u64() > Some(0)).then_some(())
    });
}

/// Waits until these sensors have an alarm for warmth, and no other one has an alarm.
fn until_alarms_of(host: &Server, sensors: &[String]) {
    let alarms = host.until("the alarms", || {
        let alarms = document(host, "/v1/alarms?limit=500")["items"].take();
        (alarms.as_array()?.len() >= sensors.len()).then_some(alarms)
    });
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let found =
        alarms.as_array().unwrap().iter().map(|alarm| (text(&alarm["subject"]), text(&alarm["cause"])));
    let wanted = sensors.iter().map(|sensor| (sensor.clone(), "above".to_owned()));
    assert_eq!(BTreeSet::from_iter(found), BTreeSet::from_iter(wanted));
}

/// Ends a watch. Returns the number of readings of each instrument, and checks that nothing was lost.
fn final_readings(host: &Server, id: &str) -> Vec<u64> {
    succeeded(host.run(["inquiry", "cancel", id]));
    host.until("the end", || {
        (document(host, &format!("/v1/inquiries/{id}"))["status"] != "running").then_some(())
    });
    let finding = document(host, &format!("/v1/inquiries/{id}/findings"))["finding"].take();
    assert_eq!(finding["losses"].as_array().map_or(0, Vec::len), 0, "{:#}", finding["losses"]);
    finding["instruments"].as_array().unwrap().iter().map(|one| one["readings"].as_u64().unwrap()).collect()
}

#[test]
fn the_sensors_of_a_broker_share_one_connection_by_their_own_topics_and_by_a_wildcard() {
    needs(&[Need::Mosquitto]);
    let (_broker, port) = mosquitto();
    let broker = format!("127.0.0.1:{port}");
    let relay = Relay::to(&broker);
    let host = host_with_tcp(&["--max-memory=512MiB"]);
    let ids = Vec::from_iter((0..120).map(|number| format!("s{number}")));
    let (own, wild) = ids.split_at(100);
    let by_topic =
        own.iter().map(|id| sensor(id, &subscription(&relay.address, &format!("fridges/{id}")), "5s"));
    let by_wildcard = wild.iter().map(|id| sensor(id, &subscription(&relay.address, "fridges/+"), "5s"));
    let watches = [manifest("own", by_topic), manifest("wild", by_wildcard)]
        .map(|manifest| submit(&host, &manifest.to_string(), &[]));
    watches.iter().for_each(|id| until_each_step_has_run(&host, id));

    ids.iter().for_each(|id| report(&broker, id, 12.0));
    until_alarms_of(&host, &ids);
    assert_eq!(relay.clients(), 1);
    assert_eq!(watches.map(|id| final_readings(&host, &id)).concat(), [1; 120]);
}

#[test]
fn each_watch_of_a_shared_session_gets_what_the_broker_kept_during_a_restart() {
    needs(&[Need::Mosquitto]);
    let (_broker, port) = mosquitto();
    let broker = format!("127.0.0.1:{port}");
    // Without the subscription ids of MQTT 5, a message that two filters match may arrive twice.
    for address in [broker.clone(), old_front(port)] {
        let host = host_with_tcp(&[]);
        let filters =
            [("a", "fridges/a"), ("b", "fridges/b"), ("c", "fridges/+"), ("ended", "fridges/ended")];
        let [a, b, c, ended] = filters.map(|(id, topic)| {
            let watch = manifest(id, [sensor(id, &subscription(&address, topic), "200ms")]);
            let id = submit(&host, &watch.to_string(), &[]);
            until_each_step_has_run(&host, &id);
            id
        });
        assert_eq!(final_readings(&host, &ended), [0]);

        // Only a message shows that its publisher asks the broker to keep it.
        let sensors = ["a", "b", "c"].map(str::to_owned);
        sensors.iter().for_each(|id| report(&broker, id, 5.0));
        let folder = host.stop("TERM");
        sensors.iter().for_each(|id| report(&broker, id, 12.0));
        let host = Server::on(folder, &[]);
        until_alarms_of(&host, &sensors);
        assert_eq!([a, b, c].map(|id| final_readings(&host, &id)).concat(), [2; 3], "{address}");
    }
}

#[test]
fn devices_that_hang_take_no_slot_from_one_that_answers() {
    const HANGING: usize = 12;
    let asked = Arc::new(AtomicUsize::new(0));
    let meter = |id: String, answers: bool| {
        let asked = asked.clone();
        let address = device(move |stream| {
            for _ in BufReader::new(stream.try_clone()?).lines() {
                if !answers {
                    asked.fetch_add(1, Ordering::Relaxed);
                } else if asked.load(Ordering::Relaxed) < HANGING {
                    stream.write_all(b"5.0\n")?;
                } else {
                    stream.write_all(b"12.0\n")?;
                }
            }
            Ok(())
        });
        let query = json!({ "ask": "READ?", "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 });
        let parameters =
            json!({ "address": address, "error_query": "", "timeout": LONG_TIMEOUT, "queries": [query] });
        json!({ "id": id, "type": "scpi", "probeInterval": "500ms", "parameters": parameters, "capabilities": { "tcp": [address] } })
    };
    let host = host_with_tcp(&["--max-steps=4"]);
    let meters = (0..HANGING).map(|number| meter(format!("hanging-{number}"), false));
    submit(&host, &manifest("room", meters.chain([meter("healthy".to_owned(), true)])).to_string(), &[]);
    until_alarms_of(&host, &["healthy".to_owned()]);
    assert_eq!(asked.load(Ordering::Relaxed), HANGING, "no poll has timed out");
}

#[test]
fn apis_that_hang_take_no_memory_from_one_that_answers() {
    const HANGING: usize = 24;
    let waiting = Arc::new(AtomicUsize::new(0));
    let api = |id: String, answers: bool| {
        let waiting = waiting.clone();
        let address = device(move |stream| {
            let mut lines = BufReader::new(stream.try_clone()?).lines().map_while(Result::ok);
            if !answers {
                waiting.fetch_add(1, Ordering::Relaxed);
                lines.for_each(drop);
                waiting.fetch_sub(1, Ordering::Relaxed);
                return Ok(());
            }
            lines.find(String::is_empty);
            let temperature = if waiting.load(Ordering::Relaxed) < HANGING { 5.0 } else { 12.0 };
            let body = json!([{ "sensor": "healthy", "temperature": temperature }]).to_string();
            write!(
                stream,
                "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
                body.len()
            )
        });
        sensor(&id, &json!({ "type": "api", "url": format!("http://{address}/") }), "500ms")
    };
    let host = Server::with(&["--max-memory=256MiB"]);
    succeeded(host.run(["tenant", "set", "default", "--allow-http", "127.0.0.1:*"]));
    let hanging = (0..HANGING).map(|number| api(format!("hanging-{number}"), false));
    submit(&host, &manifest("room", hanging.chain([api("healthy".to_owned(), true)])).to_string(), &[]);
    until_alarms_of(&host, &["healthy".to_owned()]);
}

#[test]
fn a_slow_webhook_gets_several_notices_at_once_and_those_of_one_alarm_in_order() {
    const SENSORS: usize = 8;
    let received = Arc::new(Mutex::new(Vec::new()));
    let address = device({
        let received = received.clone();
        // No notice is accepted before all alarms are under way.
        let all_opened = Barrier::new(SENSORS);
        move |stream| {
            let notice = read_json(stream)?;
            if notice["type"] == "alarm.opened" {
                all_opened.wait();
            }
            received.lock().unwrap().push(notice);
            stream.write_all(b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n")
        }
    });
    let host = host_that_reaches(&address);
    let ids = Vec::from_iter((0..SENSORS).map(|number| format!("s{number}")));
    let mut watch = manifest("room", ids.iter().map(|id| sensor(id, &pushed(), "200ms")));
    watch["alarms"] = json!({ "notify": [{ "type": "webhook", "url": format!("http://{address}/") }] });
    let id = submit(&host, &watch.to_string(), &[]);
    for temperature in [12.0, 5.0] {
        let rows = ids.iter().map(|id| json!({ "sensor": id, "temperature": temperature }));
        push(&host, &id, &rows.collect());
        until_alarms_of(&host, &ids);
    }

    let notices = host.until("all notices", || {
        Some(received.lock().unwrap().clone()).filter(|notices| notices.len() == 2 * SENSORS)
    });
    for id in &ids {
        let own = notices.iter().filter(|notice| notice["data"]["subject"] == *id);
        assert_eq!(Vec::from_iter(own.map(|notice| &notice["type"])), ["alarm.opened", "alarm.closed"]);
    }
}

fn read_json(stream: &TcpStream) -> std::io::Result<Value> {
    let mut reader = BufReader::new(stream);
    let head =
        Vec::from_iter(reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()));
    let length =
        head.iter().find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
    Ok(serde_json::from_reader(reader.take(length.unwrap_or(0)))?)
}

#[test]
fn a_watch_that_does_not_fit_is_refused_with_the_setting_that_helps() {
    let host = Server::with(&["--max-memory=256MiB"]);
    let watch = |number: usize| {
        let sensors = (0..100).map(|number| sensor(&format!("s{number}"), &pushed(), "1h"));
        manifest(&format!("room-{number}"), sensors).to_string()
    };
    let try_submit = |number: usize| request(&host, "POST", "/v1/inquiries", watch(number).as_bytes());
    let (accepted, refusal) =
        (0..100).map(|number| (number, try_submit(number))).find(|(_, answer)| !answer.is_good()).unwrap();
    assert!(accepted >= 2, "{}", refusal.json());
    assert_eq!(refusal.json()["errors"][0]["rule"], "watches", "{}", refusal.json());
    assert_eq!(refusal.json()["remedies"][0]["command"], "inquisitor serve --max-memory SIZE");

    let edited = submit(&host, &watch(0).replace("\"max\":8", "\"max\":8.5"), &["--replace"]);
    succeeded(host.run(["inquiry", "cancel", &edited]));
    assert!(try_submit(accepted).is_good());
}

#[test]
fn a_series_of_edits_leaves_no_queue_of_revisions_before_an_alarm() {
    let host = Server::start();
    let mut watch = manifest("room", [sensor("s0", &pushed(), "1s")]);
    submit(&host, &watch.to_string(), &[]);
    for limit in 9..20 {
        watch["requirements"][0]["max"] = json!(limit);
        let edited = request(&host, "POST", "/v1/inquiries?replace=true", watch.to_string().as_bytes());
        assert!(edited.is_good(), "{}", edited.json());
        let running = document(&host, "/v1/inquiries?state=running");
        assert!(running["items"].as_array().unwrap().len() <= 2, "{running}");
    }
}

#[test]
fn the_lists_of_many_watches_show_present_values_although_no_state_has_changed() {
    let host = Server::start();
    for number in 0..60 {
        let every = if number == 0 { "1s" } else { "1h" };
        let watch = manifest(&format!("room-{number}"), [sensor("s0", &pushed(), every)]);
        assert!(request(&host, "POST", "/v1/inquiries", watch.to_string().as_bytes()).is_good());
    }
    for (value, page) in [(3.1, "/sensors"), (4.2, "/sensors"), (5.3, "/?sort=name")] {
        let row = json!({ "sensor": "s0", "temperature": value }).to_string();
        assert!(request(&host, "POST", "/v1/manifests/room-0/rows", row.as_bytes()).is_good());
        host.until(page, || text(&host, page).contains(&format!(">{value}")).then_some(()));
    }
}
