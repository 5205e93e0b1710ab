//! A real site that has a backlog in its outbox when its link returns.

use std::process::Command;
use std::sync::atomic::Ordering;
use std::thread::sleep;
use std::time::{Duration, Instant};

use inquisitor_site::protocol::Assignment;
use inquisitor_site::{Membership, Outbox};
use inquisitor_tests::server::Server;
use inquisitor_tests::usage::{peak_mib, processor_time};
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

use crate::link::Link;
use crate::setup::{self, Centre, Thermometer, round, sample};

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
    let stored = fill(&Membership::folder(&folder.path().join("data")), &centre.steps("north"));

    let centre = Centre(Server::release_on(centre.0.stop("TERM"), &[]));
    let site = Server::release_on(folder, &[]);
    let before = processor_time(centre.0.process());
    link.lead_to(Some(centre.0.url()));
    while link.used().1 < 0.1 && link.used().0 < 10.0 {
        sleep(BETWEEN_LOOKS);
    }
    thermometer.is_warm.store(true, Ordering::Relaxed);
    let warmed = Instant::now();
    let mut alarm = None;
    let mut used = None;
    while alarm.is_none() || used.is_none() {
        sleep(BETWEEN_LOOKS);
        if centre.get("/v1/alarms?inquiry=door")["items"]
            .as_array()
            .unwrap()
            .iter()
            .any(|one| one["cause"] == "above")
        {
            alarm.get_or_insert_with(|| warmed.elapsed());
        }
        if backlog(&site) < 2 * SENSORS as u64 {
            used.get_or_insert_with(|| link.used());
        }
    }
    let (seconds, megabytes) = used.unwrap();
    println!(
        "  Inquisitor: {seconds:.1} s, {megabytes:.1} MB; a new alarm after {:.1} s",
        alarm.unwrap().as_secs_f64()
    );
    println!(
        "    {stored:.1} bytes for a reading in the outbox; the centre used {:.1} s and at most {:.0} MiB, the site {:.1} s",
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

/// Adds the readings of the outage to the outbox. Returns the bytes that each takes there.
fn fill(folder: &std::path::Path, steps: &[String]) -> f64 {
    let assignments: Vec<Assignment> =
        serde_json::from_slice(&std::fs::read(folder.join("assignments.json")).unwrap()).unwrap();
    let watch = assignments.iter().find(|one| one.watch == "north").unwrap();
    let mut now = (Timestamp::now() - TimeSpan::from_mins(MINUTES + 1)).round_down(TimeSpan::MILLISECOND);
    let path = folder.join("outbox.redb");
    let mut outbox = Outbox::open(&path, u64::MAX, now).unwrap();
    outbox.measure(now, TimeSpan::ZERO);
    let inquiry = InquiryId::new("earlier");
    for minute in 0..MINUTES {
        now += TimeSpan::MINUTE;
        outbox.advance(now, TimeSpan::MINUTE).unwrap();
        for (sensor, step) in steps.iter().enumerate() {
            let (value, late) = sample(minute, sensor);
            let value =
                if sensor == 7 && (MINUTES / 3..MINUTES / 3 + 10).contains(&minute) { 12.0 } else { value };
            let recorded = round(watch, step, now + TimeSpan::from_millis(late), value);
            outbox.add((&inquiry, sensor, minute as u32), Some(recorded)).unwrap();
        }
        if minute % 5 == 4 {
            outbox.save().unwrap();
        }
    }
    let backlog = outbox.backlog();
    backlog.bytes as f64 / backlog.readings as f64
}
