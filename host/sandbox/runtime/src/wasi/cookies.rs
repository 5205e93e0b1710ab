//! Keeps the values of cookies off the tape. A running plugin gets them, and a replay gets a placeholder.

use inquisitor_net::conversation::secrets::HIDDEN;

/// Returns the value of a header as it is recorded.
pub(super) fn recorded(header: &str, value: &[u8]) -> Vec<u8> {
    // In `Set-Cookie`, the attributes follow the only cookie.
    let cookies = if header.eq_ignore_ascii_case("set-cookie") {
        1
    } else if header.eq_ignore_ascii_case("cookie") {
        usize::MAX
    } else {
        return value.to_vec();
    };
    let mut pairs = Vec::from_iter(value.split(|byte| *byte == b';').map(<[u8]>::to_vec));
    for pair in pairs.iter_mut().take(cookies) {
        pair.truncate(pair.iter().position(|byte| *byte == b'=').map_or(0, |sign| sign + 1));
        pair.extend(HIDDEN.as_bytes());
    }
    pairs.join(&b';')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cookie_keeps_its_name_and_its_attributes() {
        assert_eq!(recorded("Set-Cookie", b"sid=YWI=; Path=/"), b"sid=hidden-secret; Path=/");
        assert_eq!(recorded("cookie", b"a=1; b=2;3"), b"a=hidden-secret; b=hidden-secret;hidden-secret");
        assert_eq!(recorded("etag", b"a=1"), b"a=1");
    }
}
