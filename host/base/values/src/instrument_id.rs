//! The id of an instrument.

use crate::text_id::text_id;

text_id! {
    /// The id of an instrument, which is unique within its watch. In a plan that merges the revisions of a
    /// watch, each earlier version of an instrument has an id of its own.
    InstrumentId
}
