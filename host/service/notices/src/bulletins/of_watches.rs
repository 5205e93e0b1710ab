//! The conditions of watches: they are not being judged, an instrument is not being read, a plugin is outdated, or a
//! calibration is due.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use inquisitor_engine::{Health, InstrumentHealth, STALLED_AFTER, Vitals};
use inquisitor_manifest::digest;
use inquisitor_report::printable;
use inquisitor_values::text::cut;
use inquisitor_values::{TimeSpan, Timestamp};
use tokio::time::Instant;

use super::board::Board;
use super::bulletin::{Bulletin, Condition, MAX_PROBLEM, Urgency};
use crate::watches::{Watch, Watches};

/// How long before its date a calibration is shown and told.
pub const CALIBRATION_NOTICE: TimeSpan = TimeSpan::from_days(30);

/// Says when a calibration is due, or returns `None` if that is still far away.
pub fn calibration_words(due: Timestamp, now: Timestamp) -> Option<String> {
    let date = due.to_jiff().strftime("%Y-%m-%d");
    match due {
        _ if due < now => Some(format!("calibration overdue since {date}")),
        _ if due < now + CALIBRATION_NOTICE => Some(format!("calibration due on {date}")),
        _ => None,
    }
}

/// Returns a short id. A watch may have a thousand conditions, and a recipient's ids are stored together.
fn id(watch: &Watch, what: &str) -> String {
    digest(format!("{} {what}", watch.lineage).as_bytes())[..12].to_owned()
}

/// Returns the conditions that may need a bulletin, and lets the board forget those that no longer can. `since` keeps
/// the time at which each trouble was first found. `is_kept` names other conditions that the board must not forget.
pub(crate) fn conditions<'w>(
    vitals: &Vitals,
    watches: &'w Watches,
    board: &Board,
    is_kept: impl Fn(&str) -> bool,
    since: &mut HashMap<String, Instant>,
    now: Timestamp,
) -> Vec<Condition<'w>> {
    let told = board.ids();
    let mut possible = BTreeSet::new();
    let mut conditions = Vec::new();
    let earlier = std::mem::take(since);
    for watch in watches.iter() {
        let mut bulletins = troubles(watch, &vitals.health(&watch.id), !told.is_empty());
        bulletins.extend(calibrations(watch, now));
        if watch.outdated.is_some() || !told.is_empty() {
            bulletins.push(outdated_plugins(watch));
        }
        if !told.is_empty() {
            possible.insert(id(watch, "stalled"));
            possible.extend(watch.instruments.iter().map(|instrument| id(watch, &held_back(instrument))));
            possible.extend(bulletins.iter().map(|bulletin| bulletin.id.clone()));
        }
        for bulletin in bulletins.into_iter().filter(|one| !one.is_over || told.contains(&one.id)) {
            let mut lasted = Duration::ZERO;
            if !bulletin.is_over {
                let first = earlier.get(&bulletin.id).copied().unwrap_or_else(Instant::now);
                since.insert(bulletin.id.clone(), first);
                lasted = first.elapsed();
            }
            conditions.push(Condition { bulletin, lasted, watch: Some(watch) });
        }
    }
    board.retain(|id| possible.contains(id) || !told.contains(id) || is_kept(id));
    conditions
}

fn held_back(instrument: &str) -> String {
    format!("held back {instrument}")
}

/// `with_ends` also asks for the bulletins that say that all is well.
fn troubles(watch: &Watch, health: &Health, with_ends: bool) -> Vec<Bulletin> {
    let name = printable(&watch.name);
    let stalled = |problem: &str| {
        let advice = format!(
            "No alarm can open for its sensors, so check them by hand. The host keeps trying.\nCause: {problem}"
        );
        vec![Bulletin::begun(
            id(watch, "stalled"),
            Urgency::Critical,
            format!("{name} is not being watched"),
            advice,
        )]
    };
    // A host that stops has handed its watches back, and may still be waiting for a slow step.
    let undriven_for = watch.undriven.lock().note(*health == Health::Undriven);
    let instruments = match health {
        Health::Stalled { problem: Some(problem) } => {
            return stalled(&cut(&printable(problem), MAX_PROBLEM));
        }
        Health::Stalled { problem: None } => return stalled("its readings wait to be judged"),
        Health::Undriven if undriven_for >= STALLED_AFTER => {
            return stalled("the host has not started it");
        }
        Health::Undriven | Health::Uncertain => return Vec::new(),
        Health::Working { instruments } => instruments,
    };
    let mut bulletins = Vec::new();
    if with_ends {
        bulletins.push(Bulletin::over(
            id(watch, "stalled"),
            Urgency::Critical,
            format!("{name} is being watched again"),
        ));
    }
    for (instrument, health) in instruments {
        let advice = match health {
            InstrumentHealth::Called if with_ends => None,
            InstrumentHealth::Called => continue,
            InstrumentHealth::HeldBack => Some(
                "The host went down twice while it read this sensor. It tries again, with growing pauses."
                    .to_owned(),
            ),
            InstrumentHealth::HostFails { problem } => {
                let problem = cut(&printable(problem), MAX_PROBLEM);
                Some(format!("The host cannot read this sensor, so check it by hand.\nCause: {problem}"))
            }
        };
        let id = id(watch, &held_back(instrument));
        let sensor = format!("{name}, {}", printable(instrument));
        bulletins.push(match advice {
            Some(advice) => {
                Bulletin::begun(id, Urgency::Critical, format!("{sensor}: not being read"), advice)
            }
            None => Bulletin::over(id, Urgency::Critical, format!("{sensor}: being read again")),
        });
    }
    bulletins
}

fn outdated_plugins(watch: &Watch) -> Bulletin {
    let id = id(watch, "outdated");
    let name = printable(&watch.name);
    let Some(outdated) = &watch.outdated else {
        return Bulletin::over(id, Urgency::Warning, format!("{name} runs the host's plugins now"));
    };
    let advice = format!(
        "The watch goes on, without the fixes of the host's newer build. To move it, run `inquisitor plugin rollout NAME`.\nCause: {}",
        cut(&printable(&outdated.problem), MAX_PROBLEM)
    );
    let subject = format!("{name} stays on an older build of {}", outdated.plugins());
    Bulletin::begun(id, Urgency::Warning, subject, advice)
}

fn calibrations(watch: &Watch, now: Timestamp) -> impl Iterator<Item = Bulletin> {
    watch.calibrations_due.iter().filter_map(move |(instrument, due)| {
        let words = calibration_words(*due, now)?;
        let id = id(watch, &format!("calibration {instrument} {} {}", due.as_nanos(), *due < now));
        let subject = format!("{}, {}: {words}", printable(&watch.name), printable(instrument));
        Some(Bulletin::begun(id, Urgency::Note, subject, ""))
    })
}
