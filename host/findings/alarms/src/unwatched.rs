//! Closes the open alarms that nothing watches any more.

use inquisitor_decision::requirements::SubjectCourse;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::{AlarmCause, Closing, Topic, Transition, Watch};
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::Timestamp;

use super::context::Context;

/// Closes the alarms whose requirement, limit or subject no longer exists, or whose requirement's period has ended.
/// `until` is the time of the calendar.
pub(super) fn close(
    plan: &Plan,
    requirements: &[Context<'_>],
    watch: &Watch,
    until: Timestamp,
) -> Vec<Transition> {
    let mut transitions = Vec::new();
    for (topic, _) in watch.standings.iter().filter(|(_, standing)| standing.is_open) {
        if topic.cause == AlarmCause::Belief && plan.belief.is_some() {
            continue;
        }
        let value = match requirements.iter().find(|context| context.asked.id == topic.requirement) {
            Some(context) if context.is_watched() && exists(context, topic) => continue,
            Some(context) => first_of_channels(context, topic),
            None => None,
        };
        transitions.push(Transition::Close(topic.clone(), Closing { until, value }));
    }
    transitions
}

fn exists(context: &Context<'_>, topic: &Topic) -> bool {
    let Context { plan, asked, courses, .. } = *context;
    let is_subject = courses.subjects.iter().any(|subject| stands_for(plan, subject, &topic.subject));
    match topic.cause {
        AlarmCause::Above => is_subject && context.limits().map_or(asked.max, |limits| limits.max).is_some(),
        AlarmCause::Below => is_subject && context.limits().map_or(asked.min, |limits| limits.min).is_some(),
        AlarmCause::NoData | AlarmCause::Overload | AlarmCause::InstrumentsFail => is_subject,
        AlarmCause::AllowanceUsedUp => {
            is_subject && asked.allow.iter().any(|allowance| allowance.in_total.is_some())
        }
        AlarmCause::MeanKineticTemperature => {
            let has_window = asked.allow.iter().any(|allowance| allowance.kinetic.is_some());
            is_subject && (asked.max_mkt.is_some() || has_window)
        }
        AlarmCause::Belief => false,
        AlarmCause::Disagrees => courses.peers.contains(&topic.subject),
    }
}

/// Returns whether `subject` is the one with this name. After an edit, the channels of an instrument are unknown until
/// it has been read, and it stands for them.
fn stands_for(plan: &Plan, subject: &SubjectCourse, name: &str) -> bool {
    subject.name == name || (subject.latest.is_none() && plan.is_part_of(name, &subject.name))
}

/// Returns the value that has ended an instrument's silence, if its channels have just taken its place.
fn first_of_channels(context: &Context<'_>, topic: &Topic) -> Option<f64> {
    let subjects = &context.courses.subjects;
    let is_still_subject = subjects.iter().any(|one| one.name == topic.subject);
    if topic.cause != AlarmCause::NoData || is_still_subject {
        return None;
    }
    let channels = subjects.iter().filter(|one| context.plan.is_part_of(&one.name, &topic.subject));
    let latest = channels.filter_map(|one| one.latest).max_by_key(|latest| latest.time)?;
    Some(context.as_written(latest.value))
}
