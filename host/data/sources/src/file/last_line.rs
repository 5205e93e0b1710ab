//! Tells whether the last line of a watched file is complete, if it has no line ending.
//!
//! A line that is read too early may give a wrong reading, such as -1 for -18.5. A line that is never read may hide an
//! excursion.

use std::fs::File;

use inquisitor_os::file::Positioned as _;
use inquisitor_substrate::file::Origin;
use inquisitor_values::TimeSpan;

/// A watch treats a file as still growing if it was written within this time.
const GROWS: TimeSpan = TimeSpan::DAY;
/// A writer has finished with its line if it has not written for this long.
const RESTS: TimeSpan = TimeSpan::from_secs(10);
/// A buffered writer stops in the middle of a line after a multiple of this many bytes, and may go on hours later.
const BLOCK_BYTES: u64 = 512;

/// Returns how a watch reads a file that was last written `age` ago.
pub(super) fn origin_in_watch(file: &File, age: TimeSpan, is_last_round: bool) -> Origin {
    if age >= GROWS {
        Origin::Finished
    } else if (age >= RESTS || is_last_round) && may_end_with_whole_row(file) {
        Origin::Rested
    } else {
        Origin::Growing
    }
}

/// Returns false if the file ends with a line ending. Whatever follows that ending is being written right now.
fn may_end_with_whole_row(file: &File) -> bool {
    let size = file.metadata().map_or(0, |metadata| metadata.len());
    let mut last = [0];
    !size.is_multiple_of(BLOCK_BYTES)
        && file.read_exact_at(&mut last, size - 1).is_ok()
        && !matches!(last, [b'\n' | b'\r'])
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;

    #[test]
    fn a_line_without_an_ending_counts_after_a_rest_and_in_the_last_round() {
        let block = "1".repeat(4096);
        for (text, seconds, is_last_round, expected) in [
            ("t\n4.5\n20", 9, false, Origin::Growing),
            ("t\n4.5\n20", 10, false, Origin::Rested),
            ("t\n4.5\n20", 0, true, Origin::Rested),
            ("t\n4.5\n", 60, true, Origin::Growing),
            ("", 60, true, Origin::Growing),
            (block.as_str(), 60, true, Origin::Growing),
            (block.as_str(), 86_400, false, Origin::Finished),
        ] {
            let mut file = tempfile::tempfile().unwrap();
            file.write_all(text.as_bytes()).unwrap();
            let origin = origin_in_watch(&file, TimeSpan::from_secs(seconds), is_last_round);
            assert_eq!(origin, expected, "{} bytes after {seconds} s", text.len());
        }
    }
}
