//! The thread that interrupts guests. It increments the engine's epoch while calls are running, so that a
//! guest that never returns can be stopped.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};

use wasmtime::{Engine, EngineWeak};

/// How often a running guest is interrupted to check its deadline. For a guest that only computes, this is
/// the precision of its time limit, and the interval at which it lets other tasks on its thread run. An
/// interruption costs a few microseconds.
pub(crate) const TICK: Duration = Duration::from_millis(2);

/// After this long without a call, the thread sleeps until the next call begins. This keeps an idle host from
/// waking the CPU.
const IDLE: Duration = TICK;

/// A handle to the ticker thread. The handle also counts the running calls. The thread holds only a weak
/// reference to the engine, and exits when the engine is dropped.
#[derive(Clone)]
pub(crate) struct Ticker {
    shared: Arc<Shared>,
    thread: Thread,
}

struct Shared {
    running: AtomicUsize,
    parked: AtomicBool,
}

/// A guard that counts a call as running until it is dropped.
pub(crate) struct Running(Arc<Shared>);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.running.fetch_sub(1, Ordering::SeqCst);
    }
}

impl Ticker {
    /// Starts the ticker thread.
    ///
    /// # Errors
    /// When the operating system cannot start the thread.
    pub(crate) fn start(engine: &Engine) -> std::io::Result<Self> {
        let shared = Arc::new(Shared { running: AtomicUsize::new(0), parked: AtomicBool::new(false) });
        let weak = engine.weak();
        let of_thread = Arc::clone(&shared);
        let handle =
            thread::Builder::new().name("wasm-ticker".to_owned()).spawn(move || tick(&weak, &of_thread))?;
        Ok(Self { shared, thread: handle.thread().clone() })
    }

    /// Counts a call as running until the returned guard is dropped. This costs two atomic operations, plus a
    /// wake-up if the thread was parked.
    pub(crate) fn run(&self) -> Running {
        // The order matters. The thread sets `parked` before it checks the counter again; a caller raises the counter
        // before it checks `parked`. So at least one of them notices the other.
        self.shared.running.fetch_add(1, Ordering::SeqCst);
        if self.shared.parked.swap(false, Ordering::SeqCst) {
            self.thread.unpark();
        }
        Running(Arc::clone(&self.shared))
    }
}

fn tick(engine: &EngineWeak, shared: &Shared) {
    let mut idle_since = Instant::now();
    loop {
        if shared.running.load(Ordering::SeqCst) > 0 {
            idle_since = Instant::now();
        } else if idle_since.elapsed() >= IDLE {
            shared.parked.store(true, Ordering::SeqCst);
            if shared.running.load(Ordering::SeqCst) == 0 {
                // The timeout lets the thread exit if the engine is dropped and no further call wakes the
                // thread.
                thread::park_timeout(Duration::from_secs(60));
            }
            shared.parked.store(false, Ordering::SeqCst);
        }
        thread::sleep(TICK);
        match engine.upgrade() {
            Some(engine) => engine.increment_epoch(),
            None => return,
        }
    }
}
