//! Signs people in with a password, and lets them choose one.

use inquisitor_journal::Command;
use inquisitor_policy::KeyRecord;
use inquisitor_values::Timestamp;

use super::sessions::{self, Visit};
use super::{Reauthenticated, SET_PASSWORD, SIGN_IN, account, commit_own};
use crate::error::{AppError, Result};
use crate::gate::person::home;
use crate::gate::{Credential, Principal, still_good};
use crate::obstacle::Obstacles;
use crate::queries::keys;
use crate::saved::Account;
use crate::state::App;

/// Returns the people with this name who may sign in with a password, each with its hash. Upper and lower case count as
/// the same.
fn named(app: &App, name: &str) -> Result<Vec<(KeyRecord, String)>> {
    let name = name.trim().to_lowercase();
    let registry = app.conductor.registry();
    let mut found = Vec::new();
    for record in
        registry.keys().filter(|one| one.name.to_lowercase() == name && still_good(one, Timestamp::now()))
    {
        if let Some(Account::Password(hash)) = account(app, &record.id)? {
            found.push((record.clone(), hash));
        }
    }
    Ok(found)
}

/// Returns an error if another person of the tenant signs in with this name. A signature must name one person.
pub(super) fn check_name_is_free(app: &App, person: &KeyRecord) -> Result<()> {
    if named(app, &person.name)?
        .iter()
        .any(|(other, _)| other.tenant == person.tenant && other.id != person.id)
    {
        return Err(AppError::conflict(format!(
            "another person is called “{}”; an invitation with a fuller name tells them apart",
            person.name
        )));
    }
    Ok(())
}

/// Returns the one of the `candidates` whose password this is. A failure is recorded.
async fn identify(
    app: &App,
    name: &str,
    password: &str,
    mut candidates: Vec<(KeyRecord, String)>,
    request: &str,
) -> Result<Option<KeyRecord>> {
    let hashes = candidates.iter().map(|(_, hash)| hash.clone()).collect();
    if let Some(position) = app.passwords.find(name.trim(), password, hashes).await? {
        return Ok(Some(candidates.swap_remove(position).0));
    }
    if candidates.is_empty() {
        app.gate.count_stranger();
    }
    for (person, _) in candidates {
        let principal = Principal::of(&person, Credential::Key, request);
        let refusal =
            principal.decision(SIGN_IN, &person.id, person.tenant.as_deref(), Some("wrong password"));
        app.gate.refuse_person(refusal).await;
    }
    Ok(None)
}

/// Signs a person in, and returns the value of the session's cookie.
pub async fn sign_in(app: &App, name: &str, password: &str, visit: &Visit<'_>) -> Result<String> {
    match identify(app, name, password, named(app, name)?, visit.request).await? {
        Some(person) => sessions::begin(app, &person, visit).await,
        None => Err(AppError::forbidden("the name or the password is wrong", Obstacles::default())),
    }
}

/// Checks the password of a person who is signed in.
pub async fn reauthenticate(app: &App, principal: &Principal, password: &str) -> Result<Reauthenticated> {
    let person = keys::find(&app.conductor.registry(), principal, &principal.key)?;
    let Some(Account::Password(hash)) = account(app, &person.id)? else {
        return Err(AppError::conflict("this account has no password"));
    };
    match identify(app, &person.name, password, vec![(person.clone(), hash)], &principal.request).await? {
        Some(person) => Ok(Reauthenticated { key: person.id }),
        None => Err(AppError::forbidden("the password is wrong", Obstacles::default())),
    }
}

/// Sets the password of a person who is signed in, and ends the person's other sessions. `present` is ignored if the
/// person has no password yet.
pub async fn change(app: &App, principal: &Principal, present: &str, new: &str) -> Result<()> {
    let person = keys::find(&app.conductor.registry(), principal, &principal.key)?;
    match account(app, &person.id)? {
        Some(Account::Provider) => {
            return Err(AppError::conflict("your password is kept by your organisation"));
        }
        Some(Account::Password(_)) => drop(reauthenticate(app, principal, present).await?),
        Some(Account::WithoutPassword) | None => check_name_is_free(app, &person)?,
    }
    let account = Account::Password(app.passwords.hash(new).await?);
    store(app, &person, &account, &principal.request).await?;
    let own = if let Credential::Session(name) = &principal.credential { Some(name.as_str()) } else { None };
    sessions::end_others(app, &person, own).await
}

pub(super) async fn store(app: &App, person: &KeyRecord, account: &Account, request: &str) -> Result<()> {
    let change = Command::save(home(person.tenant.as_deref()), &person.id, account);
    commit_own(app, person, SET_PASSWORD, request, change).await
}
