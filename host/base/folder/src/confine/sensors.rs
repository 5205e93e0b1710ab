//! The folders in which Linux lists its 1-Wire, hwmon and IIO sensors.
//!
//! Each entry of such a folder is a link to a device's own folder, far away in `/sys/devices`, and a plugin can follow no link out
//! of its grant. So the host follows these links, which only the kernel can write, and grants each device's folder under the
//! entry's path. The links inside a device's folder still lead nowhere.

use std::path::Path;

use super::FolderGrant;
use crate::folder::Folder;

const SENSOR_FOLDERS: [&str; 3] = ["/sys/bus/w1/devices", "/sys/class/hwmon", "/sys/bus/iio/devices"];

/// The most devices of one folder. Each takes a file descriptor while the plugin runs.
const MAX_DEVICES: usize = 128;

/// Returns whether a path is that of a folder of sensors.
pub fn is_sensor_folder(path: &Path) -> bool {
    SENSOR_FOLDERS.iter().any(|folder| path == Path::new(folder))
}

/// Returns whether a path is that of one device in such a folder.
pub fn is_sensor(path: &Path) -> bool {
    path.file_name().is_some() && path.parent().is_some_and(is_sensor_folder)
}

impl FolderGrant {
    /// Returns the grants of the devices that this folder lists now, if it is a folder of sensors.
    pub fn sensors(&self) -> Vec<Self> {
        if self.read_only && is_sensor_folder(Path::new(&self.path)) {
            devices_in(&self.path)
        } else {
            Vec::new()
        }
    }
}

fn devices_in(folder: &str) -> Vec<FolderGrant> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut names = Vec::from_iter(entries.filter_map(|entry| entry.file_name().into_string().ok()));
    names.sort_unstable();
    let mut devices = Vec::new();
    for name in names.into_iter().take(MAX_DEVICES) {
        let path = format!("{}/{name}", folder.trim_end_matches('/'));
        // A device may be unplugged at any moment.
        if let Ok(folder) = Folder::open(Path::new(&path)) {
            devices.push(FolderGrant { path, folder, read_only: true });
        }
    }
    devices
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn a_device_is_reached_through_its_entry_and_nothing_through_the_device() {
        let sys = tempfile::tempdir().unwrap();
        let at = |path: &str| sys.path().join(path);
        for folder in ["class/hwmon", "devices/i2c/hwmon0"] {
            std::fs::create_dir_all(at(folder)).unwrap();
        }
        std::fs::write(at("devices/i2c/hwmon0/temp1_input"), "21500\n").unwrap();
        std::fs::write(at("devices/i2c/eeprom"), "secret").unwrap();
        symlink("../../devices/i2c/hwmon0", at("class/hwmon/hwmon0")).unwrap();
        symlink("..", at("devices/i2c/hwmon0/device")).unwrap();

        let [device] = &devices_in(at("class/hwmon").to_str().unwrap())[..] else {
            panic!("there is one device")
        };
        assert!(device.path.ends_with("class/hwmon/hwmon0") && device.read_only);
        assert!(device.folder.file(Path::new("temp1_input")).is_ok());
        assert!(device.folder.file(Path::new("device/eeprom")).is_err());
    }

    #[test]
    fn only_the_three_folders_and_their_entries_count() {
        assert!(
            is_sensor_folder(Path::new("/sys/class/hwmon/"))
                && is_sensor(Path::new("/sys/bus/w1/devices/28-01"))
        );
        for other in
            ["/sys", "/sys/class", "/sys/class/net", "/sys/class/hwmon/..", "/sys/class/hwmon/hwmon0/device"]
        {
            assert!(!is_sensor_folder(Path::new(other)) && !is_sensor(Path::new(other)), "{other}");
        }
    }
}
