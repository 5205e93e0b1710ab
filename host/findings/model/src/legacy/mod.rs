//! The stored sentences that earlier releases depend on. Existing texts in this module must not change.
//!
//! Earlier releases stored reasons and causes only as sentences, and parse some of those sentences when they
//! read them back. This is the only module that writes or parses them. The texts are part of the stored data,
//! so never reword them. The text that users read comes from the `report` crate instead.
//!
//! When you add a cause of a loss, add its stored sentence here, because earlier releases need a `why` in
//! every loss.

pub mod changes;
pub mod losses;
mod rows;
pub mod steps;
