//! Tests the summary that `inquisitor run` prints.

use crate::common::{
    Case, HOSTILE, believed, fridge, good, hello_world, hostile, interrupted, measured, silent, undecided,
    violated, without_details,
};
use inquisitor_report::{Audience, console_summary};
use unicode_width::UnicodeWidthStr;

fn summary(case: &Case, width: usize) -> String {
    console_summary(&case.input().summary(), Audience::Manifest, width, false)
}

#[test]
fn each_verdict_has_its_summary() {
    insta::assert_snapshot!("good", summary(&good(), 100));
    insta::assert_snapshot!("violated", summary(&violated(), 100));
    insta::assert_snapshot!("undecided", summary(&undecided(), 100));
    insta::assert_snapshot!("measured", summary(&measured(), 100));
    insta::assert_snapshot!("silent", summary(&silent(), 100));
    insta::assert_snapshot!("believed", summary(&believed(), 100));
    insta::assert_snapshot!("hello_world", summary(&hello_world(), 100));
}

#[test]
fn the_short_verdict_comes_first_and_times_are_local() {
    let summary = summary(&fridge(), 100);
    assert_eq!(summary.lines().nth(1), Some("  Does not conform: 30 min above 8 °C, peak 13 °C"));
    assert!(summary.contains("peak 13 °C at 1 Jan 2026 01:40 CET"), "{summary}");
}

#[test]
fn advice_is_a_line_of_the_manifest_or_a_flag() {
    let case = interrupted();
    let lines = summary(&case, 100);
    assert!(
        lines.contains("\n  from: 2026-01-01T00:00:00Z\n") && lines.contains("\n  max_gap: 1h\n"),
        "{lines}"
    );
    insta::assert_snapshot!("flags", console_summary(&case.input().summary(), Audience::Flags, 100, false));
}

#[test]
fn a_finding_of_an_older_version_is_shown() {
    let mut case = violated();
    let mut stored = without_details(serde_json::to_value(&case.finding).unwrap());
    let asked = stored["requirements"][0].as_object_mut().unwrap();
    asked.retain(|field, _| !["records", "allowances", "advice"].contains(&field.as_str()));
    for subject in asked["subjects"].as_array_mut().unwrap() {
        let is_new = |field: &str| {
            ["summary", "readings", "readings_out_of_range", "time_above", "mean", "allowances"]
                .contains(&field)
        };
        subject.as_object_mut().unwrap().retain(|field, _| !is_new(field));
    }
    stored["reasons"][0] = "the answer in an older wording".into();
    case.finding = serde_json::from_value(stored).unwrap();
    insta::assert_snapshot!("older", summary(&case, 100));
}

#[test]
fn a_narrow_terminal_wraps() {
    insta::assert_snapshot!(summary(&violated(), 50));
}

#[test]
fn colors_only_add_sequences() {
    let case = violated();
    let colored = console_summary(&case.input().summary(), Audience::Manifest, 100, true);
    insta::assert_snapshot!(colored.replace('\u{1b}', "␛"));
    let mut bare = String::new();
    for (position, part) in colored.split('\u{1b}').enumerate() {
        let text = if position == 0 { part } else { part.split_once('m').unwrap().1 };
        bare.push_str(text);
    }
    assert_eq!(bare, summary(&case, 100));
}

#[test]
fn lines_keep_to_the_width() {
    for case in [good(), violated(), undecided(), measured(), believed(), hello_world()] {
        for width in [80, 100, 120] {
            for line in summary(&case, width).lines() {
                assert!(line.width() <= width, "{width}: {line}");
            }
        }
    }
}

#[test]
fn a_summary_is_read_on_one_screen() {
    for case in [good(), violated(), undecided(), measured(), believed(), hello_world()] {
        let lines = summary(&case, 100).lines().count();
        assert!(lines <= 35, "{lines} lines");
    }
}

#[test]
fn nothing_hostile_reaches_the_terminal() {
    assert!(HOSTILE.contains('\u{1b}') && HOSTILE.contains('\u{202e}'));
    for case in [violated(), measured(), believed(), undecided()] {
        let summary = summary(&hostile(&case), 80);
        assert!(!summary.chars().any(|c| (c.is_control() && c != '\n') || c == '\u{202e}'), "{summary}");
    }
}
