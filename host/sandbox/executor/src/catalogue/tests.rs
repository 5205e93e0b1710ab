//! Tests of the catalogue's views and of changes to the catalogue, using a real component.

use std::path::PathBuf;

use inquisitor_manifest::{Catalogue as _, ResolveError};
use inquisitor_testing::{MemoryJournal, component};
use inquisitor_values::Timestamp;

use super::*;
use crate::testing::runtime;

fn record(digest: &str, tenant: Option<&str>) -> PluginRecord {
    PluginRecord {
        digest: Digest::from_hex(digest.to_owned()),
        name: "plain".into(),
        version: "1.0.0".into(),
        size: 1,
        tenant: tenant.map(TenantName::from),
        uploaded_by: "key".into(),
        uploaded: Timestamp::from_nanos(7),
        pulled: None,
    }
}

fn found(view: &View, reference: &str) -> Result<String, ResolveError> {
    view.resolve(&reference.parse().unwrap()).map(|info| info.digest.to_string())
}

#[tokio::test]
async fn a_tenant_sees_files_shared_uploads_and_its_own_and_the_nearest_of_a_version_is_meant() {
    let cache = tempfile::tempdir().unwrap();
    let runtime = runtime(cache.path());
    let [file, shared, own] = [component(1), component(2), component(3)];
    let digests = [&file, &shared, &own].map(|bytes| inquisitor_manifest::digest(bytes));
    let load = async |bytes: &[u8]| runtime.load(bytes).await.unwrap();
    let catalogue = Catalogue::of(load(&file).await, PathBuf::from("plain.wasm"));
    let before = catalogue.visible_to(&"acme".into());
    assert_eq!(found(&before, "plain"), Ok(digests[0].clone()));

    catalogue.add_uploaded(load(&shared).await, &record(&digests[1], None));
    catalogue.add_uploaded(load(&own).await, &record(&digests[2], Some("acme")));
    let acme = catalogue.visible_to(&"acme".into());
    let other = catalogue.visible_to(&"other".into());
    for (name, of_other) in [("plain", 0), ("sum", 0), ("plain@1.0.0", 1)] {
        assert_eq!(found(&acme, name), Ok(digests[2].clone()), "{name}");
        assert_eq!(found(&other, name), Ok(digests[of_other].clone()), "{name}");
    }
    let by_digest = |index: usize| format!("plain@sha256:{}", digests[index]);
    assert_eq!(found(&acme, &by_digest(0)), Ok(digests[0].clone()), "hidden, and still there");
    assert!(
        matches!(found(&other, &by_digest(2)), Err(ResolveError::WrongVersion { .. })),
        "of another tenant"
    );
    assert_eq!((acme.installed().count(), other.installed().count()), (3, 2));
    assert_eq!(found(&catalogue.everything(), &by_digest(2)), Ok(digests[2].clone()));
    assert_eq!(found(&before, "plain"), Ok(digests[0].clone()), "a view does not change");
    assert!(
        matches!(found(&other, "plein"), Err(ResolveError::NotInstalled { nearest, .. }) if nearest == ["plain"])
    );

    catalogue.remove_uploaded(&digests[2], Some(&"acme".into()));
    catalogue.remove_uploaded(&digests[1], None);
    assert_eq!(found(&catalogue.visible_to(&"acme".into()), "plain"), Ok(digests[0].clone()));
    assert_eq!(catalogue.installed().len(), 1);
}

#[tokio::test]
async fn a_driver_is_loaded_on_demand_and_yields_to_any_other_plugin_of_its_name() {
    let cache = tempfile::tempdir().unwrap();
    let runtime = runtime(cache.path());
    let [driver, older] = [component(1), component(2)];
    let digests = [&driver, &older].map(|bytes| inquisitor_manifest::digest(bytes));
    let built_in =
        vec![BuiltIn { name: "plain", aliases: &[], bytes: driver.leak(), is_driver: true }].leak();
    let folder = tempfile::tempdir().unwrap();
    let sources = PluginFiles { built_in, folders: vec![folder.path().to_owned()], ..PluginFiles::default() };
    let catalogue = Catalogue::default();
    let plain = || found(&catalogue.visible_to(&"acme".into()), "plain");

    catalogue.load_files(&runtime, &sources, |_, _| {}).await;
    assert!(matches!(plain(), Err(ResolveError::NotLoaded { .. })));
    catalogue.load_on_demand(&runtime, |_| true).await;
    assert_eq!(plain(), Ok(digests[0].clone()));
    catalogue.add_uploaded(runtime.load(&older).await.unwrap(), &record(&digests[1], None));
    assert_eq!(plain(), Ok(digests[1].clone()), "an upload for all tenants");

    catalogue.remove_uploaded(&digests[1], None);
    std::fs::write(folder.path().join("plain.wasm"), older).unwrap();
    catalogue.load_files(&runtime, &sources, |_, _| {}).await;
    assert_eq!(plain(), Ok(digests[1].clone()), "a file, before the driver is loaded");
    catalogue.load_on_demand(&runtime, |_| true).await;
    assert_eq!(plain(), Ok(digests[1].clone()), "a file, after that");
}

#[tokio::test]
async fn syncing_makes_the_uploads_those_of_the_registry_and_running_inquiries_keep_theirs() {
    let cache = tempfile::tempdir().unwrap();
    let runtime = runtime(cache.path());
    let journal = MemoryJournal::default();
    let mut records = Vec::new();
    for mark in [1, 2] {
        records.push(record(&journal.put_blob(component(mark)).await.unwrap(), Some("acme")));
    }
    records.push(record(&journal.put_blob(b"no component".to_vec()).await.unwrap(), None));
    let catalogue = Catalogue::default();
    let broken = catalogue.sync(&runtime, &journal, &records).await;
    assert_eq!(broken.len(), 1);
    assert!(broken[0].name.starts_with("plain 1.0.0 (sha256:"), "{broken:?}");
    assert_eq!(catalogue.installed().len(), 2);

    assert!(catalogue.sync(&runtime, &journal, &records[1..2]).await.is_empty());
    let left: Vec<String> =
        catalogue.installed().iter().map(|installed| installed.plugin.digest().to_owned()).collect();
    assert_eq!(left, [records[1].digest.as_str()]);
    let removed = catalogue.plugin(&runtime, &journal, &records[0].digest).await.unwrap();
    assert_eq!(removed.digest(), records[0].digest.as_str());
}
