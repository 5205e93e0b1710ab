//! What a process has used, for benchmarks.
#![allow(clippy::unwrap_used)]

/// CPU time that a process has used, in seconds.
pub fn processor_time(process: u32) -> f64 {
    seconds_in_stat(process, 11)
}

/// CPU time of the commands that this process has run to their end, in seconds.
pub fn processor_time_of_children() -> f64 {
    seconds_in_stat(std::process::id(), 13)
}

/// Adds a time in user mode and the time in the kernel after it. `field` counts from the one after the name.
fn seconds_in_stat(process: u32, field: usize) -> f64 {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat")).unwrap();
    let fields: Vec<&str> = stat.rsplit(')').next().unwrap().split_whitespace().collect();
    let ticks = |at: usize| fields[at].parse::<f64>().unwrap();
    (ticks(field) + ticks(field + 1)) / 100.0
}

/// The bytes that a process has sent to the disk.
pub fn bytes_written(process: u32) -> f64 {
    let counts = std::fs::read_to_string(format!("/proc/{process}/io")).unwrap();
    counts.lines().find_map(|line| line.strip_prefix("write_bytes: ")).unwrap().parse().unwrap()
}

/// The resident memory of a process in MiB. Unlike in the usual figure, a page counts once, however many instances of a
/// plugin have it mapped.
pub fn proportional_mib(process: u32) -> f64 {
    let totals = std::fs::read_to_string(format!("/proc/{process}/smaps_rollup")).unwrap();
    let size = totals.lines().find_map(|line| line.strip_prefix("Pss:")).unwrap();
    size.trim().trim_end_matches(" kB").parse::<f64>().unwrap() / 1024.0
}

/// The most memory that a process has had resident, in MiB.
pub fn peak_mib(process: u32) -> f64 {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    peak.trim().trim_end_matches(" kB").parse::<f64>().unwrap() / 1024.0
}

/// Lets [`peak_mib`] begin anew, with the memory that the process has now.
pub fn forget_peak(process: u32) {
    std::fs::write(format!("/proc/{process}/clear_refs"), "5").unwrap();
}
