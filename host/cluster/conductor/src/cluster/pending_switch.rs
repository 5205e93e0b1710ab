//! What a member knows about the next switch of the data format.

use std::time::Duration;

use inquisitor_values::DataFormat;

use crate::cluster::network::wire::Consent;

/// A switch that the cluster has yet to make.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PendingSwitch {
    /// The format that the cluster will switch to.
    pub format: DataFormat,
    /// The members and workers that prevent the switch, each with what to do about it.
    pub obstacles: Vec<String>,
    /// The members whose settings hold the automatic switch back.
    pub held_by: Vec<String>,
    /// The time until the automatic switch, if nothing prevents it or holds it back.
    pub remaining: Duration,
}

impl PendingSwitch {
    pub(crate) fn new(format: DataFormat, obstacles: Vec<String>) -> Self {
        Self { format, obstacles, held_by: Vec::new(), remaining: Duration::ZERO }
    }

    pub(crate) fn add(&mut self, member: &str, consent: &Consent) {
        self.remaining = self.remaining.max(consent.remaining);
        if consent.is_held {
            self.held_by.push(member.to_owned());
        }
        for worker in &consent.outdated_workers {
            self.obstacles
                .push(format!("`{worker}` cannot read format {}, so upgrade it first", self.format));
        }
    }

    /// The time until the automatic switch, or `None` while something prevents it or holds it back.
    pub fn due_in(&self) -> Option<Duration> {
        if self.obstacles.is_empty() && self.held_by.is_empty() { Some(self.remaining) } else { None }
    }

    pub(crate) fn is_due(&self) -> bool {
        self.due_in() == Some(Duration::ZERO)
    }
}
