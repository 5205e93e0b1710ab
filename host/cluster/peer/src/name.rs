//! The name of a member.

/// The maximum length of a member's name, in bytes. This is the maximum length of a DNS label.
pub const MAX_NAME_BYTES: usize = 63;

/// A member's name: 1 to 63 ASCII letters, digits, `-`, `_` or `.`, in lower case.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct MemberName(Box<str>);

impl MemberName {
    /// The name in lower case; `None` if the text is not a valid name.
    pub(crate) fn new(text: &str) -> Option<Self> {
        let name = text.to_ascii_lowercase();
        let allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
        let is_valid = !name.is_empty() && name.len() <= MAX_NAME_BYTES && name.bytes().all(allowed);
        is_valid.then(|| Self(name.into()))
    }

    /// The name as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl std::fmt::Display for MemberName {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.0)
    }
}
