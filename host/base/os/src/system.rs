//! The supported systems, and the guards that each of them lacks.

use std::fmt;

/// An operating system.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum System {
    /// Linux, which has every guard.
    Linux,
    /// macOS.
    MacOs,
    /// Windows 10 or later.
    Windows,
}

/// The system that this program was built for.
pub const SYSTEM: System = cfg_select! {
    target_os = "linux" => System::Linux,
    target_os = "macos" => System::MacOs,
    windows => System::Windows,
};

impl System {
    /// Describes each guard that Linux has and this system lacks.
    pub fn missing_guards(self) -> &'static [&'static str] {
        const CACHED_CHECKS: &str = "checks of stored data may read the system's cache instead of the disk";
        match self {
            Self::Linux => &[],
            Self::MacOs => &[
                "child processes that compile plugins or read files have no memory limit",
                "instruments run at the same priority as requests",
                CACHED_CHECKS,
            ],
            Self::Windows => &[
                "child processes that compile plugins or read files have no limit on open files",
                "keys in options or variables stay visible to this user's other programs",
                CACHED_CHECKS,
            ],
        }
    }

    /// Returns a typical name of a serial device, for messages.
    pub fn usual_serial_device(self) -> &'static str {
        match self {
            Self::Linux => "/dev/ttyUSB0",
            Self::MacOs => "/dev/cu.usbserial-110",
            Self::Windows => "COM3",
        }
    }

    /// Returns the command with which users start Python.
    pub fn python_command(self) -> &'static str {
        match self {
            Self::Linux | Self::MacOs => "python3",
            Self::Windows => "python",
        }
    }

    /// Returns the name by which compilers know this system on the present architecture.
    pub fn target_triple(self) -> String {
        let system = match self {
            Self::Linux => "unknown-linux-gnu",
            Self::MacOs => "apple-darwin",
            Self::Windows => "pc-windows-msvc",
        };
        format!("{}-{system}", std::env::consts::ARCH)
    }
}

impl fmt::Display for System {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Linux => "Linux",
            Self::MacOs => "macOS",
            Self::Windows => "Windows",
        })
    }
}

/// Returns the host name of this machine.
pub fn machine_name() -> String {
    gethostname::gethostname().to_string_lossy().into_owned()
}
