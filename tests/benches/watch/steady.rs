//! Three hosts with 512 MiB each take 100 readings a second for a long time: by polls, by pushes and by MQTT.

use std::thread::sleep;
use std::time::{Duration, Instant};

use inquisitor_tests::usage::peak_mib;

use crate::hosts::Hosts;
use crate::polled::watch;
use crate::senders::{Senders, Way};
use crate::sensors::Sensors;
use crate::{SENSORS, SETTLING, with_limits};

const POLLED: usize = 100;
const SENDING: u64 = 500;
const ROWS_A_SECOND: u64 = 100;
/// The number of times that the memory is printed.
const LOOKS: u64 = 12;

pub(crate) fn run(seconds: u64) {
    println!("100 readings a second for {seconds} s, on hosts with 512 MiB");
    let hosts = [(); 3].map(|()| Hosts::start(1, &["--max-memory=512MiB"]));
    let [polling, pushed, subscribed] = &hosts;
    let sensors = Sensors::start(POLLED, 1);
    for first in (0..POLLED).step_by(SENSORS) {
        polling.submit(&with_limits(watch(&sensors, first, "1s")));
    }
    let mut gateway = Senders::start(pushed, Way::Push, 0..SENDING, "5s");
    let mut broker = Senders::start(subscribed, Way::Mqtt, 0..SENDING, "5s");
    sleep(SETTLING);

    let began = Instant::now();
    for second in 1..=seconds {
        let first = second * ROWS_A_SECOND % SENDING;
        gateway.send(pushed, first..first + ROWS_A_SECOND);
        broker.send(subscribed, first..first + ROWS_A_SECOND);
        sleep(Duration::from_secs(second).saturating_sub(began.elapsed()));
        if second.is_multiple_of(seconds / LOOKS) {
            let [polls, pushes, messages] = hosts.each_ref().map(Hosts::resident_mib);
            println!(
                "  after {second} s: {polls:.0} MiB with polls, {pushes:.0} with pushes, {messages:.0} with MQTT"
            );
        }
    }
    let [polls, pushes, messages] = hosts.each_ref().map(|host| peak_mib(host.processes()[0]));
    println!("  at most: {polls:.0} MiB with polls, {pushes:.0} with pushes, {messages:.0} with MQTT");
    for (senders, host) in [(&gateway, pushed), (&broker, subscribed)] {
        let has_all = || (senders.stored(host) == seconds * ROWS_A_SECOND).then_some(());
        host.cluster.until("all rows in the series", has_all);
    }
}
