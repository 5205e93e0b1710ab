//! Parses the stored lines that describe an edit of a manifest. The log and the ledger store one line for
//! each change, such as `requirements.storage.max: 8 → 9`.

/// Whether a stored line is about the entry with this path, such as `requirements.storage`, or about a field of that entry.
pub fn is_about(line: &str, path: &str) -> bool {
    line.strip_prefix(path).is_some_and(|rest| rest.starts_with(['.', ':']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_not_about_an_entry_whose_id_only_begins_the_same() {
        assert!(is_about("requirements.storage.max: 8 → 9", "requirements.storage"));
        assert!(is_about("instruments.door: removed", "instruments.door"));
        assert!(!is_about("instruments.door-2: added", "instruments.door"));
    }
}
