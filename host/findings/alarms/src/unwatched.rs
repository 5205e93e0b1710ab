//! Finds the open alarms that nothing watches any more.

use std::collections::BTreeSet;

use inquisitor_decision::requirements::Courses;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::{AlarmCause, Topic, Watch};
use inquisitor_model::finding::{RequirementFinding, SubjectFinding};
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::Timestamp;

use super::topic::as_written;

/// Returns the topics with an open alarm whose requirement, limit or subject no longer exists, or whose
/// requirement's period has ended.
pub(super) fn unwatched<'w>(
    plan: &Plan,
    findings: &[RequirementFinding],
    courses: &[Courses],
    watch: &'w Watch,
    now: Timestamp,
) -> Vec<&'w Topic> {
    let mut open: BTreeSet<&Topic> =
        watch.standings.iter().filter(|(_, standing)| standing.is_open).map(|(topic, _)| topic).collect();
    for ((asked, finding), course) in plan.requirements.iter().zip(findings).zip(courses) {
        open.retain(|topic| {
            if asked.id != topic.requirement {
                return true;
            }
            let is_subject =
                || finding.subjects.iter().any(|subject| stands_for(plan, subject, &topic.subject));
            let exists = match topic.cause {
                AlarmCause::Above => finding.max.is_some() && is_subject(),
                AlarmCause::Below => finding.min.is_some() && is_subject(),
                AlarmCause::NoData => is_subject(),
                AlarmCause::Disagrees => {
                    asked.agree_within().is_some() && course.peers.contains(&topic.subject)
                }
            };
            let is_watched = exists && asked.until.is_none_or(|until| until >= now);
            !is_watched
        });
    }
    open.into_iter().collect()
}

/// Returns whether `subject` is the one with this name. After an edit, the channels of an instrument are unknown until
/// it has been read, and it stands for them.
fn stands_for(plan: &Plan, subject: &SubjectFinding, name: &str) -> bool {
    subject.subject == name || (plan.is_part_of(name, &subject.subject) && subject.latest.is_none())
}

/// Returns the value that has ended an instrument's silence, if its channels have just taken its place.
pub(super) fn first_of_channels(plan: &Plan, findings: &[RequirementFinding], topic: &Topic) -> Option<f64> {
    let finding = findings.iter().find(|one| one.id == topic.requirement)?;
    let is_still_subject = finding.subjects.iter().any(|one| one.subject == topic.subject);
    if topic.cause != AlarmCause::NoData || is_still_subject {
        return None;
    }
    let channels = finding.subjects.iter().filter(|one| plan.is_part_of(&one.subject, &topic.subject));
    Some(as_written(finding, channels.max_by_key(|one| one.latest_time)?.latest?))
}
