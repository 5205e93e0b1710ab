//! Parses the header of a definite-length block: `#`, the number of digits, and the length (IEEE 488.2, 8.7.9).

/// Most bytes before the `#`. Some devices repeat the query's header there, as in `:CURVE #41000`.
const MAX_PREFIX: usize = 64;

/// The length of the header at the start of an answer, once that is known. If the answer is no block, this is the
/// length of a start that shows it.
pub(crate) fn header_length(received: &[u8]) -> Option<usize> {
    let Some(mark) = received.iter().take(MAX_PREFIX).position(|byte| b"#\r\n".contains(byte)) else {
        return (received.len() >= MAX_PREFIX).then_some(MAX_PREFIX);
    };
    if received[mark] != b'#' {
        return Some(mark + 1);
    }
    let digits = char::from(*received.get(mark + 1)?).to_digit(10).unwrap_or(0);
    Some(mark + 2 + digits as usize)
}

/// The number of data bytes that a header announces.
pub(crate) fn data_length(header: &[u8]) -> Option<usize> {
    let mark = header.iter().position(|byte| *byte == b'#')?;
    str::from_utf8(header.get(mark + 2..)?).ok()?.parse().ok()
}
