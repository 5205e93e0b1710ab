//! Records which disk owns each member name. A disk is identified by its incarnation, a random id that is
//! generated when the disk is first written. The owner of a name is the first incarnation that this member
//! ever saw under that name. The record of a name's owner is called a claim.
//!
//! A member that has lost its disk has also lost its vote and its log, so it must not act under its old id.
//! The member cannot detect this itself. The other members can, because each has recorded the name's earlier
//! incarnation. A claim is written to disk before any peer learns of it, and never changes. Claims are stored
//! in the state file, beside the member's identity. They are not part of the replicated state, because they
//! are needed before the replicated state exists.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_peer::MemberName;
use parking_lot::RwLock;
use redb::{ReadableTable, TableDefinition};
use uuid::Uuid;

use crate::error::{ConductorError, Result};
use crate::state::store::StateStore;
use crate::storage::blocking::blocking;
use crate::storage::database::{Commit, Store};

const CLAIMS: TableDefinition<'static, &'static str, u128> = TableDefinition::new("claims");
/// The most names that are recorded. No cluster needs this many, but a peer with the cluster's secret could
/// claim any number of names.
const MAX_CLAIMS: usize = 1024;

pub(crate) struct Claims {
    store: Arc<StateStore>,
    known: RwLock<BTreeMap<MemberName, Uuid>>,
}

impl Claims {
    /// Reads the claims from the state file. Blocking.
    pub(crate) fn open(store: Arc<StateStore>) -> Result<Self> {
        let known = read(store.file())?;
        Ok(Self { store, known: RwLock::new(known) })
    }

    /// Returns the incarnation that owns the name, or `None` if no peer has ever used the name.
    pub(crate) fn owner(&self, name: &MemberName) -> Option<Uuid> {
        self.known.read().get(name).copied()
    }

    /// Records `incarnation` as the owner of `name`, unless the name already has an owner. Returns the owner.
    ///
    /// # Errors
    /// Fails if the claim cannot be written to the disk, or if [`MAX_CLAIMS`] names are already recorded.
    pub(crate) async fn hear(&self, name: &MemberName, incarnation: Uuid) -> Result<Uuid> {
        if let Some(owner) = self.owner(name) {
            return Ok(owner);
        }
        let (store, key) = (self.store.clone(), name.clone());
        let owner = blocking(move || record(store.file(), &key, incarnation)).await?;
        self.known.write().insert(name.clone(), owner);
        Ok(owner)
    }
}

fn read(store: &Store) -> Result<BTreeMap<MemberName, Uuid>> {
    let known = store.read(CLAIMS, |table| {
        let claims = table.iter().map_err(store.error())?.map(|row| {
            let (name, incarnation) = row.map_err(store.error())?;
            let name = name.value().parse().map_err(|error| ConductorError::damaged("a claim", error))?;
            Ok((name, Uuid::from_u128(incarnation.value())))
        });
        claims.collect()
    })?;
    Ok(known.unwrap_or_default())
}

fn record(store: &Store, name: &MemberName, incarnation: Uuid) -> Result<Uuid> {
    store.write(Commit::Durable, |transaction| {
        let mut table = transaction.open_table(CLAIMS).map_err(store.error())?;
        // Another task may have recorded an owner since the check.
        if let Some(owner) = table.get(name.as_str()).map_err(store.error())? {
            return Ok(Uuid::from_u128(owner.value()));
        }
        if redb::ReadableTableMetadata::len(&table).map_err(store.error())? >= MAX_CLAIMS as u64 {
            return Err(ConductorError::Cluster(format!(
                "`{name}` cannot be recorded: {MAX_CLAIMS} names of members were heard already"
            )));
        }
        table.insert(name.as_str(), incarnation.as_u128()).map_err(store.error())?;
        Ok(incarnation)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_first_that_was_heard_owns_the_name_for_ever() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("state.redb");
        let (first, second) = (Uuid::from_u128(1), Uuid::from_u128(2));
        let a: MemberName = "a".parse().unwrap();
        let store = Arc::new(StateStore::open(&path).unwrap());
        let claims = Claims::open(store.clone()).unwrap();
        assert_eq!(claims.owner(&a), None);
        assert_eq!(claims.hear(&a, first).await.unwrap(), first);
        assert_eq!(claims.hear(&a, second).await.unwrap(), first);
        store.close().unwrap();

        let claims = Claims::open(Arc::new(StateStore::open(&path).unwrap())).unwrap();
        assert_eq!(claims.owner(&a), Some(first));
        assert_eq!(claims.hear(&a, second).await.unwrap(), first);
    }
}
