//! The conditions of one member: it reaches no leader, it leads and cannot write, its disk is filling up, its
//! data are damaged, or its ledger differs from the others'.

use std::path::PathBuf;
use std::time::Duration;

use inquisitor_conductor::Conductor;
use inquisitor_executor::{LocalExecutor, Work};
use inquisitor_report::printable;
use tokio::time::timeout;

use super::board::MemberMemory;
use super::bulletin::{Bulletin, Condition, Urgency};
use crate::lasting::Lasting;

/// How long a member waits for the leader's answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a member must be without a leader before it says so. Elections and restarts take less.
const NO_LEADER_AFTER: Duration = Duration::from_secs(120);
/// How long a leader must be unable to write before it says so. Handing over to another member takes less.
const CANNOT_WRITE_AFTER: Duration = Duration::from_secs(10);
/// How long a disk must have room before that is told. Free space goes up and down as files are compacted.
const ROOM_AFTER: Duration = Duration::from_secs(60);

/// How long a ledger must not be known to differ before that is told. A member that restarts must first compare again.
const SAME_LEDGER_AFTER: Duration = Duration::from_secs(60);

/// The member that sends bulletins about itself.
pub struct Member {
    /// Its name, for messages.
    pub name: String,
    /// The file in which it notes who has been told.
    pub file: PathBuf,
    /// The same notes, for the time in which that file cannot be written.
    pub memory: MemberMemory,
}

pub(crate) struct MemberConditions {
    name: String,
    no_leader: Lasting,
    cannot_write: Lasting,
    low_disk: Lasting,
    differing_ledger: Lasting,
}

/// Returns the condition, unless it has lasted less than `wait`.
fn after(wait: Duration, lasted: Duration, bulletin: Bulletin) -> Option<Condition<'static>> {
    Some(Condition { bulletin, lasted: lasted.checked_sub(wait)?, watch: None })
}

impl MemberConditions {
    pub(crate) fn new(name: &str) -> Self {
        let name = printable(name).to_string();
        Self {
            name,
            no_leader: Lasting::new(),
            cannot_write: Lasting::new(),
            low_disk: Lasting::new(),
            differing_ledger: Lasting::new(),
        }
    }

    /// Returns the conditions whose state is known.
    pub(crate) async fn check(
        &mut self,
        conductor: &Conductor,
        executor: &LocalExecutor,
    ) -> Vec<Condition<'static>> {
        if conductor.differing_ledger().is_some() {
            // The other conditions would only follow from this one.
            return Vec::from_iter(self.ledger(true));
        }
        let has_leader = matches!(timeout(ANSWER_TIMEOUT, conductor.linearize()).await, Ok(Ok(())));
        let disk = executor.disk();
        let is_full = disk.is_full(Work::Watch);
        let leads = conductor.leads_in().is_some();
        let all = [
            self.ledger(false),
            self.leader(has_leader),
            self.writing(is_full, leads, has_leader),
            self.disk(disk.is_low()),
        ];
        let mut conditions: Vec<_> = all.into_iter().flatten().collect();
        if let Ok(report) = conductor.storage_report().await {
            let bulletins =
                [self.lost_blobs(!report.lost_blobs.is_empty()), self.lost_pages(report.lost_pages > 0)];
            conditions.extend(bulletins.map(|bulletin| Condition {
                bulletin,
                lasted: Duration::ZERO,
                watch: None,
            }));
        }
        conditions
    }

    /// The text names no watch, because the receivers of all tenants get it.
    fn lost_blobs(&self, are_lost: bool) -> Bulletin {
        let name = &self.name;
        let id = format!("lost blobs at {name}");
        if !are_lost {
            return Bulletin::over(
                id,
                Urgency::Warning,
                format!("Inquisitor on {name} has no damaged records any more"),
            );
        }
        let advice = "Backups lack these records. `inquisitor storage check` names them, and \
                      `inquisitor storage repair` takes them from an earlier backup. Check the disk.";
        Bulletin::begun(id, Urgency::Warning, format!("Inquisitor on {name} has damaged records"), advice)
    }

    fn lost_pages(&self, are_lost: bool) -> Bulletin {
        let name = &self.name;
        let id = format!("lost pages at {name}");
        if !are_lost {
            return Bulletin::over(
                id,
                Urgency::Warning,
                format!("Inquisitor on {name} has a sound database again"),
            );
        }
        let advice = "The host stops when it needs the damaged part, so export the readings since your last backup now.";
        Bulletin::begun(id, Urgency::Warning, format!("Inquisitor on {name} has a damaged database"), advice)
    }

    /// Returns the condition of a member that has stopped because it cannot write its log.
    pub(crate) fn stopped(&self, executor: &LocalExecutor) -> Condition<'static> {
        let is_full = executor.disk().is_full(Work::Watch);
        Condition { bulletin: self.cannot_store(is_full), lasted: Duration::ZERO, watch: None }
    }

    fn cannot_store(&self, is_full: bool) -> Bulletin {
        let (cause, remedy) = if is_full {
            ("its disk is full", "Make room on the data directory's volume.")
        } else {
            ("its storage has failed", "The host keeps trying, and its log says more.")
        };
        let subject = format!("Inquisitor on {} cannot store readings: {cause}", self.name);
        let advice = format!(
            "Unless another member has taken over, no excursion is noticed, so check the sensors by hand. {remedy}"
        );
        Bulletin::begun(self.writing_id(), Urgency::Critical, subject, advice)
    }

    fn writing_id(&self) -> String {
        format!("cannot write at {}", self.name)
    }

    fn ledger(&mut self, differs: bool) -> Option<Condition<'static>> {
        let name = &self.name;
        let id = format!("differing ledger at {name}");
        let lasted = self.differing_ledger.note(differs);
        if !differs {
            let subject = format!("Inquisitor on {name} has the ledger of its cluster again");
            return after(SAME_LEDGER_AFTER, lasted, Bulletin::over(id, Urgency::Critical, subject));
        }
        let subject = format!("Inquisitor on {name} has another ledger than its cluster");
        let advice = "A member was started from an older copy of its data, so the cluster has lost changes that it had \
                      confirmed. A revoked key may work again. See \"A member from an older copy\" in the manual.";
        after(Duration::ZERO, lasted, Bulletin::begun(id, Urgency::Critical, subject, advice))
    }

    fn leader(&mut self, has_leader: bool) -> Option<Condition<'static>> {
        let name = &self.name;
        let id = format!("no leader at {name}");
        let lasted = self.no_leader.note(!has_leader);
        if has_leader {
            let subject = format!("Inquisitor on {name} reaches a leader again");
            return after(Duration::ZERO, lasted, Bulletin::over(id, Urgency::Critical, subject));
        }
        let subject = format!("Inquisitor on {name} has reached no leader for two minutes");
        let advice = "Unless the other members of its cluster are still connected to each other, no sensor is watched and no \
                      alarm can open. Check the other members and the network.";
        after(NO_LEADER_AFTER, lasted, Bulletin::begun(id, Urgency::Critical, subject, advice))
    }

    fn writing(&mut self, is_full: bool, leads: bool, has_leader: bool) -> Option<Condition<'static>> {
        let name = &self.name;
        let lasted = self.cannot_write.note(is_full && (leads || !has_leader));
        if self.cannot_write.holds() {
            // Only a leader says so.
            return if leads { after(CANNOT_WRITE_AFTER, lasted, self.cannot_store(is_full)) } else { None };
        }
        let subject = if is_full {
            format!("Inquisitor on {name} has handed its work to another member")
        } else {
            format!("Inquisitor on {name} can store readings again")
        };
        after(CANNOT_WRITE_AFTER, lasted, Bulletin::over(self.writing_id(), Urgency::Critical, subject))
    }

    fn disk(&mut self, is_low: bool) -> Option<Condition<'static>> {
        let name = &self.name;
        let id = format!("low disk at {name}");
        let lasted = self.low_disk.note(is_low);
        if is_low {
            let subject = format!("Inquisitor on {name} is running out of disk space");
            let advice =
                "Enlarge the data directory's volume, or remove old inquiries. Watches stop when it is full.";
            return after(Duration::ZERO, lasted, Bulletin::begun(id, Urgency::Warning, subject, advice));
        }
        after(
            ROOM_AFTER,
            lasted,
            Bulletin::over(id, Urgency::Warning, format!("Inquisitor on {name} has disk space again")),
        )
    }
}
