//! Acknowledges the silences that late readings have filled. Nothing went unseen, so nobody has to explain them.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use inquisitor_conductor::{AlarmFilter, Conductor};
use inquisitor_engine::Revisions;
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Command, Journal as _, JournalError, LineageStore as _};
use inquisitor_model::alarm::{Alarm, AlarmCause, HOST_KEY, Signature};
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};
use tokio::time::Instant;

use super::readings::{ReadingTimes, intervals, max_age};

/// The time until a silence is checked again, because a buffer may follow the first fresh reading. It doubles each time.
const FIRST_WAIT: Duration = Duration::from_secs(5);
/// How long after the start of a silence its buffer is expected.
const GIVE_UP: TimeSpan = TimeSpan::from_days(7);
/// Only this many of the latest alarms that need attention are looked at.
const MAX_ALARMS: usize = 2000;

/// The silences that have ended and are not acknowledged, by the ids of their alarms.
#[derive(Default)]
pub(crate) struct FilledSilences(HashMap<u64, Check>);

#[derive(Clone, Copy)]
struct Check {
    /// When the silence was first seen to be over. The alarm's own end is the first late reading, and a gap may follow that.
    over: Timestamp,
    due: Instant,
    wait: Duration,
}

impl FilledSilences {
    /// Checks the silences that are due, and acknowledges those that are filled.
    pub(crate) async fn acknowledge(
        &mut self,
        conductor: &Conductor,
        now: Timestamp,
    ) -> Result<(), JournalError> {
        let known = std::mem::take(&mut self.0);
        let mut due: BTreeMap<InquiryId, Vec<Alarm>> = BTreeMap::new();
        for stored in conductor.alarms(AlarmFilter::default(), u64::MAX, MAX_ALARMS).await?.items {
            let alarm = &stored.alarm;
            let Some(closing) = alarm.closing else { continue };
            let is_recent = now.since(alarm.incident.since) < GIVE_UP;
            if alarm.incident.topic.cause != AlarmCause::NoData || closing.value.is_none() || !is_recent {
                continue;
            }
            let first = Check { over: now.max(closing.until), due: Instant::now(), wait: FIRST_WAIT };
            let check = self.0.entry(alarm.id).or_insert(*known.get(&alarm.id).unwrap_or(&first));
            if check.due <= Instant::now() {
                check.due = Instant::now() + check.wait;
                check.wait *= 2;
                due.entry(stored.lineage).or_default().push(stored.alarm);
            }
        }
        for (lineage, alarms) in due {
            let newest = conductor.lineage(&lineage).await?.1.newest;
            let since = alarms.iter().map(|alarm| alarm.incident.since).min().unwrap_or(now);
            let Ok(revisions) = Revisions::of(conductor, &newest, &(since..Timestamp::MAX)).await else {
                continue;
            };
            for alarm in alarms {
                if is_filled(conductor, &revisions, &alarm, self.0[&alarm.id].over).await {
                    let change = LineageChange::Acknowledge { alarm: alarm.id, signature: signature(now) };
                    conductor.propose(Command::Lineage { inquiry: newest.clone(), change, at: now }).await?;
                }
            }
        }
        Ok(())
    }
}

fn signature(at: Timestamp) -> Signature {
    let reason = "Late readings have filled the gap".to_owned();
    Signature { key: HOST_KEY.to_owned(), name: "the host".to_owned(), reason, at }
}

/// Returns whether usable readings leave no gap from the start of a silence until `over`.
async fn is_filled(conductor: &Conductor, revisions: &Revisions, alarm: &Alarm, over: Timestamp) -> bool {
    let plan = &revisions.newest.plan;
    let incident = &alarm.incident;
    let subject = &incident.topic.subject;
    let instrument = plan.instrument_of(subject);
    let Some(asked) = plan.requirements.iter().find(|asked| asked.id == incident.topic.requirement) else {
        return false;
    };
    let Some(readings) =
        ReadingTimes::read(conductor, revisions, Some(instrument), incident.since..over).await
    else {
        return false;
    };
    let times = readings.of(&incident.quantity, subject);
    // An edit that allows longer gaps fills none.
    let longest = max_age(plan, asked, subject, times).min(incident.raised.since(incident.since));
    let with_ends = [&[incident.since], times, &[over]].concat();
    intervals(&with_ends).all(|interval| interval <= longest)
}
