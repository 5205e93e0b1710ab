//! Queries about the [saved values](inquisitor_journal::saved) of tenants.

use inquisitor_journal::Command;
use inquisitor_journal::saved::{Savable, Saved, SavedKind};
use inquisitor_values::TenantName;

use super::Conductor;
use crate::error::Result;
use crate::state::rows::View;
use crate::state::saved::{list, stored};

impl Conductor {
    /// Returns the saved values of one tenant, or of all tenants if `tenant` is `None`, sorted by tenant and
    /// name.
    pub fn all_saved<T: Savable>(&self, tenant: Option<&TenantName>) -> Result<Vec<Saved<T>>> {
        self.read_few(|store| list(&View::new(store)?, T::KIND, tenant.map(TenantName::as_str).as_slice()))
    }

    /// Returns a tenant's saved value with this name, if it exists.
    pub fn saved<T: Savable>(&self, tenant: &TenantName, name: &str) -> Result<Option<T>> {
        self.read_few(|store| {
            Ok(list(&View::new(store)?, T::KIND, &[tenant, name])?.pop().map(|one| one.value))
        })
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

    /// Returns a command for each saved secret that the first key of the vault has not encrypted. The command saves the
    /// value again, and keeps its time.
    pub fn outdated_secrets(&self) -> Result<Vec<Command>> {
        self.read_few(|store| {
            let view = View::new(store)?;
            let mut commands = Vec::new();
            for kind in SavedKind::WITH_SECRETS {
                for Saved { tenant, name, at, value } in stored(&view, kind, &[])? {
                    if value.is_outdated(&view.vault)
                        && let Some(json) = value.open(&view.vault)
                    {
                        let json = Some(json.into_owned());
                        commands.push(Command::Save { tenant, kind, name, json, at, told: None });
                    }
                }
            }
            Ok(commands)
        })
    }

    /// Returns the number of saved secrets and receivers that no key of the vault decrypts.
    pub fn locked_secrets(&self) -> Result<usize> {
        self.read_few(|store| {
            let view = View::new(store)?;
            let mut count = 0;
            for kind in SavedKind::WITH_SECRETS {
                let all = stored(&view, kind, &[])?;
                count += all.iter().filter(|one| one.value.open(&view.vault).is_none()).count();
            }
            Ok(count)
        })
    }
}
