//! Which disk owns a name: for each name the first incarnation that this member ever heard.
//!
//! A member that has lost its disk has lost its vote and its log with it, and must not act under the id that they belong to.
//! It cannot know this by itself, but the others do: each of them has recorded the incarnation that had the name before.
//! A claim is on the disk before anybody is told of it, and never changes. Claims are in the state's file, beside the
//! identity, and not in the replicated state: they are needed before there is one.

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
/// Most names that are recorded. No cluster needs as many, but a peer with the cluster's secret may claim any.
const MAX_CLAIMS: usize = 1024;

pub(crate) struct Claims {
    store: Arc<StateStore>,
    known: RwLock<BTreeMap<MemberName, Uuid>>,
}

impl Claims {
    /// Reads them. Blocking.
    pub(crate) fn open(store: Arc<StateStore>) -> Result<Self> {
        let known = read(store.file())?;
        Ok(Self { store, known: RwLock::new(known) })
    }

    /// The incarnation that owns the name, if anybody was ever heard under it.
    pub(crate) fn owner(&self, name: &MemberName) -> Option<Uuid> {
        self.known.read().get(name).copied()
    }

    /// Records this incarnation as the name's owner if the name has none, and returns the owner.
    ///
    /// # Errors
    /// If the claim cannot be written to the disk, or there are too many.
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
