//! Reads the files that authors edit.

use std::path::Path;

/// Reads UTF-8 text, without the byte order mark and the carriage returns that editors and Git add on Windows.
pub(crate) fn read(file: &Path) -> std::io::Result<String> {
    let text = std::fs::read_to_string(file)?;
    Ok(text.trim_start_matches('\u{feff}').replace("\r\n", "\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_from_windows_reads_like_any_other() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("bench.yaml");
        std::fs::write(&file, "\u{feff}send: \"T?\\r\\n\"\r\nreceive: 5 °C\r\n").unwrap();
        assert_eq!(read(&file).unwrap(), "send: \"T?\\r\\n\"\nreceive: 5 °C\n");
    }
}
