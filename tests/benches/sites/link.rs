//! A TCP proxy that counts bytes, and can be down or slow.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::{sleep, spawn};
use std::time::{Duration, Instant};

pub(crate) struct Link {
    pub(crate) url: String,
    /// The `host:port` at the far end, unless the link is down.
    far_end: Mutex<Option<String>>,
    bits_per_second: Option<f64>,
    bytes: AtomicU64,
    /// When the first byte has passed since the link came up.
    first_use: Mutex<Option<Instant>>,
    /// Whether a large request waits for its answer.
    has_large_request: AtomicBool,
    /// The seconds from the first byte to the answer to the last large request.
    large_answered: Mutex<f64>,
    /// All connections share the line.
    line: Mutex<()>,
}

impl Link {
    /// Starts a link that is down.
    pub(crate) fn new(bits_per_second: Option<f64>) -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let link = Arc::new(Self {
            url: format!("http://{}", listener.local_addr().unwrap()),
            bits_per_second,
            far_end: Mutex::default(),
            bytes: AtomicU64::new(0),
            first_use: Mutex::default(),
            has_large_request: AtomicBool::new(false),
            large_answered: Mutex::default(),
            line: Mutex::default(),
        });
        let shared = link.clone();
        spawn(move || {
            for near in listener.incoming().flatten() {
                let Some(address) = shared.far_end.lock().unwrap().clone() else { continue };
                let far = TcpStream::connect(&address).unwrap();
                for (from, to, is_answer) in
                    [(near.try_clone().unwrap(), far.try_clone().unwrap(), false), (far, near, true)]
                {
                    let link = shared.clone();
                    spawn(move || link.pass_on(from, to, is_answer));
                }
            }
        });
        link
    }

    fn pass_on(&self, mut from: TcpStream, mut to: TcpStream, is_answer: bool) {
        to.set_nodelay(true).unwrap();
        let mut buffer = vec![0; 16 << 10];
        while let Ok(length @ 1..) = from.read(&mut buffer) {
            self.first_use.lock().unwrap().get_or_insert_with(Instant::now);
            self.bytes.fetch_add(length as u64, Ordering::Relaxed);
            if let Some(rate) = self.bits_per_second {
                let _line = self.line.lock().unwrap();
                sleep(Duration::from_secs_f64(length as f64 * 8.0 / rate));
            }
            if !is_answer && length == buffer.len() {
                self.has_large_request.store(true, Ordering::Relaxed);
            } else if is_answer && self.has_large_request.swap(false, Ordering::Relaxed) {
                *self.large_answered.lock().unwrap() = self.used().0;
            }
            if to.write_all(&buffer[..length]).is_err() {
                break;
            }
        }
        let _ = to.shutdown(Shutdown::Both);
    }

    /// Also begins a new measurement. Without an address, the link is down.
    pub(crate) fn lead_to(&self, address: Option<&str>) {
        self.bytes.store(0, Ordering::Relaxed);
        *self.first_use.lock().unwrap() = None;
        *self.far_end.lock().unwrap() = address.map(|url| url.trim_start_matches("http://").to_owned());
    }

    /// Returns the seconds from the first byte until the far end had answered all requests of 16 KiB or more.
    pub(crate) fn large_answered(&self) -> f64 {
        *self.large_answered.lock().unwrap()
    }

    /// Returns the seconds since the first byte, and the megabytes in both directions. The time before that byte only
    /// shows how long the sender pauses between its tries.
    pub(crate) fn used(&self) -> (f64, f64) {
        let seconds = self.first_use.lock().unwrap().map_or(0.0, |first| first.elapsed().as_secs_f64());
        (seconds, self.bytes.load(Ordering::Relaxed) as f64 / 1e6)
    }
}
