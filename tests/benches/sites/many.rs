//! A real centre with many sites. Each site is an outbox and a connection of the library, in this process.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use inquisitor_ledger::Signer;
use inquisitor_site::protocol::{Report, fingerprint};
use inquisitor_site::{Connection, Invitation, Membership, Outbox, Sealer};
use inquisitor_tests::usage::{peak_mib, processor_time};
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};
use serde_json::json;

use crate::setup::{Centre, round, sample};

const SENSORS: usize = 24;
const CYCLE: Duration = Duration::from_secs(5);
/// The sensors of a site are spread over the cycles of a minute.
const CYCLES: usize = 12;

pub(crate) fn run(sites: u32, seconds: u64) {
    let centre = Centre::start();
    let folder = tempfile::tempdir_in(inquisitor_tests::target()).unwrap();
    let mut invitations = Vec::new();
    for site in 0..sites {
        let name = format!("site-{site}");
        invitations.push(centre.invite(&name, centre.0.url()).parse::<Invitation>().unwrap());
        centre.submit(&name, &name, SENSORS, "1min", "127.0.0.1:1");
    }
    let steps = centre.steps("site-0");
    let before = processor_time(centre.0.process());
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let mut tasks = Vec::new();
    for (site, invitation) in (0..sites).zip(invitations) {
        let own = folder.path().join(&invitation.name);
        let cycles = (seconds / CYCLE.as_secs()) as usize;
        tasks.push(runtime.spawn(forward(own, invitation, steps.clone(), CYCLE * site / sites, cycles)));
    }
    let mut waits = Vec::from_iter(tasks.into_iter().flat_map(|task| runtime.block_on(task).unwrap()));
    let share = (processor_time(centre.0.process()) - before) / seconds as f64;
    waits.sort_unstable();
    std::thread::sleep(CYCLE);
    let stored: u64 = (0..sites).map(|site| centre.readings(&format!("site-{site}"))).sum();
    println!("{sites} sites with {SENSORS} sensors that they read each minute, for {seconds} s");
    println!(
        "  {stored} of {} readings; {:.0} % of a processor, at most {:.0} MiB; a report and a delivery: median {:?}, 99 % {:?}",
        waits.len() * SENSORS / CYCLES,
        share * 100.0,
        peak_mib(centre.0.process()),
        waits[waits.len() / 2],
        waits[waits.len() * 99 / 100],
    );
}

/// Returns how long the centre took in each cycle.
async fn forward(
    folder: PathBuf,
    invitation: Invitation,
    steps: Vec<String>,
    delay: Duration,
    cycles: usize,
) -> Vec<Duration> {
    tokio::time::sleep(delay).await;
    let connection = Connection::new(Membership::invited(&folder, &invitation).unwrap()).unwrap();
    connection.join(&invitation.code).await.unwrap();
    let signer: Signer = Signer::key_text(&[7; 32]).parse().unwrap();
    let mut last = Timestamp::now();
    let mut outbox = Outbox::open(&folder.join("outbox"), u64::MAX, last).unwrap();
    let report = json!({
        "version": "", "time": last, "backlog_readings": 0, "backlog_bytes": 0, "problems": [], "receivers": [], "answers": [],
    });
    let mut report: Report = serde_json::from_value(report).unwrap();
    let instructions = connection.report(&report).await.unwrap();
    let watch = instructions.watches.unwrap().remove(0);
    report.revisions = Some(vec![watch.revision.clone()]);
    report.known_alarms = instructions.alarms.as_ref().map(fingerprint);
    outbox.measure(last, TimeSpan::ZERO);

    let inquiry = InquiryId::new("own");
    let mut waits = Vec::new();
    let mut ticks = tokio::time::interval(CYCLE);
    for cycle in 0..cycles {
        ticks.tick().await;
        let now = Timestamp::now();
        outbox.advance(now, now.since(std::mem::replace(&mut last, now))).unwrap();
        for (sensor, step) in steps.iter().enumerate().skip(cycle % CYCLES).step_by(CYCLES) {
            let recorded = round(&watch, step, now, sample(cycle as u64, sensor).0);
            outbox.add((&inquiry, sensor, cycle as u32), Some(recorded)).unwrap();
        }
        outbox.note_gathered(std::slice::from_ref(&inquiry), TimeSpan::ZERO);
        report.time = now;
        report.complete_until = outbox.backlog().complete_until;
        let delivery = outbox
            .next_delivery(0, true, Sealer { site: &invitation.name, signer: &signer })
            .unwrap()
            .unwrap();
        let began = Instant::now();
        connection.report(&report).await.unwrap();
        connection.deliver(delivery).await.unwrap();
        waits.push(began.elapsed());
        outbox.accepted().unwrap();
    }
    waits
}
