//! The folders to which policies may grant access.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use inquisitor_folder::confine::{is_sensor, is_sensor_folder};
use inquisitor_manifest::spec::FileGrant;
use inquisitor_os::path::{SYSTEM_FOLDERS, canonical, with_slashes};

use crate::settings::Settings;

/// Returns the folders that `--allow-read` and `--allow-write` name.
///
/// # Errors
/// Fails if a folder is missing, or if it contains or lies inside a path that would give plugins control of
/// the host.
pub(super) fn grantable(settings: &Settings) -> anyhow::Result<Vec<FileGrant>> {
    let own = own(settings);
    let read = settings.allow_read.iter().map(|path| ("--allow-read", path, true));
    let write = settings.allow_write.iter().map(|path| ("--allow-write", path, false));
    read.chain(write)
        .map(|(option, path, read_only)| {
            // Such a folder may appear later, when its driver is loaded.
            if read_only && (is_sensor_folder(path) || is_sensor(path)) {
                return Ok(FileGrant { path: path.display().to_string(), read_only });
            }
            let real = canonical(path)
                .with_context(|| format!("{option} {}: the folder cannot be used", path.display()))?;
            if let Some(own) = own.iter().find(|own| own.starts_with(&real) || real.starts_with(own)) {
                bail!(
                    "{option} {}: a plugin would reach {}, and with it the host; name folders that have data alone",
                    path.display(),
                    own.display()
                );
            }
            match path.to_str() {
                Some(text) if path.is_absolute() => Ok(FileGrant { path: with_slashes(text), read_only }),
                _ => bail!("{option} {}: policies name folders by absolute paths in UTF-8; so must this", path.display()),
            }
        })
        .collect()
}

/// Returns the paths that plugins must not reach: the host's state, keys and plugins, and the system's
/// folders.
fn own(settings: &Settings) -> Vec<PathBuf> {
    let named = [
        &settings.data_dir,
        &settings.cache_dir,
        &settings.secret_dir,
        &settings.manifest_dir,
        &settings.artifact_dir,
        &settings.api_key_file,
        &settings.cluster_secret_file,
        &settings.worker_secret_file,
        &settings.raft_tls_key,
        &settings.http_tls_key,
    ];
    let named = named.into_iter().flatten().chain(&settings.plugin_dir).map(PathBuf::as_path);
    // A path that does not exist yet is only made absolute.
    let real = |path: &Path| canonical(path).or_else(|_| std::path::absolute(path)).ok();
    named.chain(SYSTEM_FOLDERS.iter().map(Path::new)).filter_map(real).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_folder_is_grantable_that_leads_to_the_host() {
        let folder = tempfile::tempdir().unwrap();
        let make = |name: &str| {
            let path = folder.path().join(name);
            std::fs::create_dir_all(&path).unwrap();
            path
        };
        let settings = |path: PathBuf| Settings {
            data_dir: Some(make("state/data")),
            allow_write: vec![path],
            ..Settings::default()
        };
        let good = grantable(&settings(make("shared"))).unwrap();
        assert_eq!((good.len(), good[0].read_only), (1, false));
        for path in ["/", "/proc", "/proc/self"]
            .map(PathBuf::from)
            .into_iter()
            .chain([make("state"), make("state/data/x")])
        {
            let error = grantable(&settings(path)).unwrap_err().to_string();
            assert!(error.contains("and with it the host"), "{error}");
        }
        assert!(grantable(&settings(folder.path().join("none"))).is_err());
    }

    #[test]
    fn of_the_system_only_the_sensors_can_be_granted_and_only_for_reading() {
        let reading =
            |path: &str| grantable(&Settings { allow_read: vec![path.into()], ..Settings::default() });
        assert!(reading("/sys/bus/w1/devices").is_ok() && reading("/sys/class/hwmon/hwmon0").is_ok());
        assert!(reading("/sys/class").is_err());
        assert!(
            grantable(&Settings { allow_write: vec!["/sys/class/hwmon".into()], ..Settings::default() })
                .is_err()
        );
    }
}
