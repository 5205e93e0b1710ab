//! The named parts of a longer job. Each part is timed, and parts can run side by side.
//!
//! Only one thread writes to the terminal as it goes. A part on another thread collects the output of its programs in a
//! file, and prints that file when it ends.

mod times;

use std::cell::{Cell, RefCell};
use std::fs::File;
use std::io::{Seek as _, Write as _};
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use anyhow::Context as _;

use self::times::PartTime;
pub(crate) use self::times::{TestTime, TestTimes};

/// The parts that have ended, in that order.
static ENDED: Mutex<Vec<PartTime>> = Mutex::new(Vec::new());

thread_local! {
    static IS_IN_BACKGROUND: Cell<bool> = const { Cell::new(false) };
    /// The output of the part that this thread runs in the background.
    static LOG: RefCell<Option<File>> = const { RefCell::new(None) };
    /// The tests of the part that this thread runs.
    static TESTS: RefCell<Option<TestTimes>> = const { RefCell::new(None) };
}

/// Parts that run one after the other, beside those of other lanes.
pub(crate) type Lane<'a> = &'a (dyn Fn() -> anyhow::Result<()> + Sync);

/// Run one part of a longer job, and print how long it took.
///
/// # Errors
/// The error of the part, with its name.
pub(crate) fn part(name: &str, work: impl FnOnce() -> anyhow::Result<()>) -> anyhow::Result<()> {
    if IS_IN_BACKGROUND.get() {
        LOG.set(Some(tempfile::tempfile().context("cannot make a temporary file")?));
        println!("== {name}: started in the background");
    } else {
        println!("\n== {name}");
    }
    let start = Instant::now();
    let result = work();
    let seconds = start.elapsed().as_secs_f64();

    // The lock keeps the output of two parts apart.
    let mut terminal = std::io::stdout().lock();
    if let Some(mut log) = LOG.take()
        && log.metadata()?.len() > 0
    {
        writeln!(terminal, "\n== {name}")?;
        log.rewind()?;
        std::io::copy(&mut log, &mut terminal)?;
    }
    match &result {
        Ok(()) => writeln!(terminal, "== {name}: {seconds:.1} s")?,
        Err(error) => writeln!(terminal, "== {name}: failed after {seconds:.1} s: {error:#}")?,
    }
    let time = PartTime { name: name.to_owned(), seconds, has_failed: result.is_err(), tests: TESTS.take() };
    ENDED.lock().unwrap_or_else(PoisonError::into_inner).push(time);
    result.with_context(|| name.to_owned())
}

/// Run all lanes at the same time, each to its end.
///
/// # Errors
/// The error of the first lane that failed. Each part has printed its own error by then.
pub(crate) fn side_by_side(foreground: Lane<'_>, background: &[Lane<'_>]) -> anyhow::Result<()> {
    std::thread::scope(|scope| {
        let mut threads = Vec::new();
        for lane in background {
            threads.push(scope.spawn(move || {
                IS_IN_BACKGROUND.set(true);
                lane()
            }));
        }
        let mut result = foreground();
        for thread in threads {
            result = result.and(thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
        }
        result
    })
}

/// The file for the output of a program that this thread starts; `None` if the program may write to the terminal.
pub(crate) fn log() -> std::io::Result<Option<File>> {
    LOG.with_borrow(|log| log.as_ref().map(File::try_clone).transpose())
}

/// Note the tests of the part that this thread runs.
pub(crate) fn note_tests(tests: TestTimes) {
    TESTS.set(Some(tests));
}

/// The time of each part that has ended, with its slowest tests; `None` if no part has ended.
pub(crate) fn summary(start: Instant) -> Option<String> {
    let ended = ENDED.lock().unwrap_or_else(PoisonError::into_inner);
    if ended.is_empty() {
        return None;
    }
    Some(times::table(&ended, start.elapsed().as_secs_f64()))
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;
    use std::process::Command;
    use std::sync::Barrier;

    use super::*;
    use crate::process::run;

    #[test]
    fn a_failure_in_the_background_fails_the_job_and_is_in_the_summary() {
        let both_run = Barrier::new(2);
        let passing = || {
            part("passing", || {
                both_run.wait();
                Ok(())
            })
        };
        let failing = || {
            part("failing", || {
                both_run.wait();
                anyhow::bail!("broken")
            })
        };
        let error = side_by_side(&passing, &[&failing]).unwrap_err();
        assert_eq!(format!("{error:#}"), "failing: broken");
        let summary = summary(Instant::now()).unwrap();
        assert!(summary.contains("  passing\n") && summary.contains("  failing (failed)\n"), "{summary}");
    }

    #[test]
    fn a_program_in_the_background_writes_to_the_log_of_its_part() {
        let printing = || {
            part("printing", || {
                run(Command::new("sh").args(["-c", "echo result; echo warning >&2"]))?;
                let mut log = log()?.unwrap();
                let mut text = String::new();
                log.rewind()?;
                log.read_to_string(&mut text)?;
                assert_eq!(text, "result\nwarning\n");
                Ok(())
            })
        };
        side_by_side(&|| Ok(()), &[&printing]).unwrap();
    }
}
