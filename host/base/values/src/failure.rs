//! The ways in which an attempt can fail. Each limit has its own variant.

use serde::{Deserialize, Serialize};

use crate::denial::Denial;
use crate::time_span::TimeSpan;

/// The reason that a call to an instrument gave no result.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, thiserror::Error)]
#[serde(tag = "outcome", rename_all = "kebab-case")]
pub enum Failure {
    /// The instrument refused a parameter.
    #[error("invalid parameter at `{pointer}`: {message}")]
    InvalidParameters {
        /// JSON Pointer into the parameters.
        pointer: String,
        /// What is wrong.
        message: String,
    },
    /// Something that the instrument depends on is unavailable. Another attempt may succeed.
    #[error("unavailable: {message}")]
    Unavailable {
        /// A description of what is unavailable.
        message: String,
        /// How long to wait before retrying.
        retry_after: Option<TimeSpan>,
    },
    /// The instrument reported that it failed.
    #[error("failed: {message}")]
    Failed {
        /// The reason for the failure.
        message: String,
    },
    /// The code trapped.
    #[error("trapped: {message}")]
    Trap {
        /// The trap and the top of the guest's stack.
        message: String,
    },
    /// The guest tried to grow its linear memory beyond the limit.
    #[error("memory limit: {limit} bytes allowed, {asked} needed")]
    MemoryLimit {
        /// Bytes allowed.
        limit: u64,
        /// Bytes asked for.
        asked: u64,
    },
    /// The guest tried to grow a WebAssembly table beyond the limit.
    #[error("table limit: {limit} elements allowed, {asked} needed")]
    TableLimit {
        /// Elements allowed.
        limit: u64,
        /// Elements asked for.
        asked: u64,
    },
    /// The component has, or tried to create, more instances, memories or tables than allowed.
    #[error("instance limit: {message}")]
    InstanceLimit {
        /// Names the resource whose limit was exceeded.
        message: String,
    },
    /// The call took longer than allowed.
    #[error("wall-time limit of {limit_ms} ms")]
    WallLimit {
        /// Milliseconds allowed.
        limit_ms: u64,
    },
    /// The call used up its fuel, which is wasmtime's budget for executed instructions.
    #[error("fuel limit of {limit}")]
    FuelLimit {
        /// The units of fuel that were allowed.
        limit: u64,
    },
    /// The guest's stack was used up.
    #[error("stack limit of {limit} bytes")]
    StackLimit {
        /// Bytes allowed.
        limit: u64,
    },
    /// The guest called the host more often than allowed.
    #[error("host-call limit of {limit}")]
    HostCallLimit {
        /// Calls allowed.
        limit: u64,
    },
    /// The call's result, or an argument that the guest passed to the host, is larger than allowed.
    #[error("{what} limit: {limit} allowed, {asked} given")]
    ResultLimit {
        /// The name of the exceeded limit, such as `readings`, `result bytes` or `log bytes`.
        what: String,
        /// The amount that was allowed.
        limit: u64,
        /// The amount that the guest actually returned or passed to the host.
        asked: u64,
    },
    /// The guest requested a capability that was not granted, and could not continue without it.
    #[error("capability denied: {asked}{}", asked.advice())]
    CapabilityDenied {
        /// The request that was denied.
        asked: Denial,
    },
    /// The guest called `exit`.
    #[error("exited with code {code}")]
    Exited {
        /// The exit code.
        code: i32,
    },
    /// The instrument violated the plugin contract, for example with a non-finite reading, an unknown
    /// quantity or a missing unit.
    #[error("contract violation: {message}")]
    ContractViolation {
        /// The violation, and the reading that it occurred in.
        message: String,
    },
    /// The call was cancelled, because the inquiry does not need its result any more.
    #[error("cancelled")]
    Cancelled,
    /// The host crashed repeatedly while running this step.
    #[error(
        "the host died {times} times while this ran, so it is not tried again; it may take more memory than its limits say"
    )]
    HostDied {
        /// The number of times that the host crashed during the call.
        times: u32,
    },
    /// The host itself failed. This does not indicate a fault in the plugin.
    #[error("host failure: {message}")]
    Host {
        /// What failed.
        message: String,
    },
}

impl Failure {
    /// Returns mutable references to all texts in the failure. The texts may come from untrusted code.
    pub fn texts(&mut self) -> Vec<&mut String> {
        match self {
            Self::InvalidParameters { pointer, message } => vec![pointer, message],
            Self::Unavailable { message, .. }
            | Self::Failed { message }
            | Self::Trap { message }
            | Self::ContractViolation { message }
            | Self::InstanceLimit { message }
            | Self::Host { message } => vec![message],
            Self::CapabilityDenied { asked } => vec![asked.text_mut()],
            Self::MemoryLimit { .. }
            | Self::TableLimit { .. }
            | Self::WallLimit { .. }
            | Self::FuelLimit { .. }
            | Self::StackLimit { .. }
            | Self::HostCallLimit { .. }
            | Self::ResultLimit { .. }
            | Self::Exited { .. }
            | Self::HostDied { .. }
            | Self::Cancelled => Vec::new(),
        }
    }

    /// Returns a short name for metrics and the ledger, such as `memory-limit`.
    pub fn name(&self) -> &'static str {
        match self {
            Self::InvalidParameters { .. } => "invalid-parameters",
            Self::Unavailable { .. } => "unavailable",
            Self::Failed { .. } => "failed",
            Self::Trap { .. } => "trap",
            Self::MemoryLimit { .. } => "memory-limit",
            Self::TableLimit { .. } => "table-limit",
            Self::InstanceLimit { .. } => "instance-limit",
            Self::WallLimit { .. } => "wall-limit",
            Self::FuelLimit { .. } => "fuel-limit",
            Self::StackLimit { .. } => "stack-limit",
            Self::HostCallLimit { .. } => "host-call-limit",
            Self::ResultLimit { .. } => "result-limit",
            Self::CapabilityDenied { .. } => "capability-denied",
            Self::Exited { .. } => "exited",
            Self::ContractViolation { .. } => "contract-violation",
            Self::Cancelled => "cancelled",
            Self::HostDied { .. } => "host-died",
            Self::Host { .. } => "host",
        }
    }

    /// Returns whether another attempt may succeed. This is the case if the instrument reports
    /// unavailability, the call timed out, or the host failed.
    pub fn is_transient(&self) -> bool {
        matches!(self, Self::Unavailable { .. } | Self::WallLimit { .. } | Self::Host { .. })
    }
}
