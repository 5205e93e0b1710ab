//! All attacks at once on a host with little memory, and how they affect the neighbour.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use super::host::Host;
use super::{Attack, LISTS};

/// Memory that the host may use.
const MEMORY_MIB: u64 = 512;

const AT_ONCE: usize = 3;

/// The neighbour's inquiries may take this many times as long as without attacks.
const MOST: f64 = 3.0;

/// In a run of less than a minute, this wait is always acceptable.
const SHORT_RUN: Duration = Duration::from_secs(1);

/// Run inquiries of the neighbour. Returns the median and 99th percentile of their times, and their number.
fn waits(host: &Host, mut goes_on: impl FnMut() -> bool) -> (Duration, Duration, usize) {
    let mut times = Vec::new();
    while goes_on() {
        times.push(host.neighbours_inquiry());
    }
    times.sort();
    (times[times.len() / 2], times[(times.len() * 99).div_ceil(100) - 1], times.len())
}

/// Attack for this long. Returns a summary.
pub(crate) fn attack(seconds: u64) -> String {
    let host = Host::start(MEMORY_MIB);
    let all: Vec<&Attack> = LISTS.into_iter().flatten().collect();
    // Time without attacks, before them and after.
    let quiet = Duration::from_secs((seconds / 10).max(3));
    let until = |end: Instant| move || Instant::now() < end;
    let (_, before, _) = waits(&host, until(Instant::now() + quiet));

    let (is_over, next, done) = (AtomicBool::new(false), AtomicU64::new(0), AtomicU64::new(0));
    // The running attacks; and the host's peak memory, with the attacks that ran then.
    let under_way = Mutex::new([""; AT_ONCE]);
    let most = Mutex::new((0, [""; AT_ONCE]));
    let goes_on = || !is_over.load(Ordering::Relaxed);
    let goes_on = &goes_on;
    // The neighbour's longest wait, with the attacks that ran when it ended.
    let mut longest = (Duration::ZERO, [""; AT_ONCE]);
    let usual_hook = std::panic::take_hook();
    // Another test checks the result of each attack. Here it does not matter, so hide the panics.
    std::panic::set_hook(Box::new(|_| {}));
    let waited = std::thread::scope(|scope| {
        scope.spawn(|| {
            while goes_on() {
                let resident = host.unreclaimable_mib();
                let mut most = most.lock().unwrap();
                if resident > most.0 {
                    *most = (resident, *under_way.lock().unwrap());
                }
                drop(most);
                // As the kernel does in a container.
                if resident > MEMORY_MIB {
                    host.server.signal("KILL");
                }
                std::thread::sleep(Duration::from_millis(20));
            }
        });
        for place in 0..AT_ONCE {
            let (under_way, next, done, all, host) = (&under_way, &next, &done, &all, &host);
            scope.spawn(move || {
                // Real attackers have their own machines. A low priority leaves the processors to the host.
                let _ = rustix::process::nice(10);
                while goes_on() {
                    // The number of attacks is no multiple of eleven, so all get their turn, and those of one file do not meet.
                    let number = next.fetch_add(11, Ordering::Relaxed) as usize % all.len();
                    under_way.lock().unwrap()[place] = all[number].1;
                    let _ = catch_unwind(AssertUnwindSafe(|| all[number].2(host)));
                    done.fetch_add(1, Ordering::Relaxed);
                }
            });
        }
        let end = Instant::now() + Duration::from_secs(seconds);
        let mut began = Instant::now();
        let is_early = || {
            longest = longest.max((began.elapsed(), *under_way.lock().unwrap()));
            began = Instant::now();
            began < end
        };
        let waited = catch_unwind(AssertUnwindSafe(|| waits(&host, is_early)));
        is_over.store(true, Ordering::Relaxed);
        waited
    });
    std::panic::set_hook(usual_hook);
    let (median, worst, count) = waited.unwrap_or_else(|why| {
        let why = why.downcast_ref::<String>().map_or("it is not known why", String::as_str);
        let most = most.lock().unwrap();
        panic!(
            "the neighbour suffers: {why}; most memory (MiB): {most:?}; the host's log:\n{}",
            host.server.log()
        )
    });
    let (_, after, _) = waits(&host, until(Instant::now() + quiet));
    let calm = before.max(after);
    let ((most, when), load) =
        (most.into_inner().unwrap(), std::fs::read_to_string("/proc/loadavg").unwrap());
    let told = format!(
        "{} attacks in {seconds} s; {count} inquiries of the neighbour: median {median:.1?}, 99th of 100 {worst:.1?}; without attacks \
         {before:.1?} before and {after:.1?} after; the host took {most} of {MEMORY_MIB} MiB, under {when:?}; longest wait: {longest:.1?}; load {load}",
        done.into_inner()
    );
    host.has_no_defect();
    assert!(most < MEMORY_MIB, "the kernel would have ended the host: {told}");
    // A short run has so few inquiries that a single slow one decides the 99th percentile.
    let most = if seconds < 60 { calm.mul_f64(MOST).max(SHORT_RUN) } else { calm.mul_f64(MOST) };
    assert!(worst <= most, "longer than {most:?}: {told}");
    told
}
