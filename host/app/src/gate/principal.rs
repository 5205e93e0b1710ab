//! The sender of a request, the tenants that the sender can see, and the actions that the sender's role
//! allows.

use inquisitor_conductor::Registry;
use inquisitor_policy::{Access, Role, Tenant};
use inquisitor_values::Timestamp;

use super::action::Action;
use crate::error::{AppError, Result};

/// The maximum length in bytes of a resource name or a reason in a recorded access decision. Longer text is
/// truncated.
const MAX_TEXT: usize = 512;

/// The sender of a request: the holder of a valid key, or any client if the host requires no key.
#[derive(Debug, Clone, serde::Serialize, serde::Deserialize)]
pub struct Principal {
    /// Id of the key: `bootstrap` for `API_KEY`, `local` if the host asks for no key.
    pub key: String,
    /// The key's role.
    pub role: Role,
    /// The key's tenant; `None` if the key is not limited to one tenant.
    pub tenant: Option<String>,
    /// If the key may only push rows to one manifest of its tenant, the id of that manifest.
    pub push_to: Option<String>,
    /// The id of the request, for the ledger.
    pub request: String,
}

impl Principal {
    /// Returns the only tenant that this principal can see, or `None` if it can see all tenants.
    pub fn sees(&self) -> Option<&str> {
        self.tenant.as_deref()
    }

    /// Returns whether this principal can see the resources of this tenant. If it cannot, responses must
    /// treat those resources as nonexistent.
    pub(crate) fn sees_tenant(&self, tenant: &str) -> bool {
        self.sees_of(Some(tenant))
    }

    /// Returns whether this principal can see the resources of `tenant`. `None` means resources that belong
    /// to no tenant.
    pub fn sees_of(&self, tenant: Option<&str>) -> bool {
        self.tenant.is_none() || self.tenant.as_deref() == tenant
    }

    /// Returns whether this principal can see the inquiries of this manifest. If it cannot, responses must
    /// treat those inquiries as nonexistent.
    pub(crate) fn sees_manifest(&self, tenant: &str, manifest_id: &str) -> bool {
        self.sees_tenant(tenant) && self.push_to.as_deref().is_none_or(|own| own == manifest_id)
    }

    /// Returns the tenant with this name. If the principal cannot see the tenant, the error is the same as
    /// for a tenant that does not exist.
    pub fn tenant<'r>(&self, registry: &'r Registry, name: &str) -> Result<&'r Tenant> {
        if self.sees_tenant(name) { find_tenant(registry, name) } else { Err(no_tenant(name)) }
    }

    /// Returns whether this principal may perform `action` on the resources that it can see. A refusal is not
    /// recorded in the ledger, so use this only to decide which actions to offer to the user.
    pub fn may(&self, action: Action) -> bool {
        self.allowed(action, self.sees()).is_ok()
    }

    /// Checks that the principal's role and tenant allow the action. The error gives the reason for a
    /// refusal.
    pub(super) fn allowed(&self, action: Action, tenant: Option<&str>) -> Result<(), String> {
        if let Some(manifest) = &self.push_to
            && action != Action::InquiryPush
        {
            return Err(only_pushes(manifest));
        }
        if !action.roles().contains(&self.role) {
            return Err(format!(
                "{} takes a key of the role {}, and this one's is {}",
                action.name(),
                action.roles().iter().map(|role| role.as_str()).collect::<Vec<_>>().join(", "),
                self.role.as_str()
            ));
        }
        let Some(own) = self.tenant.as_deref() else { return Ok(()) };
        if action.above_tenants() {
            return Err(format!("{} takes a key above tenants, and this one is of `{own}`", action.name()));
        }
        match tenant {
            Some(tenant) if tenant != own => {
                Err(format!("this key is of `{own}` and does nothing for other tenants"))
            }
            None if action.changes() => Err(format!(
                "what belongs to everybody takes a key above tenants, and this one is of `{own}`"
            )),
            _ => Ok(()),
        }
    }

    pub(super) fn decision(
        &self,
        action: &str,
        resource: &str,
        tenant: Option<&str>,
        reason: Option<&str>,
    ) -> Access {
        Access {
            action: action.to_owned(),
            resource: cut(resource),
            tenant: tenant.map(cut),
            key: Some(self.key.clone()),
            role: Some(self.role),
            request: self.request.clone(),
            allowed: reason.is_none(),
            reason: reason.map(cut),
            count: 1,
            at: Timestamp::now(),
        }
    }
}

/// Returns the message for refusing a key that may only push rows to this manifest.
pub(super) fn only_pushes(manifest: &str) -> String {
    format!("this key may only push rows to the manifest `{manifest}`")
}

/// The tenant, or [`AppError::NotFound`].
pub(crate) fn find_tenant<'a>(registry: &'a Registry, tenant: &str) -> Result<&'a Tenant> {
    registry.tenant(tenant).ok_or_else(|| no_tenant(tenant))
}

/// The error for a tenant that is missing, or that the principal does not see.
pub fn no_tenant(name: &str) -> AppError {
    AppError::not_found(format!("there is no tenant `{}`", cut(name)))
}

/// Truncates a text to at most [`MAX_TEXT`] bytes, at a character boundary.
fn cut(text: &str) -> String {
    text[..text.floor_char_boundary(MAX_TEXT)].to_owned()
}
