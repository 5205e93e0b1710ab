//! A real site that has a backlog in its log when its link returns.

use std::process::Command;
use std::sync::atomic::Ordering;
use std::thread::sleep;
use std::time::{Duration, Instant};

use inquisitor_conductor::{Conductor, ConductorConfig};
use inquisitor_site::protocol::{Assignment, Holdings};
use inquisitor_site::{Membership, SiteLog};
use inquisitor_tests::server::Server;
use inquisitor_tests::usage::{peak_mib, processor_time};
use inquisitor_values::{TimeSpan, Timestamp};

use crate::link::Link;
use crate::setup::{self, Centre, Thermometer, round};

pub(crate) const SENSORS: usize = 100;
const BETWEEN_LOOKS: Duration = Duration::from_millis(100);
/// The length of the outage.
pub(crate) const MINUTES: u64 = 7 * 24 * 60;

/// Returns the binary with the calendar of the time at which the link fails.
fn a_week_ago() -> Command {
    let mut command = inquisitor_tests::released();
    command.env("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1");
    command.env("FAKETIME", format!("-{}m", MINUTES + 2)).env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
    command
}

pub(crate) fn run(bits_per_second: Option<f64>) {
    let centre = Centre(setup::host(a_week_ago, &[]));
    let thermometer = Thermometer::start();
    let link = Link::new(bits_per_second);
    link.lead_to(Some(centre.0.url()));
    let site = setup::site(a_week_ago, &centre.invite("north", &link.url), &thermometer, &[]);
    centre.submit("north", "north", SENSORS, "1min", &thermometer.address);
    centre.submit("door", "north", 1, "1s", &thermometer.address);
    centre.0.until("the first readings", || (centre.readings("north") > 0).then_some(()));
    let folder = site.stop("TERM");
    link.lead_to(None);
    let stored = tokio::runtime::Runtime::new()
        .unwrap()
        .block_on(fill(&folder.path().join("data"), &centre.steps("north")));

    let centre = Centre(Server::release_on(centre.0.stop("TERM"), &[]));
    let site = Server::release_on(folder, &[]);
    let before = processor_time(centre.0.process());
    link.lead_to(Some(centre.0.url()));
    while link.used().1 < 0.1 && link.used().0 < 10.0 {
        sleep(BETWEEN_LOOKS);
    }
    thermometer.is_warm.store(true, Ordering::Relaxed);
    let warmed = Instant::now();
    let mut new_alarm = None;
    let mut old_alarm = None;
    let has_excursion = |watch: &str| {
        centre.get(&format!("/v1/alarms?inquiry={watch}&all=true"))["items"]
            .as_array()
            .unwrap()
            .iter()
            .any(|one| one["cause"] == "above")
    };
    while new_alarm.is_none() || old_alarm.is_none() || backlog(&site) >= 2 * SENSORS as u64 {
        sleep(BETWEEN_LOOKS);
        for (watch, alarm) in [("door", &mut new_alarm), ("north", &mut old_alarm)] {
            if alarm.is_none() && has_excursion(watch) {
                *alarm = Some(warmed.elapsed().as_secs_f64());
            }
        }
    }
    println!(
        "  Inquisitor: {:.1} s, {:.1} MB; a new alarm after {:.1} s, and that of the backlog's last hour after {:.1} s",
        link.large_answered(),
        link.used().1,
        new_alarm.unwrap(),
        old_alarm.unwrap(),
    );
    println!(
        "    {stored:.1} bytes for a reading in the site's log; the centre used {:.1} s and at most {:.0} MiB, the site {:.1} s",
        processor_time(centre.0.process()) - before,
        peak_mib(centre.0.process()),
        processor_time(site.process()),
    );
    centre.0.until("all readings", || (centre.readings("north") >= MINUTES * SENSORS as u64).then_some(()));
    let alarms = centre.get("/v1/alarms?inquiry=north&all=true");
    let excursions = alarms["items"].as_array().unwrap().iter().filter(|one| one["cause"] == "above");
    println!("    alarms for the backlog's one excursion: {}", excursions.count());
    // A host that has just started closes no period for two intervals, so only one run waits for them.
    if bits_per_second.is_none() {
        let periods = centre.0.until("the daily reports", || {
            let periods = centre.get("/v1/inquiries/north/periods")["items"].as_array().unwrap().clone();
            (periods.len() >= 7).then_some(periods)
        });
        let verdicts = Vec::from_iter(periods.iter().map(|period| period["verdict"].as_str().unwrap()));
        println!("    the days: {}", verdicts.join(" "));
    }
}

fn backlog(site: &Server) -> u64 {
    site.metric("inquisitor_backlog_readings") as u64
}

/// Adds the readings of the outage to the log of a stopped site. Returns the bytes that each takes there.
async fn fill(data_dir: &std::path::Path, steps: &[String]) -> f64 {
    /// The site packs this many minutes of these sensors into one segment.
    const SEGMENT: u64 = 200;
    let assignments = std::fs::read(Membership::folder(data_dir).join("assignments.json")).unwrap();
    let assignments: Vec<Assignment> = serde_json::from_slice(&assignments).unwrap();
    let watch = assignments.iter().find(|one| one.watch == "north").unwrap();
    let conductor =
        std::sync::Arc::new(Conductor::open(ConductorConfig::new(data_dir, "inquisitor")).await.unwrap());
    let start = (Timestamp::now() - TimeSpan::from_mins(MINUTES + 1)).round_down(TimeSpan::MILLISECOND);
    let mut log = SiteLog::open(conductor.clone(), u64::MAX, start).await.unwrap();
    log.measure(start, TimeSpan::ZERO);
    let mut rounds = Vec::new();
    for minute in 0..MINUTES {
        let due = start + TimeSpan::from_mins(minute + 1);
        for (sensor, step) in steps.iter().enumerate() {
            let is_warm = sensor == 7 && (MINUTES - 40..MINUTES - 30).contains(&minute);
            rounds.push(round(sensor, step, (minute, due), is_warm.then_some(12.0)));
        }
        if (minute + 1) % SEGMENT == 0 || minute + 1 == MINUTES {
            log.append(&watch.watch, &watch.revision, std::mem::take(&mut rounds)).await.unwrap();
        }
    }
    let outage = TimeSpan::from_mins(MINUTES);
    log.follow_to(start + outage, outage).await.unwrap();
    let backlog = log.backlog(&Holdings::new());
    conductor.shutdown().await;
    backlog.bytes as f64 / backlog.readings as f64
}
