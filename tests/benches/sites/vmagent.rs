//! The same backlog in vmagent, which sends it to VictoriaMetrics.

use std::fmt::Write as _;
use std::process::Command;
use std::thread::sleep;
use std::time::Duration;

use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::peers::{free_port, start, wait_for};
use inquisitor_tests::server::{PATIENCE, get};
use inquisitor_values::Timestamp;

use crate::backlog::{MINUTES, SENSORS};
use crate::link::Link;
use crate::setup::sample;

pub(crate) fn run(bits_per_second: Option<f64>) {
    let folder = tempfile::tempdir_in(inquisitor_tests::target()).unwrap();
    let ports = [free_port(), free_port()];
    let [store, agent] = ports.map(|port| format!("127.0.0.1:{port}"));
    let link = Link::new(bits_per_second);
    let _store = start(
        Command::new("victoria-metrics")
            .arg(format!("-httpListenAddr={store}"))
            .arg(format!("-storageDataPath={}/store", folder.path().display())),
    );
    let _agent = start(
        Command::new("vmagent")
            .arg(format!("-httpListenAddr={agent}"))
            .arg(format!("-remoteWrite.url={}/api/v1/write", link.url))
            .arg(format!("-remoteWrite.tmpDataPath={}/agent", folder.path().display())),
    );
    ports.into_iter().for_each(wait_for);

    let first = Timestamp::now().as_millis() as u64 - MINUTES * 60_000;
    for hour in 0..MINUTES / 60 {
        let mut body = String::new();
        for minute in hour * 60..(hour + 1) * 60 {
            for sensor in 0..SENSORS {
                let (value, late) = sample(minute, sensor);
                let time = first + minute * 60_000 + late;
                writeln!(body, "temperature{{job=\"north\",instance=\"s{sensor}\"}} {value} {time}").unwrap();
            }
        }
        let request = Request {
            method: "POST",
            path: "/api/v1/import/prometheus",
            headers: &[],
            body: body.as_bytes(),
        };
        assert!(ask(&agent, &request, PATIENCE).unwrap().is_good());
    }
    // vmagent flushes its last block after a second.
    sleep(Duration::from_secs(2));

    link.lead_to(Some(&store));
    let all = format!("vm_rows_inserted_total{{type=\"promremotewrite\"}} {}\n", MINUTES * SENSORS as u64);
    // The metrics are cached for a second, so the last byte tells the end.
    let mut used = link.used();
    while !get(&store, "/metrics").unwrap().contains(&all) {
        sleep(Duration::from_millis(20));
        if link.used().1 > used.1 {
            used = link.used();
        }
    }
    println!("  vmagent: {:.1} s, {:.1} MB", used.0, used.1);
}
