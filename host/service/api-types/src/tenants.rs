//! Tenants.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::policy::Policy;
use crate::time::Rfc3339;

/// A tenant. Tenants share a host but cannot see each other's data.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Tenant {
    /// Name.
    #[schema(example = "acme")]
    pub name: String,
    /// A description of the tenant's purpose.
    pub description: String,
    /// The policy, which decides what the tenant may do.
    pub policy: Policy,
    /// When it was created (RFC 3339).
    #[schema(value_type = String)]
    pub created: Rfc3339,
    /// The tenant's storage usage, which is measured every minute.
    #[serde(default)]
    pub stored: Stored,
}

/// The query parameters for listing tenants.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ListQuery {
    /// Maximum number of tenants on the page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub limit: Option<usize>,
    /// The `next` value of the previous page.
    pub cursor: Option<String>,
}

/// A tenant to be created.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTenant {
    /// Name: lower-case letters, digits and hyphens, with a letter or digit at both ends.
    #[schema(example = "acme", max_length = 63, pattern = "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$")]
    pub name: String,
    /// A description of the tenant's purpose.
    #[serde(default)]
    #[schema(max_length = 1000)]
    pub description: String,
    /// The policy, which decides what the tenant may do. If it is left out, the tenant gets the default
    /// policy.
    #[serde(default)]
    pub policy: Policy,
}

/// A new description and policy for a tenant, which replace the current ones.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TenantChange {
    /// A description of the tenant's purpose.
    #[serde(default)]
    #[schema(max_length = 1000)]
    pub description: String,
    /// The policy, which decides what the tenant may do. If it is left out, the tenant gets the default
    /// policy.
    #[serde(default)]
    pub policy: Policy,
}

/// A tenant's storage usage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
pub struct Stored {
    /// Inquiries that are kept, ended or not.
    pub inquiries: u64,
    /// Total bytes of the stored inquiries and the uploaded plugins. An inquiry's size includes its manifest,
    /// the files sent with it, pushed rows, readings and reports. Data that several inquiries share are
    /// counted once for each inquiry.
    pub bytes: u64,
}
