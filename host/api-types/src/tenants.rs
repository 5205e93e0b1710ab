//! Tenants.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::policy::Policy;
use crate::time::Rfc3339;

/// Somebody who shares the host with others and sees nothing of them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Tenant {
    /// Name.
    #[schema(example = "acme")]
    pub name: String,
    /// What it is for.
    pub description: String,
    /// What it may do.
    pub policy: Policy,
    /// When it was created (RFC 3339).
    #[schema(value_type = String)]
    pub created: Rfc3339,
    /// What it has stored; measured each minute.
    #[serde(default)]
    pub stored: Stored,
}

/// The parameters of the list.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ListQuery {
    /// Tenants on a page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub limit: Option<usize>,
    /// Where to go on: `next` of the page before.
    pub cursor: Option<String>,
}

/// A tenant to be created.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTenant {
    /// Name: lower-case letters, digits and hyphens, with a letter or digit at both ends.
    #[schema(example = "acme", max_length = 63, pattern = "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$")]
    pub name: String,
    /// What it is for.
    #[serde(default)]
    #[schema(max_length = 1000)]
    pub description: String,
    /// What it may do. If left out, the default policy.
    #[serde(default)]
    pub policy: Policy,
}

/// What replaces a tenant's description and policy.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TenantChange {
    /// What it is for.
    #[serde(default)]
    #[schema(max_length = 1000)]
    pub description: String,
    /// What it may do. If left out, the default policy.
    #[serde(default)]
    pub policy: Policy,
}

/// What a tenant has stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
pub struct Stored {
    /// Inquiries that are kept, ended or not.
    pub inquiries: u64,
    /// Bytes of these inquiries with their manifests, files that came with them, pushed rows, readings and reports; also of
    /// uploaded plugins. Data that several inquiries share count for each.
    pub bytes: u64,
}
