//! Many meters from one entry: what Prometheus and the lists say about them is what the meters have sent.

use std::io::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::server::{API_KEY, Server};
use inquisitor_tests::{Need, needs};
use serde_json::{Value, json};

use crate::desk::Desk;
use crate::devices::{device, hear};
use crate::fridge::{document, push};
use crate::metrics::{prometheus, query};

struct Meter {
    address: String,
    is_down: Arc<AtomicBool>,
    has_lost_probe: Arc<AtomicBool>,
}

/// Starts a meter whose energy rises by `power` each second.
fn meter(power: f64) -> Meter {
    let began = Instant::now();
    let is_down = Arc::new(AtomicBool::new(false));
    let has_lost_probe = Arc::new(AtomicBool::new(false));
    let flags = [is_down.clone(), has_lost_probe.clone()];
    let address = device(move |stream| {
        let [is_down, has_lost_probe] = flags.each_ref().map(|flag| flag.load(Ordering::Relaxed));
        hear(stream)?;
        let energy = 1000.0 + power * began.elapsed().as_secs_f64();
        let mut page = json!({ "energy": energy, "power": power, "relay": true, "inlet": 20 });
        if !has_lost_probe {
            page["outlet"] = json!(30);
        }
        let status = if is_down { 503 } else { 200 };
        let body = page.to_string();
        write!(
            stream,
            "HTTP/1.1 {status} X\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        )
    });
    Meter { address, is_down, has_lost_probe }
}

fn manifest(id: &str, max_power: u32) -> String {
    format!(
        r#"id: {id}
labels: {{ building: {id} }}
instruments:
  - type: json
    targets: {id}.csv
    probeInterval: 500ms
    labels: {{ location: "{{{{location}}}}" }}
    counters: [energy]
    parameters:
      url: "http://{{{{address}}}}/"
      values:
        - {{ value: /energy, quantity: energy, unit: kWh }}
        - {{ value: /power, quantity: power, unit: W }}
        - {{ value: /relay, quantity: relay, unit: "1" }}
        - {{ value: /inlet, quantity: temperature, unit: Cel }}
        - {{ value: /outlet, quantity: temperature, unit: Cel }}
requirements:
  - {{ quantity: power, unit: W, max: {max_power}, of: each_instrument }}
"#
    )
}

fn write_watch(desk: &Desk, id: &str, meters: &[(&str, &Meter, &str)]) {
    let rows = meters.iter().map(|(id, meter, location)| format!("{id},{},{location}\n", meter.address));
    desk.write(&format!("{id}.csv"), String::from("id,address,location\n") + &String::from_iter(rows));
    desk.write(&format!("{id}.yaml"), manifest(id, 50));
}

#[test]
fn prometheus_answers_what_the_meters_have_sent_after_an_edit_a_cancellation_and_a_change_of_leader() {
    needs(&[Need::Prometheus]);
    let mut cluster = Cluster::start(3);
    let mut desk = Desk::new();
    desk.set("INQUISITOR_SERVER", format!("http://{}", cluster.address(0)));
    desk.set("INQUISITOR_KEY", API_KEY);
    let [oven, fridge, lathe, broken, annex] = [1.0, 2.0, 4.0, 8.0, 16.0].map(meter);
    let main = [
        ("oven", &oven, "kitchen"),
        ("fridge", &fridge, "kitchen"),
        ("lathe", &lathe, "workshop"),
        ("broken", &broken, "workshop"),
    ];
    write_watch(&desk, "main", &main);
    write_watch(&desk, "annex", &[("kettle", &annex, "kitchen")]);
    desk.ok("inquisitor tenant set default --allow-http '127.0.0.1:*'; inquisitor apply main.yaml; inquisitor apply annex.yaml");

    let targets = Vec::from_iter((0..3).map(|member| cluster.address(member)));
    let job = json!({ "job_name": "host", "metrics_path": "/v1/metrics", "authorization": { "credentials": API_KEY }, "static_configs": [{ "targets": targets }] });
    let config = json!({ "global": { "scrape_interval": "1s" }, "scrape_configs": [job] });
    let (_prometheus, prometheus) = prometheus(cluster.folder(), &config.to_string());
    let expect = |cluster: &Cluster, question: &str, answer: &[&str]| {
        cluster.until(question, || (query(&prometheus, question) == answer).then_some(()));
    };
    let merged = |series: &str| format!("max without (instance) ({series})");
    expect(&cluster, &format!("count({})", merged(r#"inquisitor_reading{quantity="temperature"}"#)), &["10"]);
    broken.is_down.store(true, Ordering::Relaxed);
    lathe.has_lost_probe.store(true, Ordering::Relaxed);

    let ask_all = |cluster: &Cluster, by_location: [&str; 2]| {
        // Only a scrape from after the event counts.
        let now = jiff::Timestamp::now().as_second() + 1;
        expect(
            cluster,
            &format!(r#"count(max(inquisitor_reading_timestamp_seconds{{instrument="oven"}}) > {now})"#),
            &["1"],
        );
        let rate = merged(r#"rate(inquisitor_reading_total{instrument="fridge",unit="kWh"}[6s])"#);
        expect(cluster, &format!("round({rate}, 0.5)"), &["2"]);
        let power = merged(r#"inquisitor_reading{quantity="power"}"#);
        expect(cluster, &format!("sort(sum by (location) ({power}))"), &by_location);
        let up = merged("inquisitor_instrument_up");
        expect(cluster, &format!("count({up} == 0)"), &["1"]);
        expect(cluster, &merged(r#"inquisitor_instrument_up{instrument="broken",building="main"}"#), &["0"]);
        expect(cluster, &format!("count({} > 0)", merged("inquisitor_instrument_failures_total")), &["1"]);
        expect(cluster, &merged(r#"inquisitor_reading{instrument="oven",quantity="relay"}"#), &["1"]);
        let of_lathe = r#"{instrument=~"lathe@.*",quantity="temperature"}"#;
        expect(cluster, &merged(&format!("inquisitor_reading{of_lathe}")), &["20"]);
        let ages = format!("time() - {}", merged(&format!("inquisitor_reading_timestamp_seconds{of_lathe}")));
        expect(cluster, &format!("count({ages} > 3)"), &["1"]);
        expect(cluster, "inquisitor_reading_info or inquisitor_instrument_agrees", &[]);
    };
    ask_all(&cluster, ["4", "19"]);
    desk.write("main.yaml", manifest("main", 60));
    desk.says("inquisitor apply main.yaml", "50 → 60");
    ask_all(&cluster, ["4", "19"]);
    desk.ok("inquisitor inquiry cancel annex");
    ask_all(&cluster, ["3", "4"]);
    let leader = cluster.leader();
    cluster.kill(leader);
    ask_all(&cluster, ["3", "4"]);
    expect(&cluster, "max(resets(inquisitor_reading_total[1h]))", &["0"]);
}

#[test]
fn a_pipeline_applies_a_manifest_again_and_again_and_labels_select_in_each_list() {
    let host = Server::start();
    let mut desk = Desk::new();
    desk.use_host(&host);
    let [oven, lathe] = [70.0, 80.0].map(meter);
    write_watch(&desk, "main", &[("oven", &oven, "kitchen"), ("lathe", &lathe, "workshop")]);
    desk.fails("inquisitor apply main.yaml", &format!("asks for `{}`", oven.address));
    desk.ok("inquisitor tenant set default --allow-http 127.0.0.1:1024-65535");

    desk.says("inquisitor apply main.yaml --dry-run", "would create its watch");
    let first = desk.ok("inquisitor apply main.yaml");
    desk.says("inquisitor apply main.yaml --dry-run", "would change nothing");
    assert_eq!(desk.ok("inquisitor apply main.yaml"), first);
    desk.fails("inquisitor submit main.yaml", "change it with `inquisitor apply`");

    let count = |list: &str, selector: &str| {
        let listed = desk.ok(&format!("inquisitor {list} list -l '{selector}' --output json"));
        let listed: Value = serde_json::from_str(&listed).unwrap();
        listed.get("items").unwrap_or(&listed).as_array().unwrap().len()
    };
    host.until("both alarms", || {
        (desk.ok("inquisitor alarm list -l building=main").matches("above").count() == 2).then_some(())
    });
    assert_eq!([count("alarm", "location=kitchen"), count("alarm", "!location")], [1, 0]);
    assert_eq!(
        [count("inquiry", "location in (cellar,workshop)"), count("inquiry", "building!=main")],
        [1, 0]
    );
    desk.fails("inquisitor inquiry list -l location:kitchen", "is not a selector");

    write_watch(&desk, "main", &[("oven", &oven, "bakery"), ("lathe", &lathe, "workshop")]);
    desk.says(
        "inquisitor apply main.yaml --dry-run",
        "and keep its verdict\n  instruments.oven.labels.location: kitchen → bakery",
    );
    assert_eq!(count("inquiry", "location=bakery"), 0);
    assert_ne!(desk.ok("inquisitor apply main.yaml"), first);
    assert_eq!(count("alarm", "location=bakery"), 1);
    desk.fails("grep -v '^id:' main.yaml > nameless.yaml; inquisitor apply nameless.yaml", "has no `id`");
}

#[test]
fn a_comment_does_not_clear_a_failed_verdict() {
    let host = Server::start();
    let mut desk = Desk::new();
    desk.use_host(&host);
    desk.write(
        "fridge.yaml",
        "id: fridge
instruments: [{ type: table, probeInterval: 100ms, source: { type: push }, parameters: { value: t, unit: Cel, accuracy: 0.1 } }]
requirements: [{ quantity: t, unit: Cel, max: 8, max_gap: 1h }]
",
    );
    let verdict_at = |value: f64| {
        push(&host, "fridge", &json!({ "t": value }));
        host.until("the reading", || {
            let finding = document(&host, "/v1/inquiries/fridge")["interim"]["finding"].take();
            (finding["requirements"][0]["subjects"][0]["latest"] == value).then(|| finding["verdict"].clone())
        })
    };
    desk.ok("inquisitor apply fridge.yaml");
    verdict_at(12.0);
    assert_eq!(verdict_at(4.0), "FALSIFIED");
    desk.says("echo '# checked' >> fridge.yaml; inquisitor apply fridge.yaml", "took over");
    assert_eq!(verdict_at(5.0), "FALSIFIED");
    desk.says("inquisitor submit fridge.yaml --replace --dry-run", "start a new verdict");
    desk.ok("inquisitor submit fridge.yaml --replace");
    assert_ne!(verdict_at(6.0), "FALSIFIED");
}

#[test]
fn the_passwords_in_a_list_are_saved_as_secrets() {
    let host = Server::start();
    let mut desk = Desk::new();
    desk.use_host(&host);
    let [oven, lathe] = [1.0, 2.0].map(meter);
    desk.write(
        "main.csv",
        format!(
            "id,address,location,pin\noven,{},a,hunter2\nlathe,{},b,80421197\n",
            oven.address, lathe.address
        ),
    );
    let login = r#"    capabilities: { http: [{ user: admin, password: "{{pin}}" }] }"#;
    desk.write(
        "main.yaml",
        manifest("main", 50).replace("    parameters:", &format!("{login}\n    parameters:")),
    );
    let first =
        desk.ok("inquisitor tenant set default --allow-http '127.0.0.1:*' >&2; inquisitor apply main.yaml");
    for path in ["/v1/inquiries/main/manifest", "/v1/inquiries/main"] {
        let stored = String::from_utf8(host.ask("GET", path, b"").unwrap()).unwrap();
        assert!(
            stored.contains("lathe") && !stored.contains("hunter2") && !stored.contains("80421197"),
            "{stored}"
        );
    }
    assert_eq!(desk.ok("inquisitor apply main.yaml"), first);
}

#[test]
fn the_example_has_forty_meters_in_fifteen_lines_and_one_entry_of_the_policy() {
    let host = Server::start();
    let mut desk = Desk::new();
    desk.use_host(&host);
    desk.ok("inquisitor example meters; test $(wc -l < meters/inquiry.yaml) -le 15");
    desk.start("python3 meters/meters.py");
    desk.ok("inquisitor tenant set default --allow-tcp 127.0.0.1:15101-15140 --add; inquisitor apply meters/inquiry.yaml");
    host.until("the power and the energy of each meter", || {
        let text = String::from_utf8(host.ask("GET", "/v1/metrics", b"")?).ok()?;
        let values = |name: &str| {
            let lines = text.lines().filter(|line| line.starts_with(name));
            Vec::from_iter(lines.map(|line| line.rsplit(' ').next().unwrap().parse::<f64>().unwrap()))
        };
        let power: f64 = values("inquisitor_reading{").iter().sum();
        (power == 82_000.0 && values("inquisitor_reading_total{").len() == 40).then_some(())
    });
}
