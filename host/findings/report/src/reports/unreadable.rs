//! The rows and messages that could not be read.

use super::Report;
use crate::losses::{self, Unreadable};

impl Report<'_, '_> {
    pub(super) fn unreadable(&mut self) {
        let row = |Unreadable { instrument, when, why, number }| {
            let more = if number > 1 { format!(", and {} more", number - 1) } else { String::new() };
            vec![String::from(instrument), when, format!("{why}{more}")]
        };
        let rows = losses::unreadable(self.finding, self.options.audience, self.times)
            .0
            .into_iter()
            .map(row)
            .collect();
        let header = [("Instrument", false), ("Time", false), ("Place and content", false)];
        self.section("Rows or messages that were not read", &header, rows);
    }
}
