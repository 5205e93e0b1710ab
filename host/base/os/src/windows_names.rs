//! The file names that have a special meaning on Windows.
//!
//! xtask includes this file to check the repository's own names, so it uses only the standard library.

/// Returns whether Windows would take this name for something other than an entry of its folder.
pub(crate) fn is_reserved(name: &str) -> bool {
    // A colon marks a drive or a hidden stream. Dots and spaces at the end are dropped, which gives a file a second name.
    if name.contains(':') || name.ends_with(['.', ' ']) {
        return true;
    }
    // A device keeps its meaning with any extension.
    let stem = name.split('.').next().unwrap_or_default().trim_end().to_ascii_uppercase();
    match stem.strip_prefix("COM").or_else(|| stem.strip_prefix("LPT")) {
        Some(number) => matches!(number.parse(), Ok('0'..='9' | '¹' | '²' | '³')),
        None => ["CON", "CONIN$", "CONOUT$", "PRN", "AUX", "NUL"].contains(&stem.as_str()),
    }
}
