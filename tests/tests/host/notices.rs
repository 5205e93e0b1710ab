//! The queue of notices, against mocks of the services. The tests in a browser send e-mail to a real server.
//!
//! These tests show that the parts are connected. The engine's tests `notices` have the rules, in simulated time.

use std::time::{Duration, Instant};

use inquisitor_tests::server::Server;
use serde_json::{Value, json};

use crate::fridge::{FRIDGE, json, read, submit, succeeded};
use crate::hook::{DOWN, Hook, OK, OPTIONS, host_that_reaches};
use crate::series;

/// Saves a receiver whose path at the hook is its name. It may have further `fields`.
fn keep(server: &Server, hook: &Hook, kind: &str, fields: &str) {
    let file = server.file(
        "receiver.yaml",
        &format!("{{ type: {kind}, url: 'http://{}/{kind}', {fields} }}", hook.address),
    );
    succeeded(server.run(["receiver", "set", kind, file.to_str().unwrap()]));
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

#[test]
fn each_service_gets_its_own_shape_and_a_name_stays_text() {
    let hook = Hook::start(OK);
    let server = host_that_reaches(&hook.address);
    let kinds = [
        ("slack", ""),
        ("teams", ""),
        ("ntfy", "secret: tk_phones"),
        ("pagerduty", "secret: R0UT1NG"),
        ("webhook", r#"body: '{"sms": "{{subject}}"}'"#),
        ("alertmanager", "user: ada, password: lovelace"),
    ];
    kinds.iter().for_each(|(kind, fields)| keep(&server, &hook, kind, fields));
    let routes = json!(kinds.map(|(kind, _)| json!({ "receiver": kind })));
    let id = submit(
        &server,
        &format!("{}alarms: {{ notify: {routes} }}", FRIDGE.replace("Vaccine fridge", r#"'<!here> "A"'"#)),
        &[],
    );
    read(&server, &id, 11.5);
    let alarm = server.until("all notices", || {
        Some(json(&server, "alarm list")[0].take()).filter(|alarm| alarm["told"][5].is_object())
    });
    let subject =
        format!(r#"<!here> "A", shelf: 11.5 °C, above 8 °C since {} UTC"#, &text(&alarm["since"])[11..16]);
    let link = format!("https://lab.example/alarms/{}", alarm["id"]);
    let [slack, teams, ntfy, pager, sms, manager] =
        ["/slack", "/teams", "/", "/pagerduty", "/webhook", "/alertmanager/api/v2/alerts"]
            .map(|path| hook.requests(path).remove(0));

    assert_eq!(slack.body["text"], subject.replace("<!here>", "&lt;!here&gt;"));
    assert!(!slack.body.to_string().contains("<!"));
    let card = &teams.body["attachments"][0]["content"];
    assert_eq!(
        [&card["body"][0]["inlines"][0]["text"], &card["actions"][0]["url"]].map(text),
        [&subject, &link]
    );
    let message =
        format!("{subject}\nLimits: 2 to 8 °C\nPeak: 11.5 °C\nWatch: <!here> \"A\"\nAcknowledge: {link}");
    assert_eq!(
        ntfy.body,
        json!({ "topic": "ntfy", "title": subject, "message": message, "click": link, "priority": 5 })
    );
    assert!(ntfy.head.contains(&"authorization: Bearer tk_phones".to_owned()));
    assert_eq!(
        [&pager.body["routing_key"], &pager.body["payload"]["summary"]].map(text),
        ["R0UT1NG", &subject]
    );
    assert_eq!(sms.body, json!({ "sms": subject.replace('<', "<\u{200b}") }));
    assert!(manager.head.contains(&"authorization: Basic YWRhOmxvdmVsYWNl".to_owned()));

    succeeded(server.run(["alarm", "ack", &alarm["id"].to_string(), "--reason", "Seen"]));
    server.until("the acknowledgement", || hook.bodies("/pagerduty").get(1).cloned());
    read(&server, &id, 5.0);
    let events = server.until("the end", || <[Value; 3]>::try_from(hook.bodies("/pagerduty")).ok());
    assert_eq!(
        events.each_ref().map(|one| text(&one["event_action"])),
        ["trigger", "acknowledge", "resolve"]
    );
    assert!(events.iter().all(|one| one["dedup_key"] == pager.body["dedup_key"]));
    assert!(server.run(["receiver", "remove", "slack"]).stderr.contains("choose another receiver"));
}

#[test]
fn a_watch_without_the_field_alarms_has_no_twin_and_overwrites_no_report() {
    let server = Server::start();
    let reporting =
        "reporting: { artifacts: [{ type: executive_summary }], destinations: [{ type: file, path: out }] }";
    let manifest = format!("{FRIDGE}{reporting}");
    let first = submit(&server, &manifest, &[]);
    let twin = server.run(["submit", server.file("twin.yaml", &manifest).to_str().unwrap()]);
    assert!(twin.code != 0 && twin.stderr.contains("inquisitor apply"), "{}", twin.stderr);

    let second = submit(&server, &manifest, &["--replace"]);
    succeeded(server.run(["inquiry", "cancel", &second]));
    let destination = server.folder().join("data/artifacts/default/out");
    for id in [first, second] {
        server.until("its own report", || std::fs::read_dir(destination.join(&id)).ok()?.next()?.ok());
    }
}

#[test]
fn a_watch_without_the_field_alarms_has_alarms_also_for_a_total_and_a_mean() {
    let server = Server::start();
    let more = "  - { id: doors, quantity: temperature, unit: Cel, max: 8, max_gap: 1h, \
                allow: [{ up_to: 15, per_excursion: 1h, in_total: 1ms }] }\n  \
                - { id: mean, quantity: temperature, unit: Cel, max_mkt: 9, max_gap: 1h }\n";
    let id = submit(&server, &format!("{FRIDGE}{more}"), &[]);
    read(&server, &id, 11.0);
    read(&server, &id, 11.5);
    let alarms = server
        .until("three alarms", || serde_json::from_value::<[Value; 3]>(json(&server, "alarm list")).ok());
    let mut causes = alarms.each_ref().map(|alarm| text(&alarm["cause"]));
    causes.sort_unstable();
    assert_eq!(causes, ["above", "allowance_used_up", "mean_kinetic_temperature"]);
    server.until("the mean on Now", || series::text(&server, "/").find("mean kinetic temperature 11"));
}

#[test]
fn an_acknowledgement_covers_neither_the_next_bound_nor_more_than_its_time() {
    let hook = Hook::start(OK);
    let server = host_that_reaches(&hook.address);
    keep(&server, &hook, "webhook", "events: [renewed]");
    let second = "  - { id: door, quantity: temperature, unit: Cel, max: 8, max_gap: 1h, alarm: { delay: 0s }, \
                  allow: [{ up_to: 15, per_excursion: 1h }] }\n";
    let id =
        submit(&server, &format!("{FRIDGE}{second}alarms: {{ notify: [{{ receiver: webhook }}] }}"), &[]);
    let notices = |kind: &str| {
        let mut all = hook.bodies("/webhook");
        all.retain(|one| one["type"] == kind && one["data"]["requirement"] == "door");
        all
    };
    read(&server, &id, 9.0);
    let alarm = server.until("the alarm", || notices("alarm.opened").pop())["data"]["id"].to_string();
    succeeded(server.run(["alarm", "ack", &alarm, "--reason", "A door"]));

    read(&server, &id, 24.0);
    let worse = server.until("the renewal", || notices("alarm.renewed").pop())["data"].take();
    assert_eq!(worse["acknowledgement"], Value::Null);
    assert_eq!(worse["renewals"][0]["summary"], "the value has passed 15 °C");
    assert_eq!(worse["renewals"][0]["acknowledgement"]["reason"], "A door");

    succeeded(server.run(["alarm", "ack", &alarm, "--reason", "The compressor", "--for", "1s"]));
    let expired = server.until("the expiry", || notices("alarm.renewed").get(1).cloned());
    assert_eq!(expired["data"]["renewals"][1]["cause"], "expired");
    assert_eq!(notices("alarm.opened").len(), 1);
}

#[test]
fn a_failing_receiver_is_shown_and_its_wait_is_kept() {
    let hook = Hook::start(("429 Too Many Requests\r\nretry-after: 5", "slow down, R0UT1NG"));
    let server = host_that_reaches(&hook.address);
    keep(&server, &hook, "pagerduty", "secret: R0UT1NG");
    read(
        &server,
        &submit(&server, &format!("{FRIDGE}alarms: {{ notify: [{{ receiver: pagerduty }}] }}"), &[]),
        12.0,
    );
    let failure = server
        .until("the failure", || json(&server, "alarm list")[0].get("undelivered").map(Value::to_string));
    assert!(failure.contains("slow down") && !failure.contains("R0UT1NG"), "{failure}");
    assert!(String::from_utf8(server.ask("GET", "/", b"").unwrap()).unwrap().contains("gets no notices"));
    hook.answer(OK);
    server.until("the recovery", || (json(&server, "receiver list")["failing"] == json!([])).then_some(()));
    let requests = hook.requests("/pagerduty");
    assert!(requests[1].at - requests[0].at >= Duration::from_secs(5));

    for (kind, answer) in [
        ("slack", ("410 Gone", "channel_is_archived")),
        ("webhook", ("410 Gone", "unsubscribed")),
        ("ntfy", ("200 OK", "Blocked by policy")),
        ("heartbeat", ("200 OK", "<html>Blocked by policy</html>")),
        ("teams", ("200 OK", "Microsoft Teams endpoint returned HTTP error 429")),
    ] {
        keep(&server, &hook, kind, "");
        hook.answer(answer);
        let tested = server.run(["receiver", "test", kind]);
        assert!(tested.code == 1 && tested.stdout.contains(answer.1), "{}", tested.stdout);
    }
}

#[test]
fn a_crash_loses_no_verdict_and_is_one_incident() {
    let hook = Hook::start(DOWN);
    let server = host_that_reaches(&hook.address);
    ["slack", "heartbeat"].iter().for_each(|kind| keep(&server, &hook, kind, ""));
    for name in ["north", "south"] {
        let watch = FRIDGE
            .replace("id: fridge", &format!("id: {name}"))
            .replace("Vaccine fridge", name)
            .replace("1h", "15s");
        read(
            &server,
            &submit(&server, &format!("{watch}alarms: {{ notify: [{{ receiver: slack }}] }}"), &[]),
            5.0,
        );
    }
    submit(
        &server,
        &format!("instruments: [{{ type: thermal }}]\nnotify: [{{ url: 'http://{}/' }}]", hook.address),
        &[],
    );
    server.until("a refused verdict", || hook.requests("/").pop());
    let (crashed, was_quiet) = (Instant::now(), json(&server, "alarm list") == json!([]));
    server.signal("KILL");
    let folder = server.ended().1;
    // This is the outage.
    std::thread::sleep(Duration::from_secs(17).saturating_sub(crashed.elapsed()));
    hook.answer(OK);
    let server = Server::on(folder, &OPTIONS);
    server.until("the verdict", || hook.of_type("inquiry.ended").pop());
    server.until("a heartbeat", || hook.bodies("/heartbeat").pop());
    // On a slow machine, a sensor has fallen silent before the crash.
    if was_quiet {
        server.until("an alarm of each watch", || json(&server, "alarm list").get(1).cloned());
        server.until("one incident for both", || {
            let now = series::text(&server, "/");
            (now.contains("1 problem needs") && now.contains("The host was down")).then_some(())
        });
    }
}
