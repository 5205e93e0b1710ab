//! The features, as their users call them. `ID` is the inquiry of the watch `site`, and `ALARM` is the newest alarm.

use std::time::Duration;

use inquisitor_tests::history::remote_read;
use jiff::{SignedDuration, Timestamp};
use serde_json::json;

use crate::fill::{FINE, Site, newest_alarm, watch};
use crate::host::{Host, Outcome};

/// Long enough for each watch to have had a round.
const IDLE: Duration = Duration::from_secs(10);
/// The host reuses findings for a second or more. Without a pause, only the large size would compute them again.
const SHORTEST_CACHING: Duration = Duration::from_millis(1100);
const WORTH_CACHING: Duration = Duration::from_millis(30);

const PAGES: &[&str] = &[
    "/",
    "/?search=s1",
    "/inquiries",
    "/inquiries/ID",
    "/inquiries/ID/chart.json?quantity=temperature",
    "/inquiries/ID/chart.json?quantity=temperature&period=400d..@s1",
    "/sensors",
    "/sensors/new",
    "/sensors/ID?sensor=s1",
    "/sensors/ID/pause",
    "/sensors/ID/manifest",
    "/sensors/ID/check",
    "/alarms",
    "/alarms/ALARM",
    "/alarms.csv",
    "/receivers",
    "/sites",
    "/reviews",
    "/audit-trail",
    "/audit-trail.csv",
    "/people",
    "/procedures",
    "/check",
    "/plugins",
    "/plugins/table",
    "/host",
];

const API: &[&str] = &[
    "/metrics",
    "/v1/metrics",
    "/v1/status",
    "/v1/inquiries",
    "/v1/inquiries/ID",
    "/v1/inquiries/ID/findings",
    "/v1/inquiries/ID/manifest",
    "/v1/inquiries/ID/failures",
    "/v1/inquiries/ID/readings",
    "/v1/inquiries/ID/pauses",
    "/v1/inquiries/ID/signatures",
    "/v1/inquiries/ID/periods",
    "/v1/inquiries/ID/periods/current",
    "/v1/inquiries/ID/periods/current/artifacts/compliance_report.pdf",
    "/v1/inquiries/ID/periods/400d..",
    "/v1/inquiries/ID/periods/400d../artifacts/compliance_report.pdf",
    "/v1/inquiries/ID/periods/400d../readings",
    "/v1/inquiries/ID/periods/400d../readings.parquet",
    "/v1/alarms",
    "/v1/alarms/ALARM",
    "/v1/receivers",
    "/v1/sites",
    "/v1/keys",
    "/v1/plugins",
    "/v1/ledger/entries",
    "/v1/ledger/export",
    "/v1/ledger/proofs/tlog?index=0",
];

const COMMANDS: &[&str] = &[
    "status",
    "inquiry list",
    "inquiry show site",
    "inquiry findings site",
    "inquiry logs site",
    "period show site",
    "report site -o report.html",
    "report site --instrument s1 -o report.pdf",
    "alarm list",
    "site list",
    "key list",
    "plugin list",
    "validate site.yaml",
    "check export.csv --min 2 --max 8",
    "backup create backup.tar",
    "backup verify backup.tar",
];

/// The commands that need a watch which has ended.
const COMMANDS_AFTER_THE_END: &[&str] =
    &["inquiry findings ID", "export ID -o bundle.tar", "verify bundle.tar"];

pub(crate) fn use_all(mut host: Host, mut site: Site) -> Host {
    host.server.file("site.yaml", &site.edited().to_string());
    // The first wait lets the host finish the work of its setup.
    std::thread::sleep(IDLE);
    measure(&mut host, "10 s without a request", |_| {
        std::thread::sleep(IDLE);
        Ok(())
    });
    read(&mut host);
    change(&mut host, &mut site);
    if is_wanted("restart") {
        host = host.restart(|host| site.raise_alarm(host, 2));
    }
    end(&mut host);
    host
}

fn is_wanted(feature: &str) -> bool {
    std::env::var("BREADTH_FEATURES")
        .map_or(true, |texts| texts.split(',').any(|text| feature.contains(text)))
}

fn measure(host: &mut Host, feature: &str, work: impl FnOnce(&Host) -> Outcome) {
    if is_wanted(feature) {
        let may_be_cached = host.costs.last().is_some_and(|(_, cost)| cost.processor >= WORTH_CACHING);
        if may_be_cached || host.costly.contains(feature) {
            std::thread::sleep(SHORTEST_CACHING);
        }
        host.measure(feature, work);
    }
}

fn id_of_site(host: &Host) -> String {
    let found = host.get("/v1/inquiries?manifest=site&limit=1").unwrap();
    found["items"][0]["id"].as_str().unwrap().to_owned()
}

fn read(host: &mut Host) {
    let id = id_of_site(host);
    let alarm = newest_alarm(host).unwrap();
    let filled = |path: &str| path.replace("ID", &id).replace("ALARM", &alarm);
    for path in PAGES {
        measure(host, &format!("page `{path}`"), |host| host.page(&filled(path)));
    }
    for path in API {
        measure(host, &format!("`GET {path}`"), |host| host.get(&filled(path)).map(drop));
    }
    measure(host, "remote read", |host| match remote_read(&host.server) {
        answer if answer.is_good() => Ok(()),
        answer => Err(answer.json().to_string()),
    });
    for command in COMMANDS {
        measure(host, &format!("`inquisitor {command}`"), |host| host.command(command));
    }
}

fn change(host: &mut Host, site: &mut Site) {
    let reason = "The door was open";
    measure(host, "a new watch", |host| host.post("/v1/inquiries", &watch("new", 1)).map(drop));
    measure(host, "a new key", |host| {
        host.post("/v1/keys", &json!({ "name": "new", "role": "responder", "tenant": "default" })).map(drop)
    });
    let alarm = newest_alarm(host).unwrap();
    measure(host, "an acknowledgement", |host| {
        host.post(&format!("/v1/alarms/{alarm}/acknowledge"), &json!({ "reason": reason })).map(drop)
    });
    measure(host, "a pause", |host| {
        let until = Timestamp::now() + SignedDuration::from_hours(1);
        host.post(
            "/v1/inquiries/site/pauses",
            &json!({ "until": until, "reason": reason, "subjects": ["s9"] }),
        )
        .map(drop)
    });
    measure(host, "a push of one row", |host| site.push(host, "site", 1, FINE));
    measure(host, "an edit", |host| host.post("/v1/inquiries?replace=true", &site.edited()).map(drop));
    measure(host, "an alarm after an edit", |host| site.raise_alarm(host, 1));
}

fn end(host: &mut Host) {
    let id = id_of_site(host);
    measure(host, "the end of the watch", |host| {
        host.post(&format!("/v1/inquiries/{id}/cancel"), &json!({}))?;
        host.until("its end", || {
            Ok(host.get("/v1/inquiries?manifest=site&limit=1")?["items"][0]["status"] != "running")
        })
    });
    for command in COMMANDS_AFTER_THE_END {
        let feature = format!("`inquisitor {command}` after the end of the watch");
        measure(host, &feature, |host| host.command(&command.replace("ID", &id)));
    }
}
