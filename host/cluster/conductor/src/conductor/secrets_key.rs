//! Makes the cluster's own key for saved secrets, if the operator has given none.

use futures::future::BoxFuture;
use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::{Applied, Command, JournalError};
use inquisitor_policy::default_tenant_name;
use inquisitor_values::Timestamp;

use super::Conductor;
use crate::error::Result;
use crate::state::rows::View;
use crate::state::saved::{self, all_secrets};
use crate::storage::blocking::blocking;
use crate::storage::vault::{Key, Vault, write_key_file};

impl Conductor {
    /// Looks after the cluster's own key. The leader makes one if there is none, so that it can be copied before the first
    /// secret is saved. A member shares the keys of its key file if secrets need them, and keeps that file up to date.
    ///
    /// # Errors
    /// If a key cannot be committed, or the file cannot be written.
    pub fn keep_secrets_key(&self) -> BoxFuture<'_, Result<(), JournalError>> {
        Box::pin(async move {
            let vault = self.vault()?;
            if vault.has_given_key() {
                return Ok(());
            }
            if vault.own.is_empty() && self.leads_in().is_some() {
                self.sealing_vault().await?;
            } else if self.needs_key_file(&vault)? {
                self.save_own_keys(&vault.of_file).await?;
            }
            Ok(self.copy_own_keys().await?)
        })
    }

    /// Returns a vault that can encrypt. Two members may each make a key at the same time; both keys are then kept.
    pub(super) async fn sealing_vault(&self) -> Result<Vault, JournalError> {
        let vault = self.vault()?;
        if vault.has_given_key() || !vault.own.is_empty() {
            return Ok(vault);
        }
        self.linearize().await?;
        if self.vault()?.own.is_empty() {
            // A restored host goes on with the key that it was given, so the operator's copy stays valid.
            let keys = if vault.of_file.is_empty() { vec![Key::draw()] } else { vault.of_file };
            self.save_own_keys(&keys).await?;
        }
        self.copy_own_keys().await?;
        Ok(self.vault()?)
    }

    fn vault(&self) -> Result<Vault> {
        self.read_few(|store| saved::vault(&View::new(store)?))
    }

    fn needs_key_file(&self, vault: &Vault) -> Result<bool> {
        if vault.of_file.iter().all(|key| vault.own.contains(key)) {
            return Ok(false);
        }
        let secrets = self.read_few(|store| all_secrets(&View::new(store)?))?;
        Ok(secrets.iter().any(|(_, secret)| vault.needs_key_file(&secret.value.key, &secret.value.text)))
    }

    async fn save_own_keys(&self, keys: &[Key]) -> Result<(), JournalError> {
        let save = Command::Save {
            tenant: default_tenant_name().clone(),
            kind: SavedKind::OwnKeys,
            name: uuid::Uuid::new_v4().to_string(),
            json: Some(format!("\"{}\"", Key::join(keys))),
            at: Timestamp::now(),
            told: None,
        };
        if let Applied::Refused(refusal) = self.commit_sealed(save).await? {
            return Err(JournalError::Unavailable(format!(
                "the key for saved secrets was refused: {refusal:?}"
            )));
        }
        Ok(self.linearize().await?)
    }

    async fn copy_own_keys(&self) -> Result<()> {
        let keys = self.vault()?.own;
        let dir = self.files.dir.clone();
        blocking(move || write_key_file(&dir, &keys)).await
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use inquisitor_journal::Journal as _;
    use inquisitor_journal::saved::{Savable, SavedKind};
    use serde::{Deserialize, Serialize};

    use super::*;
    use crate::state::snapshot::Reader;
    use crate::{Backup, ConductorConfig, SECRETS_KEY_FILE, restore};

    const PASSWORD: &str = "mail-password-4471";

    #[derive(Serialize, Deserialize)]
    struct Mail(String);

    impl Savable for Mail {
        const KIND: SavedKind = SavedKind::Receiver;
    }

    fn save() -> Command {
        Command::save(default_tenant_name(), "mail", &Mail(PASSWORD.into()))
    }

    fn password(conductor: &Conductor) -> Option<String> {
        conductor.saved::<Mail>(default_tenant_name(), "mail").unwrap().map(|mail| mail.0)
    }

    async fn open(dir: &Path) -> Conductor {
        Conductor::open(ConductorConfig::new(dir, "host")).await.unwrap()
    }

    async fn bytes(mut backup: Backup) -> Vec<u8> {
        let mut bytes = Vec::new();
        while let Some(piece) = backup.next().await.unwrap() {
            bytes.extend_from_slice(&piece);
        }
        bytes
    }

    /// Looks for a text in the backup's rows, which may be compressed in the file.
    fn holds(backup: &[u8], text: &str) -> bool {
        let mut archive = tar::Archive::new(backup);
        let (mut rows, _) = Reader::new(archive.entries().unwrap().nth(1).unwrap().unwrap()).unwrap();
        std::iter::from_fn(|| rows.row().unwrap())
            .any(|(_, (_, value))| String::from_utf8_lossy(&value).contains(text))
    }

    /// Checks that only the key file of the host in `folder/old` makes the backup's password readable.
    async fn check_backup(backup: &[u8], folder: &Path) {
        let key = std::fs::read_to_string(folder.join("old").join(SECRETS_KEY_FILE)).unwrap();
        assert!(holds(backup, "sealed:") && !holds(backup, PASSWORD) && !holds(backup, key.trim()));

        let new = folder.join("new");
        let restored = restore(backup, &new, None).unwrap();
        assert_eq!(restored.encrypted[0].to_string(), "the receiver mail (tenant default)");
        let without_key = open(&new).await;
        without_key.keep_secrets_key().await.unwrap();
        assert_eq!(password(&without_key), None);
        assert_eq!(without_key.locked_secrets().await.unwrap(), restored.encrypted);
        without_key.shutdown().await;

        std::fs::write(new.join(SECRETS_KEY_FILE), &key).unwrap();
        let with_key = open(&new).await;
        assert_eq!(password(&with_key).as_deref(), Some(PASSWORD));
        with_key.keep_secrets_key().await.unwrap();
        assert_eq!(
            with_key.vault().unwrap().own[0],
            Key::parse_all(&key)[0],
            "the operator's copy stays valid"
        );
        with_key.shutdown().await;
    }

    #[tokio::test]
    async fn a_backup_has_neither_a_saved_password_nor_the_key_that_the_host_made() {
        let folder = tempfile::tempdir().unwrap();
        let conductor = open(&folder.path().join("old")).await;
        conductor.propose(save()).await.unwrap();
        assert_eq!(password(&conductor).as_deref(), Some(PASSWORD));
        check_backup(&bytes(conductor.backup(Timestamp::now()).await.unwrap()).await, folder.path()).await;
        conductor.shutdown().await;
    }

    #[tokio::test]
    async fn a_password_that_an_earlier_release_saved_as_plain_text_is_encrypted() {
        let folder = tempfile::tempdir().unwrap();
        let old = folder.path().join("old");
        let conductor = open(&old).await;
        conductor.commit_sealed(save()).await.unwrap();
        conductor.shutdown().await;
        let (backup, _) = Backup::of_directory(&old, false, Timestamp::now()).await.unwrap();
        check_backup(&bytes(backup).await, folder.path()).await;

        let conductor = open(&old).await;
        conductor.keep_secrets_key().await.unwrap();
        conductor.propose(conductor.outdated_secrets().unwrap().remove(0)).await.unwrap();
        assert!(conductor.outdated_secrets().unwrap().is_empty());
        assert_eq!(password(&conductor).as_deref(), Some(PASSWORD));
        conductor.shutdown().await;
    }
}
