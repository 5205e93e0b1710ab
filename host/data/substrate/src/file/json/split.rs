//! Pure functions that find where a JSON object ends, and where the next object begins after damaged text.

/// The maximum nesting depth of objects and lists in a row.
pub(super) const MAX_DEPTH: u32 = 64;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    /// The object ends after this many bytes.
    After(usize),
    /// The text ends before the object is closed.
    Open,
    Broken,
    TooDeep,
}

/// Finds the end of the object at the start of `text`. The search stops at the first sign of damage, so that
/// it does not consume the rows that follow.
pub(super) fn end_of_object(text: &[u8]) -> End {
    // `lists` is a stack with one bit for each open bracket. The bit is set for a list, and clear for an
    // object.
    let (mut lists, mut depth, mut previous) = (0_u64, 0, b':');
    let mut bytes = text.iter().enumerate();
    while let Some((at, &byte)) = bytes.next() {
        let is_in_list = lists & 1 == 1;
        match byte {
            b' ' | b'\t' | b'\n' | b'\r' => continue,
            b'"' if matches!(previous, b'{' | b'[' | b',' | b':') => loop {
                match bytes.next() {
                    None => return End::Open,
                    Some((_, b'\n' | b'\r')) => return End::Broken,
                    Some((_, b'\\')) => _ = bytes.next(),
                    Some((_, b'"')) => break,
                    Some(_) => {}
                }
            },
            b'{' | b'[' if depth == MAX_DEPTH => return End::TooDeep,
            b'{' | b'[' if previous == b':' || (is_in_list && matches!(previous, b'[' | b',')) => {
                (lists, depth) = (lists << 1 | u64::from(byte == b'['), depth + 1);
            }
            b'}' if !is_in_list && depth == 1 => return End::After(at + 1),
            b'}' | b']' if is_in_list == (byte == b']') => (lists, depth) = (lists >> 1, depth - 1),
            b'"' | b'{' | b'[' | b'}' | b']' | b'\\' => return End::Broken,
            _ if previous == b'"' && !matches!(byte, b':' | b',') => return End::Broken,
            _ => {}
        }
        previous = byte;
    }
    End::Open
}

/// Returns the length of the damaged section at the start of `text`, or `None` if nothing follows it.
/// `column` is the position of `text` in its line.
///
/// An object that is nested inside a damaged row must not be mistaken for a row. The next row must therefore
/// not be indented further than the damaged one, and if it is on the same line, it must not be a member's
/// value.
pub(super) fn end_of_damage(text: &[u8], column: usize, is_item: bool) -> Option<usize> {
    let (mut previous, mut line_start, mut lists) = (*text.first()?, None, 0_i64);
    for (at, &byte) in text.iter().enumerate().skip(1) {
        let begins_row = || match line_start {
            Some(start) => at - start <= column,
            None => !matches!(previous, b':' | b'[') && (is_item || lists <= 0),
        };
        match byte {
            b'\n' | b'\r' if text[0] != b'{' => return Some(at),
            b'\n' | b'\r' => line_start = Some(at + 1),
            b' ' | b'\t' => {}
            b'{' if begins_row() => return Some(at),
            _ => {
                lists += i64::from(byte == b'[') - i64::from(byte == b']');
                (previous, line_start) = (byte, None);
            }
        }
    }
    None
}
