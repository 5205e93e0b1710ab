//! Queries about the [saved values](inquisitor_journal::saved) of tenants.

use inquisitor_journal::Command;
use inquisitor_journal::saved::{Savable, Saved, SavedKind};
use inquisitor_values::TenantName;

use super::Conductor;
use crate::error::Result;
use crate::state::head::is_rehearsal;
use crate::state::locked::{LockedSecret, locked};
use crate::state::rows::View;
use crate::state::saved::{all_secrets, find, list, stored, vault};

impl Conductor {
    /// Returns the saved values of one tenant, or of all tenants if `tenant` is `None`, sorted by tenant and
    /// name.
    pub fn all_saved<T: Savable>(&self, tenant: Option<&TenantName>) -> Result<Vec<Saved<T>>> {
        self.read_few(|store| list(&View::new(store)?, T::KIND, tenant.map(TenantName::as_str).as_slice()))
    }

    /// Returns a tenant's saved value with this name, if it exists.
    pub fn saved<T: Savable>(&self, tenant: &TenantName, name: &str) -> Result<Option<T>> {
        self.read_few(|store| find(&View::new(store)?, tenant, name))
    }

    /// Returns the tenant, name and time of every saved value of this kind. The values themselves are not
    /// decoded.
    pub async fn saved_names(&self, kind: SavedKind) -> Result<Vec<Saved<()>>> {
        let all = self.read(move |store| stored(&View::new(store)?, kind, &[])).await?;
        Ok(all
            .into_iter()
            .map(|Saved { tenant, name, at, .. }| Saved { tenant, name, at, value: () })
            .collect())
    }

    /// Returns whether this cluster was restored as a rehearsal, so that it must reach no device and tell nobody.
    pub fn is_rehearsal(&self) -> bool {
        // A real host whose state cannot be read must still tell its receivers of that.
        self.read_few(|store| is_rehearsal(&View::new(store)?)).unwrap_or(false)
    }

    /// Returns a command for each saved secret that the first key of the vault has not encrypted. The command saves the
    /// value again, and keeps its time.
    pub fn outdated_secrets(&self) -> Result<Vec<Command>> {
        self.read_few(|store| {
            let view = View::new(store)?;
            let vault = vault(&view)?;
            let mut commands = Vec::new();
            for (kind, Saved { tenant, name, at, value }) in all_secrets(&view)? {
                if value.is_outdated(&vault)
                    && let Some(json) = value.open(&vault)
                {
                    let json = Some(json.into_owned());
                    commands.push(Command::Save { tenant, kind, name, json, at, told: None });
                }
            }
            Ok(commands)
        })
    }

    /// Returns the receivers, and the secrets of running inquiries, that no key decrypts.
    pub async fn locked_secrets(&self) -> Result<Vec<LockedSecret>> {
        self.read(locked).await
    }
}
