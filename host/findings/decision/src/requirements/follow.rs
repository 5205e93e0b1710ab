//! Adds new readings to the summary of each subject, for the judge of a watch. It computes no finding.

use std::collections::BTreeMap;

use inquisitor_manifest::spec::Requirement;
use inquisitor_model::finding::{Decision, Present, State};
use inquisitor_values::{SubjectName, TimeSpan, Timestamp};

use super::carryover::Carryover;
use super::comparison::compare;
use super::courses::{Courses, SubjectCourse, Values};
use super::decision::decide;
use super::evidence::Evidence;
use super::limits::{Limits, kinetic_temperature};
use super::subject::Judge;
use super::tally::{Period, Tally};
use super::usage::{KineticMean, Total, Usage};
use super::{CONSENSUS, all_subjects};

/// Returns the subjects of each requirement, and the next carryover. `tallies` were taken out of `carryover`, so that
/// they need no copy.
pub(crate) fn follow(
    evidence: &Evidence<'_, '_>,
    carryover: &Carryover,
    tallies: BTreeMap<String, BTreeMap<SubjectName, Tally>>,
    settling: TimeSpan,
) -> (Vec<Courses>, Carryover) {
    let mut next = evidence.remember(carryover, settling);
    next.courses = tallies;
    let mut all = Vec::new();
    for asked in &evidence.plan.requirements {
        let tallies = next.courses.entry(asked.id.clone()).or_default();
        all.push(follow_requirement(evidence, asked, carryover, next.settled, tallies));
    }
    (all, next)
}

fn follow_requirement<'t>(
    evidence: &Evidence<'t, '_>,
    asked: &'t Requirement,
    carryover: &'t Carryover,
    settled: Option<Timestamp>,
    tallies: &mut BTreeMap<SubjectName, Tally>,
) -> Courses {
    let Evidence { plan, table, channels, .. } = *evidence;
    let inputs = evidence.inputs(asked, carryover);
    let (from, until) = evidence.period(asked, &inputs, carryover);
    let no_data = Present { state: State::NoData, since: from };
    let unjudged = |name| SubjectCourse {
        name,
        decision: Decision::Undecided,
        present: no_data,
        latest: None,
        usage: Usage::default(),
        values: Values::default(),
    };
    let mut courses = Courses {
        unit: evidence.unit(asked, carryover).to_owned(),
        from,
        limits: None,
        subjects: Vec::new(),
        comparisons: BTreeMap::new(),
        peers: Vec::new(),
    };
    let is_derived = plan.derived.iter().any(|derived| derived.quantity == asked.quantity);
    let Ok(limits) = Limits::new(asked, &courses.unit, is_derived) else {
        courses.subjects.push(unjudged(CONSENSUS.into()));
        return courses;
    };

    let mut judge = Judge {
        evidence,
        carryover,
        asked,
        limits: &limits,
        period: Period { from, until, known_until: carryover.settled, settled },
        combination: evidence.combination(),
        channel_times: &BTreeMap::new(),
        courses: tallies,
    };
    let (subjects, refused) = all_subjects(&mut judge, &inputs);
    for judged in subjects {
        courses.subjects.push(SubjectCourse {
            name: judged.name.into(),
            decision: decide(&judged.causes),
            present: judged.tally.present.unwrap_or(no_data),
            latest: judged.tally.latest(&limits),
            usage: usage_of(&judged.tally, &limits, &courses.unit),
            values: judged.values.unwrap_or_default(),
        });
    }
    courses.subjects.extend(refused.into_iter().map(|finding| unjudged(finding.subject)));
    if let Some(within) = limits.agree_within {
        courses.comparisons = compare(table, channels, asked, within);
        let shared = inputs.iter().filter(|input| input.ids.len() > 1);
        courses.peers = shared.flat_map(|input| &input.ids).map(|id| (*id).into()).collect();
    }
    courses.limits = Some(limits);
    courses
}

fn usage_of(tally: &Tally, limits: &Limits, unit: &str) -> Usage {
    let mut usage = Usage::default();
    for (allowance, stated) in limits.allowances.iter().enumerate() {
        if let Some(permitted) = stated.in_total {
            usage.totals.push(Total { allowance, used: tally.total(limits, allowance), permitted });
        }
    }
    let mut add_mean = |activity: f64, max: f64| {
        if let Some(value) = kinetic_temperature(activity, unit) {
            usage.kinetic.push(KineticMean { value, max });
        }
    };
    if let Some((max, [.., activity])) = limits.max_mkt.zip(tally.sums.means()) {
        add_mean(activity, max);
    }
    for (kinetic, limit) in tally.kinetic.iter().zip(&limits.kinetic) {
        add_mean(kinetic.present(limit.window), limit.stated_max);
    }
    usage
}
