//! The subjects of a requirement, as the judge of a watch needs them.

use std::collections::BTreeMap;

use inquisitor_model::finding::{Decision, Present};
use inquisitor_values::{SubjectName, TimeSpan, Timestamp};

use super::comparison::Comparison;
use super::episode::Episode;
use super::limits::Limits;
use super::sample::Sample;
use super::usage::Usage;

/// The subjects of one requirement.
pub struct Courses {
    /// UCUM code of the values and of `limits`.
    pub unit: String,
    /// The start of the requirement's period.
    pub from: Timestamp,
    /// `None` if the limits cannot be compared with the readings.
    pub limits: Option<Limits>,
    /// The subjects, in the order of the requirement's finding.
    pub subjects: Vec<SubjectCourse>,
    /// The comparisons of each instrument, if the requirement's alarm asks for agreement.
    pub comparisons: BTreeMap<SubjectName, Vec<Comparison>>,
    /// The instruments and channels that have to agree with each other, silent ones included.
    pub peers: Vec<SubjectName>,
}

/// One subject after the latest rounds.
pub struct SubjectCourse {
    /// The subject's name.
    pub name: SubjectName,
    /// The decision so far. It lacks the values that arrived after later ones.
    pub decision: Decision,
    /// The state according to the limits and the allowances.
    pub present: Present,
    /// The latest value, whether it is new or not.
    pub latest: Option<Sample>,
    /// The totals and means so far. Like the decision, they lack the values that arrived after later ones.
    pub usage: Usage,
    /// The values of the rounds. A subject that cannot be judged has none.
    pub values: Values,
}

/// The values of one subject, after calibration and axioms.
#[derive(Default)]
pub struct Values {
    /// All values in the order of their times, including those before the period and those that were judged before.
    pub samples: Vec<Sample>,
    /// The overloads that may lie beyond a limit and that nothing has outvoted, in the order of their times.
    pub overloads: Vec<Sample>,
    /// For each value whose time is only that of its arrival, the earliest time at which it may have been taken.
    pub not_before: BTreeMap<Timestamp, Timestamp>,
    /// The longest time between two values that is no gap.
    pub max_gap: TimeSpan,
    /// Whether each value holds until the next one. Otherwise the course between two values is straight.
    pub holds: bool,
    /// The instruments whose readings give the values.
    pub instruments: Vec<String>,
    /// Where the subject's summary ended before these values.
    pub earlier: Option<CourseEnd>,
}

/// The end of a subject's summary.
#[derive(Clone, Copy)]
pub struct CourseEnd {
    /// The last value.
    pub last: Sample,
    /// The excursion that was in progress then, in the order of [`Limits::sides`].
    pub episodes: [Option<Episode>; 2],
}
