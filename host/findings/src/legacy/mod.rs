//! The sentences of released programs. This module is frozen.
//!
//! Earlier releases stored reasons and causes only as sentences, and read some of those sentences back. This is the only module
//! that writes or parses them. Its texts are a part of the stored data, so never reword one: `report` words what users read.
//! A new cause of a loss adds its stored sentence here, because released programs need a `why` in every loss.

pub mod advice;
pub mod changes;
pub mod findings;
pub mod losses;
mod rows;
pub mod steps;
