//! How steps are run, and what is checked before the first one.

use serde::{Deserialize, Serialize};

use super::MAX_DECLARATIONS;
use crate::declare::{Declared, integer, list, number, whole_seconds};

/// How steps are run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Execution {
    /// The maximum number of steps that run at once, from 1 to [`MAX_WORKERS`].
    pub max_workers: u32,
    /// The maximum number of attempts for a step, from 1 to 10.
    pub max_attempts: u32,
    /// The factor for the retry delay, from 0.1 to 10. Attempt `n + 1` waits `backoff_factor · 2^(n-1)`
    /// seconds.
    pub backoff_factor: f64,
    /// Time limit of one attempt in seconds.
    pub attempt_timeout: Option<u64>,
    /// Time limit of the whole inquiry in seconds.
    pub timeout: Option<u64>,
    /// How many rounds of each step keep their records in a continuous inquiry, from 1 to [`MAX_HISTORY`]. The
    /// readings of older rounds remain in the series.
    pub history: u32,
    /// Whether the inquiry continues after an interruption, if the manifest says so. Use `Plan::resumes`, which
    /// applies the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resume: Option<bool>,
    /// Whether the inquiry holds its devices, if the manifest says so. Use `Plan::holds_devices`, which applies
    /// the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold_devices: Option<bool>,
}

/// The largest `execution.concurrency.max_workers`.
pub const MAX_WORKERS: u32 = 100;
/// The largest `execution.history`.
pub const MAX_HISTORY: u32 = 10_000;
/// Once a reading is followed by this many later readings, no axiom except `frozen` can still exclude it. A
/// reading must stay in the history of a continuous inquiry until then.
pub const SETTLING_ROUNDS: u32 = 8;
/// The default of `execution.history`.
pub const DEFAULT_HISTORY: u32 = 256;

impl Default for Execution {
    fn default() -> Self {
        Self {
            max_workers: 1,
            max_attempts: 1,
            backoff_factor: 1.0,
            attempt_timeout: None,
            timeout: None,
            history: DEFAULT_HISTORY,
            resume: None,
            hold_devices: None,
        }
    }
}

/// How steps are run.
#[derive(Declared)]
#[object(name = "execution")]
pub(crate) struct WrittenExecution {
    /// How many steps run at once.
    #[field(default)]
    concurrency: Concurrency,
    /// How failed attempts are retried.
    #[field(default)]
    retry_policy: RetryPolicy,
    /// Time limit of the whole inquiry in seconds.
    #[field(value = whole_seconds())]
    timeout: Option<u64>,
    /// How many observations of each step a continuous inquiry keeps and evaluates. The default is 256, or
    /// more if a `frozen` axiom or very different probe intervals need more.
    #[field(value = integer(1..=MAX_HISTORY))]
    history: Option<u32>,
    /// Whether the inquiry continues after a crash or a change of leader. The default is false for a procedure,
    /// because another unit may be connected by then, and true for any other inquiry.
    resume: Option<bool>,
    /// Whether other inquiries wait for this inquiry's devices until it ends. The default is true for a
    /// procedure, and false for any other inquiry.
    hold_devices: Option<bool>,
}

/// How many steps run at once.
#[derive(Default, Declared)]
pub(crate) struct Concurrency {
    /// The maximum number of steps that run at once. The default is 1 in a sequential protocol, and otherwise
    /// 100.
    #[field(value = integer(1..=MAX_WORKERS))]
    pub(crate) max_workers: Option<u32>,
}

/// How failed attempts are retried.
#[derive(Default, Declared)]
pub(crate) struct RetryPolicy {
    /// The maximum number of attempts for a step. The default is 1.
    #[field(value = integer(1..=10))]
    max_attempts: Option<u32>,
    /// The factor for the retry delay: attempt n + 1 waits backoff_factor · 2^(n-1) seconds. The default is
    /// 1.0.
    #[field(value = number(0.1..=10.0))]
    backoff_factor: Option<f64>,
    /// Time limit of one attempt in seconds.
    #[field(value = whole_seconds())]
    timeout: Option<u64>,
}

impl WrittenExecution {
    /// Converts the section and fills in the defaults. `defaults.rs` raises the defaults of `max_workers` and
    /// `history` if the rest of the manifest needs higher values.
    pub(super) fn into_execution(self) -> Execution {
        let Self {
            concurrency: Concurrency { max_workers },
            retry_policy,
            timeout,
            history,
            resume,
            hold_devices,
        } = self;
        let RetryPolicy { max_attempts, backoff_factor, timeout: attempt_timeout } = retry_policy;
        let default = Execution::default();
        Execution {
            max_workers: max_workers.unwrap_or(default.max_workers),
            max_attempts: max_attempts.unwrap_or(default.max_attempts),
            backoff_factor: backoff_factor.unwrap_or(default.backoff_factor),
            attempt_timeout,
            timeout,
            history: history.unwrap_or(default.history),
            resume,
            hold_devices,
        }
    }
}

/// Checks before the first step.
#[derive(Declared)]
pub(crate) struct Validation {
    /// Checks to make.
    #[field(value = list(0..=MAX_DECLARATIONS), default)]
    preflight_checks: Vec<PreflightCheck>,
}

impl Validation {
    pub(super) fn into_checks(self) -> Vec<PreflightCheck> {
        let Self { preflight_checks } = self;
        preflight_checks
    }
}

/// A check before the first step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Declared)]
#[words(what = "preflight check")]
#[serde(rename_all = "snake_case")]
pub enum PreflightCheck {
    /// Every instrument's plugin loads and opens.
    InstrumentAvailability,
    /// The data source can be opened, and returns its columns.
    SubstrateAccessibility,
    /// The host has capacity for the inquiry now.
    RateLimitCapacity,
}
