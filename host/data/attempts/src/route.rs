//! Says which steps read which rows of a push.

use serde::{Deserialize, Serialize};

/// Some rows of a push, and the steps that get them. A step has at most one route.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    /// The positions of the steps in the plan.
    pub steps: Vec<u32>,
    /// The numbers of the lines, counted from 0, in ascending order.
    pub lines: Vec<u32>,
}
