//! The id of an inquiry.

use crate::text_id::text_id;

text_id! {
    /// The id of an inquiry: a UUIDv7 in its usual text form. It differs from a manifest's `id`, which the
    /// manifest's author chooses.
    InquiryId
}
