//! Shows the progress of an inquiry on standard error: as bars on a terminal, and as lines elsewhere.

use std::collections::HashMap;
use std::io::IsTerminal;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use indicatif::{MultiProgress, ProgressBar, ProgressDrawTarget, ProgressFinish, ProgressStyle};
use inquisitor_journal::events::{Event, Observer};
use inquisitor_model::call::{LogLevel, LogLine};
use inquisitor_model::format::counted;
use inquisitor_report::printable;
use inquisitor_values::InquiryId;

use crate::print;

/// A progress event to show to the user. The inquiry may run in this process or on a host.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Progress {
    /// The inquiry starts or resumes. `steps` is the total number of steps, and `recorded` is the number that
    /// have already finished.
    Started { steps: usize, recorded: usize },
    /// An attempt at a step starts.
    StepStarted { step: String },
    /// A step has reported its progress, as a fraction from 0 to 1.
    StepAdvanced { step: String, fraction: f64, message: String },
    /// A log line of a step's instrument.
    StepLog { step: String, line: String, is_warning: bool },
    /// An attempt failed and another follows.
    StepRetried { step: String, attempt: u32, failure: String, wait_ms: Option<u64> },
    /// A step has finished, and its result is recorded. In a continuous inquiry, only the first round
    /// advances the count of finished steps.
    StepRecorded { step: String, round: u32, readings: usize, failure: Option<String>, took_ms: Option<u64> },
    /// A message about the whole inquiry.
    Note(String),
    /// The inquiry has ended.
    Ended,
}

/// Shows progress on standard error, as bars on a terminal and as plain lines otherwise.
#[derive(Clone)]
pub(crate) struct Display(Arc<Kind>);

enum Kind {
    Silent,
    /// One line for each event.
    Lines(Tenths),
    Bars(Bars),
}

/// Creates the progress display for an inquiry. If `quiet` is set, the display shows nothing.
pub(crate) fn display(quiet: bool) -> Display {
    Display(Arc::new(if quiet {
        Kind::Silent
    } else if std::io::stderr().is_terminal() {
        Kind::Bars(Bars::new())
    } else {
        Kind::Lines(Tenths::default())
    }))
}

impl Display {
    /// Shows a line that the user must see, even if the display is silent.
    pub(crate) fn announce(&self, line: &str) {
        let line = printable(line);
        match self.0.as_ref() {
            Kind::Bars(bars) => bars.note(&line),
            Kind::Silent | Kind::Lines(_) => print::note(&line),
        }
    }

    pub(crate) fn show(&self, progress: &Progress) {
        match self.0.as_ref() {
            Kind::Silent => {}
            Kind::Lines(tenths) => {
                if let Some(line) = line(progress).filter(|_| tenths.has_advanced(progress)) {
                    print::note(&line);
                }
            }
            Kind::Bars(bars) => bars.show(progress),
        }
    }
}

impl Observer for Display {
    fn event(&self, _: &InquiryId, event: Event) {
        if let Some(progress) = of_engine(event) {
            self.show(&progress);
        }
    }
}

/// Converts an event of the in-process engine to the progress to show.
fn of_engine(event: Event) -> Option<Progress> {
    Some(match event {
        Event::Started { steps, recorded } => Progress::Started { steps, recorded },
        Event::StepStarted { step, .. } => Progress::StepStarted { step },
        Event::StepProgress { step, fraction, message } => Progress::StepAdvanced { step, fraction, message },
        Event::StepLog { step, line } => {
            Progress::StepLog { step, is_warning: line.level >= LogLevel::Warn, line: log_line(&line) }
        }
        Event::StepRetried { step, attempt, failure, wait_ms } => {
            Progress::StepRetried { step, attempt, failure, wait_ms: Some(wait_ms) }
        }
        Event::StepLost { step, executor, reason, .. } => {
            Progress::Note(format!("{step}: lost with `{executor}`, which ran it: {reason}; trying again"))
        }
        Event::StepRecorded { step, round, readings, failure, took_ms } => Progress::StepRecorded {
            step,
            round,
            readings: readings.unwrap_or(0),
            failure,
            took_ms: Some(took_ms),
        },
        Event::Missed { step, rounds } => {
            Progress::Note(format!("{step}: {} missed", counted(rounds, "round")))
        }
        Event::Ended { .. } => Progress::Ended,
        Event::WaitingForDevice { device, .. } => Progress::Note(format!("waiting for {device}")),
        Event::CleanupFailed { step, instrument, failure } => {
            Progress::Note(inquisitor_report::failed_cleanup(&step, &instrument, failure))
        }
        // `run` asks the question itself, because it must show even with `--quiet`.
        Event::Asked { .. } => return None,
        Event::StepWaiting { .. } | Event::Called { .. } | Event::Updated { .. } | Event::StateChanged(_) => {
            return None;
        }
    })
}

/// The last progress of each step, rounded down to tenths, and the step's last message. A line is printed
/// only when one of them changes, which avoids a line for every percent.
#[derive(Default)]
struct Tenths(Mutex<HashMap<String, (f64, String)>>);

impl Tenths {
    fn has_advanced(&self, progress: &Progress) -> bool {
        let Progress::StepAdvanced { step, fraction, message } = progress else { return true };
        let now = ((fraction * 10.0).floor(), message.clone());
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(step.clone(), now.clone()) != Some(now)
    }
}

/// A progress bar for the whole inquiry, with a line below it for each running step.
struct Bars {
    all: MultiProgress,
    total: ProgressBar,
    running: Mutex<HashMap<String, ProgressBar>>,
}

impl Bars {
    fn new() -> Self {
        let all = MultiProgress::new();
        let total =
            all.add(ProgressBar::new(0).with_style(style("{bar:30.cyan/dim} {pos}/{len} steps  {elapsed}")));
        Self { all, total, running: Mutex::default() }
    }

    fn show(&self, progress: &Progress) {
        match progress {
            Progress::Started { steps, recorded } => {
                self.total.set_length(*steps as u64);
                self.total.set_position(*recorded as u64);
                // Keep the elapsed time ticking while the finding is computed after the last step.
                self.total.enable_steady_tick(Duration::from_millis(500));
            }
            Progress::StepStarted { step } => self.start(step),
            Progress::StepAdvanced { step, fraction, message } => {
                self.step(step, |bar| {
                    if bar.length().is_none() {
                        bar.set_style(style(
                            "  {spinner} {prefix} {bar:20.cyan/dim} {percent:>3} %  {wide_msg:.dim}",
                        ));
                        bar.set_length(100);
                    }
                    #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "0 to 100")]
                    bar.set_position((fraction * 100.0).round() as u64);
                    bar.set_message(printable(message).into_owned());
                });
            }
            Progress::StepRecorded { step, round, failure, .. } => {
                self.finish(step);
                if *round == 0 {
                    self.total.inc(1);
                }
                if failure.is_some() {
                    self.say(progress);
                }
            }
            Progress::StepLog { is_warning: true, .. } => self.say(progress),
            Progress::StepLog { step, line, .. } => self.step(step, |bar| bar.set_message(line.clone())),
            Progress::StepRetried { step, .. } => {
                self.finish(step);
                self.say(progress);
            }
            Progress::Note(_) => self.say(progress),
            Progress::Ended => {
                self.total.finish_and_clear();
                // Fails if the terminal is gone; then there is nothing to clear.
                let _ = self.all.clear();
            }
        }
    }

    fn start(&self, step: &str) {
        let bar = self
            .all
            .add(ProgressBar::new_spinner().with_style(style("  {spinner} {prefix} {wide_msg:.dim}")))
            .with_prefix(printable(step).into_owned());
        bar.enable_steady_tick(Duration::from_millis(100));
        let before = self.running.lock().unwrap_or_else(PoisonError::into_inner).insert(step.to_owned(), bar);
        if let Some(before) = before {
            before.finish_and_clear();
            self.all.remove(&before);
        }
    }

    fn finish(&self, step: &str) {
        if let Some(bar) = self.running.lock().unwrap_or_else(PoisonError::into_inner).remove(step) {
            bar.finish_and_clear();
            self.all.remove(&bar);
        }
    }

    fn step(&self, name: &str, change: impl FnOnce(&ProgressBar)) {
        if let Some(bar) = self.running.lock().unwrap_or_else(PoisonError::into_inner).get(name) {
            change(bar);
        }
    }

    /// Prints a line above the bars. `MultiProgress::suspend` would panic once the terminal is closed, and so
    /// prevent a procedure's cleanup.
    fn note(&self, line: &str) {
        if self.all.is_hidden() {
            print::note(line);
        } else {
            let _ = self.all.println(line);
        }
    }

    fn say(&self, progress: &Progress) {
        if let Some(line) = line(progress) {
            self.note(&line);
        }
    }
}

/// Waits for the host's answer. A terminal shows the time that has passed, unless the answer comes within a second.
pub(crate) async fn waiting<T>(answer: impl Future<Output = T>) -> T {
    const UNNOTICED: Duration = Duration::from_secs(1);
    let mut answer = Box::pin(answer);
    if let Ok(answer) = tokio::time::timeout(UNNOTICED, &mut answer).await {
        return answer;
    }
    let spinner = ProgressBar::new_spinner()
        .with_style(style("{spinner} the host is working on it  {elapsed}"))
        .with_elapsed(UNNOTICED)
        .with_finish(ProgressFinish::AndClear);
    spinner.enable_steady_tick(Duration::from_millis(100));
    answer.await
}

/// A progress bar for the bytes of a file. Hidden if standard error is not a terminal.
pub(crate) fn of_bytes(file: &Path, length: u64, quiet: bool) -> ProgressBar {
    let target = if quiet { ProgressDrawTarget::hidden() } else { ProgressDrawTarget::stderr() };
    ProgressBar::with_draw_target(Some(length), target)
        .with_style(style(
            "{prefix}  {bar:30.cyan/dim} {binary_bytes}/{binary_total_bytes}  {binary_bytes_per_sec}",
        ))
        .with_prefix(file.file_name().unwrap_or_default().to_string_lossy().into_owned())
}

/// Returns the bar style for a template, or the default style if the template does not parse.
pub(crate) fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar())
}

/// Formats progress as a line, or returns `None` for an event that needs no line. Names and texts are
/// untrusted, so they are escaped.
fn line(progress: &Progress) -> Option<String> {
    let line = match progress {
        Progress::Started { steps, recorded: 0 } => format!("running {}", counted(*steps, "step")),
        Progress::Started { steps, recorded } => {
            format!("going on: {recorded} of {steps} steps were recorded before")
        }
        Progress::StepStarted { .. } | Progress::Ended => return None,
        Progress::StepAdvanced { step, fraction, message } => {
            format!("{step}: {:.0} % {message}", fraction * 100.0)
        }
        Progress::StepLog { step, line, .. } => format!("{step}: {line}"),
        Progress::StepRetried { step, attempt, failure, wait_ms } => {
            let when = wait_ms.map(|wait| format!(" in {wait} ms")).unwrap_or_default();
            format!("{step}: attempt {attempt} {failure}; trying again{when}")
        }
        Progress::StepRecorded { step, failure: Some(failure), .. } => format!("{step}: {failure}"),
        Progress::StepRecorded { step, readings, took_ms, .. } => {
            let took = took_ms.map(|took| format!(" in {took} ms")).unwrap_or_default();
            format!("{step}: {}{took}", counted(*readings, "reading"))
        }
        Progress::Note(text) => text.clone(),
    };
    Some(printable(&line).into_owned())
}

/// Formats an instrument's log line as text, with its level, message and attributes.
pub(crate) fn log_line(line: &LogLine) -> String {
    let attributes: String = line.attributes.iter().map(|(name, value)| format!(" {name}={value}")).collect();
    format!("{}: {}{attributes}", line.level, line.message)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn recorded(readings: usize, failure: Option<&str>) -> Progress {
        let step = "a".to_owned();
        let failure = failure.map(str::to_owned);
        Progress::StepRecorded { step, round: 0, readings, failure, took_ms: Some(3) }
    }

    #[test]
    fn one_reading_is_singular() {
        assert_eq!(line(&recorded(1, None)).as_deref(), Some("a: 1 reading in 3 ms"));
    }

    #[test]
    fn a_log_gets_a_line_for_each_tenth_and_each_new_message() {
        let tenths = Tenths::default();
        let reports = [(0.01, "reading"), (0.09, "reading"), (0.12, "reading"), (0.13, "sorting")];
        let shown = reports.map(|(fraction, message)| {
            tenths.has_advanced(&Progress::StepAdvanced {
                step: "a".into(),
                fraction,
                message: message.into(),
            })
        });
        assert_eq!(shown, [true, false, true, true]);
    }

    #[test]
    fn a_failed_step_says_why() {
        assert_eq!(line(&recorded(0, Some("trapped"))).as_deref(), Some("a: trapped"));
    }

    #[test]
    fn what_an_instrument_says_moves_no_cursor() {
        let log = Progress::StepLog { step: "a".into(), line: "info: \u{1b}[2J".into(), is_warning: false };
        assert_eq!(line(&log).as_deref(), Some("a: info: \u{fffd}[2J"));
    }
}
