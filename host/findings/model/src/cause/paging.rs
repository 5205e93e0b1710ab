//! Why pages of an API's answer may be missing.

use serde::{Deserialize, Serialize};

/// The maximum number of similarly named JSON members that [`PagingProblem::NoNext`] lists.
pub const MAX_SIMILAR: usize = 5;

/// Why the host may not have read all pages of a response.
///
/// Several variants have a field `sign`, which names the part of the response that points to more data. It
/// holds either the JSON Pointer of a member of the response or the name of a header. Only a pointer begins
/// with a slash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum PagingProblem {
    /// The host read fewer rows than the total that the response states.
    TooFewRows {
        /// The member or header with the total.
        sign: String,
        /// The total number of rows that the response states.
        announced: u64,
        /// The number of rows that were read.
        read: u64,
    },
    /// The host read fewer pages than the total that the response states.
    TooFewPages {
        /// The member or header with the total.
        sign: String,
        /// The total number of pages that the response states.
        announced: u64,
        /// The number of pages that were read.
        read: u64,
    },
    /// A header announces a page that the host cannot request.
    Unreachable {
        /// The header.
        sign: String,
    },
    /// A JSON member announces another page, but the parameter `next` does not lead to that page.
    NotFollowed {
        /// The JSON member that announces the page.
        sign: String,
        /// Whether the member in `sign` holds an address, so that the parameter `next` could point to it.
        is_address: bool,
        /// The JSON member that the parameter `next` points to, if the parameter is set.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        next: Option<String>,
    },
    /// The response has no value at the JSON member that the parameter `next` points to.
    NoNext {
        /// The JSON member that the parameter `next` points to.
        next: String,
        /// Members with a similar name.
        similar: Vec<String>,
    },
    /// The JSON member that the parameter `next` points to does not hold an address.
    NextIsNoAddress,
    /// The address of the next page cannot be parsed.
    WrongAddress {
        /// The address.
        address: String,
        /// The parser's error.
        message: String,
    },
    /// The address of the next page has a different URL scheme from the current page.
    OtherScheme {
        /// The address.
        address: String,
        /// The URL scheme of the page that links to the address.
        scheme: String,
    },
    /// The server ignores the token with which the host requests the next page.
    TokenIgnored {
        /// The header with the token.
        header: String,
    },
    /// The link to the next page leads to a page that the host has already read.
    Loop,
    /// Many consecutive pages were empty, and the last one still announces a next page.
    EmptyPages {
        /// The number of consecutive empty pages.
        count: u32,
    },
    /// The answer has too many pages.
    TooManyPages {
        /// The maximum number of pages that the host reads.
        max_pages: usize,
    },
    /// The pages are in a format that cannot be joined.
    CannotJoin,
    /// The response holds only a range of the data, and the rest cannot be requested.
    Partial {
        /// The error from the range request.
        message: String,
    },
    /// The JSON around the rows is damaged.
    DamagedJson {
        /// The page.
        page: String,
        /// The parser's error.
        message: String,
    },
}

impl PagingProblem {
    pub(super) fn texts(&mut self) -> Vec<&mut String> {
        match self {
            Self::TooFewRows { sign, .. } | Self::TooFewPages { sign, .. } | Self::Unreachable { sign } => {
                vec![sign]
            }
            Self::NotFollowed { sign, next, .. } => next.iter_mut().chain([sign]).collect(),
            Self::NoNext { next, similar } => similar.iter_mut().chain([next]).collect(),
            Self::WrongAddress { address, message } => vec![address, message],
            Self::OtherScheme { address, scheme } => vec![address, scheme],
            Self::TokenIgnored { header } => vec![header],
            Self::Partial { message } => vec![message],
            Self::DamagedJson { page, message } => vec![page, message],
            Self::NextIsNoAddress
            | Self::Loop
            | Self::EmptyPages { .. }
            | Self::TooManyPages { .. }
            | Self::CannotJoin => Vec::new(),
        }
    }
}
