//! Gives an account to each person for whom the OpenID provider vouches.

use inquisitor_journal::{AttemptStore as _, Command};
use inquisitor_policy::KeyRecord;
use inquisitor_values::{DataFormat, Digest, TenantName, TimeSpan, Timestamp};

use super::sessions::{self, Visit};
use super::{Reauthenticated, SIGN_IN, commit_own};
use crate::error::{AppError, Result};
use crate::gate::person::home;
use crate::gate::{Credential, Gate, Principal, SentCredentials, Slot, hash_secret, still_good};
use crate::obstacle::Obstacles;
use crate::provider::{Identity, Provider};
use crate::saved::Account;
use crate::secret::draw_secret;

/// How far the provider's clock may lag behind when it says at which time a person has signed in.
const CLOCKS_DIFFER: TimeSpan = TimeSpan::from_secs(5);

fn refused(detail: impl Into<String>) -> AppError {
    AppError::forbidden(detail, Obstacles::default())
}

/// Returns the provider, or an error if the host has none.
pub fn provider(gate: &Gate) -> Result<&Provider> {
    gate.provider
        .as_ref()
        .ok_or_else(|| AppError::not_found("this host has no single sign-on; set OIDC_ISSUER"))
}

fn key_id(provider: &Provider, identity: &Identity, tenant: Option<&TenantName>) -> String {
    let digest =
        Digest::of(serde_json::json!([provider.config.issuer, identity.subject, tenant]).to_string());
    format!("sso-{}", &digest[..32])
}

/// Returns the person's record with the role that the person's groups give now. Stores the record if it is new.
async fn person(gate: &Gate, identity: &Identity, request: &str) -> Result<KeyRecord> {
    let provider = provider(gate)?;
    let Some(grant) = provider.config.roles.grant(&identity.groups) else {
        gate.count_stranger();
        return Err(refused(format!(
            "{} is in no group that has a role here; ask your administrator to add one to OIDC_ROLES",
            identity.name
        )));
    };
    let now = Timestamp::now();
    let person = KeyRecord {
        id: key_id(provider, identity, grant.tenant.as_ref()),
        name: identity.name.clone(),
        secret_hash: hash_secret(&draw_secret()),
        role: grant.role,
        tenant: grant.tenant,
        created: now,
        expires: None,
        revoked: None,
        push_to: None,
        watches: grant.watches,
    };
    if gate.conductor.registry().key(&person.id).is_none() {
        gate.conductor.use_format(DataFormat::V10).await?;
        gate.propose(Command::save(home(person.tenant.as_ref()), &person.id, &Account::Provider)).await?;
        let create = Command::CreateKey { key: Box::new(person.clone()), at: now };
        let created = commit_own(gate, &person, SIGN_IN, request, create).await;
        gate.conductor.linearize().await?;
        // Another request of the same person may have been first.
        if gate.conductor.registry().key(&person.id).is_none() {
            created?;
        }
    }
    if !gate.conductor.registry().key(&person.id).is_some_and(|stored| still_good(stored, now)) {
        return Err(refused(format!("an administrator has revoked the access of {}", person.name)));
    }
    Ok(person)
}

/// Signs in a person who has come back from the provider, and returns the value of the session's cookie.
pub async fn sign_in(gate: &Gate, identity: &Identity, visit: &Visit<'_>) -> Result<String> {
    let person = person(gate, identity, visit.request).await?;
    let KeyRecord { id, name, role, watches, .. } = person.clone();
    gate.propose(Command::UpdateKey { id, name, role, watches, at: Timestamp::now() }).await?;
    sessions::begin(gate, &person, visit).await
}

/// Checks that the provider has asked the person who is signed in here for their credentials, at or after `since`.
pub fn reauthenticate(
    gate: &Gate,
    principal: &Principal,
    identity: &Identity,
    since: Timestamp,
) -> Result<Reauthenticated> {
    let key = key_id(provider(gate)?, identity, principal.sees());
    if key != principal.key {
        return Err(refused(format!(
            "{} has signed in at the provider, but is not signed in here",
            identity.name
        )));
    }
    if identity.authenticated.is_none_or(|at| at + CLOCKS_DIFFER < since) {
        return Err(refused(
            "the provider has not confirmed a new sign-in; it must support `max_age`, and its clock must be right",
        ));
    }
    Ok(Reauthenticated { key })
}

/// Like [`Gate::enter`], but also admits a bearer token of the provider. The token's own
/// groups give its role.
pub async fn enter(
    gate: &Gate,
    credentials: SentCredentials<'_>,
    request: &str,
) -> Result<(Principal, Slot)> {
    if let (Some(provider), SentCredentials::Key(token)) = (&gate.provider, &credentials)
        && Provider::may_be_token(token)
    {
        return match Box::pin(provider.bearer(token)).await {
            Ok(identity) => {
                let person = Box::pin(person(gate, &identity, request)).await?;
                gate.admit(Principal::of(&person, Credential::Token(identity.expires), request))
            }
            // `API_KEY` may look like a token.
            Err(error) => gate.enter(credentials, request).map_err(|_| error),
        };
    }
    gate.enter(credentials, request)
}
