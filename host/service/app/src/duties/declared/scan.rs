//! Reads every file of the directory, and validates the files that need validation.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use inquisitor_access::error::Result;

use super::check::{Checked, Progress, check};
use super::files::{self, Content};
use crate::state::{App, off_thread};

pub(super) struct Scan {
    pub(super) names: files::Names,
    pub(super) checks: BTreeMap<String, Checked>,
}

/// Reads every file. A known file is validated again if its text or the registry has changed. An unusable
/// file is always validated again, because its plugin may have become available.
///
/// # Errors
/// Returns a message for users if the directory cannot be read.
pub(super) async fn scan(
    app: &Arc<App>,
    directory: &Path,
    known: &BTreeMap<String, Checked>,
) -> Result<Scan, String> {
    let mut names = list(directory.to_owned()).await?;
    let mut checks = BTreeMap::new();
    let mut gone = Vec::new();
    for name in &names.files {
        let checked = match read(directory, name).await {
            Content::Gone => {
                gone.push(name.clone());
                continue;
            }
            Content::Unusable(message) => Checked::unreadable(message),
            Content::Bytes(bytes) => refresh(app, name, bytes, known.get(name)).await,
        };
        checks.insert(name.clone(), checked);
    }
    if !gone.is_empty() {
        // Some files vanished during the scan, so list the directory again to find out why. If only those
        // files were deleted, they are missing from the new list. If the whole directory is gone, the listing
        // fails.
        let now = list(directory.to_owned()).await?;
        for name in gone {
            if now.files.contains(&name) {
                let message = "it went away and came back while it was read".to_owned();
                checks.insert(name, Checked::unreadable(message));
            } else {
                names.files.remove(&name);
            }
        }
    }
    Ok(Scan { names, checks })
}

async fn refresh(app: &Arc<App>, name: &str, text: Vec<u8>, before: Option<&Checked>) -> Checked {
    let digest = inquisitor_manifest::digest(&text);
    let before = before.filter(|before| before.file_digest.as_ref() == Some(&digest));
    let registry = Some(app.conductor.registry().version);
    if let Some(before) = before.filter(|before| before.wanted.is_ok() && before.registry == registry) {
        return before.clone();
    }
    let checked =
        check(app, name, text.into()).await.unwrap_or_else(|error| Checked::unreadable(error.to_string()));
    // The metrics count each version of a file once, however often it is validated again.
    let is_validated = |checked: &Checked| checked.progress == Progress::Validated;
    if is_validated(&checked) && !before.is_some_and(is_validated) {
        app.metrics.validation(checked.wanted.is_ok());
    }
    checked
}

async fn list(directory: PathBuf) -> Result<files::Names, String> {
    off_thread(move || files::names(&directory)).await.map_err(|error| error.to_string())?
}

pub(super) async fn read(directory: &Path, name: &str) -> Content {
    let directory = directory.to_owned();
    let name = name.to_owned();
    off_thread(move || files::read(&directory, &name))
        .await
        .unwrap_or_else(|error| Content::Unusable(error.to_string()))
}
