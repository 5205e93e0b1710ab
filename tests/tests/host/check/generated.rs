//! The real binary gives the verdicts that the check's questions announce, and one of them is the true one. The files
//! come from the generator of the crate `check`.

#[allow(dead_code, reason = "the tests of that crate use the rest")]
#[path = "../../../../host/data/check/tests/exports/export.rs"]
mod export;
#[path = "../../../../host/data/check/tests/exports/truth.rs"]
mod truth;

use std::ops::Range;

use self::truth::{Dice, Truth};
use super::Desk;

/// Each verdict with its words in a question, and its exit code.
const VERDICTS: [(&str, &str, i32); 3] = [
    ("VERIFIED", "within limits", 0),
    ("INCONCLUSIVE", "cannot be decided", 3),
    ("FALSIFIED", "out of limits", 4),
];

/// Follows every answer to every question, and returns the exit codes at the ends.
fn codes(desk: &Desk, command: &str) -> Vec<i32> {
    let ended = desk.run(command);
    if ended.code != 2 {
        return vec![ended.code];
    }
    let lines: Vec<&str> = ended.stderr.lines().chain([""]).collect();
    let mut all = Vec::new();
    for pair in lines.windows(2).filter(|pair| pair[0].starts_with("    --")) {
        let own = codes(desk, &format!("{command}{}", pair[0]));
        if let Some((.., announced)) = VERDICTS.iter().find(|(_, words, _)| pair[1].ends_with(words)) {
            assert_eq!(own, [*announced], "{command}{}\n{}", pair[0], desk.read("d.csv"));
        }
        all.extend(own);
    }
    all
}

fn hunt(seeds: Range<u64>) {
    for seed in seeds {
        let mut dice = Dice::new(seed);
        let truth = Truth::new(&mut dice);
        let written = export::write(&truth, &mut dice);
        let desk = Desk::new().file("d.csv", &written.text);
        let (.., expected) = VERDICTS.iter().find(|(verdict, ..)| *verdict == truth.verdict).unwrap();
        let mut command = format!("check d.csv {}", truth.options);
        if desk.run(&command).stderr.contains("has no year") {
            command += &format!(" --date {}", written.first_day);
        }
        let codes = codes(&desk, &command);
        assert!(
            codes.contains(expected),
            "seed {seed}: {} gives {codes:?}\n{}",
            truth.options,
            desk.read("d.csv")
        );
    }
}

#[test]
fn a_question_announces_the_verdicts_that_its_answers_give() {
    hunt(0..8);
}

#[test]
#[ignore = "slow: checks three hundred files"]
fn a_question_announces_its_verdicts_in_three_hundred_files() {
    hunt(8..308);
}
