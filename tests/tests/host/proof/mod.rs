//! Signed ledgers, bundles and their verification.

mod auditor;
mod bundles;
mod changes;
mod disclosure;
mod edits;
pub(crate) mod members;
mod planted;
mod rounds;
mod secrets;
mod seeded;
mod signing;
pub(crate) mod support;
