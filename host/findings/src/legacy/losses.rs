//! The stored sentences of losses.
