//! The layouts of files that a tenant keeps on the host.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The layouts that a tenant has saved. Those that come with the host are not listed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SavedLayouts {
    /// The layouts, ordered by name. Each has the fields of a layout's file.
    #[schema(value_type = Vec<Object>)]
    pub items: Vec<serde_json::Value>,
}
