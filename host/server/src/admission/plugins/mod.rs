//! Installs plugins, checks who has signed them, and moves running inquiries to new versions.

pub(crate) mod install;
pub(crate) mod pull;
pub(crate) mod rollout;
