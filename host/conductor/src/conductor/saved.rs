//! Queries about the [saved values](inquisitor_journal::saved) of tenants.

use inquisitor_journal::saved::{Savable, Saved, SavedKind};
use serde::de::IgnoredAny;

use super::Conductor;
use crate::error::Result;
use crate::state::rows::View;
use crate::state::saved::list;

impl Conductor {
    /// Returns the saved values of one tenant, or of all tenants if `tenant` is `None`, sorted by tenant and
    /// name.
    pub fn all_saved<T: Savable>(&self, tenant: Option<&str>) -> Result<Vec<Saved<T>>> {
        self.read_few(|store| list(&View::new(store)?, T::KIND, tenant.as_slice()))
    }

    /// Returns a tenant's saved value with this name, if it exists.
    pub fn saved<T: Savable>(&self, tenant: &str, name: &str) -> Result<Option<T>> {
        self.read_few(|store| {
            Ok(list(&View::new(store)?, T::KIND, &[tenant, name])?.pop().map(|one| one.value))
        })
    }

    /// Returns the tenant, name and time of every saved value of this kind. The values themselves are not
    /// decoded.
    pub async fn saved_names(&self, kind: SavedKind) -> Result<Vec<Saved<IgnoredAny>>> {
        self.read(move |store| list(&View::new(store)?, kind, &[])).await
    }
}
