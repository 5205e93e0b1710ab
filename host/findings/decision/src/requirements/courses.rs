//! The values of a requirement's subjects, for the judge of a watch.

use std::collections::BTreeMap;

use inquisitor_values::{SubjectName, TimeSpan};

use super::comparison::Comparison;
use super::limits::Limits;
use super::sample::Sample;

/// The values of one requirement.
#[derive(Default)]
pub struct Courses {
    /// `None` if the limits cannot be compared with the readings.
    pub limits: Option<Limits>,
    /// The subjects that were judged, in the order of the requirement's finding.
    pub subjects: Vec<SubjectCourse>,
    /// The comparisons of each instrument, if the requirement's alarm asks for agreement.
    pub comparisons: BTreeMap<SubjectName, Vec<Comparison>>,
    /// The instruments and channels that have to agree with each other, silent ones included.
    pub peers: Vec<SubjectName>,
}

/// The values of one subject, after calibration and axioms.
pub struct SubjectCourse {
    /// All values in the order of their times, including those before the period and those that were judged before.
    pub samples: Vec<Sample>,
    /// The longest time between two values that is no gap.
    pub max_gap: TimeSpan,
    /// The instruments whose readings give the values.
    pub instruments: Vec<String>,
}
