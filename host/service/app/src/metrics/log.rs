//! The counter of dropped log lines. The log belongs to the process, so it outlasts the metrics of a host that restarts.

use std::sync::LazyLock;

use prometheus::IntCounter;

/// Counts the log lines that were dropped because nobody read them.
pub static DROPPED_LOG_LINES: LazyLock<IntCounter> = LazyLock::new(|| {
    IntCounter::new(
        "inquisitor_log_lines_dropped_total",
        "Log lines that were dropped because nobody read them.",
    )
    .expect("the name is valid")
});
