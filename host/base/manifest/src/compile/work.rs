//! Tells what a step or a plain phase does.

use super::order::Rank;
use crate::spec::Step;

/// The kind of work that a step or a plain phase does. A plain phase is a phase that is given only by its
/// name. Work that calls instruments is later expanded to one step for each instrument.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Work {
    SelfTest,
    Observe {
        counts: bool,
    },
    Ask,
    /// A question that waits for the cleanup.
    AskAfterCleanup,
    Analyze,
    Report,
    /// A `cleanup` step that calls an instrument.
    Cleanup,
    Close,
}

impl Work {
    pub(super) fn of_step(step: &Step) -> Self {
        match (step.kind.as_str(), &step.instrument) {
            _ if step.ask.is_some() => Self::Ask,
            ("calibration", _) => Self::SelfTest,
            ("diagnostic", _) => Self::Observe { counts: false },
            ("analysis", None) => Self::Analyze,
            ("reporting", _) => Self::Report,
            ("cleanup", Some(_)) if !step.parameters.is_empty() => Self::Cleanup,
            ("cleanup", _) => Self::Close,
            _ => Self::Observe { counts: true },
        }
    }

    /// Returns the work of a phase that is given as a plain name, and whether the host knows that name.
    pub(super) fn of_phase(name: &str) -> (Self, bool) {
        match name {
            "initialization" => (Self::SelfTest, true),
            "execution" => (Self::Observe { counts: true }, true),
            "analysis" => (Self::Analyze, true),
            "reporting" => (Self::Report, true),
            "cleanup" => (Self::Close, true),
            _ => (Self::Observe { counts: true }, false),
        }
    }

    pub(super) fn calls_instruments(self) -> bool {
        matches!(self, Self::SelfTest | Self::Observe { .. } | Self::Cleanup)
    }

    /// Returns whether the work calls instruments or asks the operator.
    pub(super) fn is_on_bench(self) -> bool {
        !matches!(self, Self::Analyze | Self::Report | Self::Close)
    }

    pub(super) fn rank(self) -> Rank {
        match self {
            Self::SelfTest | Self::Observe { .. } | Self::Ask => Rank::Observe,
            Self::Analyze => Rank::Analyze,
            Self::Report => Rank::Report,
            Self::Cleanup | Self::Close => Rank::Close,
            Self::AskAfterCleanup => Rank::AfterCleanup,
        }
    }
}
