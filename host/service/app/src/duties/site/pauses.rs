//! Gives a site's watches the pauses that were planned at its centre.

use std::collections::BTreeMap;

use inquisitor_access::error::Result;
use inquisitor_journal::Command;
use inquisitor_journal::lineage::LineageChange;
use inquisitor_model::alarm::{Pause, Signature};
use inquisitor_values::Timestamp;

use crate::queries::watches::is_watching;
use crate::state::App;

/// A copy is signed by this key, followed by the id of the pause at the centre.
const COPY: &str = "link:pause-";

/// Plans and ends pauses until the watches have those of the centre. The centre's clock is `correction` nanoseconds ahead.
pub(super) async fn copy(
    app: &App,
    mut planned: BTreeMap<String, Vec<Pause>>,
    correction: i64,
) -> Result<()> {
    let now = Timestamp::now();
    for watch in app.conductor.declared().await?.into_iter().filter(is_watching) {
        let originals = planned.remove(&watch.manifest_id).unwrap_or_default();
        let mut missing =
            BTreeMap::from_iter(originals.into_iter().map(|one| (format!("{COPY}{}", one.id), one)));
        let mut changes = Vec::new();
        for own in app.conductor.pauses(&watch.id, now).await? {
            if own.signature.key.starts_with(COPY) && missing.remove(&own.signature.key).is_none() {
                changes.push(LineageChange::EndPause { pause: own.id });
            }
        }
        for (key, Pause { from, until, subjects, signature, .. }) in missing {
            let from = from.shifted(correction.saturating_neg()).max(now);
            let until = until.shifted(correction.saturating_neg());
            if from < until {
                let signature = Signature { key, at: now, ..signature };
                changes.push(LineageChange::Pause(Pause { id: 0, from, until, subjects, signature }));
            }
        }
        for change in changes {
            app.gate.propose(Command::Lineage { inquiry: watch.id.clone(), change, at: now }).await?;
        }
    }
    Ok(())
}
