//! Thermometers that answer over HTTP: as JSON at `/json/N`, and for Prometheus at `/metrics/N`.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

/// A program that polls the sensors.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Reader {
    Inquisitor,
    Prometheus,
}

pub(crate) struct Sensors {
    pub(crate) address: String,
    /// The number of values in each answer.
    pub(crate) values: usize,
    /// The polls of each sensor so far, by each reader.
    polls: Vec<[AtomicU64; 2]>,
    /// The first value of the sensors with a lower number than this is 12 °C. All other values are about 5 °C.
    pub(crate) warm: AtomicUsize,
}

impl Sensors {
    pub(crate) fn start(count: usize, values: usize) -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        socket2::SockRef::from(&listener).listen(4096).unwrap();
        let sensors = Arc::new(Self {
            address: listener.local_addr().unwrap().to_string(),
            values,
            polls: (0..count).map(|_| Default::default()).collect(),
            warm: AtomicUsize::new(0),
        });
        let all = sensors.clone();
        std::thread::spawn(move || {
            for connection in listener.incoming().flatten() {
                let all = all.clone();
                std::thread::spawn(move || all.serve(&connection));
            }
        });
        sensors
    }

    /// Returns how often a reader has polled each sensor.
    pub(crate) fn polls(&self, reader: Reader) -> Vec<u64> {
        self.polls.iter().map(|polls| polls[reader as usize].load(Ordering::Relaxed)).collect()
    }

    fn serve(&self, mut connection: &TcpStream) -> Option<()> {
        let mut lines = BufReader::new(connection).lines().map_while(Result::ok);
        loop {
            let request = lines.next()?;
            lines.find(String::is_empty)?;
            let (format, number) = request.split(' ').nth(1)?.rsplit_once('/')?;
            let reader = if format == "/json" { Reader::Inquisitor } else { Reader::Prometheus };
            let body = self.answer(number.parse().ok()?, reader);
            let response = format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{body}", body.len());
            connection.write_all(response.as_bytes()).ok()?;
        }
    }

    fn answer(&self, sensor: usize, reader: Reader) -> String {
        let poll = self.polls[sensor][reader as usize].fetch_add(1, Ordering::Relaxed);
        let mut items = Vec::new();
        for number in 0..self.values {
            let is_warm = number == 0 && sensor < self.warm.load(Ordering::Relaxed);
            let value = if is_warm { 12.0 } else { 5.0 } + noise([poll, sensor as u64, number as u64]);
            items.push(match reader {
                Reader::Inquisitor => format!("\"t{number}\":{value:.1}"),
                Reader::Prometheus => format!("t{{probe=\"{number}\"}} {value:.1}\n"),
            });
        }
        match reader {
            Reader::Inquisitor => format!("{{{}}}", items.join(",")),
            Reader::Prometheus => items.concat(),
        }
    }
}

/// Returns one of 0.0, 0.1, … 0.7.
fn noise(inputs: [u64; 3]) -> f64 {
    let mut hash = 0_u64;
    for input in inputs {
        hash = (hash.rotate_left(31) ^ input).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }
    (hash >> 61) as f64 / 10.0
}
