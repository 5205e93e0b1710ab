//! The sentences of a finding, worded from its types.

pub mod figures;
