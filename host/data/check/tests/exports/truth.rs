//! What was really measured, and the verdict that it deserves. This file uses nothing of the product.

use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

pub(super) struct Dice(ChaCha8Rng);

impl Dice {
    pub(super) fn new(seed: u64) -> Self {
        Self(ChaCha8Rng::seed_from_u64(seed))
    }

    pub(super) fn below(&mut self, end: usize) -> usize {
        self.0.random_range(0..end)
    }

    pub(super) fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    pub(super) fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Subject {
    Fridge,
    /// Only an upper limit is given.
    Freezer,
    /// Only a lower limit of 0 °C is given.
    FrostGuard,
    /// Carbon dioxide in ppm, with only an upper limit.
    Air,
    Current,
}

impl Subject {
    pub(super) fn is_temperature(self) -> bool {
        !matches!(self, Self::Air | Self::Current)
    }

    /// Returns the options, the usual value, its scatter, and a value beyond the limits.
    fn describe(self) -> (&'static str, f64, f64, f64) {
        match self {
            Self::Fridge => ("--min 2 --max 8 --unit °C", 5.0, 1.0, 12.0),
            Self::Freezer => ("--max -15 --unit °C", -20.0, 1.5, -9.0),
            Self::FrostGuard => ("--min 0 --unit °C", 3.0, 1.0, -2.0),
            Self::Air => ("--max 1000 --unit ppm", 650.0, 90.0, 1400.0),
            Self::Current => ("--min 0 --max 6000 --unit mA", 3.0, 0.8, 8.0),
        }
    }
}

/// The minutes between two readings.
pub(super) const INTERVAL: i64 = 10;

pub(super) struct Truth {
    pub(super) subject: Subject,
    /// The minutes from the start to each row.
    pub(super) minutes: Vec<i64>,
    /// The readings of each probe.
    pub(super) probes: Vec<Vec<f64>>,
    /// The row in which the first probe is beyond a limit, and whose cell is damaged.
    pub(super) damaged_row: Option<usize>,
    pub(super) options: String,
    pub(super) verdict: &'static str,
}

impl Truth {
    pub(super) fn new(dice: &mut Dice) -> Self {
        let subjects = [
            Subject::Fridge,
            Subject::Fridge,
            Subject::Freezer,
            Subject::FrostGuard,
            Subject::Air,
            Subject::Current,
        ];
        let subject = dice.one_of(&subjects);
        let (limits, usual, scatter, beyond) = subject.describe();
        let rows = 24 + dice.below(30);
        let has_allowance = dice.one_in(3);
        let mut is_falsified = false;
        let mut probes: Vec<Vec<f64>> = Vec::new();
        for _ in 0..dice.one_of(&[1, 1, 2, 2, 3]) {
            // An excursion of two rows is within the allowance of an hour, and one of nine rows is not.
            let length = dice.one_of(&[0, 0, 0, 0, 2, 9]);
            let first = 2 + dice.below(8);
            is_falsified |= length > if has_allowance { 2 } else { 0 };
            let phase = dice.below(60) as f64 / 10.0;
            let value = |row: usize| {
                let level = if (first..first + length).contains(&row) { beyond } else { usual };
                let value = level + scatter * (phase + row as f64 / 2.0).sin();
                if subject == Subject::Air { value.round() } else { (value * 10.0).round() / 10.0 }
            };
            probes.push((0..rows).map(value).collect());
        }
        // A gap comes after all excursions.
        let gap = if dice.one_in(8) { 170 } else { 0 };
        let minutes = (0..rows as i64).map(|row| row * INTERVAL + if row > 21 { gap } else { 0 }).collect();
        let damaged_row = if dice.one_in(8) { Some(20) } else { None };
        let verdict = match (is_falsified, gap, damaged_row) {
            (true, ..) => "FALSIFIED",
            (false, 0, None) => "VERIFIED",
            (false, ..) => "INCONCLUSIVE",
        };
        let mut options = format!("{limits}{}", if has_allowance { " --allow-in-total 1h" } else { "" });
        if let Some(row) = damaged_row {
            probes[0][row] = beyond;
            options += " --max-loss 1h";
        }
        Self { subject, minutes, probes, damaged_row, options, verdict }
    }
}
