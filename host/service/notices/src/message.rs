//! Formats alarms as plain text for people. The subject line alone is enough to act on. This module does no
//! I/O.

use std::collections::HashSet;

use inquisitor_journal::lineage::Notice;
use inquisitor_model::alarm::RenewalCause;
use inquisitor_report::printable;
use inquisitor_values::Timestamp;

use crate::alarms::{Group, Item};
use crate::bulletins::{Bulletin, Urgency};

/// The maximum number of sensors that a message's subject line names after its headline.
const MAX_OTHERS: usize = 5;
/// The maximum number of alarms that a message's text describes.
const MAX_DESCRIBED: usize = 20;

pub(super) struct Message {
    /// The subject, as a single line.
    pub(super) subject: String,
    pub(super) text: String,
    pub(super) link: String,
    pub(super) status: Status,
}

#[derive(Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub(super) enum Status {
    Open,
    Closed,
    /// The message can wait until the person next looks.
    Note,
    Test,
}

impl Status {
    fn of_bulletin(bulletin: &Bulletin) -> Self {
        match bulletin.urgency {
            _ if bulletin.is_over => Self::Closed,
            Urgency::Critical => Self::Open,
            Urgency::Warning | Urgency::Note => Self::Note,
        }
    }
}

impl Message {
    pub(super) fn test(by: &str, pages: &str) -> Self {
        let text = format!(
            "This test was sent with the key “{}”. Notices of alarms will reach you in the same way.\n{pages}/",
            printable(by)
        );
        Self {
            subject: "Test from Inquisitor".to_owned(),
            text,
            link: format!("{pages}/"),
            status: Status::Test,
        }
    }

    /// Builds one message about one or more bulletins, with the most urgent first.
    pub(super) fn of_bulletins(bulletins: &[Bulletin], pages: &str) -> Self {
        let mut bulletins = Vec::from_iter(bulletins);
        bulletins.sort_by_key(|one| Status::of_bulletin(one) != Status::Open);
        let first = bulletins[0];
        let subject = match bulletins.len() {
            1 => first.subject.clone(),
            count => format!("{}; and {} more", first.subject, count - 1),
        };
        let link = format!("{pages}/");
        let mut paragraphs = Vec::from_iter(bulletins.iter().take(MAX_DESCRIBED).map(|one| one.paragraph()));
        paragraphs.push(link.clone());
        Self { subject, text: paragraphs.join("\n\n"), link, status: Status::of_bulletin(first) }
    }

    /// Builds one message about one or more alarms. The alarms of an outage share one paragraph.
    pub(super) fn of(items: &[Item], pages: &str, now: Timestamp) -> Self {
        let items = by_urgency(items);
        let groups = Group::all(&items);
        let first = items[0];
        let group_of = |item: &Item| {
            groups.iter().find(|group| group.items.iter().any(|own| own.alarm().id == item.alarm().id))
        };
        let mut text = Vec::new();
        let mut link = first.page(pages);
        for item in &items {
            match group_of(item).filter(|group| !group.is_single()) {
                None => text.push(item.paragraph(pages, now)),
                Some(group) if group.items[0].alarm().id == item.alarm().id => {
                    text.push(group.paragraph(pages, now));
                    link = group.page(pages);
                }
                Some(_) => {}
            }
        }
        if text.len() > 1 {
            link = format!("{pages}/alarms");
            text.truncate(MAX_DESCRIBED);
            text.push(format!("All {} alarms: {link}", items.len()));
        }
        let prefix = match (first.renewal(), first.notices.first()) {
            (Some(RenewalCause::PassedBound(..) | RenewalCause::Worsened(_)), _) => "Worse: ",
            (Some(_), _) | (None, Some(Notice::Opened)) if first.is_escalated => "Not acknowledged: ",
            _ if first.outlasted.is_some() => "Still silent: ",
            (Some(RenewalCause::NewExcursion), _) => "Again: ",
            (Some(RenewalCause::Expired), _) => "Still open: ",
            (None, Some(Notice::Reminder)) => "Reminder: ",
            _ => "",
        };
        let status = if first.is_bad_news() {
            Status::Open
        } else if first.ends_out_of_limits() {
            Status::Note
        } else {
            Status::Closed
        };
        let subject = subject(&items, group_of(first), now);
        Self { subject: format!("{prefix}{subject}"), text: text.join("\n\n"), link, status }
    }
}

/// Alarms that report a problem come first, starting with those that are open and new.
pub(super) fn by_urgency(items: &[Item]) -> Vec<&Item> {
    let mut items = Vec::from_iter(items);
    items.sort_by_key(|item| {
        (
            !item.is_bad_news(),
            // The names in an outage must not push an excursion out of a short message.
            item.membership.is_some() && !item.ends_out_of_limits(),
            !item.is_open(),
            !item.ends_out_of_limits(),
            item.renewal().is_none() && item.notices.first() != Some(&Notice::Opened),
            item.notices.first(),
            !item.alarm().incident.topic.cause.is_breach(),
        )
    });
    items
}

/// `group` is that of the first item.
fn subject(items: &[&Item], group: Option<&Group<'_>>, now: Timestamp) -> String {
    let first = items[0];
    let alike = Vec::from_iter(items.iter().filter(|item| item.is_bad_news() == first.is_bad_news()));
    let in_headline = group.map_or(&items[..1], |group| &group.items);
    let mut seen: HashSet<String> = in_headline.iter().map(|item| item.name()).collect();
    let mut others =
        Vec::from_iter(alike.iter().map(|item| item.name()).filter(|name| seen.insert(name.clone())));
    if others.len() > MAX_OTHERS {
        let more = others.split_off(MAX_OTHERS).len();
        others.push(format!("and {more} more"));
    }
    // A name has a comma between the watch and the sensor.
    let also = if others.is_empty() { String::new() } else { format!("; also {}", others.join("; ")) };
    match group {
        Some(group) => format!("{}{also}", group.headline(now)),
        None if alike.len() == 1 => first.headline(now),
        None => {
            // "Ended" reads as an all-clear.
            let ended = if first.is_bad_news() || first.ends_out_of_limits() { "" } else { " ended" };
            format!("{} alarms{ended}. {}{also}", alike.len(), first.headline(now))
        }
    }
}
