//! Explains why a request is refused: which decision causes the refusal, and which single command changes
//! that decision.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Whose decision refuses a request.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema, strum::Display,
)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "snake_case")]
pub enum Cause {
    /// The key's role or tenant.
    Key,
    /// The policy of the tenant.
    Policy,
    /// The configuration of the host, above all policies.
    Host,
    /// The manifest asks for something that nobody can allow.
    Manifest,
}

/// Something that was asked for and is not allowed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Violation {
    /// Whose decision it is.
    pub cause: Cause,
    /// The rule of the policy, the field of the manifest, or the action.
    #[schema(example = "capabilities.tcp")]
    pub rule: String,
    /// What was asked for and what is allowed.
    pub message: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.rule, self.message)
    }
}

/// The command that allows everything that one decision refuses.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Remedy {
    /// Whose decision it changes.
    pub cause: Cause,
    /// The command, for a shell.
    #[schema(example = "inquisitor tenant set default --allow-tcp 127.0.0.1:15025 --add")]
    pub command: String,
    /// The values of the Helm chart that do the same, if the command is about starting the host.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chart: Option<String>,
}

impl Remedy {
    /// Who runs the command, and how.
    pub fn by(&self) -> &'static str {
        match self.cause {
            Cause::Key => "an administrator makes a key that may, with",
            Cause::Policy => "an administrator allows it with",
            Cause::Host | Cause::Manifest => "the operator allows it by starting every host with this, too",
        }
    }
}
