//! Shortens a history that does not fit in the host's memory.
//!
//! Reading the whole history from the journal for each update would soon take all processors, and alarms would come late.
//! The verdict and the alarms of most watches need only the rounds that their summaries lack. So such a watch goes on with
//! its latest rounds, and only the estimates of its interim findings cover less time.

use inquisitor_alarms::is_each_reading_final;
use inquisitor_manifest::plan::Plan;
use inquisitor_values::Timestamp;

use super::History;

/// The number of rounds that each step keeps at least. With fewer, the summary would have to be replaced all the time.
pub(super) const SHORT_DEPTH: usize = 16;

/// Returns whether older rounds matter to a plan's verdict only through their summary. Otherwise a later reading may exclude
/// an older one or be combined with it, or a source may deliver it again.
pub(super) fn can_be_short(plan: &Plan) -> bool {
    is_each_reading_final(plan) && plan.belief.is_none() && plan.sources().next().is_none()
}

impl History {
    /// Drops the older rounds that the summary covers. From now on, the summary is replaced after a few rounds.
    pub(super) fn shorten(&mut self, plan: &Plan) {
        self.is_short = true;
        // Without requirements, there is nothing to summarize.
        let covered = if plan.requirements.is_empty() { Some(Timestamp::MAX) } else { self.memory.settled() };
        let Some(covered) = covered else { return };
        for position in Vec::from_iter(self.kept.steps.keys().copied()) {
            let unsummarized = self.rounds_since_summary.get(&position).copied().unwrap_or(0);
            self.kept.drop_oldest(position, unsummarized.max(SHORT_DEPTH), covered);
        }
    }
}
