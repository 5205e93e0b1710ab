//! The table of times at the end of a run.

/// The number of tests that the table names for each part.
const SLOWEST_TESTS: usize = 10;

pub(super) struct PartTime {
    pub(super) name: String,
    pub(super) seconds: f64,
    pub(super) has_failed: bool,
    /// `None` if the part has no tests.
    pub(super) tests: Option<TestTimes>,
}

pub(crate) enum TestTimes {
    Measured(Vec<TestTime>),
    /// The test runner gave no times, for this reason.
    Unknown(&'static str),
}

#[derive(Debug, PartialEq)]
pub(crate) struct TestTime {
    pub(crate) name: String,
    pub(crate) seconds: f64,
}

pub(super) fn table(parts: &[PartTime], total_seconds: f64) -> String {
    let mut table =
        "The time of each part, with its slowest tests. Some parts ran side by side.\n".to_owned();
    for part in parts {
        let outcome = if part.has_failed { " (failed)" } else { "" };
        table.push_str(&format!("{:7.1} s  {}{outcome}\n", part.seconds, part.name));
        match &part.tests {
            Some(TestTimes::Measured(tests)) => table.push_str(&slowest(tests)),
            Some(TestTimes::Unknown(reason)) => table.push_str(&format!("{:13}({reason})\n", "")),
            None => {}
        }
    }
    table.push_str(&format!("{total_seconds:7.1} s  in total"));
    table
}

fn slowest(tests: &[TestTime]) -> String {
    if tests.is_empty() {
        return format!("{:13}(no test ran)\n", "");
    }
    let mut sorted = Vec::from_iter(tests);
    sorted.sort_by(|one, other| other.seconds.total_cmp(&one.seconds));
    let mut lines = String::new();
    for test in sorted.into_iter().take(SLOWEST_TESTS) {
        lines.push_str(&format!("{:18.1} s  {}\n", test.seconds, test.name));
    }
    let sum: f64 = tests.iter().map(|test| test.seconds).sum();
    lines.push_str(&format!("{sum:18.1} s  the sum of all {} tests\n", tests.len()));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn part(name: &str, tests: Option<TestTimes>) -> PartTime {
        PartTime { name: name.to_owned(), seconds: 20.0, has_failed: false, tests }
    }

    #[test]
    fn each_part_has_its_ten_slowest_tests_or_says_why_it_has_no_times() {
        let tests =
            (1..=12).map(|number| TestTime { name: format!("test_{number}"), seconds: number.into() });
        let parts = [
            part("build", None),
            part("tests", Some(TestTimes::Measured(tests.collect()))),
            PartTime { has_failed: true, ..part("drivers", Some(TestTimes::Unknown("no report"))) },
        ];
        let expected = "\
The time of each part, with its slowest tests. Some parts ran side by side.
   20.0 s  build
   20.0 s  tests
              12.0 s  test_12
              11.0 s  test_11
              10.0 s  test_10
               9.0 s  test_9
               8.0 s  test_8
               7.0 s  test_7
               6.0 s  test_6
               5.0 s  test_5
               4.0 s  test_4
               3.0 s  test_3
              78.0 s  the sum of all 12 tests
   20.0 s  drivers (failed)
             (no report)
   41.0 s  in total";
        assert_eq!(table(&parts, 41.0), expected);
    }
}
