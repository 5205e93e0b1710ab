//! The tutorial on wireless sensors, and each sender of its table. The messages have the shapes that the makers document.

use std::process::Command;

use inquisitor_tests::peers::free_port;
use inquisitor_tests::{Need, needs, repository};
use serde_json::{Value, json};

use super::site::Site;
use crate::devices::mosquitto;
use crate::walkthrough::Walkthrough;

const PAGE: &str = "tutorials/connect-sensors.md";

#[test]
fn connect_wireless_sensors() {
    needs(&[Need::Curl, Need::Mosquitto, Need::OpenSsl]);
    let (_broker, broker) = mosquitto();
    let host = free_port();
    let mut page =
        Walkthrough::start(PAGE, &[(":1883", format!(":{broker}")), (":8000", format!(":{host}"))]);
    page.run(&format!("export HTTP_LISTEN=127.0.0.1:{host} INQUISITOR_SERVER=http://127.0.0.1:{host}"));
    page.finish();
}

/// A sender's message with a temperature of this device, followed by an event without one.
fn messages(sender: &str, name: &str, value: f64) -> [Value; 2] {
    let now = jiff::Timestamp::now();
    let (time, second) = (now.to_string(), now.as_second());
    match sender.split(',').next().unwrap() {
        "The Things Stack" => {
            let ids = json!({ "device_id": name, "application_ids": { "application_id": "pharmacy" } });
            let uplink = json!({
                "f_port": 2, "frm_payload": "AcI=", "decoded_payload": { "temperature": value }, "received_at": time,
                "rx_metadata": [{ "gateway_ids": { "gateway_id": "roof" }, "timestamp": 2_463_457_000_u32, "rssi": -88 }],
            });
            [
                json!({ "end_device_ids": ids, "received_at": time, "uplink_message": uplink }),
                json!({ "end_device_ids": ids, "received_at": time, "join_accept": { "session_key_id": "AZk3dQ==" } }),
            ]
        }
        "ChirpStack 4" => {
            let (time, device) = (time.replace('Z', "+00:00"), json!({ "deviceName": name, "tags": {} }));
            [
                json!({ "time": time, "deviceInfo": device, "fPort": 2, "object": { "temperature": value }, "rxInfo": [{ "rssi": -88 }] }),
                json!({ "time": time, "deviceInfo": device, "devAddr": "01c4a7e2" }),
            ]
        }
        "Ruuvi Gateway" => {
            let address = if name == "store" { "D2:5A:10:7C:3E:91" } else { "F0:3B:66:21:8D:C4" };
            let tag = json!({ "rssi": -64, "timestamp": second, "dataFormat": 5, "temperature": value, "id": address });
            [json!({ address: tag }), json!({})].map(|tags| {
                json!({ "data": { "coordinates": "", "timestamp": second, "gw_mac": "E4:11:08:6B:20:5F", "tags": tags } })
            })
        }
        "Tasmota" => [
            json!({ "Time": time[..19], "DS18B20": { "Id": "00000B71C2D4", "Temperature": value }, "TempUnit": "C" }),
            json!({ "Time": time[..19], "Switch1": "ON" }),
        ],
        "Shelly" => [
            json!({ "ts": second, "temperature:0": { "id": 0, "tC": value, "tF": value * 1.8 + 32.0 } }),
            json!({ "ts": second, "mqtt": { "connected": true } }),
        ]
        .map(|params| json!({ "src": name, "dst": format!("{name}/events"), "method": "NotifyStatus", "params": params })),
        "Zigbee2MQTT" => [
            json!({ "temperature": value, "humidity": 61.5, "linkquality": 96 }),
            json!({ "battery": 87, "update": { "state": "idle" } }),
        ],
        _ => panic!("no message is known for {sender}"),
    }
}

/// Replaces a text that must be there.
fn replaced(text: &str, old: &str, new: &str) -> String {
    assert!(text.contains(old), "`{old}` is not in\n{text}");
    text.replace(old, new)
}

#[test]
fn each_sender_of_the_table_gives_the_readings_of_its_own_device() {
    needs(&[Need::Curl, Need::Mosquitto]);
    let site = Site::new(&[], &[]);
    let page = std::fs::read_to_string(repository().join("docs").join(PAGE)).unwrap();
    let manifests: Vec<&str> =
        page.split("```yaml\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    let [mqtt, webhook] = manifests[..] else { panic!("{manifests:?}") };
    assert!(manifests.iter().all(|manifest| manifest.lines().count() <= 10 && !manifest.contains("types")));
    let rows = page.lines().filter(|line| line.starts_with("| ")).skip(1);
    let rows =
        rows.map(|row| Vec::from_iter(row.split('|').skip(1).map(|cell| cell.trim().trim_matches('`'))));

    let mut inquiries = Vec::new();
    for (number, row) in rows.enumerate() {
        let [sender, filter, value, condition, ..] = row[..] else { panic!("{row:?}") };
        let (filter, id) =
            (Some(filter).filter(|filter| !filter.starts_with("none")), format!("sender-{number}"));
        let selection = |name| {
            if condition.starts_with("none") { String::new() } else { condition.replace("NAME", name) }
        };
        let changes = match filter {
            Some(filter) => vec![
                ("fridges", id.clone()),
                ("127.0.0.1:1883", site.broker.clone()),
                ("[tele/+/SENSOR]", format!("[{filter}], window: 1ms")),
                ("DS18B20.Temperature", value.to_owned()),
                ("topic.1: kitchen", selection("kitchen")),
                ("topic.1: lab", selection("lab")),
            ],
            None => vec![
                ("cold-store", id.clone()),
                ("uplink_message.decoded_payload.temperature", value.to_owned()),
                ("end_device_ids.device_id: store", selection("store")),
            ],
        };
        let manifest = if filter.is_some() { mqtt } else { webhook }.to_owned();
        let manifest = changes.iter().fold(manifest, |text, (old, new)| replaced(&text, old, new));
        inquiries.push((sender, filter, site.submit(&manifest), id));
    }
    assert_eq!(inquiries.len(), 6);

    for (sender, filter, inquiry, id) in &inquiries {
        site.until_listening(inquiry);
        for (name, value) in [("kitchen", 4.2), ("lab", 5.5), ("store", 6.1), ("oven", 180.0)] {
            for message in messages(sender, name, value).map(|message| message.to_string()) {
                if let Some(filter) = filter {
                    let url = format!("mqtt://{}/{}", site.broker, filter.replace('+', name));
                    assert!(
                        Command::new("curl").args(["-s", &url, "-d", &message]).status().unwrap().success()
                    );
                } else {
                    let answer = site.post(&format!("/v1/manifests/{id}/rows"), "application/json", &message);
                    assert_eq!(answer.status, 200, "{sender}: {}", answer.json());
                }
            }
        }
        site.cancel(inquiry);
    }
    for (sender, filter, inquiry, _) in &inquiries {
        let (finding, readings) = site.result(inquiry);
        let mut readings =
            Vec::from_iter(readings.iter().map(|one| format!("{} {}", one["instrument"], one["value"])));
        readings.sort();
        let expected: &[&str] =
            if filter.is_some() { &[r#""kitchen" 4.2"#, r#""lab" 5.5"#] } else { &[r#""store" 6.1"#] };
        assert_eq!(readings, expected, "{sender}: {finding:#}");
        assert_eq!(finding["verdict"], "VERIFIED", "{sender}: {finding:#}");
    }
}
