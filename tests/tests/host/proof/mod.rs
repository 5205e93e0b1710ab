//! Signed ledgers, bundles and their verification.

mod bundles;
mod changes;
mod members;
mod seeded;
mod signing;
pub(crate) mod support;
