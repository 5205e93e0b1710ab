//! Detects the encoding of a text from its first bytes.

use encoding_rs::{Encoding, GBK, SHIFT_JIS, UTF_16BE, UTF_16LE, WINDOWS_1252};

/// The magic bytes of unsupported file formats, each with the error message to show.
const OTHER_FORMATS: &[(&[u8], &str)] = &[
    (b"%PDF", "this is a PDF document; export the readings as CSV"),
    (b"PK\x03\x04", "this is a zip archive or a workbook; unpack it, or save it as CSV"),
    (b"\xd0\xcf\x11\xe0", "this is a workbook; save it as CSV"),
    (b"\xff\xfe\0\0", "the text is in UTF-32; save it as UTF-8"),
    (b"\0\0\xfe\xff", "the text is in UTF-32; save it as UTF-8"),
];

/// Detects the encoding from `head`, the first bytes of the file. Returns `None` for UTF-8. Otherwise returns
/// the encoding, and whether it is only a guess.
///
/// # Errors
/// If the file is not supported text, returns a message that says what kind of file it is.
pub(super) fn of(head: &[u8]) -> Result<Option<(&'static Encoding, bool)>, &'static str> {
    if let Some((_, what)) = OTHER_FORMATS.iter().find(|(magic, _)| head.starts_with(magic)) {
        return Err(what);
    }
    if let Some((encoding, _)) = Encoding::for_bom(head) {
        return Ok((encoding != encoding_rs::UTF_8).then_some((encoding, false)));
    }
    // In UTF-16, every second byte of digits and Latin letters is zero.
    let start = &head[..head.len().min(512)];
    let is_zero_at =
        |parity| start.iter().skip(parity).step_by(2).filter(|byte| **byte == 0).count() * 4 > start.len();
    match (is_zero_at(0), is_zero_at(1)) {
        (false, true) => return Ok(Some((UTF_16LE, false))),
        (true, false) => return Ok(Some((UTF_16BE, false))),
        _ => {}
    }
    if start.iter().filter(|byte| matches!(byte, 1..=8 | 14..=25)).count() > 8 {
        return Err("the file is not text; export the readings as CSV");
    }
    let (mut valid, mut invalid) = (0, 0);
    // Ignore an incomplete last line, because it may end in the middle of a character.
    let lines = &head
        [..memchr::memrchr2(b'\n', b'\r', head).filter(|_| !head.ends_with(b"\n")).unwrap_or(head.len())];
    for chunk in lines.utf8_chunks() {
        valid += chunk.valid().bytes().filter(|byte| *byte >= 0xc0).count();
        invalid += chunk.invalid().len();
    }
    let has = |celsius: &[u8]| memchr::memmem::find(head, celsius).is_some();
    Ok(match () {
        () if invalid <= valid => None,
        // The bytes of the ℃ sign distinguish the Japanese and Chinese encodings from the Western one.
        () if has(b"\x81\x8e") => Some((SHIFT_JIS, true)),
        () if has(b"\xa1\xe6") => Some((GBK, true)),
        () => Some((WINDOWS_1252, true)),
    })
}
