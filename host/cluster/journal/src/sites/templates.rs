//! The manifests that many sites run, and how far each site has got them.

use inquisitor_values::Digest;
use serde::{Deserialize, Serialize};

use crate::saved::{Savable, SavedKind};

/// A manifest for many sites. It is saved under its id. Its text may have passwords, so it is stored like a secret.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedTemplate {
    /// The manifest.
    pub text: String,
    /// A random number that changes with the text.
    pub revision: u64,
}

/// The last attempt to apply a template to a site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TemplateState {
    /// The digest of the template's revision, and of the site's labels and values.
    pub inputs: Digest,
    /// Why the site's watch is not what the template says.
    pub failure: Option<String>,
    /// Whether the failure may pass by itself.
    pub is_temporary: bool,
}

impl TemplateState {
    /// Returns the name under which the state is saved.
    pub fn name(site: &str, template: &str) -> String {
        format!("{site}/{template}")
    }

    /// Reverses [`Self::name`].
    pub fn site_and_template(name: &str) -> (&str, &str) {
        name.split_once('/').unwrap_or((name, ""))
    }
}

impl Savable for SavedTemplate {
    const KIND: SavedKind = SavedKind::Template;
}

impl Savable for TemplateState {
    const KIND: SavedKind = SavedKind::TemplateState;
}
