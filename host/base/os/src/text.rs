//! Reads text as programs on any system save it.
//!
//! Editors and Git on Windows add a byte order mark and carriage returns, and Windows PowerShell writes UTF-16 for `>`.
//! Such files are copied to other systems, so all systems read them in the same way.

use std::io::{self, ErrorKind};
use std::path::Path;

use encoding_rs::{Encoding, UTF_8};

/// Reads a text file, and returns it [normalized](normalize).
///
/// # Errors
/// If the file cannot be read or [decoded](decode).
pub fn read(file: impl AsRef<Path>) -> io::Result<String> {
    Ok(normalize(&decode(std::fs::read(file)?)?))
}

/// Decodes UTF-8, or UTF-16 with a byte order mark. UTF-8 keeps its mark, so that the text has the digest of its file.
///
/// # Errors
/// If the bytes are neither.
pub fn decode(bytes: Vec<u8>) -> io::Result<String> {
    String::from_utf8(to_utf8(bytes)).map_err(|error| {
        let place = error.utf8_error().valid_up_to();
        io::Error::new(ErrorKind::InvalidData, format!("it is not UTF-8 text: byte {place} is not valid"))
    })
}

/// Converts valid UTF-16 with a byte order mark to UTF-8. Returns all other bytes unchanged.
pub fn to_utf8(bytes: Vec<u8>) -> Vec<u8> {
    if let Some((encoding, mark)) = Encoding::for_bom(&bytes)
        && encoding != UTF_8
        && let Some(text) = encoding.decode_without_bom_handling_and_without_replacement(&bytes[mark..])
    {
        return text.into_owned().into_bytes();
    }
    bytes
}

/// Removes the byte order mark, and the carriage return at the end of each line.
pub fn normalize(text: &str) -> String {
    without_byte_order_mark(text).replace("\r\n", "\n")
}

/// Removes the byte order mark from the start of a text.
pub fn without_byte_order_mark(text: &str) -> &str {
    text.trim_start_matches('\u{feff}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_from_windows_reads_like_any_other() {
        let saved = "\u{feff}send: \"T?\\r\\n\"\r\nreceive: 5 °C\r\n";
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("bench.yaml");
        for bytes in [
            Vec::from(saved),
            saved.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            saved.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        ] {
            std::fs::write(&file, bytes).unwrap();
            assert_eq!(read(&file).unwrap(), "send: \"T?\\r\\n\"\nreceive: 5 °C\n");
        }
    }

    #[test]
    fn utf8_is_decoded_byte_for_byte() {
        assert_eq!(decode("\u{feff}°C\r\n".into()).unwrap(), "\u{feff}°C\r\n");
    }

    #[test]
    fn text_that_is_not_utf8_says_where() {
        let error = decode(b"ab\xff".into()).unwrap_err().to_string();
        assert!(error.contains("byte 2"), "{error}");
    }

    #[test]
    fn utf16_that_is_cut_off_is_refused() {
        assert!(decode(b"\xff\xfe1\x002".into()).is_err());
    }
}
