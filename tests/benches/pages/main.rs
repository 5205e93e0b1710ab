//! The pages of a host with 10,000 ended inquiries and up to 300 running ones: their weight and time, a chart of a million readings, and the
//! processor time of 200 open pages.
//!
//! Needs the release binary; `cargo xtask bench pages` provides it.
#![allow(clippy::print_stdout, clippy::unwrap_used)]

mod browser;
mod fill;

use std::time::Duration;

use inquisitor_tests::Server;

use crate::browser::Browser;

/// How often each page is asked for.
const REQUESTS: usize = 5;
/// The host reuses some answers for a second or more, so requests are this far apart. Slow answers are reused for longer, and only
/// the longest time then shows their cost.
const PAUSES: [Duration; 2] = [Duration::from_millis(1500), Duration::from_secs(6)];

fn main() {
    // cargo passes `--bench`; `--test` asks for one short round.
    let is_short = std::env::args().any(|argument| argument == "--test");
    let [ended, running, readings, open, seconds] =
        if is_short { [200, 6, 10_000, 5, 3] } else { [10_000, 300, 1_000_000, 200, 40] };
    let folder = tempfile::tempdir().unwrap();
    let server = Server::release(folder.path(), &[]);
    fill::ended(&server, ended);
    let large = format!("/inquiries/{}", fill::large(&server, readings));
    let browser = Browser::signed_in(&server);
    let mut watched = String::new();
    for (fridges, pause) in [0..3, 3..running].into_iter().zip(PAUSES) {
        println!(
            "{ended} ended and {} running inquiries; kB as sent with gzip, with all assets and the chart's data",
            fridges.end
        );
        watched = format!("/inquiries/{}", fill::running(&server, fridges));
        each_page(&browser, [&watched, &large], if is_short { Duration::ZERO } else { pause });
    }

    let duration = Duration::from_secs(seconds as u64);
    let base = processor_share(&server, duration, || {});
    println!("no open page: {:.1} % of a processor", 100.0 * base);
    for (name, path) in [("Now", "/"), ("a running inquiry", &watched)] {
        let mut refreshes = 0;
        let share =
            processor_share(&server, duration, || refreshes = browser.keep_open(path, open, 2 * duration));
        let pause = 2.0 * duration.as_secs_f64() * open as f64 / refreshes as f64;
        println!(
            "{open} pages of {name}: {:.1} % more; each refreshes every {pause:.0} s",
            100.0 * (share - base)
        );
    }
}

fn each_page(browser: &Browser, [watched, large]: [&str; 2], pause: Duration) {
    let chart = |inquiry: &str| format!("{inquiry}/chart.json?quantity=temperature");
    let inquiries = [watched, large].map(|path| (path, Some(chart(path))));
    let others =
        ["/", "/inquiries", "/check", "/plugins", "/plugins/thermal", "/host"].map(|path| (path, None));
    for (path, chart) in others.into_iter().chain(inquiries) {
        let (bytes, times) = (browser.weight(path, chart.as_deref()), times(browser, path, pause));
        println!("  {:<20.20} {:>4.0} kB, {times}", path, bytes as f64 / 1000.0);
    }
    println!("  the large chart: {}", times(browser, &chart(large), pause));
}

/// The median and the longest time of an answer.
fn times(browser: &Browser, path: &str, pause: Duration) -> String {
    let time = |_| {
        std::thread::sleep(pause);
        browser.time(path).as_secs_f64() * 1000.0
    };
    let mut times: Vec<f64> = (0..REQUESTS).map(time).collect();
    times.sort_by(f64::total_cmp);
    format!("{:.1} ms (median), {:.1} ms (longest)", times[REQUESTS / 2], times[REQUESTS - 1])
}

/// The host's share of one processor during the second half of `work`, which takes twice `duration`. In the first half, the
/// pages find their pace.
fn processor_share(server: &Server, duration: Duration, work: impl FnOnce() + Send) -> f64 {
    std::thread::scope(|scope| {
        scope.spawn(work);
        std::thread::sleep(duration);
        let before = processor_time(server);
        std::thread::sleep(duration);
        (processor_time(server) - before) / duration.as_secs_f64()
    })
}

/// In seconds. Asking for the host's metrics would itself take processor time.
fn processor_time(server: &Server) -> f64 {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", server.process())).unwrap();
    stat.rsplit(')')
        .next()
        .unwrap()
        .split_whitespace()
        .skip(11)
        .take(2)
        .map(|ticks| ticks.parse::<f64>().unwrap() / 100.0)
        .sum()
}
