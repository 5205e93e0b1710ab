//! Installs and removes plugins, checks who has signed them, and moves running inquiries to new versions.

pub mod install;
pub mod pull;
pub mod remove;
pub mod rollout;
