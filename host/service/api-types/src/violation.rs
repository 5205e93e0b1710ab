//! The types that explain a refused request: the rules that it violates, and the commands that would allow
//! it.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The source of the rule that refuses a request.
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
    /// The configuration of the host, which overrides all policies.
    Host,
    /// The manifest asks for something that nobody can allow.
    Manifest,
}

/// Something that was asked for and is not allowed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Violation {
    /// The source of the rule that refuses the request.
    pub cause: Cause,
    /// The name of the policy rule, manifest field or action that the violation is about.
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

/// A command that resolves all violations with the same cause.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Remedy {
    /// The cause of the violations that the command resolves.
    pub cause: Cause,
    /// The command, for a shell.
    #[schema(example = "inquisitor tenant set default --allow-tcp 127.0.0.1:15025 --add")]
    pub command: String,
    /// The equivalent values for the Helm chart, if the command changes how the host is started.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chart: Option<String>,
}

impl Remedy {
    /// Returns the phrase that introduces the command in a message. The phrase says who must run the command,
    /// and how.
    pub fn by(&self) -> &'static str {
        match self.cause {
            Cause::Key => "an administrator makes a key that may, with",
            Cause::Policy => "an administrator allows it with",
            Cause::Host | Cause::Manifest => "the operator allows it by starting every host with this, too",
        }
    }
}
