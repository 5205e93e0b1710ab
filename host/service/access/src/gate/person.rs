//! The session cookie of a person. It holds a tenant and a random token, and the cluster stores the session under the
//! token's hash. So a session can be listed and ended, and it outlives a change of `API_KEY`.

use inquisitor_conductor::Conductor;
use inquisitor_policy::default_tenant_name;
use inquisitor_values::{TenantName, Timestamp};

use super::key::{hash_secret, still_good};
use super::principal::{Credential, Principal};
use crate::saved::Session;
use crate::secret::draw_secret;

const PREFIX: &str = "person.";

/// Returns the tenant in which the account and the sessions of a person are saved.
pub fn home(tenant: Option<&TenantName>) -> &TenantName {
    tenant.unwrap_or(default_tenant_name())
}

/// Returns the value of a new cookie, and the name under which its session must be saved.
pub(crate) fn draw_cookie(home: &TenantName) -> (String, String) {
    let token = draw_secret();
    (format!("{PREFIX}{home}.{token}"), hash_secret(&token))
}

/// Returns the person whose valid cookie this is.
pub(super) fn authenticate(conductor: &Conductor, cookie: &str, request: &str) -> Option<Principal> {
    let (home, token) = cookie.strip_prefix(PREFIX)?.split_once('.')?;
    let name = hash_secret(token);
    let session = open_session(conductor, &TenantName::new(home), &name)?;
    let registry = conductor.registry();
    let record = registry.key(&session.key).filter(|record| still_good(record, Timestamp::now()))?;
    Some(Principal::of(record, Credential::Session(name), request))
}

pub(super) fn open_session(conductor: &Conductor, home: &TenantName, name: &str) -> Option<Session> {
    conductor.saved::<Session>(home, name).ok()?.filter(|session| Timestamp::now() < session.expires)
}
