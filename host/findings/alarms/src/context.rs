//! One requirement in one call of the judge.

use std::collections::BTreeMap;

use inquisitor_decision::requirements::{Courses, Limits};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Requirement;
use inquisitor_model::alarm::Watch;
use inquisitor_model::reading::is_overload;
use inquisitor_model::units::Converter;
use inquisitor_values::{TimeSpan, Timestamp};

use super::timeline::Timeline;
use super::window::Window;

/// Why the judge is called.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// The caller commits the transitions.
    Update,
    /// The caller needs only the summary, for the inquiry that follows an edit.
    Handover,
}

/// From where the judge sees the rounds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Viewpoint {
    /// This host has taken them.
    Own,
    /// A site has taken them. The judge's time is the one at which they arrived there, so it decides what the site has.
    Site {
        /// This host's calendar.
        present: Timestamp,
    },
    /// A copy of such a judge goes on to the present without further rounds. It finds the silences that the link causes.
    Centre,
}

pub(super) struct Context<'a> {
    pub(super) plan: &'a Plan,
    pub(super) asked: &'a Requirement,
    pub(super) courses: &'a Courses,
    pub(super) watch: &'a Watch,
    pub(super) window: &'a Window,
    /// The time before which the earlier calls have judged all readings for good.
    pub(super) settled: Option<Timestamp>,
    pub(super) timeline: &'a Timeline,
    /// The instruments that have joined the running verdict.
    pub(super) joined: &'a BTreeMap<String, Timestamp>,
    pub(super) purpose: Purpose,
    pub(super) viewpoint: Viewpoint,
}

impl Context<'_> {
    /// Returns `None` if the limits cannot be compared with the readings.
    pub(super) fn limits(&self) -> Option<&Limits> {
        self.courses.limits.as_ref()
    }

    /// Returns the delay that the manifest states.
    pub(super) fn delay(&self) -> Option<TimeSpan> {
        self.asked.alarm?.delay
    }

    /// Returns false once the requirement's period has ended.
    pub(super) fn is_watched(&self) -> bool {
        self.asked.until.is_none_or(|until| until >= self.timeline.now)
    }

    /// Converts a value to the unit used in the manifest.
    pub(super) fn as_written(&self, value: f64) -> f64 {
        self.asked.unit.as_ref().map_or(value, |written| converted(value, &self.courses.unit, written))
    }
}

/// Converts a value, and rounds away the floating-point error of the conversion. An overload is the same in every unit.
pub(super) fn converted(value: f64, from: &str, to: &str) -> f64 {
    if from != to
        && !is_overload(value)
        && let Ok(converter) = Converter::between(from, to)
    {
        return format!("{:.11e}", converter.value(value)).parse().unwrap_or(value);
    }
    value
}
