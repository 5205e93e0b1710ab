//! Why pages of an API's answer may be missing.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The most members that [`PagingProblem::NoNext`] proposes.
pub const MAX_SIMILAR: usize = 5;

/// Why the host may not have read all pages of an answer.
///
/// A `sign` is the JSON Pointer of a member, or the name of a header. Only a pointer begins with a slash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum PagingProblem {
    /// The answer states a total of rows that was not reached.
    TooFewRows {
        /// The member or header with the total.
        sign: String,
        /// The total.
        announced: u64,
        /// The rows that were read.
        read: u64,
    },
    /// The answer states a total of pages that was not reached.
    TooFewPages {
        /// The member or header with the total.
        sign: String,
        /// The total.
        announced: u64,
        /// The pages that were read.
        read: u64,
    },
    /// A header announces a page that the host cannot request.
    Unreachable {
        /// The header.
        sign: String,
    },
    /// A member announces another page, and the parameter `next` does not lead to it.
    NotFollowed {
        /// The member.
        sign: String,
        /// Whether that member holds an address, so that `next` could name it.
        is_address: bool,
        /// The member that `next` names, if it is set.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        next: Option<String>,
    },
    /// The answer has nothing at the member that `next` names.
    NoNext {
        /// That member.
        next: String,
        /// Members with a similar name.
        similar: Vec<String>,
    },
    /// The member that `next` names is no address.
    NextIsNoAddress,
    /// The address of the next page cannot be parsed.
    WrongAddress {
        /// The address.
        address: String,
        /// The parser's error.
        message: String,
    },
    /// The address of the next page has another scheme.
    OtherScheme {
        /// The address.
        address: String,
        /// The scheme of the page that names it.
        scheme: String,
    },
    /// The server ignores the token with which the host requests the next page.
    TokenIgnored {
        /// The header with the token.
        header: String,
    },
    /// The answer leads back to a page that the host has read.
    Loop,
    /// Many pages in a row were empty, and the last one announces another.
    EmptyPages {
        /// Their number.
        count: u32,
    },
    /// The answer has too many pages.
    TooManyPages {
        /// The most pages that are read.
        max_pages: usize,
    },
    /// The pages are in a format that cannot be joined.
    CannotJoin,
    /// The answer is a range of the data, and the rest cannot be requested.
    Partial {
        /// The error of requesting ranges.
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
