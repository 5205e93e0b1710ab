//! A real centre with many sites. Each site is a connection of the library, in this process.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use inquisitor_journal::log::Position;
use inquisitor_journal::sites::Run;
use inquisitor_log::Block;
use inquisitor_site::protocol::{Content, Delivery, Mark, Piece, Report, fingerprint};
use inquisitor_site::{Connection, Invitation, Membership};
use inquisitor_tests::usage::{peak_mib, processor_time};
use inquisitor_values::{TimeSpan, Timestamp};

use crate::setup::{Centre, round};

const SENSORS: usize = 24;
const CYCLE: Duration = Duration::from_secs(5);
/// The sensors of a site are spread over the cycles of a minute.
const CYCLES: usize = 12;
/// The run is measured in parts, because the first three rounds of each sensor cost more than later ones.
const PARTS: u32 = 6;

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
    let mut before = processor_time(centre.0.process());
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let mut tasks = Vec::new();
    for (site, invitation) in (0..sites).zip(invitations) {
        let own = folder.path().join(&invitation.name);
        let cycles = (seconds / CYCLE.as_secs()) as usize;
        tasks.push(runtime.spawn(deliver(own, invitation, steps.clone(), CYCLE * site / sites, cycles)));
    }
    let mut peaks = Vec::new();
    let mut shares = Vec::new();
    let part = Duration::from_secs(seconds) / PARTS;
    for _ in 0..PARTS {
        std::thread::sleep(part);
        let so_far = processor_time(centre.0.process());
        shares.push(format!("{:.0}", (so_far - before) / part.as_secs_f64() * 100.0));
        before = so_far;
        peaks.push(format!("{:.0}", peak_mib(centre.0.process())));
    }
    let mut waits = Vec::from_iter(tasks.into_iter().flat_map(|task| runtime.block_on(task).unwrap()));
    waits.sort_unstable();
    std::thread::sleep(CYCLE);
    let stored: u64 = (0..sites).map(|site| centre.readings(&format!("site-{site}"))).sum();
    println!("{sites} sites with {SENSORS} sensors that they read each minute, for {seconds} s");
    println!(
        "  {stored} of {} readings; in each {part:?}: {} % of a processor, at most {} MiB; a report and a delivery: median {:?}, 99 % {:?}",
        waits.len() * SENSORS / CYCLES,
        shares.join(", "),
        peaks.join(", "),
        waits[waits.len() / 2],
        waits[waits.len() * 99 / 100],
    );
}

/// Returns how long the centre took in each cycle.
async fn deliver(
    folder: PathBuf,
    invitation: Invitation,
    steps: Vec<String>,
    delay: Duration,
    cycles: usize,
) -> Vec<Duration> {
    tokio::time::sleep(delay).await;
    let connection = Connection::new(Membership::invited(&folder, &invitation).unwrap()).unwrap();
    connection.join(&invitation.code).await.unwrap();
    let mut report =
        Report { runs: vec![Run { id: 1, from: Position(0) }], time: Timestamp::now(), ..Report::default() };
    let instructions = connection.report(&mut report).await.unwrap();
    let watch = instructions.watches.unwrap().remove(0);
    report.revisions = Some(vec![watch.revision.clone()]);
    report.known_alarms = instructions.alarms.as_ref().map(fingerprint);
    report.known_receivers = instructions.receivers.as_ref().map(fingerprint);
    report.pauses = Some([].into());
    report.unsent.insert(watch.watch.clone(), None);

    let mut waits = Vec::new();
    let mut ticks = tokio::time::interval(CYCLE);
    for cycle in 0..cycles {
        ticks.tick().await;
        let now = Timestamp::now().round_down(TimeSpan::MILLISECOND);
        let due = ((cycle / CYCLES) as u64, now - TimeSpan::SECOND);
        let polled = steps.iter().enumerate().skip(cycle % CYCLES).step_by(CYCLES);
        let block = Block { rounds: polled.map(|(sensor, step)| round(sensor, step, due, None)).collect() };
        let positions = report.end..Position(report.end.0 + block.readings() as u64);
        report.end = positions.end;
        report.time = now;
        let content = Content::Rounds(block.encode().unwrap());
        let piece =
            Piece { watch: watch.watch.clone(), revision: watch.revision.clone(), positions, content };
        let began = Instant::now();
        connection.report(&mut report).await.unwrap();
        connection
            .deliver(&mut Delivery { run: 1, pieces: vec![piece], ..Delivery::default() })
            .await
            .unwrap();
        waits.push(began.elapsed());
        report.mark = Some(Mark { time: now, ends: [(watch.watch.clone(), report.end)].into() });
    }
    waits
}
