//! Reports that `inquisitor check` writes, on this machine and through a host.

use std::path::Path;

use inquisitor_tests::server::{API_KEY, Server, ended};
use inquisitor_tests::{Ended, inquisitor};

/// A fridge that is above 8 °C for 30 minutes.
const WARM: &str = "Time,Temp (°C)\n2026-03-02 08:00,4.0\n2026-03-02 08:10,4.5\n2026-03-02 08:20,6.0\n2026-03-02 08:30,10.0\n\
                    2026-03-02 08:40,13.0\n2026-03-02 08:50,10.0\n2026-03-02 09:00,6.0\n2026-03-02 09:10,5.0\n";

fn folder_with(export: &str) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("fridge.csv"), export).unwrap();
    folder
}

fn check(folder: &Path, words: &str) -> Ended {
    let words = format!("check fridge.csv --min 2 --max 8 {words}");
    ended(inquisitor().current_dir(folder).env("INQUISITOR_KEY", API_KEY).args(words.split(' ')))
}

fn assert_is_pdf(path: &Path) {
    let pdf = String::from_utf8_lossy(&std::fs::read(path).unwrap()).into_owned();
    assert!(pdf.starts_with("%PDF-1.7") && pdf.ends_with("%%EOF"));
    for part in ["/FontFile2", "(finding.json)", "(readings.csv)", "/Author (Okafor)"] {
        assert!(pdf.contains(part), "{part}");
    }
}

#[test]
fn check_writes_a_pdf_and_prints_the_short_verdict_first() {
    let folder = folder_with(WARM);
    let ended = check(folder.path(), "--report fridge.pdf --author Okafor");
    assert_eq!(ended.code, 4, "{}", ended.stderr);
    assert_eq!(ended.stdout.lines().nth(1), Some("  Does not conform: 30 min above 8 °C, peak 13 °C"));
    assert_is_pdf(&folder.path().join("fridge.pdf"));
}

#[test]
fn a_report_names_its_author_its_zone_and_the_digest_of_its_file() {
    let folder = folder_with(WARM);
    check(folder.path(), "--report fridge.md --author Okafor --time-zone America/Chicago");
    let report = std::fs::read_to_string(folder.path().join("fridge.md")).unwrap();
    let digest = format!("- SHA-256: {}", inquisitor_manifest::digest(WARM.as_bytes()));
    for part in [&digest, "- Author: Okafor", "2 Mar 2026 08:00 to 09:10 CST", "- Times: America/Chicago"] {
        assert!(report.contains(part), "{part} is not in {report}");
    }
}

#[test]
fn flags_permit_excursions() {
    let folder = folder_with(WARM);
    for (flags, code) in [
        ("--allow-per-excursion 45min", 0),
        ("--allow-in-total 20min", 4),
        ("--allow-in-total 1h --allow-up-to 12 --allow-down-to -1", 4),
        ("--allow-up-to 8", 2),
        ("--allow-in-total 0s", 2),
    ] {
        let ended = check(folder.path(), flags);
        assert_eq!(ended.code, code, "{flags}: {}{}", ended.stdout, ended.stderr);
    }
}

#[test]
fn the_flags_that_check_suggests_settle_the_question() {
    let rows = ["08:00", "08:10", "08:20", "10:00", "10:10"].map(|time| format!("2026-03-02 {time},5.0\n"));
    let folder = folder_with(&format!("Time,Temp (°C)\n{}", rows.concat()));
    let undecided = check(folder.path(), "--until 2026-03-03");
    assert_eq!(undecided.code, 3, "{}", undecided.stderr);
    let flags: Vec<&str> =
        undecided.stdout.lines().map(str::trim).filter(|line| line.starts_with("--")).collect();
    assert_eq!(flags, ["--max-gap 100min", "--until 2026-03-02T10:10:00"]);
    assert_eq!(check(folder.path(), &flags.join(" ")).code, 0);
}

#[test]
fn a_host_serves_the_pdf_with_its_media_type() {
    let (folder, host) = (folder_with(WARM), Server::start());
    let ended = check(folder.path(), &format!("--report fridge.pdf --author Okafor --server {}", host.url()));
    assert_eq!(ended.code, 4, "{}", ended.stderr);
    assert_is_pdf(&folder.path().join("fridge.pdf"));
    let id = ended.stdout.lines().find_map(|line| line.strip_prefix("Inquiry  ")).unwrap();
    let listed = host.run(["inquiry", "artifacts", id, "--output", "json"]).json();
    assert_eq!(listed["items"][0]["media_type"], "application/pdf");
}
