//! Keeps a pause from lasting longer, or from coming again, when the host's clock is set back.

use std::borrow::Cow;
use std::collections::BTreeMap;

use inquisitor_model::alarm::Watch;
use serde::{Deserialize, Serialize};

use super::timeline::{Skew, Timeline};

/// The skew at which each pause began, by the id of the pause.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct BegunPauses(BTreeMap<u64, Skew>);

impl BegunPauses {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Notes the pauses that have begun, and moves each back as far as the clock was set back since then.
    pub(super) fn follow<'w>(&mut self, watch: &'w Watch, timeline: &Timeline) -> Cow<'w, Watch> {
        let Timeline { skew, now, .. } = *timeline;
        self.0.retain(|id, _| watch.pauses.iter().any(|pause| pause.id == *id));
        let mut moved = Cow::Borrowed(watch);
        for (position, pause) in watch.pauses.iter().enumerate() {
            if skew.to_own(pause.from) <= now {
                self.0.entry(pause.id).or_insert(skew);
            }
            if let Some(before) = self.0.get(&pause.id)
                && *before < skew
            {
                let own = &mut moved.to_mut().pauses[position];
                own.from = skew.to_calendar(before.to_own(pause.from));
                own.until = skew.to_calendar(before.to_own(pause.until));
            }
        }
        moved
    }
}
