//! Manifests for many sites.

use inquisitor_manifest::Diagnostic;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::inquiries::Outcome;

/// A manifest with `sites`, which stands for one watch at each of those sites.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TemplateSummary {
    /// The manifest's id.
    pub id: String,
    /// The selector of its sites. The label `site` has a site's name.
    #[schema(example = "region=north")]
    pub selector: String,
    /// The names of the sites that it selects now.
    pub sites: Vec<String>,
}

/// The templates of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Templates {
    /// Sorted by id.
    pub items: Vec<TemplateSummary>,
}

/// What applying templates to sites has done, or would do.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AppliedTemplates {
    /// One item for each template and site.
    pub watches: Vec<AppliedWatch>,
    /// What the caller may not expect, such as a watch that goes on although its site is no longer selected.
    pub notes: Vec<String>,
    /// The warnings about the manifest.
    pub warnings: Vec<Diagnostic>,
}

/// What applying a template has done at one site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AppliedWatch {
    /// The name of the site.
    pub site: String,
    /// The manifest id of the site's watch.
    pub watch: String,
    /// What has happened to that watch; `null` after an error.
    pub outcome: Option<Outcome>,
    /// The settings that have changed.
    pub changes: Vec<String>,
    /// Why the watch is not what the template says.
    pub error: Option<String>,
}
