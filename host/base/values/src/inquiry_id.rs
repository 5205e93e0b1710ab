//! The id of an inquiry.

use std::borrow::Borrow;
use std::fmt;
use std::ops::Deref;

use serde::{Deserialize, Serialize};

/// The id of an inquiry: a UUIDv7 in its usual text form. It differs from a manifest's `id`, which the
/// manifest's author chooses.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct InquiryId(String);

impl InquiryId {
    /// Wraps a text as an id without validating it. A lookup of a malformed id finds no inquiry.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// The text of the id.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Deref for InquiryId {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl Borrow<str> for InquiryId {
    fn borrow(&self) -> &str {
        &self.0
    }
}

impl PartialEq<&str> for InquiryId {
    fn eq(&self, text: &&str) -> bool {
        self.0 == *text
    }
}

impl From<&str> for InquiryId {
    fn from(text: &str) -> Self {
        Self(text.to_owned())
    }
}

impl From<InquiryId> for String {
    fn from(id: InquiryId) -> Self {
        id.0
    }
}

impl fmt::Display for InquiryId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(&self.0)
    }
}
