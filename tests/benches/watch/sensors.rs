//! Thermometers that answer over HTTP: as JSON at `/json/N`, and for Prometheus at `/metrics/N`.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

#[derive(Default)]
pub(crate) struct Sensors {
    pub(crate) address: String,
    /// The answers so far, as JSON and for Prometheus.
    pub(crate) answers: [AtomicU64; 2],
    /// The sensors with a lower number than this read 12 °C, and the others about 5 °C.
    pub(crate) warm: AtomicU64,
}

impl Sensors {
    pub(crate) fn start() -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        socket2::SockRef::from(&listener).listen(4096).unwrap();
        let sensors =
            Arc::new(Self { address: listener.local_addr().unwrap().to_string(), ..Self::default() });
        let all = sensors.clone();
        std::thread::spawn(move || {
            for connection in listener.incoming().flatten() {
                let all = all.clone();
                std::thread::spawn(move || all.serve(&connection));
            }
        });
        sensors
    }

    fn serve(&self, mut connection: &TcpStream) -> Option<()> {
        let mut lines = BufReader::new(connection).lines().map_while(Result::ok);
        loop {
            let request = lines.next()?;
            lines.find(String::is_empty)?;
            let (format, number) = request.split(' ').nth(1)?.rsplit_once('/')?;
            let count = self.answers[usize::from(format != "/json")].fetch_add(1, Ordering::Relaxed);
            let noise = (count.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 61) as f64 / 10.0;
            let value = noise
                + if number.parse::<u64>().ok()? < self.warm.load(Ordering::Relaxed) { 12.0 } else { 5.0 };
            let body =
                if format == "/json" { format!("{{\"t\":{value:.1}}}") } else { format!("t {value:.1}\n") };
            connection
                .write_all(
                    format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{body}", body.len()).as_bytes(),
                )
                .ok()?;
        }
    }
}
