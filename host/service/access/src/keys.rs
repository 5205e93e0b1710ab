//! Finds, creates, changes and revokes keys.

use std::collections::{BTreeSet, HashMap};

use inquisitor_api_types::keys::{CreatedKey, Key, NewKey};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_journal::Command;
use inquisitor_journal::saved::{Saved, SavedKind};
use inquisitor_policy::{DEFAULT_TENANT, KeyRecord, Role};
use inquisitor_values::{LabelSelector, TenantName, TimeSpan, Timestamp};

use crate::by_labels::BY_LABELS;
use crate::error::{AppError, Result};
use crate::gate::person::home;
use crate::gate::{Action, Gate, Permit, Principal, hash_secret, still_good, still_holds};
use crate::saved::{Account, Invitation, KeyCreator};
use crate::secret::draw_secret;

/// The maximum number of characters in the name of a key.
const MAX_NAME: usize = 100;
/// The maximum number of watches to which a role can be limited.
const MAX_WATCHES: usize = 100;
/// The maximum number of keys for one tenant, so that one tenant cannot use up the host's total limit on
/// keys.
const MAX_OF_TENANT: usize = 25_000;

/// The maximum number of characters in `push_to`. It equals the maximum length of a manifest id.
const MAX_MANIFEST_ID: usize = 256;

/// Checks that the principal may create the key, and returns the permit and the key's record. The record has
/// no secret yet.
pub(crate) async fn permitted(
    gate: &Gate,
    principal: &Principal,
    new: NewKey,
) -> Result<(Permit, KeyRecord)> {
    // A manifest id is unique only within a tenant, so a key that names a manifest always needs a tenant.
    if new.all_tenants && (new.tenant.is_some() || new.push_to.is_some() || !new.watches.is_empty()) {
        return Err(AppError::invalid(
            "a key for `all_tenants` cannot have `tenant`, `push_to` or `watches`",
        ));
    }
    let tenant = match new.tenant {
        Some(named) => Some(TenantName::from(named)),
        None if new.all_tenants => None,
        None => Some(principal.tenant.clone().unwrap_or_else(|| DEFAULT_TENANT.into())),
    };
    if let Some(tenant) = &tenant {
        principal.tenant(&gate.conductor.registry(), tenant)?;
    }
    let id = uuid::Uuid::now_v7().to_string();
    let permit = gate.permit(principal, Action::KeyManage, &id, tenant.as_ref()).await?;
    if tenant.is_some()
        && gate.conductor.registry().keys().filter(|key| key.tenant == tenant).count() >= MAX_OF_TENANT
    {
        let detail = format!("a tenant has {MAX_OF_TENANT} keys at most, revoked ones among them");
        return Err(AppError::LimitReached { detail, retry_after_seconds: None });
    }
    let created = Timestamp::now();
    let name = checked_name(&new.name)?;
    let role = checked_role(new.role, new.push_to.is_some())?;
    if new.push_to.is_some() && !new.watches.is_empty() {
        return Err(AppError::invalid("a key with `push_to` has its manifest already; leave `watches` out"));
    }
    let push_to = new.push_to.map(|id| checked_manifest_id("push_to", id)).transpose()?;
    let watches = checked_watches(role, new.watches)?;
    let expires = new.expires.as_deref().map(|expires| checked_expiry(expires, created)).transpose()?;
    Ok((
        permit,
        KeyRecord {
            id,
            name,
            secret_hash: String::new(),
            role,
            tenant,
            created,
            expires,
            revoked: None,
            push_to,
            watches,
        },
    ))
}

/// Creates a key. The returned value holds the only copy of the key's secret.
pub async fn create(gate: &Gate, principal: &Principal, new: NewKey) -> Result<CreatedKey> {
    let (permit, record) = permitted(gate, principal, new).await?;
    // A key that only pushes outlives its creator: it reads nothing, and its gateway must not fall silent.
    let is_revocable = gate.conductor.registry().key(&principal.key).is_some();
    if is_revocable && record.push_to.is_none() {
        let creator = KeyCreator(principal.key.clone());
        gate.propose(Command::save(home(record.tenant.as_ref()), &record.id, &creator)).await?;
    }
    let secret = draw_secret();
    let key = view(&record, record.created);
    let at = record.created;
    gate.commit(
        permit,
        Command::CreateKey { key: Box::new(KeyRecord { secret_hash: hash_secret(&secret), ..record }), at },
    )
    .await?;
    Ok(CreatedKey { secret, key })
}

/// The keys that each key or person has created.
pub struct CreatedKeys {
    by_creator: HashMap<String, Vec<KeyRecord>>,
}

impl CreatedKeys {
    /// Reads the keys that the principal sees. Its own key is left out, so that it does not lock itself out by revoking
    /// another.
    pub fn read(gate: &Gate, principal: &Principal) -> Result<Self> {
        let registry = gate.conductor.registry();
        let mut by_creator: HashMap<String, Vec<KeyRecord>> = HashMap::new();
        for Saved { name, value: KeyCreator(creator), .. } in gate.conductor.all_saved(principal.sees())? {
            if let Some(key) = registry.key(&name)
                && principal.sees_of(key.tenant.as_ref())
                && key.id != principal.key
            {
                by_creator.entry(creator).or_default().push(key.clone());
            }
        }
        Ok(Self { by_creator })
    }

    /// Returns the working keys that were created with this key, directly or through other keys.
    pub fn ending_with(&self, id: &str) -> Vec<&KeyRecord> {
        let now = Timestamp::now();
        let mut ending = Vec::new();
        let mut creators = vec![id];
        while let Some(creator) = creators.pop() {
            for key in self.by_creator.get(creator).into_iter().flatten() {
                creators.push(&key.id);
                if still_good(key, now) {
                    ending.push(key);
                }
            }
        }
        ending
    }
}

/// Like [`revoke_alone`], but also revokes the keys that were created with this one, and returns those. Repeating the call
/// completes one that has failed midway.
pub async fn revoke(gate: &Gate, principal: &Principal, id: String) -> Result<Vec<Key>> {
    if id == principal.key {
        // The principal's own key goes last, because a revoked key can change nothing.
        let revoked = revoke_created(gate, principal, &id).await?;
        revoke_alone(gate, principal, id).await?;
        return Ok(revoked);
    }
    revoke_alone(gate, principal, id.clone()).await?;
    revoke_created(gate, principal, &id).await
}

async fn revoke_created(gate: &Gate, principal: &Principal, creator: &str) -> Result<Vec<Key>> {
    // Another member may have created a key a moment ago.
    gate.conductor.linearize().await?;
    let created = CreatedKeys::read(gate, principal)?;
    let mut revoked = Vec::new();
    for key in created.ending_with(creator) {
        let permit = gate.permit(principal, Action::KeyManage, &key.id, key.tenant.as_ref()).await?;
        let at = Timestamp::now();
        gate.commit(permit, Command::RevokeKey { id: key.id.clone(), at }).await?;
        revoked.push(view(&KeyRecord { revoked: Some(at), ..key.clone() }, at));
    }
    Ok(revoked)
}

/// Revokes a key, or withdraws the invitation that would create it. Either ends the person's other invitations.
pub async fn revoke_alone(gate: &Gate, principal: &Principal, id: String) -> Result<()> {
    let mut open = invitations(gate, principal)?;
    open.retain(|invitation| !invitation.value.renews);
    let Some(invited) = open.iter().map(|invitation| &invitation.value.key).find(|key| key.id == id) else {
        let key = find(gate, principal, &id)?;
        let permit = gate.permit(principal, Action::KeyManage, &key.id, key.tenant.as_ref()).await?;
        return gate.commit(permit, Command::RevokeKey { id, at: Timestamp::now() }).await.map(drop);
    };
    for Saved { tenant, name, value: Invitation { key, .. }, .. } in &open {
        if is_same_person(key, invited) {
            let permit = gate.permit(principal, Action::KeyManage, &key.id, key.tenant.as_ref()).await?;
            gate.commit(permit, Command::discard(SavedKind::Invitation, tenant, name)).await?;
        }
    }
    Ok(())
}

/// Within a tenant, a name stands for one person. Upper and lower case count as the same, as they do for signing in.
fn is_same_person(first: &KeyRecord, second: &KeyRecord) -> bool {
    first.tenant == second.tenant && first.name.to_lowercase() == second.name.to_lowercase()
}

/// Gives a key or a person another role, or other watches.
pub async fn change(
    gate: &Gate,
    principal: &Principal,
    id: &str,
    role: Role,
    watches: BTreeSet<String>,
) -> Result<()> {
    let key = find(gate, principal, id)?;
    let permit = gate.permit(principal, Action::KeyManage, id, key.tenant.as_ref()).await?;
    if key.push_to.is_some() {
        return Err(AppError::conflict("a key that only pushes rows cannot be changed; create another"));
    }
    if key.tenant.is_none() && !watches.is_empty() {
        return Err(AppError::conflict("a role for the whole host cannot be limited to some watches"));
    }
    let watches = checked_watches(role, watches)?;
    let change = Command::UpdateKey { id: key.id, name: key.name, role, watches, at: Timestamp::now() };
    gate.commit(permit, change).await.map(drop)
}

fn checked_watches(role: Role, watches: BTreeSet<String>) -> Result<BTreeSet<String>> {
    if !watches.is_empty() && !role.can_be_limited() {
        return Err(AppError::invalid(format!(
            "the role {} cannot be limited to some watches",
            role.as_str()
        )));
    }
    if watches.len() > MAX_WATCHES {
        return Err(AppError::invalid(format!("a role can be limited to at most {MAX_WATCHES} watches")));
    }
    for selector in watches.iter().filter_map(|entry| entry.strip_prefix(BY_LABELS)) {
        let selector = selector.parse::<LabelSelector>();
        if selector.map_err(|error| AppError::invalid(error.to_string()))?.is_empty() {
            return Err(AppError::invalid("`labels:` needs a selector, such as `labels:region=north`"));
        }
    }
    watches.into_iter().map(|id| checked_manifest_id("watches", id)).collect()
}

/// Returns the trimmed name, or an error if the name is empty, is too long or contains control characters.
pub fn checked_name(name: &str) -> Result<String> {
    let name = name.trim();
    if name.is_empty() || name.chars().count() > MAX_NAME || name.chars().any(char::is_control) {
        let detail = format!("`name` must have 1 to {MAX_NAME} characters on one line");
        return Err(AppError::invalid(detail));
    }
    Ok(name.to_owned())
}

fn checked_role(role: Option<Role>, only_pushes: bool) -> Result<Role> {
    match (role, only_pushes) {
        (Some(role), false) => Ok(role),
        (None | Some(Role::Submitter), true) => Ok(Role::Submitter),
        (Some(role), true) => Err(AppError::invalid(format!(
            "a key with `push_to` only pushes rows, so it cannot have the role {}; leave `role` out",
            role.as_str()
        ))),
        (None, false) => Err(AppError::invalid(
            "missing field `role`; for a key that only pushes rows to one manifest, set `push_to` instead",
        )),
    }
}

fn checked_manifest_id(field: &str, id: String) -> Result<String> {
    if id.trim().is_empty() || id.chars().count() > MAX_MANIFEST_ID || id.chars().any(char::is_control) {
        let detail =
            format!("`{field}` is the `id` of a manifest, in 1 to {MAX_MANIFEST_ID} characters on one line");
        return Err(AppError::invalid(detail));
    }
    Ok(id)
}

fn checked_expiry(text: &str, now: Timestamp) -> Result<Timestamp> {
    let expires: jiff::Timestamp = text.parse().map_err(|_| {
        AppError::invalid("`expires` is no time as in RFC 3339; write it as `2030-01-01T00:00:00Z`")
    })?;
    let expires = Timestamp::from_jiff(expires).ok_or_else(|| {
        AppError::invalid("`expires` is later than the year 2262; leave it out for a key that never does")
    })?;
    if expires <= now {
        return Err(AppError::invalid("`expires` has passed"));
    }
    Ok(expires)
}

/// Returns a warning if a key is in the last tenth of its life, and expires within two weeks.
pub fn expiry_warning(key: &KeyRecord, now: Timestamp) -> Option<String> {
    let expires = key.expires?;
    let notice = (expires.since(key.created) / 10).min(TimeSpan::from_days(14));
    if !still_good(key, now) || expires.since(now) > notice {
        return None;
    }
    let day = expires.to_jiff().strftime("%Y-%m-%d %H:%M UTC");
    Some(format!("the key “{}” expires at {day}; give its user a new one, and revoke {}", key.name, key.id))
}

/// A key as clients see it.
pub fn view(record: &KeyRecord, now: Timestamp) -> Key {
    Key {
        id: record.id.clone(),
        name: record.name.clone(),
        role: record.role,
        tenant: record.tenant.as_deref().map(str::to_owned),
        push_to: record.push_to.clone(),
        watches: record.watches.clone(),
        created: Rfc3339(record.created),
        expires: record.expires.map(Rfc3339),
        revoked: record.revoked.map(Rfc3339),
        works: still_good(record, now),
    }
}

/// The key, if the principal sees it. A principal with a tenant sees only keys of its tenant.
pub fn find(gate: &Gate, principal: &Principal, id: &str) -> Result<KeyRecord> {
    let visible = |key: &&KeyRecord| principal.sees_of(key.tenant.as_ref());
    let key = gate.conductor.registry().key(id).filter(visible).cloned();
    key.ok_or_else(|| {
        AppError::not_found(format!("there is no key {}", id.chars().take(MAX_NAME).collect::<String>()))
    })
}

/// The invitations that can still be accepted. An invitation ends when the key of its inviter is revoked or expires,
/// and when the person joins through another one or is revoked.
pub(crate) fn open_invitations(gate: &Gate) -> Result<Vec<Saved<Invitation>>> {
    let mut all = gate.conductor.all_saved::<Invitation>(None)?;
    let registry = gate.conductor.registry();
    let now = Timestamp::now();
    all.retain(|Saved { value: Invitation { key, access, expires, renews }, .. }| {
        let is_unused = match registry.key(&key.id) {
            Some(person) => *renews && still_good(person, now),
            None => !renews && !registry.keys().any(|other| supersedes(gate, other, key)),
        };
        let inviter_holds = access.key.as_deref().is_some_and(|inviter| still_holds(inviter, &registry, now));
        now < *expires && is_unused && inviter_holds
    });
    Ok(all)
}

/// Returns whether `other` is an account of the invited person that was created or revoked after the invitation.
fn supersedes(gate: &Gate, other: &KeyRecord, invited: &KeyRecord) -> bool {
    let changed = other.revoked.unwrap_or(other.created);
    // A program's key may have any name. If the account cannot be read, the invitation counts as ended.
    let is_person =
        || !matches!(gate.conductor.saved::<Account>(home(other.tenant.as_ref()), &other.id), Ok(None));
    changed >= invited.created && is_same_person(other, invited) && is_person()
}

/// Returns the open invitations that the principal sees.
pub fn invitations(gate: &Gate, principal: &Principal) -> Result<Vec<Saved<Invitation>>> {
    Ok(open_invitations(gate)?
        .into_iter()
        .filter(|one| principal.sees_of(one.value.key.tenant.as_ref()))
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expiry_is_in_the_future_and_of_this_era() {
        assert_eq!(
            checked_expiry("1970-01-01T00:00:02Z", Timestamp::from_nanos(1)).unwrap(),
            Timestamp::from_nanos(2_000_000_000)
        );
        for bad in ["1970-01-01T00:00:00Z", "tomorrow", "9000-01-01T00:00:00Z", ""] {
            assert!(
                matches!(checked_expiry(bad, Timestamp::from_nanos(1)), Err(AppError::Invalid { .. })),
                "{bad}"
            );
        }
    }

    #[test]
    fn a_key_warns_shortly_before_it_expires() {
        let day = |number| Timestamp::EPOCH + TimeSpan::from_days(number);
        let key = KeyRecord {
            id: "k".into(),
            name: "gateway".into(),
            secret_hash: String::new(),
            role: Role::Submitter,
            tenant: None,
            created: day(0),
            expires: Some(day(90)),
            revoked: None,
            push_to: None,
            watches: BTreeSet::new(),
        };
        assert_eq!([80, 82, 91].map(|now| expiry_warning(&key, day(now)).is_some()), [false, true, false]);
        assert_eq!(expiry_warning(&KeyRecord { revoked: Some(day(81)), ..key }, day(82)), None);
    }

    #[test]
    fn names_are_one_line() {
        assert_eq!(checked_name(" ci ").unwrap(), "ci");
        for bad in ["", "  ", "a\nb", &"x".repeat(101)] {
            assert!(checked_name(bad).is_err(), "{bad:?}");
        }
    }
}
