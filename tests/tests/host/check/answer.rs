//! What a check prints: a short answer, or a question.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::sync::mpsc;

use inquisitor_tests::inquisitor;
use rustix::fs::{Mode, OFlags};

use super::{Desk, FRIDGE, flat};
use crate::serial::cable;

#[test]
fn a_passing_file_gets_its_verdict_what_was_read_and_each_assumption() {
    let desk = Desk::new().file("a.csv", "Time,Temp (°C)\n02.03.2026 08:00,4.1\n02.03.2026 08:10,4.3\n");
    let ended = desk.run("check a.csv --min 2 --max 8");
    insta::assert_snapshot!(ended.stdout);
    assert!(!ended.stderr.contains("running"), "{}", ended.stderr);
}

/// Runs a command at a terminal on which `typed` is typed. Returns the exit code and what the terminal shows.
pub(super) fn at_a_terminal(desk: &Desk, words: &str, typed: &'static str) -> (Option<i32>, String) {
    let (sender, screen) = mpsc::channel();
    let terminal = cable(move |mut user| {
        user.write_all(typed.as_bytes())?;
        let mut shown = Vec::new();
        // Reading ends with an error when the terminal is closed.
        let _ = user.read_to_end(&mut shown);
        sender.send(String::from_utf8_lossy(&shown).into_owned()).unwrap();
        Ok(())
    });
    let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC;
    let open = || File::from(rustix::fs::open(terminal.path.as_str(), flags, Mode::empty()).unwrap());
    let status = inquisitor()
        .current_dir(desk.0.path())
        .env("XDG_CONFIG_HOME", desk.0.path())
        .args(words.split(' '))
        .stdin(open())
        .stdout(open())
        .stderr(open())
        .status();
    drop(terminal);
    (status.unwrap().code(), screen.recv().unwrap())
}

#[test]
fn a_number_answers_a_question_at_a_terminal() {
    let desk = Desk::new().logger("a.csv", "Temp", 8, &[4.5, 4.6]).logger("b.csv", "Temp", 11, &[4.7, 4.8]);
    let command = format!("check a.csv b.csv {FRIDGE}");
    let (code, shown) = at_a_terminal(&desk, &command, "\n0\n3\nyes\n2\n");
    assert_eq!(code, Some(0), "{shown}");
    assert!(
        shown.contains("1) --loggers one") && shown.contains("Continuing with --loggers separate"),
        "{shown}"
    );

    let (code, shown) = at_a_terminal(&desk, &command, "\n");
    assert!(code == Some(2) && !shown.contains("error"), "{shown}");
    assert_eq!(at_a_terminal(&desk, &format!("{command} --output json"), "2\n").0, Some(2));
}

#[test]
fn a_question_is_no_error_except_in_json() {
    let desk = Desk::new().logger("a.csv", "Temp", 8, &[4.5, 4.6]).logger("b.csv", "Temp", 11, &[4.7, 4.8]);
    let asked = desk.run(&format!("check a.csv b.csv {FRIDGE} --output json"));
    assert!(asked.code == 2 && asked.stderr.starts_with("question: "), "{}", asked.stderr);
    assert!(asked.json()["error"].as_str().unwrap().contains("--loggers one"));
    assert!(desk.run(&format!("check a.csv c.csv {FRIDGE}")).stderr.starts_with("error: "));
}

#[test]
fn the_mean_kinetic_temperature_is_shown_for_hours_of_storage_or_with_a_limit() {
    for (value, rows, limits, is_shown) in [
        (68.0, 18, "--min 60 --max 77", true),
        (68.0, 3, "--min 60 --max 77", false),
        (68.0, 3, "--max-mkt 77", true),
        (350.0, 18, "--min 300 --max 400", false),
    ] {
        let desk = Desk::new().logger("a.csv", "Temp (°F)", 8, &vec![value; rows]);
        let ended = desk.run(&format!("check a.csv {limits} -v --report r.md"));
        assert_eq!(ended.stdout.contains("kinetic"), is_shown, "{}", ended.stdout);
        assert_eq!(desk.read("r.md").contains("Mean kinetic"), is_shown, "{limits}");
    }
}

#[test]
fn elapsed_times_are_no_dates() {
    for (rows, period, peak, axis) in [
        ("-4e-6,1.0\n-2e-6,3.0\n0,1.1\n1.5e-6,1.2\n", "-4 µs to 1.5 µs", "at -2 µs", "elapsed (µs)"),
        ("0,1.0\n1800,1.1\n3600,3.0\n5400,1.2\n", "0 s to 1 h 30 min", "at 1 h", "elapsed (min)"),
    ] {
        let desk = Desk::new().file("a.csv", &format!("Time (s),U (V)\n{rows}"));
        let told = flat(&desk.run("check a.csv --max 2 --report r.html"));
        let report = desk.read("r.html").replace("<span>", "").replace("</span>", "");
        assert!(report.contains(axis), "{report}");
        for text in [told, report] {
            assert!(text.contains(period) && text.contains(peak), "{text}");
            assert!(!text.contains("Jan 1970") && !text.contains("Dec 1969"), "{text}");
        }
    }
}
