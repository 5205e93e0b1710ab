//! Reads every file of the directory, and checks those that need it. Blocking.

use std::collections::BTreeMap;
use std::path::Path;

use inquisitor_conductor::Registry;

use super::check::{Checked, check};
use super::files::{self, Content};
use crate::app::App;

pub(super) struct Found {
    pub(super) names: files::Names,
    pub(super) checks: BTreeMap<String, Checked>,
    /// For each text that was not known before, whether it was valid.
    pub(super) validations: Vec<bool>,
}

/// Read every file. Check it again if its text or the registry has changed, or if it was unusable: its plugin may be there
/// by now.
///
/// # Errors
/// If the directory cannot be read; a sentence for people.
pub(super) fn read(
    directory: &Path,
    known: &BTreeMap<String, Checked>,
    registry: &Registry,
    app: &App,
) -> Result<Found, String> {
    let names = files::names(directory)?;
    let mut found = Found { names, checks: BTreeMap::new(), validations: Vec::new() };
    let mut gone = Vec::new();
    for name in &found.names.files {
        let checked = match files::read(directory, name) {
            Content::Gone => {
                gone.push(name.clone());
                continue;
            }
            Content::Unusable(message) => Checked::unreadable(message),
            Content::Bytes(bytes) => {
                let digest = inquisitor_manifest::digest(&bytes);
                let before = known.get(name).filter(|before| before.digest.as_ref() == Some(&digest));
                match before {
                    Some(before) if before.wanted.is_ok() && before.registry == Some(registry.version) => {
                        before.clone()
                    }
                    _ => {
                        let (checked, _) = check(name, &bytes, registry, app);
                        if before.is_none() {
                            found.validations.push(checked.wanted.is_ok());
                        }
                        checked
                    }
                }
            }
        };
        found.checks.insert(name.clone(), checked);
    }
    if !gone.is_empty() {
        // Single deleted files are no longer listed. If the whole directory is gone, this fails.
        let now = files::names(directory)?;
        for name in gone {
            if now.files.contains(&name) {
                let message = "it went away and came back while it was read".to_owned();
                found.checks.insert(name, Checked::unreadable(message));
            } else {
                found.names.files.remove(&name);
            }
        }
    }
    Ok(found)
}
