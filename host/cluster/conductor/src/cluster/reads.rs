//! Linearizable reads: the member finds the log index that it must have applied, and waits for it.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout_at};

use crate::cluster::node::Node;
use crate::error::{ConductorError, Result};

/// How long a read waits for a leader and a majority.
const DEADLINE: Duration = Duration::from_secs(5);
/// The pause between two attempts to get the read index.
const PAUSE: Duration = Duration::from_millis(25);

impl Node {
    /// Waits until this member has applied every entry that was committed before the call.
    ///
    /// # Errors
    /// When no leader with a majority answered in time.
    pub(crate) async fn linearize(&self) -> Result<()> {
        let deadline = Instant::now() + DEADLINE;
        let running = self.running_by(deadline).await?;
        let mut problem = "there is no leader".to_owned();
        while let Some(leader) = running.leader_by(deadline).await {
            match timeout_at(deadline, running.rounds.index()).await {
                Ok(Ok(index)) if running.applied_by(&self.published, index, deadline).await => return Ok(()),
                Ok(Ok(_)) => problem = "this member lags behind the leader".to_owned(),
                Ok(Err(why)) => problem = why,
                Err(_) => problem = format!("no answer from the leader, {leader}"),
            }
            if Instant::now() + PAUSE >= deadline {
                break;
            }
            sleep(PAUSE).await;
        }
        Err(ConductorError::Consensus(problem))
    }
}
