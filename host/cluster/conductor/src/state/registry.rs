//! An in-memory copy of the tenants, keys and uploaded plugins, which every request needs.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use inquisitor_policy::{DEFAULT_TENANT, KeyRecord, PluginRecord, Policy, Tenant};
use inquisitor_values::{TenantName, Timestamp};

use crate::command::key::KeyRow;
use crate::error::{ConductorError, Result};
use crate::state::record::{PluginRow, TenantRow};
use crate::state::rows::{RegistryChange, View};
use crate::state::table::Table;
use crate::storage::encoding::{decode, decode_json};

/// An in-memory snapshot of the tenants, keys and uploaded plugins in this member's applied state.
#[derive(Debug, Clone, Default)]
pub struct Registry {
    /// The size of the ledger when this registry was built. It grows with every change, so it serves as a
    /// version number.
    pub version: u64,
    // Each of the following fields is in an `Arc`, so that successive snapshots share it until it changes.
    tenants: Arc<BTreeMap<TenantName, Arc<Tenant>>>,
    keys: Arc<Keys>,
    plugins: Arc<BTreeMap<Vec<u8>, Arc<PluginRecord>>>,
}

#[derive(Debug, Clone, Default)]
struct Keys {
    by_id: BTreeMap<Arc<str>, Arc<KeyRecord>>,
    by_hash: HashMap<Arc<str>, Arc<KeyRecord>>,
}

impl Registry {
    /// Returns the tenant called `name`. [`DEFAULT_TENANT`] always exists.
    pub fn tenant(&self, name: &str) -> Option<&Tenant> {
        self.tenants.get(name).map(Arc::as_ref)
    }

    /// Iterates over all tenants, sorted by name.
    pub fn tenants(&self) -> impl ExactSizeIterator<Item = &Tenant> {
        self.tenants.values().map(Arc::as_ref)
    }

    /// Returns the key whose secret has this SHA-256, given in lower-case hexadecimal. The key may be expired
    /// or revoked.
    pub fn key_by_hash(&self, hash: &str) -> Option<&KeyRecord> {
        self.keys.by_hash.get(hash).map(Arc::as_ref)
    }

    /// The key with this id; it may have expired or be revoked.
    pub fn key(&self, id: &str) -> Option<&KeyRecord> {
        self.keys.by_id.get(id).map(Arc::as_ref)
    }

    /// Iterates over all keys, sorted by id. Expired and revoked keys are included.
    pub fn keys(&self) -> impl ExactSizeIterator<Item = &KeyRecord> {
        self.keys.by_id.values().map(Arc::as_ref)
    }

    /// Iterates over all uploaded plugins. Plugins that all tenants share come first, and the rest are sorted
    /// by tenant.
    pub fn plugins(&self) -> impl ExactSizeIterator<Item = &PluginRecord> {
        self.plugins.values().map(Arc::as_ref)
    }

    pub(crate) fn load(view: &View, version: u64) -> Result<Self> {
        let mut changes = Vec::new();
        for table in Table::REGISTRY {
            for row in view.iter(table, &[])? {
                let (key, value) = row?;
                changes.push((table, key, Some(value)));
            }
        }
        Self::default().changed(changes, version)
    }

    /// Returns a new registry with these row changes applied.
    pub(crate) fn changed(&self, changes: Vec<RegistryChange>, version: u64) -> Result<Self> {
        let mut next = Self { version, ..self.clone() };
        for (table, key, value) in changes {
            match table {
                // `make_mut` copies a part on its first change. Later changes modify that copy.
                Table::Tenants => set_tenant(Arc::make_mut(&mut next.tenants), key, value)?,
                Table::Keys => Arc::make_mut(&mut next.keys).set(key, value)?,
                Table::Plugins => {
                    let plugins = Arc::make_mut(&mut next.plugins);
                    match value {
                        Some(value) => {
                            let PluginRow { plugin, pulled } = decode("a plugin", &value)?;
                            plugins.insert(key, Arc::new(PluginRecord { pulled, ..plugin }))
                        }
                        None => plugins.remove(&key),
                    };
                }
                _ => {}
            }
        }
        if !next.tenants.contains_key(DEFAULT_TENANT) {
            Arc::make_mut(&mut next.tenants).insert(DEFAULT_TENANT.into(), Arc::new(default_tenant()));
        }
        Ok(next)
    }
}

/// Returns the default tenant with its initial settings. Its policy allows reading all of the host's folder
/// of data files (the substrate folder), which people who work on the host machine can read too.
fn default_tenant() -> Tenant {
    Tenant {
        name: DEFAULT_TENANT.into(),
        description: "Everybody without a tenant of their own".to_owned(),
        policy: Policy { substrate_files: BTreeSet::from([".".to_owned()]), ..Policy::default() },
        created: Timestamp::EPOCH,
    }
}

fn set_tenant(
    tenants: &mut BTreeMap<TenantName, Arc<Tenant>>,
    key: Vec<u8>,
    value: Option<Vec<u8>>,
) -> Result<()> {
    let name = String::from_utf8(key).map_err(|error| ConductorError::damaged("a tenant's name", error))?;
    let name = TenantName::new(name);
    let Some(value) = value else {
        tenants.remove(&name);
        return Ok(());
    };
    let row: TenantRow = decode("a tenant", &value)?;
    let tenant = Tenant {
        name: name.clone(),
        description: row.description,
        policy: decode_json("a policy", &row.policy)?,
        created: row.created,
    };
    tenants.insert(name, Arc::new(tenant));
    Ok(())
}

impl Keys {
    fn set(&mut self, id: Vec<u8>, value: Option<Vec<u8>>) -> Result<()> {
        let id = String::from_utf8(id).map_err(|error| ConductorError::damaged("a key's id", error))?;
        if let Some(there) = self.by_id.remove(id.as_str()) {
            self.by_hash.remove(there.secret_hash.as_str());
        }
        let Some(value) = value else { return Ok(()) };
        let key: Arc<KeyRecord> = Arc::new(decode::<KeyRow>("a key", &value)?.into());
        self.by_hash.insert(key.secret_hash.as_str().into(), key.clone());
        self.by_id.insert(id.into(), key);
        Ok(())
    }
}
