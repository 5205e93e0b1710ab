//! The user who runs this program, and this program's folders in that user's home.

use std::path::PathBuf;

use etcetera::BaseStrategy as _;

const PROGRAM: &str = "inquisitor";

/// The environment variable that moves [`Folders::state`].
pub const STATE_VARIABLE: &str = if cfg!(windows) { "LOCALAPPDATA" } else { "XDG_STATE_HOME" };

/// Returns the user's login name, as the environment states it.
pub fn name() -> Option<String> {
    std::env::var(if cfg!(windows) { "USERNAME" } else { "USER" }).ok()
}

/// This program's default folders. They may not exist yet.
#[derive(Debug)]
pub struct Folders {
    /// For the configuration and the user's keys.
    pub config: PathBuf,
    /// For files that can be made again.
    pub cache: PathBuf,
    /// For the data of a host.
    pub data: PathBuf,
    /// For notes that a command leaves for later commands.
    pub state: PathBuf,
}

/// Returns the folders, or `None` if the user has no home.
pub fn folders() -> Option<Folders> {
    let base = etcetera::choose_base_strategy().ok()?;
    let config = base.config_dir().join(PROGRAM);
    if cfg!(windows) {
        // The other folder for application data follows the user to other machines, which a database must not do.
        let local = base.cache_dir().join(PROGRAM);
        return Some(Folders {
            config,
            cache: local.join("cache"),
            data: local.join("data"),
            state: local.join("state"),
        });
    }
    Some(Folders {
        config,
        cache: base.cache_dir().join(PROGRAM),
        data: base.data_dir().join(PROGRAM),
        state: base.state_dir()?.join(PROGRAM),
    })
}
