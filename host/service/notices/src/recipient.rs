//! Turns the receivers of a manifest or a tenant into recipients.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inquisitor_conductor::Conductor;
use inquisitor_journal::{Inquiry, JournalError};
use inquisitor_manifest::digest;
use inquisitor_manifest::spec::{Receiver, Target};
use inquisitor_values::{TenantName, TimeSpan, Timestamp};
use serde_json::json;

use crate::route_key::RouteKey;
use crate::saved::NamedReceiver;

/// How long bad news may have reached nobody before the heartbeat stops. A message waits up to a minute for others.
pub(super) const UNREACHED_AFTER: TimeSpan = TimeSpan::from_secs(75);

/// A receiver, or a single address of an e-mail receiver. Each address is its own recipient, so that a wrong
/// address neither blocks nor duplicates the mail to the other addresses.
#[derive(Clone)]
pub struct Recipient {
    pub(super) tenant: TenantName,
    /// The name under which the tenant has saved the receiver.
    pub(crate) name: Option<String>,
    /// A description for people. It contains no secrets.
    pub(crate) label: String,
    /// The key under which the replicated state records the deliveries to this recipient.
    pub(super) key: RouteKey,
    pub(super) receiver: Receiver,
    /// How long an alarm must remain unacknowledged before it escalates to this recipient. See
    /// [`inquisitor_manifest::spec::Route::after`].
    pub(super) after: Option<TimeSpan>,
    /// How much later than usual each notice is sent, because a site's centre tells the same recipient.
    pub(crate) patience: TimeSpan,
    /// Whether the recipient is told of new alarms at present. See [`Self::at`].
    pub(super) is_on_duty: bool,
    pub(super) source: Source,
}

/// Where a recipient's receiver is defined.
#[derive(Clone)]
pub(super) enum Source {
    Manifest(Arc<Inquiry>),
    /// A tenant's named receiver. The field is [`NamedReceiver::origin`].
    Tenant(Option<String>),
    /// A named receiver that cannot be decrypted.
    Locked,
}

impl Recipient {
    /// Returns the recipients of an inquiry's alarms.
    pub fn of_alarms(conductor: &Conductor, inquiry: &Arc<Inquiry>) -> Result<Vec<Self>, JournalError> {
        let tenant = &inquiry.bounds.tenant;
        let mut all = Vec::new();
        for route in inquiry.plan.receivers() {
            let own = match &route.target {
                Target::Inline(receiver) => Self::inline(inquiry, receiver),
                Target::Named { receiver: name } => {
                    let removed = || NamedReceiver::new(Receiver::default(), None);
                    Self::named(tenant, name, conductor.saved(tenant, name)?.unwrap_or_else(removed))
                }
            };
            all.extend(own.into_iter().map(|one| Self { after: route.after, ..one }));
        }
        Ok(all)
    }

    /// Gives each route to one receiver a key of its own, so that a notice on one does not count for another.
    pub(super) fn with_keys_of_routes(mut all: Vec<Self>) -> Vec<Self> {
        // The routes are numbered by their settings, because an edit may reorder the list.
        let settings = |one: &Self| (one.after, json!(one.receiver).to_string());
        let mut routes: BTreeMap<RouteKey, BTreeSet<_>> = BTreeMap::new();
        for one in &all {
            routes.entry(one.key.clone()).or_default().insert(settings(one));
        }
        for one in &mut all {
            let earlier_routes = routes[&one.key].range(..settings(one)).count();
            one.key = one.key.after(earlier_routes);
        }
        all
    }

    /// Applies the hours of duty at the time `now` to the recipients of one watch. If no person is on duty, everybody
    /// is. If only those of an escalation are, they move up to the first place.
    pub(super) fn at(mut all: Vec<Self>, now: Timestamp) -> Vec<Self> {
        let is_on_duty = |one: &Self| one.receiver.hours().is_none_or(|hours| hours.covers(now));
        let people = || all.iter().filter(|one| one.receiver.reaches_people());
        let wait = |one: &Self| one.after.unwrap_or_default();
        let Some(first_on_duty) = people().filter(|one| is_on_duty(one)).map(wait).min() else { return all };
        let saved = first_on_duty - people().map(wait).min().unwrap_or_default();
        for one in &mut all {
            one.is_on_duty = is_on_duty(one);
            if one.receiver.reaches_people() && saved > TimeSpan::ZERO {
                one.after = Some(wait(one) - saved).filter(|after| *after > TimeSpan::ZERO);
            }
        }
        all
    }

    pub(super) fn inline(inquiry: &Arc<Inquiry>, receiver: &Receiver) -> Vec<Self> {
        Self::each(&inquiry.bounds.tenant, None, receiver, &Source::Manifest(inquiry.clone()))
    }

    /// Returns the recipients of a receiver that the tenant has saved under `name`.
    pub fn named(tenant: &TenantName, name: &str, named: NamedReceiver) -> Vec<Self> {
        let source = if named.is_locked { Source::Locked } else { Source::Tenant(named.origin) };
        Self::each(tenant, Some(name), &named.receiver, &source)
    }

    pub(super) fn is_locked(&self) -> bool {
        matches!(self.source, Source::Locked)
    }

    /// A locked receiver may be a person, so a program that gets the same notice does not stand in for it.
    pub(super) fn may_reach_people(&self) -> bool {
        self.receiver.reaches_people() || self.is_locked()
    }

    fn each(tenant: &TenantName, name: Option<&str>, receiver: &Receiver, source: &Source) -> Vec<Self> {
        let one = |at: usize| {
            let receiver = Receiver { to: Vec::from_iter(receiver.to.get(at).cloned()), ..receiver.clone() };
            let key = RouteKey::of_receiver(name, &receiver);
            let label = match (name, source) {
                (Some(name), Source::Locked) => name.to_owned(),
                (Some(name), _) => format!("{name} ({})", in_words(&receiver)),
                (None, _) => in_words(&receiver),
            };
            Self {
                tenant: tenant.clone(),
                name: name.map(str::to_owned),
                label,
                key,
                receiver,
                after: None,
                patience: TimeSpan::ZERO,
                is_on_duty: true,
                source: source.clone(),
            }
        };
        (0..receiver.to.len().max(1)).map(one).collect()
    }

    /// Returns an id that is equal for recipients with the same settings and the same `scope`. Such
    /// recipients share their messages and their retries.
    pub(super) fn queue_name(&self, scope: &str) -> String {
        digest(json!([self.tenant, self.key, self.receiver, scope]).to_string().as_bytes())
    }
}

/// Describes a receiver for display. The description omits the receiver's secrets and the path of its URL.
pub fn in_words(receiver: &Receiver) -> String {
    match receiver.to.as_slice() {
        [] => format!("{} at {}", receiver.kind.in_words(), receiver.authority().unwrap_or_default()),
        to => format!("{} to {}", receiver.kind.in_words(), to.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_manifest::spec::ReceiverKind;

    use super::*;

    /// Returns who is told at this hour of a Thursday, and after how many minutes.
    fn told_at(hour: i64, routes: &[(&str, &str, u64)]) -> Vec<(String, u64)> {
        let recipient = |&(name, duty, minutes): &(&str, &str, u64)| {
            let receiver = Receiver {
                kind: if name == "log" { ReceiverKind::Webhook } else { ReceiverKind::Slack },
                duty: duty.split_terminator(';').map(str::to_owned).collect(),
                time_zone: Some("UTC".to_owned()),
                ..Receiver::default()
            };
            let one = Recipient::named(&"t".into(), name, NamedReceiver::new(receiver, None)).remove(0);
            Recipient { label: name.to_owned(), after: Some(TimeSpan::from_mins(minutes)), ..one }
        };
        let all = Recipient::at(routes.iter().map(recipient).collect(), Timestamp::from_secs(hour * 3600));
        let on_duty = all.into_iter().filter(|one| one.is_on_duty);
        on_duty.map(|one| (one.label, one.after.unwrap_or_default().as_millis() / 60_000)).collect()
    }

    #[test]
    fn each_route_to_a_receiver_has_a_key_of_its_own_in_any_order() {
        let keys = |minutes: [u64; 3]| {
            let route = |minutes| {
                let named = NamedReceiver::new(Receiver::default(), None);
                Recipient {
                    after: Some(TimeSpan::from_mins(minutes)),
                    ..Recipient::named(&"t".into(), "pager", named).remove(0)
                }
            };
            Vec::from_iter(
                Recipient::with_keys_of_routes(minutes.map(route).into()).into_iter().map(|one| one.key),
            )
        };
        let mut ascending = keys([0, 15, 45]);
        assert_eq!(BTreeSet::from_iter(&ascending).len(), 3);
        assert_eq!(keys([0, 20, 60]), ascending, "a new delay makes no new route");
        ascending.reverse();
        assert_eq!(keys([45, 15, 0]), ascending);
    }

    #[test]
    fn an_escalation_moves_up_while_the_first_receiver_is_off_duty() {
        let routes = [("day", "08:00-17:00", 0), ("call", "", 15), ("head", "", 45)];
        assert_eq!(told_at(9, &routes), [("day".into(), 0), ("call".into(), 15), ("head".into(), 45)]);
        assert_eq!(told_at(20, &routes), [("call".into(), 0), ("head".into(), 30)]);
    }

    #[test]
    fn everybody_is_told_in_hours_that_only_a_program_covers() {
        let routes = [("early", "06:00-14:00", 0), ("late", "14:00-22:00", 0), ("log", "", 0)];
        assert_eq!(told_at(15, &routes), [("late".into(), 0), ("log".into(), 0)]);
        assert_eq!(told_at(23, &routes).len(), 3);
    }
}
