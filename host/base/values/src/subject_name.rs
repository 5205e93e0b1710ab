//! The name of what a requirement judges.

use crate::text_id::text_id;

text_id! {
    /// The name under which a subject is stored and shown: an instrument, one of its channels, the consensus or a
    /// derived quantity. It is unique within an inquiry.
    ///
    /// It cannot be compared with an [`InstrumentId`](crate::InstrumentId), because that would miss the instrument's
    /// channels. The inquiry's plan tells which instrument and channel the name stands for.
    SubjectName
}
