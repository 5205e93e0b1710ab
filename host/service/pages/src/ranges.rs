//! The ranges of time that pages offer with one click.

use jiff::civil::Date;

/// A range, with its two ends as the address has them. An empty `until` means now.
pub(super) struct Offered {
    pub(super) label: &'static str,
    pub(super) from: String,
    pub(super) until: String,
}

/// Returns the ranges for a day of the watch's calendar. People report by calendar months, not by 30 days.
pub(super) fn offered(today: Date) -> Vec<Offered> {
    let range =
        |label, from: &str, until: &str| Offered { label, from: from.to_owned(), until: until.to_owned() };
    let month = today.first_of_month();
    let last_month = month.yesterday().unwrap_or(month).first_of_month();
    vec![
        range("Day", "1d", ""),
        range("Week", "7d", ""),
        range("Month", &month.to_string(), ""),
        range("Last month", &last_month.to_string(), &month.to_string()),
        range("Year", "365d", ""),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn months_are_those_of_the_calendar() {
        let ranges = offered(jiff::civil::date(2027, 1, 31));
        let months = Vec::from_iter(ranges[2..4].iter().map(|one| format!("{}..{}", one.from, one.until)));
        assert_eq!(months, ["2027-01-01..", "2026-12-01..2027-01-01"]);
    }
}
