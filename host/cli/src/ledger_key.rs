//! Finds the key with which local commands sign a ledger.

use std::path::Path;
use std::sync::Arc;

use anyhow::Context as _;
use inquisitor_conductor::{KEY_FILE, own_signer};
use inquisitor_ledger::Signer;

use crate::secret::Secret;
use crate::settings::{self, Settings};

/// The message for the user when [`local`] finds no key.
pub(crate) const NO_KEY: &str = "no ledger key can be made in the configuration folder; set LEDGER_KEY to one that \
                                 `openssl rand -base64 32` prints";

/// Returns the ledger keys from the settings, or `None` if the settings have none.
///
/// # Errors
/// Fails if the key file cannot be read, or if the text contains no valid keys.
pub(crate) fn configured(settings: &Settings) -> anyhow::Result<Option<Arc<Signer>>> {
    parsed(settings.ledger_key.as_ref(), settings.ledger_key_file.as_deref())
}

fn parsed(given: Option<&Secret>, file: Option<&Path>) -> anyhow::Result<Option<Arc<Signer>>> {
    let source = || {
        file.filter(|_| given.is_none())
            .map_or_else(|| "LEDGER_KEY".to_owned(), |file| file.display().to_string())
    };
    let secret = Secret::given_or_read(given, file)?;
    secret.map(|secret| secret.expose().parse().map(Arc::new).with_context(source)).transpose()
}

/// Returns the ledger key for a local command. The sources are tried in this order: the environment, the
/// settings, a key that a host created in the data directory, and the user's own key. The user's key is
/// created on first use. The result is `None` if there is no folder in which it can be stored.
///
/// # Errors
/// If the chosen key cannot be read.
pub(crate) fn local(settings: &Settings, data_dir: Option<&Path>) -> anyhow::Result<Option<Arc<Signer>>> {
    let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
    let given = variable("LEDGER_KEY").and_then(|key| key.parse().ok());
    let of_environment = parsed(given.as_ref(), variable("LEDGER_KEY_FILE").as_ref().map(Path::new))?;
    if let Some(signer) = of_environment.map_or_else(|| configured(settings), |signer| Ok(Some(signer)))? {
        return Ok(Some(signer));
    }
    let has_key = |folder: &Path| folder.join(KEY_FILE).exists();
    let folder = data_dir.filter(|folder| has_key(folder)).map(Path::to_owned).or_else(settings::user_folder);
    let Some(folder) = folder else { return Ok(None) };
    match own_signer(&folder) {
        Err(_) if !has_key(&folder) => Ok(None),
        signer => Ok(Some(Arc::new(signer?))),
    }
}
