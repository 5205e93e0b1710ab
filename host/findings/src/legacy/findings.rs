//! Findings that hold only sentences.
