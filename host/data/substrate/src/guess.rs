//! The choices that the reader has made where a file leaves something open. `inquisitor check` tries the other
//! choices, so that no verdict rests on a guess. If no choice is better than the others, the reader makes none, and
//! returns them in [`OpenError::Ambiguous`](crate::OpenError::Ambiguous).

/// Something that neither the file nor the parameters state.
#[derive(Debug, Clone, PartialEq)]
pub enum Guess {
    /// A column has numbers such as `1,305`, whose mark may be a decimal mark or may separate thousands.
    Mark {
        /// The name of the column.
        column: String,
        /// The first such cell.
        example: String,
        /// The name of the mark in the parameters `decimal` and `thousands`.
        mark: &'static str,
        /// The value of `example` if the mark separates thousands.
        as_thousands: f64,
    },
    /// A column's unit is taken from a mention in the preamble, such as an operating range.
    Unit {
        /// The name of the column.
        column: String,
    },
    /// Other columns are as likely to hold the times of the rows.
    TimeColumn {
        /// The names of those columns.
        others: Vec<String>,
    },
    /// The time column counts from a start, and is read as seconds.
    TimeUnit,
    /// The letters of the zone in each time have several meanings.
    Zone {
        /// The letters, such as `CST`.
        letters: &'static str,
        /// The zones that use these letters. The reader has taken the first.
        zones: &'static [&'static str],
    },
}
